/*
 * half_close.h - ends one direction of a TLS connection by a close_notify alert
 * (RFC 8446, 6.1), as Go's crypto/tls does: Docker's client ends a command's
 * input that way, and keeps reading. BearSSL would close both directions. So
 * this module encrypts and decrypts these alerts outside the engine.
 */
#ifndef NET_TLS_HALF_CLOSE_H
#define NET_TLS_HALF_CLOSE_H

#include <bearssl.h>

#include "core/base/err.h"

#define RECORD_HEAD 5
#define ALERT_MAX 512 /* bytes of an encrypted alert, with its header */

/* The received data, record by record. Zeroed after the handshake. */
struct records {
	unsigned char alert[ALERT_MAX]; /* or the header of another record */
	size_t len, left;
};

/*
 * Receives a piece, and passes it to the engine unless it is an alert. Returns
 * 1, or 0 for a close_notify. Fails with -EAGAIN if nothing is there, or the
 * engine takes nothing; with -EPIPE at the end of the connection, and with
 * another code if it breaks.
 */
int records_receive(struct records *r, br_ssl_engine_context *tls, int fd,
		    struct err *e);

/* Writes a close_notify record to room. Returns its beginning. After that, the
 * engine must not send any data. */
const unsigned char *half_close(br_ssl_engine_context *tls,
				unsigned char room[ALERT_MAX], size_t *ret_len);

#endif
