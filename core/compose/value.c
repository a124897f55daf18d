/* value.c - see value.h. */
#include "core/compose/value.h"

#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/model/text.h"

const char *
scalar_text(const struct doc *d)
{
	if (d == NULL || d->kind == DOC_NULL || d->kind == DOC_LIST ||
	    d->kind == DOC_MAP)
		return NULL;
	if (d->kind == DOC_BOOL)
		return d->number != 0 ? "true" : "false";
	return d->text;
}

static bool
text_is_in(const char *s, const char *const *words, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (str_cmp_nocase(s, words[i]) == 0)
			return true;
	return false;
}

static bool
read_bool(const char *s, int64_t *ret)
{
	static const char *const yes[] = { "true", "yes", "y", "on" };
	static const char *const no[] = { "false", "no", "n", "off" };

	*ret = text_is_in(s, yes, ARRAY_LEN(yes));
	return *ret != 0 || text_is_in(s, no, ARRAY_LEN(no));
}

static bool
read_mode(const char *s, int64_t *ret)
{
	int64_t mode = 0;

	if (str_starts(s, "0o"))
		s += 2;
	if (*s == '\0')
		return false;
	for (; *s != '\0'; s++) {
		if (*s < '0' || *s > '7' || mode > 07777)
			return false;
		mode = mode * 8 + (*s - '0');
	}
	*ret = mode;
	return mode <= 07777;
}

static bool
read_ratio(const char *s, double *ret)
{
	char *end;

	*ret = strtod(s, &end);
	return end != s && *end == '\0' && isfinite(*ret) && *ret >= 0;
}

static int
is_not(struct err *e, const char *text, const char *what)
{
	return err_set(e, -EINVAL, "\"%.80s\" is not a valid %s", text, what);
}

/* An integer as YAML reads it (0x10), or the same as text. */
static int
read_number(const struct doc *d, const char *s, int64_t min, int64_t *ret,
	    struct err *e)
{
	if (d->kind == DOC_INT)
		*ret = d->number;
	else if (!str_to_i64(s, ret))
		return is_not(e, s, "whole number");
	if (*ret < min)
		return is_not(e, s, "number of 0 or more");
	return 0;
}

static int
read_scalar(enum key_type type, const struct doc *d, struct value *ret,
	    struct err *e)
{
	const char *s = ret->text;

	if (type == KEY_NUMBER || type == KEY_INTEGER)
		return read_number(d, s, type == KEY_NUMBER ? 0 : INT64_MIN,
				   &ret->number, e);
	if (type == KEY_RATIO && !read_ratio(s, &ret->ratio))
		return is_not(e, s, "ratio, such as 0.25");
	if (type == KEY_BOOL && !read_bool(s, &ret->number))
		return is_not(e, s, "boolean: write true or false");
	if (type == KEY_DURATION && !duration_parse(s, &ret->number))
		return is_not(e, s, "duration, such as 90s or 1m30s");
	if (type == KEY_BYTES && !size_parse(s, &ret->number))
		return is_not(e, s, "size, such as 512m or 1.5g");
	if (type == KEY_CPUS && text_to_nano(s, &ret->number, e) < 0)
		return is_not(e, s, "number of CPUs, such as 0.5");
	if (type == KEY_MODE && d->kind == DOC_INT)
		ret->number = d->number; /* 0440, or 288 */
	else if (type == KEY_MODE && !read_mode(s, &ret->number))
		return is_not(e, s, "file mode, such as 0440");
	return 0;
}

/* ---- lists --------------------------------------------------------------- */

static int
read_texts(const struct doc *d, struct arena *a, struct strings *ret,
	   struct err *e)
{
	const char *text = scalar_text(d);

	if (text != NULL) {
		*ret = (struct strings){ arena_dup(a, &text, sizeof(text)), 1 };
		return 0;
	}
	if (d->kind != DOC_LIST)
		return err_set(e, -EINVAL, "expected a list, not a map");
	ret->v = arena_array(a, d->count, sizeof(*ret->v));
	for (uint32_t i = 0; i < d->count; i++) {
		text = scalar_text(&d->v[i]);
		if (text == NULL)
			return err_set(e, -EINVAL,
				       "item %u of the list is not a string",
				       i + 1);
		ret->v[ret->count++] = text;
	}
	return 0;
}

/* A host may have a list of addresses. Docker's client sorts the members of a
 * map, too. */
static int
read_hosts(const struct doc *d, struct arena *a, struct strings *ret,
	   struct err *e)
{
	uint32_t count = 0;

