/* volumes_writes_test.c - which writes are reported, and for which volume. */
#include "exec/mount/volumes_writes.h"

#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "exec/os/fs.h"
#include "test/t.h"

#define TRIES 300
#define TRY_MS 100

static void
report(void *ctx, const bool *is_written)
{
	const char volumes = (char)(is_written[0] | is_written[1] << 1);

	(void)!write(*(const int *)ctx, &volumes, 1);
}

/* Appends until there is a report, because the watch may not exist yet. Returns
 * a bit for each volume in it. */
static int
append(const char *path, int reports)
{
	const int fd = open(path, O_WRONLY | O_CREAT | O_APPEND, 0600);
	struct pollfd ready = { reports, POLLIN, 0 };
	char volumes = 0;

	for (int i = 0; i < TRIES && volumes == 0; i++) {
		EQ(write(fd, "x", 1), 1);
		if (poll(&ready, 1, TRY_MS) == 1)
			EQ(read(reports, &volumes, 1), 1);
	}
	(void)close(fd);
	return volumes;
}

/* Earlier writes may cause a few more reports. */
static void
expect_only(const char *path, int reports, int volumes)
{
	for (int i = 0, in_a_row = 0; in_a_row < 3; i++) {
		OK(i < 10);
		in_a_row = append(path, reports) == volumes ? in_a_row + 1 : 0;
	}
}

T(writes_are_reported_also_in_a_new_directory)
{
	static const char *const paths[] = { "a", "b" };
	char top[] = "/tmp/swarm-writes.XXXXXX";
	int reports[2], owner[2], status;
	struct err e;
	pid_t pid;

	OK(mkdtemp(top) != NULL && chdir(top) == 0);
	OK(pipe(reports) == 0 && pipe(owner) == 0);
	OK(mkdir("a", 0700) == 0 && mkdir("b", 0700) == 0);
	OK(mkdir("b/old", 0700) == 0 && symlink("../b", "a/link") == 0);
	pid = fork();
	if (pid == 0) {
		(void)close(owner[1]);
		_exit(volumes_writes_watch(
			      &(struct volumes_writes){ 2, paths, owner[0],
							report, &reports[1] },
			      &e) < 0);
	}
	expect_only("b/old/file", reports[0], 2);
	OK(mkdir("a/new", 0700) == 0 && mkdir("a/new/deep", 0700) == 0);
	expect_only("a/new/deep/file", reports[0], 1);
	(void)close(owner[1]);
	OK(waitpid(pid, &status, 0) == pid && status == 0);
	EQ(fs_remove_at(AT_FDCWD, top, NULL), 0);
}
