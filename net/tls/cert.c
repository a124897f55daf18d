/* cert.c - creates and signs certificates (RFC 5280) and requests (RFC 2986);
 * see cert.h. */
#include "net/tls/cert.h"

#include <errno.h>
#include <string.h>

#include "core/base/id.h"
#include "core/base/ip.h"
#include "core/base/str.h"
#include "net/tls/cert_impl.h"
#include "net/tls/pem.h"
#include "exec/os/random.h"

#define BACKDATE_NS (3600 * NS_PER_S)
/* 20 of these are 630720000 s, the lifetime of Swarm's roots. */
#define YEAR_NS (365 * 86400 * NS_PER_S)
#define SERIAL_LEN 16
#define REQUEST_MAX 4096
#define COMMON_NAME_MAX 64

/* A certificate before it has a serial number and a signature. */
struct draft {
	struct bytes subject, issuer; /* encoded Names */
	struct bytes public_key;      /* encoded SubjectPublicKeyInfo */
	uint8_t key_id[br_sha1_SIZE], issuer_key_id[br_sha1_SIZE];
	int64_t not_before, not_after;
	const struct cert_subject *leaf; /* of a node; or NULL */
	const char *host;		 /* of a web server; a CA has neither */
	struct strings permitted;	 /* of a CA; empty: all names */
};

static struct bytes
bytes_of(const struct buf *b)
{
	return (struct bytes){ (const uint8_t *)b->p, b->len };
}

/* ---- extensions ------------------------------------------------------ */

/* An open extension: offsets from der_open() of the extension and of its
 * value. */
struct extension {
	size_t outer, value;
};

static struct extension
open_extension(struct buf *out, struct bytes id, bool critical)
{
	struct extension x = { .outer = der_open(out, DER_SEQ) };
	static const char yes = (char)0xff;

	der_put_oid(out, id);
	if (critical)
		der_put(out, DER_BOOL, &yes, 1);
	x.value = der_open(out, DER_OCTETS);
	return x;
}

static void
close_extension(struct buf *out, struct extension x)
{
	der_close(out, x.value);
	der_close(out, x.outer);
}

static void
put_basic(struct buf *out, bool ca)
{
	struct extension x = open_extension(out, DER_ID("\x55\x1d\x13"), true);
	size_t seq = der_open(out, DER_SEQ);
	static const char yes = (char)0xff;

	if (ca)
		der_put(out, DER_BOOL, &yes, 1);
	der_close(out, seq);
	close_extension(out, x);
}

static void
put_key_usage(struct buf *out, uint8_t uses)
{
	struct extension x = open_extension(out, DER_ID("\x55\x1d\x0f"), true);

	der_put_bits(out, __builtin_ctz(uses), &uses, 1);
	close_extension(out, x);
}

static void
put_extended_usage(struct buf *out)
{
	struct extension x = open_extension(out, DER_ID("\x55\x1d\x25"), false);
	size_t seq = der_open(out, DER_SEQ);

	der_put_oid(out, DER_ID("\x2b\x06\x01\x05\x05\x07\x03\x01"));
	der_put_oid(out, DER_ID("\x2b\x06\x01\x05\x05\x07\x03\x02"));
	der_close(out, seq);
	close_extension(out, x);
}

const char *
cert_role_name(const struct cert_subject *s)
{
	return s->manager ? "swarm-manager" : "swarm-worker";
}

static void
put_dns_names(struct buf *out, const struct cert_subject *s)
{
	const char *names[] = { cert_role_name(s), s->node_id, CERT_CA_NAME };
	size_t count = s->manager ? 3 : 2;
	struct extension x = open_extension(out, DER_ID("\x55\x1d\x11"), false);
	size_t seq = der_open(out, DER_SEQ);

	for (size_t i = 0; i < count; i++)
		der_put(out, DER_NAME_DNS, names[i], strlen(names[i]));
	der_close(out, seq);
	close_extension(out, x);
}

