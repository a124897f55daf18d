/* restore.c - lists the backups of a repository, and restores one. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "core/base/id.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"
#include "net/restic/run.h"

/* A backup that a user has named needs no claims. */
static int
read_catalog(struct restic *r, struct err *e)
{
	int code = restic_read_backups(r, e);

	r->facts.is_missing_last =
		code == 0 && catalog_is_missing_last(&r->catalog);
	return code < 0 || !str_empty(r->order.snapshot)
		       ? code
		       : restic_read_claims(r, e);
}

int
restic_list(struct restic *r, struct err *e)
{
	char when[TIME_TEXT_MAX];
	int code = read_catalog(r, e);

	if (code < 0)
		return code;
	for (uint32_t i = 0; i < r->catalog.backups.count; i++) {
		const struct backup_snapshot *s = &r->catalog.backups.v[i];

		time_format(s->time, when);
		printf(BACKUP_SAYS_SNAPSHOT "%s %s\n" BACKUP_SAYS_ORIGIN "%s\n",
		       s->id, when, catalog_origin(&r->catalog, s));
		printf(BACKUP_SAYS_RUN "%llu %llu %s\n",
		       (unsigned long long)catalog_writer(s),
		       (unsigned long long)catalog_revision(s),
		       id_valid(catalog_run(s)) ? catalog_run(s) : "");
	}
	r->facts.lineage = catalog_lineage(&r->catalog);
	r->data_at = clock_wall_ns();
	restic_note(r, "listed");
	return 0;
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
		       "cannot move the directory into place: %s: restore it "
		       "to another path with --as",
		       strerror(errno));
}

/* The path is never missing, and the old files never have a temporary name. */
static int
exchange(struct restic *r, const char *from, const char *to, struct err *e)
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
	restic_note(r, "the previous files are in %s",
		    strrchr(former, '/') + 1);
	return 0;
}

static int
restore_folder(struct restic *r, const char *id, struct err *e)
{
	const char *to =
		arena_printf(&r->arena, BACKUP_INTO "/%s", r->order.folder);
	const char *dir = arena_printf(
		&r->arena, BACKUP_INTO "/.%s.swarm-restore", r->order.folder);
	const char *from = arena_printf(&r->arena, "%s" BACKUP_DATA, dir);
	struct err ignored;
	int code = fs_remove_tree(dir, e);

	if (code == 0 && readlink(to, (char[1]){ 0 }, 1) >= 0)
		return err_set(
			e, -ELOOP,
			"that path is a symbolic link: if it points to a disk "
			"that is not mounted, mount the disk; otherwise pass "
			"the link's target with --as");
	if (code == 0 && has_files(to) && !r->order.may_replace)
		return err_set(
			e, -EEXIST,
			"the node has other files at that path: move them "
			"away, or restore to another path with --as");
	if (code == 0)
		code = restic_restore_tree(r, id, dir, e);
	if (code == 0 && has_files(to) && r->order.may_replace)
		code = exchange(r, from, to, e);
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
restore(struct restic *r, const struct backup_snapshot *s, struct err *e)
{
	char when[TIME_TEXT_MAX];
	int code;

	time_format(s->time / NS_PER_S * NS_PER_S, when);
	restic_note(r, "restored from backup %.8s of %s", s->id, when);
	r->facts.run = arena_strdup(&r->arena, catalog_run(s));
	r->facts.is_partial = catalog_is_partial(s);
	if (r->facts.is_partial)
		restic_note(r, "a repair removed damaged parts of its files");
	if (r->order.kind != BACKUP_OF_VOLUME)
		code = restore_file(r, s->id, e);
	else if (!str_empty(r->order.folder))
		code = restore_folder(r, s->id, e);
	else
		code = restic_restore_tree(r, s->id, BACKUP_INTO, e);
	if (code == 0)
		r->data_at = s->time;
	return code;
}

const struct backup_snapshot *
restic_choose(struct restic *r, struct err *e)
{
	if (read_catalog(r, e) < 0)
		return NULL;
	r->facts.is_damaged = r->catalog.has_unreadable;
	/* The numbers of images do not tell, since they share a repository. */
	if (r->order.kind == BACKUP_OF_IMAGE)
		r->facts.is_missing_last = catalog_latest(&r->catalog) == NULL;
	return catalog_choose(&r->catalog, e);
}

/* restic checks the hash of each part that it reads. */
int
restic_verify(struct restic *r, struct err *e)
{
	const struct backup_snapshot *s = restic_choose(r, e);
	own_fd int sink = open("/dev/null", O_WRONLY | O_CLOEXEC);
	const struct restic_call c = {
		"verifying",
		{ "dump", "--quiet", "--no-lock", s != NULL ? s->id : NULL,
		  r->order.kind == BACKUP_OF_VOLUME ? BACKUP_DATA
						    : restic_file_name(r) },
		.out_fd = sink
	};
	int code;

	if (s == NULL)
		return -ENOENT;
	if (sink < 0)
		return err_set(e, -EIO, "cannot open /dev/null");
	code = restic_run(r, &c, e);
	if (code < 0)
		return code;
	r->data_at = s->time;
	restic_note(r, "verified backup %.8s", s->id);
	return 0;
}

int
restic_restore(struct restic *r, struct err *e)
{
	const struct backup_snapshot *s = restic_choose(r, e);

	return s != NULL ? restore(r, s, e) : -ENOENT;
}
