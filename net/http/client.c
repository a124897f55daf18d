/* client.c - the client of client.h. Blocking, for the command line only. */
#include "net/http/client.h"

#include <errno.h>
#include <grp.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/codec/release.h"
#include "net/http/blocking.h"

#define SCHEME "unix://"
#define DENIED "Permission denied while connecting to the swarm daemon at %s: "
#define SERVER_PREFIX "Swarm/"
#define GROUP_NAME_MAX 64
#define GROUP_LINE_MAX 4096
#define UPLOAD_MAX 65536	       /* bytes per chunk */
#define ANSWER_MAX (UINT64_C(1) << 28) /* bytes of a body kept in memory */

struct http_client {
	char *host; /* as given, for error messages */
	struct http_dial dial;
	struct http_io io; /* its fd is -1 while it is not connected */
	bool is_checked;   /* the daemon's release works with this one */
};

/* A request and its response in progress. */
struct talk {
	struct http_client *client;
	const struct http_exchange *x;
	int status; /* 0: no response has begun */
	bool done;
	bool hung_up;	  /* piece() asked to stop */
	int upload_error; /* of upload() */
	struct buf *body;
	struct buf piece; /* of the upload */
};

static int
check_path(const char *host, struct err *e)
{
	const char *path = host + sizeof(SCHEME) - 1;
	struct sockaddr_un sa;

	if (!str_starts(host, SCHEME) || path[0] != '/')
		return err_set(e, -EINVAL,
			       "The host \"%s\" is not of the form "
			       "unix:///path/to/swarm.sock.",
			       host);
	if (strlen(path) >= sizeof(sa.sun_path))
		return err_set(e, -EINVAL,
			       "The socket's path in \"%s\" is longer than %zu "
			       "bytes.",
			       host, sizeof(sa.sun_path) - 1);
	return 0;
}

int
http_client_new(const char *host, const struct http_dial *dial,
		struct http_client **ret, struct err *e)
{
	bool local = dial == NULL || str_starts(host, SCHEME);
	struct http_client *c;
	int r = local ? check_path(host, e) : 0;

	if (r < 0)
		return r;
	c = mem_new(sizeof(*c));
	c->host = mem_strdup(host);
	if (!local)
		c->dial = *dial;
	c->io.stream.fd = -1;
	*ret = c;
	return 0;
}

static void
hang_up(struct http_client *c)
{
	if (c->io.stream.fd >= 0)
		close(c->io.stream.fd);
	c->io.stream.fd = -1;
	http_io_fini(&c->io);
}

void
http_client_free(struct http_client *c)
{
	if (c == NULL)
		return;
	hang_up(c);
	mem_free(c->host);
	mem_free(c);
}

/* Reads /etc/group itself: a static program cannot load the host's NSS modules.
 */
static bool
name_group(gid_t gid, char ret[GROUP_NAME_MAX])
{
	FILE *f = fopen("/etc/group", "re");
	struct group entry, *g = NULL;
	char line[GROUP_LINE_MAX];

	if (f == NULL)
		return false;
	while (fgetgrent_r(f, &entry, line, sizeof(line), &g) == 0 &&
	       g->gr_gid != gid)
		continue;
	if (g != NULL)
		snprintf(ret, GROUP_NAME_MAX, "%s", g->gr_name);
	fclose(f);
	return g != NULL;
}

static int
explain_denied(const struct http_client *c, int code, struct err *e)
{
	char group[GROUP_NAME_MAX];
	struct stat st;

	if (stat(c->host + strlen(SCHEME), &st) < 0 || st.st_gid == 0 ||
	    !name_group(st.st_gid, group))
		return err_set(e, code, DENIED "use sudo.", c->host);
	return err_set(e, code,
		       DENIED
		       "use sudo, or join the socket's group, %s, and log "
		       "in again.",
		       c->host, group);
}

static int
cannot_connect(const struct http_client *c, int code, struct err *e)
{
	if (code == -ECONNREFUSED || code == -ENOENT)
		return err_set(
			e, code,
			"Cannot connect to the swarm daemon at %s. Is it "
			"running? Start it with \"systemctl start swarm\" or "
			"\"swarm daemon\"; on a new host, run \"swarm init\".",
			c->host);
	if (code == -EACCES || code == -EPERM)
		return explain_denied(c, code, e);
	return err_set(e, code, "Cannot connect to the swarm daemon at %s: %s.",
		       c->host, strerror(-code));
}

