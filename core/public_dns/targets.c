/* targets.c - see targets.h. */
#include "core/public_dns/targets.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/ip.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/controllers_impl.h"
#include "core/model/floating.h"
#include "core/proxy/proxy.h"
#include "core/public_dns/public_dns.h"

struct host {
	const struct node_object *n;
	struct strings addresses;
	bool is_complete; /* it is up, and has reported its addresses */
};

struct finding {
	const struct state *state;
	struct arena *a;
	const struct public_dns *stored, *departed;
	LIST_OF(struct host) hosts;
	struct strings trusted;
	struct public_dns ret;
};

static const struct host_addresses *
report_of(const struct controllers *m, const struct node_object *n)
{
	return map_get(feature_reports(m, &public_dns_feature), n->head.id);
}

bool
targets_are_reported(const struct controllers *m, const struct node_object *n)
{
	return n->status.state == NODE_READY && report_of(m, n) != NULL;
}

struct strings
targets_addresses_of(const struct controllers *m, const struct node_object *n,
		     struct arena *a)
{
	const struct host_addresses *r = report_of(m, n);
	struct strings ret =
		proxy_label_list(&n->spec.labels, LABEL_PUBLIC_ADDRESS, a);

	for (uint32_t i = 0; r != NULL && i < r->all.count; i++)
		strings_add(&ret, a, r->all.v[i]);
	if (!str_empty(n->status.addr))
		strings_add(&ret, a, n->status.addr);
	if (!str_empty(n->data_addr))
		strings_add(&ret, a, n->data_addr);
	return ret;
}

/* An IPv6 address has several spellings. */
static bool
has_address(const struct strings *all, const char *address)
{
	struct ip wanted, ip;

	if (!ip_parse(address, &wanted))
		return false;
	for (uint32_t i = 0; i < all->count; i++)
		if (ip_parse(all->v[i], &ip) &&
		    memcmp(&ip, &wanted, sizeof(ip)) == 0)
			return true;
	return false;
}

bool
targets_is_floating(const struct state *s, const char *address)
{
	state_each (struct floating, f, s, OBJECT_ADDRESS)
		if (has_address(&f->spec.ips, address))
			return true;
	return false;
}

static bool
is_in_trusted_subnet(const struct finding *f, const char *address)
{
	struct ip_net net;
	struct ip ip;

	for (uint32_t i = 0; i < f->trusted.count; i++)
		if (ip_net_parse(f->trusted.v[i], &net) &&
		    ip_parse(address, &ip) && ip_net_contains(&net, &ip))
			return true;
	return false;
}

/* A tool such as keepalived moves an address, so a host that is up wins. */
static const struct node_object *
holder_of(const struct finding *f, const char *address)
{
	const struct node_object *ret = NULL;

	for (uint32_t i = 0; i < f->hosts.count; i++)
		if ((ret == NULL || ret->status.state == NODE_DOWN) &&
		    has_address(&f->hosts.v[i].addresses, address))
			ret = f->hosts.v[i].n;
	return ret;
}

/* Returns whether the node that t names may still be the address's last holder.
 * A removed host may have become a load balancer. */
static bool
still_holds(const struct finding *f, const struct dns_target *t)
{
	if (t == NULL || str_empty(t->node_id))
		return false;
	for (uint32_t i = 0; i < f->hosts.count; i++)
		if (str_eq(f->hosts.v[i].n->head.id, t->node_id))
			return !f->hosts.v[i].is_complete;
	return !has_address(&f->trusted, t->address);
}

/* Returns a target without names. Its node_id is NULL if no host is known. */
static struct dns_target
identify(const struct finding *f, const char *address)
{
	const struct node_object *n = holder_of(f, address);
	const struct dns_target *was = public_dns_target(f->stored, address);
	struct dns_target ret = { .address = address };

	if (!still_holds(f, was))
		was = public_dns_target(f->departed, address);
	if (n != NULL) {
		ret.node_id = n->head.id;
		ret.hostname = n->description.hostname;
	} else if (still_holds(f, was)) {
		ret.node_id = was->node_id;
		ret.hostname = was->hostname;
	}
	return ret;
}

