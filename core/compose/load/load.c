/* load.c - compose_load(): reads and merges compose files. */
#include <errno.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/str.h"
#include "core/compose/check.h"
#include "core/compose/load/dotenv.h"
#include "core/compose/load/load_impl.h"
#include "core/compose/load/merge.h"
#include "core/codec/strings.h"

const char *
load_path(struct loader *l, const char *folder, const char *path)
{
	while (str_starts(path, "./"))
		path += 2 + strspn(path + 2, "/");
	if (*path == '/' || *folder == '\0')
		return arena_strdup(l->a, path);
	return arena_printf(l->a, "%s/%s", folder, path);
}

const char *
load_folder(struct loader *l, const char *path)
{
	const char *slash = strrchr(path, '/');

	if (slash == NULL)
		return "";
	return slash == path
		       ? "/"
		       : arena_strndup(l->a, path, (size_t)(slash - path));
}

/* ---- variables ---- */

static int
read_variables(struct loader *l, const struct source *s, const char *path,
	       bool must_exist)
{
	struct bytes text;
	struct err why;
	int rc = l->in->read(l->in->ctx, path, l->a, &text, &why);

	/* A folder of that name is a virtual environment of Python. */
	if ((rc == -ENOENT || rc == -EISDIR) && !must_exist)
		return 0;
	if (rc < 0)
		return err_set(l->e, -EINVAL, "%.150s: %s", path, why.msg);
	l->kept.has_dotenv |= s->up == NULL;
	if (l->kept.in != NULL) { /* only compose_load() keeps variables */
		kept_note_source(&l->kept, path);
		s->vars->sources = &l->kept;
	}
	rc = dotenv_read(path, text.p, text.len, s->vars, l->e);
	s->vars->sources = NULL;
	return rc;
}

int
load_variables(struct loader *l, const struct source *s, const struct doc *list,
	       const char *from)
{
	if (list == NULL || list->kind == DOC_NULL)
		return read_variables(l, s, load_path(l, s->folder, ".env"),
				      false);
	if (list->kind != DOC_LIST)
		return read_variables(
			l, s, load_path(l, from, str_or(list->text, "")), true);
	for (uint32_t i = 0; i < list->count; i++) {
		const char *path = str_or(list->v[i].text, "");

		if (read_variables(l, s, load_path(l, from, path), true) < 0)
			return -EINVAL;
	}
	return 0;
}

/* ---- files ---- */

static int
fail_read(struct loader *l, const struct source *s, const struct doc *by)
{
	if (by == NULL)
		return err_wrap(l->e, -EINVAL, "%.150s", s->path);
	return err_wrap(l->e, -EINVAL, "%.150s:%u: %.150s", by->file, by->line,
			s->path);
}

/* Fails if the file needs itself. */
static int
check_chain(struct loader *l, const struct source *s, const struct doc *by)
{
	uint32_t depth = 0;

	for (const struct source *up = s->up; up != NULL; up = up->up)
		if (strcmp(up->path, s->path) == 0 ||
		    ++depth == LOAD_DEPTH_MAX) {
			(void)err_set(l->e, -EINVAL,
				      "this file includes itself, or more than "
				      "%d files include each other",
				      LOAD_DEPTH_MAX);
			return fail_read(l, s, by);
		}
	return 0;
}

int
load_parse(struct loader *l, const struct source *s, const struct doc *by,
	   struct doc **ret)
{
	struct bytes text;

	if (++l->file_count > LOAD_FILES_MAX)
		return err_set(l->e, -EINVAL, "%.150s: more than %d files",
			       s->path, LOAD_FILES_MAX);
	if (l->in->read(l->in->ctx, s->path, l->a, &text, l->e) < 0)
		return fail_read(l, s, by);
	return doc_read_all(str_eq(s->path, "-") ? "standard input" : s->path,
			    text.p, text.len, l->a, ret, l->e);
}

/* Returns the checked documents of a file, with their variables filled in. */
static int
read_documents(struct loader *l, const struct source *s, const struct doc *by,
	       struct doc **ret)
{
	struct doc *list = s->up == NULL ? map_del(&l->parsed, s->path) : NULL;
	int rc = check_chain(l, s, by);

