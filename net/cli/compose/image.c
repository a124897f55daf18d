/* image.c - swarm compose build, pull and push. */
#include <errno.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/compose/value.h"
#include "core/model/image/load.h"
#include "net/cli/compose/up.h"
#include "net/cli/service/image.h"

static struct strings
choose_services(const struct verb *v, const char *deps_flag)
{
	if (v->named.count == 0)
		return v->active;
	return flag_bool(v->p, deps_flag) ? verb_with_needs(v, v->named)
					  : v->named;
}

static bool
has_key(const struct verb *v, const char *service, const char *key)
{
	return doc_get(verb_service(v, service), key) != NULL;
}

/* path is "image pull" or "image push". */
static int
transfer(struct verb *v, const char *path, const char *image)
{
	struct parsed *q = command_derive(v->p, path, &v->cli->arena);

	if (v->is_dry) {
		cli_put(v->cli->out,
			arena_printf(&v->cli->arena, "Would %s %s\n",
				     path + sizeof("image"), image));
		return CLI_OK;
	}
	strings_add(&q->args, &v->cli->arena, image);
	return q->command->run(v->cli, q);
}

/* ---- pull ---------------------------------------------------------------- */

static bool
is_present(struct verb *v, const char *service)
{
	const struct service_spec *s = verb_spec(v, service);
	const char *image = verb_image(v, service);
	json_auto_t *found = NULL;
	struct err ignored;

	return (s != NULL &&
		str_eq(kvs_get(&s->labels, STACK_IMAGE_LABEL), image)) ||
	       cli_get(v->cli,
		       arena_printf(&v->cli->arena, "/images/%s/json", image),
		       &found, &ignored) == 0;
}

static bool
is_to_pull(struct verb *v, const char *service)
{
	const char *policy = str_or(
		flag_str(v->p, "policy"),
		scalar_text(doc_get(verb_service(v, service), "pull_policy")));

	if (!has_key(v, service, "image") || str_eq(policy, "never") ||
	    str_eq(policy, "build") ||
	    (has_key(v, service, "build") &&
	     flag_bool(v->p, "ignore-buildable")))
		return false;
	return !(str_eq(policy, "missing") ||
		 str_eq(policy, "if_not_present")) ||
	       !is_present(v, service);
}

/* Returns whether the next "up" gets the registry's version without a pull. */
static bool
is_current(struct verb *v, const char *service)
{
	const struct service_spec *old = verb_spec(v, service);
	struct container_spec c = { .image = verb_image(v, service) };
	struct service_spec s = { verb_whole_name(v, service),
				  .task.container = &c };
	struct image_question q = { &s, .needs_registry = true };
	struct err ignored;

	if (old != NULL &&
	    str_eq(kvs_get(&old->labels, STACK_IMAGE_LABEL), c.image))
		q.expected = image_digest(spec_image(old), NULL);
	s.labels = kvs_with(&s.labels, &v->cli->arena, STACK_LABEL, v->name);
	return image_pin(v->cli, &q, &ignored) == 0 && !q.is_recorded &&
	       (q.expected == NULL ||
		str_eq(image_digest(c.image, NULL), q.expected));
}

/* A deployer may not pull a tag that other stacks use. That is an error only if
 * the service would miss a new version. */
static int
pull(struct verb *v, const char *service)
{
	const bool is_optional = verb_is_deployer(v) && is_current(v, service);
	FILE *err = v->cli->err;
	int rc;

	if (is_optional)
		v->cli->err = verb_sink(v);
	rc = transfer(v, "image pull", verb_image(v, service));
	v->cli->err = err;
	return is_optional ? CLI_OK : rc;
}

