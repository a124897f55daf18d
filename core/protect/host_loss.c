/* host_loss.c - the effect of a host's loss on the services of a stack. */
#include <string.h>

#include "core/base/name_list.h"
#include "core/base/shell_word.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/homes/gather.h"
#include "core/manager/homes/group_name.h"
#include "core/manager/homes/standbys.h"
#include "core/manager/homes/stay.h"
#include "core/manager/scheduler/image_gc.h"
#include "core/model/compose_names.h"
#include "core/model/naming.h"
#include "core/protect/protect.h"
#include "core/model/status.h"

#define SYNC_NS (2 * NS_PER_S) /* for which the state before still counts */
/* On a clock that is slow by a tenth. */
#define SHORT_LEASE_NS (LEASE_SHORT_MS * NS_PER_MS * 10 / 9)

const char *
summary_short_name(const struct service *s)
{
	const char *stack = service_stack(s);
	const size_t len = strlen(stack);

	return s->spec.name +
	       (str_starts(s->spec.name, stack) && s->spec.name[len] == '_'
			? len + 1
			: 0);
}

/* Returns "db", or "web, db". */
static const char *
users_of(struct homes_view *v, const struct cargo *c, const char *stack)
{
	struct strings seen = { 0 };
	struct name_list names = { 0 };

	for (uint32_t i = 0; i < c->passengers.count; i++)
		if (str_eq(service_stack(c->passengers.v[i].s), stack))
			strings_add(&seen, &v->arena,
				    summary_short_name(c->passengers.v[i].s));
	for (uint32_t i = 0; i < seen.count; i++)
		name_list_add(&names, &v->arena, seen.v[i]);
	return str_or(name_list_text(&names, &v->arena), stack);
}

/* ---- services with data -------------------------------------------------- */

static const char *
why_no_standby(struct homes_view *v, const struct standby_group *g,
	       struct summary *to)
{
	const char *why;

	state_each (struct node_object, n, v->state, OBJECT_NODE) {
		const struct standby_look l = standbys_look(v, &g->volumes, n);

		if (!l.follows)
			continue;
		why = cargo_refusal(v, &g->cargo, n) ?: l.status.err;
		to->is_pending |= why == NULL;
		return arena_printf(
			&v->arena, "the standby on %s is not ready: %.400s",
			node_name(n), why ?: "its first sync is in progress");
	}
	if (standbys_choose(v, g, &why) == NULL)
		return arena_printf(&v->arena, "there is no standby: %s", why);
	to->is_pending = true;
	return "the standby is being created";
}

/* Returns how old the standby may be until its next sync has ended. An early
 * sync has few changes, so it takes less than its interval. */
static int64_t
oldest_ns(const struct homes_view *v, const struct standby_group *g,
	  const struct standby_look *l)
{
	const int64_t age_ns = v->now.wall_ns - l->as_of;
	const int64_t every_ns = standbys_interval_ns(g, l);
	const int64_t early_ns =
		2 * (int64_t)min_u64(l->status.early_ms, INT32_MAX) * NS_PER_MS;

	if (l->status.err == NULL && early_ns > 0 && early_ns < every_ns &&
	    age_ns <= early_ns)
		return early_ns;
	return (age_ns > every_ns ? age_ns : every_ns) + SYNC_NS;
}

/* A host that is only cut off writes on until its lease ends. */
static int64_t
loss_ns(const struct homes_view *v, const struct standby_group *g,
	const struct standby_look *l)
{
	struct protection p = g->wants;

	p.every_ns = oldest_ns(v, g, l);
	return p.fails_over ? protection_least_loss_ns(p) : p.every_ns;
}

/* The supervisors extend a short lease if their daemon is gone. */
static const char *
loss_text(struct homes_view *v, const struct standby_group *g,
	  const struct standby_look *l)
{
	struct arena *a = &v->arena;
	const char *most = summary_span(loss_ns(v, g, l), a);

	if (!l->is_armed || !l->status.has_short_lease ||
	    !g->wants.has_default_lease)
		return arena_printf(a, "%s of writes", most);
	return arena_printf(
		a, "%s of writes (%s if only its daemon dies)",
		summary_span(oldest_ns(v, g, l) + SHORT_LEASE_NS, a), most);
}

