/* data.c - finds the data of a stack, and looks at its snapshots. */
#include <errno.h>
#include <string.h>

#include "core/api/stack/stack.h"
#include "core/backup/demand.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/codec/strings.h"
#include "core/manager/homes/backed_up.h"
#include "core/manager/homes/stay.h"
#include "core/model/disk_space.h"
#include "core/model/naming.h"
#include "core/protocol/volume/volume_job.h"
#include "core/model/text.h"
#include "core/point/yield.h"
#include "core/protocol/volume/unnamed.h"
#include "core/model/stack/protect.h"
#include "core/state/tags.h"

/* ---- stacks -------------------------------------------------------------- */

struct stack_settings
data_settings(const struct state *s, const char *stack)
{
	struct stack_settings ret = { 0 };

	tags_each (struct service, o, s, SERVICES_OF_STACK, stack)
		stack_settings_add(&ret, &o->spec);
	return ret;
}

static const struct service *
first_labeled(const struct state *s, const char *stack, const char *key)
{
	tags_each (struct service, o, s, SERVICES_OF_STACK, stack)
		if (key == NULL || kvs_get(&o->spec.labels, key) != NULL)
			return o;
	return NULL;
}

struct strings
data_stacks(struct homes_view *v, const char *key)
{
	const struct object_span all =
		key != NULL ? tags_find(v->state, SERVICES_LABELED, key)
			    : state_all(v->state, OBJECT_SERVICE);
	struct strings ret = { 0 };

	if (!focus_is_wide(v->focus)) {
		const struct strings *names = &v->focus->names[FOCUS_STACK];

		for (uint32_t i = 0; i < names->count && all.count > 0; i++)
			if (first_labeled(v->state, names->v[i], key) != NULL)
				*array_push(&ret, &v->arena) = names->v[i];
		return ret;
	}
	for (size_t i = 0; i < all.count; i++) {
		const char *stack = stack_of(all.v[i]);

		if (stack != NULL &&
		    first_labeled(v->state, stack, key) == all.v[i])
			*array_push(&ret, &v->arena) = stack;
	}
	return ret;
}

const char *
data_rename(const char *name, const char *from, const char *to, struct arena *a)
{
	const char *prefix = arena_printf(a, "%s_", from);

	return arena_printf(
		a, "%s_%s", to,
		name + (str_starts(name, prefix) ? strlen(prefix) : 0));
}

/* ---- their volumes ------------------------------------------------------- */

static const char *
target_of(const struct service *s, const struct source *src, struct arena *a)
{
	const struct container_spec *c = s->spec.task.container;

	for (uint32_t i = 0; src->unnamed == NULL && i < c->mounts.count; i++) {
		const char *text = str_or(c->mounts.v[i].source, "");

		if (str_eq(text, src->text) ||
		    str_eq(path_clean(text, a), src->text))
			return c->mounts.v[i].target;
	}
	return src->unnamed;
}

static void
add_use(struct homes_view *v, struct snapshot *to, const struct service *s,
	const struct source *src, uint64_t slot)
{
	*array_push(&to->uses, &v->arena) = (struct snapshot_use){
		s->spec.name, slot, target_of(s, src, &v->arena),
		mode_is_per_node(mode_of(&s->spec)),
		.unnamed_of = src->unnamed != NULL ? unnamed_key_of(s) : NULL
	};
}

/* Returns the source by which a global service has o, or NULL. */
static const struct source *
global_source(struct homes_view *v, const struct user *u,
	      const struct volume_object *o)
{
	if (!mode_is_per_node(mode_of(&u->s->spec)) || o->kind != VOLUME_PLAIN)
		return NULL;
	for (uint32_t i = 0; i < u->sources.count; i++)
		if (str_eq(source_name(&u->sources.v[i], u->s, 0,
				       homes_node(v, o->node_id), &v->arena),
			   o->name))
			return &u->sources.v[i];
	return NULL;
}

struct snapshot
data_of_volume(const struct volume_object *o)
{
	return (struct snapshot){ o->name, o->head.id, o->epoch, o->node_id,
				  .hostname = o->hostname };
}

