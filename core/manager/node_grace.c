/* node_grace.c - see node_grace.h. */
#include "core/manager/node_grace.h"

#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/homes/alias.h"
#include "core/model/naming.h"
#include "core/model/reason/reason.h"
#include "core/model/settings.h"
#include "core/protocol/volume/protection.h"

uint64_t
node_grace_extra_ms(const struct state *state)
{
	const struct cluster *c = state_cluster(state);

	if (c == NULL)
		return 0;
	return (uint64_t)(settings_number(&c->spec.labels,
					  LABEL_ANSWER_TIMEOUT) -
			  settings_number(&(struct kvs){ 0 },
					  LABEL_ANSWER_TIMEOUT)) /
	       NS_PER_MS;
}

bool
node_grace_is_silent(const struct node_object *n)
{
	return n->status.state == NODE_DOWN &&
	       reason_is(n->status.reason, REASON_NODE_SILENT);
}

bool
node_grace_holds_job(const struct state *state, const struct task *t)
{
	const struct node_object *n;
	const struct service *s;

	if (t->job_iteration == NULL || !task_occupies_node(t))
		return false;
	n = state_get(state, OBJECT_NODE, t->node_id);
	s = state_get(state, OBJECT_SERVICE, t->service_id);
	return n != NULL && node_grace_is_silent(n) &&
	       n->spec.availability != NODE_DRAIN && s != NULL &&
	       kvs_get(&s->spec.labels, LABEL_RESCHEDULE_AFTER) == NULL;
}

static bool
waits_for_data(const struct state *state, const struct task *t)
{
	const struct node_object *n =
		state_get(state, OBJECT_NODE, str_or(t->node_id, ""));

	return n != NULL && node_grace_is_silent(n) &&
	       homes_waits_for_host(state_get(state, OBJECT_SERVICE,
					      str_or(t->service_id, "")),
				    t);
}

bool
node_grace_is_endless(const struct state *state, const struct task *t)
{
	return node_grace_holds_job(state, t) || waits_for_data(state, t);
}

static bool
has_volumes(const struct service *s)
{
	owned(arena_fini) struct arena a = { 0 };
	struct sources all = sources_of(s, &s->spec.task, &a);

	for (uint32_t i = 0; i < all.count; i++)
		if (all.v[i].may_tie && !all.v[i].folder)
			return true;
	return false;
}

static bool
read_label(const struct kvs *labels, const char *label, int64_t *ret_ns)
{
	const char *text = kvs_get(labels, label);

	return text != NULL && duration_parse(text, ret_ns) && *ret_ns >= 0;
}

int64_t
node_grace_ns(const struct state *state, const struct service *s)
{
	const struct cluster *c = state_cluster(state);
	int64_t ns = NODE_GRACE_NOTICED_NS;

	if (c != NULL)
		(void)read_label(&c->spec.labels, LABEL_NODE_GRACE, &ns);
	if (s != NULL && has_volumes(s))
		ns = ns > NODE_GRACE_VOLUMES_NS ? ns : NODE_GRACE_VOLUMES_NS;
	if (s != NULL)
		(void)read_label(&s->spec.labels, LABEL_RESCHEDULE_AFTER, &ns);
	return ns > NODE_GRACE_NOTICED_NS ? ns - NODE_GRACE_NOTICED_NS : 0;
}

static void
limit_patience(int64_t *ns, int64_t limit_ns)
{
	if (limit_ns < *ns)
		*ns = limit_ns;
}

static void
limit_by_task(const struct state *state, const struct task *t, int64_t *ns)
{
	const struct service *s =
		state_get(state, OBJECT_SERVICE, str_or(t->service_id, ""));
	int64_t set_ns;

	if (s != NULL &&
	    read_label(&s->spec.labels, LABEL_RESCHEDULE_AFTER, &set_ns))
		limit_patience(ns, set_ns);
	for (uint32_t i = 0; i < t->holds.count; i++) {
		const struct volume_object *o = state_get(
			state, OBJECT_VOLUME, str_or(t->holds.v[i].id, ""));

		if (o != NULL && protection_of(&o->labels).fails_over)
			limit_patience(ns, protection_of(&o->labels).lease_ns);
	}
}

uint64_t
node_grace_patience_ms(const struct state *state, const char *node_id)
{
	const struct cluster *c = state_cluster(state);
	const struct task_span tasks = state_tasks_of_node(state, node_id);
	int64_t ns = INT64_MAX, set_ns;

	if (c != NULL && read_label(&c->spec.labels, LABEL_NODE_GRACE, &set_ns))
		limit_patience(&ns, set_ns);
	for (size_t i = 0; i < tasks.count; i++)
		if (task_is_wanted(tasks.v[i]))
			limit_by_task(state, tasks.v[i], &ns);
	return ns > NODE_GRACE_NOTICED_NS
		       ? (uint64_t)((ns - NODE_GRACE_NOTICED_NS) / NS_PER_MS)
		       : 0;
}

