/*
 * restore.c - chooses the node for a restored volume, and makes the copy that
 * restic has filled the live one (core/manager/homes/replace.h).
 */
#include "core/backup/backups_impl.h"
#include "core/base/str.h"
#include "core/manager/homes/cargo.h"
#include "core/manager/homes/replace.h"
#include "core/manager/homes/stay.h"
#include "core/model/disk_space.h"
#include "core/model/naming.h"

#define REPORT_NS (10 * MINUTE_NS)

/* ---- the node ------------------------------------------------------------ */

static bool
is_candidate(struct homes_view *v, const struct cargo *c,
	     const struct node_object *n)
{
	return n != NULL && n->status.state == NODE_READY &&
	       n->spec.availability <= NODE_ACTIVE && !homes_is_lost(v, n) &&
	       n->status.disk != DISK_FULL &&
	       disk_level_of_volumes(&n->status) != DISK_FULL &&
	       homes_report(v, n->head.id) != NULL && cargo_suits(c, n) &&
	       cargo_namesake(v, c, n->head.id) == NULL;
}

/* Lower is better: the node with other data of the same task, the one with the
 * old home's name, the one with the fewest volumes. UINT64_MAX: a volume of the
 * same name is there, or on its way. */
static uint64_t
cost_of(struct homes_view *v, const struct volume_object *o,
	const struct node_object *n)
{
	struct volumes all = homes_all(v);
	bool together = false;
	uint64_t count = 0;

	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume_object *x = all.v[i];
		const struct backup_series *s = series_of_volume(v->state, x);

		s = s != NULL ? homes_get(v, OBJECT_SERIES, s->head.id) : NULL;
		if (!str_eq(s != NULL && s->is_lost ? s->new_home : x->node_id,
			    n->head.id) ||
		    str_eq(x->head.id, o->head.id))
			continue;
		if (str_eq(x->name, o->name))
			return UINT64_MAX;
		together |= claims_overlap(o, x);
		count++;
	}
	return together ? 0 : str_eq(node_name(n), o->hostname) ? 1 : 2 + count;
}

static struct cargo
cargo_of_global(struct homes_view *v, const struct service *s,
		const char *node_id)
{
	struct volumes all = homes_all(v);
	struct cargo c = { 0 };

	array_add(&c.passengers, &v->arena)->s = s;
	for (uint32_t i = 0; i < all.count; i++)
		if (str_eq(all.v[i]->node_id, node_id) &&
		    series_is_of_global(v->state, s, all.v[i], &v->arena))
			*array_push(&c.volumes, &v->arena) = all.v[i];
	return c;
}

static struct cargo
cargo_of(struct homes_view *v, const struct volume_object *o)
{
	const struct service *global = series_global_user(v, o);
	struct cargo c = { 0 };

	if (global != NULL && claims_current(v, o) == NULL)
		return cargo_of_global(v, global, o->node_id);
	if (homes_node(v, o->node_id) != NULL) {
		cargo_find(v, o, &c);
		return c;
	}
	*array_add(&c.volumes, &v->arena) = o;
	if (claims_current(v, o) != NULL)
		array_add(&c.passengers, &v->arena)->s = claims_current(v, o);
	return c;
}

const struct node_object *
restore_choose_node(struct homes_view *v, const struct volume_object *o)
{
	const struct node_object *best = NULL;
	uint64_t least = UINT64_MAX;
	struct cargo c;

	if (jobs_node_is_up(v, o->node_id) && !homes_is_on_failed_disk(v, o))
		return homes_node(v, o->node_id);
	c = cargo_of(v, o);
	state_each (struct node_object, n, v->state, OBJECT_NODE) {
		uint64_t cost =
			is_candidate(v, &c, n) ? cost_of(v, o, n) : UINT64_MAX;

		if (cost < least) {
			least = cost;
			best = n;
		}
	}
	return best;
}

static void
set_new_home(struct homes_view *v, const struct backup_series *s,
	     const struct node_object *n)
{
	struct backup_series *to = homes_edit(v, s);

	to->new_home = arena_strdup(object_arena(to), n->head.id);
}

/* Volumes of a stack that shared a node failed over from one instant, and
 * should do so again. A volume that n does not suit makes its own choice. */
static void
keep_stack_together(struct homes_view *v, const struct volume_object *o,
		    const struct node_object *n)
{
	const char *stack = claims_stack(v, o);
	const struct volumes all = stack != NULL ? homes_of_stack(v, stack)
						 : (struct volumes){ 0 };

	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume_object *x = all.v[i];
		const struct backup_series *s = series_of_volume(v->state, x);

		s = s != NULL ? homes_get(v, OBJECT_SERIES, s->head.id) : NULL;
		if (s != NULL && s->is_lost && str_empty(s->new_home) &&
		    str_eq(x->node_id, o->node_id) &&
		    cost_of(v, x, n) != UINT64_MAX)
			set_new_home(v, s, n);
	}
}

