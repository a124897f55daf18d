/* unsynced.c - see unsynced.h. */
#include "exec/copier/unsynced.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "exec/os/fs.h"

static bool
add(struct unsynced *u, int fd)
{
	struct stat st;

	if (fstat(fd, &st) < 0)
		return false;
	for (size_t i = 0; i < u->count; i++)
		if (u->files[i].device == st.st_dev &&
		    u->files[i].number == st.st_ino)
			return true;
	if (u->count == UNSYNCED_MAX)
		return false;
	u->files[u->count].device = st.st_dev;
	u->files[u->count].number = st.st_ino;
	u->files[u->count].fd = fcntl(fd, F_DUPFD_CLOEXEC, 0);
	return u->files[u->count++].fd >= 0;
}

void
unsynced_add(struct unsynced *u, int fd)
{
	u->all = u->all || !add(u, fd);
}

int
unsynced_sync(struct unsynced *u, int root)
{
	/* Not every file system flushes the disk's cache in syncfs(). */
	if (u->all)
		return syncfs(root) < 0 || (fsync(root) < 0 && errno != EINVAL)
			       ? -errno
			       : 0;
	for (size_t i = 0; i < u->count; i++) /* fsync() reports errors */
		(void)sync_file_range(u->files[i].fd, 0, 0,
				      SYNC_FILE_RANGE_WRITE);
	/* Some file servers' directories need no sync, and refuse it. */
	for (size_t i = 0; i < u->count; i++)
		if (fsync(u->files[i].fd) < 0 && errno != EINVAL)
			return -errno;
	return 0;
}

void
unsynced_fini(struct unsynced *u)
{
	while (u->count > 0)
		fs_closep(&u->files[--u->count].fd);
}
