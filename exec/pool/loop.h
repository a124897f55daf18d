/* loop.h - the loop device that exposes a file as a disk. */
#ifndef EXEC_POOL_LOOP_H
#define EXEC_POOL_LOOP_H

#include "core/base/err.h"

struct loop_device {
	int fd; /* -1: none */
	char path[32];
};

/* Finds the device that has the file, or attaches one. The kernel detaches it
 * when it is neither open nor mounted. */
int loop_open(int file, struct loop_device *ret, struct err *e);
/* Call this when the file has grown. */
int loop_grow(const struct loop_device *l, struct err *e);
/* Closes the device of a deleted file, and renews it for its next user. */
void loop_give_up(struct loop_device *l);
void loop_close(struct loop_device *l);

#endif
