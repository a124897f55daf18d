/*
 * stack.c - a user who deploys, changes, rolls back and removes a stack through
 * any manager. At any time, the tables have all objects of one deployment, or
 * none: each object has a label with the number of the deployment and of its
 * objects.
 */
#include <stdio.h>
#include <string.h>

#include "core/base/str.h"
#include "core/protocol/stack.h"
#include "core/node/node_impl.h"
#include "test/sim/models.h"
#include "core/manager/update/revision.h"
#include "core/model/naming.h"

#define STACK "st"
#define LABEL "deployed" /* "REVISION/OBJECTS" */

/* ---- requests ------------------------------------------------------------ */

static void
on_answer(struct world *w, void *ctx, uint64_t arg, const struct answer *a)
{
	(void)ctx, (void)arg;
	/* While managers are upgraded, there are no configs yet. */
	if (a->status >= 400 && a->status < 500 &&
	    memmem(a->body, a->len, "first upgrade", 13) == NULL &&
	    memmem(a->body, a->len, "no earlier version", 18) == NULL &&
	    memmem(a->body, a->len, "was a rollback", 14) == NULL &&
	    memmem(a->body, a->len, "cannot be restarted", 19) == NULL &&
	    memmem(a->body, a->len, "has no service", 14) == NULL &&
	    memmem(a->body, a->len, "nothing found", 13) == NULL)
		world_fail(w, "a stack was refused: %.*s", (int)a->len,
			   a->body);
}

/* The network is sometimes replaced, and the second service comes and goes. */
static void
deploy(struct world *w, struct host *h)
{
	static const char *const modes[] = {
		"\"Mode\":{\"Replicated\":{\"Replicas\":3}},",
		"\"Mode\":{\"Global\":{}},",
	};
	char labels[100], service[2][400], body[1200];
	bool two = dice(w, 2) != 0;
	struct question q = { .op = OP_STACK_DEPLOY,
			      .target = STACK,
			      .query = { { "prune", "true" } },
			      .query_count = 1,
			      .body = body,
			      .fn = on_answer };

	snprintf(labels, sizeof(labels),
		 "\"Labels\":{\"" STACK_LABEL "\":\"" STACK "\",\"" LABEL
		 "\":\"%llu/%d\"",
		 (unsigned long long)++w->next_rev, two ? 4 : 3);
	for (int i = 0; i < 2; i++)
		snprintf(service[i], sizeof(service[i]),
			 "{\"Spec\":{\"Name\":\"" STACK
			 "_%d\",%s%s},%s\"TaskTemplate\":{\"ContainerSpec\":{"
			 "\"Image\":\"img:0\",\"Env\":[\"R=%d\"]},"
			 "\"Networks\":[{\"Target\":\"" STACK "_net\"}]}}}",
			 i, labels, features_mode_label(w->seed),
			 sim_has(w, WITH_STOPS) ? modes[i] : "",
			 (int)dice(w, 2));
	snprintf(body, sizeof(body),
		 "{\"Name\":\"" STACK "\",\"Networks\":[{\"Name\":\"" STACK
		 "_net\",\"Driver\":\"overlay\",\"Internal\":%s,%s}}],"
		 "\"Configs\":[{\"Name\":\"" STACK
		 "_conf\",\"Data\":\"%s\",%s}}],\"Services\":[%s%s%s]}",
		 dice(w, 3) == 0 ? "true" : "false", labels,
		 dice(w, 2) ? "b25l" : "dHdv", labels, service[0],
		 two ? "," : "", two ? service[1] : "");
	(void)ask(h, &q);
}

static void
stop_or_start(struct world *w)
{
	static const enum op ops[] = { OP_STACK_STOP, OP_STACK_STOP,
				       OP_STACK_START, OP_STACK_START,
				       OP_STACK_RESTART };
	const struct question q = { .op = ops[dice(w, ARRAY_LEN(ops))],
				    .target = STACK,
				    .query = { { "services", "0" } },
				    .query_count = dice(w, 3) == 0,
				    .fn = on_answer };

	if (!w->leaving)
		(void)ask(admin_leader(w), &q);
}

