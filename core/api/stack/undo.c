/*
 * undo.c - notes how to undo a deployment (core/model/stack/stack_undo.h). It
 * is read from the deployment's transaction, and becomes a part of it. Release
 * 0.3.0 knows these notes, and no history; so they are written only while a
 * manager may have that release.
 */
#include "core/manager/controllers.h"
#include "core/model/stack/stack_undo.h"

#include "core/api/stack/stack.h"
#include "core/base/id.h"
#include "core/codec/strings.h"
#include "core/manager/job.h"
#include "core/manager/update/revision.h"
#include "core/manager/upgrade.h"
#include "core/model/image/pin.h"
#include "core/model/schedule.h"

/* The share of a transaction that the notes may use. The rest is for the
 * response, which is stored with it. */
#define NOTED_BYTES_MAX (TX_BYTES_MAX / 4 * 3)

struct notes {
	const struct state *state; /* before the deployment */
	struct arena *a;
	struct stack_undo undo; /* points into the state, and into a */
	struct map known;	/* "service shop_web": an entry exists */
	bool changed;		/* the deployment changes something */
};

/* Returns false if an earlier deployment has noted the object already. */
static bool
is_first(struct notes *n, enum object_type type, const char *name)
{
	return map_put(&n->known,
		       arena_printf(n->a, "%s %s", object_type_name(type),
				    name),
		       n) == NULL;
}

static void
add_name(struct notes *n, enum object_type type, const char *name)
{
	struct strings *to = type == OBJECT_SERVICE ? &n->undo.new_services
						    : &n->undo.new_networks;

	if (is_first(n, type, name))
		*array_push(to, n->a) = name;
}

static void
add_service(struct notes *n, const struct revision *r)
{
	if (is_first(n, OBJECT_SERVICE, r->spec.name))
		*array_push(&n->undo.was.services, n->a) = *r;
}

static void
add_network(struct notes *n, const struct network *o)
{
	if (is_first(n, OBJECT_NETWORK, o->name))
		*array_push(&n->undo.was.networks, n->a) = *o;
}

static void
add_owner(struct notes *n, enum object_type type, const struct content_owner *o)
{
	struct content_owners *to = type == OBJECT_SECRET
					    ? &n->undo.was.secrets
					    : &n->undo.was.configs;

	if (is_first(n, type, o->spec.name))
		*array_push(to, n->a) = *o;
}

/* ---- deployments that have not succeeded --------------------------------- */

/* Only the rollback of a failed update leaves no previous spec. */
bool
stack_service_is_unsettled(const struct state *state, const char *service)
{
	const struct service *s = state_named(state, OBJECT_SERVICE, service);

	return s != NULL && !schedule_of(&s->spec, NULL) &&
	       (revision_returns_to_fallback(s) ||
		(s->update_status != NULL && s->previous_spec == NULL) ||
		(s->job != NULL ? job_run_of(state, s) != JOB_AT_REST
				: control_count_failing(state, s) > 0));
}

static bool
has_succeeded(const struct state *state, const struct stack_undo *u)
{
	for (uint32_t i = 0; i < u->was.services.count; i++)
		if (stack_service_is_unsettled(state,
					       u->was.services.v[i].spec.name))
			return false;
	for (uint32_t i = 0; i < u->new_services.count; i++)
		if (stack_service_is_unsettled(state, u->new_services.v[i]))
			return false;
	return true;
}

static void
take_over(struct notes *n, const struct stack_undo *u)
{
	for (uint32_t i = 0; i < u->was.services.count; i++)
		add_service(n, &u->was.services.v[i]);
	for (uint32_t i = 0; i < u->was.networks.count; i++)
		add_network(n, &u->was.networks.v[i]);
	for (uint32_t i = 0; i < u->was.secrets.count; i++)
		add_owner(n, OBJECT_SECRET, &u->was.secrets.v[i]);
	for (uint32_t i = 0; i < u->was.configs.count; i++)
		add_owner(n, OBJECT_CONFIG, &u->was.configs.v[i]);
	for (uint32_t i = 0; i < u->new_services.count; i++)
		add_name(n, OBJECT_SERVICE, u->new_services.v[i]);
	for (uint32_t i = 0; i < u->new_networks.count; i++)
		add_name(n, OBJECT_NETWORK, u->new_networks.v[i]);
}

