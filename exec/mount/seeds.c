/* seeds.c - see seeds.h. */
#include "exec/mount/seeds.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <dirent.h>

#include "core/base/str.h"
#include "exec/mount/allowed.h"
#include "exec/mount/folders.h"
#include "exec/os/fs.h"
#include "core/model/stack/protect.h"
#include "exec/mount/volumes_dir.h"
#include "exec/mount/parcels.h"
#include "core/base/sha256.h"
#include "exec/os/random.h"

#define PIECE 32768
#define RECORD "seed"
/* In the volume, so that it is in each copy of the files that it describes. A
 * web server may serve that folder, so its name has a random end. */
#define VOLUME_RECORD ".swarm-seeded-"
#define RANDOM_LEN 16
#define UNFINISHED ".swarm-seed"

struct plot {
	const char *above, *name; /* the path's folder, and its name there */
	struct parcel last, next, found; /* with digests */
	/* The host limits bind mounts, and a link above could lead past that.
	 */
	bool is_confined;
	bool is_volume;
	struct arena *a;
};

/* Returns a descriptor of the folder that has the file, or -errno. */
static int
open_above(const struct plot *p, const char *file, const char **ret_name)
{
	const struct open_how how = {
		.flags = O_RDONLY | O_DIRECTORY | O_CLOEXEC,
		.resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS,
	};
	char *path = arena_printf(p->a, "./%s%s", p->name, file);
	const struct open_how above = {
		.flags = O_PATH | O_DIRECTORY | O_CLOEXEC,
		.resolve = p->is_confined ? RESOLVE_NO_SYMLINKS : 0,
	};
	own_fd int top = (int)syscall(SYS_openat2, AT_FDCWD, p->above, &above,
				      sizeof(above));
	long fd;

	*ret_name = strrchr(path, '/') + 1;
	*strrchr(path, '/') = '\0';
	fd = top < 0 ? -1 : syscall(SYS_openat2, top, path, &how, sizeof(how));
	return fd < 0 ? -errno : (int)fd;
}

/* Opens a regular file. A device or a pipe in its place is never opened. */
static int
open_file(const struct plot *p, int dir, const char *name, int flags)
{
	own_fd int at = openat(dir, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
	struct stat st;
	int fd;

	if (at < 0 || fstat(at, &st) < 0)
		return -errno;
	if (!S_ISREG(st.st_mode))
		return -EINVAL;
	fd = open(arena_printf(p->a, "/proc/self/fd/%d", at),
		  flags | O_NONBLOCK | O_CLOEXEC);
	return fd < 0 ? -errno : fd;
}

/* ---- the host's files ---------------------------------------------------- */

static bool
has_size(const struct parcel_file *f, uint64_t size)
{
	return f != NULL &&
	       (f->size > 0 ? f->size == size : size < SECRET_BYTES_MAX);
}

/* A file that no seed can have gets no kind. */
static void
read_file(const struct plot *p, int fd, uint64_t size, struct parcel_file *f)
{
	uint8_t *digest = arena_alloc(p->a, SHA256_LEN), piece[PIECE];
	struct sha256 s;
	ssize_t n;

	if (!has_size(seed_find(&p->next, f->path), size) &&
	    !has_size(seed_find(&p->last, f->path), size))
		return;
	sha256_init(&s);
	while ((n = read(fd, piece, sizeof(piece))) > 0 &&
	       (uint64_t)n <= size) {
		sha256_put(&s, piece, (size_t)n);
		size -= (uint64_t)n;
	}
	sha256_get(&s, digest);
	f->kind = n == 0 ? PARCEL_FILE : 0;
	f->data = (struct bytes){ digest, SHA256_LEN };
}

static void
look_at(struct plot *p, const char *file)
{
	struct parcel_file f = { .path = file };
	char target[PARCEL_PATH_MAX];
	const char *name;
	own_fd int dir = open_above(p, file, &name);
	own_fd int fd = -1;
	struct stat st;
	ssize_t len;

	if (dir < 0 || fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) < 0)
		return;
	len = readlinkat(dir, name, target, sizeof(target));
	if (len > 0)
		f.data = (struct bytes){ (const uint8_t *)target, (size_t)len };
	f.kind = S_ISDIR(st.st_mode) ? PARCEL_FOLDER
		 : len > 0	     ? PARCEL_LINK
				     : 0;
	f.uid = st.st_uid;
	f.gid = st.st_gid;
	f = seed_digest(&f, p->a);
	fd = open_file(p, dir, name, O_RDONLY);
	if (fd >= 0)
		read_file(p, fd, (uint64_t)st.st_size, &f);
	*array_push(&p->found.files, p->a) = f;
}

