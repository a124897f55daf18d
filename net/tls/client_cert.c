/* client_cert.c - reads client certificates and their keys; see client_cert.h.
 * Does not use BearSSL's key reader, which a long key overflows. */
#include "net/tls/client_cert.h"

#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "net/tls/der_cert.h"
#include "net/tls/pem.h"

#define RSA_BYTES_MAX 512 /* of the modulus */
#define RSA_BYTES_MIN 128
#define RSA_FACTOR_MAX (RSA_BYTES_MAX / 2 + 4)
#define EC_SCALAR_MAX 66
#define SIGNATURE_MAX 512

/* ---- keys ------------------------------------------------------------ */

/* Reads a positive INTEGER of at most max bytes, and copies it to a. */
static bool
read_number(struct bytes *from, size_t max, struct arena *a,
	    unsigned char **ret, size_t *ret_len)
{
	struct bytes n;

	if (!der_get(from, DER_INT, &n) || n.len == 0 || (n.p[0] & 0x80) != 0)
		return false;
	for (; n.len > 0 && n.p[0] == 0; n.len--)
		n.p++;
	if (n.len == 0 || n.len > max)
		return false;
	*ret = arena_dup(a, n.p, n.len);
	*ret_len = n.len;
	return true;
}

static unsigned
bits_of(const unsigned char *n, size_t len)
{
	unsigned bits = (unsigned)len * 8;

	for (unsigned top = n[0]; (top & 0x80) == 0; top <<= 1)
		bits--;
	return bits;
}

/* RFC 8017, A.1.2 */
static bool
read_pkcs1(struct bytes from, struct client_cert *i)
{
	br_rsa_private_key *k = &i->rsa;
	unsigned char *n, *other;
	size_t n_len, other_len;
	struct bytes seq;
	int64_t version;

	if (!der_get(&from, DER_SEQ, &seq) || from.len != 0 ||
	    !der_get_small(&seq, &version) || version != 0 ||
	    !read_number(&seq, RSA_BYTES_MAX, &i->a, &n, &n_len) ||
	    !read_number(&seq, RSA_BYTES_MAX, &i->a, &other, &other_len) ||
	    !read_number(&seq, RSA_BYTES_MAX, &i->a, &other, &other_len) ||
	    !read_number(&seq, RSA_FACTOR_MAX, &i->a, &k->p, &k->plen) ||
	    !read_number(&seq, RSA_FACTOR_MAX, &i->a, &k->q, &k->qlen) ||
	    !read_number(&seq, k->plen, &i->a, &k->dp, &k->dplen) ||
	    !read_number(&seq, k->qlen, &i->a, &k->dq, &k->dqlen) ||
	    !read_number(&seq, k->plen, &i->a, &k->iq, &k->iqlen))
		return false;
	/* Factors that are even or have very different lengths do not form a
	 * valid key, and BearSSL is not designed for them. */
	if (n_len < RSA_BYTES_MIN || k->plen + k->qlen > n_len + 1 ||
	    k->plen + k->qlen < n_len || k->plen > n_len / 2 + 2 ||
	    k->qlen > n_len / 2 + 2 || (k->p[k->plen - 1] & 1) == 0 ||
	    (k->q[k->qlen - 1] & 1) == 0)
		return false;
	k->n_bitlen = bits_of(n, n_len);
	i->key_type = BR_KEYTYPE_RSA;
	return true;
}

/* Returns 0 for other curves. */
static int
read_curve(struct bytes *from)
{
	const struct {
		struct bytes id;
		int curve;
	} known[] = {
		{ DER_ID("\x2a\x86\x48\xce\x3d\x03\x01\x07"), BR_EC_secp256r1 },
		{ DER_ID("\x2b\x81\x04\x00\x22"), BR_EC_secp384r1 },
		{ DER_ID("\x2b\x81\x04\x00\x23"), BR_EC_secp521r1 },
	};
	struct bytes id;

	if (!der_get(from, DER_OID, &id))
		return 0;
	for (size_t i = 0; i < ARRAY_LEN(known); i++)
		if (der_same(id, known[i].id))
			return known[i].curve;
	return 0;
}

