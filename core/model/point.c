/* point.c - see point.h. */
#include "core/model/point.h"

#include "core/base/str.h"
#include "core/codec/fields.h"

NAMES(point_origin, "hand", "schedule", "deploy", "rollback", "copy", "found");
NAMES(point_phase, "taking", "ready", "failed", "deleting");
NAMES(fill_phase, "waiting", "copying", "stopping", "committing", "arriving",
      "cleaning", "ended");

static const char *const purpose_words[] = { NULL, "rollback", "clone",
					     "preview", "carry" };
static const struct enum_names fill_purpose_names = { purpose_words,
						      ARRAY_LEN(purpose_words),
						      0 };

/* clang-format off */
#define THIS struct snapshot_use
TYPE(snapshot_use, "SnapshotUse",
	STRING(service, "Service", 1, 0),
	U64(slot, "Slot", 2, 0),
	STRING(target, "Target", 3, 0),
	BOOL(is_global, "Global", 4, OMIT),
	STRING(unnamed_of, "UnnamedOf", 5, INTERNAL),
	STRING(subpath, "Subpath", 6, OMIT | SINCE(RELEASE_0_8)));
#undef THIS

#define THIS struct snapshot
TYPE(snapshot, "Snapshot",
	STRING(name, "Name", 1, 0),
	STRING(volume_id, "VolumeID", 2, INTERNAL),
	U64(epoch, "Epoch", 3, INTERNAL),
	STRING(node_id, "NodeID", 4, 0),
	STRING(hostname, "Node", 5, 0),
	STRING(id, "ID", 6, INTERNAL),
	STRING(path, "Path", 7, OMIT),
	LIST(uses, "Uses", 8, 0, snapshot_use),
	TIME(as_of, "AsOf", 9, OMIT),
	BOOL(is_damaged, "Damaged", 13, OMIT | INTERNAL),
	STRING(base_id, "BaseID", 20, OMIT | INTERNAL),
	STRING(backup_id, "Backup", 21, OMIT | SINCE(RELEASE_0_8)),
	STRING(backup_run, "BackupRun", 22, OMIT | SINCE(RELEASE_0_8)),
	STRING(deleted_for, "DeletedFor", 23,
	       OMIT | INTERNAL | SINCE(RELEASE_0_8)),
	U64(size_bytes, "Size", 10, 0),
	U64(done_bytes, "Done", 11, OMIT),
	STRING(trouble, "Trouble", 12, OMIT));
#undef THIS

#define THIS struct point
TYPE(point, "Point",
	EMBED(head, "head", 1, object, object_head_type),
	STRING(stack, "Stack", 2, 0),
	U64(entry, "Entry", 3, 0),
	U64(number, "Number", 4, 0),
	ENUM(origin, "Origin", 5, 0, point_origin),
	STRING(author, "Author", 6, 0),
	STRING(message, "Message", 7, 0),
	ENUM(phase, "Phase", 8, 0, point_phase),
	STRING(err, "Err", 9, OMIT),
	LIST(snapshots, "Snapshots", 10, 0, snapshot),
	STRINGS(uncovered, "Uncovered", 11, OMIT),
	BOOL(is_optional, "Optional", 15, OMIT),
	STRUCT(state, "State", 12, INTERNAL, stack_state),
	BOOL(has_worked, "HasWorked", 13, INTERNAL),
	BOOL(awaits_room, "AwaitsRoom", 16,
	     OMIT | INTERNAL | SINCE(RELEASE_0_8)),
	BOOL(gives_way, "GivesWay", 17, OMIT | INTERNAL | SINCE(RELEASE_0_8)),
	BOOL(is_loss, "Loss", 18, OMIT | INTERNAL | SINCE(RELEASE_0_8)),
	BOOL(stops_deploy, "StopsDeploy", 14, INTERNAL));
#undef THIS

#define THIS struct fill_item
TYPE(fill_item, "FillItem",
	STRUCT(from, "From", 1, 0, snapshot),
	STRING(name, "Name", 2, 0),
	STRING(volume_id, "VolumeID", 3, INTERNAL),
	U64(epoch, "Epoch", 4, INTERNAL),
	U64(next_epoch, "NextEpoch", 5, INTERNAL),
	STRING(aside, "Aside", 7, OMIT),
	BOOL(moves, "Moves", 8, OMIT | INTERNAL | SINCE(RELEASE_0_8)),
	BOOL(is_swapped, "Swapped", 6, INTERNAL));
#undef THIS

#define THIS struct fill
TYPE(fill, "Fill",
	EMBED(head, "head", 1, object, object_head_type),
	ENUM(purpose, "Purpose", 2, 0, fill_purpose),
	STRING(stack, "Stack", 3, 0),
	STRING(point_id, "PointID", 4, 0),
	STRING(author, "Author", 5, 0),
	STRING(message, "Message", 6, 0),
	ENUM(phase, "Phase", 7, 0, fill_phase),
	STRING(waits, "Waits", 8, OMIT),
	STRING(err, "Err", 9, OMIT),
	TIME(ended_at, "EndedAt", 10, OMIT),
	LIST(items, "Volumes", 11, 0, fill_item),
	BOOL(is_from_backup, "FromBackup", 16, OMIT | SINCE(RELEASE_0_8)),
	BOOL(awaits_room, "AwaitsRoom", 17,
	     OMIT | INTERNAL | SINCE(RELEASE_0_8)),
	U64(entry, "Entry", 12, OMIT),
	STRING(undo, "Undo", 13, OMIT),
	STRINGS(listeners, "Listeners", 18,
		OMIT | INTERNAL | SINCE(RELEASE_0_8)),
	U64(done_bytes, "Done", 14, 0),
	U64(total_bytes, "Total", 15, 0));
#undef THIS
/* clang-format on */

const char *
point_name(const struct point *p, struct arena *a)
{
	return str_empty(p->stack) || p->origin == POINT_FOR_COPY
		       ? p->head.id
		       : arena_printf(a, "%llu.%llu",
				      (unsigned long long)p->entry,
				      (unsigned long long)p->number);
}

bool
fill_uses_up(const struct fill *f)
{
	for (uint32_t i = 0; i < f->items.count; i++)
		if (f->items.v[i].moves)
			return true;
	return false;
}
