/* recorder.c - see recorder.h. */
#include "exec/copier/tracker/recorder.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "exec/copier/tracker/handle.h"
#include "exec/copier/tracker/mappings.h"
#include "exec/copier/tracker/selftest.h"
#include "exec/copier/tracker/tracepoints.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"
#include "exec/os/random.h"

#define DRAIN_MS 250   /* at least this often */
#define REST_MS 5      /* older kernels wake the thread for each event */
#define IN_FLIGHT_S 60 /* no direct write is assumed to take longer */

struct recorder {
	const struct tracker_config *config;
	pthread_t thread;
	bool has_thread;
	atomic_bool must_stop;
	pthread_mutex_t lock; /* for all below */
	struct tracepoints *tracepoints;
	struct mappings *mappings;
	struct write_map map;
	int64_t blind_s; /* when a direct write may last have gone unnoticed */
};

static bool
uses(const struct recorder *r, enum tracker_safeguard safeguard)
{
	return (r->config->omitted & safeguard) == 0;
}

/* ---- events -------------------------------------------------------------- */

static void
drain(struct recorder *r)
{
	bool is_whole = tracepoints_drain(r->tracepoints, &r->map);

	is_whole &= mappings_drain(r->mappings);
	if (!is_whole && uses(r, TRACKER_OVERFLOW))
		write_map_lose(&r->map);
	if (r->map.was_blind)
		r->blind_s = clock_wall_ns() / NS_PER_S;
	r->map.was_blind = false;
}

static void
add_fd(struct buf *to, int fd)
{
	if (fd >= 0)
		buf_put(to, &(struct pollfd){ fd, POLLIN, 0 },
			sizeof(struct pollfd));
}

/* poll() reports an error for a processor that has no buffer. */
static void *
drain_often(void *ctx)
{
	owned(buf_fini) struct buf list = { 0 };
	struct recorder *r = ctx;
	struct pollfd *all;
	size_t count;

	for (size_t i = 0; tracepoints_fd(r->tracepoints, i) >= 0; i++) {
		add_fd(&list, tracepoints_fd(r->tracepoints, i));
		add_fd(&list, mappings_fd(r->mappings, i));
	}
	all = (struct pollfd *)list.p;
	count = list.len / sizeof(*all);
	while (!r->must_stop) {
		(void)poll(all, count, DRAIN_MS);
		for (size_t i = 0; i < count; i++)
			if ((all[i].revents & (POLLERR | POLLHUP)) != 0)
				all[i].fd = -1;
		pthread_mutex_lock(&r->lock);
		drain(r);
		pthread_mutex_unlock(&r->lock);
		(void)poll(NULL, 0, REST_MS);
	}
	return NULL;
}

uint64_t
recorder_check(struct recorder *r)
{
	uint64_t session;

	if (!mappings_are_intact(r->mappings))
		return 0;
	pthread_mutex_lock(&r->lock);
	drain(r);
	session = tracepoints_are_intact(r->tracepoints) ? r->map.session : 0;
	pthread_mutex_unlock(&r->lock);
	return session;
}

/* ---- files --------------------------------------------------------------- */

/* Checks the type first: opening a FIFO or a device has side effects. */
static int
open_regular(int dir, uint64_t inode, int flags, struct stat *ret)
{
	const uint32_t number = (uint32_t)inode;
	const struct handle h = { number, handle_generation(dir, number) };
	own_fd int path = handle_open(dir, h, O_PATH);

	if (path < 0 || fstat(path, ret) < 0 || !S_ISREG(ret->st_mode) ||
	    ret->st_ino != inode)
		return -ESTALE;
	return handle_open(dir, h, flags | O_NONBLOCK);
}

/* The truncation of a file without extents has no event, and neither has a
 * write with DAX. */
static bool
can_track(int dir, uint64_t inode, struct stat *ret)
{
	own_fd int fd = open_regular(dir, inode, O_RDONLY, ret);
	struct statx st;
	int flags = 0;

	return fd >= 0 && ioctl(fd, FS_IOC_GETFLAGS, &flags) == 0 &&
	       (flags & FS_EXTENT_FL) != 0 &&
	       statx(fd, "", AT_EMPTY_PATH, 0, &st) == 0 &&
	       (st.stx_attributes & STATX_ATTR_DAX) == 0;
}

/* Freezing a process does not stop its direct writes in flight. Of the calls
 * that wait for them, fallocate() does the least else: it sets the file's
 * times, which is undone as far as possible. */
