/* cert_path.c - see cert_path.h. */
#include "net/fetch/cert_path.h"

#include <errno.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/time_text.h"
#include "net/fetch/cert_names.h"

#define RSA_BYTES_MIN 128
#define OID(s)                                                                 \
	{                                                                      \
		(const uint8_t *)(s), sizeof(s) - 1                            \
	}
#define PKCS1 "\x2a\x86\x48\x86\xf7\x0d\x01\x01"
#define X962 "\x2a\x86\x48\xce\x3d\x04"

/* ---- signatures ------------------------------------------------------ */

static const struct algorithm {
	struct bytes id;
	const br_hash_class *hash;
	const unsigned char *rsa_hash; /* its OID for PKCS 1; NULL: ECDSA */
} algorithms[] = {
	{ OID(PKCS1 "\x0e"), &br_sha224_vtable, BR_HASH_OID_SHA224 },
	{ OID(PKCS1 "\x0b"), &br_sha256_vtable, BR_HASH_OID_SHA256 },
	{ OID(PKCS1 "\x0c"), &br_sha384_vtable, BR_HASH_OID_SHA384 },
	{ OID(PKCS1 "\x0d"), &br_sha512_vtable, BR_HASH_OID_SHA512 },
	{ OID(X962 "\x03\x01"), &br_sha224_vtable, NULL },
	{ OID(X962 "\x03\x02"), &br_sha256_vtable, NULL },
	{ OID(X962 "\x03\x03"), &br_sha384_vtable, NULL },
	{ OID(X962 "\x03\x04"), &br_sha512_vtable, NULL },
};

static const struct algorithm *
algorithm_of(const struct der_cert *c)
{
	for (size_t i = 0; i < ARRAY_LEN(algorithms); i++)
		if (der_same(c->algorithm, algorithms[i].id))
			return &algorithms[i];
	return NULL;
}

static const char *
algorithm_name(const struct der_cert *c)
{
	if (der_same(c->algorithm, DER_ID(PKCS1 "\x0a")))
		return "RSA-PSS";
	if (der_same(c->algorithm, DER_ID(PKCS1 "\x05")) ||
	    der_same(c->algorithm, DER_ID(X962 "\x01")))
		return "SHA-1";
	return der_same(c->algorithm, DER_ID("\x2b\x65\x70"))
		       ? "Ed25519"
		       : "an unusual algorithm";
}

static bool
is_signed_by(const struct der_cert *c, const br_x509_pkey *key)
{
	const struct algorithm *a = algorithm_of(c);
	unsigned char sum[br_sha512_SIZE], said[br_sha512_SIZE];
	const struct bytes *s = &c->any_signature;
	br_hash_compat_context h;
	size_t len;

	if (a == NULL || key == NULL || s->len == 0)
		return false;
	len = a->hash->desc >> BR_HASHDESC_OUT_OFF & BR_HASHDESC_OUT_MASK;
	a->hash->init(&h.vtable);
	a->hash->update(&h.vtable, c->signed_part.p, c->signed_part.len);
	a->hash->out(&h.vtable, sum);
	if (a->rsa_hash == NULL)
		return key->key_type == BR_KEYTYPE_EC &&
		       br_ecdsa_vrfy_asn1_get_default()(br_ec_get_default(),
							sum, len, &key->key.ec,
							s->p, s->len) == 1;
	return key->key_type == BR_KEYTYPE_RSA &&
	       key->key.rsa.nlen >= RSA_BYTES_MIN &&
	       br_rsa_pkcs1_vrfy_get_default()(s->p, s->len, a->rsa_hash, len,
					       &key->key.rsa, said) == 1 &&
	       memcmp(sum, said, len) == 0;
}

/* Returns NULL if BearSSL does not know its kind. The key is in dc. */
static const br_x509_pkey *
key_of(struct bytes der, br_x509_decoder_context *dc)
{
	br_x509_decoder_init(dc, NULL, NULL);
	br_x509_decoder_push(dc, der.p, der.len);
	return br_x509_decoder_get_pkey(dc);
}

static bool
same_bytes(const void *a, size_t a_len, const void *b, size_t b_len)
{
	return der_same((struct bytes){ a, a_len }, (struct bytes){ b, b_len });
}

