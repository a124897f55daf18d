/*
 * lb_nft.c - the nftables load balancer: reads its table and commits changes,
 * each in one transaction. The table is cached with nftables' generation
 * number. While the kernel has the same generation, nothing has changed, and a
 * change needs no reading first.
 */
#include <errno.h>
#include <time.h>

#include "net/overlay/lb_table.h"

#define READ_TRIES 5
#define READ_PAUSE_NS (2 * NS_PER_MS)
#define WRITE_TRIES 5
#define MAPS 4 /* number of maps to read */

int
lb_nft_open(struct lb *lb, struct err *e)
{
	(void)e;
	lb->table = lb_table_new();
	return 0;
}

void
lb_nft_close(struct lb *lb)
{
	lb_table_free(lb->table);
}

/* ---- reading ------------------------------------------------------------- */

static bool
got_vip(void *ctx, const struct nft_found *f)
{
	return lb_reading_service(ctx, true, f);
}

static bool
got_port(void *ctx, const struct nft_found *f)
{
	return lb_reading_service(ctx, false, f);
}

static bool
got_vip_slot(void *ctx, const struct nft_found *f)
{
	return lb_reading_slot(ctx, true, f);
}

static bool
got_port_slot(void *ctx, const struct nft_found *f)
{
	return lb_reading_slot(ctx, false, f);
}

static bool
got_rule(void *ctx, const struct nft_found_rule *f)
{
	return lb_reading_rule(ctx, f);
}

/* Counts missing maps in *ret_missing. Their rules are missing, too, so the
 * table is read as broken. */
static int
dump(struct lb *lb, struct lb_reading *r, size_t *ret_missing, struct err *e)
{
	static const struct {
		const char *map;
		bool (*got)(void *ctx, const struct nft_found *f);
	} maps[MAPS] = {
		{ "vips", got_vip },
		{ "ports", got_port },
		{ "vip_backends", got_vip_slot },
		{ "port_backends", got_port_slot },
	};

	for (size_t i = 0; i < ARRAY_LEN(maps); i++) {
		int code = nft_each_element(lb->netfilter, LB_TABLE,
					    maps[i].map, maps[i].got, r, e);

		if (code < 0 && code != -ENOENT)
			return code;
		*ret_missing += code == -ENOENT;
	}
	return nft_each_rule(lb->netfilter, LB_TABLE, got_rule, r, e);
}

/* Returns -EAGAIN if the table changed while it was read. */
static int
read_once(struct lb *lb, struct err *e)
{
	struct lb_reading *r = lb_reading_new();
	uint32_t start = 0, end = 0;
	size_t missing = 0;
	int code;

	lb_table_clear(lb->table);
	code = nft_generation(lb->netfilter, &start, e);
	if (code == 0)
		code = dump(lb, r, &missing, e);
	if (code == 0)
		code = nft_generation(lb->netfilter, &end, e);
	if (code == 0 && start != end)
		code = err_set(e, -EAGAIN,
			       "The nftables rules of a network changed while "
			       "they were read.");
	if (code == 0) {
		(void)lb_reading_build(r, lb->table);
		lb->table->generation = start;
		lb->table->absent = missing == MAPS && !lb->renews;
	}
	lb_reading_free(r);
	return code;
}

/* While the kernel resizes a set, a dump may be missing elements. So a table
 * that looks broken is read again a few times. */
static int
read_table(struct lb *lb, struct err *e)
{
	const struct timespec pause = { .tv_nsec = READ_PAUSE_NS };
	int code = 0;

	for (int i = 0; i < READ_TRIES; i++) {
		const struct lb_table *t = lb->table;

		if (i > 0)
			(void)nanosleep(&pause, NULL);
		code = read_once(lb, e);
		if (code < 0 && code != -EAGAIN)
			return code;
		if (code == 0 && (t->whole || t->count == 0))
			return 0;
	}
	return code;
}

int
lb_nft_read(struct lb *lb, uint32_t vni,
	    void (*each)(void *ctx, const struct fact *f), void *ctx,
	    struct err *e)
{
	const struct lb_table *t = lb->table;
	int code = read_table(lb, e);

