/* saved.h - loads an image that a builder has saved, without the layers that
 * the daemon has. */
#ifndef NET_CLI_IMAGE_SAVED_H
#define NET_CLI_IMAGE_SAVED_H

#include <jansson.h>

#include "net/cli/command.h"

struct saved_result {
	uint32_t layer_count, sent_count;
	uint64_t sent_bytes;
};

/* fd is a file with one image in the format of docker save. The image gets the
 * name, which has a tag. */
int saved_load(struct cli *cli, int fd, const char *name,
	       struct saved_result *ret, struct err *e);

/* Returns whether the daemon's image of that name is the one that "docker image
 * inspect" has described. */
bool saved_is_loaded(struct cli *cli, const char *name, const json_t *theirs);

/* load.c: sends an archive to the daemon, and prints nothing. name is that of
 * its image, or NULL. */
int image_load_stream(struct cli *cli, const char *name,
		      ssize_t (*source)(void *ctx, void *p, size_t cap,
					struct err *e),
		      void *ctx, struct err *e);

#endif
