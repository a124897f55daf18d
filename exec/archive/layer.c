/*
 * layer.c - unpacks a layer; see layer.h. Any path in a tar may be malicious.
 * So paths from the archive are resolved by tree.h only, and the last component
 * is created with O_EXCL or with *at() calls that do not follow links.
 */
#include "exec/archive/layer.h"

#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "exec/archive/tar_split_writer.h"
#include "exec/archive/tar.h"
#include "exec/archive/tree.h"
#include "exec/archive/decompress.h"
#include "exec/archive/writeback.h"
#include "exec/os/fs.h"

#define WHITEOUT ".wh."
#define WHITEOUT_OPAQUE ".wh..wh..opq"
#define WHITEOUT_META ".wh..wh."
#define OPAQUE_XATTR "trusted.overlay.opaque"
#define ACCESS_ACL "system.posix_acl_access"
#define DEFAULT_ACL "system.posix_acl_default"
#define LAYER_DIR_MTIMES_MAX (UINT64_C(64) << 20) /* bytes of the paths */
#define LAYER_XATTR_MAX 65536
/* Device nodes; a typical /dev has a few hundred. */
#define LAYER_DEVICES_MAX 4096
/* Bytes of a file. Smaller ones are faster to write together. */
#define EARLY_MIN 32768
/* A large file goes to the disk in such steps, while it is still arriving. */
#define EARLY_STEP (2 << 20)
#define REAL_NAME_MAX (PATH_MAX + NAME_MAX + 2)

/* Modification times of directories are set last, because adding files changes
 * them. So are modes that may forbid adding files. */
struct dir_time {
	char *path;
	mode_t mode;
	struct timespec mtime;
};

struct layer {
	int root;
	struct tar *tar;
	const struct layer_files *files; /* NULL: an image's layer */
	struct layer_budget *budget;	 /* NULL: no limit */
	uint64_t bytes;
	int dir; /* parent of the last entry, kept open */
	char dir_path[PATH_MAX];
	char dir_real[PATH_MAX]; /* the same without links */
	struct tar_split_writer *record;
	struct writeback *writeback; /* may be NULL */
	struct dir_time *times;
	size_t time_count, time_cap;
	uint64_t time_bytes;
	char **devices; /* paths of the skipped device nodes */
	size_t device_count, device_cap;
	bool has_default_acl; /* new files may inherit an ACL */
};

static int
refuse(const struct tar_entry *en, const char *why, struct err *e)
{
	return err_set(e, -EPERM, "\"%.100s\" is refused: %s", en->name, why);
}

static int
cannot(const struct tar_entry *en, const char *what, struct err *e)
{
	int code = -errno;

	return err_set(e, code, "cannot %s \"%.100s\": %s", what, en->name,
		       strerror(-code));
}

/* Absolute names are relative to the layer's root, as in Docker. */
static int
clean_name(const struct layer *l, const char *name, char ret[PATH_MAX],
	   struct err *e)
{
	const struct layer_files *to = l->files;
	char part[PATH_MAX], whole[3 * PATH_MAX];
	int r;

	if (to == NULL)
		return tree_clean(name + strspn(name, "/"), ret, e);
	if (to->top != NULL)
		name += strcspn(name, "/");
	r = tree_clean(name + strspn(name, "/"), part, e);
	if (r < 0)
		return r;
	(void)snprintf(whole, sizeof(whole), "%s/%s/%s", to->dir,
		       str_or(to->top, ""), part);
	return tree_clean(whole + strspn(whole, "/"), ret, e);
}

/* A path rarely contains a link, or a directory that has no entry. */
static int
open_dir(struct layer *l, const char *path, int *ret_fd, struct err *e)
{
	own_fd int fd = -1;
	int r;

	if (tree_find_real_dir(l->root, path, ret_fd) == 0) {
		snprintf(l->dir_real, sizeof(l->dir_real), "%s", path);
		return 0;
	}
	r = tree_open_dir(l->root, path, &fd, e);
	if (r < 0)
		return r;
	r = tree_real_path(l->root, path, l->dir_real);
	if (r < 0)
		return err_set(e, r, "cannot resolve \"%.100s\": %s", path,
			       strerror(-r));
	*ret_fd = fs_take(&fd);
	return 0;
}

