// program.c - finds the command; reading its options is in options.c.
#include "common/program/program.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/program/options_private.h"
#include "common/runtime/alloc.h"
#include "common/runtime/err.h"
#include "common/runtime/postmortem.h"
#include "common/runtime/process.h"
#include "common/runtime/world.h"

enum {
    LOOK_MS = 10, // from one look for a signal to the next
};

// The build links it into programs only, so that a new commit changes no test.
extern const char program_linked_version[] __attribute__((weak));

const char *program_course_version(void)
{
    return program_linked_version != NULL ? program_linked_version
                                          : "(unknown version)";
}

int program_complain(const struct program *p, int status, char *why)
{
    fprintf(stderr, "%s: %s\n", p->name, why);
    free(why);
    return status;
}

int program_await_signal(void)
{
    while (process_interrupted() == 0)
        world_await_end(world_look_ms(LOOK_MS));
    return EXIT_SIGNAL + process_interrupted();
}

// Output that did not reach its file is an error, like any other.
static int flush_output(const struct program *p, int status)
{
    const char *why = "some of it is lost"; // earlier
    if (fflush(stdout) != 0)
        why = err_text(err_from_errno(errno));
    else if (!ferror(stdout))
        return status;
    return program_complain(
        p, EXIT_FAILED, xasprintf("cannot write to standard output: %s", why));
}

static int help(const struct program *p)
{
    printf("usage: %s COMMAND ...\n%s\n\n", p->name, p->about);
    for (const struct program_command *c = p->commands; c->name != NULL; c++)
        printf("  %-11s %s\n", c->name, c->about);
    printf("\n%s COMMAND --help says more; %s --version shows the course's "
           "version.\n",
           p->name, p->name);
    return flush_output(p, 0);
}

static const struct program_command *find_command(const struct program *p,
                                                  const char *name)
{
    for (const struct program_command *c = p->commands; c->name != NULL; c++)
        if (strcmp(c->name, name) == 0)
            return c;
    return NULL;
}

static bool is_help(const char *text)
{
    return strcmp(text, "--help") == 0 || strcmp(text, "-h") == 0;
}

static int run(const struct program *p, const struct program_command *command,
               int argc, char **argv)
{
    struct arguments *arguments = xmemdup(p->defaults, p->size);
    char *why = program_options_read(p, command, argc, argv, arguments);
    int status = EXIT_USAGE;
    if (why != NULL)
        program_complain(p, status, why);
    else
        status = command->run(arguments);
    if (status == 0) // else it has said why
        status = flush_output(p, status);
    free(arguments->files);
    free(arguments);
    return status;
}

int program_main(const struct program *p, int argc, char **argv)
{
    process_fill_standard_files();
    process_keep_memory();
    postmortem_watch();
    if (argc >= 2 && (is_help(argv[1]) || strcmp(argv[1], "help") == 0))
        return help(p);
    if (argc >= 2 && strcmp(argv[1], "--version") == 0) {
        printf("%s %s\n", p->name, program_course_version());
        return flush_output(p, 0);
    }
    if (argc < 2)
        return program_complain(
            p, EXIT_USAGE,
            xasprintf("missing command: see %s --help", p->name));
    const struct program_command *command = find_command(p, argv[1]);
    if (command == NULL)
        return program_complain(
            p, EXIT_USAGE,
            xasprintf("no such command: %s (see %s --help)", argv[1], p->name));
    if (argc == 3 && is_help(argv[2])) {
        program_options_help(p, command);
        return flush_output(p, 0);
    }
    return run(p, command, argc - 2, argv + 2);
}
