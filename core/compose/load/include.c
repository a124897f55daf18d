/* include.c - load_includes(): adds what other files define. */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/compose/load/load_impl.h"

static bool
is_empty(const struct doc *d)
{
	return d->kind == DOC_NULL || (d->kind == DOC_MAP && d->count == 0);
}

/* The including file overrides, and so does an earlier included one. The env
 * files of an included service have become its environment, which would win. */
static int
add_member(struct loader *l, struct doc *section, const struct doc *member)
{
	struct doc *own = doc_get(section, member->key);

	if (own == NULL || (is_empty(own) && own->tag == DOC_MERGE)) {
		doc_put(section, member, l->a);
		return 0;
	}
	if (is_empty(member) || own->tag != DOC_MERGE || doc_equal(own, member))
		return 0;
	if (doc_get(own, "env_file") != NULL &&
	    doc_get(member, "environment") != NULL)
		return err_set(l->e, -EINVAL,
			       "%.150s:%u: services.%.100s.env_file: it cannot "
			       "change the variables of %.150s:%u; set them "
			       "under \"environment\"",
			       own->file, own->line, own->key, member->file,
			       member->line);
	return load_put_over(l, section->key, member, own);
}

static int
add_file(struct loader *l, struct doc *d, const struct doc *from)
{
	static const char *const sections[] = { "services", "networks",
						"volumes", "secrets",
						"configs" };

	for (size_t i = 0; i < ARRAY_LEN(sections); i++) {
		const struct doc *more = doc_get(from, sections[i]);
		struct doc *own = doc_get(d, sections[i]);

		if (more == NULL || is_empty(more))
			continue;
		if (own == NULL || is_empty(own)) {
			doc_put(d, more, l->a);
			continue;
		}
		for (uint32_t k = 0; k < more->count; k++)
			if (add_member(l, own, &more->v[k]) < 0)
				return -EINVAL;
	}
	return 0;
}

/* Loads the files of one entry, of which later ones override earlier ones. */
static int
load_entry(struct loader *l, struct source *s, const struct doc *paths,
	   uint32_t count, struct doc **ret)
{
	for (uint32_t i = 0; i < count; i++) {
		s->path =
			load_path(l, s->up->folder, str_or(paths[i].text, ""));
		if (load_file(l, s, &paths[i], ret) < 0)
			return -EINVAL;
	}
	return 0;
}

/* An entry is a path, or a map with path, project_directory and env_file. */
static int
include(struct loader *l, const struct source *up, struct doc *d,
	const struct doc *entry)
{
	const struct doc *paths =
		entry->kind == DOC_MAP ? doc_get(entry, "path") : entry;
	const struct doc *folder = doc_get(entry, "project_directory");
	bool is_list = paths != NULL && paths->kind == DOC_LIST;
	const struct doc *first = is_list ? paths->v : paths;
	struct source s = { .up = up };
	struct doc *from = NULL;
	struct vars v;
	int rc;

	if (first == NULL || str_empty(first->text))
		return err_set(
			l->e, -EINVAL,
			"%.150s:%u: include: expected the path of a file",
			entry->file, entry->line);
	s.folder = load_path(l, up->folder,
			     folder != NULL && !str_empty(folder->text)
				     ? folder->text
				     : load_folder(l, first->text));
	vars_init(&v, up->vars, NULL, l->a);
	s.vars = &v;
	rc = load_variables(l, &s, doc_get(entry, "env_file"), up->folder);
	if (rc == 0)
		rc = load_entry(l, &s, first, is_list ? paths->count : 1,
				&from);
	/* An included file has variables of its own. */
	if (rc == 0 &&
	    meaning_has(&l->project->reading, BEHAVIOR_PARSES_ENV_FILE))
		rc = load_environments(l, &s, from);
	vars_fini(&v);
	return rc < 0 ? rc : add_file(l, d, from);
}

int
load_includes(struct loader *l, const struct source *s, struct doc *d)
{
	const struct doc *list = doc_get(d, "include");
	struct doc one = { 0 };

	if (list == NULL || list->kind == DOC_NULL)
		return 0;
	one = *list;
	doc_drop(d, "include");
	if (one.kind != DOC_LIST)
		return include(l, s, d, &one);
	for (uint32_t i = 0; i < one.count; i++)
		if (include(l, s, d, &one.v[i]) < 0)
			return -EINVAL;
	return 0;
}
