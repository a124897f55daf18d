/* hosts.c - problems of hosts, their disks, and the managers' majority. */
#include "core/api/impact/impact.h"
#include "core/api/problems/finders.h"
#include "core/api/state_backup.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/codec/strings.h"
#include "core/manager/ca.h"
#include "core/manager/controllers.h"
#include "core/manager/homes/witness.h"
#include "core/manager/node_grace.h"
#include "core/model/disk_space.h"
#include "core/model/naming.h"

#define GOSSIP_LAG_NS (15 * NS_PER_S)

/* Returns the hostname, unless another node has it too. */
static const char *
argument_for(const struct search *s, const struct node_object *n)
{
	state_each (struct node_object, other, s->env->state, OBJECT_NODE)
		if (other != n && str_eq(other->description.hostname,
					 n->description.hostname))
			return n->head.id;
	return problem_host_name(s, n->head.id);
}

/* Returns why the node is refused because of its release, or NULL. */
static const char *
refusal_of(const struct search *s, const char *node_id)
{
	for (uint32_t i = 0; i < s->env->refused.count; i++)
		if (str_eq(s->env->refused.v[i].node_id, node_id))
			return s->env->refused.v[i].why;
	return NULL;
}

/* ---- managers ----------------------------------------------------------- */

struct majority {
	uint32_t voters, answer, needed;
	struct name_list silent;
	int64_t since; /* when the last of the silent ones went down */
	const struct node_object *last; /* that one; or NULL */
	const char *refusal;		/* of one of the silent ones; or NULL */
};

static struct majority
count_managers(const struct search *s)
{
	struct majority ret = { 0 };

	for (size_t i = 0; i < s->env->member_count; i++) {
		const struct control_member *m = &s->env->members[i];
		const struct node_object *n =
			state_get(s->env->state, OBJECT_NODE, m->node_id);

		ret.voters = m->voters;
		ret.answer += m->reachability == REACH_REACHABLE;
		if (m->reachability != REACH_UNREACHABLE)
			continue;
		name_list_add(&ret.silent, s->a,
			      problem_host_name(s, m->node_id));
		ret.refusal = ret.refusal ?: refusal_of(s, m->node_id);
		if (n != NULL && n->down_since >= ret.since) {
			ret.since = n->down_since;
			ret.last = n;
		}
	}
	ret.needed = ret.voters / 2 + 1;
	return ret;
}

static bool
has_leases(const struct state *state)
{
	state_each (struct volume_object, o, state, OBJECT_VOLUME)
		for (uint32_t i = 0; i < o->standbys.count; i++)
			if (o->standbys.v[i].guard != 0)
				return true;
	return false;
}

bool
find_no_leader(const struct search *s, const void *object, struct problem *ret)
{
	struct majority m;

	(void)object;
	if (!s->env->leaderless)
		return false;
	m = count_managers(s);
	ret->since = s->env->leaderless_since;
	ret->cause = arena_printf(
		s->a,
		"%s can reach %u of %u managers, including itself, but "
		"electing a leader requires %u; %s, but nothing can be "
		"changed or rescheduled",
		problem_host_name(s, s->env->node_id), m.answer, m.voters,
		m.needed,
		has_leases(s->env->state)
			? "services with automatic failover are frozen while "
			  "their standby is unreachable; other containers keep "
			  "running"
			: "containers keep running");
	if (m.refusal != NULL)
		ret->remedy = m.refusal;
	else if (s->env->rejoin_advice != NULL && m.answer < m.needed)
		ret->remedy = s->env->rejoin_advice;
	else if (m.answer >= m.needed || m.silent.count == 0)
		ret->remedy = "read the managers' logs (journalctl -u swarm), "
			      "and check their disks and the network between "
			      "them";
	else
		ret->remedy = arena_printf(
			s->a,
			"start, unlock or reconnect %s; if a majority is "
			"permanently lost, and only then, run this on one "
			"manager: swarm init --force-new-cluster",
			name_list_text(&m.silent, s->a));
	return true;
}

