/* write_tracking.c - see write_tracking.h. */
#include "core/protocol/volume/write_tracking.h"

#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/protocol/volume/protection.h"

/* With fewer bytes, a long pause has another cause. */
#define REREAD_BYTES_MIN (UINT64_C(64) << 20)
/* From the page cache, on a good day. Data that is cached now may be on the
 * disk at the next sync, so a quicker pause counts as this. */
#define REREAD_BYTES_PER_MS UINT64_C(2500000)
#define STILL_PART 10 /* of its limit, for the pause of a single copy */
#define SLICE_MS (WRITE_AUDIT_CYCLE_MS / WRITE_AUDIT_SLICES)
#define NAMES_PER_SLICE 20000 /* each audit has to look at all names */

bool
write_tracking_is_allowed(const struct cluster *cluster)
{
	return cluster != NULL && !str_eq(settings_text(&cluster->spec.labels,
							LABEL_WRITE_TRACKING),
					  "off");
}

enum write_wish
write_tracking_wish(const struct volume_order *o, const struct write_facts *f)
{
	if (!f->is_ext4 || !o->may_track || f->missed != NULL)
		return TRACKER_MUST_END;
	return f->reread_bytes > 0 ? TRACKER_MUST_RUN : TRACKER_MAY_RUN;
}

uint64_t
write_tracking_budget_ms(const struct volume_order *o,
			 const struct write_facts *f)
{
	if (write_tracking_wish(o, f) != TRACKER_MAY_RUN || f->is_running ||
	    !str_empty(f->refusal))
		return 0;
	return o->verb == VOLUME_STILL
		       ? o->pause_ms / STILL_PART
		       : min_u64(o->every_ms / IMPLIED_PAUSE_PART, o->pause_ms);
}

bool
write_tracking_is_needed(uint64_t budget_ms, uint64_t reread_bytes,
			 uint64_t pause_ms)
{
	return budget_ms > 0 && reread_bytes >= REREAD_BYTES_MIN &&
	       max_u64(pause_ms, reread_bytes / REREAD_BYTES_PER_MS) >=
		       budget_ms;
}

const char *
write_tracking_why(const struct volume_order *o, const struct write_facts *f,
		   struct arena *a)
{
	char size[TIME_TEXT_MAX];

	size_human(f->reread_bytes, size);
	if (!f->is_ext4)
		return "write tracking requires ext4";
	if (!o->may_track)
		return "write tracking is turned off";
	if (f->missed != NULL)
		return "write tracking has missed a write on this kernel";
	if (!str_empty(f->refusal))
		return arena_printf(a, "write tracking is unavailable: %s",
				    f->refusal);
	if (f->reread_bytes == 0)
		return f->is_running ? "another copy of the volume needs it"
				     : "the changed files are small enough for "
				       "the sync interval";
	if (!f->is_running)
		return "the write tracker has not started";
	return arena_printf(a,
			    "rereading %s or more of changed files would not "
			    "keep the sync interval",
			    size);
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

/* A slice is numbered by the time at which it is due. */
struct write_audit
write_tracking_audit(bool verifies, uint64_t audited_ms, uint64_t now_ms,
		     uint64_t names)
{
	const uint64_t first = audited_ms / SLICE_MS;
	const uint64_t due =
		min_u64(now_ms / SLICE_MS - first, WRITE_AUDIT_SLICES);

	if (verifies)
		return (struct write_audit){ 0, WRITE_AUDIT_SLICES,
					     .is_full = true };
	if (due <= min_u64(names / NAMES_PER_SLICE, WRITE_AUDIT_SLICES / 2))
		return (struct write_audit){ 0 };
	return (struct write_audit){ first, due, .is_throttled = true };
}

struct write_audit
write_tracking_first_audit(void)
{
	return (struct write_audit){ 0, WRITE_AUDIT_SLICES, true, true };
}

bool
write_tracking_is_proven(uint64_t relied_ms, uint64_t audited_ms)
{
	return relied_ms == 0 ||
	       relied_ms + WRITE_AUDIT_CYCLE_MS + SLICE_MS < audited_ms;
}
