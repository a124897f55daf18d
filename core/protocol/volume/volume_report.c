/* volume_report.c - see volume_report.h. */
#include "core/protocol/volume/volume_report.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/id.h"
#include "core/base/sorted.h"
#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/protocol/volume.h"
#include "core/protocol/volume/verbs.h"

static const char *const role_words[] = { NULL,	    "live",    "incoming",
					  "former", "deleted", "standby",
					  "still",  "point" };
static const struct enum_names copy_role_names = { role_words,
						   ARRAY_LEN(role_words), 0 };
static const char *const verb_words[] = {
	NULL,	  "make",    "mark",	   "retire", "revive", "drop",
	"guard",  "unguard", "seal",	   "unseal", "offer",  "receive",
	"pull",	  "keep",    "standby",	   "still",  "fill",   "swap",
	"unfill", "compare", "drop-aside",
};
_Static_assert(ARRAY_LEN(verb_words) == VOLUME_VERBS, "a verb has no word");
static const struct enum_names volume_verb_names = { verb_words,
						     ARRAY_LEN(verb_words), 0 };

/* clang-format off */
#define THIS struct volume_guard
LOCAL_TYPE(volume_guard, "VolumeGuard",
	STRING(peer, "Peer", 1, 0),
	U64(number, "Number", 2, 0),
	BOOL(enforced, "Enforced", 3, 0),
	BOOL(unanswered, "Unanswered", 4, 0));
#undef THIS

#define THIS struct volume_fact
TYPE(volume_fact, "VolumeFact",
	ENUM(role, "Role", 1, 0, copy_role),
	STRING(name, "Name", 2, 0),
	STRING(id, "ID", 3, 0),
	U64(epoch, "Epoch", 4, 0),
	STRING(move, "Move", 5, 0),
	BOOL(complete, "Complete", 6, 0),
	ENUM(kind, "Kind", 7, 0, volume_kind),
	U64(options, "Options", 8, 0),
	BOOL(empty, "Empty", 9, 0),
	OPT_U64(size_bytes, "Size", 10, 0),
	TIME(as_of, "AsOf", 11, 0),
	KVS(labels, "Labels", 12, 0),
	STRING(lineage, "Lineage", 70, 0),
	BOOL(is_replaced, "Replaced", 71, 0),
	U64(activity, "Activity", 72, 0),
	U64(comparison, "Comparison", 73, OMIT),
	STRING(damaged_file, "DamagedFile", 74, OMIT),
	LIST(guards, "Guards", 13, 0, volume_guard));
#undef THIS

#define THIS struct path_fact
LOCAL_TYPE(path_fact, "PathFact",
	STRING(path, "Path", 1, 0),
	BOOL(exists, "Exists", 2, 0),
	BOOL(is_file, "File", 25, OMIT),
	BOOL(is_with_volumes, "WithVolumes", 77, OMIT),
	STRING(leads_to, "LeadsTo", 75, OMIT),
	BOOL(is_empty, "Empty", 70, 0),
	STRING(lineage, "Lineage", 71, 0),
	U64(swapped_in, "SwappedIn", 74, 0),
	U64(replaced_in, "ReplacedIn", 72, 0),
	U64(activity, "Activity", 73, 0),
	STRING(writer, "Writer", 76, OMIT),
	BOOL(shared, "Shared", 3, 0));
#undef THIS

#define THIS struct volume_work
LOCAL_TYPE(volume_work, "VolumeWork",
	STRING(move, "Move", 1, 0),
	STRING(what, "What", 2, 0),
	BOOL(ready, "Ready", 3, 0),
	U64(round, "Round", 4, 0),
	U64(done_bytes, "Done", 5, 0),
	U64(total_bytes, "Total", 6, 0),
	STRING(reason, "Reason", 120, OMIT),
	STRING(err, "Err", 7, 0));
#undef THIS

#define THIS struct standby_status
TYPE(standby_status, "StandbyStatus",
	STRING(id, "ID", 1, 0),
	STRING(err, "Err", 2, 0),
	STRING(reason, "Reason", 120, OMIT),
	U64(pause_ms, "PauseMs", 3, 0),
	U64(done_bytes, "Done", 4, 0),
	BOOL(is_final, "IsFinal", 100, 0),
	TIME(checked_at, "CheckedAt", 101, 0),
	STRING(damage, "Damage", 102, 0),
	BOOL(is_overdue, "IsOverdue", 103, 0),
	BOOL(freezes_much, "FreezesMuch", 104, 0),
	U64(tail_ms, "TailMs", 105, OMIT),
	BOOL(is_late, "IsLate", 110, OMIT),
	U64(method, "Method", 111, OMIT),
	STRING(method_why, "MethodWhy", 112, OMIT),
	BOOL(missed_last_sync, "MissedLastSync", 113, OMIT),
	BOOL(is_unheard, "IsUnheard", 130, OMIT),
	BOOL(has_short_lease, "HasShortLease", 131, OMIT),
	U64(early_ms, "EarlyMs", 132, OMIT),
	BOOL(lapsed, "Lapsed", 5, 0),
	U64(loss_ms, "LossMs", 6, 0));
