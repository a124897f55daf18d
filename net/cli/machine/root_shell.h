/*
 * root_shell.h - a shell of root on another host, over one connection of ssh,
 * with the functions of install.sh. Commands, files and sudo's password all go
 * to its standard input. A shell reads ahead, so each is sent only after the
 * host has printed a mark. Errors are in m->e.
 */
#ifndef NET_CLI_MACHINE_ROOT_SHELL_H
#define NET_CLI_MACHINE_ROOT_SHELL_H

#include "net/cli/machine/fleet.h"

int root_shell_open(struct machine *m);

/* Runs a command; m->output gets what it prints. If its status is not 0, fails
 * with -ECHILD and its last line. */
int root_shell_run(struct machine *m, const char *fmt, ...) printf_like(2, 3);
/* Returns 1 or 0 for a command that is true or false, or -errno. */
int root_shell_test(struct machine *m, const char *command);
/* Stores content as "$file", whose name ends with the suffix. The shell deletes
 * it when it ends. */
int root_shell_upload(struct machine *m, const char *suffix,
		      const struct buf *content);

/* Returns install.sh with the variables that it needs. */
const char *root_shell_script(struct arena *a);

#endif
