/*
 * service.c - the services of a stack. All that exist are changed
 * in the branch first, and then checked: so they can exchange their ports.
 */
#include <string.h>

#include "core/api/cronjob.h"
#include "core/api/impact/impact.h"
#include "core/api/isolation.h"
#include "core/api/rights/rights.h"
#include "core/api/stack/stack.h"
#include "core/base/check.h"
#include "core/base/id.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/homes/renewal.h"
#include "core/manager/job.h"
#include "core/manager/spec_change.h"
#include "core/model/stack/hostname.h"
#include "core/model/naming.h"
#include "core/model/point.h"
#include "core/model/schedule.h"
#include "core/model/stack/protect.h"
#include "core/model/status.h"
#include "core/protocol/volume/unnamed.h"
#include "core/manager/depends.h"
#include "core/manager/homes/heritage.h"

/* ---- specs --------------------------------------------------------------- */

/* Keeps the digest with which the image was resolved at an earlier deployment,
 * if the file names the same image as then. */
static void
keep_digest(struct stack_work *w, const struct service_spec *from,
	    struct service_spec *to)
{
	const char *was = str_or(from->task.container->image, "");
	const char *is = str_or(to->task.container->image, "");
	const char *label = kvs_get(&from->labels, STACK_IMAGE_LABEL);
	struct image_ref p, q;
	struct err e;

	if (label == NULL ||
	    !str_eq(label, kvs_get(&to->labels, STACK_IMAGE_LABEL)) ||
	    image_ref_parse(was, w->c->a, &p, &e) < 0 ||
	    image_ref_parse(is, w->c->a, &q, &e) < 0)
		return;
	if (str_empty(q.digest) && str_eq(p.domain, q.domain) &&
	    str_eq(p.path, q.path) && str_eq(p.tag, q.tag))
		to->task.container->image = was;
}

/* A different order of ports does not count as a change. */
static void
keep_order(const struct endpoint_spec *from, struct endpoint_spec *to)
{
	if (from != NULL && to != NULL && endpoint_spec_same(from, to))
		to->ports.v = from->ports.v;
}

/* Names the networks for the answer instead of giving their IDs. A network that
 * is replaced has the same name as the new one. */
static struct service_spec
readable(struct stack_work *w, const struct service_spec *spec)
{
	const struct state *now = w->c->env->state;
	struct service_spec ret;

	model_copy(&service_spec_type, spec, w->c->a, &ret);
	for (uint32_t i = 0; i < ret.task.networks.count; i++) {
		const char **target = &ret.task.networks.v[i].target;
		const struct network *is =
			state_get(w->branch, OBJECT_NETWORK, *target);
		const struct network *was =
			state_get(now, OBJECT_NETWORK, *target);

		if (is != NULL)
			*target = is->name;
		else if (was != NULL)
			*target = arena_printf(w->c->a, "%s (old)", was->name);
	}
	for (uint32_t i = 0;
	     ret.task.container != NULL && i < ret.task.container->mounts.count;
	     i++) {
		struct mount *m = &ret.task.container->mounts.v[i];

		if (path_volume_mounted(m) != 0)
			m->source =
				path_volume_path(w->name, m->source, w->c->a)
					?: m->source;
	}
	return ret;
}

/* ---- services that exist ------------------------------------------------- */

/* Returns whether the service keeps a port that it was allocated. */
static bool
keeps_port(const struct endpoint_spec *s, const struct port_config *port)
{
	for (uint32_t i = 0; s != NULL && i < s->ports.count; i++)
		if (s->ports.v[i].published_port == 0 &&
		    s->ports.v[i].target_port == port->target_port)
			return true;
	return false;
}

static bool
has_same_mounts(const struct service_spec *x, const struct service_spec *y)
{
	const struct container_spec *p = x->task.container,
				    *q = y->task.container;

	if (q == NULL || p->mounts.count != q->mounts.count)
		return false;
	for (uint32_t i = 0; i < p->mounts.count; i++)
		if (!str_eq(p->mounts.v[i].source, q->mounts.v[i].source))
			return false;
	return true;
}

/* "swarm up" runs a job that it names, and a job whose dependency may have
 * other data. */
static bool
is_due_by_up(const struct stack_work *w, const struct service *job)
{
	struct strings needs = { 0 };

	if (!w->habits->reruns_named_jobs)
		return false;
	needs = depends_names(job, w->c->a);
	for (uint32_t i = 0; i < needs.count; i++) {
		const struct service *was = state_named(
			w->c->env->state, OBJECT_SERVICE, needs.v[i]);
		const struct stack_service *is =
			stack_service_in(w->want, needs.v[i]);

		if (was != NULL && is != NULL &&
		    !has_same_mounts(&was->spec, &is->spec))
			return true;
	}
	return w->c->r->params.only.count > 0;
}

