/* json_pick.c - see json_pick.h. The elements of a long list are parsed one by
 * one, so that its tree never exists. */
#include "core/codec/json_pick.h"

#include <errno.h>
#include <jansson.h>
#include <string.h>

#include "core/base/json.h"
#include "core/base/str.h"
#include "core/codec/strings.h"

#define SEGMENT_MAX 128

struct picking {
	const struct json_pick *p;
	struct json w;
	const char *at, *end; /* the text that is left */
};

/* Where a value stands. */
struct place {
	const char *name;
	const char *fields; /* up to the brace that closes them; NULL: all */
	bool has_rows;	    /* an array here has rows */
};

static const char *
after_braces(const char *s)
{
	for (unsigned depth = *s == '{'; depth > 0;) {
		s++;
		depth += (unsigned)(*s == '{') - (unsigned)(*s == '}');
		s += depth == 0;
	}
	return s;
}

/* Returns false if the name is not in the list. */
static bool
find_field(const char *fields, const char *name, const char **ret_inner)
{
	*ret_inner = NULL;
	while (fields != NULL) {
		const size_t len =
			strcspn(fields += strspn(fields, " "), " {}");

		if (len == 0)
			return false;
		if (len == strlen(name) && memcmp(fields, name, len) == 0) {
			*ret_inner =
				fields[len] == '{' ? fields + len + 1 : NULL;
			break;
		}
		fields = after_braces(fields + len);
	}
	return true;
}

static bool
keeps_row(const struct picking *x, const json_t *row)
{
	return x->p->keeps_row == NULL || x->p->keeps_row(x->p, row);
}

static void
put_plain(struct picking *x, const json_t *v)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *s = json_string_value(v);

	if (s != NULL && x->p->text_len != NULL)
		json_str(&x->w, arena_strndup(&a, s, x->p->text_len(s)));
	else if (s != NULL)
		json_str(&x->w, s);
	else if (json_is_integer(v))
		json_i64(&x->w, json_integer_value(v));
	else if (json_is_real(v))
		json_raw(&x->w, arena_printf(&a, "%.15g", json_real_value(v)));
	else if (json_is_boolean(v))
		json_bool(&x->w, json_is_true(v));
	else
		json_nil(&x->w);
}

/* The depth is that of this program's answers. */
static void
put_value(struct picking *x, json_t *v, struct place at)
{
	const bool has_lists = x->p->has_lists && x->w.depth == 0;
	const char *name, *inner;
	json_t *member;

	if (json_is_array(v)) {
		json_open(&x->w, '[');
		for (size_t i = 0; i < json_array_size(v); i++)
			if (!at.has_rows || keeps_row(x, json_array_get(v, i)))
				put_value(x, json_array_get(v, i),
					  (struct place){ at.name, at.fields,
							  false });
		json_close(&x->w, ']');
	} else if (json_is_object(v)) {
		json_open(&x->w, '{');
		json_object_foreach(v, name, member)
		{
			if (!find_field(at.fields, name, &inner) ||
			    (x->p->keeps_member != NULL &&
			     !x->p->keeps_member(x->p, at.name, name)))
				continue;
			json_key(&x->w, name);
			put_value(x, member,
				  (struct place){ name, inner, has_lists });
		}
		json_close(&x->w, '}');
	} else {
		put_plain(x, v);
	}
}

/* Returns the next byte after blanks and commas, or 0 at the end. */
static char
peek(struct picking *x)
{
	while (x->at < x->end && strchr(" \t\r\n,", *x->at) != NULL)
		x->at++;
	return x->at < x->end ? *x->at : (char)0;
}

static int
put_row(struct picking *x)
{
	json_error_t where;
	json_t *v = json_loadb(x->at, (size_t)(x->end - x->at),
			       JSON_DISABLE_EOF_CHECK, &where);

	if (v == NULL)
		return -EINVAL;
	x->at += where.position;
	if (x->p->has_lists || keeps_row(x, v))
		put_value(x, v, (struct place){ "", x->p->fields, false });
	json_decref(v);
	return 0;
}

static int
put_list(struct picking *x)
{
	x->at++;
	json_open(&x->w, '[');
	while (peek(x) != ']')
		if (put_row(x) < 0)
			return -EINVAL;
	x->at++;
	json_close(&x->w, ']');
	return 0;
}

int
json_pick(const struct json_pick *p, struct bytes text, struct buf *out)
{
	struct picking x = { p, .at = (const char *)text.p };

	if (text.len == 0)
		return 0;
	x.end = x.at + text.len;
	while (peek(&x) != 0) {
		const size_t len = out->len;

		x.w = (struct json){ .out = out };
		if ((*x.at == '[' ? put_list(&x) : put_row(&x)) < 0)
			return -EINVAL;
		if (out->len > len)
			buf_putc(out, '\n');
	}
	return 0;
}

const char *
json_pick_text(const json_t *row, const char *path)
{
	while (row != NULL && *path != '\0') {
		const size_t len = min_u64(strcspn(path, "/"), SEGMENT_MAX - 1);
		char name[SEGMENT_MAX] = "";
		uint64_t index;

		memcpy(name, path, len);
		row = json_is_array(row) && str_to_u64(name, &index)
			      ? json_array_get(row, index)
			      : json_object_get(row, name);
		path += len + (path[len] == '/');
	}
	return json_string_value(row);
}

void
json_pick_append(struct buf *body, const char *name,
		 const struct strings *texts)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *was = arena_strdup(&a, str_or(buf_cstr(body), "{}\n"));
	const char *key = arena_printf(&a, "\"%s\":", name);
	const char *at = strstr(was, key), *rest = was + 1;

	if (*was != '{')
		return;
	buf_clear(body);
	buf_printf(body, "%.*s%s", at != NULL ? (int)(at - was) : 1, was, key);
	strings_json(&(struct json){ .out = body }, texts);
	if (at != NULL)
		rest = at + strlen(key);
	if (*rest == '[') {
		body->len--;
		buf_puts(body, *++rest != ']' ? "," : "");
	} else if (at != NULL) {
		rest += strlen("null");
	} else if (*rest != '}') {
		buf_putc(body, ',');
	}
	buf_puts(body, rest);
}
