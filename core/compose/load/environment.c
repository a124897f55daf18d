/* environment.c - load_environments(): the variables of the services, from
 * their env files and their own lists, as one map. */
#include <errno.h>
#include <string.h>

#include "core/base/map.h"
#include "core/base/str.h"
#include "core/compose/fill.h"
#include "core/compose/load/dotenv.h"
#include "core/compose/load/load_impl.h"
#include "core/compose/path.h"

struct environment {
	struct loader *l;
	const struct source *s;
	const struct cursor *service;
	struct vars vars;    /* the project's, then those of the env files */
	struct strings rows; /* of the env files: NAME=VALUE */
	struct doc *d;	     /* the map, which has room for all members */
	struct map places;
};

/* Reads the file as it stands. Sets *unlike to the names whose values Compose
 * reads differently. */
static int
read_raw(struct environment *env, const char *name, const struct bytes *text,
	 struct strings *unlike)
{
	struct loader *l = env->l;

	return env_file_read(name, text->p, text->len, &l->in->env, l->a,
			     &env->rows, unlike, l->e);
}

/* Returns whether the file is the same in both meanings. */
static bool
is_plain(const struct loader *l, const struct bytes *text)
{
	struct strings rows = { 0 }, unlike = { 0 };
	struct err ignored;

	return env_file_read("", text->p, text->len, &l->in->env, l->a, &rows,
			     &unlike, &ignored) == 0 &&
	       unlike.count == 0;
}

static int
read_text(struct environment *env, const struct cursor *p, const char *name,
	  const struct bytes *text)
{
	struct reading *reading = &env->l->project->reading;
	struct strings unlike = { 0 };
	struct arena *a = env->l->a;
	const char *names = "";

	if (!is_plain(env->l, text))
		(void)meaning_has_at(reading, p, BEHAVIOR_PARSES_ENV_FILE);
	if (meaning_has(reading, BEHAVIOR_PARSES_ENV_FILE))
		return dotenv_read_rows(name, text, &env->vars, &env->rows,
					env->l->e);
	if (read_raw(env, name, text, &unlike) < 0)
		return -EINVAL;
	for (uint32_t i = 0; i < unlike.count; i++)
		names = arena_printf(a, "%s%s%.30s", names, i > 0 ? ", " : "",
				     unlike.v[i]);
	if (unlike.count > 0)
		cursor_notice(p, env->l->notices, a, "%s of %s: %s", names,
			      name,
			      meaning_advice(BEHAVIOR_PARSES_ENV_FILE, a));
	return 0;
}

static bool
is_optional(const struct doc *d)
{
	const struct doc *required = doc_get(d, "required");
	struct err ignored;
	struct value v;

	return scalar_text(required) != NULL &&
	       value_read(KEY_BOOL, required, NULL, &v, &ignored) == 0 &&
	       v.number == 0;
}

static int
read_file(struct environment *env, const struct cursor *p)
{
	const struct doc *d = p->d;
	const char *path =
		scalar_text(d->kind == DOC_MAP ? doc_get(d, "path") : d);
	const char *format = scalar_text(doc_get(d, "format"));
	struct loader *l = env->l;
	struct bytes text;
	struct err why;
	int rc;

	if (str_empty(path))
		return cursor_fail(p, l->e, "expected the path of a file");
	if (!str_empty(format) && !str_eq(format, "raw"))
		return cursor_fail(
			p, l->e,
			"\"%.80s\" is not a valid format: use raw, or omit it",
			format);
	path = *path == '~'
		       ? compose_path(l->in->folder, l->in->home, path, l->a)
		       : load_path(l, env->s->folder, path);
	rc = l->in->read(l->in->ctx, path, l->a, &text, &why);
	if (rc == -ENOENT &&
	    (kept_file(&l->kept, path, &env->rows) || is_optional(d)))
		return 0;
	if (rc < 0)
		return cursor_fail(p, l->e, "%.150s: %s", path, why.msg);
	rc = str_empty(format) ? read_text(env, p, path, &text)
			       : read_raw(env, path, &text, NULL);
	kept_note_file(&l->kept, path, &env->rows);
	return rc;
}

