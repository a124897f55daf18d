/* election.c - see election.h. */
#include "core/floating/election.h"

#include <stdio.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/rhythm.h"
#include "core/base/str.h"
#include "core/codec/fields.h"

#define BEAT_MS 125 /* of the holder */
#define IDLE_BEAT_MS 1000
/* One beat may be lost. */
#define SILENCE_MS UINT64_C(300)
#define LIVE_MS 2500
#define LINGER_MS 10000 /* a stalled daemon's kernel keeps its connections */
#define TURN_MS UINT64_C(100) /* from one candidate to the next */
#define PROBES 3
#define PROBES_MAX 5
#define SURE_PROBES 2
#define PROBE_MS 25
#define SUCCESSOR_PROBE_MS 4
/* The holder looks for rivals: often while a peer is silent. After a split,
 * heartbeats may wait a second for the kernel's next ARP request. */
#define SEARCH_MS 250
#define IDLE_SEARCH_MS 5000
#define RIVAL_MS 200 /* for heartbeats to decide between two holders */
#define RECENT_MS 1000
#define STRANGER_MS (2 * IDLE_SEARCH_MS + 1000)
#define LIFETIME_MS (ELECTION_LIFETIME_S * UINT64_C(1000))
#define RENEW_MS (LIFETIME_MS / 6)
#define NEVER UINT64_MAX

/* The pause before each announcement; the last one repeats. */
static const uint16_t announce_ms[] = { 100,  200,  300,  500,	1000,
					1000, 1000, 1000, 30000 };

/* clang-format off */
#define THIS struct election_beat
TYPE(election_beat, "ElectionBeat",
	STRING(address_id, "AddressID", 1, 0),
	STRING(from, "From", 2, 0),
	U64(term, "Term", 3, 0),
	ENUM(fitness, "Fitness", 4, 0, fitness),
	BOOL(holds, "Holds", 5, 0),
	BOOL(asks, "Asks", 6, 0),
	STRING(successor, "Heir", 7, 0),
	U64(lingers, "Lingers", 8, 0),
	BYTES(own, "Own", 9, 0));
#undef THIS
/* clang-format on */

static void
copy_id(char to[ID_LEN + 1], const char *id)
{
	snprintf(to, ID_LEN + 1, "%s", str_or(id, ""));
}

/* ---- peers --------------------------------------------------------------- */

static struct election_peer *
peer_by_id(struct election *e, const char *id)
{
	for (uint32_t i = 0; i < e->peer_count; i++)
		if (str_eq(e->peers[i].id, id))
			return &e->peers[i];
	return NULL;
}

static struct election_peer *
peer_by_mac(struct election *e, uint64_t mac)
{
	for (uint32_t i = 0; i < e->peer_count; i++)
		if (e->peers[i].mac == mac)
			return &e->peers[i];
	return NULL;
}

static uint32_t
count_live(const struct election *e, uint64_t now_ms)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < e->peer_count; i++)
		count += e->peers[i].live_until_ms > now_ms;
	return count;
}

bool
election_is_isolated(const struct election *e, uint64_t now_ms)
{
	for (uint32_t i = 0; i < e->peer_count; i++)
		if (e->peers[i].probes_until_ms > now_ms)
			return count_live(e, now_ms) == 0;
	return false;
}

static bool
can_take(const struct election_peer *p, uint64_t now_ms)
{
	return p->live_until_ms > now_ms && !p->holds &&
	       p->fitness >= FITNESS_LAST_RESORT;
}

static bool
goes_before(const struct election_peer *p, int fitness, const char *id)
{
	return p->fitness != fitness ? p->fitness > fitness
				     : strcmp(p->id, id) < 0;
}

/* Returns NULL if no peer can take the address. */
static struct election_peer *
best_peer(struct election *e, uint64_t now_ms)
{
	struct election_peer *best = NULL;

	for (uint32_t i = 0; i < e->peer_count; i++)
		if (can_take(&e->peers[i], now_ms) &&
		    (best == NULL ||
		     goes_before(&e->peers[i], best->fitness, best->id)))
			best = &e->peers[i];
	return best;
}

