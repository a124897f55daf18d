/* route_test.c - what a route and a file of users may contain. */
#include "core/model/proxy/route.h"

#include <string.h>

#include "core/model/naming.h"
#include "test/t.h"

T(names_are_normalized_or_refused)
{
	static const struct kv rows[] = {
		{ "Shop.Test.:80", "shop.test" },
		{ "*.a.test/A/b~/:1", "*.a.test/A/b~" },
		{ "a.test/:80", "a.test" },
		{ "a.test", "" },
		{ "a.test:0", "" },
		{ "a.test:80/x", "" },
		{ "https://a.test:80", "" },
		{ "*:80", "" },
		{ "a.*.test:80", "" },
		{ "a..test:80", "" },
		{ "-a.test:80", "" },
		{ "10.0.0.1:80", "" },
		{ "a.test/x/../y:80", "" },
		{ "a.test//x:80", "" },
	};
	owned(arena_fini) struct arena a = { 0 };
	struct err e;

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct route_spec r = { 0 };
		bool valid = route_read(rows[i].key, &a, &r, &e) == 0 &&
			     route_check(&r, &e) == 0;

		T_ROW(rows[i].key);
		EQ_STR(valid ? route_name(&r, &a) : "", rows[i].value);
	}
}

T(no_text_has_a_character_of_the_configuration)
{
	owned(arena_fini) struct arena a = { 0 };
	struct err e;

	for (const char *c = "\n\r\t #\"'\\$;,{}()[]<\x7f\xc3"; *c != '\0';
	     c++) {
		const char *word = arena_printf(&a, "a%cb", *c);
		const char *subnet = arena_printf(&a, "::1%c", *c);
		struct kv header = { word, "x" };
		const struct route_spec all[] = {
			{ word, .port = 1 },
			{ "a", arena_printf(&a, "/%s", word), .port = 1 },
			{ "a", .redirect = word },
			{ "a", .redirect_path = arena_printf(&a, "/%s", word) },
			{ "a", .port = 1, .deny = { &subnet, 1 } },
			{ "a", .port = 1, .error_pages = { &header, 1 } },
			{ "a", .port = 1, .allow = { &subnet, 1 } },
			{ "a", .port = 1, .headers = { &header, 1 } },
			{ "a", .port = 1, .request_headers = { &header, 1 } },
			{ "a", .port = 1,
			  .forward = arena_printf(&a, "http://b/%s", word) },
			{ "a", .port = 1, .forward = "http://b",
			  .forward_headers = { &word, 1 } },
		};

		T_ROW(word);
		for (size_t i = 0; i < ARRAY_LEN(all); i++)
			OK(route_check(&all[i], &e) < 0);
	}
}

T(passthrough_refuses_guards_that_it_cannot_keep)
{
	struct route_spec r = { "a", .port = 1, .tls = ROUTE_TLS_PASSTHROUGH };
	struct err e;

	EQ(route_check(&r, &e), 0);
	r.users = "users";
	OK(route_check(&r, &e) < 0);
}

#define BCRYPT "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ."

T(users_have_hashes_that_haproxy_can_check)
{
	static const struct {
		const char *text;
		uint32_t count;
	} rows[] = {
		{ "\xef\xbb\xbf# staff\r\na:$6$s$h\r\n\r\nb@c:$2y$05$" BCRYPT,
		  2 },
		{ " a:$6$s$h \t\n \n", 1 },
		{ "a:$2y$13$" BCRYPT, 0 },
		{ "a:$6$rounds=999999999$s$h", 0 },
		{ "a:$apr1$s$h", 0 },
		{ "a:plain", 0 },
		{ "a b:$6$s$h", 0 },
		{ "a:$6$s$h' x", 0 },
		{ "a", 0 },
		{ "\n", 0 },
	};
	owned(arena_fini) struct arena a = { 0 };
	struct kvs users;
	struct err e;

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct bytes file = { (const uint8_t *)rows[i].text,
				      strlen(rows[i].text) };

		T_ROW(rows[i].text);
		EQ(route_users_read(file, &a, &users, &e) == 0 ? users.count
							       : 0,
		   rows[i].count);
	}
}

T(a_rate_has_a_count_and_a_unit)
{
	static const char *const invalid[] = { "",    "5",    "0/s",	  "/s",
					       "5/d", "5/ms", "1000001/h" };
	struct route_rate rate;
	struct err e;

	EQ(route_rate_read("100/m", &rate, &e), 0);
	EQ(rate.count, 100);
	EQ(rate.unit, 'm');
	for (size_t i = 0; i < ARRAY_LEN(invalid); i++)
		OK(route_rate_read(invalid[i], &rate, &e) < 0);
}

T(the_longest_maintenance_covers_whole_segments)
{
	struct route_maintenance v[] = { { .name = "a/x" }, { .name = "a" } };
	const struct route_maintenances all = { v, ARRAY_LEN(v) };
	struct route_spec r = { "a", .path = "/x/y" };

	OK(route_maintenance_of(all, &r) == &v[0]);
	r.path = "/xy";
	OK(route_maintenance_of(all, &r) == &v[1]);
	r.host = "ab";
	OK(route_maintenance_of(all, &r) == NULL);
}

T(only_other_ports_replace_tasks)
{
	struct route_spec v[] = { { "a", .port = 1 },
				  { "b", .port = 1 },
				  { "c", .redirect = "a" },
				  { "d", .port = 2 } };
	struct endpoint_spec x = { .routes = { v, 1 } },
			     y = { .routes = { v, 3 } };

	OK(endpoint_spec_same(&x, &y));
	y.routes.count++;
	OK(!endpoint_spec_same(&x, &y));
}
