/* detach_keys.c - see detach_keys.h. */
#include "exec/session/detach_keys.h"

#include <errno.h>
#include <string.h>

#include "core/base/str.h"

#define CTRL "ctrl-"

/* Returns the key of len characters at s, or -1. */
static int
read_key(const char *s, size_t len)
{
	static const char others[] = "@[\\]^_";
	char c = s[len - 1];

	if (len == 1)
		return c;
	if (len != strlen(CTRL) + 1 || strncmp(s, CTRL, strlen(CTRL)) != 0)
		return -1;
	if ((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
	    strchr(others, c) != NULL)
		return c & 0x1f;
	return -1;
}

int
detach_keys_read(const char *text, struct detach_keys *ret, struct err *e)
{
	const char *at = str_empty(text) ? "ctrl-p,ctrl-q" : text;

	*ret = (struct detach_keys){ 0 };
	for (;;) {
		size_t len = strcspn(at, ",");
		int key = len > 0 ? read_key(at, len) : -1;

		if (key < 0 || ret->count == DETACH_KEYS_MAX)
			return err_set(e, -EINVAL,
				       "\"%.80s\" are not valid detach keys: "
				       "want up to %d, as in ctrl-p,ctrl-q",
				       text, DETACH_KEYS_MAX);
		ret->keys[ret->count++] = (char)key;
		if (at[len] == '\0')
			return 0;
		at += len + 1;
	}
}

bool
detach_keys_take(struct detach_keys *k, char *p, size_t *len)
{
	size_t all = k->held + *len;

	memmove(p + k->held, p, *len);
	memcpy(p, k->keys, k->held);
	k->held = 0;
	for (*len = 0; *len < all; ++*len) {
		size_t n = min_u64(k->count, all - *len);

		if (memcmp(p + *len, k->keys, n) != 0)
			continue;
		if (n == k->count)
			return true;
		k->held = n;
		return false;
	}
	return false;
}
