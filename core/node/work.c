/* work.c - connects the agent to the node: its orders and rows, the runner's
 * reports to it, and the task statuses that the managers have not confirmed
 * yet. */
#include <string.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/sorted.h"
#include "core/node/request/request.h"

/* view is NULL outside of a cluster. */
static void
renew_agent(struct node *n, struct view *view)
{
	struct agent_config config = {
		.rand_state = &n->rand_state,
		.node_id = view != NULL ? n->node_id : "",
		.description = &n->host.description,
		.egress_subnet = n->host.egress_subnet,
		.root_dir = n->host.root_dir,
		.view = view,
		.gate = view != NULL ? &n->volumes.gate : NULL,
		.access = view != NULL ? features_access(n) : NULL,
	};
	struct agent *former = n->agent;

	work_drain(n);
	n->agent = agent_new(&config, n->now);
	if (former != NULL)
		agent_take_over(n->agent, former);
	agent_free(former);
}

void
work_start(struct node *n)
{
	struct view *view = view_new(n->node_id, n->host.egress_subnet);

	check(!work_is_in_cluster(n));
	renew_agent(n, view);
	n->network.view = view;
	n->network.kernel_generation = 0;
}

void
work_start_outside(struct node *n)
{
	renew_agent(n, NULL);
}

bool
work_is_in_cluster(const struct node *n)
{
	return n->network.view != NULL;
}

/* ---- reports ------------------------------------------------------------ */

void
work_report(struct node *n, const struct runner_report *r)
{
	/* The runner looks for containers only once the store is open or wiped.
	 */
	if (n->agent == NULL || last_sync_take_report(n, r))
		return;
	agent_report(n->agent, r, n->now);
	supply_runner(n, r);
	if (r->event == RUNNER_PREPARED)
		volumes_seek_folders(n);
	if (r->event == RUNNER_FAILED)
		volumes_doubt(n);
	if (r->event != RUNNER_SCANNED)
		return;
	n->work.scanned = true;
	if (n->phase == NODE_LEAVING || n->member.removed)
		agent_leave(n->agent, n->now);
}

/* ---- task statuses for the managers ------------------------------------- */

static size_t
status_place(const struct node *n, const char *task_id)
{
	return sorted_place(n->work.status_count, i,
			    strcmp(n->work.statuses[i]->task_id, task_id) < 0);
}

static void
status_free(struct pending_status *x)
{
	mem_free(x->task_id);
	arena_fini(&x->arena);
	mem_free(x);
}

/* Stores a task's status in place of an earlier one. */
static void
keep_status(struct node *n, const char *task_id,
	    const struct task_status *status)
{
	size_t at = status_place(n, task_id);
	struct pending_status *x = mem_new(sizeof(*x));

	if (n->phase != NODE_MANAGER && n->phase != NODE_WORKER) {
		mem_free(x);
		return;
	}
	arena_init(&x->arena);
	x->task_id = mem_strdup(task_id);
	x->row_seq = n->work.row_seq;
	model_copy(&task_status_type, status, &x->arena, &x->status);
	if (at < n->work.status_count &&
	    strcmp(n->work.statuses[at]->task_id, task_id) == 0) {
		status_free(n->work.statuses[at]);
		n->work.statuses[at] = x;
		return;
	}
	n->work.statuses =
		mem_grow(n->work.statuses, n->work.status_count,
			 &n->work.status_cap, sizeof(*n->work.statuses));
	memmove(n->work.statuses + at + 1, n->work.statuses + at,
		(n->work.status_count - at) * sizeof(*n->work.statuses));
	n->work.statuses[at] = x;
	n->work.status_count++;
}

/* The managers replace a task that has ended. After a crash, the node must also
 * know that the task ended, or it would start the task alongside its
 * successor. */
static bool
is_to_send(const struct node *n, const struct pending_status *x)
{
	return x->batch == 0 &&
	       (!task_state_ended(x->status.state) ||
		x->row_seq <= n->disk.durable_seq || n->disk.full);
}

bool
work_has_statuses(const struct node *n)
{
	for (size_t i = 0; i < n->work.status_count; i++)
		if (is_to_send(n, n->work.statuses[i]))
			return true;
	return false;
}

uint32_t
work_statuses_take(struct node *n, uint64_t batch, struct status_item *ret,
		   size_t max)
{
	uint32_t count = 0;

	check(batch != 0);
	for (size_t i = 0; i < n->work.status_count && count < max; i++) {
		struct pending_status *x = n->work.statuses[i];

		if (!is_to_send(n, x))
			continue;
		x->batch = batch;
		ret[count++] = (struct status_item){ x->task_id, x->status };
	}
	return count;
}

/* Handles the answer to a message: drops the statuses in it if the managers
 * have them, or marks them to be sent again. Newer statuses of the same tasks
 * are not affected. */
