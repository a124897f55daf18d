/* rules.c - checks the rules of deploy.h. */
#include <stdio.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/homes/stay.h"
#include "core/model/naming.h"
#include "core/node/node_impl.h"
#include "test/sim/deploy/deploy.h"

#define STEADY_NS ((MONITOR_S + 5) * NS_PER_S)

static int
state_of(const struct service *s)
{
	return s->update_status != NULL ? s->update_status->state : 0;
}

static bool
is_unfinished(const struct service *s)
{
	return state_of(s) == UPDATE_UPDATING || state_of(s) == UPDATE_PAUSED;
}

static uint64_t
version_of(const struct task_spec *t)
{
	return deploy_variable(t, 'V');
}

static bool
is_up(const struct task *t)
{
	return task_is_wanted(t) && t->status.state == TASK_RUNNING;
}

/* Returns NULL if the service is none of the stack. */
static struct record *
record_of(struct world *w, const char *name)
{
	for (int m = 0; m < MEMBERS && w->deploys != NULL; m++)
		if (str_eq(member_names[m], name))
			return &w->deploys->records[m];
	return NULL;
}

static const char *
content_of(const struct task_spec *t)
{
	return t->container->configs.count > 0
		       ? t->container->configs.v[0].content
		       : "";
}

/* ---- the log ------------------------------------------------------------- */

/* Returns whether all tasks are of the service's version, and have run for long
 * enough that it certainly counts as working. */
static bool
is_steady(struct host *h, const struct service *s)
{
	struct task_span all =
		state_tasks_of_service(node_state(h->node), s->head.id);
	size_t count = 0;

	for (size_t i = 0; i < all.count; i++) {
		const struct task *t = all.v[i];

		if (!task_is_wanted(t))
			continue;
		if (!is_up(t) || !task_is_current(s, t) ||
		    host_now(h).wall_ns - t->status.applied_at < STEADY_NS)
			return false;
		count++;
	}
	return count > 0;
}

static void
check_rollback(struct host *h, const struct record *r,
	       const struct service *from, const struct service *to)
{
	const struct task_spec *t = &to->spec.task;

	if (r->worked == 0 || !is_unfinished(from) ||
	    version_of(&from->spec.task) == r->worked)
		return;
	if (version_of(t) != r->worked || !str_eq(content_of(t), r->content))
		world_fail(h->w, "rollback: %s goes to version %d, not %d",
			   to->spec.name, (int)version_of(t), (int)r->worked);
	else if (r->content[0] != '\0' &&
		 state_get(node_state(h->node), OBJECT_CONTENT, r->content) ==
			 NULL)
		world_fail(h->w, "rollback: the config of %s is gone",
			   to->spec.name);
}

static void
service_changed(struct host *h, const struct service *from,
		const struct service *to)
{
	struct record *r = record_of(h->w, to->spec.name);
	bool back = state_of(to) == UPDATE_ROLLBACK_STARTED;

	world_trace(h->w,
		    "service %s of %d (V=%d): update %d, %d at a time, "
		    "fallback %d",
		    to->spec.name, (int)to->spec_version,
		    (int)version_of(&to->spec.task), state_of(to),
		    (int)update_config_of(to)->parallelism,
		    to->fallback != NULL ? (int)to->fallback->spec_version
					 : -1);
	if (r != NULL && from == NULL)
		*r = (struct record){ 0 };
	/* A version may prove itself while a paused node keeps the old one. */
	if (r != NULL && from != NULL && from->fallback != NULL &&
	    to->fallback == NULL && r->last_run >= version_of(&to->spec.task))
		r->worked = 0;
	if (from == NULL || from->spec_version == to->spec_version)
		return;
	if (back)
		clients_rolled_back(h->w, from, to);
	if (r == NULL)
		return;
	if (back)
		check_rollback(h, r, from, to);
	r->spec_version = to->spec_version;
	if (update_is_active(from) || update_is_paused(from))
		return;
	r->worked = is_steady(h, from) ? version_of(&from->spec.task) : 0;
	snprintf(r->content, sizeof(r->content), "%s",
		 content_of(&from->spec.task));
}

