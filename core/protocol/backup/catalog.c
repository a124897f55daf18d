/* catalog.c - see catalog.h. */
#include "core/protocol/backup/catalog.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/codec/strings.h"
#include "core/model/lineage.h"

#define TAG_NUMBER "number="
#define TAG_CLUSTER "cluster="
#define TAG_COPY "copy="
#define TAG_LINEAGE "lineage="
#define TAG_REVISION "revision="
#define TAG_REPAIRED "repaired" /* by restic */
/* Of claims: */
#define TAG_FORMER "former="
#define TAG_OBJECTS "objects"
#define TAG_CHOSEN "chosen" /* by a user, so no cluster objects */

#define ANCESTORS_MAX 64
enum { UNTAGGED = ANCESTORS_MAX, STRANGER };

#define START_OVER                                                             \
	"mount the right disk on this node, or accept the target's current "   \
	"contents with \"swarm backup target set\""

/* ---- tags ---------------------------------------------------------------- */

static const char *
text_of(const struct backup_snapshot *s, const char *key)
{
	for (uint32_t i = 0; s != NULL && i < s->tags.count; i++)
		if (str_starts(str_or(s->tags.v[i], ""), key))
			return s->tags.v[i] + strlen(key);
	return "";
}

static uint64_t
value_of(const struct backup_snapshot *s, const char *key)
{
	uint64_t n;

	return str_to_u64(text_of(s, key), &n) && n <= UINT32_MAX ? n : 0;
}

uint64_t
catalog_number(const struct backup_snapshot *s)
{
	return value_of(s, TAG_NUMBER);
}

const char *
catalog_run(const struct backup_snapshot *s)
{
	return text_of(s, CATALOG_TAG_RUN);
}

bool
catalog_is_partial(const struct backup_snapshot *s)
{
	return strings_has(&s->tags, TAG_REPAIRED);
}

uint64_t
catalog_revision(const struct backup_snapshot *s)
{
	return value_of(s, TAG_REVISION);
}

uint64_t
catalog_writer(const struct backup_snapshot *s)
{
	return value_of(s, TAG_CLUSTER);
}

static int
by_age(const void *x, const void *y)
{
	const struct backup_snapshot *a = x, *b = y;

	if (catalog_number(a) != catalog_number(b))
		return catalog_number(a) < catalog_number(b) ? -1 : 1;
	if (a->time != b->time)
		return a->time < b->time ? -1 : 1;
	return strcmp(a->id, b->id);
}

void
catalog_sort(struct backup_snapshots *list)
{
	if (list->count > 1)
		qsort(list->v, list->count, sizeof(*list->v), by_age);
}

static const struct backup_snapshot *
last_of(const struct backup_snapshots *list)
{
	return list->count > 0 ? &list->v[list->count - 1] : NULL;
}

static const char *
tags_of(const struct backup_order *o, uint64_t number, struct arena *a)
{
	return arena_printf(a, TAG_NUMBER "%llu," TAG_CLUSTER "%llu",
			    (unsigned long long)number,
			    (unsigned long long)o->cluster);
}

/* ---- claims -------------------------------------------------------------- */

static const struct backup_snapshot *
claim_of(const struct catalog *c, uint64_t cluster)
{
	for (uint32_t i = 0; i < c->claims.count; i++)
		if (catalog_writer(&c->claims.v[i]) == cluster)
			return &c->claims.v[i];
	return NULL;
}

/* Returns the last claim that is not an objection, or NULL. */
static const struct backup_snapshot *
holder_of(const struct catalog *c)
{
	for (uint32_t i = c->claims.count; i > 0; i--)
		if (!strings_has(&c->claims.v[i - 1].tags, TAG_OBJECTS))
			return &c->claims.v[i - 1];
	return NULL;
}

/* Returns how many restores lead from the writer to the cluster. */
static unsigned
distance(const struct catalog *c, uint64_t writer, uint64_t cluster)
{
	for (unsigned n = 0; n < ANCESTORS_MAX && cluster != 0; n++) {
		if (cluster == writer)
			return n;
		cluster = cluster == c->order->cluster
				  ? c->order->former
				  : value_of(claim_of(c, cluster), TAG_FORMER);
	}
	return writer == 0 ? UNTAGGED : STRANGER;
}