/* ---- this deployment ----------------------------------------------------- */

/* to is NULL if the service is removed. */
static void
note_service(struct notes *n, const struct service *from,
	     const struct service *to)
{
	struct revision was;

	if (to != NULL &&
	    model_equal(&service_spec_type, &from->spec, &to->spec) &&
	    image_pin_agrees(from->pin, to->pin))
		return;
	was = revision_returns_to_fallback(from)
		      ? *from->fallback
		      : revision_pinned(n->state, from);
	add_service(n, &was);
	n->changed = true;
}

static void
note_old(struct notes *n, const struct tx_op *op)
{
	const struct object *to = op->object;
	const void *from =
		state_get(n->state, op->type, to != NULL ? to->id : op->id);

	if (from == NULL)
		return;
	if (op->type == OBJECT_SERVICE)
		note_service(n, from, op->object);
	else if (op->type == OBJECT_NETWORK)
		add_network(n, from);
	else if (op->type == OBJECT_SECRET || op->type == OBJECT_CONFIG)
		add_owner(n, op->type, from);
	n->changed |= op->type != OBJECT_SERVICE;
}

/* An object that replaces one of its name is known by then, and not new. */
static void
note_new(struct notes *n, const struct tx_op *op)
{
	const struct object *o = op->object;

	if (o == NULL || state_get(n->state, op->type, o->id) != NULL ||
	    (op->type != OBJECT_SERVICE && op->type != OBJECT_NETWORK))
		return;
	add_name(n, op->type, object_name(o, n->a));
	n->changed = true;
}

/* Returns false if the transaction has no room for the notes. */
static bool
put_notes(struct stack_work *w, struct notes *n, const struct stack_undo *old)
{
	owned(buf_fini) struct buf packed = { 0 };
	struct tx *tx = &w->c->ret->tx;
	struct stack_undo *to;
	char id[ID_LEN + 1];

	tx_pack(tx, &packed);
	model_pack(&stack_undo_type, &n->undo, &packed);
	if (packed.len > NOTED_BYTES_MAX)
		return false;
	if (old == NULL)
		id_make(w->env.rand_state, id);
	n->undo.head.id = old != NULL ? old->head.id : id;
	to = object_new(OBJECT_STACK);
	model_copy(&stack_undo_type, &n->undo, object_arena(to), to);
	n->undo.head.id = NULL;
	tx_put(tx, to, old != NULL ? old->head.version.index : TX_ABSENT);
	return true;
}

void
stack_undo_drop(struct stack_work *w)
{
	const struct stack_undo *old =
		state_named(w->c->env->state, OBJECT_STACK, w->name);

	if (old != NULL)
		tx_delete(&w->c->ret->tx, OBJECT_STACK, old->head.id,
			  TX_PRESENT);
}

/* After a deployment that has not succeeded, the notes grow instead of being
 * replaced: a rollback goes to the last stack that worked. */
void
stack_undo_note(struct stack_work *w)
{
	const struct state *state = w->c->env->state;
	const struct stack_undo *old =
		state_named(state, OBJECT_STACK, w->name);
	struct notes n = { state, w->c->a, .undo.name = w->name };
	const struct tx *tx = &w->c->ret->tx;
	struct err e;

	/* The first entry of the history takes the notes over. */
	if (upgrade_allows(state, RELEASE_0_4))
		return;
	if (!controllers_has_stack(state, w->name) ||
	    upgrade_check(state, OBJECT_STACK, &e) < 0) {
		stack_undo_drop(w);
		return;
	}
	map_init(&n.known, 0);
	if (old != NULL && !has_succeeded(state, old))
		take_over(&n, old);
	for (size_t i = 0; i < tx->count; i++)
		note_old(&n, &tx->ops[i]);
	for (size_t i = 0; i < tx->count; i++)
		note_new(&n, &tx->ops[i]);
	if (n.changed && !put_notes(w, &n, old)) {
		stack_undo_drop(w);
		strings_add(
			&w->warnings, n.a,
			"this change is too large to be undone with \"swarm "
			"stack rollback\": keep the earlier compose files");
	}
	map_fini(&n.known);
}