/* Returns when this candidate asks the link. */
static uint64_t
turn_ms(const struct election *e, uint64_t now_ms)
{
	uint64_t at = e->silence_ms;

	for (uint32_t i = 0; i < e->peer_count; i++)
		if (can_take(&e->peers[i], now_ms) &&
		    goes_before(&e->peers[i], (int)e->fitness, e->self))
			at += TURN_MS;
	return e->fitness >= FITNESS_LAST_RESORT ? at : NEVER;
}

/* ---- moves --------------------------------------------------------------- */

static void
stand_by(struct election *e, uint64_t until_ms)
{
	if (e->state == ELECTION_HOLDING)
		e->actions = ELECTION_RELEASE | ELECTION_BEAT;
	e->state = ELECTION_STANDBY;
	e->silence_ms = until_ms;
	e->is_successor = false;
}

/* A slow router's answer to the last attempt counts for this one. */
static void
begin_probing(struct election *e, uint64_t now_ms)
{
	check(e->state != ELECTION_HOLDING);
	e->state = ELECTION_PROBING;
	e->probes = e->sure_probes = 0;
	e->probe_ms = now_ms;
	e->has_contact = (e->is_cut_off && e->has_contact) || e->is_successor ||
			 !e->has_router || e->peer_count == 0;
}

static void
hold(struct election *e, uint64_t term, uint64_t now_ms)
{
	e->state = ELECTION_HOLDING;
	e->term = term;
	e->is_leased = e->is_cut_off = false;
	e->has_contact = true;
	e->stranger = e->yields_until_ms = e->lingers = 0;
	e->announcements = 0;
	e->probe_ms = now_ms;
	e->actions |= ELECTION_KEEP | ELECTION_ANNOUNCE | ELECTION_BEAT;
}

/* An heir that does not respond is chosen again only after its next beat. */
static void
hand_over(struct election *e, struct election_peer *to, uint64_t now_ms)
{
	check(e->state == ELECTION_HOLDING);
	stand_by(e, now_ms + SILENCE_MS);
	if (to == NULL)
		return;
	copy_id(e->successor, to->id);
	to->live_until_ms = 0;
	e->lingers = e->highest_term + 1;
	e->handed_ms = now_ms;
}

/* ---- steps --------------------------------------------------------------- */

/* Silence means something only if the link is known to have worked. Probes are
 * counted, not timed, because this process may stall as well; a late step
 * probes once more. */
static void
step_probing(struct election *e, uint64_t now_ms)
{
	if (e->probe_ms > now_ms)
		return;
	if (e->probe_ms + SUCCESSOR_PROBE_MS < now_ms && e->probes < PROBES_MAX)
		e->sure_probes =
			(unsigned)min_u64(e->sure_probes, SURE_PROBES - 1);
	if (e->probes >= PROBES && e->sure_probes >= SURE_PROBES) {
		hold(e, ++e->highest_term, now_ms);
	} else if (e->probes >= PROBES && !e->has_contact) {
		e->is_cut_off = true;
		stand_by(e, now_ms + SILENCE_MS);
	} else {
		e->probes++;
		e->sure_probes += e->has_contact;
		e->probe_ms = now_ms +
			      (e->is_successor ? SUCCESSOR_PROBE_MS : PROBE_MS);
		e->actions |= ELECTION_PROBE;
		if (!e->has_contact)
			e->actions |= ELECTION_ASK_ROUTER | ELECTION_BEAT;
	}
}

