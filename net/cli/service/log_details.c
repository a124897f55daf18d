/* log_details.c - see log_details.h. */
#include "net/cli/service/log_details.h"

#include <string.h>

#include "core/base/str.h"
#include "core/protocol/log_frame.h"

#define DETAILS_MAX 256 /* k=v pairs of a line */

static int
hex_digit(char c)
{
	if (c >= '0' && c <= '9')
		return c - '0';
	c |= 0x20;
	return c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1;
}

/* Decodes in place; '+' is a blank. */
static void
unescape(char *s)
{
	char *to = s;

	for (; *s != '\0'; s++) {
		if (s[0] == '%' && hex_digit(s[1]) >= 0 &&
		    hex_digit(s[2]) >= 0) {
			*to++ = (char)(hex_digit(s[1]) * 16 + hex_digit(s[2]));
			s += 2;
			continue;
		}
		*to++ = *s == '+' ? ' ' : *s;
	}
	*to = '\0';
}

void
log_details_read(char *text, struct details *ret)
{
	char *next;

	*ret = (struct details){ .node_id = "",
				 .service_id = "",
				 .task_id = "" };
	for (int i = 0; text != NULL && *text && i < DETAILS_MAX;
	     i++, text = next) {
		char *value;

		next = strchr(text, ',');
		if (next != NULL)
			*next++ = '\0';
		value = strchr(text, '=');
		if (value == NULL)
			continue;
		*value++ = '\0';
		unescape(text);
		unescape(value);
		if (str_eq(text, "com.docker.swarm.node.id"))
			ret->node_id = value;
		else if (str_eq(text, "com.docker.swarm.service.id"))
			ret->service_id = value;
		else if (str_eq(text, "com.docker.swarm.task.id"))
			ret->task_id = value;
		else if (str_eq(text, LOG_DETAIL_SLOT))
			ret->slot = value;
		else
			buf_printf(&ret->others, "%s%s=%s",
				   ret->others.len ? "," : "", text, value);
	}
}
