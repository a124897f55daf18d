/* ssh.h - connects to the daemon of another host with that host's ssh. */
#ifndef NET_CLI_SSH_H
#define NET_CLI_SSH_H

#include "core/base/arena.h"
#include "core/base/err.h"

#define SSH_SCHEME "ssh://"

/* "ssh://[USER@]HOST[:PORT][/SOCKET]", where users have aliases for hosts in
 * ssh's configuration. */
struct ssh_address {
	const char *user; /* NULL: ssh decides */
	const char *host;
	const char *port; /* NULL: ssh decides */
	const char *path; /* the daemon's socket there; NULL: the usual one */
};

/* Fails with -EINVAL. The result is in a. */
int ssh_address_read(const char *text, struct arena *a, struct ssh_address *ret,
		     struct err *e);

/*
 * Runs "swarm system dial-stdio" there. Returns a socket that the daemon has
 * answered on. Otherwise the message is a sentence with the cause: what ssh
 * says, or that there is no swarm, or no daemon.
 */
int ssh_connect(const char *text, struct err *e);

#endif
