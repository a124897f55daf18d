/* patch.c - applies a patch to a copy; see mirror_impl.h. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "exec/copier/mirror/mirror_impl.h"
#include "exec/copier/origin.h"
#include "exec/copier/unsynced.h"
#include "exec/os/fs.h"

#define WRITEBACK_BYTES (8U << 20)

struct patcher {
	int dir; /* of the copy */
	unsigned pass;
	uint64_t moves; /* so far */
	struct workdir workdir;
	struct unsynced unsynced;
	/* The last FILE, until it has its attributes; or no path. */
	struct arena arena;
	const char *path;
	struct inode inode;
	int fd; /* if it is regular */
	uint64_t unflushed_bytes;
	struct err *e;
};

static int
fail(const struct patcher *p, const char *verb, const char *path, int code)
{
	return code < 0 ? subpath_fail(verb, path, code, NULL, p->e) : 0;
}

/* Leaves the directory of path as the working directory. */
static int
clear(struct patcher *p, const char *path)
{
	int r = workdir_enter_parent(&p->workdir, path);

	if (r < 0)
		return r;
	unsynced_add(&p->unsynced, p->workdir.fd);
	return fs_remove_at(p->workdir.fd, subpath_name(path), NULL);
}

/* When a file grows, btrfs fills its last block even if that is a hole. The
 * patch has no record for a hole that both of its states have. */
static int
resize(int fd, uint64_t size)
{
	struct stat had;
	off_t last;
	bool is_hole;

	if (fstat(fd, &had) < 0)
		return -errno;
	last = had.st_size - had.st_size % had.st_blksize;
	is_hole = last < had.st_size && (uint64_t)had.st_size < size &&
		  lseek(fd, last, SEEK_DATA) < 0 && errno == ENXIO;
	if (ftruncate(fd, (off_t)size) < 0)
		return -errno;
	return is_hole ? piece_punch(fd, last, size - last, size) : 0;
}

/* Checks the type first, because opening a FIFO would block. */
static int
open_regular(struct patcher *p, bool fresh)
{
	const char *name = subpath_name(p->path);
	struct inode had = { .mode = S_IFREG };
	int r = fresh ? clear(p, p->path)
		      : workdir_enter_parent(&p->workdir, p->path);

	if (r == 0 && !fresh)
		r = inode_stat(p->workdir.fd, name, &had);
	if (r < 0 || !S_ISREG(had.mode))
		return r ?: -ESTALE;
	p->fd = subpath_open_name(p->workdir.fd, name,
				  O_WRONLY | (fresh ? O_CREAT | O_EXCL : 0));
	if (p->fd < 0)
		return p->fd;
	unsynced_add(&p->unsynced, p->fd);
	return had.size != p->inode.size ? resize(p->fd, p->inode.size) : 0;
}

static int
begin_file(struct patcher *p, const struct copier_record *record)
{
	int r;

	p->path = arena_strdup(&p->arena, bytes_string(record->path));
	model_copy(&inode_type, record->inode, &p->arena, &p->inode);
	if (S_ISREG(p->inode.mode))
		return open_regular(p, record->fresh);
	if (!S_ISDIR(p->inode.mode)) {
		p->unsynced.all = true; /* fsync() needs an open file */
		return clear(p, p->path)
			       ?: inode_create(subpath_name(p->path),
					       &p->inode);
	}
	r = workdir_enter(&p->workdir, p->path);
	if (r == 0)
		unsynced_add(&p->unsynced, p->workdir.fd);
	return r;
}

static int
end_file(struct patcher *p)
{
	uint64_t stamp;
	int r;

	if (p->path == NULL)
		return 0;
	fs_closep(&p->fd);
	r = inode_apply(S_ISDIR(p->inode.mode) ? "." : subpath_name(p->path),
			p->path, &p->inode, &stamp, p->e);
	p->path = NULL;
	arena_fini(&p->arena);
	return r < 0 ? r : 0;
}

static int
take_run(struct patcher *p, const struct copier_record *run)
{
	const uint64_t len =
		run->kind == COPIER_DATA ? run->payload.len : run->len;

	if (p->fd < 0 || len > p->inode.size || run->from > p->inode.size - len)
		return err_set(p->e, -EPROTO,
			       "the sender sent data that fits no file");
	if (run->kind == COPIER_HOLE)
		return fail(p, "make a hole in", p->path,
			    piece_punch(p->fd, run->from, len, p->inode.size));
	p->unflushed_bytes += len;
	if (p->unflushed_bytes >= WRITEBACK_BYTES) {
		/* Only begins to write. The sync at the end reports errors. */
		(void)sync_file_range(p->fd, 0, 0, SYNC_FILE_RANGE_WRITE);
		p->unflushed_bytes = 0;
	}
	return fail(p, "write", p->path,
		    fs_write_all_at(p->fd, run->payload.p, len, run->from));
}

