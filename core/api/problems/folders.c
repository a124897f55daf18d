/* folders.c - data of a protected stack that is in a directory of its project,
 * and so cannot have a standby. */
#include "core/api/problems/finders.h"
#include "core/base/str.h"
#include "core/model/stack/behavior.h"
#include "core/model/stack/protect.h"
#include "core/protocol/volume/seed.h"

/* Returns a protected service that writes to o as a path of its project, or
 * NULL. */
static const struct service *
protected_writer(struct homes_view *v, const struct volume_object *o)
{
	for (uint32_t i = 0; i < o->claims.count; i++) {
		const struct service *s = claim_current(v, o, &o->claims.v[i]);
		const struct source *src = claim_source(v, o, &o->claims.v[i]);

		if (s != NULL && src != NULL && src->in_project &&
		    src->writes &&
		    behavior_has(&s->spec.labels,
				 BEHAVIOR_PATHS_BECOME_VOLUMES))
			return s;
	}
	return NULL;
}

static const char *
remedy_for(const struct search *s, const struct volume_object *o,
	   const struct service *writer)
{
	const struct volume_report *r = homes_report(s->homes, o->node_id);
	const struct path_fact *f =
		r != NULL ? volume_report_path(r, o->name) : NULL;

	if (f != NULL && f->is_file)
		return "add \":ro\" to the mount of this file, or mount its "
		       "directory";
	if (str_eq(kvs_get(&writer->spec.labels, LABEL_PROJECT_PATHS),
		   PROJECT_PATHS_REAL))
		return "to copy it into a replicated volume, add \"" PROTECT_KEY
		       ": true\" to the compose file and deploy it";
	return "deploy again to see why it is not converted to a volume, or "
	       "move its data to a named volume";
}

bool
find_folder_without_standby(const struct search *s, const void *object,
			    struct problem *ret)
{
	const struct volume_object *o = object;
	const struct node_object *home = homes_node(s->homes, o->node_id);
	const struct service *writer;

	if (o->kind != VOLUME_FOLDER || home == NULL ||
	    state_count(s->homes->state, OBJECT_NODE) == 1 ||
	    homes_is_lost(s->homes, home) || homes_is_missing(s->homes, o))
		return false;
	writer = protected_writer(s->homes, o);
	if (writer == NULL)
		return false;
	ret->cause = arena_printf(s->a,
				  "service %s writes to this bind mount, which "
				  "has no standby, so "
				  "its data is only on %s",
				  writer->spec.name, o->hostname);
	ret->remedy = arena_printf(s->a,
				   "%s; to turn off the stack's protection "
				   "instead, set \"" PROTECT_KEY ": false\"",
				   remedy_for(s, o, writer));
	return true;
}
