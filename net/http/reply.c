/* reply.c - writes HTTP responses, with the headers that Docker sends. */
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>

#include "core/base/check.h"
#include "core/base/str.h"
#include "net/http/server_impl.h"
#include "core/protocol/http_text.h"

static bool
status_has_body(int status)
{
	return status >= 200 && status != 204 && status != 304;
}

/* Prevents header injection through a content type. */
static bool
type_is_plain(const char *s)
{
	for (; *s; s++)
		if (*s < ' ' || *s > '~')
			return false;
	return true;
}

static void
put_date(struct conn *c)
{
	time_t now = (time_t)ev_now(c->server->config.loop);
	char text[40];
	struct tm tm;

	if (gmtime_r(&now, &tm) == NULL)
		return;
	strftime(text, sizeof(text), "%a, %d %b %Y %H:%M:%S GMT", &tm);
	buf_printf(&c->out, "Date: %s\r\n", text);
}

/* Writes the header except for the length and the final empty line. type is
 * NULL if there is no body; Docker sends no Content-Type then either. */
static void
put_head(struct conn *c, int status, const char *type)
{
	check(type == NULL || type_is_plain(type));
	http_put_status(&c->out, status);
	buf_printf(&c->out,
		   "Api-Version: 1.%d\r\n"
		   "Docker-Experimental: false\r\n"
		   "Ostype: linux\r\n"
		   "Server: Swarm/%s (linux)\r\n",
		   API_MINOR_MAX, c->server->version);
	put_date(c);
	if (status_has_body(status) && type != NULL)
		buf_printf(&c->out, "Content-Type: %s\r\n", type);
	if (!c->keep_alive)
		buf_puts(&c->out, HTTP_CLOSE);
}

static void
put_whole(struct conn *c, int status, const char *extra, const void *body,
	  size_t len)
{
	if (status_has_body(status))
		buf_printf(&c->out, "Content-Length: %zu\r\n", len);
	buf_puts(&c->out, extra);
	buf_puts(&c->out, "\r\n");
	if (status_has_body(status) && !c->request.head)
		buf_put(&c->out, body, len);
	conn_answered(c);
}

void
reply_error(struct conn *c, int status, const char *message)
{
	struct buf body = { 0 };

	/* The rest of an incomplete request cannot be skipped. */
	if (c->phase != CONN_WAIT)
		c->keep_alive = false;
	if (c->streaming) {
		c->keep_alive = false;
		/* Too late for an error status: the client sees that the
		 * response is incomplete. */
		conn_answered(c);
		return;
	}
	http_put_message(&body, message);
	conn_report(c, status, body.p, body.len);
	put_head(c, status, HTTP_JSON);
	put_whole(c, status, "", body.p, body.len);
	buf_fini(&body);
}

void
reply_ping(struct conn *c)
{
	const struct http_server_config *cf = &c->server->config;
	char extra[256];

	snprintf(extra, sizeof(extra),
		 "Builder-Version: 1\r\n"
		 "Swarm: %s\r\n"
		 "Cache-Control: no-cache, no-store, must-revalidate\r\n"
		 "Pragma: no-cache\r\n",
		 cf->swarm_state(cf->ctx));
	put_head(c, 200, "text/plain; charset=utf-8");
	put_whole(c, 200, extra, "OK", 2);
}

void
reply_options(struct conn *c)
{
	put_head(c, 200, NULL);
	put_whole(c, 200, "", "", 0);
}

void
reply_continue(struct conn *c)
{
	buf_puts(&c->out, "HTTP/1.1 100 Continue\r\n\r\n");
}

static struct conn *
find(struct http_server *s, uint64_t request_id)
{
	struct conn *c = s->slots[request_id % HTTP_CLIENTS_MAX];

	check(request_id != 0);
	return c != NULL && !c->dead && c->id == request_id ? c : NULL;
}

/* Returns the body that the client gets, which may be in room. */
static struct bytes
filtered(struct conn *c, const void *body, size_t len, struct buf *room)
{
	const struct http_server_config *cf = &c->server->config;
	const struct bytes all = { body, len };

	return len > 0 && cf->filter != NULL &&
			       cf->filter(cf->ctx, &c->request, all, room)
		       ? (struct bytes){ (const uint8_t *)room->p, room->len }
		       : all;
}

void
http_reply(struct http_server *s, uint64_t request_id, int status,
	   const char *content_type, const void *body, size_t len)
{
	struct conn *c = find(s, request_id);
	owned(buf_fini) struct buf room = { 0 };
	struct bytes shown = { body, len };

	check(status >= 200 && status <= 599);
	if (c == NULL)
		return;
	if (c->phase != CONN_WAIT || c->streaming)
		c->keep_alive = false;
	if (c->streaming) {
		conn_answered(c);
		return;
	}
	if (status < 400)
		shown = filtered(c, body, len, &room);
	if (shown.len == 0 && len > 0) {
		reply_error(c, 404, "no such object in the user's stacks");
		return;
	}
	conn_report(c, status, body, len);
	put_head(c, status, len > 0 ? str_or(content_type, HTTP_JSON) : NULL);
	put_whole(c, status, "", shown.p, shown.len);
}

