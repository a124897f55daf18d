/* fill.c - see fill.h. */
#include "core/compose/fill.h"

#include <errno.h>
#include <string.h>

#include "core/base/buf.h"
#include "core/base/check.h"
#include "core/base/str.h"
#include "core/compose/value.h"

bool
fill_get(const struct cursor *p, const char *key, struct cursor *ret)
{
	const struct doc *d = doc_get(p->d, key);

	if (d == NULL || d->kind == DOC_NULL)
		return false;
	*ret = cursor_below(p, d);
	return true;
}

int
fill_value(const struct cursor *p, const char *key, struct arena *a,
	   struct cursor *ret, struct value *ret_value, struct err *e)
{
	struct err why;

	if (!fill_get(p, key, ret))
		return 0;
	if (value_read(ret->key->type, ret->d, a, ret_value, &why) < 0)
		return cursor_fail(ret, e, "%s", why.msg);
	return 1;
}

static const struct field *
field_named(const struct type *t, const char *name, size_t len)
{
	for (uint32_t i = 0; i < t->field_count; i++)
		if (strncmp(t->fields[i].name, name, len) == 0 &&
		    t->fields[i].name[len] == '\0')
			return &t->fields[i];
	unreachable(); /* the table of keys is wrong */
}

/* Returns the member "Resources.Limits.Pids" of obj, and creates the records on
 * the way to it. */
static void *
member_at(const struct type *t, void *obj, const char *path, struct arena *a,
	  const struct field **ret)
{
	for (;;) {
		size_t len = strcspn(path, ".");
		const struct field *f = field_named(t, path, len);

		obj = (char *)obj + f->offset;
		if (f->kind == FIELD_PTR) {
			void **p = obj;

			if (*p == NULL)
				*p = arena_alloc(a, f->type->size);
			obj = *p;
		}
		*ret = f;
		if (path[len] == '\0')
			return obj;
		t = f->type;
		path += len + 1;
	}
}

int
place_word(const struct cursor *p, const struct enum_names *names, int *ret,
	   struct err *e)
{
	const char *word = str_or(scalar_text(p->d), "");
	int v = enum_from_name(names, word);
	owned(buf_fini) struct buf b = { 0 };

	if (v >= 0) {
		*ret = v;
		return 0;
	}
	for (uint32_t i = 1; i < names->count; i++)
		buf_printf(&b, "%s%s", i > 1 ? ", " : "", names->names[i]);
	return cursor_fail(p, e, "\"%.80s\" is not one of: %s", word,
			   buf_cstr(&b));
}

static struct kvs
without_null(struct kvs m)
{
	for (uint32_t i = 0; i < m.count; i++)
		m.v[i].value = str_or(m.v[i].value, "");
	return m;
}

static int
set_member(const struct cursor *p, const struct field *f, const struct value *v,
	   void *to, struct err *e)
{
	switch ((enum field_kind)f->kind) {
	case FIELD_STRING:
		*(const char **)to = v->text;
		return 0;
	case FIELD_BOOL:
		*(bool *)to = v->number != 0;
		return 0;
	case FIELD_I64:
	case FIELD_U64:
		*(int64_t *)to = v->number;
		return 0;
	case FIELD_OPT_I64:
	case FIELD_OPT_U64:
		*(struct opt_i64 *)to = (struct opt_i64){ true, v->number };
		return 0;
	case FIELD_OPT_BOOL:
		*(int *)to = v->number != 0 ? YES : NO;
		return 0;
	case FIELD_FLOAT:
		*(double *)to = v->ratio;
		return 0;
	case FIELD_ENUM:
		return place_word(p, f->names, to, e);
	case FIELD_STRINGS:
		*(struct strings *)to = v->texts;
		return 0;
	case FIELD_KVS:
		*(struct kvs *)to = without_null(v->pairs);
		return 0;
	case FIELD_PTR: /* the key of a record: it exists now */
	case FIELD_STRUCT:
		return 0;
	case FIELD_TIME:
	case FIELD_BYTES:
	case FIELD_LIST:
	case FIELD_EMBED:
	case FIELD_SET:
	case FIELD_LATER:
		break;
	}
	unreachable(); /* no key sets such a field */
}

static int
fill_key(const struct cursor *p, struct arena *a, const struct type *t,
	 void *obj, struct err *e)
{
	struct value v = { 0 };
	const struct field *f;
	void *to;

	if (p->key->type != KEY_RECORD &&
	    value_read(p->key->type, p->d, a, &v, e) < 0) {
		struct err why = *e;

		return cursor_fail(p, e, "%s", why.msg);
	}
	if (p->key->to == NULL)
		return 0;
	to = member_at(t, obj, p->key->to, a, &f);
	return set_member(p, f, &v, to, e);
}

/* The recursion ends with the table of keys, as in check.c. */
int
fill_record(const struct cursor *p, struct arena *a, const struct type *t,
	    void *obj, struct err *e)
{
	for (uint32_t i = 0; i < p->d->count; i++) {
		struct cursor below = cursor_below(p, &p->d->v[i]);
		const struct key *key = below.key;

		if (key == NULL || key->fate != KEY_USED ||
		    below.d->kind == DOC_NULL)
			continue;
		if (key->type != KEY_RECORD && key->to == NULL)
			continue;
		if (fill_key(&below, a, t, obj, e) < 0)
			return -EINVAL;
		if (key->type == KEY_RECORD &&
		    fill_record(&below, a, t, obj, e) < 0)
			return -EINVAL;
	}
	return 0;
}

int
fill_part(const struct cursor *p, struct arena *a, void *part,
	  const struct type *t, const char *list, struct err *e)
{
	const struct field *f;

	for (;; t = f->type) {
		size_t len = strcspn(list, ".");

		f = field_named(t, list, len);
		if (list[len] == '\0')
			break;
		list += len + 1;
	}
	check(f->kind == FIELD_LIST);
	return fill_record(p, a, f->type, part, e);
}
