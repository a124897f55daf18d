/*
 * peer_read_test.c - parsers of input: frames, DNS answers, lines of
 * /etc/hosts, addresses with ports.
 */
#include <errno.h>

#include "core/base/buf.h"
#include "net/socket/dns.h"
#include "net/peers/frames.h"
#include "net/peers/peers_impl.h"
#include "test/t.h"
#include "test/unit/net/peers/ciphers.h"

/* ---- frames ---------------------------------------------------------- */

T(frames_are_read_the_same_however_they_are_split)
{
	static const uint8_t stream[] = {
		0, 0, 0, 1, 'a', 0, 0, 0, 3, 'b', 'c', 'd', 0, 0, 0, 2, 'e', 'f'
	};

	for (size_t cut = 1; cut <= sizeof(stream); cut++) {
		struct frames f = { .max = 3 };
		struct buf out = { 0 };

		for (size_t at = 0; at < sizeof(stream);) {
			size_t len =
				min_u64(cut - at % cut, sizeof(stream) - at);
			struct frame g = frames_read(&f, stream + at, len);

			at += g.used;
			if (g.got != FRAME_WHOLE)
				continue;
			buf_put(&out, g.p, g.len);
			buf_putc(&out, ' ');
		}
		EQ_STR(buf_cstr(&out), "a bcd ef ");
		buf_fini(&out);
		frames_fini(&f);
	}
}

T(a_frame_that_is_too_long_is_refused_by_its_length)
{
	static const uint8_t head[] = { 0, 0, 1, 0 }, none[4];
	struct frames f = { .max = 255 }, g = { .max = 1 };

	EQ(frames_read(&f, head, 4).got, FRAME_TOO_LONG);
	EQ(f.body.cap, 0);
	EQ(frames_read(&g, none, 4).got, FRAME_EMPTY);
}

/* ---- DNS ------------------------------------------------------------- */

#define SEALED_MAX (4 * CIPHER_RECORD_MAX)

/* Three records with CIPHER_DATA_MAX + 1 bytes in all, and the end. */
static size_t
seal_records(enum suite suite, uint8_t ret[SEALED_MAX])
{
	static const size_t lens[] = { 1, 0, CIPHER_DATA_MAX };
	struct cipher c = test_cipher(suite);
	size_t n = 0;

	for (size_t i = 0; i < ARRAY_LEN(lens); i++) {
		memset(ret + n + cipher_data_at(&c), 'x', lens[i]);
		n += cipher_seal(&c, ret + n, lens[i]);
	}
	return n + cipher_seal_end(&c, ret + n);
}

/* Returns the last result, with the length of all data. */
static struct cipher_read
open_records(enum suite suite, uint8_t *p, size_t len, size_t piece)
{
	struct cipher c = test_cipher(suite);
	struct cipher_read r = { 0 };
	size_t data = 0;

	for (size_t at = 0; at < len && !r.ended; at += r.used) {
		r = cipher_read(&c, p + at, min_u64(piece, len - at));
		for (size_t i = 0; i < r.len; i++)
			data += r.data[i] == 'x';
	}
	cipher_fini(&c);
	r.len = data;
	return r;
}

T(records_are_read_the_same_however_they_are_split)
{
	uint8_t p[SEALED_MAX];

	for (enum suite s = 0; s < SUITES; s++)
		for (size_t piece = 1; piece < SEALED_MAX;
		     piece += 1 + piece / 8) {
			struct cipher_read r =
				open_records(s, p, seal_records(s, p), piece);

			EQ(r.len, CIPHER_DATA_MAX + 1);
			OK(r.ended);
			EQ(r.error, BR_ERR_OK);
		}
}

T(a_record_with_any_changed_byte_gives_no_data)
{
	uint8_t p[SEALED_MAX];

	for (enum suite s = 0; s < SUITES; s++)
		for (size_t at = 0; at < (s == SUITE_GCM ? 30 : 22); at++) {
			size_t len = seal_records(s, p);
			struct cipher_read r;

			p[at] ^=
				2; /* the type of data becomes that of alerts */
			r = open_records(s, p, len, len);
			EQ(r.len, 0);
			OK(r.error != BR_ERR_OK);
		}
}

T(a_record_that_is_left_out_or_too_long_ends_the_link)
{
	uint8_t p[SEALED_MAX], head[] = { 23, 3, 3, 0x40, 0 };
	size_t len = seal_records(SUITE_CHAPOL, p), first = 5 + p[4];

	EQ(open_records(SUITE_CHAPOL, p + first, len - first, len).error,
	   BR_ERR_BAD_MAC);
	EQ(open_records(SUITE_CHAPOL, head, sizeof(head), 1).error,
	   BR_ERR_TOO_LARGE);
}

