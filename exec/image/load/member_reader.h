/*
 * member_reader.h - the contents of an archive's member while they arrive:
 * hashes them, and detects from their first bytes whether they may be a layer.
 */
#ifndef EXEC_IMAGE_LOAD_MEMBER_READER_H
#define EXEC_IMAGE_LOAD_MEMBER_READER_H

#include "core/base/err.h"
#include "exec/archive/hasher.h"

#define MEMBER_READER_HEAD 512 /* a tar header */

struct tar;
struct tar_entry;

enum member_reader_kind {
	MEMBER_READER_OTHER,
	MEMBER_READER_TAR,
	MEMBER_READER_PACKED, /* compressed */
};

struct member_reader {
	struct tar *tar;
	const struct tar_entry *entry;
	uint64_t size; /* read so far */
	struct hasher *hash;
	unsigned char head[MEMBER_READER_HEAD];
	size_t head_at, head_len;
	const char *piece; /* the bytes after head */
	size_t piece_len;
	bool ended;
	/* Why the archive could not be read on; code 0: it could. */
	int code;
	struct err why;
};

/* Begins with the current entry of t. All its bytes go to h. All three are
 * borrowed. */
int member_reader_begin(struct member_reader *in, struct tar *t,
			const struct tar_entry *en, struct hasher *h,
			struct err *e);
enum member_reader_kind member_reader_kind(const struct member_reader *in);
/* Returns at most cap bytes; *ret_len is 0 only at the end. ctx is a struct
 * inflow: this is an decompress_read_fn. Fails with -EPERM if the file is
 * sparse. */
int member_reader_read(void *ctx, void *p, size_t cap, size_t *ret_len,
		       struct err *e);
/* Reads the rest, so that all of it is hashed. */
int member_reader_end(struct member_reader *in, struct err *e);

#endif
