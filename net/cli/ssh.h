/* ssh.h - reaches other hosts and their daemons by the system's ssh. */
#ifndef NET_CLI_SSH_H
#define NET_CLI_SSH_H

#include <sys/types.h>

#include "core/base/arena.h"
#include "core/base/err.h"
#include "core/codec/type.h"

#define SSH_SCHEME "ssh://"
#define SSH_FAILED 255 /* ssh's status after an error of its own */
/* Options that override settings that users have for their interactive
 * logins. */
#define SSH_PLAIN "-oRemoteCommand=none", "-oClearAllForwardings=yes"

/* "ssh://[USER@]HOST[:PORT][/SOCKET]", where users have aliases for hosts in
 * ssh's configuration. */
struct ssh_address {
	const char *user; /* NULL: ssh decides */
	const char *host;
	const char *port; /* NULL: ssh decides */
	const char *path; /* the daemon's socket there; NULL: the usual one */
};

/* Returns "[USER@]HOST[:PORT]" as an address; other text with :// as it is. */
const char *ssh_url(const char *text, struct arena *a);
/* Fails with -EINVAL. The result is in a. */
int ssh_address_read(const char *text, struct arena *a, struct ssh_address *ret,
		     struct err *e);

/*
 * Runs "swarm system dial-stdio" there. Returns a socket that the daemon has
 * answered on. Otherwise the message is a sentence with the cause: ssh's error,
 * or that swarm is not installed, or that no daemon is running.
 */
int ssh_connect(const char *text, struct err *e);
/* Like ssh_connect() with short timeouts, for a caller that has other hosts to
 * try. */
int ssh_connect_soon(const char *text, struct err *e);

/* Returns the ConnectTimeout that the user's configuration has for the host, or
 * else usual_s. */
int ssh_timeout_s(const struct ssh_address *to, int usual_s);
/* The options that close a connection to an unresponsive host. */
#define SSH_TIMEOUTS(a, seconds)                                               \
	arena_printf(a, "-oConnectTimeout=%d", seconds),                       \
		arena_printf(a, "-oServerAliveInterval=%d", seconds)

/* A process of ssh. The caller sets the first two members. */
struct ssh {
	const char *text; /* the host, as given */
	struct ssh_address to;
	int fd;	  /* its stdin and stdout; 0: none */
	int said; /* a file in memory with its stderr */
	pid_t pid;
};

/* options is NULL or ends with NULL. The process ends with the calling thread.
 */
int ssh_start(struct ssh *s, const char *const *options,
	      const struct strings *command, struct err *e);
/* Makes reading and writing fd fail with EAGAIN after this time; 0: never. */
void ssh_set_timeout(const struct ssh *s, int seconds);
/* After fd has ended: returns the exit status, and the last line of stderr. */
int ssh_wait(struct ssh *s, struct err *ret_said);
/* Ends the process, if there is one. */
void ssh_close(struct ssh *s);
/* Makes the next ssh to this host log in again, even with ControlMaster. Open
 * sessions continue. */
void ssh_stop_sharing(const struct ssh *s);

/* Runs ssh on this terminal. Returns its exit status, or -errno. */
int ssh_run(const struct ssh_address *to, const char *const *options,
	    const struct strings *command, struct err *e);

#endif
