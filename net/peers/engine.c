/*
 * engine.c - an established link: messages pass through the cipher, records
 * through the socket. Messages sent in one turn of the loop leave together, in
 * as few records and writes as possible. Each link may use a limited share of a
 * turn.
 */
#include <errno.h>
#include <string.h>
#include <sys/socket.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "net/peers/peers_impl.h"

/* ---- sending -------------------------------------------------------- */

void
link_out_free(struct link *l)
{
	while (l->first != NULL) {
		struct out *o = l->first;

		l->first = o->next;
		mem_free(o);
	}
	l->last = NULL;
	l->waiting = 0;
	buf_fini(&l->wire);
}

static size_t
cost_of(const struct out *o)
{
	return sizeof(*o) + o->len;
}

void
link_send(struct link *l, const void *message, size_t len)
{
	struct out *o;

	if (l->waiting + sizeof(*o) + FRAME_HEAD_LEN + len > LINK_BACKLOG_MAX) {
		link_fail(l, "it receives too slowly: more than 64 MiB are "
			     "waiting to be sent");
		return;
	}
	o = mem_resize(NULL, sizeof(*o) + FRAME_HEAD_LEN + len);
	*o = (struct out){ .len = (uint32_t)(FRAME_HEAD_LEN + len) };
	frame_head(o->bytes, (uint32_t)len);
	memcpy(o->bytes + FRAME_HEAD_LEN, message, len);
	if (l->last != NULL)
		l->last->next = o;
	else
		l->first = o;
	l->last = o;
	l->waiting += cost_of(o);
	/* Messages queued before the link is up are all written when it is. */
	if (l->state == STATE_UP && list_empty(&l->dirty))
		list_append(&l->peers->dirty, &l->dirty);
}

static void
drop_first(struct link *l)
{
	struct out *o = l->first;

	l->waiting -= cost_of(o);
	l->first = o->next;
	if (l->first == NULL)
		l->last = NULL;
	mem_free(o);
}

/* Moves messages to the data of a record, and returns its length. */
static size_t
fill_record(struct link *l, uint8_t *to)
{
	size_t n = 0;

	while (n < CIPHER_DATA_MAX && l->first != NULL) {
		struct out *o = l->first;
		size_t some = min_u64(CIPHER_DATA_MAX - n, o->len - o->sent);

		memcpy(to + n, o->bytes + o->sent, some);
		n += some;
		o->sent += (uint32_t)some;
		if (o->sent == o->len)
			drop_first(l);
	}
	return n;
}

/* Writes encrypted records into the staging buffer and returns their length. */
static size_t
seal(struct link *l)
{
	uint8_t *to = l->peers->out_stage;
	size_t n = 0, at = cipher_data_at(&l->cipher);

	while (l->first != NULL && n + CIPHER_RECORD_MAX <= STAGE_LEN)
		n += cipher_seal(&l->cipher, to + n,
				 fill_record(l, to + n + at));
	return n;
}

/* Returns how many bytes the socket accepted, or -1 if the link failed. */
static ssize_t
put(struct link *l, const void *p, size_t len)
{
	struct ev_loop *loop = l->peers->config.loop;
	ssize_t n = send(l->fd, p, len, MSG_NOSIGNAL);

	if (n > 0 && l->state == STATE_CLOSES) {
		ev_now_update(loop);
		if (ev_now(loop) < l->closes_until)
			ev_timer_again(loop, &l->timer);
	}
	if (n >= 0)
		return n;
	if (errno == EAGAIN || errno == EINTR)
		return 0;
	link_fail(l, "cannot send: %s", strerror(errno));
	return -1;
}

/* Sends what the socket did not accept earlier. Returns true if nothing is
 * left. */
static bool
write_wire(struct link *l)
{
	ssize_t n;

	if (l->wire.len == 0)
		return true;
	n = put(l, l->wire.p + l->wire_sent, l->wire.len - l->wire_sent);
	if (n < 0)
		return false;
	l->wire_sent += (size_t)n;
	if (l->wire_sent < l->wire.len)
		return false;
	buf_fini(&l->wire);
	l->wire_sent = 0;
	return true;
}

/* Sends at most one staging buffer. Returns true if the socket took all of it
 * and may take more. */
static bool
write_stage(struct link *l, size_t *written)
{
	size_t len = seal(l);
	ssize_t n;

	if (len == 0)
		return false;
	n = put(l, l->peers->out_stage, len);
	if (n < 0)
		return false;
	*written += (size_t)n;
	if ((size_t)n == len)
		return true;
	buf_put(&l->wire, l->peers->out_stage + n, len - (size_t)n);
	return false;
}

