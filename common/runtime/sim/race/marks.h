// marks.h - hooks for the structs that a call takes or returns by value.
//
// GCC has no hook for either copy. So grading/make/race-compile puts these
// macros into a node's code. Each leaves an expression of another type as it
// is. None changes what is evaluated, or in which order.
//
// The code is already preprocessed, so this file can include no header.
#ifndef COMMON_RUNTIME_SIM_RACE_MARKS_H
#define COMMON_RUNTIME_SIM_RACE_MARKS_H

// NOLINTBEGIN(bugprone-reserved-identifier, bugprone-macro-parentheses)
void *__tsan_argument(const void *data, __SIZE_TYPE__ size); // returns `data`
void __tsan_write_range(void *data, long size);

// The compilers' type classes are 12 for a struct, and 13 for a union.
#define RACE_IF_STRUCT(x, then, otherwise)                                     \
    __builtin_choose_expr(__builtin_classify_type(x) / 2 == 6, then, otherwise)

// The branch that is not chosen must compile too, but a bit-field or a constant
// has no address. So that branch gets a placeholder.
#define RACE_STRUCT(x) RACE_IF_STRUCT(x, x, *(char *)0)
#define RACE_AT(x, address) *(typeof(RACE_STRUCT(x)) *)(address)

#define RACE_ARGUMENT(x)                                                       \
    RACE_IF_STRUCT(                                                            \
        x,                                                                     \
        RACE_AT(x, __tsan_argument(&RACE_STRUCT(x), sizeof RACE_STRUCT(x))),   \
        x)

// The write counts after the call, which may have taken a lock. Until then, a
// local variable keeps its address. A volatile or atomic struct does not count.
#define RACE_LOCALS void *__race_target;
#define RACE_TARGET(x)                                                         \
    RACE_IF_STRUCT(x, RACE_AT(x, __race_target = &RACE_STRUCT(x)), x)
#define RACE_PLAIN_SIZE(x)                                                     \
    _Generic(&x, typeof((void)0, x) * : sizeof x, default : 0)
#define RACE_ASSIGNED(x)                                                       \
    RACE_IF_STRUCT(                                                            \
        x, __tsan_write_range(__race_target, RACE_PLAIN_SIZE(RACE_STRUCT(x))), \
        (void)0)
// NOLINTEND(bugprone-reserved-identifier, bugprone-macro-parentheses)

#endif
