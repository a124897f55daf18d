/* verbs.c - see verbs.h. */
#include "core/protocol/volume/verbs.h"

#include "core/base/id.h"
#include "core/base/str.h"
#include "core/protocol/volume.h"

#define NONE ON_ROLE(0)
#define LIVE ON_ROLE(COPY_LIVE)
#define INCOMING ON_ROLE(COPY_INCOMING)
#define FORMER ON_ROLE(COPY_FORMER)
#define STANDBY ON_ROLE(COPY_STANDBY)
#define POINT ON_ROLE(COPY_POINT)
#define NOT_LIVE (ON_ROLE(COPY_ROLES) - 1 - NONE - LIVE)

/* clang-format off */
#define VERBS(ROW) \
	ROW(VOLUME_MAKE, VERB_CHANGES_DISK, LIVE, NEEDS_MARK, \
	    .gives_mark = true) \
	ROW(VOLUME_MARK, VERB_CHANGES_DISK, LIVE, NEEDS_MARK, \
	    .gives_mark = true) \
	ROW(VOLUME_RETIRE, VERB_CHANGES_DISK, LIVE | INCOMING | STANDBY, 0, \
	    .gives_mark = true) \
	ROW(VOLUME_REVIVE, VERB_CHANGES_DISK, FORMER, NEEDS_NAME | NEEDS_MARK, \
	    .gives_mark = true) \
	ROW(VOLUME_DROP, VERB_CHANGES_DISK, NOT_LIVE, 0) \
	ROW(VOLUME_GUARD, VERB_CHANGES_DISK, LIVE, 0) \
	ROW(VOLUME_UNGUARD, VERB_CHANGES_DISK, LIVE, 0) \
	ROW(VOLUME_SEAL, VERB_CHANGES_DISK, LIVE | STANDBY, NEEDS_JOB) \
	ROW(VOLUME_UNSEAL, VERB_CHANGES_DISK, LIVE | STANDBY, 0) \
	ROW(VOLUME_OFFER, VERB_INFORMS, LIVE | FORMER, NEEDS_NAME) \
	ROW(VOLUME_RECEIVE, VERB_COPIES_ONCE, FORMER, NEEDS_MARK | NEEDS_JOB) \
	ROW(VOLUME_PULL, VERB_COPIES_ONCE, NONE, 0) \
	ROW(VOLUME_KEEP, VERB_INFORMS, NONE, 0) \
	ROW(VOLUME_STANDBY, VERB_KEEPS_COPYING, NONE, NEEDS_MARK) \
	ROW(VOLUME_STILL, VERB_COPIES_ONCE, NONE | LIVE | POINT, NEEDS_MARK) \
	ROW(VOLUME_FILL, VERB_COPIES_ONCE, NONE | INCOMING | FORMER | POINT, \
	    NEEDS_MARK | NEEDS_JOB, .is_of_fill = true) \
	ROW(VOLUME_SWAP, VERB_COPIES_ONCE, NONE, NEEDS_MARK, \
	    .is_of_fill = true) \
	ROW(VOLUME_UNFILL, VERB_COPIES_ONCE, NONE | FORMER | POINT, \
	    NEEDS_MARK, .is_of_fill = true) \
	ROW(VOLUME_COMPARE, VERB_READS, FORMER | STANDBY, NEEDS_MARK) \
	ROW(VOLUME_DROP_ASIDE, VERB_COPIES_ONCE, NONE, NEEDS_MARK | NEEDS_JOB, \
	    .is_of_fill = true)
#define AS_ROW(verb, ...) [verb] = { .class = __VA_ARGS__ },
#define AS_NAME(verb, ...) HAS_ROW_##verb,
/* clang-format on */

static const struct verb verbs[] = { VERBS(AS_ROW) };
enum { NO_VERB, VERBS(AS_NAME) ROWS };
_Static_assert((int)ROWS == (int)VOLUME_VERBS, "a verb has no row");

static const struct role roles[COPY_ROLES] = {
	[COPY_FORMER] = { .has_state = true },
	[COPY_DELETED] = { .has_state = true },
	[COPY_STANDBY] = { .is_mirror = true, .has_state = true },
	[COPY_STILL] = { .is_mirror = true, true, true },
	[COPY_POINT] = { .is_mirror = true, true, true },
};

