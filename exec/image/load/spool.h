/*
 * spool.h - the members of an image archive. A tar on a pipe can be read only
 * once, and its members come in any order. So each is hashed, and stored in a
 * numbered file, or unpacked immediately if it looks like a layer. Names from
 * the archive are never used as file names; they are keys of a sorted table.
 */
#ifndef EXEC_IMAGE_LOAD_SPOOL_H
#define EXEC_IMAGE_LOAD_SPOOL_H

#include "core/base/arena.h"
#include "core/base/buf.h"
#include "core/base/err.h"
#include "exec/archive/digest.h"
#include "exec/archive/decompress.h"

#define SPOOL_MEMBERS_MAX 65536
#define SPOOL_TEXT_MAX (UINT32_C(4) << 20) /* bytes of a manifest or config */
#define SPOOL_LINKS_MAX 8		   /* links followed in a row */

struct arrival;
struct member_reader;

struct member {
	const char *name; /* cleaned by tree_clean() */
	const char *link; /* cleaned target of a link; NULL: a file */
	const char *file; /* its name in the spool */
	/* Set if it looked like a layer. Then there is no file. */
	const struct arrival *layer;
	uint64_t size;
	char hex[DIGEST_HEX_LEN + 1];
};

struct spool {
	int dir;	   /* borrowed; contains the files */
	const char *label; /* begins the names of files */
	/* Takes a member that looks like a layer: reads as much of it as it
	 * likes, and sets m->layer. A failure ends the load. */
	int (*unpack)(void *ctx, struct member_reader *in, struct member *m,
		      struct err *e);
	/* Returns the size of the tar stream of a layer that this host has, or
	 * 0. An archive may leave out such a layer. May be NULL. */
	uint64_t (*known)(void *ctx, const char *hex);
	void *ctx;
	struct arena a; /* for names */
	struct member *members;
	size_t count, cap;
};

/* The caller sets the fields up to ctx. */
void spool_init(struct spool *s);
void spool_fini(struct spool *s);

/*
 * Reads a whole archive. Accepts only files, links and directories. Names must
 * be relative and without "..", and links must stay inside.
 */
int spool_read(struct spool *s, int fd, const struct decompress_limits *limits,
	       struct err *e);
/* Moves the members of from, which must live as long as s. */
void spool_merge(struct spool *s, struct spool *from);
/*
 * Sorts the members, so that they can be found. Files below blobs/sha256/ must
 * match the digest in their name, and no name may have two contents.
 */
int spool_finish(struct spool *s, struct err *e);

/* Returns the digest in the name of a blob of an OCI layout, or NULL. */
const char *spool_blob_hex(const char *name);

/* Finds a file by its formatted name and follows links. Returns NULL if it does
 * not exist. */
const struct member *spool_findf(const struct spool *s, const char *fmt, ...)
	printf_like(2, 3);
/* Finds a file by its digest, whatever its name. */
const struct member *spool_hashed(const struct spool *s, const char *hex);
/* Returns the contents, at most SPOOL_TEXT_MAX bytes. */
int spool_text(const struct spool *s, const struct member *m, struct buf *ret,
	       struct err *e);
int spool_open(const struct spool *s, const struct member *m, int *ret_fd,
	       struct err *e);

#endif
