/*
 * files.c - copies files from and to the containers of this host: "docker
 * cp" and "docker export". Each request has a process of its own, "swarm
 * files", which gets the client's connection and the whole request, so no data
 * pass through the daemon.
 */
#include "net/daemon/daemon.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/time.h>
#include <unistd.h>

#include "core/base/base64.h"
#include "core/base/json.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/protocol/exec.h"
#include "exec/session/container_changes.h"
#include "exec/session/container_file.h"
#include "exec/session/container_root.h"
#include "exec/os/fs.h"
#include "exec/archive/layer.h"
#include "exec/archive/tar_writer.h"
#include "exec/archive/decompress.h"
#include "exec/oci/passwd.h"
#include "net/http/parse.h"

#define ORDER_MAX (1U << 20)
#define CLIENT STDOUT_FILENO
#define PIECE_MAX 65536
#define CHUNK_HEAD 8 /* "10000\r\n", and one byte to spare */
#define SILENCE_S 300
#define LINGER_S 2 /* for a client to read why its archive is refused */
#define LINGER_MAX_S 60

/* ---- the daemon ------------------------------------------------------ */

void
answer_files(struct daemon *d, const struct request *r)
{
	owned(buf_fini) struct buf request = { 0 };
	owned(buf_fini) struct buf typed = { 0 };
	own_fd int client = -1, order = -1;
	struct files_order o = { .run = d->options.run };
	struct container_found c;
	char why[200];

	if (!node_container(d->node, r->target, &c)) {
		(void)snprintf(why, sizeof(why), "No such container: %.100s",
			       r->target);
		answer_error(d, r->id, 404, why);
		return;
	}
	put_request(&request, r);
	client = http_take_away(d->http, r->id, &typed);
	buf_put(&request, typed.p, typed.len);
	o.task_id = c.task->head.id;
	o.request = (struct bytes){ (const uint8_t *)request.p, request.len };
	order = spawn_order(&files_order_type, &o);
	/* If it cannot start, the client sees that the connection is closed. */
	if (client >= 0 && order >= 0)
		(void)spawn_self(d, "files", (const int[]){ order, client }, 2);
}

/* ---- the request ----------------------------------------------------- */

struct talk {
	struct arena arena;
	struct request r;
	struct container_root root;
	struct http_parser *parser;
	const char *in; /* received, not parsed yet */
	size_t in_len;
	const char *body; /* parsed, not used yet */
	size_t body_len;
	bool ended; /* the request is complete */
	char piece[CHUNK_HEAD + PIECE_MAX + 2];
	char received[PIECE_MAX];
};

static int
receive(struct talk *t, struct err *e)
{
	ssize_t n = recv(CLIENT, t->received, sizeof(t->received), 0);

	if (n <= 0)
		return err_set(e, -EPIPE, "the archive is incomplete: %s",
			       n == 0 ? "the client closed the connection"
				      : strerror(errno));
	t->in = t->received;
	t->in_len = (size_t)n;
	return 0;
}

static int
read_on(struct talk *t, struct http_parsed *ret, struct err *e)
{
	int r = 0;

	do {
		*ret = http_parse(t->parser, t->in, t->in_len);
		t->in += ret->used;
		t->in_len -= ret->used;
		if (ret->event == HTTP_BAD)
			r = err_set(e, -EPROTO, "%s", ret->why);
		else if (ret->event == HTTP_MORE)
			r = receive(t, e);
	} while (r == 0 && ret->event == HTTP_MORE);
	return r;
}

/* An decompress_read_fn. */
static int
read_body(void *ctx, void *p, size_t cap, size_t *ret_len, struct err *e)
{
	struct talk *t = ctx;
	struct http_parsed got;

	while (t->body_len == 0 && !t->ended) {
		int r = read_on(t, &got, e);

		if (r < 0)
			return r;
		t->ended = got.event == HTTP_GOT_END;
		if (got.event != HTTP_GOT_BODY)
			continue;
		t->body = got.body;
		t->body_len = got.body_len;
	}
	*ret_len = min_u64(cap, t->body_len);
	memcpy(p, t->body, *ret_len);
	t->body += *ret_len;
	t->body_len -= *ret_len;
	return 0;
}

/* ---- the answer ------------------------------------------------------ */

static bool
send_all(const void *p, size_t len)
{
	while (len > 0) {
		ssize_t n = send(CLIENT, p, len, MSG_NOSIGNAL);

		if (n < 0 && errno == EINTR)
			continue;
		if (n <= 0)
			return false;
		p = (const char *)p + n;
		len -= (size_t)n;
	}
	return true;
}

/* The last header lines are in extra. */
static bool
answer(const char *status, const char *extra, const struct buf *body)
{
	owned(buf_fini) struct buf out = { 0 };

	buf_printf(&out, "HTTP/1.1 %s\r\nConnection: close\r\n%s", status,
		   extra);
	if (body != NULL)
		buf_printf(&out, "Content-Length: %zu\r\n", body->len);
	buf_puts(&out, "\r\n");
	if (body != NULL)
		buf_put(&out, body->p, body->len);
	return send_all(out.p, out.len);
}

