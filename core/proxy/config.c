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

EMBED_TEXT(proxy_cfg_text, "core/proxy/haproxy.cfg")
EMBED_TEXT(proxy_lua_text, "core/proxy/haproxy.lua")

#define REQUEST "\thttp-request "
/* Event streams are left out: compression would hold their events back. */
#define COMPRESSED                                                             \
	"text/html text/plain text/css text/csv text/javascript text/xml "     \
	"text/markdown application/javascript application/json "               \
	"application/ld+json application/manifest+json application/xml "       \
	"application/xhtml+xml application/rss+xml application/atom+xml "      \
	"application/wasm image/svg+xml font/ttf font/otf"

/* ---- backends ------------------------------------------------------------ */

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

/* The relative links of a page at /app would miss the prefix. */
static void
put_strip(const struct route_spec *r, struct buf *out)
{
	if (r->port != 0)
		buf_printf(out,
			   REQUEST
			   "redirect code 307 location "
			   "%%[pathq,regsub(^.{%zu},%s/)] if METH_GET "
			   "{ path %s } !{ req.fhdr(upgrade) -m found }\n",
			   strlen(r->path), r->path, r->path);
	buf_printf(out,
		   REQUEST "replace-path '^.{%zu}/?(.*)' '/\\1'\n" REQUEST
			   "set-header x-forwarded-prefix %s\n",
		   strlen(r->path), r->path);
}

/* The location names a host: a path that begins with "//" could name any. */
static void
put_redirect(const struct route_spec *r, struct buf *out)
{
	if (!str_empty(r->redirect_path))
		buf_printf(out,
			   REQUEST "replace-path '^.{%zu}%s(.*)' '%s\\1'\n",
			   strlen(str_or(r->path, "")),
			   str_ends(r->redirect_path, "/") ? "/?" : "",
			   r->redirect_path);
	buf_printf(out, REQUEST "redirect code %d location %s://%s%%[pathq]\n",
		   r->redirect_status != 0 ? (int)r->redirect_status : 308,
		   str_empty(r->redirect) ? "%[var(txn.scheme,https)]"
					  : "https",
		   str_or(r->redirect, "%[req.fhdr(host)]"));
}

/* Non-browser clients still get the tasks' own responses. */
static void
put_pages(const struct kvs *pages, struct buf *out)
{
	if (pages->count > 0)
		buf_puts(out, REQUEST "set-var(txn.browser) bool(1) if { "
				      "req.fhdr(accept) -m sub text/html }\n");
	for (uint32_t i = 0; i < pages->count; i++) {
		const char *status = pages->v[i].key;

		buf_printf(out,
			   "\thttp-response return status %s "
			   "default-errorfiles if { status %s } { "
			   "var(txn.browser) -m found }\n"
			   "\thttp-error status %s hdr cache-control no-store "
			   "content-type 'text/html; charset=utf-8' string ",
			   status, status, status);
		for (const char *p = pages->v[i].value; *p != '\0'; p++)
			buf_printf(out, "\\x%02x", (unsigned char)*p);
		buf_putc(out, '\n');
	}
}

static void
put_rules(const struct proxy_backend *b, struct arena *a, struct buf *out)
{
	const struct route_spec *r = &b->route;

	if (r->strip)
		put_strip(r, out);
	put_headers("http-request", &r->request_headers, out);
	put_headers("http-after-response", &r->headers, out);
	put_pages(&b->pages, out);
	if (r->port == 0)
		put_redirect(r, out);
	if (r->sticky)
		put_sticky(b, a, out);
	if (r->compress)
		buf_puts(out, "\tcompression algo gzip\n"
			      "\tcompression type " COMPRESSED "\n");
	if (r->timeout_ns > 0)
		buf_printf(out, "\ttimeout server %lld\n",
			   (long long)(r->timeout_ns / NS_PER_MS));
	/* Each call of gRPC comes by a new connection from "own". */
	if (r->protocol == ROUTE_H2C)
		buf_puts(out, ".if version_atleast(3.0)\n"
			      "\thttp-reuse always\n.endif\n");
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

	return arena_printf(a, "%s %s:%u pool-purge-delay 1s%s%s", g->server,
			    g->address, g->port,
			    str_or(protocols[b->route.protocol], ""),
			    b->route.proxy_protocol ? " send-proxy-v2" : "");
}

static void
put_backend(const struct proxy_backend *b, struct arena *a, struct buf *out)
{
	bool is_tcp = b->route.tls == ROUTE_TLS_PASSTHROUGH;

	buf_printf(out, "backend %s from %s\n", b->name,
		   is_tcp	   ? "tcp"
		   : b->is_asked   ? "http"
		   : b->is_guarded ? "guarded"
				   : "routed");
	if (!is_tcp)
		put_rules(b, a, out);
	for (uint32_t i = 0; i < b->gates.count; i++)
		if (b->gates.v[i]->is_open)
			buf_printf(out, "\tserver %s\n",
				   proxy_server_text(b, b->gates.v[i], a));
}

