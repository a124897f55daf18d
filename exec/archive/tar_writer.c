/*
 * tar_writer.c - creates a tar archive while it is read; see tar_writer.h.
 * Traverses depth first, so only the parent directories of an entry are open.
 */
#include "exec/archive/tar_writer.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/limits.h>
#include <linux/magic.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "core/base/arena.h"
#include "core/base/base64.h"
#include "core/base/buf.h"
#include "core/base/check.h"
#include "core/base/map.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "exec/archive/tar.h"
#include "exec/os/fs.h"

#define BLOCK 512
#define PATH_TEXT_MAX 8192
#define CAPS "security.capability"
#define CAPS_LEN_MAX 64
#define PAX_RECORD "SCHILY.xattr."

/* The ustar header (POSIX.1-1988). */
struct header {
	char name[100], mode[8], uid[8], gid[8], size[12], mtime[12];
	char checksum[8], type, link[100], magic[6], version[2];
	char user[32], group[32], major[8], minor[8], prefix[155], pad[12];
};
_Static_assert(sizeof(struct header) == BLOCK, "one block");

struct level { /* a directory that is being read */
	DIR *dir;
	size_t path_len;
};

struct run { /* of data in a file */
	int64_t at, len;
};

struct tar_writer {
	struct level levels[TAR_WRITER_DEPTH_MAX];
	unsigned depth;
	unsigned entries;
	bool refuses_special, is_volume, is_continued;
	char path[PATH_TEXT_MAX]; /* of the entry, in the archive */
	struct arena arena;	  /* paths of files with hard links, by inode */
	struct map links;
	struct buf out; /* generated, not read yet */
	size_t out_at;
	int fd;		  /* the file whose contents come next, or -1 */
	struct run *runs; /* of that file; reading consumes them */
	size_t run_at, run_count, run_cap;
	size_t padding;
	bool done;
};

/* ---- headers --------------------------------------------------------- */

static void
octal(char *field, size_t size, uint64_t v)
{
	field[size - 1] = '\0';
	for (size_t i = size - 1; i > 0; i--, v >>= 3)
		field[i - 1] = (char)('0' + (v & 7));
}

/* A number too large for octal digits is stored in binary with the top bit set
 * (GNU extension). */
static void
put_number(char *field, size_t size, uint64_t v)
{
	if (v >> (3 * (size - 1)) == 0) {
		octal(field, size, v);
		return;
	}
	for (size_t i = size - 1; i > 0; i--, v >>= 8)
		field[i] = (char)(v & 0xff);
	field[0] = (char)0x80;
}

static void
put_checksum(struct header *h)
{
	const uint8_t *p = (const uint8_t *)h;
	unsigned sum = 0;

	memset(h->checksum, ' ', sizeof(h->checksum));
	for (size_t i = 0; i < sizeof(*h); i++)
		sum += p[i];
	octal(h->checksum, 7, sum);
	h->checksum[7] = ' ';
}

static void
put_zeros(struct tar_writer *t, size_t len)
{
	memset(buf_room(&t->out, len), 0, len);
	t->out.len += len;
}

static size_t
padding_of(uint64_t size)
{
	return (BLOCK - size % BLOCK) % BLOCK;
}

/* A pax record, "LEN KEY=VALUE\n", begins with its own length. */
static void
put_record(struct buf *out, const char *key, const void *value, size_t len)
{
	size_t rest = strlen(key) + len + 3, whole = 0, digits = 1;

	while (whole != rest + digits) {
		whole = rest + digits;
		digits = (size_t)snprintf(NULL, 0, "%zu", whole);
	}
	buf_printf(out, "%zu %s=", whole, key);
	buf_put(out, value, len);
	buf_putc(out, '\n');
}

/* Writes a text to a field, and the overflow to a record. */
static void
put_text(char *field, size_t size, const char *text, const char *key,
	 struct buf *records)
{
	size_t len = strlen(text);

	if (len > size)
		put_record(records, key, text, len);
	memcpy(field, text, min_u64(len, size));
}