static bool
same_key(const br_x509_pkey *a, const br_x509_pkey *b)
{
	const br_rsa_public_key *x = &a->key.rsa, *y = &b->key.rsa;

	if (a->key_type != b->key_type)
		return false;
	if (a->key_type == BR_KEYTYPE_RSA)
		return same_bytes(x->n, x->nlen, y->n, y->nlen) &&
		       same_bytes(x->e, x->elen, y->e, y->elen);
	return a->key.ec.curve == b->key.ec.curve &&
	       same_bytes(a->key.ec.q, a->key.ec.qlen, b->key.ec.q,
			  b->key.ec.qlen);
}

/* ---- one certificate ------------------------------------------------- */

/* Extensions that are checked here, or that limit nothing: key identifiers,
 * where to find revocations, and policies. All are 2.5.29.N. */
static bool
is_understood(struct bytes id)
{
	static const uint8_t known[] = {
		14, 15, 17, 18, 19, 30, 31, 32, 35, 37
	};

	return id.len == 3 && id.p[0] == 0x55 && id.p[1] == 0x1d &&
	       memchr(known, id.p[2], sizeof(known)) != NULL;
}

/* The checks for every certificate of a path. Messages call c "what". */
static int
check_common(const struct cert_path *p, const struct der_cert *c,
	     const char *what, struct err *e)
{
	struct bytes list = c->extensions;
	char text[TIME_TEXT_MAX];
	struct der_extension x;

	if (p->now_ns > c->not_after || p->now_ns < c->not_before) {
		bool over = p->now_ns > c->not_after;

		time_format(over ? c->not_after : c->not_before, text);
		return err_set(
			e, -EACCES,
			over ? "%s has expired, at %s: renew it, or check "
			       "this host's clock"
			     : "%s is not valid before %s: check this "
			       "host's clock",
			what, text);
	}
	while (der_extension_next(&list, &x))
		if (x.critical && !is_understood(x.id))
			return err_set(e, -EACCES,
				       "%s has an unknown critical extension",
				       what);
	if (!der_cert_is_for(c, DER_FOR_SERVERS))
		return err_set(e, -EACCES,
			       "%s is not a server certificate: its extended "
			       "key usage does not include serverAuth",
			       what);
	return 0;
}

static int
check_limits(const struct cert_path *p, struct bytes limits, struct err *e)
{
	if (cert_names_allow(limits, p->host))
		return 0;
	return err_set(e, -EACCES,
		       "its certificate is from a CA whose name constraints "
		       "do not allow %s",
		       p->host);
}

/* below: the CAs between this one and the server's certificate. */
static int
check_ca(const struct cert_path *p, const struct der_cert *c, int64_t below,
	 struct err *e)
{
	struct bytes limits = { 0 };
	int r = check_common(p, c, "the certificate of its CA", e);

	if (r < 0)
		return r;
	if (!c->ca || (c->has_key_usage && !(c->key_usage & DER_USE_CERT_SIGN)))
		return err_set(e, -EACCES,
			       "its certificate was signed with one that does "
			       "not belong to a CA");
	if (below > c->path_len)
		return err_set(e, -EACCES,
			       "its certificate is from a CA that the CA above "
			       "it was not allowed to create");
	(void)der_cert_extension(c, DER_NAME_CONSTRAINTS, &limits);
	return check_limits(p, limits, e);
}

/* ---- the path -------------------------------------------------------- */

/* Breadth first, so that each certificate is reached once, by the shortest
 * path. No rule makes a longer one better. */
struct search {
	const struct cert_path *p;
	struct der_cert certs[CERT_PATH_SENT_MAX];
	bool unused[CERT_PATH_SENT_MAX]; /* readable, and not in the queue */
	struct reached {
		size_t at;   /* in certs */
		int64_t cas; /* on the way, this one included */
	} queue[CERT_PATH_SENT_MAX];
	size_t count;
	/* Why the last path ended: the first ones got less far. */
	int code;
	struct err *e;
};

static bool
is_anchor_name(const br_x509_trust_anchor *a, struct bytes name)
{
	return same_bytes(a->dn.data, a->dn.len, name.p, name.len);
}

