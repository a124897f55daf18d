/* visit.c - a connection of a browser; see ui.h. */
#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/check.h"
#include "exec/archive/decompress.h"
#include "net/cli/ui/ui.h"
#include "net/socket/forking.h"
#include "net/ui/ui.h"

/* Idle timeouts. The public console has many visitors. */
#define IDLE_S 75
#define PUBLIC_IDLE_S 10
#define FILE_MAX (4 << 20) /* bytes of a file of the page, unpacked */
#define FILE_PIECE 65536

/* The page loads nothing from elsewhere, and no other page can frame it. */
#define HEAD_SAFETY                                                            \
	"Content-Security-Policy: default-src 'none'; script-src 'self'; "     \
	"style-src 'self'; img-src 'self'; connect-src 'self'; "               \
	"base-uri 'none'; form-action 'none'; frame-ancestors 'none'\r\n"      \
	"X-Content-Type-Options: nosniff\r\nReferrer-Policy: no-referrer\r\n"  \
	"Cross-Origin-Resource-Policy: same-origin\r\n"                        \
	"Cache-Control: no-store\r\n"

bool
ui_send(struct ui_visit *v, const struct buf *b)
{
	return stream_write(&v->io.stream, b->p, b->len) == 0;
}

static bool
send_error(struct ui_visit *v, int status, const char *why)
{
	return http_io_refuse(&v->io, status, HEAD_SAFETY, why) == 0;
}

/* ctx is a copy of a file, whose start advances. */
static int
read_file(void *ctx, void *p, size_t cap, size_t *ret_len, struct err *e)
{
	struct ui_file *f = ctx;

	(void)e;
	*ret_len = min_u64(cap, (uint64_t)(f->end - f->start));
	memcpy(p, f->start, *ret_len);
	f->start += *ret_len;
	return 0;
}

static void
unpack(struct ui_file f, struct buf *ret)
{
	static const struct decompress_limits limits = { FILE_MAX, 1,
							 FILE_MAX };
	struct decompress *u = decompress_new(read_file, &f, f.name, &limits);
	struct err e;
	size_t len;

	do {
		int r = decompress_read(u, buf_room(ret, FILE_PIECE),
					FILE_PIECE, &len, &e);

		check(r == 0); /* it is part of this program */
		ret->len += len;
	} while (len > 0);
	decompress_free(u);
}

static bool
send_file(struct ui_visit *v, const struct ui_asked *asked)
{
	const struct ui_file *f = asked->file;
	owned(buf_fini) struct buf text = { 0 };
	struct http_answer a = { 200, HEAD_SAFETY "Content-Encoding: gzip\r\n",
				 f->type, (size_t)(f->end - f->start),
				 f->start };

	if (!asked->takes_gzip) {
		unpack(*f, &text);
		a = (struct http_answer){ 200, HEAD_SAFETY, f->type, text.len,
					  text.p };
	}
	return http_io_answer(&v->io, &a) == 0;
}

/* ---- answers of the daemon ----------------------------------------------- */

struct relayed {
	struct ui_visit *v;
	bool begun;
	bool is_cut; /* the browser has missed a piece */
};

static bool
send_head(struct relayed *r)
{
	static const struct http_answer head = { 200, HEAD_SAFETY,
						 "application/octet-stream",
						 HTTP_CHUNKED, NULL };
	bool begins = !r->begun;

	r->begun = true;
	return !begins || http_io_answer(&r->v->io, &head) == 0;
}

/* Sends a chunk. Without data it is the last one. */
static bool
send_piece(void *ctx, const void *p, size_t len)
{
	struct relayed *r = ctx;

	return send_head(r) && http_io_chunk(&r->v->io, p, len) == 0;
}

static int
status_of(int code)
{
	static const struct {
		int code, status;
	} rows[] = { { -EINVAL, 400 },
		     { -EACCES, 403 },
		     { -ENOENT, 404 },
		     { -EAGAIN, 503 } };

	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		if (rows[i].code == code)
			return rows[i].status;
	return 502;
}

static bool
relay(struct ui_visit *v, const char *path)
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

static bool
send_session(struct ui_visit *v)
{
	owned(buf_fini) struct buf text = { 0 };
	struct err e;
	const int r = ui_session(v->cli, &text, &e);

	if (r < 0)
		return send_error(v, status_of(r), e.msg);
	return http_io_answer(&v->io,
			      &(struct http_answer){ 200, HEAD_SAFETY,
						     "application/json",
						     text.len, text.p }) == 0;
}

