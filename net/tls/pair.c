/* pair.c - see pair.h. */
#include "net/tls/pair.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <errno.h>

#include "core/base/base64.h"
#include "core/base/str.h"
#include "net/tls/client_cert.h"
#include "net/tls/der_cert.h"
#include "net/tls/pem.h"

#define RSA_BITS_MIN 2048
#define ISSUER_MAX 100
#define AUTHORITY_KEY_ID DER_ID("\x55\x1d\x23")

/* Replaces the bytes that are not printable ASCII. */
static char *
text_of(struct bytes from, struct arena *a)
{
	char *text = arena_alloc(a, from.len + 1);

	for (size_t i = 0; i < from.len; i++)
		text[i] = isprint(from.p[i]) ? (char)from.p[i] : '?';
	return text;
}

/* Returns "" for other kinds of names. */
static const char *
host_of(int tag, struct bytes name, struct arena *a)
{
	char ip[INET_ADDRSTRLEN], *text = text_of(name, a);

	if (tag == DER_NAME_IP && name.len == 4)
		return arena_strdup(a,
				    inet_ntop(AF_INET, name.p, ip, sizeof(ip)));
	for (char *c = text; *c != '\0'; c++)
		*c = (char)tolower(*c);
	return tag == DER_NAME_DNS ? text : "";
}

static struct strings
hosts_of(const struct der_cert *c, struct arena *a)
{
	struct bytes value, names, name, whole;
	struct strings hosts = { 0 };
	int tag;

	if (!der_cert_extension(c, DER_ALT_NAMES, &value) ||
	    !der_get(&value, DER_SEQ, &names))
		return hosts;
	while (der_any(&names, &tag, &name, &whole)) {
		const char *host = host_of(tag, name, a);

		if (cert_name_is_valid(host))
			*array_push(&hosts, a) = host;
	}
	return hosts;
}

static const char *
issuer_of(const struct der_cert *c, struct arena *a)
{
	struct bytes name = { 0 };

	if (der_name_find(c->issuer, DER_O, &name) <= 0 &&
	    der_name_find(c->issuer, DER_CN, &name) <= 0)
		return "";
	name.len = min_u64(name.len, ISSUER_MAX);
	return text_of(name, a);
}

/* For ARI, the serial number keeps the zero byte that makes it positive. */
static void
read_serial(const struct der_cert *c, struct arena *a, struct key_pair *ret)
{
	struct bytes from = c->signed_part, in, version, serial, key_id;
	owned(buf_fini) struct buf id = { 0 };
	char *hex;

	if (!der_get(&from, DER_SEQ, &in) ||
	    !der_get(&in, DER_CONTEXT_IN, &version) ||
	    !der_get(&in, DER_INT, &serial))
		return;
	hex = arena_alloc(a, 2 * serial.len + 1);
	str_hex(serial.p, serial.len, hex);
	ret->serial = str_starts(hex, "00") ? hex + 2 : hex;
	if (!der_cert_extension(c, AUTHORITY_KEY_ID, &from) ||
	    !der_get(&from, DER_SEQ, &in) ||
	    !der_get(&in, DER_CONTEXT, &key_id))
		return;
	base64_put_url(&id, key_id.p, key_id.len);
	buf_putc(&id, '.');
	base64_put_url(&id, serial.p, serial.len);
	ret->ari_id = arena_strdup(a, buf_cstr(&id));
}

/* MD5 or SHA-1. Nothing verifies the signature of a root. */
static bool
is_weak(const struct der_cert *c)
{
	const struct bytes weak[] = {
		DER_ID("\x2a\x86\x48\x86\xf7\x0d\x01\x01\x04"),
		DER_ID("\x2a\x86\x48\x86\xf7\x0d\x01\x01\x05"),
		DER_ID("\x2a\x86\x48\xce\x3d\x04\x01"),
	};

	for (size_t i = 0; i < ARRAY_LEN(weak); i++)
		if (der_same(c->algorithm, weak[i]))
			return !der_same(c->issuer, c->subject);
	return false;
}

static int
read_chain(const struct client_cert *from, struct arena *a,
	   struct key_pair *ret, struct err *e)
{
	owned(buf_fini) struct buf pem = { 0 };

	for (size_t i = 0; i < from->count; i++) {
		struct bytes der = { from->chain[i].data,
				     from->chain[i].data_len };
		struct der_cert c;

		if (!der_cert_read_any(der, &c))
			return err_set(
				e, -EINVAL,
				"certificate %zu of the chain is damaged",
				i + 1);
		if (is_weak(&c))
			return err_set(
				e, -EINVAL,
				"certificate %zu of the chain is signed with "
				"SHA-1 or MD5, which browsers refuse",
				i + 1);
		pem_put(PEM_CERT, der.p, der.len, &pem);
		/* Clients may do without the later ones.
		 */
		if (i == 1 && c.not_after < ret->not_after &&
		    !der_same(c.issuer, c.subject))
			ret->not_after = c.not_after > 0 ? c.not_after : 0;
		if (i > 0)
			continue;
		if (!der_cert_is_for(&c, DER_FOR_SERVERS))
			return err_set(
				e, -EINVAL,
				"the certificate is not a server certificate "
				"(extendedKeyUsage does not include "
				"serverAuth), so clients reject it");
		ret->hosts = hosts_of(&c, a);
		ret->issuer = issuer_of(&c, a);
		ret->not_before = c.not_before > 0 ? c.not_before : 0;
		ret->not_after = c.not_after > 0 ? c.not_after : 0;
		read_serial(&c, a, ret);
	}
	ret->chain = arena_strdup(a, buf_cstr(&pem));
	return 0;
}

/* Returns the first key of text, which has one, without anything else. */
static const char *
key_alone(const char *text, struct arena *a)
{
	owned(buf_fini) struct buf der = { .secret = true },
				   pem = { .secret = true };
	char label[PEM_LABEL_MAX];
	struct err e;

	while (pem_next(&text, CERT_BYTES_MAX, label, &der, &e) > 0 &&
	       !str_ends(label, "PRIVATE KEY"))
		buf_clear(&der);
	pem_put(label, der.p, der.len, &pem);
	return arena_strdup(a, buf_cstr(&pem));
}

int
pair_read(const char *chain, const char *key, struct arena *a,
	  struct key_pair *ret, struct err *e)
{
	owned(client_cert_close) struct client_cert c = { 0 };
	struct key_pair pair = { 0 };
	int r = client_cert_read(chain, key, &c, e);

	if (r == 0)
		r = read_chain(&c, a, &pair, e);
	if (r < 0)
		return r;
	if (c.key_type == BR_KEYTYPE_RSA && c.rsa.n_bitlen < RSA_BITS_MIN)
		return err_set(e, -EINVAL,
			       "the RSA key has %u bits, and needs at least %d",
			       c.rsa.n_bitlen, RSA_BITS_MIN);
	if (pair.hosts.count == 0)
		return err_set(e, -EINVAL,
			       "the certificate has no host as subjectAltName, "
			       "and browsers ignore its common name");
	pair.key = key_alone(key, a);
	*ret = pair;
	return 0;
}
