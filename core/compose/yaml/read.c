/*
 * read.c - doc_read(): makes a tree from the events of libyaml. The nesting is
 * checked at each event, because the time that libyaml needs grows with the
 * square of it.
 */
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <yaml.h>

#include "core/base/check.h"
#include "core/base/map.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/base/text.h"
#include "core/compose/doc.h"
#include "core/compose/yaml/scalar.h"
#include "core/compose/yaml/yaml_cause.h"

#define YAML_TAG "tag:yaml.org,2002:"

/* A list or a map whose end was not read yet. */
struct open {
	struct doc d;
	size_t first;	    /* index of its first child in pending */
	const char *anchor; /* or NULL */
	const char *key;    /* of the child that comes next, or NULL */
	uint32_t key_line;
};

struct reader {
	const char *file;
	const char *text;
	struct arena *a;
	struct err *e;
	yaml_parser_t parser;
	struct open open[DOC_DEPTH_MAX];
	uint32_t depth;
	struct doc *pending; /* the documents, and the children of all open
			      * lists and maps */
	size_t pending_count, pending_cap;
	struct map anchors; /* of struct doc */
	uint32_t node_count;
	size_t copied_bytes; /* of the texts that aliases add */
};

/* The key "<<" without quotes has this address. */
static const char merge_key[] = "<<";

static int fail_at(struct reader *r, size_t line, const char *fmt, ...)
	printf_like(3, 4);

static int
fail_at(struct reader *r, size_t line, const char *fmt, ...)
{
	char why[ERR_MSG_MAX];
	va_list ap;

	va_start(ap, fmt);
	(void)vsnprintf(why, sizeof(why), fmt, ap); /* truncated if too long */
	va_end(ap);
	return err_set(r->e, -EINVAL, "%.150s:%zu: %s", r->file, line, why);
}

static int
fail_yaml(struct reader *r)
{
	size_t line;
	const char *why;

	if (r->parser.error == YAML_MEMORY_ERROR)
		fatal("out of memory");
	why = yaml_cause(&r->parser, r->text, r->a, &line);
	return fail_at(r, line, "%s", why);
}

/* ---- the end of a map: merge keys, and keys that are there twice ---- */

static int
put_own(struct reader *r, struct map *seen, struct doc *d)
{
	const struct doc *before = map_put(seen, d->key, d);

	if (before == NULL)
		return 0;
	if (d->key == merge_key)
		return fail_at(r, d->line,
			       "\"<<\" is also on line %u: write <<: [*a, *b]",
			       before->line);
	return fail_at(r, d->line, "the key \"%.100s\" is also on line %u",
		       d->key, before->line);
}

/* Adds the members of "from" that are missing in "to". */
static void
merge_map(struct map *seen, const struct doc *from, struct doc *to)
{
	for (uint32_t i = 0; i < from->count; i++) {
		if (map_get(seen, from->v[i].key) != NULL)
			continue;
		to->v[to->count] = from->v[i];
		map_put(seen, from->v[i].key, &to->v[to->count++]);
	}
}

/* Returns how many members d, the value of "<<", has, or -1 if it is neither a
 * map nor a list of maps. */
static int64_t
merge_size(const struct doc *d)
{
	int64_t sum = 0;

	if (d->kind == DOC_MAP)
		return d->count;
	if (d->kind != DOC_LIST)
		return -1;
	for (uint32_t i = 0; i < d->count; i++) {
		if (d->v[i].kind != DOC_MAP)
			return -1;
		sum += d->v[i].count;
	}
	return sum;
}

static void
merge_value(struct map *seen, const struct doc *from, struct doc *to)
{
	if (from->kind == DOC_MAP) {
		merge_map(seen, from, to);
		return;
	}
	for (uint32_t i = 0; i < from->count; i++)
		merge_map(seen, &from->v[i], to);
}

/* Takes over count members. Its own keys win over merged ones. */
static int
close_map(struct reader *r, struct doc *own, size_t count, struct doc *ret,
	  struct map *seen)
{
	size_t room = count;

	for (size_t i = 0; i < count; i++) {
		int rc = put_own(r, seen, &own[i]);
		int64_t more =
			own[i].key == merge_key ? merge_size(&own[i]) : 0;

		if (rc < 0)
			return rc;
		if (more < 0)
			return fail_at(r, own[i].line,
				       "\"<<\" merges a map or a list of maps");
		room += (size_t)more;
	}
	ret->v = arena_array(r->a, room, sizeof(*ret->v));
	for (size_t i = 0; i < count; i++) {
		if (own[i].key == merge_key)
			merge_value(seen, &own[i], ret);
		else
			ret->v[ret->count++] = own[i];
	}
	return 0;
}

/* ---- events ---- */

static int
count_node(struct reader *r, size_t line)
{
	if (++r->node_count <= DOC_NODES_MAX)
		return 0;
	return fail_at(r, line,
		       "more than " TEXT_OF(DOC_NODES_MAX) " values, with "
							   "aliases expanded");
}

