/* spec_check_test.c - invalid options that are rejected when a service is
 * created. */
#include "exec/runner/spec_check.h"

#include <string.h>

#include "test/t.h"

T(invalid_signals_and_log_options_are_rejected)
{
	static const struct {
		const char *signal, *option, *value;
		const char *says; /* NULL: accepted */
	} rows[] = {
		{ "", "max-size", "10m", NULL },
		{ "SIGRTMIN+3", "compress", "false", NULL },
		{ "15", "max-file", "3", NULL },
		{ "ZORK", "max-file", "3", "there is no signal \"ZORK\"" },
		{ "", "max-size", "zork", "max-size=zork is not" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct kv option = { rows[i].option, rows[i].value };
		struct driver log = { .options = { &option, 1 } };
		struct container_spec c = { .stop_signal = rows[i].signal };
		struct task_spec t = { .container = &c, .log_driver = &log };
		struct err e = { 0 };

		T_ROW(rows[i].says ? rows[i].says : rows[i].signal);
		EQ(spec_check(&t, &e) == 0, rows[i].says == NULL);
		OK(rows[i].says == NULL || strstr(e.msg, rows[i].says) != NULL);
	}
}
