// grpc.h - a minimal gRPC client for benchmarks: one call at a time per
// connection, to a server on this machine.
//
// Speaks HTTP/2 (RFC 9113) without a dynamic header table (RFC 7541). Response
// headers are ignored: a failed call is one without a reply message.
#ifndef GRADING_BENCH_GRPC_H
#define GRADING_BENCH_GRPC_H

#include <protobuf-c/protobuf-c.h>
#include <stdint.h>

struct grpc;

// Connects to a port of 127.0.0.1. NULL: no server is listening.
struct grpc *grpc_open(uint16_t port);
void grpc_close(struct grpc *g); // NULL is fine

// `path` is like "/etcdserverpb.KV/Put". Returns the reply (owned), or NULL.
ProtobufCMessage *grpc_call(struct grpc *g, const char *path,
                            const ProtobufCMessage *request,
                            const ProtobufCMessageDescriptor *reply);

#endif
