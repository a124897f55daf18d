/* origin.h - reads the files of a volume that programs may be changing. */
#ifndef EXEC_COPIER_ORIGIN_H
#define EXEC_COPIER_ORIGIN_H

#include "exec/copier/inode.h"
#include "exec/copier/subpath.h"

struct origin {
	struct workdir workdir; /* the owner calls workdir_fini() */
	uint64_t settle_ms;
	bool has_true_times, can_clone;
	struct err *e;
};

/* data is borrowed. settle_ms: see struct copier_sender. */
void origin_init(struct origin *o, int data, uint64_t settle_ms, struct err *e);
/* As subpath_join(), with a message. */
int origin_join(const char *dir, const char *name, struct buf *path,
		struct err *e);
/* Describes a failure of inode_read(), and returns code. */
int origin_fail(const char *path, int code, struct err *e);
/* As inode_read(), with a message about path. */
int origin_read(const struct origin *o, const char *name, const char *path,
		struct arena *a, struct inode *ret);
/* Returns a descriptor of a regular file, or -errno. */
int origin_open(struct origin *o, const char *path);
/* Returns whether an error means that the tree has changed, or that a program
 * has a lease on the file. */
bool origin_is_gone(int code);

uint64_t origin_stamp(int fd); /* 0 after a failure */
/* Returns true if, from now on, the content cannot change without a new
 * ctime. */
bool origin_flush(int fd);

/*
 * The wall clock minus the time since the boot. Stamps are comparable only
 * while it stays the same. After the clock was set, a ctime may occur a second
 * time, and a restart may lose data under an unchanged ctime.
 */
int64_t origin_booted_ms(void);
bool origin_same_boot(int64_t x_ms, int64_t y_ms);

#endif
