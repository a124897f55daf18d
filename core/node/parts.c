/*
 * parts.c - the table of the node's parts, in the order in which their steps
 * run. A new part needs one row here and its struct in parts.h.
 *
 * A step does what has become possible. That may enable a later step. An
 * earlier one can only be enabled through the disk or the runner, which answer
 * with an event. If a step must run again in between, it has a second row.
 */
#include "core/node/encryption.h"
#include "core/node/host_down.h"
#include "core/node/member/member.h"
#include "core/node/member/restore.h"
#include "core/node/request/logs_resume.h"
#include "core/node/request/request.h"

static const struct part {
	const char *name; /* for parts_soonest() */
	void (*init)(struct node *n);
	void (*step)(struct node *n);
	uint64_t (*deadline)(const struct node *n); /* UINT64_MAX: none */
	void (*fini)(struct node *n);
} parts[] = {
	{ "change", change_init, NULL, change_deadline, change_lost },
	{ "consensus", consensus_init, consensus_tick, consensus_deadline,
	  consensus_fini },
	{ "work", work_init, work_tick, work_deadline, NULL },
	{ NULL, supply_init, NULL, NULL, supply_fini },
	{ "rpc", rpc_init, rpc_tick, rpc_deadline, rpc_fini },
	{ "first", NULL, first_tick, first_deadline, first_fini },
	{ NULL, NULL, NULL, NULL, init_fini },
	{ "restore", NULL, restore_step, restore_deadline, restore_fini },
	{ "join", NULL, join_tick, join_deadline, join_fini },
	{ "rejoin", NULL, rejoin_tick, rejoin_deadline, rejoin_fini },
	{ "identity", NULL, identity_tick, identity_deadline, NULL },
	{ "rivals", rivals_init, rivals_step, rivals_deadline, rivals_fini },
	{ "claim", NULL, claim_step, claim_deadline, NULL },
	{ "dial", dial_init, dial_tick, dial_deadline, dial_fini },
	{ NULL, NULL, work_drain, NULL, NULL },
	{ "watch", watch_init, watch_tick, watch_deadline, watch_fini },
	{ NULL, NULL, change_apply_committed, NULL, NULL },
	{ NULL, NULL, member_update_leadership, NULL, NULL },
	{ NULL, NULL, consensus_reads, NULL, NULL },
	{ NULL, NULL, consensus_join_step, NULL, NULL },
	{ NULL, NULL, consensus_gone_step, NULL, NULL },
	{ "roles", roles_init, roles_step, roles_deadline, NULL },
	{ NULL, NULL, dispatch_update_leadership, NULL, NULL },
	{ "session", NULL, session_step, session_deadline, session_fini },
	{ NULL, NULL, features_leave_step, NULL, NULL },
	{ "alive", NULL, alive_step, alive_deadline, alive_fini },
	{ "clocks", NULL, clocks_step, clocks_deadline, NULL },
	{ "esp", NULL, esp_step, esp_deadline, esp_fini },
	{ NULL, NULL, encryption_step, NULL, NULL },
	{ "dispatch", NULL, dispatch_step, dispatch_deadline, dispatch_fini },
	{ NULL, NULL, session_report, NULL, NULL },
	{ NULL, NULL, feed_step, NULL, NULL },
	{ "logs", logs_init, logs_tick, logs_deadline, logs_fini },
	{ NULL, resume_init, resume_step, NULL, resume_fini },
	{ "doctor", doctor_init, doctor_tick, doctor_deadline, doctor_fini },
	{ "forward", forward_init, forward_step, forward_deadline,
	  forward_fini },
	{ "attach", attach_init, attach_step, attach_deadline, attach_fini },
	{ NULL, container_init, container_step, NULL, container_fini },
	{ "lists", lists_init, lists_step, lists_deadline, lists_fini },
	{ "overview", overview_init, overview_step, overview_deadline,
	  overview_fini },
	{ NULL, NULL, change_internal, NULL, NULL },
	{ NULL, NULL, change_send_calls, NULL, NULL },
	{ NULL, NULL, dispatch_step, NULL, NULL },
	{ NULL, NULL, member_force_step, NULL, NULL },
	{ "leave", NULL, member_leave_step, leave_deadline, NULL },
	{ NULL, NULL, work_drain, NULL, NULL },
	{ "host down", NULL, host_down_step, host_down_deadline, NULL },
	{ "last sync", NULL, last_sync_step, last_sync_deadline,
	  last_sync_fini },
	{ "volumes", volumes_init, volumes_step, volumes_deadline,
	  volumes_fini },
	{ "supply", NULL, supply_step, supply_deadline, NULL },
	{ "network cache", network_cache_init, network_cache_step,
	  network_cache_deadline, NULL },
	{ "network", NULL, network_step, network_deadline, NULL },
	{ NULL, NULL, work_send_ports, NULL, work_fini },
	{ NULL, NULL, effect_release_orders, NULL, NULL },
	{ NULL, NULL, snapshot_tick, NULL, NULL },
	{ "journal", NULL, journal_step, journal_deadline, NULL },
	{ "features", features_init, features_step, features_deadline,
	  features_fini },
	{ NULL, NULL, consensus_full_step, NULL, NULL },
	{ NULL, NULL, space_step, NULL, NULL },
	{ NULL, NULL, consensus_stop_step, NULL, NULL },
	{ NULL, NULL, consensus_send, NULL, NULL },
	{ "disk", disk_init, disk_flush, disk_deadline, disk_fini },
	/* used by the parts above until they are finished */
	{ NULL, swarm_update_init, NULL, NULL, swarm_update_fini },
	{ NULL, enrol_init, NULL, NULL, enrol_fini },
	{ NULL, NULL, NULL, NULL, member_fini },
	{ NULL, NULL, NULL, NULL, identity_free },
	{ NULL, peers_init, NULL, NULL, peers_fini },
	{ NULL, trust_init, NULL, NULL, trust_fini },
	{ NULL, effect_init, NULL, NULL, effect_fini },
};

void
parts_init(struct node *n)
{
	for (size_t i = 0; i < ARRAY_LEN(parts); i++)
		if (parts[i].init != NULL)
			parts[i].init(n);
}

void
parts_step(struct node *n)
{
	for (size_t i = 0; i < ARRAY_LEN(parts); i++)
		if (parts[i].step != NULL)
			parts[i].step(n);
}

uint64_t
parts_deadline(const struct node *n)
{
	uint64_t at = UINT64_MAX;

	for (size_t i = 0; i < ARRAY_LEN(parts); i++)
		if (parts[i].deadline != NULL)
			at = min_u64(at, parts[i].deadline(n));
	return at;
}

const char *
parts_soonest(const struct node *n)
{
	const struct part *soonest = &parts[0];

	for (size_t i = 1; i < ARRAY_LEN(parts); i++)
		if (parts[i].deadline != NULL &&
		    parts[i].deadline(n) < soonest->deadline(n))
			soonest = &parts[i];
	return soonest->name;
}

void
parts_fini(struct node *n)
{
	for (size_t i = 0; i < ARRAY_LEN(parts); i++)
		if (parts[i].fini != NULL)
			parts[i].fini(n);
}
