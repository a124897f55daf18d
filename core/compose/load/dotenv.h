/* dotenv.h - files with variables, a NAME=VALUE a line. Their bytes may have
 * any encoding that core/base/text.h knows. */
#ifndef CORE_COMPOSE_LOAD_DOTENV_H
#define CORE_COMPOSE_LOAD_DOTENV_H

#include "core/compose/load/vars.h"

/*
 * Reads .env and the files of --env-file, as docker compose does: values may be
 * in quotes, and in double quotes have escape sequences and several lines;
 * " #" begins a comment; "export" may stand before a name; variables are filled
 * in, except in single quotes. A later value replaces an earlier one of
 * v->files. Fails with -EINVAL and "FILE:LINE: ...".
 */
int dotenv_read(const char *file, const void *bytes, size_t len, struct vars *v,
		struct err *e);

/*
 * Reads an env_file of a service, as docker stack deploy does: the value is the
 * rest of the line as it stands. "export" may stand before the name. A NAME
 * alone has its value from client, and is left out if that has none. A value
 * replaces an earlier one of env, whose texts are NAME=VALUE. notices may be
 * NULL; it gets a line that names the values for which docker compose has other
 * rules. Everything is in a.
 */
int env_file_read(const char *file, const void *bytes, size_t len,
		  const struct kvs *client, struct arena *a,
		  struct strings *env, struct strings *notices, struct err *e);

#endif
