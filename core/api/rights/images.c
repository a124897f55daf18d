/*
 * images.c - the images that a deployer may name. An image contains its
 * authors' code, so a deployer may only use the repositories of its own stacks,
 * its own uploads, and public images.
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
#include "core/api/rights/tags.h"
#include "core/manager/references.h"
#include "core/model/point.h"
#include "core/model/secret_data.h"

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
	       str_eq(repository_of(spec_image(spec), a), repository);
}

/* The source of a preview gives it its images. */
static bool
provides_images(const struct holder *h, const char *stack)
{
	for (uint32_t i = 0; i < h->user->previews.count; i++)
		if (str_eq(h->user->previews.v[i].stack, stack))
			return true;
	return holder_has_stack(h, stack);
}

static bool
is_image_source(const struct holder *h, const struct service *s)
{
	return provides_images(h, kvs_get(&s->spec.labels, STACK_LABEL));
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
		if (is_image_source(h, s) &&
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

/* Returns whether the holder's services, and no others, have images of the same
 * folder of a registry, such as "ghcr.io/shop/". */
static bool
is_in_own_folder(const struct holder *h, const char *repository)
{
	const char *end = strrchr(repository, '/');
	bool is_own = false;
	const char *folder;

	if (end == strchr(repository, '/'))
		return false;
	folder =
		arena_strndup(h->a, repository, (size_t)(end + 1 - repository));
	state_each (struct service, s, h->state, OBJECT_SERVICE) {
		if (!str_starts(repository_of(spec_image(&s->spec), h->a),
				folder))
			continue;
		if (!is_image_source(h, s) &&
		    !provides_images(h,
				     kvs_get(&s->spec.labels, LABEL_PREVIEW)))
			return false;
		is_own = true;
	}
	return is_own;
}

static int
refuse(const struct holder *h, const char *why, struct err *e)
{
	return err_set(e, -EACCES,
		       "the image comes from a repository that the stacks of "
		       "%s have not used before, and it may be private, "
		       "because %s: ask an admin to deploy it once",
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
	if (has_login(h, repository) && !is_in_own_folder(h, repository))
		return refuse(h, "the cluster has a login for its registry", e);
	return is_on_a_node ? refuse(h, "a node has it already", e) : 0;
}

bool
image_runs_for_holder(const struct holder *h, const char *id)
{
	state_each (struct service, s, h->state, OBJECT_SERVICE)
		if (id != NULL && str_eq(service_digest(s), id) &&
		    holder_has(h, s))
			return true;
	return false;
}

/* ---- pulls --------------------------------------------------------------- */

const char *
rights_pulled_image(const struct request *r, struct arena *a)
{
	const char *image = str_or(r->params.from_image, "");
	const char *tag = r->params.tag;

	return tag == NULL
		       ? image
		       : arena_printf(a, "%s%c%s", image,
				      str_starts(tag, "sha256:") ? '@' : ':',
				      tag);
}

static bool
has_tag(const struct service_spec *spec, const char *tag, struct arena *a)
{
	return str_eq(image_full_tag(spec_image(spec), a), tag);
}

/* A removed stack may be deployed again, so its history counts, too. */
static bool
is_tag_of_others(const struct holder *h, const char *tag)
{
	state_each (struct service, s, h->state, OBJECT_SERVICE)
		if (!holder_has(h, s) && has_tag(&s->spec, tag, h->a))
			return true;
	state_each (struct stack_entry, x, h->state, OBJECT_ENTRY) {
		if (x->state == NULL || holder_has_stack(h, x->stack))
			continue;
		for (uint32_t i = 0; i < x->state->services.count; i++)
			if (has_tag(&x->state->services.v[i].spec, tag, h->a))
				return true;
	}
	return false;
}

/* A pull moves the node's tag for all stacks. A pull by digest could get
 * another stack's image from a node, under a name of the holder. */
int
image_check_pull(const struct holder *h, const char *image, struct err *e)
{
	const char *tag = image_full_tag(image, h->a), *why = NULL;

	if (tag == NULL || strchr(image, '@') != NULL)
		why = "the image name must have a tag and no digest";
	else if (!image_is_holders(h, image))
		why = "its stacks have not used that repository";
	else if (is_tag_of_others(h, tag))
		why = "another stack uses that tag";
	state_each (struct load_record, l, h->state, OBJECT_LOAD)
		if (why == NULL && l->state != LOAD_REMOVED &&
		    str_eq(l->name, tag))
			return err_set(
				e, -EACCES,
				"%s is a deployer, and may not pull this "
				"image, because an uploaded image has that "
				"tag: its uploader can withdraw it with "
				"\"swarm image rm %s\"",
				h->user->name, image);
	if (why == NULL)
		return 0;
	return err_set(e, -EACCES,
		       "%s is a deployer, and may not pull this image, because "
		       "%s: deploy it with \"swarm compose up --pull always\"",
		       h->user->name, why);
}

/* ---- digests ------------------------------------------------------------- */

static bool
names_digest(const void *object, const char *digest, struct arena *a)
{
	const struct references all = references_of(object, a);

	for (uint32_t i = 0; i < all.count; i++)
		if (all.v[i].kind == REF_IMAGE &&
		    str_eq(image_digest(all.v[i].name, all.v[i].pin), digest))
			return true;
	return false;
}

static bool
was_deployed(const struct holder *h, const char *digest)
{
	state_each (struct service, s, h->state, OBJECT_SERVICE)
		if (is_image_source(h, s) && names_digest(s, digest, h->a))
			return true;
	state_each (struct stack_entry, x, h->state, OBJECT_ENTRY)
		if (provides_images(h, x->stack) &&
		    names_digest(x, digest, h->a))
			return true;
	return false;
}

/* A node finds an image by its digest, under any name. So the digest counts
 * only under a name that the image has had for a node or for a service. */
static bool
is_misnamed(const struct holder *h, const struct controllers *m,
	    const char *image, const char *digest)
{
	const char *repository = repository_of(image, h->a);
	const char *own = user_image_name(h->user->name, repository, h->a);
	bool is_known = m == NULL || image_gc_is_listed(m, digest);

	state_each (struct service, s, h->state, OBJECT_SERVICE) {
		if (str_eq(service_digest(s), digest) &&
		    has_repository(&s->spec, repository, h->a))
			return false;
		is_known |= names_digest(s, digest, h->a);
	}
	for (int i = 0; m != NULL && i < 1 + (own != NULL); i++)
		if (image_gc_is_listed(
			    m, arena_printf(h->a, "%s@%s",
					    i == 0 ? repository
						   : repository_of(own, h->a),
					    digest)))
			return false;
	return is_known;
}

enum loader { BY_NOBODY, BY_STRANGER, BY_ADMIN, BY_TEAM };

/* An admin's load is for all users that may name its repository. */
static enum loader
loader_of(const struct holder *h, const struct control_env *env,
	  const struct service *to)
{
	enum loader ret = BY_NOBODY;

	state_each (struct load_record, l, h->state, OBJECT_LOAD) {
		if (!load_has_digest(l, service_digest(to)))
			continue;
		if (!str_empty(l->user_id) && tags_allow(env, l, &to->spec))
			return BY_TEAM;
		if (str_empty(l->user_id) &&
		    has_repository(&to->spec, repository_of(l->name, h->a),
				   h->a))
			ret = BY_ADMIN;
		else if (ret == BY_NOBODY)
			ret = BY_STRANGER;
	}
	return ret;
}

/* ---- changes ------------------------------------------------------------- */

/* A name that is chosen freely must not make a private repository the
 * holder's own. */
static int
check_repository(const struct holder *h, const struct controllers *m,
		 const struct service *from, const struct service *to,
		 struct err *e)
{
	const char *image = spec_image(&to->spec);
	const char *name = arena_strndup(h->a, image, strcspn(image, "@"));

	if (from != NULL && !str_empty(from->registry_auth) &&
	    str_eq(from->registry_auth, to->registry_auth) &&
	    !image_is_holders(h, image) &&
	    !is_in_own_folder(h, repository_of(image, h->a)))
		return refuse(h, "the service has a login for its registry", e);
	state_each (struct load_record, l, h->state, OBJECT_LOAD)
		if (str_empty(l->user_id) &&
		    has_repository(&to->spec, repository_of(l->name, h->a),
				   h->a))
			return image_check_name(h, image, true, e);
	return image_check_name(h, image,
				m == NULL || !image_gc_is_nowhere(m, name), e);
}

static bool
has_loaded(const struct holder *h, const char *digest)
{
	state_each (struct load_record, l, h->state, OBJECT_LOAD)
		if (str_eq(l->user, h->user->name) &&
		    str_eq(l->digest, digest) &&
		    state_get(h->state, OBJECT_USER, l->user_id) != NULL)
			return true;
	return false;
}

static bool
is_unknown(const struct control_env *env, const char *digest)
{
	state_each (struct load_record, l, env->state, OBJECT_LOAD)
		if (load_has_digest(l, digest))
			return false;
	return env->controllers != NULL &&
	       !image_gc_is_listed(env->controllers, digest);
}

/* A dry run sends no files, so a digest that no node has is allowed. */
static int
check_files(const struct holder *h, const struct control_env *env,
	    const struct container_spec *c, struct err *e)
{
	const struct strings all = secret_data_images(c, h->a);

	for (uint32_t i = 0; i < all.count; i++) {
		const char *digest = image_digest(all.v[i], NULL);

		if (digest == NULL ||
		    !(has_loaded(h, digest) || was_deployed(h, digest) ||
		      is_unknown(env, digest)))
			return err_set(
				e, -EACCES,
				"the label " LABEL_FILES
				" refers to files that %s has not uploaded: "
				"deploy from the project directory",
				h->user->name);
	}
	return 0;
}

int
image_check_change(const struct holder *h, const struct control_env *env,
		   const struct service *from, const struct service *to,
		   struct err *e)
{
	const char *image = spec_image(&to->spec), *digest = service_digest(to);
	enum loader by;

	if (to->spec.task.container != NULL &&
	    check_files(h, env, to->spec.task.container, e) < 0)
		return -EACCES;
	if (from != NULL && str_eq(image, spec_image(&from->spec)) &&
	    str_eq(service_digest(from), digest))
		return 0;
	if (check_repository(h, env->controllers, from, to, e) < 0)
		return -EACCES;
	by = loader_of(h, env, to);
	if (digest == NULL || by >= BY_ADMIN || was_deployed(h, digest) ||
	    (by == BY_NOBODY &&
	     !is_misnamed(h, env->controllers, image, digest)))
		return 0;
	return err_set(e, -EACCES,
		       "the digest refers to an image that the stacks of %s "
		       "have not used, and that may be private to another "
		       "stack: ask an admin to deploy it once",
		       h->user->name);
}
