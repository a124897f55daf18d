/* tar_writer_test.c - packs files and unpacks them elsewhere, as swarm cp does.
 */
#include <unistd.h>

#include "exec/archive/tar_writer.h"

#include "exec/archive/layer.h"
#include "exec/archive/tree.h"
#include "exec/archive/decompress.h"
#include "test/unit/exec/image/archive_make.h"
#include "test/unit/exec/image/scratch.h"
#include "exec/os/fs.h"

#define BLOCK 512

struct place {
	char path[64];
	int dir;
};

static void
place_open(struct place *p)
{
	snprintf(p->path, sizeof(p->path), "/tmp/swarm-tarstream-XXXXXX");
	OK(mkdtemp(p->path) != NULL);
	p->dir = open(p->path, O_RDONLY | O_DIRECTORY);
}

static void
place_close(struct place *p)
{
	close(p->dir);
	EQ(fs_remove_at(AT_FDCWD, p->path, NULL), 0);
}

static void
make_file(const struct place *p, const char *name, const char *text)
{
	int fd = openat(p->dir, name, O_WRONLY | O_CREAT | O_EXCL, 0640);

	EQ(write(fd, text, strlen(text)), strlen(text));
	close(fd);
}

static void
pack(const struct place *p, const char *name, const char *top, size_t piece,
     struct buf *ret)
{
	const struct tar_writer_source from = { p->dir, name, .top = top };
	struct tar_writer *t;
	struct err e;
	ssize_t n = (ssize_t)piece;

	EQ(tar_writer_open(&from, &t, &e), 0);
	while (n == (ssize_t)piece) {
		n = tar_writer_read(t, buf_room(ret, piece), piece, &e);
		ret->len += n > 0 ? (size_t)n : 0;
	}
	OK(n >= 0);
	tar_writer_close(t);
}

/* Returns the message of an error, or "". */
static const char *
unpack(const struct place *p, const struct buf *tar, const char *top,
       struct err *e)
{
	const struct decompress_limits limits = { 1 << 30, 2000, 1 << 30 };
	const struct layer_files to = { .root = p->dir,
					.dir = "in",
					.top = top,
					.keep_types = true,
					.owners = LAYER_OWNERS_NONE };
	int fd = memfd_create("tar", MFD_CLOEXEC);
	struct decompress *u =
		decompress_new(decompress_read_fd, &fd, "it", &limits);
	uint64_t bytes;

	EQ(write(fd, tar->p, tar->len), tar->len);
	lseek(fd, 0, SEEK_SET);
	if (layer_unpack_files(&to, u, &bytes, e) == 0)
		e->msg[0] = '\0';
	decompress_free(u);
	close(fd);
	return e->msg;
}

static void
expect(const struct place *p, const char *name, const char *text)
{
	struct buf got = { 0 };

	read_whole(p->dir, name, &got);
	EQ_STR(buf_cstr(&got), text);
	buf_fini(&got);
}

T(names_are_relative_to_the_directory)
{
	struct buf tar = { 0 };
	struct place p;

	place_open(&p);
	make_file(&p, "f", "text");
	pack(&p, ".", NULL, 100, &tar);
	EQ(tar.len, 4 * BLOCK); /* header, contents, two empty blocks */
	EQ_STR(tar.p, "f");
	OK(memcmp(tar.p + BLOCK, "text", 4) == 0);
	buf_fini(&tar);
	place_close(&p);
}

