/* reboot.c - a host's turn in a reboot: drain it, let it boot, and wait until
 * its services are as well as before. */
#include "core/api/volume/volume.h"
#include "core/base/str.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/system/system.h"
#include "core/manager/verdict/verdict.h"
#include "core/model/compose_names.h"
#include "core/model/naming.h"
#include "core/model/proxy/proxy.h"
#include "core/model/proxy/public_dns.h"
#include "core/rollout/advance_impl.h"

#define REPORT_MS 20000 /* a path may be on a file server that hangs */
#define FAILING_PART                                                           \
	5 /* of the timeout: a task that fails for longer stays so */

/* ---- services ------------------------------------------------------------ */

/* A task counts as running only if it answers on its routes. */
struct tally {
	uint64_t wanted, running, here;
	struct task_verdict fault; /* of a task that does not answer */
};

static struct tally
tally_of(const struct turn *t, const struct service *s)
{
	const struct task_span all =
		state_tasks_of_service(t->x->state, s->head.id);
	struct tally sum = { 0 };
	struct survey v = { 0 };

	if (routes_of(s->spec.endpoint).count > 0)
		v = survey_of(t->x->state, t->x->f->env->controllers,
			      t->x->f->env->now, t->x->a);
	for (size_t i = 0; i < all.count && s->job == NULL; i++) {
		const bool wanted = task_is_wanted(all.v[i]);
		bool runs = wanted && state_task_runs(t->x->state, all.v[i]);
		const struct task_verdict x =
			runs ? task_verdict(&v, s, all.v[i])
			     : (struct task_verdict){ 0 };

		if (x.why != NULL) {
			sum.fault = x;
			runs = false;
		}
		sum.wanted += wanted;
		sum.running += runs;
		sum.here += runs && str_eq(all.v[i]->node_id, t->h->node_id);
	}
	return sum;
}

const char *
reboot_obstacle(const struct turn *t)
{
	const struct object_span all = state_all(t->x->state, OBJECT_SERVICE);

	for (size_t i = 0; i < all.count && !t->x->r->spec.force; i++) {
		const struct service *s = all.v[i];
		const struct tally sum = tally_of(t, s);

		if (sum.here > 0 && sum.here == sum.running &&
		    sum.wanted > sum.running)
			return arena_printf(t->x->a,
					    "service %s runs only here, and "
					    "its other tasks %s",
					    s->spec.name,
					    sum.fault.why != NULL
						    ? "do not answer"
						    : "have not started");
	}
	return NULL;
}

const char *
reboot_inhibitor(const struct turn *t)
{
	return t->is_inhibited ? "a program blocks its shutdown: run "
				 "\"systemd-inhibit --list\" there"
			       : NULL;
}

/* A site may depend on any service of its stack. */
static bool
has_stack_here(const struct turn *t, const struct service *s)
{
	const struct task_span all =
		state_tasks_of_node(t->x->state, t->h->node_id);

	for (size_t i = 0; i < all.count && *service_stack(s) != '\0'; i++)
		if (task_is_wanted(all.v[i]) &&
		    str_eq(kvs_get(&all.v[i]->service_labels, STACK_LABEL),
			   service_stack(s)))
			return true;
	return false;
}

static void
note_services(const struct turn *t)
{
	const struct object_span all = state_all(t->x->state, OBJECT_SERVICE);
	struct rollout *r = t->x->r;

	r->services.v = arena_array(t->x->a, all.count, sizeof(*r->services.v));
	r->services.count = 0;
	for (size_t i = 0; i < all.count; i++) {
		const struct service *s = all.v[i];
		const struct tally sum = tally_of(t, s);

		if (sum.here > 0 || (routes_of(s->spec.endpoint).count > 0 &&
				     has_stack_here(t, s)))
			r->services.v[r->services.count++] =
				(struct rollout_service){
					arena_strdup(t->x->a, s->head.id),
					sum.running
				};
	}
}

/* Tasks that did not run before the drain are not awaited. Sets *ret_failing_ms
 * if a task runs, but fails. */
static const char *
missing_tasks(const struct turn *t, uint64_t *ret_failing_ms)
{
	const struct task *proxy = proxy_task_on(t->x->state, t->h->node_id);
	const struct rollout *r = t->x->r;

	if (proxy != NULL &&
	    (proxy_status_of(proxy) == NULL || !proxy->status.proxy->serves))
		return "its proxy is not serving requests";
	for (uint32_t i = 0; i < r->services.count; i++) {
		const struct service *s = state_get(t->x->state, OBJECT_SERVICE,
						    r->services.v[i].id);
		struct tally sum;

		if (s == NULL)
			continue;
		sum = tally_of(t, s);
		if (sum.running >=
		    min_u64(sum.wanted, r->services.v[i].running))
			continue;
		if (sum.fault.sample != NULL)
			*ret_failing_ms = sum.fault.sample->failing_ms;
		if (sum.fault.why != NULL)
			return arena_printf(t->x->a,
					    "in a task of service %s, %s",
					    s->spec.name, sum.fault.why);
		return arena_printf(
			t->x->a, "service %s has %llu of %llu tasks",
			s->spec.name, (unsigned long long)sum.running,
			(unsigned long long)sum.wanted);
	}
	return NULL;
}