/* A job runs again if its work changes, or if its last run has failed. */
static bool
runs_again(const struct stack_work *w, const struct service *from,
	   const struct service_spec *to)
{
	return from->job != NULL && !schedule_of(to, NULL) &&
	       (!model_equal(&task_spec_type, &from->spec.task, &to->task) ||
		job_completions(&from->spec) != job_completions(to) ||
		job_run_of(w->c->env->state, from) == JOB_GIVEN_UP ||
		is_due_by_up(w, from));
}

void
stack_service_foresee(struct stack_work *w, const struct service *from,
		      const struct service_spec *spec)
{
	struct service *s = object_clone(from);
	struct endpoint *e = &s->endpoint;
	uint32_t kept = 0;

	spec_change_put(s, spec, from->head.version.index);
	if (!runs_again(w, from, spec))
		spec_change_keep_run(s, from);
	bundles_allow_refresh(w, from, s);
	s->moving = (struct strings){ 0 };
	for (uint32_t i = 0; i < e->ports.count; i++)
		if (keeps_port(spec->endpoint, &e->ports.v[i]))
			e->ports.v[kept++] = e->ports.v[i];
	e->ports.count = kept;
	stack_foresee(w, s);
}

static void
note_field(struct stack_work *w, struct stack_field f, struct diff *d)
{
	d->v = arena_dup(w->c->a, &f, sizeof(f));
	d->count = 1;
}

/* Deploying the same spec again resumes a paused update. */
static void
note_resumed(struct stack_work *w, const struct service *from, struct diff *d)
{
	note_field(w,
		   (struct stack_field){
			   FIELD_UPDATE_STATE,
			   enum_name(&update_state_names,
				     from->update_status->state),
			   enum_name(&update_state_names, UPDATE_UPDATING) },
		   d);
}

struct stack_change *
stack_note_service(struct stack_work *w, const struct service *from,
		   const struct service_spec *to)
{
	struct service_spec x = readable(w, &from->spec), y = readable(w, to);
	struct diff d = { 0 };

	diff_records(&service_spec_type, &x, &y, w->c->a, &d);
	return stack_note(w, STACK_UPDATE, &from->head, &d);
}

static void
note_change(struct stack_work *w, const struct service *from,
	    const struct service_spec *to)
{
	const struct service *next =
		state_get(w->branch, OBJECT_SERVICE, from->head.id);
	bool runs = runs_again(w, from, to);
	struct stack_change *noted = NULL;
	uint64_t failing = control_count_failing(w->c->env->state, from);
	struct diff d = { 0 };

	if (!model_equal(&service_spec_type, &from->spec, to)) {
		noted = stack_note_service(w, from, to);
	} else if (update_is_paused(from)) {
		note_resumed(w, from, &d);
	} else if (failing > 0) {
		note_field(w,
			   (struct stack_field){ FIELD_TASKS, "failed",
						 "started again" },
			   &d);
	} else if (!runs) {
		stack_note(w, STACK_UNCHANGED, &from->head, NULL);
		return;
	} else if (job_run_of(w->c->env->state, from) != JOB_GIVEN_UP) {
		/* Without a field, clients say that the last run failed. */
		note_field(w,
			   (struct stack_field){ FIELD_RUN, "", "requested" },
			   &d);
	}
	if (noted == NULL)
		noted = stack_note(w, STACK_UPDATE, &from->head, &d);
	noted->runs = runs;
	stack_note_tasks(w, noted, next);
	if (noted->tasks == 0)
		noted->tasks = failing;
}

/* ---- all services -------------------------------------------------------- */

/* The network's own problem is the cause; the service would add "not found". */
static bool
is_missing_network(const struct stack_work *w, const struct task_spec *t)
{
	for (uint32_t i = 0; i < w->refusal.problems.count; i++) {
		const struct stack_problem *p = &w->refusal.problems.v[i];

		for (uint32_t k = 0; k < t->networks.count; k++)
			if (str_eq(p->type, object_type_name(OBJECT_NETWORK)) &&
			    str_eq(p->name, t->networks.v[k].target))
				return true;
	}
	return false;
}

/* Returns false if the service was refused. The stack may be about to start
 * swarm-cronjob itself. */
