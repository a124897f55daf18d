/* admit.c - checks the user, the operation and the target of a request. */
#include <string.h>

#include "core/api/rights/rights_impl.h"
#include "core/api/state_backup.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/model/compose_names.h"
#include "core/model/naming.h"
#include "core/model/status.h"
#include "core/model/volumes.h"
#include "core/protocol/action.h"
#include "core/protocol/exec.h"
#include "core/model/stack/protect.h"
#include "core/protocol/volume/seed.h"
#include "core/api/rights/tags.h"

/* These functions return 0, or the HTTP status of a refusal. */
#define DENY(e, status, ...) (err_set(e, -1, __VA_ARGS__), status)

struct admission {
	struct holder h;
	const struct control_env *env;
	const struct request *r;
	const struct rights_target *target;
};

int
rights_identify(const struct control_env *env, struct request *r, struct err *e)
{
	const struct team_user *u =
		env->state != NULL
			? state_get(env->state, OBJECT_USER, r->user_id)
			: NULL;
	char when[TIME_TEXT_MAX];

	if (u == NULL)
		return DENY(e, 401,
			    "the user of this key was removed: ask an admin");
	r->login = u->spec.name;
	r->role = u->spec.role;
	/* The user may have been removed after the backup. */
	if (u->head.created_at < state_cluster(env->state)->held_since)
		return DENY(e, 401,
			    "the cluster was restored from a backup, and its "
			    "users have no access until root on a manager has "
			    "run \"" HOLD_REMEDY "\"");
	if (!user_has_expired(&u->spec, env->now.wall_ns))
		return 0;
	time_format(u->spec.expires_at / NS_PER_S * NS_PER_S, when);
	return DENY(e, 401, "the user %s expired at %s: ask an admin",
		    u->spec.name, when);
}

static int
is_strangers(const struct admission *w, const char *kind, struct err *e)
{
	return DENY(e, 403,
		    "the %s %.100s is outside of the stacks of %s: see "
		    "\"swarm user whoami\"",
		    kind, w->r->target, w->r->login);
}

/* ---- stacks -------------------------------------------------------------- */

static int
admit_all_stacks(const struct admission *w, struct err *e)
{
	return DENY(e, 403,
		    "the response would include all stacks, but %s has access "
		    "to only some: ask an admin",
		    w->r->login);
}

static int
admit_stack(const struct admission *w, struct err *e)
{
	return holder_has_stack(&w->h, w->r->target)
		       ? 0
		       : is_strangers(w, "stack", e);
}

/* Nodes keep the logs of removed services by name. "shop_old_db" may have been
 * of the stack "shop_old". */
static bool
is_service_of_stack(const struct admission *w, const char *name)
{
	const struct service *s = state_named(w->h.state, OBJECT_SERVICE, name);
	const char *prefix = arena_printf(w->h.a, "%s_", w->r->target);

	if (s != NULL)
		return holder_has(&w->h, s);
	return str_starts(name, prefix) &&
	       strchr(name + strlen(prefix), '_') == NULL;
}

static int
admit_stack_logs(const struct admission *w, struct err *e)
{
	const struct strings *names = &w->r->params.services;

	for (uint32_t i = 0; i < names->count; i++)
		if (!is_service_of_stack(w, names->v[i]))
			return DENY(
				e, 403,
				"the service %.100s is outside of the stacks "
				"of %s",
				names->v[i], w->r->login);
	return admit_stack(w, e);
}

static int
admit_deployment(const struct admission *w, struct err *e)
{
	const struct user_preview *p = holder_preview(&w->h, w->r->target);
	const char *source = w->r->params.data_from;

	if (source != NULL &&
	    (p == NULL ||
	     !str_eq(arena_strndup(w->h.a, source, strcspn(source, "@")),
		     p->stack)))
		return DENY(
			e, 403,
			"%s can only create previews of stacks that an admin "
			"has allowed with \"swarm user add --preview STACK\", "
			"and must name them STACK" USER_PREVIEW_INFIX "NAME",
			w->r->login);
	if (w->r->params.from_docker)
		return DENY(e, 403, "--from-docker requires the admin role");
	return admit_stack(w, e);
}

