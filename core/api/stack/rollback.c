/*
 * rollback.c - takes changes of a stack back, in one transaction. Volumes stay,
 * and so do the secrets and configs that were added: their data may exist
 * nowhere else.
 */
#include "core/api/stack/stack.h"
#include "core/base/str.h"
#include "core/api/secret.h"
#include "core/codec/strings.h"
#include "core/manager/controllers.h"
#include "core/manager/homes/heritage.h"
#include "core/manager/job.h"
#include "core/manager/rotation.h"
#include "core/manager/scheduler/image_gc.h"
#include "core/manager/spec_change.h"
#include "core/manager/update/revision.h"
#include "core/manager/validate/validate.h"
#include "core/model/image/pin.h"
#include "core/model/naming.h"
#include "core/model/schedule.h"
#include "core/model/stack/stack_undo.h"

/* ---- networks, secrets and configs --------------------------------------- */

static void
remove_new(struct stack_work *w, enum object_type type,
	   const struct strings *names)
{
	for (uint32_t i = 0; i < names->count; i++) {
		const void *o;

		if (stack_find(w, type, names->v[i], &o) && o != NULL)
			stack_remove(w, o);
	}
}

static void
restore_networks(struct stack_work *w, const struct stack_undo *u)
{
	for (uint32_t i = 0; i < u->was.networks.count; i++) {
		const struct network *n = &u->was.networks.v[i];
		struct network_body *b =
			array_push(&w->want->networks, w->c->a);

		*b = (struct network_body){ .name = n->name,
					    .driver = n->driver,
					    .internal = n->internal,
					    .attachable = n->attachable,
					    .ingress = n->ingress,
					    .options = n->options,
					    .labels = n->labels };
		if (!str_empty(n->ipam.subnet))
			*array_push(&b->ipam.configs, w->c->a) = n->ipam;
	}
	stack_networks(w);
}

/* The object gets its previous ID back, which the restored services refer
 * to. */
static void
restore_owner(struct stack_work *w, enum object_type type,
	      const struct content_owner *was)
{
	const struct content_owner *is =
		state_named(w->branch, type, was->spec.name);
	struct content_owner *to;

	if (state_get(w->branch, OBJECT_CONTENT, was->content) == NULL) {
		stack_problem(w, type, was->spec.name, 409,
			      "its previous data no longer exists: deploy the "
			      "earlier compose files instead");
		return;
	}
	if (is != NULL && !str_eq(is->head.id, was->head.id))
		return; /* a user has created another one since */
	to = object_new(type);
	model_copy(object_table(type), was, object_arena(to), to);
	tx_put(&w->c->ret->tx, to,
	       is != NULL ? is->head.version.index : TX_ABSENT);
	stack_note(w, is != NULL ? STACK_UPDATE : STACK_CREATE, &to->head,
		   NULL);
	stack_foresee(w, object_clone(to));
}

static void
restore_owners(struct stack_work *w, enum object_type type,
	       const struct content_owners *all)
{
	for (uint32_t i = 0; i < all->count; i++)
		restore_owner(w, type, &all->v[i]);
}

/* ---- services ------------------------------------------------------------ */

/* Returns the ID of the network that has replaced an earlier one. */
static const char *
network_now(struct stack_work *w, const struct stack_undo *u, const char *id)
{
	struct object_span all = state_all(w->branch, OBJECT_NETWORK);
	const struct network *n = state_get(w->branch, OBJECT_NETWORK, id);
	const char *name = NULL;

	if (n != NULL && !n->leaving)
		return id;
	for (uint32_t i = 0; i < u->was.networks.count; i++)
		if (str_eq(u->was.networks.v[i].head.id, id))
			name = u->was.networks.v[i].name;
	for (size_t i = 0; i < all.count; i++) {
		n = all.v[i];
		if (!n->leaving &&
		    (str_eq(n->name, name) || strings_has(&n->replaces, id)))
			return n->head.id;
	}
	return id;
}

struct way_back {
	const struct service *from; /* NULL: it is created again */
	struct revision *to;
};

static bool
was_member(const struct stack_work *w, const struct revision *r)
{
	return str_eq(kvs_get(&r->spec.labels, STACK_LABEL), w->name);
}

static void
keep_secrets(struct stack_work *w, struct service_spec *spec)
{
	const struct strings kept = rotation_keep(
		w->branch, spec, &w->c->r->params.accept, w->c->a);

	for (uint32_t i = 0; i < kept.count; i++)
		strings_add(&w->warnings, w->c->a,
			    arena_printf(w->c->a, "The %s.",
					 rotation_advice(kept.v[i], w->c->a)));
}

static struct way_back
prepare(struct stack_work *w, const struct stack_undo *u,
	const struct revision *was)
{
	struct way_back b = { state_named(w->c->env->state, OBJECT_SERVICE,
					  was->spec.name),
			      revision_copy(was, w->c->a) };
	struct task_spec *t = &b.to->spec.task;
	const void *other;

	/* A service that has taken its name since is noted as a problem. */
	if (was_member(w, was)) {
		(void)stack_find(w, OBJECT_SERVICE, was->spec.name, &other);
		keep_secrets(w, &b.to->spec);
	}
	for (uint32_t i = 0; i < t->networks.count; i++)
		t->networks.v[i].target =
			network_now(w, u, t->networks.v[i].target);
	if (b.from != NULL && mode_of(&b.from->spec) != mode_of(&b.to->spec)) {
		stack_remove(w, &b.from->head);
		b.from = NULL;
	}
	if (b.from != NULL)
		stack_service_foresee(w, b.from, &b.to->spec);
	return b;
}

/* No registry can give an image that was loaded. The plan of a restore from a
 * backup sets the parameter "restored", since it brings its images back. */
