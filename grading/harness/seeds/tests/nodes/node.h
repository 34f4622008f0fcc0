// node.h - what the programs in this directory share.
#ifndef GRADING_SEEDS_TESTS_NODES_NODE_H
#define GRADING_SEEDS_TESTS_NODES_NODE_H

#include <stdio.h>
#include <string.h>

#define SHOW(expression) printf("%s: %ld\n", #expression, (long)(expression))

struct node_function {
    const char *name; // NULL ends a table
    void (*run)(void);
};

int node_main(int argc, char **argv);

// Runs the function that argv[1] names. Returns the program's exit status.
static inline int run_named(const struct node_function *all, int argc,
                            char **argv)
{
    for (; argc == 2 && all->name != NULL; all++)
        if (strcmp(argv[1], all->name) == 0) {
            all->run();
            return 0;
        }
    return 2;
}

#endif
