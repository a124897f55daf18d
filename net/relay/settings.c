/*
 * settings.c - the relay's configuration as a file: a header and four arrays
 * in their memory layout. Only the same version of the program reads it.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "net/relay/relay_impl.h"

#define MAGIC "swarm-relay 4"
#define COUNT_MAX (1 << 20) /* entries per array */

struct head {
	char magic[16], version[RELAY_VERSION_MAX];
	char spaces[RELAY_PATH_MAX];
	uint32_t goals, tasks, locals, callers;
	uint32_t sizes[4];
	uint32_t has_host_proxy;
};

void
relay_settings_fini(struct relay_settings *w)
{
	mem_free(w->goals);
	mem_free(w->tasks);
	mem_free(w->locals);
	mem_free(w->callers);
	*w = (struct relay_settings){ 0 };
}

static struct head
head_of(const struct relay_settings *w)
{
	struct head h;

	/* the packed result is compared, padding included */
	memset(&h, 0, sizeof(h));
	snprintf(h.magic, sizeof(h.magic), "%s", MAGIC);
	snprintf(h.version, sizeof(h.version), "%s", relay_version);
	snprintf(h.spaces, sizeof(h.spaces), "%s", w->spaces);
	h.goals = (uint32_t)w->goal_count;
	h.tasks = (uint32_t)w->task_count;
	h.locals = (uint32_t)w->local_count;
	h.callers = (uint32_t)w->caller_count;
	h.has_host_proxy = w->has_host_proxy;
	h.sizes[0] = sizeof(*w->goals);
	h.sizes[1] = sizeof(*w->tasks);
	h.sizes[2] = sizeof(*w->locals);
	h.sizes[3] = sizeof(*w->callers);
	return h;
}

void
relay_settings_pack(const struct relay_settings *w, struct buf *out)
{
	struct head h = head_of(w);

	buf_put(out, &h, sizeof(h));
	buf_put(out, w->goals, w->goal_count * sizeof(*w->goals));
	buf_put(out, w->tasks, w->task_count * sizeof(*w->tasks));
	buf_put(out, w->locals, w->local_count * sizeof(*w->locals));
	buf_put(out, w->callers, w->caller_count * sizeof(*w->callers));
}

static void *
take(const char **at, size_t count, size_t size)
{
	void *v = mem_dup(*at, count * size);

	*at += count * size;
	return v;
}

int
relay_settings_unpack(const void *p, size_t len, struct relay_settings *ret)
{
	const char *at = p;
	struct relay_settings w = { 0 };
	struct head h, ours = head_of(&w);

	if (len < sizeof(h))
		return -EPROTO;
	memcpy(&h, p, sizeof(h));
	if (memcmp(h.magic, ours.magic, sizeof(h.magic)) != 0 ||
	    memcmp(h.version, ours.version, sizeof(h.version)) != 0 ||
	    memcmp(h.sizes, ours.sizes, sizeof(h.sizes)) != 0 ||
	    h.goals > COUNT_MAX || h.tasks > COUNT_MAX ||
	    h.locals > COUNT_MAX || h.callers > COUNT_MAX ||
	    h.spaces[sizeof(h.spaces) - 1] != '\0' ||
	    len - sizeof(h) != (size_t)h.goals * h.sizes[0] +
				       (size_t)h.tasks * h.sizes[1] +
				       (size_t)h.locals * h.sizes[2] +
				       (size_t)h.callers * h.sizes[3])
		return -EPROTO;
	at += sizeof(h);
	memcpy(w.spaces, h.spaces, sizeof(w.spaces));
	w.has_host_proxy = h.has_host_proxy != 0;
	w.goal_count = h.goals;
	w.task_count = h.tasks;
	w.local_count = h.locals;
	w.caller_count = h.callers;
	w.goals = take(&at, h.goals, sizeof(*w.goals));
	w.tasks = take(&at, h.tasks, sizeof(*w.tasks));
	w.locals = take(&at, h.locals, sizeof(*w.locals));
	w.callers = take(&at, h.callers, sizeof(*w.callers));
	for (size_t i = 0; i < w.caller_count; i++)
		w.callers[i].net.bits = (unsigned)min_u64(
			w.callers[i].net.bits, 8 * sizeof(struct ip));
	for (size_t i = 0; i < w.goal_count; i++)
		w.goals[i].task[sizeof(w.goals[i].task) - 1] = '\0';
	for (size_t i = 0; i < w.local_count; i++)
		w.locals[i].task[sizeof(w.locals[i].task) - 1] = '\0';
	*ret = w;
	return 0;
}

