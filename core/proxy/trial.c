/* trial.c - runs "haproxy -v" from a new image on a node, before the node's
 * proxy is stopped for it. That also pulls the image. This method is used for a
 * proxy that cannot hand its sockets over. */
#include "core/base/str.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/system/images.h"
#include "core/manager/system/system.h"
#include "core/model/naming.h"
#include "core/proxy/proxy.h"
#include "core/state/tags.h"

#define FEATURE "proxy-trial"

const struct task *
proxy_trial_on(const struct state *s, const char *node_id, const char *feature)
{
	tags_each (struct task, t, s, SYSTEM_TASKS_ON, node_id)
		if (str_eq(t->system, feature) && task_is_wanted(t) &&
		    !proxy_is_outdated(s, t))
			return t;
	return NULL;
}

static void
start(struct plan *p, const char *node_id)
{
	const char *command[] = { "haproxy", "-v" };
	const struct system_task s = {
		.feature = FEATURE,
		.node_id = node_id,
		.pin = system_wanted_pin(p->m->state, SYSTEM_IMAGE_PROXY,
					 &p->arena),
		.container = { .image = proxy_image_of(
				       state_cluster(p->m->state)),
			       .command = { command, ARRAY_LEN(command) },
			       .read_only = true,
			       .capability_drop = { (const char *[]){ "ALL" },
						    1 } },
	};

	(void)system_start(p, &s);
}

bool
proxy_trial_step(struct plan *p, const char *node_id)
{
	const struct task *t = proxy_trial_on(p->m->state, node_id, FEATURE);

	if (t == NULL && system_may_try(p, SYSTEM_IMAGE_PROXY))
		start(p, node_id);
	if (t == NULL || !task_state_ended(t->status.state))
		return false;
	if (t->status.state == TASK_COMPLETE)
		return true;
	system_fail(p, SYSTEM_IMAGE_PROXY, t);
	plan_desire(p, plan_track(p, t), TASK_REMOVE);
	return false;
}

/* Only the proxy that has given the sockets may be replaced by a successor. */
static bool
is_needed(const struct state *s, const struct task *t)
{
	const struct task *proxy = proxy_task_on(s, t->node_id);

	if (proxy == NULL || !proxy_is_outdated(s, proxy) ||
	    proxy_is_outdated(s, t))
		return false;
	return str_eq(t->system, FEATURE) || (proxy_status_of(proxy) != NULL &&
					      !proxy_is_closed(s, t->node_id));
}

void
proxy_trials_sweep(struct plan *p)
{
	const struct state *s = p->m->state;
	struct task_span all = state_tasks_of_service(s, "");

	for (size_t i = 0; i < all.count; i++) {
		const struct task *t = all.v[i];

		if ((str_eq(t->system, FEATURE) ||
		     str_eq(t->system, PROXY_NEXT)) &&
		    !is_needed(s, t))
			plan_desire(p, plan_track(p, t), TASK_REMOVE);
		if (str_eq(t->system, PROXY_FORMER) &&
		    !proxy_former_stays(p, t))
			plan_desire(p, plan_track(p, t), TASK_REMOVE);
		if (str_eq(t->system, PROXY_CRASHED) &&
		    !proxy_crashed_stays(p, t))
			plan_desire(p, plan_track(p, t), TASK_REMOVE);
	}
}
