/* duplex.c - see duplex.h. */
#include "net/tls/duplex.h"

#include <errno.h>
#include <linux/sockios.h>
#include <linux/tcp.h>
#include <netinet/in.h>
#include <poll.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include "core/base/buf.h"
#include "core/base/mem.h"
#include "exec/os/clock.h"
#include "net/tls/chain.h"
#include "net/tls/half_close.h"

#define FRAME_HEAD 4
#define RECORD_MAX 16384 /* bytes of data in a TLS record */
/* A full frame is a full record, and several are sent together: with smaller
 * pieces, system calls would dominate. */
#define FRAME_MAX (RECORD_MAX - FRAME_HEAD)
#define PIECE_MAX (4 * FRAME_MAX)
#define RAW_MAX 65536
/* A peer is lost if it has answered nothing for this long and this often. */
#define LOST_MS 7000
#define LOST_TRIES 3
#define SILENT_MS 20000 /* without a packet; four times a node's keepalive */
#define LOOK_MS 1000

struct duplex {
	br_ssl_engine_context *tls;
	int tls_fd, fd;
	bool is_client;
	/* From the socket to TLS: frames, from offset at. */
	struct buf out;
	size_t at;
	char piece[PIECE_MAX];
	bool read_all, sent_end;
	/* From TLS to the socket: records, from offset raw_at. */
	unsigned char raw[RAW_MAX];
	size_t raw_at, raw_len;
	unsigned char head[FRAME_HEAD];
	size_t head_len, left;
	char down[PIECE_MAX]; /* decrypted, from offset down_at */
	size_t down_at, down_len;
	bool heard_end, shut;
	bool deaf;	  /* deaf: nothing reads the socket's other end */
	bool moved;	  /* something happened in this turn */
	uint32_t packets; /* received from the peer, the last one at heard_ms */
	uint64_t heard_ms;
	/* Without frames: */
	bool plain;
	struct records in;
	unsigned char end_room[ALERT_MAX];
	const unsigned char *end; /* the record that ends our direction */
	size_t end_len;
};

static bool
would_block(void)
{
	return errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR;
}

/* ---- from the socket ------------------------------------------------- */

static void
put_frame(struct duplex *d, const void *p, size_t len)
{
	const unsigned char head[FRAME_HEAD] = { (unsigned char)(len >> 24),
						 (unsigned char)(len >> 16),
						 (unsigned char)(len >> 8),
						 (unsigned char)len };

	if (!d->plain)
		buf_put(&d->out, head, sizeof(head));
	buf_put(&d->out, p, len);
	d->sent_end = len == 0;
}

static void
read_socket(struct duplex *d)
{
	ssize_t n = recv(d->fd, d->piece, sizeof(d->piece), MSG_DONTWAIT);

	if (n < 0 && would_block())
		return;
	d->read_all = n <= 0;
	if (d->read_all)
		put_frame(d, "", 0);
	for (ssize_t at = 0; at < n; at += FRAME_MAX)
		put_frame(d, d->piece + at,
			  min_u64((uint64_t)(n - at), FRAME_MAX));
	d->moved = true;
}

/* Encrypts what is waiting. */
static void
fill_tls(struct duplex *d)
{
	size_t room = 0, n = d->out.len - d->at;
	unsigned char *to = br_ssl_engine_sendapp_buf(d->tls, &room);

	if (to == NULL || n == 0)
		return;
	n = min_u64(n, room);
	memcpy(to, d->out.p + d->at, n);
	br_ssl_engine_sendapp_ack(d->tls, n);
	d->at += n;
	d->moved = true;
	if (d->at < d->out.len)
		return;
	buf_clear(&d->out);
	d->at = 0;
	br_ssl_engine_flush(d->tls, 0);
}

/* ---- to the socket --------------------------------------------------- */

/* Returns the number of bytes of p that are done with. */
static size_t
take_head(struct duplex *d, const unsigned char *p)
{
	const unsigned char *h = d->head;

	d->head[d->head_len++] = *p;
	if (d->head_len < FRAME_HEAD)
		return 1;
	d->head_len = 0;
	d->left = (size_t)h[0] << 24 | (size_t)h[1] << 16 | (size_t)h[2] << 8 |
		  h[3];
	if (d->left > 0)
		return 1;
	d->heard_end = true;
	return 1;
}

static size_t
take_data(struct duplex *d, const unsigned char *p, size_t len)
{
	size_t n = min_u64(len, d->left);

	if (!d->deaf) {
		n = min_u64(n, sizeof(d->down) - d->down_len);
		memcpy(d->down + d->down_len, p, n);
		d->down_len += n;
	}
	d->left -= n;
	return n;
}

