/* image.c - pins the images of a stack's services; see stack.h. */
#include <errno.h>
#include <jansson.h>
#include <string.h>

#include "core/base/str.h"
#include "core/compose/build.h"
#include "core/model/naming.h"
#include "core/model/team/user.h"
#include "net/cli/image/credentials.h"
#include "net/cli/service/image.h"
#include "net/cli/stack/stack.h"
#include "net/cli/tree.h"
#include "core/model/image/load.h"

/* Returns the image as the compose file has it. */
static const char *
written(const struct service_spec *s)
{
	return str_or(kvs_get(&s->labels, STACK_IMAGE_LABEL), "");
}

/* Returns the service that runs the same image already, or NULL. */
static const struct service_spec *
same_before(const struct service_list *before, const struct service_spec *s)
{
	const struct service_spec *old = deployed_service(before, s->name);

	return old != NULL && old->task.container != NULL &&
			       str_eq(written(old), written(s))
		       ? old
		       : NULL;
}

/* Gives the task the image of another one, with its platforms, unless the file
 * names a platform. */
static void
copy_image(const struct task_spec *from, struct task_spec *to, struct arena *a)
{
	to->container->image = from->container->image;
	if (to->placement != NULL && to->placement->platforms.count > 0)
		return;
	if (from->placement == NULL || from->placement->platforms.count == 0)
		return;
	if (to->placement == NULL)
		to->placement = arena_alloc(a, sizeof(*to->placement));
	to->placement->platforms = from->placement->platforms;
}

static bool
is_pinned(const struct service_spec *s)
{
	return strchr(str_or(s->task.container->image, ""), '@') != NULL;
}

/* old may be NULL. */
static bool
has_same_image(const struct service_spec *old, const struct service_spec *s)
{
	return old != NULL &&
	       str_eq(old->task.container->image, s->task.container->image);
}

/* Returns the daemon's image with the digest of a pinned spec, or NULL. */
static json_t *
ask_image(struct cli *cli, const struct service_spec *s)
{
	const char *at = strchr(s->task.container->image, '@');
	json_t *image = NULL;
	struct err ignored;

	if (at != NULL)
		(void)cli_get(
			cli,
			arena_printf(&cli->arena, "/images/%s/json", at + 1),
			&image, &ignored);
	return image;
}

/* Returns the deployer that has loaded an image, or NULL. */
static const char *
loader_of(const json_t *image, struct arena *a)
{
	const json_t *names = tree_get(image, "RepoDigests");
	const char *ret = NULL;

	for (size_t i = 0; ret == NULL && i < json_array_size(names); i++)
		ret = user_of_image_name(
			str_or(json_string_value(json_array_get(names, i)), ""),
			a);
	return ret;
}

/* Returns whether the upload "is" has been replaced by another user's upload,
 * or by one on another host. A copy from another node has no upload time, so
 * the time of its deployment is used. was may be NULL. */
static bool
is_replaced(const json_t *is, const json_t *was, const struct service *s,
	    struct arena *a)
{
	const int64_t is_at = tree_time(is, "Metadata.LastTagTime"),
		      was_at = tree_time(was, "Metadata.LastTagTime");

	if (was_at > 0)
		return (is_at > 0 ? is_at < was_at
				  : tree_time(is, "Created") <
					    tree_time(was, "Created")) &&
		       !str_eq(loader_of(was, a), loader_of(is, a));
	return is_at > 0 &&
	       is_at < (s->update_status != NULL ? s->update_status->started_at
						 : s->head.created_at);
}

bool
stack_has_image(struct cli *cli, const struct stack_files *f,
		const struct service_spec *s)
{
	struct container_spec c = { .image = written(s) };
	struct service_spec asked = { .name = s->name,
				      .labels = s->labels,
				      .task.container = &c };
	struct err ignored;

	return same_before(&f->in.project->deployed, s) != NULL ||
	       image_pin(cli, &(struct image_question){ .spec = &asked },
			 &ignored) == 0;
}

const char *
stack_recorded_image(struct cli *cli, const struct service_spec *s)
{
	struct container_spec c = { .image = written(s) };
	struct service_spec asked = { .name = s->name,
				      .labels = s->labels,
				      .task.container = &c };
	struct image_question q = { .spec = &asked };
	struct err ignored;

	return image_pin(cli, &q, &ignored) == 0 && q.is_recorded
		       ? image_digest(c.image, NULL)
		       : NULL;
}

