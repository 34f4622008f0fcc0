#include "common/rpc/header.h"

#include <assert.h>
#include <endian.h>
#include <string.h>

#include "common/rpc/rpc.pb-c.h"

// The byte before a field: its number times 8, plus its wire type.
enum tag {
    ID = 1 << 3 | PROTOBUF_C_WIRE_TYPE_64BIT,
    SOURCE = 2 << 3 | PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED,
    METHOD = 3 << 3 | PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED,
    TIMEOUT = 4 << 3 | PROTOBUF_C_WIRE_TYPE_VARINT,
    REQUEST_CLOCK = 5 << 3 | PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED,
    REPLY_CLOCK = 3 << 3 | PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED,
};

// --- Packing, from the last byte to the first --------------------------------

struct writer {
    unsigned char *begin; // of the room
    unsigned char *at;
};

static unsigned char *prepend(struct writer *w, size_t size)
{
    assert(size <= (size_t)(w->at - w->begin));
    return w->at -= size;
}

static inline void put_varint(struct writer *w, size_t value)
{
    size_t size = 1;
    for (size_t rest = value >> 7; rest != 0; rest >>= 7)
        size++;
    unsigned char *to = prepend(w, size);
    for (; value >= 0x80; value >>= 7)
        *to++ = (unsigned char)(value | 0x80);
    *to = (unsigned char)value;
}

// A number, or the size of what follows. Empty fields are left out.
static void put_field(struct writer *w, enum tag tag, size_t value)
{
    if (value == 0)
        return;
    put_varint(w, value);
    put_varint(w, tag);
}

static void put_text(struct writer *w, enum tag tag, const char *text)
{
    struct slice bytes = slice_text(text != NULL ? text : "");
    memcpy(prepend(w, bytes.size), bytes.data, bytes.size);
    put_field(w, tag, bytes.size);
}

static void put_clock(struct writer *w, enum tag tag, const uint32_t *clock,
                      size_t count)
{
    const unsigned char *end = w->at;
    while (count > 0)
        put_varint(w, clock[--count]);
    put_field(w, tag, (size_t)(end - w->at));
}

static void put_id(struct writer *w, uint64_t id)
{
    if (id == 0)
        return;
    id = htole64(id);
    memcpy(prepend(w, sizeof id), &id, sizeof id);
    put_varint(w, ID);
}

size_t header_pack(const ProtobufCMessage *head, unsigned char *end,
                   size_t room)
{
    struct writer w = {end - room, end};
    const Rpc__RequestHeader *request = (const Rpc__RequestHeader *)head;
    const Rpc__ReplyHeader *reply = (const Rpc__ReplyHeader *)head;
    bool usual = head->n_unknown_fields == 0;
    if (usual && head->descriptor == &rpc__request_header__descriptor) {
        put_clock(&w, REQUEST_CLOCK, request->clock, request->n_clock);
        put_field(&w, TIMEOUT, request->timeout_ms);
        put_text(&w, METHOD, request->method);
        put_text(&w, SOURCE, request->source);
        put_id(&w, request->id);
    } else if (usual && head->descriptor == &rpc__reply_header__descriptor &&
               reply->status == RPC__REPLY_HEADER__STATUS__OK) {
        put_clock(&w, REPLY_CLOCK, reply->clock, reply->n_clock);
        put_id(&w, reply->id);
    } else {
        size_t size = protobuf_c_message_get_packed_size(head);
        protobuf_c_message_pack(head, prepend(&w, size));
    }
    return (size_t)(end - w.at);
}

// --- Unpacking ---------------------------------------------------------------

struct reader {
    const unsigned char *at;
    const unsigned char *end;
    ProtobufCAllocator *memory;
    bool unusual; // or malformed
};

static void *allocate(struct reader *r, size_t size)
{
    void *piece = r->memory->alloc(r->memory->allocator_data, size);
    r->unusual = r->unusual || piece == NULL;
    return piece;
}

static inline uint32_t get_varint(struct reader *r)
{
    uint32_t value = 0;
    for (int shift = 0; shift < 32 && r->at < r->end; shift += 7) {
        value |= (*r->at & 0x7fU) << shift;
        if (*r->at++ < 0x80)
            return value;
    }
    r->unusual = true;
    return 0;
}

// 0 if another field is next.
static uint32_t get_field(struct reader *r, enum tag tag)
{
    if (r->at == r->end || *r->at != tag)
        return 0;
    const unsigned char *first = ++r->at;
    uint32_t value = get_varint(r);
    if (tag == TIMEOUT || (r->at == first + 1 && value <= r->end - r->at))
        return value;
    r->unusual = true; // also a size of more than 127
    return 0;
}

static char *get_text(struct reader *r, enum tag tag)
{
    size_t size = get_field(r, tag);
    char *text = allocate(r, size + 1);
    if (text != NULL)
        *(char *)mempcpy(text, r->at, size) = '\0';
    r->at += size;
    return text;
}

// The last field of both headers.
static uint32_t *get_clock(struct reader *r, enum tag tag, size_t *count)
{
    size_t size = get_field(r, tag);
    r->unusual = r->unusual || r->at + size != r->end;
    uint32_t *clock = size > 0 ? allocate(r, size * sizeof *clock) : NULL;
    while (clock != NULL && !r->unusual && r->at < r->end)
        clock[(*count)++] = get_varint(r);
    return clock;
}

static uint64_t get_id(struct reader *r)
{
    uint64_t id = 0;
    if ((size_t)(r->end - r->at) > sizeof id && *r->at == ID) {
        memcpy(&id, r->at + 1, sizeof id);
        r->at += 1 + sizeof id;
    }
    return le64toh(id);
}

ProtobufCMessage *header_unpack(const ProtobufCMessageDescriptor *type,
                                struct slice packed, struct arena *arena)
{
    struct reader r = {packed.data, packed.data + packed.size,
                       &arena->allocator, false};
    void *head = allocate(&r, type->sizeof_message);
    if (head != NULL && type == &rpc__request_header__descriptor) {
        Rpc__RequestHeader *request = head;
        *request = (Rpc__RequestHeader)RPC__REQUEST_HEADER__INIT;
        request->id = get_id(&r);
        request->source = get_text(&r, SOURCE);
        request->method = get_text(&r, METHOD);
        request->timeout_ms = get_field(&r, TIMEOUT);
        request->clock = get_clock(&r, REQUEST_CLOCK, &request->n_clock);
    } else if (head != NULL && type == &rpc__reply_header__descriptor) {
        Rpc__ReplyHeader *reply = head;
        *reply = (Rpc__ReplyHeader)RPC__REPLY_HEADER__INIT;
        reply->id = get_id(&r);
        reply->clock = get_clock(&r, REPLY_CLOCK, &reply->n_clock);
    } else {
        r.unusual = true;
    }
    if (!r.unusual)
        return head;
    return protobuf_c_message_unpack(type, r.memory, packed.size, packed.data);
}
