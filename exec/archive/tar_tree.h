/*
 * tar_tree.h - the files of an archive, in memory. Nothing is written, and a
 * path is looked up only among them, so no name or link can lead to the host.
 */
#ifndef EXEC_ARCHIVE_TAR_TREE_H
#define EXEC_ARCHIVE_TAR_TREE_H

#include <sys/types.h>

#include "core/codec/type.h"
#include "exec/archive/decompress.h"

#define TAR_TREE_FILES_MAX 200000
/* A larger file is kept in the spare memory, or else listed without its data.
 * No config may be that large. */
#define TAR_TREE_FILE_BYTES_MAX (1U << 20)
#define TAR_TREE_MIB_MAX 256 /* without the spare memory */

struct tar_node {
	const char *name; /* in its folder */
	mode_t mode;	  /* with the type */
	uint64_t size;
	struct bytes data; /* of a link: its target, terminated */
	struct timespec mtime;
	struct tar_node *up;	    /* NULL for the top */
	struct tar_node *in, *next; /* its files, in no order */
};

struct tar_tree;

/* Zeroed memory, such as a mapped file, which must outlive the tree. */
struct tar_spare {
	uint8_t *p;
	uint64_t size;
};

/* Reads a whole tar, which may be compressed. Fails if it is cut off, or if a
 * name leaves its top. */
int tar_tree_read(decompress_read_fn *read, void *ctx, struct tar_spare spare,
		  struct tar_tree **ret, struct err *e);
void tar_tree_free(struct tar_tree *t); /* wipes the data; t may be NULL */

const struct tar_node *tar_tree_top(const struct tar_tree *t);
/* Makes a folder the root of the tree. It must be in the current root. */
void tar_tree_descend(struct tar_tree *t, const struct tar_node *folder);

enum tar_last_link { TAR_FOLLOW = 1, TAR_NO_FOLLOW };
/* Finds a path relative to the top. Fails with -ENOENT, -ELOOP, or -EXDEV if
 * ".." or a link leaves the top. */
int tar_tree_find(const struct tar_tree *t, const char *path,
		  enum tar_last_link last, const struct tar_node **ret);

#endif
