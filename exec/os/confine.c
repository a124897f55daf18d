/* confine.c - restricts child processes; see confine.h. */
#include "exec/os/confine.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/capability.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "core/base/str.h"
#include "exec/os/fs.h"

/* A mount point that exists on every host, and has no volumes below it. */
#define GATHERING "/sys"
#define NOWHERE_TRIES 10
#define CAP_BIT(cap) (UINT64_C(1) << (cap))

/* For owners and modes, whiteouts, file capabilities, and trusted.overlay.*. */
#define KEPT                                                                   \
	(CAP_BIT(CAP_CHOWN) | CAP_BIT(CAP_DAC_OVERRIDE) |                      \
	 CAP_BIT(CAP_FOWNER) | CAP_BIT(CAP_FSETID) | CAP_BIT(CAP_MKNOD) |      \
	 CAP_BIT(CAP_SETFCAP) | CAP_BIT(CAP_SYS_ADMIN))

#define READS CAP_BIT(CAP_DAC_READ_SEARCH)

#define INERT (MS_NOSUID | MS_NODEV | MS_NOEXEC)

static int
cannot(const char *what, struct err *e)
{
	int code = -errno;

	return err_set(e, code, "cannot %s a helper process: %s", what,
		       strerror(-code));
}

static int
own_mounts(struct err *e)
{
	if (unshare(CLONE_NEWNS) < 0 ||
	    mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0)
		return cannot("make a mount namespace for", e);
	return 0;
}

/* Root may write to its own files without any capability. So this mounts the
 * directory with flags, on to or else over itself, and lets dir refer to that
 * mount. With MS_REC, mounts below it stay visible, and keep their own flags.
 */
static int
protect(int dir, const char *to, unsigned long flags, struct err *e)
{
	char here[32], where[PATH_MAX];
	struct stat was, is;
	own_fd int fd = -1;
	ssize_t n;

	snprintf(here, sizeof(here), "/proc/self/fd/%d", dir);
	n = readlink(here, where, sizeof(where) - 1);
	if (n < 0 || fstat(dir, &was) < 0)
		return cannot("find the directory of", e);
	where[n] = '\0';
	to = to != NULL ? to : where;
	if (mount(where, to, NULL, MS_BIND | (flags & MS_REC), NULL) < 0 ||
	    mount(NULL, to, NULL, MS_REMOUNT | MS_BIND | (flags & ~MS_REC),
		  NULL) < 0)
		return cannot("protect the files from", e);
	fd = open(to, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0 || fstat(fd, &is) < 0 || dup3(fd, dir, O_CLOEXEC) < 0)
		return cannot("open the directory of", e);
	if (is.st_ino != was.st_ino || is.st_dev != was.st_dev)
		return err_set(e, -ESTALE, "%s was replaced meanwhile", where);
	return 0;
}

static int
drop_capabilities(uint64_t keep, struct err *e)
{
	struct __user_cap_header_struct head = {
		.version = _LINUX_CAPABILITY_VERSION_3,
	};
	struct __user_cap_data_struct data[2] = { 0 };
	uint64_t kept;

	/* Fails with EINVAL at the first capability that the kernel does not
	 * know. */
	for (unsigned long cap = 0; cap < 64; cap++)
		if (!(keep & CAP_BIT(cap)) &&
		    prctl(PR_CAPBSET_DROP, cap, 0, 0, 0) < 0)
			break;
	if (syscall(SYS_capget, &head, data) < 0)
		return cannot("read the capabilities of", e);
	kept = keep & (data[0].permitted | (uint64_t)data[1].permitted << 32);
	for (int i = 0; i < 2; i++) {
		data[i].permitted = (uint32_t)(kept >> (32 * i));
		data[i].effective = data[i].permitted;
		data[i].inheritable = 0;
	}
	if (syscall(SYS_capset, &head, data) < 0)
		return cannot("drop capabilities of", e);
	return 0;
}

/* The new root is final, because CAP_SYS_CHROOT is dropped. */
static int
lock_in(int dir, uint64_t keep, struct err *e)
{
	int r;

	if (fchdir(dir) < 0 || chroot(".") < 0 || chdir("/") < 0)
		return cannot("change the root of", e);
	r = drop_capabilities(keep, e);
	if (r == 0 && prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0)
		r = cannot("forbid new privileges to", e);
	return r;
}

/* Without flags, dir is not remounted, and may be a deleted directory. */
static int
confine(int dir, uint64_t keep, unsigned long flags, struct err *e)
{
	int r = own_mounts(e);

	if (r == 0 && flags != 0 && protect(dir, NULL, flags, e) < 0)
		return -EPERM;
	return r < 0 ? r : lock_in(dir, keep, e);
}

