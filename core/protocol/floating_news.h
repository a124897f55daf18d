/* floating_news.h - events on the link of a floating address. */
#ifndef CORE_PROTOCOL_FLOATING_NEWS_H
#define CORE_PROTOCOL_FLOATING_NEWS_H

#include "core/base/id.h"
#include "core/base/ip.h"

#define FLOATING_TROUBLE_MAX 160

/* A host's own addresses on the link; all zero where it has none. */
struct link_ips {
	struct ip v4, v6;
};

enum floating_news_kind {
	NEWS_DEVICE = 1, /* it has changed, or has lost an address */
	NEWS_CLAIM,
	NEWS_PROBE,
	NEWS_ROUTER,
	NEWS_FINISHED, /* no connections to linger for, or it cannot linger */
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
