/*
 * time_text.h - prints and parses times, durations and sizes, without the C
 * library's clock or time zone. Times are in ns since 1970, UTC; durations in
 * ns.
 */
#ifndef CORE_BASE_TIME_TEXT_H
#define CORE_BASE_TIME_TEXT_H

#include "core/base/base.h"

#define TIME_TEXT_MAX 40
/* Go's zero time, "0001-01-01T00:00:00Z". time_parse() returns TIME_ZERO for
 * it. */
#define TIME_ZERO 0

/* RFC 3339 with nanoseconds, without trailing zeros, in UTC (Go's
 * RFC3339Nano). */
void time_format(int64_t ns, char ret[TIME_TEXT_MAX]);
/* The same with all nine digits, as in log files. */
void time_format_fixed(int64_t ns, char ret[TIME_TEXT_MAX]);
bool time_parse(const char *s, int64_t *ret_ns); /* RFC 3339, any offset */

/* The value of "since" or "until": seconds since 1970 ("1700000000.25"), a
 * duration before now ("1h30m"), or RFC 3339, of which the end may be missing
 * ("2026-01-02T13:23", in UTC). */
bool time_parse_moment(const char *s, int64_t now_ns, int64_t *ret_ns);

/* Go's duration syntax: "1h30m", "1.5s", "300ms", "-2us", "0". */
bool duration_parse(const char *s, int64_t *ret_ns);
void duration_format(int64_t ns, char ret[TIME_TEXT_MAX]); /* "1m30s" */

/* "About a minute", "3 weeks": Docker's units.HumanDuration. */
void duration_human(int64_t ns, char ret[TIME_TEXT_MAX]);
/* The lead of a clock: "7 months behind", "about an hour ahead of". */
void lead_human(int64_t ahead_ms, char ret[TIME_TEXT_MAX]);

/* Decimal units, four significant digits: "1.234MB", "12.5kB". */
void size_human(uint64_t bytes, char ret[TIME_TEXT_MAX]);
/* Binary units: "64MiB". */
void size_human_binary(uint64_t bytes, char ret[TIME_TEXT_MAX]);
/* "64m", "1.5GB", "10MiB", "100". All suffixes are binary units. */
bool size_parse(const char *s, int64_t *ret_bytes);

#endif
