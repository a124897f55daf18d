/* prepare.c - load_prepare(): what has to change in a document before its keys
 * are checked. */
#include <string.h>

#include "core/base/buf.h"
#include "core/base/str.h"
#include "core/compose/load/load_impl.h"

/* Returns the command without its comments. As in a shell, a comment begins
 * with a word and ends with its line. */
static const char *
without_comments(const char *s, struct arena *a)
{
	owned(buf_fini) struct buf b = { 0 };
	bool in_word = false;
	char quote = '\0';

	while (*s != '\0') {
		if (*s == '#' && !in_word) {
			s += strcspn(s, "\n");
			continue;
		}
		in_word = quote != '\0' || strchr(" \t\n", *s) == NULL;
		if (*s == '\\' && quote != '\'' && s[1] != '\0')
			buf_putc(&b, *s++);
		else if (*s == quote)
			quote = '\0';
		else if (quote == '\0' && (*s == '"' || *s == '\''))
			quote = *s;
		buf_putc(&b, *s++);
	}
	return arena_strdup(a, buf_cstr(&b));
}

static void
prepare_command(struct loader *l, const struct cursor *service, const char *key)
{
	struct doc *d = doc_get(service->d, key);
	const char *text;
	struct cursor p;

	if (d == NULL || d->kind != DOC_STRING || strchr(d->text, '#') == NULL)
		return;
	p = cursor_below(service, d);
	text = without_comments(d->text, l->a);
	if (str_eq(text, d->text) ||
	    meaning_has_at(&l->project->reading, &p, BEHAVIOR_PASSES_COMMENTS))
		return;
	d->text = text;
	cursor_notice(&p, l->notices, l->a, "%s",
		      meaning_advice(BEHAVIOR_PASSES_COMMENTS, l->a));
}

/* "build: ./web" is short for "build: {context: ./web}". */
static void
prepare_build(struct loader *l, struct doc *build)
{
	struct doc context;

	if (build == NULL || build->kind == DOC_MAP ||
	    build->kind == DOC_NULL || build->kind == DOC_LIST)
		return;
	context = *build;
	context.key = "context";
	context.kind = DOC_STRING;
	context.tag = DOC_MERGE;
	build->kind = DOC_MAP;
	doc_put(build, &context, l->a);
}

/* An argument without a value takes it from the client's environment or from
 * .env. */
static void
prepare_args(struct loader *l, const struct vars *v, struct doc *args)
{
	for (uint32_t i = 0; args != NULL && i < args->count; i++) {
		struct doc *d = &args->v[i];
		const char *name = str_or(d->key, str_or(d->text, ""));
		const char *value = vars_get(v, name);

		if (value == NULL || (d->key != NULL && d->kind != DOC_NULL) ||
		    d->count > 0)
			continue;
		d->kind = DOC_STRING;
		d->text = d->key != NULL
				  ? value
				  : arena_printf(l->a, "%s=%s", name, value);
	}
}

void
load_prepare(struct loader *l, const struct vars *v, struct doc *d)
{
	const struct cursor top = { .d = d };
	struct doc *services = doc_get(d, "services");
	struct cursor all;

	if (services == NULL || services->kind != DOC_MAP)
		return;
	all = cursor_below(&top, services);
	for (uint32_t i = 0; i < services->count; i++) {
		struct cursor p = cursor_at(&all, i);

		prepare_command(l, &p, "command");
		prepare_command(l, &p, "entrypoint");
		prepare_build(l, doc_get(p.d, "build"));
		prepare_args(l, v, doc_get(doc_get(p.d, "build"), "args"));
	}
}