static void
put_records(struct tar_writer *t, const struct buf *records)
{
	struct header h = { .name = "PaxHeaders.0/entry",
			    .type = 'x',
			    .magic = "ustar",
			    .version = { '0', '0' } };

	if (records->len == 0)
		return;
	octal(h.mode, sizeof(h.mode), 0644);
	octal(h.uid, sizeof(h.uid), 0);
	octal(h.gid, sizeof(h.gid), 0);
	octal(h.mtime, sizeof(h.mtime), 0);
	octal(h.size, sizeof(h.size), records->len);
	put_checksum(&h);
	buf_put(&t->out, &h, sizeof(h));
	buf_put(&t->out, records->p, records->len);
	put_zeros(t, padding_of(records->len));
}

struct item {
	const struct stat *st;
	char type;
	const char *link;
	uint64_t size;		   /* bytes that follow the header */
	const char *name;	   /* NULL: the path */
	const struct buf *records; /* may be NULL */
};

static void
put_header(struct tar_writer *t, const struct item *it)
{
	const struct stat *st = it->st;
	struct header h = { .type = it->type,
			    .magic = "ustar",
			    .version = { '0', '0' } };
	owned(buf_fini) struct buf records = { 0 };

	put_text(h.name, sizeof(h.name), str_or(it->name, t->path), "path",
		 &records);
	put_text(h.link, sizeof(h.link), str_or(it->link, ""), "linkpath",
		 &records);
	if (it->records != NULL)
		buf_put(&records, it->records->p, it->records->len);
	put_number(h.mode, sizeof(h.mode), st->st_mode & 07777);
	put_number(h.uid, sizeof(h.uid), st->st_uid);
	put_number(h.gid, sizeof(h.gid), st->st_gid);
	put_number(h.mtime, sizeof(h.mtime),
		   st->st_mtime > 0 ? (uint64_t)st->st_mtime : 0);
	put_number(h.size, sizeof(h.size), it->size);
	if (it->type == '3' || it->type == '4') {
		put_number(h.major, sizeof(h.major), major(st->st_rdev));
		put_number(h.minor, sizeof(h.minor), minor(st->st_rdev));
	}
	put_checksum(&h);
	put_records(t, &records);
	buf_put(&t->out, &h, sizeof(h));
}

/* ---- extended attributes --------------------------------------------- */

static int
fail_entry(const struct tar_writer *t, const char *verb, struct err *e)
{
	return err_set(e, -errno, "%s %.300s: %s", verb, t->path,
		       strerror(errno));
}

/* A key cannot contain "=". libarchive's own record encodes name and value. */
static void
put_xattr(struct buf *records, const char *name, const void *p, size_t len)
{
	owned(buf_fini) struct buf key = { 0 }, value = { 0 };

	if (strchr(name, '=') == NULL) {
		buf_printf(&key, PAX_RECORD "%s", name);
		put_record(records, buf_cstr(&key), p, len);
		return;
	}
	buf_puts(&key, "LIBARCHIVE.xattr.");
	for (const char *c = name; *c != '\0'; c++)
		buf_printf(&key, "%%%02X", (uint8_t)*c);
	base64_put(&value, p, len);
	put_record(records, buf_cstr(&key), buf_cstr(&value), value.len);
}

static int
put_data_xattrs(struct tar_writer *t, int fd, struct buf *records,
		struct err *e)
{
	owned(mem_freep) char *names = NULL, *value = NULL;
	ssize_t len = flistxattr(fd, NULL, 0);

	if (len > 0) {
		names = mem_resize(NULL, XATTR_LIST_MAX);
		value = mem_resize(NULL, XATTR_SIZE_MAX);
		len = flistxattr(fd, names, XATTR_LIST_MAX);
	}
	if (len < 0 && errno != ENOTSUP)
		return fail_entry(t, "list the extended attributes of", e);
	for (ssize_t at = 0; at < len; at += (ssize_t)strlen(names + at) + 1) {
		ssize_t n;

		if (!tar_xattr_is_data(names + at))
			continue;
		n = fgetxattr(fd, names + at, value, XATTR_SIZE_MAX);
		if (n < 0 && errno != ENODATA)
			return fail_entry(t, "read an extended attribute of",
					  e);
		if (n >= 0)
			put_xattr(records, names + at, value, (size_t)n);
		if (records->len > TAR_WRITER_XATTRS_MAX)
			return err_set(e, -E2BIG,
				       "%.300s has too many extended "
				       "attributes",
				       t->path);
	}
	return 0;
}

