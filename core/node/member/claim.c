/* claim.c - see claim.h. */
#include "core/node/member/claim.h"

#include <stdio.h>
#include <string.h>

#include "core/base/rand.h"
#include "core/base/str.h"
#include "core/node/member/identity_addr.h"
#include "core/node/member/member.h"

#define ANSWER_MS 2000 /* for a call */
/* Ages are measured at different moments, so closer ones count as equal. */
#define SAME_AGE_MS 5000

static bool
is_member(const struct node *n)
{
	return n->phase == NODE_MANAGER || n->phase == NODE_WORKER;
}

/* ---- the place ---------------------------------------------------------- */

static bool
has_moved(const struct node *n)
{
	return n->claim.settled[0] != '\0' &&
	       !str_eq(n->claim.settled, n->claim.place);
}

static const char *
address_of(const char *place)
{
	const char *space = strrchr(place, ' ');

	return space != NULL ? space + 1 : "";
}

/* An address that the user gave to init or join is cloned with the disk, so
 * this uses the address that the host would choose by default. */
void
claim_describe(struct node *n)
{
	struct node_claim *c = &n->claim;
	char place[CLAIM_PLACE_MAX];
	struct addr at;
	struct err e;

	if (addr_choose(NULL, NULL, &n->host.addrs, n->host.default_addr, &at,
			&e) < 0)
		return;
	snprintf(place, sizeof(place), "%.64s at %.64s",
		 str_or(n->host.description.hostname, "a host"), at.host);
	if (str_eq(place, c->place))
		return;
	snprintf(c->place, sizeof(c->place), "%s", place);
	c->settle_ms = n->now.mono_ms + CLAIM_SETTLE_MS;
	c->call_ms = n->now.mono_ms;
}

void
claim_settle(struct node *n)
{
	struct node_claim *c = &n->claim;

	memcpy(c->settled, c->place, sizeof(c->settled));
	disk_identity(n, ROW_PLACE, c->place, strlen(c->place));
}

/* ---- the claim ---------------------------------------------------------- */

bool
claim_is_clone(const struct node *n)
{
	return n->claim.trouble[0] != '\0';
}

bool
claim_is_in_doubt(const struct node *n)
{
	return n->now.mono_ms < n->claim.quiet_ms && !n->claim.is_admitted &&
	       !n->member.removed && is_member(n) && has_moved(n);
}

bool
claim_is_quiet(const struct node *n)
{
	return claim_is_clone(n) || claim_is_in_doubt(n);
}

struct claim_body *
claim_own(struct node *n)
{
	const struct node_claim *c = &n->claim;
	const struct claim_body b = {
		.token = c->token,
		.place = c->place,
		.forces = force_new_cluster_known(n),
		.age_ms = n->now.mono_ms - c->started_ms,
		.has_moved = has_moved(n),
		.is_admitted = c->is_admitted,
		.is_clone = claim_is_clone(n),
	};

	return arena_dup(&n->step.arena, &b, sizeof(b));
}

/* Several managers may judge one pair, so the order in which they met the two
 * must not count. */
bool
claim_beats(const struct claim_body *a, const struct claim_body *b)
{
	if (a->is_clone != b->is_clone)
		return b->is_clone;
	if (a->forces != b->forces)
		return a->forces > b->forces;
	if (a->has_moved != b->has_moved)
		return b->has_moved;
	if (a->is_admitted != b->is_admitted)
		return a->is_admitted;
	if (max_u64(a->age_ms, b->age_ms) - min_u64(a->age_ms, b->age_ms) >
	    SAME_AGE_MS)
		return a->age_ms > b->age_ms;
	return a->token < b->token;
}

void
claim_admitted(struct node *n)
{
	if (!n->claim.is_admitted)
		n->claim.settle_ms = n->now.mono_ms + CLAIM_SETTLE_MS;
	n->claim.is_admitted = true;
}

