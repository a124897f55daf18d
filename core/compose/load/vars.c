/* vars.c - see vars.h. */
#include "core/compose/load/vars.h"

#include <errno.h>
#include <string.h>

#include "core/base/buf.h"
#include "core/base/check.h"
#include "core/base/str.h"
#include "core/codec/strings.h"

#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_"

void
vars_init(struct vars *v, struct vars *up, const struct kvs *client,
	  struct arena *a)
{
	*v = (struct vars){ .a = a,
			    .up = up,
			    .client = client,
			    .kept = up != NULL ? up->kept : NULL };
	map_init(&v->files, 0);
}

void
vars_fini(struct vars *v)
{
	map_fini(&v->files);
}

const char *
vars_get(const struct vars *v, const char *name)
{
	const char *value = NULL;

	if (!str_empty(v->project) && str_eq(name, VARS_PROJECT))
		return v->project;
	if (v->up != NULL)
		value = vars_get(v->up, name);
	if (value == NULL && v->client != NULL)
		value = kvs_get(v->client, name);
	return value != NULL ? value : map_get(&v->files, name);
}

const char *
vars_use(const struct vars *v, const char *name, enum kept_use use)
{
	return v->kept != NULL
		       ? kept_value(v->kept, name, vars_get(v, name), use)
		       : vars_get(v, name);
}

static size_t
name_len(const char *s)
{
	return strspn(s, LETTERS) > 0 ? strspn(s, LETTERS "0123456789") : 0;
}

/* Returns the "}" that belongs to the "${" before s, or NULL. */
static const char *
closing(const char *s, const char *end)
{
	uint32_t open = 1;

	for (; s < end; s++) {
		if (*s == '}' && --open == 0)
			return s;
		if (s[0] == '$' && s[1] == '{') {
			open++;
			s++;
		}
	}
	return NULL;
}

struct expansion {
	struct vars *v;
	struct buf out;
	struct err *e;
};

static int put_text(struct expansion *x, const char *s, const char *end,
		    uint32_t depth);

/* Puts the value, also if it is NULL. */
static int
put_value(struct expansion *x, const char *name, const char *value)
{
	struct vars *first = x->v;

	while (first->up != NULL)
		first = first->up;
	if (value == NULL && first->unset.count <= VARS_NAMED_MAX) {
		if (first->unset.count < VARS_NAMED_MAX)
			first->unset_at[first->unset.count] = x->v->place;
		strings_add(&first->unset, first->a, name);
	}
	buf_puts(&x->out, str_or(value, ""));
	return 0;
}

static int
fail_missing(struct expansion *x, const char *name, const char *s,
	     const char *end, uint32_t depth)
{
	size_t before = x->out.len;
	int rc = put_text(x, s, end, depth);
	const char *why = buf_cstr(&x->out) + before;

	if (rc < 0)
		return rc;
	return err_set(x->e, -EINVAL,
		       "required variable %.100s is missing a value%s%s", name,
		       *why != '\0' ? ": " : "", why);
}

static int
put_default(struct expansion *x, const char *name, const char *s,
	    const char *end, uint32_t depth)
{
	const size_t before = x->out.len;
	const int rc = put_text(x, s, end, depth);

	if (rc == 0 && x->v->kept != NULL)
		kept_note_default(x->v->kept, name, buf_cstr(&x->out) + before);
	return rc;
}

/* Expands what is between "${" and "}". */
static int
put_braced(struct expansion *x, const char *s, const char *end, uint32_t depth)
{
	size_t len = name_len(s);
	const char *name = arena_strndup(x->v->a, s, len);
	const char *value = vars_use(
		x->v, name, s + len == end ? KEPT_PLAIN : KEPT_WITH_DEFAULT);
	bool is_set = value != NULL;

	s += len;
	if (len == 0)
		return err_set(x->e, -EINVAL,
			       "\"${\" without a variable name: write $$ for a "
			       "literal $");
	if (s == end)
		return put_value(x, name, value);
	if (*s == ':') {
		is_set = !str_empty(value);
		s++;
	}
	switch (*s++) {
	case '-':
		if (is_set && x->v->kept != NULL)
			kept_note_unused_default(x->v->kept, name, s,
						 (size_t)(end - s));
		return is_set ? put_value(x, name, value)
			      : put_default(x, name, s, end, depth);
	case '+':
		return is_set ? put_text(x, s, end, depth) : 0;
	case '?':
		return is_set ? put_value(x, name, value)
			      : fail_missing(x, name, s, end, depth);
	}
	return err_set(
		x->e, -EINVAL,
		"${%.100s must be followed by \"}\", \":-\", \":?\" or \":+\"",
		name);
}

