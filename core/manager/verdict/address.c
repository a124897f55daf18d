/* address.c - the facts "an address serves" and "a host's proxy is current";
 * see verdict.h. */
#include <stdlib.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/system/system.h"
#include "core/manager/verdict/verdict.h"
#include "core/model/compose_names.h"
#include "core/model/naming.h"
#include "core/model/proxy/public_dns.h"
#include "core/model/status.h"
#include "core/protocol/address_probe.h"
#include "core/state/tags.h"

/* Until then, the successor of a crashed proxy must pass a probe first. */
#define SUSPECT_NS (60 * NS_PER_S)
/* A second crash within CRASH_LOOP_NS makes the address fail for UNSTABLE_NS,
 * which is long enough to withdraw its DNS records. */
#define CRASH_LOOP_NS (120 * NS_PER_S)
#define UNSTABLE_NS (45 * NS_PER_S)

/* ---- a proxy without a daemon -------------------------------------------- */

static bool
is_newer(const struct task *t, const struct node_object *down)
{
	return t->head.created_at >= down->down_since;
}

/* Returns whether data of s is now used by a task that the host never saw. */
static bool
has_moved_data(const struct state *state, const struct service *s,
	       const struct node_object *down)
{
	const struct task_span all = state_tasks_of_service(state, s->head.id);

	for (size_t i = 0; i < all.count; i++)
		if (all.v[i]->holds.count > 0 && is_newer(all.v[i], down) &&
		    state_task_runs(state, all.v[i]))
			return true;
	return false;
}

/* Returns whether the rules that the proxy had when its host went down still
 * lead to a working task of s. The host's own tasks keep running, unless their
 * data has failed over. */
static bool
still_works(const struct state *state, const struct service *s,
	    const struct node_object *down)
{
	const struct task_span all = state_tasks_of_service(state, s->head.id);

	if (has_moved_data(state, s, down))
		return false;
	if (*service_stack(s) != '\0')
		tags_each (struct service, x, state, SERVICES_OF_STACK,
			   service_stack(s))
			if (has_moved_data(state, x, down))
				return false;
	for (size_t i = 0; i < all.count; i++) {
		const struct task *t = all.v[i];

		if (!is_newer(t, down) && t->status.state == TASK_RUNNING &&
		    (str_eq(t->node_id, down->head.id) ||
		     (task_is_wanted(t) && !state_task_is_lost(state, t))))
			return true;
	}
	return false;
}

/* ---- one address --------------------------------------------------------- */

static uint64_t
ports_of(const struct route_spec *r)
{
	return r->tls == ROUTE_TLS_OFF ? PORTS_HTTP : PORTS_HTTPS;
}

static uint64_t
ports_of_all_routes(const struct state *state)
{
	uint64_t ret = 0;

	state_each (struct service, s, state, OBJECT_SERVICE) {
		const struct route_specs all = routes_of(s->spec.endpoint);

		for (uint32_t i = 0; i < all.count; i++)
			ret |= ports_of(&all.v[i]);
		if (ret == PORTS_BOTH)
			break;
	}
	return ret;
}

static const char *
ports_text(uint64_t ports)
{
	if (ports == PORTS_BOTH)
		return "ports 80 and 443";
	return ports == PORTS_HTTP ? "port 80" : "port 443";
}

static void
set(struct address_verdict *to, enum address_state state, const char *fault)
{
	to->state = state;
	to->fault = fault;
	to->serves = fault == NULL;
}

/* A firewall that is closed on all hosts may admit a CDN. */
static bool
is_open_elsewhere(const struct survey *v, const struct node_object *n,
		  uint64_t ports)
{
	state_each (struct node_object, other, v->state, OBJECT_NODE)
		if (other != n && other->status.state == NODE_READY &&
		    (survey_address(v, other, "").admitted & ports) == ports)
			return true;
	return false;
}

/* Each new proxy resets the probes. If a node's proxies keep crashing or
 * hanging, the probes therefore never reach a result. */
static bool
has_just_crashed(const struct survey *v, const struct node_object *n)
{
	const struct task *t = proxy_crashes_on(v->state, n->head.id).last;

	return t != NULL &&
	       llabs(v->now.wall_ns - t->status.applied_at) < SUSPECT_NS;
}

static bool
keeps_crashing(const struct survey *v, const struct node_object *n)
{
	const struct proxy_crashes c = proxy_crashes_on(v->state, n->head.id);

	return c.previous != NULL &&
	       c.last->status.applied_at - c.previous->status.applied_at <
		       CRASH_LOOP_NS &&
	       llabs(v->now.wall_ns - c.last->status.applied_at) < UNSTABLE_NS;
}

/* Crashes on all hosts are no evidence against one of them. */
static bool
has_stable_proxy(const struct survey *v)
{
	state_each (struct node_object, n, v->state, OBJECT_NODE) {
		const struct proxy_status *status =
			proxy_status_of(proxy_task_on(v->state, n->head.id));

		if (n->status.state == NODE_READY && status != NULL &&
		    status->serves && !has_just_crashed(v, n))
			return true;
	}
	return false;
}

