/* save.c - swarm image save, export and volume export: write an archive. */
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/str.h"
#include "exec/os/fs.h"
#include "net/cli/command.h"
#include "net/cli/container/container.h"
#include "net/cli/volume/place.h"

struct save {
	struct cli *cli;
	const char *path; /* "": stdout */
	const char *tmp;  /* renamed to path at the end; NULL: none */
	int fd;
	int rc;
	struct err e;
};

static bool
on_piece(void *ctx, const void *p, size_t len)
{
	struct save *s = ctx;

	while (len > 0) {
		ssize_t n = write(s->fd, p, len);

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0) {
			s->rc = err_set(&s->e, -errno, "write %s: %s",
					str_empty(s->path) ? "to stdout"
							   : s->path,
					strerror(errno));
			return false;
		}
		p = (const char *)p + n;
		len -= (size_t)n;
	}
	return true;
}

/* A file appears under its name only when it is complete. */
static int
open_output(struct save *s)
{
	struct stat st;

	if (*s->path == '\0') {
		if (s->cli->out_tty)
			return err_set(&s->e, -EINVAL,
				       "standard output is a terminal: "
				       "redirect the archive, or use -o FILE");
		fflush(s->cli->out);
		s->fd = fileno(s->cli->out);
		return 0;
	}
	if (stat(s->path, &st) == 0 && !S_ISREG(st.st_mode)) {
		s->fd = open(s->path, O_WRONLY | O_CLOEXEC);
	} else {
		s->tmp = arena_printf(&s->cli->arena, "%s.part-%d", s->path,
				      (int)getpid());
		s->fd = open(s->tmp, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC,
			     0600);
	}
	return s->fd >= 0 ? 0
			  : err_set(&s->e, -errno, "open %s: %s", s->path,
				    strerror(errno));
}

static int
close_output(struct save *s, int rc)
{
	if (s->fd < 0 || *s->path == '\0')
		return rc;
	if (close(s->fd) < 0 && rc == 0)
		rc = err_set(&s->e, -errno, "write %s: %s", s->path,
			     strerror(errno));
	if (s->tmp == NULL)
		return rc;
	if (rc == 0 && rename(s->tmp, s->path) < 0)
		rc = err_set(&s->e, -errno, "rename %s to %s: %s", s->tmp,
			     s->path, strerror(errno));
	if (rc != 0)
		(void)unlink(s->tmp);
	return rc;
}

/* Returns the path with names=IMAGE for each image. */
static const char *
path_of(struct cli *cli, const struct strings *images)
{
	struct buf path = { 0 };
	const char *text;

	for (uint32_t i = 0; i < images->count; i++)
		buf_printf(&path, "%snames=%s", i == 0 ? "/images/get?" : "&",
			   cli_escape(cli, images->v[i]));
	text = arena_strdup(&cli->arena, buf_cstr(&path));
	buf_fini(&path);
	return text;
}

static int
run_save(struct save *s, const char *path)
{
	struct http_exchange x = {
		.method = "GET",
		.path = path,
		.piece = on_piece,
		.ctx = s,
	};
	struct buf body = { 0 };
	struct err e = { 0 };
	int rc = cli_exchange(s->cli, &x, &body, &e);

	buf_fini(&body);
	if (s->rc != 0) /* s->e already has the best message */
		return s->rc;
	if (rc != 0)
		s->e = e;
	return rc;
}

int
cmd_image_save(struct cli *cli, const struct parsed *p)
{
	struct save s = { .cli = cli, .path = flag_str(p, "output"), .fd = -1 };
	int rc = open_output(&s);

	if (rc == 0)
		rc = run_save(&s, path_of(cli, &p->args));
	rc = close_output(&s, rc);
	return rc == 0 ? CLI_OK : cli_fail_err(cli, &s.e);
}

int
cmd_export(struct cli *cli, const struct parsed *p)
{
	struct save s = { .cli = cli, .path = flag_str(p, "output"), .fd = -1 };
	const char *id;
	int rc = container_named(cli, p->args.v[0], &id, &s.e);

	if (rc == 0)
		rc = open_output(&s);
	if (rc == 0)
		rc = run_save(&s, arena_printf(&cli->arena,
					       "/containers/%s/export", id));
	rc = close_output(&s, rc);
	return rc == 0 ? CLI_OK : cli_fail_err(cli, &s.e);
}

/* A user may write to a directory without being allowed to read it. */
static int
sync_name(struct save *s)
{
	int rc = fs_sync_dir(dirname(arena_strdup(&s->cli->arena, s->path)),
			     &s->e);

	return rc == -EACCES || rc == -EINVAL ? 0 : rc;
}

int
cmd_volume_export(struct cli *cli, const struct parsed *p)
{
	struct save s = { .cli = cli, .path = flag_str(p, "output"), .fd = -1 };
	struct volume_place v;
	int rc = volume_find(cli, p->args.v[0], flag_str(p, "on"), CHOOSE_USED,
			     &v, &s.e);
	const char *users = volume_users(v.row, &cli->arena);

	if (rc == 0)
		rc = open_output(&s);
	if (rc == 0 && *users != '\0')
		fprintf(cli->err,
			"WARNING: the volume is used by %s; if files change "
			"meanwhile, the archive mixes old and new ones\n",
			cli_clean(&cli->arena, users));
	if (rc == 0)
		rc = run_save(&s, volume_path(cli, &v, "/export"));
	/* The user may delete the volume next. A pipe cannot be synced. */
	if (rc == 0 && fsync(s.fd) < 0 && errno != EINVAL && errno != EROFS)
		rc = err_set(&s.e, -errno, "cannot sync the archive: %s",
			     strerror(errno));
	rc = close_output(&s, rc);
	if (rc == 0 && s.tmp != NULL)
		rc = sync_name(&s);
	json_decref(v.row);
	return rc == 0 ? CLI_OK : cli_fail_err(cli, &s.e);
}
