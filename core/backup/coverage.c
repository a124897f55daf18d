/* coverage.c - which volumes are backed up, and which mounts cannot be. */
#include <string.h>

#include "core/backup/backups_impl.h"
#include "core/base/name_list.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/scheduler/node.h"
#include "core/model/drill.h"
#include "core/model/naming.h"
#include "core/model/status.h"
#include "core/model/text.h"
#include "core/protocol/volume.h"
#include "core/state/tags.h"

static bool
says_off(const struct kvs *labels)
{
	return str_eq(kvs_get(labels, LABEL_BACKUP), "off");
}

/* The data of a preview or a restore test is a disposable copy. */
static bool
wants_backups(const struct kvs *labels)
{
	return !says_off(labels) && kvs_get(labels, LABEL_PREVIEW) == NULL &&
	       kvs_get(labels, LABEL_DRILL_OF) == NULL;
}

static bool
makes_backups(const struct cluster *c)
{
	return c->backup_target != NULL && !c->backup_target->read_only;
}

bool
coverage_has_container(const struct task *t)
{
	return t->standalone != NULL && !t->standalone->auto_remove &&
	       t->spec.container != NULL && t->running_at != 0 &&
	       !task_state_ended(t->status.state) &&
	       !says_off(&t->spec.container->labels);
}

/* ---- volumes ------------------------------------------------------------- */

/* Who uses a volume. */
struct volume_use {
	bool wants, declines;
};

static void
add_use(struct volume_use *to, const struct kvs *labels)
{
	to->wants |= wants_backups(labels);
	to->declines |= !wants_backups(labels);
}

static bool
task_mounts(const struct task *t, const char *name)
{
	const struct container_spec *c = t->spec.container;

	for (uint32_t i = 0; i < c->mounts.count; i++)
		if (c->mounts.v[i].type == MOUNT_VOLUME &&
		    str_eq(c->mounts.v[i].source, name))
			return true;
	return t->standalone != NULL && !t->standalone->auto_remove &&
	       t->status.container != NULL &&
	       volume_is_anonymous_of(name, t->status.container->container_id);
}

/* Containers, global services and untied mounts claim no volumes. */
static struct volume_use
unclaimed_use(struct homes_view *v, const struct volume_object *o)
{
	const struct task_span all = state_tasks_of_node(v->state, o->node_id);
	const struct service *global = series_global_user(v, o);
	struct volume_use ret = { 0 };

	if (global != NULL)
		add_use(&ret, &global->spec.labels);
	for (size_t i = 0; i < all.count; i++) {
		const struct task *t = all.v[i];

		if (t->spec.container == NULL || !task_mounts(t, o->name))
			continue;
		if (t->standalone != NULL)
			add_use(&ret, &t->spec.container->labels);
		else if (task_is_wanted(t))
			add_use(&ret, &t->service_labels);
	}
	return ret;
}

/* A directory that tasks only read may be any part of its host. */
static struct volume_use
use_of(struct homes_view *v, const struct volume_object *o)
{
	struct volume_use ret = { 0 };

	for (uint32_t i = 0; i < o->claims.count; i++) {
		const struct volume_claim *c = &o->claims.v[i];
		const struct source *src = claim_source(v, o, c);

		if (src != NULL &&
		    (!src->folder || src->writes || src->in_project))
			add_use(&ret,
				&homes_user(v, c->service)->s->spec.labels);
	}
	if (ret.wants || ret.declines || o->kind != VOLUME_PLAIN)
		return ret;
	ret = unclaimed_use(v, o);
	/* A stack that is down finds its data again. */
	ret.wants |= !ret.declines && o->claims.count > 0 &&
		     str_empty(o->cloned_for);
	return ret;
}

bool
coverage_is_used(struct homes_view *v, const struct volume_object *o)
{
	return use_of(v, o).wants;
}

static bool
is_of_drill(const struct state *state, const struct volume_object *o)
{
	state_each (struct drill, d, state, OBJECT_DRILL)
		for (uint32_t i = 0; i < d->volumes.count; i++)
			if (str_eq(d->volumes.v[i].volume_id, o->head.id))
				return true;
	return false;
}

bool
coverage_has_data(struct homes_view *v, const struct volume_object *o)
{
	const struct volume_use use = use_of(v, o);
	const struct volume_fact *f = homes_fact(v, o);

	return use.wants ||
	       (!use.declines && o->kind == VOLUME_PLAIN && f != NULL &&
		!f->empty && !volume_is_anonymous(o->name) &&
		str_empty(o->cloned_for) && !is_of_drill(v->state, o));
}

/* A volume keeps its schedule while nothing uses it, because a container may
 * run only briefly, or be created again. */
static bool
is_covered_by_default(struct homes_view *v, const struct volume_object *o)
{
	const struct cluster *c = state_cluster(v->state);
	const struct backup_series *s = series_of_volume(v->state, o);
	struct volume_use use;

	if (!makes_backups(c) || backup_has_label(c, o) ||
	    !backup_is_possible(o) || str_empty(o->node_id))
		return false;
	use = use_of(v, o);
	return use.wants ||
	       (!use.declines && s != NULL && s->scheduled_at != 0);
}