static int
take_key(struct reader *r, struct open *o, const struct doc *d)
{
	if (d->kind == DOC_LIST || d->kind == DOC_MAP)
		return fail_at(r, d->line, "a key must be a string");
	if (d->text[0] == '\0' && !d->quoted)
		return fail_at(r, d->line, "a \":\" without a key before it");
	o->key = d->quoted || strcmp(d->text, merge_key) != 0 ? d->text
							      : merge_key;
	o->key_line = d->line;
	return 0;
}

/* Puts a complete value into the list or map around it, or among the
 * documents. */
static int
add(struct reader *r, struct doc d)
{
	struct open *o = r->depth > 0 ? &r->open[r->depth - 1] : NULL;

	if (o == NULL && d.kind == DOC_NULL)
		return 0; /* many files end with "---" */
	if (o == NULL && r->pending_count == DOC_COUNT_MAX)
		return fail_at(r, d.line, "more than %d documents",
			       DOC_COUNT_MAX);
	if (o != NULL && o->d.kind == DOC_MAP && o->key == NULL)
		return take_key(r, o, &d);
	d.key = o != NULL ? o->key : NULL;
	if (d.key != NULL) {
		d.line = o->key_line;
		o->key = NULL;
	}
	r->pending = mem_grow(r->pending, r->pending_count, &r->pending_cap,
			      sizeof(d));
	r->pending[r->pending_count++] = d;
	return 0;
}

static void
remember(struct reader *r, const char *anchor, const struct doc *d)
{
	if (anchor != NULL)
		map_put(&r->anchors, anchor, arena_dup(r->a, d, sizeof(*d)));
}

static const char *
anchor_of(struct reader *r, const yaml_char_t *anchor)
{
	return arena_strdup(r->a, (const char *)anchor);
}

static int
read_tag(struct reader *r, const yaml_char_t *tag, size_t line,
	 enum doc_tag *ret)
{
	const char *t = (const char *)tag;

	if (str_eq(t, "!reset"))
		*ret = DOC_RESET;
	else if (str_eq(t, "!override"))
		*ret = DOC_OVERRIDE;
	else if (t != NULL && strcmp(t, "!") != 0 &&
		 (!str_starts(t, YAML_TAG) || str_ends(t, ":binary")))
		return fail_at(r, line, "the tag %.100s is unknown", t);
	return 0;
}

static int
on_scalar(struct reader *r, const yaml_event_t *ev)
{
	const char *tag = (const char *)ev->data.scalar.tag;
	struct doc d = { .file = r->file,
			 .line = (uint32_t)ev->start_mark.line + 1 };
	size_t len = ev->data.scalar.length;
	int rc = read_tag(r, ev->data.scalar.tag, d.line, &d.tag);

	if (rc < 0)
		return rc;
	d.text = arena_strndup(r->a, (const char *)ev->data.scalar.value, len);
	if (strlen(d.text) != len)
		return fail_at(r, d.line, "a NUL character in a string");
	d.quoted = ev->data.scalar.style != YAML_PLAIN_SCALAR_STYLE;
	if (tag != NULL)
		d.quoted = strcmp(tag, "!") == 0 || str_ends(tag, ":str");
	d.kind = DOC_STRING;
	if (!d.quoted)
		scalar_type(&d);
	remember(r, anchor_of(r, ev->data.scalar.anchor), &d);
	return add(r, d);
}

static int
on_open(struct reader *r, const yaml_event_t *ev, enum doc_kind kind,
	const yaml_char_t *anchor, const yaml_char_t *tag)
{
	size_t line = ev->start_mark.line + 1;
	enum doc_tag how = DOC_MERGE;
	int rc = read_tag(r, tag, line, &how);

	if (rc < 0)
		return rc;
	if (r->depth == DOC_DEPTH_MAX)
		return fail_at(r, line,
			       "more than " TEXT_OF(
				       DOC_DEPTH_MAX) " levels of nesting");
	r->open[r->depth++] = (struct open){
		.d = { .kind = kind,
		       .tag = how,
		       .file = r->file,
		       .line = (uint32_t)line },
		.first = r->pending_count,
		.anchor = anchor_of(r, anchor),
	};
	return 0;
}

static int
on_close(struct reader *r)
{
	struct open *o = &r->open[--r->depth];
	size_t count = r->pending_count - o->first;
	struct doc *v = count > 0 ? r->pending + o->first : NULL;
	struct doc d = o->d;

	if (d.kind == DOC_MAP) {
		struct map seen;
		int rc;

		map_init(&seen, 0);
		rc = close_map(r, v, count, &d, &seen);
		map_fini(&seen);
		if (rc < 0)
			return rc;
	} else if (count > 0) {
		d.v = arena_dup(r->a, v, count * sizeof(*v));
		d.count = (uint32_t)count;
	}
	r->pending_count = o->first;
	remember(r, o->anchor, &d);
	return add(r, d);
}

/* Counts the values that an alias adds. The recursion is limited by
 * DOC_DEPTH_MAX. */