const struct verb *
verb_of(const struct volume_order *o)
{
	return &verbs[(unsigned)o->verb < VOLUME_VERBS ? o->verb : NO_VERB];
}

const struct role *
role_of(enum copy_role role)
{
	return &roles[(unsigned)role < COPY_ROLES ? role : 0];
}

static bool
is_id_or_empty(const char *id)
{
	return str_empty(id) || id_valid(id);
}

bool
order_is_valid(const struct volume_order *o)
{
	const struct verb *v = verb_of(o);
	const bool needs_name =
		(v->needs & NEEDS_NAME) ||
		(o->role == COPY_LIVE && v->class == VERB_CHANGES_DISK);

	if ((unsigned)o->role >= COPY_ROLES || !(v->roles & ON_ROLE(o->role)) ||
	    (needs_name && !volume_name_valid(str_or(o->name, ""))) ||
	    ((v->needs & NEEDS_MARK) && (str_empty(o->id) || o->epoch == 0)) ||
	    ((v->needs & NEEDS_JOB) && str_empty(o->move)))
		return false;
	return is_id_or_empty(o->id) && is_id_or_empty(o->was_id) &&
	       is_id_or_empty(o->move) && is_id_or_empty(o->peer);
}

struct copy_name
copy_name_of(const struct volume_fact *f)
{
	return (struct copy_name){ f->role, f->name, f->id, f->epoch, f->move };
}

struct copy_name
copy_name_live(const struct volume_object *o)
{
	return (struct copy_name){ COPY_LIVE, o->name, o->head.id, o->epoch,
				   NULL };
}

/* An order about a copy that is there. */
static struct volume_order
about(enum volume_verb verb, struct copy_name c)
{
	return (struct volume_order){ .verb = verb,
				      .name = c.name,
				      .role = c.role,
				      .was_id = c.id,
				      .was_epoch = c.epoch,
				      .move = c.job_id };
}

/* An order that writes a copy. */
static struct volume_order
into(enum volume_verb verb, struct copy_name c)
{
	return (struct volume_order){ .verb = verb,
				      .name = c.name,
				      .id = c.id,
				      .epoch = c.epoch,
				      .move = c.job_id };
}

/* ---- changes of the disk ------------------------------------------------- */

static struct volume_order
make_live(enum volume_verb verb, const struct volume_object *o,
	  enum copy_role role)
{
	struct volume_order x = into(verb, copy_name_live(o));

	x.role = role;
	x.was_id = o->head.id;
	x.was_epoch = o->was_epoch;
	return x;
}

struct volume_order
order_make(const struct volume_object *o, struct kvs labels)
{
	struct volume_order x = make_live(VOLUME_MAKE, o, COPY_LIVE);

	x.labels = labels;
	return x;
}

struct volume_order
order_mark(const struct volume_object *o, const char *had_id,
	   uint64_t had_epoch)
{
	struct volume_order x = make_live(VOLUME_MARK, o, COPY_LIVE);

	x.was_id = had_id;
	x.was_epoch = had_epoch;
	return x;
}

struct volume_order
order_retire(struct copy_name c, uint64_t as_epoch)
{
	struct volume_order x = about(VOLUME_RETIRE, c);

	x.epoch = as_epoch;
	return x;
}

struct volume_order
order_retire_unmarked(struct copy_name c)
{
	struct volume_order x = about(VOLUME_RETIRE, c);

	x.last = true;
	return x;
}

struct volume_order
order_revive(const struct volume_object *o)
{
	struct volume_order x = make_live(VOLUME_REVIVE, o, COPY_FORMER);

	x.labels = o->own_labels;
	return x;
}

struct volume_order
order_drop(struct copy_name c)
{
	return about(VOLUME_DROP, c);
}

struct volume_order
order_guard(const struct volume_object *o, const char *standby_node,
	    uint64_t number)
{
	struct volume_order x = about(VOLUME_GUARD, copy_name_live(o));

	x.peer = standby_node;
	x.guard = number;
	return x;
}

struct volume_order
order_unguard(const struct volume_object *o, const char *standby_node,
	      uint64_t number)
{
	struct volume_order x = order_guard(o, standby_node, number);

	x.verb = VOLUME_UNGUARD;
	return x;
}

