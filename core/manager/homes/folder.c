/* folder.c - see folder.h. */
#include "core/manager/homes/folder.h"

#include "core/base/str.h"
#include "core/manager/homes/homes.h"
#include "core/model/naming.h"

static const struct node_object *
deployed_from(const struct homes_view *v, const struct service *s)
{
	return s != NULL ? homes_node(v, kvs_get(&s->spec.labels,
						 LABEL_PROJECT_NODE))
			 : NULL;
}

const struct node_object *
folder_project_node(const struct homes_view *v, const struct service *s)
{
	const struct node_object *n = deployed_from(v, s);

	return n != NULL && stay_suits(&s->spec.task, n) ? n : NULL;
}

static bool
is_elsewhere(struct homes_view *v, const char *path,
	     const struct node_object *n)
{
	const struct volumes all = homes_named(v, path);

	for (uint32_t i = 0; i < all.count; i++)
		if (!str_empty(all.v[i]->node_id) &&
		    !str_eq(all.v[i]->node_id, n->head.id))
			return true;
	return false;
}

const struct node_object *
folder_needed_node(struct homes_view *v, const struct service *s,
		   const struct sources *sources)
{
	const struct node_object *ret = NULL;

	for (uint32_t i = 0; i < sources->count; i++) {
		const struct source *src = &sources->v[i];

		if (!src->folder || !src->in_project ||
		    !stay_may_tie(v, s, src, src->text))
			continue;
		ret = folder_project_node(v, s);
		if (ret == NULL || is_elsewhere(v, src->text, ret))
			return NULL;
	}
	return ret;
}

bool
folder_may_start_over(const struct homes_view *v, const struct stay *st,
		      const struct tie *t)
{
	const struct node_object *n = folder_project_node(v, st->s);

	return t->src->in_project && t->src->is_made && t->volume != NULL &&
	       n != NULL && str_eq(t->volume->node_id, n->head.id) &&
	       t->volume->claimed_at < st->s->head.created_at;
}

/* Returns NULL if n has not answered. */
static const struct path_fact *
fact_on(struct homes_view *v, const struct node_object *n, const char *path)
{
	const struct volume_report *r = homes_report(v, n->head.id);

	return r != NULL ? volume_report_path(r, path) : NULL;
}

static bool
has_path(struct homes_view *v, const struct node_object *n, const char *path)
{
	const struct path_fact *f = fact_on(v, n, path);

	return f != NULL && f->exists;
}

/* Returns whether the task still has to find its folder: it has none, has not
 * given one up, and nothing else ties it to a node. */
static bool
is_new(const struct stay *st, const struct source *src)
{
	for (uint32_t i = 0; i < st->ties.count; i++)
		if (st->ties.v[i].src == src && st->ties.v[i].volume != NULL)
			return false;
	return st->s != NULL && st->lost == NULL &&
	       !mode_is_per_node(mode_of(&st->s->spec));
}

/* The paths in a compose file refer to the host that has the file. */
static const char *
bar_away_from_project(struct homes_view *v, const struct stay *st,
		      const struct source *src, const struct node_object *n)
{
	const struct node_object *home = folder_project_node(v, st->s);
	const char *path = source_name(src, st->s, st->slot, n, &v->arena);

	if (home == NULL || home == n || !stay_may_tie(v, st->s, src, path) ||
	    !(src->in_project ||
	      (st->anchor == NULL && has_path(v, home, path))))
		return NULL;
	return arena_printf(&v->arena, "%s belongs to node %s", path,
			    node_name(home));
}

/* Returns a node that has files at path which no service has taken, or NULL. */
static const struct node_object *
node_with(struct homes_view *v, const struct stay *st, const char *path)
{
	state_each (struct node_object, n, v->state, OBJECT_NODE)
		if (has_path(v, n, path) &&
		    homes_at(v, path, n->head.id) == NULL &&
		    (stay_suits(st->spec, n) || n == deployed_from(v, st->s)))
			return n;
	return NULL;
}

static bool
is_missing(struct homes_view *v, const struct source *src, const char *path,
	   const struct node_object *n)
{
	return homes_has_reported(v, n->head.id) &&
	       homes_asks_for(v->m, path) && !has_path(v, n, path) &&
	       (src->must_exist || src->is_made);
}

bool
folder_awaits_answer(struct homes_view *v, const struct stay *st,
		     const struct source *src, const struct node_object *n)
{
	const char *path = source_name(src, st->s, st->slot, n, &v->arena);

	return is_missing(v, src, path, n) && fact_on(v, n, path) == NULL;
}

static const char *
bar_missing(struct homes_view *v, const struct stay *st,
	    const struct source *src, const struct node_object *n)
{
	const char *path = source_name(src, st->s, st->slot, n, &v->arena);
	const struct node_object *other;

	if (!is_missing(v, src, path, n))
		return NULL;
	if (fact_on(v, n, path) == NULL)
		return arena_printf(
			&v->arena, "still waiting for a report about %s", path);
	if (src->device)
		return arena_printf(&v->arena, "device %s does not exist",
				    path);
	if (src->must_exist)
		return arena_printf(
			&v->arena, "bind source path does not exist: %s", path);
	if (!is_new(st, src) || !src->may_tie ||
	    (src->in_project && n == folder_project_node(v, st->s)))
		return NULL;
	other = node_with(v, st, path);
	return other == NULL ? NULL
			     : arena_printf(&v->arena,
					    "%s, which node %s has, is missing",
					    path, node_name(other));
}

const char *
folder_bar(struct homes_view *v, const struct stay *st,
	   const struct source *src, const struct node_object *n)
{
	const char *why =
		is_new(st, src) ? bar_away_from_project(v, st, src, n) : NULL;

	return why != NULL ? why : bar_missing(v, st, src, n);
}

bool
homes_is_local(struct homes_view *v, const char *name, const char *node_id)
{
	const struct volume_report *r = homes_report(v, node_id);
	const struct path_fact *f;

	if (!source_is_path(name))
		return true;
	f = r != NULL ? volume_report_path(r, name) : NULL;
	return f != NULL && !f->shared;
}
