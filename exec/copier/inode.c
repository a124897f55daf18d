/* inode.c - see inode.h. */
#include "exec/copier/inode.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/xattr.h>
#include <unistd.h>
#include <xxhash.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/codec/fields.h"
#include "exec/copier/copier.h"
#include "exec/copier/subpath.h"

/* clang-format off */
#define THIS struct inode_xattr
LOCAL_TYPE(inode_xattr, "Xattr",
	BYTES(name, "Name", 1, 0),
	BYTES(value, "Value", 2, 0));
#undef THIS

#define THIS struct inode
TYPE(inode, "Inode",
	U64(mode, "Mode", 1, 0),
	U64(uid, "UID", 2, 0),
	U64(gid, "GID", 3, 0),
	U64(rdev, "Rdev", 4, 0),
	I64(atime_s, "AtimeS", 5, 0),
	I64(mtime_s, "MtimeS", 6, 0),
	U64(atime_ns, "AtimeNs", 7, 0),
	U64(mtime_ns, "MtimeNs", 8, 0),
	U64(size, "Size", 9, 0),
	U64(allocated_bytes, "AllocatedBytes", 10, 0),
	U64(device, "Device", 11, 0),
	U64(number, "Number", 12, 0),
	U64(links, "Links", 13, 0),
	U64(stamp, "Stamp", 14, 0),
	U64(identity, "Identity", 18, 0),
	BOOL(settled, "Settled", 15, 0),
	BYTES(target, "Target", 16, 0),
	LIST(xattrs, "Xattrs", 17, 0, inode_xattr));
#undef THIS
/* clang-format on */

static bool
has_valid_type(const struct inode *n)
{
	if (S_ISLNK(n->mode))
		return bytes_are_string(n->target) && n->target.len > 1 &&
		       n->target.len <= PATH_MAX;
	return S_ISREG(n->mode) || S_ISDIR(n->mode) || S_ISFIFO(n->mode) ||
	       S_ISSOCK(n->mode) || S_ISCHR(n->mode) || S_ISBLK(n->mode);
}

bool
inode_is_valid(const struct inode *n)
{
	for (uint32_t i = 0; i < n->xattrs.count; i++)
		if (!bytes_are_string(n->xattrs.v[i].name))
			return false;
	return has_valid_type(n) && n->mode <= (S_IFMT | ALLPERMS) &&
	       n->uid < UINT32_MAX && n->gid < UINT32_MAX &&
	       n->atime_ns < NS_PER_S && n->mtime_ns < NS_PER_S &&
	       n->size <= INODE_SIZE_MAX &&
	       n->allocated_bytes <= INODE_SIZE_MAX && n->stamp != 0;
}

bool
inode_looks_same(const struct inode *x, const struct inode *y)
{
	return x->mode == y->mode && x->uid == y->uid && x->gid == y->gid &&
	       x->atime_s == y->atime_s && x->atime_ns == y->atime_ns &&
	       x->mtime_s == y->mtime_s && x->mtime_ns == y->mtime_ns;
}

/* ---- reading ------------------------------------------------------------- */

/* The device number is omitted, so that a file has the same stamp in each
 * snapshot. */
static uint64_t
stamp_of(const struct statx *st)
{
	const uint64_t facts[] = {
		st->stx_ino,	      st->stx_size,
		st->stx_ctime.tv_sec, st->stx_ctime.tv_nsec,
		st->stx_mtime.tv_sec, st->stx_mtime.tv_nsec,
		st->stx_btime.tv_sec, st->stx_btime.tv_nsec,
	};

	return XXH3_64bits(facts, sizeof(facts)) | 1;
}

static uint64_t
identity_of(const struct statx *st)
{
	const uint64_t facts[] = { st->stx_ino, st->stx_btime.tv_sec,
				   st->stx_btime.tv_nsec };

	return XXH3_64bits(facts, sizeof(facts)) | 1;
}

static bool
is_before(const struct statx_timestamp *t, int64_t ns)
{
	return t->tv_sec != ns / NS_PER_S ? t->tv_sec < ns / NS_PER_S
					  : t->tv_nsec < ns % NS_PER_S;
}

