/* cert_find.c - see cert_find.h. */
#include "core/manager/cert_find.h"

#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"

#define MARGIN_NS (300 * NS_PER_S) /* for clients whose clocks are ahead */

enum grade { NO_PAIR = 1, FOR_TESTS, OUT_OF_DATE, GOOD };

struct cert_finder
cert_finder(const struct state *s, int64_t now_ns, struct arena *a)
{
	struct cert_finder f = { s, a, .now_ns = now_ns };

	state_each (struct site_cert, c, s, OBJECT_CERT)
		if (cert_has_users_pair(c))
			*array_push(&f.of_users, a) = c;
	return f;
}

static enum grade
grade_of(const struct cert_finder *f, const struct site_cert *c)
{
	if (str_empty(c->pair.chain))
		return NO_PAIR;
	if (cert_is_staging(c->directory))
		return FOR_TESTS;
	return c->pair.not_before <= f->now_ns &&
			       f->now_ns < c->pair.not_after - MARGIN_NS
		       ? GOOD
		       : OUT_OF_DATE;
}

void
cert_narrow(struct cert_period *p, const struct site_cert *c, int64_t now_ns)
{
	const int64_t turns[] = { c->pair.not_before,
				  c->pair.not_after - MARGIN_NS };

	for (size_t i = 0; i < ARRAY_LEN(turns); i++)
		if (turns[i] <= now_ns && turns[i] > p->from)
			p->from = turns[i];
		else if (turns[i] > now_ns && turns[i] < p->until)
			p->until = turns[i];
}

/* Prefers the first. Both may be NULL. */
static const struct site_cert *
better(const struct cert_finder *f, const struct site_cert *first,
       const struct site_cert *second)
{
	enum grade x, y;

	if (first == NULL || second == NULL)
		return first != NULL ? first : second;
	x = grade_of(f, first);
	y = grade_of(f, second);
	if (x == OUT_OF_DATE && y == OUT_OF_DATE)
		return second->pair.not_after > first->pair.not_after ? second
								      : first;
	return y > x ? second : first;
}

static const struct site_cert *
named(const struct cert_finder *f, const char *name)
{
	return f->state != NULL ? state_named(f->state, OBJECT_CERT, name)
				: map_get(f->by_name, name);
}

/* A wildcard in a certificate for another host may be there by chance, and only
 * a CDN may trust it. A certificate that a user has added therefore takes
 * precedence for this host. */
static bool
yields(const struct cert_finder *f, const struct site_cert *c, const char *host)
{
	const struct site_cert *own = named(f, host);

	return own != NULL && own != c && own->kept &&
	       !strings_has(&c->pair.hosts, host) &&
	       (own->source != CERT_USER || grade_of(f, own) == GOOD);
}

const struct site_cert *
cert_of_user(const struct cert_finder *f, const char *host)
{
	const struct site_cert *best = NULL;

	for (uint32_t i = 0; i < f->of_users.count; i++) {
		const struct site_cert *c = f->of_users.v[i];

		if (c->source == CERT_USER && key_pair_covers(&c->pair, host) &&
		    !yields(f, c, host) &&
		    (best == NULL || c->pair.not_after > best->pair.not_after))
			best = c;
	}
	return best;
}

const struct site_cert *
cert_of_cluster(const struct cert_finder *f, const char *host,
		enum cert_source source)
{
	const char *domain = str_or(strchr(host, '.'), "");
	const struct site_cert *c = named(f, host);
	const struct site_cert *wildcard =
		named(f, arena_printf(f->a, "*%s", domain));

	if (wildcard == NULL || str_empty(wildcard->pair.chain))
		return c;
	if (wildcard->source != (int)source &&
	    (wildcard->source != CERT_ACME ||
	     cert_source_of(host) == CERT_ACME))
		return c;
	if (cert_is_staging(wildcard->directory) && c != NULL &&
	    !str_empty(c->pair.chain))
		return c;
	return wildcard;
}

const struct site_cert *
cert_best(const struct cert_finder *f, const char *host,
	  enum cert_source source)
{
	const struct site_cert *best = better(f, cert_of_user(f, host),
					      cert_of_cluster(f, host, source));

	best = better(f, best, named(f, host));
	for (uint32_t i = 0; i < f->of_users.count; i++) {
		const struct site_cert *c = f->of_users.v[i];

		if (key_pair_covers(&c->pair, host))
			best = better(f, best, c);
	}
	return best;
}

enum cert_source
cert_source_of_route(const struct route_spec *r)
{
	return r->tls == ROUTE_TLS_INTERNAL ? CERT_INTERNAL
					    : cert_source_of(r->host);
}

const struct site_cert *
cert_of_route(const struct cert_finder *f, const struct route_spec *r)
{
	return cert_best(f, r->host, cert_source_of_route(r));
}