static const char *
manager_replacement(const struct search *s, const struct node_object *lost)
{
	state_each (struct node_object, n, s->env->state, OBJECT_NODE)
		if (n->spec.role == ROLE_WORKER &&
		    n->status.state == NODE_READY)
			return arena_printf(
				s->a,
				"swarm node demote %s && swarm node promote %s",
				argument_for(s, lost), argument_for(s, n));
	return arena_printf(s->a,
			    "swarm node demote %s; then add a host with "
			    "\"swarm node add --manager\"",
			    argument_for(s, lost));
}

/* One or two managers that all answer are the user's choice. */
bool
find_majority_at_risk(const struct search *s, const void *object,
		      struct problem *ret)
{
	struct majority m = count_managers(s);

	(void)object;
	if (m.last == NULL || m.answer >= m.voters || m.answer > m.needed)
		return false;
	ret->since = m.since;
	ret->node_id = m.last->head.id;
	ret->cause = arena_printf(s->a,
				  "only %u of %u managers are responding, so "
				  "the cluster loses quorum if one more fails",
				  m.answer, m.voters);
	ret->remedy = arena_printf(s->a,
				   "start, unlock or reconnect %s; to replace "
				   "a manager that is permanently lost: %s",
				   name_list_text(&m.silent, s->a),
				   manager_replacement(s, m.last));
	return true;
}

/* ---- hosts that are down ------------------------------------------------ */

/* Returns the tasks that have not been replaced. */
static struct name_list
tasks_left_on(const struct search *s, const struct node_object *n)
{
	struct task_span tasks = state_tasks_of_node(s->env->state, n->head.id);
	struct name_list ret = { 0 };

	for (size_t i = 0; i < tasks.count; i++) {
		const struct task *t = tasks.v[i];

		if (t->spec.container != NULL && task_is_wanted(t) &&
		    str_empty(t->system) &&
		    !task_state_ended(t->status.state) &&
		    problem_may_name(s, t))
			name_list_add(&ret, s->a,
				      t->slot == 0 && t->standalone == NULL
					      ? t->service_name
					      : problem_task_name(s, t));
	}
	return ret;
}

/* Gossip needs a moment to notice that a node is dead. */
static bool
is_cut_off(const struct search *s, const struct node_object *n)
{
	return node_grace_is_silent(n) &&
	       strings_has(&s->env->heard, n->head.id) &&
	       s->env->now.wall_ns - n->down_since >= GOSSIP_LAG_NS;
}

static bool
blames_clock(const struct search *s, const struct node_object *n,
	     struct problem *ret)
{
	char lead[TIME_TEXT_MAX];

	for (uint32_t i = 0; i < s->env->clocks.count; i++) {
		if (!str_eq(s->env->clocks.v[i].node_id, n->head.id))
			continue;
		lead_human(s->env->clocks.v[i].lead_ms, lead);
		ret->cause = arena_printf(
			s->a,
			"its clock is %s the leader's, so the certificates are "
			"not valid there",
			lead);
		ret->remedy = CLOCK_REMEDY;
		return true;
	}
	return false;
}

static bool
blames_release(const struct search *s, const struct node_object *n,
	       struct problem *ret)
{
	ret->cause = refusal_of(s, n->head.id);
	ret->remedy = arena_printf(
		s->a, "install swarm %s on %s, and restart its daemon",
		s->env->version, node_name(n));
	return ret->cause != NULL;
}

/* Data comes first: a node is not removed while a service is waiting for it. */
static const char *
failover_remedies(const struct search *s, const struct node_object *n,
		  struct problem *p)
{
	const struct volumes all = homes_all(s->homes);
	const char *name = argument_for(s, n);

	for (uint32_t i = 0; i < all.count; i++)
		if (str_eq(all.v[i]->node_id, n->head.id) &&
		    claims_waiting(s->homes, all.v[i]) != NULL)
			return arena_printf(
				s->a, ", %s",
				problem_failover_remedy(s, all.v[i], p));
	return arena_printf(
		s->a, ": %sswarm node rm %s%s",
		n->spec.role == ROLE_MANAGER
			? arena_printf(s->a, "swarm node demote %s && ", name)
			: "",
		impact_needs_force(s->env, n, s->a) ? "--force " : "", name);
}