/* The cluster has no record of images that 0.4.0 or earlier loaded. Their tag
 * may mean an earlier version for one client than another client has deployed.
 * The last load counts. */
static void
keep_later_load(struct cli *cli, struct service_spec *s,
		const struct service_spec *old, struct arena *a)
{
	json_auto_t *was = NULL, *is = NULL;

	if (old == NULL || strchr(written(s), '@') != NULL ||
	    has_same_image(old, s))
		return;
	was = ask_image(cli, old);
	is = ask_image(cli, s);
	if (is == NULL || !is_pinned(old) ||
	    !is_replaced(is, was, container_of(old, struct service, spec), a) ||
	    stack_recorded_image(cli, s) != NULL)
		return;
	copy_image(&old->task, &s->task, a);
	fprintf(cli->err,
		"The service %s keeps its image %s, because your copy is "
		"older: to deploy your copy, load it again.\n",
		cli_clean(a, s->name), cli_clean(a, written(s)));
}

/* Asks the daemon. If that fails, the leader decides whether the service may
 * keep its current version. */
static void
pin(struct cli *cli, struct stack_service *x, const struct service_spec *old,
    struct arena *a)
{
	struct service_spec *s = &x->spec;
	struct image_question q = { s, .needs_registry = true,
				    .expected = image_digest(spec_image(old),
							     NULL) };
	struct placement file = { 0 };
	struct err e;
	int r;

	if (s->task.placement != NULL)
		file = *s->task.placement;
	r = image_pin(cli, &q, &e);
	if (file.platforms.count > 0)
		s->task.placement->platforms = file.platforms;
	if (r == 0 && q.is_expected && old != NULL)
		copy_image(&old->task, &s->task, a);
	if (r == 0 && !q.is_recorded && q.expected != NULL &&
	    !has_same_image(old, s))
		fprintf(cli->err,
			"The tag %s has changed, so service %s gets the new "
			"image\n",
			cli_clean(a, written(s)), cli_clean(a, s->name));
	if (r == 0 || r == -ECONNREFUSED)
		return; /* the following request reports the latter */
	x->tag_error = q.error;
	if (old != NULL)
		copy_image(&old->task, &s->task, a);
}

/* An image that no registry has is pinned only if this host has it. Else the
 * managers look for it on the other nodes. */
static bool
may_pin(struct cli *cli, enum image_source source, struct stack_service *s)
{
	json_t *image = NULL;
	struct err ignored;

	if (source != SOURCE_CLUSTER)
		return true;
	s->local_image = cli_get(cli,
				 arena_printf(&cli->arena, "/images/%s/json",
					      s->spec.task.container->image),
				 &image, &ignored) < 0;
	json_decref(image);
	return !s->local_image;
}

static bool
has_repository(const char *image, const struct image_ref *want, struct arena *a)
{
	struct image_ref is;
	struct err ignored;

	return image_ref_parse(str_or(image, ""), a, &is, &ignored) == 0 &&
	       str_eq(is.domain, want->domain) && str_eq(is.path, want->path);
}

/* Returns whether the pinned image of s is known to be a version of the file's
 * repository, and no load of a deployer. */
static bool
is_of_repository(struct cli *cli, const struct service_spec *s, struct arena *a)
{
	json_auto_t *image = ask_image(cli, s);
	const json_t *names = tree_get(image, "RepoDigests");
	struct container_spec asked = { .image = s->task.container->image };
	struct service_spec spec = { .name = s->name,
				     .task.container = &asked };
	struct image_ref ref;
	struct err ignored;

	if (!is_pinned(s) ||
	    image_ref_parse(written(s), a, &ref, &ignored) < 0 ||
	    !has_repository(asked.image, &ref, a) ||
	    loader_of(image, a) != NULL)
		return false;
	for (size_t i = 0; i < json_array_size(names); i++)
		if (has_repository(json_string_value(json_array_get(names, i)),
				   &ref, a))
			return true;
	return image == NULL &&
	       image_pin(cli, &(struct image_question){ .spec = &spec },
			 &ignored) == 0;
}

