/*
 * guards.c - the guards of routes as lines of HAProxy's maps, which change
 * without a reload. haproxy.cfg describes the lines, and has their rules.
 */
#include <string.h>

#include "core/base/base64.h"
#include "core/base/str.h"
#include "core/model/port.h"
#include "core/proxy/table_impl.h"

#define DIGIT_BITS 4
#define PART_BYTES (GUARDS_FIELD_MAX / 4 * 3)
#define UNKNOWN_CLIENT "0.0.0.0" /* see haproxy.lua */
#define MAINTENANCE_PAGE                                                       \
	"<!doctype html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n"      \
	"<meta name=\"viewport\" content=\"width=device-width\">\n"            \
	"<title>Down for maintenance</title>\n"                                \
	"<body style=\"font-family: sans-serif; text-align: center; "          \
	"margin-top: 20vh\">\n<h1>Down for maintenance</h1>\n"                 \
	"<p>Please try again later.</p>\n"

static const char *
name_of(struct proxy_table *t, const char *text)
{
	return table_name(t, text, strlen(text));
}

/* ---- peers --------------------------------------------------------------- */

static bool
has_peer(const struct proxy_table *t, const struct ip_net *n)
{
	for (uint32_t i = 0; i < t->peers.count; i++)
		if (t->peers.v[i].net.bits == n->bits &&
		    ip_net_contains(&t->peers.v[i].net, &n->ip))
			return true;
	return false;
}

static void
add_peer(struct proxy_table *t, const char *subnet, bool is_trusted)
{
	struct proxy_peer p = { .key = subnet };

	if (!port_subnet(str_or(subnet, ""), &p.net) || has_peer(t, &p.net))
		return;
	p.text = arena_printf(&t->arena, "%u:%s", p.net.bits,
			      is_trusted ? "t" : "");
	*array_push(&t->peers, &t->arena) = p;
}

/* A container calls other hosts with the address of its own. */
void
guards_add_peers(struct proxy_table *t)
{
	const struct net_items all = t->order.items;

	*array_push(&t->own, &t->arena) = str_or(t->order.containers, "");
	for (uint32_t i = 0; i < all.count; i++)
		if (all.v[i].type == OBJECT_NODE &&
		    !str_starts(str_or(all.v[i].node->data_addr, "127."),
				"127."))
			*array_push(&t->own, &t->arena) =
				all.v[i].node->data_addr;
	for (uint32_t i = 0; i < t->settings->trusted.count; i++)
		add_peer(t, t->settings->trusted.v[i], true);
	for (uint32_t i = 0; i < t->own.count; i++)
		add_peer(t, t->own.v[i], false);
}

/* ---- lists of subnets ---------------------------------------------------- */

/* The map compares characters. So a prefix that ends within a hexadecimal digit
 * gets a line for each value of that digit. */
static void
add_subnet(struct proxy_table *t, const char *list, const char *subnet)
{
	static const char digits[] = "0123456789ABCDEF";
	char hex[2 * sizeof(struct ip) + 1] = { 0 };
	unsigned len, free_bits, last = 0;
	struct ip_net n;

	if (!port_subnet(subnet, &n))
		return;
	len = (n.bits + DIGIT_BITS - 1) / DIGIT_BITS;
	free_bits = len * DIGIT_BITS - n.bits;
	for (unsigned i = 0; i < len; i++) {
		last = (n.ip.b[i / 2] >> (i % 2 == 0 ? DIGIT_BITS : 0)) & 0xfU;
		hex[i] = digits[last];
	}
	for (unsigned k = 0; k < 1U << free_bits; k++) {
		const char *bits = arena_printf(&t->arena, "%u", n.bits);
		struct proxy_entry *e;

		if (len > 0)
			hex[len - 1] =
				digits[last >> free_bits << free_bits | k];
		e = table_add_entry(t,
				    arena_printf(&t->arena, "%s:%s", list, hex),
				    NULL, bits);
		if (str_cmp_natural(e->text, bits) < 0)
			e->text = bits;
	}
}

/* Returns the name of a list with the subnets of both, or "" if it is empty. */
static const char *
add_list(struct proxy_table *t, struct strings subnets, struct strings more)
{
	owned(buf_fini) struct buf all = { 0 };
	const char *name;

	if (subnets.count + more.count == 0)
		return "";
	for (uint32_t i = 0; i < subnets.count; i++)
		buf_printf(&all, "%s ", subnets.v[i]);
	/* The name stays when a host joins. */
	buf_puts(&all, more.count > 0 ? more.v[0] : "");
	name = arena_printf(&t->arena, "~%s", name_of(t, buf_cstr(&all)));
	for (uint32_t i = 0; i < subnets.count; i++)
		add_subnet(t, name, subnets.v[i]);
	for (uint32_t i = 0; i < more.count; i++)
		add_subnet(t, name, more.v[i]);
	return name;
}

