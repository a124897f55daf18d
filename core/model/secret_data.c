/* secret_data.c - see secret_data.h. */
#include "core/model/secret_data.h"

#include "core/base/str.h"
#include "core/codec/strings.h"

const struct content_ref *
secret_data_at(const struct container_spec *c, uint32_t i, bool *ret_secret)
{
	for (int secret = 1; c != NULL && secret >= 0; secret--) {
		const struct content_ref *v =
			secret ? c->secrets.v : c->configs.v;
		uint32_t count = secret ? c->secrets.count : c->configs.count;

		for (uint32_t k = 0; k < count; k++) {
			if (v[k].file == NULL || str_empty(v[k].content) ||
			    i-- > 0)
				continue;
			*ret_secret = secret;
			return &v[k];
		}
	}
	return NULL;
}

bool
secret_data_is_used(const struct container_spec *c, const char *content_id)
{
	const struct content_ref *ref;
	bool secret;

	for (uint32_t i = 0; (ref = secret_data_at(c, i, &secret)) != NULL; i++)
		if (str_eq(ref->content, content_id))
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
