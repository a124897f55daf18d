/* rivals.c - see rivals.h. */
#include "core/node/link/rivals.h"

#include <errno.h>
#include <stdio.h>

#include "core/base/mem.h"
#include "core/base/rand.h"
#include "core/base/str.h"
#include "core/node/node_impl.h"

/* The time for an answer. A host that has rebooted ends the wait sooner, as it
 * resets the connection. A stranger is more likely a clone, and must not get in
 * because the original is busy. */
#define ANSWER_MS 1000
#define ANSWER_STRANGER_MS 5000
#define CLONES_MAX 64 /* that are listed */

enum contested { CONTESTED_LINK = 1, CONTESTED_SESSION };

struct rival {
	struct route route;
	bool has_answered;
	struct claim_body claim; /* only the token until it has answered */
	char place[CLAIM_PLACE_MAX];
};

/* A node has at most one for each prize. */
struct contest {
	struct list link;
	char node_id[ID_LEN + 1];
	enum contested contested;
	uint64_t id, until_ms;
	struct rival holder, challenger;
};

struct clone {
	struct list link;
	char node_id[ID_LEN + 1], place[CLAIM_PLACE_MAX];
	uint64_t until_ms;
};

static bool
is_stranger(const struct claim_body *c)
{
	return c->has_moved && !c->is_admitted;
}

/* ---- known clones ------------------------------------------------------- */

static void
forget_clones(struct node *n, uint64_t up_to_ms)
{
	list_each_safe (it, tmp, &n->rivals.clones) {
		struct clone *c = container_of(it, struct clone, link);

		if (c->until_ms > up_to_ms)
			continue;
		list_remove(it);
		mem_free(c);
		n->rivals.clone_count--;
	}
}

static void
note_clone(struct node *n, const char *node_id, const char *place)
{
	struct clone seen = { .until_ms = n->now.mono_ms + RIVALS_FORGET_MS };
	struct clone *c;

	snprintf(seen.node_id, sizeof(seen.node_id), "%s", node_id);
	snprintf(seen.place, sizeof(seen.place), "%s", str_or(place, "a host"));
	list_each (it, &n->rivals.clones) {
		c = container_of(it, struct clone, link);
		if (str_eq(c->node_id, node_id) &&
		    str_eq(c->place, seen.place)) {
			c->until_ms = seen.until_ms;
			return;
		}
	}
	if (n->rivals.clone_count == CLONES_MAX)
		return;
	c = mem_dup(&seen, sizeof(seen));
	list_append(&n->rivals.clones, &c->link);
	n->rivals.clone_count++;
	journal_say(n, true, "%s is a clone of node %s, and was rejected",
		    c->place, node_id);
}

/* A clone never requests a session, so the host in that place must have
 * rejoined as a new node. */
static void
clear_suspicion(struct node *n, const char *place)
{
	list_each_of (struct clone, c, &n->rivals.clones)
		if (str_eq(c->place, place))
			c->until_ms = 0;
}

void
rivals_fill_env(struct node *n, struct control_env *env)
{
	list_each_of (const struct clone, c, &n->rivals.clones)
		if (c->until_ms > n->now.mono_ms)
			*array_push(&env->clones, &n->step.arena) =
				(struct control_clone){ c->node_id, c->place };
}

/* ---- challenges --------------------------------------------------------- */

static void
send_challenge(struct node *n, const struct route *to, struct claim_body b)
{
	rpc_send(n, to,
		 &(struct message){ .kind = MESSAGE_CHALLENGE, .claim = &b });
}

static void
challenge(struct node *n, const struct contest *c, const struct rival *r)
{
	send_challenge(n, &r->route,
		       (struct claim_body){ .token = r->claim.token,
					    .contest = c->id });
}

void
rivals_dismiss(struct node *n, const struct route *to, uint64_t token,
	       const char *original)
{
	send_challenge(n, to,
		       (struct claim_body){ .token = token,
					    .is_clone = true,
					    .place = original });
}

static struct contest *
contest_of(struct node *n, const char *node_id, enum contested contested)
{
	list_each_of (struct contest, c, &n->rivals.contests)
		if (c->contested == contested && str_eq(c->node_id, node_id))
			return c;
	return NULL;
}

/* The newcomer is also challenged, because its message may be a late one from a
 * daemon that has exited. Returns false if a third daemon is being checked. */
static bool
contend(struct node *n, const char *node_id, const struct contest *wanted,
	const struct claim_body *challenger)
{
	struct contest *c = contest_of(n, node_id, wanted->contested);

	if (c == NULL) {
		c = mem_dup(wanted, sizeof(*wanted));
		snprintf(c->node_id, sizeof(c->node_id), "%s", node_id);
		c->id = rand_next(&n->rand_state) | 1;
		c->until_ms = n->now.mono_ms + (is_stranger(challenger)
							? ANSWER_STRANGER_MS
							: ANSWER_MS);
		c->challenger.claim.token = challenger->token;
		list_append(&n->rivals.contests, &c->link);
		challenge(n, c, &c->holder);
	}
	if (c->challenger.claim.token != challenger->token)
		return false;
	c->challenger.route = wanted->challenger.route;
	challenge(n, c, &c->challenger);
	return true;
}

