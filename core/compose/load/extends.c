/* extends.c - load_extends(): services that extend other services. */
#include <errno.h>

#include "core/base/str.h"
#include "core/compose/load/load_impl.h"

/* A service whose base is being looked for. */
struct chain {
	const struct chain *up;
	const struct doc *service;
};

static int
fail(struct loader *l, const struct doc *service, const char *why,
     const char *name)
{
	return err_set(l->e, -EINVAL,
		       "%.150s:%u: services.%.100s.extends: %s%s",
		       service->file, service->line, service->key, why, name);
}

/* Returns the services of another file. Each file is read once, because many
 * services extend the same ones. */
static int
other_file(struct loader *l, const struct source *s, const struct doc *file,
	   struct source *ret, struct doc **ret_services)
{
	const char *path = load_path(l, s->folder, str_or(file->text, ""));
	struct doc *d = map_get(&l->extended, path);

	*ret = (struct source){ s, path, load_folder(l, path), s->vars };
	if (d == NULL) {
		if (load_read(l, ret, file, &d) < 0)
			return -EINVAL;
		load_rebase(l, ret, d);
		map_put(&l->extended, path, d);
	}
	*ret_services = doc_get(d, "services");
	return 0;
}

/* Replaces "extends" of a service with what it means. The recursion is limited
 * by LOAD_DEPTH_MAX. */
static int
extend(struct loader *l, const struct source *s, struct doc *services,
       struct doc *service, const struct chain *up)
{
	const struct doc *how = doc_get(service, "extends");
	const struct doc *file = doc_get(how, "file"), *name = how;
	struct chain chain = { up, service };
	struct source other = *s;
	struct doc *base;
	uint32_t depth = 0;

	if (how == NULL || how->kind == DOC_NULL)
		return 0;
	if (how->kind == DOC_MAP)
		name = doc_get(how, "service");
	if (name == NULL || str_empty(name->text))
		return fail(l, service, "expected the name of a service", "");
	for (; up != NULL; up = up->up)
		if (up->service == service || ++depth == LOAD_DEPTH_MAX)
			return fail(l, service,
				    "the services extend each other", "");
	if (file != NULL && file->kind != DOC_NULL &&
	    other_file(l, s, file, &other, &services) < 0)
		return -EINVAL;
	base = doc_get(services, name->text);
	if (base == NULL)
		return fail(l, service, "there is no service ", name->text);
	if (extend(l, &other, services, base, &chain) < 0)
		return -EINVAL;
	doc_drop(service, "extends");
	return load_put_over(l, "services", base, service);
}

int
load_extends(struct loader *l, const struct source *s, struct doc *d)
{
	struct doc *services = doc_get(d, "services");

	for (uint32_t i = 0; services != NULL && i < services->count; i++)
		if (extend(l, s, services, &services->v[i], NULL) < 0)
			return -EINVAL;
	return 0;
}
