/* link.h - the orders that a node gives for its floating addresses, and the
 * news that it gets from their links. net/floating carries them out. */
#ifndef CORE_FLOATING_LINK_H
#define CORE_FLOATING_LINK_H

#include "core/floating/election.h"

#define FLOATING_TROUBLE_MAX 160

/* See election.h. */
struct floating_handover {
	bool lingers;
	struct link_ips predecessor;
};

struct floating_order {
	const char *id; /* the first order for it is answered by NEWS_DEVICE */
	const struct floating_spec *spec;
	unsigned actions; /* enum election_action */
	bool is_last;
	struct floating_handover handover;
};

enum floating_news_kind {
	NEWS_DEVICE = 1, /* it has changed, or has lost an address */
	NEWS_CLAIM,
	NEWS_PROBE,
	NEWS_ROUTER,
	NEWS_FINISHED, /* it has no connections to linger for, or cannot linger
			*/
};

struct floating_news {
	enum floating_news_kind kind;
	char id[ID_LEN + 1];
	uint64_t mac; /* of the device, or of the sender */
	/* NEWS_DEVICE: */
	bool has_address, has_router;
	struct link_ips own;
	char trouble[FLOATING_TROUBLE_MAX]; /* why it cannot be used; or "" */
};

#endif
