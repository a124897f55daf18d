/* resolv_conf.c - see resolv_conf.h. */
#include "core/overlay/resolv_conf.h"

#include <string.h>

#include "core/base/str.h"

#define BLANKS " \t\r"
#define WORDS_MAX 64 /* of each list */

/* Returns NULL at the end of the line. */
static const char *
next_word(const char **at, struct arena *a)
{
	const char *word = *at + strspn(*at, BLANKS);
	size_t len = strcspn(word, BLANKS "\n");

	*at = word + len;
	return len > 0 ? arena_strndup(a, word, len) : NULL;
}

static void
add_words(const char **at, uint32_t count_max, struct arena *a,
	  struct strings *to)
{
	const char *word;

	while (count_max-- > 0 && to->count < WORDS_MAX &&
	       (word = next_word(at, a)) != NULL)
		strings_add(to, a, word);
}

struct resolv_conf
resolv_conf_read(const char *text, struct arena *a)
{
	struct resolv_conf c = { 0 };

	while (*text != '\0') {
		const char *key = next_word(&text, a);

		if (str_eq(key, "nameserver")) {
			add_words(&text, 1, a, &c.nameservers);
		} else if (str_eq(key, "options")) {
			add_words(&text, WORDS_MAX, a, &c.options);
		} else if (str_eq(key, "search") || str_eq(key, "domain")) {
			c.search = (struct strings){ 0 };
			add_words(&text, WORDS_MAX, a, &c.search);
		}
		text += strcspn(text, "\n");
		text += *text == '\n';
	}
	return c;
}
