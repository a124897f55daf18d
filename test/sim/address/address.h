/*
 * address.h - clusters with floating addresses: a network segment with a
 * router, the hosts' kernels on it, a provider with its hook, and a user.
 *
 *  addresses  After the faults, exactly one host has each address. The router
 *             or the provider sends to that host, and the tables name it. No
 *             host has an address that was removed.
 *  one host   Two hosts have an address only after the segment was split.
 */
#ifndef TEST_SIM_ADDRESS_ADDRESS_H
#define TEST_SIM_ADDRESS_ADDRESS_H

#include "core/floating/link.h"
#include "core/model/proxy/public_dns.h"
#include "test/sim/models.h"

/* The address with the index i is named "ipI", and is 10.0.0.20I. */
#define ADDRESSES 3
#define ROUTED 2 /* the index of the provider's */

struct port {
	uint64_t has_until_us; /* the kernel answers for the address */
	char id[ID_LEN + 1];   /* of the daemon's watch; "": none */
	bool lingers;
};

struct segment {
	struct port ports[HOSTS_MAX][ADDRESSES];
	bool is_unplugged[HOSTS_MAX];
	const struct host *gets[ADDRESSES]; /* the clients' packets */
	bool has_router, has_stranger, hook_fails, was_split;
};

/* reach.c, for public_dns.c */
void reach_init(struct world *w);
void reach_disturb(struct world *w);
void reach_heal(struct world *w);
void reach_note_leader(struct world *w, const struct state *s);
void reach_check_removal(struct world *w, const struct state *s,
			 const struct dns_host *x);
void reach_trial(struct world *w, const struct strings *records);

/* segment.c */
void segment_init(struct world *w);
bool segment_has(const struct host *h, int address);
void segment_plug(struct host *h, bool has_carrier);
void segment_heal(struct world *w);
void segment_note_task(struct host *h, struct container *c,
		       const struct task *t);
void segment_daemon_died(struct host *h);
void segment_host_died(struct host *h);

#endif
