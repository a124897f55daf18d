/* check.c - see check.h. */
#include "core/compose/check.h"

#include <errno.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/str.h"
#include "core/compose/mistakes.h"
#include "core/compose/cursor.h"
#include "core/compose/value.h"

struct checker {
	struct arena *a;      /* for the notices */
	struct arena scratch; /* for values, which are not kept */
	struct strings *notices;
	struct mistakes mistakes;
};

/* Returns "services.NAME.deploy" for the path "services.deploy". */
static const char *
shown_path(const char *path, struct arena *a)
{
	size_t top = strcspn(path, ".");

	return arena_printf(a, "%.*s.NAME%s", (int)top, path, path + top);
}

/* Suggests an existing key for a misspelled one. */
static const char *
unknown_cause(const struct cursor *p, struct arena *a)
{
	const char *parent = p->up->key != NULL ? p->up->key->path : "";
	const char *near = key_near(parent, p->d->key);
	const char *home = key_home(parent, p->d->key, a);

	if (near != NULL)
		return arena_printf(a, "no such key: did you mean \"%s\"?",
				    near);
	if (p->up->up == NULL && doc_get(p->d, "image") != NULL)
		return "no such key: a service belongs under \"services:\"";
	if (home != NULL)
		return arena_printf(a,
				    "the key belongs to %s: check the "
				    "indentation",
				    shown_path(home, a));
	return "no such key in compose files";
}

static void
check_unknown(struct checker *c, const struct cursor *p)
{
	struct err e;

	if (str_starts(p->d->key, "x-"))
		return;
	(void)cursor_fail(p, &e, "%s", unknown_cause(p, &c->scratch));
	mistakes_add(&c->mistakes, e.msg);
}

/* ---- lists and maps ------------------------------------------------------ */

/* Says how to turn the value into a map. */
static int
want_map(const struct cursor *p, struct err *e)
{
	const struct doc *first = p->d->count > 0 ? &p->d->v[0] : NULL;
	const char *text = scalar_text(first != NULL ? first : p->d);
	size_t colon = strcspn(str_or(text, ""), ": ");

	if (first != NULL && text == NULL)
		return cursor_fail(p, e, "expected a map: remove the \"- \"");
	if (first != NULL)
		return cursor_fail(p, e,
				   "expected a map: write \"%.40s:\" instead "
				   "of \"- %.40s\"",
				   text, text);
	if (text != NULL && text[colon] == ':' && text[colon + 1] != '/')
		return cursor_fail(
			p, e,
			"expected a map: a space is missing after \"%.*s:\"",
			(int)min_u64(colon, 40), text);
	return cursor_fail(p, e, "expected a map");
}

static bool
has_effect(const struct doc *d)
{
	if (d->kind == DOC_BOOL)
		return d->number != 0;
	if (d->kind == DOC_LIST || d->kind == DOC_MAP)
		return d->count > 0;
	return !str_empty(scalar_text(d));
}

/* Returns whether the group and the others have no more rights than the owner,
 * and each right to write comes with that to read. */
static bool
is_usual_mode(int64_t mode)
{
	int64_t owner = mode >> 6 & 7, group = mode >> 3 & 7, others = mode & 7;

	return (group & ~owner) == 0 && (others & ~group) == 0 &&
	       (mode & 0222 & ~(mode >> 1)) == 0 && (mode & 0400) != 0 &&
	       (mode < 01000 || mode == 01777);
}

/* YAML reads "mode: 400" as a decimal number. So does Docker, and files rely
 * on it with numbers such as 256. */
static void
check_mode(struct checker *c, const struct cursor *p)
{
	const struct doc *d = p->d;

	if (d->kind != DOC_INT || d->text[0] == '0' ||
	    d->text[strspn(d->text, "01234567")] != '\0' ||
	    is_usual_mode(d->number))
		return;
	cursor_notice(
		p, c->notices, c->a,
		"%s is a decimal number, which means the mode %#llo: write 0%s",
		d->text, (unsigned long long)d->number, d->text);
}

/* Names end up in those of objects, and in the DNS. */
static bool
is_name(const char *s)
{
	return *s != '\0' && strspn(s, "abcdefghijklmnopqrstuvwxyz"
				       "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
				       "0123456789._-") == strlen(s);
}

static int
check_name(const struct cursor *p, struct err *e)
{
	if (p->key->type != KEY_NAMED && p->key->type != KEY_OBJECTS)
		return 0;
	if (p->d->key == NULL || is_name(p->d->key))
		return 0;
	return cursor_fail(p, e,
			   "names may only contain letters, digits and ._-");
}