/*
 * Opens the parent of path as l->dir and keeps it for the next entry, which
 * usually has the same parent. It cannot become stale, because only entries of
 * l->dir are ever removed.
 */
static int
parent(struct layer *l, const char *path, const char **ret_name, struct err *e)
{
	const char *slash = strrchr(path, '/');
	size_t len = slash != NULL ? (size_t)(slash - path) : 0;
	char dir[PATH_MAX];
	int r, fd = -1;

	*ret_name = slash != NULL ? slash + 1 : path;
	memcpy(dir, path, len);
	dir[len] = '\0';
	if (l->dir >= 0 && strcmp(dir, l->dir_path) == 0)
		return 0;
	r = open_dir(l, dir, &fd, e);
	if (r < 0)
		return r;
	fs_closep(&l->dir);
	l->dir = fd;
	memcpy(l->dir_path, dir, len + 1);
	return 0;
}

/* The resulting owner and mode of an entry. */
struct owner {
	uid_t uid; /* -1: unchanged; as for chown(2) */
	gid_t gid;
	mode_t mode;
};

static struct owner
owner_of(const struct layer *l, const struct tar_entry *en)
{
	struct owner o = { en->uid, en->gid, en->mode & 07777 };

	if (l->files == NULL || l->files->owners == LAYER_OWNERS_KEPT)
		return o;
	if (l->files->owners == LAYER_OWNERS_GIVEN)
		return (struct owner){ l->files->uid, l->files->gid, o.mode };
	return (struct owner){ (uid_t)-1, (gid_t)-1, o.mode & 01777 };
}

static int
keep_dir_time(struct layer *l, const char *path, const struct tar_entry *en,
	      struct err *e)
{
	l->time_bytes += strlen(path) + sizeof(*l->times);
	if (l->time_bytes > LAYER_DIR_MTIMES_MAX)
		return err_set(e, -EFBIG, "the layer has too many directories");
	l->times = mem_grow(l->times, l->time_count, &l->time_cap,
			    sizeof(*l->times));
	l->times[l->time_count++] = (struct dir_time){
		.path = mem_strdup(path),
		.mode = owner_of(l, en).mode,
		.mtime = en->mtime,
	};
	return 0;
}

static bool
xattr_wanted(const char *name)
{
	if (strcmp(name, "security.capability") == 0)
		return true;
	/* user.overlay.* would control an overlayfs in a user namespace. */
	return str_starts(name, "user.") && !str_starts(name, "user.overlay.");
}

static bool
is_volume(const struct layer *l)
{
	return l->files != NULL && l->files->is_volume;
}

/* A file has the ACLs of its entry, and none from its directory. */
static int
set_data_xattrs(struct layer *l, int fd, const struct tar_entry *en,
		struct err *e)
{
	const char *name;
	const void *p;
	size_t len;

	if (l->has_default_acl) { /* these fail if there is none */
		(void)fremovexattr(fd, ACCESS_ACL);
		(void)fremovexattr(fd, DEFAULT_ACL);
	}
	while (tar_xattr(l->tar, &name, &p, &len)) {
		if (tar_xattr_is_data(name) &&
		    fsetxattr(fd, name, p, len, 0) < 0)
			return cannot(en, "set an extended attribute of", e);
		l->has_default_acl |= str_eq(name, DEFAULT_ACL);
	}
	return 0;
}

static int
set_xattrs(struct layer *l, int fd, const struct tar_entry *en, struct err *e)
{
	const char *name;
	const void *p;
	size_t len;

	if (is_volume(l))
		return set_data_xattrs(l, fd, en, e);
	while (tar_xattr(l->tar, &name, &p, &len)) {
		if (!xattr_wanted(name))
			continue;
		if (len > LAYER_XATTR_MAX)
			return refuse(en, "an extended attribute is too long",
				      e);
		/* If the file system does not support user.* attributes, skip
		 * them, as Docker does. */
		if (fsetxattr(fd, name, p, len, 0) < 0 && errno != ENOTSUP &&
		    !(errno == EPERM && l->files != NULL))
			return cannot(en, "set an extended attribute of", e);
	}
	return 0;
}

