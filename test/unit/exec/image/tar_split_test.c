/* tar_split_test.c - unpacks layers and reads their tar streams again. */
#include "exec/archive/tar_split.h"

#include <sys/xattr.h>
#include <errno.h>
#include <unistd.h>

#include "exec/archive/layer.h"
#include "exec/archive/tar_split_files.h"
#include "exec/archive/tar_split_writer.h"
#include "test/unit/exec/image/archive_make.h"
#include "test/unit/exec/image/scratch.h"
#include "exec/os/fs.h"

/* ROOT/images with one layer. */
struct store {
	struct scratch s;
	int dir;
	char hex[DIGEST_HEX_LEN + 1];
};

/* Reads short pieces, so that many entries span two of them. */
static int
read_piece(void *fd, void *p, size_t cap, size_t *ret_len, struct err *e)
{
	return decompress_read_fd(fd, p, min_u64(cap, 65536), ret_len, e);
}

/* Unpacks a layer as the loader does. Returns the message of an error, or "".
 */
static const char *
unpack(struct store *t, const struct buf *tar, struct err *e)
{
	struct layer_budget budget = { .bytes = 1 << 30, .entries = 1 << 20 };
	struct decompress_limits limits = { 1 << 30, 2000, 1 << 30 };
	struct layer_target to = { 0 };
	char name[128];
	struct decompress *u;
	uint64_t bytes;
	int fd = memfd_create("tar", MFD_CLOEXEC), tmp;

	t_needs_root(); /* to set the owners of files */
	digest_of(tar->p, tar->len, t->hex);
	EQ(write(fd, tar->p, tar->len), tar->len);
	lseek(fd, 0, SEEK_SET);
	u = decompress_new(read_piece, &fd, "it", &limits);
	snprintf(name, sizeof(name), "layers/%s", t->hex);
	EQ(fs_remove_at(t->dir, name, NULL), 0);
	EQ(mkdirat(t->dir, name, 0755), 0);
	to.root = openat(t->dir, name, O_RDONLY | O_DIRECTORY);
	tmp = openat(t->dir, "tmp", O_RDONLY | O_DIRECTORY);
	EQ(tar_split_writer_new(tmp, &to.record, e), 0);
	e->msg[0] = '\0';
	if (layer_unpack(&to, u, &budget, &bytes, e) == 0)
		EQ(tar_split_files_commit(t->dir, tmp, t->hex, e), 0);
	tar_split_writer_free(to.record);
	decompress_free(u);
	close(tmp);
	close(to.root);
	close(fd);
	return e->msg;
}

static void
store_open(struct store *t)
{
	char path[128];

	scratch_open(&t->s);
	snprintf(path, sizeof(path), "%s/images", t->s.root);
	t->dir = open(path, O_RDONLY | O_DIRECTORY);
	OK(mkdirat(t->dir, "layers", 0700) == 0 || errno == EEXIST);
	OK(mkdirat(t->dir, "streams", 0700) == 0 || errno == EEXIST);
	OK(mkdirat(t->dir, "tmp", 0700) == 0 || errno == EEXIST);
}

static void
store_close(struct store *t)
{
	close(t->dir);
	scratch_close(&t->s);
}

/* Returns the message of an error, or "". */
static const char *
read_stream(struct store *t, size_t piece, struct buf *ret, struct err *e)
{
	struct tar_split *s = NULL;
	size_t len = 1;
	int r = tar_split_open(t->dir, t->hex, &s, e);

	e->msg[0] = r < 0 ? e->msg[0] : '\0';
	while (r == 0 && len > 0) {
		r = tar_split_read(s, buf_room(ret, piece), piece, &len, e);
		ret->len += r == 0 ? len : 0;
	}
	if (r == 0)
		EQ(ret->len, tar_split_size(s));
	tar_split_close(s);
	return e->msg;
}

static void
comes_back(struct store *t, const struct buf *tar, size_t piece)
{
	struct buf got = { 0 };
	struct err e;

	EQ_STR(read_stream(t, piece, &got, &e), "");
	EQ(got.len, tar->len);
	OK(memcmp(got.p, tar->p, tar->len) == 0);
	buf_fini(&got);
}

static size_t
record_size(struct store *t)
{
	char name[128];
	struct stat st;

	snprintf(name, sizeof(name), "streams/%s", t->hex);
	EQ(fstatat(t->dir, name, &st, 0), 0);
	return (size_t)st.st_size;
}

static char long_text[200000];

static void
fill_text(void)
{
	uint32_t x = 1;

	for (size_t i = 0; i < sizeof(long_text) - 1; i++) {
		x = x * 1664525 + 1013904223;
		long_text[i] = (char)('!' + (x >> 24) % 90);
	}
}