static bool
take_cronjob(struct stack_work *w, const struct service *from,
	     struct service_spec *spec)
{
	struct stack_part p;

	if (!cronjob_applies(w->branch, from, spec))
		return true;
	for (uint32_t i = 0; i < w->want->services.count; i++)
		if (cronjob_is_program(&w->want->services.v[i].spec.task) &&
		    (from == NULL || from->job == NULL))
			return true;
	stack_part_begin(w, &p);
	/* the error is in the reply */
	(void)control_take_cronjob(&p.c, from, spec);
	return stack_part_end(w, &p, OBJECT_SERVICE, spec->name);
}

static struct isolation
decide_isolation(struct stack_work *w)
{
	LIST_OF(const void *) specs = { 0 };

	for (uint32_t i = 0; i < w->want->services.count; i++)
		*array_push(&specs, w->c->a) = &w->want->services.v[i].spec;
	return isolation_decide(w->c, w->name,
				(struct object_span){ specs.v, specs.count },
				w->branch);
}

/* Returns false if the service was refused. The notice is given only when the
 * isolation begins. */
static bool
isolate(struct stack_work *w, const struct isolation *x,
	const struct service *from, struct service_spec *spec)
{
	struct err e;

	if (isolation_apply(w->c, x, spec, &e) < 0) {
		stack_problem(w, OBJECT_SERVICE, spec->name, 400, "%s", e.msg);
		return false;
	}
	if (spec->task.container->is_isolated &&
	    (from == NULL || !from->spec.task.container->is_isolated))
		strings_add(&w->warnings, w->c->a,
			    arena_printf(w->c->a,
					 "Stack %s has no outside access, "
					 "because %s. To allow it for a "
					 "service, set " LABEL_OUTSIDE
					 "=true in its deploy.labels.",
					 w->name, x->reason));
	return true;
}

/* Returns false if the service was refused. */
static bool
prepare(struct stack_work *w, const struct isolation *isolation,
	struct stack_service *x, const struct service **from)
{
	const char *name = x->spec.name;
	struct stack_part p;
	const void *found;

	if (is_missing_network(w, &x->spec.task))
		return false;
	impact_keep_replicas(w->c, &x->spec, &w->impacts);
	stack_part_begin(w, &p);
	(void)control_service_complete(&p.c, NULL,
				       &x->spec); /* the reply reports that */
	if (!stack_part_end(w, &p, OBJECT_SERVICE, name) ||
	    !stack_find(w, OBJECT_SERVICE, name, &found) ||
	    !take_cronjob(w, found, &x->spec) ||
	    !isolate(w, isolation, found, &x->spec))
		return false;
	*from = found;
	stack_tie_to_gateway(w, *from, &x->spec);
	if (*from == NULL)
		return stack_image(w, x, NULL);
	control_keep_spelling(w->c, &(*from)->spec, &x->spec);
	keep_digest(w, &(*from)->spec, &x->spec);
	if (!stack_image(w, x, *from))
		return false;
	keep_order((*from)->spec.endpoint, x->spec.endpoint);
	if (x->renews_volumes && rights_are_limited(w->c->r)) {
		stack_problem(w, OBJECT_SERVICE, name, 403,
			      "only an admin may replace its volumes");
		return false;
	}
	x->spec.task.force_update =
		(*from)->spec.task.force_update + x->renews_volumes;
	stack_service_foresee(w, *from, &x->spec);
	return true;
}

/* The API runs a job at any update; a deployment only by runs_again(). A
 * deployment tries failing tasks again, whatever it changes. */
static void
change(struct stack_work *w, struct stack_part *p, const struct service *from,
       struct service_spec *to)
{
	bool rests = from->job != NULL && !runs_again(w, from, to);
	struct service *next;

	if (rests && model_equal(&service_spec_type, &from->spec, to))
		return;
	control_service_change(&p->c, from, to);
	if (rests && p->reply.propose)
		spec_change_keep_run(p->reply.tx.ops[0].object, from);
	if (from->job != NULL || !p->reply.propose)
		return;
	next = p->reply.tx.ops[0].object;
	next->retry_at = w->env.now.wall_ns;
	bundles_allow_refresh(w, from, next);
}

