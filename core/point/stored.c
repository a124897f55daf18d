/*
 * stored.c - a return whose data is stored in the backup target. Its point has
 * only the stack's state. restic writes the fill's incoming copies, so the data
 * is not copied again. A folder is the exception: restic writes an incoming
 * copy of its own, from which the node fills the folder.
 */
#include <errno.h>

#include "core/api/secret.h"
#include "core/backup/backups.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/homes/stay.h"
#include "core/manager/references.h"
#include "core/manager/rotation.h"
#include "core/manager/scheduler/image_gc.h"
#include "core/model/naming.h"
#include "core/point/stored.h"

#define FOLDER_COPY_NAME "restore"
#define IMAGE_REPORT_NS (60 * NS_PER_S)
#define POLL_NS (100 * NS_PER_MS)

static void
warn(struct stored *w, const char *text)
{
	strings_add(&w->warnings, w->c->a, text);
}

/* ---- the state ----------------------------------------------------------- */

static int
read_body(struct stored *w, struct err *e)
{
	const struct control *c = w->c;
	struct stack_restore body = { 0 };
	int r;

	if (model_json_read(&stack_restore_type, c->r->body, c->r->body_len,
			    c->a, &body, e) < 0)
		return -EINVAL;
	r = stack_backup_read(&body, c->a, &w->backup, e)
		    ?: backups_read_source(c->env->state, w->backup.source,
					   c->a, &w->source, e);
	for (uint32_t i = 0; r == 0 && i < w->backup.state.services.count; i++)
		if (!str_eq(kvs_get(&w->backup.state.services.v[i].spec.labels,
				    STACK_LABEL),
			    w->stack))
			return err_set(e, -EINVAL,
				       "the backup is not of stack %s",
				       w->stack);
	return r;
}

/* A network from outside the stack may have been created again. */
static int
find_networks(struct stored *w, struct task_spec *t, struct err *e)
{
	for (uint32_t i = 0; i < t->networks.count; i++) {
		const char *id = str_or(t->networks.v[i].target, "");
		const char *name = kvs_get(&w->backup.networks, id);
		const struct network *n;

		if (name == NULL ||
		    state_get(w->v->state, OBJECT_NETWORK, id) != NULL)
			continue;
		n = state_named(w->v->state, OBJECT_NETWORK, name);
		if (n == NULL)
			return err_set(e, -ENOENT,
				       "the stack used the external network "
				       "%.100s: create it first, with \"swarm "
				       "network create\"",
				       name);
		t->networks.v[i].target = n->head.id;
	}
	return 0;
}

/* As in a rollback, data that "secret update" has replaced does not return. */
static bool
is_rotated(struct stored *w, const struct content *was)
{
	const struct content_owner *o =
		state_get(w->v->state, OBJECT_SECRET, str_or(was->owner, ""));

	if (o == NULL || o->rotated_after == 0 ||
	    was->head.made > o->rotated_after ||
	    rotation_is_waived(&w->c->r->params.accept, o->spec.name))
		return false;
	capture_forget(&w->backup.state, o, w->c->a);
	warn(w, arena_printf(w->c->a, "The %s.",
			     rotation_advice(o->spec.name, w->c->a)));
	return true;
}

static void
add_content(struct stored *w, const struct content *was)
{
	struct content *to;

	if (homes_get(w->v, OBJECT_CONTENT, was->head.id) != NULL ||
	    is_rotated(w, was))
		return;
	to = homes_new(w->v, OBJECT_CONTENT, was->head.id);
	model_copy(&content_type,
		   &(struct content){ { .id = was->head.id },
				      was->owner,
				      was->is_template,
				      .data = was->data },
		   object_arena(to), to);
	*array_push(&w->added, w->c->a) = to;
}

/* ---- the nodes ----------------------------------------------------------- */

static bool
can_take(struct stored *w, const struct snapshot *s,
	 const struct node_object *n)
{
	const struct stack_state *state = &w->backup.state;

	if (n == NULL || n->status.state != NODE_READY ||
	    n->spec.availability != NODE_ACTIVE || homes_is_lost(w->v, n))
		return false;
	for (uint32_t i = 0; i < state->services.count; i++)
		for (uint32_t k = 0; k < s->uses.count; k++)
			if (str_eq(s->uses.v[k].service,
				   state->services.v[i].spec.name) &&
			    !stay_suits(&state->services.v[i].spec.task, n))
				return false;
	/* Each replica has its own volume of this name. */
	for (uint32_t i = 0; i < w->placed.count; i++)
		if (str_eq(w->placed.v[i].name, s->name) &&
		    str_eq(w->placed.v[i].node_id, n->head.id))
			return false;
	return true;
}