/* The order matters: chown clears setuid, and both calls clear
 * security.capability. */
static int
set_meta(struct layer *l, int fd, const struct tar_entry *en, struct err *e)
{
	struct timespec times[2] = { en->mtime, en->mtime };
	struct owner o = owner_of(l, en);
	int r;

	if (fchown(fd, o.uid, o.gid) < 0)
		return cannot(en, "set the owner of", e);
	if (fchmod(fd, o.mode) < 0)
		return cannot(en, "set the mode of", e);
	r = set_xattrs(l, fd, en, e);
	if (r < 0)
		return r;
	if (futimens(fd, times) < 0)
		return cannot(en, "set the times of", e);
	return 0;
}

static int
set_meta_at(const struct layer *l, const char *name, const struct tar_entry *en,
	    struct err *e)
{
	struct timespec times[2] = { en->mtime, en->mtime };
	struct owner o = owner_of(l, en);

	if (fchownat(l->dir, name, o.uid, o.gid, AT_SYMLINK_NOFOLLOW) < 0)
		return cannot(en, "set the owner of", e);
	if (!S_ISLNK(en->mode) && fchmodat(l->dir, name, o.mode, 0) < 0)
		return cannot(en, "set the mode of", e);
	if (utimensat(l->dir, name, times, AT_SYMLINK_NOFOLLOW) < 0)
		return cannot(en, "set the times of", e);
	return 0;
}

static int
write_all(int fd, const void *p, size_t len, uint64_t offset)
{
	while (len > 0) {
		ssize_t n = pwrite(fd, p, len, (off_t)offset);

		if (n < 0 && errno == EINTR)
			continue;
		if (n <= 0)
			return -1;
		p = (const char *)p + n;
		len -= (size_t)n;
		offset += (uint64_t)n;
	}
	return 0;
}

/* Writes the path of name in l->dir, without links. */
static void
real_name(const struct layer *l, const char *name, char ret[REAL_NAME_MAX])
{
	snprintf(ret, REAL_NAME_MAX, "%s%s%s", l->dir_real,
		 l->dir_real[0] != '\0' ? "/" : "", name);
}

static void
record_content(struct layer *l, const char *path, const void *p, size_t len,
	       uint64_t offset)
{
	struct tar_split_content c = {
		.p = p,
		.len = len,
		.position = tar_position(l->tar),
		.path = path,
		.offset = offset,
	};

	tar_split_writer_content(l->record, &c);
}

static int
copy_content(struct layer *l, int fd, const char *path,
	     const struct tar_entry *en, struct err *e)
{
	uint64_t offset, end = 0;
	const void *p;
	size_t len;
	int r;

	while ((r = tar_piece(l->tar, &p, &len, &offset, e)) == 1) {
		if (offset > en->size || len > en->size - offset)
			return refuse(en, "it is longer than its header says",
				      e);
		if (write_all(fd, p, len, offset) < 0)
			return cannot(en, "write", e);
		if (l->record != NULL)
			record_content(l, path, p, len, offset);
		if (offset % EARLY_STEP + len >= EARLY_STEP)
			writeback_part(l->writeback, fd);
		if (len > 0)
			end = offset + len;
	}
	if (r < 0)
		return r;
	/* The file may end with a hole. */
	if (end < en->size && ftruncate(fd, (off_t)en->size) < 0)
		return cannot(en, "write", e);
	return 0;
}

static int
make_file(struct layer *l, const char *name, const struct tar_entry *en,
	  struct err *e)
{
	own_fd int fd = openat(
		l->dir, name,
		O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600);
	char path[REAL_NAME_MAX];
	int r;

	if (fd < 0)
		return cannot(en, "create", e);
	real_name(l, name, path);
	r = copy_content(l, fd, path, en, e);
	if (r == 0)
		r = set_meta(l, fd, en, e);
	if (r == 0 && en->size >= EARLY_MIN)
		writeback_put(l->writeback, fs_take(&fd));
	return r;
}

