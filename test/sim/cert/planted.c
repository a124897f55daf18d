/* planted.c - deliberate bugs for the rules of cert.h; see ../planted.c. */
#include "core/cert/attempt.h"
#include "test/sim/sim.h"

WRAP(int64_t, times_next, const struct turn *t, enum purpose *ret)
{
	const int64_t at = __real_times_next(t, ret);

	if (planted_bug == BUG_NO_RENEWAL && t->cert->renew_at != 0 &&
	    (at == t->cert->renew_at || t->cert->renew_at <= t->p->now.wall_ns))
		return t->cert->pair.not_after;
	if (planted_bug == BUG_NO_RETRY && t->cert->failures > 0)
		return INT64_MAX;
	if (planted_bug == BUG_NO_BACKOFF && t->cert->refusals > 0)
		return 0;
	if (planted_bug == BUG_EAGER_ORDER && *ret == FOR_WINDOW)
		*ret = FOR_ORDER;
	return at;
}
