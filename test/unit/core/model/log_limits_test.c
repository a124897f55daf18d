/* log_limits_test.c - which limits the log of a task has. */
#include "core/model/log_limits.h"

#include <errno.h>
#include <string.h>

#include "test/t.h"

T(options_are_read_and_bad_ones_named)
{
	static const struct {
		const char *key, *value;
		int code;
	} rows[] = {
		{ "max-size", "10m", 0 },     { "max-size", "-1", 0 },
		{ "max-size", "0", -EINVAL }, { "max-size", "x", -EINVAL },
		{ "max-file", "3", 0 },	      { "max-file", "0", -EINVAL },
		{ "compress", "true", 0 },    { "compress", "2", -EINVAL },
		{ "labels", "a,b", 0 },	      { "color", "red", -EINVAL },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct kv kv = { rows[i].key, rows[i].value };
		struct kvs options = { &kv, 1 };
		struct log_limits limits;
		struct err e = { 0 };

		T_ROW(rows[i].value);
		EQ(log_limits_read(&options, &limits, &e), rows[i].code);
		EQ(strstr(e.msg, rows[i].key) != NULL, rows[i].code != 0);
	}
}

/* text is "KEY=VALUE", "" for json-file without options, or NULL. */
static struct driver *
driver_of(const char *text, struct arena *a)
{
	struct driver *d = text != NULL ? arena_alloc(a, sizeof(*d)) : NULL;
	const char *is = text != NULL ? strchr(text, '=') : NULL;

	if (is != NULL)
		d->options = kvs_with(
			&d->options, a,
			arena_strndup(a, text, (size_t)(is - text)), is + 1);
	return d;
}

T(limits_come_from_the_service_or_the_cluster_or_are_the_defaults)
{
	static const struct {
		const char *service, *cluster;
		uint64_t mb;
		uint32_t files;
	} rows[] = {
		{ NULL, NULL, 10, 3 },
		{ "tag=x", NULL, 10, 3 },
		{ "max-size=-1", NULL, 0, 1 },
		{ "max-size=5m", NULL, 5, 1 }, /* as in Docker */
		{ "max-file=7", NULL, 10, 7 },
		{ NULL, "max-size=50m", 50, 3 },
		{ "", "max-file=5", 10, 5 },
		{ "tag=x", "max-size=50m", 50, 3 },
		{ "max-size=5m", "max-file=5", 5, 1 },
		{ "max-file=1", "compress=true", 10, 1 },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		owned(arena_fini) struct arena a = { 0 };
		const struct driver *d =
			log_limits_of_task(driver_of(rows[i].service, &a),
					   driver_of(rows[i].cluster, &a), &a);
		struct log_limits got;
		struct err e;

		EQ(log_limits_read(d != NULL ? &d->options : &(struct kvs){ 0 },
				   &got, &e),
		   0);
		EQ(got.max_size_bytes, rows[i].mb << 20);
		EQ(got.max_file, rows[i].files);
	}
}

T(another_driver_gets_no_limits_of_the_cluster)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct driver syslog = { .name = "syslog" };
	const struct driver *cluster = driver_of("max-size=1m", &a);

	EQ(log_limits_of_task(&syslog, cluster, &a)->options.count, 0);
	EQ_STR(log_limits_of_task(NULL, &syslog, &a)->name, "syslog");
	OK(log_limits_inherit(NULL, &syslog, &a) == NULL);
}
