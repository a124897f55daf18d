/* manifest.c - see manifest.h. */
#include "exec/mount/manifest.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/hash.h"
#include "exec/os/fs.h"

/* Each level takes a descriptor. Deeper directories are skipped. */
#define DEPTH_MAX 200
#define DIGEST_LEN 16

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

/* A sum does not depend on the order in which a directory lists its names. */
static int
add_directory(int parent, const char *name, uint64_t hash, unsigned depth,
	      uint64_t *sum)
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
		*sum += own;
		if (S_ISDIR(st.st_mode) && depth < DEPTH_MAX)
			r = add_directory(dirfd(dir), d->d_name, own, depth + 1,
					  sum);
	}
	(void)closedir(dir);
	return r;
}

static int
digest_of(int copy, char ret[DIGEST_LEN + 1], struct err *e)
{
	uint64_t sum = 0;
	const int r = add_directory(copy, "_data", HASH_BEGIN, 0, &sum);

	snprintf(ret, DIGEST_LEN + 1, "%016llx", (unsigned long long)sum);
	return r < 0 ? err_set(e, r,
			       "cannot list the files of the snapshot: %s",
			       strerror(-r))
		     : 0;
}

int
manifest_write(int copy, struct err *e)
{
	char digest[DIGEST_LEN + 1];

	(void)unlinkat(copy, MANIFEST_FILE, 0); /* of an earlier attempt */
	return digest_of(copy, digest, e)
		       ?: fs_write_synced_at(copy, MANIFEST_FILE, digest,
					     DIGEST_LEN, e);
}

int
manifest_check(int copy, struct err *e)
{
	own_fd int fd = openat(copy, MANIFEST_FILE, O_RDONLY | O_CLOEXEC);
	char had[DIGEST_LEN + 1] = "", has[DIGEST_LEN + 1];
	int r;

	if (fd < 0 && errno == ENOENT)
		return 0;
	if (fd < 0 || read(fd, had, DIGEST_LEN) < 0)
		return err_set(e, -errno,
			       "cannot read the manifest of the snapshot: %s",
			       strerror(errno));
	r = digest_of(copy, has, e);
	return r < 0 || strcmp(had, has) == 0
		       ? r
		       : err_set(e, -EBADMSG,
				 "files of the snapshot were lost or changed");
}
