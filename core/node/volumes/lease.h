/*
 * lease.h - keeps a volume from having writers on two nodes.
 *
 * A live copy has a guard for each standby that may take over. Its node
 * frequently asks each of those standbys for a lease: a promise not to take
 * over. The response gives the duration, which is at most LEASE_MS. The
 * containers run until the first of these leases expires; then their
 * supervisors freeze them. A standby counts the lease from the arrival of the
 * request, and adds a margin, so the two clocks need not agree.
 *
 * While all is well, the default lease is short: LEASE_SHORT_MS, so that a dead
 * host is replaced soon. With each short lease, the supervisors get a request
 * that they send to the standby if the daemon fails to renew it. The standby
 * then extends its last promise to the full length, and returns the request's
 * receipt (core/agent/runner.h). A daemon that is stalled or restarts therefore
 * has LEASE_MS, and only a host that is dead or cut off loses the lease sooner.
 *
 * Both sides decide from their disks alone, so this works without managers. The
 * leader removes the guard of a standby that does not answer, and seals a
 * standby before it takes over: core/manager/homes/standbys.h.
 * A home that can send but not receive keeps its standby's promise alive. Its
 * requests therefore say when its tasks are frozen, and the standby reports
 * that.
 *
 * When all hosts shut down, no leader may be left to do that. So a standby's
 * host records its own clean shutdown. After the boot, its standbys report
 * missed_last_sync until their next sync, and do not take over automatically.
 */
#ifndef CORE_NODE_VOLUMES_LEASE_H
#define CORE_NODE_VOLUMES_LEASE_H

#include "core/protocol/volume/protection.h"
#include "core/protocol/volume/volume_report.h"

struct gossip_packet;
struct lease;
struct node;
struct promise;

struct node_leases {
	struct arena arena;
	LIST_OF(struct lease) leases;
	LIST_OF(struct promise) promises;
	/* distinguishes this daemon's requests from earlier ones */
	uint64_t nonce;
	/* Promises that this daemon does not know may last until then. */
	uint64_t unknown_until_ms;
	bool is_renewed; /* renewed, but the agent does not know yet */
};

struct shutdown_record {
	bool is_stored;
	uint64_t
		seq; /* of the batch that writes it; 0: an earlier daemon did */
};

/* Call it when the host begins to shut down. */
void lease_record_shutdown(struct node *n);
/* Returns whether that record has yet to reach the disk. */
bool lease_is_recording(const struct node *n);
/* Call it whenever the gate has new facts, before the agent sees them. */
void lease_take_facts(struct node *n);
void lease_step(struct node *n);
uint64_t lease_deadline(const struct node *n);
/* Returns false if the packet is not about a lease. */
bool lease_take_packet(struct node *n, const struct gossip_packet *p);
/* Records that the daemon with this nonce has asked for its last sync. With
 * is_done, the standby has everything that was written under that daemon. */
void lease_take_last_sync(struct node *n, const char *id, uint64_t nonce,
			  bool is_done);
/* Adds the state of the guards to the facts, and a status for each standby. */
void lease_report(struct node *n, struct volume_report *to);

#endif
