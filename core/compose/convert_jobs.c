/*
 * convert_jobs.c - the only place where the name of a service decides anything.
 * Released commands treat a service that is named like a migration as a job.
 * This turns that guess into a declaration; nothing later looks at names.
 */
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/compose/convert_impl.h"
#include "core/model/naming.h"

/* Keys of servers, and a command that only waits for "exec", overrule the name.
 * Limits and placement do not. */
static bool
is_migration(const struct doc *d, const struct service_spec *s)
{
	static const char *const words[] = { "migrate",	   "migration",
					     "migrations", "migrator",
					     "alembic",	   "dbmate",
					     "flyway",	   "liquibase" };
	static const char *const of_servers[] = { "expose", "network_mode",
						  "ports",  "scale",
						  "tty",    "x-routes" };
	const struct container_spec *c = s->task.container;
	const struct strings *argv =
		c->command.count > 0 ? &c->command : &c->args;
	const char *last = s->name + strlen(s->name);
	const struct doc *deploy = doc_get(d, "deploy");
	bool ret = false;

	while (last > s->name && last[-1] != '_' && last[-1] != '-')
		last--;
	for (size_t i = 0; i < ARRAY_LEN(words); i++)
		ret |= str_eq(last, words[i]);
	for (size_t i = 0; i < ARRAY_LEN(of_servers); i++)
		ret &= doc_get(d, of_servers[i]) == NULL;
	return ret && doc_get(deploy, "mode") == NULL &&
	       doc_get(deploy, "replicas") == NULL && !container_has_check(c) &&
	       restart_condition_of(&s->task) != RESTART_ANY &&
	       (argv->count == 0 ||
		!(str_eq(argv->v[0], "sleep") || str_eq(argv->v[0], "tail")));
}

/* A mode cannot change, a job has no update settings, and scripts for
 * unprotected stacks expect a plain service. Changes still wait for a step. */
static void
declare(const struct convert *c, const struct cursor *p,
	struct stack_service *x)
{
	struct service_spec *s = &x->spec;

	x->is_step = mode_of(s) == MODE_REPLICATED &&
		     (c->level < PROTECT_ON || s->update != NULL ||
		      s->rollback != NULL ||
		      (c->in->project != NULL &&
		       deployed_service(&c->in->project->deployed, s->name) !=
			       NULL));
	if (x->is_step || c->level < PROTECT_ON)
		return;
	if (mode_of(s) == MODE_REPLICATED) {
		convert_notice(c, p,
			       "treated as a job because of its name; a server "
			       "needs \"restart: always\", after "
			       "\"swarm service rm %s\"",
			       s->name);
		s->mode.replicated = NULL;
		s->mode.replicated_job =
			arena_alloc(c->a, sizeof(*s->mode.replicated_job));
	}
	/* As in Compose, a failed migration is not repeated unasked. */
	if (doc_get(p->d, "restart") == NULL &&
	    doc_get(doc_get(p->d, "deploy"), "restart_policy") == NULL)
		s->task.restart->condition = RESTART_NONE;
}

/* A service that a released command has already turned into a job stays a
 * job. */
static bool
is_deployed_job(const struct convert *c, const struct service_spec *s)
{
	const struct service_spec *old =
		c->in->project != NULL
			? deployed_service(&c->in->project->deployed, s->name)
			: NULL;

	return old != NULL && mode_of(old) == MODE_REPLICATED_JOB &&
	       restart_condition_of(&old->task) == RESTART_NONE;
}

void
convert_migrations(struct convert *c)
{
	struct cursor all;

	if (!fill_get(&c->top, "services", &all))
		return;
	for (uint32_t i = 0; i < c->stack->services.count; i++) {
		const struct cursor p = cursor_below(&all, &all.d->v[i]);
		struct stack_service *x = &c->stack->services.v[i];

		if ((!c->in->declared_jobs_only ||
		     is_deployed_job(c, &x->spec) ||
		     strings_has(&c->in->source_jobs, p.d->key)) &&
		    is_migration(p.d, &x->spec))
			declare(c, &p, x);
	}
}
