/* unsaved.c - data that the user assumes is persistent, but that is about to be
 * lost. */
#include "core/api/problems/finders.h"
#include "core/base/name_list.h"
#include "core/base/shell_word.h"
#include "core/base/str.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/homes/homes.h"
#include "core/model/naming.h"
#include "core/protocol/volume/unnamed.h"
#include "core/model/status.h"

#define LISTED_NS (10 * NS_PER_S) /* for a node to list a new volume */

/* Returns why the files at path end with t, or NULL if that is as meant. */
static const char *
why_unsaved(const struct search *s, const struct service *service,
	    const struct task *t, const char *path)
{
	if (unnamed_is_ephemeral(&service->spec.labels, path) ||
	    homes_unnamed_of(s->homes, t, path) != NULL)
		return NULL;
	if (!t->status.keeps_unnamed)
		return unnamed_hidden_text(&service->spec, path, s->a);
	if (homes_report(s->homes, t->node_id) == NULL || t->follows_data ||
	    t->status.applied_at + LISTED_NS > s->env->now.wall_ns)
		return NULL;
	return arena_printf(s->a,
			    "the files in %s could not be moved from the "
			    "container to a volume",
			    path);
}

static bool
find_in_task(const struct search *s, const struct service *service,
	     const struct task *t, struct problem *ret)
{
	for (uint32_t i = 0; i < t->status.unnamed.count; i++) {
		const char *path = str_or(t->status.unnamed.v[i], "");
		const char *why = why_unsaved(s, service, t, path);

		if (why == NULL)
			continue;
		ret->since = t->running_at;
		ret->cause =
			arena_printf(s->a,
				     "%s; no later task will have them when "
				     "%s stops",
				     why, problem_task_name(s, t));
		ret->remedy = arena_printf(
			s->a,
			"save them with \"swarm cp %s:%s DIRECTORY\", load "
			"them into a volume with \"swarm volume import\", and "
			"mount it at that path; if you do not need them: swarm "
			"service update --label-add %s=all %s",
			task_name(t, s->a), shell_word_show(s->a, path),
			LABEL_EPHEMERAL, service->spec.name);
		return true;
	}
	return false;
}

bool
find_data_unsaved(const struct search *s, const void *object,
		  struct problem *ret)
{
	const struct service *service = object;
	const struct task_span all =
		state_tasks_of_service(s->env->state, service->head.id);

	for (size_t i = 0; i < all.count && service->job == NULL; i++)
		if (task_node_runs_it(all.v[i]) && task_is_wanted(all.v[i]) &&
		    find_in_task(s, service, all.v[i], ret))
			return true;
	return false;
}

/* Returns a path with data that the next task of t's slot does not get, or
 * NULL.
 */
static const char *
path_left_by(const struct search *s, const struct service *service,
	     const struct task *t)
{
	const struct strings *all = &t->status.unnamed_with_data;

	if (all->count == 0 || t->status.keeps_unnamed ||
	    (t->status.state != TASK_FAILED &&
	     t->status.state != TASK_COMPLETE &&
	     !state_task_is_lost(s->env->state, t)))
		return NULL;
	for (uint32_t i = 0; i < all->count; i++)
		if (!unnamed_is_ephemeral(&service->spec.labels,
					  str_or(all->v[i], "/")))
			return str_or(all->v[i], "/");
	return NULL;
}

/* Returns the task that has replaced t, or NULL. */
static const struct task *
successor_of(const struct state *state, const struct task *t)
{
	const struct task_span all =
		state_tasks_of_slot(state, t->service_id, t->slot);

	for (size_t i = 0; i < all.count; i++)
		if (restart_predecessor(state, all.v[i]) == t)
			return all.v[i];
	return NULL;
}

/* A user has accepted the loss by an update, but not that by a crash. */
bool
find_data_left_behind(const struct search *s, const void *object,
		      struct problem *ret)
{
	const struct service *service = object;
	const struct task_span all =
		state_tasks_of_service(s->env->state, service->head.id);

	for (size_t i = 0; i < all.count && service->job == NULL; i++) {
		const struct task *t = all.v[i];
		const char *path = path_left_by(s, service, t);
		const struct task *next =
			path != NULL ? successor_of(s->env->state, t) : NULL;

		if (next == NULL || next->head.created_at <= ret->since)
			continue;
		ret->is_event = true;
		ret->since = next->head.created_at;
		ret->cause = arena_printf(
			s->a,
			"%s was restarted without the data in its anonymous "
			"volume at %s",
			problem_task_name(s, t), path);
		ret->remedy = arena_printf(
			s->a,
			"within a week, save the data with \"swarm service "
			"recover --task %.12s %s DIRECTORY\", and load it into "
			"a "
			"named volume; if you do not need it: swarm service "
			"update --label-add %s=%s %s",
			t->head.id, service->spec.name, LABEL_EPHEMERAL,
			shell_word_show(s->a, path), service->spec.name);
	}
	return ret->is_event;
}

bool
find_data_discarded(const struct search *s, const void *object,
		    struct problem *ret)
{
	const struct node_object *n = object;
	const struct volume_report *r = homes_report(s->homes, n->head.id);
	struct name_list names = { 0 };

	if (r == NULL || r->discarded.count == 0)
		return false;
	for (uint32_t i = 0; i < r->discarded.count; i++)
		name_list_add(&names, s->a, str_or(r->discarded.v[i], "?"));
	ret->is_event = true;
	ret->since = r->discarded_at;
	ret->cause = arena_printf(
		s->a,
		"to free disk space, it has deleted anonymous volumes of "
		"replaced tasks of %s, which were recoverable until then",
		name_list_text(&names, s->a));
	ret->remedy = "free disk space, and mount named volumes for data that "
		      "must last";
	return true;
}

bool
find_files_not_updated(const struct search *s, const void *object,
		       struct problem *ret)
{
	const struct service *service = object;
	const struct task_span all =
		state_tasks_of_service(s->env->state, service->head.id);

	for (size_t i = 0; i < all.count; i++) {
		const struct task *t = all.v[i];

		if (!task_node_runs_it(t) || !task_is_wanted(t) ||
		    str_empty(t->status.conflict))
			continue;
		ret->since = t->running_at;
		ret->cause = arena_printf(
			s->a,
			"%s is not running with the deployed project files, "
			"because a service has changed %s",
			problem_task_name(s, t), t->status.conflict);
		ret->remedy = "deploy again from the project directory; the "
			      "command shows the conflict and your options";
		return true;
	}
	return false;
}

bool
find_data_deleted(const struct search *s, const void *object,
		  struct problem *ret)
{
	const struct volume_object *o = object;
	const struct volume_copy *c = homes_deleted_copy(o);
	const struct service *user = NULL;
	struct volumes all;
	const char *host;

	if (c == NULL)
		return false;
	all = homes_named(s->homes, o->name);
	for (uint32_t i = 0; i < all.count && user == NULL; i++)
		if (all.v[i]->head.created_at >= c->left_at)
			user = claims_current(s->homes, all.v[i]);
	if (user == NULL)
		return false;
	host = problem_host_name(s, c->node_id);
	ret->since = c->left_at;
	ret->cause = arena_printf(s->a,
				  "it was deleted, and service %s started with "
				  "a new one; %s keeps the old data for a day",
				  user->spec.name, host);
	ret->remedy = arena_printf(
		s->a,
		"to restore that data: swarm volume undelete %s --on %s; to "
		"discard it: swarm volume rm --deleted %s --on %s",
		o->name, host, o->name, host);
	return true;
}
