/* problems.c - an upgrade or a reboot that a host has stopped, and the changes
 * of an upgrade that no user has accepted. */
#include "core/api/problems/finders.h"
#include "core/base/str.h"
#include "core/manager/controllers_impl.h"
#include "core/rollout/advance.h"
#include "core/rollout/changes.h"
#include "core/rollout/rollouts.h"

static bool
find_rollout_stopped(const struct search *s, const void *object,
		     struct problem *ret)
{
	const struct rollout *r = object;

	(void)s;
	ret->cause = r->failure;
	ret->since = r->head.updated_at;
	if (r->kind == ROLLOUT_REBOOT)
		ret->remedy = "fix the cause and reboot the remaining nodes, "
			      "or cancel: swarm node reboot --cancel";
	else if (r->is_finished || r->goes_back)
		ret->remedy = "fix the cause and try again, or leave the nodes "
			      "as they are: swarm upgrade finish";
	else
		ret->remedy = "fix the cause and upgrade again, or roll back: "
			      "swarm upgrade rollback";
	return !str_empty(r->failure);
}

/* Returns NULL if no change that is not accepted acts silently. */
static const char *
silent_changes(const struct state *s, struct arena *a)
{
	const struct holdings h = { state_all(s, OBJECT_NODE),
				    .services = state_all(s, OBJECT_SERVICE) };

	return changes_describe_silent(release_changes, &h, a);
}

static bool
find_changed(const struct search *s, const void *object, struct problem *ret)
{
	(void)object;
	ret->cause = silent_changes(s->env->state, s->a);
	ret->remedy = "to see all changes and what to do about them: swarm "
		      "upgrade finish; to accept them without a prompt: swarm "
		      "upgrade finish --accept-changes";
	return ret->cause != NULL;
}

/* Otherwise a service that is added much later would count as changed. An open
 * upgrade keeps the notes, so that its finish asks. */
bool
rollout_drop_notes(struct plan *p, const struct state *s)
{
	const struct rollout *r = rollout_of(s, ROLLOUT_UPGRADE);
	const enum swarm_release from =
		changes_unaccepted(state_all(s, OBJECT_NODE));

	if (changes_exist(release_changes, from) &&
	    ((r != NULL && !r->is_finished) ||
	     silent_changes(s, &p->arena) != NULL))
		return false;
	state_each (struct node_object, n, s, OBJECT_NODE)
		if (!str_empty(n->upgraded_from))
			plan_node_edit(p, n)->upgraded_from = NULL;
	return true;
}

const struct finder rollout_problems[] = {
	{ 440, "rollout-stopped", OBJECT_ROLLOUT, find_rollout_stopped },
	{ 445, "changed-by-upgrade", OBJECT_CLUSTER, find_changed },
	{ 0 },
};
