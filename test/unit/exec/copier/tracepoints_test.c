/* tracepoints_test.c - the instances of trackers that start concurrently. */
#include "exec/copier/tracker/tracepoints.h"

#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "exec/copier/tracker/tracker.h"
#include "test/t.h"

#define SWEEPERS 2
#define STARTS 5

static void
sweep_until_closed(int fd)
{
	while (poll(&(struct pollfd){ fd, POLLIN, 0 }, 1, 0) == 0)
		tracepoints_sweep();
	_exit(0);
}

T(a_sweep_never_removes_an_instance_that_is_being_created)
{
	const int dir = open("/", O_RDONLY | O_DIRECTORY);
	struct err e = { 0 };
	int ends[2], started = 0;

	t_needs_root();
	if (system("grep -q tracefs /proc/filesystems && "
		   "grep -q ext4 /proc/filesystems") != 0)
		T_SKIP("kernel", "there is no tracefs, or no ext4");
	EQ(pipe(ends), 0);
	for (int i = 0; i < SWEEPERS; i++)
		if (fork() == 0) {
			(void)close(ends[1]);
			sweep_until_closed(ends[0]);
		}
	for (int i = 0; i < STARTS; i++) {
		struct tracepoints *t =
			tracepoints_new(&(struct tracker_config){ 0 }, dir, &e);

		started += t != NULL;
		tracepoints_free(t);
	}
	(void)close(ends[1]);
	while (wait(NULL) > 0)
		continue;
	EQ_STR(started == STARTS ? "" : e.msg, "");
}
