/* host_down.c - see host_down.h. */
#include "core/node/host_down.h"

#include "core/node/node_impl.h"

#define RECORD_MS 10000 /* for a slow disk */

uint64_t
host_down_deadline(const struct node *n)
{
	if (!n->stop.host_down || n->stop.is_handed_over || n->stop.asked)
		return UINT64_MAX;
	return max_u64(features_shutdown_ms(n),
		       lease_is_recording(n) ? n->stop.host_down_ms + RECORD_MS
					     : 0);
}

void
host_down_step(struct node *n)
{
	if (n->now.mono_ms < host_down_deadline(n))
		return;
	n->stop.is_handed_over = true;
	if (!last_sync_begin(n))
		consensus_stop(n);
}
