/* sync_pace.c - see sync_pace.h. */
#include "core/protocol/volume/sync_pace.h"

/* With this allowance, a single slow pause does not delay the next sync. */
#define CREDIT_MS 10000

bool
sync_pace_follows_writes(const struct volume_order *o)
{
	return (o->verb == VOLUME_STANDBY || o->verb == VOLUME_OFFER) &&
	       o->pause_ms > 0 && o->max_loss_ms > 0 && !o->last;
}

/* The debt is limited, because the regular sync takes place in any case. */
void
sync_pace_count(struct sync_pace *p, struct sync_times sync)
{
	p->paid_ms = min_u64(max_u64(p->paid_ms, sync.began_ms) +
				     SYNC_PACE_PAUSE_PART * sync.pause_ms,
			     sync.began_ms + sync.every_ms + CREDIT_MS);
	p->next_ms = max_u64(sync.began_ms + SYNC_PACE_INTERVAL_MS,
			     sync.ended_ms + SYNC_PACE_INTERVAL_MS / 2);
	if (p->paid_ms > p->next_ms + CREDIT_MS)
		p->next_ms = p->paid_ms - CREDIT_MS;
}
