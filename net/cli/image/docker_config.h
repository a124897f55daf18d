/* docker_config.h - Docker's config.json, which its client, this one and other
 * programs share. Unknown entries are preserved. */
#ifndef NET_CLI_IMAGE_DOCKER_CONFIG_H
#define NET_CLI_IMAGE_DOCKER_CONFIG_H

#include <jansson.h>

#include "core/base/arena.h"
#include "core/base/err.h"

/*
 * Reads $DOCKER_CONFIG/config.json or ~/.docker/config.json. The caller
 * releases *ret with json_decref(); it is an empty object if there is no such
 * file. path is in a. Fails with -EINVAL if the file is not a JSON object.
 */
int docker_config_read(struct arena *a, const char **ret_path, json_t **ret,
		       struct err *e);

/* Replaces the file, which only its owner may read, or leaves it unchanged. */
int docker_config_write(const char *path, const json_t *config, struct err *e);

#endif
