/*
 * watcher.c - collects the changed names of a volume; see watch.h. It watches
 * the whole file system, which needs no walk and misses no new directory. An
 * event has a name and the handle of its directory, whose path says whether it
 * is in the volume.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/fanotify.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "core/base/str.h"
#include "exec/copier/mirror/watch.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"

#define OF_NAMES (FAN_CREATE | FAN_DELETE | FAN_MOVE)
#define CHANGES (OF_NAMES | FAN_MODIFY | FAN_ATTRIB | FAN_CLOSE_WRITE)
/* The kernel merges equal events while they wait. */
#define REST_MS 250
#define IDLE_MS (2 * 3600 * 1000)
#define READS_MAX 1000 /* per batch; more means events come too fast */

struct watcher {
	int group, data, owner;
	dev_t device;
	char top[PATH_MAX]; /* of the volume */
	struct watch found;
	bool is_prepared;
};

union handle {
	struct file_handle head;
	char bytes[sizeof(struct file_handle) + MAX_HANDLE_SZ];
};

static bool
path_of(int fd, char ret[PATH_MAX])
{
	char link[32];
	ssize_t len;

	snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
	len = readlink(link, ret, PATH_MAX);
	if (len <= 0 || len == PATH_MAX)
		return false;
	ret[len] = '\0';
	return true;
}

/* Returns a descriptor, and its path in ret; or -1. A file that is gone has an
 * event in its directory, too. */
static int
resolve(struct watcher *w, union handle *h, char ret[PATH_MAX])
{
	own_fd int fd =
		open_by_handle_at(w->data, &h->head, O_PATH | O_CLOEXEC);

	if (fd >= 0 && path_of(fd, ret))
		return fs_take(&fd);
	w->found.is_all |= fd >= 0 || (errno != ESTALE && errno != ENOENT);
	return -1;
}

/* Returns the path within the volume, or NULL. */
static const char *
inside(const struct watcher *w, const char *path)
{
	const size_t len = strlen(w->top);

	if (strncmp(path, w->top, len) != 0 ||
	    (path[len] != '/' && path[len] != '\0'))
		return NULL;
	return path + len + (path[len] == '/');
}

/* name is in the directory of the handle, or "." for that itself. Returns
 * whether it is in the volume. */
static bool
note_name(struct watcher *w, union handle *dir, const char *name,
	  enum watch_mark mark)
{
	char path[PATH_MAX + 1 + NAME_MAX];
	own_fd int fd = resolve(w, dir, path);

	if (fd >= 0 && !str_eq(name, "."))
		snprintf(path + strlen(path), 2 + NAME_MAX, "/%s", name);
	if (fd < 0 || inside(w, path) == NULL)
		return false;
	watch_add(&w->found, mark, inside(w, path));
	return true;
}

/* The name by which a file was written may be gone, while it has another. The
 * kernel does not always know that one. */
static void
note_file(struct watcher *w, union handle *file, bool was_inside)
{
	char path[PATH_MAX];
	own_fd int fd = resolve(w, file, path);
	struct stat st;

	if (fd < 0 || fstat(fd, &st) < 0 || st.st_nlink == 0)
		return;
	if (inside(w, path) == NULL)
		w->found.is_all |= was_inside;
	else if (str_ends(path, " (deleted)"))
		w->found.is_all = true;
	else
		watch_add(&w->found, WATCH_NAME, inside(w, path));
}

/* ---- events -------------------------------------------------------------- */

/* Returns the end of the handle in a record of an event. */
static const char *
read_handle(const char *record, union handle *ret)
{
	const char *p = record + sizeof(struct fanotify_event_info_fid);

	memcpy(&ret->head, p, sizeof(ret->head));
	memcpy(ret, p, sizeof(ret->head) + ret->head.handle_bytes);
	return p + sizeof(ret->head) + ret->head.handle_bytes;
}

/* An event has a record with the directory and the name, and, unless the name
 * was created or removed, a record with the file. */
static void
take_event(struct watcher *w, const char *p,
	   const struct fanotify_event_metadata *event)
{
	const bool is_dir = (event->mask & FAN_ONDIR) != 0;
	const bool is_tree = is_dir && (event->mask & OF_NAMES) != 0;
	struct fanotify_event_info_header head;
	bool is_inside = false;
	union handle h;

	w->found.is_all |= (event->mask & FAN_Q_OVERFLOW) != 0;
	for (size_t at = event->metadata_len;
	     !w->found.is_all && at < event->event_len; at += head.len) {
		const char *name = read_handle(p + at, &h);

		memcpy(&head, p + at, sizeof(head));
		if (head.info_type == FAN_EVENT_INFO_TYPE_DFID_NAME)
			is_inside = note_name(
				w, &h, name, is_tree ? WATCH_TREE : WATCH_NAME);
		else if (is_inside && !is_dir)
			note_file(w, &h, true);
	}
}

/* Reads the events that have come before this call, and perhaps some more. */
static void
take_events(struct watcher *w)
{
	struct fanotify_event_metadata event;
	char all[1 << 16];
	ssize_t len = sizeof(all);

	for (int i = 0; len > (ssize_t)sizeof(all) / 2; i++) {
		len = read(w->group, all, sizeof(all));
		w->found.is_all |=
			i == READS_MAX || (len < 0 && errno != EAGAIN);
		for (ssize_t at = 0; at < len; at += event.event_len) {
			memcpy(&event, all + at, sizeof(event));
			take_event(w, all + at, &event);
		}
		if (i == READS_MAX)
			return;
	}
}

