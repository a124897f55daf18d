/* report.c - see report.h. */
#include "net/cli/stack/report.h"

#include <string.h>

#include "core/base/printable.h"
#include "core/base/shell_word.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/compose/wording.h"

#define PROJECT_LABELS "Labels[swarm.project."
#define KEYS_MAX 4 /* in the line of a service */

struct report {
	struct cli *cli;
	const char *stack;
	const struct stack_changes *changes;
	struct arena *a;
};

static bool
is_service(const struct stack_change *c)
{
	return str_eq(c->type, "service");
}

bool
report_is_brief(const struct stack_options *o,
		const struct stack_answer *answer)
{
	for (uint32_t i = 0; i < answer->changes.count; i++)
		if (answer->changes.v[i].action != STACK_CREATE &&
		    is_service(&answer->changes.v[i]))
			return !o->lists_details && str_empty(o->format);
	return false;
}

static const char *
short_name(const struct report *r, const struct stack_change *c)
{
	const char *prefix = arena_printf(r->a, "%s_", r->stack);
	const char *name = str_or(c->name, "");

	return name + (str_starts(name, prefix) ? strlen(prefix) : 0);
}

static const char *
joined(const struct strings *all, const char *between, struct arena *a)
{
	const char *ret = "";

	for (uint32_t i = 0; i < all->count; i++)
		ret = arena_printf(a, "%s%s%s", ret, i > 0 ? between : "",
				   all->v[i]);
	return ret;
}

static void
put_line(const struct report *r, const char *text)
{
	fprintf(r->cli->out, "%s\n",
		cli_clean(r->a, printable_line(r->a, text, ' ')));
}

/* ---- files --------------------------------------------------------------- */

static void
put_files(const struct report *r)
{
	struct strings all = { 0 };

	for (uint32_t i = 0; i < r->changes->count; i++) {
		const struct stack_change *c = &r->changes->v[i];

		if (str_empty(c->path) || c->action != STACK_UPDATE)
			continue;
		if (c->fields.count == 0)
			strings_add(&all, r->a, c->path);
		for (uint32_t k = 0; k < c->fields.count; k++)
			strings_add(
				&all, r->a,
				arena_printf(
					r->a, "%s (%s)",
					str_or(c->fields.v[k].path, ""),
					str_or(c->fields.v[k].to, "changed")));
	}
	if (all.count > 0)
		put_line(r, arena_printf(r->a, "Uploading %s",
					 joined(&all, ", ", r->a)));
}

static void
put_refreshed(const struct report *r, const struct stack_options *o)
{
	struct strings names = { 0 }, words = { 0 };

	for (uint32_t i = 0; i < r->changes->count; i++) {
		const char *name = short_name(r, &r->changes->v[i]);

		if (!r->changes->v[i].is_refreshed)
			continue;
		strings_add(&names, r->a, name);
		strings_add(&words, r->a, shell_word_show(r->a, name));
	}
	if (names.count > 0)
		put_line(r, arena_printf(
				    r->a,
				    "Not restarted: %s. If a program reads its "
				    "files only at startup, run: swarm compose "
				    "%s%s%srestart %s",
				    joined(&names, ", ", r->a),
				    o->name != NULL ? "-p " : "",
				    o->name != NULL ? r->stack : "",
				    o->name != NULL ? " " : "",
				    joined(&words, " ", r->a)));
}

/* ---- services ------------------------------------------------------------ */

static bool
is_setting(const char *path)
{
	return !str_eq(path, FIELD_FORCE) && !str_eq(path, FIELD_RUN) &&
	       !str_eq(path, FIELD_TASKS) && !str_eq(path, FIELD_UPDATE_STATE);
}