static void
write_socket(struct duplex *d)
{
	ssize_t n;

	if (d->down_len == 0)
		return;
	n = send(d->fd, d->down + d->down_at, d->down_len - d->down_at,
		 MSG_DONTWAIT | MSG_NOSIGNAL);
	if (n < 0 && would_block())
		return;
	d->moved = true;
	d->deaf = n < 0;
	d->down_at += n > 0 ? (size_t)n : 0;
	if (d->deaf || d->down_at == d->down_len)
		d->down_at = d->down_len = 0;
}

/* Tells the socket's other end that no more data will arrive. */
static void
end_socket(struct duplex *d)
{
	if (d->heard_end && d->down_len == 0 && !d->shut)
		(void)shutdown(d->fd, SHUT_WR);
	d->shut = d->heard_end && d->down_len == 0;
}

static void
drain_tls(struct duplex *d)
{
	size_t len = 0, used = 0, n = 1;
	const unsigned char *p = br_ssl_engine_recvapp_buf(d->tls, &len);

	if (d->plain)
		d->left = len;
	while (p != NULL && used < len && n > 0) {
		n = d->left == 0 ? take_head(d, p + used)
				 : take_data(d, p + used, len - used);
		used += n;
	}
	if (used == 0)
		return;
	br_ssl_engine_recvapp_ack(d->tls, used);
	d->moved = true;
}

/* ---- records --------------------------------------------------------- */

static int
explain_broken(struct err *e)
{
	return err_set(e, -errno, "the connection broke: %s", strerror(errno));
}

/* If the peer has closed the connection, the bytes count as sent: its last data
 * may still wait here, and receiving finds the end after them. */
static ssize_t
transmit(const struct duplex *d, const void *p, size_t len)
{
	ssize_t n = send(d->tls_fd, p, len, MSG_DONTWAIT | MSG_NOSIGNAL);

	return n < 0 && (errno == EPIPE || errno == ECONNRESET) ? (ssize_t)len
								: n;
}

/* Once all data are sent. */
static int
send_end(struct duplex *d, struct err *e)
{
	ssize_t n;

	if (d->end == NULL)
		d->end = half_close(d->tls, d->end_room, &d->end_len);
	if (d->end_len == 0)
		return 0;
	n = transmit(d, d->end, d->end_len);
	if (n < 0)
		return would_block() ? 0 : explain_broken(e);
	d->end += n;
	d->end_len -= (size_t)n;
	d->moved = true;
	return 0;
}

/* Returns 1 if there may be more to send. */
static int
send_record(struct duplex *d, struct err *e)
{
	size_t len = 0;
	const unsigned char *p = br_ssl_engine_sendrec_buf(d->tls, &len);
	ssize_t n;

	if (p == NULL)
		return d->plain && d->sent_end && d->out.len == 0
			       ? send_end(d, e)
			       : 0;
	n = transmit(d, p, len);
	if (n < 0)
		return would_block() ? 0 : explain_broken(e);
	br_ssl_engine_sendrec_ack(d->tls, (size_t)n);
	d->moved = true;
	return (size_t)n == len;
}

static int
receive_records(struct duplex *d, struct err *e)
{
	ssize_t n;

	if (d->raw_at < d->raw_len ||
	    !(br_ssl_engine_current_state(d->tls) & BR_SSL_RECVREC))
		return 0;
	n = recv(d->tls_fd, d->raw, sizeof(d->raw), MSG_DONTWAIT);
	if (n < 0)
		return would_block() ? 0 : explain_broken(e);
	if (n == 0)
		return err_set(e, -EPIPE, "the connection ended too early");
	d->raw_at = 0;
	d->raw_len = (size_t)n;
	d->moved = true;
	return 0;
}

static int
receive_plain(struct duplex *d, struct err *e)
{
	int r = records_receive(&d->in, d->tls, d->tls_fd, e);

	d->heard_end |= r == 0;
	d->moved |= r != -EAGAIN;
	return r < 0 && r != -EAGAIN ? r : 0;
}

/* Decrypts the received data. Returns false if there is none left, or if it has
 * to wait. */
static bool
feed_tls(struct duplex *d)
{
	size_t room = 0, n = d->raw_len - d->raw_at;
	unsigned char *to = br_ssl_engine_recvrec_buf(d->tls, &room);

	if (to == NULL || n == 0)
		return false;
	n = min_u64(n, room);
	memcpy(to, d->raw + d->raw_at, n);
	br_ssl_engine_recvrec_ack(d->tls, n);
	d->raw_at += n;
	return true;
}

/* ---- the loop -------------------------------------------------------- */

/* Keepalive finds a lost peer only while there is nothing to send. */
static bool
is_sending(int fd)
{
	int bytes = 0;

	return ioctl(fd, SIOCOUTQ, &bytes) == 0 && bytes > 0;
}

