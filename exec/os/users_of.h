/* users_of.h - finds a process that uses the files below a directory. */
#ifndef EXEC_OS_USERS_OF_H
#define EXEC_OS_USERS_OF_H

#include "core/base/arena.h"

/* Returns for example "process 812 (postgres)", in a; or NULL. It has a file
 * there open, works there, or has mounted a part, as a container does. This
 * process does not count. dir has no symbolic links. */
const char *users_of(const char *dir, struct arena *a);

#endif
