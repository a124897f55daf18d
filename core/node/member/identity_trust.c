/*
 * identity_trust.c - sends orders for keys and certificates, and passes each
 * report to the function that waits for it (identity_trust.h). Orders are
 * copied for the current step; secrets are wiped afterwards.
 */
#include "core/node/member/identity_trust.h"

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/codec/type.h"
#include "core/node/member/member.h"

/* An order without a report so far. */
struct asked {
	struct list link;
	uint64_t id;
	trust_done fn;
	void *ctx;
};

static void
add_external(struct node *n, const struct ca_config *config,
	     struct trust_order *o)
{
	const struct certificate *own = identity_certificate(n);
	struct arena *a = &n->step.arena;
	struct ca_config *copy = arena_alloc(a, sizeof(*copy));

	model_copy(&ca_config_type,
		   &(struct ca_config){ .external = config->external }, a,
		   copy);
	o->external = copy;
	if (own == NULL)
		return;
	o->own_chain = arena_strdup(a, own->chain);
	o->secret = bytes_copy(a, &own->key);
}

static void
order(struct node *n, const struct trust_order *o, uint64_t id)
{
	struct arena *a = &n->step.arena;
	struct trust_order *copy = arena_dup(a, o, sizeof(*o));

	copy->id = id;
	copy->key = bytes_copy(a, &o->key);
	copy->csr = bytes_copy(a, &o->csr);
	copy->data = bytes_copy(a, &o->data);
	copy->secret = bytes_copy(a, &o->secret);
	copy->cert = arena_strdup(a, o->cert);
	copy->chain = arena_strdup(a, o->chain);
	copy->root2 = arena_strdup(a, o->root2);
	copy->node_id = arena_strdup(a, o->node_id);
	copy->cluster_id = arena_strdup(a, o->cluster_id);
	copy->own_chain = arena_strdup(a, o->own_chain);
	copy->roots = arena_strdup(a, o->roots);
	copy->config = NULL;
	if (o->config != NULL && o->key.len == 0)
		add_external(n, o->config, copy);
	n->step.secret |= copy->key.len > 0 || copy->secret.len > 0;
	effect_add(n, EFFECT_TRUST)->trust_order = copy;
}

uint64_t
trust_ask(struct node *n, const struct trust_order *o, trust_done fn, void *ctx)
{
	struct asked *w = mem_new(sizeof(*w));

	check(o->verb != TRUST_USE && o->verb != TRUST_FORGET);
	w->id = ++n->trust.next;
	w->fn = fn;
	w->ctx = ctx;
	list_append(&n->trust.asked, &w->link);
	order(n, o, w->id);
	return w->id;
}

void
trust_announce(struct node *n, const struct trust_order *o)
{
	check(o->verb == TRUST_USE || o->verb == TRUST_FORGET);
	order(n, o, 0);
}

static struct asked *
find(struct node *n, uint64_t id)
{
	list_each_of (struct asked, w, &n->trust.asked)
		if (w->id == id)
			return w;
	return NULL;
}

static void
asked_free(struct asked *w)
{
	list_remove(&w->link);
	mem_free(w);
}

void
trust_forget(struct node *n, uint64_t id)
{
	struct asked *w = find(n, id);

	if (w != NULL)
		asked_free(w);
}

void
trust_take(struct node *n, const struct trust_report *r)
{
	struct asked *w = find(n, r->id);
	struct asked copy;

	if (w == NULL)
		return; /* cancelled by trust_forget() */
	copy = *w;
	asked_free(w);
	copy.fn(n, copy.ctx, r);
}

void
trust_init(struct node *n)
{
	list_init(&n->trust.asked);
}

void
trust_fini(struct node *n)
{
	list_each_safe (it, tmp, &n->trust.asked)
		asked_free(container_of(it, struct asked, link));
}
