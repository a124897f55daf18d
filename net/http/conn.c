/*
 * conn.c - a client's connection: parses requests, passes them on, and sends
 * the responses. Requests on one connection are handled one after the other.
 */
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "net/http/caller.h"
#include "net/http/server_impl.h"

#define STREAMS_ARE_FULL                                                       \
	TEXT_OF(HTTP_STREAMS_MAX)                                              \
	" event and log streams are already open, which is the limit: close "  \
	"some, or try again later."

size_t
conn_waiting_bytes(const struct conn *c)
{
	return c->out.len - c->out_sent;
}

static bool
wants_bytes(const struct conn *c)
{
	if (c->eof || c->paused)
		return false;
	return c->phase == CONN_LINGER || c->in.len < READ_MAX;
}

/* Watches the socket for the events that the connection can currently
 * handle. */
static void
watch(struct conn *c)
{
	struct ev_loop *loop = c->server->config.loop;
	int events = 0;

	if (wants_bytes(c))
		events |= EV_READ;
	if (c->wake || conn_waiting_bytes(c) > 0)
		events |= EV_WRITE;
	if (ev_is_active(&c->io) &&
	    (c->io.events & (EV_READ | EV_WRITE)) == events)
		return;
	ev_io_stop(loop, &c->io);
	ev_io_set(&c->io, c->fd, events);
	if (events)
		ev_io_start(loop, &c->io);
}

static void
arm(struct conn *c, double seconds)
{
	c->timer.repeat = seconds;
	ev_timer_again(c->server->config.loop, &c->timer);
}

void
conn_poke(struct conn *c)
{
	watch(c);
}

void
conn_resume(struct conn *c)
{
	c->paused = false;
	c->wake = true;
	if (c->phase == CONN_UPLOAD)
		arm(c, IDLE_S);
	watch(c);
}

static void
uncount(struct conn *c)
{
	check(!c->counted || c->server->stream_count > 0);
	c->server->stream_count -= c->counted;
	c->counted = false;
}

void
conn_report(struct conn *c, int status, const void *body, size_t len)
{
	const struct http_server_config *cf = &c->server->config;
	const bool was_open = c->is_open;

	c->is_open = false;
	if (was_open && cf->answered != NULL)
		cf->answered(cf->ctx, &c->request, status,
			     (struct bytes){ body, len });
}

void
conn_kill(struct conn *c)
{
	struct http_server *s = c->server;
	uint64_t id = c->id;

	if (c->dead)
		return;
	conn_report(c, 0, NULL, 0);
	c->dead = true;
	c->id = 0;
	list_remove(&c->answered);
	ev_io_stop(s->config.loop, &c->io);
	ev_timer_stop(s->config.loop, &c->timer);
	uncount(c);
	room_drop_body(c);
	server_conn_gone(s, c);
	if (c->asked && id != 0)
		s->config.gone(s->config.ctx, id);
}

/* Frees the answered request. Idle connections use little memory. */
static void
next_request(struct conn *c)
{
	arena_fini(&c->arena);
	c->request = (struct request){ 0 };
	room_drop_body(c);
	uncount(c);
	c->heard = ev_now(c->server->config.loop);
	c->asked = c->paused = c->streaming = c->full = false;
	c->refusal = 0;
	c->phase = CONN_HEAD;
	c->served = true;
	door_wait(&c->caller);
	arm(c, http_parser_midway(c->parser) ? HEAD_S : IDLE_S);
}

void
conn_answered(struct conn *c)
{
	bool whole = c->phase == CONN_WAIT;

	check(c->phase == CONN_HEAD || c->phase == CONN_BODY || whole ||
	      c->phase == CONN_UPLOAD);
	c->id = 0;
	c->paused = c->full = false;
	c->streamed = c->streaming;
	if (whole && c->keep_alive) {
		next_request(c);
	} else {
		c->phase = CONN_LAST;
		arm(c, IDLE_S);
	}
	list_remove(&c->answered);
	list_append(&c->server->answered, &c->answered);
}