static void
put_host(struct buf *out, const char *host)
{
	struct extension x = open_extension(out, DER_ALT_NAMES, false);
	size_t seq = der_open(out, DER_SEQ);
	struct ip ip;

	if (!ip_parse(host, &ip))
		der_put(out, DER_NAME_DNS, host, strlen(host));
	else if (ip_is_v4(&ip))
		der_put(out, DER_NAME_IP, ip.b + 12, 4);
	else
		der_put(out, DER_NAME_IP, ip.b, sizeof(ip.b));
	der_close(out, seq);
	close_extension(out, x);
}

static void
put_subtree(struct buf *out, int tag, const void *name, size_t len)
{
	const size_t seq = der_open(out, DER_SEQ);

	der_put(out, tag, name, len);
	der_close(out, seq);
}

/* Returns false unless the entry is an IPv4 address or subnet. */
static bool
put_subnet(struct buf *out, const char *entry)
{
	struct ip_net net = { .bits = 128 };
	uint8_t address_and_mask[8];
	uint32_t mask;

	if ((!ip_parse(entry, &net.ip) && !ip_net_parse(entry, &net)) ||
	    !ip_is_v4(&net.ip))
		return false;
	mask = (uint32_t)(UINT64_MAX << (128 - net.bits));
	memcpy(address_and_mask, net.ip.b + 12, 4);
	for (int i = 0; i < 4; i++)
		address_and_mask[4 + i] = (uint8_t)(mask >> (24 - 8 * i));
	put_subtree(out, DER_NAME_IP, address_and_mask,
		    sizeof(address_and_mask));
	return true;
}

/* A permitted host name without a dot must not permit a top-level domain. */
static void
put_exclusion(struct buf *out, struct strings permitted, const char *entry)
{
	owned(buf_fini) struct buf below = { 0 };

	if (strchr(entry, '.') != NULL)
		return;
	buf_printf(&below, ".%s", entry);
	for (uint32_t i = 0; i < permitted.count; i++)
		if (str_ends(permitted.v[i], buf_cstr(&below)))
			return;
	put_subtree(out, DER_NAME_DNS, below.p, below.len);
}

/* RFC 5280, 4.2.1.10. */
static void
put_name_constraints(struct buf *out, struct strings permitted)
{
	struct extension x = open_extension(out, DER_NAME_CONSTRAINTS, true);
	const size_t seq = der_open(out, DER_SEQ);
	const size_t list = der_open(out, DER_CONTEXT_IN);
	owned(buf_fini) struct buf excluded = { 0 };

	for (uint32_t i = 0; i < permitted.count; i++) {
		const char *entry = permitted.v[i];
		const char *name = str_starts(entry, "*.") ? entry + 2 : entry;

		if (!put_subnet(out, entry))
			put_subtree(out, DER_NAME_DNS, name, strlen(name));
		put_exclusion(&excluded, permitted, entry);
	}
	der_close(out, list);
	if (excluded.len > 0)
		der_put(out, DER_CONTEXT_IN + 1, excluded.p, excluded.len);
	der_close(out, seq);
	close_extension(out, x);
}

static void
put_key_ids(struct buf *out, const struct draft *d)
{
	struct extension x = open_extension(out, DER_ID("\x55\x1d\x0e"), false);
	size_t seq;

	der_put(out, DER_OCTETS, d->key_id, sizeof(d->key_id));
	close_extension(out, x);
	x = open_extension(out, DER_ID("\x55\x1d\x23"), false);
	seq = der_open(out, DER_SEQ);
	der_put(out, DER_CONTEXT, d->issuer_key_id, sizeof(d->issuer_key_id));
	der_close(out, seq);
	close_extension(out, x);
}

static void
put_extensions(struct buf *out, const struct draft *d)
{
	size_t outer = der_open(out, DER_CONTEXT_IN + 3);
	size_t list = der_open(out, DER_SEQ);
	bool ca = d->leaf == NULL && d->host == NULL;

	put_basic(out, ca);
	put_key_usage(out,
		      ca ? DER_USE_CERT_SIGN | DER_USE_CRL_SIGN : DER_USE_SIGN);
	/* Name constraints would not keep a root from signing mail or code. */
	if (!ca || d->permitted.count > 0)
		put_extended_usage(out);
	if (d->permitted.count > 0)
		put_name_constraints(out, d->permitted);
	if (d->leaf != NULL)
		put_dns_names(out, d->leaf);
	if (d->host != NULL)
		put_host(out, d->host);
	put_key_ids(out, d);
	der_close(out, list);
	der_close(out, outer);
}