/* ---- clones ------------------------------------------------------------- */

static void
mark(struct node *n, const char *original)
{
	struct node_claim *c = &n->claim;

	snprintf(c->trouble, sizeof(c->trouble),
		 "This host is a clone of %s, and runs none of that node's "
		 "tasks: run \"swarm leave\" here, which does not affect the "
		 "original, then it can join as a new node. If the original is "
		 "permanently lost, \"swarm join --rejoin MANAGER\" takes its "
		 "place",
		 original);
	c->is_admitted = false;
	c->calls = c->link = 0;
	c->call_ms = n->now.mono_ms;
	n->member.removed = true;
}

static void
give_way(struct node *n, const char *to)
{
	char original[CLAIM_PLACE_MAX];

	if (claim_is_clone(n) || !is_member(n))
		return;
	snprintf(original, sizeof(original), "%s", str_or(to, "another host"));
	mark(n, original);
	disk_identity(n, ROW_CLONE, original, strlen(original));
	peers_close_all(n);
	if (n->work.scanned)
		agent_leave(n->agent, n->now);
}

void
claim_again(struct node *n)
{
	struct node_claim *c = &n->claim;

	if (!claim_is_clone(n))
		return;
	c->trouble[0] = '\0';
	c->has_called = false;
	c->calls = c->link = 0;
	c->call_ms = c->started_ms = n->now.mono_ms;
	c->quiet_ms = n->now.mono_ms + CLAIM_QUIET_MS;
	n->member.removed = false;
	agent_stay(n->agent);
	peers_close_all(n);
	batch_row_delete(disk_batch(n), TABLE_IDENTITY, ROW_CLONE);
}

void
claim_on_challenge(struct node *n, const struct sender *from,
		   const struct message *m)
{
	const struct peer_link *l = peers_find(n, from->route.link);
	struct message answer = { .kind = MESSAGE_CLAIM };

	if (m->claim->token != n->claim.token ||
	    !roles_is_manager(n, from->node_id))
		return;
	if (m->claim->is_clone) {
		give_way(n, m->claim->place);
		return;
	}
	if (l != NULL && l->token == 0)
		return; /* a manager of an earlier release would hang up */
	answer.claim = claim_own(n);
	answer.claim->contest = m->claim->contest;
	rpc_send(n, &from->route, &answer);
}

bool
claim_takes_hello(struct node *n, struct peer_link *l,
		  const struct claim_body *theirs)
{
	const bool is_rival = theirs != NULL &&
			      theirs->token != n->claim.token &&
			      str_eq(l->peer.node_id, n->node_id);

	if (claim_is_clone(n)) {
		if (theirs != NULL && l->use == USE_CLAIM)
			peers_send(n, l,
				   &(struct message){ .kind = MESSAGE_CLAIM,
						      .claim = claim_own(n) });
		peers_hang_up(n, l);
		return true;
	}
	if (is_rival && l->is_manager && claim_beats(theirs, claim_own(n))) {
		give_way(n, theirs->place);
		return true;
	}
	if (is_rival)
		rivals_dismiss(n, &(struct route){ .link = l->id },
			       theirs->token, n->claim.place);
	if (l->use == USE_CLAIM)
		peers_hang_up(n, l);
	else if (is_rival || (theirs != NULL && theirs->is_clone))
		peers_set_apart(l);
	return l->is_apart;
}

/* ---- calls -------------------------------------------------------------- */

static bool
calls_former_address(const struct node *n)
{
	return n->phase == NODE_MANAGER && has_moved(n) &&
	       !str_eq(address_of(n->claim.settled),
		       address_of(n->claim.place));
}

static bool
makes_calls(const struct node *n)
{
	return is_member(n) && (claim_is_clone(n) || calls_former_address(n));
}

bool
claim_lets_lead(const struct node *n)
{
	return !claim_is_clone(n) &&
	       (n->claim.has_called || !claim_is_in_doubt(n) ||
		!calls_former_address(n));
}