uint64_t
node_grace_wait_ms(const struct controllers *m, const char *service_id,
		   const char *node_id)
{
	const struct sched_node *n = sched_nodes_get(&m->nodes, node_id);
	int64_t end;

	if (n == NULL || !n->silent)
		return 0;
	end = n->silent_ms +
	      node_grace_ns(m->state,
			    state_get(m->state, OBJECT_SERVICE, service_id)) /
		      NS_PER_MS;
	return end > (int64_t)m->now_ms ? (uint64_t)end : 0;
}

int64_t
node_grace_end_ns(const struct state *state, const struct task *t,
		  struct now now)
{
	const struct node_object *n =
		state_get(state, OBJECT_NODE, str_or(t->node_id, ""));
	int64_t end;

	if (n == NULL || !node_grace_is_silent(n) || !task_occupies_node(t) ||
	    !task_is_wanted(t) || node_grace_is_endless(state, t))
		return 0;
	end = n->down_since +
	      node_grace_ns(state, state_get(state, OBJECT_SERVICE,
					     str_or(t->service_id, "")));
	return end > now.wall_ns ? end : 0;
}

static const char *
seconds_text(int64_t ns, char ret[TIME_TEXT_MAX])
{
	duration_format((ns + NS_PER_S / 2) / NS_PER_S * NS_PER_S, ret);
	return ret;
}

static const char *
time_text(int64_t ns, char ret[TIME_TEXT_MAX])
{
	time_format(ns / NS_PER_S * NS_PER_S, ret);
	return ret;
}

/* The tables may not have volumes yet. */
static const char *
away_text(const struct state *state, const struct hold *h,
	  const struct node_object *n, struct arena *a)
{
	const struct volume_object *o =
		state_get(state, OBJECT_VOLUME, str_or(h->id, ""));
	const struct volume_object unknown = { .name = h->name,
					       .hostname = node_name(n) };

	if (o == NULL || !str_eq(o->node_id, n->head.id))
		o = &unknown;
	return alias_text(state, homes_away_text(o, n, a), a);
}

static const char *
held_text(const struct node_object *n, struct arena *a)
{
	return arena_printf(
		a,
		"waiting for node %s, where the job may still run: it is down; "
		"start it, or abandon the run with \"swarm node drain %s\"",
		node_name(n), node_name(n));
}

/* Returns the task that holds t's job: t itself, an earlier task of its slot,
 * or NULL. */
static const struct task *
holder_of_job(const struct state *state, const struct task *t)
{
	struct task_span all;

	if (node_grace_holds_job(state, t))
		return t;
	if (t->job_iteration == NULL || t->desired_state != TASK_READY)
		return NULL;
	all = slot_tasks_with(state, t);
	for (size_t i = 0; i < all.count; i++)
		if (str_eq(all.v[i]->service_id, t->service_id) &&
		    node_grace_holds_job(state, all.v[i]))
			return all.v[i];
	return NULL;
}

/* The short error fits in a column of "service ps"; the message has the
 * rest. */
void
node_grace_show_task(const struct state *state, struct now now, struct arena *a,
		     struct task *t)
{
	int64_t end = node_grace_end_ns(state, t, now);
	char since[TIME_TEXT_MAX], until[TIME_TEXT_MAX];
	const struct task *holder = holder_of_job(state, t);
	const char *err = t->status.err;
	const struct node_object *n =
		state_get(state, OBJECT_NODE, str_or(t->node_id, ""));

	if (task_occupies_node(t) && task_is_wanted(t) &&
	    waits_for_data(state, t))
		t->status.err = away_text(state, &t->holds.v[0], n, a);
	else if (holder != NULL)
		t->status.err = held_text(
			state_get(state, OBJECT_NODE, holder->node_id), a);
	if (t->status.err != err || end != 0) {
		t->status.reason = reason_name(REASON_OTHER);
		t->status.awaited = NULL;
	}
	if (end == 0)
		return;
	t->status.err =
		arena_printf(a, "node unresponsive for %s, replacing in %s",
			     seconds_text(now.wall_ns - n->down_since, since),
			     seconds_text(end - now.wall_ns, until));
	t->status.message = arena_printf(
		a,
		"node %s has been unresponsive since %s: the task will be "
		"replaced at %s, unless the node is back by then",
		str_or(n->description.hostname, n->head.id),
		time_text(n->down_since, since), time_text(end, until));
}

void
node_grace_show_node(const struct state *state, struct now now, struct arena *a,
		     struct node_object *n)
{
	struct task_span tasks = state_tasks_of_node(state, n->head.id);
	char since[TIME_TEXT_MAX], until[TIME_TEXT_MAX];
	int64_t first = 0;

	if (!node_grace_is_silent(n) || n->down_since == 0)
		return;
	for (size_t i = 0; i < tasks.count; i++) {
		int64_t end = node_grace_end_ns(state, tasks.v[i], now);

		if (end != 0 && (first == 0 || end < first))
			first = end;
	}
	n->status.message =
		arena_printf(a, NODE_GRACE_SILENT ": unresponsive since %s",
			     time_text(n->down_since, since));
	if (first == 0)
		return;
	n->status.replaced_at = first;
	n->status.message =
		arena_printf(a,
			     "%s; its tasks will be replaced at %s, unless it "
			     "is back by then",
			     n->status.message, time_text(first, until));
}
