#include "lab1-mapreduce/report_filter.h"

// 0 comes from the tasks of a master that does not use job_fill.
static bool is_our_job(const struct report_filter *f, uint64_t job)
{
    return job == 0 || job == f->job;
}

static void filter_request_task(Mr__Master_Service *service,
                                const Mr__RequestTaskRequest *request,
                                Mr__RequestTaskReply_Closure reply, void *call)
{
    const struct report_filter *f = (struct report_filter *)service;
    f->master->request_task(f->master, request, reply, call);
}

static void filter_report_task(Mr__Master_Service *service,
                               const Mr__ReportTaskRequest *request,
                               Mr__ReportTaskReply_Closure reply, void *call)
{
    const struct report_filter *f = (struct report_filter *)service;
    const Mr__ReportTaskReply ignored = MR__REPORT_TASK_REPLY__INIT;
    if (is_our_job(f, request->job))
        f->master->report_task(f->master, request, reply, call);
    else
        reply(&ignored, call);
}

static void filter_heartbeat(Mr__Master_Service *service,
                             const Mr__HeartbeatRequest *request,
                             Mr__HeartbeatReply_Closure reply, void *call)
{
    const struct report_filter *f = (struct report_filter *)service;
    const Mr__HeartbeatReply unwanted = MR__HEARTBEAT_REPLY__INIT;
    if (is_our_job(f, request->job))
        f->master->heartbeat(f->master, request, reply, call);
    else
        reply(&unwanted, call);
}

ProtobufCService *report_filter_init(struct report_filter *f,
                                     Mr__Master_Service *master, uint64_t job)
{
    *f = (struct report_filter){MR__MASTER__INIT(filter_), master, job};
    return &f->service.base;
}