/* ---- the order ----------------------------------------------------------- */

static bool
is_due(const struct state *state, const struct rollout *r, const char *node_id)
{
	const struct node_object *n = state_get(state, OBJECT_NODE, node_id);

	for (uint32_t i = 0; n != NULL && i < r->hosts.count; i++)
		if (str_eq(r->hosts.v[i].node_id, node_id))
			return r->hosts.v[i].step == HOST_READY &&
			       n->status.state != NODE_DOWN;
	return false;
}

/* If the standby's host reboots first, the volumes switch only once. */
bool
reboot_awaits_standby(const struct state *state, const struct rollout *r,
		      const char *node_id)
{
	state_each (struct volume_object, o, state, OBJECT_VOLUME)
		for (uint32_t i = 0; i < o->standbys.count &&
				     str_eq(str_or(o->node_id, ""), node_id);
		     i++)
			if (is_due(state, r, o->standbys.v[i].node_id))
				return true;
	return false;
}

/* ---- the drain ----------------------------------------------------------- */

/* As "node drain --keep-volumes" and "node activate --bring-back" do, except
 * that volumes with a ready standby switch to it: see switchover.h. */
static void
set_availability(const struct turn *t, enum node_availability to)
{
	const struct request r = {
		.params = { .keep_volumes = to == NODE_DRAIN ? YES : UNSET,
			    .bring_back = to != NODE_DRAIN }
	};
	struct control_reply reply = { .tx = *t->x->tx };
	struct control c = { t->x->f->env, &r, &reply, t->x->a };
	struct node_object *n = object_clone(t->n);

	n->spec.availability = to;
	n->spec_version = t->n->head.version.index;
	control_node_availability(&c, t->n, n);
	n->maintenance = to == NODE_DRAIN ? NODE_REBOOTS : 0;
	*t->x->tx = reply.tx;
	tx_put(t->x->tx, n, n->spec_version);
}

static const char *
drain_awaits(const struct turn *t)
{
	struct control c = { t->x->f->env, .a = t->x->a };

	return control_drain_awaits(&c, t->n);
}

static void
begin_drain(const struct turn *t)
{
	turn_move(t, HOST_DRAINING, NULL);
	if (t->n->spec.availability == NODE_DRAIN)
		return;
	t->h->availability = t->n->spec.availability;
	set_availability(t, NODE_DRAIN);
}

static bool
has_live_proxy(const struct turn *t)
{
	const struct task *proxy = proxy_task_on(t->x->state, t->h->node_id);

	return proxy != NULL && !task_state_ended(proxy->status.state);
}

/* The proxy ends before the drain. Otherwise it would accept requests that wait
 * for a database of this host, and lose them in the reboot. */
void
reboot_begin(const struct turn *t)
{
	note_services(t);
	if (has_live_proxy(t))
		turn_move(t, HOST_CLOSING, NULL);
	else
		begin_drain(t);
}

void
reboot_undrain(const struct turn *t)
{
	if (t->h->availability != 0 && t->n->spec.availability == NODE_DRAIN)
		set_availability(t, t->h->availability);
	t->h->availability = 0;
}

/* A start-first task stays if no node accepts its successor. It is stopped like
 * any other, so that it gets no requests when the host goes down. */
static bool
stop_remaining(const struct turn *t)
{
	const struct task_span all =
		state_tasks_of_node(t->x->state, t->h->node_id);
	bool any = false;

	for (size_t i = 0; i < all.count; i++) {
		struct task *task;

		if (all.v[i]->relieved == 0 || !task_is_wanted(all.v[i]))
			continue;
		task = object_clone(all.v[i]);
		task->desired_state = TASK_SHUTDOWN;
		tx_put(t->x->tx, task, all.v[i]->head.version.index);
		any = true;
	}
	return any;
}

/* ---- the steps ----------------------------------------------------------- */

