#include "common/runtime/symbols.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    LINE_BYTES = 4200,
};

// The tree may have been built at another path, so look for its directories.
const char *symbols_from_root(const char *path)
{
    const char *found = path;
    for (const char *at = strchr(path, '/'); at != NULL;
         at = strchr(at + 1, '/')) {
        bool is_lab = strncmp(at, "/lab", 4) == 0 &&
                      isdigit((unsigned char)at[4]) && strchr(at + 1, '/');
        if (is_lab || strncmp(at, "/common/", 8) == 0 ||
            strncmp(at, "/grading/", 9) == 0)
            found = at + 1;
    }
    return found;
}

bool symbols_is_in_tree(const char *file)
{
    return strncmp(file, "lab", 3) == 0 || strncmp(file, "common/", 7) == 0 ||
           strncmp(file, "grading/", 8) == 0;
}

// Returns NULL if addr2line cannot be started.
static FILE *start_addr2line(const char *program, const uint32_t *offsets,
                             size_t count)
{
    if (count == 0)
        return NULL;
    char *command = NULL;
    size_t size = 0;
    FILE *text = open_memstream(&command, &size);
    fputs("addr2line 2>/dev/null -a -f -i -e '", text);
    for (const char *at = program; *at != '\0'; at++)
        if (*at == '\'')
            fputs("'\\''", text);
        else
            fputc(*at, text);
    fputc('\'', text);
    for (size_t i = 0; i < count; i++) // the call ends one byte earlier
        fprintf(text, " %x", offsets[i] - 1);
    fclose(text);
    FILE *in = popen(command, "re");
    free(command);
    return in;
}

// addr2line prints each address on a line. Then it prints two lines, function
// and file:line, for the code there and for each function that this code was
// inlined into. Reads one such pair, and counts the addresses that it passes.
static bool read_symbol(FILE *in, size_t *addresses, struct symbol *out)
{
    char function[LINE_BYTES];
    char place[LINE_BYTES];
    bool has_line = fgets(function, sizeof function, in) != NULL;
    if (has_line && strncmp(function, "0x", 2) == 0) {
        ++*addresses;
        has_line = fgets(function, sizeof function, in) != NULL;
    }
    if (!has_line || fgets(place, sizeof place, in) == NULL)
        return false;
    *out = (struct symbol){.line = 0};
    char *colon = strrchr(place, ':');
    if (colon == NULL || strchr("?:", place[0]))
        return true;
    *colon = '\0';
    out->line = (int)strtol(colon + 1, NULL, 10);
    snprintf(out->file, sizeof out->file, "%.127s", symbols_from_root(place));
    snprintf(out->function, sizeof out->function, "%.*s",
             (int)strcspn(function, "\n") % (int)sizeof out->function,
             function);
    return true;
}

// 2 for a lab's file, 1 for another file of the tree, 0 for a system header.
static int nearness(const struct symbol *s)
{
    if (strncmp(s->file, "lab", 3) == 0)
        return 2;
    return symbols_is_in_tree(s->file);
}

void symbols_find(const char *program, const uint32_t *offsets, size_t count,
                  struct symbol *out)
{
    memset(out, 0, count * sizeof *out);
    FILE *in = start_addr2line(program, offsets, count);
    if (in == NULL)
        return;
    size_t n = 0;
    struct symbol next;
    while (read_symbol(in, &n, &next) && n > 0 && n <= count) {
        struct symbol *best = &out[n - 1];
        if (best->file[0] == '\0' || nearness(&next) > nearness(best))
            *best = next;
    }
    pclose(in);
}

size_t symbols_find_stack(const char *program, const uint32_t *offsets,
                          size_t count, struct symbol *out, size_t max)
{
    FILE *in = start_addr2line(program, offsets, count);
    if (in == NULL)
        return 0;
    size_t addresses = 0;
    size_t found = 0;
    while (found < max && read_symbol(in, &addresses, &out[found]))
        found += out[found].file[0] != '\0';
    pclose(in);
    return found;
}