/* Returns whether one of the stack's tasks writes to o. */
static bool
find_uses(struct homes_view *v, const char *stack,
	  const struct volume_object *o, struct snapshot *to)
{
	bool writes = false;

	for (uint32_t i = 0; i < o->claims.count; i++) {
		const struct volume_claim *c = &o->claims.v[i];
		const struct source *src = claim_source(v, o, c);
		const struct service *s =
			src != NULL ? homes_user(v, c->service)->s : NULL;

		if (s == NULL || !str_eq(stack_of(&s->head), stack))
			continue;
		add_use(v, to, s, src, c->slot);
		writes |= src->writes;
	}
	tags_each (struct service, s, v->state, SERVICES_OF_STACK, stack) {
		const struct user *u = homes_user(v, s->spec.name);
		const struct source *src =
			u != NULL ? global_source(v, u, o) : NULL;

		if (src == NULL)
			continue;
		add_use(v, to, u->s, src, 0);
		writes |= src->writes;
	}
	return writes;
}

static bool
can_be_copied(const struct homes_view *v, const struct volume_object *o)
{
	const struct volume_report *r = homes_report(v, o->node_id);
	const struct path_fact *f =
		r != NULL ? volume_report_path(r, o->name) : NULL;

	return o->kind == VOLUME_PLAIN ||
	       (o->kind == VOLUME_FOLDER && (f == NULL || !f->is_file));
}

static bool
is_within(const char *path, const char *folder)
{
	return source_is_path(path) && source_overlaps(path, folder) &&
	       strlen(path) > strlen(folder);
}

bool
data_share_use(const struct snapshot *x, const struct snapshot *y)
{
	for (uint32_t i = 0; i < x->uses.count; i++)
		for (uint32_t k = 0; k < y->uses.count; k++)
			if (str_eq(x->uses.v[i].service,
				   y->uses.v[k].service) &&
			    x->uses.v[i].slot == y->uses.v[k].slot &&
			    !x->uses.v[i].is_global)
				return true;
	return false;
}

/* A folder within another one is a part of that one's snapshot. */
struct snapshots
data_outermost(struct homes_view *v, struct snapshots all)
{
	struct snapshots ret = { 0 };

	for (uint32_t i = 0; i < all.count; i++) {
		bool is_part = false;

		for (uint32_t k = 0; k < all.count; k++)
			is_part |= str_eq(all.v[i].node_id, all.v[k].node_id) &&
				   is_within(all.v[i].name, all.v[k].name);
		if (!is_part)
			*array_push(&ret, &v->arena) = all.v[i];
	}
	return ret;
}

static void
add_uncovered_folders(struct homes_view *v, const struct user *u,
		      struct stack_data *to)
{
	for (uint32_t i = 0; i < u->sources.count; i++) {
		const struct source *src = &u->sources.v[i];
		bool is_covered = !src->folder || !src->writes || src->device ||
				  str_ends(src->text, ".sock");

		for (uint32_t k = 0; k < to->snapshots.count; k++)
			is_covered |=
				str_eq(src->text, to->snapshots.v[k].name) ||
				is_within(src->text, to->snapshots.v[k].name);
		if (!is_covered && !strings_has(&to->uncovered, src->text))
			*array_push(&to->uncovered, &v->arena) = src->text;
	}
}

/* The anonymous volumes of a stack file belong to one task. */
static void
add_uncovered_unnamed(struct homes_view *v, const struct service *s,
		      struct stack_data *to)
{
	const struct container_spec *c = s->spec.task.container;

	for (uint32_t i = 0; c != NULL && s->job == NULL && i < c->mounts.count;
	     i++) {
		const char *path = path_clean(str_or(c->mounts.v[i].target, ""),
					      &v->arena);

		if (path != NULL && unnamed_is_data(&c->mounts.v[i]) &&
		    !strings_has(&s->unnamed, path) &&
		    !unnamed_is_ephemeral(&s->spec.labels, path))
			*array_push(&to->uncovered, &v->arena) = arena_printf(
				&v->arena, "%s:%s", s->spec.name, path);
	}
}

/* A node creates a folder for its first task, and reports it seconds later. */
static bool
exists(struct homes_view *v, const struct volume_object *o)
{
	if (str_empty(o->node_id))
		return false;
	for (uint32_t i = 0; o->state == VOLUME_NEW &&
			     o->kind == VOLUME_FOLDER && i < o->claims.count;
	     i++) {
		const struct volume_claim *c = &o->claims.v[i];
		const struct service *s = claim_current(v, o, c);
		const struct task *t =
			s != NULL ? claim_task(v->state, s, c->slot) : NULL;

		if (t != NULL && t->running_at != 0 &&
		    str_eq(t->node_id, o->node_id))
			return true;
	}
	return o->state != VOLUME_NEW;
}

