/* build.c - see build.h. */
#include "core/compose/build.h"

#include <errno.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/str.h"
#include "core/compose/fill.h"
#include "core/compose/path.h"

/* Keys whose values become flags as they are. */
static const struct {
	const char *key, *flag;
} flags[] = {
	{ "args", "--build-arg" },
	{ "target", "--target" },
	{ "labels", "--label" },
	{ "network", "--network" },
	{ "no_cache", "--no-cache" },
	{ "pull", "--pull" },
	{ "extra_hosts", "--add-host" },
	{ "shm_size", "--shm-size" },
	{ "cache_from", "--cache-from" },
	{ "cache_to", "--cache-to" },
	{ "ssh", "--ssh" },
};

static const char *const refused[] = { "ulimits", "privileged", "entitlements",
				       "no_cache_filter" };

struct reader {
	const struct compose_input *in;
	const struct doc *top;
	const struct cursor *p; /* at "build" */
	const char *folder;	/* of the project */
	struct arena *a;
	struct err *e;
	struct build build;
};

static void
add_word(struct reader *r, const char *word)
{
	*array_push(&r->build.words, r->a) = word;
}

/* One word, so that no value can be mistaken for a flag. */
static void
add_flag(struct reader *r, const char *flag, const char *name,
	 const char *value)
{
	add_word(r, arena_printf(r->a, "%s=%s%s%s", flag, name,
				 value != NULL ? "=" : "", str_or(value, "")));
}

static int
add_key(struct reader *r, const char *key, const char *flag)
{
	struct cursor at;
	struct value v;
	int rc = fill_value(r->p, key, r->a, &at, &v, r->e);

	if (rc <= 0)
		return rc;
	if (at.key->type == KEY_BOOL && v.number != 0)
		add_word(r, flag);
	if (at.key->type == KEY_TEXT && !str_empty(v.text))
		add_flag(r, flag, v.text, NULL);
	for (uint32_t i = 0; i < v.pairs.count; i++)
		add_flag(r, flag, v.pairs.v[i].key, v.pairs.v[i].value);
	for (uint32_t i = 0; i < v.texts.count; i++) {
		char *text = arena_strdup(r->a, v.texts.v[i]);
		char *sign = strchr(text, '=');

		if (at.key->type == KEY_HOSTS && sign != NULL)
			*sign = ':'; /* buildah takes only this form */
		add_flag(r, flag, text, NULL);
	}
	return 0;
}

static const char *
context_path(const struct reader *r, const char *context)
{
	return compose_is_address(context)
		       ? context
		       : compose_path(r->folder, r->in->home, context, r->a);
}

static int
add_contexts(struct reader *r)
{
	struct value v = { 0 };
	struct cursor at;

	if (fill_value(r->p, "additional_contexts", r->a, &at, &v, r->e) < 0)
		return -EINVAL;
	for (uint32_t i = 0; i < v.pairs.count; i++) {
		const char *context = str_or(v.pairs.v[i].value, "");

		if (str_starts(context, "service:"))
			return cursor_fail(&at, r->e,
					   "--build cannot use the image of "
					   "another service: build both with "
					   "\"docker compose build\", and load "
					   "them");
		add_flag(r, "--build-context", v.pairs.v[i].key,
			 context_path(r, context));
	}
	return 0;
}

static int
add_secret(struct reader *r, const struct cursor *at, const struct doc *d)
{
	const char *key =
		scalar_text(d->kind == DOC_MAP ? doc_get(d, "source") : d);
	const char *id = str_or(scalar_text(doc_get(d, "target")), key);
	const struct doc *secret =
		doc_get(doc_get(r->top, "secrets"), str_or(key, ""));
	const char *file = scalar_text(doc_get(secret, "file"));
	const char *name = scalar_text(doc_get(secret, "environment"));

	if (file == NULL &&
	    (name == NULL || kvs_get(&r->in->env, name) == NULL))
		return cursor_fail(at, r->e,
				   "a build needs the secret \"%.80s\" from a "
				   "file, or from an exported variable",
				   str_or(key, ""));
	add_word(r, arena_printf(r->a, "--secret=id=%s,%s=%s", id,
				 file != NULL ? "src" : "env",
				 str_or(file, name)));
	return 0;
}

