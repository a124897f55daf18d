/* copy_to.c - copies files of this computer to a container. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/str.h"
#include "exec/archive/tar_writer.h"
#include "net/cli/container/copy.h"

struct sending {
	struct copy *copy;
	struct tar_writer *tar; /* NULL: stdin is an archive */
	int rc;
	struct err e;
};

static ssize_t
on_upload(void *ctx, void *p, size_t cap)
{
	struct sending *s = ctx;
	ssize_t n;

	if (s->tar != NULL) {
		n = tar_writer_read(s->tar, p, cap, &s->e);
	} else {
		n = read(s->copy->cli->in_fd, p, cap);
		if (n < 0)
			n = err_set(&s->e, -errno, "read from stdin: %s",
				    strerror(errno));
	}
	if (n < 0)
		s->rc = (int)n;
	else
		copy_show(s->copy, (size_t)n);
	return n;
}

static int
upload(struct sending *s, const char *dir, struct err *e)
{
	struct copy *c = s->copy;
	owned(buf_fini) struct buf ignored = { 0 };
	const struct http_exchange x = {
		.method = "PUT",
		.path = cli_path(c->cli,
				 arena_printf(&c->cli->arena,
					      "/containers/%s/archive", c->id),
				 &(struct params){
					 .path = dir,
					 .keep_types = true,
					 .copy_owner = c->archive,
				 }),
		.content_type = "application/x-tar",
		.upload = on_upload,
		.ctx = s,
	};
	int rc = cli_exchange(c->cli, &x, &ignored, e);

	if (s->rc < 0)
		*e = s->e;
	return s->rc < 0 ? s->rc : rc;
}

static int
look_here(struct copy *c, struct err *e)
{
	struct copy_end *from = &c->from;
	char dir[PATH_MAX];
	struct stat st;

	if (getcwd(dir, sizeof(dir)) == NULL)
		return err_set(e, -errno, "getwd: %s", strerror(errno));
	from->path = copy_absolute(dir, from->path, &c->cli->arena);
	if ((c->follow ? stat(from->path, &st) : lstat(from->path, &st)) < 0)
		return err_set(e, -errno, "lstat %s: %s", from->path,
			       strerror(errno));
	from->exists = true;
	from->is_dir = S_ISDIR(st.st_mode);
	return 0;
}

/* The archive has the name of a link that was followed. */
static int
open_files(const struct copy *c, const char *top, struct tar_writer **ret,
	   struct err *e)
{
	struct tar_writer_source from = { AT_FDCWD, c->from.path, .top = top };
	char real[PATH_MAX];

	if (c->follow && realpath(c->from.path, real) != NULL)
		from.name = real;
	return tar_writer_open(&from, ret, e);
}

int
copy_to(struct copy *c, struct err *e)
{
	struct sending s = { .copy = c };
	struct copy_plan plan;
	int rc;

	c->to.path = copy_absolute("/", c->to.path, &c->cli->arena);
	rc = copy_look(c, &c->to, true, e);
	if (rc == 0 && c->to.is_special)
		return err_set(e, -EINVAL,
			       "destination \"%s\" must be a directory or a "
			       "regular file",
			       c->to.given);
	if (rc == 0 && str_eq(c->from.path, "-")) {
		if (!c->to.is_dir)
			return err_set(e, -ENOTDIR,
				       "destination \"%s\" must be a directory",
				       c->to.given);
		return upload(&s, c->to.path, e);
	}
	if (rc == 0)
		rc = look_here(c, e);
	if (rc == 0)
		rc = copy_plan(&c->from, &c->to, &c->cli->arena, &plan, e);
	if (rc == 0)
		rc = open_files(c, plan.top, &s.tar, e);
	if (rc == 0)
		rc = upload(&s, plan.dir, e);
	tar_writer_close(s.tar);
	return rc;
}