/* The daemon closes connections that are idle for minutes, and when it
 * stops. */
static bool
still_connected(const struct http_client *c)
{
	struct pollfd pfd = { .fd = c->io.stream.fd, .events = POLLIN };

	return c->io.stream.fd >= 0 && poll(&pfd, 1, 0) == 0;
}

/* Returns the socket, or -errno. */
static int
connect_here(struct http_client *c, struct err *e)
{
	struct sockaddr_un sa = { .sun_family = AF_UNIX };
	const char *path = c->host + sizeof(SCHEME) - 1;
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0), code;

	if (fd < 0)
		return cannot_connect(c, -errno, e);
	memcpy(sa.sun_path, path, strlen(path));
	if (connect(fd, (struct sockaddr *)&sa, sizeof(sa)) == 0)
		return fd;
	code = -errno;
	(void)close(fd);
	return cannot_connect(c, code, e);
}

int
http_client_connect(struct http_client *c, struct err *e)
{
	int fd;

	if (still_connected(c))
		return 0;
	hang_up(c);
	fd = c->dial.connect != NULL ? c->dial.connect(c->dial.ctx, c->host, e)
				     : connect_here(c, e);
	if (fd < 0)
		return fd;
	http_io_init(&c->io, (struct stream){ fd, -1, -1, NULL },
		     HTTP_READS_ANSWERS);
	return 0;
}

/* Returns whether s is valid in a request line; special characters must already
 * be escaped. */
static bool
is_word(const char *s)
{
	for (; *s; s++)
		if ((unsigned char)*s <= ' ' || (unsigned char)*s >= 0x7f)
			return false;
	return true;
}

static int
next_piece(void *ctx, const void **ret, size_t *ret_len, struct err *e)
{
	struct talk *t = ctx;
	char *p = buf_room(&t->piece, UPLOAD_MAX);
	ssize_t n = t->x->upload(t->x->ctx, p, UPLOAD_MAX);

	if (n < 0)
		return t->upload_error =
			       err_set(e, (int)n,
				       "Reading the data to send failed: %s.",
				       strerror((int)-n));
	*ret = p;
	*ret_len = (size_t)n;
	return 0;
}

static void
put_request(struct talk *t)
{
	const struct http_exchange *x = t->x;
	owned(buf_fini) struct buf head = { .secret = true };
	struct http_body body = { str_or(x->content_type, HTTP_JSON), x->body,
				  x->len, NULL, t };

	buf_printf(&head, "Host: swarm\r\nUser-Agent: Swarm-Client%s%s\r\n",
		   x->version != NULL ? "/" : "", str_or(x->version, ""));
	if (x->key)
		buf_printf(&head, "Idempotency-Key: %s\r\n", x->key);
	if (x->registry_auth)
		buf_printf(&head, "X-Registry-Auth: %s\r\n", x->registry_auth);
	if (x->upgrade)
		buf_puts(&head, "Connection: Upgrade\r\nUpgrade: tcp\r\n");
	if (x->upload)
		body = (struct http_body){ body.type, .next = next_piece,
					   .ctx = t };
	http_io_request(&t->client->io, x->method, x->path, buf_cstr(&head),
			x->upload || x->body ? &body : NULL);
}

static int
got_body(struct talk *t, const char *p, size_t len, struct err *e)
{
	if (t->status >= 200 && t->status <= 299 && t->x->piece) {
		t->hung_up = t->done = !t->x->piece(t->x->ctx, p, len);
		return 0;
	}
	if (t->body->len + len > ANSWER_MAX)
		return err_set(e, -EMSGSIZE,
			       "The daemon's response to %s %s is longer than "
			       "%llu bytes.",
			       t->x->method, t->x->path,
			       (unsigned long long)ANSWER_MAX);
	buf_put(t->body, p, len);
	return 0;
}

static bool
is_upgraded(const struct talk *t)
{
	return t->status == 101 && t->x->upgrade;
}

