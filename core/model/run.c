/* run.c - see run.h. */
#include "core/model/run.h"

#include "core/codec/fields.h"
#include "core/model/objects.h"

NAMES(run_result, "running", "succeeded", "failed", "timed-out", "replaced",
      "skipped", "missed", "stopped");

/* clang-format off */
#define THIS struct run
LOCAL_TYPE(run, "Run",
	U64(number, "Number", 1, 0),
	ENUM(result, "Result", 2, 0, run_result),
	I64(due_s, "Due", 3, 0),
	U64(times, "Times", 4, 0),
	TIME(started_at, "StartedAt", 5, 0),
	TIME(ended_at, "EndedAt", 6, 0),
	I64(exit_code, "ExitCode", 7, 0),
	STRING(why, "Why", 8, 0));
#undef THIS

#define THIS struct due_span
LOCAL_TYPE(due_span, "DueSpan",
	I64(from_s, "From", 1, 0),
	I64(to_s, "To", 2, 0));
#undef THIS

#define THIS struct runs
LOCAL_TYPE(runs, "Runs",
	LIST(all, "All", 1, 0, run),
	STRING(plan, "Plan", 2, 0),
	LIST(taken, "Taken", 3, 0, due_span),
	I64(queued_s, "Queued", 4, 0),
	PTR(zone, "Zone", 5, 0, zone));
#undef THIS

#define THIS struct job_status
TYPE(job_status, "JobStatus",
	STRUCT(iteration, "JobIteration", 1, 0, version),
	TIME(last_execution, "LastExecution", 2, OMIT),
	PTR(runs, "Runs", 3, INTERNAL, runs));
#undef THIS
/* clang-format on */

struct run *
runs_current(const struct runs *r)
{
	for (uint32_t i = 0; r != NULL && i < r->all.count; i++)
		if (r->all.v[i].result == RUN_RUNNING)
			return &r->all.v[i];
	return NULL;
}
