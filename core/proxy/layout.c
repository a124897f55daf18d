/* layout.c - the part of a table that tasks do not change; see table_impl.h. */
#include <stdlib.h>
#include <string.h>

#include "core/base/sha256.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/cert_find.h"
#include "core/proxy/rules.h"
#include "core/proxy/table_impl.h"

#define NAME_BYTES 12
#define CONTESTED_MAX 256
#define WORD "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_."

struct build {
	struct proxy_table *t;
	struct arena *a;
	LIST_OF(struct routed *) services;
	struct map by_name, certs;
	struct map divided; /* a host with paths -> its flags */
	struct cert_finder finder;
};

static bool
is_word(const char *s)
{
	return !str_empty(s) && s[strspn(s, WORD)] == '\0';
}

const char *
table_name(struct proxy_table *t, const void *p, size_t len)
{
	const struct bytes *key = &t->settings->cookie_key;
	char *name = arena_alloc(&t->arena, 2 * NAME_BYTES + 1);
	uint8_t digest[SHA256_LEN];
	struct sha256 h;

	sha256_init(&h);
	sha256_put(&h, key->p, key->len);
	sha256_put(&h, p, len);
	sha256_get(&h, digest);
	str_hex(digest, NAME_BYTES, name);
	return name;
}

struct proxy_entry *
table_add_entry(struct proxy_table *t, const char *key,
		const struct proxy_backend *to, const char *text)
{
	struct proxy_entry *e = map_get(&t->entry_index, key);

	if (e != NULL)
		return e;
	e = arena_dup(&t->arena, &(struct proxy_entry){ key, to, .text = text },
		      sizeof(*e));
	(void)map_put(&t->entry_index, key, e);
	*array_push(&t->entries, &t->arena) = e;
	return e;
}

bool
proxy_table_has_users(const struct proxy_table *t, const char *name)
{
	for (uint32_t i = 0; i < t->users.count; i++)
		if (str_eq(t->users.v[i].name, name))
			return true;
	return false;
}

/* ---- items --------------------------------------------------------------- */

/* Tasks cannot tell by which route a request came. So all routes of a service
 * drop the headers that one of them gets from forward auth; but not the
 * credentials that clients send themselves. */
static const char *
identity_headers(struct route_specs all, struct arena *a)
{
	struct strings names = { 0 };
	const char *list = NULL;

	for (uint32_t i = 0; i < all.count; i++)
		for (uint32_t k = 0; k < all.v[i].forward_headers.count; k++)
			if (is_word(all.v[i].forward_headers.v[k]))
				strings_add(&names, a,
					    all.v[i].forward_headers.v[k]);
	for (uint32_t i = 0; i < names.count; i++)
		if (str_cmp_nocase(names.v[i], "authorization") != 0 &&
		    str_cmp_nocase(names.v[i], "cookie") != 0)
			list = arena_printf(a, "%s%s,", str_or(list, ""),
					    names.v[i]);
	return list;
}

static void
take_service(struct build *b, const char *id, const struct proxy_service *s)
{
	struct routed *x;

	if (s == NULL || !is_word(s->name))
		return;
	x = arena_alloc(b->a, sizeof(*x));
	x->s = s;
	x->number = b->services.count;
	x->ports = routes_ports(&(struct endpoint_spec){ .routes = s->routes },
				b->a);
	x->dropped = identity_headers(s->routes, b->a);
	*array_push(&b->services, b->a) = x;
	(void)map_put(&b->t->service_index, id, x);
	(void)map_put(&b->by_name, s->name, x);
}

static void
take_cert(struct build *b, struct site_cert *c)
{
	b->t->cert_version = max_u64(b->t->cert_version, c->head.version.index);
	(void)map_put(&b->certs, c->name, c);
	if (cert_has_users_pair(c))
		*array_push(&b->finder.of_users, b->a) = c;
	if (is_word(c->http.token) && is_word(c->http.answer))
		table_add_entry(b->t,
				arena_printf(b->a, "acme:%s/", c->http.token),
				NULL, c->http.answer);
}

static struct net_items
join_items(struct proxy_table *t)
{
	struct net_items all = { 0 }, own = t->order.items;

	if (t->base == NULL)
		return own;
	all.v = arena_array(&t->arena, t->base->items.count + own.count,
			    sizeof(*all.v));
	for (uint32_t i = 0; i < t->base->items.count; i++)
		all.v[all.count++] = t->base->items.v[i];
	for (uint32_t i = 0; i < own.count; i++)
		all.v[all.count++] = own.v[i];
	return all;
}

