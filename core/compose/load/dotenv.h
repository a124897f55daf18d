/* dotenv.h - files with variables, a NAME=VALUE a line. Their bytes may have
 * any encoding that core/base/text.h knows. */
#ifndef CORE_COMPOSE_LOAD_DOTENV_H
#define CORE_COMPOSE_LOAD_DOTENV_H

#include "core/compose/load/vars.h"

/*
 * Reads .env and the files of --env-file, as docker compose does: values may be
 * in quotes, and in double quotes have escape sequences and several lines; " #"
 * begins a comment; "export" may precede a name; variables are expanded, except
 * in single quotes. A later value replaces an earlier one of v->files. Fails
 * with -EINVAL and "FILE:LINE: ...".
 */
int dotenv_read(const char *file, const void *bytes, size_t len, struct vars *v,
		struct err *e);

/* Like dotenv_read(), for a service's env_file. Appends NAME=VALUE to env for
 * each line. A bare NAME takes its value from v, and is skipped if v has
 * none. */
int dotenv_read_rows(const char *file, const struct bytes *text, struct vars *v,
		     struct strings *env, struct err *e);

/*
 * Reads an env_file of a service, as docker stack deploy does: the value is the
 * rest of the line verbatim. "export" may precede the name. A bare NAME takes
 * its value from client, and is skipped if client has none. A value replaces an
 * earlier one of env, whose texts are NAME=VALUE. unlike may be NULL; it gets
 * the names of the first values that docker compose reads differently.
 * Everything is in a.
 */
int env_file_read(const char *file, const void *bytes, size_t len,
		  const struct kvs *client, struct arena *a,
		  struct strings *env, struct strings *unlike, struct err *e);

#endif
