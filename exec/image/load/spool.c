/* spool.c - stores the members of an archive as files; see spool.h. */
#include "exec/image/load/spool.h"

#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "exec/image/load/member_reader.h"
#include "exec/archive/tar.h"
#include "exec/archive/tree.h"
#include "exec/os/fs.h"

#define BLOBS "blobs/sha256/"

void
spool_init(struct spool *s)
{
	arena_init(&s->a);
	s->members = NULL;
	s->count = s->cap = 0;
}

void
spool_fini(struct spool *s)
{
	arena_fini(&s->a);
	mem_free(s->members);
}

static int
refuse(const struct tar_entry *en, const char *why, struct err *e)
{
	return err_set(e, -EPERM, "\"%.100s\" in the archive is refused: %s",
		       en->name, why);
}

static int
store(struct spool *s, struct member_reader *in, struct member *m,
      struct err *e)
{
	own_fd int fd = -1;
	char piece[16384];
	size_t len = 1;
	int r = 0;

	m->file = arena_printf(&s->a, "%s%zu", s->label, s->count);
	fd = openat(s->dir, m->file, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC,
		    0600);
	if (fd < 0)
		return err_set(e, -errno, "cannot create a temporary file: %s",
			       strerror(errno));
	while (r == 0 && len > 0) {
		r = member_reader_read(in, piece, sizeof(piece), &len, e);
		if (r < 0)
			break;
		r = fs_write_all(fd, piece, len);
		if (r < 0)
			return err_set(
				e, r,
				"cannot store \"%.100s\" of the archive: %s",
				m->name, strerror(-r));
	}
	return r;
}

static int
keep_file(struct spool *s, struct tar *t, const struct tar_entry *en,
	  struct member *m, struct err *e)
{
	struct hasher *h = hasher_new();
	struct member_reader in;
	int r = member_reader_begin(&in, t, en, h, e);

	if (r == 0)
		r = member_reader_kind(&in) == MEMBER_READER_OTHER
			    ? store(s, &in, m, e)
			    : s->unpack(s->ctx, &in, m, e);
	if (r == 0)
		r = member_reader_end(&in, e);
	hasher_end(h, m->hex);
	m->size = in.size;
	return r;
}

/* Removes the last component of a clean path. Returns false if it has none. */
static bool
go_up(char *path)
{
	char *slash = strrchr(path, '/');

	if (*path == '\0')
		return false;
	*(slash != NULL ? slash : path) = '\0';
	return true;
}

/*
 * Resolves a symbolic link at the clean name to another clean name. docker save
 * writes links like "HEX/layer.tar -> ../OTHER/layer.tar".
 */
static int
resolve_link(const char *name, const char *target, char ret[PATH_MAX])
{
	size_t len;

	if (*target == '/')
		return -EINVAL;
	snprintf(ret, PATH_MAX, "%s", name);
	(void)go_up(ret); /* relative to the link's directory */
	for (const char *p = target; *p != '\0'; p += len) {
		size_t used = strlen(ret);

		p += strspn(p, "/");
		len = strcspn(p, "/");
		if (len == 0 || (len == 1 && *p == '.'))
			continue;
		if (len == 2 && p[0] == '.' && p[1] == '.') {
			if (!go_up(ret))
				return -EINVAL;
			continue;
		}
		if (used + len + 2 > PATH_MAX)
			return -EINVAL;
		snprintf(ret + used, PATH_MAX - used, "%s%.*s",
			 used > 0 ? "/" : "", (int)len, p);
	}
	return 0;
}

static int
keep_link(struct spool *s, const struct tar_entry *en, struct member *m,
	  struct err *e)
{
	char path[PATH_MAX];
	int r;

	if (en->link == NULL)
		return refuse(en, "it is a link without a target", e);
	r = en->hard ? tree_clean(en->link, path, e)
		     : resolve_link(m->name, en->link, path);
	if (r < 0)
		return refuse(en, "it is a link to outside of the archive", e);
	m->link = arena_strdup(&s->a, path);
	return 0;
}

static int
keep_entry(struct spool *s, struct tar *t, const struct tar_entry *en,
	   struct err *e)
{
	char path[PATH_MAX];
	struct member m = { 0 };
	int r = tree_clean(en->name, path, e);

	if (r < 0)
		return err_wrap(e, -EPERM, "the archive is refused");
	if (!en->hard && S_ISDIR(en->mode))
		return 0;
	if (s->count == SPOOL_MEMBERS_MAX)
		return err_set(e, -EFBIG,
			       "the archive has more than the %d "
			       "files that are allowed",
			       SPOOL_MEMBERS_MAX);
	m.name = arena_strdup(&s->a, path);
	if (en->hard || S_ISLNK(en->mode))
		r = keep_link(s, en, &m, e);
	else if (S_ISREG(en->mode))
		r = keep_file(s, t, en, &m, e);
	else
		return refuse(en, "it is neither a file nor a directory", e);
	if (r < 0)
		return r;
	s->members =
		mem_grow(s->members, s->count, &s->cap, sizeof(*s->members));
	s->members[s->count++] = m;
	return 0;
}

