/* saved.h - certificates and keys in the files that CAs and tools save. */
#ifndef NET_TLS_SAVED_H
#define NET_TLS_SAVED_H

#include "core/codec/type.h"

/* Returns the file as PEM, in a. It is DER, or PEM that text_decode() reads.
 * Fails with -EINVAL; for a format that needs converting, e has the command. */
int saved_as_pem(const char *path, struct bytes file, struct arena *a,
		 const char **ret, struct err *e);

#endif
