/*
 * doc.h - a YAML document as a tree that records the file and line of each
 * value, for use in messages. Aliases and merge keys are resolved. Everything
 * is in the caller's arena.
 */
#ifndef CORE_COMPOSE_DOC_H
#define CORE_COMPOSE_DOC_H

#include "core/base/arena.h"
#include "core/base/base.h"
#include "core/base/err.h"

/* Limits of a document. An error names the limit that was exceeded. */
#define DOC_BYTES_MAX (16U << 20) /* also with aliases expanded */
#define DOC_COUNT_MAX 100	  /* documents in a file */
#define DOC_DEPTH_MAX 64
#define DOC_NODES_MAX 1000000 /* with aliases expanded */

enum doc_kind {
	DOC_NULL = 1,
	DOC_BOOL,
	DOC_INT, /* decimal, 0x, 0o and, as Docker reads it, 0644: octal */
	DOC_FLOAT,
	DOC_STRING,
	DOC_LIST,
	DOC_MAP,
};

/* How a member of an override file is combined with the member in the previous
 * file. */
enum doc_tag {
	DOC_MERGE,
	DOC_RESET,    /* !reset: removes the member */
	DOC_OVERRIDE, /* !override: nothing of the other one stays */
};

/* The directory that a path was relative to before it was made absolute. */
enum doc_anchor { DOC_AT_ROOT, DOC_AT_FILE, DOC_AT_HOME };

struct doc {
	enum doc_kind kind;
	/* The text of a scalar as it is written, without quotes. */
	const char *text;
	int64_t number; /* DOC_INT, DOC_BOOL */
	enum doc_tag tag;
	bool quoted;	 /* a string by its quotes, or a block */
	bool filled;	 /* a variable was filled in: "3" may be a number */
	const char *key; /* in a DOC_MAP: this member's name */
	struct doc *v;	 /* DOC_LIST, DOC_MAP: in the order of the file */
	uint32_t count;
	const char *file; /* as the user named it */
	uint32_t line;	  /* from 1 */
	enum doc_anchor anchor;
	const char *written; /* the text with its variables; or NULL */
};

/*
 * Reads the documents of a file into a list that has at least one member. Empty
 * documents are left out. Accepts UTF-8 with and without a byte order mark,
 * UTF-16 with one, and CRLF. Fails with -EINVAL and "FILE:LINE: ..." for a tab
 * in the indentation, a duplicate key, an unknown alias, another encoding, and
 * any other invalid YAML.
 */
int doc_read_all(const char *file, const void *text, size_t len,
		 struct arena *a, struct doc **ret, struct err *e);
/* The same, but returns the first document. */
int doc_read(const char *file, const void *text, size_t len, struct arena *a,
	     struct doc **ret, struct err *e);

/* Returns the member, or NULL if there is none or d is no map (or NULL). */
struct doc *doc_get(const struct doc *d, const char *key);
/* Sets *ret to a copy whose lists and maps can be changed. */
void doc_copy(const struct doc *d, struct arena *a, struct doc *ret);
/* Returns whether both have the same values, ignoring the order of members. */
bool doc_equal(const struct doc *x, const struct doc *y);
/* Puts the member, which has a key, into the map, in place of one with the same
 * key. The map's members may move. */
void doc_put(struct doc *map, const struct doc *member, struct arena *a);
/* Removes the member, if there is one. */
void doc_drop(struct doc *map, const char *key);

#endif
