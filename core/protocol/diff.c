/* diff.c - see diff.h. */
#include "core/protocol/diff.h"

#include <string.h>

#include "core/base/check.h"
#include "core/base/map.h"
#include "core/base/str.h"
#include "core/codec/type_impl.h"

struct walk {
	struct arena *a;
	struct diff *ret;
};

static void compare(struct walk *w, const char *path, const struct type *t,
		    const void *x, const void *y);

/* ---- texts --------------------------------------------------------------- */

static const char *
cut(struct arena *a, const char *s, size_t len)
{
	if (len <= DIFF_TEXT_MAX)
		return arena_strndup(a, s, len);
	return arena_printf(a, "%.*s...", (int)str_utf8_whole(s, DIFF_TEXT_MAX),
			    s);
}

/* Writes the field like the API does, and removes what is around the value:
 * {"Name":value}. */
static const char *
json_text(struct arena *a, const struct field *f, const void *record)
{
	struct field shown = *f;
	const struct type one = { f->name, 0, &shown, 1 };
	owned(buf_fini) struct buf out = { 0 };
	size_t head = strlen(f->name) + strlen("{\"\":");

	shown.flags = 0;
	model_json_write(&one, record, &out);
	check(out.len > head);
	if (out.p[head] == '"' && out.len > head + 3)
		return cut(a, out.p + head + 1, out.len - head - 3);
	return cut(a, out.p + head, out.len - head - 1);
}

static const char *
text_of(struct arena *a, const struct field *f, const void *record)
{
	const void *p = field_at(f, record);

	if (f->kind != FIELD_BOOL && field_is_zero(f, p))
		return "";
	if (f->kind == FIELD_BYTES)
		return arena_printf(a, "%zu bytes",
				    ((const struct bytes *)p)->len);
	if (f->kind == FIELD_STRING)
		return cut(a, *(const char *const *)p,
			   strlen(*(const char *const *)p));
	return json_text(a, f, record);
}

static void
add(struct walk *w, const char *path, const char *from, const char *to)
{
	struct diff *d = w->ret;
	struct stack_field *v = d->v;

	if (d->count == DIFF_FIELDS_MAX) {
		d->v[d->count - 1] = (struct stack_field){
			arena_printf(w->a, "%u more", ++d->more + 1), "", ""
		};
		return;
	}
	if (d->count == d->cap) {
		d->cap = d->cap ? d->cap * 2 : 8;
		d->v = arena_array(w->a, d->cap, sizeof(*v));
		if (d->count > 0)
			memcpy(d->v, v, d->count * sizeof(*v));
	}
	d->v[d->count++] = (struct stack_field){ path, from, to };
}

/* ---- lists and maps ------------------------------------------------------ */

/* An element of a list, a map or a set: a record or a text. */
struct element {
	const char *key;
	const char *text;
	const void *record;
	bool matched;
};
struct elements {
	struct element *v;
	uint32_t count;
	struct map by_key;
};

/* Returns the field that identifies a record in a list, or NULL. */
static const struct field *
key_field(const struct type *t)
{
	static const char *const names[] = { "Target",	   "TargetPort",
					     "SecretName", "ConfigName",
					     "Name",	   "Subnet" };

	for (size_t n = 0; n < ARRAY_LEN(names); n++)
		for (uint32_t i = 0; i < t->field_count; i++)
			if (str_eq(t->fields[i].name, names[n]))
				return &t->fields[i];
	return NULL;
}

static void
take_string(struct arena *a, const struct field *f, const char *s,
	    struct element *ret)
{
	const char *equals = strchr(s, '=');

	ret->text = s;
	if (f->kind == FIELD_SET)
		ret->key = s;
	if (equals == NULL || !str_eq(f->name, "Env"))
		return;
	ret->key = arena_strndup(a, s, (size_t)(equals - s));
	ret->text = equals + 1;
}

static void
take_record(struct arena *a, const struct field *f, const void *record,
	    struct element *ret)
{
	const struct field *key = key_field(f->type);

	ret->record = record;
	if (key != NULL)
		ret->key = text_of(a, key, record);
}

static void
take_element(struct arena *a, const struct field *f, const struct any_list *l,
	     uint32_t i, struct element *ret)
{
	if (f->kind == FIELD_LIST) {
		take_record(a, f, (const char *)l->v + i * f->type->size, ret);
	} else if (f->kind == FIELD_KVS) {
		const struct kv *kv = (const struct kv *)l->v + i;

		*ret = (struct element){ .key = str_or(kv->key, ""),
					 .text = str_or(kv->value, "") };
	} else {
		take_string(a, f, str_or(((const char **)l->v)[i], ""), ret);
	}
}