static bool
has_image(struct stack_work *w, const struct revision *r)
{
	const struct controllers *m = w->env.controllers;
	const char *image = str_or(r->spec.task.container->image, "");
	const bool is_loaded =
		r->pin != NULL && !str_empty(r->pin->architecture);

	if (m == NULL || w->c->r->params.restored ||
	    (!is_loaded && !str_starts(image, "sha256:")) ||
	    !image_gc_is_nowhere(m, is_loaded ? r->pin->digest : image))
		return true;
	stack_problem(
		w, OBJECT_SERVICE, r->spec.name, 409,
		"its previous image %.200s (%.19s) is no longer on any node: "
		"load it again, or deploy the earlier compose files",
		image, is_loaded ? r->pin->digest : image);
	return false;
}

static void
create_again(struct stack_work *w, struct revision *r)
{
	const struct heritage h = heritage_find(w->branch, &r->spec,
						CREATED_BY_ROLLBACK, w->c->a);
	struct service *made = NULL;
	struct stack_part p;

	if (!has_image(w, r))
		return;
	stack_part_begin(w, &p);
	p.r.registry_auth = r->registry_auth;
	control_service_add(&p.c, &r->spec);
	if (p.reply.propose)
		made = p.reply.tx.ops[0].object;
	if (!stack_part_end(w, &p, OBJECT_SERVICE, r->spec.name) ||
	    made == NULL)
		return;
	heritage_apply(w->branch, &h, made);
	made->pin = image_pin_copy(r->pin, object_arena(made));
	stack_note(w, STACK_CREATE, &made->head, NULL)->runs =
		made->job != NULL && !schedule_of(&made->spec, NULL);
	stack_foresee(w, object_ref(made));
}

/* An unchanged service may have failed because of the version that is being
 * rolled back. */
static void
keep(struct stack_work *w, const struct service *s)
{
	const uint64_t failing = control_count_failing(w->c->env->state, s);
	struct stack_field retry = { FIELD_TASKS, "failed", "started again" };
	struct service *next;

	if (failing == 0 || s->stopped_at != 0 ||
	    w->c->r->op == OP_STACK_RESTORE) {
		stack_note(w, STACK_UNCHANGED, &s->head, NULL);
		return;
	}
	next = object_clone(s);
	next->spec_version = s->head.version.index;
	next->retry_at = w->env.now.wall_ns;
	next->update_status = NULL;
	tx_put(&w->c->ret->tx, next, s->head.version.index);
	stack_note(
		w, STACK_UPDATE, &s->head,
		&(struct diff){ .v = arena_dup(w->c->a, &retry, sizeof(retry)),
				.count = 1 })
		->tasks = failing;
}

/* An older migration may not understand the data of the newer one, so a
 * completed job does not run again. Any other job must run, because other
 * services may wait for it. */
static void
return_to(struct stack_work *w, const struct service *from,
	  const struct revision *to)
{
	const struct state *state = w->c->env->state;
	bool runs = from->job != NULL && !job_is_complete(state, from) &&
		    !schedule_of(&to->spec, NULL);
	struct stack_change *noted;
	struct service *next;
	struct err e;

	if (model_equal(&service_spec_type, &from->spec, &to->spec) &&
	    image_pin_agrees(from->pin, to->pin)) {
		keep(w, from);
		return;
	}
	if (!has_image(w, to))
		return;
	if (validate_service_spec(w->branch, &to->spec, &e) < 0) {
		stack_problem(w, OBJECT_SERVICE, from->spec.name, 400, "%s",
			      e.msg);
		return;
	}
	next = spec_change_back(state, from, to, w->env.now.wall_ns);
	if (!runs)
		spec_change_keep_run(next, from);
	tx_put(&w->c->ret->tx, next, from->head.version.index);
	noted = stack_note_service(w, from, &to->spec);
	noted->runs = runs;
	stack_note_tasks(w, noted, next);
}

/* All are changed in the branch first, so that they can exchange ports. A
 * service outside of the stack may have got new data from it; if that service
 * was removed, it is not recreated. */
static void
restore_services(struct stack_work *w, const struct stack_undo *u)
{
	struct way_back *v =
		arena_array(w->c->a, u->was.services.count, sizeof(*v));

	for (uint32_t i = 0; i < u->was.services.count; i++)
		v[i] = prepare(w, u, &u->was.services.v[i]);
	for (uint32_t i = 0; i < u->was.services.count; i++)
		if (v[i].from != NULL)
			return_to(w, v[i].from, v[i].to);
		else if (was_member(w, v[i].to))
			create_again(w, v[i].to);
}

void
stack_return(struct control *c, const struct stack_undo *u,
	     struct strings warnings)
{
	const char *plan = stack_plan(c, u);
	struct stack want = { 0 };
	struct stack_work w;

	if (plan == NULL)
		return;
	stack_begin(&w, c, &want);
	w.plan = plan;
	w.warnings = warnings;
	for (size_t i = 0; i < c->ret->tx.count; i++)
		if (c->ret->tx.ops[i].type == OBJECT_CONTENT &&
		    c->ret->tx.ops[i].object != NULL)
			stack_foresee(&w,
				      object_clone(c->ret->tx.ops[i].object));
	remove_new(&w, OBJECT_SERVICE, &u->new_services);
	remove_new(&w, OBJECT_NETWORK, &u->new_networks);
	restore_networks(&w, u);
	restore_owners(&w, OBJECT_SECRET, &u->was.secrets);
	restore_owners(&w, OBJECT_CONFIG, &u->was.configs);
	restore_services(&w, u);
	stack_check_removed(&w);
	stack_end(&w, c->r->params.dry_run);
}
