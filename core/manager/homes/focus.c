/* focus.c - see focus.h. */
#include "core/manager/homes/focus.h"

#include "core/base/str.h"
#include "core/manager/feature.h"
#include "core/model/backup_job.h"
#include "core/model/compose_names.h"
#include "core/model/follower.h"
#include "core/model/point.h"
#include "core/model/stack_entry.h"
#include "core/protocol/volume/volume_report.h"
#include "core/state/tags.h"

#define NAMES_MAX 4096 /* of one kind; with more, the focus is wide */

/* No decision about a volume reads these. */
#define UNRELATED                                                              \
	(ON(RECEIPT) | ON(AUDIT) | ON(NETWORK) | ON(SECRET) | ON(CONFIG) |     \
	 ON(CONTENT) | ON(STACK) | ON(CERT) | ON(RECEIVER) | ON(LOAD))

void
focus_init(struct focus *f, const struct state *state, uint64_t seed)
{
	*f = (struct focus){ state, .is_wide = true };
	for (int i = 0; i < FOCUS_KINDS; i++)
		map_init(&f->index[i], seed);
}

void
focus_clear(struct focus *f)
{
	for (int i = 0; i < FOCUS_KINDS; i++)
		map_fini(&f->index[i]);
	arena_fini(&f->arena);
	focus_init(f, f->state, f->index[0].seed);
	f->is_wide = false;
}

bool
focus_is_wide(const struct focus *f)
{
	return f == NULL || f->is_wide;
}

bool
focus_has_images(const struct focus *f)
{
	return focus_is_wide(f) || f->has_images;
}

bool
focus_has(const struct focus *f, enum focus_kind kind, const char *name)
{
	return focus_is_wide(f) ||
	       map_get(&f->index[kind], str_or(name, "")) != NULL;
}

/* ---- names and their relatives ------------------------------------------- */

static void
add(struct focus *f, enum focus_kind kind, const char *name)
{
	if (str_empty(name) || focus_has(f, kind, name))
		return;
	name = arena_strdup(&f->arena, name);
	*array_push(&f->names[kind], &f->arena) = name;
	(void)map_put(&f->index[kind], name, f);
	f->is_wide = f->names[kind].count > NAMES_MAX;
}

/* Many stacks mount one path of the system. A folder comes in by its claims. */
static void
add_mounts(struct focus *f, const struct container_spec *c)
{
	for (uint32_t i = 0; c != NULL && i < c->mounts.count; i++)
		if (c->mounts.v[i].type == MOUNT_VOLUME)
			add(f, FOCUS_VOLUME, c->mounts.v[i].source);
}

static void
add_service(struct focus *f, const struct service *s)
{
	add(f, FOCUS_SERVICE, s->spec.name);
	add(f, FOCUS_SERVICE, follower_owner(&s->spec.task));
	add(f, FOCUS_STACK, kvs_get(&s->spec.labels, STACK_LABEL));
	add_mounts(f, s->spec.task.container);
	if (s->fallback != NULL)
		add_mounts(f, s->fallback->spec.task.container);
}

static void
add_volume(struct focus *f, const struct volume_object *o)
{
	add(f, FOCUS_VOLUME, o->name);
	for (uint32_t i = 0; i < o->claims.count; i++)
		add(f, FOCUS_SERVICE, o->claims.v[i].service);
}

static void
add_services(struct focus *f, enum tag tag, const char *key)
{
	tags_each (struct service, s, f->state, tag, key)
		add(f, FOCUS_SERVICE, s->spec.name);
}

static void
follow_volume(struct focus *f, const char *name)
{
	const struct object_span all =
		state_all_named(f->state, OBJECT_VOLUME, name);

	for (size_t i = 0; i < all.count; i++)
		add_volume(f, all.v[i]);
	add_services(f, SERVICES_MOUNTING, name);
}

static void
follow_service(struct focus *f, const char *name)
{
	const struct service *s = state_named(f->state, OBJECT_SERVICE, name);

	if (s != NULL)
		add_service(f, s);
	add_services(f, SERVICES_FOLLOWING, name);
	tags_each (struct volume_object, o, f->state, VOLUMES_CLAIMED_BY, name)
		add(f, FOCUS_VOLUME, o->name);
}

static const char *
next_name(struct focus *f, enum focus_kind kind)
{
	return f->followed[kind] < f->names[kind].count
		       ? f->names[kind].v[f->followed[kind]++]
		       : NULL;
}

/* Once is enough for a name: a change that relates two names adds both. */
static void
add_relatives(struct focus *f)
{
	const char *name = "";

	while (name != NULL && !f->is_wide) {
		if ((name = next_name(f, FOCUS_VOLUME)) != NULL)
			follow_volume(f, name);
		else if ((name = next_name(f, FOCUS_SERVICE)) != NULL)
			follow_service(f, name);
		else if ((name = next_name(f, FOCUS_STACK)) != NULL)
			add_services(f, SERVICES_OF_STACK, name);
	}
}

void
focus_join(struct focus *f, const struct focus *other)
{
	f->is_wide |= other->is_wide;
	f->has_images |= other->has_images;
	for (enum focus_kind kind = 0; kind < FOCUS_KINDS; kind++)
		for (uint32_t i = 0; i < other->names[kind].count; i++)
			add(f, kind, other->names[kind].v[i]);
}

/* ---- changes of the tables ----------------------------------------------- */

