/* volumes.c - see volumes.h. */
#include "core/model/volumes.h"

#include "core/base/check.h"
#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/model/lineage.h"
#include "core/model/naming.h"

NAMES(volume_kind, "plain", "device", "shared", "folder");
NAMES(volume_turn, "move", "empty", "abandon", "promote", "failover",
      "restore");
NAMES(move_cause, "reboot", "shutdown", "disk-full");
NAMES(move_way, "copy", "standby", "takeover");
NAMES(move_phase, "copying", "stopping", "committed", "done", "failed");

static const char *const state_words[] = { NULL, "new", "found", "arriving",
					   "there" };
static const struct enum_names volume_state_names = { state_words,
						      ARRAY_LEN(state_words),
						      0 };

/* clang-format off */
#define THIS struct volume_claim
LOCAL_TYPE(volume_claim, "VolumeClaim",
	STRING(service, "Service", 1, 0),
	U64(slot, "Slot", 2, 0));
#undef THIS

#define THIS struct volume_copy
LOCAL_TYPE(volume_copy, "VolumeCopy",
	STRING(node_id, "NodeID", 1, 0),
	U64(epoch, "Epoch", 2, 0),
	TIME(left_at, "LeftAt", 3, 0),
	BOOL(superseded, "Superseded", 4, 0),
	TIME(until, "Until", 5, OMIT),
	BOOL(expired, "Expired", 6, OMIT),
	BOOL(is_rival, "Rival", 70, OMIT),
	I64(lost_ns, "Lost", 100, OMIT),
	BOOL(was_synced, "WasSynced", 101, OMIT),
	U64(comparison, "Comparison", 102, OMIT | INTERNAL),
	STRING(damaged_file, "DamagedFile", 103, OMIT),
	BOOL(is_deleted, "Deleted", 90, OMIT),
	BOOL(given_up, "GivenUp", 7, OMIT));
#undef THIS

#define THIS struct volume_standby
LOCAL_TYPE(volume_standby, "VolumeStandby",
	STRING(node_id, "NodeID", 1, 0),
	U64(epoch, "Epoch", 2, 0),
	BOOL(expired, "Expired", 3, OMIT),
	U64(guard, "Guard", 4, OMIT),
	BOOL(armed, "Armed", 5, OMIT),
	TIME(failed_as_of, "FailedAsOf", 6, OMIT));
#undef THIS

#define THIS struct volume_news
LOCAL_TYPE(volume_news, "VolumeNews",
	ENUM(turn, "Turn", 1, 0, volume_turn),
	TIME(at, "At", 2, 0),
	STRING(from, "From", 3, 0),
	TIME(as_of, "AsOf", 4, 0),
	I64(lost_ns, "Lost", 5, OMIT),
	ENUM(cause, "Cause", 6, OMIT, move_cause),
	U64(epoch, "Epoch", 7, OMIT));
#undef THIS

#define THIS struct volume_object
TYPE(volume_object, "Volume",
	EMBED(head, "head", 1, object, object_head_type),
	STRING(name, "Name", 2, 0),
	ENUM(kind, "Kind", 3, 0, volume_kind),
	ENUM(state, "State", 4, 0, volume_state),
	STRING(node_id, "NodeID", 5, 0),
	STRING(hostname, "Node", 6, 0),
	U64(epoch, "Epoch", 7, 0),
	U64(was_epoch, "WasEpoch", 8, INTERNAL),
	U64(options, "Options", 10, INTERNAL),
	LIST(claims, "Claims", 11, 0, volume_claim),
	TIME(claimed_at, "ClaimedAt", 12, OMIT),
	LIST(copies, "Copies", 13, 0, volume_copy),
	PTR(loss, "Loss", 100, INTERNAL, volume_news),
	STRUCT(news, "News", 14, INTERNAL, volume_news),
	KVS(labels, "Labels", 15, OMIT),
	KVS(own_labels, "OwnLabels", 85, INTERNAL),
	LIST(standbys, "Standbys", 16, OMIT, volume_standby),
	STRING(lineage, "Lineage", 70, OMIT),
	STRING(cloned_for, "ClonedFor", 150, OMIT),
	STRING(copy_of, "CopyOf", 187, INTERNAL),
	U64(back_epoch, "BackEpoch", 18, OMIT | INTERNAL),
	U64(back_index, "BackIndex", 19, OMIT | INTERNAL),
	STRING(unnamed_of, "UnnamedOf", 20, INTERNAL),
	STRING(unnamed_at, "UnnamedAt", 21, INTERNAL),
	BOOL(unnamed_by_mount, "UnnamedByMount", 22, INTERNAL),
	U64(last_guard, "LastGuard", 17, INTERNAL));