/* Returns the node that the host has become by joining again, or NULL. */
static const struct node_object *
successor_of(const struct search *s, const struct node_object *n)
{
	state_each (struct node_object, x, s->env->state, OBJECT_NODE)
		if (x->status.state == NODE_READY &&
		    x->head.made > n->head.made &&
		    str_eq(x->status.addr, n->status.addr) &&
		    str_eq(node_name(x), node_name(n)))
			return x;
	return NULL;
}

/* A new node does not inherit labels automatically, because they may grant
 * trust. */
static bool
blames_joining(const struct search *s, const struct node_object *n,
	       struct problem *ret)
{
	const struct node_object *next = successor_of(s, n);
	struct name_list missing = { 0 };

	for (uint32_t i = 0; next != NULL && i < n->spec.labels.count; i++)
		if (kvs_get(&next->spec.labels, n->spec.labels.v[i].key) ==
			    NULL &&
		    !str_starts(n->spec.labels.v[i].key, "swarm."))
			name_list_add(
				&missing, s->a,
				arena_printf(
					s->a, "%s=%s", n->spec.labels.v[i].key,
					str_or(n->spec.labels.v[i].value, "")));
	if (missing.count == 0)
		return false;
	ret->cause = arena_printf(
		s->a, "the host has rejoined as node %s, without its labels %s",
		next->head.id, name_list_text(&missing, s->a));
	ret->remedy = arena_printf(s->a,
				   "add each label with \"swarm node update %s "
				   "--label-add\"; then, for the old node%s",
				   next->head.id, failover_remedies(s, n, ret));
	return true;
}

/* A promotion would lose writes of a primary that works. */
static bool
blames_link(const struct search *s, const struct node_object *n,
	    struct problem *ret)
{
	const struct node_object *witness = witness_of_node(s->homes, n);

	if (witness == NULL)
		return false;
	ret->cause = arena_printf(
		s->a,
		"it is not responding to the managers, but still syncs its "
		"standby on %s, so its tasks keep running and do not fail over",
		node_name(witness));
	ret->remedy = "allow TCP between it and the managers' port (2377 by "
		      "default), and run \"swarm doctor\" on that host";
	return true;
}

bool
find_host_down(const struct search *s, const void *object, struct problem *ret)
{
	const struct node_object *n = object;
	struct name_list tasks;

	if (n->status.state != NODE_DOWN)
		return false;
	ret->since = n->down_since;
	if (blames_release(s, n, ret) || blames_clock(s, n, ret) ||
	    blames_joining(s, n, ret) || blames_link(s, n, ret))
		return true;
	tasks = tasks_left_on(s, n);
	ret->cause = arena_printf(
		s->a, "%s%s%s%s%s",
		node_grace_is_silent(n)
			? "it is not responding to the managers"
			: str_or(n->status.message, "it is down"),
		is_cut_off(s, n)
			? ", although its daemon is running: packets between "
			  "it and the leader are probably being dropped"
			: "",
		tasks.count > 0 ? "; waiting for it: " : "",
		name_list_text(&tasks, s->a),
		tasks.count > 0 && node_grace_is_silent(n) && !is_cut_off(s, n)
			? "; if only its daemon has stopped, these tasks are "
			  "still running, but have no DNS and are not restarted"
			: "");
	ret->remedy = arena_printf(
		s->a, "%s; if it is permanently lost%s",
		is_cut_off(s, n) ? "check its firewall and the leader's, and "
				   "run \"swarm doctor\" on that host"
				 : "start the host and its daemon, or run "
				   "\"swarm doctor\" there",
		failover_remedies(s, n, ret));
	if (!is_cut_off(s, n))
		ret->next = arena_printf(s->a, "start %s again, or replace it",
					 problem_host_name(s, n->head.id));
	return true;
}

bool
find_host_cloned(const struct search *s, const void *object,
		 struct problem *ret)
{
	const struct node_object *n = object;
	struct name_list places = { 0 };