static bool
wait_for_direct_writes(int dir, uint64_t inode)
{
	struct stat st;
	own_fd int fd = open_regular(dir, inode, O_WRONLY, &st);

	if (fd < 0 || fallocate(fd, FALLOC_FL_KEEP_SIZE, 0, 1) < 0)
		return false;
	(void)futimens(fd, (const struct timespec[]){ { .tv_nsec = UTIME_OMIT },
						      st.st_mtim });
	return true;
}

static bool
is_enrolled(struct recorder *r, uint64_t inode)
{
	bool is;

	pthread_mutex_lock(&r->lock);
	drain(r);
	is = write_map_is_enrolled(&r->map, inode);
	pthread_mutex_unlock(&r->lock);
	return is;
}

/* Returns whether a barrier is needed. st is NULL unless the file is new. */
static bool
look_up(struct recorder *r, int dir, const struct tracker_question *q,
	const struct stat *st, struct tracker_client *ret)
{
	bool has_direct = false;

	pthread_mutex_lock(&r->lock);
	mappings_refresh(r->mappings, dir);
	drain(r);
	ret->answer.session = r->map.session;
	if (!uses(r, TRACKER_MAPPINGS) ||
	    !mappings_have(r->mappings, dir, q->inode))
		has_direct =
			write_map_answer(&r->map, q, &ret->answer, &ret->bits);
	has_direct |= st != NULL && !q->is_settled && ret->answer.mark != 0 &&
		      st->st_mtime <= r->blind_s &&
		      st->st_mtime + IN_FLIGHT_S >= r->blind_s;
	pthread_mutex_unlock(&r->lock);
	return has_direct && uses(r, TRACKER_BARRIER);
}

void
recorder_answer(struct recorder *r, int dir, const struct tracker_question *q,
		struct tracker_client *ret)
{
	struct tracker_question own = *q;
	struct stat st;

	own.enrols = q->enrols && !is_enrolled(r, q->inode) &&
		     can_track(dir, q->inode, &st);
	ret->answer = (struct tracker_answer){ 0 };
	buf_clear(&ret->bits);
	if (!look_up(r, dir, &own, own.enrols ? &st : NULL, ret) ||
	    wait_for_direct_writes(dir, q->inode))
		return;
	ret->answer = (struct tracker_answer){ .session = ret->answer.session };
	buf_clear(&ret->bits);
	pthread_mutex_lock(&r->lock); /* the next question tries again */
	write_map_note(&r->map,
		       (struct write_event){ WRITE_DIRECT, .inode = q->inode });
	pthread_mutex_unlock(&r->lock);
}

/* ---- start and end ------------------------------------------------------- */

struct tested {
	struct recorder *recorder;
	int dir;
};

static void
ask_for_test(void *ctx, const struct tracker_question *q,
	     struct tracker_client *ret)
{
	const struct tested *t = ctx;

	recorder_answer(t->recorder, t->dir, q, ret);
}

static int
start(struct recorder *r, int dir, struct err *e)
{
	int code;

	r->tracepoints = tracepoints_new(r->config, dir, e);
	r->mappings = r->tracepoints != NULL ? mappings_new(dir, e) : NULL;
	if (r->mappings == NULL)
		return -ENOTSUP;
	write_map_lose(&r->map);
	code = pthread_create(&r->thread, NULL, drain_often, r);
	if (code != 0)
		return err_set(e, -code, "cannot start a thread: %s",
			       strerror(code));
	r->has_thread = true;
	if (recorder_check(r) == 0)
		return err_set(e, -ENOTSUP, "it cannot watch all processors");
	return uses(r, TRACKER_SELF_TEST)
		       ? selftest_run(dir, ask_for_test,
				      &(struct tested){ r, dir }, e)
		       : 0;
}

struct recorder *
recorder_new(const struct tracker_config *config, int dir, struct err *e)
{
	struct recorder *r = mem_new(sizeof(*r));

	r->config = config;
	pthread_mutex_init(&r->lock, NULL);
	random_fill(&r->map.session, sizeof(r->map.session));
	if (start(r, dir, e) == 0)
		return r;
	recorder_free(r);
	return NULL;
}

void
recorder_free(struct recorder *r)
{
	if (r == NULL)
		return;
	r->must_stop = true;
	if (r->has_thread)
		pthread_join(r->thread, NULL);
	mappings_free(r->mappings);
	tracepoints_free(r->tracepoints);
	write_map_fini(&r->map);
	pthread_mutex_destroy(&r->lock);
	mem_free(r);
}