static bool
take_items(struct build *b)
{
	const struct net_items all = b->t->order.items = join_items(b->t);
	struct err ignored;

	b->finder.now_ns = b->t->order.at_ns;
	for (uint32_t i = 0; i < all.count; i++) {
		if (net_item_check(&all.v[i], &ignored) < 0)
			return false;
		if (all.v[i].type == OBJECT_CLUSTER)
			b->t->settings = all.v[i].proxy;
		else if (all.v[i].type == OBJECT_SERVICE)
			take_service(b, all.v[i].id, all.v[i].service->routed);
		else if (all.v[i].type == OBJECT_CERT)
			take_cert(b, all.v[i].cert);
		else if (all.v[i].type == OBJECT_NODE)
			(void)map_put(&b->t->host_index, all.v[i].id,
				      all.v[i].node);
	}
	return b->t->settings != NULL;
}

/* ---- backends ------------------------------------------------------------ */

/* host is NULL for a backend that routes share. Metrics show the name. */
static const char *
name_of(const struct build *b, const struct routed *x,
	const struct proxy_backend *of, const char *host)
{
	owned(buf_fini) struct buf all = { .secret = true };

	model_pack(&route_spec_type, &of->route, &all);
	buf_printf(&all, "%d %d %s", of->is_asked, of->is_guarded,
		   host != NULL ? of->site : "");
	for (uint32_t i = 0; i < of->pages.count; i++)
		buf_printf(&all, " %s:%s", of->pages.v[i].key,
			   of->pages.v[i].value);
	return arena_printf(b->a, "%s.%d.%s%s%s", x->s->name,
			    (int)of->route.port,
			    table_name(b->t, all.p, all.len),
			    host == NULL   ? ""
			    : *host == '*' ? "._"
					   : ".",
			    host == NULL ? "" : host + (*host == '*'));
}

/* A page whose config is missing is left out. */
static struct kvs
pages_of(struct build *b, const struct route_spec *r)
{
	struct kvs ret = { 0 };

	for (uint32_t i = 0; i < r->error_pages.count; i++) {
		const char *text = kvs_get(&b->t->settings->shared.pages,
					   r->error_pages.v[i].value);

		if (!str_empty(text))
			ret = kvs_with(&ret, b->a, r->error_pages.v[i].key,
				       text);
	}
	return ret;
}

/* Routes of a service that differ only in names and guards share a backend,
 * unless they are counted. */
static const struct proxy_backend *
add_backend(struct build *b, const struct routed *x, struct proxy_backend want,
	    bool is_counted)
{
	const char *host = want.route.host;
	const struct route_spec plain = {
		.port = want.route.port,
		.protocol = want.route.protocol != ROUTE_H2C
				    ? want.route.protocol
				    : 0
	};
	struct proxy_backend *to;

	want.route = guards_removed(&want.route);
	want.route.host = NULL;
	if (!want.route.strip && str_empty(want.route.redirect_path))
		want.route.path = NULL;
	if (want.route.tls != ROUTE_TLS_PASSTHROUGH)
		want.route.tls = 0;
	want.pages = pages_of(b, &want.route);
	want.is_plain = !want.is_asked &&
			model_equal(&route_spec_type, &want.route, &plain);
	want.section = want.name =
		name_of(b, x, &want, is_counted ? host : NULL);
	to = map_get(&b->t->backend_index, want.name);
	if (to != NULL) {
		to->is_resting |= want.is_resting;
		return to;
	}
	to = arena_dup(b->a, &want, sizeof(want));
	to->of = x;
	to->stack = x->s->stack;
	to->host = host;
	(void)map_put(&b->t->backend_index, to->name, to);
	*array_push(&b->t->backends, b->a) = to;
	return to;
}

/* Returns the name of the entry for r's forward auth, or NULL. */
static const char *
add_asked(struct build *b, const struct routed *by, const struct route_spec *r)
{
	owned(buf_fini) struct buf text = { 0 };
	const struct routed *x;
	struct route_forward f;
	struct err ignored;
	const char *name;

	if (route_forward_read(r->forward, b->a, &f, &ignored) < 0)
		return NULL;
	x = map_get(&b->by_name,
		    arena_printf(b->a, "%s_%s", str_or(by->s->stack, ""),
				 f.service));
	if (x == NULL)
		x = map_get(&b->by_name, f.service);
	if (x == NULL || routes_find_port(x->ports, f.port) < 0)
		return NULL;
	for (uint32_t i = 0; i < r->forward_headers.count; i++)
		buf_printf(&text, "%s,", r->forward_headers.v[i]);
	buf_printf(&text, ":%s:%d%s", f.service, (int)f.port, f.path);
	name = arena_printf(b->a, "~%s.%s", x->s->name,
			    table_name(b->t, text.p, text.len));
	table_add_entry(
		b->t, arena_printf(b->a, "%s/", name),
		add_backend(b, x,
			    (struct proxy_backend){ .route.port = f.port,
						    .is_asked = true },
			    false),
		arena_printf(b->a, ":%s:%s", x->s->is_stopped ? "" : "w",
			     buf_cstr(&text)));
	return name;
}