static int
explain(const struct talk *t, int code, struct err *e)
{
	const char *host = t->client->host;
	const struct http_exchange *x = t->x;
	const struct err why = *e;

	if (t->upload_error < 0)
		return code;
	if (code == -ECANCELED)
		return err_set(e, -EPIPE, "the output is no longer being read");
	if (code == -EBADMSG)
		return err_set(e, -EPROTO,
			       "The response of the daemon at %s to %s %s is "
			       "invalid: %s.",
			       host, x->method, x->path, why.msg);
	if (code != -EPIPE && code != -ECONNRESET)
		return err_set(e, code,
			       "Reading from the daemon at %s failed: %s.",
			       host, strerror(-code));
	if (t->status == 0)
		return err_set(e, -ECONNRESET,
			       "The daemon at %s hung up before it answered %s "
			       "%s.",
			       host, x->method, x->path);
	return err_set(
		e, -EPROTO,
		"The daemon at %s, or that of the host it asked, stopped "
		"in the middle of the answer to %s %s: try again.",
		host, x->method, x->path);
}

/* Other servers, such as Docker's daemon, pass. */
static int
check_release(struct http_client *c, struct err *e)
{
	const char *server = http_parser_head(c->io.parser)->server;
	owned(buf_fini) struct buf name = { 0 };
	int r = 0;

	buf_printf(&name, "the daemon at %s", c->host);
	if (str_starts(server, SERVER_PREFIX))
		r = release_require_adjacent(buf_cstr(&name),
					     server + strlen(SERVER_PREFIX), e);
	c->is_checked = r == 0;
	return r;
}

/* A final status ends the exchange. Other 1xx responses are ignored. */
static int
take_event(struct talk *t, struct err *e)
{
	struct http_io *io = &t->client->io;
	struct http_parsed got;
	int r = http_io_next(io, &got, e);

	if (r < 0)
		return explain(t, r, e);
	if (got.event == HTTP_GOT_BODY)
		return got_body(t, got.body, got.body_len, e);
	t->status = http_parser_head(io->parser)->status;
	if (got.event == HTTP_GOT_HEAD && t->x->path_stat != NULL)
		buf_puts(t->x->path_stat,
			 http_parser_head(io->parser)->path_stat);
	if (got.event == HTTP_GOT_HEAD)
		return t->x->checks_release ? check_release(t->client, e) : 0;
	t->done = t->status >= 200 || is_upgraded(t);
	if (!t->done && str_eq(t->x->method, "HEAD"))
		http_parser_no_body(io->parser);
	return 0;
}

static int
exchange(struct http_client *c, const struct http_exchange *x,
	 struct buf *ret_body, struct err *e)
{
	struct talk t = { .client = c, .x = x, .body = ret_body };
	struct http_io *io = &c->io;
	int code;

	if (!is_word(x->path) || !is_word(x->method))
		return err_set(e, -EINVAL,
			       "\"%s\" is not a valid path for a request: it "
			       "has an unescaped character.",
			       x->path);
	code = http_client_connect(c, e);
	if (code < 0)
		return code;
	io->stream.stop_fd = x->reader > 0 ? x->reader : -1;
	io->stream.silence_ms = x->silence_ms ?: -1;
	put_request(&t);
	while (code == 0 && !t.done)
		code = take_event(&t, e);
	if (code == 0 && is_upgraded(&t))
		http_io_rest(io, ret_body);
	/* Reuse the connection only if both sides have sent everything. */
	else if (code < 0 || t.hung_up || http_io_stop_sending(io) ||
		 io->in_used < io->in.len ||
		 !http_parser_head(io->parser)->keep_alive)
		hang_up(c);
	buf_fini(&t.piece);
	return code < 0 ? code : t.status;
}

/* Only a response reveals the daemon's release, so a ping precedes the first
 * change. */
int
http_exchange(struct http_client *c, const struct http_exchange *x,
	      struct buf *ret_body, struct err *e)
{
	const struct http_exchange ping = { "GET", "/_ping",
					    .version = x->version,
					    .checks_release = true };
	owned(buf_fini) struct buf pong = { 0 };
	int r = 0;

	if (x->checks_release && !c->is_checked && !str_eq(x->method, "GET") &&
	    !str_eq(x->method, "HEAD"))
		r = exchange(c, &ping, &pong, e);
	return r < 0 ? r : exchange(c, x, ret_body, e);
}

int
http_client_take(struct http_client *c)
{
	int fd = c->io.stream.fd;

	c->io.stream.fd = -1;
	hang_up(c);
	return fd;
}

int
http_ask(struct http_client *c, const char *method, const char *path,
	 const void *body, size_t len, struct buf *ret_body, struct err *e)
{
	struct http_exchange x = {
		.method = method, .path = path, .body = body, .len = len
	};

	return http_exchange(c, &x, ret_body, e);
}
