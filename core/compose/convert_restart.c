/* convert_restart.c - whether a task that has ended is started again, and which
 * services are steps that run once. */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/compose/convert_impl.h"
#include "core/model/naming.h"

/* Compose takes the words of "restart" here, too. */
static int
set_condition(const struct convert *c, const struct cursor *p,
	      struct restart_policy *r)
{
	struct cursor deploy, policy, at;
	const char *word;

	if (!fill_get(p, "deploy", &deploy) ||
	    !fill_get(&deploy, "restart_policy", &policy) ||
	    !fill_get(&policy, "condition", &at))
		return 0;
	word = scalar_text(at.d);
	if (str_eq(word, "always") || str_eq(word, "unless-stopped"))
		r->condition = RESTART_ANY;
	else if (str_eq(word, "no"))
		r->condition = RESTART_NONE;
	else
		return place_word(&at, &restart_condition_names, &r->condition,
				  c->e);
	return 0;
}

static int
read_restart(const struct convert *c, const struct cursor *at,
	     struct restart_policy *r)
{
	const char *word = scalar_text(at->d);

	if (str_eq(word, "no") || str_eq(word, "false")) {
		r->condition = RESTART_NONE;
	} else if (str_eq(word, "always") || str_eq(word, "unless-stopped")) {
		r->condition = RESTART_ANY;
	} else if (str_eq(word, "on-failure") ||
		   (str_starts(word, "on-failure:") &&
		    str_to_u64(word + strlen("on-failure:"),
			       &r->max_attempts.v))) {
		r->condition = RESTART_ON_FAILURE;
		r->max_attempts.set = r->max_attempts.v > 0;
	} else if (!str_empty(word)) {
		return cursor_fail(at, c->e,
				   "\"%.80s\" is not one of: no, always, "
				   "unless-stopped, on-failure, on-failure:5",
				   word);
	}
	return 0;
}

/* Returns whether another service waits until this one has completed. */
static bool
is_awaited(const struct convert *c, const struct cursor *p)
{
	return map_get(&c->awaited, p->d->key) != NULL;
}

void
convert_find_awaited(struct convert *c)
{
	const struct doc *all = doc_get(c->top.d, "services");

	for (uint32_t i = 0; all != NULL && i < all->count; i++) {
		const struct doc *needs = doc_get(&all->v[i], "depends_on");

		for (uint32_t k = 0; needs != NULL && k < needs->count; k++)
			if (needs->v[k].key != NULL &&
			    str_eq(scalar_text(
					   doc_get(&needs->v[k], "condition")),
				   "service_completed_successfully"))
				map_put(&c->awaited, needs->v[k].key, c);
	}
}

/* Several replicas are no step that ends. */
static bool
has_replicas(const struct doc *service)
{
	const char *text =
		scalar_text(doc_get(doc_get(service, "deploy"), "replicas"));
	uint64_t count;

	return str_to_u64(str_or(text, ""), &count) && count > 1;
}

static const struct service_spec *
deployed_spec(const struct convert *c, const struct cursor *p)
{
	return c->in->project != NULL
		       ? deployed_service(&c->in->project->deployed,
					  convert_name(c, p->d->key))
		       : NULL;
}

/* A second replica must not replace the first one by changing its policy. */
static bool
runs_on_failure(const struct convert *c, const struct cursor *p)
{
	const struct service_spec *old = deployed_spec(c, p);

	return old != NULL &&
	       restart_condition_of(&old->task) == RESTART_ON_FAILURE;
}

/* Earlier releases gave no policy to a service with "deploy". That service may
 * rely on its restarts. */
static bool
runs_without_policy(const struct convert *c, const struct cursor *p)
{
	const struct service_spec *old = deployed_spec(c, p);

	return old != NULL && old->task.restart == NULL &&
	       doc_get(p->d, "deploy") != NULL;
}

/* A migration that has failed halfway must not be repeated unasked. Released
 * commands do repeat it, and a deployed step keeps its policy. */
static bool
is_tried_once(const struct convert *c, const struct cursor *p)
{
	const struct service_spec *old = deployed_spec(c, p);

	return is_awaited(c, p) &&
	       meaning_has(c->reading, BEHAVIOR_TRIES_JOBS_ONCE) &&
	       (old != NULL ? restart_condition_of(&old->task) == RESTART_NONE
			    : c->in->declared_jobs_only);
}

/* Without a policy, Compose never restarts. A cluster restarts after a failure,
 * which includes the loss of a host. */
int
convert_restart(const struct convert *c, const struct cursor *p,
		struct task_spec *t)
{
	struct restart_policy r = { 0 };
	struct cursor at;

	if (t->restart != NULL)
		return set_condition(c, p, t->restart);
	if (fill_get(p, "restart", &at) && read_restart(c, &at, &r) < 0)
		return -EINVAL;
	if (r.condition == RESTART_NONE && !is_awaited(c, p) &&
	    !convert_has_at(c, &at, BEHAVIOR_FOLLOWS_RESTART_KEY)) {
		convert_notice(
			c, &at, "%s",
			meaning_advice(BEHAVIOR_FOLLOWS_RESTART_KEY, c->a));
		return 0;
	}
	if (r.condition == 0 &&
	    doc_get(doc_get(p->d, "deploy"), "mode") == NULL &&
	    (is_awaited(c, p) ||
	     ((!has_replicas(p->d) || runs_on_failure(c, p)) &&
	      !runs_without_policy(c, p) &&
	      convert_has_at(c, p, BEHAVIOR_FOLLOWS_RESTART_KEY))))
		r.condition =
			is_tried_once(c, p) ? RESTART_NONE : RESTART_ON_FAILURE;
	if (r.condition != 0)
		t->restart = arena_dup(c->a, &r, sizeof(r));
	return 0;
}

/* is_tried_once() decides about a job that others wait for. */
bool
convert_policy_is_implied(const struct convert *c, const struct cursor *p,
			  const struct task_spec *t)
{
	return restart_condition_of(t) == RESTART_ON_FAILURE &&
	       doc_get(p->d, "restart") == NULL &&
	       doc_get(doc_get(p->d, "deploy"), "restart_policy") == NULL &&
	       !is_awaited(c, p);
}

/* A mode cannot change, so a deployed service keeps its own if it still can:
 * with this restart policy, a task of either mode runs once. */
enum mode
convert_default_mode(const struct convert *c, const struct cursor *p,
		     const struct service_spec *s)
{
	const struct service_spec *old =
		c->in->project != NULL
			? deployed_service(&c->in->project->deployed, s->name)
			: NULL;

	if (restart_condition_of(&s->task) == RESTART_ANY ||
	    s->update != NULL || s->rollback != NULL)
		return MODE_REPLICATED;
	if (old != NULL ? mode_of(old) == MODE_REPLICATED_JOB
			: is_awaited(c, p))
		return MODE_REPLICATED_JOB;
	return MODE_REPLICATED;
}
