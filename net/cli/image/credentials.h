/*
 * credentials.h - logins for registries, kept as Docker's client keeps them: in
 * its config.json, or by the credential helper that the file names.
 */
#ifndef NET_CLI_IMAGE_CREDENTIALS_H
#define NET_CLI_IMAGE_CREDENTIALS_H

#include "core/base/arena.h"
#include "core/base/err.h"
#include "core/protocol/registry.h"

/* registry is as registry_host() returns it: "docker.io", "host:5000". */

/* Returns the X-Registry-Auth for a registry, or NULL if there is no login.
 * Warns on stderr if one cannot be read. */
const char *credentials_for(const char *registry, struct arena *a);

/* Returns 1 and the login, 0 if there is none, or -errno. */
int credentials_get(const char *registry, struct arena *a,
		    struct registry_auth *ret, struct err *e);
/* *ret_file is the file that has the login in clear text, or NULL. */
int credentials_store(const char *registry, const struct registry_auth *login,
		      struct arena *a, const char **ret_file, struct err *e);
/* Returns whether there was a login, or -errno. */
int credentials_erase(const char *registry, struct arena *a, struct err *e);

#endif
