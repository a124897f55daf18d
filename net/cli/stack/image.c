/* image.c - pins the images of a stack's services; see stack.h. */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "net/cli/service/image.h"
#include "net/cli/stack/stack.h"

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

/* Asks the registry. If it fails, a service keeps the version that it has, so
 * that a registry's failure does not restart its tasks. */
static void
pin(struct cli *cli, struct service_spec *s, const struct service_spec *old,
    struct arena *a)
{
	struct placement file = { 0 };
	struct err e;
	int r;

	if (s->task.placement != NULL)
		file = *s->task.placement;
	r = image_pin(cli, &s->task, &e);
	if (file.platforms.count > 0)
		s->task.placement->platforms = file.platforms;
	if (r == 0 || r == -ECONNREFUSED)
		return; /* the following request reports the latter */
	if (old == NULL) {
		fprintf(cli->err, IMAGE_NOT_PINNED, cli_clean(a, written(s)),
			cli_clean(a, image_pin_error(&e)));
		return;
	}
	copy_image(&old->task, &s->task, a);
	fprintf(cli->err,
		"Whether there is a newer version of the image %s is unknown, "
		"so the service %s keeps its own: %s\n",
		cli_clean(a, written(s)), cli_clean(a, s->name),
		cli_clean(a, image_pin_error(&e)));
}

int
stack_pin_images(struct cli *cli, const struct parsed *p, struct stack_files *f,
		 struct arena *a, struct err *e)
{
	const char *when = flag_str(p, "resolve-image");
	const struct service_list *before = &f->in.project->deployed;
	struct stack *s = &f->stack;
	int r = stack_check_deployed(f, e);

	for (uint32_t i = 0; r == 0 && i < s->services.count; i++) {
		struct service_spec *spec = &s->services.v[i].spec;
		const struct service_spec *old = same_before(before, spec);
		const struct service_spec *first = &s->services.v[0].spec;

		/* Each image is one version in the whole stack. */
		for (uint32_t k = 1; !str_eq(written(first), written(spec));
		     k++)
			first = &s->services.v[k].spec;
		if (old != NULL && (!str_eq(when, "always") ||
				    (first != spec && !is_pinned(first))))
			copy_image(&old->task, &spec->task, a);
		else if (first != spec)
			copy_image(&first->task, &spec->task, a);
		else if (!str_eq(when, "never"))
			pin(cli, spec, old, a);
	}
	return r;
}
