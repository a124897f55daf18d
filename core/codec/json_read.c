/*
 * json_read.c - reads records from JSON. jansson parses the text. It has no
 * limits for nesting and the number of values, so these are counted on the text
 * first: a small hostile text cannot become a large tree.
 */
#include <errno.h>
#include <jansson.h>
#include <string.h>

#include "core/base/base64.h"
#include "core/base/check.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/codec/type_impl.h"

/* values per text; each takes about 130 bytes */
#define VALUES_MAX 1048576
#define CASE_BIT 0x20 /* of a letter in ASCII */

struct reader {
	struct arena *a;
	struct err *e;
	bool loose; /* see model_json_read_loose() */
};

static int read_object(const struct reader *r, const struct where *w,
		       const struct type *t, const json_t *v, void *ret);
static int read_block(const struct reader *r, const struct where *w,
		      const struct type *t, const json_t *v, void *ret);

static const char *
got(const json_t *v)
{
	switch (json_typeof(v)) {
	case JSON_OBJECT:
		return "an object";
	case JSON_ARRAY:
		return "an array";
	case JSON_STRING:
		return "a string";
	case JSON_INTEGER:
		return "an integer";
	case JSON_REAL:
		return "a number with a fraction";
	case JSON_TRUE:
	case JSON_FALSE:
		return "a boolean";
	case JSON_NULL:
		return "null";
	}
	unreachable();
}

static int
unwanted(const struct reader *r, const struct where *w, const char *want,
	 const json_t *v)
{
	return where_fail(w, r->e, "want %s, got %s", want, got(v));
}

static int
too_many(const struct reader *r, const struct where *w, size_t count)
{
	return where_fail(w, r->e, "%zu elements, want at most %d", count,
			  MODEL_COUNT_MAX);
}

/* In lists and maps null reads as "": Go leaves the zero value there. */
static int
read_string(const struct reader *r, const struct where *w, const json_t *v,
	    const char **ret)
{
	if (json_is_null(v)) {
		*ret = "";
		return 0;
	}
	if (!json_is_string(v))
		return unwanted(r, w, "a string", v);
	*ret = arena_strndup(r->a, json_string_value(v), json_string_length(v));
	return 0;
}

static int
read_i64(const struct reader *r, const struct where *w, const json_t *v,
	 int64_t *ret)
{
	if (!json_is_integer(v))
		return unwanted(r, w, "an integer", v);
	*ret = json_integer_value(v);
	return 0;
}

static int
read_u64(const struct reader *r, const struct where *w, const json_t *v,
	 uint64_t *ret)
{
	int64_t n = 0;
	int code = read_i64(r, w, v, &n);

	if (code < 0)
		return code;
	if (n < 0)
		return where_fail(w, r->e,
				  "want an integer of 0 or more, got %lld",
				  (long long)n);
	*ret = (uint64_t)n;
	return 0;
}

static int
read_bool(const struct reader *r, const struct where *w, const json_t *v,
	  bool *ret)
{
	if (!json_is_boolean(v))
		return unwanted(r, w, "a boolean", v);
	*ret = json_is_true(v);
	return 0;
}

static int
read_tristate(const struct reader *r, const struct where *w, const json_t *v,
	      int *ret)
{
	bool b = false;
	int code = read_bool(r, w, v, &b);

	if (code == 0)
		*ret = b ? YES : NO;
	return code;
}

static int
read_float(const struct reader *r, const struct where *w, const json_t *v,
	   double *ret)
{
	if (!json_is_number(v))
		return unwanted(r, w, "a number", v);
	*ret = json_number_value(v);
	return 0;
}

static int
read_time(const struct reader *r, const struct where *w, const json_t *v,
	  int64_t *ret)
{
	if (!json_is_string(v))
		return unwanted(r, w, "a time", v);
	if (!time_parse(json_string_value(v), ret))
		return where_fail(w, r->e,
				  "want a time like 2006-01-02T15:04:05Z, "
				  "got \"%.40s\"",
				  json_string_value(v));
	return 0;
}

