/* lookups.c - see lookups.h. */
#include "core/public_dns/lookups.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/rand.h"
#include "core/base/str.h"
#include "core/model/cert.h"
#include "core/model/proxy/public_dns.h"
#include "core/model/proxy/route.h"

#define CALLS_MAX 4
/* The time between two lookups of a name. Each is a process, so the time grows
 * with the number of names. */
#define CALM_MS 60000
#define CALM_PER_NAME_MS 5000
#define AWAITED_MS 1000
#define URGENT_MS 10000
#define URGENT_PER_NAME_MS 500

void
lookups_fini(struct lookups *l)
{
	for (uint32_t i = 0; i < l->all.count; i++)
		arena_fini(&l->all.v[i].arena);
	arena_fini(&l->arena);
	*l = (struct lookups){ 0 };
}

static int
by_name(const void *name, const void *lookup)
{
	return strcmp(name, ((const struct lookup *)lookup)->request.name);
}

struct lookup *
lookups_find(const struct lookups *l, const char *name)
{
	return l->all.count == 0 ? NULL
				 : bsearch(name, l->all.v, l->all.count,
					   sizeof(*l->all.v), by_name);
}

/* Several routes may have the same name. */
static struct strings
public_names(const struct state *state, struct arena *a)
{
	struct strings ret = { 0 };

	state_each (struct service, s, state, OBJECT_SERVICE) {
		const struct route_specs all = routes_of(s->spec.endpoint);

		for (uint32_t i = 0; i < all.count; i++)
			if (cert_source_of(all.v[i].host) == CERT_ACME)
				*array_push(&ret, a) = all.v[i].host;
	}
	return ret;
}

static struct strings
sorted_with_created(const struct state *s, struct strings routed,
		    struct arena *a)
{
	const struct dns_keeper *k =
		dns_keeper_of(public_dns_of(state_cluster(s)));
	struct strings ret = { 0 };

	for (uint32_t i = 0; i < routed.count; i++)
		*array_push(&ret, a) = routed.v[i];
	for (uint32_t i = 0; i < k->created.count; i++)
		*array_push(&ret, a) = k->created.v[i].name;
	if (ret.count > 1)
		qsort(ret.v, ret.count, sizeof(*ret.v), str_cmp_at);
	return ret;
}

void
lookups_follow(struct lookups *l, const struct state *s)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct strings routed = public_names(s, &a);
	const struct strings names = sorted_with_created(s, routed, &a);
	struct lookups next = { .changed_ms = l->changed_ms,
				.keeper = l->keeper };

	for (uint32_t i = 0;
	     i < names.count && next.all.count < LOOKUP_NAMES_MAX; i++) {
		struct lookup *was = lookups_find(l, names.v[i]), *to;

		if (i > 0 && str_eq(names.v[i], names.v[i - 1]))
			continue;
		to = array_add(&next.all, &next.arena);
		if (was != NULL) {
			*to = *was;
			was->arena = (struct arena){ 0 };
		}
		to->request.name = arena_strdup(&next.arena, names.v[i]);
		to->has_route = false;
	}
	for (uint32_t i = 0; i < routed.count; i++) {
		struct lookup *x = lookups_find(&next, routed.v[i]);

		if (x != NULL)
			x->has_route = true;
	}
	lookups_fini(l);
	*l = next;
}

static uint64_t
due_ms(const struct lookups *l, const struct lookup *x)
{
	const uint64_t count = l->all.count;

	if (x->ended_ms == 0)
		return 0;
	if (x->is_awaited)
		return x->ended_ms + AWAITED_MS;
	return x->ended_ms +
	       (x->is_urgent ? max_u64(URGENT_MS, count * URGENT_PER_NAME_MS)
			     : max_u64(CALM_MS, count * CALM_PER_NAME_MS));
}

/* Returns the idle name that has been due for the longest time, or NULL if no
 * further call may start. */
static struct lookup *
find_next(const struct lookups *l)
{
	struct lookup *ret = NULL;
	size_t running = 0;

	for (uint32_t i = 0; i < l->all.count; i++) {
		struct lookup *x = &l->all.v[i];

		if (x->call_id != 0)
			running++;
		else if (ret == NULL || due_ms(l, x) < due_ms(l, ret))
			ret = x;
	}
	return running < CALLS_MAX ? ret : NULL;
}

void
lookups_send(struct lookups *l, struct feature_node *n)
{
	while (lookups_deadline(l) <= n->now.mono_ms) {
		struct lookup *x = find_next(l);
		struct dns_lookup request;

		l->next_ms = x != NULL ? due_ms(l, x) : UINT64_MAX;
		if (x == NULL || l->next_ms > n->now.mono_ms)
			return;
		x->call_id = rand_next(n->rand_state) | 1;
		x->asked_ms = n->now.mono_ms;
		request.name = arena_strdup(n->arena, x->request.name);
		n->call(n->node,
			&(struct call_order){
				&dns_lookup_call, x->call_id,
				arena_dup(n->arena, &request, sizeof(request)),
				"DNS" });
	}
}

uint64_t
lookups_deadline(const struct lookups *l)
{
	return l->all.count > 0 ? l->next_ms : UINT64_MAX;
}

static bool
take_answer(struct lookup *x, const struct dns_lookup_result *answer)
{
	x->failures = answer != NULL ? 0 : x->failures + 1;
	if (answer == NULL && x->failures != LOOKUP_FAILURES_MAX)
		return false;
	if (answer != NULL && x->answer != NULL &&
	    model_equal(&dns_lookup_result_type, answer, x->answer))
		return false;
	arena_fini(&x->arena);
	x->answer = answer != NULL ? model_dup(&dns_lookup_result_type, answer,
					       &x->arena)
				   : NULL;
	return true;
}

bool
lookups_take(struct lookups *l, const struct call_result *r, uint64_t now_ms)
{
	for (uint32_t i = 0; i < l->all.count; i++) {
		struct lookup *x = &l->all.v[i];

		if (r->kind != &dns_lookup_call || x->call_id != r->id)
			continue;
		x->call_id = 0;
		x->ended_ms = max_u64(now_ms, 1);
		l->next_ms = 0;
		if (r->record != NULL)
			x->answer_ms = x->asked_ms;
		return take_answer(x, r->record) || x->is_awaited;
	}
	return false;
}
