/* browse.c - lists a directory of a backup, or fetches a few of its files. */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/str.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"
#include "net/restic/run.h"

#define FILES_MAX 20000 /* of a list */
/* The time that a client has to copy the files. */
#define HOLD_S 300
#define HOLD_FACTOR 50 /* of the time that restic has needed */

static const char *
full_path(struct restic *r)
{
	const char *path = str_or(r->order.options.path, "/");

	return arena_printf(&r->arena, BACKUP_DATA "%s",
			    str_eq(path, "/") ? "" : path);
}

static int
not_found(struct err *e)
{
	return err_set(e, -ENOENT, "the backup does not contain that path");
}

/* The first line describes the backup, and has no path. */
static int
print_files(struct restic *r, FILE *in, struct err *e)
{
	owned(buf_fini) struct buf text = { 0 };
	const char *top = full_path(r);
	size_t cap = 0, count = 0;
	char *line = NULL;
	ssize_t len;

	while (count <= FILES_MAX && (len = getline(&line, &cap, in)) > 0) {
		owned(arena_fini) struct arena a = { 0 };
		struct backup_file f = { 0 };
		struct err ignored;

		if (model_json_read(&backup_file_type, line, (size_t)len, &a,
				    &f, &ignored) < 0 ||
		    !str_starts(str_or(f.path, ""), top))
			continue;
		f.path += strlen(top);
		buf_clear(&text);
		model_json_write(&backup_file_type, &f, &text);
		printf(BACKUP_SAYS_FILE "%s\n", buf_cstr(&text));
		count++;
	}
	free(line);
	if (count > FILES_MAX)
		return err_set(e, -E2BIG,
			       "the directory has more than %d entries: name "
			       "one of them, or fetch the directory",
			       FILES_MAX);
	return count > 0 ? 0 : not_found(e);
}

static int
browse(struct restic *r, const char *id, const char *filter, struct err *e)
{
	own_fd int fd = restic_file_new(e);
	const struct restic_call c = { "listing the files",
				       { "ls", "--json", "--no-lock", filter,
					 id, full_path(r) },
				       .out_fd = fd };
	int code = fd < 0 ? fd : restic_run(r, &c, e);
	FILE *in;

	if (code < 0)
		return code;
	in = fdopen(fd, "r");
	if (in == NULL)
		return err_set(e, -errno, "cannot read the list: %s",
			       strerror(errno));
	(void)fs_take(&fd); /* the stream owns it now */
	rewind(in);
	code = print_files(r, in, e);
	(void)fclose(in); /* it was only read */
	return code;
}

static int
fetch(struct restic *r, const char *id, const char *filter, struct err *e)
{
	const char *path = full_path(r);
	const struct restic_call c = {
		"fetching the files",
		{ "restore", "--json", "--no-lock", filter, id, "--target",
		  BACKUP_FETCHED, restic_sparse_flag(r),
		  restic_literal("--include=", path, &r->arena) },
		.fills = "/tmp"
	};
	const int code = restic_run_restore(r, c, e);
	struct stat st;

	if (code < 0)
		return code;
	return lstat(arena_printf(&r->arena, BACKUP_FETCHED "%s", path), &st) ==
			       0
		       ? 0
		       : not_found(e);
}

/* The files are deleted with the container. The client removes the job when it
 * has copied them; the time limit is for a client that was killed. */
static void
hold(uint64_t took_ms)
{
	const struct timespec limit = {
		.tv_sec = (time_t)(HOLD_S + took_ms * HOLD_FACTOR / 1000)
	};
	sigset_t ends;

	sigemptyset(&ends);
	sigaddset(&ends, SIGTERM);
	(void)sigprocmask(SIG_BLOCK, &ends, NULL);
	printf(BACKUP_SAYS_READY BACKUP_FETCHED "\n");
	(void)sigtimedwait(&ends, NULL, &limit); /* either way, the job ends */
}

/* Each run of restic takes half a second to derive its key. So if the order
 * identifies the backup, the catalog is only read to explain a failure. */
int
restic_browse(struct restic *r, struct err *e)
{
	const struct backup_order *o = &r->order;
	int (*const act)(struct restic * r, const char *id, const char *filter,
			 struct err *e) = o->options.fetches ? fetch : browse;
	const uint64_t began_ms = clock_mono_ms();
	const struct backup_snapshot *s;
	int code = -EIO;

	if (!str_empty(o->snapshot))
		code = act(r, o->snapshot, NULL, e);
	else if (!str_empty(o->run))
		code = act(r, "latest",
			   arena_printf(&r->arena,
					"--tag=" CATALOG_TAG_RUN "%s", o->run),
			   e);
	if (code == -EIO && r->failure != RESTIC_DAMAGED) {
		r->order.run = NULL;
		s = restic_choose(r, e);
		code = s != NULL ? act(r, s->id, NULL, e) : -ENOENT;
	}
	if (code < 0)
		return code;
	if (o->options.fetches)
		hold(clock_mono_ms() - began_ms);
	r->data_at = clock_wall_ns();
	restic_note(r, o->options.fetches ? "fetched" : "listed");
	return 0;
}
