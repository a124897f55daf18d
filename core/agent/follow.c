/*
 * follow.c - runs a follower in the network namespace of its owner; see
 * core/model/follower.h. This needs no manager.
 *
 * A sidecar (follower) is prepared only while its owner is running, and is
 * stopped as soon as the owner stops. An owner is prepared again only after its
 * sidecars have stopped. A running sidecar therefore always has its running
 * owner's namespace, even after a daemon restart.
 *
 * An owner that must stop first drains its connections, which its sidecars may
 * be serving. Then the sidecars stop, while they still have a network.
 */
#include "core/agent/agent_impl.h"
#include "core/model/follower.h"
#include "core/model/naming.h"

#define LOOK_AGAIN_MS 1000

static bool
is_follower(const struct local_task *lt)
{
	return lt->task != NULL && follower_owner(&lt->task->spec) != NULL;
}

/* Returns NULL unless the owner's container runs. */
static struct local_task *
running_owner(const struct agent *a, const struct local_task *lt)
{
	struct local_task *o =
		local_task_find(a, str_or(lt->task->owner_id, ""));

	return o != NULL && o->task != NULL && o->r.phase == PHASE_RUNNING
		       ? o
		       : NULL;
}

static bool
follows(const struct local_task *lt, const struct local_task *owner)
{
	return is_follower(lt) && local_task_is_live(lt) &&
	       str_eq(lt->task->owner_id, owner->id);
}

static bool
has_followers(const struct agent *a, const struct local_task *owner)
{
	for (size_t i = 0; i < a->count && a->has_followers; i++)
		if (follows(a->tasks[i], owner))
			return true;
	return false;
}

const char *
follow_wait(const struct agent *a, const struct local_task *lt,
	    struct arena *arena)
{
	const struct local_task *o;
	const struct kvs *options;
	const char *name;

	if (!is_follower(lt))
		return has_followers(a, lt)
			       ? "waiting for the tasks in its network to stop"
			       : NULL;
	o = running_owner(a, lt);
	name = follower_owner(&lt->task->spec);
	options = &lt->task->spec.networks.v[0].driver_opts;
	if (o == NULL || o->ns_pid == 0 || life_is_unwanted(a, o))
		return arena_printf(
			arena, "waiting for service %s, whose network it uses",
			name);
	if (str_eq(kvs_get(options, FOLLOWER_AFTER_HEALTHY), "true") &&
	    o->health.state != HEALTH_NONE && o->health.state != HEALTH_HEALTHY)
		return arena_printf(
			arena, "waiting for service %s to be healthy", name);
	return NULL;
}

void
follow_order(struct agent *a, const struct local_task *lt,
	     struct runner_order *o)
{
	const struct local_task *owner =
		is_follower(lt) ? running_owner(a, lt) : NULL;
	struct arena *arena = &a->out_arena;

	if (owner == NULL)
		return;
	if (addresses_net_kind(owner->task) == NET_HOST) {
		o->network = "host";
		return;
	}
	plug_order(a, owner, o);
	o->overlay_address = arena_strdup(
		arena, str_or(o->overlay_address, owner->r.address));
	o->owner_id = arena_strdup(arena, owner->id);
	o->owner_pid = owner->ns_pid;
	o->owner_born = owner->ns_born;
}

bool
follow_is_orphan(struct agent *a, const struct local_task *lt)
{
	const struct local_task *o;

	if (!is_follower(lt))
		return false;
	a->has_followers = true;
	o = running_owner(a, lt);
	return local_task_is_live(lt) && lt->r.phase != PHASE_STOPPING &&
	       (o == NULL || o->lets_go);
}

bool
follow_delays_stop(struct agent *a, struct local_task *lt)
{
	const struct local_task *o =
		is_follower(lt) ? running_owner(a, lt) : NULL;

	if (o != NULL ? !life_is_unwanted(a, o) : !has_followers(a, lt))
		return false;
	lt->drain_ms = a->now.mono_ms + LOOK_AGAIN_MS;
	if (o != NULL || lt->lets_go)
		return true;
	lt->lets_go = lt->drained = true;
	for (size_t i = a->count; i > 0; i--)
		if (follows(a->tasks[i - 1], lt))
			life_step(a, a->tasks[i - 1]);
	return true;
}

static bool
was_orphan(const struct agent *a, const struct local_task *lt)
{
	return is_follower(lt) && !life_is_unwanted(a, lt) &&
	       !task_state_ended(lt->r.status.state);
}

enum reason
follow_reason(const struct agent *a, const struct local_task *lt)
{
	return was_orphan(a, lt) ? REASON_RESTARTED : REASON_NONE;
}

static void
await_owner(struct agent *a, struct local_task *lt)
{
	lt->health = (struct health){ .next_ms = UINT64_MAX };
	lt->restart_ms = a->now.mono_ms;
	life_enter(a, lt, PHASE_WAITING);
}

/* No restart policy applies, because the task was stopped and did not exit on
 * its own. */
bool
follow_comes_back(struct agent *a, struct local_task *lt)
{
	if (!was_orphan(a, lt) || !a->alone)
		return false;
	await_owner(a, lt);
	return true;
}

/* The node may have noticed only later that it has no manager. */
bool
follow_revive(struct agent *a, struct local_task *lt)
{
	if (!is_follower(lt) || life_is_unwanted(a, lt) ||
	    lt->r.phase != PHASE_ENDED || lt->r.status.state != TASK_SHUTDOWN ||
	    !task_status_is_restart(&lt->r.status))
		return false;
	lt->r.status.state = lt->r.ended_unready ? TASK_STARTING : TASK_RUNNING;
	lt->r.status.message = "started";
	lt->r.status.reason = NULL;
	lt->status_dirty = false;
	await_owner(a, lt);
	out_flush(a, lt);
	return true;
}

/* These steps free no task. */
void
follow_retry(struct agent *a)
{
	for (size_t i = a->count; i > 0 && a->has_followers; i--) {
		struct local_task *lt = a->tasks[i - 1];

		if ((lt->r.phase == PHASE_RUNNING && lt->lets_go) ||
		    follow_is_orphan(a, lt))
			life_step(a, lt);
	}
}
