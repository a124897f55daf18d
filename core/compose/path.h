/* path.h - paths in compose files. */
#ifndef CORE_COMPOSE_PATH_H
#define CORE_COMPOSE_PATH_H

#include "core/compose/compose.h"

/* Returns the folder of the first file, at which relative paths start. */
const char *compose_folder(const struct compose_input *in, struct arena *a);
/* Returns an absolute path without "." and "..". "~" is the client's home. An
 * absolute path is returned as it is. */
const char *compose_path(const char *folder, const char *home, const char *path,
			 struct arena *a);
/* Returns whether the context of a build is on a server, not in a folder. */
bool compose_is_address(const char *context);

#endif
