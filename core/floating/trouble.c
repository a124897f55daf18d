/* trouble.c - see trouble.h. */
#include "core/floating/trouble.h"

#include "core/base/str.h"
#include "core/model/reason/reason.h"

#define REASONS_MAX 3

const char *
floating_conflict(const struct floating *f, struct arena *a)
{
	for (uint32_t i = 0; i < f->candidates.count; i++) {
		const uint64_t m = f->candidates.v[i].status.stranger;

		if (m != 0)
			return arena_printf(
				a,
				"another host, with the MAC address "
				"%02x:%02x:%02x:%02x:%02x:%02x, is using this "
				"address",
				(uint8_t)(m >> 40), (uint8_t)(m >> 32),
				(uint8_t)(m >> 24), (uint8_t)(m >> 16),
				(uint8_t)(m >> 8), (uint8_t)m);
	}
	return NULL;
}

const char *
floating_reasons(const struct floating *f, struct arena *a)
{
	const char *text = NULL;
	unsigned count = 0;

	for (uint32_t i = 0; i < f->candidates.count; i++) {
		const struct floating_candidate *c = &f->candidates.v[i];

		if (str_empty(c->status.reason))
			continue;
		if (++count > REASONS_MAX)
			return arena_printf(a, "%s; ...", text);
		text = arena_printf(a, "%s%s%s %s", str_or(text, ""),
				    text != NULL ? "; " : "", c->hostname,
				    c->status.reason);
	}
	return text;
}

const char *
floating_silent(const struct floating *f)
{
	for (uint32_t i = 0; i < f->candidates.count; i++)
		if (reason_is(f->candidates.v[i].status.code, REASON_NODE_DOWN))
			return f->candidates.v[i].node_id;
	return NULL;
}

const char *
floating_outage(const struct floating *f, struct arena *a)
{
	const struct floating_candidate *c = floating_candidate(f, f->holder);

	if (c != NULL && c->status.fitness != FITNESS_UNABLE)
		return NULL;
	if (f->candidates.count == 0)
		return "no node matches its constraints";
	if (!str_empty(f->assigns_to))
		return "its hook is still running";
	return arena_printf(a, "%s: %s",
			    floating_silent(f) != NULL
				    ? "the node that holds it is not known"
				    : "no node holds it",
			    str_or(floating_reasons(f, a),
				   "no candidate has taken it yet"));
}

const char *
floating_trouble(const struct floating *f, struct arena *a)
{
	return str_or(f->failure,
		      str_or(floating_conflict(f, a), floating_outage(f, a)));
}