void
conn_refuse(struct conn *c, int status, const char *why)
{
	uint64_t id = c->id;
	bool asked = c->asked;

	room_drop_body(c);
	reply_error(c, status, why);
	if (asked && id != 0)
		c->server->config.gone(c->server->config.ctx, id);
}

static void
new_id(struct conn *c)
{
	/* IDs increase, and the remainder is the connection's slot. */
	c->id = ++c->server->request_count * HTTP_CLIENTS_MAX + c->slot;
	c->request.id = c->id;
}

static void
ask(struct conn *c)
{
	struct http_server *s = c->server;
	struct err e;
	const int refusal =
		s->config.admit != NULL
			? s->config.admit(s->config.ctx, &c->request, &c->arena,
					  &e)
			: 0;

	c->is_open = true;
	if (refusal != 0) {
		conn_refuse(c, refusal, e.msg);
		return;
	}
	if (op_row(c->request.op)->streams) {
		if (s->stream_count >= HTTP_STREAMS_MAX) {
			conn_refuse(c, 503, STREAMS_ARE_FULL);
			return;
		}
		s->stream_count++;
		c->counted = true;
	}
	c->asked = true;
	c->server->config.request(c->server->config.ctx, &c->request);
}

/* Compares the media type, ignoring parameters. */
static bool
type_is(const char *type, const char *want)
{
	size_t len = strlen(want);
	char start[64];

	check(len < sizeof(start));
	snprintf(start, len + 1, "%s", type);
	return str_cmp_nocase(start, want) == 0 &&
	       (type[len] == '\0' || type[len] == ';' || type[len] == ' ');
}

/* Reads the Idempotency-Key. A malformed key makes the request fail with
 * 400. */
static void
take_key(struct conn *c, const char *key)
{
	if (*key == '\0')
		return;
	if (request_key_valid(key)) {
		c->request.key = arena_strdup(&c->arena, key);
		return;
	}
	c->refusal = 400;
	c->why = "The Idempotency-Key must have 1 to 128 characters, each one "
		 "of A-Z, a-z, 0-9, _ and -.";
}

/* Returns false if the request was already answered and its body is not worth
 * reading. */
static bool
route(struct conn *c, const struct http_head *h)
{
	struct err e;
	int code =
		request_route(h->method, h->target, &c->arena, &c->request, &e);

	if (code == 0 && c->access.only != 0 && c->request.op != c->access.only)
		code = -ENOENT;
	if (code == 0 && c->access.form != NULL)
		code = request_add_form(&c->request, c->access.form, &c->arena,
					&e);
	new_id(c);
	c->request.head = str_eq(h->method, "HEAD");
	c->request.upgrade = str_cmp_nocase(h->upgrade, "tcp") == 0;
	if (code == 0) {
		take_key(c, h->key);
		caller_identify(&(struct caller){ c->fd, &c->access, &c->user,
						  c->login },
				&c->arena, &c->request);
		if (*h->registry_auth != '\0')
			c->request.registry_auth =
				arena_strdup(&c->arena, h->registry_auth);
		if (c->refusal == 0)
			return true;
	} else {
		c->refusal = code == -ENOENT ? 404 : 400;
		c->why = code == -ENOENT ? "page not found"
					 : arena_strdup(&c->arena, e.msg);
	}
	if (!h->has_body)
		/* got_end() answers, and the connection stays open. */
		return true;
	conn_refuse(c, c->refusal, c->why);
	return false;
}

/* The body stays in the connection, which the handler takes away. If the
 * handler answers without taking the connection, the connection is closed. */
static void
ask_with_body(struct conn *c, const struct http_head *h)
{
	c->request.raw_len =
		h->has_length ? h->content_length : REQUEST_CHUNKED;
	if (!h->has_body)
		c->request.raw_len = 0;
	c->keep_alive = false;
	c->phase = CONN_WAIT;
	ev_timer_stop(c->server->config.loop, &c->timer);
	if (h->expects_continue && h->minor == 1)
		reply_continue(c);
	ask(c);
}