/* Returns false if the service was refused. */
static bool
has_good_id(struct stack_work *w, const struct stack_service *x)
{
	bool is_good = x->unnamed.count <= UNNAMED_MAX &&
		       (str_empty(x->id) ||
			(id_valid(x->id) &&
			 state_get(w->branch, OBJECT_SERVICE, x->id) == NULL &&
			 state_tasks_of_service(w->branch, x->id).count == 0));

	/* The ID of a removed service would get its volumes. */
	if (rights_are_limited(w->c->r))
		is_good = str_empty(x->id) && x->unnamed.count == 0;
	for (uint32_t i = 0; i < x->unnamed.count; i++)
		is_good &= str_starts(str_or(x->unnamed.v[i], ""), "/");
	if (!is_good)
		stack_problem(w, OBJECT_SERVICE, x->spec.name, 400,
			      "it needs an unused ID, and at most %d absolute "
			      "paths of anonymous volumes",
			      UNNAMED_MAX);
	return is_good;
}

/* A renamed service meets its own former ports and routes. */
static void
advise_pruning(struct stack_work *w, struct control_reply *r)
{
	if (r->status < 400 || w->c->r->params.only.count > 0)
		return;
	state_each (struct service, s, w->branch, OBJECT_SERVICE)
		if (str_eq(service_stack(s), w->name) &&
		    !stack_wants(w, &s->head) &&
		    strstr(r->why, s->spec.name) != NULL)
			control_error(r, r->status,
				      "%s; the compose files no longer define "
				      "%s, and %s removes it",
				      r->why, s->spec.name,
				      w->habits->prune_flag);
}

/* Any other host name would bypass the checks of a spec's. */
static void
inherit_hostnames(struct service *s, const struct stack_service *x)
{
	struct arena *a = object_arena(s);

	for (uint32_t i = 0; i < x->hostnames.count; i++) {
		const struct kv *row = &x->hostnames.v[i];

		if (hostname_is_short_id(row->value))
			*array_push(&s->hostnames, a) = (struct kv){
				arena_strdup(a, row->key),
				arena_strdup(a, row->value),
			};
	}
}

static void
note_declarations(const struct stack_work *w, const struct stack_service *x,
		  struct service *to)
{
	to->is_step = x->is_step;
	to->has_implied_policy = x->has_implied_policy;
	to->ignored_depends =
		strings_copy(&x->ignored_depends, object_arena(to));
	if (!str_empty(w->want->origin))
		to->origin = arena_printf(object_arena(to), "%.64s",
					  w->want->origin);
}

static void
decide(struct stack_work *w, struct stack_service *x,
       const struct service *from)
{
	struct heritage h = { .paths = x->unnamed };
	struct service *made = NULL;
	struct stack_part p;

	if (from == NULL && str_empty(x->id))
		h = heritage_find(w->branch, &x->spec, CREATED_BY_DEPLOYMENT,
				  w->c->a);
	stack_part_begin(w, &p);
	p.r.registry_auth = x->registry_auth;
	if (from != NULL)
		change(w, &p, from, &x->spec);
	else
		control_service_add_as(&p.c, &x->spec, x->id);
	if (from != NULL && x->renews_volumes && p.reply.propose)
		renewal_begin(w->branch, from, p.reply.tx.ops[0].object);
	advise_pruning(w, &p.reply);
	if (p.reply.propose && w->c->r->op == OP_STACK_DEPLOY)
		note_declarations(w, x, p.reply.tx.ops[0].object);
	if (from == NULL && p.reply.propose)
		made = object_ref(p.reply.tx.ops[0].object);
	if (made != NULL) {
		heritage_apply(w->branch, &h, made);
		inherit_hostnames(made, x);
	}
	if (!stack_part_end(w, &p, OBJECT_SERVICE, x->spec.name))
		return;
	if (from != NULL) {
		note_change(w, from, &x->spec);
		return;
	}
	check(made != NULL);
	stack_note(w, STACK_CREATE, &made->head, NULL)->runs =
		made->job != NULL && !schedule_of(&made->spec, NULL);
	stack_foresee(w, made);
}

void
stack_services(struct stack_work *w)
{
	struct stack *s = w->want;
	const struct service **from =
		arena_array(w->c->a, s->services.count, sizeof(*from));
	bool *ready = arena_array(w->c->a, s->services.count, sizeof(*ready));
	const struct isolation isolation = decide_isolation(w);

	for (uint32_t i = 0; i < s->services.count; i++)
		ready[i] = prepare(w, &isolation, &s->services.v[i], &from[i]);
	stack_recreate(w, from);
	for (uint32_t i = 0; i < s->services.count; i++)
		if (ready[i] && has_good_id(w, &s->services.v[i]))
			decide(w, &s->services.v[i], from[i]);
}