#undef THIS

#define THIS struct move_item
LOCAL_TYPE(move_item, "MoveItem",
	STRING(id, "ID", 1, 0),
	STRING(name, "Name", 2, 0),
	U64(epoch, "Epoch", 3, 0),
	U64(next_epoch, "NextEpoch", 4, 0));
#undef THIS

#define THIS struct volume_move
TYPE(volume_move, "Move",
	EMBED(head, "head", 1, object, object_head_type),
	STRING(from, "From", 2, 0),
	STRING(to, "To", 3, 0),
	LIST(items, "Volumes", 4, 0, move_item),
	ENUM(phase, "Phase", 5, 0, move_phase),
	ENUM(way, "Way", 11, OMIT, move_way),
	TIME(as_of, "AsOf", 12, OMIT),
	I64(lost_ns, "Lost", 13, OMIT),
	BOOL(asked, "Asked", 6, 0),
	ENUM(cause, "Cause", 14, OMIT, move_cause),
	BOOL(skips_check, "SkipsCheck", 15, OMIT),
	U64(failures, "Failures", 7, 0),
	STRING(why, "Why", 8, OMIT),
	STRING(reason, "Reason", 120, INTERNAL),
	TIME(ended_at, "EndedAt", 9, OMIT),
	TIME(retry_at, "RetryAt", 10, OMIT));
#undef THIS
/* clang-format on */

uint64_t
volume_next_epoch(const struct volume_object *v)
{
	uint64_t most = v->epoch;

	for (uint32_t i = 0; i < v->copies.count; i++)
		most = max_u64(most, v->copies.v[i].epoch);
	for (uint32_t i = 0; i < v->standbys.count; i++)
		most = max_u64(most, v->standbys.v[i].epoch);
	return most + 1;
}

struct volume_copy *
volume_copy_on(const struct volume_object *v, const char *node_id,
	       uint64_t epoch)
{
	for (uint32_t i = 0; i < v->copies.count; i++)
		if (v->copies.v[i].epoch == epoch &&
		    str_eq(v->copies.v[i].node_id, node_id))
			return &v->copies.v[i];
	return NULL;
}

struct volume_standby *
volume_standby_on(const struct volume_object *v, const char *node_id)
{
	for (uint32_t i = 0; i < v->standbys.count; i++)
		if (str_eq(v->standbys.v[i].node_id, node_id))
			return &v->standbys.v[i];
	return NULL;
}

const struct move_item *
move_item_of(const struct volume_move *m, const char *volume_id)
{
	for (uint32_t i = 0; i < m->items.count; i++)
		if (str_eq(m->items.v[i].id, volume_id))
			return &m->items.v[i];
	return NULL;
}

struct volume_copy *
volume_add_copy(struct volume_object *v, const char *node_id, uint64_t epoch,
		int64_t now_ns)
{
	struct volume_copy *c = volume_copy_on(v, node_id, epoch);

	if (c == NULL)
		c = array_add(&v->copies, object_arena(v));
	*c = (struct volume_copy){
		.node_id = arena_strdup(object_arena(v), node_id),
		.epoch = epoch,
		.left_at = now_ns,
	};
	return c;
}

