/* device.c - see device.h. */
#include "net/floating/device.h"

#include <errno.h>
#include <string.h>

#include "net/netlink/addr.h"
#include "net/netlink/route.h"

/* The addresses of the host. */
struct listing {
	struct arena arena;
	LIST_OF(struct addr) all;
};

static bool
keep(void *ctx, const struct addr *a)
{
	struct listing *l = ctx;

	*array_push(&l->all, &l->arena) = *a;
	return true;
}

static void
listing_fini(struct listing *l)
{
	arena_fini(&l->arena);
}

bool
device_wants(const struct device_config *w, const struct ip *ip)
{
	for (size_t i = 0; i < w->count; i++)
		if (memcmp(&w->ips[i], ip, sizeof(*ip)) == 0)
			return true;
	return false;
}

static bool
is_hosts_own(const struct listing *l, const struct ip *ip)
{
	for (uint32_t i = 0; i < l->all.count; i++)
		if (!l->all.v[i].floats &&
		    memcmp(&l->all.v[i].net.ip, ip, sizeof(*ip)) == 0)
			return true;
	return false;
}

/* The first and the last address of an IPv4 subnet belong to no host. */
static bool
is_in_same_subnet(const struct addr *a, const struct ip *ip)
{
	struct subnet s;
	uint32_t host;

	if (a->floats || !ip_net_contains(&a->net, ip))
		return false;
	if (!subnet_from_net(&a->net, &s))
		return true;
	host = ip_v4(ip) & ~subnet_mask(s.bits);
	return host != 0 && host != ~subnet_mask(s.bits);
}

static bool
has_subnets(const struct listing *l, const struct device_config *w, int link)
{
	bool found = true;

	for (size_t k = 0; k < w->count && found; k++) {
		found = false;
		for (uint32_t i = 0; i < l->all.count; i++)
			found |= l->all.v[i].link == link &&
				 is_in_same_subnet(&l->all.v[i], &w->ips[k]);
	}
	return found;
}

static void
find_by_subnet(struct nl *nl, const struct listing *l,
	       const struct device_config *w, struct floating_device *d)
{
	for (uint32_t i = 0; i < l->all.count; i++) {
		const struct addr *a = &l->all.v[i];
		struct err ignored;
		struct link link;

		if (!is_in_same_subnet(a, &w->ips[0]) ||
		    link_get_index(nl, a->link, &link, &ignored) < 0)
			continue;
		if (d->mac_count < DEVICE_MACS_MAX)
			memcpy(d->macs[d->mac_count++], link.mac, MAC_LEN);
		if (!d->link.running && has_subnets(l, w, a->link))
			d->link = link;
	}
}

/* Prefers what the other candidates can reach without a router. The kernel
 * lists link-local addresses last. */
static void
find_own(const struct listing *l, const struct device_config *w,
	 struct floating_device *d)
{
	for (uint32_t i = 0; i < l->all.count; i++) {
		const struct addr *a = &l->all.v[i];

		if (a->floats || a->link != d->link.index)
			continue;
		if (!ip_is_v4(&a->net.ip)) {
			d->own.v6 = a->net.ip;
			continue;
		}
		for (size_t k = 0; k < w->count; k++)
			if (nl_ip_is_none(&d->own.v4) ||
			    is_in_same_subnet(a, &w->ips[k]))
				d->own.v4 = a->net.ip;
	}
}

/* Only looks up routes, to addresses that are reserved for documentation. */
static void
find_router(struct nl *nl, struct floating_device *d)
{
	static const char *const far[] = { "198.51.100.1", "2001:db8:ffff::1" };

	for (size_t i = 0; i < ARRAY_LEN(far); i++) {
		struct route_way way;
		struct err ignored;
		struct ip ip;

		if (!ip_parse(far[i], &ip) ||
		    route_get(nl, &ip, &way, &ignored) < 0 ||
		    way.link != d->link.index || nl_ip_is_none(&way.via) ||
		    nl_ip_is_none(&way.source) ||
		    ip_is_v4(&way.via) != ip_is_v4(&way.source))
			continue;
		d->router = way.via;
		d->source = way.source;
		return;
	}
}

static int
check_link(const struct listing *l, const struct device_config *w,
	   const struct link *link, struct err *e)
{
	for (size_t i = 0; i < w->count; i++)
		if (is_hosts_own(l, &w->ips[i]))
			return err_set(e, -EEXIST,
				       "already has the IP, from its own "
				       "configuration or another program");
	if (link->index == 0)
		return err_set(e, -ENODEV,
			       "has no interface whose subnets contain all of "
			       "the IPs (see --interface)");
	if (!link->has_arp)
		return err_set(e, -EINVAL,
			       "cannot announce it on %s, which has no ARP",
			       link->name);
	return link->running ? 0
			     : err_set(e, -ENETDOWN, "has no carrier on %s",
				       link->name);
}

int
device_find(struct nl *nl, const struct device_config *w,
	    struct floating_device *ret, struct err *e)
{
	owned(listing_fini) struct listing l = { 0 };
	int r = addr_each(nl, keep, &l, e);
	struct floating_device d = { 0 };

	if (r < 0)
		return err_set(e, r, "cannot list its addresses: %s",
			       strerror(-r));
	find_by_subnet(nl, &l, w, &d);
	if (w->interface[0] != '\0' &&
	    link_get(nl, w->interface, &d.link, e) < 0)
		return err_set(e, -ENODEV, "has no interface %s", w->interface);
	r = w->is_routed ? 0 : check_link(&l, w, &d.link, e);
	if (r < 0)
		return r;
	for (uint32_t i = 0; i < l.all.count; i++)
		d.configured +=
			device_wants(w, &l.all.v[i].net.ip) &&
			(w->is_routed || l.all.v[i].link == d.link.index);
	find_own(&l, w, &d);
	find_router(nl, &d);
	*ret = d;
	return 0;
}

int
device_configure(struct nl *nl, const struct device_config *w, int link,
		 uint32_t lifetime_s, struct err *e)
{
	owned(listing_fini) struct listing l = { 0 };
	int r = addr_each(nl, keep, &l, e);

	for (size_t i = 0; i < w->count && r == 0; i++)
		if (!is_hosts_own(&l, &w->ips[i]))
			r = addr_float(nl, link, &w->ips[i], lifetime_s, e);
	if (r < 0)
		return err_set(e, r, "cannot add the address: %s",
			       r == -EACCES ? "IPv6 is disabled"
					    : strerror(-r));
	return 0;
}

int
device_release(struct nl *nl, const struct device_config *w, int kept_link,
	       struct err *e)
{
	owned(listing_fini) struct listing l = { 0 };
	int r = addr_each(nl, keep, &l, e);

	for (uint32_t i = 0; i < l.all.count && r == 0; i++) {
		const struct addr *a = &l.all.v[i];

		if (a->floats && a->link != kept_link &&
		    (w == NULL || device_wants(w, &a->net.ip)))
			r = addr_delete(nl, a, e);
		if (r == -EADDRNOTAVAIL || r == -ENODEV)
			r = 0;
	}
	return r;
}
