/* cert_test.c - which certificate a proxy serves for a host. */
#include "core/base/str.h"
#include "core/manager/cert_find.h"
#include "test/t.h"
#include "test/unit/core/proxy/world.h"

#define HOST "shop.example.com"
#define WILD "*.example.com"
#define CA "https://ca.test"
#define DAY_NS (86400 * NS_PER_S)
#define NOW_NS (1000 * DAY_NS)

struct held {
	const char *name;
	const char *directory; /* NULL: the user's */
	int from, until;       /* days from now; both 0: only an interim pair */
};

static const struct row {
	const char *name;
	struct held all[3]; /* the first is served */
} rows[] = {
	{ "the user's comes first",
	  { { WILD, NULL, -9, 1 }, { HOST, CA, -1, 80 } } },
	{ "unless it has expired",
	  { { HOST, CA, -1, 80 }, { WILD, NULL, -9, -1 } } },
	{ "or expires in this minute",
	  { { HOST, CA, -1, 80 }, { WILD, NULL, -9, 0 } } },
	{ "or is not valid yet",
	  { { HOST, NULL, -9, 1 }, { WILD, NULL, 1, 80 } } },
	{ "a wildcard comes next",
	  { { WILD, CA, -9, 1 }, { HOST, CA, -1, 80 } } },
	{ "unless that has expired",
	  { { HOST, CA, -1, 80 }, { WILD, CA, -9, -1 } } },
	{ "or is for tests",
	  { { HOST, CA, -9, 1 }, { WILD, "https://staging.test", -1, 80 } } },
	{ "of expired ones, the last",
	  { { HOST, CA, -9, -1 }, { WILD, NULL, -9, -2 } } },
	{ "an interim one is the last resort",
	  { { WILD, NULL, -9, -2 }, { HOST, CA, 0, 0 } } },
	{ "but is served", { { HOST, CA, 0, 0 } } },
};

static struct site_cert *
hold(struct world *w, const struct held *h)
{
	struct site_cert *c = arena_alloc(&w->a, sizeof(*c));
	struct key_pair p = { h->name, " key",
			      .not_before = NOW_NS + h->from * DAY_NS,
			      .not_after = NOW_NS + h->until * DAY_NS + 1 };

	*array_push(&p.hosts, &w->a) = h->name;
	c->name = h->name;
	c->source = h->directory != NULL ? CERT_ACME : CERT_USER;
	c->directory = h->directory;
	if (h->from == 0 && h->until == 0)
		c->interim = arena_dup(&w->a, &p, sizeof(p));
	else
		c->pair = p;
	*array_add(&w->order.items, &w->a) = (struct net_item){
		OBJECT_CERT, PROXY_NETWORK,
		arena_printf(&w->a, "c%u", w->order.items.count), .cert = c
	};
	return c;
}

T(a_handshake_gets_the_best_certificate)
{
	for (const struct row *r = rows; r < rows + ARRAY_LEN(rows); r++) {
		struct cert_period period = CERT_ALWAYS;
		struct world w;

		T_ROW(r->name);
		world_init(&w);
		*array_add(&w.web.routes, &w.a) =
			(struct route_spec){ HOST, .port = 80 };
		for (const struct held *h = r->all; h->name != NULL; h++)
			cert_narrow(&period, hold(&w, h), NOW_NS);
		OK(period.from <= NOW_NS && NOW_NS < period.until);
		w.order.at_ns = period.from;
		w.t = world_table(&w);
		EQ(w.t->certs.count, 1);
		EQ_STR(proxy_cert_pem(w.t->certs.v[0], &w.a),
		       arena_printf(&w.a, "%s key", r->all[0].name));
		world_fini(&w);
	}
}

T(a_wildcard_yields_to_what_was_added_for_the_host)
{
	static const struct {
		struct held own;
		const char *served;
	} added[] = {
		{ { HOST, CA, -1, 9 }, HOST " key" },
		{ { HOST, NULL, -1, 9 }, HOST " key" },
		{ { HOST, NULL, -9, -1 }, WILD " key" },
		{ { HOST, CA, 0, 0 }, WILD " key" },
	};

	for (size_t i = 0; i < ARRAY_LEN(added); i++) {
		struct world w;

		world_init(&w);
		*array_add(&w.web.routes, &w.a) =
			(struct route_spec){ HOST, .port = 80 };
		hold(&w, &(struct held){ WILD, NULL, -9, 900 })->kept = true;
		hold(&w, &added[i].own)->kept = true;
		w.order.at_ns = NOW_NS;
		w.t = world_table(&w);
		EQ_STR(proxy_cert_pem(w.t->certs.v[0], &w.a), added[i].served);
		world_fini(&w);
	}
}

T(a_name_without_a_route_is_served_only_for_its_challenge)
{
	struct site_cert *c;
	struct world w;

	world_init(&w);
	c = hold(&w, &(struct held){ HOST, .directory = CA });
	w.t = world_table(&w);
	EQ(w.t->certs.count, 0);
	proxy_table_free(w.t);
	w.t = NULL;
	c->http = (struct http_challenge){ "token", "answer" };
	w.t = world_table(&w);
	EQ(w.t->certs.count, 1);
	world_fini(&w);
}
