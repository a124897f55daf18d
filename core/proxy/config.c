/*
 * config.c - see config.h. Texts of users are printed only if route_check() has
 * a closed grammar for them, and otherwise in hexadecimal.
 */
#include "core/proxy/config.h"

#include <string.h>

#include "core/base/base64.h"
#include "core/base/check.h"
#include "core/base/embed.h"
#include "core/base/str.h"
#include "core/model/port.h"

EMBED_TEXT(proxy_cfg_text, "core/proxy/haproxy.cfg")
EMBED_TEXT(proxy_lua_text, "core/proxy/haproxy.lua")

#define REQUEST "\thttp-request "

/* ---- backends ------------------------------------------------------------ */

/* HAProxy would match IPv4 subnets against 6to4 addresses, too. */
static void
put_allow(const struct route_spec *r, struct buf *out)
{
	for (uint32_t i = 0; i < r->allow.count; i++)
		buf_printf(out, "\tacl allowed src -n %s\n", r->allow.v[i]);
	if (r->allow.count > 0)
		buf_printf(out, "\t%s if !allowed || { src 2002::/16 }\n",
			   r->tls == ROUTE_TLS_PASSTHROUGH
				   ? "tcp-request content reject"
				   : "http-request deny");
}

/* clang-format off */
static void
put_login(const struct proxy_backend *b, struct buf *out)
{
	buf_printf(out,
		"\tacl known var(txn.login),in_table(logins)\n"
		REQUEST "auth realm restricted "
			"unless { req.fhdr_cnt(authorization) eq 1 }\n"
		REQUEST "deny status 429 if { src,ipmask(32,64),"
			"table_http_req_rate(failures) ge 10 }\n"
		REQUEST "set-var(txn.login) "
			"req.fhdr(authorization),concat(@%s),sha2\n"
		REQUEST "track-sc1 var(txn.login) table logins "
			"if known || { http_auth(%s) }\n"
		REQUEST "track-sc2 src,ipmask(32,64) table failures "
			"unless known\n"
		REQUEST "auth realm restricted unless known\n",
		b->name, b->name);
}
/* clang-format on */

static void
put_ask(const struct proxy_backend *b, struct arena *a, struct buf *out)
{
	struct route_forward f;
	struct err ignored;
	int r = route_forward_read(b->route.forward, a, &f, &ignored);

	check(r == 0);
	buf_printf(out, REQUEST "lua.ask %s %s:%d %s ,", b->ask, f.service,
		   (int)f.port, f.path);
	for (uint32_t i = 0; i < b->route.forward_headers.count; i++)
		buf_printf(out, "%s,", b->route.forward_headers.v[i]);
	buf_puts(out, "\n" REQUEST
		      "deny status 503 unless { var(txn.allowed) -m bool }\n");
}

/* Nothing is buffered, so a body must declare its length. */
static void
put_limit(int64_t bytes, struct buf *out)
{
	buf_printf(out,
		   "\tacl sized req.fhdr(content-length) -m found\n" REQUEST
		   "deny status 413 if { req.hdr_val(content-length) gt %lld "
		   "}\n" REQUEST
		   "wait-for-body time 60s at-least 1 unless sized || { "
		   "req.fhdr(upgrade) -m found } !{ "
		   "req.fhdr(transfer-encoding) -m found }\n" REQUEST
		   "return status 411 if !sized { req.body_len gt 0 }\n",
		   (long long)bytes);
}

static void
put_headers(const char *rule, const struct kvs *all, struct buf *out)
{
	for (uint32_t i = 0; i < all->count; i++) {
		const char *value = all->v[i].value;

		if (str_empty(value)) {
			buf_printf(out, "\t%s del-header %s\n", rule,
				   all->v[i].key);
			continue;
		}
		buf_printf(out, "\t%s set-header %s %%[bin(", rule,
			   all->v[i].key);
		for (; *value != '\0'; value++)
			buf_printf(out, "%02x", (unsigned char)*value);
		buf_puts(out, ")]\n");
	}
}