static const char *
fate_with_standby(struct homes_view *v, const struct standby_group *g,
		  struct summary *to)
{
	struct arena *a = &v->arena;
	const char *why, *how = "automatically";
	const struct standby_look l =
		takeover_choose(v, g, TAKEOVER_BY_USER, NULL, &why);

	if (l.n == NULL || cargo_refusal(v, &g->cargo, l.n) != NULL)
		return arena_printf(a, "unavailable until %s returns; %s",
				    node_name(g->cargo.from),
				    why_no_standby(v, g, to));
	to->is_pending |= g->wants.fails_over && !l.is_armed &&
			  !standbys_lease_is_futile(v, g, l.n);
	if (takeover_choose(v, g, TAKEOVER_BY_LABEL, l.n, &why).n == NULL ||
	    loss_ns(v, g, &l) > g->wants.max_loss_ns)
		how = arena_printf(
			a, "when you run \"swarm volume promote %s\"",
			shell_word_show(a, group_name(g, g->volumes.v[0])));
	return arena_printf(a, "fails over %s; may lose %s%s%.400s", how,
			    to->hides_ages ? "writes" : loss_text(v, g, &l),
			    l.status.err != NULL ? "; syncs are failing: " : "",
			    str_or(l.status.err, ""));
}

static const char *
fate_of(struct homes_view *v, const struct volume_object *o,
	const struct standby_group *g, struct summary *to)
{
	const char *why = cargo_fixture(v, &g->cargo);

	if (homes_is_lost(v, g->cargo.from) || homes_is_missing(v, o))
		return arena_printf(
			&v->arena,
			"cannot reach its data on %s: see \"swarm problems\"",
			o->hostname);
	if (why == NULL && g->wants.standbys > 0)
		return fate_with_standby(v, g, to);
	if (!data_settings(v->state, to->stack).is_protected)
		why = "to add a standby, set \"" PROTECT_KEY ": true\"";
	return arena_printf(&v->arena, "unavailable until %s returns; %s",
			    o->hostname,
			    why ?: "replication is disabled by its labels");
}

struct standby_group
summary_group(struct homes_view *v, const struct volume_object *o)
{
	struct standby_group g = { 0 };
	struct cargo c;

	cargo_find(v, o, &g.cargo);
	c = g.cargo;
	(void)standbys_group_of_cargo(v, &c, &g);
	return g;
}

static void
add_data(struct homes_view *v, struct volumes data, struct summary *to,
	 struct strings *reported)
{
	struct strings seen = { 0 };
	struct arena *a = &v->arena;

	for (uint32_t i = 0; i < data.count; i++) {
		const struct volume_object *o = data.v[i];
		struct standby_group g;

		if (strings_has(&seen, o->head.id))
			continue;
		if (homes_node(v, o->node_id) == NULL) {
			strings_add(&to->host, a,
				    arena_printf(a,
						 "%s has no host: see \"swarm "
						 "problems\"",
						 stay_word(o->name, a)));
			continue;
		}
		g = summary_group(v, o);
		for (uint32_t k = 0; k < g.cargo.volumes.count; k++)
			strings_add(&seen, a, g.cargo.volumes.v[k]->head.id);
		for (uint32_t k = 0; k < g.cargo.passengers.count; k++)
			strings_add(reported, a,
				    g.cargo.passengers.v[k].s->head.id);
		strings_add(&to->host, a,
			    arena_printf(a, "%s: %s",
					 users_of(v, &g.cargo, to->stack),
					 fate_of(v, o, &g, to)));
	}
}

