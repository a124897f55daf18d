/* sites.c - see sites.h. */
#include "core/api/problems/sites.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/sorted.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/verdict/verdict.h"
#include "core/model/drill.h"

#define NAMED_MAX 12

struct name_list
sites_list(const struct strings *names, struct arena *a)
{
	struct name_list ret = { 0 };

	for (uint32_t i = 0; i < names->count && i < NAMED_MAX; i++)
		ret = (struct name_list){
			i > 0 ? arena_printf(a, "%s, %s", ret.text, names->v[i])
			      : names->v[i],
			1
		};
	if (names->count > NAMED_MAX)
		ret.text = arena_printf(a, "%s and %u more", ret.text,
					names->count - NAMED_MAX);
	return ret;
}

static enum site_health
health_of(const struct route_verdict *x)
{
	if (x->application.state == SITE_DOWN)
		return SITE_IS_DOWN;
	if (x->state == SITE_DOWN)
		return SITE_IS_UNREACHED;
	if (x->state == SITE_CLOSED)
		return SITE_IS_CLOSED;
	if (x->application.state == SITE_DEGRADED)
		return SITE_HAS_ERRORS;
	return x->state == SITE_UP ? SITE_WORKS : SITE_IS_PARTIAL;
}

static struct site
site_of_route(const struct survey *v, const struct service *s,
	      const struct route_spec *r)
{
	const struct route_verdict x = route_verdict(v, s, r);
	struct site ret = { s, route_name(r, v->a), .health = health_of(&x) };

	for (uint32_t i = 0; i < x.addresses.count; i++)
		if (!x.addresses.v[i].serves &&
		    x.addresses.v[i].address != NULL &&
		    ret.health != SITE_IS_DOWN)
			strings_add(&ret.records, v->a,
				    x.addresses.v[i].address);
	return ret;
}

static struct site
site_of_port(const struct service *s, struct arena *a)
{
	const unsigned long long port = s->endpoint.ports.v[0].published_port;

	return (struct site){
		s, arena_printf(a, "%s (port %llu)", s->spec.name, port),
		.health = SITE_WORKS
	};
}

/* A task that keeps crashing does not count while it briefly runs. */
static void
judge_tasks(const struct search *s, const struct service *x, struct sites all)
{
	const struct service_status n = service_count_working(s->env, x);
	const bool is_closed =
		n.desired_tasks == 0 || service_has_finished(s->env->state, x);

	for (uint32_t i = 0; n.running_tasks == 0 && i < all.count; i++)
		if (all.v[i].health != SITE_IS_CLOSED)
			all.v[i] = (struct site){
				x, all.v[i].name,
				.health = is_closed ? SITE_IS_CLOSED
						    : SITE_IS_DOWN
			};
}

struct sites
sites_find(const struct search *s)
{
	const struct survey v = survey_of(s->env->state, s->env->controllers,
					  s->env->now, s->a);
	struct sites ret = { 0 };

	state_each (struct service, x, v.state, OBJECT_SERVICE) {
		const struct route_specs all = routes_of(x->spec.endpoint);
		const uint32_t had = ret.count;

		if (x->stopped_at != 0 || x->job != NULL ||
		    service_is_of_drill(x) || !problem_may_name(s, x))
			continue;
		for (uint32_t i = 0; i < all.count; i++)
			if (all.v[i].port != 0)
				*array_push(&ret, s->a) =
					site_of_route(&v, x, &all.v[i]);
		if (ret.count == had && x->endpoint.ports.count > 0)
			*array_push(&ret, s->a) = site_of_port(x, s->a);
		if (ret.count > had)
			judge_tasks(
				s, x,
				(struct sites){ ret.v + had, ret.count - had });
	}
	return ret;
}

const struct site *
sites_worst(struct sites all, const struct service *of)
{
	const struct site *ret = NULL;
	size_t at;

	if (of == NULL)
		return NULL;
	at = sorted_place(all.count, i,
			  strcmp(all.v[i].service->head.id, of->head.id) < 0);
	for (; at < all.count && all.v[at].service == of; at++)
		if (ret == NULL || all.v[at].health > ret->health)
			ret = &all.v[at];
	return ret;
}

static int
by_text(const void *x, const void *y)
{
	return str_cmp_natural(*(const char *const *)x,
			       *(const char *const *)y);
}

struct name_list
sites_text(struct sites all, enum site_health least, enum site_health most,
	   struct arena *a)
{
	struct strings names = { 0 }, records = { 0 };
	struct name_list ret;

	for (const struct site *x = all.v; x < all.v + all.count; x++) {
		if (x->health < least || x->health > most)
			continue;
		*array_push(&names, a) = x->name;
		for (uint32_t i = 0; i < x->records.count; i++)
			strings_add(&records, a, x->records.v[i]);
	}
	if (names.count > 1)
		qsort(names.v, names.count, sizeof(*names.v), by_text);
	ret = sites_list(&names, a);
	if (records.count > 0)
		ret.text = arena_printf(a, "%s (DNS record %s)", ret.text,
					sites_list(&records, a).text);
	return ret;
}
