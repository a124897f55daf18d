/* project.c - load_project(): the name of the stack and the meaning of its
 * files, which both are needed before the files can be loaded. */
#include <errno.h>
#include <string.h>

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

static enum meaning
deployed(const struct loader *l, const char *name)
{
	if (l->in->deployed == NULL || str_empty(name))
		return 0;
	return l->in->deployed(l->in->ctx, name);
}

/*
 * Sets the name, and returns the meaning of the stack that has it, or 0. A
 * stack file's "name:" wins over the variable and the override file if that
 * stack runs: under another name, its services would get empty volumes.
 */
static enum meaning
choose_name(struct loader *l, struct vars *v, const struct documents *all)
{
	const char *own = written_name(all->v, all->named_count, v);
	const char *name = l->in->stack;

	if (str_empty(name))
		name = vars_get(v, VARS_PROJECT);
	if (str_empty(name))
		name = written_name(all->v, all->count, v);
	if (str_empty(name))
		name = folder_name(l);
	if (str_empty(l->in->stack) && !str_eq(own, name) &&
	    deployed(l, own) == MEANING_STACK && deployed(l, name) == 0)
		name = own;
	l->project->name = name;
	return deployed(l, name);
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
	before = choose_name(l, v, &all);
	v->project = l->project->name;
	return meaning_choose(all.v, all.count, before, l->a,
			      &l->project->reading, l->e);
}
