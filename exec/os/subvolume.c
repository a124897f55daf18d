/* subvolume.c - see subvolume.h. */
#include "exec/os/subvolume.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/btrfs.h>
#include <linux/magic.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>

#include "exec/os/fs.h"
#include "exec/os/mounts.h"

#define TOP_INODE 256 /* in each subvolume */

static int
ask(int fd, unsigned long request, void *args)
{
	return ioctl(fd, request, args) < 0 ? -errno : 0;
}

bool
subvolume_is_possible(int fd)
{
	struct statfs fs;

	return fstatfs(fd, &fs) == 0 && fs.f_type == BTRFS_SUPER_MAGIC;
}

bool
subvolume_is(int fd)
{
	struct stat st;

	return fstat(fd, &st) == 0 && st.st_ino == TOP_INODE &&
	       subvolume_is_possible(fd);
}

static int64_t
ns_of(struct btrfs_ioctl_timespec t)
{
	return (int64_t)t.sec * NS_PER_S + t.nsec;
}

int
subvolume_read(int fd, struct subvolume *ret)
{
	struct btrfs_ioctl_get_subvol_info_args info = { 0 };
	const int r = subvolume_is(fd)
			      ? ask(fd, BTRFS_IOC_GET_SUBVOL_INFO, &info)
			      : -ENOTSUP;

	*ret = (struct subvolume){ info.treeid, .created_ns = ns_of(info.otime),
				   .changed_ns = ns_of(info.ctime) };
	memcpy(ret->uuid, info.uuid, sizeof(ret->uuid));
	memcpy(ret->origin, info.parent_uuid, sizeof(ret->origin));
	return r;
}

/* ---- making and removing ------------------------------------------------- */

/* Returns a descriptor of the directory that holds path; ret gets the name. */
static int
open_parent(int dir, const char *path, struct btrfs_ioctl_vol_args *ret)
{
	const char *slash = strrchr(path, '/');
	const char *name = slash != NULL ? slash + 1 : path;
	char parent[PATH_MAX];
	int fd;

	snprintf(ret->name, sizeof(ret->name), "%s", name);
	snprintf(parent, sizeof(parent), "%.*s.", (int)(name - path), path);
	fd = openat(dir, parent, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	return fd < 0 ? -errno : fd;
}

int
subvolume_mkdir(int dir, const char *path, mode_t mode)
{
	struct btrfs_ioctl_vol_args args = { 0 };
	own_fd int parent = open_parent(dir, path, &args);

	if (parent < 0)
		return parent;
	if (subvolume_is_possible(parent) &&
	    ask(parent, BTRFS_IOC_SUBVOL_CREATE, &args) == 0)
		return fchmodat(parent, args.name, mode, 0) < 0 ? -errno : 0;
	return mkdirat(parent, args.name, mode) < 0 ? -errno : 0;
}

int
subvolume_remove(int dir, const char *path)
{
	struct btrfs_ioctl_vol_args args = { 0 };
	own_fd int parent = -1;
	struct stat st;

	if (fstatat(dir, path, &st, AT_SYMLINK_NOFOLLOW) < 0 ||
	    st.st_ino != TOP_INODE)
		return -ENOTSUP;
	parent = open_parent(dir, path, &args);
	if (parent < 0 || !subvolume_is_possible(parent))
		return -ENOTSUP;
	return ask(parent, BTRFS_IOC_SNAP_DESTROY, &args);
}

/* ---- snapshots ----------------------------------------------------------- */

static bool
has_inner_subvolume(int fd)
{
	struct btrfs_ioctl_get_subvol_rootref_args inner = { 0 };

	return ask(fd, BTRFS_IOC_GET_SUBVOL_ROOTREF, &inner) < 0 ||
	       inner.num_items > 0;
}

static bool
is_on_one_mount(int x, int y)
{
	struct statx first, second;

	return statx(x, "", AT_EMPTY_PATH, STATX_MNT_ID, &first) == 0 &&
	       statx(y, "", AT_EMPTY_PATH, STATX_MNT_ID, &second) == 0 &&
	       (first.stx_mask & STATX_MNT_ID) != 0 &&
	       first.stx_mnt_id == second.stx_mnt_id;
}

bool
subvolume_can_snapshot(int from, int to)
{
	owned(arena_fini) struct arena a = { 0 };

	return subvolume_is(from) && is_on_one_mount(from, to) &&
	       !has_inner_subvolume(from) &&
	       mounts_below(arena_printf(&a, "/proc/self/fd/%d", from), &a) ==
		       NULL;
}

int
subvolume_snapshot(int from, int dir, const char *name, bool is_read_only)
{
	struct btrfs_ioctl_vol_args_v2 args = {
		.fd = from,
		.flags = is_read_only ? BTRFS_SUBVOL_RDONLY : 0,
	};

	snprintf(args.name, sizeof(args.name), "%s", name);
	return ask(dir, BTRFS_IOC_SNAP_CREATE_V2, &args);
}

int
subvolume_set_read_only(int fd, bool is_read_only)
{
	uint64_t flags = is_read_only ? BTRFS_SUBVOL_RDONLY : 0;

	return subvolume_is(fd) ? ask(fd, BTRFS_IOC_SUBVOL_SETFLAGS, &flags)
				: -ENOTSUP;
}

int
subvolume_send(uint64_t earlier_id, int later, int out)
{
	struct btrfs_ioctl_send_args args = {
		.send_fd = out,
		.parent_root = earlier_id,
		.flags = BTRFS_SEND_FLAG_NO_FILE_DATA |
			 BTRFS_SEND_FLAG_OMIT_STREAM_HEADER,
	};

	return ask(later, BTRFS_IOC_SEND, &args);
}
