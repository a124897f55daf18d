/*
 * successor.c - replaces a proxy that serves, without a refused connection.
 *
 * 1. The successor, a task PROXY_NEXT, starts alongside the proxy and waits.
 * 2. Its node gives it the configuration and the proxy's listening sockets
 *    (net/proxy/handover.h). Both accept connections from then on.
 * 3. When it has served for a moment, one transaction makes it the proxy, and
 *    the old one a PROXY_FORMER.
 * 4. Its node reloads the old proxy without ports. It keeps running for its
 *    existing connections, because a stopping proxy can no longer do forward
 *    authentication, nor take the requests of its earlier workers.
 *
 * So a node has one proxy in the tables at any time, and a successor that fails
 * is simply removed.
 */
#include <stdlib.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/system/images.h"
#include "core/model/naming.h"
#include "core/proxy/proxy.h"

#define PROBATION_NS (3 * NS_PER_S)
#define LINGER_NS (300 * NS_PER_S) /* a task may be silent as long */

/* HAProxy takes sockets only at its start, and only for its configuration. */
static void
start(struct plan *p, const char *node_id)
{
	const struct state *s = p->m->state;
	struct system_task next = proxy_describe(
		node_id, proxy_image_of(state_cluster(s)), &p->arena);
	const struct strings plain = next.container.command;
	struct strings *to = &next.container.command;

	*to = (struct strings){ 0 };
	*array_add(to, &p->arena) = SYSTEM_PROGRAM;
	*array_add(to, &p->arena) = "proxy-successor";
	for (uint32_t i = 0; i < plain.count; i++)
		*array_add(to, &p->arena) = plain.v[i];
	*array_add(to, &p->arena) = "-x";
	*array_add(to, &p->arena) = PROXY_DIR "/" PROXY_TAKES;
	next.feature = PROXY_NEXT;
	next.pin = system_wanted_pin(s, SYSTEM_IMAGE_PROXY, &p->arena);
	(void)system_start(p, &next);
}

struct task *
proxy_make_into(struct plan *p, const struct task *t, const char *feature)
{
	struct task *to = plan_edit(p, plan_track(p, t));

	to->system = arena_strdup(object_arena(to), feature);
	to->name = system_task_name(feature, t->head.id, object_arena(to));
	/* With a later version, its node gets the change. */
	to->spec_version = max_u64(t->spec_version + 1, t->head.version.index);
	return to;
}

/* If its node has to restart the successor, that is as a plain proxy. */
static void
promote(struct plan *p, const struct task *old, const struct task *next)
{
	const struct system_task plain = proxy_describe("", "", &p->arena);
	struct task *to = proxy_make_into(p, next, PROXY_FEATURE);

	to->spec.container->command =
		strings_copy(&plain.container.command, object_arena(to));
	proxy_make_into(p, old, PROXY_FORMER)->status.applied_at =
		p->now.wall_ns;
	system_pass(p, SYSTEM_IMAGE_PROXY);
	system_confirm(p, SYSTEM_IMAGE_PROXY, next,
		       next->status.proxy->version);
}

bool
proxy_former_stays(struct plan *p, const struct task *t)
{
	const struct task *proxy = proxy_task_on(p->m->state, t->node_id);

	if (proxy == NULL || !task_is_wanted(proxy) ||
	    task_state_ended(t->status.state) ||
	    llabs(p->now.wall_ns - t->status.applied_at) >= LINGER_NS)
		return false;
	plan_wake_at(p, t->status.applied_at + LINGER_NS);
	return true;
}

void
proxy_successor_step(struct plan *p, const struct task *t, bool *replacing)
{
	const struct task *next =
		proxy_trial_on(p->m->state, t->node_id, PROXY_NEXT);
	const struct proxy_status *s = next != NULL ? next->status.proxy : NULL;
	int64_t age_ns;

	if (next == NULL) {
		if (!*replacing && system_may_try(p, SYSTEM_IMAGE_PROXY))
			start(p, t->node_id);
		*replacing = true;
		return;
	}
	age_ns = p->now.wall_ns - next->status.applied_at;
	if (task_state_ended(next->status.state) ||
	    (s != NULL && !str_empty(s->failure))) {
		system_fail(p, SYSTEM_IMAGE_PROXY, next);
		plan_desire(p, plan_track(p, next), TASK_REMOVE);
	} else if (s == NULL || !s->serves) {
		return;
	} else if (age_ns >= 0 && age_ns < PROBATION_NS) {
		plan_wake_at(p, next->status.applied_at + PROBATION_NS);
	} else {
		promote(p, t, next);
	}
}
