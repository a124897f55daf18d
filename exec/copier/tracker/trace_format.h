/*
 * trace_format.h - reads what tracefs provides: the descriptions of events, and
 * pages of its ring buffer (see kernel/trace/ring_buffer.c). No I/O.
 */
#ifndef EXEC_COPIER_TRACKER_TRACE_FORMAT_H
#define EXEC_COPIER_TRACKER_TRACE_FORMAT_H

#include "core/base/base.h"

struct trace_field {
	uint32_t offset, size;
};

/* text is the file "format" of an event, or "header_page". These return false
 * if it has no such entry. */
bool trace_format_id(const char *text, uint16_t *ret);
bool trace_format_field(const char *text, const char *name,
			struct trace_field *ret);
/* Reads the number of consumed events from a processor's file "stats". */
bool trace_format_read_events(const char *stats, uint64_t *ret);
/* Returns the size of a page, or 0 unless its layout is the known one. */
size_t trace_format_page_bytes(const char *header_page,
			       const char *header_event);

struct trace_record {
	const uint8_t *p;
	size_t len;
};
/* Returns false if the record is too short, or the field is not a number. */
bool trace_record_get(struct trace_record r, struct trace_field f,
		      uint64_t *ret);

/* Calls take() for each record. Returns false if events were lost before this
 * page, if the page is malformed, or if take() has returned false. */
bool trace_page_read(const uint8_t *page, size_t len,
		     bool (*take)(void *ctx, struct trace_record r), void *ctx);

#endif
