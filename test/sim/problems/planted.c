/* planted.c - deliberate bugs for the rules of problems.h; see ../planted.c. */
#include "core/api/problems/finders.h"
#include "core/notify/outbox.h"
#include "test/sim/sim.h"

WRAP(bool, find_too_few_replicas, const struct search *s, const void *object,
     struct problem *ret)
{
	return planted_bug != BUG_NO_FINDER &&
	       __real_find_too_few_replicas(s, object, ret);
}

WRAP(bool, find_host_down, const struct search *s, const void *object,
     struct problem *ret)
{
	struct node_object n = *(const struct node_object *)object;

	if (planted_bug != BUG_FALSE_ALARM || n.spec.availability != NODE_DRAIN)
		return __real_find_host_down(s, object, ret);
	n.status.state = NODE_DOWN;
	return __real_find_host_down(s, &n, ret);
}

WRAP(void, outbox_load, struct outbox *d, struct notices stored, struct now now)
{
	if (planted_bug != BUG_NO_END)
		__real_outbox_load(d, stored, now);
}

WRAP(struct notices, outbox_message, struct outbox *d, struct now now,
     struct arena *a)
{
	const struct notices all = __real_outbox_message(d, now, a);

	if (planted_bug == BUG_SENT_ONCE && all.count > 0 &&
	    all.v[0].state == NOTICE_NEW)
		outbox_sent(d, now);
	return all;
}
