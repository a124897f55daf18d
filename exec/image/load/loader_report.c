/*
 * loader_report.c - writes the progress of a load in the format of docker load.
 * Write errors are ignored: if the client has gone, the image is still loaded.
 */
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "core/base/json.h"
#include "exec/image/load/loader_impl.h"

#define ID_SHOWN 12

static void
say(struct loader *l, struct buf *line)
{
	size_t done = 0;

	buf_puts(line, "\r\n");
	while (l->config->out_fd >= 0 && done < line->len) {
		ssize_t n = write(l->config->out_fd, line->p + done,
				  line->len - done);

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			break;
		done += (size_t)n;
	}
	buf_fini(line);
}

static void
put_id(struct json *w, const char *hex)
{
	char shown[ID_SHOWN + 1];

	snprintf(shown, sizeof(shown), "%s", hex);
	json_put_str(w, "id", shown);
}

void
loader_say_layer(struct loader *l, const char *hex, uint64_t bytes)
{
	struct buf line = { 0 };
	struct json w = { .out = &line };

	if (l->config->quiet)
		return;
	json_open(&w, '{');
	json_put_str(&w, "status", "Loading layer");
	json_key(&w, "progressDetail");
	json_open(&w, '{');
	json_put_u64(&w, "current", bytes);
	json_put_u64(&w, "total", bytes);
	json_close(&w, '}');
	put_id(&w, hex);
	json_close(&w, '}');
	say(l, &line);
}

void
loader_say_status(struct loader *l, const char *id, const char *status)
{
	struct buf line = { 0 };
	struct json w = { .out = &line };

	json_open(&w, '{');
	json_put_str(&w, "status", status);
	if (id != NULL) {
		json_key(&w, "progressDetail");
		json_raw(&w, "{}");
		put_id(&w, id);
	}
	json_close(&w, '}');
	say(l, &line);
}

void
loader_say_stream(struct loader *l, const char *fmt, ...)
{
	struct buf line = { 0 };
	struct json w = { .out = &line };
	va_list ap;

	va_start(ap, fmt);
	json_open(&w, '{');
	json_put_str(&w, "stream", arena_vprintf(&l->a, fmt, ap));
	json_close(&w, '}');
	va_end(ap);
	say(l, &line);
}

void
loader_say_error(struct loader *l, const char *why)
{
	loader_say_refusal(l, 0, why);
}

void
loader_say_refusal(struct loader *l, int status, const char *why)
{
	struct buf line = { 0 };
	struct json w = { .out = &line };

	json_open(&w, '{');
	json_key(&w, "errorDetail");
	json_open(&w, '{');
	if (status != 0)
		json_put_i64(&w, "code", status);
	json_put_str(&w, "message", why);
	json_close(&w, '}');
	json_put_str(&w, "error", why);
	json_close(&w, '}');
	say(l, &line);
}
