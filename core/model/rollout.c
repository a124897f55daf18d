/* rollout.c - see rollout.h. */
#include "core/model/rollout.h"

#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/model/objects.h"

NAMES(rollout_kind, "upgrade", "reboot");
NAMES(rollout_state, "running", "done", "stopped");
NAMES(host_step, "preparing", "ready", "closing", "draining", "restarting",
      "on-trial", "installing", "returning", "done", "skipped", "failed");
NAMES(upkeep_verb, "wait", "prepare", "restart", "install", "forget",
      "dismiss");
NAMES(upkeep_state, "ready", "under-way", "done", "skipped", "failed");
NAMES(shutdown_answer, "wait", "proceed");

/* clang-format off */
#define THIS struct rollout_file
LOCAL_TYPE(rollout_file, "RolloutFile",
	STRING(machine, "Architecture", 1, 0),
	STRING(digest, "Digest", 2, 0));
#undef THIS

#define THIS struct rollout_spec
TYPE(rollout_spec, "RolloutSpec",
	LIST(files, "Files", 1, OMIT, rollout_file),
	STRINGS(nodes, "Nodes", 2, OMIT),
	I64(timeout_ns, "Timeout", 3, OMIT),
	BOOL(if_required, "IfRequired", 4, OMIT),
	BOOL(force, "Force", 5, OMIT));
#undef THIS

#define THIS struct rollout_host
LOCAL_TYPE(rollout_host, "RolloutHost",
	STRING(node_id, "NodeID", 1, 0),
	STRING(hostname, "Hostname", 2, 0),
	ENUM(step, "Step", 3, 0, host_step),
	STRING(note, "Note", 4, OMIT),
	ENUM(availability, "Availability", 5, INTERNAL, node_availability));
#undef THIS

#define THIS struct rollout_service
LOCAL_TYPE(rollout_service, "RolloutService",
	STRING(id, "ID", 1, 0),
	U64(running, "Running", 2, 0));
#undef THIS

#define THIS struct rollout
TYPE(rollout, "Rollout",
	EMBED(head, "head", 1, object, object_head_type),
	ENUM(kind, "Kind", 2, 0, rollout_kind),
	ENUM(state, "State", 3, 0, rollout_state),
	STRUCT(spec, "Spec", 4, 0, rollout_spec),
	LIST(hosts, "Hosts", 5, 0, rollout_host),
	U64(attempt, "Attempt", 6, 0),
	U64(moves, "Moves", 7, INTERNAL),
	BOOL(goes_back, "Rollback", 8, OMIT),
	BOOL(is_finished, "Finished", 9, OMIT),
	STRING(from, "From", 10, OMIT),
	STRING(failure, "Error", 11, OMIT),
	LIST(services, "Services", 12, INTERNAL, rollout_service));
#undef THIS

#define THIS struct upkeep_order
TYPE(upkeep_order, "UpkeepOrder",
	ENUM(kind, "Kind", 1, 0, rollout_kind),
	ENUM(verb, "Verb", 2, 0, upkeep_verb),
	STRING(id, "ID", 3, 0),
	U64(attempt, "Attempt", 4, 0),
	BOOL(goes_back, "Rollback", 5, 0),
	STRUCT(spec, "Spec", 6, 0, rollout_spec),
	BOOL(is_finished, "Finished", 7, 0),
	BOOL(awaits_turn, "AwaitsTurn", 170, OMIT));
#undef THIS

#define THIS struct upkeep_report
TYPE(upkeep_report, "UpkeepReport",
	ENUM(kind, "Kind", 1, 0, rollout_kind),
	ENUM(state, "State", 2, 0, upkeep_state),
	STRING(id, "ID", 3, 0),
	U64(attempt, "Attempt", 4, 0),
	STRING(note, "Note", 5, 0),
	BOOL(is_guarded, "Guarded", 6, 0),
	U64(inhibition, "Inhibition", 170, OMIT));
#undef THIS

#define THIS struct upkeep_orders
TYPE(upkeep_orders, "UpkeepOrders",
	LIST(all, "All", 1, 0, upkeep_order),
	ENUM(shutdown, "Shutdown", 2, OMIT, shutdown_answer));
#undef THIS

#define THIS struct upkeep_reports
TYPE(upkeep_reports, "UpkeepReports",
	LIST(all, "All", 1, 0, upkeep_report),
	BOOL(shuts_down, "ShutsDown", 2, OMIT));
#undef THIS
/* clang-format on */

const char *
rollout_digest_for(const struct rollout_spec *s, const char *machine)
{
	for (uint32_t i = 0; i < s->files.count; i++)
		if (str_eq(s->files.v[i].machine, machine))
			return s->files.v[i].digest;
	return NULL;
}

bool
rollout_host_is_busy(const struct rollout_host *h)
{
	return h->step > HOST_READY && h->step < HOST_DONE;
}

bool
rollout_closes(const struct rollout *r, const char *node_id)
{
	for (uint32_t i = 0; r->kind == ROLLOUT_REBOOT && i < r->hosts.count;
	     i++) {
		const struct rollout_host *h = &r->hosts.v[i];

		if (h->step >= HOST_CLOSING && h->step <= HOST_RESTARTING)
			return str_eq(h->node_id, node_id);
	}
	return false;
}

bool
rollout_has_work(const struct rollout *r)
{
	for (uint32_t i = 0; r != NULL && i < r->hosts.count; i++)
		if (rollout_host_is_busy(&r->hosts.v[i]) ||
		    (r->hosts.v[i].step < HOST_DONE &&
		     r->state != ROLLOUT_STOPPED))
			return true;
	return r != NULL && r->state == ROLLOUT_RUNNING;
}

bool
rollout_is_open(const struct rollout *r)
{
	return !r->is_finished || rollout_has_work(r);
}

static enum upkeep_verb
verb_of(const struct rollout *r, enum host_step step)
{
	if (step == HOST_INSTALLING)
		return UPKEEP_INSTALL;
	if (r->state == ROLLOUT_STOPPED)
		return UPKEEP_WAIT;
	if (step == HOST_RESTARTING)
		return UPKEEP_RESTART;
	return step == HOST_PREPARING ? UPKEEP_PREPARE : UPKEEP_WAIT;
}

bool
rollout_order_for(const struct rollout *r, const char *node_id,
		  struct upkeep_order *ret)
{
	if (!rollout_is_open(r))
		return false;
	for (uint32_t i = 0; i < r->hosts.count; i++) {
		if (!str_eq(r->hosts.v[i].node_id, node_id))
			continue;
		*ret = (struct upkeep_order){
			r->kind,
			verb_of(r, r->hosts.v[i].step),
			r->head.id,
			r->attempt,
			r->goes_back,
			r->spec,
			r->is_finished,
			.awaits_turn = r->kind == ROLLOUT_REBOOT &&
				       r->state == ROLLOUT_RUNNING &&
				       r->hosts.v[i].step == HOST_READY
		};
		ret->spec.nodes = (struct strings){ 0 };
		return true;
	}
	return false;
}
