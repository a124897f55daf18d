/* merge.c - see merge.h. */
#include "core/compose/load/merge.h"

#include <string.h>

#include "core/base/check.h"
#include "core/base/str.h"
#include "core/compose/convert_impl.h"
#include "core/compose/value.h"
#include "core/model/proxy/route.h"
#include "core/model/text.h"

struct merger {
	struct reading *reading;
	struct arena *a;
};

/* ---- one form for values that have several ------------------------------- */

/* Returns a list unchanged, and wraps any other value in a list. */
static struct doc
as_list(const struct doc *d, struct arena *a)
{
	struct doc list = *d;

	if (d->kind == DOC_LIST)
		return list;
	list.kind = DOC_LIST;
	list.count = 1;
	list.v = arena_dup(a, d, sizeof(*d));
	list.v->key = NULL;
	return list;
}

/* Returns a map as it is, and a list of names, or of NAME=VALUE, as a map. */
static struct doc
as_map(const struct doc *d, struct arena *a)
{
	struct doc map = *d;

	if (d->kind == DOC_MAP)
		return map;
	map.kind = DOC_MAP;
	map.v = arena_array(a, d->count, sizeof(*map.v));
	for (uint32_t i = 0; i < d->count; i++) {
		const char *text = str_or(scalar_text(&d->v[i]), "");
		size_t len = strcspn(text, "=");

		map.v[i] = d->v[i];
		map.v[i].key = arena_strndup(a, text, len);
		map.v[i].kind = text[len] == '=' ? DOC_STRING : DOC_NULL;
		map.v[i].text = text[len] == '=' ? text + len + 1 : "";
	}
	return map;
}

/* "db: 10.0.0.5" becomes "db=10.0.0.5". */
static struct doc
as_hosts(const struct doc *d, struct arena *a)
{
	struct doc list = *d;
	struct value v;
	struct err ignored; /* compose_check() has read the value, too */

	if (d->kind != DOC_MAP || value_read(KEY_HOSTS, d, a, &v, &ignored) < 0)
		return as_list(d, a);
	list.kind = DOC_LIST;
	list.count = v.texts.count;
	list.v = arena_array(a, list.count, sizeof(*list.v));
	for (uint32_t i = 0; i < list.count; i++)
		list.v[i] = (struct doc){ .kind = DOC_STRING,
					  .text = v.texts.v[i],
					  .file = d->file,
					  .line = d->line };
	return list;
}

/* ---- which members are the same ------------------------------------------ */

/* Returns "8080/tcp" for a port that is published there, else ":80/tcp" for
 * its target. */
static const char *
port_identity(const struct doc *d, struct arena *a)
{
	const char *published = scalar_text(doc_get(d, "published"));
	const char *target = scalar_text(doc_get(d, "target"));
	const char *protocol = scalar_text(doc_get(d, "protocol"));
	const char *s = scalar_text(d), *colon;

	if (s != NULL) {
		size_t len = strcspn(s, "/");

		protocol = s[len] == '/' ? s + len + 1 : NULL;
		target = arena_strndup(a, s, len);
		colon = strrchr(target, ':');
		if (colon != NULL) {
			published = arena_strndup(a, target,
						  (size_t)(colon - target));
			target = colon + 1;
			colon = strrchr(published, ':'); /* after an address */
			published = colon != NULL ? colon + 1 : published;
		}
	}
	return arena_printf(a, "%s%s/%s", str_empty(published) ? ":" : "",
			    str_empty(published) ? str_or(target, "")
						 : published,
			    str_or(protocol, "tcp"));
}

/* Returns the address of a port, or "". */
static const char *
port_address(const struct doc *d, struct arena *a)
{
	const char *s = scalar_text(d), *end;

	if (s == NULL)
		return str_or(scalar_text(doc_get(d, "host_ip")), "");
	end = strrchr(s, ':');
	end = end != NULL ? memrchr(s, ':', (size_t)(end - s)) : NULL;
	return end != NULL ? arena_strndup(a, s, (size_t)(end - s)) : "";
}

const char *
merge_volume_target(const struct doc *d, struct arena *a)
{
	const char *s = scalar_text(d), *colon;

	if (s == NULL)
		s = str_or(scalar_text(doc_get(d, "target")), "");
	else if ((colon = strchr(s, ':')) != NULL)
		s = arena_strndup(a, colon + 1, strcspn(colon + 1, ":"));
	return str_or(path_clean(s, a), s);
}

static bool
is_content(const struct key *key)
{
	return str_eq(key->path, "services.secrets") ||
	       str_eq(key->path, "services.configs");
}

static const char *
content_source(const struct doc *d)
{
	return scalar_text(d->kind == DOC_MAP ? doc_get(d, "source") : d);
}