void
volume_remove_copy(struct volume_object *v, const char *node_id, uint64_t epoch)
{
	struct volume_copy *c = volume_copy_on(v, node_id, epoch);

	if (c != NULL)
		*c = v->copies.v[--v->copies.count];
}

void
volume_add_standby(struct volume_object *v, const char *node_id, uint64_t epoch)
{
	if (volume_standby_on(v, node_id) == NULL)
		*array_add(&v->standbys, object_arena(v)) =
			(struct volume_standby){ arena_strdup(object_arena(v),
							      node_id),
						 .epoch = epoch };
}

bool
volume_has_standby(const struct volume_object *v)
{
	for (uint32_t i = 0; v != NULL && i < v->standbys.count; i++)
		if (volume_standby_follows(v, &v->standbys.v[i]))
			return true;
	return false;
}

void
volume_set_lineage(struct volume_object *v, const char *lineage)
{
	v->lineage = lineage_is_valid(lineage)
			     ? arena_strdup(object_arena(v), lineage)
			     : NULL;
}

void
volume_keep_copies(struct volume_object *v)
{
	for (uint32_t i = 0; i < v->copies.count; i++) {
		v->copies.v[i].superseded = false;
		v->copies.v[i].was_synced = false;
		if (v->copies.v[i].comparison != COMPARISON_DAMAGED)
			v->copies.v[i].comparison = COMPARISON_NONE;
		v->copies.v[i].until = 0;
	}
}

/* ---- the transitions ----------------------------------------------------- */

static bool
has_home(const struct volume_object *v)
{
	return !str_empty(v->node_id);
}

static void
raise_epoch(struct volume_object *v, uint64_t epoch)
{
	check(epoch > v->epoch);
	v->epoch = epoch;
}

void
volume_begin(struct volume_object *v, const char *name, enum volume_kind kind,
	     uint64_t epoch)
{
	check(v->epoch == 0 && !has_home(v));
	v->name = arena_strdup(object_arena(v), name);
	v->kind = kind;
	v->state = VOLUME_NEW;
	raise_epoch(v, epoch);
}

bool
volume_epoch_is_taken(const struct volume_object *v)
{
	return v->state == VOLUME_NEW &&
	       volume_copy_on(v, v->node_id, v->epoch) != NULL;
}

void
volume_set_home(struct volume_object *v, const struct node_object *n,
		enum volume_state state)
{
	check(!str_empty(n->head.id));
	v->node_id = arena_strdup(object_arena(v), n->head.id);
	v->hostname = arena_strdup(object_arena(v), node_name(n));
	v->state = state;
	if (volume_epoch_is_taken(v))
		raise_epoch(v, volume_next_epoch(v));
}

void
volume_take_found(struct volume_object *v)
{
	check(v->state == VOLUME_NEW && has_home(v));
	v->state = VOLUME_FOUND;
}

void
volume_set_folder(struct volume_object *v, bool exists)
{
	check(v->kind == VOLUME_FOLDER && has_home(v));
	v->state = exists ? VOLUME_THERE : VOLUME_NEW;
}

void
volume_accept(struct volume_object *v, uint64_t its_epoch)
{
	check(has_home(v));
	if (v->kind != VOLUME_FOLDER) {
		v->state = its_epoch == 0 ? VOLUME_FOUND : VOLUME_ARRIVING;
		v->was_epoch = its_epoch;
	}
	volume_keep_copies(v);
	raise_epoch(v, volume_next_epoch(v));
}

/* An epoch above that of the tables means that they were restored from a
 * backup, and the volume has moved since. A copy with a lower one gets a new
 * mark. */
