/* last_sync.c - see last_sync.h. */
#include "core/node/volumes/last_sync.h"

#include "core/base/rand.h"
#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/node/node_impl.h"

#define STEP_MS 200
/* For a task after its grace period, an answer, and the leader. */
#define WAIT_MS 5000
/* From the start of the shutdown. With WAIT_MS, that is less than a minute. */
#define SYNC_END_MS 53000
#define FIRST_BYTE 'S' /* of a packet; see lease.c */

/* One standby of one volume. */
struct last_sync_peer {
	const char *name, *id, *node_id;
	uint64_t epoch;
	enum last_sync_word word;
	uint64_t word_ms; /* 0: it was not asked yet */
};

/* The answer repeats the request, with another word. */
struct packet {
	uint64_t word;
	const char *id, *standby;
	uint64_t epoch, nonce;
};

/* clang-format off */
#define THIS struct packet
LOCAL_TYPE(packet, "LastSyncPacket",
	U64(word, "Word", 1, 0),
	STRING(id, "ID", 2, 0),
	STRING(standby, "Standby", 3, 0),
	U64(epoch, "Epoch", 4, 0),
	U64(nonce, "Nonce", 5, 0));
#undef THIS
/* clang-format on */

static struct last_sync_peer *
find(const struct last_sync *s, const char *id, const char *node_id)
{
	for (uint32_t i = 0; i < s->peers.count; i++)
		if (str_eq(s->peers.v[i].id, id) &&
		    str_eq(s->peers.v[i].node_id, node_id))
			return &s->peers.v[i];
	return NULL;
}

bool
last_sync_has(const struct node *n, const char *name)
{
	const struct last_sync *s = &n->volumes.last_sync;

	for (uint32_t i = 0; i < s->peers.count; i++)
		if (str_eq(s->peers.v[i].name, name))
			return true;
	return false;
}

bool
last_sync_has_failed(const struct node *n, const char *id, const char *peer)
{
	const struct last_sync *s = &n->volumes.last_sync;
	const struct last_sync_peer *p = find(s, id, peer);

	return s->has_begun && (p == NULL || p->word == LAST_SYNC_FAILED);
}

/* ---- the writers --------------------------------------------------------- */

static void
add_peer(struct node *n, const struct volume_fact *f, const char *node_id)
{
	struct last_sync *s = &n->volumes.last_sync;
	struct arena *a = &s->arena;

	if (f == NULL || find(s, f->id, node_id) != NULL)
		return;
	*array_push(&s->peers, a) = (struct last_sync_peer){
		arena_strdup(a, f->name), arena_strdup(a, f->id),
		arena_strdup(a, node_id), f->epoch, .word = LAST_SYNC_ASK
	};
	(void)agent_writers(n->agent, f->name, a, &s->writers);
}

/* A daemon that has no orders yet knows only the guards. */
static void
find_peers(struct node *n)
{
	const struct volume_gate *g = &n->volumes.gate;

	for (uint32_t i = 0; i < g->orders.all.count; i++) {
		const struct volume_order *o = &g->orders.all.v[i];

		if (o->verb == VOLUME_OFFER && o->pause_ms > 0)
			add_peer(n, volume_report_live(&g->report, o->name),
				 o->peer);
	}
	for (uint32_t i = 0; i < g->report.facts.count; i++) {
		const struct volume_fact *f = &g->report.facts.v[i];

		for (uint32_t k = 0; k < f->guards.count; k++)
			add_peer(n, f, f->guards.v[k].peer);
	}
}

/* If the disk has failed, the standby should take over without a last sync. */
bool
last_sync_begin(struct node *n)
{
	struct last_sync *s = &n->volumes.last_sync;

	if (s->has_begun || n->stop.asked || !work_is_in_cluster(n) ||
	    !n->work.scanned || disk_probe_fault(n) != NULL)
		return false;
	find_peers(n);
	if (s->peers.count == 0)
		return false;
	for (uint32_t i = 0; i < s->writers.count; i++)
		s->writers.v[i] = arena_strdup(&s->arena, s->writers.v[i]);
	s->until_ms = n->now.mono_ms + WAIT_MS +
		      agent_stop_writers(n->agent, &s->writers, n->now);
	work_drain(n);
	if (n->volumes.leases.nonce == 0)
		n->volumes.leases.nonce = rand_next(&n->rand_state);
	s->has_begun = true;
	s->step_ms = n->now.mono_ms + STEP_MS;
	return true;
}