/* The choice holds for all volumes that tasks connect with this one. */
const struct node_object *
restore_new_home(struct job_turn *t)
{
	const struct backup_series *s = series_get(t->v, &t->j->of);
	const struct node_object *n = homes_node(t->v, s->new_home);
	struct cargo c;

	if (t->o == NULL)
		return NULL;
	c = cargo_of(t->v, t->o);
	if (is_candidate(t->v, &c, n))
		return n;
	n = restore_choose_node(t->v, t->o);
	if (n == NULL)
		return NULL;
	for (uint32_t i = 0; i < c.volumes.count; i++) {
		s = series_of_volume(t->v->state, c.volumes.v[i]);
		if (s != NULL)
			set_new_home(t->v, s, n);
	}
	keep_stack_together(t->v, t->o, n);
	return n;
}

/* ---- the new copy -------------------------------------------------------- */

static bool
is_folder(const struct backup_job *j)
{
	return j->as[0] == '/';
}

static struct replacement
replacement_of(const struct backup_job *j)
{
	return (struct replacement){ j->head.id, j->node_id, j->of.volume_id,
				     j->as, j->next_epoch };
}

/* A rollback may also come between the request and the job. */
bool
restore_is_of_undone(const struct homes_view *v, const struct backup_job *j)
{
	const struct backup_series *s = series_get(v, &j->of);

	return j->verb == BACKUP_RESTORE && j->at == 0 &&
	       str_empty(j->snapshot) && !j->follows && s != NULL &&
	       str_eq(s->of.volume_id, j->of.volume_id) &&
	       (j->recovers ? series_is_unwanted(v, s)
			    : series_is_undone(v, s));
}

/* Otherwise the volume would count as missing. */
bool
restore_is_reported(const struct homes_view *v, const struct backup_job *j)
{
	const struct volume_report *r = homes_report(v, j->node_id);
	const struct path_fact *path =
		r != NULL ? volume_report_path(r, j->as) : NULL;

	return is_folder(j) ? path != NULL && path->exists
			    : replace_copy(v, replacement_of(j)) != NULL;
}

/* A restored cluster may not know its last backup. s may be NULL. */
static bool
passes_over_last(const struct backup_job *j, const struct backup_series *s)
{
	if (s == NULL || j->recovers || s->doubted_epoch != 0)
		return false;
	return (j->follows || j->at != 0 || !str_empty(j->snapshot)) &&
	       !str_eq(j->made_by, s->good_run);
}

static void
switch_over(struct job_turn *t)
{
	const struct backup_job *j = t->j;
	const struct backup_series *s = series_get(t->v, &j->of);
	struct volume_object *o =
		replace_commit(t->v, replacement_of(j), j->data_at);

	homes_restore_labels(t->v, o, s);
	replace_note_original(t->v, o, j->of.name);
	series_note_choice(t->v, o, passes_over_last(j, s));
	if (j->recovers && !str_empty(j->made_by)) {
		struct backup_series *to = homes_edit(t->v, s);

		to->restored_run = arena_strdup(object_arena(to), j->made_by);
	}
	if (s != NULL && s->good_at == 0 && str_eq(s->of.volume_id, o->head.id))
		((struct backup_series *)homes_edit(t->v, s))->good_at =
			j->data_at;
}

void
restore_commit(struct job_turn *t)
{
	const struct backup_job *j = t->j;
	const struct volume_object *there = homes_at(t->v, j->as, j->node_id);
	bool waits = false;
	const char *mixture = together_obstacle(t, &waits);

	if (mixture != NULL) {
		jobs_fail(t, "%s", mixture);
	} else if (waits) {
		jobs_wait(t, "the other volumes", 0);
	} else if (is_folder(j) && t->o == NULL) {
		jobs_advance(t);
	} else if (there != NULL && !str_eq(there->head.id, j->of.volume_id)) {
		jobs_fail(t,
			  "node %s now has another %s: restore it under a "
			  "different name with --as",
			  there->hostname, stay_word(j->as, t->a));
	} else if (jobs_awaited(t->v, j) != NULL) {
		jobs_wait(t, jobs_awaited(t->v, j), 0);
	} else if (!restore_is_reported(t->v, j)) {
		jobs_wait(t, "its node to report the new copy", REPORT_NS);
	} else {
		switch_over(t);
		jobs_advance(t);
	}
}

void
restore_arrive(struct job_turn *t)
{
	const enum arrival is = replace_arrival(t->v, replacement_of(t->j));

	if (is == ARRIVAL_AWAITED) {
		jobs_wait(t,
			  jobs_node_is_up(t->v, t->j->node_id)
				  ? "the containers on the previous primary "
				    "copy to stop"
				  : "its node, which is down",
			  0);
		return;
	}
	if (is == ARRIVAL_LOST && !is_folder(t->j))
		jobs_fail(t, "the new copy was lost or abandoned: try again");
	if (t->j->is_partial)
		jobs_fail(t, "only part of the data was %s",
			  str_or(t->j->result, "restored"));
	jobs_advance(t);
}

void
restore_orders(struct homes_view *v, struct addressed_orders *to)
{
	state_each (struct backup_job, j, v->state, OBJECT_BACKUP_JOB)
		if (j->phase == BACKUP_ARRIVE && !is_folder(j))
			*array_push(&to->all, &v->arena) =
				replace_order(replacement_of(j), j->marks_copy);
}
