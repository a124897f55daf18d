/* expiry.c - removes a preview when it expires, using the request that a user
 * would make. */
#include "core/api/stack/stack.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/settings.h"
#include "core/point/points.h"
#include "core/state/tags.h"

/* Returns 0 if the stack of s does not expire. */
static int64_t
end_of(const struct state *state, const struct service *s)
{
	int64_t changed_at = s->head.updated_at, span_ns;
	struct object_span entries;

	if (kvs_get(&s->spec.labels, LABEL_PREVIEW) == NULL ||
	    stack_of(&s->head) == NULL)
		return 0;
	span_ns = settings_number(&s->spec.labels, LABEL_PREVIEW_EXPIRES);
	entries = state_all_named(state, OBJECT_ENTRY, stack_of(&s->head));
	for (size_t i = 0; i < entries.count; i++) {
		const struct object *e = entries.v[i];

		if (e->created_at > changed_at)
			changed_at = e->created_at;
	}
	return span_ns > 0 ? changed_at + span_ns : 0;
}

static bool
is_in_transaction(const struct tx *tx, const char *id)
{
	for (size_t i = 0; i < tx->count; i++) {
		const struct object *o = tx->ops[i].object;

		if (str_eq(o != NULL ? o->id : tx->ops[i].id, id))
			return true;
	}
	return false;
}

void
expiry_renew(struct control *c)
{
	tags_each (struct service, s, c->env->state, SERVICES_OF_STACK,
		   c->r->target)
		if (end_of(c->env->state, s) != 0 &&
		    !is_in_transaction(&c->ret->tx, s->head.id))
			tx_put(&c->ret->tx, object_clone(s),
			       s->head.version.index);
}

void
expiry_step(struct controllers *m, struct plan *p)
{
	struct point_memory *x = feature_state(m, &point_feature);

	x->is_due = false;
	tags_each (struct service, s, m->state, SERVICES_LABELED,
		   LABEL_PREVIEW) {
		const int64_t at = end_of(m->state, s);

		x->is_due |= at != 0 && at <= p->now.wall_ns;
		if (at > p->now.wall_ns)
			plan_wake_at(p, at);
	}
}

static bool
try_removal(struct feature_node *n, const char *stack)
{
	const struct control_env env = n->env(n->node);
	const struct request r = { .op = OP_STACK_REMOVE,
				   .target = stack,
				   .params.volumes = true,
				   .api_minor = API_MINOR_MAX,
				   .login = "swarm",
				   .source = "expiry" };
	struct control_reply reply = { 0 };

	control_request(&env, &r, &reply);
	if (reply.propose) {
		asker_propose(n, &reply);
		return true;
	}
	n->say(n->node, true,
	       "the preview %s has expired, but was not removed: %s", stack,
	       str_or(reply.why, ""));
	control_reply_fini(&reply);
	return false;
}

/* A refusal is tried again after the controller's next step. */
void
expiry_ask(struct feature_node *n)
{
	struct point_memory *x = feature_state(n->controllers, &point_feature);

	if (!x->is_due)
		return;
	x->is_due = false;
	state_each (struct service, s, n->state, OBJECT_SERVICE) {
		const int64_t at = end_of(n->state, s);

		if (at != 0 && at <= n->now.wall_ns &&
		    try_removal(n, stack_of(&s->head)))
			return;
	}
}
