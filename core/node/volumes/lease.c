/* lease.c - see lease.h. */
#include "core/node/volumes/lease.h"

#include <stdio.h>
#include <string.h>

#include "core/base/hash.h"
#include "core/base/rand.h"
#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/node/node_impl.h"

#define ASKS_PER_LEASE 15
#define LEASE_MIN_MS 1000
/* A short lease is requested as rarely as a long one, but repeated sooner. */
#define SHORT_AGAIN_MS 375
#define DOUBTED 3 /* requests, after which the standby may be dead */
/* After such a gap between two answers, long leases are requested for a while.
 */
#define HICCUP_MS 2500
#define WARY_MS 60000
#define AGE_UNKNOWN_MS (INT64_C(1) << 40)
#define UNANSWERED 5 /* requests, the last of which may be on its way */
/* After so many answers that had no effect, the home cannot receive them. */
#define UNHEARD 3
#define FIRST_BYTE 'L' /* of our packets; gossip's is its version */

/* For one guard of a live copy. */
struct lease {
	const char *name, *id, *peer;
	uint64_t epoch, number;
	uint64_t since_ms, until_ms;
	uint64_t span_ms;      /* of the last answer */
	uint64_t extension_ms; /* 0: the last answer gave no short lease */
	uint64_t ask_ms, wary_ms;
	unsigned asks;	     /* since the last answer */
	uint64_t doubted_ms; /* when asks reached DOUBTED */
	bool is_unanswered;  /* as reported to the leader */
	bool enforced, lapsed;
	bool is_only; /* the copy has no other guard */
};

/* For one standby. */
struct promise {
	const char *id;
	uint64_t asked_ms, until_ms;
	int64_t as_of;
	int64_t as_of_ms; /* the same on the clock that is never set */
	/* The nonces of the home's daemon that asked most recently, and of the
	 * daemon that has sent its last sync. */
	uint64_t nonce, final_nonce;
	unsigned unheard; /* consecutive requests with is_frozen */
	bool lapsed, is_short;
	bool home_shuts_down; /* the daemon of nonce has asked for a last sync
			       */
	bool predates_boot;   /* no sync since this host's clean shutdown */
};

/* The answer repeats the request. */
struct packet {
	bool is_answer;
	const char *id, *standby;
	uint64_t epoch, nonce, asked_ms;
	uint64_t lease_ms; /* the answer may shorten it */
	/* The supervisors can extend it; in the answer: they may have to. */
	bool is_short;
	bool is_frozen; /* the lease has expired, as no answer has arrived */
	/* The lease has expired, or this daemon has not had one yet. */
	bool may_have_expired;
};

/* clang-format off */
#define THIS struct packet
LOCAL_TYPE(packet, "LeasePacket",
	BOOL(is_answer, "IsAnswer", 1, 0),
	STRING(id, "ID", 2, 0),
	STRING(standby, "Standby", 3, 0),
	U64(epoch, "Epoch", 4, 0),
	U64(nonce, "Nonce", 5, 0),
	U64(asked_ms, "AskedMs", 6, 0),
	U64(lease_ms, "LeaseMs", 7, 0),
	BOOL(is_short, "IsShort", 8, 0),
	BOOL(is_frozen, "IsFrozen", 9, OMIT),
	BOOL(may_have_expired, "MayHaveExpired", 10, OMIT));
#undef THIS
/* clang-format on */

static void
send_to(struct node *n, const char *addr, const struct packet *p)
{
	owned(buf_fini) struct buf out = { 0 };

	buf_putc(&out, FIRST_BYTE);
	model_pack(&packet_type, p, &out);
	alive_send(n, addr, out.p, out.len);
}

static uint64_t
promise_ms(uint64_t lease_ms)
{
	return lease_ms * LEASE_PROMISE_MS / LEASE_MS;
}

static struct lease *
lease_of(const struct node_leases *all, const struct volume_fact *f,
	 const struct volume_guard *g)
{
	for (uint32_t i = 0; i < all->leases.count; i++) {
		struct lease *l = &all->leases.v[i];

		if (l->number == g->number &&
		    volume_fact_is(f, l->id, l->epoch) &&
		    str_eq(l->peer, g->peer) && str_eq(l->name, f->name))
			return l;
	}
	return NULL;
}

