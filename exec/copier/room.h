/* room.h - keeps the copier from filling a disk. */
#ifndef EXEC_COPIER_ROOM_H
#define EXEC_COPIER_ROOM_H

#include "core/base/err.h"

/* Fails with -ENOSPC if less than 5% of fd's file system or 1 GiB, whichever is
 * smaller, would stay free. */
int room_check(int fd, uint64_t bytes, uint64_t inodes, struct err *e);

#endif