static bool
is_among(const struct cert_path *p, const struct der_cert *leaf,
	 const struct authorities *t)
{
	br_x509_decoder_context dc;
	const br_x509_pkey *key = key_of(p->sent[0], &dc);

	for (size_t i = 0; key != NULL && i < t->count; i++)
		if (is_anchor_name(&t->v[i], leaf->subject) &&
		    same_key(&t->v[i].pkey, key) &&
		    cert_names_allow(t->limits[i], p->host))
			return true;
	return false;
}

/* A user may trust the server's certificate itself. */
static bool
is_anchor(const struct cert_path *p, const struct der_cert *leaf)
{
	owned(authorities_close) struct authorities named = { 0 };

	authorities_named(p->trusted, leaf->subject, &named);
	return is_among(p, leaf, p->trusted) || is_among(p, leaf, &named);
}

static bool
is_by_one_of(struct search *s, const struct der_cert *c,
	     const struct authorities *t)
{
	for (size_t i = 0; i < t->count; i++) {
		if (!(t->v[i].flags & BR_X509_TA_CA) ||
		    !is_anchor_name(&t->v[i], c->issuer) ||
		    !is_signed_by(c, &t->v[i].pkey))
			continue;
		s->code = check_limits(s->p, t->limits[i], s->e);
		if (s->code == 0)
			return true;
	}
	return false;
}

static bool
is_by_anchor(struct search *s, const struct der_cert *c)
{
	owned(authorities_close) struct authorities named = { 0 };

	authorities_named(s->p->trusted, c->issuer, &named);
	return is_by_one_of(s, c, s->p->trusted) || is_by_one_of(s, c, &named);
}

static void
add_issuers(struct search *s, struct reached from)
{
	const struct der_cert *c = &s->certs[from.at];
	br_x509_decoder_context dc;

	for (size_t i = 0; i < s->p->count; i++) {
		int r;

		if (!s->unused[i] ||
		    !der_same(s->certs[i].subject, c->issuer) ||
		    !is_signed_by(c, key_of(s->p->sent[i], &dc)))
			continue;
		s->unused[i] = false;
		r = check_ca(s->p, &s->certs[i], from.cas, s->e);
		if (r < 0)
			s->code = r;
		else
			s->queue[s->count++] =
				(struct reached){ i, from.cas + 1 };
	}
}

static int
find_path(struct search *s)
{
	for (size_t i = 0; i < s->count; i++) {
		const struct der_cert *c = &s->certs[s->queue[i].at];

		if (is_by_anchor(s, c))
			return 0;
		if (algorithm_of(c) == NULL)
			s->code = err_set(s->e, -ENOTSUP,
					  "its certificate, or that of its CA, "
					  "is signed with %s, which is not "
					  "supported",
					  algorithm_name(c));
		add_issuers(s, s->queue[i]);
	}
	return s->code < 0
		       ? s->code
		       : err_set(s->e, -ENOKEY,
				 "its certificate is not from a CA that this "
				 "host trusts, or it does not send the "
				 "intermediate certificates");
}

int
cert_path_check(const struct cert_path *p, struct err *e)
{
	struct search s = { .p = p, .count = 1, .e = e };
	const struct der_cert *leaf = &s.certs[0];
	struct bytes names;
	int r;

	check(p->count <= CERT_PATH_SENT_MAX);
	for (size_t i = 0; i < p->count; i++)
		s.unused[i] = der_cert_read_any(p->sent[i], &s.certs[i]);
	if (!s.unused[0])
		return err_set(e, -EACCES, "its certificate is malformed");
	s.unused[0] = false;
	if (!der_cert_extension(leaf, DER_ALT_NAMES, &names))
		return err_set(
			e, -EACCES,
			"its certificate has no subjectAltName, and a common "
			"name does not count: issue one that lists %s there",
			p->host);
	if (!cert_names_have(leaf, p->host))
		return err_set(e, -EACCES,
			       "its certificate is not valid for %s", p->host);
	r = check_common(p, leaf, "its certificate", e);
	return r < 0 || is_anchor(p, leaf) ? r : find_path(&s);
}
