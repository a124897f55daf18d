/* pull.h - pulls an image for another command. */
#ifndef NET_CLI_IMAGE_PULL_H
#define NET_CLI_IMAGE_PULL_H

#include "net/cli/command.h"

/* Pulls to the daemon's node with the user's login, and prints nothing. */
int image_pull_quietly(struct cli *cli, const char *name, struct err *e);

#endif
