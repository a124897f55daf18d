/* detach_keys.h - detects the key sequence with which a user detaches from a
 * running command. Pure. */
#ifndef EXEC_SESSION_DETACH_KEYS_H
#define EXEC_SESSION_DETACH_KEYS_H

#include "core/base/err.h"

#define DETACH_KEYS_MAX 16

struct detach_keys {
	char keys[DETACH_KEYS_MAX];
	size_t count;
	size_t held; /* keys that were typed, and not passed on yet */
};

/* Reads "ctrl-p,ctrl-q": letters, or ctrl- with a letter or one of @[\]^_. NULL
 * or "" means these two. Fails with -EINVAL. */
int detach_keys_read(const char *text, struct detach_keys *ret, struct err *e);

/*
 * Looks for the keys in the *len bytes at p, which has room for DETACH_KEYS_MAX
 * more. Returns true if they were typed; *len bytes came before them. Keys that
 * may start the sequence are held back until the next call.
 */
bool detach_keys_take(struct detach_keys *k, char *p, size_t *len);

#endif