/* The tables know better where the manager listened, until this host has
 * written its own address there. */
static const char *
former_address(struct node *n)
{
	const struct node_object *o =
		state_get(n->state, OBJECT_NODE, n->node_id);
	const char *ip = address_of(n->claim.settled);
	const char *port = strrchr(n->reach.manager_addr, ':');

	if (o != NULL && addr_is_foreign(o->manager_addr, &n->host.addrs))
		return o->manager_addr;
	return port != NULL ? roles_addr(port, ip, &n->step.arena) : NULL;
}

/* A clone calls all addresses in turn. May return NULL. */
static const char *
next_address(struct node *n)
{
	const struct known_managers *m = identity_managers(n);
	const uint32_t known = claim_is_clone(n) ? m->v.count : 0;
	const uint32_t count = known + calls_former_address(n);
	const uint64_t turn = n->claim.calls++;

	if (count == 0)
		return NULL;
	return turn % count < known ? m->v.v[turn % count].addr
				    : former_address(n);
}

static void
call(struct node *n)
{
	struct node_claim *c = &n->claim;
	const char *addr;
	struct peer_link *l;

	if (claim_is_clone(n) && c->calls == 0)
		journal_say(n, true, "%s", c->trouble);
	addr = next_address(n);
	c->call_ms = n->now.mono_ms + CLAIM_CALL_MS;
	c->hang_up_ms = n->now.mono_ms + ANSWER_MS;
	if (str_empty(addr)) {
		c->has_called = true;
		return;
	}
	l = peers_dial(n, USE_CLAIM, addr, NULL);
	peers_set_apart(l);
	c->link = l->id;
}

static void
end_call(struct node *n)
{
	struct peer_link *l = peers_find(n, n->claim.link);

	if (l != NULL && !l->closing && n->now.mono_ms < n->claim.hang_up_ms)
		return;
	if (l != NULL)
		peers_hang_up(n, l);
	n->claim.link = 0;
	n->claim.has_called = true;
}

/* ---- life cycle --------------------------------------------------------- */

void
claim_start(struct node *n, uint64_t seed)
{
	uint64_t state = ~seed;

	n->claim.token = rand_next(&state) | 1;
	n->claim.started_ms = n->now.mono_ms;
	n->claim.quiet_ms = n->now.mono_ms + CLAIM_QUIET_MS;
	claim_describe(n);
}

void
claim_load(struct node *n, const char *place, const char *original)
{
	snprintf(n->claim.settled, sizeof(n->claim.settled), "%s",
		 str_or(place, ""));
	if (original != NULL)
		mark(n, original);
}

void
claim_forget(struct node *n)
{
	n->claim.settled[0] = n->claim.trouble[0] = '\0';
	n->claim.is_admitted = false;
}

static uint64_t
settle_at_ms(const struct node *n)
{
	if (!is_member(n) || !n->claim.is_admitted)
		return UINT64_MAX;
	if (n->claim.settled[0] == '\0')
		return 0;
	return has_moved(n) ? n->claim.settle_ms : UINT64_MAX;
}

void
claim_step(struct node *n)
{
	const struct node_claim *c = &n->claim;

	if (settle_at_ms(n) <= n->now.mono_ms)
		claim_settle(n);
	if (c->link != 0)
		end_call(n);
	if (c->link == 0 && makes_calls(n) && c->call_ms <= n->now.mono_ms)
		call(n);
}

uint64_t
claim_deadline(const struct node *n)
{
	const struct node_claim *c = &n->claim;
	uint64_t at = settle_at_ms(n);

	if (claim_is_in_doubt(n))
		at = min_u64(at, c->quiet_ms);
	if (c->link != 0)
		return min_u64(at, c->hang_up_ms);
	return makes_calls(n) ? min_u64(at, c->call_ms) : at;
}