static void
judge_path(const struct survey *v, struct address_facts f, uint64_t ports,
	   struct address_verdict *to)
{
	if (f.blocked & ports)
		set(to,
		    is_open_elsewhere(v, to->node, f.blocked & ports)
			    ? ADDRESS_UNREACHABLE
			    : ADDRESS_DOUBTED,
		    arena_printf(v->a, "has a firewall that closes %s",
				 ports_text(f.blocked & ports)));
	else if ((f.failed & ports) && !f.has_visitors)
		set(to, ADDRESS_UNREACHABLE,
		    arena_printf(v->a, "does not answer other hosts on %s",
				 ports_text(f.failed & ports)));
	else if (f.loses_visitors)
		set(to, ADDRESS_DOUBTED, "loses the connections of visitors");
	else if ((f.passed & ports) == ports && f.passed != 0)
		set(to, ADDRESS_SERVES, NULL);
	else if (f.is_pending && has_just_crashed(v, to->node))
		set(to, ADDRESS_STARTING, "is starting its proxy");
	else if (f.is_pending || (f.failed & ports))
		set(to, ADDRESS_UNDECIDED, NULL);
	else
		set(to, ADDRESS_ASSUMED, NULL);
}

static bool
is_starting(const struct survey *v, const struct node_object *n)
{
	const struct task *t;

	return state_cluster(v->state)->proxy == NULL ||
	       (survey_failure(v, n, &t) == NULL && t != NULL &&
		task_is_wanted(t));
}

static struct address_verdict
judge(const struct survey *v, const struct node_object *n, const char *address,
      uint64_t ports)
{
	const struct proxy_status *status =
		proxy_status_of(proxy_task_on(v->state, n->head.id));
	const struct address_facts f = survey_address(v, n, address);
	struct address_verdict ret = { n, address, .has_answered = f.passed };

	if (n->status.state == NODE_DOWN &&
	    ((f.passed & ports) || (f.is_open && !(f.failed & ports))))
		set(&ret, ADDRESS_OUTDATED, NULL);
	else if (n->status.state == NODE_DOWN)
		set(&ret, ADDRESS_DEAD, "is down");
	else if (status != NULL && status->hangs)
		set(&ret, ADDRESS_DEAD, "has a proxy that hangs");
	else if (keeps_crashing(v, n) && has_stable_proxy(v))
		set(&ret, ADDRESS_UNREACHABLE,
		    "has a proxy that keeps crashing");
	else if (status != NULL && status->serves)
		judge_path(v, f, ports, &ret);
	else if (is_starting(v, n))
		set(&ret, ADDRESS_STARTING, "is starting its proxy");
	else
		set(&ret, ADDRESS_DEAD, "has no running proxy");
	return ret;
}

struct address_verdict
address_verdict(const struct survey *v, const struct node_object *n,
		const char *address)
{
	return judge(v, n, address, ports_of_all_routes(v->state));
}

/* ---- the addresses of a route -------------------------------------------- */

static struct address_verdict
judge_record(const struct survey *v, const struct dns_target *t,
	     const struct service *s, const struct route_spec *r)
{
	const struct node_object *n =
		state_get(v->state, OBJECT_NODE, str_or(t->node_id, ""));
	struct address_verdict ret = { .address = t->address };
	const char *type = dns_record_type(t->address);

	if (n != NULL)
		ret = judge(v, n, t->address, ports_of(r));
	else
		set(&ret, ADDRESS_DEAD, "was removed from the cluster");
	if (ret.state == ADDRESS_OUTDATED && r->port != 0 &&
	    !still_works(v->state, s, n))
		set(&ret, ADDRESS_OUTDATED,
		    "is down, and whose proxy still forwards to old tasks");
	if (str_empty(t->node_id))
		ret.why = arena_printf(v->a,
				       "the %s record %s does not point to a "
				       "host of this cluster, although the "
				       "other records do",
				       type, t->address);
	else if (!ret.serves)
		ret.why = arena_printf(
			v->a, "the %s record %s points to %s, which %s", type,
			t->address, str_or(t->hostname, t->node_id), ret.fault);
	return ret;
}

struct address_verdicts
record_verdicts(const struct survey *v, const struct service *s,
		const struct route_spec *r)
{
	const struct public_dns *d = public_dns_of(state_cluster(v->state));
	struct address_verdicts ret = { 0 };

	for (uint32_t i = 0; i < d->targets.count; i++)
		if (strings_has(&d->targets.v[i].names, r->host))
			*array_push(&ret, v->a) =
				judge_record(v, &d->targets.v[i], s, r);
	return ret;
}

/* A load balancer or a floating address avoids hosts that are down or closed.
 */
static struct address_verdicts
proxy_verdicts(const struct survey *v)
{
	struct address_verdicts ret = { 0 };

	state_each (struct node_object, n, v->state, OBJECT_NODE) {
		const struct task *t = proxy_task_on(v->state, n->head.id);
		const struct proxy_status *status = proxy_status_of(t);
		struct address_verdict x = { .node = n };

		if (t == NULL || !task_is_wanted(t) ||
		    n->status.state != NODE_READY)
			continue;
		if (status != NULL && status->hangs)
			set(&x, ADDRESS_DEAD, "has a proxy that hangs");
		else if (status != NULL && status->serves)
			set(&x, ADDRESS_ASSUMED, NULL);
		else
			set(&x,
			    is_starting(v, n) ? ADDRESS_STARTING : ADDRESS_DEAD,
			    "has no running proxy");
		if (!x.serves)
			x.why = arena_printf(v->a,
					     "the proxy on %s is not serving",
					     node_name(n));
		*array_push(&ret, v->a) = x;
	}
	return ret;
}

struct address_verdicts
address_verdicts(const struct survey *v, const struct service *s,
		 const struct route_spec *r)
{
	const struct address_verdicts listed = record_verdicts(v, s, r);

	return listed.count > 0 ? listed : proxy_verdicts(v);
}
