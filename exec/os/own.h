/* own.h - file descriptors that are closed at the end of their scope. */
#ifndef EXEC_OS_OWN_H
#define EXEC_OS_OWN_H

#include <errno.h>
#include <unistd.h>

#include "core/base/base.h"

/* Keeps errno, so that closing does not hide the reason of an earlier
 * failure. */
static inline void
own_fd_end(int *fd)
{
	int saved = errno;

	if (*fd >= 0)
		(void)close(*fd);
	errno = saved;
}

/* Passes ownership to the caller. */
static inline int
take_fd(int *fd)
{
	int got = *fd;

	*fd = -1;
	return got;
}

#define own_fd owned(own_fd_end)

#endif