/* Returns whether the cluster was restored, and has not written yet. */
static bool
is_newcomer(const struct catalog *c)
{
	return c->order->former != 0 && claim_of(c, c->order->cluster) == NULL;
}

uint64_t
catalog_last_claim(const struct catalog *c)
{
	return catalog_number(last_of(&c->claims));
}

/* Only a backup of the state, on a manager, says which place the target is. */
static enum catalog_right
right_to_unknown(const struct backup_order *o)
{
	if (o->kind == BACKUP_OF_STATE && (o->may_create || o->claim == 0))
		return CATALOG_TO_CLAIM;
	return o->claim == 0 ? CATALOG_OWNED : CATALOG_UNKNOWN;
}

static enum catalog_right
right_of(const struct catalog *c)
{
	const struct backup_order *o = c->order;
	const struct backup_snapshot *last = last_of(&c->claims);
	const uint64_t writer = catalog_writer(last);

	if (o->cluster == 0)
		return CATALOG_OWNED;
	if (last == NULL)
		return right_to_unknown(o);
	if (o->options.takes_over &&
	    !(writer == o->cluster && strings_has(&last->tags, TAG_CHOSEN)))
		return CATALOG_TO_CLAIM;
	if (last != holder_of(c))
		return CATALOG_TAKEN;
	if (writer == o->cluster || (writer == o->former && is_newcomer(c))) {
		if (catalog_number(last) < o->claim)
			return right_to_unknown(o);
		return writer == o->cluster ? CATALOG_OWNED : CATALOG_TO_CLAIM;
	}
	return distance(c, o->cluster, writer) < ANCESTORS_MAX &&
			       !strings_has(&last->tags, TAG_CHOSEN)
		       ? CATALOG_TO_OBJECT
		       : CATALOG_TAKEN;
}

enum catalog_right
catalog_right(const struct catalog *c, struct err *e)
{
	const enum catalog_right right = right_of(c);

	if (right == CATALOG_UNKNOWN)
		(void)err_set(e, -ESTALE,
			      "this node sees a different backup target than "
			      "the cluster, with no such repository: mount the "
			      "same one as the managers; if the target is new, "
			      "run \"swarm backup target set\"");
	else if (right > CATALOG_UNKNOWN)
		(void)err_set(e, -EBUSY,
			      "another cluster took over the backup target "
			      "after a restore: run \"" CATALOG_TAKE_OVER
			      "\" on the cluster that should keep it");
	return right;
}

const char *
catalog_claim_tags(const struct catalog *c, struct arena *a)
{
	const struct backup_order *o = c->order;
	const char *how = o->options.takes_over ? "," TAG_CHOSEN : "";

	return arena_printf(
		a, "%s," TAG_FORMER "%llu%s",
		tags_of(o, max_u64(catalog_last_claim(c), o->claim) + 1, a),
		(unsigned long long)o->former,
		right_of(c) == CATALOG_TO_OBJECT ? "," TAG_OBJECTS : how);
}

/* ---- a backup ------------------------------------------------------------ */

bool
catalog_is_own(const struct catalog *c, const struct backup_snapshot *s)
{
	return catalog_writer(s) == 0 ? c->order->former == 0
				      : catalog_writer(s) == c->order->cluster;
}

/* The tables of a restored cluster may be too old to know that. */
static bool
is_reverted(const struct catalog *c, const struct backup_snapshot *s)
{
	return s != NULL && !catalog_is_own(c, s) &&
	       str_eq(text_of(s, TAG_COPY), c->order->copy) &&
	       lineage_compare(c->order->lineage, text_of(s, TAG_LINEAGE)) ==
		       LINEAGE_DIVERGED;
}

bool
catalog_is_missing_last(const struct catalog *c)
{
	return catalog_number(last_of(&c->backups)) < c->order->number &&
	       !c->has_unreadable;
}

