/* cgroups.c - see cgroups.h. */
#include "exec/host/cgroups.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "core/base/buf.h"
#include "core/base/str.h"
#include "exec/os/fs.h"

#define CGROUP2_MAGIC 0x63677270
#define CONTROLLERS_BYTES_MAX 4096
#define PROCS_BYTES_MAX (4U << 20)
#define OWN_BYTES_MAX 65536
#define THREAD_LINE_MAX 256
/* name of the cgroup that contains those of all tasks */
#define NAME "/swarm"
#define NOTE "cgroup" /* in a task's directory: a link to its cgroup */

/* ---- the parent cgroup --------------------------------------------------- */

bool
cgroup_is_v2(void)
{
	struct statfs fs;

	return statfs(CGROUP_TOP, &fs) == 0 && fs.f_type == CGROUP2_MAGIC;
}

/* In /proc/self/cgroup, the line for v2 is "0::PATH". */
char *
cgroup_parent_of(const char *own, bool by_systemd)
{
	const char *at = str_starts(own, "0::") ? own : strstr(own, "\n0::");
	struct buf parent = { 0 };
	size_t len = 0, slice = 0;

	if (at != NULL) {
		at = strchr(at, '/');
		len = at != NULL ? strcspn(at, "\n") : 0;
	}
	if (by_systemd && len > 8 && strncmp(at + len - 8, ".service", 8) == 0)
		slice = (size_t)((const char *)memrchr(at, '/', len) - at);
	buf_printf(&parent, "%.*s" NAME, (int)slice, slice > 0 ? at : "");
	if (len == strlen(NAME) && strncmp(at, NAME, len) == 0)
		buf_puts(&parent, ".tasks");
	return buf_take(&parent);
}

/* Returns false for processes that a service started, such as a shell of sshd
 * or a test: they inherit the variable. */
static bool
is_service(void)
{
	uint64_t pid;

	return str_to_u64(str_or(getenv("SYSTEMD_EXEC_PID"), ""), &pid) &&
	       pid == (uint64_t)getpid();
}

char *
cgroup_parent(void)
{
	struct buf own = { 0 };
	struct err e;
	char *parent;

	if (cgroup_is_v2())
		(void)fs_read("/proc/self/cgroup", OWN_BYTES_MAX, &own, &e);
	parent = cgroup_parent_of(buf_cstr(&own), is_service());
	buf_fini(&own);
	return parent;
}

int
cgroup_note(const char *task_dir, const char *parent, struct err *e)
{
	char path[PATH_MAX], to[PATH_MAX];
	int r = fs_path(path, sizeof(path), e, "%s/" NOTE, task_dir);

	if (r == 0)
		r = fs_path(to, sizeof(to), e, CGROUP_TOP "%s%s", parent,
			    strrchr(task_dir, '/'));
	if (r < 0)
		return r;
	(void)unlink(path);
	if (symlink(to, path) < 0)
		r = err_set(e, -errno, "cannot create %s: %s", path,
			    strerror(errno));
	return r;
}

/* ---- controllers --------------------------------------------------------- */

static bool
has_file(const char *top, const char *dir, const char *name)
{
	char path[PATH_MAX];
	struct err e;

	return fs_path(path, sizeof(path), &e, "%s/%s/%s", top, dir, name) ==
		       0 &&
	       fs_exists(path);
}

/* v2 lists its controllers in a file; v1 mounts each of them. */
bool
cgroup_has_controller(const char *top, const char *name)
{
	owned(buf_fini) struct buf list = { 0 };
	char path[PATH_MAX];
	struct err e;

	if (fs_path(path, sizeof(path), &e, "%s/cgroup.controllers", top) < 0 ||
	    fs_read(path, CONTROLLERS_BYTES_MAX, &list, &e) < 0)
		return has_file(top, str_eq(name, "io") ? "blkio" : name,
				"cgroup.procs");
	for (const char *at = buf_cstr(&list); *at != '\0';) {
		const size_t len = strcspn(at, " \n");

		if (len == strlen(name) && str_starts(at, name))
			return true;
		at += len + (at[len] != '\0');
	}
	return false;
}