	if (rc == 0 && list == NULL)
		rc = load_parse(l, s, by, &list);
	for (uint32_t i = 0; rc == 0 && i < list->count; i++) {
		if (!l->in->keep_variables)
			rc = vars_fill(s->vars, &list->v[i], l->e);
		if (rc < 0)
			break;
		load_prepare(l, s->vars, &list->v[i]);
		rc = compose_check(&list->v[i], l->a, l->notices, l->e);
	}
	if (rc == 0)
		*ret = list;
	return rc;
}

int
load_read(struct loader *l, const struct source *s, const struct doc *by,
	  struct doc **ret)
{
	struct doc *list;
	int rc = read_documents(l, s, by, &list);

	for (uint32_t i = 1; rc == 0 && i < list->count; i++)
		rc = load_merge(l, list->v, &list->v[i]);
	if (rc == 0)
		*ret = list->v;
	return rc;
}

/* Compose reads env files after merging, and only those of the services that
 * are wanted; "docker stack deploy" reads them with each file. */
static bool
parses_env_file(const struct loader *l)
{
	return meaning_has(&l->project->reading, BEHAVIOR_PARSES_ENV_FILE);
}

int
load_file(struct loader *l, const struct source *s, const struct doc *by,
	  struct doc **base)
{
	struct doc *list;

	if (read_documents(l, s, by, &list) < 0)
		return -EINVAL;
	for (uint32_t i = 0; i < list->count; i++) {
		struct doc *d = &list->v[i];

		if (load_includes(l, s, d) < 0 || load_extends(l, s, d) < 0 ||
		    (!parses_env_file(l) && load_environments(l, s, d) < 0))
			return -EINVAL;
		load_rebase(l, s, d);
		if (load_merge(l, *base, d) < 0)
			return -EINVAL;
		if (*base == NULL)
			*base = d;
	}
	return 0;
}

/* Removes the member of a map, or NAME=VALUE or NAME of a list. */
static void
drop_named(struct doc *d, const char *name)
{
	uint32_t kept = 0;

	if (doc_get(d, name) != NULL)
		doc_drop(d, name);
	if (d == NULL || d->kind != DOC_LIST)
		return;
	for (uint32_t i = 0; i < d->count; i++) {
		const char *text = str_or(d->v[i].text, "");

		if (!str_starts(text, name) ||
		    strcspn(text, "=") != strlen(name))
			d->v[kept++] = d->v[i];
	}
	d->count = kept;
}

/* Removes the members that the tags in over reset or override. The recursion is
 * limited by DOC_DEPTH_MAX. */
static void
take_tags(struct doc *base, struct doc *over)
{
	for (uint32_t i = 0; i < over->count;) {
		struct doc *d = &over->v[i];

		if (d->tag == DOC_MERGE && d->kind == DOC_MAP)
			take_tags(doc_get(base, d->key), d);
		if (d->tag != DOC_MERGE && d->key != NULL)
			drop_named(base, d->key);
		if (d->tag == DOC_RESET)
			doc_drop(over, d->key);
		else
			i++;
	}
}

int
load_merge(struct loader *l, struct doc *base, struct doc *over)
{
	take_tags(base, over);
	return base != NULL ? compose_merge(base, over, &l->project->reading,
					    l->a, l->e)
			    : 0;
}

int
load_put_over(struct loader *l, const char *section, const struct doc *base,
	      struct doc *member)
{
	struct doc below, over = *member;
	struct doc lower = { DOC_MAP, .key = section, .v = &below, .count = 1 };
	struct doc upper = { DOC_MAP, .key = section, .v = &over, .count = 1 };
	struct doc file = { DOC_MAP, .v = &lower, .count = 1 };
	struct doc over_file = { DOC_MAP, .v = &upper, .count = 1 };

	doc_copy(base, l->a, &below);
	below.key = member->key;
	if (load_merge(l, &file, &over_file) < 0)
		return -EINVAL;
	member->kind = DOC_MAP;
	member->v = file.v->v->v;
	member->count = file.v->v->count;
	return 0;
}

/* ---- all files ---- */

