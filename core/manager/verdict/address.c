/* address.c - the fact "an address serves"; see verdict.h. */
#include "core/base/str.h"
#include "core/manager/system/system.h"
#include "core/manager/verdict/verdict.h"
#include "core/model/naming.h"

struct address_verdicts
address_verdicts(const struct survey *v, const struct route_spec *r)
{
	struct address_verdicts ret = { 0 };

	(void)r;
	state_each (struct node_object, n, v->state, OBJECT_NODE) {
		const struct task *t = proxy_task_on(v->state, n->head.id);
		const struct proxy_status *status = proxy_status_of(t);
		struct address_verdict x = { n, .serves = status != NULL &&
							  status->serves };

		if (t == NULL || !task_is_wanted(t) ||
		    n->status.state != NODE_READY)
			continue;
		if (!x.serves)
			x.why = arena_printf(v->a,
					     "the proxy on %s is not serving",
					     node_name(n));
		*array_push(&ret, v->a) = x;
	}
	return ret;
}
