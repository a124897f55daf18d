/*
 * write_tracking.h - decides when the writes to a volume are tracked
 * and when that is trusted.
 *
 * The exact method rereads each changed file while the tasks are frozen. It is
 * used unless that does not fit into the interval. A tracker depends on the
 * kernel's tracepoints, so it has to prove itself: by a self-test, by an audit
 * of all busy files before the first sync relies on it, and by an audit of
 * whatever was relied on in each cycle. A backup and a planned move begin with
 * a full audit.
 */
#ifndef CORE_PROTOCOL_VOLUME_WRITE_TRACKING_H
#define CORE_PROTOCOL_VOLUME_WRITE_TRACKING_H

#include "core/protocol/volume/volume_report.h"

#define WRITE_AUDIT_SLICES 1024
#define WRITE_AUDIT_CYCLE_MS (UINT64_C(12) * 3600 * 1000)
/* A tracker that no audit has checked for so long has to earn trust again. */
#define WRITE_TRUST_MS (2 * WRITE_AUDIT_CYCLE_MS)

/* Returns whether the cluster's setting allows it. cluster may be NULL. */
bool write_tracking_is_allowed(const struct cluster *cluster);

/* ---- whether to track ---------------------------------------------------- */

struct write_facts {
	bool is_ext4;
	const char *missed; /* by a tracker on this kernel; or NULL */
	/* That an earlier sync has found too many to reread; or 0. */
	uint64_t reread_bytes;
	/* After a look for the tracker: */
	bool is_running;
	const char *refusal; /* why it does not work; may be empty */
};
enum write_wish { TRACKER_MUST_END, TRACKER_MAY_RUN, TRACKER_MUST_RUN };

/* o is a VOLUME_OFFER or a VOLUME_STILL. */
enum write_wish write_tracking_wish(const struct volume_order *o,
				    const struct write_facts *f);
/* Returns the pause that the exact method may take, or 0 if no tracker would
 * take its place. */
uint64_t write_tracking_budget_ms(const struct volume_order *o,
				  const struct write_facts *f);
/* pause_ms was measured for rereading these bytes, or is 0. */
bool write_tracking_is_needed(uint64_t budget_ms, uint64_t reread_bytes,
			      uint64_t pause_ms);
/* Explains to a user why the volume is tracked, or why not. */
const char *write_tracking_why(const struct volume_order *o,
			       const struct write_facts *f, struct arena *a);
/* Returns the word that users know an enum sync_method by, or NULL. */
const char *sync_method_name(uint64_t method);

/* ---- whether to trust ---------------------------------------------------- */

struct write_audit {
	uint64_t first, count; /* the slices; they wrap around */
	/* Also of changed files that no sync has relied on yet. */
	bool is_full;
	bool is_throttled;
};
/* Returns the audit that has to come before a sync may use the marks. With
 * verifies, the sync is for a backup or a planned move. The last audit was at
 * audited_ms; names is the number of names in the volume. */
struct write_audit write_tracking_audit(bool verifies, uint64_t audited_ms,
					uint64_t now_ms, uint64_t names);
/* Returns the audit that makes a new tracker trusted. */
struct write_audit write_tracking_first_audit(void);
/* Returns whether audits have covered all of a file since a sync relied on its
 * marks. relied_ms is 0 if none has. */
bool write_tracking_is_proven(uint64_t relied_ms, uint64_t audited_ms);

#endif
