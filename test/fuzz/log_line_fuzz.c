/*
 * log_line_fuzz.c - any bytes as a log line: a parsed line must stay the same
 * when it is written and parsed again. Any output of a container must be
 * writable too. The same bytes are read as a frame from another node, and as
 * the name of a kept log.
 */
#include <stdint.h>
#include <string.h>

#include "core/agent/kept_logs.h"
#include "core/base/check.h"
#include "core/protocol/log_frame.h"
#include "exec/log/split.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void
round_trip(const struct log_line *line)
{
	struct buf text = { 0 }, scratch = { 0 }, again = { 0 };
	struct log_line first, second;

	log_line_write(line, &text);
	check(text.p[text.len - 1] == '\n');
	check(memchr(text.p, '\n', text.len - 1) == NULL);
	check(log_line_read(text.p, text.len - 1, &scratch, &first));
	check(first.err == line->err);
	buf_clear(&text);
	log_line_write(&first, &text);
	check(log_line_read(text.p, text.len - 1, &again, &second));
	check(first.len == second.len);
	check(memcmp(first.log, second.log, first.len) == 0);
	buf_fini(&text);
	buf_fini(&scratch);
	buf_fini(&again);
}

static void
read_others(const uint8_t *data, size_t size)
{
	owned(buf_fini) struct buf name = { 0 };
	struct log_frame f;
	struct kept_log k;

	if (log_frame_read(data, size, &f))
		check(OUTPUT_HEAD + f.time_len <= f.len && f.len <= size);
	buf_put(&name, data, size);
	if (kept_log_parse(buf_cstr(&name), &k))
		check(strchr(buf_cstr(&name), '/') == NULL);
}

/* The messages for a log driver have all bytes of the output but newlines. */
static void
check_split(const char *p, size_t size)
{
	struct log_split s = { .max = 8 };
	struct log_message m;
	size_t left = 0;

	for (size_t at = 0; at < size; at++)
		left += p[at] != '\n';
	for (size_t at = 0; at < size; at += 5) {
		log_split_put(&s, p + at, min_u64(size - at, 5));
		if (at + 5 >= size)
			log_split_end(&s);
		while (log_split_next(&s, &m)) {
			check(m.line.len <= s.max);
			left -= m.line.len;
		}
	}
	check(left == 0);
	buf_fini(&s.text);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct buf scratch = { 0 };
	struct log_line line;

	check_split((const char *)data, size);
	if (size <= LOG_PART_MAX) {
		line = (struct log_line){ .log = (const char *)data,
					  .len = size,
					  .err = size % 2 == 1 };
		round_trip(&line);
	}
	if (log_line_read((const char *)data, size, &scratch, &line) &&
	    line.len <= LOG_PART_MAX)
		round_trip(&line);
	buf_fini(&scratch);
	read_others(data, size);
	return 0;
}