/* Returns the volume that has taken the place of s, or NULL. */
static const struct volume_object *
successor_of(struct stored *w, const struct snapshot *s)
{
	const struct volumes all = homes_named(w->v, s->name);
	const struct volume_object *only = NULL;
	unsigned count = 0;

	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume_object *o = all.v[i];

		if (str_empty(o->node_id))
			continue;
		if (str_eq(o->head.id, s->volume_id))
			return o;
		for (uint32_t k = 0; k < s->uses.count; k++)
			if (claim_exists(o, s->uses.v[k].service,
					 s->uses.v[k].slot))
				return o;
		only = o;
		count++;
	}
	for (uint32_t i = 0; i < w->backup.parts.count; i++)
		count += str_eq(w->backup.parts.v[i].of.name, s->name);
	return count == 2 ? only : NULL;
}

/* The volumes of one task have to be on one node, so those that need a new
 * node follow the volumes that already have one. */
static const struct node_object *
choose_node(struct stored *w, const struct snapshot *s)
{
	for (uint32_t i = 0; i < w->placed.count; i++)
		if (data_share_use(&w->placed.v[i], s))
			return homes_node(w->v, w->placed.v[i].node_id);
	if (can_take(w, s, homes_node(w->v, s->node_id)))
		return homes_node(w->v, s->node_id);
	for (uint32_t i = 0; i < w->placed.count; i++)
		if (can_take(w, s, homes_node(w->v, w->placed.v[i].node_id)))
			return homes_node(w->v, w->placed.v[i].node_id);
	state_each (struct node_object, n, w->v->state, OBJECT_NODE)
		if (can_take(w, s, n))
			return n;
	return NULL;
}

/* Places the parts whose volume is on a working node, or else the others. */
static int
place(struct stored *w, bool at_home, struct err *e)
{
	for (uint32_t i = 0; i < w->backup.parts.count; i++) {
		struct snapshot *s = &w->backup.parts.v[i].of;
		const struct volume_object *o = successor_of(w, s);
		const struct node_object *n =
			o != NULL ? homes_node(w->v, o->node_id) : NULL;

		if ((n != NULL && !homes_is_lost(w->v, n)) != at_home)
			continue;
		n = at_home ? n : choose_node(w, s);
		if (n == NULL)
			return err_set(e, -EBUSY,
				       "no ready and active node can run the "
				       "services of %s: add a node that "
				       "satisfies their constraints",
				       stay_word(s->name, w->c->a));
		s->volume_id = o != NULL ? o->head.id : s->volume_id;
		s->node_id = n->head.id;
		s->hostname = node_name(n);
		s->path = NULL;
		s->id = source_is_path(s->name) &&
					str_eq(w->stack, w->c->r->target)
				? homes_new_id(w->v, w->c->env->rand_state)
				: NULL;
		*array_push(&w->placed, w->c->a) = *s;
	}
	return 0;
}

/* ---- the request --------------------------------------------------------- */

/* Returns the volumes that the stack writes to, and the backup does not have.
 */
static struct strings
find_uncovered(struct stored *w)
{
	const struct stack_state *state = &w->backup.state;
	struct strings ret = { 0 };

	for (uint32_t i = 0; i < state->services.count; i++) {
		const struct sources all = sources_of(
			NULL, &state->services.v[i].spec.task, w->c->a);

		for (uint32_t k = 0; k < all.count; k++) {
			const struct source *src = &all.v[k];
			bool is_covered = !src->writes || !src->may_tie ||
					  src->per_slot || src->per_node;

			for (uint32_t at = 0; at < w->placed.count; at++)
				is_covered |= source_overlaps(
					w->placed.v[at].name, src->text);
			if (!is_covered)
				strings_add(&ret, w->c->a, src->text);
		}
	}
	return ret;
}

static const struct point *
add_point(struct stored *w)
{
	struct point like = {
		.head.id = homes_new_id(w->v, w->c->env->rand_state),
		.stack = w->stack,
		.origin = POINT_FOR_COPY,
		.author = history_author(w->c),
		.phase = POINT_READY,
		.state = w->backup.state,
	};
	struct point *p = homes_new(w->v, OBJECT_POINT, like.head.id);

	model_copy(&point_type, &like, object_arena(p), p);
	for (uint32_t i = 0; i < w->backup.parts.count; i++)
		if (w->backup.parts.v[i].is_data)
			*array_push(&like.snapshots, w->c->a) =
				w->backup.parts.v[i].of;
	like.uncovered = find_uncovered(w);
	like.snapshots = data_outermost(w->v, like.snapshots);
	return arena_dup(w->c->a, &like, sizeof(like));
}

int
stored_begin(struct stored *w, const struct point **ret, struct err *e)
{
	struct stack_state *state = &w->backup.state;
	int r = read_body(w, e);

	for (uint32_t i = 0; r == 0 && i < state->services.count; i++)
		r = find_networks(w, &state->services.v[i].spec.task, e);
	if (r == 0)
		r = place(w, true, e) ?: place(w, false, e);
	if (r < 0)
		return r;
	for (uint32_t i = 0; i < w->backup.contents.count; i++)
		add_content(w, &w->backup.contents.v[i]);
	*ret = add_point(w);
	return 0;
}

/* ---- the jobs ------------------------------------------------------------ */

