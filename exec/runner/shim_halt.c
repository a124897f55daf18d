/*
 * shim_halt.c - halts the container for a copy of its volumes, and when its
 * lease has run out. The shim does that, because both must end on time without
 * the daemon. In case the shim cannot act either, it also gives the lease's
 * deadline to the kernel (exec/host/fence.h).
 */
#include <signal.h>
#include <stdio.h>
#include <sys/socket.h>

#include "exec/host/halt.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"
#include "exec/runner/shim_impl.h"

#define LOOK_MS 1      /* until the kernel has halted all processes */
#define FAST_HALT_MS 2 /* in which most do; then each thread is examined */
#define STUCK_MS 50    /* for the first try of that; the next ones get longer */
#define TURN_SHARE 4   /* of a hold may pass while commands start */
/* poll() does not count the time in which the host is suspended. */
#define LEASE_LOOK_MS 1000

void
shim_halt_init(struct shim *s)
{
	s->halt.turn = s->halt.extension_fd = s->halt.fence.map = -1;
	for (int i = 0; i < SHIM_HOLDS_MAX; i++)
		s->halt.holds[i].fd = -1;
	s->state.flags = SHIM_CAN_HALT | SHIM_CAN_EXTEND;
}

/* If the other end is gone, poll() tells. */
static void
say(int fd, enum shim_hold_word word)
{
	(void)send(fd, &(char){ (char)word }, 1, MSG_NOSIGNAL | MSG_DONTWAIT);
}

void
shim_halt_release(struct shim_hold *h, enum shim_hold_word word)
{
	if (h->fd >= 0)
		say(h->fd, word);
	fs_closep(&h->fd);
}

void
shim_halt_hold(struct shim *s, int *fd, int64_t limit_ns)
{
	const uint64_t now = clock_mono_ms();

	for (int i = 0; i < SHIM_HOLDS_MAX && s->state.phase == SHIM_RUNNING;
	     i++) {
		if (s->halt.holds[i].fd >= 0)
			continue;
		s->halt.holds[i] = (struct shim_hold){
			fs_take(fd), now,
			.until_ms = now + (uint64_t)(limit_ns / NS_PER_MS)
		};
		return;
	}
	say(*fd, HOLD_BROKEN);
}

/* A container that never has a lease gets no fence. */
static void
set_fence(struct shim *s, uint64_t lease_ms)
{
	struct err e;

	if (s->halt.fence.map >= 0)
		fence_set(&s->halt.fence, lease_ms ?: FENCE_NEVER);
	else if (lease_ms != 0 && s->halt.lease_ms == 0 && s->init_pidfd >= 0 &&
		 fence_create(s->dir, lease_ms, &s->halt.fence, &e) < 0)
		fprintf(stderr,
			"task %s: only its supervisor enforces the lease: %s\n",
			s->id, e.msg);
}

void
shim_halt_lease(struct shim *s, const struct shim_request *q)
{
	const uint64_t lease_ms = (uint64_t)(q->time_ns / NS_PER_MS);

	set_fence(s, lease_ms);
	s->halt.lease_ms = lease_ms;
	s->state.flags = (s->state.flags & ~SHIM_HAS_LEASE) |
			 (q->time_ns != 0 ? SHIM_HAS_LEASE : 0);
	shim_extend_take(s, q);
	shim_halt_tick(s);
	shim_report_event(s, SHIM_LEASED, 0, q->time_ns);
}

/* cgroup v1 needs a thaw even for SIGKILL. Without a lease, no process may
 * remain that has not received the signal. */
void
shim_halt_signalled(struct shim *s, int number)
{
	struct err e;

	for (int i = 0; i < SHIM_HOLDS_MAX; i++)
		shim_halt_release(&s->halt.holds[i], HOLD_BROKEN);
	(void)halt_end(s->dir, HALT_USER, &e);
	s->halt.was_killed |= number == SIGKILL;
	if (s->halt.for_lease && number == SIGKILL)
		(void)cgroup_kill(s->dir);
}

