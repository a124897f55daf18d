/* tar_tree_test.c - paths are found among the files of an archive only. */
#include "exec/archive/tar_tree.h"

#include <errno.h>

#include "test/unit/exec/image/archive_make.h"

static int
read_bytes(void *ctx, void *p, size_t cap, size_t *ret_len, struct err *e)
{
	struct bytes *left = ctx;

	(void)e;
	*ret_len = min_u64(cap, left->len);
	memcpy(p, left->p, *ret_len);
	*left = (struct bytes){ left->p + *ret_len, left->len - *ret_len };
	return 0;
}

/* Returns NULL if the archive is refused. */
static struct tar_tree *
tree_of(const struct entry *entries, enum packing packing, size_t cut)
{
	owned(buf_fini) struct buf tar = { 0 };
	struct tar_tree *t = NULL;
	struct bytes left;
	struct err e;

	layer_make(&tar, packing, entries);
	left = (struct bytes){ (const uint8_t *)tar.p, tar.len - cut };
	return tar_tree_read(read_bytes, &left, (struct tar_spare){ 0 }, &t,
			     &e) == 0
		       ? t
		       : NULL;
}

static const struct entry project[] = {
	{ "./a/b/file", S_IFREG, .text = "old" },
	{ "a/b/file", S_IFREG, .text = "text" },
	{ "hard", 0, .link = "a/b/file" },
	{ "a/near", S_IFLNK, .link = "b" },
	{ "a/up", S_IFLNK, .link = "../.." },
	{ "host", S_IFLNK, .link = "/a" },
	{ "loop", S_IFLNK, .link = "loop" },
	{ 0 },
};

T(links_are_followed_within_the_archive)
{
	static const struct {
		const char *path;
		int code;
	} rows[] = {
		{ "a/b/file", 0 },	 { "hard", 0 },
		{ "a/near/file", 0 },	 { "a/near/../b/./file", 0 },
		{ "a/none", -ENOENT },	 { "../a/b/file", -EXDEV },
		{ "a/up/a", -EXDEV },	 { "host/b/file", -EXDEV },
		{ "loop/file", -ELOOP },
	};
	struct tar_tree *t = tree_of(project, GZIP, 0);
	const struct tar_node *n;

	OK(t != NULL);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		T_ROW(rows[i].path);
		EQ(tar_tree_find(t, rows[i].path, TAR_FOLLOW, &n),
		   rows[i].code);
		OK(rows[i].code != 0 ||
		   (n->data.len == 4 && memcmp(n->data.p, "text", 4) == 0));
	}
	EQ(tar_tree_find(t, "host", TAR_NO_FOLLOW, &n), 0);
	EQ(n->mode, S_IFLNK | 0777);
	EQ(tar_tree_find(t, "a", TAR_FOLLOW, &n), 0);
	tar_tree_descend(t, n);
	EQ(tar_tree_find(t, "near/file", TAR_FOLLOW, &n), 0);
	EQ(tar_tree_find(t, "../hard", TAR_FOLLOW, &n), -EXDEV);
	tar_tree_free(t);
}

/* With a part of a project, a deployment would remove the rest. */
T(an_archive_without_its_end_is_refused)
{
	for (size_t cut = 1024; cut < 4096; cut += 256)
		OK(tree_of(project, PLAIN, cut) == NULL);
	OK(tree_of(project, GZIP, 9) == NULL);
}

T(a_name_may_not_leave_the_top)
{
	static const struct entry rows[][3] = {
		{ { "../x", S_IFREG, .text = "" } },
		{ { "a", S_IFLNK, .link = "." },
		  { "a/x", S_IFREG, .text = "" } },
		{ { "a/x", S_IFREG, .text = "" },
		  { "a", S_IFLNK, .link = "/" } },
		{ { "a", 0, .link = "../x" } },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		OK(tree_of(rows[i], PLAIN, 0) == NULL);
}

static int
read_all(const struct buf *file, struct err *e)
{
	struct bytes left = { (const uint8_t *)file->p, file->len };
	struct tar_tree *t = NULL;
	const int r = tar_tree_read(read_bytes, &left, (struct tar_spare){ 0 },
				    &t, e);

	tar_tree_free(t);
	return r;
}

T(only_zeros_may_follow_a_compressed_archive)
{
	for (enum packing p = GZIP; p <= ZSTD; p++) {
		owned(buf_fini) struct buf tar = { 0 };
		struct err e;

		layer_make(&tar, p, project);
		while (tar.len < 102400)
			buf_putc(&tar, '\0');
		EQ(read_all(&tar, &e), 0);
		buf_putc(&tar, 'x');
		EQ(read_all(&tar, &e), -EPROTO);
	}
}

T(a_zip_is_named)
{
	owned(buf_fini) struct buf zip = { 0 };
	struct err e;

	buf_puts(&zip, "PK\3\4 and so on");
	EQ(read_all(&zip, &e), -EPROTO);
	OK(strstr(e.msg, "it is a zip") != NULL);
}

static int
repeat_header(void *header, void *p, size_t cap, size_t *ret_len, struct err *e)
{
	(void)e;
	*ret_len = min_u64(cap, 512);
	memcpy(p, header, *ret_len);
	return 0;
}

T(an_endless_archive_of_one_empty_file_is_refused)
{
	static const struct entry empty[] = { { "a", S_IFREG, .text = "" },
					      { 0 } };
	owned(buf_fini) struct buf tar = { 0 };
	struct tar_tree *t;
	struct err e;

	layer_make(&tar, PLAIN, empty);
	EQ(tar_tree_read(repeat_header, tar.p, (struct tar_spare){ 0 }, &t, &e),
	   -EFBIG);
	OK(strstr(e.msg, "files") != NULL);
}
