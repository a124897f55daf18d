/* generic.c - see generic.h. */
#include "core/model/generic.h"

#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/model/host/gpus.h"

int
generic_read(const char *text, struct arena *a, struct generic_resource *ret,
	     struct err *e)
{
	const char *equals = strchr(text, '=');
	const char *kind, *value;
	int64_t n;

	*ret = (struct generic_resource){ 0 };
	if (equals == NULL || equals == text || equals[1] == '\0')
		return err_set(e, -EINVAL,
			       "invalid generic resource \"%.100s\": want "
			       "KIND=NUMBER, as in gpu=2",
			       text);
	kind = arena_strndup(a, text, (size_t)(equals - text));
	value = arena_strdup(a, equals + 1);
	if (!str_to_i64(value, &n)) {
		ret->named = arena_alloc(a, sizeof(*ret->named));
		*ret->named = (struct named_resource){ kind, value };
		return 0;
	}
	if (n < 0)
		return err_set(
			e, -EINVAL,
			"invalid generic resource \"%.100s\": the number "
			"is negative",
			text);
	ret->discrete = arena_alloc(a, sizeof(*ret->discrete));
	*ret->discrete = (struct discrete_resource){ kind, n };
	return 0;
}

const char *
generic_kind(const struct generic_resource *r)
{
	if (r->named != NULL)
		return str_or(r->named->kind, "");
	return r->discrete != NULL ? str_or(r->discrete->kind, "") : "";
}

int64_t
generic_count(struct generic_list list, const char *kind)
{
	int64_t sum = 0;

	for (uint32_t i = 0; i < list.count; i++) {
		const struct generic_resource *r = &list.v[i];

		if (str_eq(generic_kind(r), kind))
			sum += r->discrete != NULL ? r->discrete->value : 1;
	}
	return sum;
}

/* Returns the value for all entries of the kind of entry at, or NULL if an
 * earlier entry has this kind. */
static const char *
value_from(struct generic_list list, uint32_t at, struct arena *a)
{
	const char *kind = generic_kind(&list.v[at]);
	const char *value = NULL;

	for (uint32_t i = 0; i < list.count; i++) {
		const struct generic_resource *r = &list.v[i];

		if (!str_eq(generic_kind(r), kind))
			continue;
		if (i < at)
			return NULL;
		if (r->discrete != NULL)
			return arena_printf(a, "%lld",
					    (long long)r->discrete->value);
		value = value == NULL ? str_or(r->named->value, "")
				      : arena_printf(a, "%s,%s", value,
						     r->named->value);
	}
	return value;
}

static const char *
upper(const char *s, struct arena *a)
{
	char *copy = arena_strdup(a, s);

	for (char *p = copy; *p != '\0'; p++)
		if (*p >= 'a' && *p <= 'z')
			*p = (char)(*p - 'a' + 'A');
	return copy;
}

void
generic_env(struct generic_list list, struct arena *a, struct strings *env)
{
	const char **grown =
		arena_array(a, env->count + list.count, sizeof(*grown));

	if (env->count > 0)
		memcpy(grown, env->v, env->count * sizeof(*grown));
	env->v = grown;
	for (uint32_t i = 0; i < list.count; i++) {
		const char *value = value_from(list, i, a);

		if (value != NULL && !cdi_is_kind(generic_kind(&list.v[i])))
			env->v[env->count++] = arena_printf(
				a, "DOCKER_RESOURCE_%s=%s",
				upper(generic_kind(&list.v[i]), a), value);
	}
}