/* v1 has these files in its top directory, v2 only in the cgroups below. */
bool
cgroup_limits_swap(const char *top)
{
	struct dirent *d;
	bool limits = true;
	DIR *dir;

	if (has_file(top, "memory", "memory.limit_in_bytes"))
		return has_file(top, "memory", "memory.memsw.limit_in_bytes");
	dir = opendir(top);
	while (dir != NULL && (d = readdir(dir)) != NULL) {
		if (d->d_name[0] == '.' ||
		    !has_file(top, d->d_name, "memory.max"))
			continue;
		limits = has_file(top, d->d_name, "memory.swap.max");
		break;
	}
	if (dir != NULL)
		closedir(dir);
	return limits;
}

/* ---- a task's cgroup ----------------------------------------------------- */

/* Calls fn with each directory that may be the task's cgroup, first v2, then
 * v1. Returns the sum of the results. */
static unsigned
each_named(const char *id, unsigned (*fn)(const char *dir))
{
	char dir[PATH_MAX];
	struct err e;
	struct dirent *d;
	unsigned sum = 0;
	DIR *top = opendir(CGROUP_TOP);

	if (fs_path(dir, sizeof(dir), &e, CGROUP_TOP NAME "/%s", id) == 0)
		sum += fn(dir);
	while (top != NULL && (d = readdir(top)) != NULL)
		if (d->d_name[0] != '.' &&
		    fs_path(dir, sizeof(dir), &e, CGROUP_TOP "/%s" NAME "/%s",
			    d->d_name, id) == 0)
			sum += fn(dir);
	if (top != NULL)
		closedir(top);
	return sum;
}

static unsigned
each(const char *task_dir, unsigned (*fn)(const char *dir))
{
	char path[PATH_MAX], dir[PATH_MAX];
	ssize_t len = -1;
	struct err e;

	if (fs_path(path, sizeof(path), &e, "%s/" NOTE, task_dir) == 0)
		len = readlink(path, dir, sizeof(dir) - 1);
	if (len <= 0)
		return each_named(strrchr(task_dir, '/') + 1, fn);
	dir[len] = '\0';
	return fn(dir);
}

int
cgroup_open_v2(const char *task_dir, struct err *e)
{
	char path[PATH_MAX];
	int r = cgroup_is_v2()
			? fs_path(path, sizeof(path), e, "%s/" NOTE, task_dir)
			: fs_path(path, sizeof(path), e,
				  CGROUP_HYBRID NAME "%s",
				  strrchr(task_dir, '/'));

	if (r < 0)
		return r;
	r = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	return r >= 0 ? r
		      : err_set(e, -errno, "cannot open the cgroup %s: %s",
				path, strerror(errno));
}

/* Returns the number after key in a file with lines of the form "key
 * number". */
static unsigned
counter(const char *dir, const char *file, const char *key)
{
	char path[PATH_MAX];
	struct buf text = { 0 };
	struct err e;
	const char *at = NULL;
	unsigned n = 0;

	if (fs_path(path, sizeof(path), &e, "%s/%s", dir, file) == 0 &&
	    fs_read(path, 65536, &text, &e) == 0)
		at = strstr(buf_cstr(&text), key);
	if (at != NULL)
		n = (unsigned)strtoul(at + strlen(key), NULL, 10);
	buf_fini(&text);
	return n;
}

static unsigned
oom_kills(const char *dir)
{
	return counter(dir, "memory.events", "oom_kill ") +
	       counter(dir, "memory.oom_control", "oom_kill ");
}

bool
cgroup_oom_killed(const char *task_dir)
{
	return each(task_dir, oom_kills) > 0;
}