static void
put_sticky(const struct proxy_backend *b, struct arena *a, struct buf *out)
{
	const char *cookie = arena_printf(
		a, "swarm-%08x",
		(uint32_t)net_item_hash(b->name, strcspn(b->name, ".")));

	buf_printf(
		out,
		REQUEST
		"set-var(txn.task) req.cook(%s)\n"
		"\tuse-server %%[var(txn.task)] if { var(txn.task) -m found }\n"
		"\thttp-response set-var(txn.secure) 'str(; Secure)' if { "
		"var(txn.scheme,https) -m str https }\n"
		"\thttp-response add-header set-cookie '%s=%%s; Path=/; "
		"HttpOnly; SameSite=Lax%%[var(txn.secure)]' unless { "
		"srv_name,strcmp(txn.task) eq 0 }\n",
		cookie, cookie);
}

static void
put_rules(const struct proxy_backend *b, struct arena *a, struct buf *out)
{
	const struct route_spec *r = &b->route;

	if (b->dropped != NULL)
		buf_printf(
			out,
			REQUEST
			"lua.drop %s\n" REQUEST
			"deny status 503 unless { var(txn.dropped) -m bool }\n",
			b->dropped);
	if (b->users.count > 0)
		put_login(b, out);
	if (b->ask != NULL)
		put_ask(b, a, out);
	if (r->max_body_bytes > 0)
		put_limit(r->max_body_bytes, out);
	if (r->strip)
		buf_printf(out,
			   REQUEST
			   "replace-path '^.{%zu}/?(.*)' '/\\1'\n" REQUEST
			   "set-header x-forwarded-prefix %s\n",
			   strlen(r->path), r->path);
	put_headers("http-request", &r->request_headers, out);
	put_headers("http-after-response", &r->headers, out);
	if (r->port == 0)
		buf_printf(out,
			   REQUEST
			   "redirect code 308 location https://%s%%[pathq]\n",
			   r->redirect);
	if (r->sticky)
		put_sticky(b, a, out);
	if (r->timeout_ns > 0)
		buf_printf(out, "\ttimeout server %lld\n",
			   (long long)(r->timeout_ns / NS_PER_MS));
}

/* Idle connections end before common servers close them, after 5 s. */
const char *
proxy_server_text(const struct proxy_backend *b, const struct proxy_gate *g,
		  struct arena *a)
{
	static const char *const protocols[] = {
		[ROUTE_H2C] = " proto h2",
		[ROUTE_HTTPS] = " ssl verify none sni var(txn.host) alpn "
				"h2,http/1.1 ws h1"
	};
	char address[IP_TEXT_MAX];

	ip_v4_format(g->address, address);
	return arena_printf(a, "%s %s:%u pool-purge-delay 1s%s%s", g->server,
			    address, g->port,
			    str_or(protocols[b->route.protocol], ""),
			    b->route.proxy_protocol ? " send-proxy-v2" : "");
}

static void
put_backend(const struct proxy_backend *b, struct arena *a, struct buf *out)
{
	bool is_tcp = b->route.tls == ROUTE_TLS_PASSTHROUGH;

	if (b->users.count > 0)
		buf_printf(out, "userlist %s\n", b->name);
	for (uint32_t i = 0; i < b->users.count; i++)
		buf_printf(out, "\tuser %s password '%s'\n", b->users.v[i].key,
			   b->users.v[i].value);
	buf_printf(out, "backend %s from %s\n", b->name,
		   is_tcp	 ? "tcp"
		   : b->is_asked ? "http"
				 : "routed");
	put_allow(&b->route, out);
	if (!is_tcp)
		put_rules(b, a, out);
	for (uint32_t i = 0; i < b->gates.count; i++)
		if (b->gates.v[i]->is_open)
			buf_printf(out, "\tserver %s\n",
				   proxy_server_text(b, b->gates.v[i], a));
}

/* ---- files --------------------------------------------------------------- */

struct source {
	const struct proxy_table *t;
	const struct proxy_host *h;
	struct arena *a;
};