static const char *
add_allowed(struct proxy_table *t, struct strings subnets, bool has_cluster)
{
	return add_list(t, subnets,
			has_cluster ? t->own : (struct strings){ 0 });
}

static const char *
add_denied(struct proxy_table *t, struct strings subnets)
{
	const char *unknown = UNKNOWN_CLIENT;

	return add_list(t, subnets,
			(struct strings){ &unknown, subnets.count > 0 });
}

/* ---- the line of a route ------------------------------------------------- */

const char *
guards_add_users(struct proxy_table *t, const char *secret)
{
	const char *text =
		str_or(kvs_get(&t->settings->shared.users, secret), "");
	struct proxy_users list = { .name = name_of(t, text) };
	struct err ignored;

	if (proxy_table_has_users(t, list.name))
		return list.name;
	if (route_users_read(
		    (struct bytes){ (const uint8_t *)text, strlen(text) },
		    &t->arena, &list.hashes, &ignored) < 0)
		return NULL;
	*array_push(&t->users, &t->arena) = list;
	return list.name;
}

static const char *
add_page(struct proxy_table *t, const char *page)
{
	const char *name = arena_printf(&t->arena, "~%s", name_of(t, page));
	const size_t len = strlen(page);

	for (size_t at = 0; at < len; at += PART_BYTES) {
		owned(buf_fini) struct buf part = { 0 };

		base64_put(&part, page + at, min_u64(len - at, PART_BYTES));
		table_add_entry(t,
				arena_printf(&t->arena, "%s/%zu", name,
					     at / PART_BYTES),
				NULL, arena_strdup(&t->arena, buf_cstr(&part)));
	}
	return name;
}

/* Returns the last three fields. m may be NULL. */
static const char *
add_maintenance(struct proxy_table *t, const struct route_maintenance *m)
{
	const char *page;

	if (m == NULL)
		return "::";
	page = add_page(t, str_or(kvs_get(&t->settings->shared.pages,
					  str_or(m->page, "")),
				  MAINTENANCE_PAGE));
	return arena_printf(&t->arena, "%s:%s:%lld", page,
			    add_allowed(t, m->allow, m->allows_cluster),
			    (long long)(m->retry_after_ns / NS_PER_S));
}

/* Returns the fields RATE:BUCKET. */
static const char *
rate_of(struct proxy_table *t, const struct route_spec *r)
{
	struct route_rate rate;
	struct err ignored;

	if (route_rate_read(str_or(r->rate_limit, ""), &rate, &ignored) < 0)
		return ":";
	return arena_printf(&t->arena, "%llu:%c%s",
			    (unsigned long long)rate.count, rate.unit,
			    name_of(t, route_name(r, &t->arena)));
}

const char *
guards_fields(struct proxy_table *t, const struct route_spec *r,
	      const struct guards *g)
{
	const char *allow = add_allowed(t, r->allow, r->allows_cluster);
	const char *deny = add_denied(t, r->deny);
	const char *body = r->max_body_bytes > 0
				   ? arena_printf(&t->arena, "%lld",
						  (long long)r->max_body_bytes)
				   : "";
	const char *all =
		arena_printf(&t->arena, ":%s:%s:%s:%s:%s:%s:%s:%s", allow,
			     str_or(g->users, ""), body, str_or(g->dropped, ""),
			     str_or(g->ask, ""), deny, rate_of(t, r),
			     add_maintenance(t, g->maintenance));

	return all[strspn(all, ":")] != '\0' ? all : "";
}

struct route_spec
guards_removed(const struct route_spec *r)
{
	struct route_spec ret = *r;

	ret.allow = ret.deny = ret.forward_headers = (struct strings){ 0 };
	ret.users = ret.forward = ret.rate_limit = NULL;
	ret.allows_cluster = ret.keeps_password = false;
	ret.max_body_bytes = 0;
	return ret;
}

void
guards_add_spelling(struct proxy_table *t, const struct route_spec *r)
{
	char *key = arena_printf(&t->arena, "~fold:%s%s/", r->host, r->path);
	struct proxy_entry *e;

	for (char *p = key; *p != '\0'; p++)
		if (*p >= 'A' && *p <= 'Z')
			*p += 'a' - 'A';
	e = table_add_entry(t, key, NULL, "");
	e->text = arena_printf(&t->arena, "%s%s/,", e->text, r->path);
}