/* ---- certificates ---------------------------------------------------- */

static void
put_signed_part(struct buf *out, const struct draft *d)
{
	static const char v3 = 2;
	uint8_t serial[SERIAL_LEN];
	size_t seq = der_open(out, DER_SEQ), at;

	random_fill(serial, sizeof(serial));
	/* Positive, and always of the same length. */
	serial[0] = (serial[0] & 0x3f) | 0x40;
	at = der_open(out, DER_CONTEXT_IN);
	der_put(out, DER_INT, &v3, 1);
	der_close(out, at);
	der_put_uint(out, serial, sizeof(serial));
	der_put_ecdsa_sha256(out);
	buf_put(out, d->issuer.p, d->issuer.len);
	at = der_open(out, DER_SEQ);
	der_put_time(out, d->not_before);
	der_put_time(out, d->not_after);
	der_close(out, at);
	buf_put(out, d->subject.p, d->subject.len);
	buf_put(out, d->public_key.p, d->public_key.len);
	put_extensions(out, d);
	der_close(out, seq);
}

/* Requests and certificates have the same outer form: the signed part, the
 * algorithm and the signature. Frees part. */
static void
put_signed(struct buf *out, struct buf *part, const struct cert_key *signer)
{
	struct buf signature = { 0 };
	size_t seq = der_open(out, DER_SEQ);

	cert_key_sign(signer, part->p, part->len, &signature);
	buf_put(out, part->p, part->len);
	der_put_ecdsa_sha256(out);
	der_put_bits(out, 0, signature.p, signature.len);
	der_close(out, seq);
	buf_fini(&signature);
	buf_fini(part);
}

static void
issue(const struct draft *d, const struct cert_key *signer, struct buf *out)
{
	struct buf part = { 0 }, der = { 0 };

	put_signed_part(&part, d);
	put_signed(&der, &part, signer);
	pem_put(PEM_CERT, der.p, der.len, out);
	buf_fini(&der);
}

static void
key_id_of(struct bytes point, uint8_t ret[br_sha1_SIZE])
{
	br_sha1_context sha;

	br_sha1_init(&sha);
	br_sha1_update(&sha, point.p, point.len);
	br_sha1_out(&sha, ret);
}

/* A root created elsewhere may have derived its key identifier differently. */
static void
key_id_of_ca(const struct der_cert *c, uint8_t ret[br_sha1_SIZE])
{
	if (c->key_id.len == br_sha1_SIZE)
		memcpy(ret, c->key_id.p, br_sha1_SIZE);
	else
		key_id_of(c->point, ret);
}

void
cert_make_root(const struct cert_key *k, int64_t now_ns, struct buf *out)
{
	cert_make_site_root(k, CERT_CA_NAME, (struct strings){ 0 }, now_ns,
			    out);
}

void
cert_make_site_root(const struct cert_key *k, const char *title,
		    struct strings permitted, int64_t now_ns, struct buf *out)
{
	uint8_t point[DER_POINT_LEN];
	struct buf name = { 0 }, key = { 0 };
	struct draft d = {
		.not_before = now_ns - BACKDATE_NS,
		.not_after = now_ns + CERT_ROOT_YEARS * YEAR_NS,
		.permitted = permitted,
	};
	size_t seq = der_open(&name, DER_SEQ);

	der_put_name(&name, DER_CN, title);
	der_close(&name, seq);
	cert_key_point(k, point);
	der_put_key(&key, point);
	d.subject = d.issuer = bytes_of(&name);
	d.public_key = bytes_of(&key);
	key_id_of((struct bytes){ point, sizeof(point) }, d.key_id);
	memcpy(d.issuer_key_id, d.key_id, sizeof(d.key_id));
	issue(&d, k, out);
	buf_fini(&name);
	buf_fini(&key);
}

