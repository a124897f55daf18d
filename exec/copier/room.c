/* room.c - see room.h. */
#include "exec/copier/room.h"

#include <errno.h>
#include <sys/statvfs.h>

#include "core/base/time_text.h"
#include "core/model/reason/reason.h"
#include "exec/copier/subpath.h"
#include "core/model/disk_space.h"

#define SPARE_BYTES_MAX (UINT64_C(1) << 30)

static int
fail_for_room(uint64_t bytes, uint64_t free_bytes, uint64_t spare_bytes,
	      struct err *e)
{
	char needed[TIME_TEXT_MAX], left[TIME_TEXT_MAX], spare[TIME_TEXT_MAX];

	size_human(bytes, needed);
	size_human(free_bytes, left);
	size_human(spare_bytes, spare);
	return err_because(
		e, REASON_NEEDS_ROOM,
		err_set(e, -ENOSPC,
			"the copy needs %s more, but its disk has %s free, of "
			"which %s must stay free; make room there",
			needed, left, spare));
}

/* A file system without a limit reports a total of 0. */
int
room_check(int fd, uint64_t bytes, uint64_t inodes, struct err *e)
{
	uint64_t free_bytes, spare_bytes;
	struct statvfs fs;

	if (fstatvfs(fd, &fs) < 0)
		return subpath_fail("find the free space for", "", -errno, NULL,
				    e);
	free_bytes = fs.f_bavail * fs.f_frsize;
	spare_bytes = min_u64(fs.f_blocks * fs.f_frsize / 20, SPARE_BYTES_MAX);
	if (fs.f_blocks > 0 &&
	    bytes > free_bytes - min_u64(spare_bytes, free_bytes))
		return fail_for_room(bytes, free_bytes, spare_bytes, e);
	if (fs.f_files > 0 && inodes > fs.f_favail)
		return err_because(
			e, REASON_NEEDS_ROOM,
			err_set(e, -ENOSPC,
				"the copy needs %llu more files, but its disk "
				"has only %llu free inodes; make room there",
				(unsigned long long)inodes,
				(unsigned long long)fs.f_favail));
	return 0;
}