/* Returns false if the route must stay closed. */
static bool
find_guards(struct build *b, const struct routed *x, const struct route_spec *r,
	    struct guards *g)
{
	struct err ignored;

	if (route_check(r, &ignored) < 0 ||
	    strlen(str_or(x->dropped, "")) > GUARDS_FIELD_MAX)
		return false;
	if (!str_empty(r->users) &&
	    (g->users = guards_add_users(b->t, r->users)) == NULL)
		return false;
	g->dropped = x->dropped;
	return str_empty(r->forward) || (g->ask = add_asked(b, x, r)) != NULL;
}

/* ---- routes -------------------------------------------------------------- */

const char *
proxy_cert_pem(const struct proxy_cert *c, struct arena *a)
{
	return arena_printf(a, "%s%s", c->pair->chain, c->pair->key);
}

/* from may be NULL. */
static void
add_cert(struct build *b, const char *host, const struct site_cert *from)
{
	const struct key_pair *p = from == NULL			 ? NULL
				   : str_empty(from->pair.chain) ? from->interim
								 : &from->pair;
	struct proxy_cert *c;

	if (p == NULL || str_empty(p->chain) || str_empty(p->key))
		return;
	c = arena_alloc(b->a, sizeof(*c));
	c->host = host;
	c->pair = p;
	c->file = arena_printf(
		b->a, "%s-%llx.pem", table_name(b->t, host, strlen(host)),
		(unsigned long long)net_item_hash(p->chain, strlen(p->chain)));
	if (map_get(&b->t->cert_index, c->file) != NULL)
		return;
	(void)map_put(&b->t->cert_index, c->file, c);
	*array_push(&b->t->certs, b->a) = c;
}

/* A CDN may pass a challenge on by TLS, also for a name without a route. */
static void
add_challenged(struct build *b)
{
	for (uint32_t i = 0; i < b->t->order.items.count; i++) {
		const struct net_item *x = &b->t->order.items.v[i];

		if (x->type == OBJECT_CERT && is_word(x->cert->http.token) &&
		    is_word(x->cert->name))
			add_cert(b, x->cert->name,
				 cert_best(&b->finder, x->cert->name,
					   CERT_ACME));
	}
}

/* Two requests concurrently may give two services the same route. */
static bool
is_taken(struct build *b, const struct route_spec *r)
{
	const char *name = route_name(r, b->a);
	const struct proxy_entry *e =
		map_get(&b->t->entry_index, arena_printf(b->a, "%s/", name));

	if (e != NULL && b->t->contested.count < CONTESTED_MAX)
		b->t->contested =
			kvs_with(&b->t->contested, b->a, name, e->service);
	return e != NULL;
}

static bool
has_valid_name(const struct route_spec *r)
{
	const struct route_spec name = { r->host, r->path, 1,
					 .tls = ROUTE_TLS_OFF };
	struct err ignored;

	return route_check(&name, &ignored) == 0;
}

/* Each reason for a maintenance page belongs here. Returns NULL for none. */
static const struct route_maintenance *
page_for(const struct build *b, const struct routed *x,
	 const struct route_spec *r)
{
	static const struct route_maintenance plain = {
		.retry_after_ns = ROUTE_RETRY_AFTER_NS
	};

	return route_maintenance_of(b->t->settings->maintenances, r)
		       ?: (x->s->shows_page && r->port != 0 ? &plain : NULL);
}

/* Returns whether a request must not get around r by another spelling. */
static bool
is_guarded(const struct build *b, const struct routed *x,
	   const struct route_spec *r)
{
	const struct route_spec open = guards_removed(r);

	return !model_equal(&route_spec_type, r, &open) || r->port == 0 ||
	       r->request_headers.count > 0 || page_for(b, x, r) != NULL;
}

/* A wildcard gets the requests for the paths that the exact host has no route
 * for. */
