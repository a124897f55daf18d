/* answers_test.c - reads challenges, addresses, indexes and errors of
 * registries. */
#include "net/registry/answers.h"

#include "core/base/buf.h"
#include "net/fetch/url.h"
#include "test/t.h"

T(the_best_challenge_is_taken)
{
	static const struct {
		const char *header;
		enum challenge_scheme scheme;
		const char *realm, *service, *scope;
	} rows[] = {
		{ "Bearer realm=\"https://a/token\",service=\"a\","
		  "scope=\"repository:x:pull,push\"",
		  CHALLENGE_BEARER, "https://a/token", "a",
		  "repository:x:pull,push" },
		{ "bearer REALM = \"https://a\" , service=b", CHALLENGE_BEARER,
		  "https://a", "b", NULL },
		{ "Basic realm=\"r\", Bearer realm=\"https://a\"",
		  CHALLENGE_BEARER, "https://a", NULL, NULL },
		{ "Bearer realm=\"https://a\", Basic realm=\"r\"",
		  CHALLENGE_BEARER, "https://a", NULL, NULL },
		{ "Negotiate YII=, Basic realm=\"a \\\"b\\\"\"",
		  CHALLENGE_BASIC, "a \"b\"", NULL, NULL },
		{ "Basic", CHALLENGE_BASIC, NULL, NULL, NULL },
		{ "Bearer service=\"a\"", CHALLENGE_NONE, NULL, NULL, NULL },
		{ "Bearer realm=\"https://a", CHALLENGE_BEARER, "https://a",
		  NULL, NULL },
		{ "Digest realm=\"x\"", CHALLENGE_NONE, NULL, NULL, NULL },
		{ "\"", CHALLENGE_NONE, NULL, NULL, NULL },
		{ "= , =\"", CHALLENGE_NONE, NULL, NULL, NULL },
		{ "", CHALLENGE_NONE, NULL, NULL, NULL },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct arena a = { 0 };
		struct challenge c;

		T_ROW(rows[i].header);
		challenge_read(rows[i].header, &a, &c);
		EQ(c.scheme, rows[i].scheme);
		EQ_STR(c.realm, rows[i].realm);
		EQ_STR(c.service, rows[i].service);
		EQ_STR(c.scope, rows[i].scope);
		arena_fini(&a);
	}
}

T(addresses_are_read)
{
	static const struct {
		const char *text, *want; /* NULL: refused */
	} rows[] = {
		{ "https://a.b/c?d=e#f", "1 a.b 443 /c?d=e" },
		{ "http://a", "0 a 80 /" },
		{ "https://a?b", "1 a 443 /?b" },
		{ "http://[::1]:5000/x", "0 ::1 5000 /x" },
		{ "http://[::1]/", "0 ::1 80 /" },
		{ "https://a:1/", "1 a 1 /" },
		{ "/x/y", "1 base 77 /x/y" },
		{ "//c/d", "1 c 443 /d" },
		{ "https://a:0/", NULL },
		{ "https://a:99999/", NULL },
		{ "https://user@a/", NULL },
		{ "https://", NULL },
		{ "https:///x", NULL },
		{ "ftp://a/", NULL },
		{ "x/y", "1 base 77 /a/b/x/y" },
		{ "./x?y=/:", "1 base 77 /a/b/x?y=/:" },
		{ "./sha256:1", "1 base 77 /a/b/sha256:1" },
		{ "../x", "1 base 77 /a/x" },
		{ "../../../../x", "1 base 77 /x" },
		{ "?x", "1 base 77 /a/b/old?x" },
		{ "", NULL },
		{ "https://a/\r\nX: y", NULL },
		{ "https://a/ b", NULL },
		{ "/a\tb", NULL },
	};
	static const struct url base = { true, "base", 77, "/a/b/old?c/d" };

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct arena a = { 0 };
		char got[600];
		struct err e;
		struct url u;

		T_ROW(rows[i].text);
		if (url_parse(rows[i].text, &base, &a, &u, &e) == 0) {
			snprintf(got, sizeof(got), "%d %s %u %s", u.tls, u.host,
				 u.port, u.target);
			EQ_STR(got, rows[i].want);
		} else {
			OK(rows[i].want == NULL);
		}
		arena_fini(&a);
	}
}

T(only_this_host_is_loopback)
{
	static const struct {
		const char *text;
		bool is;
	} rows[] = {
		{ "http://localhost:5000/", true },
		{ "http://127.8.9.1/", true },
		{ "http://[::1]/", true },
		{ "http://127.0.0.1.example.com/", false },
		{ "http://128.0.0.1/", false },
		{ "http://localhost.example.com/", false },
		{ "http://[::2]/", false },
		{ "http://0.0.0.0/", false },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct arena a = { 0 };
		struct err e;
		struct url u;

		T_ROW(rows[i].text);
		EQ(url_parse(rows[i].text, NULL, &a, &u, &e), 0);
		EQ(url_is_loopback(&u), rows[i].is);
		arena_fini(&a);
	}
}