/* ---- requests -------------------------------------------------------- */

/* The attribute extensionRequest (RFC 2985, 5.4.2). */
static void
put_wanted_host(struct buf *out, const char *host)
{
	size_t attribute = der_open(out, DER_SEQ), set, list;

	der_put_oid(out, DER_ID("\x2a\x86\x48\x86\xf7\x0d\x01\x09\x0e"));
	set = der_open(out, DER_SET);
	list = der_open(out, DER_SEQ);
	put_host(out, host);
	der_close(out, list);
	der_close(out, set);
	der_close(out, attribute);
}

void
cert_make_request(const struct cert_key *k, struct buf *out)
{
	cert_make_site_request(k, NULL, out);
}

void
cert_make_site_request(const struct cert_key *k, const char *host,
		       struct buf *out)
{
	static const char v1 = 0;
	uint8_t point[DER_POINT_LEN];
	struct buf part = { 0 };
	size_t seq = der_open(&part, DER_SEQ), at;

	cert_key_point(k, point);
	der_put(&part, DER_INT, &v1, 1);
	at = der_open(&part, DER_SEQ); /* no subject: the signer sets it */
	der_close(&part, at);
	der_put_key(&part, point);
	at = der_open(&part, DER_CONTEXT_IN);
	if (host != NULL)
		put_wanted_host(&part, host);
	der_close(&part, at);
	der_close(&part, seq);
	put_signed(out, &part, k);
}

/* Returns the public key of a request, after checking that the same key signed
 * it. */
static int
read_request(struct bytes from, struct bytes *ret_key, struct bytes *ret_point,
	     struct err *e)
{
	struct bytes outer, in, part, name, attributes, signature;
	bool ecdsa = false;
	int64_t version;

	if (from.len > REQUEST_MAX || !der_get(&from, DER_SEQ, &outer) ||
	    from.len != 0 || !der_get_whole(&outer, DER_SEQ, &in, &part) ||
	    !der_get_ecdsa_sha256(&outer, &ecdsa) ||
	    !der_get_bits(&outer, &signature) || outer.len != 0 ||
	    !der_get_small(&in, &version) || version != 0 ||
	    !der_get(&in, DER_SEQ, &name) ||
	    !der_get_key(&in, ret_key, ret_point) ||
	    !der_get(&in, DER_CONTEXT_IN, &attributes) || in.len != 0)
		return err_set(e, -EINVAL,
			       "the certificate request is not a PKCS 10 "
			       "request in DER");
	if (!ecdsa || ret_point->len == 0)
		return err_set(e, -EINVAL,
			       "the certificate request does not use an ECDSA "
			       "P-256 key with SHA-256");
	if (!der_signature_holds(part, signature, *ret_point))
		return err_set(e, -EINVAL,
			       "the certificate request is not signed with its "
			       "own key");
	return 0;
}

/* ---- signing --------------------------------------------------------- */

/* Reads the first certificate of ca_pem, which must be a CA with the key ca.
 * *ret points into pem_der. */
static int
read_signer(const struct cert_key *ca, const char *ca_pem, struct buf *pem_der,
	    struct der_cert *ret, struct err *e)
{
	int r = cert_next(&ca_pem, pem_der, ret, e);

	if (r == 0)
		r = err_set(e, -EINVAL, "there is no certificate");
	if (r > 0 && !ret->ca)
		r = err_set(e, -EINVAL,
			    "the certificate does not belong to a CA");
	if (r > 0) {
		uint8_t point[DER_POINT_LEN];

		cert_key_point(ca, point);
		if (!der_same(ret->point,
			      (struct bytes){ point, sizeof(point) }))
			r = err_set(e, -EINVAL,
				    "the key does not match the certificate");
	}
	return r < 0 ? err_wrap(e, r, "sign with the root CA") : 0;
}

static int64_t
add_time(int64_t a, int64_t b)
{
	int64_t sum;

	return __builtin_add_overflow(a, b, &sum) ? INT64_MAX : sum;
}

