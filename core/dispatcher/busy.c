/*
 * busy.c - tells a busy host from a dead one. While gossip doubts a node, the
 * leader knocks at its TCP port. The kernel answers a knock even if the daemon
 * is stalled or restarts. The answers only postpone the moment at which the
 * node is marked down, and only for a bounded time, so no guarantee depends on
 * them.
 */
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/dispatcher/dispatcher_impl.h"
#include "core/manager/node_grace.h"
#include "core/model/naming.h"

#define KNOCK_MS 200
/* Gossip suspects a node after it has been silent for at least this long. */
#define SUSPECT_MS 500
/* Silence is counted in knocks, because the leader may be stalled, too. */
#define KNOCKS (DISPATCHER_SILENT_MS / KNOCK_MS + 2)
#define KNOCKS_BEFORE_DOUBT (SUSPECT_MS / KNOCK_MS)
#define KNOCKS_MIN 3
#define ELECTION_MAX_MS 5000

static uint64_t
doubt_end_ms(const struct dispatcher *d, const struct worker *w)
{
	return w->doubt->since_ms + DISPATCHER_GRACE * d->period_ms;
}

/* The previous leader has been silent since before the election. An older
 * led_ms says nothing: this node may have led in between. */
void
dispatcher_doubt(struct dispatcher *d, struct worker *w, struct now now)
{
	uint64_t since_ms = now.mono_ms, missed;

	if (w->down || w->doubt != NULL)
		return;
	if (w->heard_ms == 0 && w->led_ms != 0 &&
	    now.mono_ms < w->led_ms + ELECTION_MAX_MS)
		since_ms = min_u64(since_ms, w->led_ms + SUSPECT_MS);
	missed = KNOCKS_BEFORE_DOUBT + (now.mono_ms - since_ms) / KNOCK_MS;
	w->doubt = mem_new(sizeof(*w->doubt));
	*w->doubt = (struct doubt_record){
		.since_ms = since_ms,
		.knocks_left = KNOCKS - min_u64(missed, KNOCKS - KNOCKS_MIN),
	};
	d->knock_ms = min_u64(d->knock_ms, now.mono_ms);
}

void
dispatcher_doubt_end(struct worker *w)
{
	mem_free(w->doubt);
	w->doubt = NULL;
}

uint64_t
dispatcher_excused_until(struct dispatcher *d, struct worker *w, struct now now)
{
	uint64_t until_ms;

	if (w->doubt == NULL || w->doubt->knocks_left == 0)
		return 0;
	if (w->doubt->overdue_ms == 0)
		w->doubt->overdue_ms = now.mono_ms;
	until_ms = min_u64(doubt_end_ms(d, w),
			   w->doubt->overdue_ms +
				   node_grace_patience_ms(d->state, w->id));
	return min_u64(until_ms, now.mono_ms + KNOCK_MS);
}

static bool
addr_of(const struct dispatcher *d, const struct worker *w,
	char ret[NODE_ADDR_MAX])
{
	const struct node_object *o = state_get(d->state, OBJECT_NODE, w->id);

	return o != NULL && node_gossip_addr(o, ret);
}

struct strings
dispatcher_knocks(struct dispatcher *d, struct now now, struct arena *a)
{
	struct strings ret = { 0 };
	char addr[NODE_ADDR_MAX];

	if (d->knock_ms > now.mono_ms)
		return ret;
	d->knock_ms = NEVER;
	for (size_t i = 0; i < d->count; i++) {
		struct worker *w = d->heap[i];

		if (w->doubt == NULL || doubt_end_ms(d, w) <= now.mono_ms)
			continue;
		d->knock_ms = now.mono_ms + KNOCK_MS;
		w->doubt->knocks_left -= w->doubt->knocks_left > 0;
		if (addr_of(d, w, addr))
			*array_push(&ret, a) = arena_strdup(a, addr);
	}
	return ret;
}

static bool
is_at(const struct dispatcher *d, const struct worker *w, const char *addr)
{
	char own[NODE_ADDR_MAX];

	return addr_of(d, w, own) && str_eq(own, addr);
}

/* A host that was wiped may have joined again, as another node. */
static bool
has_new_owner(const struct dispatcher *d, const char *addr)
{
	for (size_t i = 0; i < d->count; i++)
		if (d->heap[i]->session != 0 && d->heap[i]->doubt == NULL &&
		    is_at(d, d->heap[i], addr))
			return true;
	return false;
}

void
dispatcher_knocked(struct dispatcher *d, const char *addr)
{
	for (size_t i = 0; i < d->count; i++) {
		struct worker *w = d->heap[i];

		if (w->doubt != NULL && is_at(d, w, addr) &&
		    !has_new_owner(d, addr))
			w->doubt->knocks_left = KNOCKS;
	}
}
