// step.c - looks up a test in steps.txt, as handout/step_points.py does.
//
//     3  PART=2a                    the last step of part 2a
//     4  lab2 replica: the first    the tests with this text in their titles
//     5  lab2 sim: a clerk          the same, and their twins with processes
//     8  PART=2b                    the part's other tests
#include "grading/harness/check/step.h"

#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/harness/check/rule.h"

// Returns whether the text is in the title of the test or of its twin.
static bool selects(const char *text, struct step_query test)
{
    static const char sim[] = " sim";
    size_t size = strlen(test.suite);
    if (size > strlen(sim) && strcmp(test.suite + size - strlen(sim), sim) == 0)
        size -= strlen(sim);
    char *titles = xasprintf("%.*s: %s\n%.*s%s: %s", (int)size, test.suite,
                             test.name, (int)size, test.suite, sim, test.name);
    bool is_selected = strstr(titles, text) != NULL;
    free(titles);
    return is_selected;
}

// Returns 0 if the file lacks the test's part. The steps stand in order.
static int step_in_file(FILE *file, struct step_query test)
{
    char *own_part =
        xasprintf(WHOLE_PART "%.*s", (int)strcspn(test.part, " "), test.part);
    char *line = NULL;
    size_t room = 0;
    int first = 0; // to select the test, since the previous part has ended
    int step = 0;
    while (step == 0 && getline(&line, &room, file) > 0) {
        char *text = NULL;
        int number = (int)strtol(line, &text, 10);
        text += strspn(text, " \t");
        text[strcspn(text, "\r\n")] = '\0';
        if (number == 0)
            continue;
        if (strcmp(text, own_part) == 0)
            step = first != 0 ? first : number;
        else if (strncmp(text, WHOLE_PART, strlen(WHOLE_PART)) == 0)
            first = 0;
        else if (first == 0 && selects(text, test))
            first = number;
    }
    free(line);
    free(own_part);
    return step;
}

int step_of_test(struct step_query test)
{
    glob_t paths = {};
    rule_assignment_files(test.program, test.is_open, "steps.txt", &paths);
    int step = 0;
    for (size_t i = 0; i < paths.gl_pathc && step == 0; i++) {
        FILE *file = fopen(paths.gl_pathv[i], "re");
        if (file == NULL)
            continue;
        step = step_in_file(file, test);
        fclose(file);
    }
    globfree(&paths);
    return step;
}
