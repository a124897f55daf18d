/* job.c - see job.h. */
#include "core/model/backup/job.h"

#include "core/codec/fields.h"

NAMES(backup_kind, "state", "image", "volume");
NAMES(backup_verb, "backup", "restore", "list");
NAMES(backup_phase, "queued", "before", "capture", "restic", "after", "commit",
      "arrive", "ended");

/* clang-format off */
#define THIS struct backup_target
TYPE(backup_target, "BackupTarget",
	STRING(repository, "Repository", 1, 0),
	STRING(secret, "Secret", 2, 0),
	STRING(credentials, "Credentials", 3, OMIT),
	BOOL(no_prune, "NoPrune", 4, 0),
	BOOL(read_only, "ReadOnly", 5, 0),
	STRING(key, "Key", 6, INTERNAL),
	TIME(set_at, "SetAt", 7, OMIT));
#undef THIS

#define THIS struct backup_subject
LOCAL_TYPE(backup_subject, "BackupSubject",
	ENUM(kind, "Kind", 1, 0, backup_kind),
	STRING(name, "Name", 2, 0),
	STRING(repository, "Repository", 3, 0),
	STRING(volume_id, "VolumeID", 4, OMIT));
#undef THIS

#define THIS struct backup_series
TYPE(backup_series, "BackupSeries",
	EMBED(head, "head", 1, object, object_head_type),
	STRUCT(of, "Of", 2, 0, backup_subject),
	KVS(labels, "Labels", 85, INTERNAL),
	STRING(node_id, "NodeID", 3, 0),
	STRING(hostname, "Node", 4, 0),
	TIME(began_at, "BeganAt", 5, INTERNAL),
	TIME(scheduled_at, "ScheduledAt", 6, OMIT),
	TIME(good_at, "GoodAt", 7, OMIT),
	TIME(tried_at, "TriedAt", 8, OMIT),
	U64(failures, "Failures", 9, 0),
	STRING(err, "Err", 10, OMIT),
	BOOL(is_lost, "Lost", 11, OMIT),
	STRING(new_home, "NewHome", 12, INTERNAL));
#undef THIS

#define THIS struct backup_policy
LOCAL_TYPE(backup_policy, "BackupPolicy",
	STRING(schedule, "Schedule", 1, 0),
	STRING(keep, "Keep", 2, 0),
	ENUM(mode, "Mode", 3, 0, backup_mode),
	STRING(before, "Before", 4, 0),
	STRING(after, "After", 5, 0),
	STRING(service, "Service", 6, 0));
#undef THIS

#define THIS struct backup_job
TYPE(backup_job, "BackupJob",
	EMBED(head, "head", 1, object, object_head_type),
	ENUM(verb, "Verb", 2, 0, backup_verb),
	STRUCT(of, "Of", 3, 0, backup_subject),
	STRING(run, "Run", 4, 0),
	STRUCT(policy, "Policy", 5, INTERNAL, backup_policy),
	STRING(node_id, "NodeID", 6, 0),
	U64(epoch, "Epoch", 7, INTERNAL),
	STRING(as, "As", 8, OMIT),
	STRING(snapshot, "Snapshot", 9, OMIT),
	TIME(at, "At", 10, OMIT),
	U64(next_epoch, "NextEpoch", 11, INTERNAL),
	BOOL(recovers, "Recovers", 12, OMIT),
	ENUM(phase, "Phase", 13, 0, backup_phase),
	TIME(started_at, "StartedAt", 14, OMIT),
	TIME(phase_at, "PhaseAt", 15, OMIT),
	STRING(task_id, "PhaseTaskID", 16, INTERNAL),
	STRING(restic_id, "TaskID", 17, OMIT),
	STRING(waits, "Waits", 18, OMIT),
	TIME(data_at, "DataAt", 19, OMIT),
	STRING(result, "Result", 20, OMIT),
	STRING(err, "Err", 21, OMIT));
#undef THIS
/* clang-format on */