static void
consider_leaving(struct election *e, uint64_t now_ms)
{
	struct election_peer *best = best_peer(e, now_ms);
	struct election_peer *preferred = peer_by_id(e, e->preferred);

	if (e->is_leased && e->configured_ms + LIFETIME_MS <= now_ms)
		stand_by(e, now_ms); /* the kernel has removed it */
	else if (e->preferred_until_ms > now_ms && preferred != NULL &&
		 can_take(preferred, now_ms))
		hand_over(e, preferred, now_ms);
	else if (e->fitness == FITNESS_UNABLE ||
		 (e->fitness == FITNESS_LAST_RESORT && best != NULL &&
		  best->fitness == FITNESS_READY))
		hand_over(e, best, now_ms);
}

/* The address may expire only while another host would take it. */
static void
configure(struct election *e, uint64_t now_ms)
{
	const bool leases = best_peer(e, now_ms) != NULL;

	if (!(e->actions & ELECTION_KEEP) && leases == e->is_leased &&
	    !(leases && e->configured_ms + RENEW_MS <= now_ms))
		return;
	e->actions &= ~(unsigned)ELECTION_KEEP;
	e->actions |= leases ? ELECTION_LEASE : ELECTION_KEEP;
	e->is_leased = leases;
	e->configured_ms = now_ms;
}

static uint64_t
search_at_ms(const struct election *e, uint64_t now_ms)
{
	bool is_calm = true;

	for (uint32_t i = 0; i < e->peer_count; i++)
		is_calm &= e->peers[i].live_until_ms > now_ms &&
			   e->peers[i].rival_until_ms <= now_ms;
	return e->probe_ms + (is_calm ? IDLE_SEARCH_MS : SEARCH_MS);
}

static void
search(struct election *e, uint64_t now_ms)
{
	e->probe_ms = now_ms;
	e->actions |= ELECTION_PROBE;
	if (!e->has_router || e->peer_count == 0 || count_live(e, now_ms) > 0)
		return;
	if (!e->has_contact)
		e->yields_until_ms = now_ms + RECENT_MS;
	e->has_contact = false;
	e->actions |= ELECTION_ASK_ROUTER;
}

static uint64_t
announce_at_ms(const struct election *e)
{
	check(e->announcements < ARRAY_LEN(announce_ms));
	return e->announced_ms + announce_ms[e->announcements];
}

static void
step_holding(struct election *e, uint64_t now_ms)
{
	configure(e, now_ms);
	if (search_at_ms(e, now_ms) <= now_ms)
		search(e, now_ms);
	if (!(e->actions & ELECTION_ANNOUNCE) && announce_at_ms(e) > now_ms)
		return;
	e->actions |= ELECTION_ANNOUNCE;
	e->announced_ms = now_ms;
	e->announcements += e->announcements + 1 < ARRAY_LEN(announce_ms);
}

unsigned
election_step(struct election *e, uint64_t now_ms)
{
	unsigned actions;

	e->successor[0] = '\0';
	if (e->stranger_until_ms <= now_ms)
		e->stranger = 0;
	if (e->state == ELECTION_HOLDING)
		consider_leaving(e, now_ms);
	if (e->state == ELECTION_STANDBY && turn_ms(e, now_ms) <= now_ms)
		begin_probing(e, now_ms);
	if (e->state == ELECTION_PROBING)
		step_probing(e, now_ms);
	if (e->state == ELECTION_HOLDING)
		step_holding(e, now_ms);
	actions = e->actions | (e->beat_ms <= now_ms ? ELECTION_BEAT : 0);
	e->actions = 0;
	if (actions & ELECTION_BEAT)
		e->beat_ms = rhythm_next_ms(
			rhythm_phase_ms(e->self),
			e->state == ELECTION_HOLDING ? BEAT_MS : IDLE_BEAT_MS,
			now_ms);
	return actions;
}

uint64_t
election_deadline(const struct election *e, uint64_t now_ms)
{
	const uint64_t at = e->peer_count > 0 ? e->beat_ms : NEVER;

	if (e->actions != 0)
		return now_ms;
	switch (e->state) {
	case ELECTION_STANDBY:
		return min_u64(at, turn_ms(e, now_ms));
	case ELECTION_PROBING:
		return min_u64(at, e->probe_ms);
	case ELECTION_HOLDING:
		return min_u64(min_u64(at, announce_at_ms(e)),
			       search_at_ms(e, now_ms));
	}
	unreachable();
}

