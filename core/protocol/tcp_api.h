/* tcp_api.h - certificates for the API over TCP (net/remote/tcp_api.h). Only
 * field tables. */
#ifndef CORE_PROTOCOL_TCP_API_H
#define CORE_PROTOCOL_TCP_API_H

#include "core/codec/type.h"

/* PEM files: the authority of the other side, and the certificate of this one
 * with its key. */
struct tls_files {
	const char *ca, *cert, *key;
};
extern const struct type tls_files_type;

/* The report of "swarm tcp-api" after the handshake. */
struct tcp_api_verdict {
	const char *refusal; /* why; NULL: the client is accepted */
};
extern const struct type tcp_api_verdict_type;

#endif
