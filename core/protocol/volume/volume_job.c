/* volume_job.c - the field tables of volume_job.h. */
#include "core/protocol/volume/volume_job.h"

#include "core/codec/fields.h"

/* clang-format off */
#define THIS struct volume_job
TYPE(volume_job, "VolumeJob",
	U64(kind, "Kind", 1, 0),
	U64(id, "ID", 2, 0),
	STRUCT(orders, "Orders", 3, 0, volume_orders),
	STRUCT(identity, "Identity", 4, 0, share_identity),
	U64(check, "Check", 100, 0),
	BOOL(only_looks, "OnlyLooks", 101, 0),
	BOOL(has_tunnel, "HasTunnel", 102, 0),
	BOOL(is_behind, "IsBehind", 5, 0));
#undef THIS

#define THIS struct volume_result
TYPE(volume_result, "VolumeResult",
	U64(kind, "Kind", 1, 0),
	U64(job, "Job", 2, 0),
	STRUCT(report, "Report", 3, 0, volume_report),
	U64(done_bytes, "Done", 4, 0),
	U64(total_bytes, "Total", 5, 0),
	U64(differed_bytes, "Differed", 6, 0),
	U64(pause_ms, "PauseMs", 9, 0),
	STRING(err, "Err", 7, 0),
	BOOL(disk_failed, "DiskFailed", 100, 0),
	BOOL(is_checked, "IsChecked", 101, 0),
	BOOL(was_repaired, "WasRepaired", 102, 0),
	BOOL(is_at_rest, "IsAtRest", 103, 0),
	BOOL(has_changed, "HasChanged", 104, 0),
	U64(reason, "Reason", 120, 0),
	BOOL(again, "Again", 8, 0));
#undef THIS

#define THIS struct volume_pause
TYPE(volume_pause, "VolumePause",
	STRINGS(tasks, "Tasks", 1, 0),
	U64(hash, "Hash", 2, 0),
	U64(limit_ms, "LimitMs", 3, 0),
	U64(reason, "Reason", 120, 0),
	STRING(err, "Err", 4, 0));
#undef THIS
/* clang-format on */
