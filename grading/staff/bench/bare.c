#include "grading/staff/bench/bare.h"

#include <assert.h>
#include <err.h>
#include <pthread.h>
#include <sys/socket.h>
#include <unistd.h>

#include "grading/staff/bench/echo.h"

static void *serve(void *connection)
{
    int fd = *(const int *)connection;
    char data[BENCH_BLOB];
    while (read(fd, data, BENCH_BLOB) == BENCH_BLOB &&
           write(fd, data, BENCH_BLOB) == BENCH_BLOB)
        continue; // ends: when the caller closes the socket
    _exit(0);
}

void bare_start(enum bench_mode mode, int *fds, int count)
{
    assert(count > 0 && count <= BARE_CONNECTIONS_MAX);
    int served[BARE_CONNECTIONS_MAX];
    for (int i = 0; i < count; i++) {
        int ends[2];
        if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
            err(1, "socketpair");
        fds[i] = ends[0];
        served[i] = ends[1];
    }
    pid_t server = fork();
    if (server < 0)
        err(1, "fork");
    for (int i = 0; i < count; i++)
        close(server == 0 ? fds[i] : served[i]);
    if (server > 0)
        return;
    bench_pin_server(mode);
    pthread_t thread;
    for (int i = 1; i < count; i++)
        if (pthread_create(&thread, NULL, serve, &served[i]) != 0)
            errx(1, "cannot start a thread");
    serve(&served[0]);
}

void bare_gather(const int *fds, int count)
{
    char data[BENCH_BLOB] = {};
    for (int i = 0; i < count; i++)
        if (write(fds[i], data, BENCH_BLOB) != BENCH_BLOB)
            err(1, "a bare request");
    for (int i = 0; i < count; i++)
        if (read(fds[i], data, BENCH_BLOB) != BENCH_BLOB)
            err(1, "a bare reply");
}
