/*
 * user_keys.h - the call by which a manager gives the users' keys to its sshd,
 * and the way from sshd to the daemon.
 *
 * RUN/users is the home of the account USER_ACCOUNT. Each key there runs only
 * "swarm system login ID", which connects to RUN/users/api/sock. Only the
 * account can reach that socket, and each connection begins with a line "ID
 * ADDRESS".
 */
#ifndef CORE_PROTOCOL_USER_KEYS_H
#define CORE_PROTOCOL_USER_KEYS_H

#include "core/protocol/call.h"

#define USERS_HOME "users"
#define USERS_SOCKET_DIR USERS_HOME "/api"
#define USERS_SOCKET_NAME "sock"
#define USERS_LINE_MAX 128

struct user_keys_order {
	struct kvs keys;   /* "TYPE BASE64" -> the ID of its user */
	const char *tried; /* one of them, to offer to sshd; or empty */
};
struct user_keys_result {
	const char *cause, *remedy; /* empty: nothing keeps the users out */
};
extern const struct call_kind user_keys_call;

#endif
