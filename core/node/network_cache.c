/*
 * network_cache.c - stores the last known network view. If no manager is
 * reachable after a start, the node uses the stored view, so that tasks can
 * still be restarted and find each other. It is replaced as soon as a manager
 * sends the current one.
 */
#include "core/base/mem.h"
#include "core/node/node_impl.h"

#define NETWORK_CACHE_AFTER_MS 5000 /* without a manager */
#define NETWORK_CACHE_WRITE_MS                                                 \
	5000			  /* combines several changes into one write */
#define NETWORK_CACHE_MAX 4194304 /* bytes; a larger view is not stored */

void
network_cache_init(struct node *n)
{
	n->network_cache.at_ms = UINT64_MAX;
}

/* Called at start. row is borrowed. */
void
network_cache_load(struct node *n, const void *row, size_t len)
{
	buf_put(&n->network_cache.row, row, len);
	n->network_cache.hash = net_item_hash(row, len);
	n->network_cache.at_ms = n->now.mono_ms + NETWORK_CACHE_AFTER_MS;
}

/* Wipes the buffer, which contains keys. */
static void
drop(struct buf *b)
{
	if (b->len > 0)
		mem_wipe(b->p, b->len);
	buf_fini(b);
}

void
network_cache_forget(struct node *n)
{
	drop(&n->network_cache.row);
	n->network_cache.at_ms = UINT64_MAX;
	n->network_cache.hash = 0;
}

/* Uses the stored view. A damaged one is ignored, since the managers have it
 * all. */
static void
recall(struct node *n)
{
	struct err e;

	if (n->network_cache.row.len > 0 &&
	    view_unpack(n->network.view, n->network_cache.row.p,
			n->network_cache.row.len, &e) == 0)
		session_recalled(n);
}

static void
keep(struct node *n)
{
	struct buf b = { 0 };
	uint64_t hash;

	view_pack(n->network.view, &b);
	hash = b.len > 0 && b.len <= NETWORK_CACHE_MAX
		       ? net_item_hash(b.p, b.len)
		       : 0;
	if (hash != n->network_cache.hash && hash != 0)
		batch_row_put(disk_batch_later(n), TABLE_IDENTITY, ROW_NETWORKS,
			      b.p, b.len);
	else if (hash != n->network_cache.hash)
		batch_row_delete(disk_batch_later(n), TABLE_IDENTITY,
				 ROW_NETWORKS);
	n->network_cache.hash = hash;
	drop(&b);
}

void
network_cache_later(struct node *n)
{
	if (view_is_empty(n->network.view) && n->network_cache.hash == 0)
		return;
	if (n->network_cache.at_ms == UINT64_MAX)
		n->network_cache.at_ms =
			n->now.mono_ms + NETWORK_CACHE_WRITE_MS;
}

void
network_cache_step(struct node *n)
{
	if (n->network.view == NULL || n->session == NULL ||
	    n->network_cache.at_ms > n->now.mono_ms)
		return;
	n->network_cache.at_ms = UINT64_MAX;
	if (network_is_known(n))
		keep(n);
	else
		recall(n);
	drop(&n->network_cache.row);
}

uint64_t
network_cache_deadline(const struct node *n)
{
	return n->network.view != NULL && n->session != NULL
		       ? n->network_cache.at_ms
		       : UINT64_MAX;
}
