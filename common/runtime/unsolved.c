#include "common/runtime/unsolved.h"

#include <stdio.h>
#include <string.h>

#include "common/runtime/output.h"
#include "common/runtime/process.h"
#include "common/runtime/self.h"

void not_implemented(const char *what)
{
    struct self *self = self_get();
    if (self->on_unsolved != NULL)
        self->on_unsolved(self->arg, what);
    else
        fprintf(output_reports(), "not implemented: %s\n", what);
    process_leave(UNSOLVED_STATUS);
}

void not_yet(const char *what)
{
    struct self *self = self_get();
    char marked[128];
    snprintf(marked, sizeof marked, "%c%s", UNSOLVED_YET, what);
    if (self->on_unsolved != NULL)
        self->on_unsolved(self->arg, marked);
}

void unsolved_record(char *record, size_t size, const char *what)
{
    if (what[0] != UNSOLVED_YET || record[0] == '\0' ||
        (record[0] == UNSOLVED_YET && strcmp(what, record) < 0))
        snprintf(record, size, "%s", what);
}
