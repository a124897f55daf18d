/* confine.c - restricts child processes; see confine.h. */
#include "exec/os/confine.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/capability.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "exec/os/fs.h"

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

/* Root may write to its own files without any capability. So this mounts the
 * directory over itself with flags, and lets dir refer to that mount. With
 * MS_REC, mounts below it stay visible, and keep their own flags. */
static int
protect(int dir, unsigned long flags, struct err *e)
{
	char here[32], where[PATH_MAX];
	own_fd int fd = -1;
	ssize_t n;

	snprintf(here, sizeof(here), "/proc/self/fd/%d", dir);
	n = readlink(here, where, sizeof(where) - 1);
	if (n < 0)
		return cannot("find the directory of", e);
	where[n] = '\0';
	if (mount(where, where, NULL, MS_BIND | (flags & MS_REC), NULL) < 0 ||
	    mount(NULL, where, NULL, MS_REMOUNT | MS_BIND | (flags & ~MS_REC),
		  NULL) < 0)
		return cannot("protect the files from", e);
	fd = open(where, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0 || dup3(fd, dir, O_CLOEXEC) < 0)
		return cannot("open the directory of", e);
	return 0;
}

/* The mount namespace keeps the loader's mounts private. The new root is final,
 * because CAP_SYS_CHROOT is dropped next. */
static int
change_root(int dir, unsigned long flags, struct err *e)
{
	if (unshare(CLONE_NEWNS) < 0 ||
	    mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0)
		return cannot("make a mount namespace for", e);
	if (flags != 0 && protect(dir, flags, e) < 0)
		return -EPERM;
	if (fchdir(dir) < 0 || chroot(".") < 0 || chdir("/") < 0)
		return cannot("change the root of", e);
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

/* Without flags, dir is not mounted anew, and may be a deleted directory. */
static int
confine(int dir, uint64_t keep, unsigned long flags, struct err *e)
{
	int r = change_root(dir, flags, e);

	if (r == 0)
		r = drop_capabilities(keep, e);
	if (r == 0 && prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0)
		r = cannot("forbid new privileges to", e);
	return r;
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
