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
