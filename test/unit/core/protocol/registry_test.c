/* registry_test.c - how registries are named, and X-Registry-Auth. */
#include "core/base/str.h"

#include <string.h>
#include "core/protocol/oci.h"
#include "core/protocol/registry.h"

#include "test/t.h"

T(a_registry_has_one_name)
{
	static const char *const rows[][2] = {
		{ "", "docker.io" },
		{ "docker.io", "docker.io" },
		{ "https://index.docker.io/v1/", "docker.io" },
		{ "registry-1.docker.io", "docker.io" },
		{ "host", "host" },
		{ "https://host:5000/v2/", "host:5000" },
		{ "[::1]:5000", "[::1]:5000" },
	};
	struct arena a = { 0 };

	EQ_STR(registry_host(NULL, &a), "docker.io");
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		T_ROW(rows[i][0]);
		EQ_STR(registry_host(rows[i][0], &a), rows[i][1]);
	}
	arena_fini(&a);
}

T(credentials_are_read_as_docker_does)
{
	static const struct {
		const char *header, *username;
	} rows[] = {
		{ "eyJ1c2VybmFtZSI6ImFubiJ9", "ann" }, /* {"username":"ann"} */
		{ "eyJ1c2VybmFtZSI6Ij8_PyJ9", "???" },
		{ "e30=", NULL }, /* {} */
		{ "e30", NULL },
		{ "=", NULL },
		{ "", NULL },
		{ "!", NULL },
		{ "bm8=", NULL }, /* no */
	};
	struct arena a = { 0 };

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct registry_auth auth = { 0 };

		T_ROW(rows[i].header);
		EQ(registry_auth_read(rows[i].header, &a, &auth),
		   rows[i].username != NULL);
		if (rows[i].username != NULL)
			EQ_STR(auth.username, rows[i].username);
	}
	arena_fini(&a);
}

T(written_credentials_are_read_again)
{
	const struct registry_auth auth = { .username = "a?>~",
					    .password = "\xc3\xbf:\"" };
	struct registry_auth back;
	struct arena a = { 0 };

	OK(registry_auth_read(registry_auth_write(&auth, &a), &a, &back));
	OK(model_equal(&registry_auth_type, &auth, &back));
	arena_fini(&a);
}

T(a_login_is_for_its_own_registry)
{
	static const struct {
		const char *server, *host;
		bool is;
	} rows[] = {
		{ NULL, "a.test", true },
		{ "https://A.test/v2/", "a.test", true },
		{ "a.test:443", "a.test", true },
		{ "a.test:5000", "a.test", false },
		{ "a.test", "b.test", false },
		{ "a.test", "docker.io", false },
		{ "https://index.docker.io/v1/", "docker.io", true },
		{ "registry.hub.docker.com", "docker.io", true },
		{ "docker.io", "a.test", false },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const struct registry_auth auth = { .server = rows[i].server };

		T_ROW(str_or(rows[i].server, ""));
		EQ(registry_auth_is_for(&auth, rows[i].host), rows[i].is);
	}
}

T(a_login_without_a_server_is_bound_to_the_first_image)
{
	struct registry_auth auth = { .username = "ann" };
	struct arena a = { 0 };
	const char *header = registry_auth_write(&auth, &a);

	header = registry_auth_bind(header, "a.test/app:1", &a);
	header = registry_auth_bind(header, "b.test/app:1", &a);
	OK(registry_auth_read(header, &a, &auth));
	EQ_STR(auth.server, "a.test");
	OK(registry_auth_bind(NULL, "a.test/app:1", &a) == NULL);
	arena_fini(&a);
}

T(only_images_are_read_loosely)
{
	static const char text[] = "{\"Cmd\":\"a\\u0000\\\\u0000\xff\"}";
	struct oci_config c;
	struct arena a = { 0 };
	struct err e;

	OK(model_json_read(&oci_config_type, text, strlen(text), &a, &c, &e) <
	   0);
	EQ(model_json_read_loose(&oci_config_type, text, strlen(text), &a, &c,
				 &e),
	   0);
	EQ(c.cmd.count, 1);
	EQ_STR(c.cmd.v[0], "a\xef\xbf\xbd\\u0000\xef\xbf\xbd");
	arena_fini(&a);
}
