/* images.c - see docker_impl.h. A tag may have moved on since Docker pulled it,
 * and a newer database may not read the data, so the image itself is copied. */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/compose/build.h"
#include "core/model/naming.h"
#include "exec/os/fs.h"
#include "net/cli/docker/docker_impl.h"
#include "net/cli/format.h"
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

static int
id_in_docker(struct migration *m, const struct docker *d, const char *image,
	     const char **ret, struct err *e)
{
	const char *const *ask =
		WORDS("image", "inspect", "--format={{.Id}}", image);
	struct strings ids;
	int r = docker_list(d, ask, m->a, &ids, e);

	if (r < 0) {
		fprintf(m->cli->err, "Pulling %s\n", cli_clean(m->a, image));
		r = docker_do(d, WORDS("pull", "--quiet", image), e)
			    ?: docker_list(d, ask, m->a, &ids, e);
	}
	*ret = ids.count > 0 ? ids.v[0] : image;
	return r;
}

static bool
is_loaded(struct migration *m, const char *name, const char *id)
{
	json_auto_t *image = NULL;
	struct err ignored;

	return cli_get(m->cli, arena_printf(m->a, "/images/%s/json", name),
		       &image, &ignored) == 0 &&
	       str_eq(tree_str(image, "Id"), id);
}

static int
load(struct migration *m, const struct docker *d, const char *id,
     const char *name, struct err *e)
{
	own_fd int fd = stack_open_scratch(m->a, e);
	struct saved_result sent;

	fprintf(m->cli->err, "Copying image %s\n", cli_clean(m->a, name));
	if (fd < 0)
		return fd;
	return docker_run(d, WORDS("save", id), (int[]){ -1, fd }, e)
		       ?: saved_load(m->cli, fd, name, &sent, e);
}

static int
bring(struct migration *m, struct stack_files *f, uint32_t i, struct err *e)
{
	struct task_spec *t = &f->stack.services.v[i].spec.task;
	const struct member *c = runner_of(m, f, i);
	const struct docker *d = c != NULL ? c->docker : &m->dockers.v[0];
	const char *name = tagged(t->container->image, m->a);
	const char *id = c != NULL ? tree_str(c->json, "Image") : NULL;
	json_auto_t *own = NULL;
	struct err ignored;
	int r = 0;

	if (c == NULL &&
	    cli_get(m->cli,
		    arena_printf(m->a, "/images/%s/json", t->container->image),
		    &own, &ignored) == 0 &&
	    docker_do(d, WORDS("image", "inspect", t->container->image),
		      &ignored) < 0)
		return 0; /* only the cluster has it */
	if (c == NULL)
		r = id_in_docker(m, d, t->container->image, &id, e);
	if (r == 0 && !is_loaded(m, name, id))
		r = load(m, d, id, name, e);
	return r ?: stack_pin_loaded(m->cli, name, t, m->a, e);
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
