/* tcp_api.c - the field tables of tcp_api.h. */
#include "core/protocol/tcp_api.h"

#include "core/codec/fields.h"

/* clang-format off */
#define THIS struct tls_files
TYPE(tls_files, "TLS files",
	STRING(ca, "ca", 1, 0),
	STRING(cert, "cert", 2, 0),
	STRING(key, "key", 3, 0));
#undef THIS

#define THIS struct tcp_api_verdict
TYPE(tcp_api_verdict, "TLS verdict",
	STRING(refusal, "refusal", 1, 0));
#undef THIS
/* clang-format on */