static int
unknown_name(const struct reader *r, const struct where *w,
	     const struct enum_names *names, const char *name)
{
	owned(buf_fini) struct buf known = { 0 };

	for (uint32_t i = 1; i < names->count; i++)
		buf_printf(&known, "%s%s", i > 1 ? ", " : "", names->names[i]);
	return where_fail(w, r->e, "want one of %s, got \"%.60s\"",
			  buf_cstr(&known), name);
}

static int
read_enum(const struct reader *r, const struct where *w,
	  const struct enum_names *names, const json_t *v, int *ret)
{
	int i;

	if (!json_is_string(v))
		return unwanted(r, w, "a string", v);
	i = enum_from_name(names, json_string_value(v));
	if (i < 0)
		return unknown_name(r, w, names, json_string_value(v));
	*ret = i;
	return 0;
}

static int
read_bytes(const struct reader *r, const struct where *w, const json_t *v,
	   struct bytes *ret)
{
	owned(buf_fini) struct buf b = { 0 };

	if (!json_is_string(v))
		return unwanted(r, w, "base64", v);
	if (!base64_read(json_string_value(v), json_string_length(v), &b))
		return where_fail(w, r->e, "want base64, got other text");
	if (b.len > 0)
		*ret = (struct bytes){ arena_dup(r->a, b.p, b.len), b.len };
	return 0;
}

static int
read_strings(const struct reader *r, const struct where *w, const json_t *v,
	     struct strings *ret)
{
	size_t count = json_array_size(v);

	if (r->loose && json_is_string(v)) {
		ret->v = arena_array(r->a, 1, sizeof(*ret->v));
		ret->count = 1;
		return read_string(r, w, v, ret->v);
	}
	if (!json_is_array(v))
		return unwanted(r, w, "an array of strings", v);
	if (count > MODEL_COUNT_MAX)
		return too_many(r, w, count);
	ret->v = arena_array(r->a, count, sizeof(*ret->v));
	for (; ret->count < count; ret->count++) {
		struct where at = { .up = w, .index = ret->count };
		int code = read_string(r, &at, json_array_get(v, at.index),
				       &ret->v[ret->count]);

		if (code < 0)
			return code;
	}
	return 0;
}

static int
read_kvs(const struct reader *r, const struct where *w, const json_t *v,
	 struct kvs *ret)
{
	size_t count = json_object_size(v);
	const char *key;
	json_t *value;

	if (!json_is_object(v))
		return unwanted(r, w, "an object of strings", v);
	if (count > MODEL_COUNT_MAX)
		return too_many(r, w, count);
	ret->v = arena_array(r->a, count, sizeof(*ret->v));
	json_object_foreach((json_t *)v, key, value)
	{
		struct where at = { .up = w, .name = key };
		struct kv *kv = &ret->v[ret->count++];
		int code = read_string(r, &at, value, &kv->value);

		if (code < 0)
			return code;
		kv->key = arena_strdup(r->a, key);
	}
	kvs_sort(ret);
	return 0;
}

static int
read_set(const struct reader *r, const struct where *w, const json_t *v,
	 struct strings *ret)
{
	size_t count = json_object_size(v);
	const char *key;
	json_t *value;

	if (!json_is_object(v))
		return unwanted(r, w, "an object of empty objects", v);
	if (count > MODEL_COUNT_MAX)
		return too_many(r, w, count);
	ret->v = arena_array(r->a, count, sizeof(*ret->v));
	json_object_foreach((json_t *)v, key, value)
	{
		struct where at = { .up = w, .name = key };

		if (!json_is_object(value) && !json_is_null(value))
			return unwanted(r, &at, "an empty object", value);
		ret->v[ret->count++] = arena_strdup(r->a, key);
	}
	strings_sort(ret);
	return 0;
}

