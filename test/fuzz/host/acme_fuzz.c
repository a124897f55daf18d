/* acme_fuzz.c - what CAs and DNS servers answer while a certificate is ordered,
 * and the certificate itself. */
#include <string.h>

#include "core/base/check.h"
#include "core/overlay/dns.h"
#include "core/protocol/acme.h"
#include "net/tls/cert.h"
#include "net/tls/der.h"
#include "net/tls/pair.h"
#include "net/tls/pem.h"
#include "net/tls/saved.h"

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t len);

static void
read_dns(const uint8_t *p, size_t len, enum dns_type type, struct arena *a)
{
	const struct dns_question q = { .type = (uint16_t)type,
					.name = "a",
					.end = DNS_HEADER };
	struct strings texts = dns_texts_read(p, len, &q, a);

	for (uint32_t i = 0; i < texts.count; i++)
		check(strlen(texts.v[i]) < DNS_TEXT_MAX);
	check(dns_ttl_read(p, len, &q) <= INT32_MAX);
}

/* Accepted input is accepted again, and stays the same. */
static void
read_pair(const char *text, struct arena *a)
{
	struct key_pair pair, again;
	struct err e;

	if (pair_read(text, text, a, &pair, &e) < 0)
		return;
	check(pair_read(pair.chain, pair.key, a, &again, &e) == 0);
	check(model_equal(&key_pair_type, &pair, &again));
}

/* The input is the DER of a certificate for a fixed key. */
static void
read_der(const uint8_t *p, size_t len, struct arena *a)
{
	owned(buf_fini) struct buf pem = { 0 }, key = { 0 };

	cert_key_write(&(struct cert_key){ { 1 } }, &key);
	pem_put("EC PRIVATE KEY", key.p, key.len, &pem);
	pem_put(PEM_CERT, p, len, &pem);
	read_pair(buf_cstr(&pem), a);
}

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t len)
{
	owned(arena_fini) struct arena a = { 0 };
	struct acme_answer got;
	const char *pem;
	struct err e;

	if (len < DNS_HEADER)
		return 0;
	for (int status = 200; status <= 400; status += 200)
		if (acme_read(status, (struct bytes){ p, len }, &a, &got, &e) ==
		    0)
			check(!strchr(acme_problem_text(&got.error, &a), '\n'));
	read_dns(p, len, DNS_TYPE_CNAME, &a);
	read_dns(p, len, DNS_TYPE_TXT, &a);
	if (saved_as_pem("file", (struct bytes){ p, len }, &a, &pem, &e) == 0)
		read_pair(pem, &a);
	if (p[0] == DER_SEQ)
		read_der(p, len, &a);
	return 0;
}
