/*
 * warnings.c - GET /services/ID/warnings: data that a service does not have
 * where its user would expect it. Commands print them after a deployment.
 */
#include "core/api/volume/volume.h"
#include "core/base/json.h"
#include "core/base/shell_word.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/feature.h"
#include "core/manager/homes/backed_up.h"
#include "core/manager/homes/homes.h"
#include "core/manager/homes/stay.h"
#include "core/model/naming.h"
#include "core/protocol/volume/unnamed.h"
#include "core/model/text.h"

static void
warn_of_hidden(const struct service *s, const struct task *t, struct arena *a,
	       struct strings *to)
{
	if (!str_empty(t->status.conflict))
		strings_add(to, a,
			    arena_printf(a,
					 "%s still runs with the previously "
					 "deployed project files, because a "
					 "service has changed %s",
					 s->spec.name, t->status.conflict));
	if (!str_empty(t->status.outdated))
		strings_add(to, a,
			    arena_printf(
				    a,
				    "%s sees an older %s than the one in its "
				    "image, because image files are copied "
				    "into a volume only once: make the service "
				    "copy them at each start, or mount it with "
				    "\"nocopy\" if that is intended",
				    s->spec.name, t->status.outdated));
	for (uint32_t i = 0; i < t->status.unnamed.count; i++) {
		const char *path = str_or(t->status.unnamed.v[i], "");
		const char *text = unnamed_hidden_text(&s->spec, path, a);

		if (text != NULL)
			strings_add(
				to, a,
				arena_printf(
					a, "%s; they %s", text,
					t->status.keeps_unnamed
						? "are in an anonymous volume: "
						  "see \"swarm volume risks\""
						: "are left behind whenever "
						  "the task is replaced: mount "
						  "a volume at that path"));
	}
}

/* Returns NULL unless the volume starts empty although earlier data exists. */
static const char *
earlier_data(struct homes_view *v, const char *name, struct arena *a)
{
	const struct object_span series =
		state_all_named(v->state, OBJECT_SERIES, name);
	const struct volumes all = homes_named(v, name);
	int64_t deleted_at = 0, oldest = INT64_MAX;

	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume_object *o = all.v[i];
		const struct volume_copy *c = homes_deleted_copy(o);

		if (c != NULL && c->left_at > deleted_at)
			deleted_at = c->left_at;
		if (!str_empty(o->node_id) && o->head.created_at < oldest)
			oldest = o->head.created_at;
	}
	if (deleted_at != 0 && deleted_at <= oldest)
		return arena_printf(
			a, "\"swarm volume undelete %s\" restores it", name);
	for (size_t i = 0; i < series.count && oldest == INT64_MAX; i++)
		if (((const struct backup_series *)series.v[i])->good_at != 0)
			return arena_printf(
				a,
				"\"swarm volume backups %s\" lists its backups",
				shell_word_show(a, name));
	return NULL;
}

static void
warn_of_deleted(struct homes_view *v, const struct service *s, const char *name,
		struct arena *a, struct strings *to)
{
	const char *how = earlier_data(v, name, a);

	if (how != NULL)
		strings_add(
			to, a,
			arena_printf(a,
				     "%s starts without the data that volume "
				     "%s had before it was deleted: %s",
				     s->spec.name, name, how));
}

static bool
returns_to(const struct service *s, const struct volume_object *o,
	   struct arena *a)
{
	const struct container_spec *c = s->spec.task.container;

	for (uint32_t i = 0; c != NULL && i < c->mounts.count; i++)
		if (str_eq(unnamed_first_name(s, &c->mounts.v[i], a), o->name))
			return true;
	return false;
}

/* The anonymous volumes of a removed service with the same name are not
 * reused. */
static void
warn_of_unnamed(struct homes_view *v, const struct service *s, struct arena *a,
		struct strings *to)
{
	const char *prefix = arena_printf(a, "%s.1.", s->spec.name);
	const struct volumes all = homes_all(v);

	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume_object *o = all.v[i];

		if (str_starts(o->name, prefix) && !str_empty(o->node_id) &&
		    claim_exists(o, s->spec.name, 1) && !claims_name(v, o) &&
		    !returns_to(s, o, a))
			strings_add(to, a,
				    arena_printf(
					    a,
					    "%s no longer uses its anonymous "
					    "volume %s, whose files stay on %s "
					    "until you run \"swarm volume rm\"",
					    s->spec.name, o->name,
					    o->hostname));
	}
}

void
control_warn_of_data(struct homes_view *v, const struct service *s,
		     struct arena *a, struct strings *to)
{
	const struct task_span tasks =
		state_tasks_of_service(v->state, s->head.id);
	const struct sources all = sources_of(s, &s->spec.task, a);

	for (size_t i = 0; i < tasks.count; i++)
		if (task_is_wanted(tasks.v[i]) &&
		    task_is_current(s, tasks.v[i]))
			warn_of_hidden(s, tasks.v[i], a, to);
	for (uint32_t i = 0; i < all.count; i++)
		if (!all.v[i].folder)
			warn_of_deleted(v, s,
					source_name(&all.v[i], s, 1, NULL, a),
					a, to);
	warn_of_unnamed(v, s, a, to);
}

static void
warn_of_replicas(struct homes_view *v, const struct service *s, struct arena *a,
		 struct strings *to)
{
	const struct sources all = sources_of(s, &s->spec.task, a);

	for (uint32_t i = 0; i < all.count; i++)
		if (!all.v[i].per_node &&
		    stay_may_tie(v, s, &all.v[i], all.v[i].text) &&
		    stay_is_spread(v, s, &all.v[i]))
			strings_add(to, a,
				    arena_printf(
					    a,
					    "replicas of %s on different nodes "
					    "do not share volume %s: each node "
					    "has its own, which starts empty",
					    s->spec.name, all.v[i].text));
}

void
control_data_warnings(struct control *c)
{
	const struct service *s = control_find(c, OBJECT_SERVICE, c->r->target);
	struct json w = { .out = &c->ret->body };
	struct strings all = { 0 };
	struct homes_view v;

	if (s == NULL)
		return;
	control_view(c->env, &v);
	control_warn_of_data(&v, s, c->a, &all);
	if (s->previous_spec != NULL &&
	    s->previous_spec->mode.replicated != NULL &&
	    service_replicas(s->previous_spec) < stay_replicas(s))
		warn_of_replicas(&v, s, c->a, &all);
	homes_view_end(&v, NULL);
	feature_each (f, warn_of_service)
		(*f)->warn_of_service(c->env, s, c->a, &all);
	strings_json(&w, &all);
	control_reply_text(c, "\n");
}