bool
rivals_hold_link(struct node *n, struct peer_link *l,
		 const struct claim_body *claim)
{
	struct contest c = { .contested = CONTESTED_LINK,
			     .challenger.route.link = l->id };

	if (n->phase != NODE_MANAGER || !l->is_manager || l->token == 0)
		return false;
	list_each (it, &n->peers.managers) {
		const struct peer_link *had =
			container_of(it, struct peer_link, managers);

		if (had->token == 0 || had->token == l->token ||
		    !str_eq(had->peer.node_id, l->peer.node_id))
			continue;
		c.holder.route.link = had->id;
		c.holder.claim.token = had->token;
		peers_set_apart(l);
		if (!contend(n, l->peer.node_id, &c, claim))
			peers_hang_up(n, l);
		return true;
	}
	return false;
}

static uint64_t
session_token(const struct node *n, const char *node_id)
{
	return n->dispatcher != NULL ? dispatcher_token(n->dispatcher, node_id)
				     : 0;
}

bool
rivals_is_other(struct node *n, const struct sender *from,
		const struct message *m)
{
	const uint64_t token = session_token(n, from->node_id);

	return m->claim != NULL && from->route.link != 0 && token != 0 &&
	       token != m->claim->token;
}

bool
rivals_hold_session(struct node *n, const struct sender *from,
		    const struct message *m)
{
	struct contest c = { .contested = CONTESTED_SESSION,
			     .challenger.route = from->route };

	if (m->claim == NULL)
		return false;
	clear_suspicion(n, m->claim->place);
	if (rivals_is_other(n, from, m) &&
	    dispatch_route(n, from->node_id, &c.holder.route)) {
		c.holder.claim.token = session_token(n, from->node_id);
		if (contend(n, from->node_id, &c, m->claim))
			return true;
	} else if (!is_stranger(m->claim) || from->manager ||
		   !dispatcher_awaits(n->dispatcher, from->node_id, n->now)) {
		return false;
	}
	rpc_done(n, from, m->call, -EAGAIN,
		 "another host may have this node's identity; waiting for it "
		 "to respond");
	return true;
}

static void
take_answer(struct rival *r, const struct claim_body *claim)
{
	if (claim->token != r->claim.token)
		return;
	r->has_answered = true;
	r->claim = *claim;
	snprintf(r->place, sizeof(r->place), "%s", str_or(claim->place, ""));
	r->claim.place = r->place;
}

bool
rivals_take_answer(struct node *n, const struct sender *from,
		   const struct message *m)
{
	list_each_of (struct contest, c, &n->rivals.contests) {
		if (c->id != m->claim->contest ||
		    !str_eq(c->node_id, from->node_id))
			continue;
		take_answer(&c->holder, m->claim);
		take_answer(&c->challenger, m->claim);
		return true;
	}
	return false;
}

void
rivals_on_claim(struct node *n, const struct sender *from,
		const struct message *m)
{
	if (!rivals_take_answer(n, from, m) && m->claim->is_clone)
		note_clone(n, from->node_id, m->claim->place);
}

/* ---- verdicts ----------------------------------------------------------- */

static bool
still_holds(struct node *n, const struct contest *c)
{
	const struct peer_link *l = peers_find(n, c->holder.route.link);

	if (c->contested == CONTESTED_SESSION)
		return session_token(n, c->node_id) == c->holder.claim.token;
	return l != NULL && !l->closing;
}

/* Makes the daemon connect, or ask for its session, again. */
static void
send_back(struct node *n, const struct contest *c, const struct rival *r)
{
	if (c->contested == CONTESTED_SESSION) {
		rpc_send(n, &r->route,
			 &(struct message){ .kind = MESSAGE_SESSION_LOST });
		if (r == &c->holder && r->route.link != 0)
			dispatch_route_down(n, &r->route);
		return;
	}
	for (size_t i = 0; i < n->peers.count; i++) {
		struct peer_link *l = n->peers.links[i];

		if (l->token == r->claim.token &&
		    str_eq(l->peer.node_id, c->node_id))
			peers_hang_up(n, l);
	}
}

static void
decide(struct node *n, const struct contest *c)
{
	const struct rival *winner = &c->holder, *loser = &c->challenger;
	const bool both = c->holder.has_answered && c->challenger.has_answered;

	if (!c->holder.has_answered ||
	    (both && claim_beats(&c->challenger.claim, &c->holder.claim))) {
		winner = &c->challenger;
		loser = &c->holder;
	}
	if (both)
		rivals_dismiss(n, &loser->route, loser->claim.token,
			       winner->place);
	if (loser == &c->holder && still_holds(n, c))
		send_back(n, c, &c->holder);
	send_back(n, c, &c->challenger);
}

void
rivals_step(struct node *n)
{
	forget_clones(n, n->now.mono_ms);
	list_each_safe (it, tmp, &n->rivals.contests) {
		struct contest *c = container_of(it, struct contest, link);

		if (!(c->holder.has_answered && c->challenger.has_answered) &&
		    n->now.mono_ms < c->until_ms && still_holds(n, c))
			continue;
		list_remove(it);
		if (n->phase == NODE_MANAGER)
			decide(n, c);
		mem_free(c);
	}
}

uint64_t
rivals_deadline(const struct node *n)
{
	uint64_t at = UINT64_MAX;

	list_each (it, &n->rivals.contests)
		at = min_u64(at,
			     container_of(it, struct contest, link)->until_ms);
	return at;
}

void
rivals_init(struct node *n)
{
	list_init(&n->rivals.contests);
	list_init(&n->rivals.clones);
}

void
rivals_fini(struct node *n)
{
	forget_clones(n, UINT64_MAX);
	list_each_safe (it, tmp, &n->rivals.contests)
		mem_free(container_of(it, struct contest, link));
}
