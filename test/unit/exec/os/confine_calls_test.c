/* confine_calls_test.c - the filter that keeps a program from allocating disk
 * space in advance. */
#include <errno.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "exec/os/confine.h"
#include "exec/os/spawn.h"
#include "test/t.h"

static int
allocate_and_write(void *ctx, struct err *e)
{
	const int fd = *(const int *)ctx;

	if (confine_to_written_space(e) < 0)
		return -EIO;
	if (fallocate(fd, 0, 0, 4096) == 0 || errno != EOPNOTSUPP)
		return err_set(e, -EIO, "fallocate is not refused");
	return write(fd, "x", 1) == 1 ? 0 : err_set(e, -EIO, "cannot write");
}

T(a_confined_process_takes_only_the_space_that_it_writes)
{
	int fd = memfd_create("file", MFD_CLOEXEC);
	struct err e;

	if (prctl(PR_GET_SECCOMP) < 0)
		T_SKIP("kernel", "it needs seccomp");
	OK(spawn_call(allocate_and_write, &fd, &e) == 0);
	OK(lseek(fd, 0, SEEK_END) == 1);
	OK(fallocate(fd, 0, 0, 4096) == 0);
	OK(close(fd) == 0);
}
