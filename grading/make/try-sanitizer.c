// try-sanitizer.c - the program with which the script try-sanitizer finds out
// what AddressSanitizer can do on this machine.
//
// Without an argument, it checks that the sanitizer guards the heap. With one,
// it looks for leaks. If the sanitizer cannot work, it ends the program itself.
#include <sanitizer/asan_interface.h>
#include <sanitizer/lsan_interface.h>
#include <stdio.h>
#include <stdlib.h>

static int try_heap(void)
{
    char *block = malloc(1);
    bool is_guarded = block != NULL && __asan_address_is_poisoned(block + 1);
    free(block);
    if (!is_guarded)
        fputs("another library has replaced the sanitizer's malloc\n", stderr);
    return is_guarded ? 0 : 1;
}

int main(int argc, char **)
{
    return argc > 1 ? __lsan_do_recoverable_leak_check() != 0 : try_heap();
}
