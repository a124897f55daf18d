/*
 * public_dns.c - a DNS provider, and a user who lets the cluster keep two names
 * there. One of them points to a CDN. The rules:
 *
 * - That name never changes, and the other one never loses its last record.
 * - A host loses its record only if a manager has seen it fail for 30 seconds,
 *   or has seen it leave.
 * - After the faults, the name points to exactly the hosts that serve.
 */
#include <stdlib.h>
#include <string.h>

#include "core/codec/strings.h"
#include "core/manager/system/lexicon.h"
#include "core/manager/system/system.h"
#include "core/model/proxy/proxy.h"
#include "core/protocol/dns_lookup.h"
#include "core/proxy/table.h"
#include "core/public_dns/hosts.h"
#include "core/public_dns/updates.h"
#include "test/sim/address/address.h"

#define SHOP "shop.example.com"
#define BLOG "blog.example.com"
#define CDN "198.51.100.7"
#define FIRST_CHANGE 2 /* among the arguments of lexicon.sh */
enum { ARG_TYPE, ARG_NAME, ARG_ADD, ARG_REMOVE, ARG_KEEP, ARG_COUNT };

struct dns_zone {
	struct strings shop;
	struct strings stale; /* what a secondary server may still have */
	bool api_fails, servers_fail;
};

const char *
public_dns_address(const struct host *h)
{
	return FORMAT(h->w, "203.0.113.%d", h->index + 1);
}

static bool
is_among(const char *words, const char *address, struct world *w)
{
	return strstr(FORMAT(w, " %s ", words), FORMAT(w, " %s ", address)) !=
	       NULL;
}

/* ---- the provider -------------------------------------------------------- */

/* In other seeds, all sites are behind the CDN. */
const char *
public_dns_answer(struct host *h, const void *request, void *result)
{
	const struct dns_lookup *asked = request;
	const struct dns_zone *z = h->w->dns_zone;
	struct dns_lookup_result *r = result;

	if (z != NULL && z->servers_fail)
		return "DNS does not answer";
	r->zone = "example.com";
	if (z == NULL || !str_eq(asked->name, SHOP))
		strings_add(&r->addresses, &h->w->arena, CDN);
	else
		r->addresses = strings_copy(
			chance(h->w, 5) ? &z->stale : &z->shop, &h->w->arena);
	return NULL;
}

/* Does what lexicon.sh does. Returns false if that would fail. */
static bool
change_shop(struct world *w, const char *const *arg)
{
	struct dns_zone *z = w->dns_zone;
	const bool had_records = z->shop.count > 0;
	bool may_remove = *arg[ARG_KEEP] == '\0';

	z->stale = strings_copy(&z->shop, &w->arena);
	for (int i = 0; i < w->host_count; i++)
		if (is_among(arg[ARG_ADD], public_dns_address(&w->hosts[i]), w))
			strings_add(&z->shop, &w->arena,
				    public_dns_address(&w->hosts[i]));
	for (uint32_t i = 0; i < z->shop.count; i++)
		may_remove |= is_among(arg[ARG_KEEP], z->shop.v[i], w);
	for (uint32_t i = z->shop.count; may_remove && i-- > 0;)
		if (is_among(arg[ARG_REMOVE], z->shop.v[i], w))
			(void)strings_remove(&z->shop, z->shop.v[i]);
	world_trace(w, "dns: add %s; remove %s", arg[ARG_ADD], arg[ARG_REMOVE]);
	if (had_records && z->shop.count == 0)
		world_fail(w, "dns: " SHOP " has lost its last record");
	return may_remove;
}

static int64_t
run_lexicon(struct host *h, const struct container *c)
{
	struct world *w = h->w;

	for (uint32_t i = FIRST_CHANGE; i < c->words.count; i += ARG_COUNT) {
		const char *const *arg = c->words.v + i;

		if (str_eq(arg[ARG_NAME], BLOG))
			world_fail(w, "dns: the CDN's name is changed");
		if (w->dns_zone->api_fails ||
		    (str_eq(arg[ARG_NAME], SHOP) && !change_shop(w, arg)))
			return 1;
	}
	return chance(w, 10);
}

/* The task is judged by the tables in which it was created. Only the manager
 * that runs it is sure to have them, and only until the task is abandoned. */
static void
check_removal(struct host *h, const struct task *t, const char *remove)
{
	const struct state *s = h->node != NULL ? node_state(h->node) : NULL;
	const struct cluster *c = s != NULL ? state_cluster(s) : NULL;
	const struct dns_hosts *all = &dns_keeper_of(public_dns_of(c))->hosts;

	if (c == NULL || c->head.version.index != t->head.made)
		return;
	for (uint32_t i = 0; i < all->count; i++) {
		const struct dns_host *x = &all->v[i];

		if (is_among(remove, x->address, h->w) &&
		    (x->state == DNS_HOST_SERVING ||
		     (x->state == DNS_HOST_FAILING &&
		      llabs(t->head.created_at - x->since) < HOST_REMOVE_NS)))
			world_fail(h->w, "dns: %s loses its record too early",
				   x->address);
		if (is_among(remove, x->address, h->w) &&
		    x->state == DNS_HOST_FAILING)
			reach_check_removal(h->w, s, x);
	}
}

