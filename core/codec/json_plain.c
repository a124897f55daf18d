/* json_plain.c - see json_plain.h. It reads the structure, and strings of ASCII
 * without escapes. jansson reads all other values. */
#include "core/codec/json_plain.h"

#include <string.h>

#include "core/base/base.h"

#define KEY_MAX 256

struct text {
	const char *at, *end;
};

static json_t *take_value(struct text *t);

static void
skip_space(struct text *t)
{
	while (t->at < t->end && (*t->at == ' ' || *t->at == '\n'))
		t->at++;
}

static bool
take(struct text *t, char c)
{
	skip_space(t);
	if (t->at == t->end || *t->at != c)
		return false;
	t->at++;
	return true;
}

/* Returns the characters of a plain string, or NULL and takes nothing. */
static const char *
take_string(struct text *t, size_t *ret_len)
{
	struct text in = *t;
	const char *p;

	if (!take(&in, '"'))
		return NULL;
	for (p = in.at; p < in.end && *p != '"'; p++)
		if ((uint8_t)*p < ' ' || (uint8_t)*p > '~' || *p == '\\')
			return NULL;
	if (p == in.end)
		return NULL;
	t->at = p + 1;
	*ret_len = (size_t)(p - in.at);
	return in.at;
}

static bool
take_member(struct text *t, json_t *to)
{
	char key[KEY_MAX];
	const char *name;
	size_t len;

	if (json_is_array(to))
		return json_array_append_new(to, take_value(t)) == 0;
	name = take_string(t, &len);
	if (name == NULL || len >= sizeof(key) || !take(t, ':'))
		return false;
	memcpy(key, name, len);
	key[len] = '\0';
	return json_object_set_new_nocheck(to, key, take_value(t)) == 0;
}

static json_t *
take_members(struct text *t, json_t *to, char closing)
{
	if (take(t, closing))
		return to;
	while (take_member(t, to)) {
		if (take(t, closing))
			return to;
		if (!take(t, ','))
			break;
	}
	json_decref(to);
	return NULL;
}

static json_t *
take_value(struct text *t)
{
	json_error_t where;
	size_t len;
	const char *s = take_string(t, &len);
	json_t *v;

	if (s != NULL)
		return json_stringn_nocheck(s, len);
	if (take(t, '{'))
		return take_members(t, json_object(), '}');
	if (take(t, '['))
		return take_members(t, json_array(), ']');
	v = json_loadb(t->at, (size_t)(t->end - t->at),
		       JSON_DECODE_ANY | JSON_DISABLE_EOF_CHECK, &where);
	if (v != NULL)
		t->at += where.position;
	return v;
}

json_t *
json_plain_load(const char *text, size_t len)
{
	struct text t;
	json_t *v;

	if (len == 0 || len > INT32_MAX || (*text != '{' && *text != '['))
		return NULL;
	t = (struct text){ text, text + len };
	v = take_value(&t);
	skip_space(&t);
	if (t.at == t.end)
		return v;
	json_decref(v);
	return NULL;
}
