/* err.c - see err.h. */
#include "core/base/err.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/str.h"

/* Truncates at a character boundary, so that the message stays valid UTF-8. */
static void
end_at(struct err *e, size_t len)
{
	e->msg[str_utf8_whole(e->msg, len)] = '\0';
}

int
err_set(struct err *e, int code, const char *fmt, ...)
{
	va_list ap;
	int len;

	check(code < 0);
	e->reason = 0;
	va_start(ap, fmt);
	len = vsnprintf(e->msg, sizeof(e->msg), fmt, ap);
	va_end(ap);
	if (len >= (int)sizeof(e->msg))
		end_at(e, sizeof(e->msg) - 1);
	return code;
}

int
err_wrap(struct err *e, int code, const char *fmt, ...)
{
	char inner[sizeof(e->msg)];
	va_list ap;
	size_t room, tail;
	int len;

	check(code < 0);
	memcpy(inner, e->msg, sizeof(inner));
	va_start(ap, fmt);
	len = vsnprintf(e->msg, sizeof(e->msg), fmt, ap);
	va_end(ap);
	if (len < 0 || (size_t)len + 3 > sizeof(e->msg)) {
		end_at(e, strlen(e->msg));
		return code;
	}
	memcpy(e->msg + len, ": ", 3);
	room = sizeof(e->msg) - (size_t)len - 3;
	tail = strnlen(inner, room);
	memcpy(e->msg + len + 2, inner, tail);
	end_at(e, (size_t)len + 2 + tail);
	return code;
}