static void
put_users(const struct proxy_users *list, struct buf *out)
{
	buf_printf(out, "userlist %s\n", list->name);
	for (uint32_t i = 0; i < list->hashes.count; i++)
		buf_printf(out, "\tuser %s password '%s'\n",
			   list->hashes.v[i].key, list->hashes.v[i].value);
}

/* ---- files --------------------------------------------------------------- */

struct source {
	const struct proxy_table *t;
	const struct proxy_host *h;
	struct arena *a;
};

bool
proxy_takes_nameless(const struct proxy_table *t)
{
	return t->settings->trusted.count > 0;
}

static void
put_config(const struct source *s, struct buf *out)
{
	const struct proxy_settings *set = s->t->settings;

	buf_printf(out,
		   "global\n"
		   "\tdescription %s\n"
		   "\tsetenv SWARM_PORTS %d\n"
		   "\tsetenv SWARM_IPV6 %d\n"
		   "\tsetenv SWARM_PASSTHROUGH %d\n"
		   "\tsetenv SWARM_PROXY_PROTOCOL %d\n"
		   "\tsetenv SWARM_TRUSTED %d\n"
		   "\tsetenv SWARM_RAW_URLS %d\n"
		   "\tsetenv SWARM_LOG_ALL %d\n"
		   "\tsetenv SWARM_LEAVING %d\n"
		   "\tsetenv SWARM_METRICS %d\n"
		   "\tsetenv SWARM_TLS 'ssl %salpn h2,http/1.1 "
		   "crt-list %s tls-ticket-keys %s'\n%s",
		   s->h->mark, !s->h->is_former, s->h->has_ipv6,
		   s->t->has_passthrough, set->expects_proxy_protocol,
		   set->trusted.count > 0, set->takes_raw_urls, set->logs_all,
		   s->t->order.leave_ms != 0,
		   s->h->is_former ? 0 : (uint16_t)set->metrics_port,
		   proxy_takes_nameless(s->t) ? "" : "strict-sni ",
		   PROXY_DIR "/" PROXY_CERTS, PROXY_DIR "/" PROXY_TICKETS,
		   proxy_cfg_text);
	for (uint32_t i = 0; i < s->t->users.count; i++)
		put_users(&s->t->users.v[i], out);
	for (uint32_t i = 0; i < s->t->backends.count; i++)
		put_backend(s->t->backends.v[i], s->a, out);
	for (unsigned i = 0; set->metrics_port == 0 && i < PROXY_SPARES; i++)
		buf_printf(out,
			   "backend spare%u from routed\n"
			   "backend guard%u from guarded\n",
			   i, i);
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

/* The first one is HAProxy's default, which it cannot delete while it runs. */
static void
put_certs(const struct source *s, struct buf *out)
{
	if (proxy_takes_nameless(s->t))
		buf_puts(out, PROXY_DIR "/" PROXY_NAMELESS " " PROXY_CHECK_HOST
					"\n");
	for (uint32_t i = 0; i < s->t->certs.count; i++)
		if (is_listed(s->t->certs.v[i], s->h))
			buf_printf(out, PROXY_DIR "/%s %s\n",
				   s->t->certs.v[i]->file,
				   s->t->certs.v[i]->host);
}

/* Without the first lines, HAProxy would treat IPv6 addresses that embed an
 * IPv4 address, such as 6to4 addresses, as that IPv4 address. */
static void
put_peers(const struct source *s, struct buf *out)
{
	buf_puts(out, "2002::/16 0:\n::/96 0:\n");
	for (uint32_t i = 0; i < s->t->peers.count; i++)
		buf_printf(out, "%s %s\n", s->t->peers.v[i].key,
			   s->t->peers.v[i].text);
}

static void
put_too_large(const struct source *s, struct buf *out)
{
	(void)s;
	buf_puts(out, "HTTP/1.1 413 Payload Too Large\r\n"
		      "content-length: 0\r\n\r\n");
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
		{ "haproxy.cfg", put_config }, { PROXY_MAP, put_map },
		{ PROXY_CERTS, put_certs },    { PROXY_PEERS, put_peers },
		{ "413.http", put_too_large }, { PROXY_TICKETS, put_tickets },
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

/* Metrics have the name of the section, so a spare section cannot be used with
 * metrics. */
void
proxy_reloaded(struct proxy_table *t, const struct proxy_host *h)
{
	t->spares_used[0] = t->spares_used[1] =
		t->settings->metrics_port == 0 ? 0 : PROXY_SPARES;
	for (uint32_t i = 0; i < t->backends.count; i++)
		t->backends.v[i]->section = t->backends.v[i]->name;
	for (uint32_t i = 0; i < t->gates.count; i++)
		t->gates.v[i]->is_added = t->gates.v[i]->is_open;
	for (uint32_t i = 0; i < t->certs.count; i++)
		t->certs.v[i]->is_loaded = is_listed(t->certs.v[i], h);
}
