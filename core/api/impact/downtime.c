/* downtime.c - the impact on a service whose tasks cannot overlap, or cannot
 * work. */
#include "core/api/impact/impact_impl.h"

#include <string.h>
#include "core/base/str.h"
#include "core/manager/homes/follow.h"
#include "core/manager/homes/stay.h"
#include "core/manager/scheduler/constraint.h"
#include "core/model/naming.h"
#include "core/model/settings.h"
#include "core/model/stack/behavior.h"
#include "core/model/stack/protect.h"
#include "core/codec/strings.h"

/* Returns why the order start-first is ignored, or NULL. */
static const char *
why_stops_first(struct assessment *w, const struct service *s)
{
	const struct sources all = sources_of(s, &s->spec.task, w->a);

	if (follow_is_tied(&w->v, s->spec.name))
		return "it shares its network with another service";
	for (uint32_t i = 0;
	     i < all.count && !source_writes_shared(&s->spec.labels); i++) {
		const char *name = source_name(&all.v[i], s, 1, NULL, w->a);

		if (all.v[i].writes && stay_may_tie(&w->v, s, &all.v[i], name))
			return arena_printf(
				w->a,
				"two tasks would write to %s at the same time; "
				"if that is safe, set " LABEL_SHARED_WRITES
				"=true in deploy.labels",
				stay_word(name, w->a));
	}
	return NULL;
}

static bool
holds_connections(const struct service *s)
{
	const struct endpoint_spec *e = s->spec.endpoint;

	return behavior_has(&s->spec.labels, BEHAVIOR_HOLDS_CONNECTIONS) &&
	       (e == NULL || e->mode != ENDPOINT_DNSRR);
}

/* Other requests keep their output: the user has chosen that order. For
 * "compose up", held connections are the ordinary case. */
static bool
is_announced(const struct assessment *w, const struct service *s)
{
	const struct request *r = w->c->r;

	return r->params.dry_run || str_eq(r->params.rollback, "preview") ||
	       (r->op == OP_STACK_DEPLOY &&
		!(r->params.strict && holds_connections(s)));
}

/* Returns whether data is carried between a folder and its volume. */
static bool
add_carries(struct assessment *w, const struct service *from,
	    const struct service *to)
{
	const struct sources all = sources_of(from, &from->spec.task, w->a);
	struct path_change x;
	bool any = false;

	for (uint32_t i = 0; i < all.count; i++) {
		if (!path_volume_changes(&from->spec, &to->spec,
					 all.v[i].target, w->a, &x))
			continue;
		impact_add(w, IMPACT_REPORTED, to->spec.name,
			   "the stack is down while %s is copied to %s; the "
			   "original is kept, but is no longer used",
			   stay_word(x.from, w->a), stay_word(x.to, w->a));
		any = true;
	}
	return any;
}

static const char *
interruption_of(struct assessment *w, const struct service *s)
{
	if (!holds_connections(s))
		return arena_printf(
			w->a,
			"%s will be unavailable until its new task is running",
			s->spec.name);
	return arena_printf(
		w->a,
		"connections to %s will be held until its new task is running",
		s->spec.name);
}

/* A user expects a restart or a stop to interrupt. */
void
impact_on_uptime(struct assessment *w, const void *before, const void *after)
{
	const struct service *from = before, *to = after;
	const struct update_config *u;
	const char *why;

	if (from == NULL || to == NULL || w->c->r->op == OP_STACK_RESTORE ||
	    add_carries(w, from, to) ||
	    mode_of(&from->spec) != MODE_REPLICATED ||
	    mode_of(&to->spec) != MODE_REPLICATED ||
	    service_replicas(&from->spec) != 1 ||
	    service_replicas(&to->spec) != 1 ||
	    model_equal(&service_spec_type, &from->spec, &to->spec) ||
	    !impact_ends_tasks(w, from, to))
		return;
	u = to->update_status != NULL &&
			    to->update_status->state == UPDATE_ROLLBACK_STARTED
		    ? to->spec.rollback
		    : to->spec.update;
	why = why_stops_first(w, to);
	if (u != NULL && u->order == ORDER_START_FIRST) {
		if (why != NULL)
			impact_add(w, IMPACT_REPORTED, to->spec.name,
				   "%s: start-first is ignored, because %s",
				   interruption_of(w, to), why);
	} else if (is_announced(w, to)) {
		impact_add(w, IMPACT_REPORTED, to->spec.name,
			   "%s, because its only replica stops first",
			   interruption_of(w, to));
	}
}

