/* dns.c - see dns.h. */
#include "core/overlay/dns.h"

#include <string.h>

#include "core/base/check.h"
#include "core/base/str.h"

#define LABEL_MAX 63
#define FLAG_RESPONSE 0x80 /* in byte 2 */
#define FLAG_OPCODE 0x78
#define FLAG_TRUNCATED 0x02
#define FLAG_RECURSION 0x01
#define FLAG_AVAILABLE 0x80 /* in byte 3 */
#define FLAG_UNCHECKED 0x10
#define RCODE_BITS 0x0f
#define QUESTION_TAIL 4 /* type and class */
#define RECORD_TAIL 10	/* type, class, TTL, length */
/* Of an answer: a pointer to the question's name, and the tail. */
#define RECORD_HEAD 12
#define RECORDS_MAX 32 /* in a query; usually there are 0 or 1 */
#define ANSWERS_MAX 64 /* records that are read from one answer */
#define JUMPS_MAX 16   /* compression pointers followed in a name */
#define POINTER 0xc0
#define OPT_BYTES 11
#define OPT_DNSSEC_OK 0x80

static uint16_t
get16(const uint8_t *p)
{
	return (uint16_t)(p[0] << 8 | p[1]);
}

static void
put16(uint8_t *p, unsigned v)
{
	p[0] = (uint8_t)(v >> 8);
	p[1] = (uint8_t)v;
}

static void
put32(uint8_t *p, uint32_t v)
{
	put16(p, v >> 16);
	put16(p + 2, v & 0xffff);
}

/* ---- reading a query ---------------------------------------------------- */

static uint8_t
small(uint8_t c)
{
	return c >= 'A' && c <= 'Z' ? (uint8_t)(c - 'A' + 'a') : c;
}

