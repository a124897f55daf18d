/* tree.c - restores the files of a backup into a directory. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "core/base/str.h"
#include "core/protocol/volume/volume_report.h"
#include "exec/os/confine.h"
#include "exec/os/fs.h"
#include "net/restic/run.h"

#define SPARSE_SINCE 15
#define EXCLUDES_SINCE 18
#define EXCLUDES_MAX 16
#define DAMAGED ".damaged"

const char *
restic_literal(const char *flag, const char *text, struct arena *a)
{
	owned(buf_fini) struct buf b = { 0 };

	for (; *text != '\0'; text++) {
		if (strchr("\\*?[", *text) != NULL)
			buf_putc(&b, '\\');
		buf_putc(&b, *text);
	}
	return arena_printf(a, "%s%s", flag, buf_cstr(&b));
}

const char *
restic_sparse_flag(const struct restic *r)
{
	return r->version >= SPARSE_SINCE ? "--sparse" : NULL;
}

/* restic verifies nothing after an error. So it runs again, without each
 * attribute that this host refuses. SELinux labels are the host's own. */
int
restic_run_restore(struct restic *r, struct restic_call c, struct err *e)
{
	const char *name = "security.selinux";

	/* restic would allocate all of a large file, and fill the disk before
	 * it can be stopped. It ignores the failure of fallocate(2). */
	if (confine_to_written_space(e) < 0)
		return -EIO;
	if (r->version < EXCLUDES_SINCE)
		return restic_run(r, &c, e);
	for (;;) {
		int code;

		*array_push(&c.more, &r->arena) =
			restic_literal("--exclude-xattr=", name, &r->arena);
		code = restic_run(r, &c, e);
		name = r->said.bad_attribute;
		if (code == 0 || name == NULL || c.more.count >= EXCLUDES_MAX)
			return code;
		restic_note(r, "the node refuses the attribute %s", name);
	}
}

/* Such a file contains zeros where data was lost. */
static int
set_damaged_aside(struct restic *r, const char *dir, struct err *e)
{
	const struct strings *all = &r->said.bad_files;

	for (uint32_t i = 0; i < all->count; i++) {
		const char *path =
			arena_printf(&r->arena, "%s%s", dir, all->v[i]);

		printf("damaged: %s\n", all->v[i] + strlen(BACKUP_DATA));
		if (renameat2(AT_FDCWD, path, AT_FDCWD,
			      arena_printf(&r->arena, "%s" DAMAGED, path),
			      RENAME_NOREPLACE) < 0 &&
		    errno != ENOENT)
			return err_set(e, -errno,
				       "cannot rename the damaged file %s: %s",
				       all->v[i], strerror(errno));
	}
	r->facts.is_partial = true;
	restic_note(r,
		    "files that are missing or end in " DAMAGED
		    ": %u, such as %s",
		    all->count, all->v[0] + strlen(BACKUP_DATA));
	return 0;
}

static int
salvage(struct restic *r, const char *dir, struct err *e)
{
	const struct restic_output *said = &r->said;

	if (!said->has_tried_all || said->bad_files.count == 0 ||
	    said->bad_files.count >= RESTIC_NAMES_MAX)
		return -EIO;
	if (r->order.options.salvages)
		return set_damaged_aside(r, dir, e);
	return err_set(
		e, -EIO,
		"the backup is damaged, as in %.200s: choose another with "
		"--at, or recover its undamaged files with --salvage --as NAME",
		said->bad_files.v[0] + strlen(BACKUP_DATA));
}

static int
sync_tree(const char *path, struct err *e)
{
	own_fd int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);

	if (fd < 0 || syncfs(fd) < 0)
		return err_set(e, -errno, "cannot sync the restored files: %s",
			       strerror(errno));
	return 0;
}

/* Without the mark, a disk that was reverted to a snapshot could make a partial
 * copy look complete. */
static int
mark_copy(struct err *e)
{
	return fs_write_synced_at(AT_FDCWD, BACKUP_MARKS "/" COPY_COMPLETE, "",
				  0, e)
		       ?: fs_sync_dir(BACKUP_MARKS, e);
}

/* After a failure, the task's log may need the room of the files. */
int
restic_restore_tree(struct restic *r, const char *id, const char *dir,
		    struct err *e)
{
	const char *data = arena_printf(&r->arena, "%s" BACKUP_DATA, dir);
	const char *only = str_or(r->order.options.path, NULL);
	const struct restic_call c = {
		"restoring",
		{ "restore", "--json", "--no-lock", "--verify", id, "--target",
		  dir, restic_sparse_flag(r),
		  only != NULL ? restic_literal("--include=" BACKUP_DATA, only,
						&r->arena)
			       : NULL },
		.fills = data
	};
	int code = restic_run_restore(r, c, e);
	struct err ignored;

	if (r->failure == RESTIC_DAMAGED)
		code = salvage(r, dir, e);
	else if (code == 0 && only != NULL &&
		 !fs_exists(arena_printf(&r->arena, "%s%s", data, only)))
		code = err_set(e, -ENOENT,
			       "backup %.8s does not contain %.200s: --path is "
			       "relative to the root of the volume; or choose "
			       "another backup with --at",
			       id, only);
	if (code == 0)
		code = sync_tree(data, e);
	if (code == 0 && r->order.marks_copy)
		code = mark_copy(e);
	if (code < 0)
		(void)fs_remove_tree(data, &ignored);
	return code;
}
