/* stream.c - see stream.h. */
#include "net/tls/stream.h"

#include <bearssl.h>
#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>

#include "core/base/mem.h"
#include "net/tls/suites.h"

struct stream_tls {
	br_ssl_engine_context *engine;
	br_sslio_context io;
	int code;    /* of the last call of the socket */
	bool unread; /* the peer takes no more data */
	uint8_t buffer[BR_SSL_BUFSIZE_BIDI];
};

int
stream_wait(const struct stream *s, short events)
{
	struct pollfd v[] = { { .fd = s->fd, .events = events },
			      { .fd = s->stop_fd } };
	int n;

	do
		n = poll(v, ARRAY_LEN(v), s->silence_ms);
	while (n < 0 && errno == EINTR);
	if (n < 0)
		return -errno;
	return v[1].revents != 0 ? -ECANCELED
	       : n == 0		 ? -ETIMEDOUT
				 : v[0].revents;
}

int
stream_explain(const struct stream *s, int code, struct err *e)
{
	if (code == -ETIMEDOUT && s->silence_ms > 0)
		return err_set(e, code, "it was silent for %d seconds",
			       s->silence_ms / 1000);
	if (code == -ECANCELED)
		return err_set(e, code, "the transfer was cancelled");
	if (code == -EPIPE)
		return err_set(e, code, "the connection ended too early");
	return err_set(e, code, "the connection broke: %s", strerror(-code));
}

/* ---- the socket ---------------------------------------------------------- */

static ssize_t
receive(struct stream *s, void *p, size_t cap)
{
	for (;;) {
		ssize_t n = recv(s->fd, p, cap, MSG_DONTWAIT);

		if (n >= 0)
			return n;
		n = errno == EAGAIN ? stream_wait(s, POLLIN) : -errno;
		if (n < 0)
			return n;
	}
}

static ssize_t
transmit(struct stream *s, const void *p, size_t len)
{
	for (;;) {
		ssize_t n = send(s->fd, p, len, MSG_DONTWAIT | MSG_NOSIGNAL);

		if (n >= 0)
			return n;
		n = errno == EAGAIN ? stream_wait(s, POLLOUT) : -errno;
		if (n < 0)
			return n;
	}
}

/* ---- TLS ----------------------------------------------------------------- */

static int
tls_receive(void *ctx, unsigned char *p, size_t cap)
{
	struct stream *s = ctx;
	ssize_t n = receive(s, p, cap);

	s->tls->code = n < 0 ? (int)n : 0;
	return n <= 0 ? -1 : (int)n;
}

/* The last message of a peer that has hung up may say why. The engine could not
 * read it after a failed write. */
static int
tls_transmit(void *ctx, const unsigned char *p, size_t len)
{
	struct stream *s = ctx;
	ssize_t n = transmit(s, p, len);

	if (n == -EPIPE || n == -ECONNRESET) {
		s->tls->unread = true;
		n = (ssize_t)len;
	}
	s->tls->code = n < 0 ? (int)n : 0;
	return n <= 0 ? -1 : (int)n;
}

void
stream_use_tls(struct stream *s, void *engine)
{
	struct stream_tls *t = s->tls = mem_new(sizeof(*t));

	t->engine = engine;
	br_ssl_engine_set_buffer(engine, t->buffer, sizeof(t->buffer), 1);
	suites_seed(engine);
	br_sslio_init(&t->io, engine, tls_receive, s, tls_transmit, s);
}

int
stream_handshake(struct stream *s)
{
	struct stream_tls *t = s->tls;
	int why;

	/* Sends nothing, but completes the handshake. */
	if (br_sslio_flush(&t->io) == 0 &&
	    (br_ssl_engine_current_state(t->engine) & BR_SSL_SENDAPP) != 0)
		return 0;
	why = br_ssl_engine_last_error(t->engine);
	return t->code < 0			      ? t->code
	       : why == BR_ERR_OK || why == BR_ERR_IO ? -EPIPE
						      : -EPROTO;
}

void
stream_fini(struct stream *s)
{
	if (s->tls != NULL)
		mem_wipe(s->tls, sizeof(*s->tls));
	mem_free(s->tls);
	s->tls = NULL;
}

/* ---- both ---------------------------------------------------------------- */

/* Many servers close a connection without TLS's close_notify. The caller knows
 * how long the data should be. */
ssize_t
stream_read(struct stream *s, void *p, size_t cap)
{
	int n;

	if (s->tls == NULL)
		return receive(s, p, cap);
	n = br_sslio_read(&s->tls->io, p, cap);
	return n >= 0 ? n : s->tls->code;
}

int
stream_read_all(struct stream *s, void *p, size_t len)
{
	for (size_t at = 0; at < len;) {
		ssize_t n = stream_read(s, (char *)p + at, len - at);

		if (n <= 0)
			return n < 0 ? (int)n : -EPIPE;
		at += (size_t)n;
	}
	return 0;
}

int
stream_write(struct stream *s, const void *p, size_t len)
{
	struct stream_tls *t = s->tls;

	if (t != NULL && (br_sslio_write_all(&t->io, p, len) < 0 ||
			  br_sslio_flush(&t->io) < 0 || t->unread))
		return t->code < 0 ? t->code : -EPIPE;
	for (size_t at = 0; t == NULL && at < len;) {
		ssize_t n = transmit(s, (const char *)p + at, len - at);

		if (n < 0)
			return (int)n;
		at += (size_t)n;
	}
	return 0;
}

ssize_t
stream_write_some(struct stream *s, const void *p, size_t len)
{
	int r;

	if (s->tls != NULL) {
		r = stream_write(s, p, len);
		return r < 0 ? r : (ssize_t)len;
	}
	r = stream_wait(s, POLLIN | POLLOUT);
	return r < 0 ? r : r != POLLOUT ? 0 : transmit(s, p, len);
}