static bool
has_halted(const struct shim *s)
{
	for (int i = 0; i < SHIM_HOLDS_MAX; i++)
		if (s->halt.holds[i].fd >= 0 && s->halt.holds[i].halted)
			return true;
	return false;
}

/* In cgroup v1, a freeze that is stuck has to be requested again. It also needs
 * a thaw if a process is in its exec, and waits for its frozen threads to end:
 * runc's process does that at each start. */
static void
try_hold(struct shim *s, struct shim_hold *h, uint64_t now)
{
	struct err e;

	if (s->halt.turn < 0)
		s->halt.turn = halt_turn_of_copy(s->dir);
	if (s->halt.turn < 0 &&
	    now - h->began_ms < (h->until_ms - h->began_ms) / TURN_SHARE)
		return;
	if (h->thaw_ms != 0 && now >= h->thaw_ms && !cgroup_is_still(s->dir) &&
	    !has_halted(s)) {
		(void)halt_end(s->dir, HALT_COPY, &e); /* the next try tells */
		h->thaw_ms = 0;
		return;
	}
	if (h->thaw_ms == 0)
		h->thaw_ms = now + max_u64(now - h->began_ms, STUCK_MS);
	s->halt.for_copy = true;
	h->halted =
		halt_begin(s->dir, HALT_COPY, &e) == 0 &&
		(now - h->began_ms < FAST_HALT_MS ? cgroup_is_frozen(s->dir)
						  : cgroup_is_still(s->dir));
	if (h->halted)
		say(h->fd, HOLD_HALTED);
}

static void
tick_holds(struct shim *s, uint64_t now)
{
	bool any = false;
	struct err e;

	for (int i = 0; i < SHIM_HOLDS_MAX; i++) {
		struct shim_hold *h = &s->halt.holds[i];

		if (s->init_pidfd < 0)
			shim_halt_release(h, HOLD_BROKEN);
		else if (now >= h->until_ms)
			shim_halt_release(h, HOLD_EXPIRED);
		if (h->fd >= 0 && !h->halted)
			try_hold(s, h, now);
		any |= h->fd >= 0;
	}
	if (any || !s->halt.for_copy)
		return;
	(void)halt_end(s->dir, HALT_COPY, &e); /* fails if it has ended */
	s->halt.for_copy = false;
	fs_closep(&s->halt.turn);
}

/* A container that cannot be frozen must not keep running. */
static void
tick_lease(struct shim *s, uint64_t now)
{
	const bool lapsed = s->halt.lease_ms != 0 && now >= s->halt.lease_ms &&
			    s->init_pidfd >= 0;
	struct err e;

	if (lapsed == s->halt.for_lease)
		return;
	s->halt.for_lease = lapsed;
	if (!lapsed)
		(void)halt_end(s->dir, HALT_LEASE, &e);
	else if (halt_begin(s->dir, HALT_LEASE, &e) < 0 || s->halt.was_killed)
		(void)cgroup_kill(s->dir);
}

void
shim_halt_tick(struct shim *s)
{
	const uint64_t now = clock_mono_ms();

	for (int i = 0; i < SHIM_PROBES_MAX && shim_is_halted(s); i++)
		s->probes[i].halted_ms += now - s->halt.tick_ms;
	s->halt.tick_ms = now;
	tick_lease(s, now);
	shim_extend_tick(s, now);
	tick_holds(s, now);
	for (int i = 0; i < SHIM_PROBES_MAX; i++)
		s->probes[i].met_halt |= shim_is_halted(s);
}

uint64_t
shim_halt_deadline(const struct shim *s)
{
	const uint64_t now = s->halt.tick_ms;
	uint64_t at = UINT64_MAX;

	if (s->halt.lease_ms > now)
		at = min_u64(s->halt.lease_ms, now + LEASE_LOOK_MS);
	if (s->halt.extension != NULL)
		at = min_u64(at, s->halt.extend_ms);
	for (int i = 0; i < SHIM_HOLDS_MAX; i++) {
		const struct shim_hold *h = &s->halt.holds[i];

		if (h->fd >= 0)
			at = min_u64(at,
				     h->halted ? h->until_ms : now + LOOK_MS);
	}
	return at;
}
