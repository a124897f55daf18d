/*
 * images.c - the images that a deployer may name. An image has its makers'
 * code, so a deployer gets the repositories of its own stacks, its own loads,
 * and those that anybody could pull.
 */
#include <errno.h>
#include <string.h>

#include "core/api/rights/rights_impl.h"
#include "core/base/str.h"
#include "core/manager/scheduler/image_gc.h"
#include "core/model/compose_names.h"
#include "core/model/image/pin.h"
#include "core/model/naming.h"
#include "core/model/stack_entry.h"

static const char *
image_of(const struct service_spec *spec)
{
	return spec != NULL && spec->task.container != NULL
		       ? str_or(spec->task.container->image, "")
		       : "";
}

/* An ID has no repository, and stands for itself. */
static const char *
repository_of(const char *image, struct arena *a)
{
	struct image_ref ref;
	struct err ignored;

	if (str_starts(image, "sha256:") ||
	    image_ref_parse(image, a, &ref, &ignored) < 0)
		return image;
	return arena_printf(a, "%s/%s", ref.domain, ref.path);
}

static bool
has_repository(const struct service_spec *spec, const char *repository,
	       struct arena *a)
{
	return spec != NULL &&
	       str_eq(repository_of(image_of(spec), a), repository);
}

/* The source of a preview gives it its images. */
static bool
lends_images(const struct holder *h, const char *stack)
{
	for (uint32_t i = 0; i < h->user->previews.count; i++)
		if (str_eq(h->user->previews.v[i].stack, stack))
			return true;
	return holder_has_stack(h, stack);
}

static bool
is_lender(const struct holder *h, const struct service *s)
{
	return lends_images(h, kvs_get(&s->spec.labels, STACK_LABEL));
}

bool
image_is_holders(const struct holder *h, const char *image)
{
	const char *repository = repository_of(image, h->a);

	if (h->user == NULL ||
	    (h->user->name != NULL &&
	     str_eq(user_of_image_name(image, h->a), h->user->name)))
		return true;
	state_each (struct service, s, h->state, OBJECT_SERVICE)
		if (is_lender(h, s) &&
		    (has_repository(&s->spec, repository, h->a) ||
		     has_repository(s->previous_spec, repository, h->a)))
			return true;
	state_each (struct stack_entry, x, h->state, OBJECT_ENTRY) {
		if (x->state == NULL || !holder_has_stack(h, x->stack))
			continue;
		for (uint32_t i = 0; i < x->state->services.count; i++)
			if (has_repository(&x->state->services.v[i].spec,
					   repository, h->a))
				return true;
	}
	return false;
}

static bool
has_login(const struct holder *h, const char *repository)
{
	const char *host =
		arena_strndup(h->a, repository, strcspn(repository, "/"));
	const struct registry_login *login =
		state_named(h->state, OBJECT_REGISTRY, host);

	return login != NULL && !str_empty(login->registry_auth);
}

static int
refuse(const struct holder *h, const char *why, struct err *e)
{
	return err_set(e, -EACCES,
		       "the image is of a repository that the stacks of %s "
		       "have not used, and may be private, because %s: have an "
		       "admin deploy it once",
		       h->user->name, why);
}

int
image_check_name(const struct holder *h, const char *image, bool is_on_a_node,
		 struct err *e)
{
	const char *repository = repository_of(image, h->a);

	if (image_is_holders(h, image))
		return 0;
	state_each (struct service, s, h->state, OBJECT_SERVICE)
		if (has_repository(&s->spec, repository, h->a))
			return refuse(h, "another stack runs it", e);
	if (has_login(h, repository))
		return refuse(h, "the cluster has a login for its registry", e);
	return is_on_a_node ? refuse(h, "a node has it already", e) : 0;
}

static const char *
digest_of_service(const struct service *s)
{
	const char *at = strchr(image_of(&s->spec), '@');

	if (at != NULL)
		return at + 1;
	return s->pin != NULL ? s->pin->digest : image_of(&s->spec);
}

bool
image_runs_for_holder(const struct holder *h, const char *id)
{
	state_each (struct service, s, h->state, OBJECT_SERVICE)
		if (str_eq(digest_of_service(s), id) && holder_has(h, s))
			return true;
	return false;
}

/* A node finds an image by its digest, under any name. */
static bool
has_digest_of_stranger(const struct holder *h, const struct service *to)
{
	const char *digest = digest_of_service(to);
	bool is_strangers = false;

	state_each (struct service, s, h->state, OBJECT_SERVICE) {
		if (!str_eq(digest_of_service(s), digest))
			continue;
		if (image_is_holders(h, image_of(&s->spec)))
			return false;
		is_strangers = true;
	}
	return is_strangers;
}

int
image_check_change(const struct holder *h, const struct controllers *m,
		   const struct service *from, const struct service *to,
		   struct err *e)
{
	const char *image = image_of(&to->spec);
	const char *name = arena_strndup(h->a, image, strcspn(image, "@"));

	if (from != NULL && str_eq(image, image_of(&from->spec)) &&
	    str_eq(digest_of_service(from), digest_of_service(to)))
		return 0;
	if (has_digest_of_stranger(h, to))
		return refuse(h, "another stack runs it", e);
	if (from != NULL && !str_empty(from->registry_auth) &&
	    str_eq(from->registry_auth, to->registry_auth) &&
	    !image_is_holders(h, image))
		return refuse(h, "the service has a login for its registry", e);
	return image_check_name(h, image,
				m == NULL || !image_gc_is_nowhere(m, name), e);
}