static void
mark(struct watcher *w, unsigned how, uint64_t events)
{
	w->found.is_all |= fanotify_mark(w->group, how | FAN_MARK_FILESYSTEM,
					 events, w->data, NULL) < 0;
}

/* ---- open files ---------------------------------------------------------- */

/* The link has the path in the process's own view. Nothing here waits for the
 * server of another file system. */
static void
note_link(struct watcher *w, int dir, const char *link)
{
	union handle h = { .head.handle_bytes = MAX_HANDLE_SZ };
	struct statx st;
	int mount;

	if (statx(dir, link, AT_STATX_DONT_SYNC, STATX_TYPE, &st) == 0 &&
	    S_ISREG(st.stx_mode) &&
	    makedev(st.stx_dev_major, st.stx_dev_minor) == w->device &&
	    name_to_handle_at(dir, link, &h.head, &mount, AT_SYMLINK_FOLLOW) ==
		    0)
		note_file(w, &h, false);
}

/* Both fd/ and map_files/ have links whose mode is that of the open file. */
static void
note_links(struct watcher *w, int proc, const char *pid, const char *kind)
{
	const struct dirent *d;
	char path[NAME_MAX + 16];
	struct stat st;
	DIR *dir;

	snprintf(path, sizeof(path), "%s/%s", pid, kind);
	dir = fs_open_dir(proc, path);
	while (dir != NULL && (d = readdir(dir)) != NULL)
		if (fstatat(dirfd(dir), d->d_name, &st, AT_SYMLINK_NOFOLLOW) ==
			    0 &&
		    (st.st_mode & S_IWUSR) != 0)
			note_link(w, dirfd(dir), d->d_name);
	if (dir != NULL)
		closedir(dir);
}

/* A file that is mapped and then closed meanwhile is found in this order. */
static void
note_open_files(struct watcher *w)
{
	DIR *proc = opendir("/proc");
	const struct dirent *d;
	uint64_t pid;

	w->found.is_all |= proc == NULL;
	while (proc != NULL && (d = readdir(proc)) != NULL)
		if (str_to_u64(d->d_name, &pid)) {
			note_links(w, dirfd(proc), d->d_name, "fd");
			note_links(w, dirfd(proc), d->d_name, "map_files");
		}
	if (proc != NULL)
		closedir(proc);
}

/* ---- clients ------------------------------------------------------------- */

/* Returns false if the volume was renamed or removed. */
static bool
is_in_place(const struct watcher *w)
{
	char top[PATH_MAX];

	return path_of(w->data, top) && str_eq(top, w->top);
}

static bool
list(struct watcher *w, int client)
{
	const bool was_prepared = w->is_prepared;
	uint32_t len;
	bool is_sent;

	if (was_prepared)
		mark(w, FAN_MARK_REMOVE, FAN_OPEN);
	else
		note_open_files(w);
	w->is_prepared = false;
	take_events(w);
	len = w->found.is_all ? WATCH_ALL : (uint32_t)w->found.entries.len;
	is_sent = is_in_place(w) &&
		  fs_write_all(client, &len, sizeof(len)) == 0 &&
		  (len == WATCH_ALL ||
		   fs_write_all(client, w->found.entries.p, len) == 0);
	buf_fini(&w->found.entries);
	w->found = (struct watch){ 0 };
	return is_sent;
}

static bool
prepare(struct watcher *w, int client)
{
	mark(w, FAN_MARK_ADD, FAN_OPEN);
	note_open_files(w);
	take_events(w);
	w->is_prepared = true;
	return fs_write_all(client, &(uint32_t){ 0 }, sizeof(uint32_t)) == 0;
}

/* Takes events until fd is readable. */
static bool
await(struct watcher *w, int fd)
{
	struct pollfd all[] = { { fd, POLLIN, 0 },
				{ w->owner, POLLIN, 0 },
				{ w->group, POLLIN, 0 } };
	const uint64_t until_ms = clock_mono_ms() + IDLE_MS;

	while (clock_mono_ms() < until_ms && poll(all, 3, IDLE_MS) > 0 &&
	       poll(all, 2, REST_MS) == 0 && is_in_place(w))
		take_events(w);
	return all[0].revents != 0 && all[1].revents == 0;
}

/* Returns whether the watcher should keep running. */
static bool
serve(struct watcher *w, int listener)
{
	const struct watch_hello hello = watch_hello_of(w->data);
	own_fd int client = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
	bool works = fs_write_all(client, &hello, sizeof(hello)) == 0;
	char verb;

	while (works && await(w, client) && read(client, &verb, 1) == 1) {
		if (verb == WATCH_STAY)
			return !w->is_prepared;
		works = verb == WATCH_LIST ? list(w, client)
					   : prepare(w, client);
	}
	return false;
}

void
watcher_run(int listener, int data, int owner)
{
	own_fd int group = fanotify_init(FAN_REPORT_DFID_NAME | FAN_REPORT_FID |
						 FAN_NONBLOCK | FAN_CLOEXEC,
					 O_RDONLY);
	struct watcher w = { group, data, owner,
			     .device = watch_hello_of(data).device };

	mark(&w, FAN_MARK_ADD, CHANGES | FAN_ONDIR);
	if (w.found.is_all || !path_of(data, w.top))
		return;
	w.found.is_all = true; /* it knows nothing of the time before */
	while (await(&w, listener) && serve(&w, listener))
		continue;
	buf_fini(&w.found.entries);
}
