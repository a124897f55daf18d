/* host_down.c - see host_down.h. */
#include "core/node/host_down.h"

#include "core/node/node_impl.h"

uint64_t
host_down_deadline(const struct node *n)
{
	return n->stop.host_down && !n->stop.is_handed_over && !n->stop.asked
		       ? features_shutdown_ms(n)
		       : UINT64_MAX;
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