/* ---- files ----------------------------------------------------------- */

/* The name that running relays of earlier releases read. */
#define FILE_NAME "wish"

static void
path_of(const char *dir, const char *name, char ret[RELAY_PATH_MAX])
{
	snprintf(ret, RELAY_PATH_MAX, "%s/%s", dir, name);
}

int
relay_settings_read(const char *dir, struct relay_settings *ret)
{
	char path[RELAY_PATH_MAX];
	struct buf file = { 0 };
	struct stat st;
	int fd, r = -EPROTO;

	path_of(dir, FILE_NAME, path);
	fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
	if (fd < 0)
		return -errno;
	if (fstat(fd, &st) == 0 && st.st_size < INT32_MAX) {
		char *p = buf_room(&file, (size_t)st.st_size + 1);
		ssize_t n = read(fd, p, (size_t)st.st_size);

		if (n == st.st_size)
			r = relay_settings_unpack(p, (size_t)n, ret);
	}
	close(fd);
	buf_fini(&file);
	return r;
}

bool
relay_has_settings(const char *dir)
{
	char path[RELAY_PATH_MAX];

	path_of(dir, FILE_NAME, path);
	return access(path, F_OK) == 0;
}

int
relay_settings_write(const char *dir, const struct buf *packed)
{
	char path[RELAY_PATH_MAX], aside[RELAY_PATH_MAX];
	int fd, r = 0;

	path_of(dir, FILE_NAME, path);
	path_of(dir, FILE_NAME ".new", aside);
	if (packed->len == 0)
		return unlink(path) < 0 && errno != ENOENT ? -errno : 0;
	if (mkdir(dir, 0700) < 0 && errno != EEXIST)
		return -errno;
	fd = open(aside, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	if (fd < 0)
		return -errno;
	if (write(fd, packed->p, packed->len) != (ssize_t)packed->len ||
	    rename(aside, path) < 0)
		r = errno != 0 ? -errno : -EIO;
	close(fd);
	return r;
}

/* The lock file's name contains the version, so that a newer process need not
 * wait for an older one. */
static int
open_lock(const char *dir, int flags)
{
	char path[RELAY_PATH_MAX], name[RELAY_VERSION_MAX + 8];

	snprintf(name, sizeof(name), "lock-%s", relay_version);
	path_of(dir, name, path);
	return open(path, flags | O_CLOEXEC | O_NOFOLLOW, 0600);
}

int
relay_lock(const char *dir)
{
	struct flock l = { .l_type = F_WRLCK };
	int fd = open_lock(dir, O_RDWR | O_CREAT);

	if (fd >= 0 && fcntl(fd, F_OFD_SETLK, &l) == 0)
		return fd;
	if (fd >= 0)
		close(fd);
	return -1;
}

/* Opens the file read-only, because closing a writable descriptor would look
 * like the end of the process to the daemon's inotify watch. */
bool
relay_is_locked(const char *dir)
{
	struct flock l = { .l_type = F_WRLCK };
	int fd = open_lock(dir, O_RDONLY);
	bool is = fd >= 0 && fcntl(fd, F_OFD_GETLK, &l) == 0 &&
		  l.l_type != F_UNLCK;

	if (fd >= 0)
		close(fd);
	return is;
}