static bool
has_output(const struct link *l)
{
	return l->wire.len > 0 || l->first != NULL;
}

static void
watch(struct link *l)
{
	int events = EV_READ | (has_output(l) ? EV_WRITE : 0);

	if ((l->io.events & (EV_READ | EV_WRITE)) == events)
		return;
	ev_io_stop(l->peers->config.loop, &l->io);
	ev_io_set(&l->io, l->fd, events);
	ev_io_start(l->peers->config.loop, &l->io);
}

static void
write_some(struct link *l)
{
	size_t written = 0;

	if (!write_wire(l))
		return;
	while (written < TURN_BYTES_MAX && write_stage(l, &written))
		;
}

/* Everything is sent: send close_notify and wait for the peer to close. */
static void
send_bye(struct link *l)
{
	uint8_t *record = l->peers->out_stage;

	l->said_bye = true;
	buf_put(&l->wire, record, cipher_seal_end(&l->cipher, record));
	write_some(l);
	if (l->state != STATE_DEAD && !has_output(l))
		/* the following read reports errors */
		(void)shutdown(l->fd, SHUT_WR);
}

void
link_write(struct link *l)
{
	if (l->state == STATE_DEAD)
		return;
	check(l->state == STATE_UP || l->state == STATE_CLOSES);
	write_some(l);
	if (l->state == STATE_CLOSES && !l->said_bye && !has_output(l))
		send_bye(l);
	if (l->state != STATE_DEAD)
		watch(l);
}

/* ---- receiving ------------------------------------------------------ */

/* Fails the link and returns false if the peer exceeds a limit. */
static bool
within_limits(struct link *l, const struct frame *f)
{
	if (f->got == FRAME_EMPTY)
		link_fail(l, "it sent an empty message");
	else if (f->got == FRAME_TOO_LONG)
		link_fail(l,
			  "it announced a message of %zu bytes, but at most %u "
			  "are allowed",
			  f->len, (unsigned)l->in.max);
	else if (l->anonymous && ++l->messages > ANONYMOUS_MESSAGES_MAX)
		link_fail(
			l,
			"it has no certificate and sent more than %d messages",
			ANONYMOUS_MESSAGES_MAX);
	return l->state != STATE_DEAD;
}

static void
take_bytes(struct link *l, const uint8_t *p, size_t len)
{
	struct link_report r = { .event = LINK_MESSAGE, .link = l->id };

	while (len > 0 && l->state == STATE_UP) {
		struct frame f = frames_read(&l->in, p, len);

		p += f.used;
		len -= f.used;
		if (f.got == FRAME_MORE)
			return;
		if (!within_limits(l, &f))
			return;
		r.message = f.p;
		r.len = f.len;
		l->peers->reported++;
		l->peers->config.report(l->peers->config.ctx, &r);
	}
}

/* Decrypts until all input is consumed or the link is not up any more. */
static void
take_records(struct link *l, uint8_t *p, size_t len)
{
	while (len > 0 && l->state == STATE_UP) {
		struct cipher_read r = cipher_read(&l->cipher, p, len);

		p += r.used;
		len -= r.used;
		if (r.len > 0) {
			take_bytes(l, r.data, r.len);
			mem_wipe(r.data, r.len);
		}
		if (r.ended && r.error == BR_ERR_OK)
			link_fail(l, "the other end closed it");
		else if (r.ended)
			link_fail(l, "TLS: %s", tls_error(r.error));
	}
	/* An idle link keeps no buffers. */
	(void)cipher_read(&l->cipher, p, 0);
	if (l->in.body.len > 0 && l->in.body.len == l->in.len)
		frames_fini(&l->in);
}

/* Reads once. Returns true if there may be more. */
static bool
read_stage(struct link *l, size_t *got)
{
	ssize_t n = recv(l->fd, l->peers->in_stage, STAGE_LEN, 0);

	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return false;
	if (n <= 0 && l->state == STATE_CLOSES)
		link_fail(l, "this node closed it");
	else if (n == 0)
		link_fail(l, "the other end closed it");
	else if (n < 0)
		link_fail(l, "%s", strerror(errno));
	if (n <= 0)
		return false;
	*got += (size_t)n;
	/* Data that arrives after we started to close is discarded. */
	take_records(l, l->peers->in_stage, (size_t)n);
	return n == STAGE_LEN;
}

void
link_read(struct link *l)
{
	size_t got = 0;

	while (got < TURN_BYTES_MAX && l->state != STATE_DEAD &&
	       l->peers->reported < TURN_MESSAGES_MAX && read_stage(l, &got))
		;
	if (l->state != STATE_DEAD)
		watch(l);
}
