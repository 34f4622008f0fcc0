// lifetime.c - how a node begins and ends: exit, its handlers, err and error.
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/sim/heap.h"
#include "common/runtime/sim/libc/libc_private.h"
#include "common/runtime/sim/peek.h"

// One of the two functions is set.
struct exit_handler {
    void (*plain)(void);
    void (*with_status)(int status, void *arg);
    void *arg;
    struct exit_handler *next;
};

struct sim_libc *sim_libc(void)
{
    sim_peek_abandon();
    return &sim_thread()->node->libc;
}

bool sim_libc_is_from_node(const void *where, const void *callback)
{
    size_t offset;
    return sim_code_find(where, &offset) != NULL ||
           sim_code_find(callback, &offset) != NULL;
}

int sim_libc_result(int error)
{
    if (error == 0)
        return 0;
    errno = error;
    return -1;
}

void sim_libc_node_begins(void)
{
    // libc caches the time zone, which must outlive this node's heap.
    int heap = sim_heap_use(HEAP_TEST);
    localtime_r(&(time_t){0}, &(struct tm){});
    sim_heap_use(heap);
    optind = 1;
    sim_libc()->started_ns = sim_now_ns();
    sim_libc()->main_thread = sim_thread();
}

// --- Exit handlers ----------------------------------------------------------

static int add_handler(struct exit_handler **list, struct exit_handler handler)
{
    handler.next = *list;
    *list = xmemdup(&handler, sizeof handler);
    return 0;
}

// A handler may register another one, or call exit() itself.
static void run_handlers(struct exit_handler **list, int status)
{
    while (*list != NULL) {
        struct exit_handler handler = **list;
        free(*list);
        *list = handler.next;
        if (handler.plain != NULL)
            handler.plain();
        else
            handler.with_status(status, handler.arg);
    }
}

void sim_libc_node_exits(int status)
{
    run_handlers(&sim_libc()->at_exit, status);
    sim_libc_flush_streams();
}

// NOLINTBEGIN(bugprone-reserved-identifier)
int __wrap_atexit(void (*fn)(void))
{
    // A compiler's library, such as the one for coverage, calls this while the
    // program is loaded, and means the end of the real process.
    if (!sim_libc_is_from_node(CALLER, (const void *)fn))
        return atexit(fn);
    return add_handler(&sim_libc()->at_exit,
                       (struct exit_handler){.plain = fn});
}

int __wrap_on_exit(void (*fn)(int status, void *arg), void *arg)
{
    return add_handler(&sim_libc()->at_exit,
                       (struct exit_handler){.with_status = fn, .arg = arg});
}

int __wrap_at_quick_exit(void (*fn)(void))
{
    return add_handler(&sim_libc()->at_quick_exit,
                       (struct exit_handler){.plain = fn});
}

// --- Ending -----------------------------------------------------------------

[[noreturn]] void sim_libc_exit(int status)
{
    sim_libc_node_exits(status);
    process_leave(status);
}

[[noreturn]] void __wrap_exit(int status)
{
    sim_libc_exit(status);
}

[[noreturn]] void __wrap_quick_exit(int status)
{
    run_handlers(&sim_libc()->at_quick_exit, status);
    process_leave(status);
}

[[noreturn]] void __wrap__exit(int status)
{
    sim_peek_abandon();
    process_leave(status);
}

[[noreturn]] void __wrap__Exit(int status) SAME_AS(_exit);

// --- Ending with a message: <err.h> and <error.h> ---------------------------

// Prints the rest of a line. `cause` is from strerror, or NULL.
__attribute__((format(printf, 1, 0))) static void
print_message(const char *format, va_list args, const char *cause)
{
    if (format != NULL)
        vfprintf(stderr, format, args);
    if (cause != NULL)
        fprintf(stderr, "%s%s", format != NULL ? ": " : "", cause);
    fputc('\n', stderr);
}

static const char *program_path(void)
{
    sim_peek_abandon();
    return sim_thread()->node->argv[0];
}

[[noreturn]] __attribute__((format(printf, 2, 0))) static void
exit_with_message(int status, const char *format, va_list args,
                  const char *cause)
{
    fprintf(stderr, "%s: ", basename(program_path()));
    print_message(format, args, cause);
    sim_libc_exit(status);
}

[[noreturn]] __attribute__((format(printf, 2, 0))) void
__wrap_verr(int status, const char *format, va_list args)
{
    exit_with_message(status, format, args, strerror(errno));
}

[[noreturn]] __attribute__((format(printf, 2, 0))) void
__wrap_verrx(int status, const char *format, va_list args)
{
    exit_with_message(status, format, args, NULL);
}

[[noreturn]] void __wrap_err(int status, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    __wrap_verr(status, format, args);
}

[[noreturn]] void __wrap_errx(int status, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    __wrap_verrx(status, format, args);
}

// Returns if `status` is 0. `file` may be NULL.
__attribute__((format(printf, 5, 0))) static void
report_error(int status, int number, const char *file, unsigned line,
             const char *format, va_list args)
{
    fflush(stdout);
    if (file != NULL)
        fprintf(stderr, "%s:%s:%u: ", program_path(), file, line);
    else
        fprintf(stderr, "%s: ", program_path());
    print_message(format, args, number != 0 ? strerror(number) : NULL);
    if (status != 0)
        sim_libc_exit(status);
}

void __wrap_error(int status, int number, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    report_error(status, number, NULL, 0, format, args);
    va_end(args);
}

void __wrap_error_at_line(int status, int number, const char *file,
                          unsigned line, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    report_error(status, number, file, line, format, args);
    va_end(args);
}
// NOLINTEND(bugprone-reserved-identifier)
