/*
 * fields.c - splits values with commas, "type=bind,source=/a,target=/b".
 * Follows CSV (RFC 4180) as implemented by Go's encoding/csv, which Docker's
 * client uses: a field in double quotes may contain commas, and "" in it means
 * one quote.
 */
#include <errno.h>
#include <string.h>

#include "core/base/buf.h"
#include "net/cli/command.h"

#define FIELDS_MAX 1024 /* in one value */

static int
misquoted(const char *s, const char *at, const char *why, struct err *e)
{
	return err_set(e, -EINVAL, "parse error on line 1, column %zu: %s",
		       (size_t)(at - s) + 1, why);
}

/* Reads from after the opening quote. Returns the position after the closing
 * one, or NULL if it is missing. */
static const char *
read_quoted(const char *p, struct buf *b)
{
	for (; *p != '\0'; p++) {
		if (*p == '"' && *++p != '"')
			return p;
		buf_putc(b, *p);
	}
	return NULL;
}

/* Reads a field and leaves *p at the comma or the end. */
static int
read_field(const char *s, const char **p, struct buf *b, struct err *e)
{
	static const char unclosed[] =
		"extraneous or missing \" in quoted-field";
	const char *end;

	if (**p == '"') {
		end = read_quoted(*p + 1, b);
		if (end == NULL)
			return misquoted(s, s + strlen(s), unclosed, e);
		if (*end != ',' && *end != '\0')
			return misquoted(s, end - 1, unclosed, e);
		*p = end;
		return 0;
	}
	for (end = *p; *end != ',' && *end != '\0'; end++)
		if (*end == '"')
			return misquoted(s, end, "bare \" in non-quoted-field",
					 e);
	buf_put(b, *p, (size_t)(end - *p));
	*p = end;
	return 0;
}

int
text_to_fields(const char *s, struct arena *a, struct strings *ret,
	       struct err *e)
{
	struct strings fields = { arena_array(a, FIELDS_MAX, sizeof(char *)),
				  0 };
	struct buf b = { 0 };
	const char *p = s;
	int rc = 0;

	if (*s == '\0')
		return err_set(e, -EINVAL, "the value is empty");
	for (;; p++) {
		rc = read_field(s, &p, &b, e);
		if (rc == 0 && fields.count == FIELDS_MAX)
			rc = err_set(e, -E2BIG, "more than %d fields",
				     FIELDS_MAX);
		if (rc != 0)
			break;
		fields.v[fields.count++] = arena_strdup(a, buf_cstr(&b));
		buf_clear(&b);
		if (*p == '\0')
			break;
	}
	buf_fini(&b);
	if (rc == 0)
		*ret = fields;
	return rc;
}

int
fields_check(const char *s, struct err *e)
{
	struct strings fields;
	struct arena a;
	int r;

	arena_init(&a);
	r = text_to_fields(s, &a, &fields, e);
	arena_fini(&a);
	return r;
}

struct strings
flag_fields(const struct parsed *p, const char *name, struct arena *a)
{
	const struct strings *rows = flag_list(p, name);
	struct strings all = { 0 }, one = { 0 };
	const char **grown;
	struct err e;

	for (uint32_t i = 0; i < rows->count; i++) {
		if (text_to_fields(rows->v[i], a, &one, &e) < 0)
			continue; /* an empty value has no fields */
		grown = arena_array(a, (size_t)all.count + one.count,
				    sizeof(*grown));
		if (all.count > 0)
			memcpy(grown, all.v, all.count * sizeof(*grown));
		memcpy(grown + all.count, one.v, one.count * sizeof(*grown));
		all = (struct strings){ grown, all.count + one.count };
	}
	return all;
}

/* ---- parts of fields ------------------------------------------------- */

const char *
text_lower(const char *s, struct arena *a)
{
	char *copy = arena_strdup(a, s);

	for (char *p = copy; *p != '\0'; p++)
		if (*p >= 'A' && *p <= 'Z')
			*p = (char)(*p - 'A' + 'a');
	return copy;
}

const char *
text_trim(const char *s, struct arena *a)
{
	size_t len;

	while (*s != '\0' && (unsigned char)*s <= ' ')
		s++;
	for (len = strlen(s); len > 0 && (unsigned char)s[len - 1] <= ' ';)
		len--;
	return arena_strndup(a, s, len);
}

const char *
field_key(const char *field, struct arena *a, const char **ret_value)
{
	size_t len = strcspn(field, "=");

	*ret_value = field[len] == '=' ? field + len + 1 : NULL;
	return text_lower(arena_strndup(a, field, len), a);
}
