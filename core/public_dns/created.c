/* created.c - see created.h. */
#include "core/public_dns/created.h"

#include "core/base/str.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/upgrade.h"

static const struct dns_created *
find(const struct dns_keeper *k, const char *name)
{
	for (uint32_t i = 0; i < k->created.count; i++)
		if (str_eq(k->created.v[i].name, name))
			return &k->created.v[i];
	return NULL;
}

static bool
has_own_records(const struct lookup *x)
{
	return x->answer->addresses.count > 0 && !x->answer->is_covered;
}

void
created_note(struct plan *p, struct dns_keeper *k, const struct lookup *x)
{
	if (!has_own_records(x) && find(k, x->request.name) == NULL &&
	    upgrade_allows(p->m->state, RELEASE_0_8))
		*array_add(&k->created, &p->arena) =
			(struct dns_created){ .name = x->request.name };
}

static bool
is_settled(const struct lookup *x)
{
	if (x->answer == NULL || str_empty(x->answer->zone))
		return false;
	return has_own_records(x) ? !x->is_kept : !x->has_route;
}

void
created_follow(struct plan *p, struct dns_keeper *k, const struct lookups *l)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < k->created.count; i++) {
		struct dns_created c = k->created.v[i];
		const struct lookup *x = lookups_find(l, c.name);

		if (x == NULL || x->has_route)
			c.unused_since = 0;
		else if (c.unused_since == 0)
			c.unused_since = p->now.wall_ns;
		if (c.unused_since != 0)
			(void)plan_has_lasted(p, c.unused_since,
					      CREATED_UNUSED_NS);
		if (x == NULL || !is_settled(x))
			k->created.v[count++] = c;
	}
	k->created.count = count;
}

bool
created_has_expired(const struct state *s, const char *name, int64_t now_ns)
{
	const struct dns_created *c =
		find(dns_keeper_of(public_dns_of(state_cluster(s))), name);

	return c != NULL && c->unused_since != 0 &&
	       now_ns - c->unused_since >= CREATED_UNUSED_NS;
}
