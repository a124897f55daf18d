/* normal.c - see normal.h. */
#include "core/compose/print/normal.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/compose/print/normal_impl.h"
#include "core/compose/cursor.h"
#include "core/compose/value.h"

/* ---- order ---- */

/* Docker's order of keys, where it is not alphabetical. */
static const struct order {
	const char *path, *keys;
} orders[] = {
	{ "", "version name services networks volumes secrets configs" },
	{ "services.deploy",
	  "mode replicas labels update_config rollback_config "
	  "resources restart_policy placement endpoint_mode" },
	{ "services.deploy.update_config",
	  "parallelism delay failure_action monitor max_failure_ratio order" },
	{ "services.deploy.rollback_config",
	  "parallelism delay failure_action monitor max_failure_ratio order" },
	{ "services.deploy.placement",
	  "constraints preferences max_replicas_per_node" },
	{ "services.healthcheck",
	  "test timeout interval retries start_period start_interval disable" },
	{ "services.ports", "mode target published protocol" },
	{ "services.volumes",
	  "type source target read_only consistency bind volume tmpfs" },
	{ "services.secrets", "source target uid gid mode" },
	{ "services.configs", "source target uid gid mode" },
	{ "services.ulimits", "soft hard" },
	{ "networks",
	  "name driver driver_opts ipam external internal attachable labels" },
	{ "networks.ipam", "driver config" },
	{ "volumes", "name driver driver_opts external labels" },
	{ "secrets", "name file external labels driver driver_opts" },
	{ "configs", "name file external labels driver driver_opts" },
};

/* Returns the position of a key among those of its record. */
static size_t
position(const char *keys, const char *key)
{
	size_t len = strlen(key);

	for (const char *s = keys; (s = strstr(s, key)) != NULL; s += len)
		if ((s == keys || s[-1] == ' ') &&
		    (s[len] == ' ' || s[len] == '\0'))
			return (size_t)(s - keys);
	return strlen(keys);
}

static int
by_key(const void *x, const void *y)
{
	const char *a = ((const struct doc *)x)->key;
	const char *b = ((const struct doc *)y)->key;

	return strcmp(a, b);
}

/* Docker prints two keys of services after the ones that follow them in the
 * alphabet. */
static bool
is_late(const struct doc *d)
{
	return (str_eq(d[0].key, "env_file") &&
		str_eq(d[1].key, "environment")) ||
	       (str_eq(d[0].key, "healthcheck") &&
		str_eq(d[1].key, "hostname"));
}

static void
sort(const struct cursor *p, struct doc *d)
{
	const char *path = p->key != NULL ? p->key->path : "", *keys = "";
	struct doc *v = d->v, moved;

	if (d->kind != DOC_MAP || d->count < 2)
		return;
	qsort(v, d->count, sizeof(*v), by_key);
	if (p->up == NULL || p->is_member ||
	    (p->key != NULL && !cursor_has_members(p->key)))
		for (size_t i = 0; i < ARRAY_LEN(orders); i++)
			if (strcmp(path, orders[i].path) == 0)
				keys = orders[i].keys;
	for (uint32_t i = 0; i + 1 < d->count && p->is_member; i++)
		if (is_late(&v[i])) {
			moved = v[i];
			v[i] = v[i + 1];
			v[i + 1] = moved;
		}
	/* An insertion sort keeps the order of the others. */
	for (uint32_t i = 1, k; i < d->count && *keys != '\0'; i++) {
		size_t at = position(keys, v[i].key);

		moved = v[i];
		for (k = i; k > 0 && position(keys, v[k - 1].key) > at; k--)
			v[k] = v[k - 1];
		v[k] = moved;
	}
}

/* ---- values ---- */

struct doc
normal_text(const char *key, const char *text)
{
	return (struct doc){ DOC_STRING, .key = key, .text = text,
			     .quoted = true };
}

struct doc
normal_number(const char *key, int64_t number, struct arena *a)
{
	return (struct doc){ DOC_INT, .key = key, .number = number,
			     .text = arena_printf(a, "%lld",
						  (long long)number) };
}

static struct doc
texts(const struct doc *d, const struct strings *from, struct arena *a)
{
	struct doc ret = *d;

	ret.kind = DOC_LIST;
	ret.count = from->count;
	ret.v = arena_array(a, from->count, sizeof(*ret.v));
	for (uint32_t i = 0; i < from->count; i++)
		ret.v[i] = normal_text(NULL, from->v[i]);
	return ret;
}

static struct doc
pairs(const struct cursor *p, const struct kvs *from, struct arena *a)
{
	bool keeps_null = str_eq(p->key->path, "services.environment");
	struct doc ret = *p->d;

	ret.kind = DOC_MAP;
	ret.count = from->count;
	ret.v = arena_array(a, from->count, sizeof(*ret.v));
	for (uint32_t i = 0; i < from->count; i++) {
		ret.v[i] = normal_text(from->v[i].key,
				       str_or(from->v[i].value, ""));
		if (keeps_null && from->v[i].value == NULL)
			ret.v[i].kind = DOC_NULL;
	}
	return ret;
}

