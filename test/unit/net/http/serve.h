/* serve.h - an HTTP server in this process, with clients on its real socket. */
#ifndef TEST_UNIT_NET_HTTP_SERVE_H
#define TEST_UNIT_NET_HTTP_SERVE_H

#include <errno.h>
#include <ev.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "core/base/buf.h"
#include "core/base/str.h"
#include "net/http/server.h"
#include "test/t.h"

#define TURNS_MAX 200000
#define CLOSE "Connection: close\r\n"

/* Records the server's callbacks as text, and configures the answers. */
static struct {
	struct ev_loop *loop;
	struct http_server *server;
	char dir[64], path[96];
	struct buf log;
	uint64_t last_id;
	bool hold; /* do not answer automatically */
	bool body_stops;
	size_t body_len;
	unsigned drained;
} w;

static inline void
on_request(void *ctx, const struct request *r)
{
	char reply[128];

	OK(ctx == &w);
	OK(r->id > w.last_id);
	w.last_id = r->id;
	buf_printf(&w.log, "ask %d %s%s%s;", (int)r->op, str_or(r->target, "-"),
		   r->body ? " " : "", r->body ? r->body : "");
	if (w.hold || r->op == OP_IMAGE_LOAD)
		return;
	snprintf(reply, sizeof(reply), "{\"op\":%d}\n", (int)r->op);
	http_reply(w.server, r->id, 200, NULL, reply, strlen(reply));
}

static inline bool
on_body(void *ctx, uint64_t id, const void *p, size_t len)
{
	OK(ctx == &w);
	EQ(id, w.last_id);
	w.body_len += len;
	if (p == NULL) {
		buf_puts(&w.log, "end;");
		http_reply(w.server, id, 200, NULL, "loaded", 6);
		return true;
	}
	return !w.body_stops;
}

static inline void
on_gone(void *ctx, uint64_t id)
{
	OK(ctx == &w);
	EQ(id, w.last_id);
	buf_puts(&w.log, "gone;");
}

static inline void
on_drained(void *ctx, uint64_t id)
{
	OK(ctx == &w);
	EQ(id, w.last_id);
	w.drained++;
}

static inline const char *
swarm_state(void *ctx)
{
	OK(ctx == &w);
	return "active/manager";
}

static const char *server_version = "1.2";

static inline int
open_server(struct http_server **ret, struct err *e)
{
	struct http_server_config config = {
		.loop = w.loop,
		.socket_path = w.path,
		.version = server_version,
		.request = on_request,
		.body = on_body,
		.gone = on_gone,
		.drained = on_drained,
		.swarm_state = swarm_state,
		.ctx = &w,
	};

	return http_server_open(&config, ret, e);
}

static inline void
begin(void)
{
	struct err e;

	memset(&w, 0, sizeof(w));
	snprintf(w.dir, sizeof(w.dir), "/tmp/swarm-http-XXXXXX");
	OK(mkdtemp(w.dir) != NULL);
	snprintf(w.path, sizeof(w.path), "%s/s.sock", w.dir);
	w.loop = ev_loop_new(EVFLAG_NOENV | EVBACKEND_EPOLL);
	OK(w.loop != NULL);
	EQ(open_server(&w.server, &e), 0);
}

static inline void
end(void)
{
	http_server_close(w.server);
	ev_loop_destroy(w.loop);
	OK(access(w.path, F_OK) < 0);
	OK(rmdir(w.dir) == 0);
	buf_fini(&w.log);
}

static inline int
dial(void)
{
	struct sockaddr_un sa = { .sun_family = AF_UNIX };
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

	snprintf(sa.sun_path, sizeof(sa.sun_path), "%s", w.path);
	OK(connect(fd, (struct sockaddr *)&sa, sizeof(sa)) == 0);
	OK(fcntl(fd, F_SETFL, O_NONBLOCK) == 0);
	return fd;
}

static inline void
turn(void)
{
	ev_run(w.loop, EVRUN_NOWAIT);
}

static inline void
say(int fd, const char *s)
{
	EQ(send(fd, s, strlen(s), MSG_NOSIGNAL), (ssize_t)strlen(s));
}

/* Runs the server until it closes the connection; out receives its response. */
static inline void
hear_all(int fd, struct buf *out)
{
	for (int i = 0; i < TURNS_MAX; i++) {
		ssize_t n;

		turn();
		n = recv(fd, buf_room(out, 65536), 65536, 0);
		if (n == 0 || (n < 0 && errno != EAGAIN))
			return;
		if (n > 0)
			out->len += (size_t)n;
	}
	OK(!"the server did not hang up");
}

/* Runs the server until its response ends with last. */
static inline void
hear_until(int fd, struct buf *out, const char *last)
{
	for (int i = 0; i < TURNS_MAX; i++) {
		ssize_t n;

		turn();
		n = recv(fd, buf_room(out, 65536), 65536, 0);
		if (n > 0)
			out->len += (size_t)n;
		if (str_ends(buf_cstr(out), last))
			return;
		OK(n > 0 || (n < 0 && errno == EAGAIN));
	}
	fprintf(stderr, "heard: %s\n", buf_cstr(out));
	OK(!"the server did not say it");
}

static inline void
until_logged(const char *last)
{
	for (int i = 0; i < TURNS_MAX; i++) {
		if (str_ends(buf_cstr(&w.log), last))
			return;
		turn();
	}
	fprintf(stderr, "log: %s\n", buf_cstr(&w.log));
	OK(!"it was not logged");
}

static inline int
count(const char *text, const char *what)
{
	int n = 0;

	for (const char *p = text; (p = strstr(p, what)) != NULL; p++)
		n++;
	return n;
}

#endif