static int
make_symlink(struct layer *l, const char *name, const struct tar_entry *en,
	     struct err *e)
{
	if (en->link == NULL || symlinkat(en->link, l->dir, name) < 0)
		return cannot(en, "create the link", e);
	l->bytes += strlen(en->link); /* a link's size is its length */
	return set_meta_at(l, name, en, e);
}

static int
make_fifo(struct layer *l, const char *name, const struct tar_entry *en,
	  struct err *e)
{
	own_fd int fd = -1;

	if (mknodat(l->dir, name, S_IFIFO | 0600, 0) < 0)
		return cannot(en, "create", e);
	if (!l->has_default_acl)
		return set_meta_at(l, name, en, e);
	fd = openat(l->dir, name,
		    O_RDONLY | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC);
	return fd < 0 ? cannot(en, "open", e) : set_meta(l, fd, en, e);
}

/*
 * Skips device nodes, which images of whole distributions have in /dev. A
 * container gets its own /dev, and an image must not give access to the host's
 * devices.
 */
static int
leave_out(struct layer *l, const char *path, const struct tar_entry *en,
	  struct err *e)
{
	if (l->device_count == LAYER_DEVICES_MAX)
		return refuse(en, "the layer has more than 4096 device nodes",
			      e);
	l->devices = mem_grow(l->devices, l->device_count, &l->device_cap,
			      sizeof(*l->devices));
	l->devices[l->device_count++] = mem_strdup(path);
	return 0;
}

static bool
is_device_link(const struct layer *l, const struct tar_entry *en)
{
	char path[PATH_MAX];
	struct err ignored;

	if (l->device_count == 0 || clean_name(l, en->link, path, &ignored) < 0)
		return false;
	for (size_t i = 0; i < l->device_count; i++)
		if (strcmp(l->devices[i], path) == 0)
			return true;
	return false;
}

/* Links to a file of this layer, whose metadata stays unchanged. */
static int
make_hard_link(struct layer *l, const char *name, const struct tar_entry *en,
	       struct err *e)
{
	char path[PATH_MAX], *slash;
	own_fd int dir = -1;
	const char *target = path;
	struct stat st;
	int r = clean_name(l, en->link, path, e);

	if (r < 0 || path[0] == '\0')
		return refuse(en, "it is a hard link to outside of the layer",
			      e);
	slash = strrchr(path, '/');
	if (slash != NULL) {
		*slash = '\0';
		target = slash + 1;
	}
	r = tree_find_dir(l->root, slash ? path : "", &dir);
	if (r < 0 || fstatat(dir, target, &st, AT_SYMLINK_NOFOLLOW) < 0)
		return refuse(en, "it is a hard link to nothing", e);
	if (!S_ISREG(st.st_mode) && !S_ISLNK(st.st_mode))
		return refuse(en,
			      "it is a hard link to something that is "
			      "not a file",
			      e);
	if (linkat(dir, target, l->dir, name, 0) < 0)
		return cannot(en, "create the hard link", e);
	return 0;
}

static int
set_opaque(int fd, const struct tar_entry *en, struct err *e)
{
	if (fsetxattr(fd, OPAQUE_XATTR, "y", 1, 0) < 0)
		return cannot(en, "mark as opaque", e);
	return 0;
}

