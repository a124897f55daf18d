/* kept_logs_test.c - which logs of removed tasks are read, and which go. */
#include "core/agent/kept_logs.h"

#include <stdio.h>
#include <string.h>

#include "core/base/mem.h"
#include "test/t.h"

#define ID "aaaaaaaaaaaaaaaaaaaaaaaaa"
#define MB (UINT64_C(1) << 20)
#define DAY 86400
#define NOW (100 * DAY)

T(a_name_has_all_that_is_known_and_other_names_are_not_ours)
{
	static const char *const bad[] = {
		"",
		ID ".1." ID ".2.3.4",
		ID ".1." ID ".2.3.4.gz~",
		ID ".01." ID ".2.3.4.gz",
		ID ".1.short.2.3.4.gz",
		ID ".1." ID ".2.3.-4.gz",
	};
	struct kept_log k = { ID,	 ID,	    UINT64_MAX,
			      INT64_MIN, INT64_MAX, .lines = UINT64_MAX },
			got;
	char name[KEPT_LOG_NAME_MAX];

	k.first_ns++;
	kept_log_name(&k, name);
	OK(kept_log_parse(name, &got));
	OK(got.slot == k.slot && got.lines == k.lines);
	OK(got.first_ns == k.first_ns && got.last_ns == k.last_ns);
	for (size_t i = 0; i < ARRAY_LEN(bad); i++)
		OK(!kept_log_parse(bad[i], &got));
	OK(kept_logs_is_service("shop_db"));
	OK(!kept_logs_is_service("..") && !kept_logs_is_service("a/b"));
	OK(!kept_logs_is_service("") && !kept_logs_is_service(NULL));
}

static const char *
listed(const struct kept_log *v, size_t count)
{
	static char text[100];
	size_t len = 0;

	text[0] = '\0';
	for (size_t i = 0; i < count; i++) {
		len += snprintf(text + len, sizeof(text) - len, "%s",
				v[i].task_id);
		if (v[i].skip > 0)
			len += snprintf(text + len, sizeof(text) - len, "%d",
					(int)v[i].skip);
	}
	return text;
}

T(a_reader_gets_the_logs_of_its_time_and_one_tail_of_all)
{
	static const struct {
		struct kept_filter filter;
		const char *want; /* tasks, with the lines that are skipped */
	} rows[] = {
		{ { 0, 0, -1 }, "abc" }, { { 25, 0, -1 }, "bc" },
		{ { 0, 29, -1 }, "ab" }, { { 41, 0, -1 }, "" },
		{ { 0, 0, 0 }, "" },	 { { 0, 0, 3 }, "c2" },
		{ { 0, 0, 6 }, "b4c" },	 { { 0, 0, 99 }, "abc" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct kept_log v[] = {
			{ "", "c", 1, 30, 40, .lines = 5 },
			{ "", "a", 1, 10, 19, .lines = 5 },
			{ "", "b", 1, 20, 25, .lines = 5 },
		};

		EQ_STR(listed(v, kept_logs_select(&rows[i].filter, v, 3)),
		       rows[i].want);
	}
}

T(old_logs_go_and_then_those_of_the_loudest_service)
{
	static const struct {
		uint64_t total_mb, free_mb;
		const char *want;
	} rows[] = {
		{ 10000, 5000, "o" },	/* only its age */
		{ 1000, 500, "ox" },	/* the budget is 50 MB */
		{ 500, 250, "oxy" },	/* 25 MB */
		{ 10000, 950, "oxyz" }, /* 50 MB are lacking */
		{ 10000, 0, "oxyzab" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const struct disk_space disk = {
			.total_bytes = rows[i].total_mb * MB,
			.free_bytes = rows[i].free_mb * MB,
		};
		struct kept_log v[] = {
			{ "", "b", .bytes = MB, .kept_s = NOW - 6 * DAY },
			{ "", "a", .bytes = MB, .kept_s = NOW - 7 * DAY },
			{ "", "o", .bytes = MB, .kept_s = NOW - 7 * DAY - 1 },
			{ "", "z", .service = 1, 20 * MB, NOW + DAY },
			{ "", "x", .service = 1, 20 * MB, NOW - 2 },
			{ "", "y", .service = 1, 20 * MB, NOW - 1 },
		};

		EQ_STR(listed(v, kept_logs_expire(&disk, NOW, v, ARRAY_LEN(v))),
		       rows[i].want);
	}
}

T(the_number_of_logs_is_limited_too)
{
	const struct disk_space disk = { .total_bytes = 100000 * MB,
					 .free_bytes = 100000 * MB };
	struct kept_log *v = mem_new_array(KEPT_LOGS_MAX + 2, sizeof(*v));

	for (int i = 0; i < KEPT_LOGS_MAX + 2; i++)
		v[i] = (struct kept_log){ .bytes = 4096, .kept_s = NOW - i };
	EQ(kept_logs_expire(&disk, NOW, v, KEPT_LOGS_MAX + 2), 2);
	EQ(v[1].kept_s, NOW - KEPT_LOGS_MAX);
	mem_free(v);
}
