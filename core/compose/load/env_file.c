/* env_file.c - env_file_read(): see dotenv.h. */
#include <errno.h>
#include <string.h>

#include "core/base/map.h"
#include "core/base/str.h"
#include "core/base/text.h"
#include "core/compose/load/dotenv.h"
#include "core/codec/strings.h"

#define DIFFERENT_MAX 5

struct env_file {
	const struct kvs *client;
	struct arena *a;
	struct strings *env;	/* with room for all lines */
	struct map places;	/* in env->v, by name */
	struct strings *unlike; /* or NULL */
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

/* Returns whether docker compose, which knows quotes, comments and variables
 * and drops blanks, reads another value. */
static bool
is_read_differently(const char *value)
{
	if (*value == '\0')
		return false;
	return strchr("\"' \t", *value) != NULL ||
	       strchr(" \t", value[strlen(value) - 1]) != NULL ||
	       strstr(value, " #") != NULL || strchr(value, '$') != NULL;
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
		return "a space in the name before the \"=\"";
	if (strchr(line, '=') != NULL) {
		if (f->unlike != NULL && f->unlike->count < DIFFERENT_MAX &&
		    is_read_differently(line + strlen(name) + 1))
			strings_add(f->unlike, f->a, name);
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

int
env_file_read(const char *file, const void *bytes, size_t len,
	      const struct kvs *client, struct arena *a, struct strings *env,
	      struct strings *unlike, struct err *e)
{
	struct env_file f = {
		.client = client, .a = a, .env = env, .unlike = unlike
	};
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
	return 0;
}
