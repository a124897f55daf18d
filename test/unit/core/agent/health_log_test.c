/* health_log_test.c - the log of health checks, and its last line. */
#include "core/agent/health_log.h"

#include <string.h>

#include "core/base/buf.h"
#include "core/model/reason/old.h"
#include "test/t.h"

T(the_complaint_is_the_last_line_of_output)
{
	static const struct {
		const char *output, *want;
	} rows[] = {
		{ "disk is full", "disk is full" },
		{ "looking...\n 50%\r100%\r\n\tdisk is full \n\n",
		  "disk is full" },
		{ "a\033[1mb", "a [1mb" },
		{ NULL, HEALTH_SILENT "22" },
		{ " \n\n", HEALTH_SILENT "22" },
	};
	char got[HEALTH_COMPLAINT_MAX];

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct health_log l = { 0 };
		const struct health_entry entry = { .output = rows[i].output,
						    .exit_code = 22 };

		health_log_complaint(&l, got);
		EQ_STR(got, "");
		health_log_add(&l, &entry);
		health_log_complaint(&l, got);
		EQ_STR(got, rows[i].want);
		health_log_clear(&l);
	}
}

T(the_log_keeps_five_results_with_4_kib_each)
{
	char output[HEALTH_OUTPUT_MAX + 100];
	struct health_log l = { 0 };
	struct health_entry entry = { .output = output };
	char got[HEALTH_COMPLAINT_MAX];

	memset(output, 'x', sizeof(output));
	output[sizeof(output) - 1] = '\0';
	for (entry.exit_code = 0; entry.exit_code < 7; entry.exit_code++)
		health_log_add(&l, &entry);
	EQ(l.count, HEALTH_LOG_MAX);
	EQ(l.v[0].exit_code, 2);
	EQ(l.v[4].exit_code, 6);
	EQ(strlen(l.v[4].output), HEALTH_OUTPUT_MAX);
	health_log_complaint(&l, got);
	EQ(strlen(got), HEALTH_COMPLAINT_MAX - 1);
	health_log_clear(&l);
	EQ(l.count, 0);
}
