// sanitizer.h - detects the active sanitizer, and valgrind.
#ifndef COMMON_RUNTIME_SANITIZER_H
#define COMMON_RUNTIME_SANITIZER_H

#ifdef __SANITIZE_ADDRESS__
#define WITH_ASAN
#endif
#ifdef __SANITIZE_THREAD__
#define WITH_TSAN
#endif

#if defined(WITH_ASAN) || defined(WITH_TSAN)
#define WITH_SANITIZER
#endif

#if __has_include(<valgrind/valgrind.h>)
#include <valgrind/valgrind.h>
#else
#define RUNNING_ON_VALGRIND 0
#define VALGRIND_MAP_IP_TO_SRCLOC(address, text)                               \
    ((void)(address), (void)(text), 0)
#define VALGRIND_STACK_REGISTER(from, to) 0
#define VALGRIND_STACK_DEREGISTER(id) (void)(id)
#endif

#endif