static int
read_list(const struct reader *r, const struct where *w, const struct type *t,
	  const json_t *v, struct any_list *ret)
{
	size_t count = json_array_size(v);

	if (!json_is_array(v))
		return unwanted(r, w, "an array", v);
	if (count > MODEL_COUNT_MAX)
		return too_many(r, w, count);
	ret->v = arena_array(r->a, count, t->size);
	for (; ret->count < count; ret->count++) {
		struct where at = { .up = w, .index = ret->count };
		const json_t *item = json_array_get(v, at.index);
		int code;

		if (json_is_null(item))
			continue;
		code = read_block(r, &at, t, item,
				  (char *)ret->v + at.index * t->size);
		if (code < 0)
			return code;
	}
	return 0;
}

/* An array, or a single element. */
static size_t
group_size(const json_t *v)
{
	return json_is_array(v) ? json_array_size(v) : json_is_object(v);
}

static int
read_group(const struct reader *r, const struct where *w, const struct type *t,
	   const json_t *v, struct any_list *ret)
{
	size_t count = group_size(v);

	if (!json_is_array(v) && !json_is_object(v) && !json_is_null(v))
		return unwanted(r, w, "an array", v);
	for (size_t i = 0; i < count; i++) {
		struct where at = { .up = w, .index = (uint32_t)i };
		const json_t *item =
			json_is_array(v) ? json_array_get(v, i) : v;
		void *to = (char *)ret->v + ret->count++ * t->size;
		int code = read_block(r, &at, t, item, to);

		if (code < 0)
			return code;
		*(const char **)field_at(&t->fields[0], to) =
			arena_strdup(r->a, w->name);
	}
	return 0;
}

static int
read_keyed(const struct reader *r, const struct where *w, const struct type *t,
	   const json_t *v, struct any_list *ret)
{
	const char *key;
	size_t count = 0;
	json_t *group;
	int code = 0;

	if (!json_is_object(v))
		return unwanted(r, w, "an object", v);
	json_object_foreach((json_t *)v, key, group) count += group_size(group);
	if (count > MODEL_COUNT_MAX)
		return too_many(r, w, count);
	ret->v = arena_array(r->a, count, t->size);
	json_object_foreach((json_t *)v, key, group)
	{
		struct where at = { .up = w, .name = key };

		if (code == 0)
			code = read_group(r, &at, t, group, ret);
	}
	return code;
}

static int
read_ptr(const struct reader *r, const struct where *w, const struct type *t,
	 const json_t *v, void **ret)
{
	*ret = arena_alloc(r->a, t->size);
	return read_block(r, w, t, v, *ret);
}

static int
read_opt_i64(const struct reader *r, const struct where *w, const json_t *v,
	     struct opt_i64 *ret)
{
	ret->set = true;
	return read_i64(r, w, v, &ret->v);
}

static int
read_opt_u64(const struct reader *r, const struct where *w, const json_t *v,
	     struct opt_u64 *ret)
{
	ret->set = true;
	return read_u64(r, w, v, &ret->v);
}

/* Returns whether the value sets nothing. The recursion is limited by the
 * maximum depth of the text. */
static bool
is_empty(const json_t *v)
{
	const char *key;
	json_t *item;
	size_t i;

	json_array_foreach(v, i, item) if (!is_empty(item)) return false;
	json_object_foreach((json_t *)v, key,
			    item) if (!is_empty(item)) return false;
	if (json_is_string(v))
		return json_string_length(v) == 0;
	return !json_is_true(v) && json_number_value(v) == 0;
}

/* Unsupported settings are refused by name, not ignored. */
static int
refuse(const struct reader *r, const struct where *w, const struct field *f,
       const json_t *v)
{
	if (is_empty(v))
		return 0;
	if (f->flag != NULL)
		return where_fail(w, r->e, "is not supported yet: omit %s",
				  f->flag);
	(void)where_fail(w, r->e, "is not supported yet");
	r->e->reason = ERR_UNSUPPORTED;
	return -EINVAL;
}

