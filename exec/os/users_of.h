/* users_of.h - finds a process that uses the files below a directory. */
#ifndef EXEC_OS_USERS_OF_H
#define EXEC_OS_USERS_OF_H

#include "core/base/arena.h"

/* Returns a process that uses dir, such as "process 812 (postgres)", in a, or
 * NULL. A process uses dir if it has a file there open, has its working
 * directory there, or has mounted a part of it, as a container does. The
 * calling process is ignored. dir must contain no symbolic links. */
const char *users_of(const char *dir, struct arena *a);

#endif