/* The directory's contents follow in the same patch. */
static int
make_dir(struct patcher *p, const char *path)
{
	int r = clear(p, path);

	if (r == 0 && mkdirat(p->workdir.fd, subpath_name(path), 0700) < 0)
		r = -errno;
	return r;
}

static int
make_link(struct patcher *p, const char *first, const char *path)
{
	own_fd int dir = subpath_open_parent(p->workdir.root, first);
	const char *name = subpath_name(path);
	struct inode file;
	int r = dir < 0 ? dir : inode_stat(dir, subpath_name(first), &file);

	if (r == 0)
		r = workdir_enter_parent(&p->workdir, path);
	if (r != 0 || inode_has_name(name, &file))
		return r;
	p->unsynced.all = true;
	r = clear(p, path);
	if (r == 0 &&
	    linkat(dir, subpath_name(first), p->workdir.fd, name, 0) < 0)
		r = -errno;
	return r;
}

/* Its directory may have been removed or replaced before it. */
static int
remove_name(struct patcher *p, const char *path)
{
	int r = clear(p, path);

	return origin_is_gone(r) ? 0 : r;
}

/* The link must be on the disk before the old name is gone. */
static int
keep_moved(struct patcher *p, const char *from, int kept, const char *name)
{
	own_fd int dir = -1;
	struct inode file;
	int r = inode_stat(kept, name, &file);

	if (r != -ENOENT)
		return r;
	dir = subpath_open_parent(p->workdir.root, from);
	r = dir < 0 ? dir : inode_stat(dir, subpath_name(from), &file);
	if (r < 0 || !S_ISREG(file.mode))
		return r ?: -ESTALE;
	return linkat(dir, subpath_name(from), kept, name, 0) < 0 ||
			       fsync(kept) < 0
		       ? -errno
		       : 0;
}

static int
move_name(struct patcher *p, const char *from, const char *path)
{
	own_fd int kept = -1;
	char name[40];
	int r;

	snprintf(name, sizeof(name), "%u.%llu", p->pass,
		 (unsigned long long)p->moves++);
	if (mkdirat(p->dir, MIRROR_MOVED, 0700) < 0 ? errno != EEXIST
						    : fsync(p->dir) < 0)
		return -errno;
	kept = subpath_open_name(p->dir, MIRROR_MOVED, O_RDONLY | O_DIRECTORY);
	r = kept < 0 ? kept : keep_moved(p, from, kept, name);
	r = r ?: remove_name(p, from) ?: clear(p, path);
	if (r == 0 &&
	    linkat(kept, name, p->workdir.fd, subpath_name(path), 0) < 0)
		r = -errno;
	return r;
}

static int
take_name(struct patcher *p, const struct copier_record *record)
{
	const char *path = bytes_string(record->path);

	switch (record->kind) {
	case COPIER_FILE:
		return fail(p, "write", path, begin_file(p, record));
	case COPIER_MKDIR:
		return fail(p, "create", path, make_dir(p, path));
	case COPIER_LINK:
		return fail(p, "create the hard link", path,
			    make_link(p, bytes_string(record->payload), path));
	case COPIER_MOVE:
		return fail(p, "rename a file to", path,
			    move_name(p, bytes_string(record->payload), path));
	case COPIER_REMOVE:
		return fail(p, "remove", path, remove_name(p, path));
	case COPIER_END:
		return fail(p, "sync", "",
			    unsynced_sync(&p->unsynced, p->workdir.root));
	}
	return err_set(p->e, -EPROTO, "the sender sent an unexpected record");
}

int
patch_apply(int dir, unsigned pass, patch_next_fn *next, void *ctx,
	    struct err *e)
{
	own_fd int data =
		subpath_open_name(dir, MIRROR_DATA, O_RDONLY | O_DIRECTORY);
	struct patcher p = { dir, pass, .workdir = { data, .fd = -1 }, .fd = -1,
			     .e = e };
	struct copier_record record = { 0 };
	int r = fail(&p, "open", "", data);

	while (r == 0 && record.kind != COPIER_END &&
	       (r = next(ctx, &record, e)) == 0) {
		if (record.kind == COPIER_DATA || record.kind == COPIER_HOLE)
			r = take_run(&p, &record);
		else
			r = end_file(&p) ?: take_name(&p, &record);
	}
	fs_closep(&p.fd);
	arena_fini(&p.arena);
	unsynced_fini(&p.unsynced);
	workdir_fini(&p.workdir);
	return r;
}
