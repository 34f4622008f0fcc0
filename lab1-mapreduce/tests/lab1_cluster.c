#include "lab1-mapreduce/tests/lab1.h"

static const struct cluster_role roles[] = {
    {.name = "local", .allows = ALLOW_FILES, .may_end = true},
    {.name = "master",
     .allows = ALLOW_LOSS | ALLOW_SOCKET | ALLOW_FILES,
     .serves = true,
     .may_end = true},
    {.name = "worker",
     .allows = ALLOW_KILL | ALLOW_PAUSE | ALLOW_RESTART_EMPTY | ALLOW_FILES,
     .may_end = true},
    {.name = NULL},
};

const struct cluster_lab lab1 = {
    "lab1", "mr", roles,
    "workers die, hang and join, messages may be lost or late, the master "
    "may lose its socket, but never dies or hangs"};
