/*
 * calm.c - in a cluster at rest, a host that is busy, restarts its daemon or is
 * cut off briefly must cost no task, no failover and no freeze. A host that
 * is lost with a short lease must be replaced quickly.
 */
#include "core/base/str.h"
#include "core/manager/node_grace.h"
#include "core/node/node_impl.h"
#include "test/sim/data/data.h"

#define SETTLE_S 90 /* until leases are short, and the promises, too */
#define BUSY_MAX_MS 8000
#define PARTITION_MS 3000
#define WATCH_S 25
#define LOOK_MS 100
#define FAILOVER_MS 8000 /* the promise on a slow clock, and three commits */

enum trouble {
	TROUBLE_BUSY,
	TROUBLE_RESTART,
	TROUBLE_PARTITION,
	TROUBLE_DEATH
};

struct before {
	struct arena arena;
	struct strings tasks; /* that have to stay */
	uint64_t epochs;
};

bool
calm_has_default_lease(const struct world *w)
{
	return w->seed % 3 == 1;
}

static uint64_t
sum_epochs(const struct state *s)
{
	uint64_t sum = 0;

	state_each (struct volume_object, o, s, OBJECT_VOLUME)
		sum += o->epoch;
	return sum;
}

/* A user may have asked for less patience. */
static bool
is_patient(const struct state *s)
{
	state_each (struct node_object, n, s, OBJECT_NODE)
		if (n->status.state != NODE_READY ||
		    node_grace_patience_ms(s, n->head.id) < BUSY_MAX_MS)
			return false;
	return true;
}

static void
note(const struct state *s, struct before *b)
{
	b->epochs = sum_epochs(s);
	state_each (struct task, t, s, OBJECT_TASK)
		if (t->desired_state == TASK_RUNNING &&
		    t->status.state == TASK_RUNNING &&
		    t->job_iteration == NULL && !str_empty(t->service_id))
			*array_push(&b->tasks, &b->arena) =
				arena_strdup(&b->arena, t->head.id);
}

static void
check_tables_stay(struct world *w, const struct state *s,
		  const struct before *b)
{
	state_each (struct node_object, n, s, OBJECT_NODE)
		if (n->status.state == NODE_DOWN)
			world_fail(w, "calm: node %.5s is down", n->head.id);
	if (sum_epochs(s) > b->epochs)
		world_fail(w, "calm: a volume has failed over");
	for (uint32_t i = 0; i < b->tasks.count; i++) {
		const struct task *t = state_get(s, OBJECT_TASK, b->tasks.v[i]);

		if (t != NULL && t->desired_state != TASK_RUNNING)
			world_fail(w, "calm: task %.5s is replaced",
				   t->head.id);
	}
}

static void
watch(struct world *w, const struct before *b, uint64_t ms)
{
	for (uint64_t at = 0; at < ms && !w->failed; at += LOOK_MS) {
		const struct host *leader;

		world_run(w, w->us + LOOK_MS * US_PER_MS);
		standbys_check_none_halted(w, true);
		leader = admin_leader(w);
		if (leader != NULL)
			check_tables_stay(w, leader->node->state, b);
	}
}

static void
cut_off(const struct host *h, bool is_cut)
{
	for (int i = 0; i < h->w->host_count; i++) {
		net_cut(h->w, h->index, i, is_cut);
		net_cut(h->w, i, h->index, is_cut);
	}
}

static void
disturb(struct host *h, enum trouble kind, const struct before *b)
{
	struct world *w = h->w;
	const uint64_t ms = 1000 + dice(w, BUSY_MAX_MS - 1000);

	world_trace(w, "calm: trouble %d on %s", (int)kind, h->name);
	if (kind == TROUBLE_BUSY) {
		host_stop(h, ms);
	} else if (kind == TROUBLE_RESTART) {
		host_crash(h);
		host_start_later(h, ms);
	} else {
		cut_off(h, true);
		watch(w, b, PARTITION_MS);
		cut_off(h, false);
	}
	watch(w, b, WATCH_S * 1000);
}

static bool
has_only_short_leases(const struct host *h)
{
	const struct volume_gate *g = &h->node->volumes.gate;

	for (uint32_t i = 0; i < g->leases.count; i++)
		if (g->leases.v[i].extension_ms == 0)
			return false;
	return g->leases.count > 0;
}

static void
try_death(struct world *w, const struct host *leader)
{
	const struct volume_object *o = standbys_find_protected(w, leader);
	struct host *h =
		o != NULL ? tables_host(w, leader->node->state, o->node_id)
			  : NULL;
	const char *id;
	uint64_t epoch;

	if (h == NULL || !has_only_short_leases(h) || !standbys_can_lose(h))
		return;
	id = data_keep(w, o->head.id);
	epoch = o->epoch;
	world_trace(w, "calm: %s is lost with a short lease", h->name);
	if (dice(w, 2) == 0)
		host_die(h);
	else
		cut_off(h, true);
	world_run(w, w->us + FAILOVER_MS * US_PER_MS);
	mounts_write(h);
	leader = admin_leader(w);
	o = leader != NULL ? state_get(leader->node->state, OBJECT_VOLUME, id)
			   : NULL;
	if (o == NULL || o->epoch == epoch)
		world_fail(w, "calm: %.5s has not failed over in time", id);
}

bool
data_try_calm(struct world *w)
{
	const enum trouble kind = (enum trouble)dice(w, TROUBLE_DEATH + 1);
	struct host *h = &w->hosts[dice(w, (uint64_t)w->host_count)];
	const struct host *leader;
	struct before b = { 0 };

	if (!calm_has_default_lease(w))
		return false;
	world_run(w, w->us + SETTLE_S * US_PER_S);
	leader = admin_leader(w);
	if (w->failed || leader == NULL || h->node == NULL ||
	    !is_patient(leader->node->state))
		return !w->failed;
	note(leader->node->state, &b);
	if (kind == TROUBLE_DEATH)
		try_death(w, leader);
	else
		disturb(h, kind, &b);
	arena_fini(&b.arena);
	return !w->failed;
}
