// header.h - the two messages of rpc.proto, packed and unpacked directly.
//
// The bytes are those of protobuf-c, whose general code takes several times as
// long: a tenth of a simulated run. A new field needs a line in header.c.
#ifndef COMMON_RPC_HEADER_H
#define COMMON_RPC_HEADER_H

#include "common/rpc/arena.h"
#include "common/runtime/buf.h"

// Packs a header into the `room` bytes before `end`, and returns its size.
size_t header_pack(const ProtobufCMessage *head, unsigned char *end,
                   size_t room);

// As protobuf_c_message_unpack, to which it leaves everything unusual.
ProtobufCMessage *header_unpack(const ProtobufCMessageDescriptor *type,
                                struct slice packed, struct arena *arena);

#endif