static int
admit_trusted_stack(const struct admission *w, struct err *e)
{
	const char *stack = w->r->target;

	if (!holder_has_stack(&w->h, stack))
		return admit_stack(w, e);
	state_each (struct service, s, w->h.state, OBJECT_SERVICE)
		if (str_eq(kvs_get(&s->spec.labels, STACK_LABEL), stack) &&
		    reach_check(&w->h, stack, s->spec.name, &s->spec.task, e) <
			    0)
			return 403;
	return 0;
}

static int
admit_preview(const struct admission *w, struct err *e)
{
	if (holder_preview(&w->h, w->r->target) != NULL)
		return 0;
	return DENY(e, 403,
		    "%s is a deployer, and may remove only its previews: ask "
		    "an admin to remove the stack",
		    w->r->login);
}

/* ---- objects ------------------------------------------------------------- */

static const void *
find(const struct admission *w, enum object_type type)
{
	const struct control c = { w->env, w->r, NULL, w->h.a };

	return control_match(&c, type, w->r->target);
}

static int
admit_typed(const struct admission *w, enum object_type type, struct err *e)
{
	const void *o = find(w, type);

	if (o == NULL)
		return DENY(e, 404, "%s %.100s not found",
			    object_type_name(type), w->r->target);
	return holder_has(&w->h, o)
		       ? 0
		       : is_strangers(w, object_type_name(type), e);
}

static int
admit_object(const struct admission *w, struct err *e)
{
	return admit_typed(w, right_of(w->r->op)->type, e);
}

static int
admit_if_one_off(const struct admission *w, const struct task *t, struct err *e)
{
	if (t != NULL && task_is_one_off(t))
		return 0;
	return DENY(e, 403,
		    "%s is a deployer, and may do that only to a container of "
		    "\"swarm stack run\"",
		    w->r->login);
}

static int
admit_one_off(const struct admission *w, struct err *e)
{
	return admit_typed(w, OBJECT_TASK, e)
		       ?: admit_if_one_off(w, find(w, OBJECT_TASK), e);
}

static int
admit_new_one_off(const struct admission *w, struct err *e)
{
	return w->r->params.one_off
		       ? 0
		       : DENY(e, 403,
			      "%s is a deployer, and \"run\" requires the "
			      "admin role: use \"swarm stack run\"",
			      w->r->login);
}

static int
admit_image(const struct admission *w, struct err *e)
{
	const struct load_record *l = tags_asked(w->env, w->r);

	if (l != NULL && !str_empty(l->user_id))
		return 0;
	return image_check_name(&w->h, w->r->target,
				w->target->has_image || l != NULL, e) < 0
		       ? 403
		       : 0;
}

static int
admit_pull(const struct admission *w, struct err *e)
{
	return image_check_pull(&w->h, rights_pulled_image(w->r, w->h.a), e) < 0
		       ? 403
		       : 0;
}

/* The project's files survive its services. */
static bool
is_own_unused_volume(const struct admission *w, const char *name)
{
	bool found = false;

	state_each (struct service, s, w->h.state, OBJECT_SERVICE)
		if (task_spec_mounts(&s->spec.task, name))
			return false;
	state_each (struct volume_object, o, w->h.state, OBJECT_VOLUME) {
		const char *stack = kvs_get(&o->labels, LABEL_PROTECT_STACK);

		if (!str_eq(o->name, name))
			continue;
		if (str_empty(stack) || !holder_has_stack(&w->h, stack))
			return false;
		found = true;
	}
	return found;
}

/* The answer tells whether a file of the host has a given content. */
static int
admit_folder(const struct admission *w, struct err *e)
{
	struct seed_question q;

	if (model_json_read(&seed_question_type, str_or(w->r->body, ""),
			    w->r->body_len, w->h.a, &q, e) < 0)
		return 400;
	state_each (struct service, s, w->h.state, OBJECT_SERVICE)
		if (!str_empty(q.path) &&
		    task_spec_mounts(&s->spec.task, q.path) &&
		    holder_has(&w->h, s) &&
		    reach_check(&w->h, NULL, s->spec.name, &s->spec.task, e) ==
			    0)
			return 0;
	if (!str_empty(q.path) && path_volume_kind(q.path) != 0 &&
	    is_own_unused_volume(w, q.path))
		return 0;
	return DENY(e, 403,
		    "no service that %s may change mounts that directory",
		    w->r->login);
}

