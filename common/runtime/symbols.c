#include "common/runtime/symbols.h"

#include <ctype.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    LINE_BYTES = 4200,
};

// The tree may have been built at another path, so look for its directories.
static const char *from_root(const char *path)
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

// addr2line -f prints two lines for each address: function, and file:line.
static void read_symbol(FILE *in, struct symbol *out)
{
    char function[LINE_BYTES];
    char place[LINE_BYTES];
    if (fgets(function, sizeof function, in) == NULL ||
        fgets(place, sizeof place, in) == NULL || strchr("?:", place[0]))
        return;
    char *colon = strrchr(place, ':');
    if (colon == NULL)
        return;
    *colon = '\0';
    out->line = (int)strtol(colon + 1, NULL, 10);
    snprintf(out->file, sizeof out->file, "%.127s", from_root(place));
    snprintf(out->function, sizeof out->function, "%.*s",
             (int)strcspn(function, "\n") % (int)sizeof out->function,
             function);
}

void symbols_find(const char *program, const uint32_t *offsets, size_t count,
                  struct symbol *out)
{
    memset(out, 0, count * sizeof *out);
    if (count == 0)
        return;
    char *command = NULL;
    size_t size = 0;
    FILE *text = open_memstream(&command, &size);
    fputs("addr2line 2>/dev/null -f -e '", text);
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
    for (size_t i = 0; in != NULL && i < count; i++)
        read_symbol(in, &out[i]);
    if (in != NULL)
        pclose(in);
    free(command);
}
