/*
 * write_hints.h - the primary node tells a standby that a volume was written,
 * so that the standby does not wait for its regular sync
 * (core/protocol/volume/sync_pace.h). Idle volumes therefore need no polling.
 *
 * One JOB_WATCH covers all volumes whose standbys follow the writes. A hint is
 * a single packet without an answer. If it is lost, or the job misses a write,
 * the regular sync finds the change.
 */
#ifndef CORE_NODE_VOLUMES_WRITE_HINTS_H
#define CORE_NODE_VOLUMES_WRITE_HINTS_H

#include "core/protocol/volume/volume_job.h"

struct gossip_packet;
struct node;

struct write_hints {
	uint64_t job;	   /* 0: none runs */
	uint64_t hash;	   /* of the copies that it watches; 0: none */
	uint64_t retry_ms; /* after the job has failed; or 0 */
};

void write_hints_step(struct node *n);
uint64_t write_hints_deadline(const struct node *n);
/* Sends a hint to each standby of this volume that follows the writes. */
void write_hints_send(struct node *n, const char *id);
/* These return false if the result or the packet is meant for another part. */
bool write_hints_take_result(struct node *n, const struct volume_result *r);
bool write_hints_take_packet(struct node *n, const struct gossip_packet *p);

#endif
