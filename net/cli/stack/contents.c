/* contents.c - see contents.h. */
#include "net/cli/stack/contents.h"

#include <unistd.h>

#include "core/base/str.h"
#include "core/compose/path.h"
#include "core/compose/value.h"

struct content_sources
contents_sources(const struct stack_files *f, struct arena *a)
{
	static const char *const kinds[] = { "secrets", "configs" };
	struct content_sources ret = { 0 };
	struct doc model;

	if (f->doc == NULL ||
	    !meaning_has(&f->in.project->reading,
			 BEHAVIOR_FOLLOWS_SECRET_FILES) ||
	    (doc_get(f->doc, kinds[0]) == NULL &&
	     doc_get(f->doc, kinds[1]) == NULL))
		return ret;
	compose_model(&f->in, f->doc, false, a, &model);
	for (size_t k = 0; k < ARRAY_LEN(kinds); k++) {
		const struct doc *all = doc_get(&model, kinds[k]);

		for (uint32_t i = 0; all != NULL && i < all->count; i++) {
			const char *file =
				scalar_text(doc_get(&all->v[i], "file"));

			if (file != NULL)
				*array_push(&ret, a) = (struct content_source){
					k == 0,
					scalar_text(
						doc_get(&all->v[i], "name")),
					compose_path(compose_folder(&f->in, a),
						     f->in.home, file, a)
				};
		}
	}
	return ret;
}

struct content_file *
contents_mounted(const struct service_spec *s,
		 const struct content_source *source)
{
	const struct container_spec *c = s != NULL ? s->task.container : NULL;
	const struct content_ref *all;
	uint32_t count;

	if (c == NULL)
		return NULL;
	all = source->is_secret ? c->secrets.v : c->configs.v;
	count = source->is_secret ? c->secrets.count : c->configs.count;
	for (uint32_t i = 0; i < count; i++)
		if (str_eq(all[i].name, source->name))
			return all[i].file;
	return NULL;
}

static bool
has_default_access(const struct content_file *file)
{
	return file == NULL || (str_eq(file->uid, "0") &&
				str_eq(file->gid, "0") && file->mode == 0444);
}

/* The owner of a checkout means nothing on another computer. */
static bool
is_of_other_user(const struct stack_files *f, const char *path,
		 struct stat *ret, struct arena *a)
{
	struct stat top;

	return f->archive.tree == NULL && stat(path, ret) == 0 &&
	       stat(compose_folder(&f->in, a), &top) == 0 &&
	       (ret->st_mode & S_IROTH) == 0 && ret->st_uid != top.st_uid &&
	       ret->st_uid != geteuid();
}

/* Released commands only keep what "swarm compose" has deployed. */
static void
keep_owner(struct stack_files *f, const struct content_source *source,
	   const struct stat *st, struct arena *a)
{
	for (uint32_t i = 0; i < f->stack.services.count; i++) {
		const struct service_spec *s = &f->stack.services.v[i].spec;
		const struct service_spec *old =
			deployed_service(&f->in.project->deployed, s->name);
		struct content_file *file = contents_mounted(s, source);

		if (file == NULL || !has_default_access(file) ||
		    (!f->options->keeps_file_owners &&
		     has_default_access(contents_mounted(old, source))))
			continue;
		file->uid = arena_printf(a, "%u", (unsigned)st->st_uid);
		file->gid = arena_printf(a, "%u", (unsigned)st->st_gid);
		file->mode = st->st_mode & 0777;
	}
}

void
contents_keep_owners(struct stack_files *f, struct arena *a)
{
	const struct content_sources all = contents_sources(f, a);
	struct stat st;

	for (uint32_t i = 0; i < all.count; i++)
		if (is_of_other_user(f, all.v[i].path, &st, a))
			keep_owner(f, &all.v[i], &st, a);
}
