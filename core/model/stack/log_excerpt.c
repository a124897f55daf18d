/* log_excerpt.c - see log_excerpt.h. */
#include "core/model/stack/log_excerpt.h"

#include <string.h>

struct strings
log_excerpt(const struct strings *lines)
{
	uint32_t count = 0, entries = 0;
	size_t bytes = 0;

	while (count < lines->count && count < LOG_EXCERPT_LINES_MAX &&
	       entries < LOG_EXCERPT_ENTRIES) {
		const char *line = lines->v[lines->count - count - 1];

		bytes += strlen(line);
		if (bytes > LOG_EXCERPT_BYTES_MAX &&
		    count >= LOG_EXCERPT_ENTRIES)
			break;
		entries += *line != ' ' && *line != '\t';
		count++;
	}
	if (count == 0)
		return (struct strings){ 0 };
	return (struct strings){ lines->v + lines->count - count, count };
}
