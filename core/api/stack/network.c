/*
 * network.c - the networks of a stack. Labels and attachable
 * change in place. Anything else needs a new network, which takes over the
 * name; the stack's services then move to it.
 */
#include "core/base/check.h"
#include "core/base/str.h"
#include "core/api/network/network.h"
#include "core/api/stack/stack.h"
#include "core/codec/strings.h"

#define REPLACED_MAX 16 /* earlier networks that a network remembers */

/* ---- one network --------------------------------------------------------- */

/* Returns what a user asked for, without what was allocated; borrowed. */
static struct network
asked(const struct network *n)
{
	return (struct network){ .name = n->name,
				 .labels = n->labels,
				 .driver = n->driver,
				 .internal = n->internal,
				 .attachable = n->attachable,
				 .ingress = n->ingress,
				 .options = n->options,
				 .ipam = n->ipam };
}

static void
note_replaced(struct network *n, const struct network *from)
{
	struct arena *a = object_arena(n);

	strings_add(&n->replaces, a, arena_strdup(a, from->head.id));
	for (uint32_t i = 0; i < from->replaces.count && i < REPLACED_MAX; i++)
		strings_add(&n->replaces, a,
			    arena_strdup(a, from->replaces.v[i]));
}

/* from is the network that is replaced, and d has the differences from it; or
 * both are NULL. */
static void
create(struct stack_work *w, const struct network *from,
       const struct network_body *b, const struct diff *d)
{
	struct network *n = NULL;
	struct stack_part p;

	stack_part_begin(w, &p);
	control_network_add(&p.c, b);
	if (p.reply.propose)
		n = object_ref(p.reply.tx.ops[0].object);
	if (!stack_part_end(w, &p, OBJECT_NETWORK, b->name))
		return;
	check(n != NULL);
	if (from != NULL)
		note_replaced(n, from);
	stack_note(w, d != NULL ? STACK_UPDATE : STACK_CREATE, &n->head, d);
	stack_foresee(w, n);
}

static void
replace(struct stack_work *w, const struct network *from,
	const struct network_body *b, const struct diff *d)
{
	stack_drop(w, &from->head);
	create(w, from, b, d);
}

static void
change(struct stack_work *w, const struct network *from,
       const struct network *to, const struct diff *d)
{
	struct network *n = object_new(OBJECT_NETWORK), next = *from;

	next.labels = to->labels;
	next.attachable = to->attachable;
	model_copy(&network_type, &next, object_arena(n), n);
	tx_put(&w->c->ret->tx, n, from->head.version.index);
	stack_note(w, STACK_UPDATE, &n->head, d);
}

static void
deploy(struct stack_work *w, const struct network *from,
       const struct network_body *b)
{
	struct network is = asked(from), to;
	struct stack_part p;
	struct diff d = { 0 };

	stack_part_begin(w, &p);
	/* the error is in the reply */
	(void)control_network_supported(&p.c, b);
	if (!stack_part_end(w, &p, OBJECT_NETWORK, b->name))
		return;
	control_network_asked(b, &to);
	diff_records(&network_type, &is, &to, w->c->a, &d);
	if (d.count == 0) {
		stack_note(w, STACK_UNCHANGED, &from->head, NULL);
		return;
	}
	is.labels = to.labels;
	is.attachable = to.attachable;
	if (model_equal(&network_type, &is, &to))
		change(w, from, &to, &d);
	else
		replace(w, from, b, &d);
}

/* ---- all networks -------------------------------------------------------- */

static void
check_external(struct stack_work *w, const char *name)
{
	if (state_get(w->branch, OBJECT_NETWORK, name) == NULL &&
	    state_named(w->branch, OBJECT_NETWORK, name) == NULL)
		stack_problem(w, OBJECT_NETWORK, name, 404,
			      "it is declared as external, but does not exist: "
			      "create it before the stack");
}

void
stack_detach(struct task_spec *t, const struct strings *networks)
{
	uint32_t kept = 0;

	for (uint32_t i = 0; i < t->networks.count; i++)
		if (!strings_has(networks, str_or(t->networks.v[i].target, "")))
			t->networks.v[kept++] = t->networks.v[i];
	t->networks.count = kept;
}

/* The stack is refused anyway. Its services are checked without the networks
 * that failed, so that the answer has only their own problems. */
static void
detach_refused(struct stack_work *w)
{
	struct strings refused = { 0 };

	for (uint32_t i = 0; i < w->refusal.problems.count; i++)
		strings_add(&refused, w->c->a, w->refusal.problems.v[i].name);
	for (uint32_t i = 0; i < w->want->services.count; i++)
		stack_detach(&w->want->services.v[i].spec.task, &refused);
}

void
stack_networks(struct stack_work *w)
{
	const struct stack *s = w->want;

	for (uint32_t i = 0; i < s->networks.count; i++) {
		const struct network_body *b = &s->networks.v[i];
		const void *from;

		if (!stack_find(w, OBJECT_NETWORK, b->name, &from))
			continue;
		if (from != NULL)
			deploy(w, from, b);
		else
			create(w, NULL, b, NULL);
	}
	for (uint32_t i = 0; i < s->external_networks.count; i++)
		check_external(w, str_or(s->external_networks.v[i], ""));
	detach_refused(w);
}
