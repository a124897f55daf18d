/* images.c - see docker_impl.h. A tag may have changed since Docker pulled it,
 * and a newer database may not read the data, so the image itself is copied. */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/compose/build.h"
#include "core/model/naming.h"
#include "exec/os/fs.h"
#include "net/cli/docker/docker_impl.h"
#include "net/cli/format.h"
#include "net/cli/image/pull.h"
#include "net/cli/image/saved.h"
#include "net/cli/tree.h"

/* Returns "postgres:16", without a digest; or NULL. */
static const char *
tagged(const char *image, struct arena *a)
{
	struct image_ref ref;
	struct err ignored;

	if (image_ref_parse(str_or(image, ""), a, &ref, &ignored) < 0)
		return NULL;
	ref.tag = str_or(ref.tag, "from-docker");
	return image_ref_familiar(&ref, a, false);
}

/* Returns the container that has the service's image, or NULL. */
static const struct member *
runner_of(struct migration *m, struct stack_files *f, uint32_t i)
{
	const struct service_spec *s = &f->stack.services.v[i].spec;
	const char *name = tagged(s->task.container->image, m->a);
	const struct member *found = NULL;
	struct build plan;
	struct err ignored;
	const bool is_built =
		compose_build(&f->in, f->doc, i, m->a, &plan, &ignored) != 0;

	for (uint32_t k = 0; k < m->members.count; k++) {
		const struct member *c = &m->members.v[k];
		const char *theirs = tree_str(c->json, "Config.Image");

		if (str_eq(c->service, s->name) &&
		    (is_built || str_eq(tagged(theirs, m->a), name) ||
		     str_starts(theirs, "sha256:")) &&
		    (found == NULL || c->runs))
			found = c;
	}
	return found;
}

/* An image in Docker. */
struct source {
	const struct docker *docker;
	const char *name;
	const char
		*platform; /* the flag that selects it in an index; or NULL */
	json_t *json;	   /* as inspected; NULL: Docker does not have it */
};

static void
source_fini(struct source *s)
{
	json_decref(s->json);
}

static int
inspect(struct source *s, const char *name, struct err *e)
{
	int r;

	json_decref(s->json);
	r = docker_json(s->docker,
			WORDS("image", "inspect", "--format={{json .}}", name,
			      s->platform),
			&s->json, e);
	/* With a platform, the ID is that of a manifest, which names no image.
	 */
	s->name = s->platform != NULL ? name : tree_str(s->json, "Id");
	return r;
}

/* With containerd's store, each build makes a new index, and Docker forgets the
 * old one. Compose keeps a container whose manifest is in the new index, too.
 */
static int
find_running(struct migration *m, const struct member *c, struct source *ret,
	     struct err *e)
{
	const json_t *manifest = tree_get(c->json, "ImageManifestDescriptor");
	const char *variant = tree_str(manifest, "platform.variant");
	int r;

	ret->docker = c->docker;
	r = inspect(ret, tree_str(c->json, "Image"), e);
	if (tree_get(manifest, "platform") == NULL)
		return r;
	ret->platform =
		arena_printf(m->a, "--platform=linux/%s%s%s",
			     tree_str(manifest, "platform.architecture"),
			     *variant != '\0' ? "/" : "", variant);
	if (r == 0 ||
	    (inspect(ret, tree_str(c->json, "Config.Image"), e) == 0 &&
	     str_eq(tree_str(ret->json, "Id"), tree_str(manifest, "digest"))))
		return 0;
	return err_set(
		e, -ENOENT,
		"Docker no longer has the image that %s runs: recreate "
		"that container with \"docker compose up -d\", or deploy "
		"with --build",
		c->name);
}

/* For a service without a container. Leaves ret->json NULL if only the cluster
 * has the image. */
static int
find_named(struct migration *m, const char *image, struct source *ret,
	   struct err *e)
{
	json_auto_t *own = NULL;

	ret->docker = &m->dockers.v[0];
	if (inspect(ret, image, e) == 0 ||
	    cli_get(m->cli, arena_printf(m->a, "/images/%s/json", image), &own,
		    e) == 0)
		return 0;
	fprintf(m->cli->err, "Pulling %s\n", cli_clean(m->a, image));
	return docker_do(ret->docker, WORDS("pull", "--quiet", image), e)
		       ?: inspect(ret, image, e);
}

static int
load(struct migration *m, const struct source *s, const char *name,
     struct err *e)
{
	own_fd int fd = files_open_scratch(m->a, e);
	struct saved_result sent;

	fprintf(m->cli->err, "Copying image %s\n", cli_clean(m->a, name));
	if (fd < 0)
		return fd;
	return docker_run(s->docker, WORDS("save", s->name, s->platform),
			  (int[]){ -1, fd }, e)
		       ?: saved_load(m->cli, fd, name, &sent, e);
}

/*
 * With containerd's store, Docker does not download a layer that it has
 * unpacked for another image, and "docker save" then omits it. The registry may
 * still have the same image. On entry, e says why the copy has failed.
 */
static int
pull_instead(struct migration *m, const struct source *s, const char *name,
	     struct task_spec *t, struct err *e)
{
	const char *origin = json_string_value(
		json_array_get(tree_get(s->json, "RepoDigests"), 0));
	const char *digest = strchr(str_or(origin, ""), '@');
	const char *image =
		arena_printf(m->a, "%s%s", name, str_or(digest, ""));
	const struct err copying = *e;
	struct err pulling;

	if (digest == NULL)
		return -EIO;
	fprintf(m->cli->err,
		"Docker cannot export the image, so the cluster will pull %s\n",
		cli_clean(m->a, image));
	if (image_pull_quietly(m->cli, image, &pulling) < 0)
		return err_set(e, -EIO,
			       "%.150s; its registry did not provide it either "
			       "(%.150s): run \"swarm image pull\" or \"swarm "
			       "image load\" for it",
			       copying.msg, pulling.msg);
	t->container->image = image;
	return 0;
}

static int
bring(struct migration *m, struct stack_files *f, uint32_t i, struct err *e)
{
	struct task_spec *t = &f->stack.services.v[i].spec.task;
	const struct member *c = runner_of(m, f, i);
	const char *name = tagged(t->container->image, m->a);
	owned(source_fini) struct source s = { 0 };
	int r = c != NULL ? find_running(m, c, &s, e)
			  : find_named(m, t->container->image, &s, e);

	if (r < 0 || s.json == NULL)
		return r;
	if (!saved_is_loaded(m->cli, name, s.json) && load(m, &s, name, e) < 0)
		return pull_instead(m, &s, name, t, e);
	return stack_pin_loaded(m->cli, name, t, m->a, e);
}

int
images_check(struct migration *m, struct stack_files *f, struct err *e)
{
	int r = 0;

	for (uint32_t i = 0; r == 0 && i < f->stack.services.count; i++) {
		const struct member *c = runner_of(m, f, i);
		owned(source_fini) struct source s = { 0 };

		if (c != NULL)
			r = find_running(m, c, &s, e);
	}
	return r;
}

int
images_bring(struct migration *m, struct stack_files *f, struct err *e)
{
	for (uint32_t i = 0; i < f->stack.services.count; i++) {
		const struct service_spec *s = &f->stack.services.v[i].spec;
		const char *image = s->task.container->image;
		const bool was_built =
			!str_eq(image,
				kvs_get(&s->labels, STACK_IMAGE_LABEL)) &&
			strchr(image, '@') != NULL;
		const int r = was_built ? 0 : bring(m, f, i, e);

		if (r < 0)
			return err_wrap(e, r, "cannot copy the image of %s",
					s->name);
	}
	return 0;
}
