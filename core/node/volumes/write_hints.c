/* write_hints.c - see write_hints.h. */
#include "core/node/volumes/write_hints.h"

#include <string.h>

#include "core/base/hash.h"
#include "core/base/str.h"
#include "core/node/node_impl.h"
#include "core/protocol/volume/sync_pace.h"

/* Of a packet; see lease.c. The volume's ID follows. */
#define FIRST_BYTE 'W'
#define RETRY_MS 60000

static bool
is_watched(const struct node *n, const struct volume_order *o)
{
	return o->verb == VOLUME_OFFER && sync_pace_follows_writes(o) &&
	       !str_empty(o->was_id) && !str_empty(o->name) &&
	       volume_fact_is(
		       volume_report_live(&n->volumes.gate.report, o->name),
		       o->was_id, o->was_epoch);
}

static uint64_t
hash_watched(const struct node *n)
{
	const struct volume_orders *all = &n->volumes.gate.orders;
	uint64_t hash = 0;

	for (uint32_t i = 0; i < all->all.count; i++) {
		const struct volume_order *o = &all->all.v[i];

		if (is_watched(n, o))
			hash += hash_add(hash_mix(o->was_epoch), o->was_id,
					 strlen(o->was_id));
	}
	return hash;
}

static void
begin(struct node *n)
{
	const struct volume_orders *all = &n->volumes.gate.orders;
	struct volume_job *j = volumes_job(n, JOB_WATCH);
	struct arena *a = &n->step.arena;

	for (uint32_t i = 0; i < all->all.count; i++)
		if (is_watched(n, &all->all.v[i]))
			model_copy(&volume_order_type, &all->all.v[i], a,
				   array_push(&j->orders.all, a));
	n->volumes.hints.job = j->id;
}

/* The orders and the facts change only together with the flag dirty. */
void
write_hints_step(struct node *n)
{
	struct write_hints *h = &n->volumes.hints;
	const uint64_t hash = n->volumes.dirty ? hash_watched(n) : h->hash;

	if (hash == h->hash && write_hints_deadline(n) > n->now.mono_ms)
		return;
	volumes_cancel(n, h->job);
	*h = (struct write_hints){ .hash = hash };
	if (hash != 0)
		begin(n);
}

uint64_t
write_hints_deadline(const struct node *n)
{
	return n->volumes.hints.retry_ms ?: UINT64_MAX;
}

void
write_hints_send(struct node *n, const char *id)
{
	const struct volume_orders *all = &n->volumes.gate.orders;
	const char *packet =
		arena_printf(&n->step.arena, "%c%s", FIRST_BYTE, id);

	for (uint32_t i = 0; i < all->all.count; i++) {
		const struct volume_order *o = &all->all.v[i];

		if (str_eq(o->was_id, id) && is_watched(n, o))
			alive_send(n, alive_addr(n, str_or(o->peer, "")),
				   packet, strlen(packet));
	}
}

bool
write_hints_take_result(struct node *n, const struct volume_result *r)
{
	struct write_hints *h = &n->volumes.hints;

	if (h->job == 0 || r->job != h->job)
		return false;
	for (uint32_t i = 0; i < r->report.facts.count; i++)
		write_hints_send(n, str_or(r->report.facts.v[i].id, ""));
	if (r->kind == RESULT_DONE) {
		journal_say(n, true,
			    "cannot watch the volumes for writes, so the first "
			    "write after a rest waits for the regular sync: %s",
			    str_or(r->err, ""));
		h->job = 0;
		h->retry_ms = n->now.mono_ms + RETRY_MS;
	}
	return true;
}

bool
write_hints_take_packet(struct node *n, const struct gossip_packet *p)
{
	const char *bytes = p->p;
	char id[ID_LEN + 1] = "";

	if (bytes == NULL || p->len != 1 + ID_LEN || bytes[0] != FIRST_BYTE)
		return false;
	memcpy(id, bytes + 1, ID_LEN);
	mirrors_take_hint(n, id);
	return true;
}
