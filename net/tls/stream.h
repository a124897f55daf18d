/*
 * stream.h - reads and writes a socket, with or without TLS. Blocks, with a
 * limit on silence, and can be cancelled. The socket itself need not block.
 *
 * The functions fail with -ETIMEDOUT, -ECANCELED, -EPIPE if the connection
 * ended too early, or another error of the socket.
 */
#ifndef NET_TLS_STREAM_H
#define NET_TLS_STREAM_H

#include <sys/types.h>

#include "core/base/err.h"

struct stream {
	int fd;		/* borrowed */
	int stop_fd;	/* a hang-up or an error there cancels; -1: none */
	int silence_ms; /* -1: no limit */
	struct stream_tls *tls; /* NULL: none */
};

/* Returns the number of bytes, 0 at the end, or -errno. */
ssize_t stream_read(struct stream *s, void *p, size_t cap);
int stream_read_all(struct stream *s, void *p, size_t len);
int stream_write(struct stream *s, const void *p, size_t len);
/* Writes a part, and returns its length. Without TLS, returns 0 instead if
 * there is something to read. */
ssize_t stream_write_some(struct stream *s, const void *p, size_t len);
/* Waits for events of poll(2), for silence_ms at most. Returns those that
 * occurred, or -errno. */
int stream_wait(const struct stream *s, short events);
/* Describes a failure of these functions. Returns code. */
int stream_explain(const struct stream *s, int code, struct err *e);

/* Gives a br_ssl_engine_context its buffer and its random seed. The caller has
 * set up the rest, and resets it next. It must outlive the stream. */
void stream_use_tls(struct stream *s, void *engine);
/* Fails with -EPROTO if the engine has the reason. */
int stream_handshake(struct stream *s);
void stream_fini(struct stream *s);

#endif
