/* trace_format.c - see trace_format.h. */
#include "exec/copier/tracker/trace_format.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define COMMIT_AT 8
#define DATA_AT 16
#define PAGE_BYTES_MAX (1U << 20)
/* In the commit field: */
#define LEN_MASK ((1U << 27) - 1)
#define HAS_LOST (1U << 31)
/* The lowest five bits of a record. 1 to 28 are its length in words. */
#define TYPE_MASK 31
enum { TYPE_LONG = 0, TYPE_PADDING = 29 };

/* Reads the number that follows the label in this line. */
static bool
read_number(const char *line, const char *label, uint32_t *ret)
{
	const char *at = strstr(line, label);
	unsigned long n;
	char *end;

	if (at == NULL || at > line + strcspn(line, "\n"))
		return false;
	at += strlen(label);
	n = strtoul(at, &end, 10);
	*ret = (uint32_t)n;
	return end > at && n <= PAGE_BYTES_MAX;
}

bool
trace_format_id(const char *text, uint16_t *ret)
{
	const char *line = strstr(text, "\nID:");
	uint32_t id;

	if (line == NULL || !read_number(line + 1, "ID:", &id))
		return false;
	*ret = (uint16_t)id;
	return id == *ret;
}

bool
trace_format_field(const char *text, const char *name, struct trace_field *ret)
{
	char label[64];
	const char *line;

	snprintf(label, sizeof(label), " %s;\toffset:", name);
	line = strstr(text, label);
	return line != NULL && read_number(line, "\toffset:", &ret->offset) &&
	       read_number(line, "\tsize:", &ret->size);
}

bool
trace_format_read_events(const char *stats, uint64_t *ret)
{
	static const char label[] = "\nread events:";
	const char *at = strstr(stats, label);
	char *end;

	if (at == NULL)
		return false;
	at += strlen(label);
	*ret = strtoull(at, &end, 10);
	return end > at;
}

size_t
trace_format_page_bytes(const char *header_page, const char *header_event)
{
	static const char *const known[] = { "type_len    :    5 bits",
					     "padding     : type == 29",
					     "time_extend : type == 30",
					     "data max type_len  == 28" };
	struct trace_field commit, data;

	for (size_t i = 0; i < ARRAY_LEN(known); i++)
		if (strstr(header_event, known[i]) == NULL)
			return 0;
	if (!trace_format_field(header_page, "commit", &commit) ||
	    !trace_format_field(header_page, "data", &data) ||
	    commit.offset != COMMIT_AT || data.offset != DATA_AT)
		return 0;
	return DATA_AT + data.size;
}

bool
trace_record_get(struct trace_record r, struct trace_field f, uint64_t *ret)
{
	*ret = 0;
	if (f.size == 0 || f.size > sizeof(*ret) ||
	    (uint64_t)f.offset + f.size > r.len)
		return false;
	memcpy(ret, r.p + f.offset, f.size);
	return true;
}

static uint32_t
word_at(const uint8_t *p)
{
	uint32_t word;

	memcpy(&word, p, sizeof(word));
	return word;
}

/* Returns the length of the record at p, which has at least two words. */
static uint64_t
record_len(const uint8_t *p)
{
	const uint32_t type = word_at(p) & TYPE_MASK;

	if (type == TYPE_LONG || type == TYPE_PADDING)
		return 4 + (uint64_t)word_at(p + 4);
	return type < TYPE_PADDING ? 4 + 4 * type : 8;
}

/* Padding without a time ends the page. */
bool
trace_page_read(const uint8_t *page, size_t len,
		bool (*take)(void *ctx, struct trace_record r), void *ctx)
{
	const uint32_t commit = len >= DATA_AT ? word_at(page + COMMIT_AT) : 0;
	const size_t end = DATA_AT + (commit & LEN_MASK);
	bool is_whole = (commit & HAS_LOST) == 0;

	if (end > len)
		return false;
	for (size_t at = DATA_AT, own; at < end; at += own) {
		const uint8_t *p = page + at;
		size_t head;

		if (end - at >= 4 && word_at(p) == TYPE_PADDING)
			break;
		own = end - at >= 8 ? record_len(p) : 0;
		if (own < 8 || own > end - at)
			return false;
		head = (word_at(p) & TYPE_MASK) == TYPE_LONG ? 8 : 4;
		if ((word_at(p) & TYPE_MASK) < TYPE_PADDING)
			is_whole &= take(ctx, (struct trace_record){
						      p + head, own - head });
	}
	return is_whole;
}
