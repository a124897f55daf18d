/* pull_auth.c - see pull_auth.h. */
#include "core/manager/pull_auth.h"

#include "core/base/str.h"
#include "core/model/naming.h"
#include "core/manager/update/fallback.h"

const char *
pull_auth_for(const struct state *s, const char *image)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct registry_login *login;
	struct image_ref ref;
	struct err ignored;

	if (state_count(s, OBJECT_REGISTRY) == 0 ||
	    image_ref_parse(str_or(image, ""), &a, &ref, &ignored) < 0)
		return NULL;
	login = state_named(s, OBJECT_REGISTRY, ref.domain);
	return login != NULL ? login->registry_auth : NULL;
}

const char *
pull_auth_of(const struct state *s, const struct task *t)
{
	const struct service *of;

	if (t->status.state >= TASK_READY || !task_is_wanted(t) ||
	    t->spec.container == NULL)
		return NULL;
	of = state_get(s, OBJECT_SERVICE, str_or(t->service_id, ""));
	if (of != NULL && fallback_has(of, t) &&
	    !str_empty(of->fallback->registry_auth) &&
	    !str_eq(t->spec.container->image, of->spec.task.container->image))
		return of->fallback->registry_auth;
	if (of != NULL && !str_empty(of->registry_auth))
		return of->registry_auth;
	return pull_auth_for(s, t->spec.container->image);
}

const char *
pull_auth_of_service(const struct state *s, const struct service *of)
{
	return str_or(of->registry_auth,
		      pull_auth_for(s, of->spec.task.container->image));
}
