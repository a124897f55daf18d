/* look.c - the errands that look at a name as a CA will: in DNS, and on
 * port 80. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "net/acme/errands.h"
#include "net/fetch/fetch.h"
#include "net/socket/address.h"

#define HTTP_PORT 80
#define HTTPS_PORT 443
#define CONNECT_MS 2000
#define SILENCE_MS 5000
#define REDIRECTS_MAX 4
#define ANSWER_MAX 1024
#define ALIASES_MAX 8
#define SERVERS_MAX 8
#define TRIES_MAX 2 /* of those, to get one answer */
#define SILENT_RESOLVER "the leader's DNS resolver is not responding"

static const enum dns_type families[] = { DNS_TYPE_A, DNS_TYPE_AAAA };

static bool
look_up(struct errand_run *x, const char *name, enum dns_type type,
	const struct ip *server, struct resolve_answer *ret)
{
	const struct resolve_ask ask = { name, type, server, x->dial->stop_fd };

	*ret = (struct resolve_answer){ 0 };
	return resolve_records(&x->dial->files, &ask, x->a, ret);
}

struct zone {
	const char *name;
	struct strings servers; /* empty: the zone is unknown */
};

static struct zone
zone_of(struct errand_run *x, const char *name)
{
	struct resolve_answer got = { 0 };

	while (strchr(name, '.') != NULL &&
	       look_up(x, name, DNS_TYPE_NS, NULL, &got) &&
	       got.texts.count == 0)
		name = strchr(name, '.') + 1;
	return (struct zone){ name, got.texts };
}

/* ---- addresses ----------------------------------------------------------- */

struct addresses {
	struct ip ips[ARRAY_LEN(families) * DNS_ADDRESSES_MAX];
	size_t count;
	uint32_t ttl_s; /* of the A records */
};

/* Returns false if the server, which may be NULL, does not answer. */
static bool
addresses_at(struct errand_run *x, const char *name, const struct ip *server,
	     struct addresses *ret)
{
	struct resolve_answer got;

	ret->count = ret->ttl_s = 0;
	for (size_t i = 0; i < ARRAY_LEN(families); i++) {
		if (!look_up(x, name, families[i], server, &got))
			return ret->count > 0;
		if (families[i] == DNS_TYPE_A)
			ret->ttl_s = got.ttl_s;
		for (size_t k = 0; k < got.addresses.count; k++)
			ret->ips[ret->count++] = got.addresses.ips[k];
	}
	return true;
}

/* Returns false if none of the zone's first servers answers. */
static bool
ask_zone(struct errand_run *x, const char *name, struct strings servers,
	 struct ip *ret_server, struct resolve_answer *ret_alias)
{
	struct resolved at;
	struct err ignored;

	for (uint32_t i = 0; i < servers.count && i < TRIES_MAX; i++) {
		if (resolve_host(&x->dial->files, servers.v[i],
				 x->dial->stop_fd, &at, &ignored) < 0 ||
		    !look_up(x, name, DNS_TYPE_CNAME, &at.ips[0], ret_alias))
			continue;
		*ret_server = at.ips[0];
		return true;
	}
	return false;
}

/* The zone's own servers come first. A resolver may remember the old address
 * for hours, or know the name only as the local network does. */
static bool
addresses_of(struct errand_run *x, const char *name, struct addresses *ret)
{
	struct resolve_answer alias;
	struct ip server;

	for (int i = 0;
	     i < ALIASES_MAX &&
	     ask_zone(x, name, zone_of(x, name).servers, &server, &alias);
	     i++) {
		if (alias.texts.count > 0 &&
		    cert_name_is_valid(alias.texts.v[0]))
			name = alias.texts.v[0];
		else if (addresses_at(x, name, &server, ret) && ret->count > 0)
			return true;
		else
			break;
	}
	return addresses_at(x, name, NULL, ret);
}

/* Only a name that does not exist passes a wildcard's records on to the names
 * below its own wildcard (RFC 4592, 3.3.1). */
