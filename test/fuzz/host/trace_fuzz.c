/* trace_fuzz.c - the descriptions of events in tracefs, and its pages. */
#include "core/base/check.h"
#include "core/base/arena.h"
#include "exec/copier/tracker/trace_format.h"

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t len);

static bool
take(void *ctx, struct trace_record r)
{
	uint64_t value;

	check(r.len == 0 ||
	      trace_record_get(r,
			       (struct trace_field){ (uint32_t)r.len - 1, 1 },
			       &value));
	return trace_record_get(r, *(const struct trace_field *)ctx, &value);
}

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t len)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *text = arena_strndup(&a, (const char *)p, len);
	struct trace_field field = { 0, 2 };
	uint16_t id;

	(void)trace_format_id(text, &id);
	(void)trace_format_field(text, "ino", &field);
	(void)trace_format_read_events(text, &(uint64_t){ 0 });
	(void)trace_format_page_bytes(text, text);
	(void)trace_page_read(p, len, take, &field);
	return 0;
}