bool
last_sync_take_report(struct node *n, const struct runner_report *r)
{
	struct last_sync *s = &n->volumes.last_sync;

	for (uint32_t i = 0; i < s->writers.count; i++)
		if ((r->event == RUNNER_EXITED || r->event == RUNNER_FAILED) &&
		    str_eq(s->writers.v[i], r->task_id))
			s->writers.v[i] = s->writers.v[--s->writers.count];
	return s->has_begun;
}

bool
last_sync_drops(const struct node *n, const struct agent_out *out)
{
	return n->volumes.last_sync.has_begun &&
	       (out->type != AGENT_ORDER || out->order->verb != RUNNER_LEASE);
}

/* ---- the standbys -------------------------------------------------------- */

static void
send_to(struct node *n, const char *addr, const struct packet *p)
{
	owned(buf_fini) struct buf out = { 0 };

	buf_putc(&out, FIRST_BYTE);
	model_pack(&packet_type, p, &out);
	alive_send(n, addr, out.p, out.len);
}

static void
take_word(struct node *n, struct last_sync_peer *p, enum last_sync_word word)
{
	if (p == NULL || p->word >= LAST_SYNC_DONE)
		return;
	p->word = word;
	p->word_ms = n->now.mono_ms;
	if (word != LAST_SYNC_FAILED)
		return;
	n->volumes.dirty = true;
	journal_say(n, true,
		    "the standby of volume %s on node %s did not receive the "
		    "latest changes",
		    p->name, p->node_id);
}

bool
last_sync_take_packet(struct node *n, const struct gossip_packet *p)
{
	owned(arena_fini) struct arena a = { 0 };
	const uint8_t *bytes = p->p;
	struct packet q;
	struct err e;

	if (bytes == NULL || p->len == 0 || bytes[0] != FIRST_BYTE)
		return false;
	if (model_unpack(&packet_type, bytes + 1, p->len - 1, &a, &q, &e) < 0)
		return true;
	if (q.word == LAST_SYNC_ASK && str_eq(q.standby, n->node_id)) {
		q.word = mirrors_hurry(n, q.id, q.epoch, q.nonce);
		lease_take_last_sync(n, q.id, q.nonce,
				     q.word == LAST_SYNC_DONE);
		send_to(n, p->addr, &q);
	} else if (q.word > LAST_SYNC_ASK && q.word <= LAST_SYNC_FAILED &&
		   q.nonce == n->volumes.leases.nonce) {
		take_word(n, find(&n->volumes.last_sync, q.id, q.standby),
			  (enum last_sync_word)q.word);
	}
	return true;
}

static bool
is_guarded(const struct node *n, const struct last_sync_peer *p)
{
	const struct volume_fact *f =
		volume_report_live(&n->volumes.gate.report, p->name);

	for (uint32_t i = 0; f != NULL && i < f->guards.count; i++)
		if (str_eq(f->guards.v[i].peer, p->node_id))
			return true;
	return false;
}

/* Returns whether the node still waits for it. */
static bool
step_peer(struct node *n, struct last_sync_peer *p)
{
	struct last_sync *s = &n->volumes.last_sync;
	const uint64_t now_ms = n->now.mono_ms;

	if (s->writers.count == 0 && p->word_ms == 0) {
		p->word_ms = now_ms;
		s->until_ms = max_u64(n->stop.host_down_ms + SYNC_END_MS,
				      now_ms + WAIT_MS);
	}
	if (s->until_ms <= now_ms ||
	    (p->word_ms != 0 && p->word_ms + WAIT_MS <= now_ms))
		take_word(n, p, LAST_SYNC_FAILED);
	if (p->word == LAST_SYNC_FAILED)
		return is_guarded(n, p) && now_ms < p->word_ms + WAIT_MS;
	if (p->word != LAST_SYNC_DONE && s->writers.count == 0)
		send_to(n, alive_addr(n, p->node_id),
			&(struct packet){ LAST_SYNC_ASK, p->id, p->node_id,
					  p->epoch, n->volumes.leases.nonce });
	return p->word != LAST_SYNC_DONE;
}

void
last_sync_step(struct node *n)
{
	struct last_sync *s = &n->volumes.last_sync;
	bool waits = false;

	if (last_sync_deadline(n) > n->now.mono_ms)
		return;
	for (uint32_t i = 0; i < s->peers.count; i++)
		waits |= step_peer(n, &s->peers.v[i]);
	s->step_ms = waits ? n->now.mono_ms + STEP_MS : 0;
	if (!waits)
		consensus_stop(n);
}

uint64_t
last_sync_deadline(const struct node *n)
{
	return n->volumes.last_sync.step_ms ?: UINT64_MAX;
}

void
last_sync_fini(struct node *n)
{
	arena_fini(&n->volumes.last_sync.arena);
}
