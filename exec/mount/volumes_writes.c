/*
 * volumes_writes.c - see volumes_writes.h. After a directory has come or gone,
 * all watches are created again, so that no path has to be remembered.
 */
#include "exec/mount/volumes_writes.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <sys/inotify.h>
#include <unistd.h>

#include "core/base/arena.h"
#include "core/base/str.h"
#include "core/codec/type.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"

#define EVENTS                                                                 \
	(IN_MODIFY | IN_ATTRIB | IN_CREATE | IN_DELETE | IN_MOVE |             \
	 IN_MOVE_SELF | IN_EXCL_UNLINK | IN_ONLYDIR | IN_DONT_FOLLOW)
#define DIRS_MAX 2048	/* of all volumes; a quarter of the smallest quota */
#define NAMES_MAX 20000 /* that are read in one volume */
#define READS_MAX 64	/* of events, between two reports */
#define REST_MS 400	/* between two reports */
#define RENEW_SHARE 200 /* renewing takes at most this share of the time */

struct watches {
	const struct volumes_writes *config;
	int fd;
	/* The kernel numbers the watches in ascending order. This is the
	 * highest number so far after each volume. */
	int *last;
	bool *is_written;
	bool is_outdated;
	uint64_t renew_ms; /* the earliest time for that */
};

struct tree {
	struct arena arena;
	LIST_OF(const char *) dirs;
	size_t dirs_max, names;
};

static void
add_subdirs(struct tree *t, const char *path)
{
	DIR *dir = fs_open_dir(AT_FDCWD, path);
	const struct dirent *d;

	while (dir != NULL && t->dirs.count < t->dirs_max &&
	       t->names++ < NAMES_MAX && (d = readdir(dir)) != NULL)
		if (d->d_type == DT_DIR && !str_eq(d->d_name, ".") &&
		    !str_eq(d->d_name, ".."))
			*array_push(&t->dirs, &t->arena) = arena_printf(
				&t->arena, "%s/%s", path, d->d_name);
	if (dir != NULL)
		closedir(dir);
}

/* Goes breadth first. A volume may use its share of the remaining watches.
 * Returns the highest number of a watch. */
static int
watch_volume(int fd, const char *top, int last, size_t volumes_left)
{
	struct tree t = { .dirs_max = last < DIRS_MAX
					      ? (size_t)(DIRS_MAX - last) /
							volumes_left
					      : 0 };

	*array_push(&t.dirs, &t.arena) = top;
	for (uint32_t i = 0; i < t.dirs.count; i++) {
		const int number = inotify_add_watch(fd, t.dirs.v[i], EVENTS);

		if (number <= last) /* it has failed, or is watched already */
			continue;
		last = number;
		add_subdirs(&t, t.dirs.v[i]);
	}
	arena_fini(&t.arena);
	return last;
}

static void
take_event(struct watches *w, const struct inotify_event *event)
{
	const bool is_lost = (event->mask & IN_Q_OVERFLOW) != 0;

	w->is_outdated |=
		is_lost ||
		(event->mask & (IN_ISDIR | IN_IGNORED | IN_MOVE_SELF)) != 0;
	for (size_t i = 0; i < w->config->count; i++)
		w->is_written[i] |=
			is_lost || (event->wd <= w->last[i] &&
				    (i == 0 || event->wd > w->last[i - 1]));
}

static void
take_events(struct watches *w)
{
	struct inotify_event event;
	char all[1 << 14];
	ssize_t len;

	for (int i = 0;
	     i < READS_MAX && (len = read(w->fd, all, sizeof(all))) > 0; i++)
		for (size_t at = 0; at < (size_t)len;
		     at += sizeof(event) + event.len) {
			memcpy(&event, all + at, sizeof(event));
			take_event(w, &event);
		}
}

/* The old watches stay until the new ones exist. */
static int
renew(struct watches *w, struct err *e)
{
	const struct volumes_writes *c = w->config;
	const uint64_t began_ms = clock_mono_ms();
	const int fd = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
	owned(arena_fini) struct arena a = { 0 };
	int *last = arena_array(&a, c->count, sizeof(*last));

	if (fd < 0)
		return err_set(e, -errno, "cannot use inotify: %s",
			       strerror(errno));
	for (size_t i = 0; i < c->count; i++)
		last[i] = watch_volume(fd, c->paths[i], i > 0 ? last[i - 1] : 0,
				       c->count - i);
	w->renew_ms = began_ms + (clock_mono_ms() - began_ms + 1) * RENEW_SHARE;
	w->is_outdated = false;
	if (w->fd >= 0)
		take_events(w);
	fs_closep(&w->fd);
	w->fd = fd;
	memcpy(w->last, last, c->count * sizeof(*last));
	return 0;
}

/* Returns false if the owner has ended. */
static bool
await_events(const struct watches *w)
{
	struct pollfd all[] = { { w->config->owner, POLLIN, 0 },
				{ w->fd, POLLIN, 0 } };
	const uint64_t now_ms = clock_mono_ms();
	const int left_ms =
		(int)min_u64(max_u64(w->renew_ms, now_ms) - now_ms, INT32_MAX);

	(void)poll(all, 2, w->is_outdated ? left_ms : -1);
	return all[0].revents == 0;
}

static void
report(struct watches *w)
{
	const struct volumes_writes *c = w->config;
	bool any = false;

	for (size_t i = 0; i < c->count; i++)
		any |= w->is_written[i];
	if (!any)
		return;
	c->report(c->ctx, w->is_written);
	memset(w->is_written, 0, c->count * sizeof(*w->is_written));
	(void)poll(&(struct pollfd){ c->owner, POLLIN, 0 }, 1, REST_MS);
}

int
volumes_writes_watch(const struct volumes_writes *config, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	struct watches w = {
		config, -1, arena_array(&a, config->count, sizeof(*w.last)),
		.is_written = arena_array(&a, config->count, sizeof(bool))
	};
	int r = renew(&w, e);

	while (r == 0 && await_events(&w)) {
		take_events(&w);
		if (w.is_outdated && w.renew_ms <= clock_mono_ms())
			r = renew(&w, e);
		report(&w);
	}
	fs_closep(&w.fd);
	return r;
}