static void
put_capabilities(int fd, struct buf *records)
{
	char caps[CAPS_LEN_MAX];
	ssize_t n = fgetxattr(fd, CAPS, caps, sizeof(caps));

	if (n > 0)
		put_xattr(records, CAPS, caps, (size_t)n);
}

/* ---- holes ----------------------------------------------------------- */

static void
add_run(struct tar_writer *t, int64_t from, int64_t to)
{
	t->runs =
		mem_grow(t->runs, t->run_count, &t->run_cap, sizeof(*t->runs));
	t->runs[t->run_count++] = (struct run){ from, to - from };
}

/* The last run ends at the file's size, and may be empty. If lseek() fails, the
 * rest counts as data. */
static void
find_runs(struct tar_writer *t, int fd, const struct stat *st)
{
	const bool has_holes =
		t->is_volume && st->st_blocks * S_BLKSIZE < st->st_size;
	off_t at = 0;

	t->run_at = t->run_count = 0;
	while (has_holes && t->run_count < TAR_WRITER_RUNS_MAX - 1) {
		off_t data = lseek(fd, at, SEEK_DATA), hole;

		if (data < 0 && errno != ENXIO)
			break;
		at = data < 0 || data > st->st_size ? st->st_size : data;
		hole = lseek(fd, at, SEEK_HOLE);
		if (hole <= at || hole >= st->st_size)
			break;
		add_run(t, at, hole);
		at = hole;
	}
	add_run(t, at, st->st_size);
}

/*
 * GNU tar's sparse format 1.0: the contents begin with a map of the runs. The
 * header has another name, so that a reader without this format does not take
 * them for the file.
 */
static void
put_sparse(struct tar_writer *t, struct item it, struct buf *records)
{
	owned(buf_fini) struct buf map = { 0 };
	char name[100], size[24];

	buf_printf(&map, "%zu\n", t->run_count);
	for (size_t i = 0; i < t->run_count; i++)
		buf_printf(&map, "%lld\n%lld\n", (long long)t->runs[i].at,
			   (long long)t->runs[i].len);
	snprintf(size, sizeof(size), "%lld", (long long)it.st->st_size);
	put_record(records, "GNU.sparse.major", "1", 1);
	put_record(records, "GNU.sparse.minor", "0", 1);
	put_record(records, "GNU.sparse.name", t->path, strlen(t->path));
	put_record(records, "GNU.sparse.realsize", size, strlen(size));
	snprintf(name, sizeof(name), "GNUSparseFile.0/%u", t->entries);
	it.name = name;
	it.size += map.len + padding_of(map.len);
	put_header(t, &it);
	buf_put(&t->out, map.p, map.len);
	put_zeros(t, padding_of(map.len));
}

/* ---- entries --------------------------------------------------------- */

/* Returns the name of an earlier entry that is the same file, or NULL. */
static const char *
find_link(struct tar_writer *t, const struct stat *st)
{
	const char *key, *found;

	if (st->st_nlink < 2)
		return NULL;
	key = arena_printf(&t->arena, "%llx:%llx",
			   (unsigned long long)st->st_dev,
			   (unsigned long long)st->st_ino);
	found = map_get(&t->links, key);
	if (found == NULL && t->links.count < TAR_WRITER_LINKS_MAX)
		(void)map_put(&t->links, key, arena_strdup(&t->arena, t->path));
	return found;
}