static void
answer_why(const struct talk *t, int code, const struct err *e)
{
	owned(buf_fini) struct buf body = { 0 };

	if (!t->r.head) {
		buf_puts(&body, "{\"message\":");
		json_quote(&body, e->msg);
		buf_puts(&body, "}\n");
	}
	(void)answer(code == -ENOENT   ? "404 Not Found"
		     : code == -EINVAL ? "400 Bad Request"
				       : "500 Internal Server Error",
		     "Content-Type: application/json\r\n", &body);
}

/* Closing a socket with unread data resets the connection, and the client could
 * lose the answer. It may go on sending for ever. */
static void
linger(struct talk *t)
{
	const struct timeval limit = { .tv_sec = LINGER_S };
	const time_t end = time(NULL) + LINGER_MAX_S;
	struct err ignored;

	(void)shutdown(CLIENT, SHUT_WR);
	(void)setsockopt(CLIENT, SOL_SOCKET, SO_RCVTIMEO, &limit,
			 sizeof(limit));
	while (time(NULL) < end && receive(t, &ignored) == 0)
		continue;
}

/* ---- from the container ---------------------------------------------- */

/* After a failure, the last chunk is missing, so the client sees that the
 * archive is incomplete. */
static void
send_tar(struct talk *t, struct tar_writer *tar)
{
	struct err ignored;
	ssize_t len = 1;
	bool sent = true;

	while (sent && len > 0) {
		char head[CHUNK_HEAD + 1];
		char *p = t->piece + CHUNK_HEAD;
		int n;

		len = tar_writer_read(tar, p, PIECE_MAX, &ignored);
		if (len < 0)
			return;
		n = snprintf(head, sizeof(head), "%zx\r\n", (size_t)len);
		memcpy(p - n, head, (size_t)n);
		memcpy(p + len, "\r\n", 2);
		sent = send_all(p - n, (size_t)(n + len + 2));
	}
}

static int
send_files(struct talk *t, const struct tar_writer_source *from,
	   const char *extra, struct err *e)
{
	struct tar_writer *tar;
	char head[300 + 2 * PATH_MAX];
	int r = tar_writer_open(from, &tar, e);

	if (r < 0)
		return r;
	(void)snprintf(head, sizeof(head),
		       "Content-Type: application/x-tar\r\n"
		       "Transfer-Encoding: chunked\r\n%s",
		       extra);
	if (answer("200 OK", head, NULL))
		send_tar(t, tar);
	tar_writer_close(tar);
	return 0;
}

static int
find_file(struct talk *t, const char *path, struct container_file *ret,
	  struct err *e)
{
	int r = container_file_find(t->root.fd, path, ret, e);

	return r != -ENOENT
		       ? r
		       : err_set(e, r,
				 "Could not find the file %.200s in container "
				 "%.100s",
				 request_query(&t->r, "path"), t->r.target);
}

static int
read_archive(struct talk *t, struct err *e)
{
	owned(buf_fini) struct buf stat = { 0 };
	owned(buf_fini) struct buf extra = { 0 };
	struct tar_writer_source from;
	struct container_file f;
	int r = find_file(t, request_query(&t->r, "path"), &f, e);

	if (r < 0)
		return r;
	container_file_put(t->root.fd, &f, &stat);
	buf_puts(&extra, "X-Docker-Container-Path-Stat: ");
	base64_put(&extra, stat.p, stat.len);
	buf_puts(&extra, "\r\n");
	from = (struct tar_writer_source){
		.dir = f.dir,
		.name = f.name,
		.top = str_eq(f.base, "/") ? "" : f.base,
	};
	if (t->r.head)
		(void)answer("200 OK", buf_cstr(&extra), NULL);
	else
		r = send_files(t, &from, buf_cstr(&extra), e);
	container_file_fini(&f);
	return r;
}

static int
export_files(struct talk *t, struct err *e)
{
	const struct tar_writer_source all = { t->root.fd, ".", NULL, false };

	return send_files(t, &all, "", e);
}

static int
list_changes(struct talk *t, struct err *e)
{
	owned(buf_fini) struct buf body = { 0 };
	int r = container_changes_put(t->root.image, t->root.fd, &body, e);

	if (r == 0)
		(void)answer("200 OK", "Content-Type: application/json\r\n",
			     &body);
	return r;
}

/* ---- to the container ------------------------------------------------ */

static int
check_writable(const struct talk *t, const struct container_file *to,
	       struct err *e)
{
	struct statvfs fs;
	struct stat top;

