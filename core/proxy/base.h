/*
 * base.h - the items of a proxy other than tasks: routes, certificates and
 * settings. They are large and rarely change, so the node and the tables of the
 * proxy's thread share one immutable copy.
 */
#ifndef CORE_PROXY_BASE_H
#define CORE_PROXY_BASE_H

#include "core/model/net_item.h"

struct proxy_base {
	unsigned refs; /* atomic */
	struct arena arena;
	struct net_items items;
};

/* The data that a node passes to its proxy's driver. */
struct proxy_parcel {
	struct bytes order;	 /* a packed struct proxy_order */
	struct proxy_base *base; /* its further items; or NULL */
};

struct proxy_base *proxy_base_new(struct net_items items); /* copies them */
/* b may be NULL for both. */
struct proxy_base *proxy_base_ref(struct proxy_base *b);
void proxy_base_unref(struct proxy_base *b);

#endif