struct election_beat
election_beat(const struct election *e)
{
	const bool holds = e->state == ELECTION_HOLDING;

	return (struct election_beat){
		.from = e->self,
		.term = holds ? e->term : e->highest_term,
		.fitness = (int)e->fitness,
		.holds = holds,
		.asks = e->state == ELECTION_PROBING && !e->has_contact,
		.successor = e->successor,
		.lingers = e->lingers,
		.own = { (const uint8_t *)&e->own,
			 e->lingers != 0 ? sizeof(e->own) : 0 },
	};
}

struct link_ips
election_predecessor(const struct election *e, uint64_t now_ms)
{
	const uint64_t below =
		e->state == ELECTION_HOLDING ? UINT64_MAX : e->lingers;
	struct link_ips found = { 0 };
	uint64_t highest = 0;

	for (uint32_t i = 0; i < e->peer_count; i++) {
		const struct election_peer *p = &e->peers[i];

		if (p->lingers_until_ms <= now_ms || p->lingers <= highest ||
		    p->lingers >= below)
			continue;
		highest = p->lingers;
		found = p->own;
	}
	return found;
}

/* ---- this host ----------------------------------------------------------- */

void
election_init(struct election *e, const char *self)
{
	*e = (struct election){ .fitness = FITNESS_STARTING };
	copy_id(e->self, self);
}

void
election_set_peers(struct election *e, const struct floating_candidates *all)
{
	struct election old = *e;

	e->peer_count = 0;
	for (uint32_t i = 0; i < all->count && i < ARRAY_LEN(e->peers); i++) {
		const struct floating_candidate *c = &all->v[i];
		const struct election_peer *had = peer_by_id(&old, c->node_id);
		struct election_peer *p = &e->peers[e->peer_count];

		if (str_eq(c->node_id, e->self))
			continue;
		*p = had != NULL ? *had : (struct election_peer){ 0 };
		copy_id(p->id, c->node_id);
		p->mac = c->status.mac;
		if (p->mac == e->stranger)
			e->stranger = 0;
		e->peer_count++;
	}
	e->actions |= ELECTION_BEAT;
}

void
election_set_fitness(struct election *e, enum fitness f, uint64_t now_ms)
{
	if (f == e->fitness)
		return;
	if (e->state != ELECTION_HOLDING &&
	    (f < FITNESS_LAST_RESORT || e->fitness < FITNESS_LAST_RESORT))
		stand_by(e, now_ms + SILENCE_MS);
	e->fitness = f;
	e->actions |= ELECTION_BEAT;
}

void
election_set_link(struct election *e, uint64_t mac, const struct link_ips *own,
		  bool has_router)
{
	e->own = *own;
	e->mac = mac;
	e->has_router = has_router;
	e->announcements = 0;
	if (e->state == ELECTION_HOLDING)
		e->actions |= ELECTION_KEEP;
}

void
election_end_lingering(struct election *e)
{
	if (e->lingers != 0)
		e->actions |= ELECTION_BEAT;
	e->lingers = 0;
}

/* Its term is lost, so any rival is newer. */
void
election_resume(struct election *e, uint64_t now_ms)
{
	hold(e, 0, now_ms);
}

void
election_prefer(struct election *e, const char *node_id, uint64_t now_ms)
{
	copy_id(e->preferred, node_id);
	e->preferred_until_ms = now_ms + FLOATING_MOVE_MS;
}

/* ---- other hosts --------------------------------------------------------- */

