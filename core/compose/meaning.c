/* meaning.c - see meaning.h. */
#include "core/compose/meaning.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/compose/value.h"
#include "core/protocol/stack.h"

/* clang-format off */
/* Keys that tell for which program a file was written. "*" is any name. */
static const struct sign {
	enum meaning meaning;
	const char *path[4];
	const char *value; /* NULL: any */
	/* Compose also accepts the keys that are weak signs of Swarm. A strong
	 * sign of Compose, which Swarm ignores, outweighs them. */
	enum weight { WEAK = -1, PLAIN, STRONG } weight;
} signs[] = {
	{ MEANING_STACK, { "services", "*", "deploy", "mode" }, NULL, WEAK },
	{ MEANING_STACK, { "services", "*", "deploy", "mode" }, "global", PLAIN },
	{ MEANING_STACK, { "services", "*", "deploy", "mode" }, "global-job", PLAIN },
	{ MEANING_STACK, { "services", "*", "deploy", "mode" }, "replicated-job", PLAIN },
	{ MEANING_STACK, { "services", "*", "deploy", "placement" }, NULL, WEAK },
	{ MEANING_STACK, { "services", "*", "deploy", "update_config" }, NULL, PLAIN },
	{ MEANING_STACK, { "services", "*", "deploy", "rollback_config" }, NULL, PLAIN },
	{ MEANING_STACK, { "services", "*", "deploy", "endpoint_mode" }, NULL, PLAIN },
	{ MEANING_STACK, { "services", "*", "deploy", "labels" }, NULL, PLAIN },
	{ MEANING_STACK, { "services", "*", "deploy", "labels" }, NULL, WEAK },
	{ MEANING_STACK, { "networks", "*", "driver" }, "overlay", PLAIN },
	{ MEANING_COMPOSE, { "name" }, NULL, PLAIN },
	{ MEANING_COMPOSE, { "include" }, NULL, PLAIN },
	{ MEANING_COMPOSE, { "x-protect" }, NULL, STRONG },
	{ MEANING_COMPOSE, { "services", "*", "build" }, NULL, STRONG },
	{ MEANING_COMPOSE, { "services", "*", "container_name" }, NULL, STRONG },
	{ MEANING_COMPOSE, { "services", "*", "network_mode" }, NULL, PLAIN },
	{ MEANING_COMPOSE, { "services", "*", "profiles" }, NULL, PLAIN },
	{ MEANING_COMPOSE, { "services", "*", "restart" }, NULL, STRONG },
	{ MEANING_COMPOSE, { "services", "*", "depends_on", "*" }, NULL, PLAIN },
};
/* clang-format on */

const char *
meaning_name(enum meaning m)
{
	return m == MEANING_COMPOSE ? "compose" : "stack";
}

static enum meaning
meaning_of(const struct doc *d)
{
	const char *word = scalar_text(doc_get(d, MEANING_KEY));

	return str_eq(word, meaning_name(MEANING_COMPOSE)) ? MEANING_COMPOSE
							   : MEANING_STACK;
}

/* ---- the rule ------------------------------------------------------------ */

/* Docker has no use for the labels that this program asks for. */
static bool
are_our_labels(const struct doc *d)
{
	for (uint32_t i = 0; i < d->count; i++)
		if (!str_starts(str_or(d->kind == DOC_MAP
					       ? d->v[i].key
					       : scalar_text(&d->v[i]),
				       ""),
				"swarm."))
			return false;
	return d->count > 0;
}

/* Returns the value that shows the sign, or NULL. The recursion ends with the
 * path. */
static const struct doc *
find_sign(const struct doc *d, const struct sign *s, size_t depth)
{
	const struct doc *found = NULL;

	if (d == NULL || d->kind == DOC_NULL)
		return NULL;
	if (depth == ARRAY_LEN(s->path) && str_eq(s->path[3], "labels") &&
	    s->weight == PLAIN && are_our_labels(d))
		return NULL;
	if (depth == ARRAY_LEN(s->path) || s->path[depth] == NULL)
		return s->value == NULL || str_eq(scalar_text(d), s->value)
			       ? d
			       : NULL;
	if (!str_eq(s->path[depth], "*"))
		return find_sign(doc_get(d, s->path[depth]), s, depth + 1);
	for (uint32_t i = 0; d->kind == DOC_MAP && i < d->count && !found; i++)
		found = find_sign(&d->v[i], s, depth + 1);
	return found;
}

/* Returns a reason for the meaning m, or NULL if no key of at least that
 * weight gives one. */
static const char *
key_reason(const struct doc *files, uint32_t count, enum meaning m,
	   enum weight least, struct arena *a)
{
	for (size_t i = 0; i < ARRAY_LEN(signs) * count; i++) {
		const struct sign *s = &signs[i % ARRAY_LEN(signs)];
		const struct doc *d;

		if (s->meaning != m || s->weight < least)
			continue;
		d = find_sign(&files[i / ARRAY_LEN(signs)], s, 0);
		if (d != NULL)
			return arena_printf(a, "because of \"%s\" at %s:%u",
					    str_eq(s->path[3], "*")
						    ? s->path[2]
						    : str_or(s->value, d->key),
					    d->file, d->line);
	}
	return NULL;
}

static bool
is_named_compose(const struct doc *file)
{
	const char *slash = strrchr(file->file, '/');

	return strstr(slash != NULL ? slash : file->file, "compose") != NULL;
}

