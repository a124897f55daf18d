/* traffic.c - see traffic.h. */
#include "core/manager/traffic.h"

#include "core/model/host/encryption.h"

enum traffic
traffic_of(const struct state *s)
{
	const size_t count = state_count(s, OBJECT_NODE);
	bool is_public = false;

	state_each (struct node_object, n, s, OBJECT_NODE)
		is_public = is_public || ip_text_is_public(node_data_addr(n));
	if (encryption_applies(encryption_of(state_cluster(s)), count,
			       is_public))
		return TRAFFIC_ENCRYPTED;
	return count > 1 && is_public ? TRAFFIC_EXPOSED : TRAFFIC_PRIVATE;
}