static int
look(int dir, const char *name, int64_t settled_ns, struct inode *ret)
{
	struct statx st;

	if (statx(dir, name,
		  AT_SYMLINK_NOFOLLOW | AT_NO_AUTOMOUNT | AT_EMPTY_PATH,
		  STATX_BASIC_STATS | STATX_BTIME, &st) < 0)
		return -errno;
	if ((st.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0 &&
	    subpath_is_name(name))
		return -EXDEV;
	*ret = (struct inode){
		.mode = st.stx_mode,
		.uid = st.stx_uid,
		.gid = st.stx_gid,
		.rdev = makedev(st.stx_rdev_major, st.stx_rdev_minor),
		.atime_s = st.stx_atime.tv_sec,
		.atime_ns = st.stx_atime.tv_nsec,
		.mtime_s = st.stx_mtime.tv_sec,
		.mtime_ns = st.stx_mtime.tv_nsec,
		.size = st.stx_size,
		.allocated_bytes = st.stx_blocks * S_BLKSIZE,
		.device = makedev(st.stx_dev_major, st.stx_dev_minor),
		.number = st.stx_ino,
		.links = st.stx_nlink,
		.stamp = stamp_of(&st),
		.identity = identity_of(&st),
		.settled = is_before(&st.stx_ctime, settled_ns),
	};
	return 0;
}

int
inode_stat(int dir, const char *name, struct inode *ret)
{
	return look(dir, name, 0, ret);
}

/* These belong to a file system or a host, not to the data. XFS shows each ACL
 * a second time, in its own format. */
static bool
is_local(const char *xattr)
{
	return str_starts(xattr, "btrfs.") ||
	       str_starts(xattr, "trusted.SGI_ACL_") ||
	       str_eq(xattr, "security.evm");
}

/* An attribute that this type cannot have belongs to a file that has just
 * replaced this one. The receiver could not set it. */
static bool
fits_type(const char *xattr, uint64_t mode)
{
	if (str_eq(xattr, "system.posix_acl_default"))
		return S_ISDIR(mode);
	if (str_starts(xattr, "user."))
		return S_ISDIR(mode) || S_ISREG(mode);
	return !S_ISLNK(mode) || !str_starts(xattr, "system.");
}

/* Returns the length of the list of names, or -errno. Most files have none, and
 * asking for the length spares the kernel a large buffer. */
static ssize_t
list_xattrs(const char *name, char **ret)
{
	ssize_t len = llistxattr(name, NULL, 0);

	if (len > 0) {
		*ret = mem_resize(NULL, XATTR_LIST_MAX);
		len = llistxattr(name, *ret, XATTR_LIST_MAX);
	}
	return len >= 0 ? len : errno == ENOTSUP ? 0 : -errno;
}

static int
read_xattrs(const char *name, struct arena *a, struct inode *n)
{
	owned(mem_freep) char *names = NULL, *value = NULL;
	ssize_t len = list_xattrs(name, &names);
	size_t total = (size_t)len, count = 0;

	if (len <= 0)
		return (int)len;
	for (const char *x = names; x < names + len; x += strlen(x) + 1)
		count++;
	n->xattrs.v = arena_array(a, count, sizeof(*n->xattrs.v));
	value = mem_resize(NULL, XATTR_SIZE_MAX);
	for (const char *x = names; x < names + len; x += strlen(x) + 1) {
		ssize_t size;

		if (is_local(x) || !fits_type(x, n->mode))
			continue;
		size = lgetxattr(name, x, value, XATTR_SIZE_MAX);
		if (size < 0 && (errno == ENODATA || errno == ENOTSUP))
			continue;
		if (size < 0)
			return -errno;
		total += (size_t)size;
		if (total > COPIER_XATTRS_MAX)
			return -E2BIG;
		n->xattrs.v[n->xattrs.count++] = (struct inode_xattr){
			bytes_of_string(arena_strdup(a, x)),
			{ arena_dup(a, value, (size_t)size), (size_t)size },
		};
	}
	return 0;
}

static int
read_target(const char *name, struct arena *a, struct inode *n)
{
	char target[PATH_MAX];
	ssize_t len = readlink(name, target, sizeof(target) - 1);

	if (len < 0) /* EINVAL: it is no link any more */
		return errno == EINVAL ? -ENOENT : -errno;
	n->target = bytes_of_string(arena_strndup(a, target, (size_t)len));
	return 0;
}

int
inode_read(const char *name, int64_t settled_ns, struct arena *a,
	   struct inode *ret)
{
	int r = look(AT_FDCWD, name, settled_ns, ret);

	if (r == 0 && S_ISLNK(ret->mode))
		r = read_target(name, a, ret);
	return r < 0 ? r : read_xattrs(name, a, ret);
}

/* ---- applying ------------------------------------------------------------ */

struct applying {
	const char *name, *path;
	const struct inode *want;
	struct inode have;
	bool changed;
	struct err *e;
};

static int
cannot(const struct applying *p, const char *verb, int code)
{
	return subpath_fail(verb, p->path, code, NULL, p->e);
}

static int
cannot_set(const struct applying *p, const char *xattr, int code)
{
	char verb[96];

	snprintf(verb, sizeof(verb), "set the extended attribute %.60s of",
		 xattr);
	return subpath_fail(
		verb, p->path, code,
		code == -ENOTSUP  ? "the file system does not support it"
		: code == -ENOSPC ? "the file system is full, or allows less "
				    "room for a file's attributes"
				  : NULL,
		p->e);
}

static bool
has_xattr(const struct inode *n, const struct inode_xattr *x)
{
	for (uint32_t i = 0; i < n->xattrs.count; i++)
		if (str_eq(bytes_string(n->xattrs.v[i].name),
			   bytes_string(x->name)))
			return model_equal(&inode_xattr_type, &n->xattrs.v[i],
					   x);
	return false;
}

/* Removes first, which makes room. Even a new file may have attributes: an ACL
 * from its directory, and a label that SELinux does not allow to be removed. */
static int
apply_xattrs(struct applying *p)
{
	owned(arena_fini) struct arena a = { 0 };
	struct inode have = { .mode = p->have.mode };
	int r = read_xattrs(p->name, &a, &have);

	if (r < 0)
		return cannot(p, "read the extended attributes of", r);
	for (uint32_t i = 0; i < have.xattrs.count; i++) {
		const char *xattr = bytes_string(have.xattrs.v[i].name);

		if (has_xattr(p->want, &have.xattrs.v[i]) ||
		    str_eq(xattr, "security.selinux"))
			continue;
		p->changed = true;
		if (lremovexattr(p->name, xattr) < 0)
			return cannot_set(p, xattr, -errno);
	}
	for (uint32_t i = 0; i < p->want->xattrs.count; i++) {
		const struct inode_xattr *x = &p->want->xattrs.v[i];

		if (has_xattr(&have, x))
			continue;
		p->changed = true;
		if (lsetxattr(p->name, bytes_string(x->name),
			      x->value.len > 0 ? x->value.p : x->name.p,
			      x->value.len, 0) < 0)
			return cannot_set(p, bytes_string(x->name), -errno);
	}
	return 0;
}

/* The order matters: a new owner clears capabilities and set-uid bits, and an
 * ACL changes the mode. */
static int
apply(struct applying *p)
{
	const struct inode *n = p->want;
	const struct timespec times[2] = { { n->atime_s, (long)n->atime_ns },
					   { n->mtime_s, (long)n->mtime_ns } };
	int r;

	p->changed = p->have.uid != n->uid || p->have.gid != n->gid;
	if (p->changed && lchown(p->name, (uid_t)n->uid, (gid_t)n->gid) < 0)
		return cannot(p, "set the owner of", -errno);
	r = apply_xattrs(p);
	if (r < 0)
		return r;
	if (!S_ISLNK(n->mode) && (p->changed || p->have.mode != n->mode) &&
	    chmod(p->name, n->mode & ALLPERMS) < 0)
		return cannot(p, "set the mode of", -errno);
	p->changed |= !inode_looks_same(&p->have, n);
	if (p->changed &&
	    utimensat(AT_FDCWD, p->name, times, AT_SYMLINK_NOFOLLOW) < 0)
		return cannot(p, "set the times of", -errno);
	return 0;
}

/* File systems round times and ignore modes without an error. The access time
 * is not checked, since any reader may change it. */
static int
verify(struct applying *p)
{
	const struct inode *have = &p->have, *want = p->want;
	int r = inode_stat(AT_FDCWD, p->name, &p->have);

	if (r < 0)
		return cannot(p, "look at", r);
	if (have->mtime_s != want->mtime_s || have->mtime_ns != want->mtime_ns)
		return subpath_fail("set the modification time of", p->path,
				    -ENOTSUP,
				    have->mtime_s != want->mtime_s
					    ? "the file system cannot store "
					      "that date"
					    : "the file system does not store "
					      "nanoseconds",
				    p->e);
	if (have->uid != want->uid || have->gid != want->gid ||
	    (have->mode != want->mode && !S_ISLNK(want->mode)))
		return subpath_fail(
			"set the owner and mode of", p->path, -ENOTSUP,
			"the file system does not store them", p->e);
	return 0;
}

int
inode_apply(const char *name, const char *path, const struct inode *want,
	    uint64_t *ret_stamp, struct err *e)
{
	struct applying p = {
		.name = name, .path = path, .want = want, .e = e
	};
	int r = inode_stat(AT_FDCWD, name, &p.have);

	/* chmod() would follow a link. */
	if (r == 0 && (p.have.mode & S_IFMT) != (want->mode & S_IFMT))
		r = -ESTALE;
	if (r < 0)
		return cannot(&p, "look at", r);
	r = apply(&p);
	if (r == 0 && p.changed)
		r = verify(&p);
	if (r < 0)
		return r;
	*ret_stamp = p.have.stamp;
	return p.changed;
}

bool
inode_has_name(const char *name, const struct inode *file)
{
	struct inode n = { 0 };

	return inode_stat(AT_FDCWD, name, &n) == 0 &&
	       n.device == file->device && n.number == file->number;
}

int
inode_create(const char *name, const struct inode *n)
{
	int r = S_ISLNK(n->mode)
			? symlinkat(bytes_string(n->target), AT_FDCWD, name)
			: mknodat(AT_FDCWD, name, n->mode & S_IFMT, n->rdev);

	return r < 0 ? -errno : 0;
}