struct volume_order
order_seal(struct copy_name c, const char *move_id)
{
	c.job_id = move_id;
	return about(VOLUME_SEAL, c);
}

struct volume_order
order_unseal(struct copy_name c)
{
	return about(VOLUME_UNSEAL, c);
}

/* ---- copying ------------------------------------------------------------- */

struct volume_order
order_offer(struct copy_name live, const char *to_node, uint64_t pause_ms)
{
	struct volume_order x = about(VOLUME_OFFER, live);

	x.peer = to_node;
	x.pause_ms = pause_ms;
	return x;
}

static struct volume_order
from_peer(enum volume_verb verb, struct copy_name c, struct copy_source from)
{
	struct volume_order x = into(verb, c);

	x.peer = from.node_id;
	x.addr = from.addr;
	x.last = from.is_sealed;
	x.was_epoch = from.base_epoch;
	x.as_of = from.base_as_of;
	return x;
}

struct volume_order
order_receive(struct copy_name incoming, struct copy_source from)
{
	struct volume_order x = from_peer(VOLUME_RECEIVE, incoming, from);

	x.role = COPY_FORMER;
	x.was_id = incoming.id;
	return x;
}

struct volume_order
order_pull(const char *image, const char *registry_auth, const char *move_id)
{
	return (struct volume_order){ .verb = VOLUME_PULL,
				      .name = image,
				      .move = move_id,
				      .text = registry_auth };
}

struct volume_order
order_keep(const char *name, const char *service, bool is_awaited)
{
	return (struct volume_order){ .verb = VOLUME_KEEP,
				      .name = name,
				      .last = is_awaited,
				      .text = service };
}

struct volume_order
order_standby(struct copy_name live, struct copy_source from,
	      struct standby_pace pace)
{
	struct volume_order x = from_peer(VOLUME_STANDBY, live, from);

	x.group = pace.group;
	x.every_ms = pace.every_ms;
	x.pause_ms = pace.pause_ms;
	x.lease_ms = pace.lease_ms;
	x.max_loss_ms = pace.max_loss_ms;
	return x;
}

struct volume_order
order_compare(struct copy_name c, uint64_t successor_epoch,
	      struct copy_source from)
{
	struct volume_order x = about(VOLUME_COMPARE, c);

	x.id = c.id;
	x.epoch = successor_epoch;
	x.peer = from.node_id;
	x.addr = from.addr;
	return x;
}

struct volume_order
order_backup_snapshot(struct copy_name live, uint64_t pause_ms)
{
	struct volume_order x = into(VOLUME_STILL, live);

	x.pause_ms = pause_ms;
	return x;
}

struct volume_order
order_point_snapshot(struct copy_name live, const char *snapshot_id,
		     uint64_t pause_ms)
{
	struct volume_order x = about(VOLUME_STILL, live);

	x.role = COPY_POINT;
	x.id = snapshot_id;
	x.epoch = 1;
	x.pause_ms = pause_ms;
	return x;
}

/* ---- fills --------------------------------------------------------------- */

struct volume_order
order_fill(struct copy_name incoming, struct copy_name snapshot,
	   const char *path, bool uses_up)
{
	struct volume_order x = into(VOLUME_FILL, incoming);

	x.role = snapshot.role;
	x.was_id = snapshot.id;
	x.was_epoch = snapshot.epoch;
	x.text = path;
	x.last = uses_up;
	return x;
}

struct volume_order
order_swap(struct copy_name incoming, const char *aside)
{
	struct volume_order x = into(VOLUME_SWAP, incoming);

	x.text = aside;
	return x;
}

struct volume_order
order_unfill(struct copy_name incoming)
{
	return into(VOLUME_UNFILL, incoming);
}

struct volume_order
order_return_snapshot(struct copy_name incoming, struct copy_name snapshot,
		      const char *path)
{
	struct volume_order x = order_fill(incoming, snapshot, path, true);

	x.verb = VOLUME_UNFILL;
	return x;
}

struct volume_order
order_drop_aside(struct copy_name aside)
{
	return into(VOLUME_DROP_ASIDE, aside);
}