/* Old Compose files also have a version, but they use Compose's file names. */
static const char *
stack_reason(const struct doc *files, uint32_t count, struct arena *a)
{
	const bool is_for_compose =
		is_named_compose(files) &&
		key_reason(files, count, MEANING_COMPOSE, STRONG, a) != NULL;
	const char *why = key_reason(files, count, MEANING_STACK,
				     is_for_compose ? PLAIN : WEAK, a);
	const char *version = scalar_text(doc_get(files, "version"));

	if (why == NULL && !is_named_compose(files) && version != NULL &&
	    version[0] == '3')
		return "because of its \"version\"";
	return why;
}

static const char *
compose_reason(const struct doc *files, uint32_t count, struct arena *a)
{
	if (is_named_compose(files))
		return "because of its name";
	return key_reason(files, count, MEANING_COMPOSE, PLAIN, a);
}

/* Returns the value of the label that stands for MEANING_KEY, or NULL. */
static const char *
labelled_choice(const struct doc *file, struct arena *a)
{
	const struct doc *all = doc_get(file, "services");

	for (uint32_t i = 0; all != NULL && i < all->count; i++) {
		const struct doc *d =
			doc_get(doc_get(&all->v[i], "deploy"), "labels");
		struct value v;
		struct err ignored; /* compose_check() will report it */

		if (d != NULL && d->count > 0 &&
		    value_read(KEY_PAIRS, d, a, &v, &ignored) == 0 &&
		    kvs_get(&v.pairs, STACK_MEANING_LABEL) != NULL)
			return kvs_get(&v.pairs, STACK_MEANING_LABEL);
	}
	return NULL;
}

/* Sets *ret if a file has MEANING_KEY, or its label. The last one counts. */
static int
read_choice(const struct doc *files, uint32_t count, struct arena *a,
	    enum meaning *ret, struct err *e)
{
	for (uint32_t i = 0; i < count; i++) {
		const struct doc *d = doc_get(&files[i], MEANING_KEY);
		const char *label = labelled_choice(&files[i], a);

		for (enum meaning m = MEANING_STACK; m <= MEANING_COMPOSE; m++)
			if (str_eq(label, meaning_name(m)))
				*ret = m;
		if (d == NULL)
			continue;
		*ret = meaning_of(&files[i]);
		if (!str_eq(scalar_text(d), meaning_name(*ret)))
			return err_set(e, -EINVAL,
				       "%.150s:%u: " MEANING_KEY
				       ": use \"compose\" or \"stack\"",
				       d->file, d->line);
	}
	return 0;
}

int
meaning_choose(const struct doc *files, uint32_t count, enum meaning deployed,
	       struct arena *a, struct reading *ret, struct err *e)
{
	const char *stack = stack_reason(files, count, a);
	const char *compose = compose_reason(files, count, a);
	enum meaning chosen = 0;

	check(count > 0);
	if (read_choice(files, count, a, &chosen, e) < 0)
		return -EINVAL;
	if (stack == NULL && compose == NULL && count > 1)
		compose = "because no file uses a Swarm-specific key";
	*ret = (struct reading){ .meaning = MEANING_STACK,
				 .why = stack,
				 .needs_notice = compose != NULL };
	if (stack == NULL && compose != NULL) {
		ret->meaning = MEANING_COMPOSE;
		ret->why = compose;
	}
	if (deployed == MEANING_COMPOSE)
		ret->needs_notice =
			false; /* the first deployment already showed it */
	if (deployed != 0 && deployed != ret->meaning)
		*ret = (struct reading){
			.meaning = deployed,
			.why = "because the stack was deployed that way",
			.needs_notice = true
		};
	if (chosen != 0)
		*ret = (struct reading){ .meaning = chosen, .is_chosen = true };
	return 0;
}

/* ---- where it matters ---------------------------------------------------- */

bool
meaning_has(const struct reading *r, enum behavior b)
{
	return behavior_in(r->meaning, false, b);
}

bool
meaning_has_at(struct reading *r, const struct cursor *p, enum behavior b)
{
	struct err place;

	check(b < BEHAVIOR_COUNT);
	if (r->first[0] == '\0') {
		(void)cursor_fail(p, &place, "%s", ""); /* for its text */
		(void)snprintf(r->first, sizeof(r->first), "%.159s", place.msg);
	}
	r->matters[b] = true;
	return meaning_has(r, b);
}

/* Returns NULL if the mode has affected nothing. */
static const char *
topics_of(const struct reading *r, struct arena *a)
{
	struct strings all = { 0 };
	const char *ret = NULL;

	for (enum behavior b = 0; b < BEHAVIOR_COUNT; b++)
		if (r->matters[b])
			strings_add(&all, a, behavior_row(b)->topic);
	for (uint32_t i = 0; i < all.count; i++)
		ret = i > 0 ? arena_printf(a, "%s, %s", ret, all.v[i])
			    : all.v[i];
	return ret;
}

const char *
meaning_notice(const struct reading *r, struct arena *a)
{
	const char *topics = topics_of(r, a);

	if (r->is_unexpected)
		return arena_printf(a,
				    "The stack was deployed in stack mode, so "
				    "the file is interpreted as \"docker stack "
				    "deploy\" would. This affects %s. To "
				    "switch to Compose mode, add \"" MEANING_KEY
				    ": compose\" to the file",
				    str_or(topics, "restarts and updates"));
	if (!r->needs_notice || topics == NULL)
		return NULL;
	return arena_printf(
		a,
		"%sthe file is interpreted as \"docker %s\" would, %s. This "
		"affects %s: see " MEANING_KEY " in swarm-compose(7)",
		r->first,
		r->meaning == MEANING_COMPOSE ? "compose" : "stack deploy",
		r->why, topics);
}

const char *
meaning_advice(enum behavior b, struct arena *a)
{
	return arena_printf(
		a, "in a stack file, %s; with \"" MEANING_KEY ": compose\", %s",
		behavior_row(b)->without, behavior_row(b)->with);
}