void
work_statuses_done(struct node *n, uint64_t batch, bool known)
{
	size_t kept = 0;

	for (size_t i = 0; i < n->work.status_count; i++) {
		struct pending_status *x = n->work.statuses[i];

		if (x->batch == batch && known) {
			status_free(x);
			continue;
		}
		if (x->batch == batch)
			x->batch = 0;
		n->work.statuses[kept++] = x;
	}
	n->work.status_count = kept;
}

/* No manager is reachable. Drops the statuses of tasks that the agent is going
 * to restart, since they have not ended then. */
void
work_statuses_requeue(struct node *n)
{
	size_t kept = 0;

	for (size_t i = 0; i < n->work.status_count; i++) {
		struct pending_status *x = n->work.statuses[i];

		if (agent_restart_unreported(n->agent, x->task_id, n->now))
			status_free(x);
		else
			n->work.statuses[kept++] = x;
	}
	n->work.status_count = kept;
}

void
work_statuses_unsent(struct node *n)
{
	for (size_t i = 0; i < n->work.status_count; i++)
		n->work.statuses[i]->batch = 0;
}

/* ---- output of the agent ------------------------------------------------ */

/* Returns true if the ports must not be changed yet. After a restart the kernel
 * still has the routing mesh's ports, and the view does not know them until a
 * manager is connected. */
static bool
ports_wait(const struct node *n)
{
	return (n->phase == NODE_MANAGER || n->phase == NODE_WORKER) &&
	       !network_is_known(n);
}

void
work_send_ports(struct node *n)
{
	struct host_port *all;
	struct effect *e;
	size_t count;

	if (!n->work.ports_dirty || ports_wait(n))
		return;
	n->work.ports_dirty = false;
	count = n->agent != NULL ? agent_ports(n->agent, NULL, 0) : 0;
	all = arena_array(&n->step.arena, count, sizeof(*all));
	if (count > 0)
		check(agent_ports(n->agent, all, count) == count);
	e = effect_add(n, EFFECT_PORTS);
	e->ports = all;
	e->port_count = count;
}

static void
take_row(struct node *n, const struct agent_out *out)
{
	struct batch *b;

	if (!work_is_in_cluster(n))
		return; /* there is no store */
	b = disk_batch(n);
	if (out->row != NULL)
		batch_row_put(b, TABLE_WORKER, out->task_id, out->row,
			      out->row_len);
	else
		batch_row_delete(b, TABLE_WORKER, out->task_id);
	if (out->row == NULL) {
		work_auth_put(n, out->task_id, NULL);
		supply_tidy_soon(n);
	}
	n->work.row_seq = b->seq;
}

static void
report_kept(struct node *n, const struct agent_out *out)
{
	if (out->name != NULL)
		journal_say(n, true,
			    "container %s is no longer part of a cluster: it "
			    "is stopped, and its files are kept until you run "
			    "\"swarm rm\" on this host",
			    out->name);
	else
		journal_say(n, true,
			    "%s/containers/%s has the files of a container "
			    "whose record is damaged: recover what you need "
			    "from upper/, and delete the directory",
			    n->host.root_dir, out->task_id);
}

void
work_drain(struct node *n)
{
	struct agent_out out;

	while (n->agent != NULL && agent_next(n->agent, &out)) {
		if (last_sync_drops(n, &out))
			continue;
		switch (out.type) {
		case AGENT_ORDER:
			effect_order(n, out.order);
			break;
		case AGENT_ROW:
			take_row(n, &out);
			break;
		case AGENT_STATUS:
			if (out.status->state >= TASK_READY)
				work_auth_put(n, out.task_id, NULL);
			if (task_state_ended(out.status->state))
				supply_tidy_soon(n);
			keep_status(n, out.task_id, out.status);
			break;
		case AGENT_PORTS:
			n->work.ports_dirty = true;
			break;
		case AGENT_API_EVENT:
			watch_described(n, out.api_event);
			break;
		case AGENT_KEPT:
			report_kept(n, &out);
			break;
		}
	}
}

void
work_init(struct node *n)
{
	list_init(&n->work.held_orders);
	list_init(&n->work.auths);
}

void
work_tick(struct node *n)
{
	if (n->agent != NULL && agent_deadline(n->agent) <= n->now.mono_ms)
		agent_tick(n->agent, n->now);
}

uint64_t
work_deadline(const struct node *n)
{
	return n->agent != NULL ? agent_deadline(n->agent) : UINT64_MAX;
}

static void
forget_cluster(struct node *n)
{
	work_auth_fini(n);
	for (size_t i = 0; i < n->work.status_count; i++)
		status_free(n->work.statuses[i]);
	mem_free(n->work.statuses);
	n->work.statuses = NULL;
	n->work.status_count = n->work.status_cap = 0;
	network_cache_forget(n);
	view_free(n->network.view);
	n->network.view = NULL;
}

void
work_end(struct node *n)
{
	work_start_outside(n);
	forget_cluster(n);
}

void
work_fini(struct node *n)
{
	agent_free(n->agent);
	n->agent = NULL;
	forget_cluster(n);
}
