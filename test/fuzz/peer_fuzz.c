/*
 * peer_fuzz.c - data from peers and name servers. The first byte selects a
 * stream of messages, a DNS answer, a line of /etc/hosts or an address, or TLS
 * records. A stream must give the same result whole and split.
 */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/buf.h"
#include "core/base/check.h"
#include "core/base/mem.h"
#include "net/peers/peers_impl.h"
#include "test/unit/net/peers/ciphers.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#define FRAME_MAX 5000

/* Each piece is a separate allocation, so that the sanitizer finds reads behind
 * it. */
static bool
feed(struct frames *f, struct buf *out, const uint8_t *p, size_t len)
{
	struct frame g = { .got = FRAME_MORE };
	uint8_t *piece;

	if (len == 0)
		return true;
	piece = mem_dup(p, len);
	for (size_t at = 0; at < len; at += g.used) {
		g = frames_read(f, piece + at, len - at);
		check(g.used <= len - at);
		check(f->body.cap <= 2 * FRAME_MAX);
		if (g.got == FRAME_TOO_LONG || g.got == FRAME_EMPTY)
			break;
		if (g.got == FRAME_WHOLE) {
			check(g.len > 0 && g.len <= FRAME_MAX);
			buf_printf(out, "%zu:", g.len);
			buf_put(out, g.p, g.len);
		} else {
			check(g.used == len - at);
		}
	}
	mem_free(piece);
	buf_printf(out, "%s", g.got >= FRAME_TOO_LONG ? "bad" : "");
	return g.got < FRAME_TOO_LONG;
}

static void
stream(const uint8_t *p, size_t len, size_t cut)
{
	struct frames whole = { .max = FRAME_MAX }, halves = whole;
	struct buf a = { 0 }, b = { 0 };

	feed(&whole, &a, p, len);
	if (feed(&halves, &b, p, cut))
		feed(&halves, &b, p + cut, len - cut);
	check(a.len == b.len);
	check(a.len == 0 || memcmp(a.p, b.p, a.len) == 0);
	frames_fini(&whole);
	frames_fini(&halves);
	buf_fini(&a);
	buf_fini(&b);
}

/* Without the keys, no input is data. */
static void
records(const uint8_t *p, size_t len, size_t piece_max)
{
	struct cipher c = test_cipher(piece_max % SUITES);
	struct cipher_read r = { 0 };

	for (size_t at = 0; at < len && !r.ended; at += r.used) {
		size_t n = min_u64(len - at, piece_max);
		uint8_t *piece = mem_dup(p + at, n);

		r = cipher_read(&c, piece, n);
		check(r.used > 0 && r.used <= n);
		check(r.len == 0);
		check(r.ended == (r.error != BR_ERR_OK));
		check(c.part.len <= CIPHER_RECORD_MAX);
		mem_free(piece);
	}
	cipher_fini(&c);
}

static void
answer(const uint8_t *p, size_t len, size_t had)
{
	struct ip ips[DNS_ADDRESSES_MAX] = { 0 };
	uint8_t query[DNS_QUERY_MAX], copy[DNS_ANSWER_MAX];
	size_t query_len = dns_query_write(query, 0x3030, "a.b", DNS_TYPE_A);
	size_t count = had % (DNS_ADDRESSES_MAX + 1), before = count;

	if (len > sizeof(copy))
		return;
	memcpy(copy, p, len);
	/* Passes the first check: the question is the right one. */
	if (had & 0x80 && len >= query_len) {
		memcpy(copy, query, query_len);
		copy[2] = 0x81;
		memcpy(copy + 6, p + 6, 2);
	}
	if (dns_answer(copy, len, query, query_len, ips, &count) < 0)
		check(count == before);
	check(count >= before && count <= DNS_ADDRESSES_MAX);
}

static void
text(const uint8_t *p, size_t len)
{
	char *line = mem_new(len + 1);
	struct addr a;
	struct ip ip;

	memcpy(line, p, len);
	if (addr_split(line, &a)) {
		uint8_t query[DNS_QUERY_MAX];

		check(strlen(a.host) > 0 && strlen(a.host) <= DNS_NAME_MAX);
		check(dns_query_write(query, 1, a.host, DNS_TYPE_A) <=
		      sizeof(query));
	}
	(void)hosts_line(line, "web", &ip);
	mem_free(line);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	if (size < 2)
		return 0;
	switch (data[0] % 4) {
	case 0:
		stream(data + 2, size - 2, (size - 2) * data[1] / 255);
		break;
	case 1:
		answer(data + 2, size - 2, data[1]);
		break;
	case 3:
		records(data + 2, size - 2, 1 + (size_t)data[1]);
		break;
	default:
		text(data + 2, size - 2);
		break;
	}
	return 0;
}
