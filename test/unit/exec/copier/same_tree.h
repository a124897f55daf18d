/* same_tree.h - compares two trees, with none of the copier's code. */
#ifndef TEST_SAME_TREE_H
#define TEST_SAME_TREE_H

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <search.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "core/base/buf.h"
#include "core/base/str.h"
#include "test/t.h"

/* In a file with clones, XFS may report cached zeros of a hole as data. */
static bool ignores_holes;

/* For each side, the inodes with several names, and their partners. */
struct partners {
	void *of[2];
};

static inline int
by_inode(const void *x, const void *y)
{
	return memcmp(x, y, sizeof(ino_t));
}

static inline void
same_links(struct partners *p, const struct stat st[2])
{
	for (int i = 0; i < 2; i++) {
		ino_t *pair = malloc(2 * sizeof(ino_t)), **found;

		pair[0] = st[i].st_ino;
		pair[1] = st[!i].st_ino;
		found = tsearch(pair, &p->of[i], by_inode);
		EQ((*found)[1], pair[1]);
		if (*found != pair)
			free(pair);
	}
}

/* Returns the number of attributes of name in dirs[0]. dirs[1] has each. */
static inline int
xattrs_within(const int dirs[2], const char *name)
{
	static char names[XATTR_LIST_MAX], values[2][XATTR_SIZE_MAX];
	ssize_t len, lens[2];
	int count = 0;

	EQ(fchdir(dirs[0]), 0);
	len = llistxattr(name, names, sizeof(names));
	for (char *x = names; x < names + len; x += strlen(x) + 1) {
		if (str_starts(x, "trusted.SGI_") || str_starts(x, "btrfs."))
			continue;
		for (int i = 0; i < 2; i++) {
			EQ(fchdir(dirs[i]), 0);
			lens[i] = lgetxattr(name, x, values[i], XATTR_SIZE_MAX);
		}
		EQ(lens[1], lens[0]);
		OK(memcmp(values[0], values[1], (size_t)lens[0]) == 0);
		count++;
	}
	return count;
}

static inline off_t
seek_or_end(int fd, off_t at, int whence, off_t size)
{
	off_t next = lseek(fd, at, whence);

	if (ignores_holes)
		return whence == SEEK_DATA ? at : size;
	return next < 0 ? size : next;
}

/* Tells wrong bytes from zeros that only take room. */
static inline void
only_zeros(int fd, off_t from, off_t to)
{
	static const char zeros[4096];
	char block[sizeof(zeros)];

	for (size_t n; from < to; from += n) {
		n = min_u64(to - from, sizeof(block));
		EQ(pread(fd, block, n, from), n);
		OK(memcmp(block, zeros, n) == 0);
	}
}

/* The same holes, and the same data between them. */
static inline void
same_content(const int dirs[2], const char *name, off_t size)
{
	static char parts[2][65536];
	int fds[2] = { openat(dirs[0], name, O_RDONLY | O_CLOEXEC),
		       openat(dirs[1], name, O_RDONLY | O_CLOEXEC) };

	for (off_t at = 0, end; at < size; at = end) {
		off_t data = seek_or_end(fds[0], at, SEEK_DATA, size);

		only_zeros(fds[1], seek_or_end(fds[1], at, SEEK_DATA, size),
			   data);
		EQ(seek_or_end(fds[1], at, SEEK_DATA, size), data);
		end = seek_or_end(fds[0], data, SEEK_HOLE, size);
		EQ(seek_or_end(fds[1], data, SEEK_HOLE, size), end);
		for (size_t n; data < end; data += n) {
			n = min_u64(end - data, sizeof(parts[0]));
			EQ(pread(fds[0], parts[0], n, data), n);
			EQ(pread(fds[1], parts[1], n, data), n);
			OK(memcmp(parts[0], parts[1], n) == 0);
		}
	}
	close(fds[0]);
	close(fds[1]);
}

static inline void
same_target(const int dirs[2], const char *name)
{
	static char targets[2][PATH_MAX];

	memset(targets, 0, sizeof(targets));
	for (int i = 0; i < 2; i++)
		OK(readlinkat(dirs[i], name, targets[i], PATH_MAX - 1) > 0);
	EQ_STR(targets[1], targets[0]);
}

static inline void same_file(const int dirs[2], const char *name,
			     struct partners *p);

/* Appends the names in dir to out, each with its NUL. Returns their number. */
static inline int
names_in(int dir, struct buf *out)
{
	DIR *d = fdopendir(openat(dir, ".", O_RDONLY | O_CLOEXEC));
	int count = 0;

	for (struct dirent *n; (n = readdir(d)) != NULL;)
		if (!str_eq(n->d_name, ".") && !str_eq(n->d_name, "..")) {
			buf_put(out, n->d_name, strlen(n->d_name) + 1);
			count++;
		}
	closedir(d);
	return count;
}

static inline void
same_dir(const int parents[2], const char *name, struct partners *p)
{
	owned(buf_fini) struct buf names = { 0 }, others = { 0 };
	int dirs[2] = { openat(parents[0], name, O_RDONLY | O_CLOEXEC),
			openat(parents[1], name, O_RDONLY | O_CLOEXEC) };

	EQ(names_in(dirs[1], &others), names_in(dirs[0], &names));
	for (size_t at = 0; at < names.len; at += strlen(names.p + at) + 1)
		same_file(dirs, names.p + at, p);
	close(dirs[0]);
	close(dirs[1]);
}

static inline void
same_file(const int dirs[2], const char *name, struct partners *p)
{
	struct stat st[2];

	T_ROW(name);
	for (int i = 0; i < 2; i++)
		EQ(fstatat(dirs[i], name, &st[i], AT_SYMLINK_NOFOLLOW), 0);
	EQ(st[1].st_mode, st[0].st_mode);
	EQ(st[1].st_uid, st[0].st_uid);
	EQ(st[1].st_gid, st[0].st_gid);
	EQ(st[1].st_rdev, st[0].st_rdev);
	EQ(st[1].st_mtim.tv_sec, st[0].st_mtim.tv_sec);
	EQ(st[1].st_mtim.tv_nsec, st[0].st_mtim.tv_nsec);
	EQ(st[1].st_atim.tv_sec, st[0].st_atim.tv_sec);
	EQ(st[1].st_atim.tv_nsec, st[0].st_atim.tv_nsec);
	EQ(xattrs_within((int[]){ dirs[1], dirs[0] }, name),
	   xattrs_within(dirs, name));
	if (S_ISDIR(st[0].st_mode)) {
		same_dir(dirs, name, p);
		return;
	}
	EQ(st[1].st_size, st[0].st_size);
	if (st[0].st_nlink > 1 || st[1].st_nlink > 1)
		same_links(p, st);
	if (S_ISREG(st[0].st_mode))
		same_content(dirs, name, st[0].st_size);
	if (S_ISLNK(st[0].st_mode))
		same_target(dirs, name);
}

/* Both must be mounted with noatime. */
static inline void
same_tree(const char *source, const char *copy)
{
	int here = open(".", O_RDONLY | O_CLOEXEC);
	int dirs[2] = { open(source, O_RDONLY | O_CLOEXEC),
			open(copy, O_RDONLY | O_CLOEXEC) };
	struct partners p = { 0 };

	same_file(dirs, ".", &p);
	T_ROW("");
	EQ(fchdir(here), 0);
	for (int i = 0; i < 2; i++) {
		tdestroy(p.of[i], free);
		close(dirs[i]);
	}
	close(here);
}

#endif
