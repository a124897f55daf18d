/* output.c - writes archives and progress lines; see output.h. */
#include "net/registry/output.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "core/base/json.h"
#include "core/base/str.h"
#include "core/base/ustar.h"
#include "core/protocol/registry.h"
#include "exec/os/clock.h"

#define SAY_EVERY_MS 100
#define ID_SHOWN 12

/* ---- the archive ------------------------------------------------------ */

int
output_piece(struct output *o, const void *p, size_t len, struct err *e)
{
	const char *at = p;

	while (len > 0) {
		ssize_t n = write(o->archive_fd, at, len);

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			return err_set(e, -ECANCELED,
				       "the image is not read: %s",
				       strerror(errno));
		at += n;
		len -= (size_t)n;
	}
	return 0;
}

int
output_file(struct output *o, const char *name, uint64_t size, struct err *e)
{
	char head[USTAR_BLOCK];

	if (size >= USTAR_SIZE_MAX)
		return err_set(e, -EFBIG, "\"%.100s\" has %llu bytes", name,
			       (unsigned long long)size);
	ustar_head(head, name, size);
	return output_piece(o, head, sizeof(head), e);
}

int
output_file_end(struct output *o, uint64_t size, struct err *e)
{
	static const char zeros[USTAR_BLOCK];

	return output_piece(o, zeros, ustar_padding(size), e);
}

int
output_end(struct output *o, struct err *e)
{
	static const char zeros[2 * USTAR_BLOCK];

	return output_piece(o, zeros, sizeof(zeros), e);
}

/* ---- progress lines -------------------------------------------------- */

static void
put_id(struct json *w, const char *id)
{
	char shown[ID_SHOWN + 1];

	if (str_starts(id, "sha256:"))
		id += strlen("sha256:");
	snprintf(shown, sizeof(shown), "%s", id);
	json_put_str(w, "id", shown);
}

/* Write errors are ignored: if the client has gone, the pull is cancelled. */
static void
write_line(struct output *o, struct buf *line)
{
	buf_puts(line, "\r\n");
	if (write(o->lines_fd, line->p, line->len) < 0)
		o->said_ms = 0;
	buf_fini(line);
}

static void
say(struct output *o, const char *id, const char *status, uint64_t size)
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
	/* Docker's client ignores this field. */
	if (size > 0)
		json_put_u64(&w, "size", size);
	json_close(&w, '}');
	write_line(o, &line);
}

void
output_say(struct output *o, const char *id, const char *status)
{
	say(o, id, status, 0);
}

void
output_layer(struct output *o, const char *id, uint64_t size)
{
	say(o, id, "Pulling fs layer", size);
}

static void
say_progress(struct output *o, const char *id, const char *status,
	     const struct pull_detail *d)
{
	struct buf line = { 0 };
	struct json w = { .out = &line };
	uint64_t now_ms = clock_mono_ms();

	if (now_ms - o->said_ms < SAY_EVERY_MS)
		return;
	o->said_ms = now_ms;
	json_open(&w, '{');
	json_put_str(&w, "status", status);
	json_key(&w, "progressDetail");
	json_open(&w, '{');
	json_put_u64(&w, "current", d->current);
	json_put_u64(&w, "total", d->total);
	json_close(&w, '}');
	put_id(&w, id);
	json_close(&w, '}');
	write_line(o, &line);
}

void
output_progress(struct output *o, const char *id, uint64_t current,
		uint64_t total)
{
	say_progress(o, id, "Downloading",
		     &(struct pull_detail){ current, total });
}

void
output_pushing(struct output *o, const char *id, uint64_t current,
	       uint64_t total)
{
	say_progress(o, id, "Pushing", &(struct pull_detail){ current, total });
}

void
output_pushed(struct output *o, const char *tag, const char *digest,
	      uint64_t size)
{
	struct buf text = { 0 }, line = { 0 };
	struct json w = { .out = &line };

	buf_printf(&text, "%s: digest: %s size: %llu", tag, digest,
		   (unsigned long long)size);
	output_say(o, NULL, buf_cstr(&text));
	buf_fini(&text);
	json_open(&w, '{');
	json_key(&w, "progressDetail");
	json_raw(&w, "{}");
	json_key(&w, "aux");
	json_open(&w, '{');
	json_put_str(&w, "Tag", tag);
	json_put_str(&w, "Digest", digest);
	json_put_u64(&w, "Size", size);
	json_close(&w, '}');
	json_close(&w, '}');
	write_line(o, &line);
}
