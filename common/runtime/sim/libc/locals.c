// locals.c - what each thread has for itself: the values of keys, and
// thread_local variables.
#include <errno.h>
#include <limits.h>
#include <link.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <threads.h>

#include "common/runtime/alloc.h"
#include "common/runtime/sim/libc/libc_private.h"

enum {
    KEYS_MAX = _POSIX_THREAD_KEYS_MAX,
};

struct key {
    bool exists;
    void (*destructor)(void *value);
};

// NOLINTBEGIN(bugprone-reserved-identifier)
// --- Keys -------------------------------------------------------------------

static bool is_key(pthread_key_t key)
{
    const struct key *keys = sim_thread()->node->libc.keys;
    return keys != NULL && key < KEYS_MAX && keys[key].exists;
}

int __wrap_pthread_key_create(pthread_key_t *out,
                              void (*destructor)(void *value))
{
    struct sim_libc *libc = sim_libc();
    if (libc->keys == NULL)
        libc->keys = xcalloc(KEYS_MAX, sizeof *libc->keys);
    for (pthread_key_t key = 0; key < KEYS_MAX; key++) {
        if (libc->keys[key].exists)
            continue;
        libc->keys[key] = (struct key){true, destructor};
        *out = key;
        return 0;
    }
    return EAGAIN;
}

int __wrap_pthread_key_delete(pthread_key_t key)
{
    if (!is_key(key))
        return EINVAL;
    sim_libc()->keys[key].exists = false;
    for (struct thread *t = sim_threads(); t != NULL; t = t->next)
        if (t->node == sim_thread()->node && t->libc.values != NULL)
            t->libc.values[key] = NULL;
    return 0;
}

void *__wrap_pthread_getspecific(pthread_key_t key)
{
    void **values = sim_thread()->libc.values;
    return values != NULL && is_key(key) ? values[key] : NULL;
}

int __wrap_pthread_setspecific(pthread_key_t key, const void *value)
{
    struct sim_libc_thread *own = &sim_thread()->libc;
    if (!is_key(key))
        return EINVAL;
    if (own->values == NULL)
        own->values = xcalloc(KEYS_MAX, sizeof *own->values);
    own->values[key] = (void *)value;
    return 0;
}

int __wrap_tss_create(tss_t *out, tss_dtor_t destructor)
{
    return sim_libc_c11_result(__wrap_pthread_key_create(out, destructor));
}

void __wrap_tss_delete(tss_t key)
{
    __wrap_pthread_key_delete(key);
}

void *__wrap_tss_get(tss_t key) SAME_AS(pthread_getspecific);

int __wrap_tss_set(tss_t key, void *value)
{
    return sim_libc_c11_result(__wrap_pthread_setspecific(key, value));
}

// --- thread_local ----------------------------------------------------------
//
// Code in a shared object asks __tls_get_addr for the address of each such
// variable (Drepper, "ELF Handling For Thread-Local Storage", 3.4 and 4.1).
// check-names refuses code that was compiled to find it in another way.

struct tls_index {
    unsigned long module;
    unsigned long offset;
};

void *__tls_get_addr(const struct tls_index *index);

// For dl_iterate_phdr: if `object` is the program of the thread's node, gives
// the thread a copy of the variables' initial values, and ends the iteration.
static int copy_variables(struct dl_phdr_info *object,
                          [[maybe_unused]] size_t size, void *thread)
{
    struct thread *t = thread;
    if (object->dlpi_addr != (uintptr_t)t->node->code.begin)
        return 0;
    for (int i = 0; i < object->dlpi_phnum; i++) {
        const ElfW(Phdr) *segment = &object->dlpi_phdr[i];
        if (segment->p_type != PT_TLS)
            continue;
        size_t unit = segment->p_align;
        size_t bytes = (segment->p_memsz + unit - 1) / unit * unit;
        char *copy = aligned_alloc(unit, bytes);
        if (copy == NULL)
            abort();
        memset(copy, 0, bytes);
        memcpy(copy, t->node->code.begin + segment->p_vaddr, segment->p_filesz);
        t->libc.variables = copy;
        t->libc.module = object->dlpi_tls_modid;
    }
    return 1;
}

void *__wrap___tls_get_addr(const struct tls_index *index)
{
    struct thread *t = sim_thread();
    if (t->libc.variables == NULL)
        dl_iterate_phdr(copy_variables, t);
    if (index->module != t->libc.module) // a variable of the runtime
        return __tls_get_addr(index);
    return t->libc.variables + index->offset;
}
// NOLINTEND(bugprone-reserved-identifier)

// --- The end of a thread ----------------------------------------------------

// Returns whether any has run. A destructor may set values again.
static bool run_destructors(struct thread *t)
{
    bool has_run = false;
    for (pthread_key_t key = 0; key < KEYS_MAX; key++) {
        void (*destructor)(void *value) = t->node->libc.keys[key].destructor;
        void *value = t->libc.values[key];
        t->libc.values[key] = NULL;
        if (value != NULL && destructor != NULL) {
            destructor(value);
            has_run = true;
        }
    }
    return has_run;
}

void sim_libc_thread_ends(void)
{
    struct thread *t = sim_thread();
    for (int round = 0; round < PTHREAD_DESTRUCTOR_ITERATIONS; round++)
        if (t->libc.values == NULL || !run_destructors(t))
            break;
    free(t->libc.values);
    t->libc.values = NULL;
    free(t->libc.variables);
    t->libc.variables = NULL;
}