static void
continue_closing(const struct turn *t)
{
	const struct proxy_status *proxy =
		proxy_status_of(proxy_task_on(t->x->state, t->h->node_id));
	const char *why = reboot_obstacle(t);

	if (proxy != NULL && proxy->has_balancer && !proxy->has_left)
		why = "its load balancer may still be sending it requests";
	else if (proxy != NULL &&
		 dns_node_needed_until(state_cluster(t->x->state),
				       t->h->node_id) >
			 t->x->f->env->now.wall_ns)
		why = "its DNS records have not expired yet";
	else if (has_live_proxy(t))
		why = "its proxy has open connections or a floating address";

	if (why != NULL)
		turn_wait(t, why);
	else
		begin_drain(t);
}

/* The check of a large standby must not make the reboot time out. */
static bool
is_half_time(const struct turn *t)
{
	return t->x->f->still_ms >
	       (uint64_t)(t->x->r->spec.timeout_ns / NS_PER_MS) / 2;
}

static bool
is_copying(const struct turn *t)
{
	state_each (struct volume_move, m, t->x->state, OBJECT_MOVE)
		if (m->phase == MOVE_COPYING &&
		    str_eq(t->h->step == HOST_DRAINING ? m->from : m->to,
			   t->h->node_id))
			return true;
	return false;
}

/* The volumes that have not switched yet stay, and their tasks stop. */
static void
end_switchovers(const struct turn *t)
{
	struct node_object *n = object_clone(t->n);

	n->maintenance = 0;
	tx_put(t->x->tx, n, t->n->head.version.index);
}

static void
continue_draining(const struct turn *t)
{
	const char *why =
		str_or(drain_awaits(t),
		       str_or(reboot_obstacle(t), turn_majority_needs(t)));

	if (t->n->spec.availability != NODE_DRAIN)
		turn_fail(t, "its availability was changed during the drain");
	else if (t->n->maintenance != 0 && is_half_time(t) && is_copying(t))
		end_switchovers(t);
	else if (why != NULL)
		turn_wait(t, why);
	else if (!stop_remaining(t))
		turn_move(t, HOST_RESTARTING, NULL);
}

/* The order is withdrawn if another manager fails before the host obeys. */
static void
continue_restarting(const struct turn *t)
{
	const bool is_locked = t->n->raft_id != 0 &&
			       state_cluster(t->x->state)->unlock_key.len > 0;

	if (t->said == UPKEEP_DONE && turn_is_back(t))
		turn_move(t, HOST_RETURNING, NULL);
	else if (t->said == UPKEEP_READY && turn_majority_needs(t) != NULL)
		turn_move(t, HOST_DRAINING, NULL);
	else if (t->said == UPKEEP_READY && t->is_inhibited)
		turn_wait(t, reboot_inhibitor(t));
	else
		turn_wait(t, is_locked ? "run \"swarm unlock\" there when it "
					 "has booted"
				       : NULL);
}

static bool
has_reported_data(const struct turn *t)
{
	const struct homes *h = &t->x->f->env->controllers->homes;
	const struct volume_report *r;
	struct homes_view v;

	control_view(t->x->f->env, &v);
	r = homes_report(&v, t->h->node_id);
	homes_view_end(&v, NULL);
	for (uint32_t i = 0; r != NULL && i < h->paths.count; i++)
		if (volume_report_path(r, h->paths.v[i]) == NULL)
			return false;
	return r != NULL;
}

/* Each task tries once to return. By then the node must have reported its
 * volumes and paths, which follow its session. */
static void
continue_settling(const struct turn *t)
{
	if (!turn_is_back(t)) {
		turn_wait(t, NULL);
	} else if (has_reported_data(t) || t->x->f->still_ms >= REPORT_MS) {
		reboot_undrain(t);
		turn_move(t, HOST_RETURNING, NULL);
	}
}

static void
continue_returning(const struct turn *t)
{
	uint64_t failing_ms = 0;
	const char *missing = missing_tasks(t, &failing_ms);
	const char *why = is_half_time(t) && is_copying(t)
				  ? missing
				  : str_or(drain_awaits(t), missing);

	if (min_u64(failing_ms, t->x->f->still_ms) >
	    (uint64_t)(t->x->r->spec.timeout_ns / NS_PER_MS) / FAILING_PART)
		turn_fail(t, missing);
	else if (why != NULL || !turn_is_back(t))
		turn_wait(t, why);
	else if (t->x->f->still_ms >= ROLLOUT_SETTLE_MS)
		turn_move(t, HOST_DONE, NULL);
}

void
reboot_continue(const struct turn *t)
{
	if (t->x->r->state == ROLLOUT_STOPPED)
		turn_move(t, HOST_SKIPPED, "the reboot was cancelled");
	else if (t->h->step == HOST_CLOSING)
		continue_closing(t);
	else if (t->h->step == HOST_DRAINING)
		continue_draining(t);
	else if (t->h->step == HOST_RESTARTING)
		continue_restarting(t);
	else if (t->h->availability != 0)
		continue_settling(t);
	else
		continue_returning(t);
}
