/* ssh_command.c - see ssh_command.h. */
#include "core/model/team/ssh_command.h"

#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/model/text.h"

/* Returns the length of NAME in "NAME=VALUE", or 0 for another word. */
static size_t
name_len(const char *word)
{
	size_t len = 0;

	while (str_is_alnum(word[len]) || word[len] == '_')
		len++;
	return word[len] == '=' && (word[0] < '0' || word[0] > '9') ? len : 0;
}

int
ssh_command_read(const char *text, struct arena *a, struct ssh_command *ret,
		 struct err *e)
{
	struct ssh_command c = { 0 };
	struct strings all;
	uint32_t at = 0;

	if (strlen(text) > SSH_COMMAND_MAX)
		return err_set(e, -EINVAL, "it is longer than %d bytes",
			       SSH_COMMAND_MAX);
	if (text_to_words(text, a, &all, e) < 0)
		return -EINVAL;
	for (; at < all.count && name_len(all.v[at]) > 0; at++) {
		const char *word = all.v[at];

		c.variables = kvs_with(&c.variables, a,
				       arena_strndup(a, word, name_len(word)),
				       word + name_len(word) + 1);
	}
	if (at < all.count &&
	    (str_eq(all.v[at], "swarm") || str_eq(all.v[at], "docker")))
		at++;
	c.words = (struct strings){ all.v + at, all.count - at };
	*ret = c;
	return 0;
}
