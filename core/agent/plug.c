/*
 * plug.c - connects a task to its networks: decides whether it must wait,
 * informs the runner and the view, and checks that the kernel has all that the
 * task needs.
 */
#include <string.h>

#include "core/agent/agent_impl.h"
#include "core/base/str.h"
#include "core/model/naming.h"

#define RESOLVER_ADDRESS "127.0.0.11"

/* ---- before it is prepared ---------------------------------------------- */

/*
 * Returns true if the attached process is still on the network as another task,
 * which has failed and is about to end. Both interfaces would have the same
 * name.
 */
static bool
is_held(const struct agent *a, const struct local_task *lt,
	const char *network_id)
{
	const struct attachment_spec *s = lt->task->spec.attachment;

	for (size_t i = 0; s != NULL && i < a->count; i++) {
		const struct local_task *o = a->tasks[i];

		if (o != lt && o->task != NULL && local_task_is_live(o) &&
		    o->task->spec.attachment != NULL &&
		    str_eq(o->task->spec.attachment->container_id,
			   s->container_id) &&
		    o->task->networks.count > 0 &&
		    str_eq(o->task->networks.v[0].network_id, network_id))
			return true;
	}
	return false;
}

const char *
plug_missing(const struct agent *a, const struct local_task *lt)
{
	struct view_network n;

	for (uint32_t i = 0; i < lt->task->networks.count; i++) {
		const struct network_attachment *x = &lt->task->networks.v[i];

		if (x->addresses.count > 0 &&
		    (!view_network(a->view, x->network_id, &n) ||
		     is_held(a, lt, x->network_id)))
			return x->network_id;
	}
	return NULL;
}

bool
agent_awaits_network(const struct agent *a, const char *task_id)
{
	const struct local_task *lt = local_task_find(a, task_id);

	return lt != NULL && lt->task != NULL && plug_missing(a, lt) != NULL;
}

static const char *
first_address(const struct local_task *lt)
{
	for (uint32_t i = 0; i < lt->task->networks.count; i++)
		if (lt->task->networks.v[i].addresses.count > 0)
			return lt->task->networks.v[i].addresses.v[0];
	return NULL;
}

bool
plug_has_resolver(const struct local_task *lt)
{
	return addresses_net_kind(lt->task) == NET_EGRESS;
}

void
plug_order(const struct agent *a, const struct local_task *lt,
	   struct runner_order *o)
{
	if (!plug_has_resolver(lt))
		return;
	o->overlay_address = first_address(lt);
	o->egress_device = o->overlay_address != NULL ? "egress0" : "eth0";
	o->internal = view_is_internal(a->view, lt->task);
	o->nameserver = RESOLVER_ADDRESS;
}

/* ---- while it runs ------------------------------------------------------ */

bool
plug_in(struct agent *a, struct local_task *lt, int64_t pid, uint64_t born)
{
	struct view_task t = { .task = lt->task,
			       .pid = (int32_t)pid,
			       .born = born };

	lt->ns_pid = pid > 0 && pid <= INT32_MAX ? (int32_t)pid : 0;
	lt->ns_born = born;
	a->measured_starts += layers_are_measured(lt);
	if (!plug_has_resolver(lt))
		return true;
	if (pid <= 0 || pid > INT32_MAX || strlen(lt->id) > ID_LEN)
		return false;
	view_task_put(a->view, &t);
	lt->generation = view_generation(a->view);
	lt->plug_failed_ms = UINT64_MAX;
	return true;
}

void
plug_out(struct agent *a, struct local_task *lt)
{
	view_task_remove(a->view, lt->id);
	lt->drain_ms = UINT64_MAX;
}

static bool
is_on(const struct agent *a, const struct local_task *lt, uint32_t vni)
{
	struct view_network n;

	for (uint32_t i = 0; i < lt->task->networks.count; i++)
		if (view_network(a->view, lt->task->networks.v[i].network_id,
				 &n) &&
		    n.vni == vni)
			return true;
	return false;
}

/*
 * Returns true if lt cannot start without f. Facts that depend on a failed one
 * are not reported themselves (an interface in a network namespace that is
 * missing), so the network's own facts count too.
 */