static int
read_value(const struct reader *r, const struct where *w, const struct field *f,
	   const json_t *v, void *p)
{
	switch ((enum field_kind)f->kind) {
	case FIELD_STRING:
		return read_string(r, w, v, p);
	case FIELD_BOOL:
		return read_bool(r, w, v, p);
	case FIELD_I64:
		return read_i64(r, w, v, p);
	case FIELD_U64:
		return read_u64(r, w, v, p);
	case FIELD_OPT_I64:
		return read_opt_i64(r, w, v, p);
	case FIELD_OPT_U64:
		return read_opt_u64(r, w, v, p);
	case FIELD_OPT_BOOL:
		return read_tristate(r, w, v, p);
	case FIELD_FLOAT:
		return read_float(r, w, v, p);
	case FIELD_TIME:
		return read_time(r, w, v, p);
	case FIELD_ENUM:
		return read_enum(r, w, f->names, v, p);
	case FIELD_BYTES:
		return read_bytes(r, w, v, p);
	case FIELD_STRINGS:
		return read_strings(r, w, v, p);
	case FIELD_SET:
		return read_set(r, w, v, p);
	case FIELD_KVS:
		return read_kvs(r, w, v, p);
	case FIELD_STRUCT:
	case FIELD_EMBED:
		return read_object(r, w, f->type, v, p);
	case FIELD_PTR:
		return read_ptr(r, w, f->type, v, p);
	case FIELD_LIST:
		return f->flags & FIELD_KEYED ? read_keyed(r, w, f->type, v, p)
					      : read_list(r, w, f->type, v, p);
	case FIELD_LATER:
		return refuse(r, w, f, v);
	}
	unreachable();
}

/* Finds the field with that name. *obj becomes the struct that contains it. */
static const struct field *
find_field(const struct type *t, const char *name, void **obj)
{
	for (uint32_t i = 0; i < t->field_count; i++) {
		const struct field *f = &t->fields[i];

		if (f->flags & FIELD_INTERNAL)
			continue;
		if (f->kind == FIELD_EMBED) {
			void *inner = field_at(f, *obj);
			const struct field *found;

			found = find_field(f->type, name, &inner);
			if (found == NULL)
				continue;
			*obj = inner;
			return found;
		}
		if ((*f->name | CASE_BIT) == (*name | CASE_BIT) &&
		    str_cmp_nocase(f->name, name) == 0)
			return f;
	}
	return NULL;
}

/* The fields of ret must be zero. If a name occurs twice, the last value
 * counts. */
static int
read_object(const struct reader *r, const struct where *w, const struct type *t,
	    const json_t *v, void *ret)
{
	const char *key;
	json_t *value;

	if (!json_is_object(v))
		return unwanted(r, w, "an object", v);
	json_object_foreach((json_t *)v, key, value)
	{
		void *obj = ret;
		const struct field *f = find_field(t, key, &obj);
		struct where at = { .up = w };
		int code;

		if (f == NULL || json_is_null(value))
			continue;
		at.name = f->name;
		field_clear(f, field_at(f, obj));
		code = read_value(r, &at, f, value, field_at(f, obj));
		if (code < 0)
			return code;
	}
	return 0;
}

/* Reads a record behind a pointer or in a list: see FIELD_FILL. */
static int
read_block(const struct reader *r, const struct where *w, const struct type *t,
	   const json_t *v, void *ret)
{
	int code = read_object(r, w, t, v, ret);

	if (code == 0)
		type_fill(t, ret);
	return code;
}

