// raft_tests.h - for Raft tests that an instructor copied from version 7.0.
//
// Since 8.0, schedule_run and figure3_begin take a scope as the first of two
// arguments. A call with one argument gets the scope that has everything.
#ifndef COMMON_COMPAT_RAFT_TESTS_H
#define COMMON_COMPAT_RAFT_TESTS_H

#define COMPAT_ONE(argument) SCOPE_SNAPSHOTS, argument
#define COMPAT_TWO(scope, argument) scope, argument
#define COMPAT_THIRD(first, second, third, ...) third
#define COMPAT_SCOPED(...)                                                     \
    COMPAT_THIRD(__VA_ARGS__, COMPAT_TWO, COMPAT_ONE, unused)(__VA_ARGS__)

#define schedule_run(...) schedule_run(COMPAT_SCOPED(__VA_ARGS__))
#define figure3_begin(...) figure3_begin(COMPAT_SCOPED(__VA_ARGS__))

#endif