	if (fstatvfs(to->dir, &fs) < 0 || fstat(t->root.fd, &top) < 0 ||
	    (fs.f_flag & ST_RDONLY) == 0)
		return 0;
	return err_set(e, -EROFS,
		       to->st.st_dev == top.st_dev
			       ? "container rootfs is marked read-only"
			       : "mounted volume is marked read-only");
}

static int
find_owner(struct talk *t, struct layer_files *to, struct err *e)
{
	const struct strings none = { 0 };
	struct user_ids u;
	int r;

	if (!request_query_bool(&t->r, "copyUIDGID") || str_empty(t->root.user))
		return 0;
	r = passwd_resolve_in(t->root.fd, t->root.user, &none, &t->arena, &u,
			      e);
	if (r < 0)
		return r;
	to->owners = LAYER_OWNERS_GIVEN;
	to->uid = u.uid;
	to->gid = u.gid;
	return 0;
}

static int
unpack(struct talk *t, const struct layer_files *to, struct err *e)
{
	/* Whoever may use this API may fill the disk. */
	const struct decompress_limits none = { UINT64_MAX, UINT64_MAX,
						UINT64_MAX };
	struct decompress *u =
		decompress_new(read_body, t, "the archive", &none);
	uint64_t bytes;
	int r = layer_unpack_files(to, u, &bytes, e);

	decompress_free(u);
	return r;
}

static int
write_archive(struct talk *t, struct err *e)
{
	const char *path = request_query(&t->r, "path");
	const struct buf empty = { 0 };
	struct layer_files to = {
		.root = t->root.fd,
		.keep_types = request_query_bool(&t->r, "noOverwriteDirNonDir"),
		.owners = LAYER_OWNERS_KEPT,
	};
	struct container_file f;
	/* The slash asks for a directory. */
	int r = find_file(
		t, str_empty(path) ? "" : arena_printf(&t->arena, "%s/", path),
		&f, e);

	if (r == -ENOTDIR)
		r = err_set(e, r, "extraction point is not a directory");
	if (r == 0)
		r = check_writable(t, &f, e);
	to.dir = f.path;
	if (r == 0)
		r = find_owner(t, &to, e);
	if (r == 0)
		r = unpack(t, &to, e);
	container_file_fini(&f);
	if (r == 0)
		(void)answer("200 OK", "", &empty);
	return r;
}

/* ---- the process ----------------------------------------------------- */

static int (*const acts[OP_END])(struct talk *t, struct err *e) = {
	[OP_ARCHIVE_READ] = read_archive,
	[OP_ARCHIVE_WRITE] = write_archive,
	[OP_CONTAINER_EXPORT] = export_files,
	[OP_CONTAINER_CHANGES] = list_changes,
};

static const enum container_view views[OP_END] = {
	[OP_ARCHIVE_READ] = CONTAINER_WHOLE,
	[OP_ARCHIVE_WRITE] = CONTAINER_WHOLE,
	[OP_CONTAINER_EXPORT] = CONTAINER_ALONE,
	[OP_CONTAINER_CHANGES] = CONTAINER_LAYER,
};

static int
read_request(struct talk *t, struct files_order *o, struct err *e)
{
	owned(buf_fini) struct buf text = { 0 };
	const struct http_head *h;
	struct http_parsed got;
	int r = fs_read_fd(STDIN_FILENO, ORDER_MAX, &text, e);

	if (r == 0)
		r = model_json_read(&files_order_type, buf_cstr(&text),
				    text.len, &t->arena, o, e);
	if (r < 0)
		return r;
	t->in = (const char *)o->request.p;
	t->in_len = o->request.len;
	r = read_on(t, &got, e);
	if (r < 0)
		return r;
	h = http_parser_head(t->parser);
	r = request_route(h->method, h->target, &t->arena, &t->r, e);
	t->r.head = str_eq(h->method, "HEAD");
	return r;
}

static void
set_up_client(void)
{
	const struct timeval limit = { .tv_sec = SILENCE_S };

	(void)fcntl(CLIENT, F_SETFL, O_RDWR);
	(void)setsockopt(CLIENT, SOL_SOCKET, SO_RCVTIMEO, &limit,
			 sizeof(limit));
	(void)setsockopt(CLIENT, SOL_SOCKET, SO_SNDTIMEO, &limit,
			 sizeof(limit));
}

int
files_main(int argc, char **argv)
{
	struct talk *t = mem_new(sizeof(*t));
	struct files_order o = { 0 };
	struct err e;
	int r;

	(void)argc, (void)argv;
	umask(0);
	arena_init(&t->arena);
	t->parser = http_parser_new(HTTP_READS_REQUESTS);
	set_up_client();
	r = read_request(t, &o, &e);
	if (r == 0)
		r = container_root_open(o.run, o.task_id, views[t->r.op],
					&t->arena, &t->root, &e);
	if (r == 0)
		r = acts[t->r.op](t, &e);
	if (r < 0)
		answer_why(t, r, &e);
	linger(t);
	_exit(0); /* the files that exit handlers need are out of reach */
}
