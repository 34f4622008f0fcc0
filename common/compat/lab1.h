// lab1.h - old names of functions in lab1-mapreduce/job.h. No other header
// includes this, because lab 1 of earlier releases defines these names itself.
#ifndef COMMON_COMPAT_LAB1_H
#define COMMON_COMPAT_LAB1_H

#define job_heard job_heartbeat
#define job_untold job_workers_to_dismiss

#endif