void
deploy_check_entry(struct host *h, uint64_t index, const struct changes *all)
{
	if (index <= h->w->seen_entry || check_is_obsolete(h))
		return;
	h->w->seen_entry = index;
	for (size_t i = 0; i < all->count; i++) {
		const struct change *c = &all->v[i];
		const struct task *t = c->after;
		struct record *r;

		schedule_check_change(h, c);
		if (c->type == OBJECT_SERVICE && c->after != NULL)
			service_changed(h, c->before, c->after);
		if (c->type != OBJECT_TASK || t == NULL || t->running_at == 0)
			continue;
		r = record_of(h->w, t->service_name);
		if (r != NULL)
			r->last_run =
				max_u64(r->last_run, version_of(&t->spec));
	}
}

/* ---- the controllers' decisions ------------------------------------------ */

/* A task that a step writes. */
struct decision {
	struct world *w;
	const struct state *st; /* before the step */
	const struct service *s;
	struct task_span tasks;	    /* of s, before the step */
	const struct task *was, *t; /* was: NULL if it is new */
};

/* Returns whether the task is stopped for an update and for nothing else. */
static bool
is_given_up(const struct decision *d)
{
	const struct task *t = d->was;
	const struct node_object *n =
		t != NULL
			? state_get(d->st, OBJECT_NODE, str_or(t->node_id, ""))
			: NULL;

	return n != NULL && is_up(t) && d->t->desired_state == TASK_SHUTDOWN &&
	       n->status.state != NODE_DOWN &&
	       n->spec.availability != NODE_DRAIN && !d->t->follows_data &&
	       d->t->relieved == 0 && !enforcer_refuses(d->t) &&
	       (t->slot != 0 || stay_suits(&d->s->spec.task, n)) &&
	       d->s->job == NULL && d->s->stopped_at == 0;
}

/* The new container takes over the files of the old one, so it cannot be
 * prepared while that runs. Its image is on the node already. */
static bool
is_restarted(const struct decision *d)
{
	return d->s->moving_restarts &&
	       strings_has(&d->s->moving, d->was->head.id);
}

/* A task that has no address in a full network cannot be prepared first. */
static void
check_image_first(const struct decision *d)
{
	for (size_t i = 0; i < d->tasks.count; i++) {
		const struct task *o = d->tasks.v[i];

		if (o != d->was && task_cmp_place(o, d->was) == 0 &&
		    task_is_wanted(o) &&
		    ((o->status.state >= TASK_READY &&
		      o->status.state <= TASK_RUNNING) ||
		     (o->status.state == TASK_NEW &&
		      str_starts(str_or(o->status.err, ""),
				 "could not find an available IP"))))
			return;
	}
	world_fail(d->w, "image first: %s is given up, and no task is prepared",
		   d->t->head.id);
}

/* Returns whether the slot's last task of that version found no node. */
static bool
had_no_node(const struct decision *d, uint64_t slot, uint64_t version)
{
	const struct task *last = NULL;

	for (size_t i = 0; i < d->tasks.count; i++) {
		const struct task *o = d->tasks.v[i];

		if (o->slot == slot && version_of(&o->spec) == version &&
		    (last == NULL || o->head.made > last->head.made))
			last = o;
	}
	return last != NULL && str_empty(last->node_id);
}

/* Returns whether the slot has only tasks of a version that cannot work. */
static bool
is_lost(const struct decision *d, uint64_t slot)
{
	bool any = false;

	for (size_t i = 0; i < d->tasks.count; i++) {
		const struct task *o = d->tasks.v[i];

		if (o->slot != slot || !task_is_wanted(o))
			continue;
		if (deploy_variable(&o->spec, 'C') < CONDUCT_SICK)
			return false;
		any = true;
	}
	return any;
}

static void
check_cost(const struct decision *d, const struct record *r)
{
	int lost = 0;

	if (d->t->slot == 0 || version_of(&d->t->spec) != r->worked ||
	    d->w->deploys->starts_first)
		return;
	for (uint64_t slot = 1; slot <= service_replicas(&d->s->spec); slot++)
		lost += is_lost(d, slot) && !had_no_node(d, slot, r->worked);
	if (lost >= d->w->deploys->parallelism)
		world_fail(d->w, "cost: %s is given up, and %d slots are lost",
			   d->t->head.id, lost);
}

