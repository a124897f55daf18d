/* load.c - swarm image load, image import and volume import: send an archive
 * and print the progress. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/str.h"
#include "exec/archive/tar_writer.h"
#include "exec/mount/foreign.h"
#include "net/cli/image/bar.h"
#include "net/cli/image/saved.h"
#include "net/cli/lines.h"
#include "net/cli/rows.h"
#include "net/cli/tree.h"
#include "net/cli/volume/place.h"

struct load {
	struct cli *cli;
	const char *method; /* NULL: POST */
	int fd;		    /* -1: read from dir */
	struct tar_writer *dir;
	/* Another source than these two. The daemon's text is not printed. */
	ssize_t (*read)(void *ctx, void *p, size_t cap, struct err *e);
	void *ctx;
	bool is_volume;
	struct lines lines;
	struct bar bar;
	bool bars;	 /* show progress bars */
	bool upload_err; /* e says why reading the archive failed */
	int rc;
	struct err e;
};

static ssize_t
on_upload(void *ctx, void *p, size_t cap)
{
	struct load *l = ctx;
	ssize_t n;

	if (l->read != NULL) {
		n = l->read(l->ctx, p, cap, &l->e);
	} else if (l->dir != NULL) {
		n = tar_writer_read(l->dir, p, cap, &l->e);
	} else {
		n = read(l->fd, p, cap);
		if (n < 0)
			n = err_set(&l->e, -errno, "read the archive: %s",
				    strerror(errno));
	}
	if (n < 0)
		l->upload_err = true;
	return n;
}

/* ---- progress -------------------------------------------------------- */

/* Handles one JSON object of the response: text, progress or an error. */
static int
on_object(void *ctx, json_t *object, struct err *e)
{
	struct load *l = ctx;
	const char *text = tree_str(object, "stream");
	const char *status = tree_str(object, "status"); /* of an import */
	const char *why = tree_str(object, "errorDetail.message");

	why = str_or(why, tree_str(object, "error"));
	if (*why != '\0') {
		bar_close(&l->bar);
		return err_set(e, -EPROTO, "%s", why);
	}
	if (l->read != NULL)
		return 0;
	if (*text == '\0' && str_starts(status, "sha256:"))
		text = arena_printf(&l->cli->arena, "%s\n", status);
	if (*text != '\0') {
		bar_close(&l->bar);
		cli_put(l->cli->out, text);
	} else if (l->bars && tree_get(object, "progressDetail.total")) {
		bar_draw(&l->bar, object);
	}
	fflush(l->cli->out);
	return 0;
}

static bool
on_piece(void *ctx, const void *p, size_t len)
{
	struct load *l = ctx;

	l->rc = lines_add(&l->lines, p, len, &l->e);
	return l->rc == 0;
}

/* ---- the command ----------------------------------------------------- */

static int
open_input(struct load *l, const char *path)
{
	struct stat st;

	if (*path == '\0') {
		if (l->cli->in_tty)
			return err_set(&l->e, -EINVAL,
				       "requested load from stdin, but stdin "
				       "is empty");
		l->fd = l->cli->in_fd;
		return 0;
	}
	if (stat(path, &st) != 0)
		return err_set(&l->e, -errno, "open %s: %s", path,
			       strerror(errno));
	if (S_ISDIR(st.st_mode)) {
		/* A volume also gets the owner and mode of the directory. */
		const struct tar_writer_source from = {
			.dir = AT_FDCWD,
			.name = arena_printf(&l->cli->arena, "%s/.", path),
			.top = l->is_volume ? "." : NULL,
			.refuses_special = !l->is_volume,
			.is_volume = l->is_volume,
		};

		return tar_writer_open(&from, &l->dir, &l->e);
	}
	l->fd = open(path, O_RDONLY | O_CLOEXEC);
	if (l->fd < 0)
		return err_set(&l->e, -errno, "open %s: %s", path,
			       strerror(errno));
	return 0;
}

/*
 * Returns the name for an image that has only a tag in its archive: nginx for
 * /tmp/nginx.tar.gz, box for the directory box/. NULL for standard input.
 */
static const char *
archive_name(struct load *l, const char *path)
{
	static const char *const endings[] = { ".gz",  ".zst",	".xz", ".bz2",
					       ".tgz", ".tzst", ".tar" };
	char whole[PATH_MAX], *base;

	if (*path == '\0' || realpath(path, whole) == NULL)
		return NULL;
	base = strrchr(whole, '/') + 1;
	if (l->dir != NULL)
		return arena_strdup(&l->cli->arena, base);
	for (size_t i = 0; i < ARRAY_LEN(endings); i++)
		if (str_ends(base, endings[i]))
			base[strlen(base) - strlen(endings[i])] = '\0';
	return arena_strdup(&l->cli->arena, base);
}

/* Sends the archive at path to api_path. */
static int
send(struct load *l, const char *api_path, const char *path)
{
	struct http_exchange x = {
		.method = str_or(l->method, "POST"),
		.path = api_path,
		.content_type = "application/x-tar",
		.upload = on_upload,
		.piece = on_piece,
		.ctx = l,
	};
	struct buf body = { 0 };
	struct err e = { 0 };
	int rc;

	rc = cli_exchange(l->cli, &x, &body, &e);
	buf_fini(&body);
	if (l->rc != 0) /* l->e already has the best message */
		return l->rc;
	if (l->upload_err)
		return err_wrap(&l->e, -EIO, "%s", *path ? path : "stdin");
	if (rc == 0)
		rc = lines_end(&l->lines, &e);
	bar_close(&l->bar);
	if (rc != 0)
		l->e = e;
	return rc;
}

