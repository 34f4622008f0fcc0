// services.h - the services whose messages the trace printer can read: those of
// all .proto files in this tree, and those of a submission that is graded.
#ifndef GRADING_TRACE_SERVICES_H
#define GRADING_TRACE_SERVICES_H

#include <protobuf-c/protobuf-c.h>

// Both end with NULL. Written at build time by list-services, into
// build/gen/services.c.
extern const ProtobufCServiceDescriptor *const services_all[];
extern const ProtobufCMessageDescriptor *const messages_all[];

// Reads a descriptor set (schema.h), whose types take precedence over the
// compiled ones. A missing or invalid file adds no types. Descriptors of an
// earlier call become invalid.
void services_load(const char *path);

// The types of "Service.Method". Several packages may have a service of that
// name: the one in `package` counts, and the first if none is in it, as in
// traces that do not say the package (""). NULL: there is no such method.
const ProtobufCMethodDescriptor *services_method(const char *package,
                                                 const char *name);

// The next type that the declarations at *rest (`bytes` in grading/cluster.h)
// give to this field; advances *rest. NULL: there is no further one.
const ProtobufCMessageDescriptor *
services_next_type(const char **rest, const char *package, const char *field);

// Does the message's type explain every field, at any depth?
bool services_is_exact(const ProtobufCMessage *message);

#endif