/* A test that is a single string is run by a shell. */
static struct doc
test(const struct doc *d, const struct value *v, struct arena *a)
{
	const char *words[] = { "CMD-SHELL", d->text };
	struct strings shell = { words, 2 };

	return texts(d, d->kind == DOC_LIST ? &v->texts : &shell, a);
}

static struct doc
scalar(const struct cursor *p, const struct value *v, struct arena *a)
{
	const struct doc *d = p->d;
	char text[TIME_TEXT_MAX];
	struct doc ret = *d;

	switch ((enum key_type)p->key->type) {
	case KEY_NUMBER:
	case KEY_INTEGER:
	case KEY_MODE:
		return normal_number(d->key, v->number, a);
	case KEY_BYTES:
		if (str_eq(p->key->path, "services.shm_size"))
			return normal_text(d->key, d->text);
		ret = normal_number(d->key, v->number, a);
		if (!str_eq(p->key->path, "services.volumes.tmpfs.size"))
			ret.kind = DOC_STRING;
		return ret;
	case KEY_RATIO:
		ret.kind = DOC_FLOAT;
		return ret;
	case KEY_BOOL:
		ret.kind = DOC_BOOL;
		ret.number = v->number;
		return ret;
	case KEY_DURATION:
		duration_format(v->number, text);
		return normal_text(d->key, arena_strdup(a, text));
	case KEY_WORDS:
		if (str_eq(p->key->path, "services.healthcheck.test"))
			return test(d, v, a);
		return texts(d, &v->texts, a);
	case KEY_TEXTS:
	case KEY_HOSTS:
		return texts(d, &v->texts, a);
	case KEY_PAIRS:
		return pairs(p, &v->pairs, a);
	case KEY_TEXT:
	case KEY_CPUS:
		return normal_text(d->key, str_or(scalar_text(d), ""));
	case KEY_RECORD:
	case KEY_NAMED:
	case KEY_NAMES:
	case KEY_OBJECTS:
	case KEY_LIMITS:
	case KEY_PARTS:
	case KEY_ANY:
		break;
	}
	return ret;
}

/* For these keys, false or empty is not the same as no value. */
static const char *const unlike_none[] = {
	"init",	 "required",	"create_host_path", "entrypoint",
	"build", "enable_ipv4", "restart_policy",   "deploy",
};

/* Whether Docker leaves the value out: it is the same as none. */
static bool
is_nothing(const struct cursor *p, const struct doc *d)
{
	if (p->is_member || p->key == NULL)
		return false;
	for (size_t i = 0; i < ARRAY_LEN(unlike_none); i++)
		if (str_eq(d->key, unlike_none[i]))
			return d->kind == DOC_NULL;
	if (d->kind == DOC_BOOL)
		return d->number == 0;
	return d->kind == DOC_NULL ||
	       ((d->kind == DOC_LIST || d->kind == DOC_MAP) && d->count == 0);
}

static struct doc normal(const struct cursor *p, struct arena *a);

static struct doc
members(const struct cursor *p, struct arena *a)
{
	struct doc ret = *p->d;

	ret.v = arena_array(a, p->d->count, sizeof(*ret.v));
	ret.count = 0;
	for (uint32_t i = 0; i < p->d->count; i++) {
		struct cursor below = cursor_below(p, &p->d->v[i]);
		struct doc d = normal(&below, a);

		if (!is_nothing(&below, &d))
			ret.v[ret.count++] = d;
	}
	sort(p, &ret);
	return ret;
}

/* A member without keys of its own: the name of a file, or a limit. */
static struct doc
scalar_member(const struct cursor *p)
{
	const char *text = scalar_text(p->d);

	if (text == NULL || p->key->type == KEY_LIMITS)
		return *p->d;
	return normal_text(p->d->key, text);
}

/* The recursion is limited by DOC_DEPTH_MAX. */
static struct doc
normal(const struct cursor *p, struct arena *a)
{
	struct cursor now = *p;
	struct value v = { 0 };
	struct err ignored;
	struct doc changed;

	if (p->key == NULL || p->key->type == KEY_ANY)
		return p->d->count > 0 ? members(p, a) : *p->d;
	if (p->is_member || cursor_has_members(p->key)) {
		changed = normal_long_form(p, a);
		now.d = &changed;
		return changed.kind == DOC_LIST || changed.kind == DOC_MAP
			       ? members(&now, a)
			       : scalar_member(&now);
	}
	if (p->key->type == KEY_RECORD)
		return members(p, a);
	if (p->d->kind == DOC_NULL ||
	    value_read(p->key->type, p->d, a, &v, &ignored) < 0)
		return *p->d; /* also ${NAME}, if variables were kept */
	return scalar(p, &v, a);
}

void
compose_normal(const struct doc *d, struct arena *a, struct doc *ret)
{
	struct cursor top = { .d = d };
	struct doc version = normal_text("version", "3.13");

	check(d->kind == DOC_MAP);
	*ret = members(&top, a);
	if (doc_get(ret, "version") == NULL ||
	    str_eq(doc_get(ret, "version")->text, "3"))
		doc_put(ret, &version, a);
	sort(&top, ret);
}