static int
read_files(struct environment *env)
{
	struct strings rows = { 0 };
	struct cursor all;
	int rc = 0;

	if (!fill_get(env->service, "env_file", &all))
		return 0;
	vars_init(&env->vars, env->s->vars, NULL, env->l->a);
	env->vars.bytes = env->s->vars->bytes; /* the limit is for all */
	for (uint32_t i = 0; rc == 0 && i < cursor_count(&all); i++) {
		struct cursor one = cursor_at(&all, i);

		env->rows = (struct strings){ 0 };
		rc = read_file(env, &one);
		for (uint32_t k = 0; k < env->rows.count; k++)
			*array_push(&rows, env->l->a) = env->rows.v[k];
	}
	env->rows = rows;
	env->s->vars->bytes = env->vars.bytes;
	vars_fini(&env->vars);
	return rc;
}

/* Adds "NAME=VALUE" or "NAME", which stands where at does. */
static struct doc
pair(struct arena *a, const struct doc *at, const char *text)
{
	size_t len = strcspn(text, "=");
	struct doc d = *at;

	d.key = arena_strndup(a, text, len);
	d.kind = text[len] == '=' ? DOC_STRING : DOC_NULL;
	d.text = text[len] == '=' ? text + len + 1 : "";
	d.v = NULL;
	d.count = 0;
	return d;
}

/* A variable without a value gets that of the client or of .env. */
static void
put(struct environment *env, struct doc d)
{
	const char *value = NULL;
	struct doc *place;

	if (d.kind == DOC_NULL)
		value = vars_use(env->s->vars, d.key, KEPT_PLAIN);
	else if (str_empty(d.text) &&
		 !str_empty(kvs_get(&env->l->in->env, d.key)) &&
		 !meaning_has_at(&env->l->project->reading, env->service,
				 BEHAVIOR_KEEPS_EMPTY_VARIABLES))
		value = kvs_get(&env->l->in->env, d.key);
	if (value != NULL) {
		d.kind = DOC_STRING;
		d.text = value;
	}
	place = map_get(&env->places, d.key);
	if (place == NULL) {
		place = &env->d->v[env->d->count++];
		map_put(&env->places, d.key, place);
	}
	*place = d;
}

static int
resolve(struct loader *l, const struct source *s, const struct cursor *p,
	struct doc *service)
{
	const struct doc *files = doc_get(service, "env_file");
	const struct doc *own = doc_get(service, "environment");
	struct doc d = { DOC_MAP, .key = "environment", .file = service->file,
			 .line = service->line };
	struct environment env = { .l = l, .s = s, .service = p, .d = &d };

	if (files == NULL && own == NULL)
		return 0;
	if (read_files(&env) < 0)
		return -EINVAL;
	if (own != NULL)
		d.line = own->line;
	d.v = arena_array(l->a,
			  env.rows.count + (own ? own->count : 0) + (size_t)1,
			  sizeof(*d.v));
	map_init(&env.places, 0);
	for (uint32_t i = 0; i < env.rows.count; i++)
		put(&env, pair(l->a, files, env.rows.v[i]));
	for (uint32_t i = 0; own != NULL && i < own->count; i++)
		put(&env, own->kind == DOC_MAP
				  ? own->v[i]
				  : pair(l->a, &own->v[i],
					 str_or(own->v[i].text, "")));
	map_fini(&env.places);
	doc_put(service, &d, l->a);
	if (meaning_has(&l->project->reading, BEHAVIOR_PARSES_ENV_FILE))
		doc_drop(service, "env_file");
	return 0;
}

int
load_environments(struct loader *l, const struct source *s, struct doc *d)
{
	const struct cursor top = { .d = d };
	struct doc *services = doc_get(d, "services");
	struct cursor all;

	if (!fill_get(&top, "services", &all))
		return 0;
	for (uint32_t i = 0; i < services->count; i++) {
		struct cursor p = cursor_at(&all, i);

		if (resolve(l, s, &p, &services->v[i]) < 0)
			return -EINVAL;
	}
	return 0;
}
