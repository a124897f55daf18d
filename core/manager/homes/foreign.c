/* foreign.c - see foreign.h. */
#include "core/manager/homes/foreign.h"

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/naming.h"
#include "core/protocol/volume/untie.h"

static const struct node_object *
docker_host(struct homes_view *v, const char *name)
{
	state_each (struct node_object, n, v->state, OBJECT_NODE) {
		const struct volume_report *r = homes_report(v, n->head.id);

		if (r != NULL && strings_has(&r->docker_volumes, name))
			return n;
	}
	return NULL;
}

/* Returns whether a task has used a volume of this name, or one has files. */
static bool
has_begun(struct homes_view *v, const char *name)
{
	const struct volumes all = homes_named(v, name);

	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume_object *o = all.v[i];
		const struct volume_fact *f = homes_fact(v, o);

		if (!str_empty(o->node_id) &&
		    (o->claimed_at != 0 || o->kind != VOLUME_PLAIN ||
		     f == NULL || !f->empty))
			return true;
	}
	return false;
}

const char *
foreign_volume_text(struct homes_view *v, const struct kvs *labels,
		    const char *name)
{
	const struct node_object *n = docker_host(v, name);
	const struct mount m = { MOUNT_VOLUME, .source = name, .target = "" };

	if (n == NULL || has_begun(v, name) ||
	    untie_list_names(kvs_get(labels, LABEL_IGNORE_DOCKER), &m,
			     &v->arena))
		return NULL;
	return arena_printf(
		&v->arena,
		"volume %s would start empty, but Docker on %s has a volume of "
		"that name that contains files: import them with --from-docker "
		"or \"swarm volume import\", or start "
		"empty with --ignore-docker or the label %s=%s",
		name, node_name(n), LABEL_IGNORE_DOCKER, name);
}

const char *
foreign_volumes_text(struct homes_view *v, const struct stay *st)
{
	const char *why = NULL;

	for (uint32_t i = 0; i < st->sources.count && why == NULL; i++) {
		const struct source *src = &st->sources.v[i];

		if (!src->folder && src->options == NULL)
			why = foreign_volume_text(
				v,
				st->s != NULL ? &st->s->spec.labels
					      : &st->spec->container->labels,
				source_name(src, st->s, st->slot, NULL,
					    &v->arena));
	}
	return why;
}

static bool
has_run(const struct homes_view *v, const struct service *s)
{
	const struct task_span all =
		state_tasks_of_service(v->state, s->head.id);

	for (size_t i = 0; i < all.count; i++)
		if (all.v[i]->running_at != 0 ||
		    all.v[i]->status.state == TASK_RUNNING)
			return true;
	return false;
}

const char *
foreign_bar(struct homes_view *v, const struct stay *st,
	    const struct source *src, const struct node_object *n)
{
	const struct volume_report *r = homes_report(v, n->head.id);
	const char *path = source_name(src, st->s, st->slot, n, &v->arena);
	const struct path_fact *f =
		r != NULL ? volume_report_path(r, path) : NULL;

	if (st->s == NULL || !src->writes || !src->may_tie ||
	    source_writes_shared(&st->s->spec.labels) || f == NULL ||
	    str_empty(f->writer) || has_run(v, st->s))
		return NULL;
	return arena_printf(&v->arena,
			    "%s, which swarm does not manage (stop it, or "
			    "allow this with the label %s=true), writes to %s",
			    f->writer, LABEL_SHARED_WRITES, path);
}
