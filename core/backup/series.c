/* series.c - keeps a series for the state, for each image in use, and for each
 * volume with backups. */
#include <string.h>

#include "core/backup/backups_impl.h"
#include "core/base/id.h"
#include "core/base/sha256.h"
#include "core/base/str.h"
#include "core/manager/homes/standbys.h"
#include "core/manager/homes/stay.h"
#include "core/manager/scheduler/image_gc.h"
#include "core/model/naming.h"
#include "core/model/reason/reason.h"
#include "core/state/tags.h"

/* The volumes of a rollback share one backup of the state. */
#define CHOICE_RUN "choice"
#define REPOSITORY_CHARS                                                       \
	"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_.-"

const struct backup_subject series_state = { BACKUP_OF_STATE, "state", "state",
					     NULL };

void
series_digest(const char *x, const char *y, char ret[DIGEST_LEN + 1])
{
	uint8_t raw[SHA256_LEN];
	struct sha256 s;

	sha256_init(&s);
	sha256_put(&s, x, strlen(x));
	sha256_put(&s, " ", 1);
	sha256_put(&s, y, strlen(y));
	sha256_get(&s, raw);
	str_hex(raw, sizeof(raw), ret);
}

/* So two transactions cannot give one repository to two volumes. */
static const char *
id_of(const struct backup_subject *of, char ret[DIGEST_LEN + 1])
{
	series_digest(of->repository,
		      of->kind == BACKUP_OF_IMAGE ? of->name : "", ret);
	ret[ID_LEN] = '\0';
	return ret;
}

bool
series_is_same(const struct backup_subject *x, const struct backup_subject *y)
{
	return str_eq(x->repository, y->repository) &&
	       (x->kind != BACKUP_OF_IMAGE || str_eq(x->name, y->name));
}

const struct backup_series *
series_get(const struct homes_view *v, const struct backup_subject *of)
{
	char id[DIGEST_LEN + 1];

	return homes_get(v, OBJECT_SERIES, id_of(of, id));
}

const struct backup_series *
series_find_or_add(struct homes_view *v, const struct backup_subject *of)
{
	char id[DIGEST_LEN + 1];
	const struct backup_series like = { .head.id = id_of(of, id),
					    .of = *of,
					    .began_at = v->now.wall_ns };
	struct backup_series *s;

	if (homes_get(v, OBJECT_SERIES, id) == NULL) {
		s = homes_new(v, OBJECT_SERIES, id);
		model_copy(&backup_series_type, &like, object_arena(s), s);
	}
	return homes_get(v, OBJECT_SERIES, id);
}

const char *
series_word(const struct backup_subject *of, struct arena *a)
{
	if (of->kind == BACKUP_OF_VOLUME)
		return stay_word(of->name, a);
	if (of->kind == BACKUP_OF_STATE)
		return "the cluster's state";
	return arena_printf(a, "image %.*s", (int)strcspn(of->name, "@"),
			    of->name);
}

/* Images are stored again each week, since they are deleted by their age. Many
 * states are kept, so that each backup of a volume finds its own. */
struct backup_policy
series_policy(struct homes_view *v, const struct backup_subject *of)
{
	const struct volume_object *o =
		homes_get(v, OBJECT_VOLUME, of->volume_id);

	if (o != NULL)
		return series_volume_policy(v, o);
	if (of->kind == BACKUP_OF_VOLUME || backups_target(v->state) == NULL)
		return (struct backup_policy){ 0 };
	return (struct backup_policy){
		of->kind == BACKUP_OF_STATE ? "0 */12 * * *" : "@weekly",
		.keep = "last=50,daily=7,weekly=4,monthly=6"
	};
}

/* ---- volumes ------------------------------------------------------------- */

const char *
series_repository(const char *name, struct arena *a)
{
	char *ret = arena_printf(a, "%s%.200s",
				 *name == '/' ? "folder" : "volume-", name);

	for (char *c = ret; *c != '\0'; c++)
		if (strchr(REPOSITORY_CHARS, *c) == NULL)
			*c = '-';
	return ret;
}

static bool
is_free_for(const struct homes_view *v, const struct backup_series *s,
	    const struct volume_object *o)
{
	const struct volume_object *had =
		homes_get(v, OBJECT_VOLUME, s->of.volume_id);

	return str_eq(s->of.name, o->name) &&
	       (had == NULL ||
		(str_empty(had->node_id) && had->claims.count == 0));
}

