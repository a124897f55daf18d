/* deployment.c - see deployment.h. */
#include "core/protocol/deployment.h"

#include "core/codec/fields.h"

NAMES(condition, "starting", "verifying", "ready", "completed", "scheduled",
      "stopped", "failed");

/* clang-format off */
#define THIS struct service_progress
LOCAL_TYPE(service_progress, "ServiceProgress",
	STRING(id, "ID", 1, 0),
	STRING(name, "Name", 2, 0),
	ENUM(condition, "Condition", 3, 0, condition),
	U64(running, "Running", 4, 0),
	U64(wanted, "Wanted", 5, 0),
	STRING(detail, "Detail", 6, OMIT),
	BOOL(has_warnings, "HasWarnings", 7, OMIT),
	STRING(task_id, "TaskID", 8, OMIT));
#undef THIS

#define THIS struct deployment
TYPE(deployment, "Deployment",
	U64(newest, "Newest", 1, 0),
	STRING(digest, "Digest", 2, OMIT),
	ENUM(phase, "Phase", 3, OMIT, entry_phase),
	ENUM(result, "Result", 4, OMIT, entry_result),
	STRING(why, "Reason", 5, OMIT),
	LIST(services, "Services", 6, OMIT, service_progress),
	STRING(blocker, "Blocker", 7, OMIT),
	STRING(waits, "Waits", 8, OMIT),
	STRING(warning, "Warning", 9, OMIT),
	STRING(answer, "Answer", 10, OMIT),
	PTR(failure, "Failure", 11, OMIT, entry_failure),
	STRING(availability, "Availability", 12, OMIT),
	STRING(way_back, "WayBack", 13, OMIT),
	LIST(faults, "Faults", 14, OMIT, service_progress));
#undef THIS
/* clang-format on */
