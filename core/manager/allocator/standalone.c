/*
 * standalone.c - a container without a service can be connected to
 * networks and disconnected while it exists. The request changes the spec of
 * its task; here the task gets the addresses that it is missing and loses the
 * others.
 *
 * The interface of attachment N is ethN. So an attachment that ends leaves an
 * empty one in its place, and a container that was created without networks,
 * whose eth0 leads out of the cluster, gets one before all others.
 */
#include "core/base/str.h"
#include "core/manager/allocator/allocator.h"
#include "core/manager/controllers_impl.h"
#include "core/model/naming.h"

#define RETRY_MS 1000 /* until an address may be free */

static bool
has_spec_of(const struct task *t, const char *network_id)
{
	for (uint32_t i = 0; i < t->spec.networks.count; i++)
		if (str_eq(t->spec.networks.v[i].target, network_id))
			return true;
	return false;
}

static bool
is_on(const struct task *t, const char *network_id)
{
	for (uint32_t i = 0; i < t->networks.count; i++)
		if (str_eq(t->networks.v[i].network_id, network_id))
			return true;
	return false;
}

/* Returns whether network i of the spec needs an address. */
static bool
is_new(const struct controllers *m, const struct task *t, uint32_t i)
{
	const char *id = t->spec.networks.v[i].target;
	const struct network *n = state_get(m->state, OBJECT_NETWORK, id);

	return n != NULL && network_is_overlay(n) && !is_on(t, id);
}

/* No spec names the ingress network. */
static bool
is_obsolete(const struct controllers *m, const struct task *t, uint32_t i)
{
	const char *id = t->networks.v[i].network_id;
	const struct pool *ingress = m->ledger.ingress;

	return !str_eq(id, NETWORK_NONE) && !has_spec_of(t, id) &&
	       (ingress == NULL || !str_eq(ingress->network_id, id));
}

/* Returns whether something can be done for t now. */
static bool
is_due(struct work *k, const struct task *t)
{
	bool due = false;

	for (uint32_t i = 0; i < t->networks.count; i++)
		due |= is_obsolete(k->m, t, i);
	for (uint32_t i = 0; i < t->spec.networks.count; i++) {
		if (!is_new(k->m, t, i))
			continue;
		if (allocator_can_connect(k->m, &t->spec.networks.v[i]))
			due = true;
		else
			watched_wake_at(k->w, k->p->now.mono_ms + RETRY_MS);
	}
	return due;
}

static void
disconnect(const struct controllers *m, struct task *t)
{
	for (uint32_t i = 0; i < t->networks.count; i++)
		if (is_obsolete(m, t, i))
			t->networks.v[i] = (struct network_attachment){
				.network_id = NETWORK_NONE
			};
}

/* Returns the place of a new attachment, which t has room for. */
static struct network_attachment *
free_place(struct task *t)
{
	if (t->networks.count == 0)
		t->networks.v[t->networks.count++].network_id = NETWORK_NONE;
	for (uint32_t i = 1; i < t->networks.count; i++)
		if (str_eq(t->networks.v[i].network_id, NETWORK_NONE))
			return &t->networks.v[i];
	return &t->networks.v[t->networks.count++];
}

/* t already has its new spec. */
static void
connect(struct work *k, struct task *t)
{
	struct arena *a = object_arena(t);
	struct network_attachment *v = arena_array(
		a, (size_t)t->networks.count + t->spec.networks.count + 1,
		sizeof(*v));
	struct network_attachment got;

	for (uint32_t i = 0; i < t->networks.count; i++)
		v[i] = t->networks.v[i];
	t->networks.v = v;
	for (uint32_t i = 0; i < t->spec.networks.count; i++) {
		const struct network_attachment_config *c =
			&t->spec.networks.v[i];

		if (!is_new(k->m, t, i) || !allocator_can_connect(k->m, c))
			continue;
		allocator_connect(k->m, c, a, &got);
		*free_place(t) = got;
	}
}

void
allocator_standalones(struct work *k, struct task_span tasks)
{
	for (size_t i = 0; i < tasks.count && !plan_is_full(k->p); i++) {
		const struct task *t = tasks.v[i];
		struct task *to;

		if (t->standalone == NULL || t->status.state < TASK_ASSIGNED ||
		    !task_is_wanted(t) || !is_due(k, t))
			continue;
		to = plan_edit(k->p, plan_track(k->p, t));
		disconnect(k->m, to);
		connect(k, to);
		to->spec_version++; /* resends the task to its node */
	}
}
