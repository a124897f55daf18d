/* kept.c - see kept.h. */
#include "core/compose/load/kept.h"

#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/compose/path.h"

void
kept_init(struct kept *k, const struct compose_input *in,
	  struct compose_project *project, struct arena *a)
{
	*k = (struct kept){ in, project, .a = a };
	map_init(&k->places, 0);
	map_init(&k->sources, 0);
}

void
kept_fini(struct kept *k)
{
	map_fini(&k->places);
	map_fini(&k->sources);
}

static const struct variable *
find(struct kept *k, const char *file, const char *name)
{
	if (!k->has_asked && k->in->variables != NULL &&
	    !str_empty(k->project->name)) {
		k->had = k->in->variables(k->in->ctx, k->project->name, k->a);
		k->has_asked = true;
	}
	return variables_find(k->had, file, name);
}

/* Returns whether the key is new. Included projects may give one name several
 * values: then none is kept. */
static bool
note(struct kept *k, const char *key, struct variable x)
{
	struct variables *used = &k->project->variables;
	const uint32_t *at = map_get(&k->places, key);

	if (at == NULL) {
		(void)map_put(&k->places, key,
			      arena_dup(k->a, &used->all.count, sizeof(*at)));
		*array_push(&used->all, k->a) = x;
	} else if (used->all.v[*at].is_dropped) {
		used->all.v[*at] = x;
	} else if (!x.is_dropped && !str_eq(used->all.v[*at].value, x.value)) {
		used->all.v[*at].value = "";
	}
	return at == NULL;
}

/* Unless its user names an env file, a one-off task must not get the .env of
 * production in a stack that was deployed with another file. */
static const struct variable *
from_other_file(struct kept *k, const char *name)
{
	const struct variable *had;

	if (!k->in->keeps_absent || k->in->env_file_count > 0 ||
	    kvs_get(&k->in->env, name) != NULL)
		return NULL;
	had = find(k, "", name);
	if (had == NULL || str_empty(had->source) ||
	    strings_has(&k->files_read, had->source))
		return NULL;
	return had;
}

const char *
kept_value(struct kept *k, const char *asked, const char *value,
	   enum kept_use use)
{
	const char *name = arena_strdup(k->a, asked);
	const struct variable *had =
		value == NULL ? find(k, "", name) : from_other_file(k, name);
	const bool had_value = had != NULL && !str_empty(had->value);
	const bool is_from_shell = kvs_get(&k->in->env, name) != NULL;
	const struct variable own = {
		name,
		str_or(value, ""),
		.is_from_shell = is_from_shell,
		.source = is_from_shell ? NULL : map_get(&k->sources, name),
		.is_source_missing = had_value && !str_empty(had->source) &&
				     !strings_has(&k->files_read, had->source),
		.is_dropped = value == NULL && use == KEPT_WITH_DEFAULT,
		.is_unset = value == NULL && use == KEPT_PLAIN
	};

	if (had != NULL && value != NULL) {
		(void)note(k, name, *had);
		return str_or(had->value, "");
	}
	if (had_value && ((!k->has_dotenv && !had->is_from_shell) ||
			  (k->in->keeps_absent &&
			   (had->is_from_shell || own.is_source_missing)) ||
			  strings_has(&k->in->kept_names, name))) {
		if (note(k, name, *had))
			name_list_add(&k->taken, k->a, name);
		return had->value;
	}
	(void)note(k, name, own);
	return value;
}

/* The row has the deployed value only if all of its defaults have. */
void
kept_note_default(struct kept *k, const char *name, const char *text)
{
	const struct variable *had = variables_find(k->had, "", name);
	const uint32_t *at = map_get(&k->places, name);

	if (had == NULL || at == NULL ||
	    !k->project->variables.all.v[*at].is_dropped)
		return;
	if (!str_eq(text, had->value))
		strings_add(&k->changed, k->a, name);
	else if (!strings_has(&k->changed, name))
		k->project->variables.all.v[*at].value = had->value;
}

void
kept_note_unused_default(struct kept *k, const char *name, const char *text,
			 size_t len)
{
	const uint32_t *at = map_get(&k->places, name);

	if (at != NULL && len > 0)
		k->project->variables.all.v[*at].default_text =
			arena_strndup(k->a, text, len);
}

/* Returns the same for each checkout of the project. */
static const char *
file_key(const struct kept *k, const char *path)
{
	const char *whole =
		compose_path(k->in->folder, k->in->home, path, k->a);
	const char *top =
		arena_printf(k->a, "%s/", compose_folder(k->in, k->a));

	return str_starts(whole, top) ? whole + strlen(top) : path;
}

void
kept_note_source(struct kept *k, const char *path)
{
	*array_push(&k->files_read, k->a) = file_key(k, path);
}

void
kept_note_name(struct kept *k, const char *name)
{
	(void)map_put(
		&k->sources, name,
		(void *)(uintptr_t)k->files_read.v[k->files_read.count - 1]);
}

static bool
note_file(struct kept *k, const char *file, const struct strings *rows)
{
	if (!note(k, arena_printf(k->a, "=%s", file),
		  (struct variable){ "", "", .file = file }))
		return false;
	for (uint32_t i = 0; i < rows->count; i++) {
		const size_t len = strcspn(rows->v[i], "=");

		*array_push(&k->project->variables.all, k->a) =
			(struct variable){ arena_strndup(k->a, rows->v[i], len),
					   rows->v[i] + len + 1, .file = file };
	}
	return true;
}

void
kept_note_file(struct kept *k, const char *path, const struct strings *rows)
{
	(void)note_file(k, file_key(k, path), rows);
}

bool
kept_file(struct kept *k, const char *path, struct strings *to)
{
	const char *file = file_key(k, path);
	const struct variable *x = find(k, file, "");

	if (x == NULL)
		return false;
	while (++x < k->had->all.v + k->had->all.count && str_eq(x->file, file))
		*array_push(to, k->a) =
			arena_printf(k->a, "%s=%s", str_or(x->name, ""),
				     str_or(x->value, ""));
	if (note_file(k, file, to))
		name_list_add(&k->taken, k->a,
			      arena_printf(k->a, "all of %s", file));
	return true;
}

void
kept_add_notices(const struct kept *k, struct strings *notices)
{
	if (k->taken.count > 0)
		strings_add(notices, k->a,
			    arena_printf(k->a,
					 "These variables are not set here, "
					 "and keep their deployed values: %s",
					 name_list_text(&k->taken, k->a)));
}
