// lister.c - asks a test program for its tests, before the program is built.
//
// `make test T=...` builds only the programs that have such a test. To find
// them, tests.mk links each test file with this one, in the place of the
// harness and the lab, and runs the result once for processes and once for
// the simulation. `choose` reads what it has printed:
//
//     # part 0                     the next test is in this part
//     lab0: a call is answered     a title of a test, current or former
//     # reads NAME                 main() has asked for this variable
//     # complete                   main() has passed on all of its tests
//
// All other functions stay undefined. If main() calls one, the list is not
// complete, and make builds the program whatever T is.
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/world.h"
#include "grading/cluster.h"
#include "grading/harness/check/graded.h"
#include "grading/harness/check/renamed.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/check/unit.h"

// The names that the linker's option --wrap uses.
// NOLINTBEGIN(bugprone-reserved-identifier)
int __real_main(int argc, char **argv);
int __wrap_main(int argc, char **argv);
char *__real_getenv(const char *name);
char *__wrap_getenv(const char *name);
// NOLINTEND(bugprone-reserved-identifier)

static bool is_in_main; // a sanitizer reads its own variables earlier
static bool is_simulated;
static bool has_listed;

bool world_is_simulated(void)
{
    return is_simulated;
}

// The list is for an empty environment, so that it can be kept.
char *__wrap_getenv(const char *name)
{
    if (!is_in_main)
        return __real_getenv(name);
    printf("# reads %s\n", name);
    return NULL;
}

static void list(const char *suite, const char *part, const char *name)
{
    if (part == NULL)
        part = OWN_PART;
    printf("# part %.*s\n", (int)strcspn(part, " "), part);
    char *title =
        xasprintf("%s%s: %s", suite, is_simulated ? " sim" : "", name);
    test_titles_write(stdout, title);
    free(title);
    has_listed = true;
}

int unit_main(int argc, char **argv, const char *suite,
              const struct unit_test *tests, size_t count)
{
    (void)argc, (void)argv;
    for (size_t i = 0; i < count; i++)
        list(suite, tests[i].part, tests[i].name);
    return 0;
}

int graded_main(int argc, char **argv, const char *suite,
                const struct graded_test *tests, size_t count)
{
    (void)argc, (void)argv;
    for (size_t i = 0; i < count; i++)
        list(suite, tests[i].part, tests[i].name);
    return 0;
}

int cluster_main(int argc, char **argv, const char *suite,
                 const struct cluster_lab *lab,
                 const struct cluster_test *tests, size_t count)
{
    (void)argc, (void)argv, (void)lab;
    for (size_t i = 0; i < count; i++)
        list(suite, tests[i].about.part, tests[i].about.name);
    return 0;
}

// An undefined function is at address 0. Leaves no core file.
static void give_up([[maybe_unused]] int number)
{
    _exit(1);
}

// The argument is the path of the test program, or of its simulated twin. Each
// needs a process of its own, since main() may change its table.
int __wrap_main(int argc, char **argv)
{
    if (argc != 2)
        return 2;
    signal(SIGSEGV, give_up);
    is_simulated = setting_is_simulated(argv[1]);
    is_in_main = true;
    __real_main(1, argv + 1);
    if (has_listed)
        puts("# complete");
    _exit(fflush(stdout) != 0); // without a sanitizer's search for leaks
}