#undef THIS

#define THIS struct volume_report
TYPE(volume_report, "VolumeReport",
	LIST(facts, "Facts", 1, 0, volume_fact),
	BOOL(cut, "Cut", 2, 0),
	STRING(disk_fault, "DiskFault", 100, 0),
	BOOL(has_docker, "HasDocker", 101, OMIT),
	STRINGS(docker_volumes, "DockerVolumes", 102, OMIT),
	STRING(undeleted, "Undeleted", 103, OMIT),
	STRING(missed_write, "MissedWrite", 110, OMIT),
	STRINGS(discarded, "Discarded", 120, OMIT),
	TIME(discarded_at, "DiscardedAt", 121, OMIT),
	LIST(paths, "Paths", 3, 0, path_fact),
	LIST(work, "Work", 4, 0, volume_work),
	LIST(standbys, "Standbys", 5, 0, standby_status));
#undef THIS

#define THIS struct volume_order
TYPE(volume_order, "VolumeOrder",
	ENUM(verb, "Verb", 1, 0, volume_verb),
	STRING(name, "Name", 2, 0),
	ENUM(role, "Role", 3, 0, copy_role),
	STRING(was_id, "WasID", 4, 0),
	U64(was_epoch, "WasEpoch", 5, 0),
	STRING(id, "ID", 6, 0),
	U64(epoch, "Epoch", 7, 0),
	STRING(move, "Move", 8, 0),
	STRING(peer, "Peer", 9, 0),
	STRING(addr, "Addr", 10, 0),
	BOOL(last, "Last", 11, 0),
	STRING(text, "Text", 12, 0),
	KVS(labels, "Labels", 85, OMIT),
	STRING(group, "Group", 13, 0),
	U64(every_ms, "EveryMs", 14, 0),
	U64(lease_ms, "LeaseMs", 130, 0),
	U64(max_loss_ms, "MaxLossMs", 140, OMIT),
	BOOL(may_track, "MayTrack", 141, OMIT),
	BOOL(allows_short_lease, "AllowsShortLease", 171, OMIT),
	TIME(as_of, "AsOf", 15, 0),
	U64(pause_ms, "PauseMs", 16, 0),
	U64(guard, "Guard", 17, 0));
#undef THIS

#define THIS struct tracked
TYPE(tracked, "Tracked",
	STRING(name, "Name", 1, 0),
	STRING(id, "ID", 2, 0),
	U64(epoch, "Epoch", 3, 0),
	STRING(lineage, "Lineage", 4, 0),
	BOOL(is_open, "Open", 5, 0),
	BOOL(is_elsewhere, "Elsewhere", 9, 0),
	BOOL(needs_mark, "NeedsMark", 10, OMIT),
	BOOL(is_in_use, "InUse", 8, 0),
	BOOL(is_written, "Written", 6, 0),
	U64(activity, "Activity", 7, 0));
#undef THIS

/* Retired tag: 90. */
#define THIS struct volume_orders
TYPE(volume_orders, "VolumeOrders",
	LIST(all, "Orders", 1, 0, volume_order),
	LIST(tracked, "Tracked", 70, 0, tracked),
	U64(incarnation, "Incarnation", 71, 0),
	U64(writer, "Writer", 72, 0),
	STRINGS(protected, "Protected", 91, OMIT),
	STRINGS(paths, "Paths", 2, 0));
#undef THIS
/* clang-format on */

/* Live copies are found by name, the others by ID. */
static int
compare(const struct volume_fact *f, int role, const char *key)
{
	if (f->role != role)
		return f->role - role;
	return strcmp(str_or(role == COPY_LIVE ? f->name : f->id, ""),
		      str_or(key, ""));
}

int
volume_fact_compare(const void *x, const void *y)
{
	const struct volume_fact *a = x, *b = y;
	int r = compare(a, b->role, b->role == COPY_LIVE ? b->name : b->id);

	return r != 0 ? r : (a->epoch > b->epoch) - (a->epoch < b->epoch);
}

static int
by_path(const void *x, const void *y)
{
	return strcmp(((const struct path_fact *)x)->path,
		      ((const struct path_fact *)y)->path);
}

static bool
is_valid(const struct volume_fact *f)
{
	bool live = f->role == COPY_LIVE;

	if (f->role == 0 || f->as_of < 0 || f->kind == 0 ||
	    f->kind == VOLUME_FOLDER ||
	    (!str_empty(f->move) && !id_valid(f->move)) ||
	    (f->role == COPY_INCOMING && str_empty(f->move)))
		return false;
	if (str_empty(f->name) ? live : !volume_name_valid(f->name))
		return false;
	if (str_empty(f->id))
		return live && f->epoch == 0;
	return id_valid(f->id) && f->epoch > 0 && f->epoch < VOLUME_EPOCH_MAX;
}

static bool
is_sorted(const struct volume_report *r)
{
	for (uint32_t i = 1; i < r->facts.count; i++)
		if (volume_fact_compare(&r->facts.v[i - 1], &r->facts.v[i]) > 0)
			return false;
	return true;
}