/* A global service claims nothing. */
static struct volumes
candidates(struct homes_view *v, const char *stack)
{
	tags_each (struct service, s, v->state, SERVICES_OF_STACK, stack)
		if (mode_is_per_node(mode_of(&s->spec)))
			return homes_all(v);
	return homes_of_stack(v, stack);
}

struct stack_data
data_of_stack(struct homes_view *v, const char *stack)
{
	const struct volumes all = candidates(v, stack);
	struct stack_data ret = { 0 };

	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume_object *o = all.v[i];
		struct snapshot s = data_of_volume(o);

		if (!exists(v, o) || !find_uses(v, stack, o, &s))
			continue;
		if (can_be_copied(v, o))
			*array_push(&ret.snapshots, &v->arena) = s;
		else if (!strings_has(&ret.uncovered, o->name))
			*array_push(&ret.uncovered, &v->arena) = o->name;
	}
	ret.snapshots = data_outermost(v, ret.snapshots);
	tags_each (struct service, s, v->state, SERVICES_OF_STACK, stack)
		if (homes_user(v, s->spec.name) != NULL)
			add_uncovered_folders(v, homes_user(v, s->spec.name),
					      &ret);
	tags_each (struct service, s, v->state, SERVICES_OF_STACK, stack)
		add_uncovered_unnamed(v, s, &ret);
	return ret;
}

const char *
data_name_at(struct homes_view *v, const struct service *s,
	     const struct snapshot_use *use, const char *node_id)
{
	const char *path = path_clean(str_or(use->target, "/"), &v->arena);
	const struct mount *m = unnamed_mount_at(s->spec.task.container, path);
	const char *slot =
		arena_printf(&v->arena, "%llu", (unsigned long long)use->slot);

	if (m != NULL && m->type == MOUNT_VOLUME && !str_empty(m->source))
		return source_name(&(struct source){ .text = m->source }, s,
				   use->slot, homes_node(v, node_id),
				   &v->arena);
	return !str_empty(use->unnamed_of) && (m == NULL || unnamed_is_data(m))
		       ? unnamed_name_in(s, slot, path, &v->arena)
		       : NULL;
}

/* ---- snapshots ----------------------------------------------------------- */

const struct volume_fact *
data_fact(const struct homes_view *v, const struct snapshot *s)
{
	const struct volume_report *r = homes_report(v, s->node_id);
	const struct volume_fact *f;

	if (r == NULL || !str_empty(s->path))
		return NULL;
	if (str_empty(s->id))
		return volume_report_copy(r, COPY_FORMER, s->volume_id,
					  s->epoch);
	f = volume_report_copy(r, COPY_POINT, s->id, 0);
	return f != NULL && f->complete && !str_empty(f->move) ? f : NULL;
}

const char *
data_trouble(struct homes_view *v, const struct snapshot *s)
{
	const struct node_object *n = homes_node(v, s->node_id);

	if (!str_empty(s->deleted_for))
		return arena_printf(&v->arena,
				    "it was deleted to make room for %s",
				    s->deleted_for);
	if (s->is_damaged)
		return SNAPSHOT_DAMAGED;
	if (n == NULL)
		return arena_printf(&v->arena, "its node %s was removed",
				    s->hostname);
	if (homes_is_lost(v, n))
		return arena_printf(
			&v->arena,
			"its node %s is down, or its disk has failed",
			s->hostname);
	if (homes_report(v, s->node_id) == NULL)
		return arena_printf(
			&v->arena,
			"its node %s has not reported its volumes yet",
			s->hostname);
	if (str_empty(s->path) && data_fact(v, s) == NULL)
		return arena_printf(&v->arena, "it is no longer on %s",
				    s->hostname);
	return NULL;
}

bool
data_point_is_usable(struct homes_view *v, const struct point *p)
{
	for (uint32_t i = 0; i < p->snapshots.count; i++)
		if (data_trouble(v, &p->snapshots.v[i]) != NULL)
			return false;
	return p->phase == POINT_READY;
}

bool
data_is_deleted(const struct point *p)
{
	return p->snapshots.count > 0 &&
	       !str_empty(p->snapshots.v[0].deleted_for);
}

