/* ssh_key.h - reads public keys in the format of OpenSSH's .pub files. */
#ifndef CORE_MODEL_TEAM_SSH_KEY_H
#define CORE_MODEL_TEAM_SSH_KEY_H

#include "core/model/team/user.h"

#define SSH_KEYS_MAX 16
#define SSH_KEYS_BYTES_MAX 65536

/* Reads one key from each line that is not empty or a comment. Each result has
 * only the key's type and its base64, so it cannot carry an option into
 * authorized_keys. Fails with -EINVAL, and a reason that quotes nothing. */
int ssh_keys_read(const char *text, struct arena *a, struct user_keys *ret,
		  struct err *e);

#endif