static struct promise *
promise_of(const struct node_leases *all, const char *id)
{
	for (uint32_t i = 0; i < all->promises.count; i++)
		if (str_eq(all->promises.v[i].id, id))
			return &all->promises.v[i];
	return NULL;
}

static void
ref_of(const char *id, uint64_t epoch, const char *standby,
       uint8_t ret[LEASE_REF_BYTES])
{
	uint64_t h = hash_add(HASH_BEGIN, id, strlen(id) + 1);

	h = hash_mix(hash_add(h, standby, strlen(standby))) + epoch;
	for (unsigned i = 0; i < LEASE_REF_BYTES; i++)
		ret[i] = (uint8_t)(h >> 8 * i);
}

/* Copies the lease with this index to the gate. */
static void
publish(struct node *n, uint32_t i)
{
	const struct lease *l = &n->volumes.leases.leases.v[i];
	struct volume_lease *to = &n->volumes.gate.leases.v[i];
	const char *addr = str_or(alive_addr(n, l->peer), "");

	to->until_ms = l->until_ms;
	to->extension_ms = addr[0] != '\0' ? l->extension_ms : 0;
	snprintf(to->standby_addr, sizeof(to->standby_addr), "%s", addr);
}

/* ---- the disk ------------------------------------------------------------ */

static void
add_lease(struct node *n, const struct node_leases *old,
	  const struct volume_fact *f, const struct volume_guard *g)
{
	struct node_leases *all = &n->volumes.leases;
	const struct lease *had = lease_of(old, f, g);
	struct lease *l = array_push(&all->leases, &all->arena);
	struct volume_lease *to;

	*l = had != NULL ? *had
			 : (struct lease){ .epoch = f->epoch,
					   .number = g->number,
					   .since_ms = n->now.mono_ms,
					   .span_ms = LEASE_MS };
	l->name = arena_strdup(&all->arena, f->name);
	l->id = arena_strdup(&all->arena, f->id);
	l->peer = arena_strdup(&all->arena, g->peer);
	l->is_only = f->guards.count == 1;
	to = array_push(&n->volumes.gate.leases, &all->arena);
	*to = (struct volume_lease){ .name = l->name };
	ref_of(str_or(f->id, ""), f->epoch, g->peer, to->ref);
	publish(n, all->leases.count - 1);
	if (all->nonce == 0)
		all->nonce = rand_next(&n->rand_state);
}

static void
add_promise(struct node *n, const struct node_leases *old,
	    const struct volume_fact *f)
{
	struct node_leases *all = &n->volumes.leases;
	const struct promise *had = promise_of(old, f->id);
	struct promise *p = array_push(&all->promises, &all->arena);
	const int64_t age_ms = (n->now.wall_ns - f->as_of) / NS_PER_MS;

	*p = had != NULL ? *had
			 : (struct promise){ .asked_ms = n->now.mono_ms };
	if (had == NULL)
		p->until_ms = max_u64(all->unknown_until_ms,
				      p->asked_ms + promise_ms(LEASE_SHORT_MS));
	p->id = arena_strdup(&all->arena, f->id);
	p->predates_boot =
		had != NULL ? had->predates_boot && had->as_of == f->as_of
			    : n->volumes.shutdown.is_stored;
	/* A state from the future has an unknown age. */
	if (p->as_of != f->as_of)
		p->as_of_ms = (int64_t)n->now.mono_ms -
			      (age_ms < 0 ? AGE_UNKNOWN_MS : age_ms);
	p->as_of = f->as_of;
}

/* An earlier daemon may have promised until just now. A standby may also vanish
 * from the facts, and return. */
static void
remember_promises(struct node *n, const struct node_leases *old)
{
	struct node_leases *all = &n->volumes.leases;

	all->unknown_until_ms = old->unknown_until_ms;
	if (all->unknown_until_ms == 0 && n->volumes.is_resumed)
		all->unknown_until_ms = n->now.mono_ms + LEASE_PROMISE_MS;
	for (uint32_t i = 0; i < old->promises.count; i++)
		if (volume_report_copy(&n->volumes.gate.report, COPY_STANDBY,
				       old->promises.v[i].id, 0) == NULL)
			all->unknown_until_ms =
				max_u64(all->unknown_until_ms,
					old->promises.v[i].until_ms);
}

