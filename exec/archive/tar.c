/* tar.c - reads tar streams with libarchive; see tar.h. */
#include "exec/archive/tar.h"

#include <archive.h>
#include <archive_entry.h>
#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "exec/archive/tar_split_writer.h"
#include "exec/archive/decompress.h"

#define TAR_BLOCK 262144 /* large writes cost the kernel less per byte */
#define TAR_RECORD 512
#define ZIP_MAGIC "PK\3\4"

struct tar {
	struct decompress *u;
	struct tar_split_writer *record; /* may be NULL */
	struct archive *a;
	struct archive_entry *at;
	bool opened, filled, is_zip;
	uint64_t read_bytes;  /* of the stream so far */
	uint64_t content_end; /* in the stream, of the last entry */
	struct err why;	      /* error of the underlying stream */
	int why_code;	      /* 0: no error in the underlying stream */
	char block[TAR_BLOCK];
};

/* libarchive counts the bytes of a piece when the next one is read. */
uint64_t
tar_position(const struct tar *t)
{
	return (uint64_t)archive_filter_bytes(t->a, 0);
}

static int
read_block(struct tar *t, uint64_t parsed, size_t *ret_len, struct err *e)
{
	int r;

	if (t->record != NULL)
		tar_split_writer_release(t->record, parsed);
	r = decompress_read(t->u, t->block, sizeof(t->block), ret_len, e);
	if (r == 0 && t->record != NULL)
		tar_split_writer_put(t->record, t->block, *ret_len);
	return r;
}

/*
 * Returns how many zeros libarchive needs after the end of a layer. Go reads an
 * empty stream, and one that omits the padding of its last file, so builders
 * write them. Nothing is added to a file's content.
 */
static size_t
missing_zeros(const struct tar *t)
{
	uint64_t padded_end = t->content_end + -t->content_end % TAR_RECORD;

	if (t->record == NULL || t->filled)
		return 0;
	if (t->read_bytes == 0)
		return 2 * TAR_RECORD;
	return t->read_bytes >= t->content_end && t->read_bytes < padded_end
		       ? (size_t)(padded_end - t->read_bytes)
		       : 0;
}

static la_ssize_t
on_read(struct archive *a, void *ctx, const void **ret)
{
	struct tar *t = ctx;
	size_t len = 0;
	int r = read_block(t, tar_position(t), &len, &t->why);

	if (r < 0) {
		t->why_code = r;
		archive_set_error(a, EIO, "see below");
		return -1;
	}
	if (t->read_bytes == 0 && len >= strlen(ZIP_MAGIC))
		t->is_zip = memcmp(t->block, ZIP_MAGIC, strlen(ZIP_MAGIC)) == 0;
	t->read_bytes += len;
	if (len == 0) {
		len = missing_zeros(t);
		memset(t->block, 0, len);
		t->filled = true;
	}
	*ret = t->block;
	return (la_ssize_t)len;
}

struct tar *
tar_new(struct decompress *u, struct tar_split_writer *record)
{
	struct tar *t = mem_new(sizeof(*t));

	t->u = u;
	t->record = record;
	t->a = archive_read_new();
	if (t->a == NULL)
		fatal("out of memory");
	if (archive_read_support_format_tar(t->a) != ARCHIVE_OK)
		fatal("libarchive has no tar reader");
	return t;
}

void
tar_free(struct tar *t)
{
	if (t == NULL)
		return;
	/* Opened for reading, so it cannot fail. */
	(void)archive_read_free(t->a);
	mem_free(t);
}

static int
failed(struct tar *t, struct err *e)
{
	const char *why = archive_error_string(t->a);

	if (t->why_code < 0) {
		*e = t->why;
		return t->why_code;
	}
	if (t->is_zip)
		return err_set(e, -EPROTO,
			       "it is a zip file, not a tar archive: unpack "
			       "it, and pack the files with \"tar -czf\"");
	return err_set(e, -EPROTO, "the tar archive is damaged: %s",
		       why ? why : "unknown error");
}

static void
describe(struct archive_entry *at, struct tar_entry *ret)
{
	const char *hard = archive_entry_hardlink(at);

	*ret = (struct tar_entry){
		.name = archive_entry_pathname(at),
		.link = hard ? hard : archive_entry_symlink(at),
		.hard = hard != NULL,
		.mode = archive_entry_mode(at),
		.uid = (uid_t)archive_entry_uid(at),
		.gid = (gid_t)archive_entry_gid(at),
		.mtime = { .tv_sec = archive_entry_mtime(at),
			   .tv_nsec = archive_entry_mtime_nsec(at) },
	};
	if (!ret->hard && S_ISREG(ret->mode))
		ret->size = (uint64_t)archive_entry_size(at);
}

int
tar_next(struct tar *t, struct tar_entry *ret, struct err *e)
{
	int r;

	if (!t->opened) {
		r = archive_read_open(t->a, t, NULL, on_read, NULL);
		if (r != ARCHIVE_OK)
			return failed(t, e);
		t->opened = true;
	}
	r = archive_read_next_header(t->a, &t->at);
	if (r == ARCHIVE_EOF)
		return 0;
	/* A warning means that a name is not UTF-8. Use it unchanged. */
	if (r != ARCHIVE_OK && r != ARCHIVE_WARN)
		return failed(t, e);
	describe(t->at, ret);
	t->content_end = tar_position(t) + ret->size;
	if (ret->name == NULL || *ret->name == '\0')
		return err_set(e, -EPROTO,
			       "the tar archive has an entry "
			       "without a name");
	archive_entry_xattr_reset(t->at);
	return 1;
}

int
tar_piece(struct tar *t, const void **ret, size_t *ret_len,
	  uint64_t *ret_offset, struct err *e)
{
	la_int64_t offset = 0;
	int r = archive_read_data_block(t->a, ret, ret_len, &offset);

	if (r == ARCHIVE_EOF)
		return 0;
	if (r != ARCHIVE_OK && r != ARCHIVE_WARN)
		return failed(t, e);
	if (offset < 0)
		return err_set(e, -EPROTO,
			       "the tar archive is damaged: "
			       "a negative offset");
	*ret_offset = (uint64_t)offset;
	return 1;
}

int
tar_drain(struct tar *t, struct err *e)
{
	size_t len = 1;
	int r = 0;

	while (r == 0 && len > 0)
		r = read_block(t, UINT64_MAX, &len, e);
	return r;
}

bool
tar_xattr(struct tar *t, const char **ret_name, const void **ret,
	  size_t *ret_len)
{
	return archive_entry_xattr_next(t->at, ret_name, ret, ret_len) ==
	       ARCHIVE_OK;
}

/* XFS shows each ACL a second time, in its own format. */
bool
tar_xattr_is_data(const char *name)
{
	if (str_starts(name, "trusted."))
		return !str_starts(name, "trusted.SGI_ACL_");
	return str_starts(name, "user.") ||
	       str_starts(name, "system.posix_acl_") ||
	       str_eq(name, "security.capability");
}

bool
tar_has_end(const struct tar *t)
{
	return tar_position(t) > (uint64_t)archive_read_header_position(t->a);
}
