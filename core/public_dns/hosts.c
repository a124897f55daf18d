/* hosts.c - see hosts.h. */
#include "core/public_dns/hosts.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/ip.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/verdict/verdict.h"
#include "core/model/host/encryption.h"
#include "core/proxy/proxy.h"
#include "core/public_dns/public_dns.h"
#include "core/public_dns/targets.h"

static bool
is_ipv4(const char *text)
{
	struct ip ip;

	return strchr(text, ':') == NULL && ip_parse(text, &ip);
}

static const char *
stored_address(const struct dns_hosts *stored, const char *node_id)
{
	for (uint32_t i = 0; i < stored->count; i++)
		if (str_eq(stored->v[i].node_id, node_id))
			return stored->v[i].address;
	return NULL;
}

/* Returns NULL if the node has no address for the public. The stored one stays
 * unless it is known to be gone. */
static const char *
address_of(const struct controllers *m, const struct node_object *n,
	   const struct dns_hosts *stored, struct arena *a)
{
	const struct strings declared =
		proxy_label_list(&n->spec.labels, LABEL_PUBLIC_ADDRESS, a);
	const struct strings all = targets_addresses_of(m, n, a);
	const char *was = stored_address(stored, n->head.id), *ret = NULL;

	for (uint32_t i = 0; i < declared.count; i++)
		if (is_ipv4(declared.v[i]))
			return declared.v[i];
	if (was != NULL && !targets_are_reported(m, n))
		return was;
	for (uint32_t i = 0; i < all.count; i++) {
		const char *x = all.v[i];

		if (!is_ipv4(x) || !ip_text_is_public(x) ||
		    targets_is_floating(m->state, x))
			continue;
		if (str_eq(x, was))
			return x;
		if (ret == NULL || str_eq(x, n->status.addr))
			ret = x;
	}
	return ret;
}

/* Returns the node's state, and the time at which the tables say it began. */
static struct dns_host
state_of(const struct survey *v, const struct node_object *n,
	 const char *address)
{
	const struct task *t = proxy_task_on(v->state, n->head.id);
	const struct proxy_status *status = proxy_status_of(t);
	const struct address_verdict x = address_verdict(v, n, address);
	struct dns_host ret = { address, n->head.id, .since = v->now.wall_ns,
				.has_answered = x.has_answered };

	if (proxy_is_closed(v->state, n->head.id) ||
	    !proxy_runs_on(v->state, n) ||
	    (status != NULL && status->is_leaving)) {
		ret.state = DNS_HOST_LEAVING;
	} else if (x.state <= ADDRESS_DOUBTED &&
		   n->status.state == NODE_READY) {
		ret.state = DNS_HOST_SERVING;
		ret.since = t->running_at ?: ret.since;
	} else {
		ret.state = DNS_HOST_FAILING;
		ret.since = n->down_since ?: ret.since;
	}
	return ret;
}

/* Several nodes may be behind one gateway; the best one counts. */
static void
add(struct dns_hosts *all, struct dns_host h, struct arena *a)
{
	struct dns_host *same = (struct dns_host *)dns_host_at(all, h.address);

	if (same == NULL)
		*array_push(all, a) = h;
	else if (h.state < same->state)
		*same = h;
}

static void
add_former(struct dns_hosts *all, const char *address, int64_t now_ns,
	   struct arena *a)
{
	add(all,
	    (struct dns_host){ address, .state = DNS_HOST_GONE,
			       .since = now_ns },
	    a);
}

/* A host that was leaving is not given a new grace period when it goes down. */
static void
inherit(struct dns_host *h, const struct dns_host *was, int64_t now_ns)
{
	if (was == NULL)
		return;
	if (was->state == DNS_HOST_LEAVING && h->state == DNS_HOST_FAILING)
		h->state = DNS_HOST_LEAVING;
	if (was->state == h->state)
		h->since = was->since;
	else if (h->state == DNS_HOST_SERVING)
		h->since = now_ns;
	h->has_answered |= was->has_answered;
	h->has_records = was->has_records;
	h->withdrawn_at = was->withdrawn_at;
	h->ttl_s = was->ttl_s;
}

static bool
may_be_listed(const struct lookups *l, const char *address)
{
	for (uint32_t i = 0; i < l->all.count; i++)
		if (l->all.v[i].answer == NULL ||
		    strings_has(&l->all.v[i].answer->addresses, address))
			return true;
	return false;
}

static int
by_address(const void *x, const void *y)
{
	return strcmp(((const struct dns_host *)x)->address,
		      ((const struct dns_host *)y)->address);
}

struct dns_hosts
hosts_find(const struct controllers *m, const struct lookups *l, struct now now,
	   struct arena *a)
{
	const struct survey v = { m->state, m, now, .a = a };
	const int64_t now_ns = now.wall_ns;
	const struct public_dns *d = public_dns_of(state_cluster(m->state));
	const struct dns_hosts *stored = &dns_keeper_of(d)->hosts;
	struct dns_hosts ret = { 0 };

	state_each (struct node_object, n, m->state, OBJECT_NODE) {
		const char *address = address_of(m, n, stored, a);

		if (address != NULL)
			add(&ret, state_of(&v, n, address), a);
	}
	for (uint32_t i = 0; i < stored->count; i++)
		if (may_be_listed(l, stored->v[i].address) &&
		    !targets_is_floating(m->state, stored->v[i].address))
			add_former(&ret, stored->v[i].address, now_ns, a);
	for (uint32_t i = 0; i < d->targets.count; i++) {
		const struct dns_target *t = &d->targets.v[i];

		if (!str_empty(t->node_id) && is_ipv4(t->address) &&
		    state_get(m->state, OBJECT_NODE, t->node_id) == NULL)
			add_former(&ret, t->address, now_ns, a);
	}
	for (uint32_t i = 0; i < ret.count; i++)
		inherit(&ret.v[i], dns_host_at(stored, ret.v[i].address),
			now_ns);
	if (ret.count > 1)
		qsort(ret.v, ret.count, sizeof(*ret.v), by_address);
	return ret;
}
