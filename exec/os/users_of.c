/* users_of.c - see users_of.h. */
#include "exec/os/users_of.h"

#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

#include "core/base/str.h"
#include "exec/os/fs.h"
#include "exec/os/mounts.h"

static bool
leads_below(int dir, const char *link, const char *top)
{
	const size_t len = strlen(top);
	char path[PATH_MAX];
	const ssize_t n = readlinkat(dir, link, path, sizeof(path));

	return n > (ssize_t)len && memcmp(path, top, len) == 0 &&
	       path[len] == '/';
}

static bool
has_open(int process, const char *top)
{
	DIR *fds = fs_open_dir(process, "fd");
	bool found = leads_below(process, "cwd", top);
	const struct dirent *d;

	while (fds != NULL && !found && (d = readdir(fds)) != NULL)
		found = leads_below(dirfd(fds), d->d_name, top);
	if (fds != NULL)
		closedir(fds);
	return found;
}

/* Returns "" if the process has ended. */
static const char *
read_text(int process, const char *name, struct arena *a)
{
	owned(buf_fini) struct buf text = { 0 };
	struct err ignored;

	(void)fs_read_at(process, name, MOUNTS_BYTES_MAX, &text, &ignored);
	return arena_strdup(a, buf_cstr(&text));
}

static const char *
user_named(int proc, const char *pid, const char *dir, const char *source,
	   struct arena *a)
{
	owned(arena_fini) struct arena own = { 0 };
	own_fd int fd = openat(proc, pid, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	const char *name;

	if (!has_open(fd, dir) &&
	    !mounts_have_part(read_text(fd, "mountinfo", &own), source))
		return NULL;
	name = read_text(fd, "comm", &own);
	return arena_printf(a, "process %s (%.*s)", pid,
			    (int)strcspn(name, "\n"), name);
}

const char *
users_of(const char *dir, struct arena *a)
{
	const char *source = mounts_source(mounts_read(a), dir, a);
	DIR *proc = opendir("/proc");
	const char *found = NULL;
	const struct dirent *d;
	uint64_t pid;

	while (proc != NULL && found == NULL && (d = readdir(proc)) != NULL)
		if (str_to_u64(d->d_name, &pid) && (pid_t)pid != getpid())
			found = user_named(dirfd(proc), d->d_name, dir, source,
					   a);
	if (proc != NULL)
		closedir(proc);
	return found;
}