T(addresses_behind_aliases_are_found)
{
	static const uint8_t records[] = {
		/* www CNAME x; A 10.1.2.3; AAAA fd00::1 */
		0xc0, 12,  0,	 5,  0, 1,  0, 0, 0, 9, 0, 4, 1, 'x', 0xc0, 16,
		1,    'x', 0xc0, 16, 0, 1,  0, 1, 0, 0, 0, 9, 0, 4,   10,   1,
		2,    3,   0xc0, 12, 0, 28, 0, 1, 0, 0, 0, 9, 0, 16,  0xfd, 0,
		0,    0,   0,	 0,  0, 0,  0, 0, 0, 0, 0, 0, 0, 1
	};
	struct ip ips[DNS_ADDRESSES_MAX];
	uint8_t q[DNS_QUERY_MAX], a[512];
	size_t len = dns_query_write(q, 0x1234, "www.Example.com", DNS_TYPE_A),
	       n = 0;
	char text[IP_TEXT_MAX];

	EQ(len, 12 + 17 + 4);
	memcpy(a, q, len);
	memcpy(a + len, records, sizeof(records));
	/* A query instead of an answer. */
	EQ(dns_answer(a, len, q, len, ips, &n), -EINVAL);
	a[2] = 0x81;
	a[3] = 0x80;
	a[7] = 3;
	a[20] = 'x'; /* for another name */
	EQ(dns_answer(a, len + sizeof(records), q, len, ips, &n), -EINVAL);
	a[20] = q[20];
	a[17] = 'e'; /* the case of "Example" does not matter */
	EQ(dns_answer(a, len + sizeof(records), q, len, ips, &n), 0);
	EQ(n, 2);
	ip_format(&ips[0], text);
	EQ_STR(text, "10.1.2.3");
	ip_format(&ips[1], text);
	EQ_STR(text, "fd00::1");
	for (size_t cut = 0; cut < len + sizeof(records); cut++) {
		n = 0;
		EQ(dns_answer(a, cut, q, len, ips, &n), -EINVAL);
		EQ(n, 0);
	}
	a[3] = 0x83;
	EQ(dns_answer(a, len, q, len, ips, &n), -ENOENT);
	a[3] = 0x82;
	EQ(dns_answer(a, len, q, len, ips, &n), -EAGAIN);
	EQ(dns_query_write(q, 1, "", DNS_TYPE_A), 0);
	EQ(dns_query_write(q, 1, "a..b", DNS_TYPE_A), 0);
}

T(a_line_of_hosts_names_an_address)
{
	static const struct {
		const char *line, *want;
	} rows[] = {
		{ "10.0.0.1 a web b\n", "10.0.0.1" },
		{ "fd00::1\tWEB # x\n", "fd00::1" },
		{ "10.0.0.1 a # web\n", "" },
		{ "# 10.0.0.1 web\n", "" },
		{ "web 10.0.0.1\n", "" },
		{ "10.0.0.1 webb\n", "" },
		{ "\n", "" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		char line[64], got[IP_TEXT_MAX] = "";
		struct ip ip;

		T_ROW(rows[i].line);
		snprintf(line, sizeof(line), "%s", rows[i].line);
		if (hosts_line(line, "web", &ip))
			ip_format(&ip, got);
		EQ_STR(got, rows[i].want);
	}
}

T(addresses_are_split_from_ports)
{
	static const struct {
		const char *text, *host;
		int port;
	} rows[] = {
		{ "10.0.0.1:2377", "10.0.0.1", 2377 },
		{ "[::1]:1", "::1", 1 },
		{ "host.example:65535", "host.example", 65535 },
		{ "10.0.0.1", "", -1 },
		{ "::1:2377", "", -1 },
		{ "[]:1", "", -1 },
		{ ":1", "", -1 },
		{ "a:65536", "", -1 },
		{ "a:-1", "", -1 },
		{ "a:", "", -1 },
		{ "", "", -1 },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct addr a = { .host = "" };
		bool ok = addr_split(rows[i].text, &a);

		T_ROW(rows[i].text);
		EQ(ok ? a.port : -1, rows[i].port);
		EQ_STR(ok ? a.host : "", rows[i].host);
	}
}
