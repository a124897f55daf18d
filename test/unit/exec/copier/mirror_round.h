/* mirror_round.h - plays both sides of a round that copies two volumes. */
#ifndef TEST_UNIT_EXEC_COPIER_MIRROR_ROUND_H
#define TEST_UNIT_EXEC_COPIER_MIRROR_ROUND_H

#include <poll.h>

#include "exec/copier/mirror/mirror.h"
#include "exec/copier/mirror/watch.h"
#include "exec/os/spawn.h"
#include "exec/os/subvolume.h"
#include "test/unit/exec/copier/two_hosts.h"

#define SOURCE2 "a/two"
#define COPY2 "b/two/_data"

/* For the next rounds. */
static void (*at_pause)(void), (*at_resume)(void);
static uint64_t until_ms = UINT64_MAX, limit_ms;
static enum volume_check checking;
static bool has_rotted, is_eager, only_looks;
/* Adds a tracker to the sender; may be NULL. */
static void (*with_tracker)(struct mirror_sender *config);

static uint64_t bytes_at_pause;

static void
call_at_top(void (*fn)(void))
{
	if (fn == NULL)
		return;
	EQ(chdir(top), 0);
	fn();
}

static int
pause_writers(void *ctx, uint64_t needs_ms, uint64_t *ret_until_ms,
	      struct err *e)
{
	if (needs_ms > limit_ms)
		return err_set(e, -ETIME, "no pause");
	call_at_top(at_pause);
	bytes_at_pause = ((struct side *)ctx)->bytes;
	shared->progress.listed = true; /* here: there was a pause */
	*ret_until_ms = until_ms;
	return 0;
}

static int
resume_writers(void *ctx, struct err *e)
{
	(void)e;
	EQ(((struct side *)ctx)->bytes, bytes_at_pause);
	call_at_top(at_resume);
	return 0;
}

static int
dir_of(const char *path)
{
	(void)mkdir(path, 0700);
	return open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

/* The watcher ends with the test. */
static int
watcher_of(int dir, int data)
{
	int fd = watch_connect(dir, data), listener;

	if (fd > 0)
		return fd;
	listener = watch_listen(dir);
	if (fork() == 0) {
		const int kept[] = { listener, data, spawn_pidfd(top_owner) };

		EQ(chdir("/"), 0);
		for (int i = 0; i < 3; i++)
			EQ(dup2(kept[i], i), i);
		EQ(close_range(3, ~0U, 0), 0);
		watcher_run(0, 1, 2);
		_exit(0);
	}
	close(listener);
	fd = watch_connect(dir, data);
	OK(fd > 0);
	return fd;
}

static int
send_both(struct round *r, struct side *s)
{
	struct mirror_sender config = {
		.count = 2,
		.data = { dir_of(SOURCE), dir_of(SOURCE2) },
		.catalogs = { dir_of("a/catalog"), dir_of("a/catalog2") },
		.stream = { side_read, side_write, s },
		.settle_ms = r->settle_ms ?: SETTLE_MS,
		.limit_ms = limit_ms,
		.is_eager = is_eager,
		.pause = pause_writers,
		.resume = resume_writers,
		.ctx = s,
	};

	for (size_t i = 0; i < config.count; i++)
		if (subvolume_can_snapshot(config.data[i], config.catalogs[i]))
			config.ways[i] = MIRROR_BY_SNAPSHOTS;
	if (is_eager)
		config.watchers[0] =
			watcher_of(config.catalogs[0], config.data[0]);
	if (with_tracker != NULL)
		with_tracker(&config);
	if (!r->unconfined)
		EQ(confine_mirror_sender(config.data, config.catalogs, 2,
					 &s->e),
		   0);
	return mirror_send(&config, &s->e);
}

/* Returns the time of their state. */
static int64_t
settle_both(void)
{
	owned(arena_fini) struct arena a = { 0 };
	own_fd int one = dir_of("b"), two = dir_of("b/two");
	const int64_t as_of = mirror_state_of(one, &a).as_of;
	struct err e;

	EQ_STR(mirror_settle(one, &e) < 0 ? e.msg : "", "");
	EQ_STR(mirror_settle(two, &e) < 0 ? e.msg : "", "");
	EQ(mirror_state_of(one, &a).as_of, as_of);
	EQ(mirror_state_of(two, &a).as_of, as_of);
	return as_of;
}

static int
receive_both(struct round *r, struct side *s)
{
	struct mirror_receiver config = {
		.count = 2,
		.dirs = { dir_of("b"), dir_of("b/two") },
		.stream = { side_read, side_write, s },
		.label = "both",
		.check = checking,
		.only_looks = only_looks,
		.every_ms = 12 * 3600 * 1000,
	};
	struct mirror_result result = { 0 };
	int code = mirror_prepare(&config, &s->e);

	if (is_eager) {
		own_fd int data = dir_of(COPY);

		config.watchers[0] = watcher_of(config.dirs[0], data);
	}
	if (!r->unconfined)
		EQ(confine_mirror_receiver(config.dirs, 2, &s->e), 0);
	if (code == 0)
		code = mirror_receive(&config, &result, &s->e);
	if (!has_rotted) {
		OK(!result.was_repaired);
		OK(scrub_damage(config.dirs[0], &(struct arena){ 0 }) == NULL);
	}
	r->result.bytes_differed = result.bytes_differed;
	return code;
}

static int
play_mirror(struct round *r, struct side *s)
{
	return s == &r->sender ? send_both(r, s) : receive_both(r, s);
}

static struct round
try_mirror(struct round r)
{
	(void)settle_both();
	r.play = play_mirror;
	r.unconfined |= at_pause != NULL || at_resume != NULL;
	return try_round(r);
}

static struct round
good_mirror(void)
{
	struct round r = try_mirror((struct round){ 0 });

	EQ_STR(r.receiver.code == 0 ? "" : r.receiver.e.msg, "");
	EQ(r.sender.code, 0);
	return r;
}

static void
same_trees(void)
{
	same_tree(SOURCE, COPY);
	same_tree(SOURCE2, COPY2);
}

static struct round
exact_mirror(void)
{
	const struct round r = good_mirror();

	same_trees();
	return r;
}

#endif