void
lease_take_facts(struct node *n)
{
	const struct volume_report *r = &n->volumes.gate.report;
	struct node_leases old = n->volumes.leases;

	n->volumes.leases = (struct node_leases){ .nonce = old.nonce };
	remember_promises(n, &old);
	n->volumes.gate.leases.v = NULL;
	n->volumes.gate.leases.count = 0;
	for (uint32_t i = 0; i < r->facts.count; i++) {
		const struct volume_fact *f = &r->facts.v[i];

		for (uint32_t k = 0;
		     f->role == COPY_LIVE && k < f->guards.count; k++)
			add_lease(n, &old, f, &f->guards.v[k]);
		if (f->role == COPY_STANDBY)
			add_promise(n, &old, f);
	}
	arena_fini(&old.arena);
}

/* ---- clean shutdowns of this host ---------------------------------------- */

void
lease_record_shutdown(struct node *n)
{
	if (!work_is_in_cluster(n) || n->volumes.shutdown.is_stored ||
	    (n->volumes.gate.known && n->volumes.leases.promises.count == 0))
		return;
	disk_identity(n, ROW_SHUT_DOWN, "1", 1);
	n->volumes.shutdown = (struct shutdown_record){ true, n->disk.seq };
}

bool
lease_is_recording(const struct node *n)
{
	return n->volumes.shutdown.seq > n->disk.durable_seq;
}

static void
forget_shutdown(struct node *n)
{
	const struct node_leases *all = &n->volumes.leases;

	if (!n->volumes.shutdown.is_stored || !n->volumes.gate.known ||
	    n->stop.host_down)
		return;
	for (uint32_t i = 0; i < all->promises.count; i++)
		if (all->promises.v[i].predates_boot)
			return;
	batch_row_delete(disk_batch(n), TABLE_IDENTITY, ROW_SHUT_DOWN);
	n->volumes.shutdown.is_stored = false;
}

/* ---- packets ------------------------------------------------------------- */

static uint64_t
span_of(uint64_t lease_ms)
{
	return lease_ms >= LEASE_MIN_MS ? min_u64(lease_ms, LEASE_MS)
					: LEASE_MS;
}

static const struct volume_order *
order_of(const struct node *n, const char *id)
{
	const struct volume_orders *all = &n->volumes.gate.orders;

	for (uint32_t i = 0; i < all->all.count; i++)
		if (all->all.v[i].verb == VOLUME_STANDBY &&
		    str_eq(all->all.v[i].id, id))
			return &all->all.v[i];
	return NULL;
}

static bool
is_needed_for_quorum(const struct node *n)
{
	uint64_t voters = 0, others = 0;

	if (n->phase != NODE_MANAGER)
		return false;
	state_each (struct node_object, o, n->state, OBJECT_NODE) {
		voters += o->raft_id != 0;
		others += o->raft_id != 0 && o->status.state == NODE_READY &&
			  !str_eq(o->head.id, n->node_id);
	}
	return 2 * others <= voters;
}

/* If the standby dies, a leader has to release the home before its lease
 * expires. A short lease needs a cluster that can do so quickly. */
static bool
has_quick_leader(const struct node *n)
{
	return session_is_open(n) && alive_extra_ms(n) == 0;
}

static bool
may_promise(const struct volume_fact *f)
{
	return f != NULL && f->complete && str_empty(f->move);
}

/* A shorter lease does not revoke a longer one. */
static void
promise(struct node *n, struct promise *p, uint64_t lease_ms)
{
	const bool was_short = p->is_short;

	p->until_ms = max_u64(p->until_ms, p->asked_ms + promise_ms(lease_ms));
	p->is_short = p->until_ms <= p->asked_ms + promise_ms(LEASE_SHORT_MS);
	n->volumes.dirty |= p->is_short != was_short;
	if (!p->lapsed || p->until_ms <= n->now.mono_ms)
		return;
	p->lapsed = false;
	n->volumes.dirty = true;
}