int
confine_to(int dir, struct err *e)
{
	int r = confine(dir, KEPT, 0, e);

	return r < 0 ? r : confine_calls(e);
}

int
confine_server(int dir, struct err *e)
{
	return confine(dir, READS, INERT | MS_RDONLY, e);
}

/* Only CAP_SYS_ADMIN sees trusted.* attributes. The filter of the calls takes
 * away its other uses. */
int
confine_volume_sender(int dir, struct err *e)
{
	int r = confine(dir, READS | CAP_BIT(CAP_SYS_ADMIN),
			INERT | MS_RDONLY | MS_REC, e);

	return r < 0 ? r : confine_calls_but_devices(e);
}

int
confine_volume_receiver(int dir, struct err *e)
{
	int r = confine(dir, KEPT, INERT | MS_REC, e);

	return r < 0 ? r : confine_calls_but_devices(e);
}

static int
gather(int dir, unsigned long flags, struct err *e)
{
	char to[32];

	snprintf(to, sizeof(to), GATHERING "/%d", dir);
	if (mkdir(to, 0700) < 0)
		return cannot("make a directory for", e);
	return protect(dir, to, INERT | MS_REC | flags, e);
}

/* The root is a small tmpfs that has nothing but these. read may be NULL. */
static int
confine_among(const int *read, const int *written, size_t count, uint64_t keep,
	      struct err *e)
{
	own_fd int root = -1;
	int r = own_mounts(e);

	if (r == 0 && mount("none", GATHERING, "tmpfs", INERT,
			    "size=4k,nr_inodes=1024") < 0)
		r = cannot("make a root directory for", e);
	for (size_t i = 0; r == 0 && i < count; i++) {
		r = gather(written[i], 0, e);
		if (r == 0 && read != NULL)
			r = gather(read[i], MS_RDONLY, e);
	}
	if (r < 0)
		return r;
	root = open(GATHERING, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	r = root < 0 ? cannot("open the directory of", e)
		     : lock_in(root, keep, e);
	return r < 0 ? r : confine_calls_but_devices(e);
}

/* A snapshot of another user's directory needs CAP_FOWNER. */
int
confine_mirror_sender(const int *data, const int *own, size_t count,
		      struct err *e)
{
	return confine_among(
		data, own, count,
		READS | CAP_BIT(CAP_SYS_ADMIN) | CAP_BIT(CAP_FOWNER), e);
}

int
confine_mirror_receiver(const int *dirs, size_t count, struct err *e)
{
	return confine_among(NULL, dirs, count, KEPT, e);
}

int
confine_close_dirs(int kept, struct err *e)
{
	DIR *all = opendir("/proc/self/fd");
	struct dirent *d;
	struct stat st;
	uint64_t fd;

	if (all == NULL)
		return cannot("list the descriptors of", e);
	while ((d = readdir(all)) != NULL)
		if (str_to_u64(d->d_name, &fd) && (int)fd != kept &&
		    (int)fd != dirfd(all) && fstat((int)fd, &st) == 0 &&
		    S_ISDIR(st.st_mode))
			(void)close((int)fd);
	closedir(all);
	return 0;
}

/* A sweep of parent may delete it before it is opened. */
int
confine_open_nowhere(int dir, const char *parent, int *ret, struct err *e)
{
	char name[40];
	int r = fs_mkdir_at(dir, parent, 0700, e);

	snprintf(name, sizeof(name), "%s/nowhere-%d", parent, (int)getpid());
	*ret = -1;
	for (int i = 0; r == 0 && *ret < 0 && i < NOWHERE_TRIES; i++) {
		r = fs_mkdir_at(dir, name, 0700, e);
		if (r == 0)
			*ret = openat(dir, name,
				      O_RDONLY | O_DIRECTORY | O_CLOEXEC);
		if (r == 0 && *ret < 0 && errno != ENOENT)
			break;
	}
	if (r < 0)
		return r;
	if (*ret < 0 ||
	    (unlinkat(dir, name, AT_REMOVEDIR) < 0 && errno != ENOENT))
		return err_set(e, -errno, "cannot use the directory %s: %s",
			       name, strerror(errno));
	return 0;
}

int
confine_source(int dir, struct err *e)
{
	int r = confine(dir, 0, 0, e);

	return r < 0 ? r : confine_calls_but_network(e);
}

int
confine_client(const char *run, struct err *e)
{
	own_fd int dir = open(run, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	own_fd int nowhere = -1;
	int r;

	if (dir < 0)
		return err_set(e, -errno, "cannot open %s: %s", run,
			       strerror(errno));
	r = confine_open_nowhere(dir, ".", &nowhere, e);
	fs_closep(&dir);
	return r < 0 ? r : confine_source(nowhere, e);
}