static void
put_config(const struct source *s, struct buf *out)
{
	const struct proxy_settings *set = s->t->settings;

	buf_printf(out,
		   "global\n"
		   "\tdescription %s\n"
		   "\tsetenv SWARM_IPV6 %d\n"
		   "\tsetenv SWARM_PASSTHROUGH %d\n"
		   "\tsetenv SWARM_PROXY_PROTOCOL %d\n"
		   "\tsetenv SWARM_LOG_ALL %d\n"
		   "\tsetenv SWARM_METRICS %d\n"
		   "\tsetenv SWARM_TLS 'ssl strict-sni alpn h2,http/1.1 "
		   "crt-list %s tls-ticket-keys %s'\n%s",
		   s->h->mark, s->h->has_ipv6, s->t->has_passthrough,
		   set->expects_proxy_protocol, set->logs_all,
		   (uint16_t)set->metrics_port, PROXY_DIR "/" PROXY_CERTS,
		   PROXY_DIR "/" PROXY_TICKETS, proxy_cfg_text);
	for (uint32_t i = 0; i < s->t->backends.count; i++)
		put_backend(s->t->backends.v[i], s->a, out);
	for (unsigned i = 0; set->metrics_port == 0 && i < PROXY_SPARES; i++)
		buf_printf(out, "backend spare%u from routed\n", i);
}

static void
put_map(const struct source *s, struct buf *out)
{
	for (uint32_t i = 0; i < s->t->entries.count; i++) {
		const struct proxy_entry *e = s->t->entries.v[i];

		buf_printf(out, "%s %s%s\n", e->key,
			   e->backend != NULL ? e->backend->name : "", e->text);
	}
}

static bool
is_listed(const struct proxy_cert *c, const struct proxy_host *h)
{
	return h->only_loaded ? c->is_loaded : c->refusal == NULL;
}

static void
put_certs(const struct source *s, struct buf *out)
{
	for (uint32_t i = 0; i < s->t->certs.count; i++)
		if (is_listed(s->t->certs.v[i], s->h))
			buf_printf(out, PROXY_DIR "/%s %s\n",
				   s->t->certs.v[i]->file,
				   s->t->certs.v[i]->host);
}

static void
put_trusted(const struct source *s, struct buf *out)
{
	const struct strings *all = &s->t->settings->trusted;
	struct ip_net ignored;

	for (uint32_t i = 0; i < all->count; i++)
		if (port_subnet(str_or(all->v[i], ""), &ignored))
			buf_printf(out, "%s\n", all->v[i]);
}

const char *
proxy_ticket_key(const struct proxy_table *t, unsigned nth, struct arena *a)
{
	owned(buf_fini) struct buf text = { .secret = true };

	check(nth < PROXY_TICKET_KEYS);
	base64_put(&text,
		   t->settings->ticket_keys.p +
			   (size_t)nth * PROXY_TICKET_KEY_BYTES,
		   PROXY_TICKET_KEY_BYTES);
	return arena_strdup(a, buf_cstr(&text));
}

static void
put_tickets(const struct source *s, struct buf *out)
{
	for (unsigned i = 0; i < PROXY_TICKET_KEYS; i++)
		buf_printf(out, "%s\n", proxy_ticket_key(s->t, i, s->a));
}

struct kvs
proxy_files(const struct proxy_table *t, const struct proxy_host *h,
	    struct arena *a)
{
	static const struct {
		const char *name;
		void (*put)(const struct source *s, struct buf *out);
	} files[] = {
		{ "haproxy.cfg", put_config },	{ PROXY_MAP, put_map },
		{ PROXY_CERTS, put_certs },	{ "trusted.list", put_trusted },
		{ PROXY_TICKETS, put_tickets },
	};
	struct kvs ret =
		kvs_with(&(struct kvs){ 0 }, a, "haproxy.lua", proxy_lua_text);

	for (size_t i = 0; i < ARRAY_LEN(files); i++) {
		owned(buf_fini) struct buf out = { .secret = true };

		files[i].put(&(struct source){ t, h, a }, &out);
		ret = kvs_with(&ret, a, files[i].name,
			       arena_strdup(a, buf_cstr(&out)));
	}
	return ret;
}

/* Metrics have the name of the section, so a spare one will not do for them. */
void
proxy_reloaded(struct proxy_table *t, const struct proxy_host *h)
{
	t->spares_used = t->settings->metrics_port == 0 ? 0 : PROXY_SPARES;
	for (uint32_t i = 0; i < t->backends.count; i++)
		t->backends.v[i]->section = t->backends.v[i]->name;
	for (uint32_t i = 0; i < t->gates.count; i++)
		t->gates.v[i]->is_added = t->gates.v[i]->is_open;
	for (uint32_t i = 0; i < t->certs.count; i++)
		t->certs.v[i]->is_loaded = is_listed(t->certs.v[i], h);
}