static void
put_leaf_name(struct buf *out, const struct cert_subject *s)
{
	size_t seq = der_open(out, DER_SEQ);

	der_put_name(out, DER_O, s->cluster_id);
	der_put_name(out, DER_OU, cert_role_name(s));
	der_put_name(out, DER_CN, s->node_id);
	der_close(out, seq);
}

int
cert_sign(const struct cert_key *ca, const char *ca_pem, const void *csr,
	  size_t csr_len, const struct cert_subject *s, int64_t now_ns,
	  int64_t expiry_ns, struct buf *out, struct err *e)
{
	struct draft d = { .leaf = s };
	struct buf ca_der = { 0 }, name = { 0 };
	struct der_cert signer;
	struct bytes point;
	int r;

	if (!id_valid(s->node_id) || !id_valid(s->cluster_id) || expiry_ns <= 0)
		return err_set(e, -EINVAL,
			       "a certificate needs a node ID, a cluster ID "
			       "and a lifetime");
	r = read_signer(ca, ca_pem, &ca_der, &signer, e);
	if (r == 0)
		r = read_request((struct bytes){ csr, csr_len }, &d.public_key,
				 &point, e);
	if (r == 0) {
		put_leaf_name(&name, s);
		d.subject = bytes_of(&name);
		d.issuer = signer.subject;
		key_id_of(point, d.key_id);
		key_id_of_ca(&signer, d.issuer_key_id);
		d.not_before = now_ns - BACKDATE_NS;
		d.not_after =
			add_time(add_time(now_ns, expiry_ns), BACKDATE_NS);
		issue(&d, ca, out);
	}
	buf_fini(&name);
	buf_fini(&ca_der);
	return r;
}

int
cert_sign_site(const struct cert_key *ca, const char *ca_pem,
	       const struct cert_site *s, struct buf *out, struct err *e)
{
	owned(buf_fini) struct buf ca_der = { 0 }, name = { 0 }, key = { 0 };
	struct draft d = { .host = s->host,
			   .not_before = s->now_ns - BACKDATE_NS,
			   .not_after = s->now_ns + YEAR_NS };
	size_t seq = der_open(&name, DER_SEQ);
	uint8_t point[DER_POINT_LEN];
	struct der_cert signer;
	struct ip ip;
	int r = read_signer(ca, ca_pem, &ca_der, &signer, e);

	if (r < 0)
		return r;
	der_put_name(&name, DER_O, "swarm");
	/* OpenSSL would check an address there against the DNS constraints. */
	if (strlen(s->host) <= COMMON_NAME_MAX && !ip_parse(s->host, &ip))
		der_put_name(&name, DER_CN, s->host);
	der_close(&name, seq);
	cert_key_point(s->key, point);
	der_put_key(&key, point);
	d.subject = bytes_of(&name);
	d.issuer = signer.subject;
	d.public_key = bytes_of(&key);
	key_id_of((struct bytes){ point, sizeof(point) }, d.key_id);
	key_id_of_ca(&signer, d.issuer_key_id);
	issue(&d, ca, out);
	return 0;
}

int
cert_cross_sign(const struct cert_key *ca, const char *ca_pem,
		const char *root_pem, struct buf *out, struct err *e)
{
	struct buf ca_der = { 0 }, root_der = { 0 };
	struct der_cert signer, root;
	int r = read_signer(ca, ca_pem, &ca_der, &signer, e);

	if (r == 0) {
		r = cert_next(&root_pem, &root_der, &root, e);
		if (r == 0)
			r = err_set(e, -EINVAL, "there is no certificate");
		if (r > 0)
			r = cert_check_root(&root, e);
		if (r < 0)
			r = err_wrap(e, r, "sign another root");
	}
	if (r == 0) {
		struct draft d = {
			.subject = root.subject,
			.issuer = signer.subject,
			.public_key = root.public_key,
			.not_before = root.not_before,
			.not_after = root.not_after < signer.not_after
					     ? root.not_after
					     : signer.not_after,
		};
		key_id_of_ca(&root, d.key_id);
		key_id_of_ca(&signer, d.issuer_key_id);
		issue(&d, ca, out);
	}
	buf_fini(&ca_der);
	buf_fini(&root_der);
	return r;
}
