// course-uthash.h - makes uthash.h abort when memory runs out, as alloc.h does.
// By default it calls exit(), which prints neither a message nor a stack.
//
// The flags of `pkg-config --cflags course` include this file first in each
// source. They cannot define the macro itself, since pkg-config does not quote
// parentheses.
#ifndef COURSE_UTHASH_H
#define COURSE_UTHASH_H

#ifndef uthash_fatal
#define uthash_fatal(msg) abort()
#endif

#endif