static void
save_state(struct homes_view *v)
{
	const struct backup_target *target = backups_target(v->state);

	if (target != NULL && !target->read_only)
		due_add_run(v, v->m->rand_state, &series_state, CHOICE_RUN);
}

/* A restored cluster must not take the earlier backups for those of o. */
static void
start_over(struct homes_view *v, const struct backup_series *s,
	   const struct volume_object *o)
{
	struct backup_series *to = homes_edit(v, s);

	if (to->good_at != 0)
		save_state(v);
	to->of.volume_id = arena_strdup(object_arena(to), o->head.id);
	to->began_at =
		o->news.at > v->now.wall_ns ? o->news.at : v->now.wall_ns;
	to->seen_news_at = o->news.at ?: 1;
	to->scheduled_at = to->good_at = 0;
	to->good_epoch = 0;
	to->is_passed_over = to->is_missing = false;
	to->known.usual_bytes = 0;
	to->known.has_shrunk = false;
}

/* A volume takes over the repository of a removed one with its name. */
const struct backup_series *
series_need(struct homes_view *v, const struct volume_object *o)
{
	const struct backup_series *s = series_of_volume(v->state, o);
	const char *first = series_repository(o->name, &v->arena);
	struct backup_subject of = { BACKUP_OF_VOLUME, o->name, first,
				     o->head.id };

	for (unsigned n = 2; s == NULL; n++) {
		s = series_find_or_add(v, &of);
		if (is_free_for(v, s, o))
			start_over(v, s, o);
		else if (!str_eq(s->of.volume_id, o->head.id))
			s = NULL;
		of.repository = arena_printf(&v->arena, "%s.%u", first, n);
	}
	return homes_get(v, OBJECT_SERIES, s->head.id);
}

/* A volume that is yet to be created, or was given up, has none of the stored
 * data. Only a series of an earlier release is compared by the clock. */
static void
follow_volume(struct homes_view *v, const struct backup_series *s)
{
	const struct volume_object *o =
		homes_get(v, OBJECT_VOLUME, s->of.volume_id);
	const int64_t news_at = o != NULL ? o->news.at ?: 1 : 0;
	const bool is_news = s->seen_news_at != 0 ? news_at != s->seen_news_at
						  : news_at > s->began_at;

	if (o == NULL)
		return;
	if ((o->state == VOLUME_NEW && s->good_at != 0 &&
	     !str_empty(o->node_id)) ||
	    (is_news && (o->news.turn == VOLUME_EMPTIED ||
			 o->news.turn == VOLUME_ABANDONED)))
		start_over(v, s, o);
	if (s->seen_news_at != news_at)
		((struct backup_series *)homes_edit(v, s))->seen_news_at =
			news_at;
}

/* ---- all series ---------------------------------------------------------- */

/* Returns whether a node without such a volume has the name of its home. */
static bool
has_successor(struct homes_view *v, const struct volume_object *o)
{
	state_each (struct node_object, n, v->state, OBJECT_NODE)
		if (str_eq(node_name(n), o->hostname) &&
		    n->head.created_at > o->head.created_at &&
		    homes_at(v, o->name, n->head.id) == NULL)
			return true;
	return false;
}

/* Such a volume would compete for its name with one that tasks need. */
static bool
is_spare(struct homes_view *v, const struct volume_object *o)
{
	if (claims_current(v, o) != NULL)
		return false;
	if (series_global_user(v, o) != NULL)
		return homes_named(v, o->name).count > 1 &&
		       !has_successor(v, o);
	homes_find_users(v);
	for (uint32_t i = 0; i < v->users.count; i++)
		for (uint32_t k = 0; k < v->users.v[i]->sources.count; k++)
			if (str_eq(v->users.v[i]->sources.v[k].text, o->name))
				return true;
	return homes_named(v, o->name).count > 1;
}

/* It is likely to be newer than any backup, so a user has to choose. */
static bool
has_standby(const struct homes_view *v, const struct volume_object *o)
{
	for (uint32_t i = 0; i < o->standbys.count; i++)
		if (jobs_node_is_up(v, o->standbys.v[i].node_id) &&
		    standbys_fact(v, o, o->standbys.v[i].node_id) != NULL)
			return true;
	return false;
}

static bool
is_away(struct homes_view *v, const struct volume_object *o)
{
	return o != NULL && !str_empty(o->node_id) &&
	       !jobs_node_is_up(v, o->node_id);
}