static void
count_unheard(struct node *n, struct promise *p, bool is_frozen)
{
	const bool was_unheard = p->unheard == UNHEARD;

	p->unheard = is_frozen ? p->unheard + !was_unheard : 0;
	n->volumes.dirty |= was_unheard != (p->unheard == UNHEARD);
}

/* A disk that is reverted may bring back a standby that has taken over since.
 * Only the leader knows that, so an expired lease needs its order o. */
static bool
may_renew(const struct packet *q, const struct volume_order *o)
{
	return !q->may_have_expired || (o != NULL && o->epoch == q->epoch);
}

static void
take_request(struct node *n, const char *addr, struct packet q)
{
	const struct volume_fact *f = volume_report_copy(
		&n->volumes.gate.report, COPY_STANDBY, q.id, 0);
	struct promise *p = promise_of(&n->volumes.leases, q.id);
	const struct volume_order *o = order_of(n, q.id);

	if (p == NULL || !volume_fact_is(f, q.id, q.epoch) || !may_promise(f) ||
	    !str_eq(q.standby, n->node_id) || !may_renew(&q, o))
		return;
	if (q.nonce != p->final_nonce)
		p->final_nonce = 0;
	p->home_shuts_down &= q.nonce == p->nonce;
	p->nonce = q.nonce;
	p->asked_ms = n->now.mono_ms;
	count_unheard(n, p, q.is_frozen);
	q.is_short = q.is_short && o != NULL && o->allows_short_lease &&
		     has_quick_leader(n) && !is_needed_for_quorum(n);
	q.lease_ms = q.is_short			    ? LEASE_SHORT_MS
		     : q.lease_ms != 0 && o != NULL ? span_of(o->lease_ms)
						    : LEASE_MS;
	promise(n, p, q.lease_ms);
	q.is_answer = true;
	send_to(n, addr, &q);
}

/* Returns the promise that ref names, unless its standby is sealed. */
static struct promise *
promise_at(const struct node *n, const uint8_t *ref)
{
	const struct volume_report *r = &n->volumes.gate.report;
	uint8_t own[LEASE_REF_BYTES];

	for (uint32_t i = 0; i < r->facts.count; i++) {
		const struct volume_fact *f = &r->facts.v[i];

		if (f->role != COPY_STANDBY || !may_promise(f))
			continue;
		ref_of(str_or(f->id, ""), f->epoch, n->node_id, own);
		if (memcmp(own, ref, sizeof(own)) == 0)
			return promise_of(&n->volumes.leases, f->id);
	}
	return NULL;
}

/* The supervisor counts from a request that was answered, and asked_ms is no
 * earlier than its arrival. Repeating an extension therefore gains no time. */
static void
take_extension(struct node *n, const char *addr, const uint8_t *p, size_t len)
{
	const size_t refs_len = len - min_u64(len, LEASE_RECEIPT_BYTES);
	const size_t count = refs_len / LEASE_REF_BYTES;
	struct promise *all[LEASE_REFS_MAX];

	if (count == 0 || count > LEASE_REFS_MAX ||
	    refs_len % LEASE_REF_BYTES != 0)
		return;
	for (size_t i = 0; i < count; i++) {
		all[i] = promise_at(n, p + i * LEASE_REF_BYTES);
		if (all[i] == NULL)
			return;
	}
	for (size_t i = 0; i < count; i++)
		promise(n, all[i], LEASE_MS);
	alive_order(n, &(struct gossip_order){ .verb = GOSSIP_RECEIPT,
					       .addr = addr,
					       .p = p + refs_len,
					       .len = LEASE_RECEIPT_BYTES });
}

/* Returns whether the lease ends soon after its last request. */
static bool
is_short(const struct lease *l)
{
	return l->extension_ms != 0 &&
	       l->until_ms < l->since_ms + LEASE_SHORT_MS + HICCUP_MS;
}

static uint64_t
ask_again_ms(const struct lease *l)
{
	return is_short(l) ? SHORT_AGAIN_MS : l->span_ms / ASKS_PER_LEASE;
}

