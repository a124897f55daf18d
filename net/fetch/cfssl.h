/* cfssl.h - has a node's certificate signed by the API of cfssl. Blocks. */
#ifndef NET_FETCH_CFSSL_H
#define NET_FETCH_CFSSL_H

#include "core/model/objects.h"
#include "net/fetch/conn.h"

#define CFSSL_ANSWER_MAX 262144

struct cfssl_request {
	struct bytes csr; /* DER */
	struct cert_subject subject;
	const char *root; /* PEM */
};

/* Returns the certificate as PEM in a, after checking that it matches the
 * request. */
int cfssl_sign(const struct dial_config *dial, const struct external_ca *ca,
	       const struct cfssl_request *w, struct arena *a, const char **ret,
	       struct err *e);
/* Reads an answer. Pure. */
int cfssl_read(struct bytes text, struct arena *a, const char **ret,
	       struct err *e);

#endif
