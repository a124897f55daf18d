/* find.c - compose_find(): the files of the project in the current folder, by
 * the rules of Compose. */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/compose/load/load_impl.h"

#define STACK_FILE "stack.yml"

static const char *const usual[] = { "compose.yaml", "compose.yml",
				     "docker-compose.yml", STACK_FILE,
				     "docker-compose.yaml" };
static const char *const overrides[] = { "compose.override.yml",
					 "compose.override.yaml",
					 "docker-compose.override.yml",
					 "docker-compose.override.yaml" };

/* Returns the path of the first name that exists in folder, or NULL. */
static const char *
first_of(struct loader *l, const char *folder, const char *const *names,
	 size_t count)
{
	const char *found = NULL;

	for (size_t i = 0; i < count; i++) {
		const char *path = arena_printf(l->a, "%s%s", folder, names[i]);
		struct bytes text;
		struct err why;

		if (l->in->read(l->in->ctx, path, l->a, &text, &why) == -ENOENT)
			continue;
		if (found == NULL)
			found = path;
		else
			strings_add(l->notices, l->a,
				    arena_printf(l->a,
						 "%s is ignored, because %s "
						 "takes precedence",
						 path, found));
	}
	return found;
}

/* Looks in the current folder, then in those above it. */
static int
find_usual(struct loader *l, struct strings *ret, const char **ret_override)
{
	const char *given = l->in->project_folder;
	const char *folder =
		given != NULL ? arena_printf(l->a, "%s/", given) : "";
	const char *path = first_of(l, folder, usual, ARRAY_LEN(usual));

	for (const char *s = l->in->folder;
	     path == NULL && given == NULL && *s != '\0'; s++) {
		if (s[0] != '/' || s[1] == '\0')
			continue;
		folder = arena_printf(l->a, "../%s", folder);
		path = first_of(l, folder, usual, ARRAY_LEN(usual));
	}
	if (path == NULL)
		return err_set(l->e, -ENOENT,
			       "no compose file: specify one with %s FILE; "
			       "there is no compose.yaml, docker-compose.yml "
			       "or stack.yml in this directory or its parents",
			       l->in->default_mode == MEANING_COMPOSE ? "-f"
								      : "-c");
	if (*folder != '\0' && given == NULL)
		strings_add(l->notices, l->a,
			    arena_printf(l->a, "Using %s", path));
	strings_add(ret, l->a, path);
	if (!str_ends(path, STACK_FILE))
		*ret_override =
			first_of(l, folder, overrides, ARRAY_LEN(overrides));
	return 0;
}

/* Reads COMPOSE_FILE: "compose.yml:production.yml". */
static void
add_listed(const struct vars *v, struct arena *a, struct strings *ret)
{
	const char *s = str_or(vars_get(v, "COMPOSE_FILE"), "");
	const char *between =
		str_or(vars_get(v, "COMPOSE_PATH_SEPARATOR"), ":");

	while (*s != '\0') {
		size_t len = strcspn(s, between);

		if (len > 0)
			strings_add(ret, a, arena_strndup(a, s, len));
		s += len + (s[len] != '\0');
	}
}

int
compose_find(struct compose_input *in, struct arena *a, struct strings *notices,
	     struct err *e)
{
	struct loader l = { .in = in, .a = a, .notices = notices, .e = e };
	struct strings files = { 0 };
	struct vars v;
	int rc;

	vars_init(&v, NULL, &in->env, a);
	rc = load_env_files(
		&l, &(struct source){ .folder = str_or(in->project_folder, ""),
				      .vars = &v });
	add_listed(&v, a, &files);
	vars_fini(&v);
	if (rc == 0 && files.count == 0)
		rc = find_usual(&l, &files, &in->override);
	in->files = files.v;
	in->file_count = files.count;
	return rc;
}
