/*
 * underlay.c - finds the smallest MTU that is configured on the routes to other
 * nodes (ip route ... mtu). Ignores what path MTU discovery found: the kernel
 * forgets that after minutes, and the networks' MTU would change each time. For
 * the same reason a larger MTU takes effect only after RAISE_MS: a route may be
 * missing for a moment.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/mem.h"
#include "net/netlink/addr.h"
#include "net/netlink/route.h"
#include "net/overlay/overlay_impl.h"

#define RAISE_MS 60000

static int
by_bytes(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(struct ip));
}

void
underlay_want(struct underlay *u, const struct fact *facts, size_t count,
	      bool whole)
{
	size_t kept = 0;

	if (whole)
		u->count = 0;
	for (size_t i = 0; i < count; i++) {
		if (facts[i].key.kind != FACT_PEER)
			continue;
		u->v = mem_grow(u->v, u->count, &u->cap, sizeof(*u->v));
		u->v[u->count++] = facts[i].value.vtep;
	}
	if (u->count > 1)
		qsort(u->v, u->count, sizeof(*u->v), by_bytes);
	for (size_t i = 0; i < u->count; i++)
		if (kept == 0 || by_bytes(&u->v[i], &u->v[kept - 1]) != 0)
			u->v[kept++] = u->v[i];
	u->count = kept;
}

static uint32_t
least(const struct underlay *u, struct nl *host)
{
	uint32_t ret = UNDERLAY_ANY_MTU;
	struct err ignored;

	for (size_t i = 0; i < u->count; i++) {
		int mtu = route_mtu(host, &u->v[i], &ignored);

		if (mtu > 0 && (uint32_t)mtu < ret)
			ret = (uint32_t)mtu;
	}
	return ret;
}

void
underlay_measure(struct underlay *u, struct nl *host, uint64_t now_ms)
{
	uint32_t mtu = u->count > 0 ? least(u, host) : u->mtu;

	if (u->mtu == 0 || mtu <= u->mtu) {
		u->mtu = mtu;
		u->raise_ms = 0;
	} else if (u->raise_ms == 0) {
		u->raise_ms = now_ms + RAISE_MS;
	} else if (now_ms >= u->raise_ms) {
		u->mtu = mtu;
		u->raise_ms = 0;
	}
}

/* The kernel sends nothing from an address that the host does not have.
 * Encrypted networks keep it: their policies would not match packets from
 * another one. */
void
underlay_adapt(struct nl *host, struct fact *facts, size_t count)
{
	struct ip asked = { 0 };
	bool is_missing = false;
	struct err ignored;

	for (size_t i = 0; i < count; i++) {
		struct fact_value *v = &facts[i].value;

		if (facts[i].key.kind != FACT_SPACE || !ip_is_v4(&v->vtep) ||
		    (v->flags & FACT_ENCRYPTED) != 0)
			continue;
		if (by_bytes(&asked, &v->vtep) != 0)
			is_missing = addr_find(host, &v->vtep, &ignored) ==
				     -EADDRNOTAVAIL;
		asked = v->vtep;
		if (is_missing)
			v->vtep = (struct ip){ 0 };
	}
}

void
underlay_fini(struct underlay *u)
{
	mem_free(u->v);
}
