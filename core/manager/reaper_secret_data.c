/*
 * reaper_secret_data.c - deletes contents of secrets and configs that are no
 * longer used. An update leaves the old content behind, for rollbacks and for
 * the tasks that have it. It is deleted when no secret, no service, no task
 * that may still start, and no stack's history refers to it.
 */
#include "core/base/rand.h"
#include "core/base/str.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/references.h"
#include "core/model/naming.h"
#include "core/protocol/stack.h"
#include "core/state/tags.h"

/* A sweep reads all tasks, so changes that arrive together share one sweep. */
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
keep_owned(struct sweep *w, enum object_type type)
{
	state_each (struct content_owner, o, w->s, type)
		keep(w, o->content);
}

static void
keep_used(struct sweep *w)
{
	struct reference_walk all = { w->s, .needs = NEED_ANY };
	const struct reference *r;

	while ((r = references_next(&all)) != NULL)
		keep(w, r->content);
}

bool
controllers_has_stack(const struct state *s, const char *name)
{
	return tags_find(s, SERVICES_OF_STACK, name).count > 0;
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
	state_each (struct content, c, w.s, OBJECT_CONTENT)
		map_put(&w.unused, c->head.id, (void *)c);
	keep_owned(&w, OBJECT_SECRET);
	keep_owned(&w, OBJECT_CONFIG);
	keep_used(&w);
	state_each (struct content, c, w.s, OBJECT_CONTENT) {
		if (map_get(&w.unused, c->head.id) == NULL)
			continue;
		tx_delete(tx, OBJECT_CONTENT, c->head.id,
			  c->head.version.index);
		/* Look again: the transaction may be refused. */
		m->contents_ms = m->now_ms + SWEEP_MS;
	}
	map_fini(&w.unused);
}