static int
count_copy(struct reader *r, const struct doc *d, uint32_t depth, size_t line)
{
	int rc = count_node(r, line);

	r->copied_bytes +=
		strlen(str_or(d->text, "")) + strlen(str_or(d->key, ""));
	if (r->copied_bytes > DOC_BYTES_MAX)
		return fail_at(r, line,
			       "more than %u MB of text, with aliases expanded",
			       DOC_BYTES_MAX >> 20);
	if (d->kind != DOC_LIST && d->kind != DOC_MAP)
		return rc;
	if (depth == DOC_DEPTH_MAX)
		return fail_at(r, line,
			       "more than " TEXT_OF(
				       DOC_DEPTH_MAX) " levels of nesting, "
						      "with aliases expanded");
	for (uint32_t i = 0; i < d->count && rc == 0; i++)
		rc = count_copy(r, &d->v[i], depth + 1, line);
	return rc;
}

static int
on_alias(struct reader *r, const yaml_event_t *ev)
{
	const char *name = (const char *)ev->data.alias.anchor;
	const struct doc *from = map_get(&r->anchors, name);
	size_t line = ev->start_mark.line + 1;
	struct doc d;
	int rc;

	if (from == NULL)
		return fail_at(r, line, "*%.100s without an &%.100s before it",
			       name, name);
	rc = count_copy(r, from, r->depth, line);
	if (rc < 0)
		return rc;
	doc_copy(from, r->a, &d);
	return add(r, d);
}

static int
on_event(struct reader *r, const yaml_event_t *ev)
{
	int rc = count_node(r, ev->start_mark.line + 1);

	if (rc < 0)
		return rc;
	switch (ev->type) {
	case YAML_SCALAR_EVENT:
		return on_scalar(r, ev);
	case YAML_ALIAS_EVENT:
		return on_alias(r, ev);
	case YAML_SEQUENCE_START_EVENT:
		return on_open(r, ev, DOC_LIST, ev->data.sequence_start.anchor,
			       ev->data.sequence_start.tag);
	case YAML_MAPPING_START_EVENT:
		return on_open(r, ev, DOC_MAP, ev->data.mapping_start.anchor,
			       ev->data.mapping_start.tag);
	case YAML_SEQUENCE_END_EVENT:
	case YAML_MAPPING_END_EVENT:
		return on_close(r);
	case YAML_DOCUMENT_START_EVENT:
	case YAML_NO_EVENT:
	case YAML_STREAM_START_EVENT:
	case YAML_STREAM_END_EVENT:
	case YAML_DOCUMENT_END_EVENT:
		return 0;
	}
	unreachable();
}

static int
read_events(struct reader *r)
{
	bool done = false;
	int rc = 0;

	while (!done && rc == 0) {
		yaml_event_t ev;

		if (!yaml_parser_parse(&r->parser, &ev))
			return fail_yaml(r);
		rc = on_event(r, &ev);
		done = ev.type == YAML_STREAM_END_EVENT;
		yaml_event_delete(&ev);
	}
	return rc;
}

/* Returns the list of the documents. An empty file has one that is null. */
static struct doc *
documents(const struct reader *r)
{
	const struct doc none = { DOC_NULL, .text = "", .file = r->file,
				  .line = 1 };
	struct doc list = { DOC_LIST, .file = r->file, .line = 1 };

	list.count = (uint32_t)max_u64(r->pending_count, 1);
	list.v = arena_dup(r->a, r->pending_count > 0 ? r->pending : &none,
			   list.count * sizeof(none));
	return arena_dup(r->a, &list, sizeof(list));
}

int
doc_read_all(const char *file, const void *text, size_t len, struct arena *a,
	     struct doc **ret, struct err *e)
{
	struct reader r = { .file = arena_strdup(a, file), .a = a, .e = e };
	char *clean;
	int rc;

	if (len > DOC_BYTES_MAX)
		return err_set(e, -EINVAL, "%.150s: larger than %u MB", file,
			       DOC_BYTES_MAX >> 20);
	rc = text_decode(file, text, len, a, &clean, e);
	if (rc < 0)
		return rc;
	r.text = clean;
	if (!yaml_parser_initialize(&r.parser))
		fatal("out of memory");
	yaml_parser_set_encoding(&r.parser, YAML_UTF8_ENCODING);
	yaml_parser_set_input_string(&r.parser, (const yaml_char_t *)clean,
				     strlen(clean));
	map_init(&r.anchors, 0);
	rc = read_events(&r);
	map_fini(&r.anchors);
	yaml_parser_delete(&r.parser);
	if (rc == 0)
		*ret = documents(&r);
	mem_free(r.pending);
	return rc;
}

int
doc_read(const char *file, const void *text, size_t len, struct arena *a,
	 struct doc **ret, struct err *e)
{
	struct doc *all;
	int rc = doc_read_all(file, text, len, a, &all, e);

	if (rc == 0)
		*ret = all->v;
	return rc;
}