static unsigned
kill_procs(const char *dir)
{
	char path[PATH_MAX];
	struct buf text = { 0 };
	struct err e;
	unsigned count = 0;
	const char *at;

	if (fs_path(path, sizeof(path), &e, "%s/cgroup.procs", dir) < 0 ||
	    fs_read(path, PROCS_BYTES_MAX, &text, &e) < 0) {
		buf_fini(&text);
		return 0;
	}
	for (at = buf_cstr(&text); *at != '\0'; at += *at == '\n') {
		char *end;
		long pid = strtol(at, &end, 10);

		/* 0 is a process of another PID namespace, not ours */
		if (pid > 1 && kill((pid_t)pid, SIGKILL) == 0)
			count++;
		at = end > at ? end : at + 1;
		if (*at == '\0')
			break;
	}
	buf_fini(&text);
	return count;
}

static bool
write_word(const char *dir, const char *name, const char *word)
{
	char path[PATH_MAX];
	struct err e;
	int fd = -1;
	bool done;

	if (fs_path(path, sizeof(path), &e, "%s/%s", dir, name) == 0)
		fd = open(path, O_WRONLY | O_CLOEXEC);
	done = fd >= 0 && write(fd, word, strlen(word)) > 0;
	fs_closep(&fd);
	return done;
}

/* v1 signals an eventfd; see "OOM Control" in the kernel's
 * cgroup-v1/memory.rst. */
static int
watch_v1(const char *id)
{
	char dir[PATH_MAX], path[PATH_MAX], word[32];
	own_fd int control = -1;
	own_fd int event = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	struct err e;

	if (fs_path(dir, sizeof(dir), &e, CGROUP_TOP "/memory" NAME "/%s", id) <
		    0 ||
	    fs_path(path, sizeof(path), &e, "%s/memory.oom_control", dir) < 0)
		return -1;
	control = open(path, O_RDONLY | O_CLOEXEC);
	snprintf(word, sizeof(word), "%d %d", event, control);
	return write_word(dir, "cgroup.event_control", word) ? fs_take(&event)
							     : -1;
}

struct oom_watch
cgroup_oom_watch(const char *task_dir)
{
	char path[PATH_MAX];
	struct err e;
	int fd = -1;

	if (fs_path(path, sizeof(path), &e, "%s/" NOTE "/memory.events",
		    task_dir) == 0)
		fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd >= 0)
		return (struct oom_watch){ fd, POLLPRI, 0 };
	return (struct oom_watch){ watch_v1(strrchr(task_dir, '/') + 1), POLLIN,
				   0 };
}

/* v2 reports each change of the file, until it is read. */
bool
cgroup_oom_heard(struct oom_watch *w)
{
	unsigned before = w->kills;
	char text[512] = "";
	eventfd_t count;
	const char *at;

	if (w->events == POLLIN)
		return eventfd_read(w->fd, &count) == 0;
	if (pread(w->fd, text, sizeof(text) - 1, 0) < 0)
		fs_closep(&w->fd); /* the cgroup was removed */
	at = strstr(text, "oom_kill ");
	if (at != NULL)
		w->kills =
			(unsigned)strtoul(at + strlen("oom_kill "), NULL, 10);
	return w->kills > before;
}

/* of v2, and of v1 */
static unsigned
freeze(const char *dir)
{
	return write_word(dir, "cgroup.freeze", "1") ||
	       write_word(dir, "freezer.state", "FROZEN");
}

static unsigned
thaw(const char *dir)
{
	return write_word(dir, "cgroup.freeze", "0") ||
	       write_word(dir, "freezer.state", "THAWED");
}

int
cgroup_freeze(const char *task_dir, bool frozen, struct err *e)
{
	if (each(task_dir, frozen ? freeze : thaw) > 0)
		return 0;
	return err_set(e, -EIO,
		       "the kernel cannot pause the container: its cgroup has "
		       "no working freezer");
}

static bool
says(const char *dir, const char *name, const char *words)
{
	owned(buf_fini) struct buf text = { 0 };
	char path[PATH_MAX];
	struct err e;

	return fs_path(path, sizeof(path), &e, "%s/%s", dir, name) == 0 &&
	       fs_read(path, OWN_BYTES_MAX, &text, &e) == 0 &&
	       strstr(buf_cstr(&text), words) != NULL;
}

