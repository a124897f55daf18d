/*
 * bundle_names.c - a file bundle is a secret with a generated name. In the list
 * of changes, which the history also stores, it gets the path that the user
 * knows, and its files as fields.
 */
#include <string.h>

#include "core/api/secret.h"
#include "core/api/stack/stack.h"
#include "core/base/name_list.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/secret_data.h"
#include "core/state/tags.h"

#define FILES_LISTED_MAX 8
#define PATH_SHOWN_MAX 200

#define SECRETS_PATH "TaskTemplate.ContainerSpec.Secrets["
#define IMAGES_PATH "TaskTemplate.ContainerSpec.Labels[" LABEL_FILES "]"

static const char *
path_in_history(const struct state *state, const char *stack,
		const char *secret)
{
	state_each (struct stack_entry, e, state, OBJECT_ENTRY)
		for (uint32_t i = 0;
		     str_eq(e->stack, stack) && i < e->changes.count; i++)
			if (str_eq(e->changes.v[i].name, secret) &&
			    !str_empty(e->changes.v[i].path))
				return e->changes.v[i].path;
	return NULL;
}

static const struct content_ref *
find_use(const struct state *state, const char *stack, const char *secret)
{
	tags_each (struct service, s, state, SERVICES_OF_STACK, stack) {
		const struct container_spec *c = s->spec.task.container;

		for (uint32_t i = 0; c != NULL && i < c->secrets.count; i++)
			if (c->secrets.v[i].is_parcel &&
			    c->secrets.v[i].file != NULL &&
			    str_eq(c->secrets.v[i].name, secret))
				return &c->secrets.v[i];
	}
	return NULL;
}

/* Returns NULL unless the secret is a bundle. Only a deployment names the
 * user's path. The last resort is the path in a container. */
static const char *
path_of(const struct stack_work *w, const char *secret)
{
	const struct state *now = w->c->env->state;
	const char *path = bundles_find(w, secret).path;
	const struct content_ref *use =
		find_use(now, w->name, secret)
			?: find_use(w->branch, w->name, secret);

	if (str_empty(path))
		path = path_in_history(now, w->name, secret);
	if (path == NULL && use != NULL)
		path = use->file->name;
	return path != NULL
		       ? arena_strndup(
				 w->c->a, path,
				 str_utf8_whole(path, min_u64(strlen(path),
							      PATH_SHOWN_MAX)))
		       : NULL;
}

static void
add_files(struct stack_change *x, const struct strings *paths, const char *what,
	  struct arena *a)
{
	for (uint32_t i = 0;
	     i < paths->count && x->fields.count < FILES_LISTED_MAX; i++) {
		const char *path = str_or(paths->v[i], "");
		const size_t len = str_utf8_whole(
			path, min_u64(strlen(path), PATH_SHOWN_MAX));

		*array_push(&x->fields, a) =
			(struct stack_field){ arena_printf(a, "%s%.*s", x->path,
							   (int)len, path),
					      NULL, what };
	}
}

/* A file that is missing from a seed may stay on its node; the client explains
 * that. */
static void
describe_files(struct stack_work *w, struct stack_change *x)
{
	const struct content_owner *from =
		state_get(w->c->env->state, OBJECT_SECRET, x->id);
	const struct content_owner *to =
		state_get(w->branch, OBJECT_SECRET, x->id);
	struct arena *a = w->c->a;
	struct parcel_diff d;
	uint32_t count;

	x->fields = (__typeof__(x->fields)){ 0 };
	if (x->action != STACK_UPDATE || from == NULL || to == NULL)
		return;
	d = bundles_diff(w, x->name, from->content, to->content);
	count = d.added.count + d.changed.count + d.removed.count;
	add_files(x, &d.changed, "changed", a);
	add_files(x, &d.added, "added", a);
	add_files(x, &d.removed,
		  parcel_is_seed(control_secret_content(w->branch, to)->data)
			  ? "no longer uploaded"
			  : "removed",
		  a);
	if (count > x->fields.count)
		*array_push(&x->fields, a) = (struct stack_field){
			x->path, NULL,
			d.new_image != NULL
				? "more files"
				: arena_printf(a, "%u more files",
					       count - FILES_LISTED_MAX)
		};
}

/* Replaces a service's fields about bundles by a single field of names. */
static void
describe_service(struct stack_work *w, struct stack_change *x)
{
	struct arena *a = w->c->a;
	struct name_list names = { 0 };
	struct strings seen = { 0 };
	__typeof__(x->fields) rest = { 0 };

	for (uint32_t i = 0; i < x->fields.count; i++) {
		const char *field = str_or(x->fields.v[i].path, ""),
			   *path = NULL;

		if (str_starts(field, SECRETS_PATH)) {
			const char *name = field + strlen(SECRETS_PATH);

			path = path_of(
				w, arena_strndup(a, name, strcspn(name, "]")));
		}
		if (path != NULL)
			strings_add(&seen, a, path);
		else if (!str_eq(field, IMAGES_PATH))
			*array_push(&rest, a) = x->fields.v[i];
	}
	if (seen.count == 0)
		return;
	for (uint32_t i = 0; i < seen.count; i++)
		name_list_add(&names, a, seen.v[i]);
	*array_push(&rest, a) =
		(struct stack_field){ FIELD_FILES, NULL,
				      name_list_text(&names, a) };
	x->fields = rest;
}

void
bundles_describe(struct stack_work *w)
{
	for (size_t i = 0; i < w->count; i++) {
		struct stack_change *x = &w->changes[i];

		if (x->action == STACK_UNCHANGED)
			continue;
		if (str_eq(x->type, object_type_name(OBJECT_SERVICE)))
			describe_service(w, x);
		if (str_eq(x->type, object_type_name(OBJECT_SECRET)))
			x->path = path_of(w, x->name);
		if (x->path != NULL)
			describe_files(w, x);
	}
}
