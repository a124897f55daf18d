/* handle.h - opens a file on ext4 by its inode number. */
#ifndef EXEC_COPIER_TRACKER_HANDLE_H
#define EXEC_COPIER_TRACKER_HANDLE_H

#include "core/base/base.h"

/* ext4 gives each new file a random generation, so a reused number differs. */
struct handle {
	uint32_t inode;
	uint32_t generation; /* 0: any */
};

/* dir is on the file system. Returns a descriptor or -errno: -ESTALE if there
 * is no such file. */
int handle_open(int dir, struct handle h, int flags);
/* Returns the generation of the file that has this number now, or 0. */
uint32_t handle_generation(int dir, uint32_t inode);

#endif
