/* registry_test.c - how registries are named, and X-Registry-Auth. */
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