struct volume_copy *
volume_adopt(struct volume_object *v, const struct node_object *n,
	     uint64_t its_epoch, int64_t now_ns)
{
	struct volume_copy *loser = NULL;

	check(its_epoch > 0);
	if (its_epoch > v->epoch && !str_eq(v->node_id, n->head.id))
		loser = volume_leave_home(v, VOLUME_PROMOTED, now_ns);
	if (its_epoch != v->epoch)
		v->lineage = NULL;
	v->was_epoch = its_epoch < v->epoch ? its_epoch : 0;
	if (its_epoch > v->epoch)
		raise_epoch(v, its_epoch);
	volume_set_home(v, n,
			v->was_epoch != 0 ? VOLUME_ARRIVING : VOLUME_THERE);
	return loser;
}

void
volume_move_home(struct volume_object *v, const struct volume_move *m,
		 const char *hostname)
{
	const struct move_item *item = move_item_of(m, v->head.id);

	check(item != NULL && item->epoch == v->epoch);
	check(volume_copy_on(v, m->from, v->epoch) != NULL);
	v->node_id = arena_strdup(object_arena(v), m->to);
	v->hostname = arena_strdup(object_arena(v), hostname);
	v->state = VOLUME_ARRIVING;
	raise_epoch(v, item->next_epoch);
	v->was_epoch = v->epoch;
}

bool
volume_promote(struct volume_object *v, const struct node_object *n,
	       uint64_t epoch, int64_t now_ns)
{
	bool has_loser;

	check(volume_copy_on(v, n->head.id, epoch) != NULL);
	has_loser = volume_leave_home(v, VOLUME_PROMOTED, now_ns) != NULL;
	volume_remove_copy(v, n->head.id, epoch);
	volume_set_home(v, n, VOLUME_ARRIVING);
	v->was_epoch = epoch;
	return has_loser;
}

static void
end_home(struct volume_object *v)
{
	raise_epoch(v, volume_next_epoch(v));
	v->node_id = v->hostname = NULL;
	v->was_epoch = 0;
	v->state = VOLUME_NEW;
}

void
volume_forget_home(struct volume_object *v)
{
	check(has_home(v));
	v->claims.count = 0;
	end_home(v);
}

struct volume_copy *
volume_leave_home(struct volume_object *v, enum volume_turn turn,
		  int64_t now_ns)
{
	uint64_t epoch = v->state == VOLUME_ARRIVING ? v->was_epoch : v->epoch;
	struct volume_copy *c = NULL;

	volume_keep_copies(v);
	if (v->kind == VOLUME_PLAIN && has_home(v))
		c = volume_add_copy(v, v->node_id, epoch, now_ns);
	v->news = (struct volume_news){ turn, now_ns, .from = v->hostname };
	v->lineage = NULL;
	v->loss = NULL;
	v->back_epoch = v->back_index = 0;
	end_home(v);
	return c;
}

void
volume_take_filled(struct volume_object *v, const struct node_object *n,
		   uint64_t next_epoch, int64_t now_ns)
{
	const bool is_folder = v->name[0] == '/';

	(void)volume_leave_home(v, VOLUME_RESTORED, now_ns);
	volume_set_home(v, n, is_folder ? VOLUME_THERE : VOLUME_ARRIVING);
	if (next_epoch > v->epoch)
		raise_epoch(v, next_epoch);
	v->was_epoch = is_folder ? 0 : next_epoch;
}

void
volume_give_up(struct volume_object *v, int64_t now_ns)
{
	(void)volume_leave_home(v, 0, now_ns);
	v->claims.count = 0;
	for (uint32_t i = 0; i < v->copies.count; i++)
		v->copies.v[i].expired = true;
	for (uint32_t i = 0; i < v->standbys.count; i++)
		v->standbys.v[i].expired = true;
}

void
move_end(struct volume_move *m, const char *why, int64_t now_ns)
{
	m->phase = why != NULL ? MOVE_FAILED : MOVE_DONE;
	m->why = arena_strdup(object_arena(m), why);
	m->ended_at = now_ns;
}