void
stack_some(struct world *w)
{
	struct host *h = &w->hosts[dice(w, (uint64_t)w->host_count)];
	const struct question q = { .op = dice(w, 2) ? OP_STACK_REMOVE
						     : OP_STACK_ROLLBACK,
				    .target = STACK,
				    .fn = on_answer };

	if (!host_answers(h) || w->leaving)
		return;
	if (dice(w, 3) != 0)
		deploy(w, h);
	else
		(void)ask(h, &q);
}

static void
begin_stops(struct world *w)
{
	(void)w; /* the tables are all its state */
}

const struct model stop_model = { WITH_STOPS, begin_stops,
				  (void (*const[])(struct world *w)){
					  stack_some, stop_or_start,
					  stop_or_start, NULL },
				  .every_ms = 2000 };

/* ---- checks -------------------------------------------------------------- */

static const struct kvs *
labels_of(const struct object *o)
{
	if (o->type == OBJECT_SERVICE)
		return &((const struct service *)o)->spec.labels;
	if (o->type == OBJECT_NETWORK)
		return &((const struct network *)o)->labels;
	return &((const struct content_owner *)o)->spec.labels;
}

/* Counts the stack's objects of a type. Returns false if two of the stack are
 * of different deployments. A rollback, which leaves no notes for another one,
 * takes a service to the last deployment in which it worked. */
static bool
count(const struct state *s, enum object_type type, const char **deployed,
      unsigned *ret)
{
	bool may_differ = type == OBJECT_SERVICE &&
			  state_named(s, OBJECT_STACK, STACK) == NULL;

	for (size_t i = 0; i < state_count(s, type); i++) {
		const struct kvs *labels = labels_of(state_at(s, type, i));
		const char *mine = kvs_get(labels, LABEL);

		if (!str_eq(kvs_get(labels, STACK_LABEL), STACK))
			continue;
		if (*deployed == NULL)
			*deployed = mine;
		if (!may_differ && !str_eq(*deployed, mine))
			return false;
		++*ret;
	}
	return true;
}

void
stack_check(struct host *h)
{
	const struct state *s = node_state(h->node);
	unsigned long long revision;
	const char *deployed = NULL;
	unsigned found = 0, want = 0;

	if (!count(s, OBJECT_NETWORK, &deployed, &found) ||
	    !count(s, OBJECT_CONFIG, &deployed, &found) ||
	    !count(s, OBJECT_SERVICE, &deployed, &found))
		world_fail(h->w, "%s: the stack is of two deployments",
			   h->name);
	else if (deployed != NULL &&
		 (sscanf(deployed, "%llu/%u", &revision, &want) != 2 ||
		  found != want))
		world_fail(h->w, "%s: deployment %s has %u objects", h->name,
			   deployed, found);
}

/* A paused update may leave a task of any earlier version running. */
static bool
has_task(const struct state *st, const struct network *n)
{
	for (size_t i = 0; i < state_count(st, OBJECT_TASK); i++) {
		const struct task *t = state_at(st, OBJECT_TASK, i);

		if (task_is_wanted(t) && t->networks.count > 0 &&
		    str_eq(t->networks.v[0].network_id, n->head.id))
			return true;
	}
	return false;
}

const char *
stack_rest(const struct state *st, char *why, size_t size)
{
	for (size_t i = 0; i < state_count(st, OBJECT_NETWORK); i++) {
		const struct network *n = state_at(st, OBJECT_NETWORK, i);

		if (!n->leaving || has_task(st, n) ||
		    revision_needs_network(st, n->head.id))
			continue;
		snprintf(why, size, "network %s is still leaving", n->head.id);
		return why;
	}
	return NULL;
}
