/* proxy_test.c - which proxy a request takes, by the three variables. The
 * expectations are those of Go's httpproxy package, which Docker uses. */
#include "net/fetch/proxy.h"

#include <stdio.h>
#include <string.h>

#include "test/t.h"

T(no_proxy_names_hosts)
{
	static const struct {
		const char *none, *url;
		bool direct;
	} rows[] = {
		{ "", "https://a.example/", false },
		{ "*", "https://a.example/", true },
		{ "x,*", "https://a.example/", true },
		{ "", "https://localhost:5000/", true },
		{ "", "https://127.9.9.9/", true },
		{ "", "https://[::1]:5000/", true },
		{ "example", "https://a.example/", true },
		{ "example", "https://example/", true },
		{ "example", "https://an-example/", false },
		{ ".example", "https://a.example/", true },
		{ ".example", "https://example/", false },
		{ "*.example", "https://a.b.example/", true },
		{ "*.example", "https://example/", false },
		{ "A.Example", "https://a.eXAMPLE/", true },
		{ "b.example , a.example", "https://a.example/", true },
		{ "a.example:443", "https://a.example/", true },
		{ "a.example:5000", "https://a.example/", false },
		{ "a.example:5000", "https://a.example:5000/", true },
		{ "10.1.0.0/16", "https://10.1.2.3/", true },
		{ "10.1.0.0/16", "https://10.2.2.3/", false },
		{ "10.1.0.0/16", "https://a.example/", false },
		{ "10.1.2.3", "https://10.1.2.3:5000/", true },
		{ "10.1.2.3:5000", "https://10.1.2.3:5000/", true },
		{ "10.1.2.3:5000", "https://10.1.2.3/", false },
		{ "2.3", "https://10.1.2.3/", false },
		{ "2001:db8::/32", "https://[2001:db8::1]/", true },
		{ "2001:db8::1", "https://[2001:db8::1]:5000/", true },
		{ "[2001:db8::1]:5000", "https://[2001:db8::1]:5000/", true },
		{ "[2001:db8::1]:5000", "https://[2001:db8::1]/", false },
		{ ",,:,[],:5", "https://a.example/", false },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct proxy_variables v = { "p:1", "p:2", rows[i].none };
		struct arena a = { 0 };
		struct proxies p;
		struct err e;
		struct url u;

		T_ROW(rows[i].none);
		EQ(proxies_read(&v, &a, &p, &e), 0);
		EQ(url_parse(rows[i].url, NULL, &a, &u, &e), 0);
		EQ(proxies_for(&p, &u) == NULL, rows[i].direct);
		arena_fini(&a);
	}
}

T(each_scheme_has_its_proxy)
{
	static const struct {
		const char *text, *want; /* NULL: an error */
	} rows[] = {
		{ "http://p:3128", "p 3128 -" },
		{ "http://p:3128/x", "p 3128 -" },
		{ "p:3128", "p 3128 -" },
		{ "p", "p 80 -" },
		{ "http://[::2]:3128", "::2 3128 -" },
		{ "http://ann:secret@p:1", "p 1 Basic YW5uOnNlY3JldA==" },
		{ "ann:s%40cret%@p:1", "p 1 Basic YW5uOnNAY3JldCU=" },
		{ "http://ann@p", "p 80 Basic YW5uOg==" },
		{ "", "none" },
		{ "https://p", "unusable" },
		{ "socks5://ann:secret@p", "unusable" },
		{ "http://ann:secret@", NULL },
		{ "http://ann:secret@a b", NULL },
		{ "http://ann:secret@p:0", NULL },
	};
	static const struct url secure = { true, "a.example", 443, "/" };
	static const struct url plain = { false, "a.example", 80, "/" };

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct proxy_variables v = { .https = rows[i].text };
		struct arena a = { 0 };
		struct proxies p = { 0 };
		const struct proxy *it;
		struct err e = { 0 };
		char got[400] = "none";

		T_ROW(rows[i].text);
		if (proxies_read(&v, &a, &p, &e) < 0) {
			OK(rows[i].want == NULL);
			OK(strstr(e.msg, "HTTPS_PROXY") != NULL);
			OK(strstr(e.msg, "secret") == NULL);
			arena_fini(&a);
			continue;
		}
		OK(proxies_for(&p, &plain) == NULL);
		it = proxies_for(&p, &secure);
		if (it != NULL && it->unusable != NULL) {
			OK(strstr(it->unusable, "secret") == NULL);
			snprintf(got, sizeof(got), "unusable");
		} else if (it != NULL)
			snprintf(got, sizeof(got), "%s %u %s", it->url.host,
				 it->url.port,
				 it->authorization ? it->authorization : "-");
		EQ_STR(got, rows[i].want);
		arena_fini(&a);
	}
}

T(nobody_sees_the_password)
{
	static const struct {
		const char *text, *shown;
	} rows[] = {
		{ "http://p:1", "http://p:1" },
		{ "http://ann:secret@p:1/x", "http://xxxxx:xxxxx@p:1/x" },
		{ "ann:s@cret@p", "xxxxx:xxxxx@p" },
		{ "http://p/a@b", "http://p/a@b" },
		{ "", "" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct arena a = { 0 };

		EQ_STR(proxy_shown(rows[i].text, &a), rows[i].shown);
		arena_fini(&a);
	}
}
