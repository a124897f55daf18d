/*
 * cipher.h - the TLS records of an established link (RFC 5246, section 6.2).
 * BearSSL's engine takes 7 KB, mostly for the handshake, and a manager has a
 * link for each worker. So a link keeps only the engine's two ciphers, which
 * still encrypt, authenticate and count the records. There is no renegotiation.
 */
#ifndef NET_PEERS_CIPHER_H
#define NET_PEERS_CIPHER_H

#include <bearssl.h>

#include "core/base/buf.h"

/* Bytes of data in a record. Earlier releases accept no more. */
#define CIPHER_DATA_MAX 2048
/* With its header, and what one of net/tls/suites.h adds. */
#define CIPHER_RECORD_MAX (CIPHER_DATA_MAX + 85)

struct cipher {
	union {
		const br_sslrec_in_class *vtable;
		br_sslrec_gcm_context gcm;
		br_sslrec_chapol_context chapol;
	} in;
	union {
		const br_sslrec_out_class *vtable;
		br_sslrec_gcm_context gcm;
		br_sslrec_chapol_context chapol;
	} out;
	struct buf part; /* a record that has not arrived completely */
};

/* The engine has just completed its handshake. Do not use it afterwards. */
void cipher_init(struct cipher *c, const br_ssl_engine_context *e);
void cipher_fini(struct cipher *c); /* wipes the keys; c may be all zeros */

/* Returns where the data of a record begins. */
size_t cipher_data_at(const struct cipher *c);
/* Encrypts in place. record has CIPHER_RECORD_MAX bytes, with len bytes of data
 * at cipher_data_at(). These two return the length of the record. */
size_t cipher_seal(struct cipher *c, uint8_t *record, size_t len);
size_t cipher_seal_end(struct cipher *c, uint8_t *record); /* close_notify */

struct cipher_read {
	size_t used;   /* bytes of the input */
	uint8_t *data; /* decrypted; valid until the next call; len may be 0 */
	size_t len;
	bool ended; /* by an alert or an error: read no more */
	int error;  /* BR_ERR_*; BR_ERR_OK for a close_notify */
};
/* Reads up to the end of the next record. May decrypt it in p. With len 0, it
 * only releases the memory of the last result. */
struct cipher_read cipher_read(struct cipher *c, uint8_t *p, size_t len);

#endif
