/* world.h - the items of a proxy's node, for its tests and its fuzz target. */
#ifndef TEST_UNIT_CORE_PROXY_WORLD_H
#define TEST_UNIT_CORE_PROXY_WORLD_H

#include "core/proxy/config.h"

struct world {
	struct arena a;
	struct proxy_order order;
	struct proxy_settings settings;
	struct proxy_service web;
	struct net_service service;
	struct proxy_table *t;
};

static const struct proxy_host world_host = { .mark = "mark" };

static inline void
world_init(struct world *w)
{
	static const uint8_t key[PROXY_TICKET_KEYS * PROXY_TICKET_KEY_BYTES];

	*w = (struct world){ .order.first_gate = 0xac140ff0,
			     .web.name = "web",
			     .service.routed = &w->web };
	w->settings.ticket_keys = w->settings.cookie_key =
		(struct bytes){ key, sizeof(key) };
	*array_add(&w->order.items, &w->a) =
		(struct net_item){ OBJECT_CLUSTER, PROXY_NETWORK, "c",
				   .proxy = &w->settings };
	*array_add(&w->order.items, &w->a) =
		(struct net_item){ OBJECT_SERVICE, PROXY_NETWORK, "s",
				   .service = &w->service };
}

static inline void
world_fini(struct world *w)
{
	proxy_table_free(w->t);
	arena_fini(&w->a);
}

/* Returns NULL if a text is no UTF-8. */
static inline struct proxy_table *
world_table(const struct world *w)
{
	owned(buf_fini) struct buf packed = { 0 };

	model_pack(&proxy_order_type, &w->order, &packed);
	return proxy_table_new(
		(struct proxy_parcel){
			.order = { (uint8_t *)packed.p, packed.len } },
		w->t);
}

#endif
