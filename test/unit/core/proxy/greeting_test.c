/* greeting_test.c - the first bytes to a task, and which answers count. */
#include "core/proxy/greeting.h"

#include <string.h>

#include "core/base/str.h"
#include "test/t.h"

#define ANSWER(text)                                                           \
	{                                                                      \
		(const uint8_t *)(text), sizeof(text) - 1                      \
	}

static size_t
length_at(const struct buf *b, size_t at)
{
	return (size_t)(uint8_t)b->p[at] << 8 | (uint8_t)b->p[at + 1];
}

T(only_an_answer_in_the_protocol_of_the_route_counts)
{
	static const struct {
		const char *name;
		struct bytes answer;
		int protocol; /* the only one that it is an answer in */
	} rows[] = {
		{ "status line", ANSWER("HTTP/1.1 400"), ROUTE_HTTP },
		{ "its beginning", ANSWER("HT"), ROUTE_HTTP },
		{ "server hello", ANSWER("\x16\x03\x03\0\x58"), ROUTE_HTTPS },
		{ "alert", ANSWER("\x15\x03\x03\0\x02"), ROUTE_HTTPS },
		{ "settings", ANSWER("\0\0\x06\x04\0"), ROUTE_H2C },
		{ "short frame", ANSWER("\0\0\x06"), -1 },
		{ "ssh", ANSWER("SSH-2"), -1 },
		{ "nothing", ANSWER(""), -1 },
	};
	static const int protocols[] = { ROUTE_HTTP, ROUTE_HTTPS, ROUTE_H2C };

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		T_ROW(rows[i].name);
		for (size_t k = 0; k < ARRAY_LEN(protocols); k++) {
			const struct proxy_gate g = { .protocol =
							      protocols[k] };

			EQ(greeting_is_answered(&g, rows[i].answer),
			   protocols[k] == rows[i].protocol);
		}
	}
}

T(a_server_that_ignores_options_gets_a_get)
{
	owned(buf_fini) struct buf first = { 0 }, second = { 0 };
	struct proxy_gate g = { .host = "*.shop.test" };

	greeting_write(&g, &first);
	g.watch.rejections++;
	greeting_write(&g, &second);
	OK(str_starts(buf_cstr(&first), "OPTIONS /"));
	OK(str_starts(buf_cstr(&second), "GET /"));
	OK(strstr(second.p, "\r\nHost: shop.test\r\n") != NULL);
}

T(the_client_hello_has_its_lengths_and_the_name)
{
	owned(buf_fini) struct buf out = { 0 };
	const struct proxy_gate g = { .host = "shop.test",
				      .protocol = ROUTE_HTTPS };

	greeting_write(&g, &out);
	EQ(length_at(&out, 3), out.len - 5);
	EQ(length_at(&out, 7), out.len - 9);
	OK(memmem(out.p, out.len, "\0\x09shop.test", 11) != NULL);
}