static int
by_name(const void *x, const void *y)
{
	const struct member *a = x, *b = y;

	return strcmp(a->name, b->name);
}

/* Accepts duplicates with equal contents, but not different contents under one
 * name. */
static int
check_twins(const struct spool *s, struct err *e)
{
	for (size_t i = 1; i < s->count; i++) {
		const struct member *a = &s->members[i - 1];
		const struct member *b = &s->members[i];

		if (strcmp(a->name, b->name) == 0 &&
		    (!str_eq(a->link, b->link) || strcmp(a->hex, b->hex) != 0))
			return err_set(e, -EPERM,
				       "\"%.100s\" is in the archive twice "
				       "with different contents",
				       a->name);
	}
	return 0;
}

const char *
spool_blob_hex(const char *name)
{
	const char *slash = strrchr(name, '/');
	size_t dir = slash != NULL ? (size_t)(slash - name) + 1 : 0;
	size_t want = strlen(BLOBS);

	return dir >= want && memcmp(name + dir - want, BLOBS, want) == 0 &&
			       digest_is_hex(name + dir)
		       ? name + dir
		       : NULL;
}

static int
check_blobs(const struct spool *s, struct err *e)
{
	for (size_t i = 0; i < s->count; i++) {
		const struct member *m = &s->members[i];
		const char *hex = spool_blob_hex(m->name);

		if (m->link == NULL && hex != NULL && strcmp(hex, m->hex) != 0)
			return err_set(e, -EPROTO,
				       "the blob sha256:%s is damaged: its "
				       "content is sha256:%s",
				       hex, m->hex);
	}
	return 0;
}

static int
read_entries(struct spool *s, struct decompress *u, struct err *e)
{
	struct tar *t = tar_new(u, NULL);
	struct tar_entry en;
	int r;

	while ((r = tar_next(t, &en, e)) == 1) {
		r = keep_entry(s, t, &en, e);
		if (r < 0)
			break;
	}
	tar_free(t);
	return r < 0 ? r : decompress_drain(u, e);
}

int
spool_read(struct spool *s, int fd, const struct decompress_limits *limits,
	   struct err *e)
{
	struct decompress *u =
		decompress_new(decompress_read_fd, &fd, "the archive", limits);
	int r;

	decompress_use_thread(u);
	r = read_entries(s, u, e);
	decompress_free(u);
	return r;
}

void
spool_merge(struct spool *s, struct spool *from)
{
	for (size_t i = 0; i < from->count; i++) {
		s->members = mem_grow(s->members, s->count, &s->cap,
				      sizeof(*s->members));
		s->members[s->count++] = from->members[i];
	}
	from->count = 0;
}

int
spool_finish(struct spool *s, struct err *e)
{
	int r;

	if (s->count > 0)
		qsort(s->members, s->count, sizeof(*s->members), by_name);
	r = check_twins(s, e);
	return r < 0 ? r : check_blobs(s, e);
}

static const struct member *
find(const struct spool *s, const char *name)
{
	for (int i = 0; s->count > 0 && i < SPOOL_LINKS_MAX; i++) {
		struct member key = { .name = name };
		const struct member *m = bsearch(&key, s->members, s->count,
						 sizeof(key), by_name);

		if (m == NULL || m->link == NULL)
			return m;
		name = m->link;
	}
	return NULL;
}

const struct member *
spool_findf(const struct spool *s, const char *fmt, ...)
{
	char name[PATH_MAX], clean[PATH_MAX];
	struct err ignored;
	va_list ap;
	int len;

	va_start(ap, fmt);
	len = vsnprintf(name, sizeof(name), fmt, ap);
	va_end(ap);
	if (len < 0 || (size_t)len >= sizeof(name))
		return NULL;
	if (tree_clean(name, clean, &ignored) < 0)
		return NULL;
	return find(s, clean);
}

const struct member *
spool_hashed(const struct spool *s, const char *hex)
{
	for (size_t i = 0; i < s->count; i++)
		if (s->members[i].link == NULL &&
		    strcmp(s->members[i].hex, hex) == 0)
			return &s->members[i];
	return NULL;
}

int
spool_text(const struct spool *s, const struct member *m, struct buf *ret,
	   struct err *e)
{
	int r = m->layer != NULL
			? err_set(e, -EPROTO, "it is not a text")
			: fs_read_at(s->dir, m->file, SPOOL_TEXT_MAX, ret, e);

	return r < 0 ? err_wrap(e, r, "\"%.100s\" of the archive", m->name) : 0;
}

int
spool_open(const struct spool *s, const struct member *m, int *ret_fd,
	   struct err *e)
{
	int fd = openat(s->dir, m->file, O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return err_set(e, -errno,
			       "cannot open \"%.100s\" of the "
			       "archive: %s",
			       m->name, strerror(errno));
	*ret_fd = fd;
	return 0;
}