static void
check_healing(const struct decision *d, const struct record *r)
{
	bool reached = false; /* the update has a task in the slot */
	bool had = false;

	if (r->worked == 0 || !is_unfinished(d->s) || d->t->took_turn ||
	    version_of(&d->t->spec) == r->worked)
		return;
	for (size_t i = 0; i < d->tasks.count; i++) {
		const struct task *o = d->tasks.v[i];

		if (task_cmp_place(o, d->t) != 0 || !task_is_wanted(o))
			continue;
		had = true;
		reached |= version_of(&o->spec) != r->worked ||
			   o->status.state < TASK_ASSIGNED;
	}
	if (update_is_paused(d->s) || (had && !reached))
		world_fail(d->w, "healing: %s gets version %d, not %d",
			   d->t->head.id, (int)version_of(&d->t->spec),
			   (int)r->worked);
}

static void
check_has_networks(const struct decision *d)
{
	for (uint32_t i = 0; i < d->t->spec.networks.count; i++)
		if (state_get(d->st, OBJECT_NETWORK,
			      d->t->spec.networks.v[i].target) == NULL)
			world_fail(d->w, "networks: one of %s is gone",
				   d->t->head.id);
}

static bool
has_task(const struct decision *d, enum member m, char letter, int state)
{
	const struct service *s =
		state_named(d->st, OBJECT_SERVICE, member_names[m]);
	struct task_span all = state_tasks_of_service(d->st, s->head.id);

	for (size_t i = 0; i < all.count; i++)
		if (all.v[i]->status.state == state &&
		    version_of(&all.v[i]->spec) ==
			    deploy_variable(&d->t->spec, letter))
			return true;
	return false;
}

static void
check_depends(const struct decision *d, const struct record *r)
{
	uint64_t version = version_of(&d->t->spec);

	if (r != &d->w->deploys->records[WEB] || version <= r->last_run ||
	    version != d->w->deploys->sent[WEB].number ||
	    state_of(d->s) >= UPDATE_ROLLBACK_STARTED)
		return;
	if (!has_task(d, DB, 'D', TASK_RUNNING) ||
	    !has_task(d, MIGRATE, 'M', TASK_COMPLETE))
		world_fail(d->w,
			   "depends_on: %s of version %d starts too early",
			   d->t->head.id, (int)version);
}

/* A leader that was replaced may still decide on old tables. */
static void
check_decision(const struct decision *d)
{
	const struct record *r = record_of(d->w, d->s->spec.name);

	if (is_given_up(d) && !is_restarted(d))
		check_image_first(d);
	if (r == NULL || r->spec_version != d->s->spec_version)
		return;
	if (is_given_up(d))
		check_cost(d, r);
	if (d->was == NULL) {
		check_healing(d, r);
		check_has_networks(d);
	}
	if (d->t->status.state == TASK_ASSIGNED &&
	    (d->was == NULL || d->was->status.state < TASK_ASSIGNED))
		check_depends(d, r);
}

void
deploy_check_step(struct host *h, const struct state *st, const struct tx *tx)
{
	for (size_t i = 0; i < tx->count; i++) {
		struct decision d = { h->w, st, .t = tx->ops[i].object };

		if (tx->ops[i].type != OBJECT_TASK || d.t == NULL)
			continue;
		d.s = state_get(st, OBJECT_SERVICE,
				str_or(d.t->service_id, ""));
		if (d.s == NULL)
			continue;
		d.was = state_get(st, OBJECT_TASK, d.t->head.id);
		d.tasks = state_tasks_of_service(st, d.s->head.id);
		check_decision(&d);
	}
}

/* ---- containers ---------------------------------------------------------- */

void
deploy_note_task(struct host *h, struct container *c, const struct task *t)
{
	char want[100];

	if (h->w->deploys == NULL || c->is_system)
		return;
	c->conduct = (enum conduct)deploy_variable(&t->spec, 'C');
	snprintf(want, sizeof(want), "@sha256:%064d",
		 (int)t->spec.force_update);
	if (str_eq(t->service_name, PLAIN) &&
	    !str_ends(t->spec.container->image, want))
		world_fail(h->w, "same image: %s of update %d runs %s",
			   t->head.id, (int)t->spec.force_update,
			   t->spec.container->image);
}
