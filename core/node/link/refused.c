/* refused.c - see refused.h. */
#include "core/node/link/refused.h"

#include <string.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/model/naming.h"
#include "core/node/node_impl.h"

/* A peer that is still running connects again within this time. */
#define FORGET_MS 60000

struct refused_peer {
	char node_id[ID_LEN + 1];
	struct err why;
	uint64_t until_ms;
};

/* Returns the peer's entry. A new one replaces an expired one if possible. */
static struct refused_peer *
entry_for(struct node *n, const struct link_peer *peer)
{
	struct node_peers *p = &n->peers;
	struct refused_peer *ret = NULL;

	for (size_t i = 0; i < p->refused_count; i++) {
		if (str_eq(p->refused[i].node_id, peer->node_id))
			return &p->refused[i];
		if (p->refused[i].until_ms <= n->now.mono_ms)
			ret = &p->refused[i];
	}
	if (ret == NULL) {
		p->refused = mem_grow(p->refused, p->refused_count,
				      &p->refused_cap, sizeof(*p->refused));
		ret = &p->refused[p->refused_count++];
	}
	*ret = (struct refused_peer){ 0 };
	memcpy(ret->node_id, peer->node_id, sizeof(ret->node_id));
	return ret;
}

static const char *
name_of(struct node *n, const struct link_peer *peer)
{
	const struct node_object *o =
		n->state ? state_get(n->state, OBJECT_NODE, peer->node_id)
			 : NULL;

	return o != NULL ? node_name(o)
			 : arena_printf(&n->step.arena, "the host at %s",
					peer->ip);
}

bool
refused_on_hello(struct node *n, const struct peer_link *l, const char *version)
{
	struct refused_peer *r = entry_for(n, &l->peer);
	struct err why;

	if (release_require_adjacent(name_of(n, &l->peer), version, &why) ==
	    0) {
		r->until_ms = 0;
		return false;
	}
	if (r->until_ms <= n->now.mono_ms || !str_eq(r->why.msg, why.msg))
		journal_say(n, true, "refused a connection: %s", why.msg);
	r->why = why;
	r->until_ms = n->now.mono_ms + FORGET_MS;
	return true;
}

void
refused_fill_env(struct node *n, struct control_env *env)
{
	for (size_t i = 0; i < n->peers.refused_count; i++) {
		const struct refused_peer *r = &n->peers.refused[i];

		if (n->now.mono_ms < r->until_ms)
			*array_push(&env->refused, &n->step.arena) =
				(struct control_refused){ r->node_id,
							  r->why.msg };
	}
}

void
refused_fini(struct node *n)
{
	mem_free(n->peers.refused);
	n->peers.refused = NULL;
	n->peers.refused_count = n->peers.refused_cap = 0;
}