static void
note_path(struct build *b, const struct routed *x, const struct route_spec *r)
{
	const char *hosts[2] = { r->host };

	if (str_empty(r->path) || !has_valid_name(r))
		return;
	guards_add_spelling(b->t, r);
	hosts[1] = arena_printf(b->a, "*%s", r->host + strcspn(r->host, "."));
	for (size_t i = 0; i < ARRAY_LEN(hosts); i++)
		if (is_guarded(b, x, r) ||
		    map_get(&b->divided, hosts[i]) == NULL)
			(void)map_put(&b->divided, hosts[i],
				      arena_strdup(b->a, is_guarded(b, x, r)
								 ? "pg"
								 : "p"));
}

/* Returns the text of r's line after the backend, to the end of its flags. */
static const char *
flags_of(struct build *b, const struct route_spec *r, bool waits)
{
	const char *paths = str_or(map_get(&b->divided, r->host), "");
	bool is_slow = str_ends(paths, "g") || !str_empty(r->forward);

	return arena_printf(b->a, "%s:%s%s%s%s%s", is_slow ? "+" : "",
			    r->tls == ROUTE_TLS_OFF ? "" : "s",
			    waits ? "w" : "", paths,
			    r->protocol >= ROUTE_H2C ? "2" : "",
			    r->keeps_password ? "k" : "");
}

static void
add_route(struct build *b, const struct routed *x, const struct route_spec *r)
{
	const char *tls_key, *fields, *text, *instead = "closed";
	struct guards g = { .maintenance = page_for(b, x, r) };
	const struct proxy_backend *to = NULL;
	const bool rests = x->s->is_stopped || g.maintenance != NULL;
	bool is_open, waits;

	if (!has_valid_name(r) || is_taken(b, r))
		return;
	is_open = find_guards(b, x, r, &g);
	fields = guards_fields(b->t, is_open ? r : &(struct route_spec){ 0 },
			       &g);
	if (is_open)
		to = add_backend(
			b, x,
			(struct proxy_backend){ .route = *r,
						.is_guarded = *fields != '\0',
						.site = route_name(r, b->a),
						.is_resting = rests },
			r - x->s->routes.v < PROXY_COUNTED_ROUTES);
	tls_key = arena_printf(b->a, "tls:%s/", r->host);
	if (r->tls == ROUTE_TLS_PASSTHROUGH && to != NULL) {
		table_add_entry(b->t, tls_key, to,
				arena_printf(b->a, ":%s", fields));
		b->t->has_passthrough = true;
		to = NULL;
		instead = "misdirected";
	} else if (route_needs_cert(r)) {
		table_add_entry(b->t, tls_key, NULL, "decrypt");
		add_cert(b, r->host, cert_of_route(&b->finder, r));
	}
	waits = to != NULL && r->port != 0 && !rests;
	text = arena_printf(b->a, "%s%s%s", to == NULL ? instead : "",
			    flags_of(b, r, waits), fields);
	table_add_entry(b->t, arena_printf(b->a, "%s/", route_name(r, b->a)),
			to, text)
		->service = x->s->name;
}

static void
each_route(struct build *b, void (*fn)(struct build *, const struct routed *,
				       const struct route_spec *))
{
	for (uint32_t i = 0; i < b->services.count; i++)
		for (uint32_t k = 0; k < b->services.v[i]->s->routes.count; k++)
			fn(b, b->services.v[i],
			   &b->services.v[i]->s->routes.v[k]);
}

static int
newest_first(const void *x, const void *y)
{
	const struct routed *const *a = x, *const *b = y;

	if ((*a)->s->made != (*b)->s->made)
		return (*a)->s->made > (*b)->s->made ? -1 : 1;
	return strcmp((*a)->s->name, (*b)->s->name);
}

static int
by_key(const void *x, const void *y)
{
	const struct proxy_entry *const *a = x, *const *b = y;

	return strcmp((*a)->key, (*b)->key);
}

bool
table_lay_out(struct proxy_table *t)
{
	struct build b = { t, &t->arena,
			   .finder = { .a = &t->arena, .by_name = &b.certs } };
	const bool is_valid = take_items(&b);

	t->service_count = b.services.count;
	if (b.services.count > 0)
		qsort(b.services.v, b.services.count, sizeof(struct routed *),
		      newest_first);
	if (is_valid) {
		guards_add_peers(t);
		each_route(&b, note_path);
		each_route(&b, add_route);
		add_challenged(&b);
		t->rules = rules_of_items(t->order.items, b.a);
	}
	if (t->entries.count > 0)
		qsort(t->entries.v, t->entries.count,
		      sizeof(struct proxy_entry *), by_key);
	map_fini(&b.by_name);
	map_fini(&b.certs);
	map_fini(&b.divided);
	return is_valid;
}
