/* project.c - load_project(): the name of the stack and the meaning of its
 * files, which both are needed before the files can be loaded. */
#include <errno.h>
#include <string.h>

#include "core/base/hash.h"
#include "core/base/str.h"
#include "core/compose/load/load_impl.h"
#include "core/compose/path.h"
#include "core/compose/value.h"

/* The documents of the files that the user named, then those of the override
 * file. */
struct documents {
	struct doc *v;
	uint32_t named_count, count;
};

static int
add_documents(struct loader *l, const char *path, struct documents *all)
{
	const struct source s = { .path = path };
	struct doc *list, *v;

	if (load_parse(l, &s, NULL, &list) < 0)
		return -EINVAL;
	map_put(&l->parsed, path, list);
	v = arena_array(l->a, (size_t)all->count + list->count, sizeof(*v));
	for (uint32_t i = 0; i < all->count + list->count; i++)
		v[i] = i < all->count ? all->v[i] : list->v[i - all->count];
	all->v = v;
	all->count += list->count;
	return 0;
}

/* Returns the last "name:" of the documents, or NULL. A mistake in it is
 * reported when its file is loaded. */
static const char *
written_name(const struct doc *v, uint32_t count, struct vars *vars)
{
	struct err ignored;

	while (count-- > 0) {
		const char *name = scalar_text(doc_get(&v[count], "name"));

		vars->place = arena_printf(vars->a, "%s:%u: name",
					   v[count].file, v[count].line);
		if (name != NULL &&
		    vars_expand(vars, name, &name, &ignored) == 0 &&
		    *name != '\0')
			return name;
	}
	return NULL;
}

/* Returns "myshop" for the folder "My Shop", as Compose does. */
static const char *
folder_name(const struct loader *l)
{
	const char *s = strrchr(compose_folder(l->in, l->a), '/') + 1;
	char *name = arena_alloc(l->a, strlen(s) + 1), *end = name;

	for (; *s != '\0'; s++) {
		char c = *s >= 'A' && *s <= 'Z' ? (char)(*s - 'A' + 'a') : *s;

		if ((c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') ||
		    (end > name && (c == '_' || c == '-')))
			*end++ = c;
	}
	return name;
}

const struct service_spec *
deployed_service(const struct service_list *d, const char *name)
{
	for (uint32_t i = 0; i < d->count; i++)
		if (str_eq(d->v[i].spec.name, name))
			return &d->v[i].spec;
	return NULL;
}

/* Returns 0 if there is no such stack. */
static enum meaning
deployed_meaning(const struct service_list *d)
{
	for (uint32_t i = 0; i < d->count; i++)
		if (behavior_mode(&d->v[i].spec.labels) == MEANING_COMPOSE)
			return MEANING_COMPOSE;
	return d->count > 0 ? MEANING_STACK : 0;
}

static struct service_list
ask(const struct loader *l, const char *name)
{
	if (l->in->deployed == NULL || str_empty(name))
		return (struct service_list){ 0 };
	return l->in->deployed(l->in->ctx, name, l->a);
}

static bool
exists(const struct loader *l, const char *name)
{
	return ask(l, name).count > 0 || (l->in->has_volumes != NULL &&
					  l->in->has_volumes(l->in->ctx, name));
}

/* Releases before 0.5.0 cut "_" and "-" from the end of a folder's name. Such a
 * stack keeps its name, and so its volumes. */
static const char *
name_by_folder(const struct loader *l)
{
	const char *name = folder_name(l), *cut;
	size_t len = strlen(name);

	while (len > 0 && (name[len - 1] == '_' || name[len - 1] == '-'))
		len--;
	cut = arena_strndup(l->a, name, len);
	return name[len] != '\0' && !exists(l, name) && exists(l, cut) ? cut
								       : name;
}

/* The path itself may name a user, and is of no use to anybody else. */
static const char *
origin_of(const struct loader *l)
{
	const char *path = compose_folder(l->in, l->a);

	return arena_printf(
		l->a, "%016llx",
		(unsigned long long)hash_add(HASH_BEGIN, path, strlen(path)));
}

/*
 * A stack file's "name:" wins over the variable and the override file if that
 * stack runs: under another name, its services would get empty volumes.
 */
static void
choose_name(struct loader *l, struct vars *v, const struct documents *all)
{
	struct compose_project *p = l->project;
	struct service_list other;
	const char *own = written_name(all->v, all->named_count, v);
	const char *name = l->in->stack, *origin = NULL;

	if (str_empty(name))
		name = vars_get(v, VARS_PROJECT);
	if (str_empty(name))
		name = written_name(all->v, all->count, v);
	if (str_empty(name)) {
		name = name_by_folder(l);
		origin = origin_of(l);
	}
	*p = (struct compose_project){ name, .deployed = ask(l, name),
				       .origin = origin };
	if (p->deployed.count > 0 || !str_empty(l->in->stack) ||
	    str_eq(own, name))
		return;
	other = ask(l, own);
	if (deployed_meaning(&other) == MEANING_STACK)
		*p = (struct compose_project){ own, .deployed = other };
}

int
load_project(struct loader *l, struct vars *v)
{
	struct documents all = { 0 };
	enum meaning before;

	for (uint32_t i = 0; i < l->in->file_count; i++)
		if (add_documents(l, l->in->files[i], &all) < 0)
			return -EINVAL;
	all.named_count = all.count;
	if (l->in->override != NULL &&
	    add_documents(l, l->in->override, &all) < 0)
		return -EINVAL;
	choose_name(l, v, &all);
	before = deployed_meaning(&l->project->deployed);
	v->project = l->project->name;
	if (before == 0)
		before = l->in->default_mode;
	if (before == 0 && l->in->was_compose != NULL &&
	    !str_empty(l->project->name) &&
	    l->in->was_compose(l->in->ctx, l->project->name))
		before = MEANING_COMPOSE;
	if (meaning_choose(all.v, all.count, before, l->a, &l->project->reading,
			   l->e) < 0)
		return -EINVAL;
	if (before != 0 && before == l->in->default_mode)
		l->project->reading.needs_notice = false;
	l->project->reading.is_unexpected =
		l->in->default_mode == MEANING_COMPOSE &&
		before == MEANING_STACK && !l->project->reading.is_chosen;
	return 0;
}
