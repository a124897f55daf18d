/* child.h - starts this program again, for work on images that must not block
 * or endanger the daemon. */
#ifndef EXEC_OS_CHILD_H
#define EXEC_OS_CHILD_H

#include <sys/types.h>

#include "core/base/err.h"

struct image_child {
	pid_t pid;
	int in_fd;  /* its stdin */
	int out_fd; /* its stdout */
};

/* argv ends with NULL. Both pipes are O_NONBLOCK and O_CLOEXEC; the caller
 * closes them. */
int image_child_start(const char *self, const char *const argv[],
		      struct image_child *ret, struct err *e);

#endif