static bool
is_covered(struct errand_run *x, const char *name, const struct ip *server)
{
	const char *below = arena_printf(x->a, "_swarm.*.%s", name);
	struct resolve_answer alias;
	struct addresses all;

	return (look_up(x, below, DNS_TYPE_CNAME, server, &alias) &&
		alias.texts.count > 0) ||
	       (addresses_at(x, below, server, &all) && all.count > 0);
}

static int
by_address(const void *x, const void *y)
{
	return memcmp(x, y, sizeof(struct ip));
}

static struct strings
sorted_texts(struct addresses *all, struct arena *a)
{
	struct strings ret = { 0 };
	char text[IP_TEXT_MAX];

	qsort(all->ips, all->count, sizeof(struct ip), by_address);
	for (size_t i = 0; i < all->count; i++) {
		ip_format(&all->ips[i], text);
		strings_add(&ret, a, text);
	}
	return ret;
}

static const char *
text_of(struct addresses *all, struct arena *a)
{
	const struct strings texts = sorted_texts(all, a);
	const char *line = "";

	for (uint32_t i = 0; i < texts.count; i++)
		line = arena_printf(a, "%s%s%s", line, i > 0 ? " " : "",
				    texts.v[i]);
	return line;
}

int
errand_lookup(struct errand_run *x, const struct dns_lookup *what,
	      struct dns_lookup_result *ret, struct err *e)
{
	const struct zone zone = zone_of(x, what->name);
	struct resolve_answer alias;
	struct addresses all;
	struct ip server;
	const bool has_zone =
		ask_zone(x, what->name, zone.servers, &server, &alias);

	ret->zone = has_zone ? zone.name : NULL;
	ret->is_alias = has_zone && alias.texts.count > 0;
	if (ret->is_alias ? !addresses_of(x, what->name, &all)
			  : !addresses_at(x, what->name,
					  has_zone ? &server : NULL, &all))
		return err_set(e, -EAGAIN, SILENT_RESOLVER);
	ret->addresses = sorted_texts(&all, x->a);
	ret->ttl_s = has_zone && !ret->is_alias ? all.ttl_s : 0;
	ret->is_covered =
		has_zone && all.count > 0 && is_covered(x, what->name, &server);
	return 0;
}

/* ---- port 80 ------------------------------------------------------------- */

/* Like a CA, it accepts any certificate. Returns the status, or else the error
 * of fetch_open(). */
static int
get(struct errand_run *x, const struct url *url, const struct ip *at,
    const char **ret_location, struct err *e)
{
	const struct strings host = { (const char *[]){ url->host }, 1 };
	const struct dial_config dial = { .connect_ms = CONNECT_MS,
					  .silence_ms = SILENCE_MS,
					  .address = at,
					  .insecure = &host,
					  .files = x->dial->files,
					  .stop_fd = x->dial->stop_fd };
	owned(buf_fini) struct buf body = { 0 };
	struct fetch *f;
	int r = fetch_open(&dial, &(struct fetch_ask){ .url = url }, &f, e);

	if (r < 0)
		return r;
	r = fetch_head(f)->status;
	*ret_location = arena_strdup(x->a, fetch_head(f)->location);
	x->result.found = fetch_all(f, ANSWER_MAX, &body, e) == 0 &&
			  str_starts(buf_cstr(&body), x->order->text);
	fetch_close(f);
	return r;
}

/* Only a redirect of the challenge itself, to the usual ports, is followed. */
static bool
follow(struct errand_run *x, const char *location, struct url *url)
{
	struct err ignored;
	struct url to;

	if (url_parse(str_or(location, ""), url, x->a, &to, &ignored) < 0 ||
	    !str_eq(to.target, url->target) ||
	    to.port != (to.tls ? HTTPS_PORT : HTTP_PORT))
		return false;
	*url = to;
	return true;
}

/* Returns what is wrong at this address, or NULL. An address to which this host
 * has no route gives no information. */
