/* programs.c - tries the container runtime, and finds the processes of a task
 * that a signal has stopped. The kernel accepts connections for them, and
 * health checks may be missing. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "core/base/str.h"
#include "exec/os/fs.h"
#include "exec/os/spawn.h"
#include "net/doctor/doctor_impl.h"

#define WRAPPERS_MAX 3 /* such as an init, and a shell */
#define PROCESSES_MAX 128

/* A failure for lack of memory or processes says nothing about the runtime. */
void
doctor_try_runtime(struct doctor_run *run, const char *path)
{
	own_fd int errors = memfd_create("errors", MFD_CLOEXEC);
	char line[DOCTOR_LINE_MAX] = "";
	struct err e;
	const pid_t pid =
		spawn((const char *const[]){ path, "--version", NULL },
		      &(struct spawn){ .fds = { -1, -1, errors } }, &e);

	if (pid == -ENOMEM || pid == -EAGAIN ||
	    (pid > 0 && spawn_wait(pid) == 0))
		return;
	(void)!pread(errors, line, sizeof(line) - 1, 0);
	line[strcspn(line, "\n")] = '\0';
	doctor_found(run, FINDING_RUNTIME_FAILS, path,
		     pid < 0 ? strerror(-pid)
			     : str_or(line, "it fails without a message"));
}

/* Returns "" if the process has ended. */
static const char *
read_of(long pid, const char *file, struct buf *into)
{
	struct err ignored;
	char path[80];

	snprintf(path, sizeof(path), "/proc/%ld/task/%ld/%s", pid, pid, file);
	into->len = 0;
	return fs_read(path, FS_FILE_MAX, into, &ignored) == 0 ? buf_cstr(into)
							       : "";
}

/* The file stat begins with "PID (NAME) STATE PARENT". */
static bool
is_stopped(long pid, long *ret_parent)
{
	owned(buf_fini) struct buf text = { 0 };
	const char *at = strrchr(read_of(pid, "stat", &text), ')');

	if (at == NULL || strlen(at) < strlen(") T "))
		return false;
	if (ret_parent != NULL)
		*ret_parent = strtol(at + strlen(") T "), NULL, 10);
	return str_starts(at, ") T ");
}

/* Returns the new count. */
static size_t
add_children(long pid, long all[PROCESSES_MAX], size_t count)
{
	owned(buf_fini) struct buf text = { 0 };
	const char *at = read_of(pid, "children", &text);
	char *end;

	while (count < PROCESSES_MAX &&
	       (all[count] = strtol(at, &end, 10)) > 0) {
		count++;
		at = end;
	}
	return count;
}

/* A program may stop one of several children on purpose. */
static bool
is_main_stopped(long pid, long *ret_supervisor)
{
	long children[PROCESSES_MAX];

	if (is_stopped(pid, ret_supervisor) ||
	    is_stopped(*ret_supervisor, NULL))
		return true;
	for (int i = 0; i < WRAPPERS_MAX && add_children(pid, children, 0) == 1;
	     i++)
		if (is_stopped(pid = children[0], NULL))
			return true;
	return false;
}

const char *
doctor_stopped_processes(int64_t pid, struct arena *a)
{
	long all[PROCESSES_MAX] = { 0 };
	const char *text = NULL;
	size_t count = 1;

	if (!is_main_stopped((long)pid, &all[0]))
		return NULL;
	for (size_t i = 0; i < count; i++) {
		count = add_children(all[i], all, count);
		if (is_stopped(all[i], NULL))
			text = arena_printf(a, "%s%s%ld", str_or(text, ""),
					    text != NULL ? " " : "", all[i]);
	}
	return text;
}