	for (uint32_t i = 0; i < s->env->clones.count; i++)
		if (str_eq(s->env->clones.v[i].node_id, n->head.id))
			name_list_add(&places, s->a, s->env->clones.v[i].place);
	if (places.count == 0)
		return false;
	ret->cause = arena_printf(s->a,
				  "another host is a clone of this node; the "
				  "clone is rejected and runs no tasks: %s",
				  name_list_text(&places, s->a));
	ret->remedy = "run \"swarm leave\" on the clone, which can then join "
		      "as a new node";
	return true;
}

/* ---- disks -------------------------------------------------------------- */

static bool
find_volumes_disk(const struct search *s, const struct node_object *n,
		  enum disk_level level, struct problem *ret)
{
	struct node_usage u = { 0 };

	if (disk_level_of_volumes(&n->status) != level)
		return false;
	(void)controllers_usage_of(s->env->controllers, n->head.id,
				   &u); /* or it has no pool */
	ret->cause = level == DISK_FULL
			     ? "the pool or disk of its volumes is full, so "
			       "its containers cannot write to them"
			     : "the pool or disk of its volumes is nearly full";
	ret->remedy = arena_printf(
		s->a,
		"on %s, %s; \"swarm stack point ls\" and \"swarm volume ls\" "
		"show what you could delete",
		problem_host_name(s, n->head.id),
		u.has_pool ? arena_printf(s->a,
					  "\"swarm pool grow --size %s\" "
					  "enlarges the pool",
					  problem_pool_size(
						  s, u.volumes.total_bytes))
			   : "enlarge that disk");
	return true;
}

/* The cause contains no number, so that it does not change with each
 * heartbeat. */
static bool
find_disk(const struct search *s, const struct node_object *n,
	  enum disk_level level, struct problem *ret)
{
	if (n->status.state != NODE_READY)
		return false;
	if (n->status.disk != (int)level)
		return find_volumes_disk(s, n, level, ret);
	ret->cause = level == DISK_FULL
			     ? "its disk is full (bytes or inodes), so it gets "
			       "no new tasks, and its containers cannot write"
			     : "its disk is nearly full (bytes or inodes)";
	ret->remedy = arena_printf(
		s->a,
		"on %s, \"swarm df\" shows disk usage, \"df -i\" shows inode "
		"usage, and \"swarm image prune -a\" removes unused images",
		problem_host_name(s, n->head.id));
	return true;
}

bool
find_disk_full(const struct search *s, const void *object, struct problem *ret)
{
	const struct node_object *n = object;
	const char *moves;

	if (!find_disk(s, n, DISK_FULL, ret))
		return false;
	moves = disk_level_of_volumes(&n->status) == DISK_FULL
			? problem_moves_to_standbys(s, n)
			: NULL;
	if (moves != NULL)
		ret->remedy = arena_printf(
			s->a,
			"to switch to the standby without data loss: %s; or %s",
			moves, ret->remedy);
	return true;
}

bool
find_disk_nearly_full(const struct search *s, const void *object,
		      struct problem *ret)
{
	return find_disk(s, object, DISK_NEARLY_FULL, ret);
}

bool
find_on_hold(const struct search *s, const void *object, struct problem *ret)
{
	ret->since = ((const struct cluster *)object)->held_since;
	ret->cause = "it was restored from a backup, and does not start or "
		     "stop tasks until you resume it";
	ret->remedy = "join the hosts, then: " HOLD_REMEDY;
	return hold_is_on(s->env->state);
}

/* A node renews before the last fifth of its certificate's life. */
bool
find_node_not_renewed(const struct search *s, const void *object,
		      struct problem *ret)
{
	const struct cluster *c = state_cluster(s->env->state);
	const struct node_object *n = object;

	if (c == NULL || c->spec.ca.external.count == 0 ||
	    n->status.state != NODE_READY)
		return false;
	ret->since = n->cert_expiry - ca_expiry_ns(c) / 10;
	ret->cause = "its certificate expires soon, and the external CA has "
		     "not issued a new one";
	ret->remedy = "check the leader's log, and make sure that "
		      "--cert-expiry matches the lifetime that the CA issues";
	return ret->since < s->env->now.wall_ns;
}
