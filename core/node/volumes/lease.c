/* lease.c - see lease.h. */
#include "core/node/volumes/lease.h"

#include "core/base/rand.h"
#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/node/node_impl.h"

#define ASKS_PER_LEASE 15
#define LEASE_MIN_MS 1000
#define AGE_UNKNOWN_MS (INT64_C(1) << 40)
#define UNANSWERED 5   /* requests, the last of which may be on its way */
#define FIRST_BYTE 'L' /* of our packets; gossip's is its version */

/* For one guard of a live copy. */
struct lease {
	const char *name, *id, *peer;
	uint64_t epoch, number;
	uint64_t since_ms, until_ms;
	uint64_t span_ms; /* of the last answer */
	uint64_t ask_ms;
	unsigned asks; /* since the last answer */
	bool enforced, lapsed;
};

/* For one standby. An earlier daemon may have promised until just now. */
struct promise {
	const char *id;
	uint64_t asked_ms, until_ms;
	int64_t as_of;
	int64_t as_of_ms; /* the same on the clock that is never set */
	/* The nonces of the home's daemon that asked most recently, and of the
	 * daemon that has sent its last sync. */
	uint64_t nonce, final_nonce;
	bool lapsed;
	bool home_shuts_down; /* the daemon of nonce has asked for a last sync
			       */
	bool predates_boot;   /* no sync since this host's clean shutdown */
};

/* The answer repeats the request. */
struct packet {
	bool is_answer;
	const char *id, *standby;
	uint64_t epoch, nonce, asked_ms;
	/* The answer may shorten it. 0, from an earlier release: LEASE_MS. */
	uint64_t lease_ms;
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
	U64(lease_ms, "LeaseMs", 7, 0));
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

/* ---- the disk ------------------------------------------------------------ */

static void
add_lease(struct node *n, const struct node_leases *old,
	  const struct volume_fact *f, const struct volume_guard *g)
{
	struct node_leases *all = &n->volumes.leases;
	const struct lease *had = lease_of(old, f, g);
	struct lease *l = array_push(&all->leases, &all->arena);

	*l = had != NULL ? *had
			 : (struct lease){ .epoch = f->epoch,
					   .number = g->number,
					   .since_ms = n->now.mono_ms,
					   .span_ms = LEASE_MS };
	l->name = arena_strdup(&all->arena, f->name);
	l->id = arena_strdup(&all->arena, f->id);
	l->peer = arena_strdup(&all->arena, g->peer);
	*array_push(&n->volumes.gate.leases, &all->arena) =
		(struct volume_lease){ l->name, l->until_ms };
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
			 : (struct promise){ .asked_ms = n->now.mono_ms,
					     .until_ms = n->now.mono_ms +
							 LEASE_PROMISE_MS };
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

void
lease_take_facts(struct node *n)
{
	const struct volume_report *r = &n->volumes.gate.report;
	struct node_leases old = n->volumes.leases;

	n->volumes.leases = (struct node_leases){ .nonce = old.nonce };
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

static uint64_t
ordered_span(const struct node *n, const char *id)
{
	const struct volume_orders *all = &n->volumes.gate.orders;

	for (uint32_t i = 0; i < all->all.count; i++)
		if (all->all.v[i].verb == VOLUME_STANDBY &&
		    str_eq(all->all.v[i].id, id))
			return span_of(all->all.v[i].lease_ms);
	return LEASE_MS;
}

/* A shorter lease does not revoke a longer one. */
static void
take_request(struct node *n, const char *addr, struct packet q)
{
	const struct volume_fact *f = volume_report_copy(
		&n->volumes.gate.report, COPY_STANDBY, q.id, 0);
	struct promise *p = promise_of(&n->volumes.leases, q.id);

	if (p == NULL || !volume_fact_is(f, q.id, q.epoch) || !f->complete ||
	    !str_empty(f->move) || !str_eq(q.standby, n->node_id))
		return;
	n->volumes.dirty |= p->lapsed;
	p->lapsed = false;
	if (q.nonce != p->final_nonce)
		p->final_nonce = 0;
	p->home_shuts_down &= q.nonce == p->nonce;
	p->nonce = q.nonce;
	p->asked_ms = n->now.mono_ms;
	q.lease_ms = q.lease_ms != 0 ? ordered_span(n, q.id) : LEASE_MS;
	p->until_ms =
		max_u64(p->until_ms,
			p->asked_ms + q.lease_ms * LEASE_PROMISE_MS / LEASE_MS);
	q.is_answer = true;
	send_to(n, addr, &q);
}

static void
take_answer(struct node *n, const struct packet *q)
{
	struct node_leases *all = &n->volumes.leases;
	const uint64_t span_ms = span_of(q->lease_ms);

	if (q->nonce != all->nonce || q->asked_ms > n->now.mono_ms)
		return;
	for (uint32_t i = 0; i < all->leases.count; i++) {
		struct lease *l = &all->leases.v[i];

		if (l->epoch != q->epoch || !str_eq(l->id, q->id) ||
		    !str_eq(l->peer, q->standby) || q->asked_ms < l->since_ms)
			continue;
		n->volumes.dirty |= l->asks >= UNANSWERED;
		l->since_ms =
			q->asked_ms + 1; /* earlier answers are of no use now */
		l->span_ms = span_ms;
		l->asks = (unsigned)((n->now.mono_ms - q->asked_ms) *
				     ASKS_PER_LEASE / span_ms);
		l->until_ms = max_u64(l->until_ms, q->asked_ms + span_ms);
		n->volumes.gate.leases.v[i].until_ms = l->until_ms;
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

	if (bytes == NULL || p->len == 0 || bytes[0] != FIRST_BYTE)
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

static void
ask(struct node *n, struct lease *l)
{
	const bool lapsed = l->until_ms != 0 && l->until_ms <= n->now.mono_ms;

	if (disk_probe_fault(n) != NULL)
		return;
	if (lapsed && !l->lapsed)
		journal_say(n, true,
			    "the tasks of volume %s are paused until its "
			    "standby or a manager responds",
			    l->name);
	l->lapsed = lapsed;
	n->volumes.dirty |= ++l->asks >= UNANSWERED;
	send_to(n, alive_addr(n, l->peer),
		&(struct packet){ false, l->id, l->peer, l->epoch,
				  n->volumes.leases.nonce, n->now.mono_ms,
				  LEASE_MS });
}

/* One promise covers all leases that were given before the guard came. */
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
			l->ask_ms =
				n->now.mono_ms + l->span_ms / ASKS_PER_LEASE;
			ask(n, l);
		}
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
				(l->asks >= UNANSWERED ||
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