T(times_to_wait_are_read)
{
	/* 2015-10-21 07:28:00 */
	static const int64_t now = INT64_C(1445412480) * NS_PER_S;
	static const struct {
		const char *header;
		int64_t seconds; /* -1: not valid */
	} rows[] = {
		{ "0", 0 },
		{ "120", 120 },
		{ "99999999999", INT32_MAX },
		{ "Wed, 21 Oct 2015 07:28:30 GMT", 30 },
		{ "Wed, 21 Oct 2015 07:27:30 GMT", 0 },
		{ "Thu, 22 Oct 2015 07:28:00 GMT", 86400 },
		{ "Wed, 21 Oct 2015 07:28:30 CET", -1 },
		{ "Wed, 21 Oct 2015 07:28:30 GMT+1", -1 },
		{ "Wed, 21 ctN 2015 07:28:30 GMT", -1 },
		{ "Wed, 41 Oct 2015 07:28:30 GMT", -1 },
		{ "Wed, 21 Oct 2015", -1 },
		{ "-1", -1 },
		{ "soon", -1 },
		{ "", -1 },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		int64_t ns = -NS_PER_S;

		T_ROW(rows[i].header);
		EQ(answer_wait(rows[i].header, now, &ns), rows[i].seconds >= 0);
		EQ(ns, rows[i].seconds * NS_PER_S);
	}
}

#define ONE(more)                                                              \
	"{\"mediaType\":\"" OCI_MEDIA_MANIFEST "\",\"digest\":\"" more "}"
#define FOR(name, os, arch, variant)                                           \
	ONE(name "\",\"platform\":{\"os\":\"" os "\",\"architecture\":\"" arch \
		 "\",\"variant\":\"" variant "\"}")
#define PROOF                                                                  \
	ONE("proof\",\"platform\":{\"os\":\"linux\",\"architecture\":"         \
	    "\"amd64\"},\"annotations\":{\"vnd.docker.reference.type\":"       \
	    "\"attestation-manifest\"}")

T(an_index_gives_the_image_of_this_platform)
{
	static const struct {
		const char *list, *arch, *want;
	} rows[] = {
		{ FOR("a", "linux", "arm64", "v8") "," FOR("b", "linux",
							   "amd64", ""),
		  "amd64", "b" },
		{ FOR("a", "linux", "arm64", "v8") "," FOR("b", "linux",
							   "amd64", ""),
		  "arm64", "a" },
		{ PROOF "," FOR("b", "linux", "amd64", ""), "amd64", "b" },
		{ FOR("a", "linux", "amd64", "v3") "," FOR("b", "linux",
							   "amd64", "v1"),
		  "amd64", "b" },
		{ FOR("a", "linux", "amd64", "v3"), "amd64", NULL },
		{ FOR("a", "linux", "arm",
		      "v7") "," FOR("b", "linux", "arm",
				    "v8") "," FOR("c", "linux", "arm64", "v8"),
		  "arm64", "c" },
		{ FOR("a", "linux", "arm", "v7"), "arm64", "a" },
		{ FOR("a", "linux", "arm", "v7"), "amd64", NULL },
		{ FOR("a", "linux", "arm", "v6") "," FOR("b", "linux", "arm",
							 "v7"),
		  "arm64", "b" },
		{ FOR("a", "linux", "arm", "v7") "," FOR("b", "linux", "arm",
							 "v6"),
		  "arm64", "a" },
		{ FOR("a", "linux", "386", "") "," FOR("b", "linux", "x86_64",
						       ""),
		  "amd64", "b" },
		{ FOR("a", "linux", "386", ""), "amd64", "a" },
		{ FOR("a", "linux", "aarch64", ""), "arm64", "a" },
		{ FOR("a", "windows", "amd64", ""), "amd64", NULL },
		{ FOR("a", "unknown", "unknown", ""), "amd64", NULL },
		{ ONE("a\""), "amd64", "a" },
		{ ONE("a\"") "," ONE("b\""), "amd64", NULL },
		{ "", "amd64", NULL },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const struct oci_descriptor *d;
		struct oci_index index;
		struct arena a = { 0 };
		struct err e;
		char *text =
			arena_printf(&a, "{\"manifests\":[%s]}", rows[i].list);

		T_ROW(rows[i].list);
		EQ(model_json_read(&oci_index_type, text, strlen(text), &a,
				   &index, &e),
		   0);
		d = platform_choose(&index, rows[i].arch);
		EQ_STR(d != NULL ? d->digest : NULL, rows[i].want);
		arena_fini(&a);
	}
}

T(messages_and_tokens_are_printable)
{
	static const char error[] = "{\"errors\":[{\"code\":\"DENIED\","
				    "\"message\":\"no\\u001b[1m\"}]}";
	static const char token[] = "{\"access_token\":\"abc\"}";
	static const char split[] = "{\"token\":\"a\\r\\nX: y\"}";
	static const char html[] = "<html>";
	struct arena a = { 0 };

	EQ_STR(answer_message(error, strlen(error), &a), "no?[1m");
	EQ_STR(answer_token(token, strlen(token), &a), "abc");
	OK(answer_token(split, strlen(split), &a) == NULL);
	OK(answer_token(html, strlen(html), &a) == NULL);
	OK(answer_message(html, strlen(html), &a) == NULL);
	OK(answer_message("{}", 2, &a) == NULL);
	arena_fini(&a);
}
