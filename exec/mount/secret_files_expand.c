/*
 * secret_files_expand.c - see secret_files.h: secrets and configs that are
 * templates. In addition to the fields that all templates have, they may use
 * the task's other secrets and configs, by the names of their files, and its
 * environment.
 */
#include <errno.h>
#include <string.h>

#include <jansson.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/model/secret_data.h"
#include "core/model/expand.h"
#include "core/template/template.h"
#include "exec/mount/secret_files.h"

#define EXPANDED_MAX (2 << 20) /* bytes */

struct task_sources {
	struct template_sources head;
	const struct order *order;
};

static const char *
env_value(const struct strings *env, const char *name)
{
	size_t len = strlen(name);

	for (uint32_t i = 0; i < env->count; i++)
		if (strncmp(env->v[i], name, len) == 0 && env->v[i][len] == '=')
			return env->v[i] + len + 1;
	return "";
}

static int
find_content(const struct order *o, bool secret, const char *target,
	     json_t **ret, struct err *e)
{
	const char *what = secret ? "secret" : "config";
	const struct content_ref *ref;
	bool is_secret = false;
	struct content *c;
	uint32_t i = 0;
	int r;

	do {
		ref = secret_data_at(o->spec.container, i++, &is_secret);
	} while (ref != NULL &&
		 (is_secret != secret || !str_eq(ref->file->name, target)));
	if (ref == NULL)
		return err_set(e, -ENOENT, "%s target %s not found", what,
			       target);
	r = secret_files_read(o->run, ref->content, &c, e);
	if (r < 0)
		return r;
	*ret = json_stringn((const char *)c->data.p, c->data.len);
	secret_files_free(c);
	return *ret != NULL ? 0
			    : err_set(e, -EINVAL,
				      "%s %s is not UTF-8 text, so a template "
				      "cannot use it",
				      what, target);
}

static int
find(const struct template_sources *s, const char *function, const char *name,
     json_t **ret, struct err *e)
{
	const struct order *o =
		container_of(s, const struct task_sources, head)->order;

	if (str_eq(function, "env")) {
		*ret = json_string(env_value(&o->spec.container->env, name));
		return *ret != NULL ? 0
				    : err_set(e, -EINVAL,
					      "%s is not UTF-8 text", name);
	}
	return find_content(o, str_eq(function, "secret"), name, ret, e);
}

int
secret_files_expand(const struct order *o, const struct content *c, bool secret,
		    struct buf *ret, struct err *e)
{
	const struct task_sources s = { .head = { find }, .order = o };
	char *text;
	int r;

	if (c->data.len > 0 && memchr(c->data.p, 0, c->data.len) != NULL)
		return err_set(e, -EINVAL,
			       "a template cannot contain NUL bytes");
	text = mem_new(c->data.len + 1);
	memcpy(text, c->data.p, c->data.len);
	ret->max = EXPANDED_MAX;
	r = expand_content(text, &o->names, &s.head, ret, e);
	mem_wipe(text, c->data.len);
	mem_free(text);
	return r < 0 && secret ? expand_hide_text(r, e) : r;
}
