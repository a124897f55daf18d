/* visit.c - a connection of a browser; see ui.h. */
#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include "core/base/json.h"
#include "core/base/str.h"
#include "net/cli/ui/ui.h"
#include "net/ui/ui.h"

/* Without a request. The page of everybody has many visitors. */
#define IDLE_S 75
#define PUBLIC_IDLE_S 10
#define READ_MAX 16384

/* The page loads nothing from elsewhere, and no other page can frame it. */
#define HEAD_SAFETY                                                            \
	"Content-Security-Policy: default-src 'none'; script-src 'self'; "     \
	"style-src 'self'; img-src 'self'; connect-src 'self'; "               \
	"base-uri 'none'; form-action 'none'; frame-ancestors 'none'\r\n"      \
	"X-Content-Type-Options: nosniff\r\nReferrer-Policy: no-referrer\r\n"  \
	"Cross-Origin-Resource-Policy: same-origin\r\n"                        \
	"Cache-Control: no-store\r\n"

static const struct {
	int status;
	const char *text;
} statuses[] = {
	{ 200, "OK" },		{ 400, "Bad Request" },
	{ 403, "Forbidden" },	{ 404, "Not Found" },
	{ 405, "Not Allowed" }, { 431, "Header Too Large" },
	{ 502, "Bad Gateway" }, { 503, "Service Unavailable" },
};

bool
ui_send(const struct ui_visit *v, const struct buf *b)
{
	size_t at = 0;

	while (at < b->len) {
		ssize_t n = send(v->fd, b->p + at, b->len - at, MSG_NOSIGNAL);

		if (n < 0 && errno != EINTR)
			return false;
		at += n > 0 ? (size_t)n : 0;
	}
	return true;
}

static void
put_head(struct buf *out, int status, const char *type)
{
	const char *text = "Error";

	for (size_t i = 0; i < ARRAY_LEN(statuses); i++)
		if (statuses[i].status == status)
			text = statuses[i].text;
	buf_printf(out, "HTTP/1.1 %d %s\r\n" HEAD_SAFETY "Content-Type: %s\r\n",
		   status, text, type);
}

static bool
send_error(const struct ui_visit *v, int status, const char *why)
{
	owned(buf_fini) struct buf out = { 0 }, body = { 0 };

	buf_puts(&body, "{\"message\":");
	json_quote(&body, why);
	buf_puts(&body, "}\n");
	put_head(&out, status, "application/json");
	buf_printf(&out, "Content-Length: %zu\r\n\r\n", body.len);
	buf_put(&out, body.p, body.len);
	return ui_send(v, &out);
}

static bool
send_file(const struct ui_visit *v, const struct ui_file *f)
{
	owned(buf_fini) struct buf out = { 0 };
	size_t len = (size_t)(f->end - f->start);

	put_head(&out, 200, f->type);
	buf_printf(&out,
		   "Content-Encoding: gzip\r\nContent-Length: %zu\r\n\r\n",
		   len);
	buf_put(&out, f->start, len);
	return ui_send(v, &out);
}

/* ---- answers of the daemon ----------------------------------------------- */

struct relayed {
	const struct ui_visit *v;
	bool begun;
};

/* Sends a chunk. Without data it is the last one. */
static bool
send_piece(void *ctx, const void *p, size_t len)
{
	owned(buf_fini) struct buf out = { 0 };
	struct relayed *r = ctx;

	if (!r->begun) {
		put_head(&out, 200, "application/octet-stream");
		buf_puts(&out, "Transfer-Encoding: chunked\r\n\r\n");
	}
	r->begun = true;
	buf_printf(&out, "%zx\r\n", len);
	buf_put(&out, p, len);
	buf_puts(&out, "\r\n");
	return ui_send(r->v, &out);
}

static int
status_of(int code)
{
	static const struct {
		int code, status;
	} rows[] = { { -EINVAL, 400 }, { -ENOENT, 404 }, { -EAGAIN, 503 } };

	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		if (rows[i].code == code)
			return rows[i].status;
	return 502;
}

static bool
relay(const struct ui_visit *v, const char *path)
{
	owned(buf_fini) struct buf ignored = { 0 };
	struct relayed r = { .v = v };
	const struct http_exchange x = {
		.method = "GET", .path = path, .piece = send_piece, .ctx = &r
	};
	struct err e;
	int rc = cli_exchange(v->cli, &x, &ignored, &e);

	if (v->token == NULL) { /* the daemon has few connections for these */
		http_client_free(v->cli->http);
		v->cli->http = NULL;
	}
	if (rc < 0 && !r.begun)
		return send_error(v, status_of(rc), e.msg);
	/* The missing end tells the page that something is missing. */
	return rc == 0 && send_piece(&r, "", 0);
}

/* ---- requests ------------------------------------------------------------ */

/* Returns false if the connection must end. */
static bool
answer(struct ui_visit *v, const struct http_head *h, const struct buf *typed)
{
	struct ui_asked asked = { 0 };
	const char *why = "";
	int status = ui_route(v->token, h, &v->cli->arena, &asked, &why);

	if (status != 200)
		return send_error(v, status, why) && !h->has_body &&
		       h->keep_alive;
	if (asked.wants == UI_SHELL) {
		ui_shell(v, asked.container, h->websocket_key, typed);
		return false;
	}
	return (asked.wants == UI_FILE ? send_file(v, asked.file)
				       : relay(v, asked.path)) &&
	       h->keep_alive;
}

/* A request that waits for the daemon, such as for a log that goes on, does not
 * read from the browser. */
static void *
watch(void *ctx)
{
	struct pollfd p = { .fd = *(const int *)ctx, .events = POLLRDHUP };

	while (poll(&p, 1, -1) < 0 && errno == EINTR)
		;
	_exit(0);
}

static bool
read_more(const struct ui_visit *v, struct buf *in)
{
	ssize_t n = recv(v->fd, buf_room(in, READ_MAX), READ_MAX, 0);

	in->len += n > 0 ? (size_t)n : 0;
	return n > 0;
}

/* Returns false if the connection must end. */
static bool
take_requests(struct ui_visit *v, struct http_parser *ps, struct buf *in)
{
	for (;;) {
		struct http_parsed got = http_parse(ps, in->p, in->len);
		bool stays = true;

		buf_drop(in, got.used);
		if (got.event == HTTP_MORE)
			return true;
		if (got.event == HTTP_BAD)
			return send_error(v, got.status, got.why) && false;
		if (got.event != HTTP_GOT_HEAD)
			continue;
		stays = answer(v, http_parser_head(ps), in);
		arena_fini(&v->cli->arena);
		arena_init(&v->cli->arena);
		if (!stays)
			return false;
	}
}

void
ui_visit(struct ui_visit *v)
{
	const struct timeval idle = { .tv_sec = v->token ? IDLE_S
							 : PUBLIC_IDLE_S };
	struct http_parser *ps = http_parser_new(HTTP_READS_REQUESTS);
	owned(buf_fini) struct buf in = { 0 };
	pthread_t watcher;

	(void)setsockopt(v->fd, SOL_SOCKET, SO_RCVTIMEO, &idle, sizeof(idle));
	(void)setsockopt(v->fd, SOL_SOCKET, SO_SNDTIMEO, &idle, sizeof(idle));
	if (pthread_create(&watcher, NULL, watch, &v->fd) == 0)
		while (read_more(v, &in) && take_requests(v, ps, &in))
			;
	http_parser_free(ps);
}
