/*
 * copy_from.c - copies files of a container to this computer. A thread unpacks
 * the archive while it arrives. The container may have crafted a malicious
 * archive, so nothing is written outside the directory that the user has named.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/str.h"
#include "exec/archive/layer.h"
#include "exec/archive/decompress.h"
#include "net/cli/container/copy.h"

#define LINKS_MAX 10

struct receiving {
	struct copy *copy;
	const char *request; /* NULL: the archive of the container */
	int to;		     /* the pipe, or stdout */
	int from;	     /* the pipe's other end */
	int why;	     /* errno of a write that failed */
	struct layer_files files;
	int rc;
	struct err e;
};

/* ---- the archive ----------------------------------------------------- */

static bool
on_piece(void *ctx, const void *p, size_t len)
{
	struct receiving *s = ctx;

	copy_show(s->copy, len);
	while (len > 0) {
		ssize_t n = write(s->to, p, len);

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0) {
			/* For a pipe, the thread reports the reason. */
			s->why = errno;
			return false;
		}
		p = (const char *)p + n;
		len -= (size_t)n;
	}
	return true;
}

static int
download(struct receiving *s, struct err *e)
{
	struct copy *c = s->copy;
	owned(buf_fini) struct buf ignored = { 0 };
	const struct http_exchange x = {
		.method = "GET",
		.path = s->request
				?: cli_path(c->cli,
					    arena_printf(
						    &c->cli->arena,
						    "/containers/%s/archive",
						    c->id),
					    &(struct params){
						    .path = c->from.path }),
		.piece = on_piece,
		.ctx = s,
	};

	return cli_exchange(c->cli, &x, &ignored, e);
}

static void *
unpack(void *ctx)
{
	const struct decompress_limits none = { UINT64_MAX, UINT64_MAX,
						UINT64_MAX };
	struct receiving *s = ctx;
	struct decompress *u =
		decompress_new(decompress_read_fd, &s->from, "it", &none);
	uint64_t bytes;

	s->rc = layer_unpack_files(&s->files, u, &bytes, &s->e);
	decompress_free(u);
	(void)close(s->from); /* ends the download after a failure */
	return NULL;
}

/* A broken download leaves an incomplete archive, too. */
static int
download_and_unpack(struct receiving *s, struct err *e)
{
	pthread_t thread;
	int ends[2], rc;

	if (pipe2(ends, O_CLOEXEC) < 0)
		return err_set(e, -errno, "make a pipe: %s", strerror(errno));
	s->from = ends[0];
	s->to = ends[1];
	rc = -pthread_create(&thread, NULL, unpack, s);
	if (rc < 0) {
		(void)close(ends[0]);
		(void)close(ends[1]);
		return err_set(e, rc, "start a thread: %s", strerror(-rc));
	}
	rc = download(s, e);
	(void)close(s->to);
	(void)pthread_join(thread, NULL);
	if (rc == 0 && s->rc < 0)
		*e = s->e;
	return rc < 0 ? rc : s->rc;
}

/* ---- this computer --------------------------------------------------- */

/* Returns what a link leads to, even if that does not exist. */
static const char *
follow_links(const char *path, struct arena *a)
{
	char target[PATH_MAX];
	ssize_t n = 0;

	for (int i = 0; n >= 0 && i < LINKS_MAX; i++) {
		const char *slash = strrchr(path, '/');

		n = readlink(path, target, sizeof(target) - 1);
		if (n < 0)
			break;
		target[n] = '\0';
		path = copy_absolute(
			arena_strndup(a, path, (size_t)(slash - path)), target,
			a);
	}
	return path;
}

static int
look_here(struct copy *c, struct err *e)
{
	struct arena *a = &c->cli->arena;
	struct copy_end *to = &c->to;
	char dir[PATH_MAX];
	struct stat st;

	if (getcwd(dir, sizeof(dir)) == NULL)
		return err_set(e, -errno, "getwd: %s", strerror(errno));
	to->path = follow_links(copy_absolute(dir, to->path, a), a);
	to->exists = stat(to->path, &st) == 0;
	to->is_dir = to->exists && S_ISDIR(st.st_mode);
	if (to->exists && !to->is_dir && !S_ISREG(st.st_mode))
		return err_set(e, -EINVAL,
			       "invalid output path: \"%s\" must be a "
			       "directory or a regular file",
			       to->given);
	return 0;
}

static int
open_dir(struct receiving *s, const struct copy_plan *plan, struct err *e)
{
	int fd = open(plan->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd < 0 && errno == ENOENT)
		return err_set(e, -ENOENT,
			       "invalid output path: directory \"%s\" does not "
			       "exist",
			       plan->dir);
	if (fd < 0)
		return err_set(e, -errno, "cannot open \"%s\": %s", plan->dir,
			       strerror(errno));
	s->files = (struct layer_files){
		.root = fd,
		.dir = "",
		.top = plan->top,
		.keep_types = true,
		.owners = s->copy->archive && geteuid() == 0
				  ? LAYER_OWNERS_KEPT
				  : LAYER_OWNERS_NONE,
	};
	return 0;
}

/* ---- both ------------------------------------------------------------ */

static int
write_archive(struct receiving *s, struct err *e)
{
	int rc;

	if (s->copy->cli->out_tty)
		return err_set(
			e, -EINVAL,
			"standard output is a terminal: redirect the archive");
	(void)fflush(s->copy->cli->out);
	s->to = fileno(s->copy->cli->out);
	rc = download(s, e);
	if (s->why == 0)
		return rc;
	s->copy->cli->out_errno = s->why;
	return err_set(e, -s->why, "write to stdout: %s", strerror(s->why));
}

static int
find_source(struct copy *c, struct err *e)
{
	const char *path = c->from.path;
	int rc;

	c->from.path = copy_absolute("/", path, &c->cli->arena);
	rc = copy_look(c, &c->from, c->follow, e);
	if (rc < 0 || c->from.exists)
		return rc;
	return err_set(e, -ENOENT,
		       "Could not find the file %.200s in container %.100s",
		       path, c->from.container);
}

int
copy_from(struct copy *c, struct err *e)
{
	struct receiving s = { .copy = c };
	struct copy_end asked = c->from;
	struct copy_plan plan;
	int rc = find_source(c, e);

	if (rc == 0 && str_eq(c->to.path, "-"))
		return write_archive(&s, e);
	/* A link that was followed keeps its name. */
	asked.path = copy_absolute("/", asked.path, &c->cli->arena);
	asked.is_dir = c->from.is_dir;
	if (rc == 0)
		rc = look_here(c, e);
	if (rc == 0)
		rc = copy_plan(&asked, &c->to, &c->cli->arena, &plan, e);
	if (rc == 0)
		rc = open_dir(&s, &plan, e);
	if (rc < 0)
		return rc;
	rc = download_and_unpack(&s, e);
	(void)close(s.files.root);
	return rc;
}

int
copy_unpack(struct copy *c, const char *request, const char *dir, struct err *e)
{
	struct receiving s = { c, .request = request };
	int rc = open_dir(&s, &(struct copy_plan){ dir, NULL }, e);

	if (rc < 0)
		return rc;
	rc = download_and_unpack(&s, e);
	(void)close(s.files.root);
	return rc;
}