/* Names the variables that became empty texts. */
static void
name_unset(struct loader *l, const struct vars *v)
{
	for (uint32_t i = 0; i < v->unset.count; i++)
		strings_add(l->notices, l->a,
			    i == VARS_NAMED_MAX
				    ? "more variables are not set"
				    : arena_printf(l->a,
						   "%s: the variable %.100s is "
						   "not set, so it is empty",
						   v->unset_at[i],
						   v->unset.v[i]));
}

int
load_env_files(struct loader *l, const struct source *s)
{
	const struct compose_input *in = l->in;

	if (in->env_file_count == 0)
		return load_variables(l, s, NULL, "");
	for (uint32_t i = 0; i < in->env_file_count; i++)
		if (read_variables(l, s, in->env_files[i], true) < 0)
			return -EINVAL;
	return 0;
}

static int
load_override(struct loader *l, struct source *s, struct doc **base)
{
	const struct doc file = { .file = l->in->override, .line = 1 };

	s->path = l->in->override;
	if (meaning_has_at(&l->project->reading, &(struct cursor){ .d = &file },
			   BEHAVIOR_READS_OVERRIDE_FILE))
		return load_file(l, s, NULL, base);
	strings_add(l->notices, l->a,
		    arena_printf(l->a, "%s is ignored: %s", s->path,
				 meaning_advice(BEHAVIOR_READS_OVERRIDE_FILE,
						l->a)));
	return 0;
}

static const char *
first_folder(struct loader *l)
{
	return l->in->project_folder ?: load_folder(l, l->in->files[0]);
}

/* Like COMPOSE_FILE, these may be set in .env. */
static void
note_switches(struct loader *l, const struct vars *v)
{
	static const char *const names[] = { "COMPOSE_IGNORE_ORPHANS",
					     "COMPOSE_REMOVE_ORPHANS" };
	struct kvs *all = &l->project->switches;

	for (size_t i = 0; i < ARRAY_LEN(names); i++)
		if (vars_get(v, names[i]) != NULL)
			*all = kvs_with(all, l->a, names[i],
					vars_get(v, names[i]));
}

static int
load_all(struct loader *l, struct vars *v, struct doc **ret)
{
	struct source s = { .vars = v, .folder = first_folder(l) };
	struct doc *base = NULL;
	int rc = load_env_files(l, &s);

	if (rc == 0)
		rc = load_project(l, v);
	if (rc == 0)
		note_switches(l, v);
	v->kept = &l->kept;
	for (uint32_t i = 0; rc == 0 && i < l->in->file_count; i++) {
		s.path = l->in->files[i];
		rc = load_file(l, &s, NULL, &base);
	}
	if (rc == 0 && l->in->override != NULL)
		rc = load_override(l, &s, &base);
	if (rc == 0)
		rc = load_volumes(l, base);
	if (rc == 0)
		rc = load_profiles(l, v, base);
	if (rc == 0 && parses_env_file(l))
		rc = load_environments(l, &s, base);
	if (rc == 0)
		*ret = base;
	return rc;
}

int
compose_load(const struct compose_input *in, struct arena *a, struct doc **ret,
	     struct strings *notices, struct err *e)
{
	struct loader l = { .in = in, .a = a, .notices = notices, .e = e };
	struct compose_project unwanted;
	struct vars v;
	int rc;

	check(in->file_count > 0);
	vars_init(&v, NULL, &in->env, a);
	l.project = in->project != NULL ? in->project : &unwanted;
	map_init(&l.parsed, 0);
	map_init(&l.extended, 0);
	kept_init(&l.kept, in, l.project, a);
	rc = load_all(&l, &v, ret);
	kept_add_notices(&l.kept, notices);
	kept_fini(&l.kept);
	name_unset(&l, &v); /* it may be why a value is refused */
	map_fini(&l.extended);
	map_fini(&l.parsed);
	vars_fini(&v);
	return rc;
}

int
compose_name(const struct compose_input *in, struct arena *a, struct err *e)
{
	struct loader l = { .in = in, .a = a, .e = e, .project = in->project };
	struct vars v;
	struct source s = { .vars = &v, .folder = first_folder(&l) };
	int rc;

	vars_init(&v, NULL, &in->env, a);
	map_init(&l.parsed, 0);
	rc = load_env_files(&l, &s);
	if (rc == 0)
		rc = load_project(&l, &v);
	map_fini(&l.parsed);
	vars_fini(&v);
	return rc;
}
