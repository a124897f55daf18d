/*
 * clones.c - a copy of a running host boots alongside it, at times during a
 * change of leader. It must never act as the node. In all seeds, no other host
 * may be taken for a clone.
 *
 * The copy is the host after the last one, so other checks do not count it.
 */
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/node/node_impl.h"
#include "test/sim/models.h"

#define VERDICT_S 40

WRAP(bool, rivals_hold_session, struct node *n, const struct sender *from,
     const struct message *m)
{
	return planted_bug != BUG_ANY_TOKEN &&
	       __real_rivals_hold_session(n, from, m);
}

WRAP(bool, claim_lets_lead, const struct node *n)
{
	return planted_bug == BUG_CLONE_LEADS || __real_claim_lets_lead(n);
}

/* Returns NULL if it keeps out. */
static const char *
offence_of(const struct host *copy)
{
	if (node_is_leader(copy->node))
		return "leads";
	if (session_is_open(copy->node))
		return "has the node's session";
	if (copy->gossip_port != 0)
		return "gossips";
	for (size_t i = 0; i < copy->container_count; i++)
		if (copy->containers[i].phase == RUNNER_PHASE_RUNNING)
			return "runs a task";
	return NULL;
}

void
clones_check_step(struct host *h)
{
	if (h != h->w->copy && claim_is_clone(h->node))
		world_fail(h->w, "clones: %s is taken for one", h->name);
	if (h == h->w->copy && offence_of(h) != NULL)
		world_fail(h->w, "clones: the copy %s", offence_of(h));
}

static void
make_copy(struct world *w, const struct host *of)
{
	const struct disk *d = &of->disk;

	w->copy = mem_new(sizeof(*w->copy));
	host_init(w->copy, w, w->host_count);
	world_trace(w, "%s is a copy of %s", w->copy->name, of->name);
	disk_write(&w->copy->disk,
		   &(struct batch){ .hard_dirty = true,
				    .hard = d->hard,
				    .applied = d->applied,
				    .entries = d->entries,
				    .entry_count = d->entry_count,
				    .rows_replace = true,
				    .rows = d->rows,
				    .row_count = d->row_count });
}

static bool
is_listed(struct world *w)
{
	const struct host *leader = admin_leader(w);

	return leader != NULL && leader->node->rivals.clone_count > 0;
}

static void
boot(struct world *w, const struct host *of)
{
	struct host *leader = admin_leader(w);

	if (leader != NULL && leader != of && leader->lock_len == 0 &&
	    dice(w, 2) == 0) {
		host_crash(leader);
		host_start_later(leader, dice(w, 2000));
	}
	host_die(w->copy);
	host_power_on(w->copy);
	world_run(w, w->us + VERDICT_S * US_PER_S);
	if (!w->failed && (!claim_is_clone(w->copy->node) || !is_listed(w)))
		world_fail(w, "clones: the copy of %s is not named", of->name);
}

/* The copy's certificate would be refused afterwards, so that it reaches no
 * manager and counts as cut off. */
static bool
is_rotating_root(struct world *w)
{
	return state_cluster(user_tables(w))->rotation != NULL;
}

bool
clones_try(struct world *w)
{
	const struct host *of = &w->hosts[dice(w, (uint64_t)w->host_count)];

	if (of->node == NULL || !session_is_open(of->node) ||
	    w->host_count == HOSTS_MAX || is_rotating_root(w))
		return false;
	world_run(w, w->us + US_PER_S); /* its rows reach the disk */
	make_copy(w, of);
	world_run(w, w->us + dice(w, 10 * US_PER_S));
	for (int i = 0; i < 2 && !w->failed; i++)
		boot(w, of);
	return true;
}

void
clones_fini(struct world *w)
{
	if (w->copy != NULL)
		host_fini(w->copy);
	mem_free(w->copy);
}
