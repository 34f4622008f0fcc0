#include "grading/staff/bench/grpc.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/runtime/alloc.h"

enum frame_type {
    FRAME_DATA = 0,
    FRAME_HEADERS = 1,
    FRAME_RESET = 3,
    FRAME_SETTINGS = 4,
    FRAME_PING = 6,
    FRAME_GOAWAY = 7,
    FRAME_WINDOW = 8,
};

enum {
    FRAME_HEAD = 9,
    FRAME_MAX = 16 << 10, // HTTP/2's default limit, in bytes
    FLAG_ACK = 1,
    FLAG_END = 1, // of the stream
    FLAG_HEADERS_END = 4,
    MESSAGE_HEAD = 5, // a compression flag and the size
    WINDOW = 1 << 30, // bytes that the server may send
};

struct frame {
    size_t size;
    enum frame_type type;
    unsigned flags;
    uint32_t stream;
    unsigned char bytes[FRAME_MAX];
};

struct grpc {
    int fd;
    uint32_t stream; // the latest stream's ID
    unsigned char out[FRAME_MAX];
    size_t size; // of `out`
    struct frame in;
};

static void put_number(unsigned char *to, uint32_t number, int bytes)
{
    for (int i = bytes - 1; i >= 0; i--, number >>= 8)
        to[i] = (unsigned char)number;
}

static uint32_t get_number(const unsigned char *from, int bytes)
{
    uint32_t number = 0;
    for (int i = 0; i < bytes; i++)
        number = number << 8 | from[i];
    return number;
}

// --- Frames ----------------------------------------------------------------

// Appends a frame header to `out`. Returns where its `size` payload bytes go.
static unsigned char *add_frame(struct grpc *g, enum frame_type type,
                                unsigned flags, uint32_t stream, size_t size)
{
    unsigned char *head = g->out + g->size;
    put_number(head, (uint32_t)size, 3);
    head[3] = (unsigned char)type;
    head[4] = (unsigned char)flags;
    put_number(head + 5, stream, 4);
    g->size += FRAME_HEAD + size;
    return head + FRAME_HEAD;
}

static bool flush(struct grpc *g)
{
    size_t size = g->size;
    g->size = 0;
    return send(g->fd, g->out, size, MSG_NOSIGNAL) == (ssize_t)size;
}

static bool receive(struct grpc *g, void *to, size_t size)
{
    return size == 0 || recv(g->fd, to, size, MSG_WAITALL) == (ssize_t)size;
}

static bool read_frame(struct grpc *g)
{
    unsigned char head[FRAME_HEAD];
    if (!receive(g, head, sizeof head))
        return false;
    g->in.size = get_number(head, 3);
    g->in.type = (enum frame_type)head[3];
    g->in.flags = head[4];
    g->in.stream = get_number(head + 5, 4);
    return g->in.size <= FRAME_MAX && receive(g, g->in.bytes, g->in.size);
}

// --- Calls -----------------------------------------------------------------

static unsigned char *add_text(unsigned char *to, const char *text)
{
    *to++ = (unsigned char)strlen(text); // below 127: one byte
    while (*text != '\0')
        *to++ = (unsigned char)*text++;
    return to;
}

// The numbers are indexes into the static table of RFC 7541, appendix A.
static size_t write_headers(unsigned char *to, const char *path)
{
    unsigned char *at = to;
    *at++ = 0x83; // :method POST
    *at++ = 0x86; // :scheme http
    *at++ = 0x04; // :path
    at = add_text(at, path);
    *at++ = 0x01; // :authority
    at = add_text(at, "localhost");
    *at++ = 0x0f; // content-type: 15 + 16
    *at++ = 0x10;
    at = add_text(at, "application/grpc");
    *at++ = 0x00; // a name that is not in the table
    at = add_text(add_text(at, "te"), "trailers");
    return (size_t)(at - to);
}

static bool send_request(struct grpc *g, const char *path,
                         const ProtobufCMessage *request)
{
    unsigned char headers[256];
    size_t size = write_headers(headers, path);
    size_t packed = protobuf_c_message_get_packed_size(request);
    g->stream += 2;
    memcpy(add_frame(g, FRAME_HEADERS, FLAG_HEADERS_END, g->stream, size),
           headers, size);
    unsigned char *data =
        add_frame(g, FRAME_DATA, FLAG_END, g->stream, MESSAGE_HEAD + packed);
    data[0] = 0;
    put_number(data + 1, (uint32_t)packed, 4);
    protobuf_c_message_pack(request, data + MESSAGE_HEAD);
    return flush(g);
}

// Acknowledges SETTINGS and PING frames. Returns false on GOAWAY or a reset.
static bool answer_frame(struct grpc *g)
{
    const struct frame *in = &g->in;
    if (in->type == FRAME_SETTINGS && (in->flags & FLAG_ACK) == 0)
        add_frame(g, FRAME_SETTINGS, FLAG_ACK, 0, 0);
    else if (in->type == FRAME_PING && (in->flags & FLAG_ACK) == 0)
        memcpy(add_frame(g, FRAME_PING, FLAG_ACK, 0, in->size), in->bytes,
               in->size);
    else
        return in->type != FRAME_GOAWAY && in->type != FRAME_RESET;
    return flush(g);
}

ProtobufCMessage *grpc_call(struct grpc *g, const char *path,
                            const ProtobufCMessage *request,
                            const ProtobufCMessageDescriptor *reply)
{
    ProtobufCMessage *message = NULL;
    bool ended = !send_request(g, path, request);
    while (!ended) { // ends: with the stream, or an error
        if (!read_frame(g) || !answer_frame(g))
            break;
        if (g->in.stream != g->stream)
            continue;
        if (g->in.type == FRAME_DATA && g->in.size >= MESSAGE_HEAD &&
            message == NULL)
            message = protobuf_c_message_unpack(reply, NULL,
                                                g->in.size - MESSAGE_HEAD,
                                                g->in.bytes + MESSAGE_HEAD);
        ended = (g->in.type == FRAME_DATA || g->in.type == FRAME_HEADERS) &&
                (g->in.flags & FLAG_END) != 0;
    }
    return message;
}

// --- Connections -----------------------------------------------------------

struct grpc *grpc_open(uint16_t port)
{
    static const char preface[] = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
    struct sockaddr_in to = {.sin_family = AF_INET,
                             .sin_port = htons(port),
                             .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int on = 1;
    struct grpc *g = xcalloc(1, sizeof *g);
    g->fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    g->stream = UINT32_MAX; // so that the first stream is 1
    setsockopt(g->fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    g->size = sizeof preface - 1;
    memcpy(g->out, preface, g->size);
    add_frame(g, FRAME_SETTINGS, 0, 0, 0);
    put_number(add_frame(g, FRAME_WINDOW, 0, 0, 4), WINDOW, 4);
    if (connect(g->fd, (struct sockaddr *)&to, sizeof to) == 0 && flush(g))
        return g;
    grpc_close(g);
    return NULL;
}

void grpc_close(struct grpc *g)
{
    if (g == NULL)
        return;
    close(g->fd);
    free(g);
}
