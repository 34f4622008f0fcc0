// message.h - converts between the core's structs and the messages of
// peer.proto.
//
// Names of files may contain any byte but NUL, so in messages they are `bytes`.
#ifndef LAB1_MESSAGE_H
#define LAB1_MESSAGE_H

#include "lab1-mapreduce/engine/split.h"
#include "lab1-mapreduce/job.h"
#include "lab1-mapreduce/master.h"
#include "lab1-mapreduce/peer.pb-c.h"

ProtobufCBinaryData bytes_of(const char *text); // borrows; NULL gives none
[[nodiscard]] char *text_of(ProtobufCBinaryData bytes); // owned

void attempt_fill(Mr__Attempt *to, const struct assignment *from);
bool attempt_read(const Mr__Attempt *from, struct assignment *to);

// The part that all tasks of a job share; borrows from `spec` and `folder`.
void job_fill(Mr__Job *to, const struct master_spec *spec, const char *folder);

// Fills the pieces of a reply; free them by pieces_release.
void pieces_fill(Mr__RequestTaskReply *to, const struct map_task *from);
void pieces_release(Mr__RequestTaskReply *reply);

// Replies to a RequestTask with the core's answer. A reply with work also
// describes the job, and the input of a map task.
void message_reply_task(struct job_answer next, const struct master_spec *spec,
                        const char *folder, Mr__RequestTaskReply_Closure reply,
                        void *call);

// Reads the pieces into *to; free it by map_task_release.
void map_task_read(const Mr__RequestTaskReply *from, struct map_task *to);
void map_task_release(struct map_task *task);

#endif
