/* manifest_test.c - what the manifest of a snapshot notices. */
#include "exec/mount/manifest.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "exec/os/fs.h"
#include "test/unit/exec/image/scratch.h"

static int
make_snapshot(struct scratch *s)
{
	struct err e;
	int copy;

	scratch_open(s);
	copy = open(s->top, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	EQ(mkdirat(copy, "_data", 0700), 0);
	EQ(mkdirat(copy, "_data/base", 0700), 0);
	EQ(fs_write_synced_at(copy, "_data/base/rows", "123", 3, &e), 0);
	EQ(manifest_check(copy, &e), 0); /* as release 0.4.0 has left it */
	EQ(manifest_write(copy, &e), 0);
	EQ(manifest_check(copy, &e), 0);
	return copy;
}

T(a_file_that_is_lost_or_moved_is_noticed)
{
	owned(scratch_close) struct scratch s;
	own_fd int copy = make_snapshot(&s);
	struct err e;

	EQ(renameat(copy, "_data/base/rows", copy, "_data/rows"), 0);
	EQ(manifest_check(copy, &e), -EBADMSG);
	EQ(renameat(copy, "_data/rows", copy, "_data/base/rows"), 0);
	EQ(manifest_check(copy, &e), 0);
	EQ(unlinkat(copy, "_data/base/rows", 0), 0);
	EQ(manifest_check(copy, &e), -EBADMSG);
}

T(a_file_that_is_cut_short_is_noticed)
{
	owned(scratch_close) struct scratch s;
	own_fd int copy = make_snapshot(&s);
	own_fd int rows = openat(copy, "_data/base/rows", O_WRONLY | O_CLOEXEC);
	struct err e;

	EQ(ftruncate(rows, 1), 0);
	EQ(manifest_check(copy, &e), -EBADMSG);
}

T(a_changed_byte_is_noticed_but_not_a_filled_hole)
{
	owned(scratch_close) struct scratch s;
	own_fd int copy = make_snapshot(&s);
	own_fd int rows = openat(copy, "_data/base/rows", O_WRONLY | O_CLOEXEC);
	const struct timespec times[2] = { { 1, 0 }, { 1, 0 } };
	struct stat manifest;
	struct err e;

	EQ(pwrite(rows, "4", 1, 1000000), 1);
	EQ(futimens(rows, times), 0);
	EQ(manifest_write(copy, &e), 0);
	EQ(fstatat(copy, MANIFEST_FILE, &manifest, 0), 0);
	if (manifest.st_size == 16)
		T_SKIP("filesystem", "the temporary folder is on btrfs or XFS");
	EQ(pwrite(rows, "", 1, 500000), 1);
	EQ(futimens(rows, times), 0);
	EQ(manifest_check(copy, &e), 0);
	EQ(pwrite(rows, "5", 1, 1000000), 1);
	EQ(futimens(rows, times), 0);
	EQ(manifest_check(copy, &e), -EBADMSG);
}
