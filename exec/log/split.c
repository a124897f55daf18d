/* split.c - see split.h. */
#include "exec/log/split.h"

#include <string.h>

#include "core/base/str.h"

#define KEEP_BYTES 65536 /* of memory, after a long line */

void
log_gap_add(struct log_gap *g, const char *p, size_t len)
{
	for (size_t i = 0; i < len; i++) {
		g->torn = p[i] != '\n';
		g->newlines += !g->torn && g->newlines < UINT32_MAX - 1;
	}
}

uint32_t
log_split_gap(struct log_split *s, const struct log_gap *g)
{
	uint32_t lost = g->newlines + g->torn;

	if (lost == 0)
		return 0;
	lost -= s->skipping; /* that line was counted before */
	buf_clear(&s->text);
	s->at = s->seen = s->parts = 0;
	s->skipping = g->torn;
	return lost;
}

void
log_split_put(struct log_split *s, const char *p, size_t len)
{
	if (s->skipping) {
		const char *end = memchr(p, '\n', len);

		if (end == NULL)
			return;
		s->skipping = false;
		len -= (size_t)(end + 1 - p);
		p = end + 1;
	}
	if (s->at > 0)
		buf_drop(&s->text, s->at);
	s->seen -= s->at;
	s->at = 0;
	buf_put(&s->text, p, len);
}

void
log_split_end(struct log_split *s)
{
	if (s->at < s->text.len)
		buf_putc(&s->text, '\n');
}

static bool
needs_more(struct log_split *s)
{
	if (s->at == s->text.len && s->text.cap > KEEP_BYTES) {
		buf_fini(&s->text);
		s->at = s->seen = 0;
	}
	return false;
}

bool
log_split_next(struct log_split *s, struct log_message *ret)
{
	const char *end = NULL;
	size_t len;

	if (s->seen < s->text.len)
		end = memchr(s->text.p + s->seen, '\n', s->text.len - s->seen);
	s->seen = end != NULL ? (size_t)(end - s->text.p) : s->text.len;
	len = s->seen - s->at;
	if (end == NULL && len <= s->max)
		return needs_more(s);
	ret->line.log = s->text.p + s->at;
	ret->last_part = len <= s->max;
	if (ret->last_part) {
		ret->line.len = len;
		ret->part = s->parts > 0 ? s->parts + 1 : 0;
		s->parts = 0;
		s->at = ++s->seen;
		return true;
	}
	ret->line.len = str_utf8_whole(ret->line.log, s->max);
	ret->part = ++s->parts;
	s->at += ret->line.len;
	return true;
}