static void
be_wary(struct node *n, struct lease *l)
{
	if (l->extension_ms != 0)
		journal_say(n, false,
			    "the lease of volume %s was renewed late; it is "
			    "long for the next minute, so a failover takes "
			    "longer",
			    l->name);
	l->wary_ms = n->now.mono_ms + WARY_MS;
}

static void
renew(struct node *n, struct lease *l, const struct packet *q)
{
	const uint64_t now_ms = n->now.mono_ms;

	if (l->until_ms != 0 && now_ms >= l->since_ms + HICCUP_MS)
		be_wary(n, l);
	l->since_ms = q->asked_ms + 1; /* earlier answers are of no use now */
	l->until_ms = max_u64(l->until_ms, q->asked_ms + span_of(q->lease_ms));
	l->extension_ms = q->is_short ? q->asked_ms + LEASE_MS : 0;
	l->span_ms = q->is_short ? LEASE_MS : span_of(q->lease_ms);
	l->asks = (unsigned)((now_ms - q->asked_ms) / ask_again_ms(l));
	l->ask_ms =
		max_u64(l->ask_ms, q->asked_ms + l->span_ms / ASKS_PER_LEASE);
}

static void
take_answer(struct node *n, const struct packet *q)
{
	struct node_leases *all = &n->volumes.leases;

	if (q->nonce != all->nonce || q->asked_ms > n->now.mono_ms)
		return;
	for (uint32_t i = 0; i < all->leases.count; i++) {
		struct lease *l = &all->leases.v[i];

		if (l->epoch != q->epoch || !str_eq(l->id, q->id) ||
		    !str_eq(l->peer, q->standby) || q->asked_ms < l->since_ms)
			continue;
		renew(n, l, q);
		publish(n, i);
		all->is_renewed = true;
	}
}

bool
lease_take_packet(struct node *n, const struct gossip_packet *p)
{
	owned(arena_fini) struct arena a = { 0 };
	const uint8_t *bytes = p->p;
	struct packet q;
	struct err e;

	if (bytes == NULL || p->len == 0)
		return false;
	if (bytes[0] == LEASE_EXTEND_BYTE) {
		take_extension(n, p->addr, bytes + 1, p->len - 1);
		return true;
	}
	if (bytes[0] != FIRST_BYTE)
		return false;
	if (model_unpack(&packet_type, bytes + 1, p->len - 1, &a, &q, &e) < 0)
		return true;
	if (q.is_answer)
		take_answer(n, &q);
	else
		take_request(n, p->addr, q);
	return true;
}

void
lease_take_last_sync(struct node *n, const char *id, uint64_t nonce,
		     bool is_done)
{
	struct promise *p = promise_of(&n->volumes.leases, id);

	if (p == NULL || p->nonce != nonce)
		return;
	p->home_shuts_down = true;
	if (is_done)
		p->final_nonce = nonce;
}

/* ---- time ---------------------------------------------------------------- */

static bool
may_be_short(const struct node *n, const struct lease *l)
{
	return l->is_only && l->wary_ms <= n->now.mono_ms &&
	       has_quick_leader(n) && agent_extends_lease(n->agent, l->name);
}

/* After a stall of this daemon, the supervisors have probably extended the
 * lease. The standby may be the manager that a worker needs to be released. */
static void
ask(struct node *n, struct lease *l)
{
	const bool lapsed = l->until_ms != 0 &&
			    (l->asks >= UNANSWERED
				     ? l->until_ms
				     : max_u64(l->until_ms, l->extension_ms)) <=
				    n->now.mono_ms;
	const bool may_have_expired = l->until_ms <= n->now.mono_ms;

	if (disk_probe_fault(n) != NULL)
		return;
	if (lapsed && !l->lapsed)
		journal_say(n, true,
			    "the tasks of volume %s are paused until its "
			    "standby or a manager responds",
			    l->name);
	l->lapsed = lapsed;
	if (++l->asks == DOUBTED) {
		l->doubted_ms = n->now.mono_ms;
		session_probe(n);
	}
	if (l->asks == DOUBTED && is_short(l))
		session_manager_dead(n, l->peer);
	send_to(n, alive_addr(n, l->peer),
		&(struct packet){ false, l->id, l->peer, l->epoch,
				  n->volumes.leases.nonce, n->now.mono_ms,
				  LEASE_MS, may_be_short(n, l),
				  may_have_expired && l->asks > UNANSWERED,
				  may_have_expired });
}

