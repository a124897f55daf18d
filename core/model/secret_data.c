/* secret_data.c - see secret_data.h. */
#include "core/model/secret_data.h"

#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"

/* Returns NULL after the last one. */
static const struct content_ref *
any_at(const struct container_spec *c, uint32_t i)
{
	if (i < c->secrets.count)
		return &c->secrets.v[i];
	i -= c->secrets.count;
	if (i < c->certs.count)
		return &c->certs.v[i];
	i -= c->certs.count;
	return i < c->configs.count ? &c->configs.v[i] : NULL;
}

const struct content_ref *
secret_data_at(const struct container_spec *c, uint32_t i, bool *ret_secret)
{
	const struct content_ref *r;

	for (uint32_t k = 0; c != NULL && (r = any_at(c, k)) != NULL; k++) {
		if (r->file == NULL || str_empty(r->content) || i-- > 0)
			continue;
		*ret_secret = k < c->secrets.count + c->certs.count;
		return r;
	}
	return NULL;
}

bool
secret_data_is_used(const struct container_spec *c, const char *content_id)
{
	const struct content_ref *ref;

	for (uint32_t i = 0; c != NULL && (ref = any_at(c, i)) != NULL; i++)
		if (ref->file != NULL && !str_empty(ref->content) &&
		    str_eq(ref->content, content_id))
			return true;
	return false;
}

void
secret_data_list(const struct container_spec *c, struct arena *a,
		 struct strings *ret)
{
	const struct content_ref *ref;
	bool secret;

	for (uint32_t i = 0; (ref = secret_data_at(c, i, &secret)) != NULL; i++)
		strings_add(ret, a, ref->content);
}

struct strings
secret_data_images(const struct container_spec *c, struct arena *a)
{
	struct strings ret = { 0 };

	for (const char *at = kvs_get(&c->labels, LABEL_FILES); !str_empty(at);
	     at += *at == ',') {
		const size_t len = strcspn(at, ",");

		if (str_starts(at, FILES_REPOSITORY))
			*array_push(&ret, a) = arena_strndup(a, at, len);
		at += len;
	}
	return ret;
}

bool
secret_data_is_files_image(const char *name)
{
	return str_starts(name, FILES_REPOSITORY) ||
	       strstr(name, "/" FILES_REPOSITORY) != NULL;
}

static bool
same_but_images(const struct kvs *x, const struct kvs *y)
{
	for (uint32_t i = 0; i < x->count; i++) {
		const char *other = kvs_get(y, x->v[i].key);

		if (other == NULL ||
		    (!str_eq(x->v[i].key, LABEL_FILES) &&
		     !str_eq(str_or(x->v[i].value, ""), other)))
			return false;
	}
	return x->count == y->count;
}

static bool
same_but_content(const struct content_ref *x, const struct content_ref *y)
{
	struct content_ref refs[] = { *x, *y };
	struct container_spec one = { .secrets = { &refs[0], 1 } };
	struct container_spec other = { .secrets = { &refs[1], 1 } };

	refs[0].content = y->content;
	return model_equal(&task_spec_type,
			   &(struct task_spec){ .container = &one },
			   &(struct task_spec){ .container = &other });
}

bool
secret_data_only_bundles_differ(const struct task_spec *from,
				const struct task_spec *to,
				const struct strings *contents)
{
	const struct container_spec *was = from->container, *is = to->container;
	struct task_spec task = *from;
	struct container_spec rest;
	bool differs = false;

	if (was == NULL || is == NULL || contents->count == 0 ||
	    was->secrets.count != is->secrets.count ||
	    !same_but_images(&was->labels, &is->labels))
		return false;
	for (uint32_t i = 0; i < was->secrets.count; i++) {
		const struct content_ref *x = &was->secrets.v[i];
		const bool is_same =
			str_eq(x->content, is->secrets.v[i].content);

		if (!same_but_content(x, &is->secrets.v[i]) ||
		    (!is_same &&
		     !strings_has(contents, str_or(x->content, ""))))
			return false;
		differs |= !is_same;
	}
	rest = *was;
	rest.secrets = is->secrets;
	rest.labels = is->labels;
	task.container = &rest;
	return differs && model_equal(&task_spec_type, &task, to);
}
