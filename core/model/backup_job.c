/* backup_job.c - see backup_job.h. */
#include "core/model/backup_job.h"

#include "core/base/str.h"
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


#define THIS struct backup_evidence
LOCAL_TYPE(backup_evidence, "BackupEvidence",
	U64(number, "Number", 1, OMIT),
	U64(size_bytes, "Size", 2, OMIT),
	TIME(set_at, "SetAt", 3, OMIT | INTERNAL),
	U64(usual_bytes, "UsualSize", 4, OMIT),
	BOOL(has_shrunk, "Shrunk", 5, OMIT),
	BOOL(may_be_empty, "MayBeEmpty", 6, OMIT | INTERNAL),
	U64(part, "Part", 7, OMIT),
	U64(parts, "Parts", 8, OMIT),
	TIME(read_at, "ReadAt", 9, OMIT),
	BOOL(is_damaged, "Damaged", 10, OMIT),
	U64(claim, "Claim", 11, OMIT | INTERNAL),
	BOOL(is_taken, "Taken", 12, OMIT));
#undef THIS

#define THIS struct backup_options
TYPE(backup_options, "BackupOptions",
	BOOL(takes_over, "TakeOver", 1, OMIT),
	BOOL(accepts, "Accept", 2, OMIT),
	BOOL(repairs, "Repair", 3, OMIT),
	BOOL(salvages, "Salvage", 4, OMIT),
	STRING(path, "Path", 5, OMIT),
	BOOL(browses, "Browse", 6, OMIT | SINCE(RELEASE_0_8)),
	BOOL(fetches, "Fetch", 7, OMIT | SINCE(RELEASE_0_8)));
#undef THIS

#define THIS struct backup_usage
TYPE(backup_usage, "BackupUsage",
	STRING(stack, "Stack", 1, OMIT),
	LIST(mounts, "Mounts", 2, OMIT, snapshot_use),
	BOOL(is_data, "IsData", 3, OMIT));
#undef THIS

#define THIS struct backup_delivery
LOCAL_TYPE(backup_delivery, "BackupDelivery",
	STRING(volume_id, "VolumeID", 1, 0),
	U64(epoch, "Epoch", 2, 0),
	BOOL(is_optional, "Optional", 3, 0));
#undef THIS

#define THIS struct backup_series
TYPE(backup_series, "BackupSeries",
	EMBED(head, "head", 1, object, object_head_type),
	STRUCT(of, "Of", 2, 0, backup_subject),
	KVS(labels, "Labels", 85, INTERNAL),
	STRING(unnamed_of, "UnnamedOf", 95, INTERNAL),
	STRING(unnamed_at, "UnnamedAt", 96, INTERNAL),
	BOOL(unnamed_by_mount, "UnnamedByMount", 97, INTERNAL),
	STRUCT(usage, "Usage", 23, OMIT | SINCE(RELEASE_0_8), backup_usage),
	STRING(node_id, "NodeID", 3, 0),
	STRING(hostname, "Node", 4, 0),
	TIME(began_at, "BeganAt", 5, INTERNAL),
	TIME(scheduled_at, "ScheduledAt", 6, OMIT),
	TIME(good_at, "GoodAt", 7, OMIT),
	TIME(tried_at, "TriedAt", 8, OMIT),
	U64(failures, "Failures", 9, 0),
	STRING(err, "Err", 10, OMIT),
	STRING(reason, "Reason", 120, INTERNAL),
	BOOL(is_unseen, "Unseen", 121, OMIT | INTERNAL),
	BOOL(is_lost, "Lost", 11, OMIT),
	STRING(new_home, "NewHome", 12, INTERNAL),
	U64(good_epoch, "GoodEpoch", 13, OMIT | INTERNAL),
	U64(good_index, "GoodIndex", 14, OMIT | INTERNAL),
	STRING(good_run, "GoodRun", 15, OMIT | INTERNAL),
	STRING(good_lineage, "GoodLineage", 20, OMIT | INTERNAL),
	BOOL(is_passed_over, "PassedOver", 16, OMIT | INTERNAL),
	BOOL(was_unwanted, "Unwanted", 17, OMIT | INTERNAL),
	BOOL(is_missing, "Missing", 19, OMIT),
	I64(seen_news_at, "SeenNewsAt", 21, OMIT | INTERNAL),
	U64(doubted_epoch, "DoubtedEpoch", 18, OMIT | INTERNAL),
	STRING(restored_run, "RestoredRun", 150, OMIT | INTERNAL),
	BOOL(tries_registry, "TriesRegistry", 22, OMIT | INTERNAL),
	TIME(outdated_at, "OutdatedAt", 187, OMIT | INTERNAL),
	STRUCT(known, "Known", 75, 0, backup_evidence));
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
	STRING(err, "Err", 21, OMIT),
	STRING(reason, "Reason", 120, INTERNAL),
	BOOL(inquires, "Inquires", 22, OMIT | INTERNAL),
	BOOL(verifies, "Verifies", 23, OMIT),
	STRUCT(options, "Options", 75, INTERNAL, backup_options),
	STRING(lineage, "Lineage", 76, OMIT | INTERNAL),
	U64(repeats, "Repeats", 170, OMIT | INTERNAL),
	STRING(group, "Group", 172, OMIT | INTERNAL),
	STRING(attempt_id, "AttemptID", 171, OMIT | INTERNAL),
	BOOL(probes, "Probes", 77, OMIT | INTERNAL),
	BOOL(marks_copy, "MarksCopy", 79, OMIT | INTERNAL),
	BOOL(is_detached, "Detached", 121, OMIT | INTERNAL),
	BOOL(is_by_hand, "ByHand", 150, OMIT | INTERNAL),
	BOOL(is_joint, "Joint", 151, OMIT | INTERNAL),
	BOOL(follows, "Follows", 152, OMIT | INTERNAL),
	STRING(made_by, "MadeBy", 153, OMIT | INTERNAL),
	PTR(delivery, "Delivery", 24, INTERNAL | SINCE(RELEASE_0_8),
	    backup_delivery),
	PTR(source, "Source", 25, INTERNAL | SINCE(RELEASE_0_8), backup_target),
	U64(room_bytes, "Room", 26, OMIT | INTERNAL | SINCE(RELEASE_0_8)),
	STRING(room_node_id, "RoomNodeID", 27,
	       OMIT | INTERNAL | SINCE(RELEASE_0_8)),
	BOOL(awaits_room, "AwaitsRoom", 28,
	     OMIT | INTERNAL | SINCE(RELEASE_0_8)),
	BOOL(is_partial, "Partial", 78, OMIT));
#undef THIS
/* clang-format on */

bool
backup_job_commits(const struct backup_job *j)
{
	return j->verb == BACKUP_RESTORE && j->of.kind == BACKUP_OF_VOLUME &&
	       (j->delivery == NULL || str_empty(j->delivery->volume_id));
}

bool
backup_jobs_share_group(const struct backup_job *x, const struct backup_job *y)
{
	return str_eq(x->run, y->run) &&
	       str_eq(str_or(x->group, ""), str_or(y->group, ""));
}