static int
add_secrets(struct reader *r)
{
	struct cursor all;

	if (!fill_get(r->p, "secrets", &all))
		return 0;
	for (uint32_t i = 0; i < cursor_count(&all); i++)
		if (add_secret(r, &all, cursor_at(&all, i).d) < 0)
			return -EINVAL;
	return 0;
}

/* The builders look for a Dockerfile in the current folder, Compose in the
 * context. */
static void
add_context(struct reader *r)
{
	const char *context = context_path(
		r, str_or(scalar_text(doc_get(r->p->d, "context")), "."));
	const char *file = scalar_text(doc_get(r->p->d, "dockerfile"));

	r->build.dockerfile =
		scalar_text(doc_get(r->p->d, "dockerfile_inline"));
	if (r->build.dockerfile != NULL)
		add_word(r, "--file=-");
	else if (!str_empty(file))
		add_flag(r, "--file",
			 compose_is_address(context)
				 ? file
				 : compose_path(context, r->in->home, file,
						r->a),
			 NULL);
	add_word(r, context);
}

/* A service runs one image, so of several platforms the caller chooses. */
static void
set_platform(struct reader *r)
{
	struct value v = { 0 };
	struct cursor at;

	r->build.platform = scalar_text(doc_get(r->p->up->d, "platform"));
	if (str_empty(r->build.platform) &&
	    fill_value(r->p, "platforms", r->a, &at, &v, r->e) >= 0)
		r->build.platform = v.texts.count == 1 ? v.texts.v[0] : NULL;
}

static int
read_build(struct reader *r)
{
	struct cursor at;

	for (size_t i = 0; i < ARRAY_LEN(refused); i++)
		if (fill_get(r->p, refused[i], &at))
			return cursor_fail(&at, r->e,
					   "--build does not support it: build "
					   "the image with \"docker compose "
					   "build\", and load it");
	for (size_t i = 0; i < ARRAY_LEN(flags); i++)
		if (add_key(r, flags[i].key, flags[i].flag) < 0)
			return -EINVAL;
	if (add_contexts(r) < 0 || add_secrets(r) < 0)
		return -EINVAL;
	set_platform(r);
	add_context(r);
	return 0;
}

int
compose_build(const struct compose_input *in, const struct doc *d,
	      uint32_t service, struct arena *a, struct build *ret,
	      struct err *e)
{
	const struct cursor top = { .d = d };
	const struct cursor all = cursor_below(&top, doc_get(d, "services"));
	const struct cursor one = cursor_at(&all, service);
	struct cursor at;
	struct reader r = { in, d, &at, compose_folder(in, a), .a = a, .e = e };

	if (!fill_get(&one, "build", &at))
		return 0;
	if (read_build(&r) < 0)
		return -EINVAL;
	*ret = r.build;
	return 1;
}

const char *
compose_built_name(const char *stack, const char *service, struct arena *a)
{
	char *name = arena_printf(a, "%s-%s", stack, service);

	for (char *s = name; *s != '\0'; s++)
		if (*s >= 'A' && *s <= 'Z')
			*s = (char)(*s - 'A' + 'a');
	return name;
}

enum image_source
compose_image_source(const struct doc *d, uint32_t service,
		     const char *fallback)
{
	const struct doc *all = doc_get(d, "services");
	const char *policy;

	check(all != NULL && service < all->count);
	d = &all->v[service];
	policy = str_or(scalar_text(doc_get(d, "pull_policy")), fallback);
	if (str_empty(scalar_text(doc_get(d, "image"))) ||
	    str_eq(policy, "never") || str_eq(policy, "build"))
		return SOURCE_CLUSTER;
	return str_eq(policy, "missing") || str_eq(policy, "if_not_present")
		       ? SOURCE_ONCE
		       : SOURCE_NEWEST;
}