static const char *
content_target(const struct key *key, const struct doc *d, struct arena *a)
{
	const char *s = str_or(scalar_text(doc_get(d, "target")),
			       str_or(content_source(d), ""));

	if (*s == '/')
		return s;
	return arena_printf(
		a, "%s/%s",
		str_eq(key->path, "services.secrets") ? "/run/secrets" : "", s);
}

static const char *
route_identity(const struct doc *d, struct arena *a)
{
	struct route_spec r = { scalar_text(doc_get(d, "host")),
				.path = scalar_text(doc_get(d, "path")) };
	struct err ignored;

	if (scalar_text(d) != NULL &&
	    route_read(scalar_text(d), a, &r, &ignored) < 0)
		return NULL;
	route_normalize(&r, a);
	return route_name(&r, a);
}

/* Returns NULL if the member is never the same as another. */
static const char *
part_identity(const struct key *key, const struct doc *d, enum meaning m,
	      struct arena *a)
{
	bool is_compose = m == MEANING_COMPOSE;

	if (str_eq(key->path, "services.ports"))
		return arena_printf(a, "%s %s",
				    is_compose ? port_address(d, a) : "",
				    port_identity(d, a));
	if (str_eq(key->path, "services.x-routes"))
		return route_identity(d, a);
	if (str_eq(key->path, "services.volumes"))
		return merge_volume_target(d, a);
	if (key->type == KEY_NAMES)
		return scalar_text(d);
	if (is_content(key))
		return is_compose ? content_target(key, d, a)
				  : content_source(d);
	if (is_compose && str_eq(key->path, "networks.ipam.config"))
		return scalar_text(doc_get(d, "subnet"));
	return NULL;
}

/* ---- merging ------------------------------------------------------------- */

/* Makes room in base for all members of over. */
static void
grow(struct doc *base, const struct doc *over, struct arena *a)
{
	struct doc *v =
		arena_array(a, (size_t)base->count + over->count, sizeof(*v));

	if (base->count > 0)
		memcpy(v, base->v, base->count * sizeof(*v));
	base->v = v;
}

static void
join(struct doc *base, const struct doc *over, struct arena *a)
{
	grow(base, over, a);
	for (uint32_t i = 0; i < over->count; i++)
		base->v[base->count++] = over->v[i];
}

/* Returns the position of the member of base that d replaces, or count. */
static uint32_t
find_part(const struct key *key, const struct doc *base, const struct doc *d,
	  enum meaning m, struct arena *a)
{
	const char *id = part_identity(key, d, m, a);
	owned(arena_fini) struct arena scratch = { 0 };
	uint32_t at = 0;

	while (at < base->count &&
	       (str_empty(id) ||
		!str_eq(id, part_identity(key, &base->v[at], m, &scratch))))
		at++;
	return at;
}

static void
merge_parts(const struct cursor *p, struct doc *base, const struct doc *over,
	    const struct merger *m)
{
	const struct doc before = *base;

	grow(base, over, m->a);
	for (uint32_t i = 0; i < over->count; i++) {
		const struct doc *d = &over->v[i];
		uint32_t at =
			find_part(p->key, &before, d, MEANING_STACK, m->a);
		uint32_t other =
			find_part(p->key, &before, d, MEANING_COMPOSE, m->a);

		if (at != other &&
		    meaning_has_at(m->reading, p, BEHAVIOR_MERGES_DEFINITIONS))
			at = other;
		if (at == before.count)
			at = base->count++;
		base->v[at] = *d;
	}
}

static void merge_value(const struct cursor *p, struct doc *base,
			const struct doc *over, const struct merger *m);

/* Merges the maps by key. Two members with the same key are merged, too, if
 * deeper is set; else the one of over replaces the other. */
static void
merge_map(const struct cursor *p, struct doc *base, const struct doc *over,
	  bool deeper, const struct merger *m)
{
	uint32_t count = base->count;

	grow(base, over, m->a);
	for (uint32_t i = 0; i < over->count; i++) {
		const struct doc *d = &over->v[i];
		uint32_t at = 0;

		while (at < count && strcmp(base->v[at].key, d->key) != 0)
			at++;
		if (at == count) {
			base->v[base->count++] = *d;
		} else if (deeper) {
			struct cursor below = cursor_below(p, d);

			merge_value(&below, &base->v[at], d, m);
		} else if (d->kind != DOC_NULL || p->key->type == KEY_PAIRS) {
			base->v[at] = *d;
		}
	}
}

/* The options of one log driver mean nothing to another. */
static bool
has_other_driver(const struct doc *base, const struct doc *over)
{
	const char *b = scalar_text(doc_get(base, "driver"));
	const char *o = scalar_text(doc_get(over, "driver"));

	return !str_empty(b) && !str_empty(o) && !str_eq(b, o);
}

/* Returns whether replacing base with over may lose something that merging
 * keeps. */
static bool
loses_keys(const struct doc *base, const struct doc *over)
{
	for (uint32_t i = 0; i < base->count; i++)
		if (base->v[i].count > 0 ||
		    doc_get(over, base->v[i].key) == NULL)
			return true;
	return false;
}

