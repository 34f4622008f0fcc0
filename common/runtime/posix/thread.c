// thread.c - pthreads, joinable and named.
#include "common/runtime/thread.h"

#include <assert.h>
#include <pthread.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/runtime/alloc.h"
#include "common/runtime/err.h"
#include "common/runtime/postmortem.h"
#include "common/runtime/stack.h"

struct thread {
    pthread_t id;
    void (*fn)(void *arg);
    void *arg;
    size_t stack;  // bytes
    char name[16]; // all that the system keeps of it, with the final NUL
};

static void *run(void *arg)
{
    struct thread *t = arg;
    // The thread names itself, so that fn never runs under another's name.
    pthread_setname_np(pthread_self(), t->name);
    postmortem_run_thread(t->fn, t->arg, t->stack);
    stack_work_ends();
    return NULL;
}

int thread_start(const char *name, void (*fn)(void *arg), void *arg,
                 struct thread **out)
{
    struct thread *t = xmalloc(sizeof *t);
    t->fn = fn;
    t->arg = arg;
    snprintf(t->name, sizeof t->name, "%s", name);

    // The default depends on ulimit -s, and is only 2 MB if that is unlimited.
    pthread_attr_t attributes;
    pthread_getattr_default_np(&attributes);
    size_t size = 0;
    pthread_attr_getstacksize(&attributes, &size);
    t->stack = size > POSTMORTEM_STACK ? size : POSTMORTEM_STACK;
    pthread_attr_setstacksize(&attributes, t->stack);
    pthread_attr_setguardsize(&attributes, POSTMORTEM_GUARD);
    int failed = pthread_create(&t->id, &attributes, run, t);
    pthread_attr_destroy(&attributes);
    if (failed != 0) { // EAGAIN, whether threads or memory for a stack ran out
        free(t);
        return ERR_LIMIT;
    }
    *out = t;
    return ERR_OK;
}

void thread_join(struct thread *t)
{
    if (t == NULL)
        return;
    int failed = pthread_join(t->id, NULL);
    assert(failed == 0); // else it joins itself
    free(t);
}

void thread_yield(void)
{
    sched_yield();
}
