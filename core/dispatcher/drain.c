/*
 * drain.c - lets a task's connections finish before it is stopped. All nodes
 * that share a network with the task are notified that it takes no new
 * connections, and confirm once their kernel has the change. When all have
 * confirmed, the task's node is notified. Silent nodes cause only a short
 * delay, and nodes that are gone or suspected dead cause none. A node that is
 * between two sessions, as after a change of leader, is waited for, because its
 * kernel still sends traffic.
 *
 * All tasks that start to drain at the same time form one drain. Its number
 * (the mark) comes back in the confirmations. Each worker has a bit for each
 * drain that waits for it.
 *
 * A task with routes also waits until each proxy has released it, in the status
 * of its own task.
 */
#include <string.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/dispatcher/dispatcher_impl.h"
#include "core/model/naming.h"
#include "core/model/proxy/proxy.h"

static struct drain *
drain_of(struct dispatcher *d, uint64_t mark)
{
	return &d->drains[mark % DISPATCHER_DRAINS_MAX];
}

static uint64_t
bit_of(uint64_t mark)
{
	return UINT64_C(1) << mark % DISPATCHER_DRAINS_MAX;
}

static void
drain_end(struct dispatcher *d, struct drain *x)
{
	for (size_t i = 0; i < x->task_count; i++)
		mem_free(x->tasks[i]);
	mem_free(x->tasks);
	*x = (struct drain){ 0 };
	d->drain_count--;
}

void
dispatcher_drain_fini(struct dispatcher *d)
{
	for (size_t i = 0; i < DISPATCHER_DRAINS_MAX; i++)
		if (d->drains[i].mark != 0)
			drain_end(d, &d->drains[i]);
}

/* ---- notifying the task's node ------------------------------------------- */

static bool
may_send(const struct worker *w)
{
	return w != NULL && !w->down && !w->doubted && !w->dead;
}

static bool
waits_for_proxy(const struct dispatcher *d, const struct task *t)
{
	struct task_span all = state_tasks_of_service(d->state, "");

	for (size_t i = 0; routes_of(t->endpoint).count > 0 && i < all.count;
	     i++) {
		const struct proxy_status *s = proxy_status_of(all.v[i]);

		if (s != NULL && s->serves &&
		    may_send(dispatcher_worker(d, all.v[i]->node_id)) &&
		    !strings_has(&s->released, t->head.id))
			return true;
	}
	return false;
}

static void
tell(struct dispatcher *d, const char *task_id)
{
	const struct task *t = state_get(d->state, OBJECT_TASK, task_id);
	struct worker *w =
		t != NULL ? dispatcher_worker(d, str_or(t->node_id, "")) : NULL;

	if (w == NULL || w->session == 0 || waits_for_proxy(d, t))
		return;
	w->drained = mem_grow(w->drained, w->drained_count, &w->drained_cap,
			      sizeof(*w->drained));
	w->drained[w->drained_count++] = mem_strdup(task_id);
	dispatcher_out_busy(d, w);
}

static void
drain_done(struct dispatcher *d, struct drain *x)
{
	check(x->waiting == 0);
	for (size_t i = 0; i < x->task_count; i++)
		tell(d, x->tasks[i]);
	drain_end(d, x);
}

static void
wait_no_more(struct dispatcher *d, struct worker *w, struct drain *x)
{
	w->waits &= ~bit_of(x->mark);
	check(x->waiting > 0);
	if (--x->waiting == 0)
		drain_done(d, x);
}

void
dispatcher_drain_forget(struct dispatcher *d, struct worker *w)
{
	w->ack_due = false;
	for (size_t i = 0; w->waits != 0 && i < DISPATCHER_DRAINS_MAX; i++)
		if (w->waits & UINT64_C(1) << i)
			wait_no_more(d, w, &d->drains[i]);
}

/* ---- starting a drain ---------------------------------------------------- */

static void
add_tasks(struct drain *x, const struct net *n)
{
	for (size_t i = 0; i < n->changed_count; i++) {
		const struct net_slot *s = &n->slots[n->changed[i]];

		if (!net_slot_drains(s))
			continue;
		x->tasks = mem_grow(x->tasks, x->task_count, &x->task_cap,
				    sizeof(*x->tasks));
		x->tasks[x->task_count++] =
			mem_strdup(strrchr(s->now->key, '/') + 1);
	}
}