/* Merges two networks, volumes, secrets or configs of the same name. An
 * external one has no settings, and a secret has only one source. */
static void
merge_object(const struct cursor *p, struct doc *base, const struct doc *over,
	     const struct merger *m)
{
	static const char *const sources[] = { "file", "environment", "content",
					       "external" };
	bool has_source = false;

	if (convert_is_external(over)) {
		const struct doc *name = doc_get(base, "name");

		*base = *over;
		if (name != NULL && convert_given_name(over) == NULL &&
		    meaning_has_at(m->reading, p, BEHAVIOR_MERGES_DEFINITIONS))
			doc_put(base, name, m->a);
		return;
	}
	if (!loses_keys(base, over) ||
	    !meaning_has_at(m->reading, p, BEHAVIOR_MERGES_DEFINITIONS)) {
		*base = *over;
		return;
	}
	for (size_t i = 0; i < ARRAY_LEN(sources); i++)
		has_source |= doc_get(over, sources[i]) != NULL;
	for (size_t i = 0; i < ARRAY_LEN(sources) && has_source; i++)
		doc_drop(base, sources[i]);
	merge_map(p, base, over, true, m);
}

/* One file cannot have both "disable" and a test, so the later one counts. */
static void
drop_contrary(const struct cursor *p, struct doc *base, const struct doc *over)
{
	const struct doc *disable = doc_get(over, "disable");
	struct value off = { 0 };
	struct err ignored; /* compose_check() has read the value, too */

	if (p->key == NULL || !str_eq(p->key->path, "services.healthcheck"))
		return;
	if (scalar_text(disable) != NULL)
		(void)value_read(KEY_BOOL, disable, NULL, &off, &ignored);
	if (off.number != 0)
		doc_drop(base, "test");
	else if (doc_get(over, "test") != NULL)
		doc_drop(base, "disable");
}

/* Merges the keys of a record. */
static void
merge_record(const struct cursor *p, struct doc *base, const struct doc *over,
	     const struct merger *m)
{
	if (base->kind != DOC_MAP || over->kind != DOC_MAP ||
	    has_other_driver(base, over))
		*base = *over;
	else if (p->is_member && p->key->type == KEY_OBJECTS)
		merge_object(p, base, over, m);
	else
		merge_map(p, base, over,
			  p->key == NULL || p->key->type != KEY_NAMES ||
				  meaning_has(m->reading,
					      BEHAVIOR_MERGES_DEFINITIONS),
			  m);
}

/* Two lists of names stay a list: depends_on has another meaning as a map. */
static void
merge_named(const struct cursor *p, struct doc *base, const struct doc *over,
	    const struct merger *m)
{
	struct doc b = as_map(base, m->a), o = as_map(over, m->a);
	enum key_type type = p->key->type;

	if (type == KEY_NAMES && base->kind == DOC_LIST &&
	    over->kind == DOC_LIST) {
		merge_parts(p, base, over, m);
		return;
	}
	merge_map(p, &b, &o, type != KEY_PAIRS && type != KEY_LIMITS, m);
	*base = b;
}

/* Merges the value over into base, by the rule for the place p. An absent value
 * changes nothing. */
static void
merge_value(const struct cursor *p, struct doc *base, const struct doc *over,
	    const struct merger *m)
{
	struct doc o;

	if (over->kind == DOC_NULL)
		return;
	if (base->kind == DOC_NULL || p->key == NULL) {
		*base = *over;
		return;
	}
	if (p->is_member) {
		merge_record(p, base, over, m);
		return;
	}
	switch ((enum key_type)p->key->type) {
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
	case KEY_ANY:
		*base = *over;
		return;
	case KEY_TEXTS:
		*base = as_list(base, m->a);
		o = as_list(over, m->a);
		join(base, &o, m->a);
		return;
	case KEY_HOSTS:
		*base = as_hosts(base, m->a);
		o = as_hosts(over, m->a);
		join(base, &o, m->a);
		return;
	case KEY_PARTS:
		*base = as_list(base, m->a);
		o = as_list(over, m->a);
		merge_parts(p, base, &o, m);
		return;
	case KEY_RECORD:
		drop_contrary(p, base, over);
		merge_record(p, base, over, m);
		return;
	case KEY_PAIRS:
	case KEY_NAMED:
	case KEY_NAMES:
	case KEY_OBJECTS:
	case KEY_LIMITS:
		merge_named(p, base, over, m);
		return;
	}
	unreachable();
}

int
compose_merge(struct doc *base, const struct doc *over, struct reading *r,
	      struct arena *a, struct err *e)
{
	struct cursor top = { .d = over };

	if (base->kind != DOC_MAP || over->kind != DOC_MAP)
		return cursor_fail(&top, e, "is not a compose file");
	merge_record(&top, base, over, &(struct merger){ r, a });
	return 0;
}