static void
look_at_all(struct plot *p)
{
	for (uint32_t i = 0; i < p->next.files.count; i++)
		look_at(p, p->next.files.v[i].path);
	for (uint32_t i = 0; i < p->last.files.count; i++)
		if (seed_find(&p->next, p->last.files.v[i].path) == NULL)
			look_at(p, p->last.files.v[i].path);
	seed_sort(&p->found, p->a);
}

/* The record is the file with that name in the folder dir. */
static struct plot
survey(int dir, const char *record, const char *path,
       const struct parcel *digests, struct arena *a)
{
	owned(buf_fini) struct buf packed = { 0 };
	const char *name = strrchr(path, '/') + 1;
	struct plot p = { arena_strndup(a, path, (size_t)(name - path)), name,
			  .next = *digests, .a = a };
	own_fd int fd = open_file(&p, dir, record, O_RDONLY);
	struct err ignored; /* without a record, no file is replaced */

	if (fd >= 0 &&
	    fs_read_fd(fd, PARCEL_INDEX_BYTES_MAX, &packed, &ignored) == 0)
		(void)parcel_unpack(
			(struct bytes){ (const uint8_t *)packed.p, packed.len },
			a, &p.last, &ignored);
	seed_sort(&p.last, a);
	seed_sort(&p.next, a);
	return p;
}

static const char *
data_of(const char *root, const char *volume, struct arena *a)
{
	return arena_printf(a, "%s/volumes/%s/_data", root, volume);
}

static const char *
path_in(const char *root, const char *volume, struct arena *a)
{
	return arena_printf(a, "%s%s", data_of(root, volume, a),
			    path_volume_kind(volume) == PATH_FILE
				    ? "/" PATH_VOLUME_FILE
				    : "");
}

/* Returns the name that the record of a volume has, or is to get. */
static const char *
record_in(int data, struct arena *a)
{
	DIR *all = fs_open_dir(data, ".");
	const char *ret = NULL;
	char end[RANDOM_LEN + 1];

	for (const struct dirent *it;
	     all != NULL && ret == NULL && (it = readdir(all)) != NULL;)
		if (str_starts(it->d_name, VOLUME_RECORD) &&
		    strlen(it->d_name) == strlen(VOLUME_RECORD) + RANDOM_LEN)
			ret = arena_strdup(a, it->d_name);
	if (all != NULL)
		closedir(all);
	random_hex(end, sizeof(end));
	return ret ?: arena_printf(a, VOLUME_RECORD "%s", end);
}

static bool
is_written(const struct plot *p)
{
	for (uint32_t i = 0; i < p->next.files.count; i++)
		if (i == p->last.files.count ||
		    !str_eq(p->last.files.v[i].path, p->next.files.v[i].path) ||
		    p->last.files.v[i].mode != p->next.files.v[i].mode ||
		    !seed_same(&p->last.files.v[i], &p->next.files.v[i]))
			return false;
	return p->last.files.count == p->next.files.count;
}