int
catalog_check(const struct catalog *c, struct err *e)
{
	const struct backup_order *o = c->order;
	const struct backup_snapshot *latest = catalog_latest(c);

	if (catalog_is_missing_last(c) && !o->options.repairs &&
	    (!o->may_create || right_of(c) == CATALOG_UNKNOWN))
		return err_set(
			e, -ESTALE,
			"the last backup is missing from the target, so the "
			"target was replaced or reverted: " START_OVER);
	if (!o->options.accepts && is_reverted(c, latest))
		return err_set(e, -ESTALE,
			       "backup %.8s contains writes that the volume is "
			       "missing: recover them with \"swarm volume "
			       "restore\", or accept the current data with "
			       "\"swarm volume backup --accept\"",
			       latest->id);
	return 0;
}

uint64_t
catalog_next_number(const struct catalog *c)
{
	return max_u64(catalog_number(last_of(&c->backups)), c->order->number) +
	       1;
}

const char *
catalog_backup_tags(const struct catalog *c, struct arena *a)
{
	const struct backup_order *o = c->order;
	const char *tags = o->tag;

	if (o->cluster != 0)
		tags = arena_printf(a, "%s,%s", tags,
				    tags_of(o, catalog_next_number(c), a));
	if (!str_empty(o->run))
		tags = arena_printf(a, "%s," CATALOG_TAG_RUN "%s", tags,
				    o->run);
	if (o->revision != 0)
		tags = arena_printf(a, "%s," TAG_REVISION "%llu", tags,
				    (unsigned long long)o->revision);
	if (!str_empty(o->lineage))
		tags = arena_printf(a, "%s," TAG_COPY "%s," TAG_LINEAGE "%s",
				    tags, o->copy, o->lineage);
	return tags;
}

/* ---- a restore ----------------------------------------------------------- */

/* Users see whole seconds. */
static bool
fits(const struct backup_order *o, const struct backup_snapshot *s)
{
	return str_starts(s->id, str_or(o->snapshot, "")) &&
	       (o->verb != BACKUP_RESTORE || str_empty(o->run) ||
		str_eq(catalog_run(s), o->run)) &&
	       (o->at == 0 || s->time / NS_PER_S <= o->at / NS_PER_S) &&
	       (o->kind != BACKUP_OF_IMAGE || strings_has(&s->tags, o->tag));
}

static const struct backup_snapshot *
latest_for(const struct catalog *c, uint64_t cluster)
{
	const struct backup_snapshot *best = NULL;
	unsigned least = STRANGER;

	for (uint32_t i = 0; i < c->backups.count; i++) {
		const struct backup_snapshot *s = &c->backups.v[i];
		unsigned n = cluster != 0
				     ? distance(c, catalog_writer(s), cluster)
				     : 0;

		if (n <= least && fits(c->order, s)) {
			best = s;
			least = n;
		}
	}
	return best;
}

const struct backup_snapshot *
catalog_latest(const struct catalog *c)
{
	return latest_for(c, c->order->cluster
				     ?: catalog_writer(last_of(&c->claims)));
}

/* Returns another backup that may as well be the right one, or NULL. */
static const struct backup_snapshot *
rival_of(const struct catalog *c, const struct backup_snapshot *s)
{
	const struct backup_order *o = c->order;
	const struct backup_snapshot *other =
		latest_for(c, catalog_writer(holder_of(c)));
	/* The user has chosen a side, by the state that was restored. */
	const bool has_side = c->claims.count > 0 &&
			      catalog_writer(last_of(&c->claims)) == o->former;

	if (other == s || o->kind == BACKUP_OF_IMAGE)
		return NULL;
	return o->cluster == 0 || (is_newcomer(c) && !has_side) ? other : NULL;
}

static const char *
name_of(const struct backup_snapshot *s, struct arena *a)
{
	char when[TIME_TEXT_MAX];

	time_format(s->time / NS_PER_S * NS_PER_S, when);
	return arena_printf(a, "%.8s of %s", s->id, when);
}

/* Volumes that had one name in turn share a repository. Returns the last backup
 * of the order's volume if s is a later one of another volume; or NULL. */
