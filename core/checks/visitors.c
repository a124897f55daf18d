/*
 * visitors.c - finds the faults that only real visitors meet: a ban of their
 * addresses, answers that get lost, or a new address of the host.
 *
 * An address of the host is stuck if a caller repeats its SYN there without a
 * response, and no caller gets through. A scanner does not repeat. A firewall
 * drops unknown callers on purpose, so its drops count only for callers that
 * got through recently. A caller does not get through either if at least half
 * of its new connections stall, as on a path that drops large packets. Such
 * callers wait long before they try again, so one interval without visits does
 * not end a series of stalls.
 */
#include <stdio.h>
#include <string.h>

#include "core/base/str.h"
#include "core/checks/checks_impl.h"
#include "core/codec/strings.h"

#define FLOATING 0 /* among the doors */

static bool
is_known(const struct visitors *h, const char *address, struct ip *ret)
{
	if (!ip_parse(str_or(address, ""), ret))
		return false;
	for (uint32_t i = 0; i < min_u64(h->known_count, VISITORS_KNOWN); i++)
		if (memcmp(&h->known[i], ret, sizeof(*ret)) == 0)
			return true;
	return false;
}

/* Returns whether a stuck address is no longer there. */
static bool
follow_addresses(struct visitors *h, const struct host_check_order *o)
{
	bool is_gone = false;

	for (uint32_t i = 0;
	     i < min_u64(o->addresses.count, HOST_CHECK_ADDRESSES); i++) {
		const char *address = str_or(o->addresses.v[i], "");
		struct door *d = &h->doors[i];

		if (str_eq(d->address, address) ||
		    (i != FLOATING && str_empty(address)))
			continue;
		if (i != FLOATING && d->has_served)
			memcpy(h->lost, d->address, sizeof(h->lost));
		is_gone |= d->is_stuck;
		*d = (struct door){ 0 };
		snprintf(d->address, sizeof(d->address), "%s", address);
	}
	if (h->lost[0] == '\0' || !strings_has(&o->addresses, h->lost))
		return is_gone;
	h->lost[0] = '\0';
	return true;
}

static bool
stalls(const struct visit *caller, const struct host_check_result *r)
{
	uint32_t completed = 0, stalled = 0;

	for (uint32_t i = 0; i < r->visits.count; i++) {
		const struct visit *v = &r->visits.v[i];

		if (!str_eq(v->from, caller->from) ||
		    !str_eq(v->to, caller->to))
			continue;
		completed += v->is_completed;
		stalled += v->is_stalled;
	}
	return stalled > 0 && 2 * stalled >= completed;
}

static bool
has_served(struct visitors *h, const struct door *d,
	   const struct host_check_result *r)
{
	bool found = false;

	for (uint32_t i = 0; i < r->visits.count; i++) {
		const struct visit *v = &r->visits.v[i];
		struct ip from = { 0 };

		if (!v->is_completed || !str_eq(v->to, d->address) ||
		    stalls(v, r))
			continue;
		found = true;
		if (!is_known(h, v->from, &from))
			h->known[h->known_count++ % VISITORS_KNOWN] = from;
	}
	return found;
}

/* Until the answers are watched, any caller may have got one. */
static const struct visit *
find_stuck(const struct visitors *h, const struct door *d,
	   const struct host_check_result *r)
{
	struct ip ignored;

	for (uint32_t i = 0; i < r->visits.count; i++) {
		const struct visit *v = &r->visits.v[i];

		if (!str_eq(v->to, d->address))
			continue;
		if (v->is_stalled ||
		    (v->is_repeated && (v->is_answered || !h->wants_answers ||
					is_known(h, v->from, &ignored))))
			return v;
	}
	return NULL;
}

enum check_outcome
visitors_judge(struct visitors *h, const struct host_check_order *o,
	       const struct host_check_result *r, bool has_failed,
	       struct arena *a, struct check_verdict *ret)
{
	bool passes = follow_addresses(h, o), stays_stuck = false;
	const bool had_stalled = h->has_stalled;
	const struct visit *stuck = NULL;

	h->has_served = false;
	for (uint32_t i = 0; i < HOST_CHECK_ADDRESSES; i++) {
		struct door *d = &h->doors[i];
		const bool serves = has_served(h, d, r);
		const struct visit *v = serves ? NULL : find_stuck(h, d, r);

		if (serves && !d->has_served && i != FLOATING)
			h->lost[0] = '\0';
		d->has_served |= serves;
		h->has_served |= serves && i != FLOATING;
		d->is_stuck =
			v != NULL || (d->is_stuck && has_failed && !serves);
		stays_stuck |= d->is_stuck;
		passes |= serves;
		if (v != NULL)
			stuck = v;
	}
	h->wants_answers = stays_stuck;
	h->has_stalled = stuck != NULL && stuck->is_stalled;
	if (stuck == NULL && h->lost[0] == '\0' && had_stalled && !passes)
		return CHECK_UNDECIDED;
	if (stuck == NULL && h->lost[0] == '\0')
		return passes && !stays_stuck ? CHECK_PASSED : CHECK_NOT_RUN;
	*ret = stuck != NULL ? words_of_visit(stuck, a)
			     : words_of_lost_address(h->lost, a);
	return CHECK_MISSED;
}
