/* convert_content.c - the secrets and configs of a compose file. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/compose/convert_impl.h"
#include "core/compose/load/load_impl.h"
#include "core/compose/path.h"
#include "core/compose/value.h"

struct refs {
	struct content_ref *v;
	uint32_t count;
};

/* list is the field of the container spec: "Secrets" or "Configs". */
static int
make_ref(const struct convert *c, const struct cursor *p, const char *kind,
	 const char *list, struct content_ref *ret)
{
	const char *key = scalar_text(p->d);
	struct shared s;

	if (key == NULL)
		key = scalar_text(doc_get(p->d, "source"));
	if (key == NULL)
		return cursor_fail(p, c->e, "\"source\" is missing");
	if (convert_find(c, kind, key, p, &s) < 0)
		return -EINVAL;
	ret->name = s.name;
	ret->file = arena_alloc(c->a, sizeof(*ret->file));
	*ret->file = (struct content_file){ key, "0", "0", 0444 };
	return fill_part(p, c->a, ret, &container_spec_type, list, c->e);
}

static int
by_name(const void *x, const void *y)
{
	const struct content_ref *a = x, *b = y;
	int order = strcmp(a->name, b->name);

	return order != 0 ? order : strcmp(a->file->name, b->file->name);
}

static int
make_refs(const struct convert *c, const struct cursor *p, const char *kind,
	  const char *list, struct refs *ret)
{
	struct cursor all;

	if (!fill_get(p, kind, &all))
		return 0;
	ret->v = arena_array(c->a, cursor_count(&all), sizeof(*ret->v));
	for (uint32_t i = 0; i < cursor_count(&all); i++) {
		struct cursor one = cursor_at(&all, i);

		if (make_ref(c, &one, kind, list, &ret->v[i]) < 0)
			return -EINVAL;
		ret->count++;
	}
	if (ret->count > 1)
		qsort(ret->v, ret->count, sizeof(*ret->v), by_name);
	return 0;
}

int
convert_files(const struct convert *c, const struct cursor *p,
	      struct container_spec *ret)
{
	struct refs secrets = { 0 }, configs = { 0 };

	if (make_refs(c, p, "secrets", "Secrets", &secrets) < 0 ||
	    make_refs(c, p, "configs", "Configs", &configs) < 0)
		return -EINVAL;
	ret->secrets.v = secrets.v;
	ret->secrets.count = secrets.count;
	ret->configs.v = configs.v;
	ret->configs.count = configs.count;
	return 0;
}

/* ---- the stack's own ----------------------------------------------------- */

int
convert_read_file(const struct convert *c, const struct cursor *p,
		  const char *file, struct bytes *ret)
{
	const char *path = compose_path(compose_folder(c->in, c->a),
					c->in->home, file, c->a);
	struct err why;
	int code = c->in->read(c->in->ctx, path, c->a, ret, &why);

	if (code < 0)
		return cursor_fail(p, c->e, "%s: %s", path, why.msg);
	return 0;
}

/* Returns 1, or 0 if the variable is not set. */
static int
read_variable(const struct convert *c, const char *name, const char **ret)
{
	struct loader l = {
		.in = c->in, .a = c->a, .notices = c->notices, .e = c->e
	};
	struct vars v;
	struct source s = { .vars = &v,
			    .folder = load_folder(&l, c->in->files[0]) };
	int rc;

	vars_init(&v, NULL, &c->in->env, c->a);
	rc = load_env_files(&l, &s);
	if (rc == 0)
		*ret = vars_get(&v, name);
	vars_fini(&v);
	return rc < 0 ? rc : *ret != NULL;
}

/* Returns whether a deployed service has the secret, or it was kept when the
 * stack was removed. The managers use that data if a deployment brings none. */
