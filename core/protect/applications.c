/*
 * applications.c - GET /swarm/applications: one row for each stack that the
 * user may see. "swarm status" and the web console only print these rows.
 */
#include <stdlib.h>
#include <string.h>

#include "core/api/problems/problems.h"
#include "core/api/problems/standing.h"
#include "core/api/rights/rights.h"
#include "core/api/volume/volume.h"
#include "core/base/check.h"
#include "core/base/name_list.h"
#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/codec/strings.h"
#include "core/manager/homes/backed_up.h"
#include "core/model/compose_names.h"
#include "core/model/drill.h"
#include "core/model/naming.h"
#include "core/protect/protect.h"
#include "core/state/tags.h"

/* The standbys or the backups of a stack's volumes. */
struct copies {
	uint64_t count;	 /* of the volumes that have a usable copy */
	int64_t as_of;	 /* of the oldest of these copies */
	const char *age; /* "12s", "12s (2 of 3)" or "none" */
};

struct application {
	const char *name, *state, *health;
	uint64_t services, stopped, revision, volumes;
	const char *image, *version;
	struct strings urls, hosts;
	struct copies standby, backup;
	const char *problem, *problem_key;
};

struct applications {
	LIST_OF(struct application) all;
	const char *advice;
};

/* clang-format off */
#define THIS struct copies
LOCAL_TYPE(copies, "Copies",
	U64(count, "Volumes", 1, 0),
	TIME(as_of, "AsOf", 2, OMIT),
	STRING(age, "Age", 3, 0));
#undef THIS

#define THIS struct application
LOCAL_TYPE(application, "Application",
	STRING(name, "Name", 1, 0),
	STRING(state, "State", 2, 0),
	STRING(health, "Health", 3, 0),
	U64(services, "Services", 4, 0),
	U64(stopped, "StoppedServices", 5, 0),
	STRINGS(urls, "URLs", 6, OMIT),
	STRING(image, "Image", 7, 0),
	U64(revision, "Revision", 8, 0),
	STRING(version, "Version", 9, 0),
	STRINGS(hosts, "Hosts", 10, OMIT),
	U64(volumes, "Volumes", 11, 0),
	STRUCT(standby, "Standby", 12, 0, copies),
	STRUCT(backup, "Backup", 13, 0, copies),
	STRING(problem, "Problem", 14, 0),
	STRING(problem_key, "ProblemKey", 15, 0));
#undef THIS

#define THIS struct applications
LOCAL_TYPE(applications, "Applications",
	LIST(all, "Applications", 1, OMIT, application),
	STRING(advice, "Advice", 2, OMIT));
#undef THIS
/* clang-format on */

/* ---- services ------------------------------------------------------------ */

struct tally {
	struct homes_view *v;
	const struct control_env *env;
	struct survey proxies;
	struct problems problems;
	struct name_list by_standing[STANDING_COUNT];
	struct strings task_hosts;
	const struct service *main; /* its image names the version */
	const char *lost_node_id;   /* has a task that was not replaced */
	unsigned sites, sites_down, sites_closed;
	bool has_failure, has_dead_record;
};

/* A route counts more than a published port, and a server more than a job. */
static unsigned
prominence(const struct state *state, const struct service *s)
{
	if (routes_of(s->spec.endpoint).count > 0)
		return 3;
	if (s->endpoint.ports.count > 0)
		return 2;
	return s->job == NULL && !service_has_finished(state, s);
}

static void
note_tasks(struct tally *x, const struct service *s)
{
	const struct state *state = x->v->state;
	const struct task_span all = state_tasks_of_service(state, s->head.id);

	for (size_t i = 0; i < all.count; i++) {
		const struct task *t = all.v[i];
		const struct node_object *n = homes_node(x->v, t->node_id);

		if (n == NULL || !task_is_wanted(t) ||
		    task_state_ended(t->status.state))
			continue;
		if (state_task_is_lost(state, t))
			x->lost_node_id = n->head.id;
		else
			strings_add(&x->task_hosts, &x->v->arena, node_name(n));
	}
}

/* Returns whether visitors of s get errors. */
static bool
note_problems(struct tally *x, const struct service *s)
{
	bool has_errors = false;

	for (size_t i = 0; i < x->problems.count; i++) {
		const struct problem *p = &x->problems.v[i];

		if (!str_eq(p->id, s->head.id))
			continue;
		has_errors |= problem_fails_requests(p);
		x->has_failure |= str_eq(p->kind, PROBLEM_TOO_FEW_REPLICAS);
		x->has_dead_record |= p->record != NULL;
	}
	return has_errors;
}

