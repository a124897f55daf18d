/* locked.c - a manager whose store is encrypted (autolock). Until a user
 * enters the unlock key it refuses requests, and its containers keep
 * running. */

#include "core/base/mem.h"
#include "core/node/member/member.h"
#include "core/node/request/request.h"

#define LOCKED                                                                 \
	"Swarm is encrypted and needs to be unlocked before it can be used. "  \
	"Please use \"docker swarm unlock\" to unlock it."

static void
unlock(struct node *n, const struct request *r)
{
	struct control_env env = request_env(n);
	struct control_reply reply = { 0 };
	uint8_t key[CLUSTER_KEY_BYTES];
	struct effect *e;

	if (control_unlock_read(&env, r, key, &reply)) {
		n->step.secret = true;
		e = effect_add(n, EFFECT_UNLOCK);
		e->request_id = r->id;
		e->unlock_key = arena_dup(&n->step.arena, key, sizeof(key));
	} else {
		effect_reply(n, r->id, reply.status, &reply.body);
	}
	mem_wipe(key, sizeof(key));
	control_reply_fini(&reply);
}

/* Leaves the cluster without unlocking the store. */
static void
leave(struct node *n, const struct request *r)
{
	if (!r->params.force) {
		effect_error(n, r->id, 503, LOCKED);
		return;
	}
	n->phase = NODE_OUTSIDE;
	work_start_outside(n);
	network_end(n);
	effect_add(n, EFFECT_WIPE);
	effect_reply(n, r->id, 200, NULL);
}

bool
locked_takes(struct node *n, const struct request *r)
{
	if (!op_row(r->op)->when_locked)
		effect_error(n, r->id, 503, LOCKED);
	else if (r->op == OP_SWARM_UNLOCK)
		unlock(n, r);
	else if (r->op == OP_SWARM_LEAVE)
		leave(n, r);
	else
		return false;
	return true;
}