	if (d->kind != DOC_MAP)
		return read_texts(d, a, ret, e);
	for (uint32_t i = 0; i < d->count; i++)
		count += d->v[i].kind == DOC_LIST ? d->v[i].count : 1;
	ret->v = arena_array(a, count, sizeof(*ret->v));
	for (uint32_t i = 0; i < d->count; i++) {
		struct strings ips = { 0 };

		if (d->v[i].kind != DOC_NULL &&
		    read_texts(&d->v[i], a, &ips, e) < 0)
			return -EINVAL;
		for (uint32_t k = 0; k < ips.count; k++)
			ret->v[ret->count++] =
				arena_printf(a, "%s=%s", d->v[i].key, ips.v[k]);
	}
	if (ret->count > 1)
		qsort(ret->v, ret->count, sizeof(*ret->v), str_cmp_at);
	return 0;
}

static int
read_words(const struct doc *d, struct arena *a, struct strings *ret,
	   struct err *e)
{
	const char *text = scalar_text(d);
	int r = text != NULL ? text_to_words(text, a, ret, e)
			     : read_texts(d, a, ret, e);

	if (r == 0 && ret->count > 0 && strstr(ret->v[0], "\xc2\xa0") != NULL)
		return err_set(e, -EINVAL,
			       "a non-breaking space, probably copied from a "
			       "web page: replace it with a normal space");
	return r;
}

/* ---- pairs --------------------------------------------------------------- */

/* Reads "NAME=VALUE", "NAME", or the member of a map. */
static int
read_pair(const struct doc *d, struct arena *a, struct kv *ret, struct err *e)
{
	const char *text = scalar_text(d);
	size_t len;

	if (d->key != NULL) {
		if (text == NULL && d->kind != DOC_NULL)
			return err_set(e, -EINVAL,
				       "the value of %.80s is not a string",
				       d->key);
		*ret = (struct kv){ d->key, text };
		return 0;
	}
	if (d->kind == DOC_MAP && d->count > 0)
		return err_set(e, -EINVAL,
			       "\"- %.80s: ...\" is not NAME=VALUE: remove the "
			       "\"- \", or write \"=\" instead of \": \"",
			       d->v[0].key);
	if (str_empty(text))
		return err_set(e, -EINVAL,
			       "an item of the list is not NAME=VALUE");
	len = strcspn(text, "=");
	ret->key = arena_strndup(a, text, len);
	ret->value = text[len] == '=' ? text + len + 1 : NULL;
	return 0;
}

struct ranked {
	struct kv kv;
	uint32_t rank;
};

static int
by_key(const void *x, const void *y)
{
	const struct ranked *a = x, *b = y;
	int order = strcmp(a->kv.key, b->kv.key);

	return order != 0 ? order : (a->rank > b->rank) - (a->rank < b->rank);
}

/* Of pairs with the same name, the last one counts. */
static int
read_pairs(const struct doc *d, struct arena *a, struct kvs *ret, struct err *e)
{
	struct ranked *v;

	if (d->kind != DOC_MAP && d->kind != DOC_LIST)
		return err_set(e, -EINVAL,
			       "expected a map, or a list of NAME=VALUE");
	v = arena_array(a, d->count, sizeof(*v));
	ret->v = arena_array(a, d->count, sizeof(*ret->v));
	for (uint32_t i = 0; i < d->count; i++) {
		v[i].rank = i;
		if (read_pair(&d->v[i], a, &v[i].kv, e) < 0)
			return -EINVAL;
	}
	if (d->count > 1)
		qsort(v, d->count, sizeof(*v), by_key);
	for (uint32_t i = 0; i < d->count; i++)
		if (i + 1 == d->count ||
		    strcmp(v[i].kv.key, v[i + 1].kv.key) != 0)
			ret->v[ret->count++] = v[i].kv;
	return 0;
}

int
value_read(enum key_type type, const struct doc *d, struct arena *a,
	   struct value *ret, struct err *e)
{
	*ret = (struct value){ .text = scalar_text(d) };
	if (d->kind == DOC_NULL)
		return 0;
	if (type == KEY_WORDS)
		return read_words(d, a, &ret->texts, e);
	if (type == KEY_TEXTS)
		return read_texts(d, a, &ret->texts, e);
	if (type == KEY_HOSTS)
		return read_hosts(d, a, &ret->texts, e);
	if (type == KEY_PAIRS)
		return read_pairs(d, a, &ret->pairs, e);
	check(type <= KEY_MODE);
	if (ret->text == NULL)
		return err_set(e, -EINVAL, "is a %s; expected a single value",
			       d->kind == DOC_MAP ? "map" : "list");
	return read_scalar(type, d, ret, e);
}