/* A version that a service has only kept may be a deployer's choice, and the
 * deployer may not have the right to all services that name the image. */
static bool
may_share(struct cli *cli, const struct stack_files *f,
	  const struct service_spec *s, struct arena *a)
{
	return !has_same_image(same_before(&f->in.project->deployed, s), s) ||
	       str_eq(s->task.container->image, written(s)) ||
	       is_of_repository(cli, s, a);
}

/* Returns when the oldest task with the service's image was created, or else
 * when the service was last changed. */
static int64_t
in_use_since(struct cli *cli, const struct service *s)
{
	const char *row = arena_printf(&cli->arena, "service=%s", s->head.id);
	const char *stack = str_or(kvs_get(&s->spec.labels, STACK_LABEL), "");
	int64_t since = s->head.updated_at;
	json_auto_t *tasks = NULL;
	struct err ignored;

	(void)cli_get(cli,
		      stack_list_path(cli, "/tasks", stack,
				      &(struct strings){ &row, 1 }),
		      &tasks, &ignored);
	for (size_t i = 0; i < json_array_size(tasks); i++) {
		const json_t *t = json_array_get(tasks, i);

		if (str_eq(tree_str(t, "Spec.ContainerSpec.Image"),
			   spec_image(&s->spec)) &&
		    tree_time(t, "CreatedAt") < since)
			since = tree_time(t, "CreatedAt");
	}
	return since;
}

/* Returns the version that a removed service of the stack had of the image, if
 * a node still has it. image is NULL if there is none. */
static struct former_image
former_version(const struct stack_files *f, const struct service_spec *s,
	       struct arena *a)
{
	const json_t *all = tree_get(f->image_notes, "FormerImages");
	const char *tag = image_full_tag(written(s), a);
	struct former_image ret = { 0 };

	for (size_t i = 0; tag != NULL && i < json_array_size(all); i++) {
		const json_t *it = json_array_get(all, i);

		if (str_eq(tree_str(it, "Service"), s->name) &&
		    str_eq(image_full_tag(tree_str(it, "Image"), a), tag))
			ret = (struct former_image){
				.image = arena_strdup(a, tree_str(it, "Image")),
				.since = tree_time(it, "Since")
			};
	}
	return ret;
}

/* Returns the version that any removed service of the stack had, so that a new
 * service does not run another version than those that return. */
static struct former_image
former_of_others(struct cli *cli, const struct stack_files *f,
		 const struct service_spec *s, struct arena *a)
{
	const json_t *all = tree_get(f->image_notes, "FormerImages");
	struct former_image ret = { 0 };

	for (size_t i = 0; i < json_array_size(all); i++) {
		struct container_spec c = { 0 };
		const struct service_spec other = {
			.name = tree_str(json_array_get(all, i), "Service"),
			.labels = s->labels,
			.task.container = &c
		};
		const struct former_image it = former_version(f, &other, a);

		c.image = it.image;
		if (it.image != NULL && it.since >= ret.since &&
		    !str_eq(it.image, ret.image) &&
		    is_of_repository(cli, &other, a))
			ret = it;
	}
	return ret;
}

/* Returns the digest that the tag had when the daemon's host last pulled it; or
 * NULL, also if that is the digest of the image had. The digest of an upload is
 * for the daemon to choose. */
static const char *
pulled_digest(struct cli *cli, const struct service_spec *s, const char *had,
	      int64_t *ret_at, struct arena *a)
{
	json_auto_t *image = NULL;
	const char *ret = NULL;
	const json_t *names;
	struct image_ref ref;
	struct err ignored;

	if (image_ref_parse(written(s), a, &ref, &ignored) < 0 ||
	    cli_get(cli, arena_printf(a, "/images/%s/json", written(s)), &image,
		    &ignored) < 0 ||
	    loader_of(image, a) != NULL ||
	    json_is_true(tree_get(image, "Metadata.Uploaded")))
		return NULL;
	names = tree_get(image, "RepoDigests");
	for (size_t i = 0; i < json_array_size(names); i++) {
		const char *name = json_string_value(json_array_get(names, i));

		if (!has_repository(name, &ref, a))
			continue;
		ret = arena_strdup(a, image_digest(name, NULL));
		if (str_ends(had, ret))
			return NULL;
	}
	*ret_at = tree_time(image, "Metadata.LastPullTime");
	return ret;
}