static void
add_service(struct tally *x, const struct service *s, struct application *to)
{
	const struct state *state = x->v->state;
	const struct route_specs routes = routes_of(s->spec.endpoint);
	const enum standing c = standing_of(x->env, &x->proxies, s);
	struct arena *a = &x->v->arena;
	bool is_closed = routes.count > 0;

	to->services++;
	to->stopped += s->stopped_at != 0;
	name_list_add(&x->by_standing[c], a, summary_short_name(s));
	note_tasks(x, s);
	x->has_failure |= note_problems(x, s);
	for (uint32_t i = 0; i < routes.count; i++) {
		if (!route_is_redirect(&routes.v[i]))
			strings_add(&to->urls, a, route_url(&routes.v[i], a));
		is_closed &=
			route_maintenance_of(state_cluster(state)->maintenances,
					     &routes.v[i]) != NULL;
	}
	if (c <= SERVICE_UNCHECKED &&
	    routes.count + s->endpoint.ports.count > 0) {
		x->sites++;
		x->sites_down += standing_is_down(c);
		x->sites_closed += is_closed;
	}
	if (x->main == NULL ||
	    prominence(state, s) > prominence(state, x->main))
		x->main = s;
}

static size_t
count_down(const struct tally *x)
{
	return x->by_standing[SERVICE_DOWN].count +
	       x->by_standing[SERVICE_NOT_ANSWERING].count;
}

static const char *
state_of(const struct tally *x, bool is_deploying)
{
	const struct name_list *n = x->by_standing;
	const size_t faulty = count_down(x) + n[SERVICE_PARTIAL].count +
			      n[SERVICE_ERRING].count +
			      n[SERVICE_UNHEALTHY].count;
	const size_t working =
		n[SERVICE_HEALTHY].count + n[SERVICE_UNCHECKED].count;

	if (is_deploying && !x->has_failure && x->lost_node_id == NULL)
		return "deploying";
	if (count_down(x) > 0 && (count_down(x) == faulty + working ||
				  (x->sites > 0 && x->sites_down == x->sites)))
		return "down";
	if (faulty > 0 || x->has_failure || x->has_dead_record)
		return "degraded";
	if (working == 0)
		return n[SERVICE_STOPPED].count > 0 ? "stopped" : "idle";
	return x->sites_closed > 0 ? "maintenance" : "running";
}

static const char *
health_of(const struct tally *x)
{
	struct arena *a = &x->v->arena;
	const char *text = NULL;

	for (int c = 0; c < STANDING_COUNT; c++)
		if (x->by_standing[c].count > 0)
			text = arena_printf(
				a, "%s%s%s: %s", str_or(text, ""),
				text != NULL ? "; " : "", standing_text(c),
				name_list_text(&x->by_standing[c], a));
	return text;
}

static void
add_version(const struct tally *x, struct application *to)
{
	const struct container_spec *c = x->main->spec.task.container;
	struct arena *a = &x->v->arena;
	const char *image = c != NULL ? str_or(c->image, "") : "";

	to->image = arena_strndup(a, image, strcspn(image, "@"));
	to->version = strrchr(to->image, '/') != NULL
			      ? strrchr(to->image, '/') + 1
			      : to->image;
	if (to->revision > 0)
		to->version = arena_printf(a, "%s (rev %llu)", to->version,
					   (unsigned long long)to->revision);
}

/* ---- data ---------------------------------------------------------------- */

static void
count_copy(struct copies *to, int64_t as_of)
{
	if (to->count++ == 0 || as_of < to->as_of)
		to->as_of = as_of;
}

static void
describe_age(struct homes_view *v, uint64_t volumes, struct copies *to)
{
	const int64_t age_ns = v->now.wall_ns - to->as_of;

	if (to->count == 0) {
		to->age = volumes > 0 ? "none" : "";
		return;
	}
	to->age = summary_span(age_ns > 0 ? age_ns : 0, &v->arena);
	if (to->count < volumes)
		to->age = arena_printf(&v->arena, "%s (%llu of %llu)", to->age,
				       (unsigned long long)to->count,
				       (unsigned long long)volumes);
}

/* Counts the standbys of the volumes in data that are in o's group. */
static void
count_standbys(struct homes_view *v, struct volumes data,
	       const struct volume_object *o, struct strings *seen,
	       struct copies *to)
{
	const struct standby_group g = summary_group(v, o);
	const char *why;
	const struct standby_look l =
		g.volumes.count > 0
			? takeover_choose(v, &g, TAKEOVER_BY_USER, NULL, &why)
			: (struct standby_look){ 0 };