/* RFC 5915. PKCS 8 may already have named the curve; else it is 0. */
static bool
read_sec1(struct bytes from, int curve, struct client_cert *i)
{
	struct bytes seq, x, in;
	int64_t version;

	if (!der_get(&from, DER_SEQ, &seq) || from.len != 0 ||
	    !der_get_small(&seq, &version) || version != 1 ||
	    !der_get(&seq, DER_OCTETS, &x) || x.len == 0 ||
	    x.len > EC_SCALAR_MAX)
		return false;
	if (der_get(&seq, DER_CONTEXT_IN, &in))
		curve = read_curve(&in);
	if (curve == 0)
		return false;
	i->ec = (br_ec_private_key){ curve, arena_dup(&i->a, x.p, x.len),
				     x.len };
	i->key_type = BR_KEYTYPE_EC;
	return true;
}

/* RFC 5958 */
static bool
read_pkcs8(struct bytes from, struct client_cert *i)
{
	static const char rsa[] = "\x2a\x86\x48\x86\xf7\x0d\x01\x01\x01";
	static const char ec[] = "\x2a\x86\x48\xce\x3d\x02\x01";
	struct bytes seq, algorithm, id, key;
	int64_t version;

	if (!der_get(&from, DER_SEQ, &seq) || from.len != 0 ||
	    !der_get_small(&seq, &version) || version > 1 ||
	    !der_get(&seq, DER_SEQ, &algorithm) ||
	    !der_get(&algorithm, DER_OID, &id) ||
	    !der_get(&seq, DER_OCTETS, &key))
		return false;
	if (der_same(id, DER_ID(rsa)))
		return read_pkcs1(key, i);
	return der_same(id, DER_ID(ec)) &&
	       read_sec1(key, read_curve(&algorithm), i);
}

static int
read_key(const char *pem, struct client_cert *i, struct err *e)
{
	char label[PEM_LABEL_MAX];
	struct buf der = { 0 };
	struct bytes key;
	int r;

	do {
		buf_clear(&der);
		r = pem_next(&pem, CERT_BYTES_MAX, label, &der, e);
	} while (r > 0 && !str_ends(label, "PRIVATE KEY"));
	key = (struct bytes){ (uint8_t *)der.p, der.len };
	if (r == 0)
		r = err_set(e, -EINVAL, "there is no private key in the PEM");
	else if (r > 0)
		r = read_pkcs8(key, i) || read_pkcs1(key, i) ||
				    read_sec1(key, 0, i)
			    ? 0
			    : err_set(e, -EINVAL,
				      "the private key is encrypted, or is "
				      "neither RSA of up to 4096 bits nor "
				      "EC on P-256, P-384 or P-521");
	if (der.p != NULL)
		explicit_bzero(der.p, der.cap);
	buf_fini(&der);
	return r;
}

/* ---- certificates ---------------------------------------------------- */

static int
read_chain(const char *pem, struct client_cert *i, struct err *e)
{
	owned(buf_fini) struct buf der = { 0 };
	char label[PEM_LABEL_MAX];
	int r;

	while ((r = pem_next(&pem, CERT_BYTES_MAX, label, &der, e)) == 1) {
		if (str_eq(label, PEM_CERT) && i->count == CERT_CHAIN_MAX)
			return err_set(e, -EINVAL,
				       "there are more than %d certificates",
				       CERT_CHAIN_MAX);
		if (str_eq(label, PEM_CERT))
			i->chain[i->count++] = (br_x509_certificate){
				arena_dup(&i->a, der.p, der.len), der.len
			};
		buf_clear(&der);
	}
	if (r == 0 && i->count == 0)
		return err_set(e, -EINVAL,
			       "there is no certificate in the PEM");
	return r;
}

static bool
signs_rsa(const struct client_cert *i, const br_rsa_public_key *public)
{
	static const uint8_t hash[br_sha256_SIZE] = { 1 };
	uint8_t signature[SIGNATURE_MAX], got[br_sha256_SIZE];
	size_t len = (i->rsa.n_bitlen + 7) / 8;

	return br_rsa_pkcs1_sign_get_default()(BR_HASH_OID_SHA256, hash,
					       sizeof(hash), &i->rsa,
					       signature) == 1 &&
	       br_rsa_pkcs1_vrfy_get_default()(signature, len,
					       BR_HASH_OID_SHA256, sizeof(got),
					       public, got) == 1 &&
	       memcmp(got, hash, sizeof(got)) == 0;
}