bool
series_is_left(struct homes_view *v, const struct backup_series *s)
{
	const struct volume_object *o =
		homes_get(v, OBJECT_VOLUME, s->of.volume_id);

	return s->good_at != 0 && is_away(v, o) && is_spare(v, o);
}

bool
series_is_gone(struct homes_view *v, const struct backup_series *s)
{
	const struct volume_object *o =
		homes_get(v, OBJECT_VOLUME, s->of.volume_id);

	if (s->good_at == 0 || backups_target(v->state) == NULL)
		return false;
	if (s->of.kind == BACKUP_OF_IMAGE)
		return series_image_node(v, s->of.name) == NULL;
	return is_away(v, o) && !is_spare(v, o) && !has_standby(v, o);
}

/* A cluster that is restored must know that it may not use that backup. */
static void
save_choice(struct homes_view *v, const struct backup_series *s)
{
	const bool is_unwanted = series_is_unwanted(v, s);

	if (is_unwanted == s->was_unwanted)
		return;
	((struct backup_series *)homes_edit(v, s))->was_unwanted = is_unwanted;
	save_state(v);
}

/* A node that has not reported to this leader yet may have the image. */
static bool
is_only_in_backup(struct homes_view *v, const struct backup_series *s)
{
	uint64_t key;

	if (s->of.kind != BACKUP_OF_IMAGE || !series_is_gone(v, s) ||
	    reason_is(s->reason, REASON_CANCELLED) ||
	    !image_ref_key(s->of.name, &key))
		return false;
	for (size_t i = 0; i < v->m->nodes.count; i++) {
		const struct sched_node *n = v->m->nodes.v[i];

		if (n->object != NULL && n->object->status.state != NODE_DOWN &&
		    (!n->images_known || sched_node_has_image(n, key)))
			return false;
	}
	return true;
}

/* The origin is only known while a node has the image. */
static void
follow_origin(struct homes_view *v, const struct backup_series *s)
{
	if (s->of.kind == BACKUP_OF_IMAGE &&
	    series_image_node(v, s->of.name) != NULL &&
	    s->tries_registry == image_gc_is_loaded(v->m, s->of.name))
		((struct backup_series *)homes_edit(v, s))->tries_registry =
			!image_gc_is_loaded(v->m, s->of.name);
}

static void
maintain(struct homes_view *v, const struct backup_series *s)
{
	const struct backup_target *target = backups_target(v->state);
	bool scheduled = series_policy(v, &s->of).schedule != NULL &&
			 (target == NULL || !target->read_only);
	struct backup_series *to;

	if (scheduled != (s->scheduled_at != 0)) {
		to = homes_edit(v, s);
		to->scheduled_at = scheduled ? v->now.wall_ns : 0;
		to->failures = 0;
	}
	if (s->is_lost && !series_is_gone(v, s)) {
		to = homes_edit(v, s);
		to->is_lost = false;
		to->failures = 0;
		inquiry_begin(v, v->m->rand_state, to);
	} else if (!s->is_lost && is_only_in_backup(v, s)) {
		to = homes_edit(v, s);
		to->is_lost = true;
		to->failures = 0;
	} else if (s->of.kind == BACKUP_OF_IMAGE && s->failures == 0 &&
		   reason_is(s->reason, REASON_CANCELLED) &&
		   !series_is_gone(v, s)) {
		to = homes_edit(v, s);
		/* The next loss must not count as cancelled. */
		to->err = to->reason = NULL;
	}
	follow_origin(v, s);
	usage_follow(v, s);
	save_choice(v, s);
	follow_volume(v, s);
}

static bool
is_obsolete(const struct homes_view *v, const struct backup_series *s,
	    const struct map *images)
{
	if (s->of.kind == BACKUP_OF_IMAGE)
		return map_get(images, str_or(s->of.name, "")) == NULL;
	return s->of.kind == BACKUP_OF_VOLUME && str_empty(s->node_id) &&
	       homes_get(v, OBJECT_VOLUME, s->of.volume_id) == NULL;
}

struct object_span
series_in_focus(struct homes_view *v)
{
	LIST_OF(const void *) some = { 0 };

	if (focus_is_wide(v->focus))
		return state_all(v->state, OBJECT_SERIES);
	tags_each (struct backup_series, s, v->state, SERIES_NAMED, "")
		if (s->of.kind != BACKUP_OF_IMAGE || focus_has_images(v->focus))
			*array_push(&some, &v->arena) = s;
	for (uint32_t i = 0; i < v->focus->names[FOCUS_VOLUME].count; i++)
		tags_each (struct backup_series, s, v->state, SERIES_NAMED,
			   v->focus->names[FOCUS_VOLUME].v[i])
			*array_push(&some, &v->arena) = s;
	return (struct object_span){ some.v, some.count };
}

