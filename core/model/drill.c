/* drill.c - see drill.h. */
#include "core/model/drill.h"

#include "core/codec/fields.h"
#include "core/model/objects.h"

NAMES(drill_phase, "restoring", "deploying", "starting", "checking", "removing",
      "ended");

/* clang-format off */
#define THIS struct drill_volume
LOCAL_TYPE(drill_volume, "DrillVolume",
	STRUCT(of, "Of", 1, 0, snapshot),
	STRING(name, "Name", 2, 0),
	STRING(volume_id, "VolumeID", 3, 0),
	STRING(job_id, "JobID", 4, 0));
#undef THIS

#define THIS struct drill
TYPE(drill, "Drill",
	EMBED(head, "head", 1, object, object_head_type),
	STRING(stack, "Stack", 2, 0),
	ENUM(phase, "Phase", 3, 0, drill_phase),
	STRING(last_err, "LastErr", 4, INTERNAL),
	TIME(failing_since, "FailingSince", 18, INTERNAL),
	STRING(err, "Err", 5, OMIT),
	STRING(reason, "Reason", 120, INTERNAL),
	STRINGS(notes, "Notes", 6, OMIT),
	TIME(started_at, "StartedAt", 7, OMIT),
	TIME(restored_at, "RestoredAt", 8, OMIT),
	TIME(healthy_at, "HealthyAt", 9, OMIT),
	TIME(checked_at, "CheckedAt", 10, OMIT),
	TIME(ended_at, "EndedAt", 11, OMIT),
	TIME(data_at, "DataAt", 12, OMIT),
	TIME(good_at, "GoodAt", 13, OMIT),
	TIME(scheduled_at, "ScheduledAt", 14, OMIT),
	LIST(volumes, "Volumes", 15, INTERNAL, drill_volume),
	STRINGS(checked, "Checked", 16, INTERNAL),
	STRING(task_id, "TaskID", 17, INTERNAL));
#undef THIS
/* clang-format on */

bool
service_is_of_drill(const struct service *s)
{
	return kvs_get(&s->spec.labels, LABEL_DRILL_OF) != NULL;
}
