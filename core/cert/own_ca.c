/* own_ca.c - the stages that get certificates from the cluster's own CA. One
 * attempt serves many names. */
#include "core/base/str.h"
#include "core/cert/attempt.h"

#define BATCH_MAX 200

static const struct issuer *
own_ca(const struct turn *t)
{
	return state_named(t->m->state, OBJECT_ISSUER, ISSUER_INTERNAL);
}

bool
own_ca_serves(const struct turn *t, const struct site_cert *c)
{
	if (c->source != CERT_ACME)
		return c->source == CERT_INTERNAL;
	return str_empty(c->pair.chain) && c->interim == NULL &&
	       acme_obstacle(&t->settings, c->name) == NULL &&
	       !acme_uses_hook(&t->settings, c->name);
}

/* Browsers confuse roots that have the same name. */
void
ask_root(struct turn *t)
{
	const char *name = arena_printf(t->a, "swarm local CA %.12s",
					state_cluster(t->m->state)->head.id);

	if (own_ca(t) != NULL)
		attempt_move(t, STAGE_ISSUE);
	else
		attempt_send(t, (struct errand){ .verb = ERRAND_ROOT,
						 .name = name });
}

void
take_root(struct turn *t)
{
	if (own_ca(t) != NULL)
		attempt_move(t, STAGE_ISSUE);
	else
		account_add(t, ISSUER_INTERNAL);
}

void
ask_issue(struct turn *t)
{
	struct errand e = { .verb = ERRAND_ISSUE,
			    .key = own_ca(t)->key,
			    .root = own_ca(t)->root,
			    .hosts = t->for_own_ca };

	e.hosts.count = (uint32_t)min_u64(e.hosts.count, BATCH_MAX);
	attempt_send(t, e);
}

static void
install(struct turn *t, const struct site_cert *c, const struct key_pair *pair)
{
	struct site_cert *to;

	if (c->source == CERT_INTERNAL) {
		times_install(t, c, pair);
		return;
	}
	to = edits_change(&t->p->edits, c);
	to->interim = arena_alloc(object_arena(to), sizeof(*pair));
	model_copy(&key_pair_type, pair, object_arena(to), to->interim);
}

void
take_issue(struct turn *t)
{
	const struct errand_result *r = t->at->result;
	bool is_stored = true;

	for (uint32_t i = 0; i < r->pairs.count; i++) {
		const struct key_pair *pair = &r->pairs.v[i];
		const struct site_cert *c =
			state_named(t->m->state, OBJECT_CERT, pair->hosts.v[0]);

		if (c == NULL || !own_ca_serves(t, c) ||
		    str_eq(c->pair.chain, pair->chain))
			continue;
		install(t, c, pair);
		is_stored = false;
	}
	if (is_stored)
		attempt_move(t, STAGE_DONE);
}