static int
add_file(struct tar_writer *t, int dir, const char *name, struct err *e)
{
	/* O_NONBLOCK: it may have become a FIFO just now. */
	own_fd int fd = openat(dir, name,
			       O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
	owned(buf_fini) struct buf records = { 0 };
	struct stat st;
	struct item it = { .st = &st, .type = '0', .records = &records };
	int r = 0;

	if (fd < 0 || fstat(fd, &st) < 0)
		return fail_entry(t, "open", e);
	if (!S_ISREG(st.st_mode))
		return 0;
	it.link = find_link(t, &st);
	if (it.link != NULL) {
		it.type = '1';
		put_header(t, &it);
		return 0;
	}
	if (t->is_volume)
		r = put_data_xattrs(t, fd, &records, e);
	else
		put_capabilities(fd, &records);
	if (r < 0)
		return r;
	find_runs(t, fd, &st);
	for (size_t i = 0; i < t->run_count; i++)
		it.size += (uint64_t)t->runs[i].len;
	if (it.size < (uint64_t)st.st_size)
		put_sparse(t, it, &records);
	else
		put_header(t, &it);
	t->fd = fs_take(&fd);
	t->padding = padding_of(it.size);
	return 0;
}

static int
add_link(struct tar_writer *t, int dir, const char *name, const struct stat *st,
	 struct err *e)
{
	char target[PATH_TEXT_MAX];
	ssize_t n = readlinkat(dir, name, target, sizeof(target) - 1);

	if (n < 0)
		return fail_entry(t, "read the link", e);
	target[n] = '\0';
	put_header(t, &(struct item){ .st = st, .type = '2', .link = target });
	return 0;
}

/* Reading all of /proc or /sys never makes sense, and may not end. */
static bool
is_of_kernel(int fd)
{
	struct statfs fs;

	if (fstatfs(fd, &fs) < 0)
		return false;
	switch ((uint32_t)fs.f_type) {
	case PROC_SUPER_MAGIC:
	case SYSFS_MAGIC:
	case CGROUP_SUPER_MAGIC:
	case CGROUP2_SUPER_MAGIC:
	case DEVPTS_SUPER_MAGIC:
		return true;
	default: /* the kernel's number, not one of our enums */
		return false;
	}
}

static int
enter(struct tar_writer *t, int dir, const char *name, struct err *e)
{
	struct level *l = &t->levels[t->depth];
	own_fd int fd = openat(dir, name,
			       O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW);

	if (t->depth == TAR_WRITER_DEPTH_MAX)
		return err_set(e, -ELOOP, "%.300s: deeper than %d directories",
			       t->path, TAR_WRITER_DEPTH_MAX);
	if (fd < 0)
		return fail_entry(t, "open", e);
	if (is_of_kernel(fd))
		return 0;
	*l = (struct level){ fdopendir(fd), strlen(t->path) };
	if (l->dir == NULL)
		return fail_entry(t, "read", e);
	(void)fs_take(&fd);
	t->depth++;
	return 0;
}

static int
add_directory(struct tar_writer *t, int dir, const char *name,
	      const struct stat *st, struct err *e)
{
	owned(buf_fini) struct buf records = { 0 };
	const unsigned depth = t->depth;
	int r;

	memcpy(t->path + strlen(t->path), "/", 2);
	r = enter(t, dir, name, e);
	if (r == 0 && t->is_volume && t->depth > depth)
		r = put_data_xattrs(t, dirfd(t->levels[depth].dir), &records,
				    e);
	if (r == 0)
		put_header(t, &(struct item){ .st = st,
					      .type = '5',
					      .records = &records });
	return r;
}

static int
add_special(struct tar_writer *t, const struct stat *st, struct err *e)
{
	static const struct {
		mode_t type;
		char letter;
	} types[] = { { S_IFCHR, '3' }, { S_IFBLK, '4' }, { S_IFIFO, '6' } };

	if (t->refuses_special)
		return err_set(e, -EINVAL,
			       "%.300s is not a file, directory or symbolic "
			       "link",
			       t->path);
	for (size_t i = 0; i < ARRAY_LEN(types); i++)
		if ((st->st_mode & S_IFMT) == types[i].type)
			put_header(t,
				   &(struct item){ .st = st,
						   .type = types[i].letter });
	return 0; /* sockets are left out */
}

/* t->path is its name in the archive, with room for a slash. */
static int
add_entry(struct tar_writer *t, int dir, const char *name, struct err *e)
{
	struct stat st;

	if (t->entries++ == TAR_WRITER_ENTRIES_MAX)
		return err_set(e, -E2BIG, "more than %d files",
			       TAR_WRITER_ENTRIES_MAX);
	if (fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) != 0)
		return fail_entry(t, "stat", e);
	switch (st.st_mode & S_IFMT) {
	case S_IFREG:
		return add_file(t, dir, name, e);
	case S_IFDIR:
		return add_directory(t, dir, name, &st, e);
	case S_IFLNK:
		return add_link(t, dir, name, &st, e);
	default: /* the kernel's number, not one of our enums */
		return add_special(t, &st, e);
	}
}

/* A file that was removed meanwhile is left out. */
static int
add_child(struct tar_writer *t, const char *name, struct err *e)
{
	const struct level *l = &t->levels[t->depth - 1];
	int rc;

	if (l->path_len + strlen(name) + 2 > sizeof(t->path))
		return err_set(e, -ENAMETOOLONG, "%.200s: the path is too long",
			       name);
	memcpy(t->path + l->path_len, name, strlen(name) + 1);
	rc = add_entry(t, dirfd(l->dir), name, e);
	return rc == -ENOENT ? 0 : rc;
}

