/* pull_auth.c - see pull_auth.h. */
#include "core/manager/pull_auth.h"

#include <stdlib.h>

#include "core/base/str.h"
#include "core/manager/update/fallback.h"
#include "core/model/naming.h"

/* Returns false if the cluster has only trust in that registry. */
static bool
read_stored(const struct registry_login *r, struct arena *a,
	    struct registry_auth *ret)
{
	if (!registry_auth_read(r->registry_auth, a, ret))
		return false;
	ret->server = r->host;
	ret->of_cluster = true;
	return true;
}

const char *
pull_auth_for(const struct state *s, const char *image, const char *own,
	      struct arena *a)
{
	struct object_span all = state_all(s, OBJECT_REGISTRY);
	struct registry_auth first, next;
	struct strings others = { 0 };
	struct image_ref ref;
	struct err ignored;

	if ((all.count == 0 && str_empty(own)) ||
	    image_ref_parse(str_or(image, ""), a, &ref, &ignored) < 0)
		return NULL;
	if (!registry_auth_read(own, a, &first) ||
	    !registry_auth_is_for(&first, ref.domain))
		first = (struct registry_auth){ 0 };
	for (size_t i = 0; i < all.count; i++) {
		const struct registry_login *r = all.v[i];
		bool same = registry_is_same(r->host, ref.domain);

		if (!(same || (r->mirror && str_eq(ref.domain, "docker.io"))) ||
		    !read_stored(r, a, &next))
			continue;
		if (same && !registry_auth_has_login(&first))
			first = next;
		else
			strings_add(&others, a, registry_auth_write(&next, a));
	}
	first.others = others;
	return registry_auth_has_login(&first) || others.count > 0
		       ? registry_auth_write(&first, a)
		       : NULL;
}

/* A login that names no registry applies to the registry of the image that it
 * was stored with. */
static const char *
login_of(const struct service *of, const struct task *t, struct arena *a)
{
	const struct container_spec *now = of->spec.task.container;

	if (now == NULL)
		return NULL;
	if (fallback_has(of, t) && !str_empty(of->fallback->registry_auth) &&
	    !str_eq(t->spec.container->image, now->image))
		return of->fallback->registry_auth;
	return registry_auth_bind(of->registry_auth, now->image, a);
}

const char *
pull_auth_of(const struct state *s, const struct task *t, struct arena *a)
{
	const struct service *of;

	if (t->status.state >= TASK_READY || !task_is_wanted(t) ||
	    t->spec.container == NULL)
		return NULL;
	of = task_is_one_off(t)
		     ? state_named(s, OBJECT_SERVICE, t->service_name)
		     : state_get(s, OBJECT_SERVICE, str_or(t->service_id, ""));
	return pull_auth_for(s, t->spec.container->image,
			     of != NULL ? login_of(of, t, a) : NULL, a);
}

struct registry_hosts
pull_auth_hosts(const struct state *s, struct arena *a)
{
	struct registry_hosts h = { 0 };

	state_each (struct registry_login, r, s, OBJECT_REGISTRY) {
		if (r->mirror)
			strings_add(&h.mirrors, a, r->host);
		if (r->insecure)
			strings_add(&h.insecure, a, r->host);
		if (!str_empty(r->ca))
			h.authorities =
				kvs_with(&h.authorities, a, r->host, r->ca);
	}
	if (h.mirrors.count > 1)
		qsort(h.mirrors.v, h.mirrors.count, sizeof(*h.mirrors.v),
		      str_cmp_at);
	return h;
}
