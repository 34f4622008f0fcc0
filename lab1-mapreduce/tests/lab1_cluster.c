#define CLUSTER_NO_PLACES // a failure names the line of the test
#include "lab1-mapreduce/tests/lab1.h"

static const struct cluster_role roles[] = {
    {.name = "local", .allows = ALLOW_FILES, .may_end = true},
    {.name = "master",
     .allows = ALLOW_LOSS | ALLOW_SLOW | ALLOW_SOCKET | ALLOW_FILES,
     .serves = true,
     .may_end = true},
    {.name = "worker",
     .allows = ALLOW_KILL | ALLOW_PAUSE | ALLOW_RESTART_EMPTY | ALLOW_FILES,
     .may_end = true},
    {.name = NULL},
};

int ticks_within(int ticks, int limit_ms)
{
    int fitting = (int)(limit_ms / cluster_tick_ms());
    return ticks < fitting ? ticks : fitting;
}

Mr__StatusReply lab1_status(struct cluster *c)
{
    static const struct rpc_method method = {&mr__inspect__descriptor,
                                             "Status"};
    Mr__StatusRequest request = MR__STATUS_REQUEST__INIT;
    struct rpc_answer answer;
    if (cluster_ask(c, "master", &method, &request.base, &answer) != RPC_OK)
        cluster_fail_waiting(c, "the master does not answer Status");
    Mr__StatusReply s = *(const Mr__StatusReply *)answer.reply;
    s.failure = (ProtobufCBinaryData){};
    rpc_answer_release(&answer);
    return s;
}

static void print_status(const Mr__StatusReply *s, FILE *out)
{
    fprintf(out,
            "maps_done %u of %u, reduces_done %u of %u, live %u, attempts %u, "
            "reexecutions %u, backups %u, workers %u",
            s->maps_done, s->maps, s->reduces_done, s->reduces, s->live,
            s->attempts, s->reexecutions, s->backups, s->workers);
    if (s->failures > 0)
        fprintf(out, ", failures %u", s->failures);
    if (s->phase == MR__STATUS_REPLY__PHASE__DONE)
        fputs("; the job is over", out);
    if (s->phase == MR__STATUS_REPLY__PHASE__FAILED)
        fputs("; the job has failed", out);
}

static void print_master(struct cluster *c, const char *name, FILE *out)
{
    static const struct rpc_method method = {&mr__inspect__descriptor,
                                             "Status"};
    Mr__StatusRequest request = MR__STATUS_REQUEST__INIT;
    struct rpc_answer answer;
    if (cluster_peek(c, name, &method, &request.base, &answer) == RPC_OK)
        print_status((const Mr__StatusReply *)answer.reply, out);
    else
        fputs("does not answer", out);
    rpc_answer_release(&answer);
}

void lab1_describe_master(struct cluster *c, FILE *out)
{
    cluster_describe_role(c, "master", print_master, out);
}

const struct cluster_lab lab1 = {
    "lab1", "mr", roles,
    "workers die, hang and join, messages may be lost or late, the master "
    "may lose its socket, but never dies or hangs"};
