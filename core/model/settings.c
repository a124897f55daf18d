/* settings.c - see settings.h. */
#include "core/model/settings.h"

#include <errno.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/codec/strings.h"
#include "core/model/image/limits.h"
#include "core/model/settings_table.h"
#include "core/model/stack/protect.h"

#define OF_ANY (OF_CLUSTER | OF_SERVICE | OF_VOLUME)
#define TYPOS_MAX 2

#define ROW(owner, label, flag, type, fallback, ...)                           \
	{                                                                      \
		owner, (label), flag, SETTING_##type, fallback,                \
			.help = __VA_ARGS__                                    \
	}
#define CLUSTER_ROW(...) ROW(OF_CLUSTER, __VA_ARGS__)
#define SERVICE_ROW(...) ROW(OF_SERVICE, __VA_ARGS__)
#define VOLUME_ROW(...) ROW(OF_VOLUME, __VA_ARGS__)

static const struct setting table[] = {
	CLUSTER_SETTINGS(CLUSTER_ROW),
	SERVICE_SETTINGS(SERVICE_ROW),
	SERVICE_LABELS(SERVICE_ROW),
	VOLUME_SETTINGS(VOLUME_ROW),
};

const struct setting *
settings_at(size_t i)
{
	return i < ARRAY_LEN(table) ? &table[i] : NULL;
}

const struct setting *
settings_find(enum setting_owner of, const char *label)
{
	for (size_t i = 0; i < ARRAY_LEN(table); i++)
		if (((table[i].owner | table[i].also) & of) &&
		    str_eq(table[i].label, label))
			return &table[i];
	return NULL;
}

/* ---- values -------------------------------------------------------------- */

static int
check_word(const char *words, const char *value, struct err *e)
{
	for (const char *at = words; *at != '\0'; at += strspn(at, ", ")) {
		const size_t len = strcspn(at, ", ");

		if (strlen(value) == len && str_starts(at, value) &&
		    !str_eq(value, "or"))
			return 0;
		at += len;
	}
	return err_set(e, -EINVAL, "want %s", words);
}

/* Returns a negative number if the text is invalid. */
static int64_t
number_of(const struct setting *s, const char *text)
{
	int64_t n;

	if (text == NULL || s->type == SETTING_BOOL)
		return str_eq(text, "true");
	if (s->type == SETTING_COUNT)
		return *text >= '0' && str_to_i64(text, &n) ? n : -1;
	return duration_parse(text, &n) ? n : -1;
}

static int
check_number(const struct setting *s, const char *value, struct err *e)
{
	const char *word = s->type == SETTING_COUNT ? "number" : "duration";
	const int64_t n = number_of(s, value);

	if (n >= number_of(s, s->least) &&
	    (s->most == NULL || n <= number_of(s, s->most)))
		return 0;
	if (s->most != NULL)
		return err_set(e, -EINVAL, "want a %s from %s to %s", word,
			       str_or(s->least, "0"), s->most);
	if (s->least != NULL || s->type == SETTING_COUNT)
		return err_set(e, -EINVAL, "want a %s of %s or more", word,
			       str_or(s->least, "0"));
	return err_set(e, -EINVAL, "want a duration such as 30s or 5m");
}

static int
check_image(const char *value, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	struct image_ref ignored;

	return image_ref_parse(value, &a, &ignored, e);
}

static int
check_value(const struct setting *s, const char *value, struct err *e)
{
	switch (s->type) {
	case SETTING_WORD:
		return check_word(s->words, value, e);
	case SETTING_BOOL:
		return check_word("true or false", value, e);
	case SETTING_COUNT:
	case SETTING_DURATION:
	case SETTING_DELAY:
		return check_number(s, value, e);
	case SETTING_IMAGE:
		return check_image(value, e);
	case SETTING_TEXT:
	case SETTING_LIST:
	case SETTING_SECRET:
	case SETTING_CONFIG:
		return s->accept != NULL ? s->accept(value, e) : 0;
	}
	unreachable();
}

/* Controllers ask for each volume at each step. The linker merges equal string
 * constants, so the first loop usually finds the row. */
static const struct setting *
row_of(const char *label)
{
	for (size_t i = ARRAY_LEN(table); i-- > 0;)
		if (table[i].label == label)
			return &table[i];
	return settings_find(OF_ANY, label);
}

static const char *
value_of(const struct setting *s, const struct kvs *labels)
{
	const char *value;
	struct err ignored;

	check(s != NULL);
	value = kvs_get(labels, s->label);
	if (str_empty(value) || check_value(s, value, &ignored) < 0)
		return s->fallback;
	return value;
}

