/* problems.c - certificates for host names that are missing, or are not
 * renewed.
 */
#include "core/api/problems/finders.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/cert/certs.h"
#include "core/model/cert.h"

#define WARN_NS (NS_PER_S * 21 * 24 * 3600)

static const char *
remedy_of(const struct search *s, const struct site_cert *c)
{
	const char *own = arena_printf(
		s->a, "swarm cert add --cert FILE --key FILE '%s'", c->name);

	if (c->source == CERT_USER)
		return arena_printf(s->a,
				    "replace it: %s; or, if no service needs "
				    "it: swarm cert rm '%s'",
				    own, c->name);
	return arena_printf(s->a,
			    "fix the cause; the cluster retries automatically, "
			    "or to retry now: swarm cert renew '%s'%s%s",
			    c->name,
			    cert_has_users_pair(c) ? "; or add your own: " : "",
			    cert_has_users_pair(c) ? own : "");
}

static const char *
end_of(const struct search *s, const struct site_cert *c)
{
	char text[TIME_TEXT_MAX];

	time_format(c->pair.not_after, text);
	return arena_strdup(s->a, text);
}

static const char *
reason_of(const struct site_cert *c)
{
	return str_or(c->failure, c->source == CERT_USER
					  ? "the cluster cannot renew a "
					    "certificate that you supplied"
					  : "no renewal has finished yet");
}

static bool
find_cert_missing(const struct search *s, const void *object,
		  struct problem *ret)
{
	const struct site_cert *c = object;

	if (c->is_unused || !str_empty(c->pair.chain) || str_empty(c->failure))
		return false;
	ret->since = c->failing_since;
	ret->cause = c->failure;
	ret->remedy = remedy_of(s, c);
	return true;
}

static bool
find_cert_expired(const struct search *s, const void *object,
		  struct problem *ret)
{
	const struct site_cert *c = object;

	if (c->is_unused || str_empty(c->pair.chain) ||
	    c->pair.not_after > s->env->now.wall_ns)
		return false;
	ret->since = c->pair.not_after;
	ret->cause = arena_printf(s->a, "it expired at %s: %s", end_of(s, c),
				  reason_of(c));
	ret->remedy = remedy_of(s, c);
	return true;
}

static bool
find_cert_not_renewed(const struct search *s, const void *object,
		      struct problem *ret)
{
	const struct site_cert *c = object;
	int64_t left = c->pair.not_after - s->env->now.wall_ns;
	bool ends_soon = c->source == CERT_USER && left < WARN_NS &&
			 left < (c->pair.not_after - c->pair.not_before) / 4;

	if (c->is_unused || left <= 0 || (str_empty(c->failure) && !ends_soon))
		return false;
	ret->since = c->failing_since;
	ret->cause = arena_printf(s->a, "it expires at %s: %s", end_of(s, c),
				  reason_of(c));
	ret->remedy = remedy_of(s, c);
	return true;
}

const struct finder cert_problems[] = {
	{ 220, "cert-expired", OBJECT_CERT, find_cert_expired },
	{ 230, "cert-missing", OBJECT_CERT, find_cert_missing },
	{ 330, "cert-not-renewed", OBJECT_CERT, find_cert_not_renewed },
	{ 0 },
};
