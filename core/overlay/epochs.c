/* epochs.c - see epochs.h. */
#include "core/overlay/epochs.h"

#include <stdio.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/rand.h"
#include "core/base/sorted.h"
#include "core/base/str.h"
#include "core/codec/fields.h"

#define FIRST_BYTE 'E' /* of our packets; gossip's is its version */
#define BATCH_GAP_MS 50

struct packet {
	const char *node_id; /* of the sender */
	uint64_t epoch;	     /* of the sender */
	uint64_t heard;	     /* the receiver's epoch, as the sender has it */
	uint64_t question;   /* 0: the sender needs no answer */
	uint64_t answer;     /* the receiver's question; or 0 */
};

/* clang-format off */
#define THIS struct packet
LOCAL_TYPE(packet, "EpochPacket",
	STRING(node_id, "NodeID", 1, 0),
	U64(epoch, "Epoch", 2, 0),
	U64(heard, "Heard", 3, 0),
	U64(question, "Question", 4, 0),
	U64(answer, "Answer", 5, 0));
#undef THIS
/* clang-format on */

void
epochs_fini(struct epochs *x)
{
	mem_free(x->peers);
	*x = (struct epochs){ 0 };
}

/* ---- peers --------------------------------------------------------------- */

static size_t
place_of(const struct epochs *x, const char *id)
{
	return sorted_place(x->count, i, strcmp(x->peers[i].id, id) < 0);
}

static struct epoch_peer *
find(struct epochs *x, const char *id)
{
	const size_t at = place_of(x, id);

	return at < x->count && str_eq(x->peers[at].id, id) ? &x->peers[at]
							    : NULL;
}

static void
ask_now(struct epochs *x, struct epoch_peer *p)
{
	p->is_settled = false;
	p->tries = 0;
	p->ask_ms = x->due_ms = 0;
}

bool
epochs_set_own(struct epochs *x, uint32_t epoch)
{
	if (x->own == epoch)
		return false;
	x->own = epoch;
	for (size_t i = 0; i < x->count; i++)
		ask_now(x, &x->peers[i]);
	return true;
}

struct epoch_peer *
epochs_pair(struct epochs *x, const char *id, uint32_t listed)
{
	struct epoch_peer *p = find(x, id);

	check(strlen(id) <= ID_LEN);
	if (p == NULL) {
		const size_t at = place_of(x, id);

		x->peers = mem_grow(x->peers, x->count, &x->cap, sizeof(*p));
		p = &x->peers[at];
		memmove(p + 1, p, (x->count++ - at) * sizeof(*p));
		*p = (struct epoch_peer){ .listed = listed };
		snprintf(p->id, sizeof(p->id), "%s", id);
		ask_now(x, p);
	}
	p->is_paired = true;
	return p;
}

void
epochs_sweep(struct epochs *x)
{
	size_t kept = 0;

	for (size_t i = 0; i < x->count; i++) {
		if (!x->peers[i].is_paired)
			continue;
		x->peers[i].is_paired = false;
		x->peers[kept++] = x->peers[i];
	}
	x->count = kept;
}

/* The peer may be unable to announce its new epoch: a firewall may drop gossip,
 * or it may have been downgraded. */
void
epochs_listed(struct epochs *x, const char *id, uint32_t epoch)
{
	struct epoch_peer *p = find(x, id);

	if (p == NULL || epoch == 0 || epoch == p->listed)
		return;
	p->listed = epoch;
	if (p->heard == epoch)
		return;
	p->heard = 0;
	ask_now(x, p);
}

/* ---- packets ------------------------------------------------------------- */

bool
epochs_is_packet(struct bytes packet)
{
	return packet.p != NULL && packet.len > 0 && packet.p[0] == FIRST_BYTE;
}

static bool
take_answer(struct epochs *x, struct epoch_peer *p, const struct packet *q)
{
	const bool is_new = p->heard != q->epoch;

	p->heard = (uint32_t)q->epoch;
	p->question = 0;
	p->is_settled = q->heard == x->own;
	return is_new;
}

bool
epochs_take(struct epochs *x, struct bytes packet)
{
	owned(arena_fini) struct arena a = { 0 };
	struct epoch_peer *p;
	struct packet q;
	struct err e;

	check(epochs_is_packet(packet));
	if (x->own == 0 || model_unpack(&packet_type, packet.p + 1,
					packet.len - 1, &a, &q, &e) < 0)
		return false;
	p = find(x, str_or(q.node_id, ""));
	if (p == NULL || q.epoch == 0 || q.epoch > UINT32_MAX)
		return false;
	x->due_ms = 0;
	if (q.question != 0)
		p->answer = q.question;
	if (q.answer != 0 && q.answer == p->question)
		return take_answer(x, p, &q);
	if (p->is_settled && q.epoch != p->heard)
		ask_now(x, p);
	return false;
}

static void
add_packet(const struct epochs *x, struct epoch_peer *p, struct epoch_round *r)
{
	owned(buf_fini) struct buf b = { 0 };

	while (!p->is_settled && p->question == 0)
		p->question = rand_next(r->rand_state);
	buf_putc(&b, FIRST_BYTE);
	model_pack(&packet_type,
		   &(struct packet){ r->node_id, x->own, p->heard,
				     p->is_settled ? 0 : p->question,
				     p->answer },
		   &b);
	p->answer = 0;
	*array_push(&r->packets, r->a) =
		(struct epoch_packet){ arena_strdup(r->a, p->id),
				       { arena_dup(r->a, b.p, b.len), b.len } };
}

static void
plan_question(struct epoch_peer *p, uint64_t now_ms)
{
	p->ask_ms = now_ms + min_u64((uint64_t)EPOCHS_RETRY_MIN_MS << p->tries,
				     EPOCHS_RETRY_MAX_MS);
	if (p->tries < EPOCHS_TRIES)
		p->tries++;
}

void
epochs_send(struct epochs *x, struct epoch_round *r)
{
	if (epochs_deadline(x) > r->now_ms)
		return;
	x->due_ms = UINT64_MAX;
	for (size_t i = 0; i < x->count; i++) {
		struct epoch_peer *p = &x->peers[i];
		const bool asks = !p->is_settled && p->ask_ms <= r->now_ms;

		if (r->packets.count == EPOCHS_BATCH_MAX) {
			x->due_ms = r->now_ms + BATCH_GAP_MS;
			break;
		}
		if (asks)
			plan_question(p, r->now_ms);
		if (asks || p->answer != 0)
			add_packet(x, p, r);
		if (!p->is_settled)
			x->due_ms = min_u64(x->due_ms, p->ask_ms);
	}
}

uint64_t
epochs_deadline(const struct epochs *x)
{
	return x->own != 0 && x->count > 0 ? x->due_ms : UINT64_MAX;
}