/* The leader then disarms the standby. If its order to drop the guard could not
 * arrive, the tasks would stay frozen, and no failover would replace them. */
static void
judge_silence(struct node *n, struct lease *l)
{
	const bool was_unanswered = l->is_unanswered;

	l->is_unanswered =
		l->asks >= UNANSWERED &&
		(was_unanswered || session_was_answered(n, l->doubted_ms));
	n->volumes.dirty |= l->is_unanswered != was_unanswered;
}

static void
step_leases(struct node *n)
{
	struct node_leases *all = &n->volumes.leases;

	if (all->is_renewed) {
		agent_gate_changed(n->agent, n->now);
		work_drain(n);
	}
	all->is_renewed = false;
	for (uint32_t i = 0; i < all->leases.count; i++) {
		struct lease *l = &all->leases.v[i];

		if (!l->enforced && l->until_ms != 0 &&
		    agent_enforces_lease(n->agent, l->name))
			n->volumes.dirty = l->enforced = true;
		if (l->ask_ms <= n->now.mono_ms) {
			l->ask_ms = n->now.mono_ms + ask_again_ms(l);
			ask(n, l);
		}
		judge_silence(n, l);
	}
}

void
lease_step(struct node *n)
{
	const struct node_leases *all = &n->volumes.leases;

	step_leases(n);
	forget_shutdown(n);
	for (uint32_t i = 0; i < all->promises.count; i++) {
		struct promise *p = &all->promises.v[i];

		if (!p->lapsed && p->until_ms <= n->now.mono_ms)
			n->volumes.dirty = p->lapsed = true;
	}
}

uint64_t
lease_deadline(const struct node *n)
{
	const struct node_leases *all = &n->volumes.leases;
	uint64_t at = UINT64_MAX;

	for (uint32_t i = 0; i < all->leases.count; i++)
		at = min_u64(at, all->leases.v[i].ask_ms);
	for (uint32_t i = 0; i < all->promises.count; i++)
		if (!all->promises.v[i].lapsed)
			at = min_u64(at, all->promises.v[i].until_ms);
	return at;
}

void
lease_report(struct node *n, struct volume_report *to)
{
	const struct node_leases *all = &n->volumes.leases;

	for (uint32_t i = 0; i < to->facts.count; i++)
		for (uint32_t k = 0; k < to->facts.v[i].guards.count; k++) {
			struct volume_guard *g = &to->facts.v[i].guards.v[k];
			const struct lease *l =
				lease_of(all, &to->facts.v[i], g);

			g->enforced = l != NULL && l->enforced;
			g->unanswered =
				l != NULL &&
				(l->is_unanswered ||
				 last_sync_has_failed(n, l->id, l->peer));
		}
	for (uint32_t i = 0; i < all->promises.count; i++) {
		const struct promise *p = &all->promises.v[i];
		const uint64_t due_ms = p->asked_ms + LEASE_MS / ASKS_PER_LEASE;
		const int64_t loss_ms = (int64_t)due_ms - p->as_of_ms;

		*array_add(&to->standbys,
			   &n->step.arena) = (struct standby_status){
			p->id,
			.lapsed = p->lapsed,
			.is_unheard = p->unheard == UNHEARD,
			.has_short_lease = p->is_short,
			.is_final = p->lapsed && p->final_nonce != 0,
			.missed_last_sync = p->predates_boot ||
					    (p->lapsed && p->home_shuts_down &&
					     p->final_nonce == 0),
			.loss_ms = p->lapsed && loss_ms > 0 ? (uint64_t)loss_ms
							    : 0,
			.tail_ms = p->lapsed
					   ? max_u64(p->until_ms, due_ms + 1) -
						     due_ms
					   : 0
		};
	}
}