/* Only the user can decide whether to give up the update order or the limit. */
void
impact_of_crowding(struct assessment *w, const void *before, const void *after)
{
	const struct service *s = after;
	const struct placement *p = s != NULL ? s->spec.task.placement : NULL;
	uint64_t room = 0;

	if (before == NULL || p == NULL || p->max_replicas == 0 ||
	    s->stopped_at != 0 || mode_of(&s->spec) != MODE_REPLICATED ||
	    s->spec.update == NULL ||
	    s->spec.update->order != ORDER_START_FIRST)
		return;
	state_each (struct node_object, n, w->v.state, OBJECT_NODE)
		if (n->status.state == NODE_READY &&
		    n->spec.availability == NODE_ACTIVE &&
		    constraints_match(&p->constraints, n))
			room += min_u64(p->max_replicas, UINT32_MAX);
	if (room <= service_replicas(&s->spec) &&
	    impact_ends_tasks(w, before, s) && why_stops_first(w, s) == NULL)
		impact_add(w, IMPACT_REPORTED, s->spec.name,
			   "the update of %s will be blocked, because "
			   "start-first needs one more task than the limit per "
			   "node allows: use stop-first, or raise the limit",
			   s->spec.name);
}

/* Only with the meaning of Compose does a service's name lead to a task that is
 * not healthy yet. A task's own host name always leads to itself. */
static struct strings
awaited_by_check(struct assessment *w, const struct service *s)
{
	struct strings ret = { 0 };

	if (s != NULL &&
	    !behavior_has(&s->spec.labels, BEHAVIOR_SERVES_BEFORE_HEALTHY))
		ret = name_all_checked(s, w->a);
	if (ret.count > 0) {
		(void)strings_remove(&ret, "localhost"); /* if it is there */
		(void)strings_remove(
			&ret, str_or(s->spec.task.container->hostname, ""));
	}
	return ret;
}

void
impact_of_checks(struct assessment *w, const void *before, const void *after)
{
	const struct service *s = after;
	const struct strings names = awaited_by_check(w, s);
	struct service_span all = { 0 };

	(void)before;
	if (names.count > 0)
		all = impact_services(w);
	for (uint32_t i = 0; i < all.count; i++)
		if (name_is_among(all.v[i], s, names) &&
		    name_is_among(s, all.v[i], awaited_by_check(w, all.v[i])))
			impact_add(w, IMPACT_REPORTED, s->spec.name,
				   "%s may never become healthy: its health "
				   "check calls %s, which only routes to "
				   "healthy tasks; call tasks.%s instead",
				   s->spec.name, all.v[i]->spec.name,
				   all.v[i]->spec.name);
}

/* Only the image knows the numbers of a name, and the group of a user. */
static bool
is_closed_to(const struct content_file *f, const struct container_spec *c,
	     struct arena *a)
{
	const char *user = str_or(c->user, ""), *group = strchr(user, ':');
	uint64_t uid, gid;

	if (f == NULL || (f->mode & 04) != 0 ||
	    !str_to_u64(arena_strndup(a, user, strcspn(user, ":")), &uid) ||
	    uid == 0 || !str_eq(str_or(f->uid, "0"), "0"))
		return false;
	return (f->mode & 040) == 0 ||
	       (group != NULL && c->groups.count == 0 &&
		str_to_u64(group + 1, &gid) &&
		!str_eq(group + 1, str_or(f->gid, "0")));
}

void
impact_of_modes(struct assessment *w, const void *before, const void *after)
{
	const struct service *s = after;
	const struct container_spec *c =
		s != NULL ? s->spec.task.container : NULL;

	(void)before;
	for (uint32_t i = 0; c != NULL && w->c->r->op == OP_STACK_DEPLOY &&
			     i < c->secrets.count;
	     i++)
		if (!c->secrets.v[i].is_parcel &&
		    is_closed_to(c->secrets.v[i].file, c, w->a))
			impact_add(w, IMPACT_REPORTED, s->spec.name,
				   "%s cannot read its secret %s, which is "
				   "owned by root: set the secret's uid as "
				   "well as its mode",
				   s->spec.name, c->secrets.v[i].name);
}
