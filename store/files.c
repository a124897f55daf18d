/* files.c - the store's directory and lock, and random bytes. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "exec/os/spawn.h"
#include "store/store_impl.h"

#define ROOM_MIN (256 << 10) /* bytes needed for the first files */
#define PID_TEXT_MAX 24
#define KILLED_WAIT_MS 60000

char *
store_path(const char *dir, const char *name)
{
	size_t size = strlen(dir) + strlen(name) + 2;
	char *path = mem_new(size);

	snprintf(path, size, "%s/%s", dir, name);
	return path;
}

/* Adds advice for errors that users can fix. */
int
store_file_error(struct err *e, const char *verb, const char *path)
{
	int r = errno;

	switch (r) {
	case EROFS:
		return err_set(e, -EROFS,
			       "%s %s: the file system is read-only; mount it "
			       "for writing or choose another --root",
			       verb, path);
	case ENOSPC:
	case EDQUOT:
		return err_set(e, -ENOSPC,
			       "%s %s: the disk is full; free some space and "
			       "start again",
			       verb, path);
	default:
		return err_set(e, -r, "%s %s: %s", verb, path, strerror(r));
	}
}

static int
make_dir(const char *path, struct err *e)
{
	struct stat st;

	if (stat(path, &st) == 0) {
		if (S_ISDIR(st.st_mode))
			return 0;
		return err_set(e, -ENOTDIR, "%s is not a directory", path);
	}
	if (mkdir(path, 0700) == 0 || errno == EEXIST)
		return 0;
	return store_file_error(e, "make the directory", path);
}

int
store_make_dirs(const char *root, const char *dir, struct err *e)
{
	int r = make_dir(root, e);

	return r < 0 ? r : make_dir(dir, e);
}

/*
 * Uses a record lock, which belongs to this process alone. A flock(2) would be
 * inherited by children. If the daemon was killed while a child was between
 * fork and exec, or checking the file, that lock would keep the next daemon
 * from starting.
 */
static int
lock_whole(int fd, int command, struct flock *ret)
{
	*ret = (struct flock){ .l_type = F_WRLCK, .l_whence = SEEK_SET };
	return fcntl(fd, command, ret);
}

static int
lock_refused(int fd, const char *dir, struct err *e)
{
	struct flock holder;
	long pid = 0;

	if (lock_whole(fd, F_GETLK, &holder) == 0 && holder.l_type != F_UNLCK)
		pid = (long)holder.l_pid;
	return err_set(e, -EBUSY,
		       "another swarm daemon (pid %ld) uses %s; stop it, or "
		       "give this one its own --root",
		       pid, dir);
}

static int
write_pid(int fd, const char *path, struct err *e)
{
	char text[PID_TEXT_MAX];
	int len = snprintf(text, sizeof(text), "%ld\n", (long)getpid());

	ssize_t n = pwrite(fd, text, (size_t)len, 0);

	/* The lock works without the PID, so a full disk does not prevent the
	 * start. */
	if (n < 0 && (errno == ENOSPC || errno == EDQUOT))
		return 0;
	if (n != len || ftruncate(fd, len) < 0)
		return store_file_error(e, "write", path);
	return 0;
}

/* A killed daemon ends only when its system calls return, which can take
 * seconds. A script that starts the next one immediately must not fail. */
static void
wait_for_killed_daemon(int fd)
{
	char text[PID_TEXT_MAX] = "";

	if (pread(fd, text, sizeof(text) - 1, 0) > 0)
		spawn_wait_if_killed((pid_t)strtol(text, NULL, 10),
				     KILLED_WAIT_MS);
}

int
store_lock(const char *dir, int *ret_fd, struct err *e)
{
	owned(mem_freep) char *path = store_path(dir, "lock");
	int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
	struct flock lock;
	int r = 0;

	if (fd < 0)
		return store_file_error(e, "open", path);
	wait_for_killed_daemon(fd);
	if (lock_whole(fd, F_SETLK, &lock) < 0)
		r = errno == EAGAIN || errno == EACCES
			    ? lock_refused(fd, dir, e)
			    : store_file_error(e, "lock", path);
	if (r == 0)
		r = write_pid(fd, path, e);
	if (r < 0) {
		close(fd);
		return r;
	}
	*ret_fd = fd;
	return 0;
}

int
store_sync_dir(const char *dir, struct err *e)
{
	int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	int r = 0;

	if (fd < 0)
		return store_file_error(e, "open", dir);
	if (fsync(fd) < 0)
		r = store_file_error(e, "sync", dir);
	close(fd);
	return r;
}

int
store_check_room(const char *dir, struct err *e)
{
	struct statvfs fs;

	if (statvfs(dir, &fs) < 0)
		return store_file_error(e, "look at", dir);
	if (fs.f_bfree * fs.f_frsize >= ROOM_MIN)
		return 0;
	errno = ENOSPC;
	return store_file_error(e, "make a store in", dir);
}

bool
store_file_exists(const char *dir, const char *name)
{
	owned(mem_freep) char *path = store_path(dir, name);
	struct stat st;

	return stat(path, &st) == 0 && st.st_size > 0;
}

int
store_remove_file(const char *dir, const char *name, struct err *e)
{
	owned(mem_freep) char *path = store_path(dir, name);

	if (unlink(path) < 0 && errno != ENOENT)
		return store_file_error(e, "remove", path);
	return 0;
}
