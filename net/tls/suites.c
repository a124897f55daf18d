/* suites.c - see suites.h. */
#include "net/tls/suites.h"

#include <string.h>

#include "core/base/base.h"
#include "exec/os/random.h"

#define ENTROPY_LEN 32

/* Prefer AES if the processor has instructions for it: ten times as fast. */
static void
set_ciphers(br_ssl_engine_context *e)
{
	static const uint16_t with_aes[] = {
		BR_TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,
		BR_TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256,
	};
	static const uint16_t without[] = {
		BR_TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256,
		BR_TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,
	};
	bool has_aes = br_aes_x86ni_ctr_get_vtable() != NULL;

	br_ssl_engine_set_suites(e, has_aes ? with_aes : without,
				 ARRAY_LEN(with_aes));
	br_ssl_engine_set_default_aes_gcm(e);
	br_ssl_engine_set_default_chapol(e);
}

void
suites_set(br_ssl_engine_context *e)
{
	br_ssl_engine_set_versions(e, BR_TLS12, BR_TLS12);
	set_ciphers(e);
	br_ssl_engine_set_default_ec(e);
	br_ssl_engine_set_default_ecdsa(e);
	br_ssl_engine_set_hash(e, br_sha256_ID, &br_sha256_vtable);
	br_ssl_engine_set_prf_sha256(e, &br_tls12_sha256_prf);
	br_ssl_engine_add_flags(e, BR_OPT_NO_RENEGOTIATION |
					   BR_OPT_ENFORCE_SERVER_PREFERENCES);
}

void
suites_seed(br_ssl_engine_context *e)
{
	uint8_t entropy[ENTROPY_LEN];

	random_fill(entropy, sizeof(entropy));
	br_ssl_engine_inject_entropy(e, entropy, sizeof(entropy));
	explicit_bzero(entropy, sizeof(entropy));
}