/* Returns the digest that s should get. Returns NULL if s keeps the digest of
 * old, or needs a registry. A pull from before the service got its version is
 * ignored. */
static const char *
present_digest(struct cli *cli, const struct stack_files *f,
	       const struct service_spec *s, const struct service_spec *old,
	       struct arena *a)
{
	struct former_image had = { .image = spec_image(old) };
	int64_t pulled_at = 0;
	const char *pulled;

	if (strchr(written(s), '@') != NULL)
		return NULL;
	if (old == NULL)
		had = former_version(f, s, a);
	if (old == NULL && had.image == NULL)
		had = former_of_others(cli, f, s, a);
	pulled = pulled_digest(cli, s, str_or(had.image, ""), &pulled_at, a);
	if (pulled != NULL && old != NULL)
		had.since = in_use_since(
			cli, container_of(old, struct service, spec));
	if (had.image == NULL || (pulled != NULL && pulled_at > had.since))
		return pulled;
	return old == NULL ? image_digest(had.image, NULL) : NULL;
}

/* Returns a deployed service that runs the image of s and may share it. */
static const struct service_spec *
other_user(struct cli *cli, const struct stack_files *f,
	   const struct service_spec *s, struct arena *a)
{
	const struct service_list *all = &f->in.project->deployed;

	for (uint32_t i = 0; i < all->count; i++)
		if (str_eq(written(&all->v[i].spec), written(s)) &&
		    is_of_repository(cli, &all->v[i].spec, a))
			return &all->v[i].spec;
	return NULL;
}

/* Returns whether s runs an upload that its tag no longer means. */
static bool
is_withdrawn(const struct stack_files *f, const struct service_spec *s)
{
	const json_t *all = tree_get(f->image_notes, "WithdrawnImages");

	for (size_t i = 0; i < json_array_size(all); i++)
		if (str_eq(json_string_value(json_array_get(all, i)),
			   spec_image(s)))
			return strchr(written(s), '@') == NULL;
	return false;
}

/* Uses the version of the tag that the cluster has, as Compose uses the version
 * on its host. Only a missing image is looked up. The leader knows of later
 * uploads. */
static void
pin_present(struct cli *cli, const struct stack_files *f,
	    struct stack_service *s, enum image_source source, struct arena *a)
{
	const struct service_spec *old =
		same_before(&f->in.project->deployed, &s->spec)
			?: other_user(cli, f, &s->spec, a);
	const char *digest = present_digest(cli, f, &s->spec, old, a);
	struct image_ref ref;
	struct err ignored;

	if (digest != NULL &&
	    image_ref_parse(written(&s->spec), a, &ref, &ignored) == 0) {
		ref.digest = digest;
		s->spec.task.container->image =
			image_ref_familiar(&ref, a, true);
		pin(cli, s, NULL, a); /* for its platforms */
	} else if (source == SOURCE_ONCE && is_withdrawn(f, old)) {
		pin(cli, s, old, a);
	} else if (old != NULL) {
		copy_image(&old->task, &s->spec.task, a);
	} else if (may_pin(cli, source, s)) {
		pin(cli, s, NULL, a);
	}
	s->follows_tag =
		s->tag_error == NULL && strchr(written(&s->spec), '@') == NULL;
}

static void
pin_service(struct cli *cli, const char *when, struct stack_files *f,
	    uint32_t i, struct arena *a)
{
	const struct stack_service *all = f->stack.services.v;
	struct stack_service *s = &f->stack.services.v[i];
	const struct service_spec *old =
		same_before(&f->in.project->deployed, &s->spec);
	enum image_source source =
		compose_image_source(f->doc, i, f->options->pull_policy);
	bool renews = str_eq(when, "always") && source != SOURCE_ONCE;
	const struct service_spec *first = &all[0].spec;

	if (f->options->pull_policy != NULL && source != SOURCE_NEWEST) {
		pin_present(cli, f, s, source, a);
		return;
	}
	/* Each image has a single version throughout the stack. */
	for (uint32_t k = 1; !str_eq(written(first), written(&s->spec)); k++)
		first = &all[k].spec;
	if (old != NULL &&
	    (!renews || (first != &s->spec && !is_pinned(first))))
		copy_image(&old->task, &s->spec.task, a);
	else if (first != &s->spec &&
		 (has_same_image(old, first) || may_share(cli, f, first, a)))
		copy_image(&first->task, &s->spec.task, a);
	else if (may_pin(cli, source, s) && !str_eq(when, "never"))
		pin(cli, s, old, a);
	s->follows_tag = (old == NULL || renews) && !str_eq(when, "never") &&
			 strchr(written(&s->spec), '@') == NULL;
	if (source == SOURCE_ONCE) /* any version will do */
		s->follows_tag &= s->tag_error == NULL;
}