/*
 * The kernel probes a peer that does not read ever more rarely, in the end
 * every two minutes. But a node sends keepalive packets of its own, unless it
 * has data to send, too, which we do not take.
 */
static bool
is_silent(struct duplex *d, const struct tcp_info *t)
{
	uint64_t now = clock_mono_ms();
	int unread = 0;

	if (d->plain || t->tcpi_segs_in != d->packets ||
	    !is_sending(d->tls_fd) || ioctl(d->tls_fd, SIOCINQ, &unread) < 0 ||
	    unread > 0 || d->heard_ms == 0)
		d->heard_ms = now;
	d->packets = t->tcpi_segs_in;
	return now - d->heard_ms > SILENT_MS;
}

/* A peer that has merely stopped reading still answers the kernel's probes. */
static bool
is_lost(struct duplex *d)
{
	struct tcp_info t = { 0 };
	socklen_t len = sizeof(t);

	if (getsockopt(d->tls_fd, IPPROTO_TCP, TCP_INFO, &t, &len) < 0)
		return false;
	return is_silent(d, &t) || (t.tcpi_last_ack_recv > LOST_MS &&
				    (t.tcpi_retransmits >= LOST_TRIES ||
				     t.tcpi_probes >= LOST_TRIES));
}

static void
wait_for_more(struct duplex *d)
{
	bool may_leave = d->is_client && d->read_all && !d->deaf;
	unsigned state = br_ssl_engine_current_state(d->tls);
	struct pollfd v[] = { { .fd = d->tls_fd }, { .fd = d->fd } };

	if ((state & BR_SSL_SENDREC) || d->end_len > 0)
		v[0].events |= POLLOUT;
	if ((state & BR_SSL_RECVREC) && d->down_len == 0)
		v[0].events |= POLLIN;
	if (d->out.len == 0 && !d->read_all)
		v[1].events |= POLLIN;
	if (d->down_len > 0)
		v[1].events |= POLLOUT;
	/* poll() would report the hang-up of an idle socket endlessly. */
	if (v[1].events == 0 && !may_leave)
		v[1].fd = -1;
	if (v[0].events == 0)
		v[0].fd = -1;
	if (is_lost(d)) /* the next turn finds the end */
		(void)shutdown(d->tls_fd, SHUT_RDWR);
	(void)poll(v, ARRAY_LEN(v), is_sending(d->tls_fd) ? LOOK_MS : -1);
	if (may_leave && (v[1].revents & (POLLHUP | POLLERR)) != 0)
		d->deaf = true;
}

static bool
is_over(const struct duplex *d)
{
	bool sent = d->sent_end && d->out.len == 0 &&
		    !(br_ssl_engine_current_state(d->tls) & BR_SSL_SENDREC) &&
		    (!d->plain || (d->end != NULL && d->end_len == 0));

	return sent && (d->shut || d->deaf);
}

static int
turn(struct duplex *d, struct err *e)
{
	int r;

	d->moved = false;
	if (d->out.len == 0 && !d->read_all)
		read_socket(d);
	do {
		fill_tls(d);
		r = send_record(d, e);
	} while (r > 0);
	/* The connection's end is found only when all before it was passed on.
	 */
	if (r == 0 && d->down_len == 0)
		r = d->plain ? receive_plain(d, e) : receive_records(d, e);
	do
		drain_tls(d);
	while (feed_tls(d));
	write_socket(d);
	end_socket(d);
	return r;
}

static struct duplex *
duplex_new(br_ssl_engine_context *tls, int tls_fd, int fd)
{
	struct duplex *d = mem_new(sizeof(*d));

	d->tls = tls;
	d->tls_fd = tls_fd;
	d->fd = fd;
	return d;
}

/* Runs the connection to its end, and frees d. */
static int
run(struct duplex *d, struct err *e)
{
	int r = 0;

	while (r == 0 && !is_over(d)) {
		r = turn(d, e);
		if (r == 0 &&
		    br_ssl_engine_current_state(d->tls) == BR_SSL_CLOSED)
			break;
		if (r == 0 && !d->moved && !is_over(d))
			wait_for_more(d);
	}
	buf_fini(&d->out);
	mem_free(d);
	return r;
}

int
duplex_run(br_ssl_engine_context *tls, int tls_fd, int fd, bool is_client,
	   const void *first, size_t len, struct err *e)
{
	struct duplex *d = duplex_new(tls, tls_fd, fd);

	d->is_client = is_client;
	if (len > 0)
		put_frame(d, first, len);
	return run(d, e);
}

int
duplex_plain(br_ssl_engine_context *tls, int tls_fd, int fd, struct err *e)
{
	struct duplex *d = duplex_new(tls, tls_fd, fd);

	d->is_client = true;
	d->plain = true;
	return run(d, e);
}