static const struct backup_snapshot *
hidden_by(const struct catalog *c, const struct backup_snapshot *s)
{
	const char *own = str_or(c->order->copy, "");
	const size_t len = strcspn(own, ".") + 1;

	if (len == 1 || !catalog_is_own(c, s) ||
	    str_empty(text_of(s, TAG_COPY)))
		return NULL;
	for (size_t i = (size_t)(s - c->backups.v) + 1; i > 0; i--) {
		const struct backup_snapshot *it = &c->backups.v[i - 1];

		if (strncmp(text_of(it, TAG_COPY), own, len) == 0)
			return it != s ? it : NULL;
	}
	return NULL;
}

static int
check_choice(const struct catalog *c, const struct backup_snapshot *s,
	     struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct backup_order *o = c->order;
	const bool is_latest =
		str_empty(o->snapshot) && o->at == 0 && str_empty(o->run);

	if (s == NULL && (is_latest || c->backups.count == 0))
		return err_set(e, -ENOENT,
			       "the backup target has no backup of it");
	if (s == NULL && !str_empty(o->run))
		return err_set(
			e, -ENOENT,
			"it has no backup from the same point in time as the "
			"first volume: choose an earlier one with --at");
	if (s == NULL)
		return err_set(e, -ENOENT,
			       "no backup matches --at: the oldest is %s",
			       name_of(&c->backups.v[0], &a));
	if (catalog_is_partial(s) && !o->options.salvages)
		return err_set(
			e, -EIO,
			"backup %s is damaged: choose another with --at, or "
			"recover the undamaged files with --salvage --as NAME",
			name_of(s, &a));
	if (rival_of(c, s) != NULL)
		return err_set(e, -EEXIST,
			       "the backup target contains backups of it from "
			       "two clusters: choose one with --at ID, either "
			       "%s, or %s from the cluster that took over the "
			       "target most recently",
			       name_of(s, &a), name_of(rival_of(c, s), &a));
	if (is_latest && hidden_by(c, s) != NULL)
		return err_set(e, -EEXIST,
			       "the last backup is of a different volume that "
			       "had this name: use --at ID to choose between "
			       "that one, %s, and this volume's %s",
			       name_of(s, &a), name_of(hidden_by(c, s), &a));
	if (is_latest && o->kind != BACKUP_OF_IMAGE &&
	    (catalog_number(s) < o->number || c->has_unreadable))
		return err_set(
			e, -ESTALE,
			"%s: check that the right disk is mounted, or choose "
			"backup %s with --at ID",
			c->has_unreadable
				? "a backup that may be the latest is damaged"
				: "the last backup is missing from the target",
			name_of(s, &a));
	return 0;
}

const struct backup_snapshot *
catalog_choose(const struct catalog *c, struct err *e)
{
	const struct backup_snapshot *s = catalog_latest(c);

	return check_choice(c, s, e) == 0 ? s : NULL;
}

const char *
catalog_lineage(const struct catalog *c)
{
	const struct backup_snapshot *s = catalog_latest(c);
	const char *own = str_or(c->order->copy, "");
	const char *its = text_of(s, TAG_COPY);
	const size_t id_len = strcspn(own, ".");
	uint64_t own_epoch, its_epoch;

	if (s == NULL || catalog_is_own(c, s) ||
	    distance(c, catalog_writer(s), c->order->cluster) == STRANGER)
		return NULL;
	if (own[id_len] != '.' || strncmp(own, its, id_len + 1) != 0 ||
	    !str_to_u64(own + id_len + 1, &own_epoch) ||
	    !str_to_u64(its + id_len + 1, &its_epoch) || its_epoch < own_epoch)
		return NULL;
	return lineage_is_valid(text_of(s, TAG_LINEAGE))
		       ? text_of(s, TAG_LINEAGE)
		       : NULL;
}

const char *
catalog_origin(const struct catalog *c, const struct backup_snapshot *s)
{
	if (catalog_is_own(c, s))
		return "this";
	return distance(c, catalog_writer(s), c->order->cluster) < STRANGER
		       ? "earlier"
		       : "other";
}
