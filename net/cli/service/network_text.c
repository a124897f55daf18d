/* network_text.c - parses the value of --network; see text.h. Pure. */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/follower.h"
#include "net/cli/command.h"
#include "net/cli/service/text.h"

static int
read_driver_opt(const char *value, struct arena *a,
		struct network_attachment_config *ret, struct err *e)
{
	size_t len = strcspn(value, "=");

	if (len == 0 || value[len] == '\0')
		return err_set(e, -EINVAL,
			       "invalid key value pair format in driver "
			       "options");
	ret->driver_opts =
		kvs_with(&ret->driver_opts, a, arena_strndup(a, value, len),
			 value + len + 1);
	return 0;
}

static int
read_field(const char *field, struct arena *a,
	   struct network_attachment_config *ret, struct err *e)
{
	const char *value, *key = field_key(field, a, &value);

	if (value == NULL)
		return err_set(e, -EINVAL, "invalid field %.100s", field);
	if (str_eq(key, "name"))
		ret->target = value;
	else if (str_eq(key, "alias"))
		strings_add(&ret->aliases, a, value);
	else if (str_eq(key, "service"))
		ret->service = value;
	else if (str_eq(key, "ip"))
		ret->virtual_ip = value;
	else if (str_eq(key, "driver-opt"))
		return read_driver_opt(value, a, ret, e);
	else
		return err_set(e, -EINVAL, "invalid field key %.100s", key);
	return 0;
}

int
text_to_network(const char *s, struct arena *a,
		struct network_attachment_config *ret, struct err *e)
{
	struct strings fields;

	*ret = (struct network_attachment_config){ 0 };
	if (str_starts(s, FOLLOWER_PREFIX) && !str_eq(s, FOLLOWER_PREFIX)) {
		ret->target = "none";
		ret->service = arena_strdup(a, s + strlen(FOLLOWER_PREFIX));
		return 0;
	}
	if (strchr(s, '=') == NULL) {
		ret->target = arena_strdup(a, s);
		return 0;
	}
	if (text_to_fields(s, a, &fields, e) < 0)
		return -EINVAL;
	for (uint32_t i = 0; i < fields.count; i++)
		if (read_field(fields.v[i], a, ret, e) < 0)
			return -EINVAL;
	if (str_empty(ret->target))
		return err_set(e, -EINVAL, "network name/id is not specified");
	return 0;
}

int
network_check(const char *s, struct err *e)
{
	struct network_attachment_config n;
	struct arena a;
	int r;

	arena_init(&a);
	r = text_to_network(s, &a, &n, e);
	arena_fini(&a);
	return r;
}

int
pair_check(const char *s, struct err *e)
{
	if (*s != '\0' && *s != '=')
		return 0;
	return err_set(e, -EINVAL, "invalid option '%.100s': empty name", s);
}
