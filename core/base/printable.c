/* printable.c - see printable.h. */
#include "core/base/printable.h"

#include <string.h>

#include "core/base/str.h"

size_t
printable_control_len(const char *s)
{
	const unsigned char *c = (const unsigned char *)s;

	if (c[0] < ' ' || c[0] == 0x7f)
		return 1;
	if (c[0] == 0xc2 && c[1] < 0xa0)
		return strnlen(s, 2);
	if (c[0] == 0xe2 && ((c[1] == 0x80 && c[2] >= 0xa8 && c[2] <= 0xae) ||
			     (c[1] == 0x81 && c[2] >= 0xa6 && c[2] <= 0xa9)))
		return 3;
	return 0;
}

const char *
printable_line(struct arena *a, const char *text, char replacement)
{
	const char *from = text;
	char *ret, *to;

	while (from != NULL && *from >= ' ' && *from <= '~')
		from++;
	if (from == NULL || *from == '\0')
		return text;
	ret = to = arena_alloc(a, strlen(text) + 1);
	for (size_t len; *text != '\0'; text += max_u64(len, 1)) {
		len = str_utf8_len(text, strnlen(text, 4));
		if (len == 0 || printable_control_len(text) > 0)
			*to++ = replacement;
		else
			to = mempcpy(to, text, len);
	}
	*to = '\0';
	return ret;
}