void
stack_pin_images(struct cli *cli, const char *when, struct stack_files *f,
		 struct arena *a)
{
	json_auto_t *notes = NULL;
	struct err ignored;

	if (f->options->pull_policy != NULL)
		(void)cli_get(
			cli,
			cli_path(cli,
				 arena_printf(a, "/stacks/%s/risks",
					      cli_escape(cli, f->stack.name)),
				 &(struct params){ .images = true }),
			&notes, &ignored);
	f->image_notes = notes;
	for (uint32_t i = 0; i < f->stack.services.count; i++) {
		const struct service_spec *s = &f->stack.services.v[i].spec;

		/* --build has pinned its images. */
		if (!is_pinned(s) || strchr(written(s), '@') != NULL)
			pin_service(cli, when, f, i, a);
	}
	f->image_notes = NULL;
	for (uint32_t i = 0; i < f->stack.services.count; i++) {
		struct service_spec *s = &f->stack.services.v[i].spec;

		keep_later_load(cli, s,
				same_before(&f->in.project->deployed, s), a);
	}
}

/* The daemon tries the logins of the service and of the cluster. A registry
 * does not count the question as a pull if the tag has the expected digest. */
static bool
is_readable(struct cli *cli, const struct service_spec *s, bool is_anonymous)
{
	struct container_spec c = { .image = written(s) };
	struct service_spec asked = { .name = s->name,
				      .labels = s->labels,
				      .task.container = &c };
	struct err ignored;

	return image_pin(
		       cli,
		       &(struct image_question){
			       &asked, .needs_registry = true,
			       .is_anonymous = is_anonymous,
			       .expected = image_digest(spec_image(s), NULL) },
		       &ignored) == 0;
}

bool
stack_needs_login(struct cli *cli, const struct stack_service *s)
{
	owned(arena_wipe) struct arena a = { 0 };
	json_auto_t *present = NULL;
	struct registry_auth login;
	struct image_ref ref;
	struct err ignored;

	if (!is_pinned(&s->spec) || s->tag_error != NULL ||
	    image_ref_parse(written(&s->spec), &a, &ref, &ignored) < 0 ||
	    credentials_get(ref.domain, &a, &login, &ignored) <= 0)
		return false;
	present = ask_image(cli, &s->spec);
	return present == NULL && !is_readable(cli, &s->spec, true) &&
	       is_readable(cli, &s->spec, false);
}

void
stack_warn_of_images(struct cli *cli, const struct stack_files *f)
{
	struct arena *a = &cli->arena;

	for (uint32_t i = 0; i < f->stack.services.count; i++) {
		const struct stack_service *x = &f->stack.services.v[i];
		const char *image = cli_clean(a, written(&x->spec));

		if (x->tag_error == NULL)
			continue;
		if (same_before(&f->in.project->deployed, &x->spec) == NULL)
			fprintf(cli->err, IMAGE_NOT_PINNED, image,
				cli_clean(a, x->tag_error));
		else
			fprintf(cli->err,
				"Could not check for a newer version of the "
				"image %s, so the service %s keeps its current "
				"one: %s\n",
				image, cli_clean(a, x->spec.name),
				cli_clean(a, x->tag_error));
	}
}

bool
stack_reuse_image(const struct service_spec *from, struct stack *to,
		  struct arena *a)
{
	bool is_used = false;

	for (uint32_t i = 0; i < to->services.count; i++) {
		struct service_spec *s = &to->services.v[i].spec;

		if (!str_eq(written(from), written(s)))
			continue;
		copy_image(&from->task, &s->task, a);
		is_used = true;
	}
	return is_used;
}