T(entries_that_replace_others_come_back)
{
	const struct entry entries[] = {
		{ .name = "a/", .type = S_IFDIR },
		{ .name = "a/b", .type = S_IFREG, .text = long_text },
		{ .name = "a/b", .type = S_IFREG, .text = long_text + 1 },
		{ .name = "a/c", .type = S_IFREG, .text = long_text + 2 },
		{ .name = "hard", .link = "a/c" },
		{ .name = "a", .type = S_IFREG, .text = long_text + 3 },
		{ .name = "a", .type = S_IFDIR },
		{ .name = "a/b", .type = S_IFREG, .text = long_text + 4 },
		{ .name = "link", .type = S_IFLNK, .link = "/x/../a" },
		{ .name = "link/b", .type = S_IFREG, .text = long_text + 5 },
		{ .name = "link/d", .type = S_IFREG, .text = long_text + 6 },
		{ .name = "link", .type = S_IFDIR },
		{ .name = "link/d", .type = S_IFREG, .text = long_text + 7 },
		{ .name = "a/.wh.d", .type = S_IFREG, .text = "" },
		{ .name = "null", .type = S_IFCHR },
		{ .name = ".wh..wh.plnk", .type = S_IFREG, .text = long_text },
		{ .name = "hard", .type = S_IFLNK, .link = "a" },
		{ .name = "q/r", .type = S_IFREG, .text = long_text },
		{ .name = "q/r", .type = S_IFDIR },
		{ .name = "q", .type = S_IFIFO },
		{ 0 },
	};
	struct buf tar = { 0 };
	struct store t;
	struct err e;

	fill_text();
	layer_make(&tar, PLAIN, entries);
	store_open(&t);
	EQ_STR(unpack(&t, &tar, &e), "");
	comes_back(&t, &tar, 65536);
	comes_back(&t, &tar, 13);
	/* Only the aufs metadata is stored in the record. */
	OK(record_size(&t) < sizeof(long_text) + 20000);
	store_close(&t);
	buf_fini(&tar);
}

T(a_layer_of_an_earlier_release_gets_its_record)
{
	static const struct entry entries[] = {
		{ .name = "a", .type = S_IFREG, .text = long_text },
		{ 0 },
	};
	struct buf tar = { 0 }, archive = { 0 }, lines = { 0 }, body = { 0 };
	struct strings none = { 0 };
	char path[160];
	struct stat was, now;
	struct store t;
	struct err e;

	fill_text();
	store_open(&t);
	layer_make(&tar, PLAIN, entries);
	digest_of(tar.p, tar.len, t.hex);
	docker_make(&archive, PLAIN, "web:1", &tar, t.hex);
	EQ(scratch_load(&t.s, &archive, &lines, &e), 0);
	comes_back(&t, &tar, 65536);
	tar_split_files_remove(t.dir, t.hex);
	snprintf(path, sizeof(path), "layers/%s", t.hex);
	EQ(fstatat(t.dir, path, &was, 0), 0);
	EQ(scratch_load(&t.s, &archive, &lines, &e), 0);
	comes_back(&t, &tar, 65536);
	/* Containers may use the layer, so it stays. */
	EQ(fstatat(t.dir, path, &now, 0), 0);
	EQ(now.st_ino, was.st_ino);
	EQ(images_api_remove(t.s.images, "web:1", false, &none, &body), 200);
	EQ(count_entries(&t.s, "streams"), 0);
	buf_fini(&tar);
	buf_fini(&archive);
	buf_fini(&lines);
	buf_fini(&body);
	store_close(&t);
}

/* ---- random streams -------------------------------------------------- */

static uint32_t seed;

static uint32_t
draw(uint32_t n)
{
	seed = seed * 1664525 + 1013904223;
	return (uint32_t)((uint64_t)(seed >> 8) * n >> 24);
}

static void
random_name(char ret[400])
{
	static const char *const parts[] = { "a", "b", "usr", "x.y", "L" };
	int len = 0;

	for (uint32_t depth = 1 + draw(3); depth > 0; depth--)
		len += snprintf(ret + len, 60, "%s%s", len > 0 ? "/" : "",
				parts[draw(ARRAY_LEN(parts))]);
	if (draw(10) == 0) {
		memset(ret + len, 'n', 200);
		ret[len + 200] = '\0';
	}
}