/* A member of a list or map whose members have no keys of their own. */
static int
check_member(struct checker *c, const struct cursor *p, struct err *e)
{
	enum key_type type = p->key->type;
	struct value v;
	struct err why;

	if (check_name(p, e) < 0)
		return -EINVAL;
	if (p->d->kind == DOC_MAP)
		return 0;
	if (type == KEY_LIMITS) {
		if (value_read(KEY_INTEGER, p->d, &c->scratch, &v, &why) < 0)
			return cursor_fail(p, e, "%s", why.msg);
		return 0;
	}
	/* A port, a volume, or the name of a network, a secret ... */
	if (scalar_text(p->d) != NULL && p->d->key == NULL)
		return 0;
	if (type == KEY_PARTS && scalar_text(p->d) != NULL)
		return 0; /* ports: 80:80 */
	return want_map(p, e);
}

/* Checks the form of the value, but not its members that have keys. */
static int
check_form(struct checker *c, const struct cursor *p, struct err *e)
{
	bool is_map = p->d->kind == DOC_MAP;
	struct value v;
	struct err why;

	if (p->is_member)
		return check_member(c, p, e);
	switch ((enum key_type)p->key->type) {
	case KEY_ANY:
		return 0;
	case KEY_RECORD:
	case KEY_NAMED:
	case KEY_OBJECTS:
	case KEY_LIMITS:
		return is_map ? 0 : want_map(p, e);
	case KEY_NAMES:
		return is_map || p->d->kind == DOC_LIST
			       ? 0
			       : cursor_fail(p, e, "expected a list or a map");
	case KEY_PARTS:
		return is_map ? cursor_fail(p, e,
					    "expected a list: \"- \" is "
					    "missing before each item")
			      : 0;
	case KEY_TEXT:
	case KEY_NUMBER:
	case KEY_INTEGER:
	case KEY_RATIO:
	case KEY_BOOL:
	case KEY_DURATION:
	case KEY_BYTES:
	case KEY_CPUS:
	case KEY_MODE:
	case KEY_WORDS:
	case KEY_TEXTS:
	case KEY_HOSTS:
	case KEY_PAIRS:
		break;
	}
	if (value_read(p->key->type, p->d, &c->scratch, &v, &why) < 0)
		return cursor_fail(p, e, "%s", why.msg);
	if (p->key->type == KEY_MODE)
		check_mode(c, p);
	return 0;
}

/* Returns whether the members of the value have places of their own. */
static bool
has_places(const struct cursor *p)
{
	if (p->key == NULL || p->is_member)
		return p->d->kind == DOC_MAP;
	return p->key->type == KEY_RECORD || cursor_has_members(p->key);
}

/* The recursion ends with the table: no path has more than eight keys. */
static void
check_place(struct checker *c, const struct cursor *p)
{
	struct err e;

	if (p->up != NULL && p->key == NULL) {
		check_unknown(c, p);
		return;
	}
	if (p->d->kind == DOC_NULL && (p->d->key != NULL || p->up == NULL)) {
		/* "ports:" with all its lines commented out, or "data:" */
		if (p->is_member && check_name(p, &e) < 0)
			mistakes_add(&c->mistakes, e.msg);
		return;
	}
	if (p->key != NULL && p->key->fate == KEY_REFUSED) {
		if (!has_effect(p->d))
			return;
		(void)cursor_fail(p, &e, "not supported: %s", p->key->to);
		mistakes_add(&c->mistakes, e.msg);
		return;
	}
	if (p->key != NULL && check_form(c, p, &e) < 0) {
		mistakes_add(&c->mistakes, e.msg);
		return;
	}
	if (!has_places(p))
		return;
	for (uint32_t i = 0; i < cursor_count(p); i++) {
		struct cursor below = cursor_at(p, i);

		check_place(c, &below);
	}
}

int
compose_check(const struct doc *d, struct arena *a, struct strings *notices,
	      struct err *e)
{
	struct checker c = { .a = a, .notices = notices };
	struct cursor top = { .d = d };

	if (d->kind == DOC_NULL)
		return cursor_fail(&top, e, "the file is empty");
	if (d->kind != DOC_MAP)
		return cursor_fail(&top, e,
				   "this is not a compose file: it has no keys "
				   "such as \"services\"");
	arena_init(&c.scratch);
	check_place(&c, &top);
	arena_fini(&c.scratch);
	return mistakes_end(&c.mistakes, e);
}
