/* allowed.c - see allowed.h. */
#include "exec/mount/allowed.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/str.h"
#include "core/model/text.h"
#include "core/protocol/volume.h"
#include "exec/mount/volumes_dir.h"
#include "exec/os/fs.h"

bool
allowed_is_limited(const struct host_policy *p)
{
	return p != NULL && p->binds.count > 0;
}

static const char *
path_of(int fd, struct arena *a)
{
	return arena_printf(a, "/proc/self/fd/%d", fd);
}

/* The owner's folders may be links themselves. */
static bool
is_inside(const struct host_policy *p, const char *real, struct arena *a)
{
	struct host_policy resolved = { 0 };
	char folder[PATH_MAX];

	*array_push(&resolved.binds, a) = ALLOW_NONE;
	for (uint32_t i = 0; i < p->binds.count; i++)
		if (p->binds.v[i][0] == '/' &&
		    realpath(p->binds.v[i], folder) != NULL)
			*array_push(&resolved.binds, a) =
				arena_strdup(a, folder);
	return policy_allows_bind(&resolved, real);
}

/* Returns a descriptor of O_PATH. */
static int
open_inside(const struct host_policy *p, const char *path, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	own_fd int fd = open(path, O_PATH | O_CLOEXEC);
	char real[PATH_MAX] = "";

	if (fd < 0 || readlink(path_of(fd, &a), real, sizeof(real) - 1) < 0)
		return err_set(e, -errno, "cannot open %s: %s", path,
			       strerror(errno));
	if (is_inside(p, real, &a))
		return fs_take(&fd);
	return err_set(e, -EPERM,
		       "the daemon's --allow-bind forbids %s%s%s on this node",
		       path, str_eq(path, real) ? "" : ", which leads to ",
		       str_eq(path, real) ? "" : real);
}

int
allowed_to_create(const struct host_policy *p, const char *path, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	char *above = arena_strdup(&a, str_or(path_clean(path, &a), "/"));
	own_fd int fd = -1;

	if (!allowed_is_limited(p))
		return 0;
	/* An allowed folder may be missing itself. */
	while (!fs_exists(above) && policy_allows_bind(p, above))
		*strrchr(above, '/') = '\0';
	if (!policy_allows_bind(p, above))
		return 0;
	fd = open_inside(p, str_or(above, "/"), e);
	return fd < 0 ? fd : 0;
}

int
allowed_pin(const struct host_policy *p, const char *source, const char *at,
	    struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	own_fd int fd = open_inside(p, source, e);
	struct stat st;

	if (fd < 0)
		return fd;
	if (fstat(fd, &st) < 0 ||
	    (S_ISDIR(st.st_mode) ? mkdir(at, 0700)
				 : mknod(at, S_IFREG | 0600, 0)) < 0 ||
	    mount(path_of(fd, &a), at, NULL, MS_BIND | MS_REC, NULL) < 0)
		return err_set(e, -errno, "cannot mount %s: %s", source,
			       strerror(errno));
	return 0;
}

/* Other types, such as proc and overlay, ignore the device and show files of
 * the host. */
static bool
is_disk_type(const char *type)
{
	static const char *const types[] = {
		"bcachefs", "btrfs", "erofs",	"exfat", "ext2", "ext3",
		"ext4",	    "f2fs",  "iso9660", "jfs",	 "ntfs", "ntfs3",
		"squashfs", "udf",   "vfat",	"xfs",
	};

	for (size_t i = 0; i < ARRAY_LEN(types); i++)
		if (str_eq(type, types[i]))
			return true;
	return false;
}

int
allowed_volume(const struct host_policy *p, struct kvs *options,
	       struct arena *a, int *ret_fd, struct err *e)
{
	const char *device = str_or(kvs_get(options, "device"), "");
	const char *type = str_or(kvs_get(options, "type"), "none");
	const char *path = str_or(path_clean(device, a), device);
	bool binds = volume_binds(options);
	bool is_disk = !binds && is_disk_type(type);
	int fd;

	if (p == NULL || (!binds && volume_kind_of(options) == VOLUME_SHARED))
		return 0;
	if ((is_disk || str_starts(path, "/dev/")) &&
	    !policy_allows_device(p, path))
		return err_set(e, -EPERM,
			       "the daemon's --allow-device forbids %s on this "
			       "node",
			       path);
	if (!allowed_is_limited(p) || (is_disk && str_starts(path, "/dev/")))
		return 0;
	if (!binds)
		return err_set(e, -EPERM,
			       "the daemon's --allow-bind forbids volumes of "
			       "type \"%s\" on this node",
			       type);
	fd = open_inside(p, device, e);
	if (fd < 0)
		return fd;
	*options = kvs_with(options, a, "device", path_of(fd, a));
	*ret_fd = fd;
	return 0;
}