static void
note_task(struct host *h, struct container *c, const struct task *t)
{
	if (!str_eq(t->system, LEXICON_FOR_RECORDS))
		return;
	c->hook = run_lexicon;
	c->words = strings_copy(&t->spec.container->args, &h->w->arena);
	check_removal(h, t, c->words.v[FIRST_CHANGE + ARG_REMOVE]);
}

/* ---- the user ------------------------------------------------------------ */

static void
set_provider(struct world *w)
{
	user_send(w, OP_DNS_SET, NULL,
		  "{\"Provider\":\"ddns\",\"Image\":\"img:4\",\"Zones\":["
		  "\"example.com\"],\"Credentials\":[\"TOKEN=abcdefgh\"]}");
}

/* Returns whether something was missing. */
static bool
complete(struct world *w)
{
	const struct cluster *c = state_cluster(user_tables(w));
	const struct dns_keeper *k = dns_keeper_of(public_dns_of(c));

	if (c == NULL)
		return true;
	if (kvs_get(&c->spec.labels, LABEL_PROXY_IMAGE) == NULL)
		user_set_labels(w, "\"" LABEL_PROXY_IMAGE "\":\"img:0\"");
	else if (user_find(w, OBJECT_SERVICE, "shop") == NULL)
		user_put_service(
			w, "shop",
			"\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"img:"
			"1\"}},\"EndpointSpec\":{\"Routes\":[{\"Host\":\"" SHOP
			"\",\"Port\":80,\"TLS\":\"off\"},{\"Host\":\"" BLOG
			"\",\"Port\":80,\"TLS\":\"off\"}]}");
	else if (k->provider == NULL && k->candidate == NULL)
		set_provider(w);
	else
		return k->provider == NULL;
	return true;
}

static void
set_up(struct world *w)
{
	if (!complete(w) && dice(w, 20) == 0)
		set_provider(w);
}

static void
exclude_host(struct world *w)
{
	if (dice(w, 4) == 0)
		user_set_labels(w,
				FORMAT(w,
				       "\"" LABEL_PROXY_CONSTRAINT
				       "\":\"node.hostname!=h%d\"",
				       (int)dice(w, (uint64_t)w->host_count)));
}

static void
disturb(struct world *w)
{
	const uint64_t at = dice(w, 8);

	w->dns_zone->api_fails = at == 0;
	w->dns_zone->servers_fail = at == 1;
}

static void
heal(struct world *w)
{
	w->dns_zone->api_fails = w->dns_zone->servers_fail = false;
	reach_heal(w);
}

static const char *
rest(struct world *w)
{
	const struct strings *records = &w->dns_zone->shop;
	uint32_t serving = 0, listed = 0;

	if (complete(w))
		return "dns: there is no provider";
	if (!str_empty(kvs_get(&state_cluster(user_tables(w))->spec.labels,
			       LABEL_PROXY_CONSTRAINT))) {
		user_set_labels(w, "\"" LABEL_PROXY_CONSTRAINT "\":\"\"");
		return "dns: a host is excluded";
	}
	for (int i = 0; i < w->host_count; i++) {
		const struct host *h = &w->hosts[i];

		if (h->proxy != NULL && h->proxy->order.is_outdated)
			return "health: a proxy still fails its check";
		serving += h->proxy != NULL;
		listed += h->proxy != NULL &&
			  strings_has(records, public_dns_address(h));
	}
	if (listed != records->count)
		return "dns: a record points to a host without a proxy";
	if (listed < min_u64(serving, NAME_RECORDS_MAX))
		return "dns: a host has no record";
	return dns_keeper_of(public_dns_of(state_cluster(user_tables(w))))
				       ->failures > 0
		       ? "dns: the provider still counts as failing"
		       : NULL;
}

static void
init(struct world *w)
{
	w->dns_zone = arena_alloc(&w->arena, sizeof(*w->dns_zone));
	reach_init(w);
}

static void
trial(struct world *w)
{
	reach_trial(w, &w->dns_zone->shop);
}

static void (*const commands[])(struct world *w) = {
	set_up, set_up, set_up, exclude_host, disturb, reach_disturb, NULL,
};

const struct model public_dns_model = {
	.feature = WITH_DNS,
	.init = init,
	.commands = commands,
	.every_ms = 800,
	.note_task = note_task,
	.heal = heal,
	.rest = rest,
	.trial = trial,
};