static int
end(struct load *l, int rc)
{
	if (l->fd >= 0 && l->fd != l->cli->in_fd)
		close(l->fd);
	tar_writer_close(l->dir);
	lines_fini(&l->lines);
	return rc == 0 ? CLI_OK : cli_fail_err(l->cli, &l->e);
}

static int
cmd_image_load(struct cli *cli, const struct parsed *p)
{
	struct load l = { .cli = cli, .fd = -1, .bar = { .out = cli->out } };
	bool quiet = flag_bool(p, "quiet") || !cli->out_tty;
	const char *path = flag_str(p, "input");
	int rc = open_input(&l, path);

	l.lines.object = on_object;
	l.lines.ctx = &l;
	l.bars = !quiet;
	if (rc == 0)
		rc = send(&l,
			  cli_path(cli, "/images/load",
				   &(struct params){
					   .quiet = quiet,
					   .name = archive_name(&l, path) }),
			  path);
	return end(&l, rc);
}

int
image_load_stream(struct cli *cli, const char *name,
		  ssize_t (*source)(void *ctx, void *p, size_t cap,
				    struct err *e),
		  void *ctx, struct err *e)
{
	struct load l = { .cli = cli, .fd = -1, .read = source, .ctx = ctx };
	int rc;

	l.bar.out = cli->out;
	l.lines = (struct lines){ .object = on_object, .ctx = &l };
	rc = send(&l,
		  cli_path(cli, "/images/load",
			   &(struct params){ .quiet = true, .name = name }),
		  "the image");
	lines_fini(&l.lines);
	if (rc < 0)
		*e = l.e;
	return rc;
}

/* ---- import: the files of a root directory ------------------------------- */

static int
cmd_image_import(struct cli *cli, const struct parsed *p)
{
	struct load l = { .cli = cli, .fd = -1, .bar = { .out = cli->out } };
	const char *path = str_eq(p->args.v[0], "-") ? "" : p->args.v[0];
	const char *name = p->args.count > 1 ? p->args.v[1] : NULL;
	const char *message = flag_str(p, "message");
	int rc = open_input(&l, path);

	l.lines.object = on_object;
	l.lines.ctx = &l;
	if (rc == 0)
		rc = send(&l,
			  cli_path(cli, "/images/create",
				   &(struct params){
					   .from_src = "-",
					   .repo = name,
					   .message = message,
					   .changes = *flag_list(p, "change"),
				   }),
			  path);
	return end(&l, rc);
}

/* ---- the files of a volume ----------------------------------------------- */

/* A copy of a database that runs is broken. */
static int
check_still(const char *path, struct arena *a, struct err *e)
{
	const struct foreign_processes all = foreign_find(a);
	const char *writer = foreign_writer(&all, path, FOREIGN_MAY_WRITE, a);

	return writer == NULL
		       ? 0
		       : err_set(e, -EBUSY,
				 "%s can write to %s, so the copy may "
				 "be inconsistent: stop it, or migrate "
				 "its project with \"swarm compose up -d "
				 "--from-docker\"",
				 writer, path);
}

static int
cmd_volume_import(struct cli *cli, const struct parsed *p)
{
	struct load l = { cli, "PUT", .fd = -1, .is_volume = true,
			  .bar = { .out = cli->out } };
	const char *path = p->args.count > 1 && !str_eq(p->args.v[1], "-")
				   ? p->args.v[1]
				   : "";
	struct volume_place v;
	int rc = volume_find(cli, p->args.v[0], flag_str(p, "on"), CHOOSE_USED,
			     &v, &l.e);

	json_decref(v.row);
	if (rc == 0)
		rc = check_still(path, &cli->arena, &l.e);
	if (rc == 0)
		rc = open_input(&l, path);
	if (rc == 0)
		rc = send(&l, volume_path(cli, &v, "/import"), path);
	if (rc == 0)
		fprintf(cli->out, "%s\n", cli_clean(&cli->arena, v.name));
	return end(&l, rc);
}

static const struct flag import_flags[] = {
	FLAG("change", 'c', FLAG_LIST,
	     "Set CMD, ENTRYPOINT, ENV, EXPOSE, LABEL, STOPSIGNAL, USER, "
	     "VOLUME or WORKDIR, written as in a Dockerfile"),
	FLAG("message", 'm', FLAG_STRING,
	     "Comment that 'swarm image history' shows"),
	LATER("platform", 0, FLAG_STRING),
};

static const struct flag load_flags[] = {
	FLAG("input", 'i', FLAG_STRING,
	     "Archive, which may be compressed, or directory of an OCI layout "
	     "(default standard input)"),
	FLAG("quiet", 'q', FLAG_BOOL,
	     "Print only the result, without progress"),
	LATER("platform", 0, FLAG_STRING),
};

const struct command load_commands[] = {
	{ "volume import", NULL, "[OPTIONS] VOLUME [FILE|DIRECTORY|-]",
	  "Import a tar archive or directory into an empty volume",
	  "swarm volume import --on host2 shop_uploads uploads.tar",
	  FLAGS(ON("Node to import the files on (default the one that has the "
		   "volume, or this one)")),
	  1, 2, 0, cmd_volume_import },
	{ "image import", "import", "[OPTIONS] FILE|- [REPOSITORY[:TAG]]",
	  "Create an image from a tar archive of a root file system",
	  "swarm image import -c 'CMD [\"httpd\", \"-f\"]' rootfs.tar web:1",
	  FLAG_ARRAY(import_flags), 1, 2, 0, cmd_image_import },
	{ "image load", "load", "[OPTIONS]",
	  "Load images from an archive, for use on all nodes",
	  "swarm image load -i images.tar", FLAG_ARRAY(load_flags), 0, 0, 0,
	  cmd_image_load },
	{ 0 },
};