const char *
settings_text(const struct kvs *labels, const char *label)
{
	return value_of(row_of(label), labels);
}

int64_t
settings_number(const struct kvs *labels, const char *label)
{
	const struct setting *s = row_of(label);

	return number_of(s, value_of(s, labels));
}

/* ---- requests ------------------------------------------------------------ */

static int
refuse(enum setting_owner of, const struct setting *s, const char *value,
       struct err *e)
{
	if (of == OF_CLUSTER)
		return err_wrap(e, -EINVAL, "invalid --%s", s->flag);
	return err_wrap(e, -EINVAL, "invalid value \"%.60s\" of the label %s",
			value, s->label);
}

int
settings_check(enum setting_owner of, const struct kvs *labels, struct err *e)
{
	for (uint32_t i = 0; i < labels->count; i++) {
		const struct setting *s = settings_find(of, labels->v[i].key);
		const char *value = str_or(labels->v[i].value, "");

		if (s == NULL || (*value == '\0' && of == OF_CLUSTER))
			continue;
		if (check_value(s, value, e) < 0)
			return refuse(of, s, value, e);
		if (s->needs != NULL && kvs_get(labels, s->needs) == NULL)
			return err_set(
				e, -EINVAL,
				"the label %s has no effect alone: also set %s",
				s->label, s->needs);
	}
	return 0;
}

struct kvs
settings_update(const struct kvs *was, const struct kvs *sent, struct arena *a)
{
	struct kvs all = *sent, ret = { 0 };

	for (uint32_t i = 0; i < was->count; i++)
		if (settings_find(OF_CLUSTER, was->v[i].key) != NULL &&
		    kvs_get(sent, was->v[i].key) == NULL)
			all = kvs_with(&all, a, was->v[i].key, was->v[i].value);
	for (uint32_t i = 0; i < all.count; i++)
		if (!str_empty(all.v[i].value) ||
		    settings_find(OF_CLUSTER, all.v[i].key) == NULL)
			*array_push(&ret, a) = all.v[i];
	return ret;
}

/* ---- warnings ------------------------------------------------------------ */

static const struct setting *
nearest(const char *label)
{
	const struct setting *best = NULL;
	size_t least = TYPOS_MAX + 1;

	for (size_t i = 0; i < ARRAY_LEN(table); i++) {
		const size_t typos = str_typos(label, table[i].label, least);

		if (typos < least) {
			least = typos;
			best = &table[i];
		}
	}
	return best;
}

static const char *
advice(enum setting_owner of, const struct setting *s, struct arena *a)
{
	const unsigned owners = s->owner | s->also;

	if (owners & of)
		return arena_printf(a, "did you mean %s?", s->label);
	if (owners & OF_SERVICE)
		return arena_printf(a, "set %s on the service (deploy.labels)",
				    s->label);
	if (owners & OF_VOLUME)
		return arena_printf(a, "set %s on a volume", s->label);
	return arena_printf(a, "use \"swarm update --%s\"", s->flag);
}

void
settings_warn(enum setting_owner of, const struct kvs *labels,
	      const char *subject, struct arena *a, struct strings *to)
{
	for (uint32_t i = 0; i < labels->count; i++) {
		const char *label = str_or(labels->v[i].key, "");
		const struct setting *s = nearest(label);

		if (s == NULL || settings_find(of, label) != NULL)
			continue;
		strings_add(to, a,
			    arena_printf(a,
					 "%s: the %slabel %s has no effect: %s",
					 subject,
					 of == OF_CONTAINER ? "container " : "",
					 label, advice(of, s, a)));
	}
}

void
settings_warn_service(const struct service_spec *spec, struct arena *a,
		      struct strings *to)
{
	const struct container_spec *c = spec->task.container;
	const char *subject = arena_printf(a, "service %s", spec->name);
	struct kvs inner = { 0 };

	settings_warn(OF_SERVICE, &spec->labels, subject, a, to);
	if (c == NULL)
		return;
	for (uint32_t i = 0; i < c->labels.count; i++)
		if (kvs_get(&spec->labels, c->labels.v[i].key) == NULL)
			*array_push(&inner, a) = c->labels.v[i];
	settings_warn(OF_CONTAINER, &inner, subject, a, to);
	for (uint32_t i = 0; i < c->mounts.count; i++) {
		const struct mount *m = &c->mounts.v[i];

		if (m->volume != NULL)
			settings_warn(
				OF_VOLUME, &m->volume->labels,
				arena_printf(a, "volume %s",
					     str_or(m->source, m->target)),
				a, to);
	}
}
