/* env_file.c - env_file_read(): see dotenv.h. */
#include <errno.h>
#include <string.h>

#include "core/base/map.h"
#include "core/base/str.h"
#include "core/base/text.h"
#include "core/compose/load/dotenv.h"
#include "core/codec/strings.h"

#define LITERAL_NAMES_MAX 10 /* in the notice */

struct env_file {
	const struct kvs *client;
	struct arena *a;
	struct strings *env; /* with room for all lines */
	struct map places;   /* in env->v, by name */
	struct strings literal;
};

static const char *
name_of(const struct env_file *f, const char *row)
{
	return arena_strndup(f->a, row, strcspn(row, "="));
}

static void
put(struct env_file *f, const char *name, const char *row)
{
	const char **place = map_get(&f->places, name);

	if (place == NULL) {
		place = &f->env->v[f->env->count++];
		map_put(&f->places, name, place);
	}
	*place = row;
}

/* Whether docker compose, which reads quotes and comments, reads another
 * value. */
static bool
is_literal(const char *value)
{
	return *value == '"' || *value == '\'' || strstr(value, " #") != NULL;
}

/* Returns the mistake in the line, or NULL. */
static const char *
read_line(struct env_file *f, const char *line)
{
	const char *name, *value;

	line += strspn(line, " \t");
	if (str_starts(line, "export ")) {
		line += strlen("export ");
		line += strspn(line, " \t");
	}
	if (*line == '\0' || *line == '#')
		return NULL;
	name = name_of(f, line);
	if (*name == '\0')
		return "no name before the \"=\"";
	if (strpbrk(name, " \t") != NULL)
		return "a blank in the name before the \"=\"";
	if (strchr(line, '=') != NULL) {
		if (is_literal(line + strlen(name) + 1))
			strings_add(&f->literal, f->a, name);
		put(f, name, line);
		return NULL;
	}
	value = kvs_get(f->client, name);
	if (value != NULL)
		put(f, name, arena_printf(f->a, "%s=%s", name, value));
	return NULL;
}

/* Makes room for a row of each line of text. */
static void
prepare(struct env_file *f, const char *text)
{
	size_t room = (size_t)f->env->count + 1;
	const char **v;

	for (const char *s = text; (s = strchr(s, '\n')) != NULL; s++)
		room++;
	v = arena_array(f->a, room, sizeof(*v));
	for (uint32_t i = 0; i < f->env->count; i++) {
		v[i] = f->env->v[i];
		map_put(&f->places, name_of(f, v[i]), &v[i]);
	}
	f->env->v = v;
}

static void
name_literals(const struct env_file *f, const char *file,
	      struct strings *notices)
{
	char *names = NULL;

	if (notices == NULL || f->literal.count == 0)
		return;
	for (uint32_t i = 0; i < f->literal.count && i < LITERAL_NAMES_MAX; i++)
		names = arena_printf(f->a, "%s%s%s", i > 0 ? names : "",
				     i > 0 ? ", " : "", f->literal.v[i]);
	strings_add(notices, f->a,
		    arena_printf(f->a,
				 "%s: quotes and comments are part of the "
				 "value: %s%s",
				 file, names,
				 f->literal.count > LITERAL_NAMES_MAX ? ", ..."
								      : ""));
}

int
env_file_read(const char *file, const void *bytes, size_t len,
	      const struct kvs *client, struct arena *a, struct strings *env,
	      struct strings *notices, struct err *e)
{
	struct env_file f = { .client = client, .a = a, .env = env };
	const char *why = NULL;
	size_t number = 1;
	char *text, *next;
	int rc = text_decode(file, bytes, len, a, &text, e);

	if (rc < 0)
		return rc;
	map_init(&f.places, 0);
	prepare(&f, text);
	for (char *line = text; line != NULL; line = next, number++) {
		next = strchr(line, '\n');
		if (next != NULL)
			*next++ = '\0';
		why = read_line(&f, line);
		if (why != NULL)
			break;
	}
	map_fini(&f.places);
	if (why != NULL)
		return err_set(e, -EINVAL, "%.150s:%zu: %s", file, number, why);
	name_literals(&f, file, notices);
	return 0;
}