static void
got_head(struct conn *c, const struct http_head *h)
{
	bool upload;

	c->minor = h->minor;
	c->keep_alive = h->keep_alive;
	if (c->access.only == 0)
		door_leave(&c->caller);
	if (!route(c, h))
		return;
	if (op_row(c->request.op)->raw_body && c->refusal == 0) {
		ask_with_body(c, h);
		return;
	}
	upload = c->refusal == 0 && op_row(c->request.op)->at == OP_AT_UPLOAD;
	if (c->request.op == OP_NOT_SUPPORTED && c->refusal == 0 &&
	    h->has_body) {
		/* Answer with the reason whatever the length of the body, and
		 * discard the body. */
		c->phase = CONN_BODY;
		arm(c, BODY_S);
		ask(c);
		return;
	}
	if (h->content_length > REQUEST_BODY_MAX && !upload) {
		conn_refuse(c, 413, "The request's body is longer than 4 MiB.");
		return;
	}
	if (h->has_body && h->expects_continue && h->minor == 1)
		reply_continue(c);
	c->phase = upload ? CONN_UPLOAD : CONN_BODY;
	arm(c, upload ? IDLE_S : BODY_S);
	if (upload)
		ask(c);
}

static void
got_body(struct conn *c, const char *p, size_t len)
{
	const struct http_server_config *cf = &c->server->config;

	if (c->phase == CONN_UPLOAD) {
		c->paused = !cf->body(cf->ctx, c->id, p, len);
		return;
	}
	check(c->phase == CONN_BODY);
	if (c->asked)
		return;
	if (c->body.len + len > REQUEST_BODY_MAX) {
		conn_refuse(c, 413, "The request's body is longer than 4 MiB.");
		return;
	}
	(void)room_take_body(c, p, len);
}

/* Attaches the body to the request. Returns false if it was refused. */
static bool
take_body(struct conn *c, const char *type)
{
	struct err e;

	if (op_row(c->request.op)->reads_json) {
		if (!type_is(type, "application/json")) {
			conn_refuse(c, 400,
				    arena_printf(&c->arena,
						 "unsupported Content-Type "
						 "header (%s): must be "
						 "'application/json'",
						 type));
			return false;
		}
		c->request.body = buf_cstr(&c->body);
		c->request.body_len = c->body.len;
	} else if (type_is(type, "application/x-www-form-urlencoded") &&
		   request_add_form(&c->request, buf_cstr(&c->body), &c->arena,
				    &e) < 0) {
		conn_refuse(c, 400, arena_strdup(&c->arena, e.msg));
		return false;
	}
	return true;
}

static void
got_end(struct conn *c)
{
	const struct http_server_config *cf = &c->server->config;
	const struct http_head *h = http_parser_head(c->parser);
	bool upload = c->phase == CONN_UPLOAD;

	c->phase = CONN_WAIT;
	ev_timer_stop(cf->loop, &c->timer);
	if (upload) {
		(void)cf->body(cf->ctx, c->id, NULL, 0); /* end of the body */
		return;
	}
	if (c->asked)
		return;
	if (c->refusal != 0) {
		conn_refuse(c, c->refusal, c->why);
		return;
	}
	if (op_row(c->request.op)->at == OP_AT_SERVER) {
		if (str_eq(h->method, "OPTIONS"))
			reply_options(c);
		else
			reply_ping(c);
		return;
	}
	if (c->body.len == 0 || take_body(c, h->content_type))
		ask(c);
}

static bool
may_parse(const struct conn *c)
{
	if (c->dead || c->paused)
		return false;
	/* A client must read its responses before its next request is
	 * parsed. */
	if (c->phase == CONN_HEAD)
		return conn_waiting_bytes(c) == 0;
	return c->phase == CONN_BODY || c->phase == CONN_UPLOAD;
}

/* Returns false while a user's first line is incomplete, or if it is wrong. */
static bool
knows_caller(struct conn *c)
{
	int used;

	if (c->access.origin != HTTP_FROM_SSH || c->user.id[0] != '\0')
		return true;
	used = caller_read_line(c->in.p, c->in.len, &c->user);
	if (used < 0 || (used == 0 && c->eof))
		conn_kill(c);
	if (used > 0)
		buf_drop(&c->in, (size_t)used);
	return used > 0;
}

