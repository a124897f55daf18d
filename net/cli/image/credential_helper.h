/* credential_helper.h - programs that keep logins for Docker's client, such as
 * docker-credential-pass. */
#ifndef NET_CLI_IMAGE_CREDENTIAL_HELPER_H
#define NET_CLI_IMAGE_CREDENTIAL_HELPER_H

#include "core/base/buf.h"
#include "core/base/err.h"

/*
 * Runs "docker-credential-NAME VERB" with input on its stdin, and appends what
 * it writes to stdout, at most 64 KiB. It is killed after two minutes: it may
 * have to ask the user for a passphrase. Fails with -ENOENT if it has no
 * credentials for that registry.
 */
int credential_helper(const char *name, const char *verb, const char *input,
		      struct buf *ret, struct err *e);

#endif
