/* tls_flags.h - --tlsverify and the flags that go with it, for the client and
 * the daemon. */
#ifndef NET_CLI_TLS_FLAGS_H
#define NET_CLI_TLS_FLAGS_H

#include "core/protocol/tcp_api.h"
#include "net/cli/command.h"

/* Returns the files that the flags name, or Docker's: in $DOCKER_CERT_PATH or
 * ~/.docker. NULL: neither --tlsverify nor $DOCKER_TLS_VERIFY is given. */
const struct tls_files *tls_flags(const struct parsed *p, struct arena *a);

#endif