static void
parse(struct conn *c)
{
	if (!knows_caller(c))
		return;
	while (may_parse(c)) {
		bool between = !http_parser_midway(c->parser);
		struct http_parsed got = http_parse(
			c->parser,
			c->in_used < c->in.len ? c->in.p + c->in_used : "",
			c->in.len - c->in_used);

		c->in_used += got.used;
		if (got.event == HTTP_GOT_HEAD)
			got_head(c, http_parser_head(c->parser));
		else if (got.event == HTTP_GOT_BODY)
			got_body(c, got.body, got.body_len);
		else if (got.event == HTTP_GOT_END)
			got_end(c);
		else if (got.event == HTTP_BAD)
			conn_refuse(c, got.status, got.why);
		else if (between && http_parser_midway(c->parser))
			arm(c, HEAD_S);
		if (got.event == HTTP_MORE)
			break;
	}
	buf_drop(&c->in, c->in_used);
	c->in_used = 0;
	if (c->in.len == 0)
		buf_fini(&c->in);
}

/* Returns whether the client closed the connection, not just its sending
 * side. */
static bool
hung_up(const struct conn *c)
{
	struct pollfd pfd = { .fd = c->fd };

	return poll(&pfd, 1, 0) == 1 && (pfd.revents & (POLLHUP | POLLERR));
}

static void
at_eof(struct conn *c)
{
	c->eof = true;
	/* A half-closed connection may still wait for its response. */
	if (hung_up(c) || c->phase == CONN_LINGER)
		conn_kill(c);
}

/* Returns whether the client has stopped sending and nothing it sent remains to
 * be answered. */
static bool
is_over(const struct conn *c)
{
	if (!c->eof || c->in.len > 0 || c->paused)
		return false;
	if (c->phase == CONN_HEAD)
		return conn_waiting_bytes(c) == 0;
	return c->phase == CONN_BODY || c->phase == CONN_UPLOAD;
}

static void
read_some(struct conn *c)
{
	bool keep = c->phase != CONN_LINGER && c->phase != CONN_LAST;
	size_t cap = keep ? READ_MAX - c->in.len : READ_MAX;
	char *stage = c->server->stage;
	ssize_t n = recv(c->fd, stage, min_u64(cap, STAGE_MAX), 0);

	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	if (n < 0) {
		conn_kill(c);
		return;
	}
	if (n == 0) {
		at_eof(c);
		return;
	}
	if (!keep)
		return;
	buf_put(&c->in, stage, (size_t)n);
	c->heard = ev_now(c->server->config.loop);
	if (c->phase == CONN_BODY)
		arm(c, BODY_S);
	if (c->phase == CONN_UPLOAD)
		arm(c, IDLE_S);
}

static void
out_is_empty(struct conn *c)
{
	const struct http_server_config *cf = &c->server->config;

	c->out_sent = 0;
	buf_clear(&c->out);
	if (c->out.cap > KEEP_MAX || c->phase == CONN_HEAD)
		buf_fini(&c->out);
	if (c->phase == CONN_LAST && c->eof) {
		conn_kill(c);
	} else if (c->phase == CONN_LAST) {
		/*
		 * Closing a socket with unread data resets the connection, and
		 * the client could lose the response; RFC 9112, 9.6.
		 */
		shutdown(c->fd, SHUT_WR);
		c->phase = CONN_LINGER;
		arm(c, LINGER_S);
	}
	if (c->full && !c->dead) {
		c->full = false;
		cf->drained(cf->ctx, c->id);
	}
}

static void
write_some(struct conn *c)
{
	size_t len = conn_waiting_bytes(c);
	ssize_t n;

	if (len == 0) {
		if (c->phase == CONN_LAST)
			out_is_empty(c);
		return;
	}
	n = send(c->fd, c->out.p + c->out_sent, len, MSG_NOSIGNAL);
	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	if (n < 0) {
		conn_kill(c);
		return;
	}
	c->out_sent += (size_t)n;
	if (c->phase == CONN_LAST)
		arm(c, IDLE_S);
	if (conn_waiting_bytes(c) == 0)
		out_is_empty(c);
}

