/* handle.c - see handle.h. */
#include "exec/copier/tracker/handle.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>

#include "exec/os/fs.h"

#define FILEID_INO32_GEN 1 /* the kernel's type for a struct handle */

union kernel_handle {
	struct file_handle head;
	uint8_t bytes[sizeof(struct file_handle) + sizeof(struct handle)];
};

int
handle_open(int dir, struct handle h, int flags)
{
	union kernel_handle k = { .head.handle_bytes = sizeof(h),
				  .head.handle_type = FILEID_INO32_GEN };
	int fd;

	memcpy(k.bytes + sizeof(k.head), &h, sizeof(h));
	fd = open_by_handle_at(dir, &k.head, flags | O_CLOEXEC);
	return fd < 0 ? -errno : fd;
}

uint32_t
handle_generation(int dir, uint32_t inode)
{
	own_fd int fd = handle_open(dir, (struct handle){ inode, 0 }, O_PATH);
	union kernel_handle k = { .head.handle_bytes = sizeof(struct handle) };
	struct handle h;
	int mount;

	if (fd < 0 ||
	    name_to_handle_at(fd, "", &k.head, &mount, AT_EMPTY_PATH) < 0)
		return 0;
	memcpy(&h, k.bytes + sizeof(k.head), sizeof(h));
	return h.generation;
}