struct seed_answer
seeds_compare(const char *root, const char *source,
	      const struct parcel *digests, struct arena *a)
{
	const bool is_path = source[0] == '/';
	own_fd int dir = open(is_path ? folders_record(root, source, a)
				      : data_of(root, source, a),
			      O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	struct plot p =
		survey(dir, is_path ? RECORD : record_in(dir, a),
		       is_path ? source : path_in(root, source, a), digests, a);
	struct seed_answer ret = { 0 };

	if (is_path && digests->files.count == 1 &&
	    digests->files.v[0].kind == PARCEL_FOLDER &&
	    folders_is_other(root, source, a))
		return (struct seed_answer){ .conflict = "" };
	if (!is_path && is_written(&p))
		return ret;
	look_at_all(&p);
	ret.conflict = seed_conflict(&p.last, &p.next, &p.found);
	for (uint32_t i = 0; !is_path && i < p.found.files.count; i++)
		if (seed_find(&p.next, p.found.files.v[i].path) == NULL)
			ret.kept = p.found.files.v[i].path;
	return ret;
}

/* ---- changes: all of these return 0 or -errno ---------------------------- */

/* A folder stays if a container has put files into it. */
static void
remove_outdated(const struct plot *p, const struct parcel_file *was)
{
	const struct parcel_file *next = seed_find(&p->next, was->path);
	const char *name;
	own_fd int dir = open_above(p, was->path, &name);

	if (dir < 0 || !seed_same(was, seed_find(&p->found, was->path)) ||
	    seed_same(was, next) || (p->is_volume && next == NULL) ||
	    (was->kind == PARCEL_FILE && next != NULL &&
	     next->kind == PARCEL_FILE))
		return;
	if (unlinkat(dir, name,
		     was->kind == PARCEL_FOLDER ? AT_REMOVEDIR : 0) == 0)
		(void)fsync(dir);
}

static int
fill(int fd, const struct parcel_file *f)
{
	const int r = parcels_copy(f, fd);

	if (r < 0)
		return r;
	return ftruncate(fd, lseek(fd, 0, SEEK_CUR)) < 0 || fsync(fd) < 0
		       ? -errno
		       : 0;
}

static int
adopt(int fd, const struct parcel_file *f)
{
	return fd < 0 || fchown(fd, (uid_t)f->uid, (gid_t)f->gid) < 0 ||
			       fchmod(fd, (mode_t)f->mode & 0777) < 0
		       ? -errno
		       : 0;
}

/* The file gets its name when it is complete. */
static int
make_file(const struct plot *p, int dir, const char *name, bool replaces,
	  const struct parcel_file *f)
{
	const char *draft = arena_printf(p->a, UNFINISHED "-%d", getpid());
	own_fd int fd = -1;
	int r;

	(void)unlinkat(dir, draft, 0); /* of an interrupted attempt */
	fd = openat(dir, draft, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	r = adopt(fd, f) ?: fill(fd, f);
	if (r == 0 && (replaces ? renameat(dir, draft, dir, name)
				: linkat(dir, draft, dir, name, 0)) < 0)
		r = -errno;
	(void)unlinkat(dir, draft, 0);
	return r;
}

static int
make(const struct plot *p, int dir, const char *name,
     const struct parcel_file *f)
{
	own_fd int fd = -1;

	if (f->kind == PARCEL_FILE)
		return make_file(p, dir, name, false, f);
	if (f->kind == PARCEL_LINK)
		return symlinkat(arena_strndup(p->a,
					       f->data.len > 0
						       ? (const char *)f->data.p
						       : "",
					       f->data.len),
				 dir, name) < 0
			       ? -errno
			       : 0;
	if (mkdirat(dir, name, 0755) < 0)
		return -errno;
	fd = openat(dir, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	return adopt(fd, f);
}

/* The file keeps its inode: a running container that has mounted it alone would
 * otherwise write to one without a name. */
static int
renew(const struct plot *p, int dir, const char *name,
      const struct parcel_file *f)
{
	const struct parcel_file *was = seed_find(&p->last, f->path);
	const bool is_current = seed_same(seed_find(&p->found, f->path),
					  seed_find(&p->next, f->path));
	const bool has_mode = was == NULL || was->mode == f->mode;
	own_fd int fd = -1;

	if (is_current && has_mode)
		return 0;
	fd = open_file(p, dir, name, is_current ? O_RDONLY : O_WRONLY);
	if (fd < 0)
		return fd;
	if (!has_mode && fchmod(fd, (mode_t)f->mode & 0777) < 0)
		return -errno;
	return is_current ? 0 : fill(fd, f);
}

/* A large file that was left half written would pass for a container's change.
 */
static int
replace(const struct plot *p, int dir, const char *name, struct parcel_file f)
{
	const struct parcel_file *is = seed_find(&p->found, f.path);

	f.uid = is != NULL ? is->uid : 0;
	f.gid = is != NULL ? is->gid : 0;
	return make_file(p, dir, name, true, &f) ?: fsync(dir) < 0 ? -errno : 0;
}

/* A folder in the place of a file or link may have the only copy of its files.
 */
static int
set_aside(const struct plot *p, int dir, const char *name)
{
	for (unsigned i = 1;; i++) {
		if (renameat2(dir, name, dir,
			      arena_printf(p->a, "%s.replaced-%u", name, i),
			      RENAME_NOREPLACE) == 0 ||
		    errno == ENOENT)
			return 0;
		if (errno != EEXIST)
			return -errno;
	}
}

static int
write_entry(const struct plot *p, struct parcel_file f,
	    const struct user_ids *user)
{
	const struct parcel_file *is = seed_find(&p->found, f.path);
	const char *name;
	own_fd int dir = open_above(p, f.path, &name);
	int r;

	if (dir < 0)
		return dir;
	if (is != NULL && is->kind == PARCEL_FILE && f.kind == PARCEL_FILE)
		return f.size >= SECRET_BYTES_MAX && !seed_same(is, &f)
			       ? replace(p, dir, name, f)
			       : renew(p, dir, name, &f);
	if (seed_same(is, seed_find(&p->next, f.path)))
		return 0;
	r = is != NULL && is->kind == PARCEL_FOLDER && *f.path != '\0'
		    ? set_aside(p, dir, name)
		    : 0;
	if (r < 0)
		return r;
	f.uid = f.is_users ? user->uid : f.uid;
	f.gid = f.is_users ? user->gid : f.gid;
	r = make(p, dir, name, &f);
	if (r == -EEXIST) /* a container or another seed was faster */
		return 0;
	return r < 0 ? r : fsync(dir) < 0 ? -errno : 0;
}

static int
write_record(const struct plot *p, int dir, const char *record, struct err *e)
{
	owned(buf_fini) struct buf packed = { 0 };
	const char *draft = arena_printf(p->a, "%s.new", record);
	int r;

	parcel_pack(&p->next, &packed);
	(void)unlinkat(dir, draft, 0); /* of an interrupted attempt */
	r = make_file(
		p, dir, draft, false,
		&(struct parcel_file){
			.mode = 0600,
			.uid = geteuid(),
			.gid = getegid(),
			.data = { (const uint8_t *)packed.p, packed.len } });
	if (r == 0 && (renameat(dir, draft, dir, record) < 0 || fsync(dir) < 0))
		r = -errno;
	return r < 0 ? err_set(e, r, "cannot record the files: %s",
			       strerror(-r))
		     : 0;
}

/* Returns 1 if the files were written. */
static int
write_all(struct plot *p, const struct parcel *seed,
	  const struct user_ids *user, struct err *e)
{
	int r;

	if (is_written(p))
		return 0;
	look_at_all(p);
	if (seed_conflict(&p->last, &p->next, &p->found) != NULL)
		return 0;
	r = fs_mkdirs(p->above, 0755, e);
	for (uint32_t i = p->last.files.count; r == 0 && i > 0; i--)
		remove_outdated(p, &p->last.files.v[i - 1]);
	for (uint32_t i = 0; r == 0 && i < seed->files.count; i++) {
		r = write_entry(p, seed->files.v[i], user);
		if (r < 0)
			return err_set(e, r, "cannot write %s%s%s: %s",
				       p->above, p->name, seed->files.v[i].path,
				       strerror(-r));
	}
	return r < 0 ? r : 1;
}

int
seeds_write(const struct order *o, const char *path, const struct parcel *seed,
	    const struct user_ids *user, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct parcel digests = seed_digests(seed, &a);
	own_fd int record = folders_open_record(o->root, path, &a);
	struct plot p;
	int r;

	if (record < 0)
		return err_set(e, record, "cannot lock the record of %s: %s",
			       path, strerror(-record));
	if (!fs_exists(path) && unlinkat(record, RECORD, 0) == 0)
		(void)fsync(record); /* it begins anew */
	p = survey(record, RECORD, path, &digests, &a);
	p.is_confined = allowed_is_limited(o->policy);
	r = write_all(&p, seed, user, e);
	return r <= 0 ? r : write_record(&p, record, RECORD, e);
}

/* ---- volumes that stand for paths ---------------------------------------- */

static int
make_folder(const struct plot *p, const char *path, const struct user_ids *user)
{
	const char *name;
	own_fd int dir = open_above(p, path, &name);

	return dir < 0 ? dir
		       : make(p, dir, name,
			      &(struct parcel_file){ .kind = PARCEL_FOLDER,
						     .mode = 0755,
						     .uid = user->uid,
						     .gid = user->gid });
}

/* As for a bind mount, a missing folder is made. The mount reports a failure.
 */
static void
make_part(const struct plot *p, const char *part, const struct user_ids *user)
{
	for (const char *end = part; *end != '\0'; end += *end == '/') {
		end += strcspn(end, "/");
		(void)make_folder(
			p, arena_printf(p->a, "/%.*s", (int)(end - part), part),
			user);
	}
}

int
seeds_fill_volume(const char *root, const struct mount *m,
		  const struct parcel *seed, const struct user_ids *user,
		  struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct parcel digests = seed_digests(seed, &a);
	const char *path = data_of(root, m->source, &a);
	own_fd int lock = volume_dir_lock(arena_printf(&a, "%s/..", path), e);
	own_fd int data = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	const char *record;
	struct plot p;
	int r = 0;

	if (lock < 0)
		return lock;
	if (data < 0 ||
	    (user->uid != 0 && !m->read_only && fs_is_empty(data, ".") &&
	     fchown(data, user->uid, user->gid) < 0))
		return err_set(e, -errno, "cannot prepare volume %s: %s",
			       m->source, strerror(errno));
	record = seed->files.count > 0 ? record_in(data, &a) : "";
	p = survey(data, record, path_in(root, m->source, &a), &digests, &a);
	p.is_volume = true;
	if (seed->files.count > 0)
		r = write_all(&p, seed, user, e);
	/* Carried data may be newer than its first seed. */
	if (r > 0 ||
	    (r == 0 && p.last.files.count == 0 && seed->files.count > 0))
		r = write_record(&p, data, record, e);
	if (r == 0 && path_volume_kind(m->source) == PATH_FOLDER)
		make_part(&p, str_or(m->volume->subpath, ""), user);
	return r;
}