static bool
signs_ec(const struct client_cert *i, const br_ec_public_key *public)
{
	unsigned char point[BR_EC_KBUF_PUB_MAX_SIZE];
	size_t len =
		br_ec_compute_pub(br_ec_get_default(), NULL, point, &i->ec);

	return public->curve == i->ec.curve && len > 0 && len == public->qlen &&
	       memcmp(point, public->q, len) == 0;
}

static int
check_pair(const struct client_cert *i, const br_x509_certificate *c,
	   struct err *e)
{
	br_x509_decoder_context dc;
	const br_x509_pkey *key;

	br_x509_decoder_init(&dc, NULL, NULL);
	br_x509_decoder_push(&dc, c->data, c->data_len);
	key = br_x509_decoder_get_pkey(&dc);
	if (key == NULL)
		return err_set(e, -EINVAL,
			       "the certificate is damaged, or its key is "
			       "neither RSA nor EC");
	if (key->key_type == i->key_type &&
	    (key->key_type == BR_KEYTYPE_RSA ? signs_rsa(i, &key->key.rsa)
					     : signs_ec(i, &key->key.ec)))
		return 0;
	return err_set(e, -EINVAL,
		       "the private key does not belong to the certificate");
}

/* The certificates between the two places keep their order. */
static void
move_up(struct client_cert *i, size_t from, size_t to)
{
	const br_x509_certificate c = i->chain[from];

	memmove(&i->chain[to + 1], &i->chain[to], (from - to) * sizeof(c));
	i->chain[to] = c;
}

static bool
is_issuer(const br_x509_certificate *ca, const br_x509_certificate *of)
{
	struct der_cert x, y;

	return der_cert_read_any((struct bytes){ ca->data, ca->data_len },
				 &x) &&
	       der_cert_read_any((struct bytes){ of->data, of->data_len },
				 &y) &&
	       der_same(x.subject, y.issuer);
}

/* Puts the certificate of the key first, and after each one its issuer. Some
 * CAs hand the chain out in the reverse order. */
static int
sort_chain(struct client_cert *i, struct err *e)
{
	int r = check_pair(i, &i->chain[0], e);
	struct err ignored;

	for (size_t k = 1; r < 0 && k < i->count; k++)
		if (check_pair(i, &i->chain[k], &ignored) == 0) {
			move_up(i, k, 0);
			r = 0;
		}
	for (size_t to = 1; r == 0 && to < i->count; to++) {
		size_t k = to;

		while (k < i->count &&
		       !is_issuer(&i->chain[k], &i->chain[to - 1]))
			k++;
		if (k < i->count)
			move_up(i, k, to);
	}
	return r;
}

/* ---- the interface --------------------------------------------------- */

int
client_cert_read(const char *chain_pem, const char *key_pem,
		 struct client_cert *ret, struct err *e)
{
	int r;

	*ret = (struct client_cert){ 0 };
	arena_init(&ret->a);
	r = read_chain(chain_pem, ret, e);
	if (r == 0)
		r = read_key(key_pem, ret, e);
	if (r == 0)
		r = sort_chain(ret, e);
	if (r < 0)
		client_cert_close(ret);
	return r;
}

void
client_cert_close(struct client_cert *i)
{
	arena_wipe(&i->a);
	*i = (struct client_cert){ 0 };
}

void
client_cert_to_client(const struct client_cert *i, br_ssl_client_context *cc)
{
	if (i->key_type == BR_KEYTYPE_RSA)
		br_ssl_client_set_single_rsa(cc, i->chain, i->count, &i->rsa,
					     br_rsa_pkcs1_sign_get_default());
	else
		br_ssl_client_set_single_ec(cc, i->chain, i->count, &i->ec,
					    BR_KEYTYPE_SIGN, BR_KEYTYPE_EC,
					    br_ec_get_default(),
					    br_ecdsa_sign_asn1_get_default());
}