void
series_step(struct plan *p)
{
	struct homes_view *v = &p->homes;
	const struct object_span all = series_in_focus(v);
	const struct cluster *c = state_cluster(v->state);
	struct volumes volumes = homes_in_focus(v);
	owned(map_fini) struct map images = { .seed = p->m->index.seed };

	for (uint32_t i = 0; i < volumes.count && !plan_is_full(p); i++)
		if (series_volume_policy(v, volumes.v[i]).schedule != NULL)
			(void)series_need(v, volumes.v[i]);
	if (c->backup_target != NULL) {
		(void)series_find_or_add(v, &series_state);
		if (focus_has_images(v->focus))
			series_add_images(v, &images);
	}
	for (size_t i = 0; i < all.count && !plan_is_full(p); i++) {
		const struct backup_series *s = all.v[i];

		s = homes_get(v, OBJECT_SERIES, s->head.id);
		if (is_obsolete(v, s, &images))
			homes_delete(v, s);
		else
			maintain(v, s);
	}
}

static bool
has_changed_since(const struct state *state, enum object_type type, int64_t ns)
{
	state_each (struct object, o, state, type)
		if (o->updated_at >= ns)
			return true;
	return false;
}

bool
series_state_is_outdated(const struct homes_view *v)
{
	const struct backup_series *state = series_get(v, &series_state);

	return state != NULL &&
	       (has_changed_since(v->state, OBJECT_SERVICE, state->good_at) ||
		has_changed_since(v->state, OBJECT_SECRET, state->good_at) ||
		has_changed_since(v->state, OBJECT_CONFIG, state->good_at) ||
		has_changed_since(v->state, OBJECT_ENTRY, state->good_at));
}

/* The data may need the images and secrets that it was written with. */
static bool
is_ahead_of_state(const struct homes_view *v, const struct backup_series *s)
{
	return s->of.kind == BACKUP_OF_VOLUME && series_state_is_outdated(v);
}

/* A restored cluster brings back only the series in its state. So the state
 * follows each first backup, and each backup from a new home: with an earlier
 * home in the tables, that host's older copy would be mistaken for the live
 * one. */
static void
note_good(struct job_turn *t, struct backup_series *s)
{
	const struct node_object *n = homes_node(t->v, t->j->node_id);

	if ((s->good_at == 0 && s->of.kind != BACKUP_OF_STATE) ||
	    (s->of.kind == BACKUP_OF_VOLUME &&
	     (!str_eq(s->node_id, t->j->node_id) ||
	      (s->good_epoch != 0 && s->good_epoch != t->j->epoch))) ||
	    is_ahead_of_state(t->v, s))
		due_add_run(t->v, t->m->rand_state, &series_state, t->j->run);
	s->good_at = t->j->started_at;
	s->good_epoch = t->j->epoch;
	s->good_index = t->j->head.version.index;
	s->good_run = arena_strdup(object_arena(s), t->j->run);
	s->good_lineage = arena_strdup(object_arena(s), evidence_lineage(t));
	s->is_passed_over = s->was_unwanted = s->is_missing = false;
	s->doubted_epoch = 0;
	s->node_id = arena_strdup(object_arena(s), t->j->node_id);
	s->hostname =
		arena_strdup(object_arena(s), n != NULL ? node_name(n) : "");
}

void
series_note(struct job_turn *t)
{
	const struct backup_job *j = t->j;
	const struct backup_series *from = series_get(t->v, &j->of);
	struct backup_series *s;

	if (from == NULL ||
	    !(j->verb == BACKUP_SAVE || (j->recovers && from->is_lost)))
		return;
	s = homes_edit(t->v, from);
	s->tried_at = t->v->now.wall_ns;
	s->failures = str_empty(j->err) ? 0 : s->failures + 1;
	s->is_unseen = j->is_detached && s->failures > 0;
	s->err = arena_strdup(object_arena(s), j->err);
	s->reason = arena_strdup(object_arena(s), j->reason);
	if (j->verb == BACKUP_SAVE && j->data_at != 0)
		note_good(t, s);
	if (j->recovers && str_empty(j->err))
		s->is_lost = false;
}
