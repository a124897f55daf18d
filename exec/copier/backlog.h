/* backlog.h - a file to which the copier appends what it must remember, so
 * that its memory stays small. The functions return 0 or -errno. */
#ifndef EXEC_COPIER_BACKLOG_H
#define EXEC_COPIER_BACKLOG_H

#include "core/codec/type.h"

struct backlog {
	int fd;		  /* owned; -1: none */
	uint64_t written; /* the length of the file */
	struct buf tail;  /* follows the file */
	struct buf window;
	uint64_t window_at;
};

/* Returns a descriptor of a new file in dir that has no name. Even an empty one
 * makes the disk write, unlike one in BACKLOG_MEMORY, which cannot be stored.
 */
#define BACKLOG_MEMORY INT32_MAX
int backlog_scratch(int dir);
/* Syncs such a file, and gives it a name unless it has one. */
int backlog_store(int dir, const char *name, int fd);
void backlog_fini(struct backlog *b);
uint64_t backlog_len(const struct backlog *b);

int backlog_append(struct backlog *b, const void *p, size_t len);
int backlog_copy(struct backlog *b, struct backlog *from, uint64_t at,
		 uint64_t len);
int backlog_flush(struct backlog *b);
/* Fast if calls go forward in small steps. */
int backlog_read(struct backlog *b, uint64_t at, void *ret, size_t len);

int backlog_put(struct backlog *b, const struct type *t, const void *record);
/* Reads the record at *at into a, and moves *at to the next one. */
int backlog_get(struct backlog *b, const struct type *t, uint64_t *at,
		struct arena *a, void *ret);
/* The same for a string, which replaces the content of ret. */
int backlog_put_text(struct backlog *b, const char *text);
int backlog_get_text(struct backlog *b, uint64_t *at, struct buf *ret);

#endif