static struct backup_policy
own_policy(struct homes_view *v, const struct volume_object *o)
{
	struct backup_policy p = backup_policy_of(state_cluster(v->state), o);

	if (p.schedule == NULL && is_covered_by_default(v, o)) {
		p.schedule = BACKUP_SCHEDULE_DEFAULT;
		/* No user has agreed to an outage each night. */
		if (p.mode == BACKUP_STOP)
			p.mode = BACKUP_PAUSE;
	}
	/* No later container gets the anonymous volume of a removed one. */
	if (p.schedule != NULL && o->claims.count == 0 &&
	    volume_is_anonymous(o->name) && !coverage_is_used(v, o))
		p.schedule = NULL;
	return p;
}

/* A restored service cannot start without its configuration. So that follows
 * the schedule of its data, unless it has a label of its own. */
struct backup_policy
series_volume_policy(struct homes_view *v, const struct volume_object *o)
{
	const struct cluster *c = state_cluster(v->state);
	struct backup_policy p = own_policy(v, o);
	struct volumes all;

	if (backup_policy_of(c, o).schedule != NULL ||
	    c->backup_target == NULL || str_empty(o->node_id) ||
	    kvs_get(&o->labels, LABEL_BACKUP) != NULL ||
	    !series_is_configuration(v, o))
		return p;
	all = homes_all(v);
	for (uint32_t i = 0; i < all.count; i++) {
		struct backup_policy data;

		if (!claims_overlap(o, all.v[i]) ||
		    series_is_configuration(v, all.v[i]))
			continue;
		data = own_policy(v, all.v[i]);
		if (data.schedule != NULL)
			return (struct backup_policy){ data.schedule, data.keep,
						       .mode = BACKUP_LIVE };
	}
	return (struct backup_policy){ p.schedule, p.keep,
				       .mode = BACKUP_LIVE };
}

/* ---- mounts that no backup contains -------------------------------------- */

/* A service, or a container. */
struct mounter {
	const struct service *s; /* NULL for a container */
	const struct kvs *labels;
};

/* The options of a volume may mount a file server or a device. */
static bool
is_foreign_volume(struct homes_view *v, const struct source *src)
{
	const struct volumes all = homes_named(v, src->text);

	for (uint32_t i = 0; i < all.count; i++)
		if (!backup_is_possible(all.v[i]) &&
		    !backups_are_declined(all.v[i]) &&
		    (src->writes || all.v[i]->kind != VOLUME_SHARED))
			return true;
	return false;
}

static bool
is_in_known_folder(struct homes_view *v, const struct mounter *m,
		   const struct source *src)
{
	const struct volumes all = homes_all(v);

	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume_object *o = all.v[i];
		bool has_it = path_is_within(src->text, o->name);

		if (o->kind != VOLUME_FOLDER)
			continue;
		for (uint32_t k = 0; m->s != NULL && k < o->claims.count; k++)
			has_it |= str_eq(o->claims.v[k].service,
					 m->s->spec.name) &&
				  claim_source(v, o, &o->claims.v[k]) == src;
		if (has_it && (backups_are_declined(o) ||
			       series_volume_policy(v, o).schedule != NULL))
			return true;
	}
	return false;
}

/* A directory is claimed when the first task that mounts it is placed. */
static bool
has_run_with(struct homes_view *v, const struct service *s,
	     const struct source *src)
{
	const struct task_span all =
		state_tasks_of_service(v->state, s->head.id);

	for (size_t i = 0; i < all.count; i++) {
		struct sources had = { 0 };

		if (all.v[i]->running_at != 0)
			had = sources_of(s, &all.v[i]->spec, &v->arena);
		for (uint32_t k = 0; k < had.count; k++)
			if (str_eq(had.v[k].text, src->text))
				return true;
	}
	return false;
}

static bool
is_gap(struct homes_view *v, const struct mounter *m, const struct source *src)
{
	if (!source_needs_backup(src, m->labels, &v->arena))
		return false;
	if (!src->folder)
		return is_foreign_volume(v, src);
	if (m->s == NULL)
		return src->writes && !is_in_known_folder(v, m, src);
	return (mode_is_per_node(mode_of(&m->s->spec)) ||
		!is_in_known_folder(v, m, src)) &&
	       has_run_with(v, m->s, src);
}

static struct strings
gaps_among(struct homes_view *v, const struct mounter *m, struct sources all)
{
	struct strings ret = { 0 };

	for (uint32_t i = 0; i < all.count; i++)
		if (is_gap(v, m, &all.v[i]))
			strings_add(&ret, &v->arena, all.v[i].text);
	return ret;
}

struct strings
coverage_service_gaps(struct homes_view *v, const struct service *s)
{
	const struct user *u = wants_backups(&s->spec.labels)
				       ? homes_user(v, s->spec.name)
				       : NULL;

	return u != NULL
		       ? gaps_among(v, &(struct mounter){ s, &s->spec.labels },
				    u->sources)
		       : (struct strings){ 0 };
}

struct strings
coverage_container_gaps(struct homes_view *v, const struct task *t)
{
	if (!coverage_has_container(t))
		return (struct strings){ 0 };
	return gaps_among(v,
			  &(struct mounter){ NULL, &t->spec.container->labels },
			  sources_of(NULL, &t->spec, &v->arena));
}

bool
coverage_is_promised(const struct state *state)
{
	const struct cluster *c = state_cluster(state);

	return makes_backups(c) && !says_off(&c->spec.labels);
}

const char *
coverage_gap_text(const struct strings *gaps, struct arena *a)
{
	struct name_list names = { 0 };

	for (uint32_t i = 0; i < gaps->count; i++)
		name_list_add(&names, a, gaps->v[i]);
	return arena_printf(a,
			    "backups cannot include %s, because swarm does not "
			    "manage that storage",
			    name_list_text(&names, a));
}