/* For parts on one host. Returns whether they are in several standby groups. */
static bool
is_split(struct homes_view *v, const struct volumes *parts)
{
	const char *first_id = NULL;
	struct standby_group g;

	for (uint32_t i = 0; i < parts->count; i++) {
		if (homes_move_of(v, parts->v[i]->head.id) != NULL)
			return false;
		if (!standbys_group(v, parts->v[i], &g))
			continue;
		if (first_id != NULL && !str_eq(first_id, g.id))
			return true;
		first_id = g.id;
	}
	return false;
}

static void
add_spread(struct homes_view *v, struct summary *to)
{
	const struct gathering g = gather_plan(v, to->stack);
	struct name_list places = { 0 };
	struct arena *a = &v->arena;

	for (uint32_t i = 0; i < g.parts.count; i++)
		name_list_add(&places, a,
			      arena_printf(a, "%s on %s", g.parts.v[i]->name,
					   g.parts.v[i]->hostname));
	if (g.is_spread)
		strings_add(
			&to->host, a,
			arena_printf(
				a,
				"%s fail over separately, so their data may "
				"disagree afterwards; %s%s",
				name_list_text(&places, a),
				g.node != NULL ? "to put them on one host: "
						 "swarm stack gather "
					       : "",
				g.node != NULL ? to->stack
					       : str_or(g.why, "")));
	else if (is_split(v, &g.parts))
		strings_add(
			&to->host, a,
			arena_printf(
				a,
				"%s are synced separately, so their data may "
				"disagree after a failover; to be synced "
				"together, all their services must belong to "
				"this stack and be able to move to one other "
				"host, with at most 64 volumes",
				name_list_text(&places, a)));
	if (g.sharded != NULL)
		strings_add(&to->host, a,
			    arena_printf(a,
					 "%s: each replica has its own volume, "
					 "which fails over separately",
					 summary_short_name(g.sharded)));
}

/* Only a hint, because it rests on the image's name. No node can measure what a
 * program keeps in memory. */
static bool
may_save_rarely(const struct container_spec *c)
{
	const char *slash = strrchr(c->image, '/');
	const char *name = slash != NULL ? slash + 1 : c->image;
	const size_t len = strcspn(name, ":@");
	const struct strings *lists[] = { &c->command, &c->args };

	for (size_t k = 0; k < ARRAY_LEN(lists); k++)
		for (uint32_t i = 0; i < lists[k]->count; i++) {
			const char *word = str_or(lists[k]->v[i], "");

			if (strstr(word, "appendonly") != NULL ||
			    strstr(word, ".conf") != NULL)
				return false;
		}
	return (len == strlen("redis") && str_starts(name, "redis")) ||
	       (len == strlen("valkey") && str_starts(name, "valkey"));
}

static void
add_memory_hint(struct homes_view *v, const struct service *s,
		struct summary *to)
{
	const struct container_spec *c = s->spec.task.container;

	if (c != NULL && !str_empty(c->image) && may_save_rarely(c))
		strings_add(
			&to->host, &v->arena,
			arena_printf(
				&v->arena,
				"%s: may lose up to an hour, because Redis "
				"saves that rarely by default; "
				"unless it is only a cache, run CONFIG SET "
				"appendonly yes in it, "
				"and then add --appendonly yes to its command",
				summary_short_name(s)));
}

/* ---- the others, and the managers ---------------------------------------- */

static bool
has_other_host(const struct homes_view *v, const struct service *s)
{
	unsigned count = 0;

	state_each (struct node_object, n, v->state, OBJECT_NODE)
		count += n->status.state == NODE_READY &&
			 n->spec.availability <= NODE_ACTIVE &&
			 stay_suits(&s->spec.task, n);
	return count > 1;
}

/* Returns the host of all replicas, if there are several; or NULL. */
static const struct node_object *
only_host(const struct homes_view *v, const struct service *s)
{
	const struct task_span all =
		state_tasks_of_service(v->state, s->head.id);
	const char *id = NULL;
	unsigned count = 0;

	for (size_t i = 0; i < all.count; i++) {
		if (!task_is_wanted(all.v[i]) ||
		    !state_task_runs(v->state, all.v[i]))
			continue;
		if (count++ > 0 && !str_eq(id, all.v[i]->node_id))
			return NULL;
		id = all.v[i]->node_id;
	}
	return count > 1 && s->job == NULL ? homes_node(v, id) : NULL;
}

