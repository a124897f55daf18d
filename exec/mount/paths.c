/* paths.c - see paths.h. */
#include "exec/mount/paths.h"

#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <time.h>
#include <unistd.h>

#include "core/base/str.h"
#include "core/protocol/volume.h"
#include "exec/os/clock.h"
#include "exec/os/mounts.h"

#define PATHS_PER_BATCH 64
#define ANSWER_MS 2000
#define STACK_BYTES (256U << 10)

struct look {
	const char *path;
	pthread_t thread;
	bool started, answered;
	/* From the thread: */
	bool exists, is_link;
	struct statx st; /* of the path, or of the nearest folder above it */
};

static void *
ask(void *arg)
{
	struct look *l = arg;
	char path[PATH_MAX], *slash = path;

	l->exists = true;
	l->is_link = readlink(l->path, path, 1) >= 0;
	snprintf(path, sizeof(path), "%s", l->path);
	while (slash != NULL &&
	       statx(AT_FDCWD, path, 0, STATX_TYPE, &l->st) < 0) {
		l->exists = false;
		slash = strrchr(path, '/');
		if (slash != NULL)
			slash[0] = '\0';
	}
	return NULL;
}

static void
ask_all(struct look *v, size_t count)
{
	struct timespec until;
	pthread_attr_t small;

	(void)pthread_attr_init(&small);
	(void)pthread_attr_setstacksize(&small, STACK_BYTES);
	for (size_t i = 0; i < count; i++)
		v[i].started =
			pthread_create(&v[i].thread, &small, ask, &v[i]) == 0;
	(void)pthread_attr_destroy(&small);
	until = clock_after_ms(ANSWER_MS);
	for (size_t i = 0; i < count; i++) {
		if (!v[i].started)
			(void)ask(&v[i]);
		v[i].answered =
			!v[i].started ||
			pthread_clockjoin_np(v[i].thread, NULL, CLOCK_MONOTONIC,
					     &until) == 0;
	}
}

static dev_t
device_of(const struct statx *st)
{
	return makedev(st->stx_dev_major, st->stx_dev_minor);
}

static bool
is_shared(const char *mounts, const struct statx *st, struct arena *a)
{
	return volume_type_is_shared(mounts_type(mounts, device_of(st), a));
}

/* Returns NULL unless the path is a symbolic link. */
static const char *
destination_of(const struct look *l, struct arena *a)
{
	char path[PATH_MAX];

	if (!l->answered || !l->exists || !l->is_link)
		return NULL;
	return arena_strdup(a, realpath(l->path, path));
}

void
paths_look(const struct strings *paths, const char *volumes, struct arena *a,
	   struct volume_report *ret)
{
	struct look *v = arena_array(a, paths->count + 1u, sizeof(*v));
	struct stat disk = { 0 };
	const char *mounts;

	(void)stat(volumes, &disk); /* or no path is on that disk */
	for (uint32_t i = 0; i < paths->count; i++)
		v[i].path = str_or(paths->v[i], "");
	for (uint32_t i = 0; i < paths->count; i += PATHS_PER_BATCH)
		ask_all(v + i, min_u64(PATHS_PER_BATCH, paths->count - i));
	/* Only now: asking may have mounted something. */
	mounts = mounts_read(a);
	for (uint32_t i = 0; i < paths->count; i++)
		*array_push(&ret->paths, a) = (struct path_fact){
			v[i].path,
			!v[i].answered || v[i].exists,
			!v[i].answered || is_shared(mounts, &v[i].st, a),
			.leads_to = destination_of(&v[i], a),
			.is_with_volumes = v[i].answered &&
					   device_of(&v[i].st) == disk.st_dev,
			.is_file = v[i].answered && v[i].exists &&
				   !S_ISDIR(v[i].st.stx_mode)
		};
}