static void
add_task(struct focus *f, const struct task *t)
{
	add(f, FOCUS_SERVICE, t->service_name);
	add_mounts(f, t->spec.container);
	/* Backups include a container's image and its anonymous volumes, whose
	 * names are not in the task. */
	f->is_wide |= t->standalone != NULL && !t->standalone->auto_remove &&
		      state_cluster(f->state) != NULL &&
		      state_cluster(f->state)->backup_target != NULL;
	for (uint32_t i = 0; i < t->holds.count; i++)
		add(f, FOCUS_VOLUME, t->holds.v[i].name);
}

static void
add_point(struct focus *f, const struct point *p)
{
	add(f, FOCUS_STACK, p->stack);
	for (uint32_t i = 0; i < p->snapshots.count; i++)
		add(f, FOCUS_VOLUME, p->snapshots.v[i].name);
}

/* All other backups wait for the first one of the state. */
static void
add_series(struct focus *f, const struct backup_series *s)
{
	if (s->of.kind == BACKUP_OF_VOLUME)
		add(f, FOCUS_VOLUME, s->of.name);
	f->has_images |= s->of.kind == BACKUP_OF_IMAGE;
	f->is_wide |= s->of.kind == BACKUP_OF_STATE;
}

static void
add_object(struct focus *f, enum object_type type, const void *o)
{
	if (o == NULL || f->is_wide || (TYPE_BIT(type) & UNRELATED) != 0)
		return;
	if (type == OBJECT_TASK)
		add_task(f, o);
	else if (type == OBJECT_SERVICE)
		add_service(f, o);
	else if (type == OBJECT_VOLUME)
		add_volume(f, o);
	else if (type == OBJECT_POINT)
		add_point(f, o);
	else if (type == OBJECT_SERIES)
		add_series(f, o);
	else if (type == OBJECT_ENTRY)
		add(f, FOCUS_STACK, ((const struct stack_entry *)o)->stack);
	else
		f->is_wide = true;
}

static bool
keeps_images(const struct service *x, const struct service *y)
{
	if (x == NULL || y == NULL ||
	    !model_equal(&task_spec_type, &x->spec.task, &y->spec.task))
		return false;
	return x->pin != NULL && y->pin != NULL
		       ? model_equal(&image_pin_type, x->pin, y->pin)
		       : x->pin == y->pin;
}

/* The node's other volumes may have waited for the backup of this one. */
static bool
leaves_home(const struct volume_object *x, const struct volume_object *y)
{
	return x != NULL && !str_empty(x->node_id) &&
	       (y == NULL || !str_eq(x->node_id, y->node_id));
}

void
focus_on_change(struct focus *f, const struct change *c)
{
	f->has_images |=
		c->type == OBJECT_SERVICE && !keeps_images(c->before, c->after);
	f->is_wide |=
		c->type == OBJECT_VOLUME && leaves_home(c->before, c->after);
	add_object(f, c->type, c->before);
	add_object(f, c->type, c->after);
	add_relatives(f);
}

/* ---- reports ------------------------------------------------------------- */

static void
add_id(struct focus *f, const char *id)
{
	add_object(f, OBJECT_VOLUME, state_get(f->state, OBJECT_VOLUME, id));
}

static void
add_fact(struct focus *f, const struct volume_fact *x)
{
	add(f, FOCUS_VOLUME, x->name);
	add_id(f, x->id);
}

/* Both lists are sorted. */
static void
compare_facts(struct focus *f, const struct volume_report *x,
	      const struct volume_report *y)
{
	uint32_t i = 0, k = 0;

	while (i < x->facts.count && k < y->facts.count) {
		const struct volume_fact *a = &x->facts.v[i],
					 *b = &y->facts.v[k];
		const int order = volume_fact_compare(a, b);

		if (order != 0) {
			add_fact(f, order < 0 ? a : b);
		} else if (!model_equal(&volume_fact_type, a, b)) {
			add_fact(f, a);
			add_fact(f, b);
		}
		i += order <= 0;
		k += order >= 0;
	}
	for (; i < x->facts.count; i++)
		add_fact(f, &x->facts.v[i]);
	for (; k < y->facts.count; k++)
		add_fact(f, &y->facts.v[k]);
}

/* Adds the volumes of x's work, and of the statuses that y has otherwise. */
static void
add_progress(struct focus *f, const struct volume_report *x,
	     const struct volume_report *y)
{
	for (uint32_t i = 0; i < x->work.count; i++)
		add_id(f, x->work.v[i].what);
	for (uint32_t i = 0; i < x->standbys.count; i++)
		if (i >= y->standbys.count ||
		    !model_equal(&standby_status_type, &x->standbys.v[i],
				 &y->standbys.v[i]))
			add_id(f, x->standbys.v[i].id);
}

static bool
differ_otherwise(struct volume_report x, struct volume_report y)
{
	x.facts.count = x.work.count = x.standbys.count = 0;
	y.facts.count = y.work.count = y.standbys.count = 0;
	return !model_equal(&volume_report_type, &x, &y);
}

void
focus_on_report(struct focus *f, const struct volume_report *before,
		const struct volume_report *after)
{
	f->is_wide |= differ_otherwise(*before, *after);
	if (f->is_wide)
		return;
	compare_facts(f, before, after);
	add_progress(f, before, after);
	add_progress(f, after, before);
	add_relatives(f);
}