/* Checks nesting and the number of values by counting brackets and commas. */
static int
check_limits(const char *text, size_t len, struct err *e)
{
	uint32_t depth = 0, values = 0;
	bool quoted = false;

	for (size_t i = 0; i < len; i++) {
		char c = text[i];

		if (quoted && c == '\\')
			i++;
		else if (c == '"')
			quoted = !quoted;
		else if (quoted)
			continue;
		else if (c == '{' || c == '[')
			depth++, values++;
		else if (c == ',')
			values++;
		else if ((c == '}' || c == ']') && depth > 0)
			depth--;
		if (depth > MODEL_DEPTH_MAX)
			return err_set(e, -EINVAL,
				       "JSON is nested deeper than %d at byte "
				       "%zu",
				       MODEL_DEPTH_MAX, i);
		if (values > VALUES_MAX)
			return err_set(e, -EINVAL,
				       "JSON has more than %d values",
				       VALUES_MAX);
	}
	return 0;
}

static json_t *
parse(const char *text, size_t len, struct err *e)
{
	json_error_t why;
	json_t *v;

	if (check_limits(text, len, e) < 0)
		return NULL;
	v = json_loadb(text, len, 0, &why);
	if (v == NULL)
		err_set(e, -EINVAL, "not JSON: %s, line %d column %d", why.text,
			why.line, why.column);
	return v;
}

static int
read_text(const struct reader *r, const struct type *t, const char *text,
	  size_t len, void *ret)
{
	json_t *v = parse(text, len, r->e);
	int code;

	type_clear(t, ret);
	if (v == NULL)
		return -EINVAL;
	code = read_object(r, NULL, t, v, ret);
	json_decref(v);
	if (code < 0)
		type_clear(t, ret);
	return code;
}

int
model_json_read(const struct type *t, const char *text, size_t len,
		struct arena *a, void *ret, struct err *e)
{
	return read_text(&(struct reader){ a, e, false }, t, text, len, ret);
}

static bool
has_member(json_t *object, const char *name)
{
	for (void *i = json_object_iter(object); i != NULL;
	     i = json_object_iter_next(object, i))
		if (str_cmp_nocase(json_object_iter_key(i), name) == 0)
			return !json_is_null(json_object_iter_value(i));
	return false;
}

void
model_json_keep(const struct type *t, struct bytes text, const void *was,
		struct arena *a, void *obj)
{
	struct err ignored;
	json_t *v = parse((const char *)text.p, text.len, &ignored);

	for (size_t i = 0; i < t->field_count; i++) {
		const struct field *f = &t->fields[i];

		if (f->kind == FIELD_STRUCT && !has_member(v, f->name))
			model_copy(f->type, (const char *)was + f->offset, a,
				   (char *)obj + f->offset);
	}
	json_decref(v);
}

/* Appends the text without the characters that jansson refuses. */
static void
put_readable(const char *text, size_t len, struct buf *out)
{
	static const char nul[] = "\\u0000";

	for (size_t at = 0, n; at < len; at += max_u64(n, 1)) {
		const char *s = text + at;
		size_t left = len - at;
		bool is_nul =
			left >= strlen(nul) && memcmp(s, nul, strlen(nul)) == 0;

		n = is_nul		     ? strlen(nul)
		    : *s == '\\' && left > 1 ? 2
					     : str_utf8_len(s, left);
		if (is_nul || n == 0)
			buf_puts(out, "\\ufffd");
		else
			buf_put(out, s, n);
	}
}

int
model_json_read_loose(const struct type *t, const char *text, size_t len,
		      struct arena *a, void *ret, struct err *e)
{
	owned(buf_fini) struct buf readable = { 0 };

	put_readable(text, len, &readable);
	text = buf_cstr(&readable);
	return read_text(&(struct reader){ a, e, true }, t, text, readable.len,
			 ret);
}

int
model_json_read_list(const struct type *t, const char *text, size_t len,
		     struct arena *a, void *ret, struct err *e)
{
	const struct reader r = { a, e, false };
	struct any_list *list = ret;
	json_t *v = parse(text, len, e);
	int code;

	*list = (struct any_list){ 0 };
	if (v == NULL)
		return -EINVAL;
	code = read_list(&r, NULL, t, v, list);
	json_decref(v);
	if (code < 0)
		*list = (struct any_list){ 0 };
	return code;
}
