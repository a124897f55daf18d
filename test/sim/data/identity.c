/*
 * identity.c - in Compose mode and in a protected stack, each replica keeps its
 * host name and its anonymous volumes. Every task is checked when its node
 * prepares it. A broker with such a volume is updated and drained in a cluster
 * at rest, so that the rules for data apply to that volume, too.
 */
#include "core/base/str.h"
#include "core/manager/hostnames.h"
#include "core/model/compose_names.h"
#include "core/model/stack/protect.h"
#include "core/protocol/volume/unnamed.h"
#include "test/sim/data/data.h"
#include "test/sim/models.h"

#define STEP_S 30

static const struct data_service broker = { "mq_broker", HABIT_SINGLE, 29,
					    { NULL },	 NULL,	       NULL };

const struct data_service *
identity_find(const char *name)
{
	return str_eq(name, broker.name) ? &broker : NULL;
}

/* ---- the rules ----------------------------------------------------------- */

/* This does not ask the product's table. The levels of some seeds change. */
static bool
has_identity(const struct world *w, const struct task *t)
{
	return t->job_iteration == NULL &&
	       (kvs_get(&t->service_labels, STACK_MEANING_LABEL) != NULL ||
		(protect_is_on(&t->service_labels) &&
		 !sim_has(w, WITH_LEVELS)));
}

static void
check_same(struct world *w, const struct task *t, const char *what,
	   const char *value)
{
	const char *key = FORMAT(w, "%s %s %d %s", what, t->service_id,
				 (int)t->slot, t->slot == 0 ? t->node_id : "");
	const char *was = kvs_get(&w->identities, key);

	if (str_empty(value) || (was != NULL && !str_eq(was, value)))
		world_fail(
			w,
			"identity: the %s of %s.%d is \"%s\" instead of \"%s\"",
			what, t->service_name, (int)t->slot, str_or(value, ""),
			str_or(was, "a lasting one"));
	else if (was == NULL)
		w->identities = kvs_with(&w->identities, &w->arena, key,
					 arena_strdup(&w->arena, value));
}

void
identity_check_order(struct host *h, const struct runner_order *o)
{
	const struct task *t = o->task;

	if (o->verb != RUNNER_PREPARE || !has_identity(h->w, t))
		return;
	check_same(h->w, t, "host name", o->hostname);
	if (identity_find(t->service_name) != NULL)
		check_same(h->w, t, "anonymous volume",
			   t->spec.container->mounts.v[0].source);
}

/* ---- the broker ---------------------------------------------------------- */

static bool
deploy(struct world *w, int version)
{
	user_put_service(
		w, broker.name,
		FORMAT(w,
		       "\"Labels\":{\"" STACK_LABEL
		       "\":\"mq\"%s},\"TaskTemplate\":{\"ContainerSpec\":{"
		       "\"Image\":\"img:%d\",\"Mounts\":[{\"Type\":\"volume\","
		       "\"Target\":\"/0\"}]}}",
		       str_or(features_mode_label(w->seed),
			      ",\"" LABEL_PROTECT "\":\"true\""),
		       version));
	return user_wait(w, STEP_S);
}

/* Returns NULL if it does not run. */
static const struct task *
running(struct world *w)
{
	const struct service *s = user_find(w, OBJECT_SERVICE, broker.name);
	struct task_span all = { 0 };

	if (s != NULL)
		all = state_tasks_of_service(user_tables(w), s->head.id);
	for (size_t i = 0; i < all.count; i++)
		if (all.v[i]->status.state == TASK_RUNNING &&
		    all.v[i]->spec_version == s->spec_version)
			return all.v[i];
	return NULL;
}

bool
data_try_identity(struct world *w)
{
	const char *node_id;

	if (admin_leader(w) == NULL || !deploy(w, 0) || running(w) == NULL ||
	    !deploy(w, 1))
		return !w->failed;
	if (running(w) == NULL) {
		world_fail(
			w,
			"identity: the broker does not run after its update");
		return false;
	}
	node_id = data_keep(w, running(w)->node_id);
	if (shop_set_availability(w, node_id, "drain") &&
	    shop_set_availability(w, node_id, "active") && running(w) == NULL)
		world_fail(w,
			   "identity: the broker does not run after a drain");
	return !w->failed;
}

/* ---- deliberate bugs ----------------------------------------------------- */

WRAP(const char *, hostnames_for_task, struct work *k, const struct slot *slot)
{
	return planted_bug == BUG_NEW_HOSTNAME
		       ? NULL
		       : __real_hostnames_for_task(k, slot);
}

WRAP(bool, unnamed_may_last, const struct task *t)
{
	return planted_bug != BUG_NEW_VOLUME && __real_unnamed_may_last(t);
}