	if (code < 0)
		return code;
	for (size_t i = 0; i < t->count; i++) {
		const struct lb_service *s = &t->v[i];
		struct fact f;

		lb_to_fact(&f, vni, &s->key, NULL);
		if (s->broken)
			f.value.flags = FACT_BROKEN;
		if (s->hashed)
			f.value.flags |= FACT_HASHED;
		each(ctx, &f);
		for (int j = 0; j < LB_SLOTS; j++)
			for (size_t k = 0; k < s->now[j].count; k++) {
				lb_to_fact(&f, vni, &s->key, &s->now[j].v[k]);
				each(ctx, &f);
			}
	}
	return 0;
}

/* ---- changes ------------------------------------------------------------- */

static bool
is_lost(void *ctx, const struct ct_flow *f)
{
	return lb_table_lost(ctx, f);
}

static int
commit(struct lb *lb, struct err *e)
{
	struct lb_table *t = lb->table;
	size_t cost = lb_table_cost(t);
	owned(nft_freep) struct nft *n = NULL;
	int code;

	if (cost == 0) {
		lb_table_written(t);
		return 0;
	}
	n = nft_new_if(LB_TABLE, cost, t->generation);
	lb_table_write(t, n);
	code = lb_commit(lb, n, e);
	if (code < 0)
		return code;
	/* If that fails, the entries time out later. */
	if (lb_table_loses(t))
		(void)ct_forget_in(lb->netfilter, is_lost, t, e);
	lb_table_written(t);
	if (++t->generation == 0)
		t->generation = 1;
	return 0;
}

static int
refresh(struct lb *lb, struct err *e)
{
	uint32_t generation;
	int code = nft_generation(lb->netfilter, &generation, e);

	if (code < 0 || generation == lb->table->generation)
		return code;
	return read_table(lb, e);
}

/*
 * Commits all operations in one transaction, or none. If there is no table, it
 * is created without deleting an old one first: closing a socket after a
 * deletion takes 10 ms or more, until the kernel has cleaned up.
 */
static int
apply(struct lb *lb, struct reconcile_op **ops, size_t count)
{
	bool may_be_empty;
	struct err e;
	int code = 0;

	for (int tries = 0; tries < WRITE_TRIES; tries++) {
		code = refresh(lb, &e);
		if (code < 0)
			return code;
		for (size_t i = 0; i < count; i++)
			ops[i]->code = lb_table_change(lb->table, ops[i]);
		code = commit(lb, &e);
		if (code == 0)
			return 0;
		may_be_empty = code == -EEXIST && lb->table->absent;
		lb->renews = lb->renews || may_be_empty;
		/* the cached table includes changes that failed */
		lb_table_clear(lb->table);
		if (code != -ERESTART && !may_be_empty)
			return code;
	}
	return code;
}

void
lb_nft_apply(struct lb *lb, struct reconcile_op **ops, size_t count)
{
	if (apply(lb, ops, count) == 0)
		return;
	/* Retry one by one, so that an invalid operation does not block the
	 * others. */
	for (size_t i = 0; i < count; i++) {
		int code = apply(lb, &ops[i], 1);

		if (code < 0)
			ops[i]->code = code;
	}
}

/* ---- removing ------------------------------------------------------------ */

static bool
is_enough(void *ctx, const struct nft_found *f)
{
	(void)ctx;
	(void)f;
	return false;
}

/* The table that marks packets for IPVS has the same name, but not this set. */
int
lb_nft_clear(struct lb *lb, struct err *e)
{
	owned(nft_freep) struct nft *n = NULL;
	int code = nft_each_element(lb->netfilter, LB_TABLE, "protocols",
				    is_enough, NULL, e);

	if (code < 0)
		return code == -ENOENT ? 0 : code;
	n = nft_new(LB_TABLE, NFT_BASE_BYTES);
	nft_table_drop(n);
	code = lb_commit(lb, n, e);
	return code < 0 ? code : 1;
}
