/*
 * write_tracking.h - decides when the writes to a volume are tracked, and when
 * the result is audited.
 *
 * The exact method rereads each changed file while the tasks are frozen. It is
 * used unless that does not fit into the sync interval. A tracker depends on
 * the kernel's tracepoints, so it has to prove itself: by a self-test, by a
 * full audit before the first sync relies on it, and by a rolling audit of each
 * file that a sync has relied on it for. A backup, a restore point and a
 * planned move begin with a full audit.
 */
#ifndef CORE_PROTOCOL_VOLUME_WRITE_TRACKING_H
#define CORE_PROTOCOL_VOLUME_WRITE_TRACKING_H

#include "core/protocol/volume/volume_report.h"

/* With less changed data than this, a long pause has another cause. */
#define WRITE_TRACKING_BYTES_MIN (UINT64_C(64) << 20)
#define WRITE_AUDIT_SLICES 1024
#define WRITE_AUDIT_CYCLE_MS (UINT64_C(12) * 3600 * 1000)

/* ---- whether to track ---------------------------------------------------- */

/* Returns whether the cluster's setting allows it. cluster may be NULL. */
bool write_tracking_is_allowed(const struct cluster *cluster);
/* Returns why the volume of a VOLUME_OFFER or VOLUME_STILL cannot be tracked,
 * or NULL. has_missed is set if a tracker has missed a write on this kernel. */
const char *write_tracking_obstacle(const struct volume_order *o, bool is_ext4,
				    bool has_missed);
/* Returns the pause that the exact method may take, or 0 if this order never
 * starts to track a volume. */
uint64_t write_tracking_budget_ms(const struct volume_order *o);

/* The files that were being written during one pass. */
struct write_load {
	uint64_t bytes;	  /* their total size */
	uint64_t read_ms; /* the time that reading them has taken */
};
/* needed_ms is the last time at which the volume needed a tracker, or 0. The
 * first function returns its new value. */
uint64_t write_tracking_needed_ms(uint64_t needed_ms, uint64_t budget_ms,
				  struct write_load load, uint64_t now_ms);
bool write_tracking_is_needed(uint64_t needed_ms, uint64_t now_ms);

/* Returns the name of an enum sync_method for users, or NULL. */
const char *sync_method_name(uint64_t method);

/* ---- audits -------------------------------------------------------------- */

struct write_audit {
	uint64_t first, count; /* the slices; they wrap around */
	uint64_t until_ms;     /* the next value of audited_ms */
	/* Also covers changed files for which no sync has used marks yet. */
	bool is_full;
};
/* Returns the slices that are due. The rolling audit has reached audited_ms,
 * syncs are every_ms apart, and names is the number of names in the volume. */
struct write_audit write_audit_due(uint64_t audited_ms, uint64_t now_ms,
				   uint64_t every_ms, uint64_t names);
struct write_audit write_audit_full(uint64_t now_ms);
/* Returns whether audits have covered all of a file since a sync last relied on
 * its marks. relied_ms is 0 if none has. */
bool write_audit_has_covered(uint64_t relied_ms, uint64_t audited_ms);

#endif
