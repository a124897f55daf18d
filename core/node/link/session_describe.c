/*
 * session_describe.c - this node's report about its host, sent with its
 * session, apart from the description: its VXLAN address and MTU, and the
 * subnets in use, so that no network of the cluster overlaps them.
 */
#include <stdlib.h>
#include <string.h>

#include "core/base/str.h"
#include "core/node/node_impl.h"
#include "core/node/link/session_impl.h"

static int
by_text(const void *x, const void *y)
{
	const char *const *a = x, *const *b = y;

	return strcmp(*a, *b);
}

/* Returns the IP address that this node is configured to advertise, or "" if
 * other nodes use the one that they see. */
static const char *
advertised(struct node *n)
{
	const char *port = strrchr(n->reach.manager_addr, ':');
	const char *host = n->reach.manager_addr;
	size_t len = port != NULL ? (size_t)(port - host) : 0;

	if (len == 0)
		return n->session->path.link == 0 ? n->reach.seen_ip : "";
	if (host[0] == '[' && len > 2)
		return arena_strndup(&n->step.arena, host + 1, len - 2);
	return arena_strndup(&n->step.arena, host, len);
}

/* Returns the subnets sorted and without duplicates, since the order of routes
 * may vary. */
struct strings
describe_used_subnets(struct node *n)
{
	struct strings s = { 0 };
	uint32_t kept = 0;

	s.v = arena_array(&n->step.arena, n->host.addrs.used_count,
			  sizeof(*s.v));
	for (size_t i = 0; i < n->host.addrs.used_count; i++)
		if (strlen(n->host.addrs.used[i]) <= DISPATCHER_SUBNET_MAX)
			s.v[s.count++] = n->host.addrs.used[i];
	if (s.count > 1)
		qsort(s.v, s.count, sizeof(*s.v), by_text);
	for (uint32_t i = 0; i < s.count; i++)
		if (kept == 0 || !str_eq(s.v[i], s.v[kept - 1]))
			s.v[kept++] = s.v[i];
	s.count = (uint32_t)min_u64(kept, DISPATCHER_SUBNETS_MAX);
	return s;
}

/* Returns the MTU of the interface with that address; 0: none has it. */
static uint64_t
mtu_at(const struct node *n, const char *ip)
{
	for (size_t i = 0; i < n->host.addrs.count; i++)
		if (str_eq(n->host.addrs.v[i].ip, ip))
			return n->host.addrs.v[i].mtu;
	return 0;
}

/* Behind NAT no device has the address, and packets take the default route. */
static uint64_t
device_mtu(const struct node *n, const char *advertised)
{
	uint64_t mtu;

	if (n->reach.data_addr[0] != '\0')
		return mtu_at(n, n->reach.data_addr);
	mtu = mtu_at(n, str_or(advertised, n->reach.seen_ip));
	return mtu != 0 ? mtu : mtu_at(n, str_or(n->host.default_addr, ""));
}

/* The route to another node may have a smaller MTU than the device. */
static uint64_t
data_mtu(const struct node *n, const char *advertised)
{
	uint64_t mtu = device_mtu(n, advertised);

	if (mtu == 0 || n->host.path_mtu == 0)
		return mtu;
	return min_u64(mtu, n->host.path_mtu);
}

void
describe_fill(struct node *n, struct session_body *ret)
{
	ret->addr = advertised(n);
	ret->data_addr = n->reach.data_addr;
	ret->data_mtu = data_mtu(n, ret->addr);
	ret->used_subnets = describe_used_subnets(n);
	ret->load_balancer = str_or(n->host.load_balancer, "");
	ret->esp_epoch = n->host.esp_epoch;
}

uint64_t
describe_hash(struct node *n)
{
	struct session_body b = { 0 };
	struct message m = { .kind = MESSAGE_SESSION, .session = &b };
	struct buf packed = { 0 };
	uint64_t h;

	describe_fill(n, &b);
	message_pack(&m, &packed);
	h = net_item_hash(packed.p, packed.len);
	buf_fini(&packed);
	return h;
}

void
describe_addresses(struct node *n)
{
	const struct session *s = n->session;

	if (s != NULL && s->phase >= SESSION_ASKED &&
	    s->described != describe_hash(n))
		session_describe(n);
}