static char
letter(uint8_t byte)
{
	uint8_t c = small(byte);

	if ((c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-' ||
	    c == '_')
		return (char)c;
	return '?';
}

/* Reads the question's name, which cannot be compressed. Returns its end, or 0
 * if it is malformed. */
static size_t
read_name(const uint8_t *p, size_t len, char *ret)
{
	size_t at = DNS_HEADER, out = 0;

	while (at < len && p[at] != 0) {
		size_t label = p[at++];

		if (label > LABEL_MAX || label > len - at ||
		    at + label - DNS_HEADER >= DNS_NAME_BYTES)
			return 0;
		if (out > 0)
			ret[out++] = '.';
		for (size_t i = 0; i < label; i++)
			ret[out++] = letter(p[at++]);
	}
	check(out < DNS_TEXT_MAX);
	ret[out] = '\0';
	return at < len ? at + 1 : 0;
}

/* Returns the end of a record's name, or 0 if it is malformed. Each pointer
 * must lead further back than the one before, so that there are no loops. */
static size_t
skip_name(const uint8_t *p, size_t len, size_t at)
{
	size_t end = 0, low = at, bytes = 0;
	unsigned jumps = 0;

	while (at < len && p[at] != 0) {
		if ((p[at] & POINTER) == POINTER) {
			size_t to;

			if (len - at < 2 || ++jumps > JUMPS_MAX)
				return 0;
			to = get16(p + at) & 0x3fff;
			if (to >= low || to < DNS_HEADER)
				return 0;
			end = end != 0 ? end : at + 2;
			low = at = to;
			continue;
		}
		bytes += 1U + p[at];
		if (p[at] > LABEL_MAX || bytes >= DNS_NAME_BYTES)
			return 0;
		at += 1U + p[at];
	}
	if (at >= len)
		return 0;
	return end != 0 ? end : at + 1;
}

/* head is the part of the record after its name (RFC 6891, section 6.1.2). */
static void
read_opt(const uint8_t *head, struct dns_question *q)
{
	size_t size = get16(head + 2);

	q->edns = true;
	q->dnssec_ok = (head[6] & OPT_DNSSEC_OK) != 0;
	q->udp_size = size < DNS_UDP_MIN   ? DNS_UDP_MIN
		      : size > DNS_UDP_MAX ? DNS_UDP_MAX
					   : size;
	if (head[5] != 0)
		q->rcode = DNS_BADVERS;
}

struct record {
	size_t name; /* offset */
	unsigned type, class;
	const uint8_t *head; /* the bytes after the name */
	const uint8_t *data;
	size_t data_len;
};

/* Reads the record at offset *at and moves *at behind it. Returns false if it
 * is malformed. */
static bool
next_record(const uint8_t *p, size_t len, size_t *at, struct record *ret)
{
	size_t head = skip_name(p, len, *at);

	if (head == 0 || len - head < RECORD_TAIL)
		return false;
	*ret = (struct record){ .name = *at,
				.type = get16(p + head),
				.class = get16(p + head + 2),
				.head = p + head,
				.data = p + head + RECORD_TAIL,
				.data_len = get16(p + head + 8) };
	if (ret->data_len > len - head - RECORD_TAIL)
		return false;
	*at = head + RECORD_TAIL + ret->data_len;
	return true;
}

/* Reads the records after the question. Returns false if they are malformed or
 * have more than one OPT. */
static bool
read_records(const uint8_t *p, size_t len, struct dns_question *q)
{
	unsigned count = (unsigned)get16(p + 6) + get16(p + 8) + get16(p + 10);
	size_t at = q->end;
	struct record r;

	if (count > RECORDS_MAX)
		return false;
	for (unsigned i = 0; i < count; i++) {
		if (!next_record(p, len, &at, &r))
			return false;
		if (r.type != DNS_TYPE_OPT)
			continue;
		if (q->edns || p[r.name] != 0)
			return false;
		read_opt(r.head, q);
	}
	return true;
}

/* A query has exactly one question (RFC 9619). */
static bool
read_question(const uint8_t *p, size_t len, struct dns_question *q)
{
	size_t at;

	if (get16(p + 4) != 1)
		return false;
	at = read_name(p, len, q->name);
	if (at == 0 || len - at < QUESTION_TAIL)
		return false;
	q->type = get16(p + at);
	q->class = get16(p + at + 2);
	q->end = at + QUESTION_TAIL;
	return true;
}

bool
dns_question_read(const void *packet, size_t len, struct dns_question *ret)
{
	const uint8_t *p = packet;

	ret->rcode = DNS_NOERROR;
	ret->type = ret->class = 0;
	ret->name[0] = '\0';
	ret->end = 0;
	ret->edns = ret->dnssec_ok = false;
	ret->udp_size = DNS_UDP_MIN;
	if (len < DNS_HEADER || (p[2] & FLAG_RESPONSE) != 0)
		return false;
	if ((p[2] & FLAG_OPCODE) != 0)
		ret->rcode = DNS_NOTIMP;
	else if (!read_question(p, len, ret) || !read_records(p, len, ret))
		ret->rcode = DNS_FORMERR;
	return true;
}

static bool
read_byte(const char **at, uint32_t *ret)
{
	uint32_t v = 0;
	size_t n = 0;

	while (n < 3 && (*at)[n] >= '0' && (*at)[n] <= '9')
		v = v * 10 + (uint32_t)((*at)[n++] - '0');
	if (n == 0 || v > 255 || (n > 1 && (*at)[0] == '0') || (*at)[n] != '.')
		return false;
	*at += n + 1;
	*ret = v;
	return true;
}

bool
dns_reverse_read(const char *name, uint32_t *ret)
{
	uint32_t v = 0, byte;

	for (unsigned i = 0; i < 4; i++) {
		if (!read_byte(&name, &byte))
			return false;
		v |= byte << (8 * i);
	}
	if (!str_eq(name, "in-addr.arpa"))
		return false;
	*ret = v;
	return true;
}

/* ---- writing an answer -------------------------------------------------- */

void
dns_begin(struct dns_writer *w, uint8_t *p, size_t size, const void *query,
	  const struct dns_question *q)
{
	const uint8_t *asked = query;
	size_t end = q->end != 0 ? q->end : DNS_HEADER;

	check(size >= DNS_UDP_MIN);
	*w = (struct dns_writer){ .p = p, .size = size, .len = end };
	memcpy(p, asked, end);
	p[2] = FLAG_RESPONSE | (asked[2] & (FLAG_OPCODE | FLAG_RECURSION));
	p[3] = FLAG_AVAILABLE | (asked[3] & FLAG_UNCHECKED);
	memset(p + 4, 0, DNS_HEADER - 4);
	put16(p + 4, q->end != 0);
	/* Reserves space for the OPT record, which dns_end() adds. */
	if (q->edns)
		w->size -= OPT_BYTES;
	check(end <= w->size);
}

/* Adds a record. Returns the space for its len bytes of data, or NULL if it
 * does not fit. */
static uint8_t *
record(struct dns_writer *w, unsigned type, uint32_t ttl, size_t len)
{
	uint8_t *p = w->p + w->len;

	if (w->truncated || RECORD_HEAD + len > w->size - w->len) {
		w->truncated = true;
		return NULL;
	}
	put16(p, POINTER << 8 | DNS_HEADER);
	put16(p + 2, type);
	put16(p + 4, DNS_CLASS_IN);
	put32(p + 6, ttl);
	put16(p + 10, (unsigned)len);
	w->len += RECORD_HEAD + len;
	w->answers++;
	return p + RECORD_HEAD;
}

void
dns_put_a(struct dns_writer *w, uint32_t ip, uint32_t ttl)
{
	uint8_t *p = record(w, DNS_TYPE_A, ttl, sizeof(ip));

	if (p != NULL)
		put32(p, ip);
}

/* Encodes a name as labels. Returns the length, or 0 if the name is invalid. */
static size_t
name_bytes(const char *name, uint8_t ret[DNS_NAME_BYTES])
{
	size_t out = 0;

	while (*name != '\0') {
		size_t label = strcspn(name, ".");

		if (label == 0 || label > LABEL_MAX ||
		    out + label + 2 > DNS_NAME_BYTES)
			return 0;
		ret[out++] = (uint8_t)label;
		memcpy(ret + out, name, label);
		out += label;
		name += label + (name[label] == '.');
	}
	ret[out++] = 0;
	return out;
}

void
dns_put_ptr(struct dns_writer *w, const char *name, uint32_t ttl)
{
	uint8_t bytes[DNS_NAME_BYTES];
	size_t len = name_bytes(name, bytes);
	uint8_t *p = len > 0 ? record(w, DNS_TYPE_PTR, ttl, len) : NULL;

	if (p != NULL)
		memcpy(p, bytes, len);
}

size_t
dns_query_write(uint8_t ret[DNS_QUERY_MAX], uint16_t id, const char *name,
		enum dns_type type)
{
	size_t len = str_empty(name) ? 0 : name_bytes(name, ret + DNS_HEADER);
	uint8_t *tail = ret + DNS_HEADER + len;

	if (len == 0)
		return 0;
	memset(ret, 0, DNS_HEADER);
	put16(ret, id);
	ret[2] = FLAG_RECURSION;
	put16(ret + 4, 1);
	put16(tail, type);
	put16(tail + 2, DNS_CLASS_IN);
	return DNS_HEADER + len + QUESTION_TAIL;
}

size_t
dns_end(struct dns_writer *w, const struct dns_question *q,
	enum dns_rcode rcode)
{
	uint8_t *opt = w->p + w->len;

	check(rcode <= RCODE_BITS || q->edns);
	w->p[3] |= (uint8_t)(rcode & RCODE_BITS);
	if (w->truncated)
		w->p[2] |= FLAG_TRUNCATED;
	put16(w->p + 6, w->answers);
	if (!q->edns)
		return w->len;
	memset(opt, 0, OPT_BYTES);
	put16(opt + 1, DNS_TYPE_OPT);
	put16(opt + 3, DNS_UDP_MAX);
	opt[5] = (uint8_t)(rcode >> 4);
	opt[7] = q->dnssec_ok ? OPT_DNSSEC_OK : 0;
	put16(w->p + 10, 1);
	w->len += OPT_BYTES;
	return w->len;
}

/* ---- answers of other servers ------------------------------------------- */

/* A server may change the case of the question's name, and nothing else. */
static bool
same_question(const uint8_t *p, const uint8_t *query, size_t end)
{
	size_t name_end = end - QUESTION_TAIL;

	for (size_t i = DNS_HEADER; i < name_end; i++)
		if (small(p[i]) != small(query[i]))
			return false;
	return memcmp(p + name_end, query + name_end, QUESTION_TAIL) == 0;
}

enum dns_reply
dns_reply_read(const void *packet, size_t len, const void *query,
	       const struct dns_question *q, uint16_t id)
{
	const uint8_t *p = packet;
	unsigned rcode;

	check(q->end > DNS_HEADER + QUESTION_TAIL);
	if (len < q->end || get16(p) != id || (p[2] & FLAG_RESPONSE) == 0 ||
	    (p[2] & FLAG_OPCODE) != 0 || get16(p + 4) != 1 ||
	    !same_question(p, query, q->end))
		return DNS_REPLY_STRANGE;
	rcode = p[3] & RCODE_BITS;
	if (rcode == DNS_SERVFAIL || rcode == DNS_REFUSED)
		return DNS_REPLY_NO_HELP;
	return rcode == DNS_NXDOMAIN ? DNS_REPLY_NO_NAME : DNS_REPLY_ANSWER;
}

static void
add_address(const struct record *r, struct ip ret[DNS_ADDRESSES_MAX],
	    size_t *count)
{
	struct ip ip = { { [10] = 0xff, [11] = 0xff } };

	if (*count == DNS_ADDRESSES_MAX)
		return;
	memcpy(ip.b + sizeof(ip.b) - r->data_len, r->data, r->data_len);
	ret[(*count)++] = ip;
}

bool
dns_addresses_read(const void *packet, size_t len, const struct dns_question *q,
		   struct ip ret[DNS_ADDRESSES_MAX], size_t *count)
{
	const uint8_t *p = packet;
	unsigned records = get16(p + 6);
	size_t at = q->end;
	struct record r;

	check(len >= q->end && *count <= DNS_ADDRESSES_MAX);
	for (unsigned i = 0; i < records && i < ANSWERS_MAX; i++) {
		if (!next_record(p, len, &at, &r))
			return (p[2] & FLAG_TRUNCATED) != 0;
		if (r.class == DNS_CLASS_IN &&
		    ((r.type == DNS_TYPE_A && r.data_len == 4) ||
		     (r.type == DNS_TYPE_AAAA && r.data_len == 16)))
			add_address(&r, ret, count);
	}
	return true;
}

/* Returns a name that may be compressed, or NULL if it is malformed. */
static const char *
name_at(const uint8_t *p, size_t len, size_t at, struct arena *a)
{
	owned(buf_fini) struct buf text = { 0 };

	if (skip_name(p, len, at) == 0)
		return NULL;
	while (p[at] != 0) {
		if ((p[at] & POINTER) == POINTER) {
			at = get16(p + at) & 0x3fff;
			continue;
		}
		if (text.len > 0)
			buf_putc(&text, '.');
		for (size_t left = p[at++]; left > 0; left--)
			buf_putc(&text, letter(p[at++]));
	}
	return arena_strdup(a, buf_cstr(&text));
}

struct strings
dns_texts_read(const void *packet, size_t len, const struct dns_question *q,
	       struct arena *a)
{
	const uint8_t *p = packet;
	size_t at = q->end, left = min_u64(get16(p + 6), ANSWERS_MAX);
	struct strings texts = { 0 };
	struct record r;

	while (left-- > 0 && next_record(p, len, &at, &r)) {
		const char *text = NULL;

		if (r.type != q->type || r.data_len == 0 ||
		    !str_eq(name_at(p, len, r.name, a), q->name))
			continue;
		if (r.type != DNS_TYPE_TXT)
			text = name_at(p, at, (size_t)(r.data - p), a);
		else if (r.data[0] < r.data_len)
			text = arena_strndup(a, (const char *)r.data + 1,
					     r.data[0]);
		if (text != NULL)
			*array_push(&texts, a) = text;
	}
	return texts;
}

uint32_t
dns_ttl_read(const void *packet, size_t len, const struct dns_question *q)
{
	const uint8_t *p = packet;
	size_t at = q->end, left = min_u64(get16(p + 6), ANSWERS_MAX);
	uint32_t ret = 0;
	struct record r;

	while (left-- > 0 && next_record(p, len, &at, &r)) {
		const uint32_t ttl =
			(uint32_t)get16(r.head + 4) << 16 | get16(r.head + 6);

		/* A larger value means 0 (RFC 2181, section 8). */
		if (r.type == q->type && ttl > ret && ttl <= INT32_MAX)
			ret = ttl;
	}
	return ret;
}

size_t
dns_reply_fit(void *packet, size_t len, const void *query,
	      const struct dns_question *q, size_t most)
{
	uint8_t *p = packet;
	const uint8_t *asked = query;
	enum dns_rcode rcode = p[3] & RCODE_BITS;
	struct dns_writer w;

	check(len >= q->end && most >= DNS_UDP_MIN);
	if (len <= most) {
		memcpy(p, asked, 2);
		memcpy(p + DNS_HEADER, asked + DNS_HEADER, q->end - DNS_HEADER);
		return len;
	}
	dns_begin(&w, p, most, query, q);
	w.truncated = true;
	return dns_end(&w, q, rcode);
}