/* The directory may exist, from an entry below it or an earlier one. */
static int
make_dir(struct layer *l, const char *name, const struct tar_entry *en,
	 bool opaque, struct err *e)
{
	own_fd int fd = -1;
	int r;

	if (mkdirat(l->dir, name, 0700) < 0 && errno != EEXIST)
		return cannot(en, "create", e);
	fd = openat(l->dir, name,
		    O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	if (fd < 0)
		return cannot(en, "open", e);
	if (opaque && set_opaque(fd, en, e) < 0)
		return -EPERM;
	r = set_meta(l, fd, en, e);
	/* See struct dir_time. Others may be using it. */
	if (r == 0 && l->files != NULL)
		(void)fchmod(fd, owner_of(l, en).mode | S_IRWXU);
	return r;
}

static bool
is_whiteout(const struct stat *st)
{
	return S_ISCHR(st->st_mode) && st->st_rdev == makedev(0, 0);
}

/*
 * ".wh.NAME" hides NAME of lower layers. If this layer itself has NAME, it is
 * kept; a directory becomes opaque.
 */
static int
put_whiteout(struct layer *l, const char *hidden, const struct tar_entry *en,
	     struct err *e)
{
	struct stat st;
	own_fd int fd = -1;

	if (*hidden == '\0' || strcmp(hidden, ".") == 0 ||
	    strcmp(hidden, "..") == 0)
		return refuse(en, "it is a whiteout without a valid name", e);
	if (fstatat(l->dir, hidden, &st, AT_SYMLINK_NOFOLLOW) < 0) {
		if (mknodat(l->dir, hidden, S_IFCHR, makedev(0, 0)) < 0)
			return cannot(en, "create the whiteout", e);
		return 0;
	}
	if (!S_ISDIR(st.st_mode))
		return 0;
	fd = openat(l->dir, hidden,
		    O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	return fd < 0 ? cannot(en, "open", e) : set_opaque(fd, en, e);
}

/* Says why, as Docker does. */
static int
check_type(const struct layer *l, const char *path, bool was_dir, bool is_dir,
	   struct err *e)
{
	if (l->files == NULL || !l->files->keep_types || was_dir == is_dir)
		return 0;
	return err_set(e, -EEXIST,
		       "cannot overwrite %sdirectory \"/%.200s\" with "
		       "%sdirectory \"/%.100s\"",
		       was_dir ? "" : "non-", path, is_dir ? "" : "non-",
		       l->files->dir);
}

/* Removes an existing file with the name of a new entry. The record may refer
 * to its contents. */
static int
make_way(struct layer *l, const char *name, const struct tar_entry *en,
	 bool *ret_opaque, struct err *e)
{
	bool dir = !en->hard && S_ISDIR(en->mode);
	char path[REAL_NAME_MAX];
	struct stat st;

	*ret_opaque = false;
	if (fstatat(l->dir, name, &st, AT_SYMLINK_NOFOLLOW) < 0)
		return errno == ENOENT ? 0 : cannot(en, "look at", e);
	if (dir && S_ISDIR(st.st_mode))
		return 0;
	real_name(l, name, path);
	if (check_type(l, path, S_ISDIR(st.st_mode), dir, e) < 0)
		return -EEXIST;
	*ret_opaque = dir && is_whiteout(&st);
	if (l->record != NULL && (S_ISDIR(st.st_mode) || S_ISREG(st.st_mode))) {
		return tar_split_writer_replace(l->record, l->dir, name, path,
						e);
	}
	if (fs_remove_at(l->dir, name, NULL) < 0)
		return cannot(en, "replace", e);
	return 0;
}

static int
put_node(struct layer *l, const char *path, const char *name,
	 const struct tar_entry *en, struct err *e)
{
	bool opaque;
	int r = make_way(l, name, en, &opaque, e);

	if (r < 0)
		return r;
	if (en->hard)
		return is_device_link(l, en) ? leave_out(l, path, en, e)
					     : make_hard_link(l, name, en, e);
	switch (en->mode & S_IFMT) {
	case S_IFREG:
		return make_file(l, name, en, e);
	case S_IFLNK:
		return make_symlink(l, name, en, e);
	case S_IFIFO:
		return make_fifo(l, name, en, e);
	case S_IFDIR:
		r = keep_dir_time(l, path, en, e);
		return r < 0 ? r : make_dir(l, name, en, opaque, e);
	case S_IFCHR:
	case S_IFBLK:
		return leave_out(l, path, en, e);
	default: /* untrusted input, not one of our enums */
		return refuse(en, "its file type is not allowed in images", e);
	}
}

/* Returns false, and takes nothing, if less than n is left. */
static bool
take_of(_Atomic uint64_t *left, uint64_t n)
{
	uint64_t now = *left;

	while (now >= n)
		if (atomic_compare_exchange_weak(left, &now, now - n))
			return true;
	return false;
}

static int
spend(struct layer *l, const struct tar_entry *en, struct err *e)
{
	if (l->budget == NULL) {
		l->bytes += en->size;
		return 0;
	}
	if (!take_of(&l->budget->entries, 1))
		return err_set(e, -EFBIG, "there are too many files in it");
	if (!take_of(&l->budget->bytes, en->size))
		return err_set(
			e, -EFBIG,
			"it unpacks to more data than allowed, at \"%.100s\"",
			en->name);
	l->bytes += en->size;
	return 0;
}

static int
put_entry(struct layer *l, const struct tar_entry *en, struct err *e)
{
	char path[PATH_MAX];
	const char *name;
	int r = spend(l, en, e);

	if (r < 0)
		return r;
	if (clean_name(l, en->name, path, e) < 0)
		return err_wrap(e, -EPERM, "an entry is refused");
	/* The directory itself stays as it is. */
	if (l->files != NULL && strcmp(path, l->files->dir) == 0 &&
	    S_ISDIR(en->mode))
		return 0;
	if (path[0] == '\0') /* "./" or "/", the root directory */
		return S_ISDIR(en->mode) && !en->hard
			       ? set_meta(l, l->root, en, e)
			       : refuse(en, "it is not a directory", e);
	r = parent(l, path, &name, e);
	if (r < 0)
		return err_wrap(e, -EPERM, "\"%.100s\" is refused", en->name);
	if (l->files != NULL)
		return put_node(l, path, name, en, e);
	if (strcmp(name, WHITEOUT_OPAQUE) == 0)
		return set_opaque(l->dir, en, e);
	if (str_starts(name, WHITEOUT_META)) /* aufs's own metadata */
		return 0;
	if (str_starts(name, WHITEOUT))
		return put_whiteout(l, name + strlen(WHITEOUT), en, e);
	return put_node(l, path, name, en, e);
}

static void
set_dir_times(struct layer *l)
{
	/* A directory comes before those in it. */
	for (size_t i = l->time_count; i-- > 0;) {
		struct timespec times[2] = { l->times[i].mtime,
					     l->times[i].mtime };
		own_fd int fd = -1;

		/* A later entry may have replaced the directory. */
		if (tree_find_dir(l->root, l->times[i].path, &fd) == 0)
			/* A time was set before, so ignore errors. */
			(void)futimens(fd, times);
		if (fd >= 0 && l->files != NULL)
			(void)fchmod(fd, l->times[i].mode);
	}
}

static int
unpack(struct layer *l, struct err *e)
{
	struct tar_entry en;
	int r;

	while ((r = tar_next(l->tar, &en, e)) == 1) {
		r = put_entry(l, &en, e);
		if (r < 0)
			return r;
	}
	if (r < 0)
		return r;
	if (is_volume(l) && !tar_has_end(l->tar))
		return err_set(e, -EPROTO,
			       "the tar archive is incomplete: its end marker "
			       "is missing");
	set_dir_times(l);
	return tar_drain(l->tar, e);
}

static int
run(struct layer *l, struct decompress *u, uint64_t *ret_bytes, struct err *e)
{
	int r;

	l->dir = -1;
	l->tar = tar_new(u, l->record);
	r = unpack(l, e);
	if (r == 0 && l->record != NULL)
		r = tar_split_writer_finish(l->record, e);
	writeback_free(l->writeback);
	tar_free(l->tar);
	fs_closep(&l->dir);
	for (size_t i = 0; i < l->time_count; i++)
		mem_free(l->times[i].path);
	mem_free(l->times);
	for (size_t i = 0; i < l->device_count; i++)
		mem_free(l->devices[i]);
	mem_free(l->devices);
	if (r == 0)
		*ret_bytes = l->bytes;
	return r;
}

int
layer_unpack(const struct layer_target *target, struct decompress *u,
	     struct layer_budget *budget, uint64_t *ret_bytes, struct err *e)
{
	struct layer l = {
		.root = target->root,
		.record = target->record,
		.budget = budget,
		.writeback = writeback_new(),
	};

	return run(&l, u, ret_bytes, e);
}

int
layer_unpack_files(const struct layer_files *to, struct decompress *u,
		   uint64_t *ret_bytes, struct err *e)
{
	struct layer l = { .root = to->root, .files = to };

	return run(&l, u, ret_bytes, e);
}