static bool
needs(const struct agent *a, const struct local_task *lt, const struct fact *f)
{
	switch ((enum fact_kind)f->key.kind) {
	case FACT_TASK:
	case FACT_RETURN:
	case FACT_RESOLVER:
		return strncmp(f->key.task, lt->id, sizeof(f->key.task)) == 0;
	case FACT_GUARD:
	case FACT_SENDER:
	case FACT_SPACE:
		return is_on(a, lt, f->key.vni);
	case FACT_STATE:
	case FACT_POLICY:
	case FACT_ADDRESS:
	case FACT_CALLER:
	case FACT_PEER:
	case FACT_HOLD:
	case FACT_SERVICE:
	case FACT_BACKEND:
	case FACT_SELF:
	case FACT_KIND_COUNT:
		break;
	}
	return false;
}

static const char *
sentence(const struct fact *f, int code, struct arena *arena)
{
	char text[FACT_TEXT_MAX];
	const char *why = fact_why(f, code);

	fact_text(f, text);
	if (why != NULL)
		return arena_printf(arena, "cannot set up %s: %s", text, why);
	return arena_printf(arena, "cannot set up %s: error %d", text, -code);
}

bool
plug_is_done(const struct agent *a, struct local_task *lt,
	     const struct network_progress *progress)
{
	/* A network that was removed meanwhile takes its tasks along: their end
	 * is on its way. */
	if (progress->generation < lt->generation ||
	    plug_missing(a, lt) != NULL)
		return false;
	for (size_t i = 0; i < progress->failed_count; i++) {
		if (!needs(a, lt, &progress->failed[i]))
			continue;
		if (lt->plug_failed_ms == UINT64_MAX) {
			lt->plug_failed_ms = a->now.mono_ms;
			lt->plug_error =
				sentence(&progress->failed[i],
					 progress->codes[i], &lt->arena);
		}
		return false;
	}
	lt->plug_failed_ms = UINT64_MAX;
	return true;
}

/* ---- before it is stopped ----------------------------------------------- */

#define HELD_GRACE_MS 250

bool
plug_drains(const struct agent *a, const struct local_task *lt)
{
	return !a->leaving && !lt->drained && lt->assigned &&
	       lt->r.phase == PHASE_RUNNING &&
	       lt->r.status.state == TASK_RUNNING && !lt->r.unhealthy &&
	       (first_address(lt) != NULL ||
		routes_of(lt->task->endpoint).count > 0);
}

/* Proxies confirm only when their open requests have ended. */
uint64_t
plug_drain_ms(const struct local_task *lt)
{
	int64_t grace_ns = task_stop_grace_ns(lt->task);

	if (routes_of(lt->task->endpoint).count == 0 || grace_ns < 0)
		return AGENT_DRAIN_MS;
	return max_u64(AGENT_DRAIN_MS, (uint64_t)(grace_ns / NS_PER_MS));
}

/*
 * A distant client sends its request well after it has connected, and many
 * servers close such a connection on SIGTERM. So a task behind the routing mesh
 * that has connections keeps running for a moment, unless that prolongs an
 * outage. If new connections are held, the delay is shorter, because they also
 * have to wait for it.
 */
static uint64_t
grace_ms(const struct agent *a, const struct local_task *lt)
{
	const char *service_id = str_or(lt->task->service_id, "");

	if (endpoint_uses_ingress(lt->task->endpoint, &lt->task->spec) &&
	    view_mesh_serves(a->view, service_id))
		return AGENT_DRAIN_MS;
	return view_holds(a->view, service_id) ? HELD_GRACE_MS : 0;
}

void
plug_drained(struct agent *a, struct local_task *lt)
{
	if (!plug_drains(a, lt) || lt->drain_ms == UINT64_MAX ||
	    grace_ms(a, lt) == 0) {
		lt->drained = true;
		return;
	}
	lt->drain_ms = min_u64(lt->drain_ms, a->now.mono_ms + grace_ms(a, lt));
	(void)out_order(a, lt, RUNNER_LOOK, NULL);
}
