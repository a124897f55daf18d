/* volume_test.c - names, drivers and options of volumes, with the messages of a
 * dockerd. */
#include "core/protocol/volume.h"

#include <errno.h>
#include <string.h>

#include "test/t.h"

static struct kvs
options_of(const char *text, struct arena *a)
{
	struct kvs m = { 0 };

	while (*text != '\0') {
		size_t len = strcspn(text, " "), key = strcspn(text, "=");

		m = kvs_with(&m, a, arena_strndup(a, text, key),
			     arena_strndup(a, text + key + 1, len - key - 1));
		text += len + (text[len] == ' ');
	}
	return m;
}

T(options_are_those_of_docker)
{
	static const struct {
		const char *options, *why;
	} rows[] = {
		{ "", NULL },
		{ "type=tmpfs device=tmpfs o=size=1m", NULL },
		{ "type=nfs device=:/x o=addr=h,rw", NULL },
		{ "size=0", NULL },
		{ "type=tmpfs", "missing required option: \"device\"" },
		{ "o=bind", "missing required option: \"device\"" },
		{ "device=tmpfs", "missing required option: \"type\"" },
		{ "zork=1", "invalid option: \"zork\"" },
		{ "size=zz", "invalid size: 'zz'" },
		{ "size=10m", "quota size requested but no quota support" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct err e = { 0 };
		struct kvs m;
		struct arena a;

		arena_init(&a);
		t_row(rows[i].options);
		m = options_of(rows[i].options, &a);
		EQ(volume_check_options(&m, &e), rows[i].why ? -EINVAL : 0);
		EQ_STR(e.msg, rows[i].why ? rows[i].why : "");
		arena_fini(&a);
	}
}

T(names_and_drivers_are_refused_with_the_reason)
{
	struct err e;

	EQ(volume_check_name("data_1.x-y", &e), 0);
	EQ(volume_check_name("x", &e), -EINVAL);
	OK(strstr(e.msg, "volume name is too short") != NULL);
	EQ(volume_check_name("", &e), -EINVAL);
	EQ(volume_check_name("..", &e), -EINVAL);
	EQ(volume_check_name("a/b", &e), -EINVAL);
	OK(strstr(e.msg, "\"a/b\" includes invalid characters") != NULL);
	EQ(volume_check_driver("local", &e), 0);
	EQ(volume_check_driver(NULL, &e), 0);
	EQ(volume_check_driver("rexray", &e), -ENOENT);
	EQ_STR(e.msg, "error looking up volume plugin rexray: plugin "
		      "\"rexray\" not found");
}

T(options_are_equal_if_all_values_are)
{
	struct arena a;
	struct kvs none = { 0 }, x, y, z;

	arena_init(&a);
	x = options_of("type=a device=b", &a);
	y = options_of("device=b type=a", &a);
	z = options_of("device=b type=c", &a);
	OK(volume_options_equal(&x, &y));
	OK(!volume_options_equal(&x, &z));
	OK(!volume_options_equal(&x, &none));
	OK(volume_options_equal(&none, &none));
	arena_fini(&a);
}

T(file_servers_and_memory_have_no_data_of_one_host)
{
	static const struct {
		const char *type;
		bool shared;
	} rows[] = { { "", false },   { "none", false }, { "ext4", false },
		     { "nfs", true }, { "nfs4", true },	 { "tmpfs", true } };

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct kv type = { "type", rows[i].type };

		t_row(rows[i].type);
		EQ(volume_kind_of(&(struct kvs){ &type, 1 }) == VOLUME_SHARED,
		   rows[i].shared);
	}
}