/* Some fields have no key in the file. The position in a list says little. */
static const char *
key_shown(const struct stack_field *f, const char *key, struct arena *a)
{
	const char *index = strrchr(key, '[');

	if (str_eq(key, f->path) || str_starts(f->path, PROJECT_LABELS))
		return "other settings";
	if (index != NULL &&
	    str_eq(index + 1 + strspn(index + 1, "0123456789"), "]"))
		return arena_strndup(a, key, (size_t)(index - key));
	return key;
}

/* Returns the keys of the compose file that have changed: "image, ports". */
static const char *
keys_of(const struct stack_change *c, struct arena *a)
{
	struct strings keys = { 0 };
	uint32_t more;

	for (uint32_t i = 0; i < c->fields.count; i++) {
		const struct stack_field *f = &c->fields.v[i];
		const char *key = wording_of(f, a).path;

		if (key != NULL && is_setting(f->path) &&
		    !(c->is_refreshed && str_eq(f->path, FIELD_FILES)))
			strings_add(&keys, a, key_shown(f, key, a));
	}
	if (keys.count <= KEYS_MAX)
		return joined(&keys, ", ", a);
	more = keys.count - KEYS_MAX;
	keys.count = KEYS_MAX;
	return arena_printf(a, "%s and %u more", joined(&keys, ", ", a), more);
}

/* A line is the verb, the services that it is true of, and the rest. The verb
 * is NULL if c needs no such line. */
struct sentence {
	const char *verb, *rest;
	struct strings names;
};

static struct sentence
sentence_of(const struct stack_change *c, struct arena *a)
{
	const char *keys = keys_of(c, a);

	if (!is_service(c) || c->action != STACK_UPDATE)
		return (struct sentence){ 0 };
	if (*keys != '\0')
		return (struct sentence){
			"Updating", .rest = arena_printf(a, ": %s", keys)
		};
	if (c->is_refreshed)
		return (struct sentence){ 0 };
	return (struct sentence){ c->runs	 ? "Running"
				  : c->tasks > 0 ? "Restarting"
						 : "Starting",
				  .rest = "" };
}

static void
put_services(const struct report *r)
{
	LIST_OF(struct sentence) all = { 0 };

	for (uint32_t i = 0; i < r->changes->count; i++) {
		const struct sentence s = sentence_of(&r->changes->v[i], r->a);
		uint32_t k = 0;

		if (s.verb == NULL)
			continue;
		while (k < all.count && !(str_eq(all.v[k].verb, s.verb) &&
					  str_eq(all.v[k].rest, s.rest)))
			k++;
		if (k == all.count)
			*array_push(&all, r->a) = s;
		strings_add(&all.v[k].names, r->a,
			    short_name(r, &r->changes->v[i]));
	}
	for (uint32_t i = 0; i < all.count; i++)
		put_line(r, arena_printf(r->a, "%s %s%s", all.v[i].verb,
					 joined(&all.v[i].names, ", ", r->a),
					 all.v[i].rest));
}

/* ---- the report ---------------------------------------------------------- */

static void
put_others(const struct report *r)
{
	for (uint32_t i = 0; i < r->changes->count; i++) {
		const struct stack_change *c = &r->changes->v[i];

		if (c->action != STACK_UPDATE)
			stack_put_done(r->cli, c);
		else if (!is_service(c) && str_empty(c->path))
			put_line(r, arena_printf(r->a, "Updating %s %s",
						 c->type, short_name(r, c)));
	}
}

int
report_changes(struct cli *cli, const struct stack_options *o,
	       const char *stack, const struct buf *body,
	       const struct stack_answer *answer)
{
	const struct report r = { cli, stack, &answer->changes, &cli->arena };
	const bool is_brief = report_is_brief(o, answer);
	int rc;

	if (is_brief) {
		put_files(&r);
		put_others(&r);
		put_services(&r);
		(void)fflush(cli->out);
	}
	rc = stack_put_answer(cli, o, body, answer,
			      is_brief ? NULL : stack_put_done);
	if (str_empty(o->format))
		put_refreshed(&r, o);
	return rc;
}
