/* insecure_test.c - which hosts a user's list names, and what may be in it. */
#include "net/fetch/insecure.h"

#include <string.h>

#include "net/registry/registry_impl.h"
#include "test/t.h"

T(a_list_names_hosts_and_blocks)
{
	static const struct {
		const char *element, *url, *ip;
		bool has;
	} rows[] = {
		{ "a.test", "http://a.test/", NULL, true },
		{ "a.test", "https://A.test/", NULL, true },
		{ "a.test", "http://a.test:5000/", NULL, false },
		{ "a.test:5000", "http://a.test:5000/", NULL, true },
		{ "a.test:5000", "http://a.test/", NULL, false },
		{ "test", "http://a.test/", NULL, false },
		{ "10.0.0.0/8", "http://a.test/", "10.1.2.3", true },
		{ "10.0.0.0/8", "http://a.test/", "11.1.2.3", false },
		{ "10.0.0.0/8", "http://a.test/", NULL, false },
		{ "[::2]:5000", "http://[::2]:5000/", "::2", true },
		{ "::/0", "http://[::2]:5000/", "::2", true },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const char *all[] = { "other.test", rows[i].element };
		const struct strings list = { all, 2 };
		struct arena a = { 0 };
		struct ip ip;
		struct err e;
		struct url u;

		T_ROW(rows[i].element);
		EQ(url_parse(rows[i].url, NULL, &a, &u, &e), 0);
		OK(rows[i].ip == NULL || ip_parse(rows[i].ip, &ip));
		EQ(insecure_lists(&list, &u, &ip, rows[i].ip != NULL),
		   rows[i].has);
		EQ(insecure_check(&list, &e), 0);
		arena_fini(&a);
	}
}

/* A registry may redirect to any address, and name any as its token server.
 * Only hosts that pass may be asked without TLS. Nothing is sent here. */
T(other_hosts_must_use_tls)
{
	static const struct {
		const char *url;
		bool passes;
	} rows[] = {
		{ "http://169.254.169.254/latest/meta-data", false },
		{ "http://[fd00:ec2::254]/latest", false },
		{ "http://[::ffff:169.254.169.254]/", false },
		{ "http://10.0.0.1/", false },
		{ "http://0.0.0.0/", false },
		{ "http://listed.test/", true },
		{ "http://localhost:5000/", true },
		{ "http://127.0.0.1/", true },
	};
	const char *listed = "listed.test";
	const struct strings list = { &listed, 1 };
	const struct dial_config s = { .insecure = &list, .stop_fd = -1 };

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct arena a = { 0 };
		struct err e;
		struct url u;

		T_ROW(rows[i].url);
		EQ(url_parse(rows[i].url, NULL, &a, &u, &e), 0);
		EQ(insecure_has(&s, &u), rows[i].passes);
		arena_fini(&a);
	}
}

T(flags_are_checked)
{
	static const struct {
		const char *mirror, *insecure, *why;
	} rows[] = {
		{ "https://m.test", "a.test", NULL },
		{ "http://m.test:5000/", "10.0.0.0/8", NULL },
		{ "m.test", "a.test", "--registry-mirror" },
		{ "https://m.test/x", "a.test", "--registry-mirror" },
		{ "https://u:secret@m.test", "a.test", "--registry-mirror" },
		{ "https://m.test", "http://a.test", "--insecure-registry" },
		{ "https://m.test", "a.test/x", "--insecure-registry" },
		{ "https://m.test", "", "--insecure-registry" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const char *mirror = rows[i].mirror;
		const char *insecure = rows[i].insecure;
		const struct registry_hosts h = {
			.mirrors = { &mirror, 1 }, .insecure = { &insecure, 1 }
		};
		struct err e = { 0 };

		T_ROW(rows[i].why);
		EQ(registry_hosts_check(&h, &e) < 0, rows[i].why != NULL);
		OK(rows[i].why == NULL || strstr(e.msg, rows[i].why) != NULL);
		OK(strstr(e.msg, "secret") == NULL);
	}
}