static unsigned
is_frozen(const char *dir)
{
	return says(dir, "freezer.state", "FROZEN") ||
	       (says(dir, "cgroup.events", "frozen 1") &&
		says(dir, "cgroup.events", "populated 1"));
}

bool
cgroup_is_frozen(const char *task_dir)
{
	return each(task_dir, is_frozen) > 0;
}

/* Returns the first line of /proc/TID/name, or "". */
static const char *
about_thread(long tid, const char *name, char ret[THREAD_LINE_MAX])
{
	own_fd int fd = -1;
	ssize_t len;

	snprintf(ret, THREAD_LINE_MAX, "/proc/%ld/%s", tid, name);
	fd = open(ret, O_RDONLY | O_CLOEXEC);
	len = read(fd, ret, THREAD_LINE_MAX - 1);
	ret[len > 0 ? len : 0] = '\0';
	return ret;
}

/*
 * Returns false if the thread may write to a file before it is frozen, or if
 * that is unknown. Since Linux 6.1, v1 freezes some sleeping threads in place.
 * The workers of io_uring show their creator's call, with a program counter of
 * 0.
 */
static bool
is_thread_still(long tid)
{
	/* No pointers: a shim has dropped its relocated data. */
	static const char places[][32] = { "__refrigerator", "do_freezer_trap",
					   "get_signal",
					   "unix_stream_data_wait",
					   "unix_stream_read_generic" };
	static const long calls[] = {
		SYS_fsync,     SYS_fdatasync,	    SYS_sync_file_range,
		SYS_nanosleep, SYS_clock_nanosleep, SYS_restart_syscall,
		SYS_futex,     SYS_rt_sigtimedwait,
	};
	char line[THREAD_LINE_MAX], *end;
	long call;

	about_thread(tid, "wchan", line);
	for (size_t i = 0; i < ARRAY_LEN(places); i++)
		if (str_starts(line, places[i]))
			return true;
	call = strtol(about_thread(tid, "syscall", line), &end, 10);
	for (size_t i = 0; i < ARRAY_LEN(calls); i++)
		if (end != line && call == calls[i])
			return !str_ends(line, " 0x0\n");
	return false;
}

/* The list omits the threads of nested cgroups. */
static unsigned
is_still(const char *dir)
{
	const bool is_v1 = says(dir, "freezer.state", "FREEZING");
	owned(buf_fini) struct buf all = { 0 };
	char path[PATH_MAX], *end;
	struct stat st;
	struct err e;

	if (!(is_v1 || says(dir, "cgroup.freeze", "1")) || stat(dir, &st) < 0 ||
	    st.st_nlink > 2 ||
	    fs_path(path, sizeof(path), &e, "%s/%s", dir,
		    is_v1 ? "tasks" : "cgroup.threads") < 0 ||
	    fs_read(path, PROCS_BYTES_MAX, &all, &e) < 0)
		return false;
	for (const char *at = buf_cstr(&all); *at != '\0';
	     at = end + (*end == '\n'))
		if (!is_thread_still(strtol(at, &end, 10)))
			return false;
	return all.len > 0;
}

bool
cgroup_is_still(const char *task_dir)
{
	return each(task_dir, is_still) > 0 || cgroup_is_frozen(task_dir);
}

/* In v1, the signal stays pending until the processes are thawed. */
unsigned
cgroup_kill(const char *task_dir)
{
	unsigned count = each(task_dir, kill_procs);

	(void)each(task_dir, thaw);
	return count;
}

static unsigned
remove_dir(const char *dir)
{
	return rmdir(dir) == 0;
}

void
cgroup_remove(const char *task_dir)
{
	(void)each(task_dir, remove_dir);
}

void
cgroup_remove_parent(const char *parent)
{
	char dir[PATH_MAX];
	struct err e;

	if (fs_path(dir, sizeof(dir), &e, CGROUP_TOP "%s", parent) == 0)
		(void)remove_dir(dir);
	(void)each_named("", remove_dir);
}