static void
meet_holder(struct election *e, const struct election_beat *b, uint64_t now_ms)
{
	if (e->state == ELECTION_HOLDING &&
	    (b->term != e->term ? b->term < e->term
				: strcmp(e->self, b->from) < 0)) {
		e->announcements = 0;
		return;
	}
	if (str_eq(b->from, e->preferred))
		e->preferred_until_ms = 0;
	e->stranger = 0; /* the holder reports it */
	stand_by(e, now_ms + SILENCE_MS);
}

/* The heir also probes, because the heartbeat may have waited in the socket for
 * a long time. */
void
election_on_beat(struct election *e, const struct election_beat *b,
		 uint64_t now_ms)
{
	struct election_peer *p = peer_by_id(e, b->from);

	if (p == NULL)
		return;
	if (b->asks || p->live_until_ms <= now_ms || b->fitness > p->fitness)
		e->actions |= ELECTION_BEAT;
	/* Clients may have followed another holder meanwhile. */
	if (p->live_until_ms <= now_ms || b->term != p->term)
		e->announcements = 0;
	p->live_until_ms = now_ms + LIVE_MS;
	p->term = b->term;
	p->fitness = b->fitness;
	p->holds = b->holds;
	p->lingers = b->own.len == sizeof(p->own) ? b->lingers : 0;
	p->lingers_until_ms = now_ms + LINGER_MS;
	if (p->lingers != 0)
		memcpy(&p->own, b->own.p, sizeof(p->own));
	e->highest_term = max_u64(e->highest_term, b->term);
	e->has_contact = true;
	e->is_cut_off = false;
	if (b->holds) {
		meet_holder(e, b, now_ms);
	} else if (str_eq(b->successor, e->self) &&
		   e->state != ELECTION_HOLDING &&
		   e->fitness >= FITNESS_LAST_RESORT) {
		e->is_successor = true;
		begin_probing(e, now_ms);
	}
}

/* Decides between two holders that get no heartbeats from each other. A host
 * without a running daemon never wins: it would not announce the address. */
static void
meet_rival(struct election *e, struct election_peer *p, uint64_t now_ms)
{
	if (p->rival_until_ms <= now_ms)
		p->rival_ms = now_ms;
	p->rival_until_ms = now_ms + RECENT_MS;
	if (p->probes_until_ms <= now_ms)
		return;
	if (e->yields_until_ms > now_ms ||
	    (p->rival_ms + RIVAL_MS <= now_ms && strcmp(p->id, e->self) < 0))
		stand_by(e, now_ms + SILENCE_MS);
}

void
election_on_claim(struct election *e, uint64_t mac, uint64_t now_ms)
{
	struct election_peer *p = peer_by_mac(e, mac);

	e->is_cut_off = false;
	if (p == NULL && e->state != ELECTION_STANDBY) {
		e->stranger = mac;
		e->stranger_until_ms = now_ms + STRANGER_MS;
	}
	if (e->state != ELECTION_HOLDING)
		stand_by(e, now_ms + SILENCE_MS);
	else if (p != NULL)
		meet_rival(e, p, now_ms);
	e->announcements = 0;
}

/* If two hosts probe at the same time, the one with the lower MAC continues. A
 * peer that starts probing may be a rival from the other side of a
 * partition. */
void
election_on_probe(struct election *e, uint64_t mac, uint64_t now_ms)
{
	struct election_peer *p = peer_by_mac(e, mac);

	if (e->state == ELECTION_PROBING && mac < e->mac)
		stand_by(e, now_ms + TURN_MS);
	else if (e->state == ELECTION_PROBING && mac > e->mac)
		e->actions |= ELECTION_PROBE;
	if (p == NULL)
		return;
	if (p->probes_until_ms <= now_ms) {
		e->announcements = 0;
		if (e->state == ELECTION_HOLDING)
			e->actions |= ELECTION_PROBE;
	}
	p->probes_until_ms = now_ms + RECENT_MS;
}

void
election_on_router(struct election *e)
{
	if (e->yields_until_ms > e->probe_ms)
		e->announcements = 0;
	e->has_contact = true;
}