static bool
is_stored(const struct convert *c, const char *name)
{
	const struct compose_project *p = c->in->project;
	const struct variables *stored;

	if (c->in->variables == NULL)
		return false;
	for (uint32_t i = 0; i < p->deployed.count; i++) {
		const struct container_spec *box =
			p->deployed.v[i].spec.task.container;

		for (uint32_t k = 0; box != NULL && k < box->secrets.count; k++)
			if (str_eq(box->secrets.v[k].name, name))
				return true;
	}
	stored = c->in->variables(c->in->ctx, p->name, c->a);
	return stored != NULL && strings_has(&stored->contents, name);
}

/* The file of a secret is rarely in git, so other checkouts lack it. */
static int
read_secret_file(const struct convert *c, const struct cursor *p,
		 const char *file, struct content_spec *spec)
{
	const char *path = compose_path(compose_folder(c->in, c->a),
					c->in->home, file, c->a);
	struct err why;
	const int rc = c->in->read(c->in->ctx, path, c->a, &spec->data, &why);

	if (rc == -ENOENT && is_stored(c, spec->name))
		convert_notice(c, p,
			       "the file %s is missing here, so it keeps its "
			       "deployed value",
			       file);
	else if (rc < 0)
		return cursor_fail(p, c->e, "%s: %s", path, why.msg);
	return 0;
}

static bool
keeps_data(const struct convert *c, const struct cursor *p,
	   const char *variable, const struct content_spec *spec)
{
	if (c->in->variables == NULL ||
	    (c->in->project->deployed.count == 0 && !is_stored(c, spec->name)))
		return false;
	convert_notice(c, p,
		       "the variable %s is not set here, so it keeps its "
		       "deployed value",
		       variable);
	return true;
}

/* Leaves the data empty if the deployed data stays. */
static int
read_data(const struct convert *c, const struct cursor *p, const struct type *t,
	  struct content_spec *spec)
{
	const char *file = scalar_text(doc_get(p->d, "file"));
	const char *name = scalar_text(doc_get(p->d, "environment"));
	const char *text = scalar_text(doc_get(p->d, "content"));

	if ((file != NULL) + (name != NULL) + (text != NULL) > 1)
		return cursor_fail(p, c->e,
				   "has more than one of: file, environment, "
				   "content");
	if (file != NULL)
		return t == &secret_spec_type
			       ? read_secret_file(c, p, file, spec)
			       : convert_read_file(c, p, file, &spec->data);
	if (name != NULL) {
		int rc = read_variable(c, name, &text);

		if (rc < 0)
			return rc;
		if (rc == 0 && keeps_data(c, p, name, spec))
			return 0;
		if (rc == 0)
			return cursor_fail(p, c->e,
					   "the variable %s is not set", name);
	}
	if (text == NULL)
		return cursor_fail(p, c->e,
				   "has no content: set file, environment, "
				   "content or external");
	spec->data = (struct bytes){ (const uint8_t *)text, strlen(text) };
	return 0;
}

static int
make_contents(struct convert *c, const char *kind, const struct type *t,
	      struct content_spec **ret, uint32_t *ret_count)
{
	struct cursor all;

	if (!fill_get(&c->top, kind, &all))
		return 0;
	*ret = arena_array(c->a, all.d->count, sizeof(**ret));
	for (uint32_t i = 0; i < all.d->count; i++) {
		struct cursor one = cursor_at(&all, i);
		struct content_spec *spec = &(*ret)[*ret_count];
		struct shared s;

		if (convert_find(c, kind, one.d->key, &one, &s) < 0)
			return -EINVAL;
		if (s.external)
			continue;
		spec->name = s.name;
		if (convert_shared(c, &s, t, spec) < 0)
			return -EINVAL;
		if (spec->driver == NULL && read_data(c, &one, t, spec) < 0)
			return -EINVAL;
		convert_label(c, &spec->labels);
		(*ret_count)++;
	}
	return 0;
}

int
convert_contents(struct convert *c)
{
	struct stack *s = c->stack;

	if (make_contents(c, "secrets", &secret_spec_type, &s->secrets.v,
			  &s->secrets.count) < 0)
		return -EINVAL;
	return make_contents(c, "configs", &config_spec_type, &s->configs.v,
			     &s->configs.count);
}