/* name may be NULL. */
static void
add(struct finding *f, struct dns_target t, const char *name)
{
	struct dns_target *to =
		(struct dns_target *)public_dns_target(&f->ret, t.address);

	if (to == NULL) {
		to = array_push(&f->ret.targets, f->a);
		*to = t;
	}
	if (name != NULL)
		*array_push(&to->names, f->a) = name;
}

/* Returns whether each host with a proxy has a record of this type. */
static bool
lists_all_hosts(const struct finding *f, const struct public_dns *records,
		const char *type)
{
	bool any = false;

	for (uint32_t i = 0; i < f->hosts.count; i++) {
		const struct node_object *n = f->hosts.v[i].n;
		bool is_listed = false;

		for (uint32_t k = 0; k < records->targets.count; k++) {
			const struct dns_target *t = &records->targets.v[k];

			is_listed |= str_eq(t->node_id, n->head.id) &&
				     str_eq(dns_record_type(t->address), type);
		}
		if (!is_listed && proxy_runs_on(f->state, n))
			return false;
		any |= is_listed;
	}
	return any;
}

static void
add_name(struct finding *f, const char *name, const struct strings *addresses)
{
	struct public_dns records = { 0 };

	for (uint32_t i = 0; i < addresses->count; i++)
		if (!targets_is_floating(f->state, addresses->v[i]))
			*array_push(&records.targets, f->a) =
				identify(f, addresses->v[i]);
	for (uint32_t i = 0; i < records.targets.count; i++) {
		const struct dns_target *t = &records.targets.v[i];

		if (t->node_id != NULL ||
		    (lists_all_hosts(f, &records,
				     dns_record_type(t->address)) &&
		     !has_address(&f->trusted, t->address) &&
		     !is_in_trusted_subnet(f, t->address)))
			add(f, *t, name);
	}
}

static struct strings
stored_addresses(const struct finding *f, const char *name)
{
	struct strings ret = { 0 };

	for (uint32_t i = 0; i < f->stored->targets.count; i++)
		if (strings_has(&f->stored->targets.v[i].names, name))
			*array_push(&ret, f->a) =
				f->stored->targets.v[i].address;
	return ret;
}

/* While DNS does not answer, nothing is known about a name. But the hosts of
 * its former records must be recognized when it answers again. */
static void
keep_hosts(struct finding *f)
{
	for (uint32_t i = 0; i < f->stored->targets.count; i++) {
		const struct dns_target t =
			identify(f, f->stored->targets.v[i].address);

		if (t.node_id != NULL)
			add(f, t, NULL);
	}
}

static int
by_address(const void *x, const void *y)
{
	return strcmp(((const struct dns_target *)x)->address,
		      ((const struct dns_target *)y)->address);
}

struct public_dns
targets_find(const struct controllers *m, const struct lookups *l,
	     const struct public_dns *departed, struct arena *a)
{
	const struct cluster *c = state_cluster(m->state);
	struct finding f = { m->state, a, public_dns_of(c), departed,
			     .trusted = proxy_label_list(
				     &c->spec.labels, LABEL_TRUSTED_PROXY, a) };
	bool has_gaps = false;

	state_each (struct node_object, n, m->state, OBJECT_NODE)
		*array_push(&f.hosts, a) =
			(struct host){ n, targets_addresses_of(m, n, a),
				       targets_are_reported(m, n) };
	for (uint32_t i = 0; i < l->all.count; i++) {
		const struct lookup *x = &l->all.v[i];
		struct strings addresses = { 0 };

		if (x->answer != NULL)
			addresses = x->answer->addresses;
		else if (x->failures < LOOKUP_FAILURES_MAX)
			addresses = stored_addresses(&f, x->request.name);
		add_name(&f, x->request.name, &addresses);
		has_gaps |= x->answer == NULL;
	}
	if (has_gaps)
		keep_hosts(&f);
	if (f.ret.targets.count > 1)
		qsort(f.ret.targets.v, f.ret.targets.count,
		      sizeof(struct dns_target), by_address);
	return f.ret;
}