/* Before API version 1.42, multiplexed logs had the content type of raw
 * ones. */
static const char *
stream_type(const struct conn *c, const char *type)
{
	if (c->request.api_minor < 42 && str_eq(type, HTTP_FRAME_STREAM))
		return HTTP_RAW_STREAM;
	return str_or(type, HTTP_JSON);
}

static void
begin_stream(struct conn *c, const char *content_type)
{
	if (c->phase == CONN_UPLOAD || c->minor == 0)
		c->keep_alive = false;
	conn_report(c, 200, NULL, 0);
	put_head(c, 200, stream_type(c, content_type));
	if (c->minor == 1)
		buf_puts(&c->out, "Transfer-Encoding: chunked\r\n");
	buf_puts(&c->out, "\r\n");
	c->streaming = true;
}

static void
put_piece(struct conn *c, const void *piece, size_t len)
{
	if (len == 0 || c->request.head)
		return;
	if (c->minor == 0)
		buf_put(&c->out, piece, len);
	else
		http_put_chunk(&c->out, piece, len);
}

bool
http_stream(struct http_server *s, uint64_t request_id,
	    const char *content_type, const void *piece, size_t len)
{
	struct conn *c = find(s, request_id);
	owned(buf_fini) struct buf room = { 0 };
	struct bytes shown;

	if (c == NULL)
		return true;
	if (!c->streaming)
		begin_stream(c, content_type);
	shown = filtered(c, piece, len, &room);
	put_piece(c, shown.p, shown.len);
	conn_poke(c);
	return !http_is_behind(s, request_id, HTTP_QUEUE_MAX);
}

bool
http_is_behind(struct http_server *s, uint64_t request_id, size_t max)
{
	struct conn *c = find(s, request_id);

	if (c != NULL && conn_waiting_bytes(c) > max)
		c->full = true;
	return c != NULL && c->full;
}

void
http_stream_end(struct http_server *s, uint64_t request_id)
{
	struct conn *c = find(s, request_id);

	if (c == NULL)
		return;
	if (!c->streaming)
		begin_stream(c, NULL);
	if (c->minor == 1 && !c->request.head)
		http_put_chunk(&c->out, "", 0);
	conn_answered(c);
}

static void
put_upgrade(struct conn *c, const char *content_type, struct buf *out)
{
	buf_printf(out, "HTTP/1.1 %s\r\nContent-Type: %s\r\n",
		   c->request.upgrade ? "101 UPGRADED" : "200 OK",
		   stream_type(c, content_type));
	if (c->request.upgrade)
		buf_puts(out, "Connection: Upgrade\r\nUpgrade: tcp\r\n");
	buf_puts(out, "\r\n");
}

/* The first bytes fit into the socket's buffer. */
static bool
send_upgrade(struct conn *c, const char *content_type)
{
	owned(buf_fini) struct buf head = { 0 };

	put_upgrade(c, content_type, &head);
	return send(c->fd, head.p, head.len, MSG_NOSIGNAL) == (ssize_t)head.len;
}

static int
take_away(struct conn *c, struct buf *ret_typed)
{
	int fd = fcntl(c->fd, F_DUPFD_CLOEXEC, 0);

	/* "100 Continue" fits into the socket's buffer. */
	if (conn_waiting_bytes(c) > 0)
		(void)send(c->fd, c->out.p + c->out_sent, conn_waiting_bytes(c),
			   MSG_NOSIGNAL);
	if (c->in.len > c->in_used)
		buf_put(ret_typed, c->in.p + c->in_used,
			c->in.len - c->in_used);
	conn_report(c, 200, NULL, 0);
	c->id = 0; /* it is not gone, but elsewhere */
	conn_kill(c);
	return fd;
}

void
http_pass_on(struct http_server *s, uint64_t request_id)
{
	struct conn *c = find(s, request_id);

	if (c != NULL)
		c->is_open = false;
}

int
http_take_away(struct http_server *s, uint64_t request_id,
	       struct buf *ret_typed)
{
	struct conn *c = find(s, request_id);

	return c != NULL ? take_away(c, ret_typed) : -1;
}

int
http_take_with_head(struct http_server *s, uint64_t request_id,
		    const char *content_type, struct buf *ret_head,
		    struct buf *ret_typed)
{
	struct conn *c = find(s, request_id);

	if (c == NULL)
		return -1;
	put_upgrade(c, content_type, ret_head);
	return take_away(c, ret_typed);
}

int
http_hijack(struct http_server *s, uint64_t request_id,
	    const char *content_type, struct buf *ret_typed)
{
	struct conn *c = find(s, request_id);

	return c != NULL && send_upgrade(c, content_type)
		       ? take_away(c, ret_typed)
		       : -1;
}

void
http_body_resume(struct http_server *s, uint64_t request_id)
{
	struct conn *c = find(s, request_id);

	if (c != NULL && c->paused)
		conn_resume(c);
}
