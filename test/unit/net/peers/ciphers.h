/* ciphers.h - a cipher with fixed keys, which opens the records that another
 * one of its kind seals. */
#ifndef TEST_UNIT_NET_PEERS_CIPHERS_H
#define TEST_UNIT_NET_PEERS_CIPHERS_H

#include "net/peers/cipher.h"

enum suite { SUITE_GCM, SUITE_CHAPOL, SUITES };

static inline struct cipher
test_cipher(enum suite suite)
{
	static const uint8_t key[32] = { 1 }, iv[12] = { 2 };
	struct cipher c = { 0 };

	if (suite == SUITE_GCM) {
		br_sslrec_in_gcm_vtable.init(&c.in.gcm.vtable.in,
					     &br_aes_ct64_ctr_vtable, key, 16,
					     br_ghash_ctmul64, iv);
		br_sslrec_out_gcm_vtable.init(&c.out.gcm.vtable.out,
					      &br_aes_ct64_ctr_vtable, key, 16,
					      br_ghash_ctmul64, iv);
	} else {
		br_sslrec_in_chapol_vtable.init(&c.in.chapol.vtable.in,
						br_chacha20_ct_run,
						br_poly1305_ctmul_run, key, iv);
		br_sslrec_out_chapol_vtable.init(
			&c.out.chapol.vtable.out, br_chacha20_ct_run,
			br_poly1305_ctmul_run, key, iv);
	}
	return c;
}

#endif
