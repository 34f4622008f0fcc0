// program_kind.c - reads a test program's kind from the end of its path.
#include "grading/harness/check/program_kind.h"

#include <stddef.h>
#include <string.h>

// Returns whether the first `size` bytes of `path` end in `suffix`.
static bool ends_in(const char *path, size_t size, const char *suffix)
{
    size_t suffix_size = strlen(suffix);
    return size >= suffix_size &&
           memcmp(path + size - suffix_size, suffix, suffix_size) == 0;
}

static enum program_tests tests_of(const char *path, size_t size)
{
    if (ends_in(path, size, "cluster_test"))
        return PROGRAM_CLUSTER;
    if (ends_in(path, size, "program_test"))
        return PROGRAM_COMMANDS;
    if (ends_in(path, size, "_plot"))
        return PROGRAM_PLOT;
    return PROGRAM_UNIT;
}

// Returns whether the path ends like tests/lab2-pbservice/views_test.
static bool is_of_lab(const char *path)
{
    const char *name = strrchr(path, '/');
    if (name == NULL)
        return false;
    const char *directory = memrchr(path, '/', (size_t)(name - path));
    return directory != NULL &&
           ends_in(path, (size_t)(directory - path), "/tests") &&
           strncmp(directory, "/lab", strlen("/lab")) == 0;
}

struct program_kind program_kind_of(const char *path)
{
    size_t size = strlen(path);
    bool is_simulated = ends_in(path, size, "-sim");
    if (is_simulated)
        size -= strlen("-sim");
    return (struct program_kind){
        .tests = tests_of(path, size),
        .is_simulated = is_simulated,
        .is_of_lab = is_of_lab(path),
    };
}