static void
random_entry(struct archive *a)
{
	static const mode_t types[] = { S_IFREG, S_IFREG, S_IFREG, S_IFREG,
					S_IFDIR, S_IFDIR, S_IFLNK, S_IFIFO };
	struct archive_entry *at = archive_entry_new();
	mode_t type = types[draw(ARRAY_LEN(types))];
	uint32_t size = draw(3) == 0 ? draw(190000) : draw(700), from = 0;
	char name[400];

	random_name(name);
	archive_entry_set_pathname(at, name);
	archive_entry_set_filetype(at, type);
	archive_entry_set_perm(at, 0755);
	archive_entry_set_uid(at, draw(5) == 0 ? 4000000 : 1);
	archive_entry_set_mtime(at, draw(1000000), draw(2) * 5000);
	if (type == S_IFLNK)
		archive_entry_set_symlink(at, draw(2) ? "/a" : "b");
	if (type == S_IFREG)
		archive_entry_set_size(at, size);
	if (type == S_IFREG && draw(4) == 0)
		archive_entry_xattr_add_entry(at, "user.x", "value", 5);
	if (type == S_IFREG && size > 3000 && draw(4) == 0) {
		archive_entry_sparse_add_entry(at, 512, 700);
		archive_entry_sparse_add_entry(at, 2048, size - 2500);
	}
	/* Some formats cannot hold some entries. */
	if (archive_write_header(a, at) >= ARCHIVE_WARN && type == S_IFREG)
		from = size;
	if (from > 0)
		OK(archive_write_data(a, long_text + draw(9), from) > 0);
	archive_entry_free(at);
}

static void
random_layer(struct buf *out)
{
	/* By number, all formats would be linked, with what they need. */
	static int (*const formats[])(struct archive *) = {
		archive_write_set_format_pax,
		archive_write_set_format_pax_restricted,
		archive_write_set_format_gnutar,
		archive_write_set_format_ustar,
	};
	struct archive *a = archive_write_new();

	EQ(formats[draw(ARRAY_LEN(formats))](a), ARCHIVE_OK);
	EQ(archive_write_set_bytes_in_last_block(a, draw(2) ? 1 : 10240),
	   ARCHIVE_OK);
	EQ(archive_write_open(a, out, NULL, archive_make_write, NULL),
	   ARCHIVE_OK);
	for (uint32_t i = 3 + draw(30); i > 0; i--)
		random_entry(a);
	tar_end(a);
	/* Data after the end, which readers ignore. */
	if (draw(4) == 0)
		buf_put(out, long_text, draw(100000));
}

/* Random entries may contradict each other: such layers are refused. */
T(random_streams_come_back)
{
	struct store t;
	struct err e;
	int valid = 0;

	fill_text();
	store_open(&t);
	for (uint32_t i = 1; i < T_TRIES(300); i++) {
		struct buf tar = { 0 };
		char row[40];

		seed = i;
		snprintf(row, sizeof(row), "seed %u", i);
		T_ROW(row);
		random_layer(&tar);
		if (*unpack(&t, &tar, &e) == '\0') {
			comes_back(&t, &tar, 1 + draw(100000));
			valid++;
		}
		buf_fini(&tar);
		T_ROW("");
	}
	OK(valid > T_TRIES(15));
	store_close(&t);
}

/* ---- damage ---------------------------------------------------------- */

static void
append(struct store *t, const char *fmt, const char *text)
{
	char name[160];
	int fd;

	snprintf(name, sizeof(name), fmt, t->hex);
	fd = openat(t->dir, name, O_WRONLY | O_APPEND);
	EQ(write(fd, text, strlen(text)), strlen(text));
	close(fd);
}

static void
fails_with(struct store *t, const char *why)
{
	struct buf got = { 0 };
	struct err e;

	T_ROW(why);
	OK(strstr(read_stream(t, 4096, &got, &e), why) != NULL);
	buf_fini(&got);
}

T(a_changed_layer_never_looks_complete)
{
	static const struct entry entries[] = {
		{ .name = "a", .type = S_IFREG, .text = long_text },
		{ .name = "b", .type = S_IFREG, .text = long_text + 1 },
		{ 0 },
	};
	struct buf tar = { 0 };
	struct store t;
	struct err e;
	char path[160];

	fill_text();
	store_open(&t);
	layer_make(&tar, PLAIN, entries);
	EQ_STR(unpack(&t, &tar, &e), "");
	/* Longer is as it was, as far as the record goes. */
	append(&t, "layers/%s/a", "more");
	comes_back(&t, &tar, 4096);
	snprintf(path, sizeof(path), "layers/%s/a", t.hex);
	EQ(unlinkat(t.dir, path, 0), 0);
	fails_with(&t, "a file is missing");
	/* The reader does not follow it. */
	EQ(symlinkat("b", t.dir, path), 0);
	fails_with(&t, "a file is missing");
	EQ(unlinkat(t.dir, path, 0), 0);
	close(openat(t.dir, path, O_WRONLY | O_CREAT, 0600));
	append(&t, "layers/%s/a", "short");
	fails_with(&t, "shorter than it was");
	append(&t, "layers/%s/a", long_text);
	fails_with(&t, "files were changed");
	tar_split_files_remove(t.dir, t.hex);
	fails_with(&t, "an older version of swarm");
	buf_fini(&tar);
	store_close(&t);
}