/* ---- commands ------------------------------------------------------------ */

/* Never fails, because a command may stop if nobody reads its output. */
static ssize_t
write_output(void *ctx, const char *p, size_t len)
{
	struct relayed *r = ctx;

	if (len > 0 && !r->is_cut)
		r->is_cut = !send_piece(r, p, len);
	return (ssize_t)len;
}

/* Sends the output as it is written, then a NUL and the exit code. The head
 * tells the page that the command has started. */
static bool
run_command(struct ui_visit *v, const char *const *words)
{
	struct relayed r = { .v = v };
	FILE *out = fopencookie(
		&r, "w", (cookie_io_functions_t){ .write = write_output });
	int code;

	if (out == NULL)
		return send_error(v, 500, strerror(errno));
	setlinebuf(out);
	r.is_cut = !send_head(&r);
	code = cli_run_into(v->cli, words, out);
	fprintf(out, "%c%d", '\0', code);
	return fclose(out) == 0 && !r.is_cut && send_piece(&r, "", 0);
}

/* ---- requests ------------------------------------------------------------ */

/* The main thread holds this, except while it answers a request that can be
 * abandoned. So a command that has arrived runs even if the browser has left.
 */
static pthread_mutex_t must_finish = PTHREAD_MUTEX_INITIALIZER;

/* Returns false if the connection must end. */
static bool
serve(struct ui_visit *v, const struct http_head *h,
      const struct ui_asked *asked)
{
	struct err e;
	const int r = asked->op != 0 ? ui_check_role(v->cli, asked->op, &e) : 0;

	if (r < 0)
		return send_error(v, status_of(r), e.msg);
	if (asked->wants == UI_SHELL) {
		ui_shell(v, asked->container, h->websocket_key);
		return false;
	}
	if (asked->wants == UI_SESSION)
		return send_session(v);
	if (asked->wants == UI_COMMAND)
		return run_command(v, asked->words);
	return asked->wants == UI_FILE ? send_file(v, asked)
				       : relay(v, asked->path);
}

/* Returns false if the connection must end. */
static bool
answer(struct ui_visit *v, const struct http_head *h)
{
	struct ui_asked asked = { 0 };
	const char *why = "";
	int status = ui_route(v->token, h, &v->cli->arena, &asked, &why);
	bool stays;

	if (status != 200)
		return send_error(v, status, why) && !h->has_body &&
		       h->keep_alive;
	forking_notify(v->door_fd,
		       v->token != NULL ? FORKING_KNOWN : FORKING_BUSY);
	if (asked.wants == UI_COMMAND &&
	    op_row(asked.op)->changes != OP_CHANGES_NOTHING)
		return serve(v, h, &asked) && h->keep_alive;
	(void)pthread_mutex_unlock(&must_finish);
	stays = serve(v, h, &asked);
	(void)pthread_mutex_lock(&must_finish);
	return stays && h->keep_alive;
}

/* A request that waits for the daemon, such as for a followed log, does not
 * read from the browser. */
static void *
watch(void *ctx)
{
	struct pollfd p = { .fd = *(const int *)ctx, .events = POLLRDHUP };

	while (poll(&p, 1, -1) < 0 && errno == EINTR)
		;
	(void)pthread_mutex_lock(&must_finish);
	_exit(0);
}

/* Returns false if the connection must end. */
static bool
take_event(struct ui_visit *v)
{
	struct http_parsed got;
	struct err e;
	int r = http_io_next(&v->io, &got, &e);
	bool stays;

	if (r == -EBADMSG)
		(void)send_error(v, got.status, got.why);
	if (r < 0 || got.event != HTTP_GOT_HEAD)
		return r == 0;
	stays = answer(v, http_parser_head(v->io.parser));
	forking_notify(v->door_fd, FORKING_WAITS);
	arena_fini(&v->cli->arena);
	arena_init(&v->cli->arena);
	return stays;
}

void
ui_visit(struct ui_visit *v)
{
	int idle_s = v->token ? IDLE_S : PUBLIC_IDLE_S;
	pthread_t watcher;

	http_io_init(&v->io, (struct stream){ v->fd, -1, idle_s * 1000, NULL },
		     HTTP_READS_REQUESTS);
	(void)pthread_mutex_lock(&must_finish);
	if (pthread_create(&watcher, NULL, watch, &v->fd) == 0)
		while (take_event(v))
			;
	(void)pthread_mutex_unlock(&must_finish);
	http_io_fini(&v->io);
}
