/*
 * tar.h - the entries of a tar stream. libarchive parses the tar; the stream is
 * decompressed by decompress.h, which counts and hashes it. The only file that
 * uses libarchive.
 */
#ifndef EXEC_ARCHIVE_TAR_H
#define EXEC_ARCHIVE_TAR_H

#include <sys/types.h>
#include <time.h>

#include "core/base/base.h"
#include "core/base/err.h"

struct tar_split_writer;
struct tar;
struct decompress;

struct tar_entry {
	const char *name; /* unchanged from the archive */
	const char *link; /* target of a symbolic or hard link, else NULL */
	bool hard;	  /* link is a hard link */
	mode_t mode;	  /* includes the type, S_IF* */
	uid_t uid;
	gid_t gid;
	uint64_t size;
	struct timespec mtime;
};

/* Borrows u, and record, which gets the bytes of the stream and may be NULL.
 * With a record, the stream is a layer, whose digest proves that it is whole:
 * it may be empty, or end right after the content of a file. */
struct tar *tar_new(struct decompress *u, struct tar_split_writer *record);
void tar_free(struct tar *t); /* t may be NULL */

/* Returns 1 and the next entry, valid until the next call, or 0 at the end. */
int tar_next(struct tar *t, struct tar_entry *ret, struct err *e);
/*
 * Returns 1, a piece of the entry's contents and its offset (files may be
 * sparse), or 0 at the end.
 */
int tar_piece(struct tar *t, const void **ret, size_t *ret_len,
	      uint64_t *ret_offset, struct err *e);
/* Returns the position of the last piece in the stream. */
uint64_t tar_position(const struct tar *t);
/* Reads what follows the last entry, so that the whole stream is hashed. */
int tar_drain(struct tar *t, struct err *e);
/* Returns the entry's next extended attribute, or false if there are no
 * more. */
bool tar_xattr(struct tar *t, const char **ret_name, const void **ret,
	       size_t *ret_len);
/* Returns whether a volume's archive includes this attribute. Other attributes,
 * such as SELinux labels, belong to a host or a file system. */
bool tar_xattr_is_data(const char *name);
/* After the last entry: returns whether a block of zeros followed it. Without
 * that, the archive may have been cut between two entries. */
bool tar_has_end(const struct tar *t);

#endif