void
volume_report_tidy(struct volume_report *r)
{
	uint32_t facts = 0, paths = 0;

	for (uint32_t i = 0; i < r->facts.count; i++)
		if (is_valid(&r->facts.v[i]))
			r->facts.v[facts++] = r->facts.v[i];
	for (uint32_t i = 0; i < r->paths.count; i++)
		if (!str_empty(r->paths.v[i].path))
			r->paths.v[paths++] = r->paths.v[i];
	r->cut |= facts > VOLUME_FACTS_MAX;
	r->facts.count = facts = (uint32_t)min_u64(facts, VOLUME_FACTS_MAX);
	r->paths.count = paths;
	if (!is_sorted(r))
		qsort(r->facts.v, facts, sizeof(*r->facts.v),
		      volume_fact_compare);
	if (paths > 1)
		qsort(r->paths.v, paths, sizeof(*r->paths.v), by_path);
}

const struct volume_fact *
volume_report_copy(const struct volume_report *r, enum copy_role role,
		   const char *id, uint64_t epoch)
{
	const struct volume_fact *v = r->facts.v;
	size_t at =
		sorted_place(r->facts.count, i, compare(&v[i], role, id) < 0);

	for (; at < r->facts.count && compare(&v[at], role, id) == 0; at++)
		if (epoch == 0 || v[at].epoch == epoch)
			return &v[at];
	return NULL;
}

const struct volume_fact *
volume_report_live(const struct volume_report *r, const char *name)
{
	return volume_report_copy(r, COPY_LIVE, name, 0);
}

const struct path_fact *
volume_report_path(const struct volume_report *r, const char *path)
{
	const struct path_fact *v = r->paths.v;
	size_t at =
		sorted_place(r->paths.count, i, strcmp(v[i].path, path) < 0);

	return at < r->paths.count && str_eq(v[at].path, path) ? &v[at] : NULL;
}

const struct volume_work *
volume_report_work(const struct volume_report *r, const char *move,
		   const char *what)
{
	for (uint32_t i = 0; i < r->work.count; i++)
		if (str_eq(r->work.v[i].move, move) &&
		    str_eq(r->work.v[i].what, what))
			return &r->work.v[i];
	return NULL;
}

const struct standby_status *
volume_report_standby(const struct volume_report *r, const char *id)
{
	for (uint32_t i = 0; i < r->standbys.count; i++)
		if (str_eq(r->standbys.v[i].id, id))
			return &r->standbys.v[i];
	return NULL;
}

const struct volume_guard *
volume_fact_guard(const struct volume_fact *f, const char *peer,
		  uint64_t number)
{
	for (uint32_t i = 0; f != NULL && i < f->guards.count; i++)
		if (f->guards.v[i].number == number &&
		    str_eq(f->guards.v[i].peer, peer))
			return &f->guards.v[i];
	return NULL;
}

bool
volume_fact_is(const struct volume_fact *f, const char *id, uint64_t epoch)
{
	return f != NULL && f->epoch == epoch && str_eq(f->id, id);
}

enum copy_role
volume_order_mirror(const struct volume_order *o)
{
	if (o->verb == VOLUME_STANDBY)
		return COPY_STANDBY;
	return o->role == COPY_POINT ? COPY_POINT : COPY_STILL;
}

bool
volume_order_applies(const struct volume_order *o,
		     const struct volume_report *r)
{
	const struct volume_fact *live = volume_report_live(r, o->name);
	const struct volume_fact *f =
		o->role == COPY_LIVE ? live
				     : volume_report_copy(r, o->role, o->was_id,
							  o->was_epoch);

	if (o->verb == VOLUME_MAKE)
		return live == NULL;
	if (verb_of(o)->class != VERB_CHANGES_DISK ||
	    !volume_fact_is(f, o->was_id, o->was_epoch))
		return false;
	if (o->verb == VOLUME_SEAL)
		return str_empty(f->move);
	if (o->verb == VOLUME_REVIVE)
		return live == NULL;
	if (o->verb == VOLUME_GUARD || o->verb == VOLUME_UNGUARD)
		return (volume_fact_guard(f, o->peer, o->guard) == NULL) ==
		       (o->verb == VOLUME_GUARD);
	if (o->role == COPY_STANDBY) /* a sealed one may be the next home */
		return str_eq(str_or(f->move, ""), str_or(o->move, ""));
	return str_empty(o->move) || str_eq(f->move, o->move);
}

/* The failure shows that the report is from after the order to use the copy. */
bool
volume_report_is_invalidated(const struct volume_report *r, const char *move,
			     const char *id, uint64_t epoch)
{
	const struct volume_work *failure;
	const struct volume_fact *f;

	if (r == NULL)
		return false;
	f = volume_report_copy(r, COPY_INCOMING, id, epoch);
	failure = volume_report_work(r, move, id);
	return f != NULL && !f->complete && failure != NULL &&
	       !str_empty(failure->err);
}
