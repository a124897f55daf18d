/* evidence.c - see evidence.h. */
#include "core/model/evidence.h"

#include "core/base/check.h"
#include "core/codec/fields.h"

/* clang-format off */
#define THIS struct check_verdict
TYPE(check_verdict, "CheckVerdict",
	STRING(check, "Check", 1, 0),
	STRING(cause, "Cause", 2, 0),
	STRING(remedy, "Remedy", 3, 0),
	STRINGS(peers, "Peers", 4, 0),
	U64(age_ms, "AgeMs", 5, 0),
	TIME(since, "Since", 6, 0),
	STRINGS(subjects, "Subjects", 7, INTERNAL));
#undef THIS

/* An urgent check of ports, proxy or task fails within 2.5 s, which leaves half
 * a second for the handover of a floating address. */
static const struct pace {
	uint32_t every_ms, retry_ms, timeout_ms;
	unsigned misses_max;
} paces[CHECK_KIND_COUNT][2] = {
	/*                   usual                    urgent */
	[CHECK_HOST] =     {{15000, 2000,   500, 3}, { 1850,  100,   250, 2}},
	[CHECK_PORTS] =    {{15000, 2000,   500, 3}, { 1850,  100,   250, 2}},
	[CHECK_OVERLAY] =  {{ 5000, 4000,     0, 3}, { 5000, 4000,     0, 3}},
	[CHECK_PROGRAMS] = {{15000, 2000,     0, 3}, {15000, 2000,     0, 3}},
	[CHECK_VISITORS] = {{15000, 8000,     0, 3}, {15000, 8000,     0, 3}},
	[CHECK_DISK] =     {{30000, 5000, 60000, 2}, { 5000, 5000, 60000, 2}},
	[CHECK_PROXY] =    {{ 5000,  100,  1000, 3}, { 1250,    0,   400, 3}},
	[CHECK_TASK] =     {{10000, 1000,  1500, 3}, { 1250,    0,   400, 2}},
};
/* clang-format on */

/* A check that has failed looks for the repair at least this seldom. */
#define FAILED_RETRY_MIN_MS 1000

static const struct pace *
pace_of(const struct evidence *e, enum check_kind kind)
{
	check(kind < CHECK_KIND_COUNT);
	return &paces[kind][e->pace];
}

uint64_t
evidence_due_ms(const struct evidence *e, enum check_kind kind)
{
	const struct pace *p = pace_of(e, kind);

	if (e->checked_ms == 0)
		return 0;
	if (e->has_failed)
		return e->checked_ms +
		       max_u64(p->retry_ms, FAILED_RETRY_MIN_MS);
	return e->checked_ms + (e->misses > 0 ? p->retry_ms : p->every_ms);
}

uint64_t
evidence_timeout_ms(const struct evidence *e, enum check_kind kind)
{
	return pace_of(e, kind)->timeout_ms;
}

void
evidence_record(struct evidence *e, enum check_kind kind,
		enum check_outcome outcome, uint64_t now_ms)
{
	e->checked_ms = max_u64(now_ms, 1);
	if (outcome == CHECK_PASSED) {
		e->proved_ms = e->checked_ms;
		e->misses = 0;
		e->has_failed = false;
	} else if (outcome == CHECK_MISSED && !e->has_failed) {
		e->has_failed = ++e->misses >= pace_of(e, kind)->misses_max;
	} else if (outcome == CHECK_NOT_RUN && !e->has_failed) {
		e->misses = 0; /* or it would be repeated without a pause */
	}
}

uint64_t
evidence_age_ms(const struct evidence *e, uint64_t now_ms)
{
	return e->proved_ms != 0 ? now_ms - min_u64(e->proved_ms, now_ms) + 1
				 : 0;
}