/* Adds the next entry of the innermost directory, or leaves that directory. */
static int
advance(struct tar_writer *t, struct err *e)
{
	struct dirent *d = NULL;

	errno = 0;
	if (t->depth > 0)
		d = readdir(t->levels[t->depth - 1].dir);
	if (d == NULL && errno != 0)
		return err_set(e, -errno, "read a directory: %s",
			       strerror(errno));
	if (d == NULL && t->depth > 0)
		(void)closedir(t->levels[--t->depth].dir);
	if (d == NULL && t->depth == 0) {
		/* An archive ends with two blocks of zeros. */
		if (!t->is_continued)
			put_zeros(t, BLOCK * 2);
		t->done = true;
	}
	if (d == NULL || strcmp(d->d_name, ".") == 0 ||
	    strcmp(d->d_name, "..") == 0)
		return 0;
	return add_child(t, d->d_name, e);
}

/* ---- reading --------------------------------------------------------- */

int
tar_writer_open(const struct tar_writer_source *from, struct tar_writer **ret,
		struct err *e)
{
	struct tar_writer *t = mem_new(sizeof(*t));
	int rc;

	t->fd = -1;
	arena_init(&t->arena);
	map_init(&t->links, 0);
	t->refuses_special = from->refuses_special;
	t->is_volume = from->is_volume;
	t->is_continued = from->is_continued;
	check(strlen(str_or(from->top, "")) + 2 <= sizeof(t->path));
	memcpy(t->path, str_or(from->top, ""), strlen(str_or(from->top, "")));
	rc = from->top != NULL ? add_entry(t, from->dir, from->name, e)
			       : enter(t, from->dir, from->name, e);
	if (rc < 0) {
		tar_writer_close(t);
		return rc;
	}
	*ret = t;
	return 0;
}

void
tar_writer_close(struct tar_writer *t)
{
	if (t == NULL)
		return;
	while (t->depth > 0)
		(void)closedir(t->levels[--t->depth].dir);
	fs_closep(&t->fd);
	map_fini(&t->links);
	arena_fini(&t->arena);
	buf_fini(&t->out);
	mem_free(t->runs);
	mem_free(t);
}

static ssize_t
read_file(struct tar_writer *t, void *p, size_t cap, struct err *e)
{
	struct run *run = &t->runs[t->run_at];
	ssize_t n = pread(t->fd, p, min_u64(cap, (uint64_t)run->len), run->at);

	if (n < 0)
		return fail_entry(t, "read", e);
	if (n == 0)
		return err_set(
			e, -EIO,
			"%.300s: the file became shorter while it was read",
			t->path);
	run->at += n;
	run->len -= n;
	return n;
}

static void
end_file(struct tar_writer *t)
{
	fs_closep(&t->fd);
	t->fd = -1;
	put_zeros(t, t->padding);
}

static ssize_t
read_some(struct tar_writer *t, void *p, size_t cap, struct err *e)
{
	int rc = 0;

	while (rc == 0) {
		if (t->out_at < t->out.len) {
			size_t n = min_u64(cap, t->out.len - t->out_at);

			memcpy(p, t->out.p + t->out_at, n);
			t->out_at += n;
			return (ssize_t)n;
		}
		buf_clear(&t->out);
		t->out_at = 0;
		if (t->fd >= 0 && t->runs[t->run_at].len > 0)
			return read_file(t, p, cap, e);
		if (t->fd >= 0 && t->run_at + 1 < t->run_count)
			t->run_at++;
		else if (t->fd >= 0)
			end_file(t);
		else if (t->done)
			return 0;
		else
			rc = advance(t, e);
	}
	return rc;
}

ssize_t
tar_writer_read(struct tar_writer *t, void *p, size_t cap, struct err *e)
{
	size_t len = 0;
	ssize_t n = 1;

	check(cap > 0);
	while (n > 0 && len < cap) {
		n = read_some(t, (char *)p + len, cap - len, e);
		len += n > 0 ? (size_t)n : 0;
	}
	return n < 0 ? n : (ssize_t)len;
}