static int
cmd_pull(struct cli *cli, const struct parsed *p)
{
	owned(verb_fini) struct verb v = { 0 };
	struct strings all, done = { 0 };
	int rc = CLI_OK;

	if (verb_load(&v, cli, p, p->args) < 0 || verb_connect(&v) < 0)
		return verb_fail(&v);
	verb_show_progress(&v);
	all = choose_services(&v, "include-deps");
	for (uint32_t i = 0; i < all.count; i++) {
		const char *image = verb_image(&v, all.v[i]);

		if (strings_has(&done, image) || !is_to_pull(&v, all.v[i]))
			continue;
		strings_add(&done, &cli->arena, image);
		if (pull(&v, all.v[i]) == CLI_OK ||
		    flag_bool(p, "ignore-pull-failures"))
			continue;
		if (has_key(&v, all.v[i], "build"))
			(void)cli_fail(
				cli, "Build it instead: swarm compose build %s",
				all.v[i]);
		else
			rc = CLI_FAILED;
	}
	return rc;
}

static int
when_check(const char *value, struct err *e)
{
	return str_eq(value, "missing") || str_eq(value, "always")
		       ? 0
		       : err_set(e, -EINVAL, "want missing or always");
}

/* ---- push ---------------------------------------------------------------- */

/* As in Compose, only images that the project builds and names are pushed. */
static int
push(struct verb *v, const struct strings *services)
{
	struct strings done = { 0 };
	int rc = CLI_OK;

	for (uint32_t i = 0; i < services->count; i++) {
		const char *image = verb_image(v, services->v[i]);

		if (!has_key(v, services->v[i], "build") ||
		    !has_key(v, services->v[i], "image") ||
		    strings_has(&done, image))
			continue;
		strings_add(&done, &v->cli->arena, image);
		if (transfer(v, "image push", image) != CLI_OK)
			rc = CLI_FAILED;
	}
	return rc;
}

static int
cmd_push(struct cli *cli, const struct parsed *p)
{
	owned(verb_fini) struct verb v = { 0 };
	struct strings all;

	if (verb_load(&v, cli, p, p->args) < 0)
		return verb_fail(&v);
	verb_show_progress(&v);
	all = choose_services(&v, "include-deps");
	return push(&v, &all) == CLI_OK || flag_bool(p, "ignore-push-failures")
		       ? CLI_OK
		       : CLI_FAILED;
}

/* ---- build --------------------------------------------------------------- */

/* Each is one word, so that no value can be mistaken for a flag. */
static struct strings
builder_flags(const struct parsed *p, struct arena *a)
{
	static const char *const passed[] = { "build-arg", "memory", "no-cache",
					      "pull", "ssh" };
	struct strings ret = { 0 };

	for (size_t i = 0; i < ARRAY_LEN(passed); i++) {
		const struct strings *values = flag_list(p, passed[i]);

		for (uint32_t k = 0; k < values->count; k++)
			*array_push(&ret, a) = arena_printf(
				a, "--%s=%s", passed[i], values->v[k]);
	}
	return ret;
}

/* The conversion gives the builder the images' names. It leaves out what only a
 * deployment needs, which may not exist yet. */
static int
drop_runtime_keys(const struct stack_options *o, struct stack_files *f,
		  struct arena *a, struct err *e)
{
	static const char *const keys[] = { "volumes", "secrets", "configs" };
	const struct doc *all = doc_get(f->doc, "services");

	(void)o, (void)a, (void)e;
	for (uint32_t i = 0; all != NULL && i < all->count; i++)
		for (size_t k = 0; k < ARRAY_LEN(keys); k++)
			if (doc_get(&all->v[i], keys[k]) != NULL)
				doc_drop(&all->v[i], keys[k]);
	f->in.site = NULL;
	return 0;
}

static int
cmd_build(struct cli *cli, const struct parsed *p)
{
	owned(arena_wipe) struct arena a = { 0 };
	owned(verb_fini) struct verb v = { 0 };
	struct strings all, built = { 0 };
	struct stack_files f;

	if (flag_given(p, "project-archive"))
		return cli_fail(cli,
				"a build needs the project's directory, so it "
				"cannot be used with --project-archive");
	if (verb_load(&v, cli, p, p->args) < 0)
		return verb_fail(&v);
	verb_show_progress(&v);
	all = choose_services(&v, "with-dependencies");
	for (uint32_t i = 0; i < all.count; i++)
		if (has_key(&v, all.v[i], "build"))
			strings_add(&built, &a, all.v[i]);
	if (built.count == 0)
		fputs("No services to build\n", cli->err);
	if (built.count == 0 || verb_pretends(&v, "build", &built))
		return CLI_OK;
	v.options.build_flags = builder_flags(p, &a);
	v.options.builds_quietly = flag_bool(p, "quiet");
	v.options.edit_files = drop_runtime_keys;
	v.options.builds = true;
	v.options.builder = flag_text(p, "builder");
	v.options.only = built;
	if (stack_read(cli, &v.options, &a, &f, &v.e) < 0 ||
	    stack_build(cli, &f, &a, &v.e) < 0)
		return verb_fail(&v);
	return flag_bool(p, "push") ? push(&v, &built) : CLI_OK;
}

