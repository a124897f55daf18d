/* shutdown.c - see shutdown.h. */
#include "core/rollout/shutdown.h"

#include "core/api/volume/volume.h"
#include "core/codec/strings.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/system/system.h"

#include "core/model/proxy/proxy.h"

#define POLL_MS 100

/* ---- the leader ---------------------------------------------------------- */

/* A drained node has been prepared by a user, or by "swarm node reboot". */
static bool
can_hand_over(const struct state *s, const struct node_object *n)
{
	if (n->spec.availability == NODE_DRAIN)
		return false;
	state_each (struct node_object, other, s, OBJECT_NODE)
		if (other != n && other->status.state == NODE_READY &&
		    other->maintenance == 0)
			return true;
	return false;
}

/* A drained node has nothing to hand over, but its proxy still serves. */
static enum shutdown_answer
close_proxy(struct plan *p, const struct node_object *n)
{
	if (!proxy_must_leave(p->m->state, n, p->now.wall_ns))
		return SHUTDOWN_PROCEED;
	if (n->leaves_until - p->now.wall_ns < PROXY_LEAVE_LEASE_NS / 2)
		plan_node_edit(p, n)->leaves_until =
			p->now.wall_ns + PROXY_LEAVE_LEASE_NS;
	return SHUTDOWN_WAIT;
}

static enum shutdown_answer
step_node(struct controllers *m, struct plan *p, const struct node_object *n)
{
	const struct control_env env = { m->state, m, .now = p->now };
	struct control c = { &env, .a = &p->arena };
	struct node_object *to;

	if (n->maintenance == NODE_SHUTS_DOWN)
		return control_shutdown_awaits(&c, n) != NULL
			       ? SHUTDOWN_WAIT
			       : SHUTDOWN_PROCEED;
	if (!can_hand_over(m->state, n))
		return close_proxy(p, n);
	to = plan_node_edit(p, n);
	to->maintenance = NODE_SHUTS_DOWN;
	to->brings_back = false;
	control_note_slots(m->state, to);
	return SHUTDOWN_WAIT;
}

void
shutdown_step(struct shutdowns *all, struct controllers *m, struct plan *p,
	      const struct map *reports)
{
	struct shutdowns next = { 0 };

	state_each (struct node_object, n, m->state, OBJECT_NODE) {
		const struct upkeep_reports *r = map_get(reports, n->head.id);
		struct strings *list;

		if (r != NULL && r->shuts_down &&
		    n->status.state == NODE_READY) {
			list = step_node(m, p, n) == SHUTDOWN_WAIT
				       ? &next.waiting
				       : &next.released;
			strings_add(list, &next.arena,
				    arena_strdup(&next.arena, n->head.id));
		} else if (n->maintenance != NODE_SHUTS_DOWN) {
			continue;
		} else if (!homes_awaits_report(&p->homes, n->head.id)) {
			plan_node_edit(p, n)->maintenance = 0;
		}
		plan_wake_in(p, POLL_MS);
	}
	m->has_new_orders |= !strings_equal(&all->waiting, &next.waiting) ||
			     !strings_equal(&all->released, &next.released);
	arena_fini(&all->arena);
	*all = next;
}

enum shutdown_answer
shutdown_answer_for(const struct shutdowns *all, const char *node_id)
{
	if (strings_has(&all->released, node_id))
		return SHUTDOWN_PROCEED;
	return strings_has(&all->waiting, node_id) ? SHUTDOWN_WAIT : 0;
}

/* ---- the host ------------------------------------------------------------ */

/* An answer from before the announcement is about the previous shutdown. */
void
shutdown_follow(struct own_shutdown *s, struct feature_node *n,
		enum shutdown_answer answer)
{
	const uint64_t now_ms = n->now.mono_ms;

	if (!n->host_stops)
		return;
	if (!s->is_announced) {
		*s = (struct own_shutdown){ true, now_ms,
					    .answered_ms = now_ms };
		answer = 0;
		n->report_changed(n);
	}
	if (answer == SHUTDOWN_WAIT && n->has_session)
		s->answered_ms = now_ms;
	s->until_ms =
		!n->is_member || n->is_removed || answer == SHUTDOWN_PROCEED
			? 0
			: min_u64(s->began_ms + SHUTDOWN_MS,
				  s->answered_ms + SHUTDOWN_SILENCE_MS);
}
