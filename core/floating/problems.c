/* problems.c - floating addresses that do not work, or could not move. */
#include <stdlib.h>

#include "core/api/problems/finders.h"
#include "core/base/str.h"
#include "core/checks/checks.h"
#include "core/floating/floating.h"
#include "core/floating/trouble.h"

#define ELECTION_NS (2 * NS_PER_S)

static bool
has_just_changed(const struct search *s, const struct floating *f)
{
	return llabs(s->env->now.wall_ns - f->since) < ELECTION_NS;
}

static bool
find_address_down(const struct search *s, const void *object,
		  struct problem *ret)
{
	const struct floating *f = object;

	ret->node_id = floating_silent(f);
	ret->cause = floating_outage(f, s->a);
	ret->since = str_empty(f->holder) ? f->since : 0;
	ret->remedy = "bring a candidate back, or create the address again "
		      "with a different --interface or --constraint";
	return ret->cause != NULL && !has_just_changed(s, f) &&
	       str_eq(ret->cause, floating_trouble(f, s->a));
}

static bool
find_address_conflict(const struct search *s, const void *object,
		      struct problem *ret)
{
	ret->cause = floating_conflict(object, s->a);
	ret->remedy =
		"remove the address from that host, and from the range of "
		"the DHCP server";
	return ret->cause != NULL;
}

static bool
find_address_hook_failed(const struct search *s, const void *object,
			 struct problem *ret)
{
	const struct floating *f = object;
	const char *to = "NODE";

	for (uint32_t i = 0; i < f->candidates.count; i++)
		if (f->candidates.v[i].status.fitness == FITNESS_READY)
			to = f->candidates.v[i].hostname;
	ret->cause = f->failure;
	ret->remedy = arena_printf(s->a,
				   "fix its image or secret; to retry "
				   "immediately: swarm address move %s %s",
				   f->spec.name, to);
	return !str_empty(f->failure);
}

/* An address with one candidate is meant to stay there. */
static bool
find_address_at_risk(const struct search *s, const void *object,
		     struct problem *ret)
{
	const struct floating *f = object;

	for (uint32_t i = 0; i < f->candidates.count; i++)
		if (f->candidates.v[i].status.fitness != FITNESS_UNABLE &&
		    !str_eq(f->candidates.v[i].node_id, f->holder))
			return false;
	ret->cause = arena_printf(s->a, "no other node could take it over: %s",
				  str_or(floating_reasons(f, s->a), ""));
	ret->node_id = floating_silent(f);
	ret->remedy = "bring another candidate back";
	return f->candidates.count > 1 && floating_outage(f, s->a) == NULL;
}

const struct finder floating_problems[] = {
	{ 150, "address-down", OBJECT_ADDRESS, find_address_down },
	{ 160, "address-conflict", OBJECT_ADDRESS, find_address_conflict },
	{ 170, "address-hook-failed", OBJECT_ADDRESS,
	  find_address_hook_failed },
	{ 410, "address-at-risk", OBJECT_ADDRESS, find_address_at_risk },
	{ 0 },
};

/* The holder's checks are evidence for the address, too. */
static bool
address_proved(const struct search *s, const void *object, int64_t *ret_at)
{
	*ret_at = checks_ports_proved_at(
		s, ((const struct floating *)object)->holder);
	return true;
}

/* clang-format off */
const struct promise floating_promises[] = {
	{ "address", OBJECT_ADDRESS, "a working host holds it",
	  "an inbound connection from outside", address_proved,
	  { "address-down", "address-conflict", "address-hook-failed" } },
	{ 0 },
};
/* clang-format on */