	for (uint32_t i = 0; i < g.volumes.count; i++) {
		strings_add(seen, &v->arena, g.volumes.v[i]->head.id);
		for (uint32_t k = 0; l.n != NULL && k < data.count; k++)
			if (data.v[k] == g.volumes.v[i] && l.as_of != 0)
				count_copy(to, l.as_of);
	}
}

static void
add_data(struct homes_view *v, struct application *to)
{
	const struct volumes data = summary_data(v, to->name);
	struct strings seen = { 0 };

	to->volumes = data.count;
	for (uint32_t i = 0; i < data.count; i++) {
		const struct volume_object *o = data.v[i];
		const struct backup_series *s = series_of_volume(v->state, o);

		if (backups_target(v->state) != NULL && series_protects(v, s))
			count_copy(&to->backup, s->good_at);
		if (homes_node(v, o->node_id) == NULL)
			continue;
		strings_add(&to->hosts, &v->arena,
			    node_name(homes_node(v, o->node_id)));
		if (!strings_has(&seen, o->head.id))
			count_standbys(v, data, o, &seen, &to->standby);
	}
	describe_age(v, to->volumes, &to->standby);
	describe_age(v, to->volumes, &to->backup);
}

/* ---- rows ---------------------------------------------------------------- */

static bool
concerns(const struct tally *x, const struct problem *p, const char *stack)
{
	const int type = enum_from_name(&object_type_names, p->type);

	if (str_eq(p->kind, PROBLEM_HOST_DOWN))
		return str_eq(p->id, x->lost_node_id);
	return type > 0 &&
	       rights_is_of_stack(
		       x->v->state, stack,
		       state_get(x->v->state, (enum object_type)type, p->id));
}

/* A present failure comes before a past loss, which ranks higher. */
static void
add_problem(const struct tally *x, struct application *to)
{
	const bool fails =
		x->has_failure || x->has_dead_record || count_down(x) > 0;
	const struct problem *worst = NULL;

	for (size_t i = 0; i < x->problems.count; i++) {
		const struct problem *p = &x->problems.v[i];

		if ((worst == NULL ||
		     (fails && worst->is_event && !p->is_event)) &&
		    concerns(x, p, to->name))
			worst = p;
	}
	to->problem = worst != NULL ? worst->kind : "";
	to->problem_key = worst != NULL ? worst->key : "";
}

static int
by_text(const void *x, const void *y)
{
	return str_cmp_natural(*(const char *const *)x,
			       *(const char *const *)y);
}

static void
sort(const struct strings *names)
{
	if (names->count > 1)
		qsort(names->v, names->count, sizeof(*names->v), by_text);
}

/* x has no services yet. */
static struct application
describe(struct tally x, const char *stack)
{
	struct homes_view *v = x.v;
	const struct entries history =
		history_entries(v->state, stack, &v->arena);
	const struct stack_entry *last =
		history.count > 0 ? history.v[history.count - 1] : NULL;
	struct application ret = { .name = stack };
	struct strings names = { 0 };

	if (last != NULL)
		ret.revision = history.v[rollback_last_change(history)]->number;
	tags_each (struct service, s, v->state, SERVICES_OF_STACK, stack)
		*array_push(&names, &v->arena) = s->spec.name;
	sort(&names);
	for (uint32_t i = 0; i < names.count; i++)
		add_service(&x,
			    state_named(v->state, OBJECT_SERVICE, names.v[i]),
			    &ret);
	check(x.main != NULL);
	ret.state = state_of(&x, last != NULL && last->result == ENTRY_RUNNING);
	ret.health = health_of(&x);
	add_version(&x, &ret);
	add_data(v, &ret);
	if (ret.hosts.count == 0)
		ret.hosts = x.task_hosts;
	sort(&ret.hosts);
	add_problem(&x, &ret);
	return ret;
}

void
applications_request(struct control *c)
{
	const char *name = c->r->params.name;
	struct applications ret = { 0 };
	struct strings stacks = { 0 };
	struct homes_view v;
	const struct tally empty = { &v, c->env, standing_survey(c->env, c->a),
				     .problems = problems_for(c) };

	control_view(c->env, &v);
	state_each (struct service, s, v.state, OBJECT_SERVICE)
		if (*service_stack(s) != '\0' && !service_is_of_drill(s) &&
		    (str_empty(name) || str_eq(service_stack(s), name)) &&
		    rights_see(v.state, c->r, s))
			strings_add(&stacks, c->a, service_stack(s));
	sort(&stacks);
	for (uint32_t i = 0; i < stacks.count; i++)
		*array_push(&ret.all, c->a) = describe(empty, stacks.v[i]);
	if (!rights_are_limited(c->r))
		ret.advice = spread_advice(&v, &stacks);
	control_reply_object(c, &applications_type, &ret);
	homes_view_end(&v, NULL);
}
