/* write_tracking.c - see write_tracking.h. */
#include "core/protocol/volume/write_tracking.h"

#include "core/base/str.h"
#include "core/protocol/volume/protection.h"

/* The best case, from the page cache. Data that is cached now may be on the
 * disk at the next sync, so a faster measurement is not believed. */
#define REREAD_BYTES_PER_MS UINT64_C(2500000)
/* A database that is quiet at night stays tracked. */
#define KEPT_MS (UINT64_C(24) * 3600 * 1000)
#define SLICE_MS (WRITE_AUDIT_CYCLE_MS / WRITE_AUDIT_SLICES)
#define NAMES_PER_SLICE 20000 /* each audit has to look at all names */

bool
write_tracking_is_allowed(const struct cluster *cluster)
{
	return cluster != NULL && !str_eq(settings_text(&cluster->spec.labels,
							LABEL_WRITE_TRACKING),
					  "off");
}

const char *
write_tracking_obstacle(const struct volume_order *o, bool is_ext4,
			bool has_missed)
{
	if (!is_ext4)
		return "write tracking requires ext4";
	if (!o->may_track)
		return "write tracking is turned off";
	return has_missed ? "write tracking has missed a write on this kernel"
			  : NULL;
}

uint64_t
write_tracking_budget_ms(const struct volume_order *o)
{
	return o->verb == VOLUME_OFFER
		       ? min_u64(o->every_ms / IMPLIED_PAUSE_PART, o->pause_ms)
		       : 0;
}

bool
write_tracking_is_needed(uint64_t needed_ms, uint64_t now_ms)
{
	return needed_ms != 0 && now_ms - needed_ms < KEPT_MS;
}

uint64_t
write_tracking_needed_ms(uint64_t needed_ms, uint64_t budget_ms,
			 struct write_load load, uint64_t now_ms)
{
	const uint64_t pause_ms =
		max_u64(load.read_ms, load.bytes / REREAD_BYTES_PER_MS);

	if (budget_ms == 0 || load.bytes < WRITE_TRACKING_BYTES_MIN)
		return needed_ms;
	return pause_ms >= budget_ms ||
			       write_tracking_is_needed(needed_ms, now_ms)
		       ? now_ms
		       : needed_ms;
}

const char *
sync_method_name(uint64_t method)
{
	static const char *const names[] = { [SYNC_REREAD] = "reread",
					     [SYNC_CLONES] = "clones",
					     [SYNC_SNAPSHOTS] = "snapshots",
					     [SYNC_TRACKED] = "tracked" };

	return method < ARRAY_LEN(names) ? names[method] : NULL;
}

/* A slice is numbered by the time at which it is due. An audit that is behind
 * runs at twice its usual speed. */
struct write_audit
write_audit_due(uint64_t audited_ms, uint64_t now_ms, uint64_t every_ms,
		uint64_t names)
{
	const uint64_t due = min_u64(now_ms / SLICE_MS - audited_ms / SLICE_MS,
				     WRITE_AUDIT_SLICES);
	const uint64_t least =
		1 + min_u64(names / NAMES_PER_SLICE, WRITE_AUDIT_SLICES / 4);
	const uint64_t first = audited_ms / SLICE_MS;
	const uint64_t count = min_u64(due, 2 * (least + every_ms / SLICE_MS));

	if (due < least)
		return (struct write_audit){ .until_ms = audited_ms };
	return (struct write_audit){ first, count,
				     .until_ms = (first + count) * SLICE_MS };
}

struct write_audit
write_audit_full(uint64_t now_ms)
{
	return (struct write_audit){ 0, WRITE_AUDIT_SLICES, now_ms, true };
}

bool
write_audit_has_covered(uint64_t relied_ms, uint64_t audited_ms)
{
	return relied_ms == 0 ||
	       relied_ms + WRITE_AUDIT_CYCLE_MS + SLICE_MS < audited_ms;
}
