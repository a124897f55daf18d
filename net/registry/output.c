/* output.c - see output.h. */
#include "net/registry/output.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "core/base/ustar.h"
#include "exec/os/clock.h"
#include "exec/os/message.h"

#define PROGRESS_MS 100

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

/* ---- reports ------------------------------------------------------------- */

/* Errors are ignored: if the daemon has hung up, the work is cancelled. */
void
output_report(struct output *o, const struct image_report *r)
{
	(void)message_send(o->report_fd, &image_report_type, r);
}

void
output_status(struct output *o, const char *id, const char *status)
{
	output_report(o, &(struct image_report){ .news = NEWS_STATUS,
						 .id = id,
						 .text = status });
}

void
output_progress(struct output *o, enum image_news news, const char *id,
		uint64_t done, uint64_t size)
{
	uint64_t now_ms = clock_mono_ms();

	if (now_ms - o->progress_ms < PROGRESS_MS)
		return;
	o->progress_ms = now_ms;
	output_report(o, &(struct image_report){ .news = (int)news,
						 .id = id,
						 .done = done,
						 .size = size });
}
