/*
 * der_cert.h - parses a certificate with bounds checks but without verifying
 * it: the caller must check who signed it. Also reads and writes names and
 * keys, which certificates and requests share.
 */
#ifndef NET_TLS_DER_CERT_H
#define NET_TLS_DER_CERT_H

#include "core/base/err.h"
#include "net/tls/der.h"

#define DER_POINT_LEN 65 /* P-256, uncompressed */

/* Bits in the first byte of a KeyUsage. */
#define DER_USE_SIGN 0x80
#define DER_USE_CERT_SIGN 0x04
#define DER_USE_CRL_SIGN 0x02

/* All fields point into the input. */
struct der_cert {
	struct bytes signed_part;     /* the bytes that the signature covers */
	struct bytes issuer, subject; /* encoded Names */
	struct bytes public_key;      /* encoded SubjectPublicKeyInfo */
	/* Within public_key; empty unless it is P-256. */
	struct bytes point;
	struct bytes key_id; /* subjectKeyIdentifier, or empty */
	/* Empty unless it is ECDSA with SHA-256. */
	struct bytes signature;
	/* The same for any algorithm, and the OID of that. */
	struct bytes any_signature, algorithm;
	struct bytes extensions; /* for der_extension_next() */
	int64_t version;	 /* 2 means v3 */
	int64_t not_before, not_after;
	bool ca;
	int64_t path_len; /* CAs that may follow; INT64_MAX: any number */
	bool has_key_usage;
	uint8_t key_usage; /* the first byte */
};

int der_cert_read(struct bytes from, struct der_cert *ret, struct err *e);
/* The same for certificates that others made: also of older versions. */
bool der_cert_read_any(struct bytes from, struct der_cert *ret);

#define DER_ALT_NAMES DER_ID("\x55\x1d\x11")
#define DER_NAME_DNS (DER_CONTEXT + 2) /* tags of alternative names */
#define DER_NAME_IP (DER_CONTEXT + 7)
#define DER_NAME_CONSTRAINTS DER_ID("\x55\x1d\x1e")
struct der_extension {
	struct bytes id, value;
	bool critical;
};
bool der_extension_next(struct bytes *list, struct der_extension *ret);
/* Returns false if c has no extension with this OID. */
bool der_cert_extension(const struct der_cert *c, struct bytes id,
			struct bytes *ret);

/* Extended key usages (RFC 5280, 4.2.1.12). */
#define DER_FOR_SERVERS DER_ID("\x2b\x06\x01\x05\x05\x07\x03\x01")
#define DER_FOR_CLIENTS DER_ID("\x2b\x06\x01\x05\x05\x07\x03\x02")
/* Returns whether c names this usage, or is for all. */
bool der_cert_is_for(const struct der_cert *c, struct bytes usage);

/* Returns whether the key with this point signed c. */
bool der_cert_signed_by(const struct der_cert *c, struct bytes point);

/* ---- parts of requests and certificates ------------------------------ */
extern const struct bytes DER_CN, DER_OU, DER_O;

/* Returns how many attributes of this type name has, or -1 if it is malformed.
 * *ret is the text of the last one, or empty if that is neither a UTF8String
 * nor a PrintableString. */
int der_name_find(struct bytes name, struct bytes kind, struct bytes *ret);
void der_put_name(struct buf *out, struct bytes kind, const char *text);

/* Returns the encoded key and, for P-256 only, its point. */
bool der_get_key(struct bytes *from, struct bytes *ret_whole,
		 struct bytes *ret_point);
/* der_get_p256() reads the OID of the curve, der_get_ec_p256() an
 * AlgorithmIdentifier that names EC and the curve. */
bool der_get_p256(struct bytes *from);
bool der_get_ec_p256(struct bytes *from);
void der_put_p256(struct buf *out);
void der_put_key(struct buf *out, const uint8_t point[DER_POINT_LEN]);
void der_put_ecdsa_sha256(struct buf *out); /* writes the AlgorithmIdentifier */
bool der_get_ecdsa_sha256(struct bytes *from, bool *ret_is);

/* Hashes signed_part and checks its signature. */
bool der_signature_holds(struct bytes signed_part, struct bytes signature,
			 struct bytes point);

#endif
