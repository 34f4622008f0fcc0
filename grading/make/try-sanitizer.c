// try-sanitizer.c - the program with which the script try-sanitizer finds out
// what AddressSanitizer can do on this machine.
//
// Without an argument, it checks that the sanitizer guards the heap. With one,
// it looks for leaks. If the sanitizer cannot work, it ends the program itself.
#include <sanitizer/asan_interface.h>
#include <sanitizer/lsan_interface.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>

enum {
    STATUS_SLOW = 3, // the script knows this number
    // A leak check takes a few milliseconds. But on arm64, older sanitizers
    // scan the whole address space, which takes a second or more.
    SLOW_MS = 250,
};

static int try_heap(void)
{
    char *block = malloc(1);
    bool is_guarded = block != NULL && __asan_address_is_poisoned(block + 1);
    free(block);
    if (!is_guarded)
        fputs("another library has replaced the sanitizer's malloc\n", stderr);
    return is_guarded ? 0 : 1;
}

// LeakSanitizer scans in a child process. That child's processor time does not
// depend on how busy the machine is.
static int try_leaks(void)
{
    if (__lsan_do_recoverable_leak_check() != 0)
        return 1;
    struct rusage scan;
    getrusage(RUSAGE_CHILDREN, &scan);
    long ms = scan.ru_utime.tv_sec * 1000 + scan.ru_utime.tv_usec / 1000;
    if (ms < SLOW_MS)
        return 0;
    fprintf(stderr, "one check of an empty program took %ld ms\n", ms);
    return STATUS_SLOW;
}

int main(int argc, char **argv)
{
    (void)argv;
    return argc > 1 ? try_leaks() : try_heap();
}
