/* usage.c - records in each series how a stack mounts its volume. The series
 * survives the stack, so its backups can still be found by stack and path. */
#include "core/backup/backups_impl.h"
#include "core/base/str.h"
#include "core/manager/upgrade.h"
#include "core/model/text.h"
#include "core/protocol/stack.h"
#include "core/protocol/volume/unnamed.h"

static void
add_mounts(struct homes_view *v, const struct service *s,
	   const struct source *src, uint64_t slot, struct backup_usage *to)
{
	const struct container_spec *c = s->spec.task.container;
	const char *stack = kvs_get(&s->spec.labels, STACK_LABEL);
	struct snapshot_use use = { s->spec.name, slot, src->unnamed,
				    .is_global = mode_is_per_node(
					    mode_of(&s->spec)) };

	/* A shared volume belongs to the first stack that writes to it. */
	if (str_empty(stack) ||
	    (to->stack != NULL && !str_eq(to->stack, stack) &&
	     (to->is_data || !src->writes)))
		return;
	if (!str_eq(to->stack, stack))
		*to = (struct backup_usage){ .stack = stack };
	to->is_data |= src->writes;
	if (src->unnamed != NULL) {
		use.unnamed_of = unnamed_key_of(s);
		*array_push(&to->mounts, &v->arena) = use;
		return;
	}
	for (uint32_t i = 0; i < c->mounts.count; i++) {
		const struct mount *m = &c->mounts.v[i];
		const char *text = str_or(m->source, "");

		if (!str_eq(text, src->text) &&
		    !str_eq(path_clean(text, &v->arena), src->text))
			continue;
		use.target = m->target;
		use.subpath = m->volume != NULL ? m->volume->subpath : NULL;
		*array_push(&to->mounts, &v->arena) = use;
	}
}

static void
add_global(struct homes_view *v, const struct volume_object *o,
	   struct backup_usage *to)
{
	const struct service *s = series_global_user(v, o);
	const struct user *u = s != NULL ? homes_user(v, s->spec.name) : NULL;

	for (uint32_t i = 0; u != NULL && i < u->sources.count; i++)
		if (str_eq(source_name(&u->sources.v[i], s, 0,
				       homes_node(v, o->node_id), &v->arena),
			   o->name))
			add_mounts(v, s, &u->sources.v[i], 0, to);
}

struct backup_usage
usage_of_series(struct homes_view *v, const struct backup_series *s)
{
	const struct volume_object *o =
		homes_get(v, OBJECT_VOLUME, s->of.volume_id);
	const struct volume_report *r;
	const struct path_fact *f;
	struct backup_usage ret = { 0 };

	if (o == NULL)
		return s->usage;
	for (uint32_t i = 0; i < o->claims.count; i++) {
		const struct volume_claim *c = &o->claims.v[i];
		const struct source *src = claim_source(v, o, c);

		if (src != NULL)
			add_mounts(v, homes_user(v, c->service)->s, src,
				   c->slot, &ret);
	}
	if (o->claims.count == 0)
		add_global(v, o, &ret);
	if (ret.stack == NULL)
		return s->usage;
	if (o->kind != VOLUME_FOLDER || !ret.is_data)
		return ret;
	/* Only its node knows whether a path is a single file. */
	r = homes_report(v, o->node_id);
	f = r != NULL ? volume_report_path(r, o->name) : NULL;
	ret.is_data = f != NULL ? !f->is_file
				: s->usage.stack == NULL || s->usage.is_data;
	return ret;
}

void
usage_follow(struct homes_view *v, const struct backup_series *s)
{
	struct backup_usage now;
	struct backup_series *to;

	/* A leader of the previous release would drop it. */
	if (s->of.kind != BACKUP_OF_VOLUME ||
	    !upgrade_allows(v->state, RELEASE_0_8))
		return;
	now = usage_of_series(v, s);
	if (model_equal(&backup_usage_type, &now, &s->usage))
		return;
	to = homes_edit(v, s);
	model_copy(&backup_usage_type, &now, object_arena(to), &to->usage);
}