static bool
awaits_report(struct homes_view *v, const struct point *p)
{
	for (uint32_t i = 0; i < p->snapshots.count; i++) {
		const char *id = p->snapshots.v[i].node_id;
		const struct node_object *n = homes_node(v, id);

		if (n != NULL && !homes_is_lost(v, n) &&
		    homes_report(v, id) == NULL)
			return true;
	}
	return false;
}

enum point_standing
data_find_point(const struct control_env *env, const char *stack,
		uint64_t entry)
{
	enum point_standing ret = POINT_IS_ABSENT;
	struct homes_view v;

	homes_view_init(&v, env->state, env->controllers, env->now);
	state_each (struct point, p, env->state, OBJECT_POINT) {
		if (p->origin != POINT_BEFORE_DEPLOY ||
		    p->phase != POINT_READY || p->entry != entry ||
		    !str_eq(p->stack, stack))
			continue;
		if (data_point_is_usable(&v, p))
			ret = POINT_IS_USABLE;
		else if (ret == POINT_IS_ABSENT && awaits_report(&v, p))
			ret = POINT_IS_UNKNOWN;
	}
	homes_view_end(&v, NULL);
	return ret;
}

uint64_t
data_size(const struct homes_view *v, const struct snapshot *s)
{
	const struct volume_fact *f = data_fact(v, s);

	return f != NULL && f->size_bytes.set
		       ? f->size_bytes.v
		       : demand_of_volume(v, s->volume_id);
}

/* ---- room ---------------------------------------------------------------- */

int
data_check_room(struct homes_view *v, const char *node_id, uint64_t bytes,
		struct err *e)
{
	const struct node_object *n = homes_node(v, node_id);
	char need[TIME_TEXT_MAX], shortfall[TIME_TEXT_MAX];
	struct node_usage u = { 0 };
	const char *advice;
	uint64_t taken;

	(void)controllers_usage_of(v->m, node_id,
				   &u); /* or the copier checks */
	u.disk = *disk_of_volumes(&u);
	taken = min_u64(bytes, u.disk.free_bytes);
	u.disk.free_bytes -= taken;
	u.disk.used_bytes += taken;
	if (n == NULL || (disk_level_of_volumes(&n->status) == DISK_FINE &&
			  (u.disk.total_bytes == 0 || !disk_is_short(&u.disk))))
		return 0;
	size_human(bytes, need);
	advice = yield_undo_advice(v, node_id);
	if (*advice != '\0')
		return err_set(
			e, -ENOSPC,
			"the disk of %s has no room for a copy of %s: %s",
			node_name(n), need, advice);
	size_human(max_u64(disk_bytes_to_free(&u.disk) + bytes - taken, 1),
		   shortfall);
	return err_set(
		e, -ENOSPC,
		"a copy of %s would leave the disk of %s nearly full: free %s "
		"there, for example with \"swarm stack point rm\"",
		need, node_name(n), shortfall);
}

/* A snapshot from the backup target already has its size. */
struct snapshots
data_sized(struct homes_view *v, const struct snapshots *all, enum data_way way)
{
	struct snapshots ret = { 0 };

	for (uint32_t i = 0; i < all->count; i++) {
		struct snapshot s = all->v[i];

		if (way == DATA_IS_COPIED &&
		    !demand_takes_room(v, s.node_id, s.name))
			s.size_bytes = 0;
		else if (str_empty(s.backup_id))
			s.size_bytes = data_size(v, &s);
		*array_push(&ret, &v->arena) = s;
	}
	return ret;
}

int
data_check_sized(struct homes_view *v, const struct snapshots *all,
		 struct err *e)
{
	for (uint32_t i = 0; i < all->count; i++) {
		uint64_t bytes = 0;

		for (uint32_t k = 0; k < all->count; k++)
			if (str_eq(all->v[k].node_id, all->v[i].node_id))
				bytes += all->v[k].size_bytes;
		if (data_check_room(v, all->v[i].node_id, bytes, e) < 0)
			return -ENOSPC;
	}
	return 0;
}

int
data_check_copies(struct homes_view *v, const struct snapshots *all,
		  struct err *e)
{
	const struct snapshots sized = data_sized(v, all, DATA_IS_COPIED);

	return data_check_sized(v, &sized, e);
}
