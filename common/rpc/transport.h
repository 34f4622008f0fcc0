// transport.h - the seam between RPC and what carries it.
//
// A transport carries frames of bytes: one from a caller to the process that
// has bound a path, and one back. There are two implementations: unix_dial.c
// and unix_port.c (Unix-domain sockets between processes), and sim.c (queues
// between simulated nodes). Dispatch, deadlines, gather, faults, counters and
// trace are above this interface and exist once. The transport knows nothing of
// names, methods or faults.
//
// Each exchange looks the path up again. If no process listens there, the
// exchange is refused; if another process has bound the path since, the request
// goes to that one.
#ifndef COMMON_RPC_TRANSPORT_H
#define COMMON_RPC_TRANSPORT_H

#include <stddef.h>
#include <stdint.h>

#include "common/runtime/buf.h"

enum {
    TRANSPORT_ROOM = 4,         // bytes before each frame that is sent,
                                // the transport's to write
    TRANSPORT_PATH_MAX = 107,   // bytes of a path: sun_path less the NUL
    RPC_FRAME_MAX = 64 << 20,   // bytes of a frame, length field excluded
    RPC_CONNECTIONS_MAX = 4096, // kept at one port; the longest idle goes
    RPC_OUTSTANDING_MAX = 1024, // exchanges to one path at a time
    RPC_OWING_MAX = 64,         // connections to one path with an abandoned
                                // reply that is still to come
    RPC_IDLE_MS = 60 * 1000,    // an idle connection is closed after this
    RPC_FRAME_MS = 10 * 1000,   // a frame takes no longer from first byte
};

// --- The serving side ----------------------------------------------------

struct port;    // a bound path and all connections to it
struct inbound; // one request that came in, and where its reply goes

// Binds `path`. Replaces the socket file of a dead process. ERR_BUSY: a living
// process listens there; ERR_EXISTS: the file is not a socket; ERR_LIMIT: the
// path is too long, or no descriptor is left; else ERR_NOT_FOUND, ERR_DENIED,
// ERR_IO.
int port_open(const char *path, struct port **out);

// Waits for the next request; NULL once port_shut was called. Any number of
// threads may wait. The caller must pass each request to inbound_done.
struct inbound *port_next(struct port *p);
// The same, or NULL if none has come until then.
struct inbound *port_next_until(struct port *p, int64_t until_ms);

// Refuses new requests from now on, and removes the path if it is still ours;
// every port_next returns NULL. Requests already returned can still be
// answered.
void port_shut(struct port *p);

// Closes all connections and frees `p`: after port_shut, when all port_next
// have returned and all requests are done. NULL is fine.
void port_close(struct port *p);

// The request's bytes, borrowed until inbound_done.
struct slice inbound_frame(const struct inbound *in);

// Sends the reply. Blocks until `until_ms` (the caller's deadline) and for at
// most RPC_FRAME_MS. False if the caller is gone or does not read it. At most
// once, and not after inbound_hang_up. Writes the TRANSPORT_ROOM bytes before
// the frame.
bool inbound_reply(struct inbound *in, struct slice frame, int64_t until_ms);

// Closes the caller's connection: it learns at once that no reply will come.
void inbound_hang_up(struct inbound *in);

// Frees `in`. Without a reply or inbound_hang_up the caller waits until its
// deadline.
void inbound_done(struct inbound *in);

// --- The calling side ----------------------------------------------------

// Whether `path` exists, with a living process behind it or not.
bool transport_present(const char *path);

struct dialer;   // kept connections to any number of paths
struct exchange; // one frame there and one back

enum exchange_state {
    EXCHANGE_DIALING,   // no byte of the request has been taken yet
    EXCHANGE_WAITING,   // some or all of it has
    EXCHANGE_REPLIED,   // over: the reply is here
    EXCHANGE_REFUSED,   // over: nothing was sent, no server listens
    EXCHANGE_DENIED,    // over: nothing was sent, no permission
    EXCHANGE_BUSY,      // over: nothing was sent, a limit of ours is reached
    EXCHANGE_CLOSED,    // over: the other side is gone, it may have run
    EXCHANGE_MALFORMED, // over: what came back is not a frame
};

struct dialer *dialer_new(void);
void dialer_free(struct dialer *d); // no exchange is open; NULL is fine

// Every current and later exchange_wait returns -1 at once. For an orderly
// stop.
void dialer_cancel(struct dialer *d);

// Begins an exchange; never blocks. `path` is copied, `request` borrowed until
// exchange_end, and the TRANSPORT_ROOM bytes before it are written. Must get
// exchange_end, whatever its state.
struct exchange *exchange_start(struct dialer *d, const char *path,
                                struct slice request, int64_t deadline_ms);

// Waits until one of the `n` is over and returns its index; those that are
// NULL are passed over. -1 at the deadline (that of the wait), when cancelled,
// or when all are NULL and the deadline came.
int exchange_wait(struct dialer *d, struct exchange *const *all, size_t n,
                  int64_t deadline_ms);

enum exchange_state exchange_state(const struct exchange *e);
struct slice exchange_reply(const struct exchange *e); // borrowed until _end

// Marks the reply as malformed: the state is EXCHANGE_MALFORMED now. Closes the
// connection, which may bring more of the kind.
void exchange_spoil(struct exchange *e);

// Frees `e`. If its reply is still to come, the connection is kept until the
// exchange's deadline, and a late reply is read and discarded; after the
// deadline the next call to the path closes it.
void exchange_end(struct exchange *e); // NULL is fine

#endif