/* ---- containers ---------------------------------------------------------- */

static int
admit_container(const struct admission *w, struct err *e)
{
	const struct task *t = w->target->container;

	if (t == NULL)
		return DENY(e, 404, "No such container: %.100s", w->r->target);
	return holder_has(&w->h, t) ? 0 : is_strangers(w, "container", e);
}

static int
admit_entered(const struct admission *w, struct err *e)
{
	const struct task *t = w->target->container;
	const int status = admit_container(w, e);
	struct exec_config x = { 0 };

	if (status != 0)
		return status;
	if (reach_check(&w->h, task_stack(t), t->service_name, &t->spec, e) < 0)
		return 403;
	if (w->r->op == OP_EXEC_CREATE &&
	    model_json_read(&exec_config_type, str_or(w->r->body, ""),
			    w->r->body_len, w->h.a, &x, e) < 0)
		return 400;
	return x.privileged
		       ? DENY(e, 403, "--privileged requires the admin role")
		       : 0;
}

/* Nodes take the target as a name. */
static int
admit_entered_service(const struct admission *w, struct err *e)
{
	const struct service *s =
		state_named(w->h.state, OBJECT_SERVICE, w->r->target);

	if (s == NULL || !holder_has(&w->h, s))
		return is_strangers(w, "service", e);
	return reach_check(&w->h, service_stack(s), s->spec.name, &s->spec.task,
			   e) < 0
		       ? 403
		       : 0;
}

static int
admit_one_off_container(const struct admission *w, struct err *e)
{
	return admit_entered(w, e)
		       ?: admit_if_one_off(w, w->target->container, e);
}

/* ---- the request --------------------------------------------------------- */

static int (*const subjects[])(const struct admission *w, struct err *e) = {
	[OF_ALL_STACKS] = admit_all_stacks,
	[OF_STACK] = admit_stack,
	[OF_STACK_LOGS] = admit_stack_logs,
	[OF_DEPLOYMENT] = admit_deployment,
	[OF_TRUSTED_STACK] = admit_trusted_stack,
	[OF_PREVIEW] = admit_preview,
	[OF_OBJECT] = admit_object,
	[OF_ONE_OFF] = admit_one_off,
	[OF_CONTAINER] = admit_container,
	[OF_ENTERED] = admit_entered,
	[OF_ENTERED_SERVICE] = admit_entered_service,
	[OF_ONE_OFF_CONTAINER] = admit_one_off_container,
	[OF_IMAGE] = admit_image,
	[OF_PULLED_IMAGE] = admit_pull,
	[OF_FOLDER] = admit_folder,
	[OF_NEW_ONE_OFF] = admit_new_one_off,
};

static int
refuse_role(const struct request *r, struct err *e)
{
	const char *action = op_action(r->op);

	if (r->role == USER_READER)
		return DENY(
			e, 403,
			"this socket is read-only, so \"%s\" is not allowed: "
			"for the whole API, give the container the label "
			"swarm.socket=swarm",
			action);
	return DENY(e, 403, "%s is a %s, and \"%s\" is only for %s", r->login,
		    enum_name(&user_role_names, r->role), action,
		    op_least_role(r->op) == USER_ADMIN
			    ? "admins"
			    : "deployers and admins");
}

int
rights_admit(const struct control_env *env, const struct request *r,
	     const struct rights_target *target, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct admission w = { holder_of(env->state, r, &a), env, r,
				     target };
	const struct right *right = right_of(r->op);

	if (!rights_are_limited(r))
		return 0;
	if (r->role < (int)right->least)
		return refuse_role(r, e);
	if (target == NULL || w.h.user == NULL || right->subject == OF_ANY)
		return 0;
	return subjects[right->subject](&w, e);
}