/* Expands what begins with "$", and returns its end. */
static int
put_variable(struct expansion *x, const char **s, const char *end,
	     uint32_t depth)
{
	const char *at = *s + 1, *close;
	size_t len = name_len(at);

	if (at < end && *at == '$') {
		*s = at + 1;
		buf_putc(&x->out, '$');
		return 0;
	}
	if (*at == '{') {
		close = closing(at + 1, end);
		if (close == NULL)
			return err_set(x->e, -EINVAL, "\"${\" without a \"}\"");
		*s = close + 1;
		return put_braced(x, at + 1, close, depth + 1);
	}
	if (len == 0) { /* as in $(date), $? or $2y$10$ */
		*s = at;
		buf_putc(&x->out, '$');
		return 0;
	}
	*s = at + len;
	at = arena_strndup(x->v->a, at, len);
	return put_value(x, at, vars_use(x->v, at, KEPT_PLAIN));
}

/* The recursion is limited by VARS_DEPTH_MAX. */
static int
put_text(struct expansion *x, const char *s, const char *end, uint32_t depth)
{
	int rc = 0;

	if (depth > VARS_DEPTH_MAX)
		return err_set(x->e, -EINVAL,
			       "more than " TEXT_OF(
				       VARS_DEPTH_MAX) " nested variables");
	while (s < end && rc == 0) {
		const char *next = memchr(s, '$', (size_t)(end - s));

		if (next == NULL)
			next = end;
		buf_put(&x->out, s, (size_t)(next - s));
		s = next;
		if (s < end)
			rc = put_variable(x, &s, end, depth);
		if (x->v->bytes + x->out.len > VARS_BYTES_MAX)
			return err_set(x->e, -EINVAL,
				       "the variables in the file expand to "
				       "more than %u MB of text",
				       VARS_BYTES_MAX >> 20);
	}
	return rc;
}

int
vars_expand(struct vars *v, const char *text, const char **ret, struct err *e)
{
	struct expansion x = { .v = v, .e = e };
	int rc;

	check(text != NULL);
	if (strchr(text, '$') == NULL) {
		*ret = text;
		return 0;
	}
	rc = put_text(&x, text, text + strlen(text), 0);
	v->bytes += x.out.len;
	if (rc == 0)
		*ret = arena_strndup(v->a, buf_cstr(&x.out), x.out.len);
	buf_fini(&x.out);
	return rc;
}

/* ---- listing ------------------------------------------------------------- */

/* s is after the "$" or "${". end is the "}", or NULL. */
static void
note_use(const char *s, const char *end, struct arena *a, struct var_uses *to)
{
	const char *name = arena_strndup(a, s, name_len(s)), *text;
	struct var_use *use = NULL;

	for (uint32_t i = 0; i < to->all.count && use == NULL; i++)
		if (str_eq(to->all.v[i].name, name))
			use = &to->all.v[i];
	if (use == NULL) {
		use = array_push(&to->all, a);
		*use = (struct var_use){ name, "", .alternate = "" };
	}
	s += name_len(s);
	s += *s == ':';
	if (end == NULL || s >= end)
		return;
	text = arena_strndup(a, s + 1, (size_t)(end - s - 1));
	use->is_required |= *s == '?';
	if (*s == '-')
		use->fallback = str_or(use->fallback, text);
	if (*s == '+')
		use->alternate = str_or(use->alternate, text);
}

/* The recursion is limited by DOC_DEPTH_MAX. */
void
vars_list(const struct doc *d, struct arena *a, struct var_uses *to)
{
	const char *s = d->kind == DOC_STRING ? d->text : "";
	const char *end = s + strlen(s);

	while ((s = strchr(s, '$')) != NULL) {
		const bool is_braced = *++s == '{';

		s += is_braced;
		if (name_len(s) > 0)
			note_use(s, is_braced ? closing(s, end) : NULL, a, to);
		else
			s += *s == '$';
	}
	for (uint32_t i = 0; i < d->count; i++)
		vars_list(&d->v[i], a, to);
}