#define NO_ATTESTATION                                                         \
	"an uploaded image cannot keep attestations; build and push it with "  \
	"Docker"
#define INCLUDE_DEPS                                                           \
	FLAG("include-deps", 0, FLAG_BOOL,                                     \
	     "Include the services that the named ones depend on")
#define NO_OUTPUT FLAG("quiet", 'q', FLAG_BOOL, "Show no progress")

static const struct flag build_flags[] = {
	FLAG("build-arg", 0, FLAG_LIST, "Set the build argument NAME=VALUE"),
	TYPED("builder", 0, FLAG_STRING, "program",
	      "Builder to use: docker, podman or buildah (default the first "
	      "one that works); $BUILDX_BUILDER selects a buildx instance",
	      stack_builder_check),
	REFUSED_FLAG("check", 0, FLAG_BOOL,
		     "run \"docker build --check\" in the build's context"),
	FLAG("memory", 'm', FLAG_BYTES, "Memory limit of the build"),
	FLAG("no-cache", 0, FLAG_BOOL, "Do not use the builder's cache"),
	REFUSED_FLAG("print", 0, FLAG_BOOL,
		     "bake files are not supported; \"swarm compose config\" "
		     "shows the builds"),
	REFUSED_FLAG("provenance", 0, FLAG_STRING, NO_ATTESTATION),
	FLAG("pull", 0, FLAG_BOOL,
	     "Look for newer versions of the base images"),
	FLAG("push", 0, FLAG_BOOL, "Push the named images after building them"),
	NO_OUTPUT,
	REFUSED_FLAG("sbom", 0, FLAG_STRING, NO_ATTESTATION),
	FLAG("ssh", 0, FLAG_STRING,
	     "Give the build an SSH agent or key: default, or ID=PATH"),
	FLAG("with-dependencies", 0, FLAG_BOOL,
	     "Include the services that the named ones depend on"),
};

const struct command compose_image_commands[] = {
	{ "compose build", NULL, "[OPTIONS] [SERVICE...]",
	  "Build images on this computer, and load them into the cluster",
	  "swarm compose build --pull web", FLAG_ARRAY(build_flags), 0,
	  ARGS_MANY, 0, cmd_build },
	{ "compose pull", NULL, "[OPTIONS] [SERVICE...]",
	  "Pull the latest images, for the next up to deploy",
	  "swarm compose pull db",
	  FLAGS(FLAG("ignore-buildable", 0, FLAG_BOOL,
		     "Skip services that have a build key"),
		FLAG("ignore-pull-failures", 0, FLAG_BOOL,
		     "Exit with 0 even if a pull fails"),
		INCLUDE_DEPS,
		TYPED("policy", 0, FLAG_STRING, NULL,
		      "Pull \"always\", or only \"missing\" images (default "
		      "the "
		      "key pull_policy, else always)",
		      when_check),
		NO_OUTPUT),
	  0, ARGS_MANY, 0, cmd_pull },
	{ "compose push", NULL, "[OPTIONS] [SERVICE...]",
	  "Push the project's built images to their registries",
	  "swarm compose push web",
	  FLAGS(FLAG("ignore-push-failures", 0, FLAG_BOOL,
		     "Exit with 0 even if a push fails"),
		INCLUDE_DEPS, NO_OUTPUT),
	  0, ARGS_MANY, 0, cmd_push },
	{ 0 },
};