static const char *
probe(struct errand_run *x, const struct ip *ip)
{
	struct url url = { .port = HTTP_PORT, .target = x->order->url };
	char address[IP_TEXT_MAX];
	const char *location = NULL, *where;
	struct err e;
	int r, hops = 0;

	ip_format(ip, address);
	where = arena_printf(x->a, "its %s record points to %s, where",
			     ip_is_v4(ip) ? "A" : "AAAA", address);
	snprintf(url.host, sizeof(url.host), "%s", x->order->name);
	do
		r = get(x, &url, str_eq(url.host, x->order->name) ? ip : NULL,
			&location, &e);
	while (r / 100 == 3 && hops < REDIRECTS_MAX &&
	       follow(x, location, &url) && ++hops);
	if (r < 0 && hops > 0)
		return arena_printf(x->a, "%s a server redirects to %s: %s",
				    where, url.host, e.msg);
	if (r == -ENETUNREACH || r == -EADDRNOTAVAIL || r == -EAFNOSUPPORT)
		return NULL;
	if (r < 0)
		return arena_printf(x->a, "%s port 80 is closed (%s)", where,
				    strerror(-r));
	return x->result.found
		       ? NULL
		       : arena_printf(x->a,
				      "%s a server other than this cluster's "
				      "proxy responds (status %d)",
				      where, r);
}

int
errand_look(struct errand_run *x, struct err *e)
{
	struct errand_result *to = &x->result;
	struct addresses all;

	if (!addresses_of(x, x->order->name, &all))
		return err_set(e, -EAGAIN, SILENT_RESOLVER);
	to->text = text_of(&all, x->a);
	if (all.count == 0)
		to->finding = "the name has no address in DNS: add an A or "
			      "AAAA record that points to the cluster";
	for (size_t i = 0;
	     i < all.count && to->finding == NULL && !str_empty(x->order->url);
	     i++)
		to->finding = probe(x, &all.ips[i]);
	to->found &= to->finding == NULL;
	return 0;
}

/* ---- TXT records --------------------------------------------------------- */

/* Returns NULL if name is not an alias. */
static const char *
target_of(struct errand_run *x, const char *name)
{
	struct resolve_answer got;

	if (!look_up(x, name, DNS_TYPE_CNAME, NULL, &got) ||
	    got.texts.count == 0 || !cert_name_is_valid(got.texts.v[0]))
		return NULL;
	return got.texts.v[0];
}

/* A record makes the name above it exist, so a wildcard stops answering for
 * that name (RFC 4592, 2.2.2). Returns NULL if no name would lose its address.
 */
static const char *
name_hidden_by(struct errand_run *x, const char *record)
{
	const char *name = str_or(strchr(record, '.'), ".") + 1;
	struct resolve_answer alias;
	struct ip server;

	return ask_zone(x, name, zone_of(x, name).servers, &server, &alias) &&
			       is_covered(x, name, &server)
		       ? name
		       : NULL;
}

/* If a made-up sibling name has the same alias, the alias comes from a
 * wildcard. It delegates nothing, and the new record will hide it. */
int
errand_alias(struct errand_run *x, struct err *e)
{
	(void)e;
	x->result.text = x->order->name;
	for (int i = 0; i < ALIASES_MAX; i++) {
		const char *name = x->result.text, *to = target_of(x, name);

		if (to == NULL ||
		    str_eq(to,
			   target_of(x, arena_printf(x->a, "_not%s", name))))
			break;
		x->result.text = to;
	}
	x->result.finding = name_hidden_by(x, x->result.text);
	return 0;
}

/* A resolver remembers that a record was missing, so it is asked only if none
 * of the zone's servers answers. */
int
errand_record(struct errand_run *x, struct err *e)
{
	const struct errand *o = x->order;
	struct strings servers = zone_of(x, o->name).servers;
	struct resolve_answer got;
	struct resolved at;

	for (uint32_t i = 0; i < servers.count && i < SERVERS_MAX; i++) {
		if (resolve_host(&x->dial->files, servers.v[i],
				 x->dial->stop_fd, &at, e) < 0 ||
		    !look_up(x, o->name, DNS_TYPE_TXT, &at.ips[0], &got))
			continue;
		x->result.found = strings_has(&got.texts, o->text);
		if (!x->result.found)
			return 0;
	}
	if (!x->result.found && look_up(x, o->name, DNS_TYPE_TXT, NULL, &got))
		x->result.found = strings_has(&got.texts, o->text);
	return 0;
}
