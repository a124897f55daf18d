/*
 * reaper_secret_data.c - deletes contents of secrets and configs that are out
 * of use. An update leaves the old content behind, for rollbacks and for the
 * tasks that have it. It goes when no secret, no service, no task that may
 * still start, and no stack's notes for a rollback name it.
 */
#include "core/base/rand.h"
#include "core/base/str.h"
#include "core/manager/controllers_impl.h"
#include "core/model/secret_data.h"
#include "core/model/naming.h"
#include "core/model/stack/undo.h"
#include "core/protocol/stack.h"

/* A sweep reads all tasks, so changes that come together share one. */
#define SWEEP_MS 10000

/* The contents that nothing has been found to use so far, by ID. */
struct sweep {
	const struct state *s;
	struct map unused;
};

/* Returns whether there are more contents than secrets and configs, of which
 * each has one. */
static bool
has_old(const struct state *s)
{
	return state_count(s, OBJECT_CONTENT) >
	       state_count(s, OBJECT_SECRET) + state_count(s, OBJECT_CONFIG);
}

void
content_changed(struct controllers *m, const struct change *c)
{
	const struct task *t = c->after;

	if (c->type == OBJECT_TASK && t != NULL &&
	    !task_state_ended(t->status.state))
		return;
	if (c->type == OBJECT_NODE || !has_old(m->state))
		return;
	m->contents_ms = min_u64(m->contents_ms, m->now_ms + SWEEP_MS);
}

static void
keep(struct sweep *w, const char *id)
{
	if (!str_empty(id))
		map_del(&w->unused, id);
}

static void
keep_of(struct sweep *w, const struct container_spec *c)
{
	const struct content_ref *r;
	bool secret;

	for (uint32_t i = 0; (r = secret_data_at(c, i, &secret)) != NULL; i++)
		keep(w, r->content);
}

static void
keep_owned(struct sweep *w, enum object_type type)
{
	for (size_t i = 0; i < state_count(w->s, type); i++) {
		const struct content_owner *o = state_at(w->s, type, i);

		keep(w, o->content);
	}
}

static void
keep_used(struct sweep *w)
{
	for (size_t i = 0; i < state_count(w->s, OBJECT_SERVICE); i++) {
		const struct service *s = state_at(w->s, OBJECT_SERVICE, i);

		keep_of(w, s->spec.task.container);
		if (s->fallback != NULL)
			keep_of(w, s->fallback->spec.task.container);
		if (s->previous_spec != NULL)
			keep_of(w, s->previous_spec->task.container);
	}
	for (size_t i = 0; i < state_count(w->s, OBJECT_TASK); i++) {
		const struct task *t = state_at(w->s, OBJECT_TASK, i);

		if (!task_state_ended(t->status.state))
			keep_of(w, t->spec.container);
	}
}

bool
controllers_has_stack(const struct state *s, const char *name)
{
	for (size_t i = 0; i < state_count(s, OBJECT_SERVICE); i++) {
		const struct service *o = state_at(s, OBJECT_SERVICE, i);

		if (str_eq(kvs_get(&o->spec.labels, STACK_LABEL), name))
			return true;
	}
	return false;
}

/* Docker's client removes a stack piece by piece, and leaves its notes. */
static void
keep_for_rollback(struct sweep *w, const struct stack_undo *u, struct tx *tx)
{
	if (!controllers_has_stack(w->s, u->name)) {
		tx_delete(tx, OBJECT_STACK, u->head.id, u->head.version.index);
		return;
	}
	for (uint32_t i = 0; i < u->services.count; i++)
		keep_of(w, u->services.v[i].spec.task.container);
	for (uint32_t i = 0; i < u->secrets.count; i++)
		keep(w, u->secrets.v[i].content);
	for (uint32_t i = 0; i < u->configs.count; i++)
		keep(w, u->configs.v[i].content);
}

void
content_sweep(struct controllers *m, struct tx *tx)
{
	struct sweep w = { .s = m->state };

	if (m->now_ms < m->contents_ms)
		return;
	m->contents_ms = MONO_NEVER;
	if (!has_old(m->state))
		return;
	map_init(&w.unused, rand_next(m->rand_state));
	for (size_t i = 0; i < state_count(w.s, OBJECT_CONTENT); i++) {
		const struct content *c = state_at(w.s, OBJECT_CONTENT, i);

		map_put(&w.unused, c->head.id, (void *)c);
	}
	keep_owned(&w, OBJECT_SECRET);
	keep_owned(&w, OBJECT_CONFIG);
	keep_used(&w);
	for (size_t i = 0; i < state_count(w.s, OBJECT_STACK); i++)
		keep_for_rollback(&w, state_at(w.s, OBJECT_STACK, i), tx);
	for (size_t i = 0; i < state_count(w.s, OBJECT_CONTENT); i++) {
		const struct content *c = state_at(w.s, OBJECT_CONTENT, i);

		if (map_get(&w.unused, c->head.id) == NULL)
			continue;
		tx_delete(tx, OBJECT_CONTENT, c->head.id,
			  c->head.version.index);
		/* Look again: the transaction may be refused. */
		m->contents_ms = m->now_ms + SWEEP_MS;
	}
	map_fini(&w.unused);
}
