/* health.c - see health.h. */
#include "core/proxy/health.h"

#include <stdlib.h>
#include <string.h>

#include "core/agent/agent.h"
#include "core/base/str.h"
#include "core/manager/system/system.h"
#include "core/model/assignment.h"

#define NOTICE_BYTE 'D' /* the whole packet */
#define NOTICE_EVERY_MS 4000
#define NOTICE_LASTS_MS 13000
#define RESTART_NS (10 * NS_PER_S) /* a new daemon has a session by then */
#define ADDRESS_CHARACTERS "0123456789abcdefABCDEF.:[]"

bool
health_needs_notice(const struct state *s, const struct node_object *n)
{
	return n->status.state == NODE_DOWN &&
	       proxy_task_on(s, n->head.id) != NULL && proxy_has_relief(s, n);
}

void
health_notify(struct health *h, struct feature_node *leader)
{
	owned(buf_fini) struct buf packet = { 0 };

	if (leader->now.mono_ms < h->notify_ms)
		return;
	h->notify_ms = leader->now.mono_ms + NOTICE_EVERY_MS;
	buf_putc(&packet, NOTICE_BYTE);
	state_each (struct node_object, n, leader->state, OBJECT_NODE)
		if (health_needs_notice(leader->state, n) &&
		    llabs(leader->now.wall_ns - n->down_since) >= RESTART_NS)
			leader->send(leader->node, n->head.id, &packet);
}

bool
health_take_packet(struct health *h, struct bytes packet, uint64_t now_ms)
{
	if (packet.len != 1 || packet.p[0] != NOTICE_BYTE)
		return false;
	h->down_until_ms = now_ms + NOTICE_LASTS_MS;
	return true;
}

/* With a session, all proxies have the same tasks, whether fenced or not. */
bool
health_is_outdated(const struct health *h, const struct feature_node *n)
{
	return !n->has_session &&
	       (n->now.mono_ms < h->down_until_ms ||
		agent_routes_are_fenced(n->agent, n->now.mono_ms));
}

const char *
health_quorum(const struct feature_node *n, struct arena *a)
{
	const char *ret = arena_printf(a, "%u", n->manager_count / 2 + 1);

	for (uint32_t i = 0; i < n->manager_count; i++) {
		const char *addr = str_or(n->managers[i].addr, "");

		if (!str_eq(n->managers[i].node_id, n->node_id) &&
		    addr[strspn(addr, ADDRESS_CHARACTERS)] == '\0')
			ret = arena_printf(a, "%s+%s", ret, addr);
	}
	return ret;
}

/* "set var" is experimental in 2.6. */
const char *
health_command(const struct proxy_order *o, struct arena *a)
{
	return arena_printf(a,
			    "experimental-mode on; "
			    "@1 set table daemon key 1 data.gpt0 %d; "
			    "@1 set var proc.quorum str(%s)",
			    o->is_outdated, str_or(o->quorum, "1"));
}
