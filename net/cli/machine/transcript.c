/* transcript.c - reads the output of a remote shell; see transcript.h. */
#include "net/cli/machine/transcript.h"

#include <string.h>

enum transcript_mark
transcript_add(struct buf *text, char byte)
{
	const size_t len = strlen(TRANSCRIPT_MARK);

	if ((byte == TRANSCRIPT_DONE || byte == TRANSCRIPT_FAILED ||
	     byte == TRANSCRIPT_PASSWORD) &&
	    text->len >= len &&
	    memcmp(text->p + text->len - len, TRANSCRIPT_MARK, len) == 0) {
		text->len -= len;
		return (enum transcript_mark)byte;
	}
	if (text->len == TRANSCRIPT_MAX)
		buf_drop(text, TRANSCRIPT_MAX / 2);
	if (byte != '\0')
		buf_putc(text, byte);
	return TRANSCRIPT_MORE;
}

const char *
transcript_last_line(struct buf *text)
{
	const char *line;

	while (text->len > 0 &&
	       strchr("\r\n. ", text->p[text->len - 1]) != NULL)
		text->len--;
	line = strrchr(buf_cstr(text), '\n');
	return line != NULL ? line + 1 : text->p;
}