static void
add_stateless(struct homes_view *v, const struct service *s, struct summary *to)
{
	const char *name = summary_short_name(s);
	const struct node_object *n = only_host(v, s);
	struct arena *a = &v->arena;

	if (!has_other_host(v, s))
		strings_add(
			&to->host, a,
			arena_printf(a,
				     "%s: unavailable until its host returns, "
				     "because no other host can run it",
				     name));
	else if (n != NULL)
		strings_add(
			&to->host, a,
			arena_printf(a,
				     "%s: all replicas are on %s; to spread "
				     "them: swarm service rebalance %s",
				     name, node_name(n), s->spec.name));
}

/* Returns NULL if the failover of s does not depend on a single copy of its
 * image. */
static const char *
image_risk(struct homes_view *v, const struct service *s)
{
	bool is_upload = false;
	const struct node_object *n =
		v->m != NULL && has_other_host(v, s)
			? image_gc_only_host(v->m, s, &is_upload)
			: NULL;

	if (n == NULL)
		return NULL;
	return arena_printf(
		&v->arena, "cannot fail over %s, because only %s has the image",
		is_upload ? "yet" : "without the registry", node_name(n));
}

/* Services with the same risk share a sentence. */
static void
add_images(struct homes_view *v, struct summary *to)
{
	LIST_OF(struct sentence {
		const char *risk;
		struct name_list names;
	})
	all = { 0 };
	struct arena *a = &v->arena;

	state_each (struct service, s, v->state, OBJECT_SERVICE) {
		const char *risk = str_eq(service_stack(s), to->stack)
					   ? image_risk(v, s)
					   : NULL;
		uint32_t i = 0;

		if (risk == NULL)
			continue;
		while (i < all.count && !str_eq(all.v[i].risk, risk))
			i++;
		if (i == all.count)
			*array_push(&all, a) =
				(struct sentence){ .risk = risk };
		name_list_add(&all.v[i].names, a, summary_short_name(s));
	}
	for (uint32_t i = 0; i < all.count; i++)
		strings_add(&to->host, a,
			    arena_printf(a, "%s: %s",
					 name_list_text(&all.v[i].names, a),
					 all.v[i].risk));
}

/* Returns NULL if the managers keep a majority without any one of them. */
static const char *
managers_text(const struct homes_view *v)
{
	unsigned all = 0, ready = 0;

	state_each (struct node_object, n, v->state, OBJECT_NODE) {
		all += n->role == ROLE_MANAGER;
		ready += n->role == ROLE_MANAGER &&
			 n->status.state == NODE_READY;
	}
	if (ready > all / 2 + 1)
		return NULL;
	return ready < all
		       ? "a manager is already down, so failover stops working "
			 "if another one fails: see \"swarm problems\""
		       : "failover after the loss of a manager requires three "
			 "managers: swarm node add --manager HOST";
}

void
host_loss_describe(struct homes_view *v, struct volumes data,
		   struct summary *to)
{
	struct strings reported = { 0 };
	struct arena *a = &v->arena;

	if (state_count(v->state, OBJECT_NODE) == 1) {
		strings_add(
			&to->host, a,
			"the stack is down until the host returns; to add two "
			"more hosts: swarm node add --manager HOST HOST");
		return;
	}
	add_data(v, data, to, &reported);
	add_spread(v, to);
	state_each (struct service, s, v->state, OBJECT_SERVICE) {
		if (!str_eq(service_stack(s), to->stack))
			continue;
		if (strings_has(&reported, s->head.id))
			add_memory_hint(v, s, to);
		else
			add_stateless(v, s, to);
	}
	add_images(v, to);
	if (to->host.count == 0)
		strings_add(&to->host, a,
			    "its tasks are rescheduled on the other hosts");
	if (managers_text(v) != NULL)
		strings_add(&to->host, a, managers_text(v));
}
