/* log_driver_test.c - options and addresses of log drivers. */
#include "core/model/log_driver.h"

#include "test/t.h"

T(options_are_checked_by_driver)
{
	static const struct {
		const char *driver, *key, *value;
		int code;
	} rows[] = {
		{ "", "max-size", "10m", 0 },
		{ "json-file", "tag", "{{.Name}}", 0 },
		{ "json-file", "syslog-address", "udp://a:1", -22 },
		{ "json-file", "env-regex", "a", -95 },
		{ "none", "anything", "x", 0 },
		{ "syslog", "tag", "x", 0 },
		{ "syslog", "syslog-facility", "local3", 0 },
		{ "syslog", "syslog-facility", "locale", -22 },
		{ "syslog", "syslog-format", "rfc5424", 0 },
		{ "syslog", "syslog-format", "rfc1", -22 },
		{ "syslog", "syslog-address", "tcp+tls://a:1", -95 },
		{ "syslog", "syslog-address", "http://a:1", -22 },
		{ "journald", "labels", "a,b", 0 },
		{ "gelf", "tag", "x", -22 }, /* has no default address */
		{ "gelf", "gelf-address", "udp://graylog:12201", 0 },
		{ "fluentd", "fluentd-async", "true", 0 },
		{ "awslogs", "tag", "x", -95 },
	};
	struct err e = { 0 };

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct kv option = { rows[i].key, rows[i].value };
		struct driver d = { rows[i].driver, { &option, 1 } };

		T_ROW(rows[i].value);
		EQ(log_driver_check(&d, &e), rows[i].code);
	}
	EQ(log_driver_check(NULL, &e), 0);
}

T(addresses_have_dockers_forms)
{
	static const struct {
		const char *driver, *key, *value;
		int way, port;
		const char *where;
	} rows[] = {
		{ "syslog", "syslog-address", "udp://logs", LOG_BY_UDP, 514,
		  "logs" },
		{ "syslog", "syslog-address", "tcp://[::1]:99", LOG_BY_TCP, 99,
		  "::1" },
		{ "syslog", "syslog-address", "unix:///dev/log", LOG_BY_UNIX, 0,
		  "/dev/log" },
		{ "syslog", "tag", "x", LOG_BY_UNIXGRAM, 0, "/dev/log" },
		{ "journald", "tag", "x", LOG_BY_UNIXGRAM, 0,
		  "/run/systemd/journal/socket" },
		{ "gelf", "gelf-address", "udp://10.0.0.1:1", LOG_BY_UDP, 1,
		  "10.0.0.1" },
		{ "fluentd", "fluentd-address", "logs:1", LOG_BY_TCP, 1,
		  "logs" },
		{ "fluentd", "tag", "x", LOG_BY_TCP, 24224, "127.0.0.1" },
	};
	struct log_target t;
	struct arena a;
	struct err e = { 0 };

	arena_init(&a);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct kv option = { rows[i].key, rows[i].value };
		struct driver d = { rows[i].driver, { &option, 1 } };

		T_ROW(rows[i].value);
		EQ(log_driver_target(&d, &a, &t, &e), 0);
		EQ(t.way, rows[i].way);
		EQ(t.port, rows[i].port);
		EQ_STR(t.path != NULL ? t.path : t.host, rows[i].where);
	}
	arena_fini(&a);
}

T(a_tag_has_dockers_fields)
{
	static const struct kv rows[] = {
		{ "{{.ID}} {{.ContainerName}}", "0123456789ab /web" },
		{ "{{index .ContainerLabels \"a.b\"}}@{{.Hostname}}",
		  "c@host" },
		{ "{{(.ExtraAttributes nil).x}}", "y" },
		{ "{{.ContainerEntrypoint}} {{index .ContainerArgs 0}}",
		  "sh -c" },
		{ "{{.ContainerLabels.none}}", "<no value>" },
		{ "{{.Service}}", NULL },
		{ "{{.ID", NULL },
	};
	const char *argv[] = { "sh", "-c" };
	struct kv label = { "a.b", "c" }, extra = { "x", "y" };
	const struct log_tag_facts facts = {
		"0123456789abcdef",
		"web",
		"img",
		"sha256:aa",
		"host",
		"sh -c",
		"",
		.argv = { argv, 2 },
		.labels = { &label, 1 },
		.extra = { &extra, 1 },
	};
	owned(arena_fini) struct arena a = { 0 };
	struct err e;

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct kv option = { "tag", rows[i].key };
		struct driver d = { "syslog", { &option, 1 } };
		const char *tag = "";

		T_ROW(rows[i].key);
		EQ(log_driver_check_new(&d, &e), rows[i].value ? 0 : -22);
		if (log_driver_tag(&d, &facts, &a, &tag, &e) == 0)
			EQ_STR(tag, rows[i].value);
		else
			OK(rows[i].value == NULL);
	}
}

T(a_mistyped_mode_is_refused)
{
	struct kv option = { "mode", "nonblocking" };
	struct driver d = { "syslog", { &option, 1 } };
	struct err e;

	EQ(log_driver_check_new(&d, &e), -22);
	EQ_STR(e.msg, "invalid log option mode=nonblocking: want blocking or "
		      "non-blocking");
	OK(log_driver_mode(&d).blocking);
	option.value = "non-blocking";
	OK(!log_driver_mode(&d).blocking);
}
