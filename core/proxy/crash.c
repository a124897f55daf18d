/*
 * crash.c - a proxy that crashes is replaced within seconds, but has closed all
 * connections of its node. So its task stays for an hour, with its log, as a
 * PROXY_CRASHED, and is reported as a problem for that time. A node keeps only
 * its latest two, so that the verdict can recognize repeated crashes.
 */
#include <stdlib.h>
#include <string.h>

#include "core/base/str.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/system/system.h"
#include "core/model/naming.h"
#include "core/proxy/proxy.h"

#define KEPT_NS (3600 * NS_PER_S)
#define EXIT_INTERRUPTED 130
#define EXIT_KILLED 137
#define EXIT_TERMINATED 143
#define EXIT_REBOOTED 255

/* A shutdown of the host kills the proxy and loses its status: no crash. */
static bool
has_crashed(const struct task *t)
{
	const struct container_status *c = t->status.container;

	if (!task_is_wanted(t) || t->status.state != TASK_FAILED || c == NULL)
		return false;
	if (c->exit_code == EXIT_KILLED)
		return t->status.proxy != NULL;
	return c->exit_code != 0 && c->exit_code != EXIT_INTERRUPTED &&
	       c->exit_code != EXIT_TERMINATED && c->exit_code != EXIT_REBOOTED;
}

bool
proxy_keep_crashed(struct plan *p, const struct task *t)
{
	const struct task *oldest =
		proxy_crashes_on(p->m->state, t->node_id).previous;

	if (!has_crashed(t))
		return false;
	if (oldest != NULL)
		plan_desire(p, plan_track(p, oldest), TASK_REMOVE);
	proxy_make_into(p, t, PROXY_CRASHED)->desired_state = TASK_SHUTDOWN;
	return true;
}

bool
proxy_crashed_stays(struct plan *p, const struct task *t)
{
	if (proxy_task_on(p->m->state, t->node_id) == NULL ||
	    llabs(p->now.wall_ns - t->status.applied_at) >= KEPT_NS)
		return false;
	plan_wake_at(p, t->status.applied_at + KEPT_NS);
	return true;
}

bool
find_proxy_crashed(const struct search *s, const void *object,
		   struct problem *ret)
{
	const struct node_object *n = object;
	const struct task *t = proxy_crashes_on(s->env->state, n->head.id).last;

	if (t == NULL)
		return false;
	ret->is_event = true;
	ret->since = t->status.applied_at;
	ret->cause = arena_printf(s->a,
				  "its proxy crashed, which closed the "
				  "connections of all routes on that node: %s",
				  str_or(t->status.err, "it has exited"));
	ret->remedy = arena_printf(
		s->a,
		"%sthis problem stays listed for an hour; for the cause, see: "
		"swarm logs %s",
		strstr(t->spec.container->image, "alpine") != NULL
			? "many concurrent logins may crash Alpine's HAProxy; "
			  "if so, run \"swarm update "
			  "--proxy-image " PROXY_IMAGE_DEFAULT "\"; "
			: "",
		t->name);
	return true;
}
