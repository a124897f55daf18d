/*
 * root.c - checks whether the state directory can hold the tasks' writable
 * layers. Overlayfs needs a file system with extended attributes, whiteouts and
 * file types in directories, which NFS and some others do not have. So mount an
 * overlay there, as for a task, and replace a directory in it.
 */
#include <dirent.h>
#include <errno.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include "exec/os/fs.h"
#include "net/doctor/doctor_impl.h"

/* Relative paths, because a comma or colon in the directory's own path would
 * end an option. */
#define LAYERS "lowerdir=l,upperdir=u,workdir=w"
#define MOUNTS_MAX 5
#define INITIAL_USER_NAMESPACE 0xEFFFFFFDU /* its inode in all kernels */

/* If overlayfs cannot create its work directory, it mounts read-only, and hides
 * the cause. Creating the directory here shows the cause. If that succeeds, a
 * full disk may have had room again, so the mount is repeated. */
static const char *
mount_layers(void)
{
	for (int tries = 1;; tries++) {
		if (mount("overlay", "m", "overlay", 0, LAYERS) < 0)
			return "mount";
		if (access("m", W_OK) == 0 || tries == MOUNTS_MAX)
			return NULL;
		if (mkdir("w/work", 0700) < 0 && errno != EEXIST)
			return "make a directory";
		if (umount2("m", 0) < 0)
			return "unmount";
	}
}

/* Returns what failed, or NULL. */
static const char *
try_layers(void)
{
	static const char *const dirs[] = { "l", "l/d", "u", "w", "m" };
	const char *failed;

	for (size_t i = 0; i < ARRAY_LEN(dirs); i++)
		if (mkdir(dirs[i], 0700) < 0)
			return "make a directory";
	failed = mount_layers();
	if (failed != NULL)
		return failed;
	if (rmdir("m/d") < 0)
		return "hide a directory of the layer below";
	if (mkdir("m/d", 0700) < 0)
		return "replace a directory of the layer below";
	return NULL;
}

/* Overlayfs keeps a whiteout in its work directory for reuse. */
static void
empty_work(void)
{
	DIR *work = opendir("w/work");
	const struct dirent *d;

	while (work != NULL && (d = readdir(work)) != NULL)
		if (d->d_name[0] == '#')
			(void)unlinkat(dirfd(work), d->d_name, 0);
	if (work != NULL)
		closedir(work);
}

/* Called with dir as the working directory. */
static void
clean_up(const char *dir)
{
	static const char *const dirs[] = { "l/d",    "l", "u/d", "u",
					    "w/work", "w", "m" };

	if (umount2("m", 0) < 0)
		(void)umount2("m", MNT_DETACH);
	empty_work();
	(void)unlink("u/d"); /* a whiteout, if replacing the directory failed */
	for (size_t i = 0; i < ARRAY_LEN(dirs); i++)
		(void)rmdir(dirs[i]);
	if (chdir("..") == 0)
		(void)rmdir(strrchr(dir, '/') + 1);
}

/* There, overlayfs cannot set its trusted attributes on any file system. */
static bool
is_in_user_namespace(void)
{
	struct stat st;

	return stat("/proc/self/ns/user", &st) == 0 &&
	       st.st_ino != INITIAL_USER_NAMESPACE;
}

static void
try_in(struct doctor_run *run, char *dir)
{
	const char *failed = "make a directory";
	bool made = mkdtemp(dir) != NULL;
	bool inside = made && chdir(dir) == 0;
	int code;

	if (inside)
		failed = try_layers();
	code = errno;
	if (failed != NULL && fs_is_full(-code))
		doctor_found(run, FINDING_NO_CHECK, "the file system",
			     "its disk is full");
	else if (failed != NULL)
		doctor_found(run,
			     is_in_user_namespace() ? FINDING_USER_NAMESPACE
						    : FINDING_NO_LAYERS,
			     run->root,
			     arena_printf(&run->arena, "cannot %s: %s", failed,
					  strerror(code)));
	if (inside)
		clean_up(dir);
	else if (made)
		(void)rmdir(dir);
}

void
doctor_check_root(struct doctor_run *run)
{
	if (run->root == NULL)
		return;
	/* From here on the thread has its own mounts and working directory. */
	if (unshare(CLONE_NEWNS) < 0 ||
	    mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0)
		doctor_found(run, FINDING_NO_CHECK, "the state directory",
			     strerror(errno));
	else
		try_in(run, arena_printf(&run->arena, "%s/examined-XXXXXX",
					 run->root));
}
