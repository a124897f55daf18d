/* pem.h - PEM blocks (RFC 7468), in the format that Go writes. */
#ifndef NET_TLS_PEM_H
#define NET_TLS_PEM_H

#include "core/base/buf.h"
#include "core/base/err.h"

#define PEM_LABEL_MAX 32
#define PEM_CERT "CERTIFICATE"

void pem_put(const char *label, const void *p, size_t len, struct buf *out);

/*
 * Finds the next block of *at, appends its bytes to out, and advances *at past
 * it. Skips text around blocks. Returns 1 if it found a block and 0 at the end.
 * Fails with -EINVAL if the block is malformed, longer than max bytes, or
 * encrypted (has headers).
 */
int pem_next(const char **at, size_t max, char ret_label[PEM_LABEL_MAX],
	     struct buf *out, struct err *e);

#endif
