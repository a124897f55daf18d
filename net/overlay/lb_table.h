/*
 * lb_table.h - the nftables load balancer's table as a data structure: what the
 * kernel has and what it should have. Pure: built from dumps, changed by
 * operations, and written as a transaction.
 *
 *   map vips           address -> goto chain
 *   map ports          protocol . address . port -> goto chain
 *   map vip_backends   address . slot -> address
 *   map port_backends  protocol . address . port . slot -> address . port
 *
 * The backends that take new connections have the slots from 0 on. A chain
 * "vip-N-L" or "port-N-L" has one rule: increment a counter modulo N, look up
 * the slot with that number, translate the destination. So a service with N
 * backends goes to a chain for N, and most changes only touch elements.
 *
 * There are LB_LANES chains for each N. Services on the same chain share its
 * counter, so one service's connections would make another one skip backends.
 * Services with consecutive addresses or ports get different chains.
 *
 * A service without backends for new connections goes to the chain "none".
 * Slots from LB_IDLE on are never looked up: they record the backends with
 * weight 0.
 *
 * A service with FACT_HASHED always goes to the chain "hash-1024-0", which
 * hashes the source address to one of LB_BUCKETS further slots. Their backends
 * follow from those that take new connections: see lb_bucket().
 */
#ifndef NET_OVERLAY_LB_TABLE_H
#define NET_OVERLAY_LB_TABLE_H

#include "net/netlink/ct.h"
#include "net/overlay/lb_impl.h"

#define LB_IDLE UINT32_C(0x80000000)
#define LB_LANES 64
#define LB_BUCKET_FIRST UINT32_C(0x40000000)
#define LB_BUCKETS 1024

struct lb_slots {
	struct lb_backend *v;
	size_t count, cap;
};
enum { LB_LIVE_SLOTS, LB_IDLE_SLOTS, LB_SLOTS };

struct lb_service {
	struct lb_key key;
	struct lb_slots now[LB_SLOTS]; /* as wanted */
	struct lb_slots was[LB_SLOTS]; /* as in the kernel; valid if changed */
	bool hashed, was_hashed;       /* as now and was */
	bool there;		       /* exists in the kernel */
	bool wanted;		       /* should exist */
	bool changed;		       /* since it was last read or written */
	bool broken;		       /* when it was read */
};

struct lb_chain {
	bool all; /* "vip-N-L", otherwise "port-N-L" */
	uint32_t count, lane;
	bool hashed;
};

struct lb_table {
	struct lb_service *v; /* sorted by key */
	size_t count, cap;
	struct lb_chain *chains; /* chains that have their rule; sorted */
	size_t chain_count, chain_cap;
	/* nftables' generation when read or written; 0: unknown */
	uint32_t generation;
	bool whole; /* false: the table must be written completely */
	/* there is no table in the kernel to delete first */
	bool absent;
	uint32_t offset; /* see lb_set_offset() */
};

struct lb_table *lb_table_new(void);
void lb_table_free(struct lb_table *t); /* t may be NULL */
void lb_table_clear(struct lb_table *t);
/* Returns the backend of a bucket; NULL if live is empty. */
const struct lb_backend *lb_bucket(const struct lb_slots *live,
				   uint32_t bucket);

/* ---- reading ------------------------------------------------------------- */

struct lb_reading; /* the contents of dumps, unsorted */

struct lb_reading *lb_reading_new(void);
void lb_reading_free(struct lb_reading *r);
/* Return false if there are too many elements. all is true for the vip maps. */
bool lb_reading_service(struct lb_reading *r, bool all,
			const struct nft_found *f);
bool lb_reading_slot(struct lb_reading *r, bool all, const struct nft_found *f);
bool lb_reading_rule(struct lb_reading *r, const struct nft_found_rule *f);
/* Fills an empty table, except for its generation. Returns false if the
 * kernel's table differs from what we would write. */
bool lb_reading_build(struct lb_reading *r, struct lb_table *t);

/* Takes ownership of v. */
void lb_table_take_chains(struct lb_table *t, struct lb_chain *v, size_t count);
/* Returns true if a service whose element goes to this chain reaches all its
 * backends. count 0 means the chain "none". */
bool lb_table_leads(const struct lb_table *t, const struct lb_service *s,
		    const struct lb_chain *chain);

/* ---- writing ------------------------------------------------------------- */

struct lb_service *lb_table_find(struct lb_table *t, const struct lb_key *k);
/* Returns 0, or -ENOENT if a backend's service does not exist. */
int lb_table_change(struct lb_table *t, const struct reconcile_op *op);
/* Returns an upper limit for the transaction's size in bytes, 0 if nothing
 * needs to be written. */
size_t lb_table_cost(const struct lb_table *t);
void lb_table_write(struct lb_table *t, struct nft *n);
/* Call after a successful commit. */
void lb_table_written(struct lb_table *t);
/* Returns true if a tracked connection must be deleted after the commit: its
 * service was changed, and it leads to none of the current backends. */
bool lb_table_lost(struct lb_table *t, const struct ct_flow *f);
/* Returns true if there can be such connections: some service lost backends, or
 * had none before. */
bool lb_table_loses(const struct lb_table *t);

#endif
