/* sshd.h - checks that sshd allows only key-based logins to the users' account.
 * A shell in that account could act as any user. */
#ifndef CORE_MODEL_TEAM_SSHD_H
#define CORE_MODEL_TEAM_SSHD_H

#include "core/base/arena.h"
#include "core/codec/strings.h"

struct sshd_facts {
	const char *settings; /* the output of "sshd -T" for the account */
	const char *groups;   /* its groups, space-separated; NULL: unknown */
	/* "x" and the first byte of its field in /etc/shadow; NULL: unknown. */
	const char *password;
	const char *home;
	bool has_expired; /* the account */
	bool is_absent;	  /* no sshd runs or listens */
	const char
		*trial; /* what "ssh -v" said when it offered a key; or NULL */
	struct strings keys; /* "TYPE BASE64" */
};

/* Returns the cause of a problem and sets its remedy, or returns NULL. */
const char *sshd_trouble(const struct sshd_facts *f, struct arena *a,
			 const char **ret_remedy);

/* Returns an address on which sshd listens, such as "0.0.0.0:22", or
 * NULL. */
const char *sshd_address(const struct sshd_facts *f, struct arena *a);

#endif
