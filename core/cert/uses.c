/* uses.c - see uses.h. */
#include "core/cert/uses.h"

#include "core/cert/mounts.h"
#include "core/model/proxy/route.h"

#define RELIEF_NS (3 * 24 * 3600 * NS_PER_S)

int64_t
cert_relieved_at(const struct key_pair *p)
{
	int64_t tenth = (p->not_after - p->not_before) / 10;

	return p->not_after - (tenth < RELIEF_NS ? tenth : RELIEF_NS);
}

/* Only a public CA can stand in: clients may not trust the cluster's own. */
static bool
is_relieved(const struct cert_uses *u, const struct site_cert *own,
	    const char *host, enum cert_source source)
{
	return source == CERT_ACME &&
	       cert_relieved_at(&own->pair) <= u->finder.now_ns &&
	       !cert_is_staging(u->settings.url) &&
	       acme_obstacle(&u->settings, host) == NULL;
}

static void
add(struct cert_uses *u, const struct service *s, const char *host,
    enum cert_source source)
{
	const struct site_cert *own = cert_of_user(&u->finder, host);
	bool is_own = own != NULL && !is_relieved(u, own, host, source);
	const struct site_cert *c =
		is_own ? own : cert_of_cluster(&u->finder, host, source);
	const char *name = c != NULL ? c->name : host;
	struct cert_use *use = map_get(&u->index, name);
	struct arena *a = u->finder.a;

	if (use == NULL) {
		use = arena_alloc(a, sizeof(*use));
		use->name = name;
		*array_push(&u->all, a) = use;
		(void)map_put(&u->index, name, use);
	}
	if (is_own)
		use->source = CERT_USER;
	else if (use->source != CERT_USER && use->source != CERT_ACME)
		use->source = source;
	if (use->services.count == 0 ||
	    use->services.v[use->services.count - 1] != s->spec.name)
		*array_push(&use->services, a) = s->spec.name;
}

static void
add_service(struct cert_uses *u, const struct service *s)
{
	struct route_specs routes = routes_of(s->spec.endpoint);
	const char *host;

	for (uint32_t i = 0; i < routes.count; i++) {
		const struct route_spec *r = &routes.v[i];

		if (route_needs_cert(r))
			add(u, s, r->host, cert_source_of_route(r));
	}
	for (uint32_t i = 0; (host = cert_mounts_host(s, i)) != NULL; i++)
		add(u, s, host, cert_source_of(host));
}

struct cert_uses
cert_uses(const struct state *s, int64_t now_ns, struct arena *a)
{
	struct cert_uses u = { cert_finder(s, now_ns, a),
			       .settings = acme_settings(
				       s, &state_cluster(s)->spec.labels, a) };

	map_init(&u.index, 0);
	for (size_t i = 0; i < state_count(s, OBJECT_SERVICE); i++)
		add_service(&u, state_at(s, OBJECT_SERVICE, i));
	return u;
}

void
cert_uses_fini(struct cert_uses *u)
{
	map_fini(&u->index);
}

const struct cert_use *
cert_use_of(const struct cert_uses *u, const struct site_cert *c)
{
	return map_get(&u->index, c->name);
}