/* The response is complete, and the next request may already be in the
 * buffer. */
static void
look_for_next(struct conn *c)
{
	c->wake = c->wake || (c->in.len > 0 && may_parse(c));
	watch(c);
}

void
conn_send(struct conn *c)
{
	/* So there is nothing to report to the server's user. */
	check(c->id == 0 && !c->full);
	list_remove(&c->answered);
	write_some(c);
	if (!c->dead && is_over(c))
		conn_kill(c);
	if (!c->dead)
		look_for_next(c);
}

static void
on_io(struct ev_loop *loop, ev_io *w, int revents)
{
	struct conn *c = container_of(w, struct conn, io);

	(void)loop;
	c->wake = false;
	if ((revents & EV_READ) && wants_bytes(c))
		read_some(c);
	if (!c->dead)
		parse(c);
	if (!c->dead)
		write_some(c);
	if (c->dead)
		return;
	if (is_over(c)) {
		conn_kill(c);
		return;
	}
	look_for_next(c);
	/* The socket is not watched now, so check periodically whether the
	 * client has closed it. */
	if (!ev_is_active(&c->io) &&
	    (c->phase == CONN_WAIT || c->phase == CONN_UPLOAD))
		arm(c, HANGUP_S);
}

/* A pager may stop at the end of a log for as long as in the middle. */
static bool
is_reading_stream(const struct conn *c)
{
	return (c->phase == CONN_HEAD || c->phase == CONN_LAST) &&
	       c->streamed && conn_waiting_bytes(c) > 0;
}

static void
on_timer(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct conn *c = container_of(w, struct conn, timer);

	(void)revents;
	if (is_reading_stream(c)) {
		arm(c, IDLE_S);
		return;
	}
	switch (c->phase) {
	case CONN_HEAD:
		if (http_parser_midway(c->parser) && !c->eof)
			conn_refuse(c, 408,
				    "The request's header took longer "
				    "than " TEXT_OF(HEAD_S) " s.");
		else
			conn_kill(c);
		return;
	case CONN_BODY:
		conn_refuse(c, 408,
			    "Nothing of the request's body came for " TEXT_OF(
				    BODY_S) " s.");
		return;
	case CONN_UPLOAD:
	case CONN_WAIT:
		if (c->phase == CONN_UPLOAD && !c->paused)
			conn_kill(c);
		else if (hung_up(c))
			conn_kill(c);
		else if (ev_is_active(&c->io))
			ev_timer_stop(loop, &c->timer);
		else
			arm(c, HANGUP_S);
		return;
	case CONN_LAST:
	case CONN_LINGER:
		conn_kill(c);
		return;
	}
	unreachable();
}

struct conn *
conn_new(struct http_server *s, int fd, uint32_t slot)
{
	struct conn *c = mem_new(sizeof(*c));

	c->server = s;
	c->fd = fd;
	c->slot = slot;
	c->phase = CONN_HEAD;
	c->minor = 1;
	c->parser = http_parser_new(HTTP_READS_REQUESTS);
	http_parser_limit(c->parser, REQUEST_HEAD_MAX);
	c->heard = ev_now(s->config.loop);
	arena_init(&c->arena);
	list_init(&c->answered);
	ev_io_init(&c->io, on_io, fd, EV_READ);
	ev_init(&c->timer, on_timer);
	arm(c, HEAD_S);
	watch(c);
	return c;
}

void
conn_free(struct conn *c)
{
	ev_io_stop(c->server->config.loop, &c->io);
	ev_timer_stop(c->server->config.loop, &c->timer);
	door_leave(&c->caller);
	close(c->fd);
	http_parser_free(c->parser);
	arena_fini(&c->arena);
	buf_fini(&c->in);
	buf_fini(&c->out);
	buf_fini(&c->body);
	mem_free(c);
}