static void
ask_all(struct drain *x, const struct net *n)
{
	for (size_t i = 0; i < n->worker_count; i++) {
		struct worker *w = n->workers[i];

		if (!may_send(w) || (w->waits & bit_of(x->mark)) != 0)
			continue;
		w->waits |= bit_of(x->mark);
		w->ack_due = true;
		x->waiting++;
	}
}

static bool
any_drains(const struct dispatcher *d)
{
	list_each (it, &d->dirty)
		if (container_of(it, struct net, dirty)->draining)
			return true;
	return false;
}

/* If too many drains are waiting, these tasks simply stop after their maximum
 * delay. */
void
dispatcher_drain_begin(struct dispatcher *d, struct now now)
{
	struct drain *x = drain_of(d, d->drain_next + 1);

	if (!any_drains(d) || x->mark != 0)
		return;
	x->mark = ++d->drain_next;
	x->until_ms = now.mono_ms + DISPATCHER_DRAIN_MS;
	d->drain_count++;
	list_each (it, &d->dirty) {
		const struct net *n = container_of(it, struct net, dirty);

		if (!n->draining)
			continue;
		add_tasks(x, n);
		ask_all(x, n);
	}
	if (x->waiting == 0)
		drain_done(d, x);
}

/* ---- confirmations ------------------------------------------------------- */

/* Returns the ack of a message that contains all changes sent so far. */
uint64_t
dispatcher_drain_ack(struct dispatcher *d, struct worker *w)
{
	if (!w->ack_due)
		return 0;
	w->ack_due = false;
	return d->drain_next;
}

void
dispatcher_drain_applied(struct dispatcher *d, struct worker *w, uint64_t ack)
{
	for (size_t i = 0; w->waits != 0 && i < DISPATCHER_DRAINS_MAX; i++) {
		struct drain *x = &d->drains[i];

		if ((w->waits & UINT64_C(1) << i) != 0 && x->mark <= ack)
			wait_no_more(d, w, x);
	}
}

static bool
is_in_drain(const struct dispatcher *d, const char *task_id)
{
	for (size_t i = 0; i < DISPATCHER_DRAINS_MAX; i++)
		for (size_t k = 0; k < d->drains[i].task_count; k++)
			if (str_eq(d->drains[i].tasks[k], task_id))
				return true;
	return false;
}

/* A proxy can name any ID. */
static bool
drains_routes(const struct dispatcher *d, const char *task_id)
{
	const struct task *t =
		state_get(d->state, OBJECT_TASK, str_or(task_id, ""));

	return t != NULL && !task_is_wanted(t) &&
	       routes_of(t->endpoint).count > 0;
}

void
dispatcher_proxy_changed(struct dispatcher *d, const struct task *before,
			 const struct task *after)
{
	const struct task *t = after != NULL ? after : before;
	const struct proxy_status *s = proxy_status_of(after);
	struct worker *w =
		proxy_is_task(t) ? dispatcher_worker(d, t->node_id) : NULL;

	if (w != NULL && (before == NULL || after == NULL))
		dispatcher_net_attach(d, w,
				      state_get(d->state, OBJECT_NODE, w->id));
	for (uint32_t i = 0; s != NULL && i < s->released.count; i++)
		if (drains_routes(d, s->released.v[i]) &&
		    !is_in_drain(d, s->released.v[i]))
			tell(d, s->released.v[i]);
}

/* Tasks without routes have reached their maximum delay, so their nodes need no
 * message. */
static void
give_up(struct dispatcher *d, struct drain *x)
{
	for (size_t i = 0; i < d->count; i++)
		d->heap[i]->waits &= ~bit_of(x->mark);
	for (size_t i = 0; i < x->task_count; i++)
		if (drains_routes(d, x->tasks[i]))
			tell(d, x->tasks[i]);
	drain_end(d, x);
}

void
dispatcher_drain_tick(struct dispatcher *d, struct now now)
{
	if (dispatcher_drain_deadline(d) > now.mono_ms)
		return;
	for (size_t i = 0; i < DISPATCHER_DRAINS_MAX; i++)
		if (d->drains[i].mark != 0 &&
		    d->drains[i].until_ms <= now.mono_ms)
			give_up(d, &d->drains[i]);
}

uint64_t
dispatcher_drain_deadline(const struct dispatcher *d)
{
	uint64_t at = NEVER;

	for (size_t i = 0; d->drain_count > 0 && i < DISPATCHER_DRAINS_MAX; i++)
		if (d->drains[i].mark != 0)
			at = min_u64(at, d->drains[i].until_ms);
	return at;
}
