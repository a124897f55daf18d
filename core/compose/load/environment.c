/* environment.c - load_environments(): the variables of the services, from
 * their env files and their own lists, as one map. */
#include <errno.h>
#include <string.h>

#include "core/base/map.h"
#include "core/base/str.h"
#include "core/compose/load/dotenv.h"
#include "core/compose/load/load_impl.h"

struct environment {
	struct loader *l;
	const struct source *s;
	struct doc *d; /* the map, which has room for all members */
	struct map places;
};

static int
read_file(struct loader *l, const struct source *s, const struct doc *d,
	  struct strings *env)
{
	const struct doc *path = d->kind == DOC_MAP ? doc_get(d, "path") : d;
	const struct doc *required = doc_get(d, "required");
	struct bytes text;
	const char *name;
	struct err why;
	int rc;

	if (path == NULL || str_empty(path->text))
		return err_set(l->e, -EINVAL,
			       "%.150s:%u: env_file: write the path of a file",
			       d->file, d->line);
	name = load_path(l, s->folder, path->text);
	rc = l->in->read(l->in->ctx, name, l->a, &text, &why);
	if (rc == -ENOENT && required != NULL && required->kind == DOC_BOOL &&
	    required->number == 0)
		return 0;
	if (rc < 0)
		return err_set(l->e, -EINVAL, "%.150s:%u: env_file: %.150s: %s",
			       d->file, d->line, name, why.msg);
	return env_file_read(name, text.p, text.len, &l->in->env, l->a, env,
			     l->notices, l->e);
}

static int
read_files(struct loader *l, const struct source *s, const struct doc *files,
	   struct strings *env)
{
	if (files == NULL || files->kind == DOC_NULL)
		return 0;
	if (files->kind != DOC_LIST)
		return read_file(l, s, files, env);
	for (uint32_t i = 0; i < files->count; i++)
		if (read_file(l, s, &files->v[i], env) < 0)
			return -EINVAL;
	return 0;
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

/* A variable without a value gets the client's, and so does an empty one: that
 * is what Docker does. Without a value, .env is looked at, too. */
static void
put(struct environment *env, struct doc d)
{
	const char *value = NULL;
	struct doc *place;

	if (d.kind == DOC_NULL)
		value = vars_get(env->s->vars, d.key);
	else if (str_empty(d.text))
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
resolve(struct loader *l, const struct source *s, struct doc *service)
{
	const struct doc *files = doc_get(service, "env_file");
	const struct doc *own = doc_get(service, "environment");
	struct doc d = { DOC_MAP, .key = "environment", .file = service->file,
			 .line = service->line };
	struct environment env = { .l = l, .s = s, .d = &d };
	struct strings rows = { 0 };

	if (files == NULL && own == NULL)
		return 0;
	if (read_files(l, s, files, &rows) < 0)
		return -EINVAL;
	if (own != NULL)
		d.line = own->line;
	d.v = arena_array(l->a, rows.count + (own ? own->count : 0) + (size_t)1,
			  sizeof(*d.v));
	map_init(&env.places, 0);
	for (uint32_t i = 0; i < rows.count; i++)
		put(&env, pair(l->a, files, rows.v[i]));
	for (uint32_t i = 0; own != NULL && i < own->count; i++)
		put(&env, own->kind == DOC_MAP
				  ? own->v[i]
				  : pair(l->a, &own->v[i],
					 str_or(own->v[i].text, "")));
	map_fini(&env.places);
	doc_put(service, &d, l->a);
	return 0;
}

int
load_environments(struct loader *l, const struct source *s, struct doc *d)
{
	struct doc *services = doc_get(d, "services");

	for (uint32_t i = 0; services != NULL && i < services->count; i++)
		if (resolve(l, s, &services->v[i]) < 0)
			return -EINVAL;
	return 0;
}
