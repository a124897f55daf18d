/* volumes.c - see volumes.h. */
#include "core/model/volumes.h"

#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/model/lineage.h"
#include "core/model/naming.h"

NAMES(volume_kind, "plain", "device", "shared", "folder");
NAMES(volume_turn, "move", "empty", "abandon", "promote", "failover",
      "restore");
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
	I64(lost_ns, "Lost", 5, OMIT));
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
	STRING(lineage, "Lineage", 70, OMIT | SINCE(RELEASE_0_4)),
	STRING(cloned_for, "ClonedFor", 150, OMIT | SINCE(RELEASE_0_4)),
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
	U64(failures, "Failures", 7, 0),
	STRING(why, "Why", 8, OMIT),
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
volume_set_home(struct volume_object *v, const struct node_object *n,
		enum volume_state state)
{
	v->node_id = arena_strdup(object_arena(v), n->head.id);
	v->hostname = arena_strdup(object_arena(v), node_name(n));
	v->state = state;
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
		v->copies.v[i].until = 0;
	}
}

struct volume_copy *
volume_leave_home(struct volume_object *v, enum volume_turn turn,
		  int64_t now_ns)
{
	uint64_t epoch = v->state == VOLUME_ARRIVING ? v->was_epoch : v->epoch;
	struct volume_copy *c = NULL;

	volume_keep_copies(v);
	if (v->kind == VOLUME_PLAIN && !str_empty(v->node_id))
		c = volume_add_copy(v, v->node_id, epoch, now_ns);
	v->news = (struct volume_news){ turn, now_ns, .from = v->hostname };
	v->epoch = volume_next_epoch(v);
	v->node_id = v->hostname = v->lineage = NULL;
	v->loss = NULL;
	v->was_epoch = 0;
	v->state = VOLUME_NEW;
	return c;
}

void
volume_take_filled(struct volume_object *v, const struct node_object *n,
		   uint64_t next_epoch, int64_t now_ns)
{
	const bool is_folder = v->name[0] == '/';

	(void)volume_leave_home(v, VOLUME_RESTORED, now_ns);
	volume_set_home(v, n, is_folder ? VOLUME_THERE : VOLUME_ARRIVING);
	v->epoch = max_u64(v->epoch, next_epoch);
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