static void
add_job(struct stored *w, const struct fill *f, struct backup_job j,
	struct backup_delivery delivery)
{
	j.verb = BACKUP_RESTORE;
	j.run = f->head.id;
	j.delivery = &delivery;
	j.source = w->source;
	(void)due_add_job(w->v, w->c->env->rand_state, &j);
}

/* The job has an ID of its own for the volume, which only the fill changes. */
static struct backup_job
job_of(struct stored *w, const struct stack_backup_part *p)
{
	return (struct backup_job){
		.of = { BACKUP_OF_VOLUME, p->of.name, p->repository,
			homes_new_id(w->v, w->c->env->rand_state) },
		.node_id = p->of.node_id,
		.as = p->of.name,
		.snapshot = p->of.backup_id,
	};
}

static void
restore_item(struct stored *w, const struct fill *f,
	     const struct stack_backup_part *p, const struct fill_item *item)
{
	struct backup_job j = job_of(w, p);
	struct backup_delivery to = { item->volume_id,
				      .epoch = item->next_epoch };

	j.as = item->name;
	if (source_is_path(item->name)) {
		j.as = FOLDER_COPY_NAME;
		to = (struct backup_delivery){ item->from.id, .epoch = 1 };
	}
	add_job(w, f, j, to);
}

/* A read-only mount or a single file may be a part of the user's checkout, so
 * it is never replaced. */
static void
restore_if_missing(struct stored *w, const struct fill *f,
		   const struct stack_backup_part *p)
{
	const struct snapshot *s = &p->of;
	const struct volume_report *r = homes_report(w->v, s->node_id);
	const struct path_fact *path =
		r != NULL ? volume_report_path(r, s->name) : NULL;
	const bool is_there = path != NULL ? path->exists
					   : !source_is_path(s->name) &&
						     successor_of(w, s) != NULL;

	for (uint32_t i = 0; i < f->items.count; i++)
		if (source_overlaps(f->items.v[i].name, s->name))
			return;
	warn(w, arena_printf(w->c->a,
			     is_there ? "The %s on %s is read-only or a single "
					"file, so it keeps its current "
					"contents."
				      : "The %s will be restored on %s, unless "
					"it exists there.",
			     stay_word(s->name, w->c->a), s->hostname));
	if (!is_there)
		add_job(w, f, job_of(w, p),
			(struct backup_delivery){
				.is_optional = source_is_path(s->name) });
}

/* A pulled image may still be in its registry. */
static void
restore_images(struct stored *w, const struct fill *f)
{
	struct reference_list l = { .a = w->c->a };
	struct strings seen = { 0 };

	references_add_stack(&l, f->stack, &w->backup.state);
	for (uint32_t i = 0; w->v->m != NULL && i < l.all.count; i++) {
		const struct reference *r = &l.all.v[i];
		struct backup_subject of;

		if (r->kind != REF_IMAGE)
			continue;
		of = series_image_subject(r->name, r->pin, w->c->a);
		if (strings_has(&seen, of.name) ||
		    !image_gc_is_nowhere(w->v->m, of.name))
			continue;
		strings_add(&seen, w->c->a, of.name);
		add_job(w, f, (struct backup_job){ .of = of, .as = of.name },
			(struct backup_delivery){
				.is_optional =
					r->pin != NULL &&
					str_empty(r->pin->architecture) });
	}
}

void
stored_start(struct stored *w, struct fill *f)
{
	f->is_from_backup = true;
	restore_images(w, f);
	for (uint32_t i = 0; i < w->backup.parts.count; i++) {
		const struct stack_backup_part *p = &w->backup.parts.v[i];

		for (uint32_t k = 0; k < f->items.count; k++)
			if (str_eq(f->items.v[k].from.backup_id,
				   p->of.backup_id))
				restore_item(w, f, p, &f->items.v[k]);
		if (!p->is_data && str_eq(f->stack, w->stack))
			restore_if_missing(w, f, p);
	}
}

/* ---- the fill ------------------------------------------------------------ */

const char *
stored_obstacle(struct homes_view *v, const struct fill *f)
{
	state_each (struct backup_job, j, v->state, OBJECT_BACKUP_JOB)
		if (j->delivery != NULL && str_eq(j->run, f->head.id) &&
		    !str_empty(j->err) && !j->delivery->is_optional)
			return arena_printf(&v->arena, "cannot restore %s: %s",
					    series_word(&j->of, &v->arena),
					    j->err);
	return NULL;
}

/* The commit needs each image in a node's report. */
bool
stored_has_arrived(struct plan *p, const struct fill *f)
{
	state_each (struct backup_job, j, p->m->state, OBJECT_BACKUP_JOB) {
		if (!str_eq(j->run, f->head.id))
			continue;
		if (j->phase != BACKUP_ENDED)
			return false;
		if (j->of.kind == BACKUP_OF_IMAGE && str_empty(j->err) &&
		    image_gc_is_nowhere(p->m, j->of.name) &&
		    !plan_has_lasted(p, j->phase_at, IMAGE_REPORT_NS)) {
			plan_wake_at(p, p->now.wall_ns + POLL_NS);
			return false;
		}
	}
	return true;
}
