/* restore.c - lists the backups of a repository, and restores one. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "core/base/str.h"
#include "core/base/time_text.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"
#include "net/restic/run.h"

#define SPARSE_SINCE 15

/* Without a lock, all this works on a target that is full or read-only. */
static int
read_list(struct restic *r, struct err *e)
{
	const char *tag = str_or(r->order.tag, NULL);
	const struct restic_call c = {
		"listing the backups",
		.args = { "snapshots", "--json", "--no-lock", RESTIC_HOST,
			  tag != NULL ? "--tag" : NULL, tag }
	};
	int code = restic_run(r, &c, e);

	if (code == 0 && !r->said.has_list)
		return err_set(
			e, -EPROTO,
			"restic's list of snapshots is invalid, or too long");
	return code;
}

int
restic_list(struct restic *r, struct err *e)
{
	char when[TIME_TEXT_MAX];
	int code = read_list(r, e);

	if (code < 0)
		return code;
	for (uint32_t i = 0; i < r->said.snapshots.count; i++) {
		time_format(r->said.snapshots.v[i].time, when);
		printf(BACKUP_SAYS_SNAPSHOT "%s %s\n",
		       r->said.snapshots.v[i].id, when);
	}
	restic_say_done(clock_wall_ns(), "listed");
	return 0;
}

/* The files go to DIR/data. After a failure, the task's log may need their
 * room. */
static int
restore_tree(struct restic *r, const char *id, const char *dir, struct err *e)
{
	const char *data = arena_printf(&r->arena, "%s" BACKUP_DATA, dir);
	const struct restic_call c = {
		"restoring",
		{ "restore", "--json", "--no-lock", "--verify", id, "--target",
		  dir, r->version >= SPARSE_SINCE ? "--sparse" : NULL },
		.fills = data
	};
	int code = restic_run(r, &c, e);
	own_fd int fd = open(data, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	struct err ignored;

	if (code == 0 && (fd < 0 || syncfs(fd) < 0))
		code = err_set(e, -errno, "cannot sync the restored files: %s",
			       strerror(errno));
	if (code < 0)
		(void)fs_remove_tree(data, &ignored);
	return code;
}

/* ---- folders ------------------------------------------------------------- */

static bool
has_files(const char *path)
{
	return fs_exists(path) && !fs_is_empty(AT_FDCWD, path);
}

static int
cannot_move(struct err *e)
{
	return err_set(e, -errno,
		       "cannot put the folder in its place: %s: restore it to "
		       "another path, by --as",
		       strerror(errno));
}

/* The path is never missing, and the old files never have a temporary name. */
static int
exchange(struct restic *r, const char *from, const char *to,
	 const char **ret_note, struct err *e)
{
	const char *former =
		arena_printf(&r->arena, "%s.former-%lld", to,
			     (long long)(clock_wall_ns() / NS_PER_S));
	int code;

	if (renameat2(AT_FDCWD, from, AT_FDCWD, former, RENAME_NOREPLACE) < 0)
		return cannot_move(e);
	if (renameat2(AT_FDCWD, former, AT_FDCWD, to, RENAME_EXCHANGE) < 0) {
		code = cannot_move(e);
		(void)rename(former, from); /* or else it stays, too */
		return code;
	}
	*ret_note = arena_printf(&r->arena, "; the former files are in %s",
				 strrchr(former, '/') + 1);
	return 0;
}

static int
restore_folder(struct restic *r, const char *id, const char **ret_note,
	       struct err *e)
{
	const char *to =
		arena_printf(&r->arena, BACKUP_INTO "/%s", r->order.folder);
	const char *dir = arena_printf(
		&r->arena, BACKUP_INTO "/.%s.swarm-restore", r->order.folder);
	const char *from = arena_printf(&r->arena, "%s" BACKUP_DATA, dir);
	struct err ignored;
	int code = fs_remove_tree(dir, e);

	if (code == 0 && has_files(to) && !r->order.may_replace)
		return err_set(
			e, -EEXIST,
			"the node has other files at that path: move them "
			"away, or restore to another path, by --as");
	if (code == 0)
		code = restore_tree(r, id, dir, e);
	if (code == 0 && has_files(to) && r->order.may_replace)
		code = exchange(r, from, to, ret_note, e);
	else if (code == 0 && rename(from, to) < 0)
		code = cannot_move(e);
	(void)fs_remove_tree(dir, &ignored);
	return code < 0 ? code : fs_sync_dir(BACKUP_INTO, e);
}

/* ---- any subject --------------------------------------------------------- */

static int
restore_file(struct restic *r, const char *id, struct err *e)
{
	own_fd int fd = restic_file_new(e);
	const struct restic_call c = { "restoring",
				       { "dump", "--quiet", "--no-lock", id,
					 restic_file_name(r) },
				       .out_fd = fd };
	int code = fd < 0 ? fd : restic_run(r, &c, e);

	return code < 0 ? code : restic_file_put(r, fd, e);
}

static int
restore(struct restic *r, struct restic_snapshot s, struct err *e)
{
	const char *id = arena_strdup(&r->arena, s.id), *note = "";
	char when[TIME_TEXT_MAX];
	int code;

	if (r->order.kind != BACKUP_OF_VOLUME)
		code = restore_file(r, id, e);
	else if (!str_empty(r->order.folder))
		code = restore_folder(r, id, &note, e);
	else
		code = restore_tree(r, id, BACKUP_INTO, e);
	time_format(s.time / NS_PER_S * NS_PER_S, when);
	if (code == 0)
		restic_say_done(
			s.time,
			arena_printf(&r->arena,
				     "restored from backup %.8s of %s%s", id,
				     when, note));
	return code;
}

int
restic_restore(struct restic *r, struct err *e)
{
	const struct restic_snapshot *s;
	char when[TIME_TEXT_MAX];
	int code = read_list(r, e);

	if (code < 0)
		return code;
	s = restic_output_find(&r->said, str_or(r->order.snapshot, ""),
			       r->order.at);
	if (s != NULL)
		return restore(r, *s, e);
	if (r->said.snapshots.count == 0)
		return err_set(e, -ENOENT, "the target has no backup of it");
	time_format(r->said.snapshots.v[0].time / NS_PER_S * NS_PER_S, when);
	return err_set(e, -ENOENT,
		       "no backup fits --at: the oldest is %.8s of %s",
		       r->said.snapshots.v[0].id, when);
}
