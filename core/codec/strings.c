/* strings.c - see strings.h. */
#include "core/codec/strings.h"

#include <string.h>

#include "core/base/str.h"

bool
strings_has(const struct strings *list, const char *s)
{
	for (uint32_t i = 0; i < list->count; i++)
		if (str_eq(list->v[i], s))
			return true;
	return false;
}

void
strings_add(struct strings *list, struct arena *a, const char *s)
{
	const char **v;

	if (strings_has(list, s))
		return;
	v = arena_array(a, list->count + 1, sizeof(*v));
	if (list->count > 0)
		memcpy(v, list->v, list->count * sizeof(*v));
	v[list->count] = arena_strdup(a, s);
	list->v = v;
	list->count++;
}

struct kvs
kvs_copy(const struct kvs *m, struct arena *a)
{
	struct kvs ret = { arena_array(a, m->count, sizeof(*m->v)), m->count };

	for (uint32_t i = 0; i < m->count; i++)
		ret.v[i] = (struct kv){ arena_strdup(a, m->v[i].key),
					arena_strdup(a, m->v[i].value) };
	return ret;
}

bool
strings_remove(struct strings *list, const char *s)
{
	for (uint32_t i = 0; i < list->count; i++) {
		if (!str_eq(list->v[i], s))
			continue;
		memmove(&list->v[i], &list->v[i + 1],
			(list->count - i - 1) * sizeof(*list->v));
		list->count--;
		return true;
	}
	return false;
}

struct strings
strings_copy(const struct strings *list, struct arena *a)
{
	struct strings copy = { arena_array(a, list->count, sizeof(*copy.v)),
				list->count };

	for (uint32_t i = 0; i < list->count; i++)
		copy.v[i] = arena_strdup(a, list->v[i]);
	return copy;
}

bool
strings_equal(const struct strings *x, const struct strings *y)
{
	for (uint32_t i = 0; i < x->count && x->count == y->count; i++)
		if (!str_eq(x->v[i], y->v[i]))
			return false;
	return x->count == y->count;
}

void
strings_json(struct json *w, const struct strings *s)
{
	json_open(w, '[');
	for (uint32_t i = 0; i < s->count; i++)
		json_str(w, s->v[i]);
	json_close(w, ']');
}

void
kvs_json(struct json *w, const struct kvs *m)
{
	json_open(w, '{');
	for (uint32_t i = 0; i < m->count; i++)
		json_put_str(w, m->v[i].key, m->v[i].value);
	json_close(w, '}');
}

void
strings_json_put(struct json *w, const char *key, const struct strings *s)
{
	json_key(w, key);
	strings_json(w, s);
}

void
kvs_json_put(struct json *w, const char *key, const struct kvs *m)
{
	json_key(w, key);
	kvs_json(w, m);
}

void
strings_put_variable(struct strings *env, struct arena *a, const char *row)
{
	size_t len = strcspn(row, "=");

	for (uint32_t i = 0; i < env->count; i++)
		if (strncmp(env->v[i], row, len) == 0 &&
		    (env->v[i][len] == '=' || env->v[i][len] == '\0')) {
			env->v[i] = arena_strdup(a, row);
			return;
		}
	strings_add(env, a, row);
}