/* Elements without a key, or with that of an earlier one, get their index. */
static void
elements_init(struct elements *e, struct arena *a, const struct field *f,
	      const struct any_list *l)
{
	*e = (struct elements){ .count = l->count };
	e->v = arena_array(a, l->count, sizeof(*e->v));
	map_init(&e->by_key, 0);
	for (uint32_t i = 0; i < l->count; i++) {
		struct element *x = &e->v[i];

		take_element(a, f, l, i, x);
		if (x->key == NULL)
			x->key = arena_printf(a, "%u", i);
		else if (map_get(&e->by_key, x->key) != NULL)
			x->key = arena_printf(a, "%s, %u", x->key, i);
		(void)map_put(&e->by_key, x->key, x);
	}
}

static const char *
element_text(struct arena *a, const struct field *f, const struct element *x)
{
	owned(buf_fini) struct buf out = { 0 };

	if (x == NULL)
		return "";
	if (x->record == NULL)
		return cut(a, x->text, strlen(x->text));
	model_json_write(f->type, x->record, &out);
	return cut(a, out.p, out.len);
}

static const char *
path_of(struct arena *a, const char *list, const struct element *x)
{
	return arena_printf(a, "%s[%s]", list, cut(a, x->key, strlen(x->key)));
}

/* Either may be NULL. */
static void
compare_elements(struct walk *w, const char *path, const struct field *f,
		 const struct element *x, const struct element *y)
{
	if (x != NULL && y != NULL && x->record != NULL)
		compare(w, path, f->type, x->record, y->record);
	else if (x == NULL || y == NULL || !str_eq(x->text, y->text))
		add(w, path, element_text(w->a, f, x),
		    element_text(w->a, f, y));
}

static void
compare_lists(struct walk *w, const char *path, const struct field *f,
	      const void *x, const void *y)
{
	uint32_t before = w->ret->count;
	struct elements from, to;

	elements_init(&from, w->a, f, field_at(f, x));
	elements_init(&to, w->a, f, field_at(f, y));
	for (uint32_t i = 0; i < from.count; i++) {
		struct element *same = map_get(&to.by_key, from.v[i].key);

		if (same != NULL)
			same->matched = true;
		compare_elements(w, path_of(w->a, path, &from.v[i]), f,
				 &from.v[i], same);
	}
	for (uint32_t i = 0; i < to.count; i++)
		if (!to.v[i].matched)
			compare_elements(w, path_of(w->a, path, &to.v[i]), f,
					 NULL, &to.v[i]);
	if (w->ret->count == before && w->ret->more == 0) /* only the order */
		add(w, path, text_of(w->a, f, x), text_of(w->a, f, y));
	map_fini(&from.by_key);
	map_fini(&to.by_key);
}

/* ---- records ------------------------------------------------------------- */

/* An absent record is compared as an empty one, so that each field that comes
 * or goes with it is listed. */
static void
compare_pointers(struct walk *w, const char *path, const struct field *f,
		 const void *x, const void *y)
{
	uint32_t before = w->ret->count;
	const void *none = arena_alloc(w->a, f->type->size);

	compare(w, path, f->type, x != NULL ? x : none, y != NULL ? y : none);
	if (w->ret->count == before && w->ret->more == 0)
		add(w, path, x != NULL ? "{}" : "", y != NULL ? "{}" : "");
}

static void
compare_field(struct walk *w, const char *path, const struct field *f,
	      const void *x, const void *y)
{
	switch ((enum field_kind)f->kind) {
	case FIELD_STRUCT:
	case FIELD_EMBED:
		compare(w, path, f->type, field_at(f, x), field_at(f, y));
		return;
	case FIELD_PTR:
		compare_pointers(w, path, f, *(void **)field_at(f, x),
				 *(void **)field_at(f, y));
		return;
	case FIELD_LIST:
	case FIELD_KVS:
	case FIELD_STRINGS:
	case FIELD_SET:
		compare_lists(w, path, f, x, y);
		return;
	case FIELD_STRING:
	case FIELD_BOOL:
	case FIELD_I64:
	case FIELD_U64:
	case FIELD_OPT_I64:
	case FIELD_OPT_U64:
	case FIELD_OPT_BOOL:
	case FIELD_FLOAT:
	case FIELD_TIME:
	case FIELD_ENUM:
	case FIELD_BYTES:
		add(w, path, text_of(w->a, f, x), text_of(w->a, f, y));
		return;
	case FIELD_LATER:
		break; /* never differs */
	}
	unreachable();
}

static void
compare(struct walk *w, const char *path, const struct type *t, const void *x,
	const void *y)
{
	for (uint32_t i = 0; i < t->field_count; i++) {
		const struct field *f = &t->fields[i];
		const struct type one = { t->name, t->size, f, 1 };
		const char *name = path;

		if (model_equal(&one, x, y))
			continue;
		if (f->kind != FIELD_EMBED)
			name = arena_printf(w->a, "%s%s%s", path,
					    *path != '\0' ? "." : "", f->name);
		compare_field(w, name, f, x, y);
	}
}

void
diff_records(const struct type *t, const void *from, const void *to,
	     struct arena *a, struct diff *ret)
{
	struct walk w = { a, ret };

	compare(&w, "", t, from, to);
}