T(all_comes_back)
{
	struct buf tar = { 0 };
	struct place a, b;
	char name[201], link[301], got[400];
	struct stat st, other;
	struct err e;

	place_open(&a);
	place_open(&b);
	memset(name, 'n', 200), name[200] = '\0';
	memset(link, 'l', 300), link[300] = '\0';
	EQ(mkdirat(a.dir, "d", 0750), 0);
	EQ(mkdirat(b.dir, "in", 0755), 0);
	EQ(mkdirat(a.dir, "d/ro", 0700), 0);
	EQ(mkdirat(a.dir, "d/ro/ro", 0700), 0);
	make_file(&a, "d/ro/ro/f", "in");
	EQ(fchmodat(a.dir, "d/ro/ro", 0500, 0), 0);
	EQ(fchmodat(a.dir, "d/ro", 0500, 0), 0);
	make_file(&a, "d/f", "text");
	EQ(linkat(a.dir, "d/f", a.dir, "d/h", 0), 0);
	EQ(symlinkat(link, a.dir, "d/l"), 0);
	EQ(mkfifoat(a.dir, "d/p", 0600), 0);
	snprintf(got, sizeof(got), "d/%s", name);
	make_file(&a, got, "long");
	pack(&a, "d", "d", 1000, &tar);
	EQ_STR(unpack(&b, &tar, "new", &e), "");
	expect(&b, "in/new/f", "text");
	expect(&b, "in/new/ro/ro/f", "in");
	EQ(fstatat(b.dir, "in/new/ro/ro", &st, 0), 0);
	EQ(st.st_mode, S_IFDIR | 0500);
	snprintf(got, sizeof(got), "in/new/%s", name);
	expect(&b, got, "long");
	EQ(readlinkat(b.dir, "in/new/l", got, sizeof(got)), 300);
	EQ(fstatat(b.dir, "in/new/h", &st, 0), 0);
	EQ(fstatat(b.dir, "in/new/f", &other, 0), 0);
	EQ(st.st_ino, other.st_ino);
	EQ(st.st_mode, S_IFREG | 0640);
	EQ(fstatat(b.dir, "in/new/p", &st, 0), 0);
	OK(S_ISFIFO(st.st_mode));
	EQ(fstatat(b.dir, "in/new", &st, 0), 0);
	EQ(st.st_mode, S_IFDIR | 0750);
	/* A second copy replaces the first one. */
	EQ_STR(unpack(&b, &tar, "new", &e), "");
	buf_fini(&tar);
	EQ(fchmodat(a.dir, "d/ro", 0700, 0), 0);
	EQ(fchmodat(a.dir, "d/ro/ro", 0700, 0), 0);
	EQ(fchmodat(b.dir, "in/new/ro", 0700, 0), 0);
	EQ(fchmodat(b.dir, "in/new/ro/ro", 0700, 0), 0);
	place_close(&a);
	place_close(&b);
}

T(nothing_gets_out)
{
	static const struct {
		struct entry v[4];
		const char *why, *there;
	} rows[] = {
		{ { { .name = "x/../../evil", .type = S_IFREG } },
		  "has a \"..\"",
		  NULL },
		{ { { .name = "/evil", .type = S_IFREG } }, "", "in/evil" },
		{ { { .name = "out", .type = S_IFLNK, .link = "/" },
		    { .name = "out/evil", .type = S_IFREG } },
		  "",
		  "evil" },
		{ { { .name = "out", .type = S_IFLNK, .link = "../../.." },
		    { .name = "out/evil", .type = S_IFREG } },
		  "",
		  "evil" },
		{ { { .name = "h", .type = 0, .link = "../../etc/passwd" } },
		  "hard link",
		  "in" },
		{ { { .name = "dir", .type = S_IFREG } },
		  "cannot overwrite directory",
		  "in/dir" },
		{ { { .name = "suid", .type = S_IFREG, .mode = 04755 } },
		  "",
		  "in/suid" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct buf tar = { 0 };
		struct place p;
		struct stat st;
		struct err e;

		place_open(&p);
		EQ(mkdirat(p.dir, "in", 0755), 0);
		EQ(mkdirat(p.dir, "in/dir", 0755), 0);
		layer_make(&tar, PLAIN, rows[i].v);
		OK(strstr(unpack(&p, &tar, NULL, &e), rows[i].why) != NULL);
		if (*rows[i].why == '\0')
			EQ_STR(e.msg, "");
		if (rows[i].there != NULL)
			EQ(fstatat(p.dir, rows[i].there, &st, 0), 0);
		if (rows[i].there != NULL)
			EQ(st.st_mode & S_ISUID, 0);
		EQ(access("/evil", F_OK), -1);
		buf_fini(&tar);
		place_close(&p);
	}
}
