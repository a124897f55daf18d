/* manifest.c - see manifest.h. */
#include "exec/mount/manifest.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>

#include "core/base/hash.h"
#include "core/base/mem.h"
#include "exec/copier/mirror/mirror.h"
#include "exec/copier/piece.h"
#include "exec/mount/volumes_copies.h"
#include "exec/os/fs.h"
#include "exec/os/subvolume.h"

/* Each level takes a descriptor. Deeper directories are skipped. */
#define DEPTH_MAX 200
#define DIGEST_LEN 16
#define BLOCK_LEN 4096
#define DIGESTED_BYTES_MAX                                                     \
	(64U << 20) /* larger snapshots have their catalog                     \
		     */

struct sums {
	uint64_t names, contents;
	uint8_t *buffer; /* of PIECE_SPAN_MAX bytes; NULL: no file is read */
	struct piece_secret secret;
};

static uint64_t
hash_entry(uint64_t parent, const char *name, const struct stat *st)
{
	const bool is_file = S_ISREG(st->st_mode);
	const int64_t facts[] = { st->st_mode & S_IFMT,
				  is_file ? st->st_size : 0,
				  is_file ? st->st_mtime : 0 };

	return hash_add(hash_add(parent, name, strlen(name) + 1), facts,
			sizeof(facts));
}

/* Zeros count like holes, because a move to another disk may exchange them. */
static int
add_contents(int dir, const char *name, uint64_t hash, struct sums *sum)
{
	static const uint8_t zeros[BLOCK_LEN];
	own_fd int fd = openat(dir, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	off_t at = 0;

	while (fd >= 0 && (at = lseek(fd, at, SEEK_DATA)) >= 0) {
		ssize_t n;

		at -= at % BLOCK_LEN;
		n = pread(fd, sum->buffer, PIECE_SPAN_MAX, at);
		if (n <= 0)
			return n < 0 ? -errno : 0;
		for (size_t i = 0; i < (size_t)n;
		     i += BLOCK_LEN, at += BLOCK_LEN) {
			const size_t len = min_u64(BLOCK_LEN, (size_t)n - i);
			const uint8_t *p = sum->buffer + i;

			if (memcmp(p, zeros, len) != 0)
				sum->contents += hash_mix(
					hash_add(hash, &at, sizeof(at)) ^
					piece_hash(&sum->secret, p, len).low);
		}
	}
	return errno == ENXIO ? 0 : -errno;
}

/* A sum does not depend on the order in which a directory lists its names. */
static int
add_directory(int parent, const char *name, uint64_t hash, unsigned depth,
	      struct sums *sum)
{
	own_fd int fd = openat(parent, name,
			       O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	DIR *dir = fd < 0 ? NULL : fdopendir(fd);
	const struct dirent *d;
	struct stat st;
	int r = 0;

	if (dir == NULL)
		return -errno;
	(void)fs_take(&fd);
	while (r == 0) {
		uint64_t own;

		errno = 0;
		d = readdir(dir);
		r = -errno;
		if (d == NULL)
			break;
		if (strcmp(d->d_name, ".") == 0 || strcmp(d->d_name, "..") == 0)
			continue;
		if (fstatat(dirfd(dir), d->d_name, &st, AT_SYMLINK_NOFOLLOW) <
		    0) {
			r = -errno;
			break;
		}
		own = hash_entry(hash, d->d_name, &st);
		sum->names += own;
		if (S_ISREG(st.st_mode) && sum->buffer != NULL)
			r = add_contents(dirfd(dir), d->d_name, own, sum);
		if (S_ISDIR(st.st_mode) && depth < DEPTH_MAX)
			r = add_directory(dirfd(dir), d->d_name, own, depth + 1,
					  sum);
	}
	(void)closedir(dir);
	return r;
}

static int
digest_of(int copy, size_t len, char *ret, struct err *e)
{
	struct sums sum = { .buffer = len > DIGEST_LEN
					      ? mem_new_array(PIECE_SPAN_MAX, 1)
					      : NULL };
	int r;

	for (size_t i = 0; i < sizeof(sum.secret.bytes); i++)
		sum.secret.bytes[i] = (uint8_t)hash_mix(HASH_BEGIN + i);
	r = add_directory(copy, "_data", HASH_BEGIN, 0, &sum);
	mem_free(sum.buffer);
	snprintf(ret, 2 * DIGEST_LEN + 1, "%016llx%016llx",
		 (unsigned long long)sum.names,
		 (unsigned long long)sum.contents);
	ret[len > DIGEST_LEN ? 2 * DIGEST_LEN : DIGEST_LEN] = '\0';
	return r < 0 ? err_set(e, r,
			       "cannot read the files of the snapshot: %s",
			       strerror(-r))
		     : 0;
}

static int
set_read_only(int copy, bool is_read_only)
{
	own_fd int data = openat(
		copy, "_data", O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);

	return data < 0 ? -errno : subvolume_set_read_only(data, is_read_only);
}

int
manifest_remove(int copy, struct err *e)
{
	int r = set_read_only(copy, false);

	if (r == 0 || r == -ENOTSUP || r == -ENOENT)
		r = fs_remove_at(copy, MANIFEST_FILE, NULL);
	return r < 0 ? err_set(e, r, "cannot make the snapshot writable: %s",
			       strerror(-r))
		     : 0;
}

static bool
shares_blocks(int copy)
{
	struct statfs fs;

	return fstatfs(copy, &fs) == 0 &&
	       (fs.f_type == BTRFS_SUPER_MAGIC || fs.f_type == XFS_SUPER_MAGIC);
}

static int
open_catalog(int copy)
{
	return openat(copy, COPY_CATALOG COPY_HERE,
		      O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
}

int
manifest_write(int copy, struct err *e)
{
	own_fd int catalog = open_catalog(copy);
	const size_t len =
		shares_blocks(copy) || mirror_cataloged_bytes(copy, catalog) >
					       DIGESTED_BYTES_MAX
			? DIGEST_LEN
			: 2 * DIGEST_LEN;
	char digest[2 * DIGEST_LEN + 1];

	if (set_read_only(copy, true) == 0)
		return 0;
	return digest_of(copy, len, digest, e)
		       ?: fs_write_synced_at(copy, MANIFEST_FILE, digest, len,
					     e);
}

int
manifest_check(int copy, struct err *e)
{
	own_fd int fd = openat(copy, MANIFEST_FILE, O_RDONLY | O_CLOEXEC);
	own_fd int catalog = -1;
	char had[2 * DIGEST_LEN + 1] = "", has[sizeof(had)];
	int r;

	if (fd < 0 && errno == ENOENT)
		return 0;
	if (fd < 0 || read(fd, had, sizeof(had) - 1) < 0)
		return err_set(e, -errno,
			       "cannot read the manifest of the snapshot: %s",
			       strerror(errno));
	catalog = open_catalog(copy);
	r = digest_of(copy, strlen(had), has, e);
	if (r == 0 && strcmp(had, has) == 0 && strlen(had) == DIGEST_LEN &&
	    !shares_blocks(copy))
		return mirror_check_copy(copy, catalog, e);
	return r < 0 || strcmp(had, has) == 0
		       ? r
		       : err_set(e, -EBADMSG,
				 "files of the snapshot were lost or changed");
}
