/*
 * receipt.h - stored replies to requests with an idempotency key. A change and
 * its receipt are one transaction, which requires that the receipt does not
 * exist yet. So of two identical requests only one is carried out, and both get
 * its reply.
 *
 * Receipts are kept for RECEIPT_KEEP_NS. If there are more than RECEIPTS_MAX,
 * the oldest are deleted earlier, but not before RECEIPT_LEAST_NS, in which a
 * client may still retry, unless there are RECEIPTS_TOO_MANY.
 * Those of brief keys (core/protocol/request.h) last for RECEIPT_BRIEF_NS, and
 * longer while they are among the newest RECEIPTS_FEW.
 */
#ifndef CORE_API_RECEIPT_H
#define CORE_API_RECEIPT_H

#include "core/protocol/request.h"
#include "core/state/state.h"

#define RECEIPT_KEEP_NS (600 * NS_PER_S)
#define RECEIPT_LEAST_NS (30 * NS_PER_S)
#define RECEIPT_BRIEF_NS (REQUEST_BRIEF_MS * NS_PER_MS + RECEIPT_LEAST_NS)
#define RECEIPTS_FEW 128
#define RECEIPTS_MAX 4096
#define RECEIPTS_TOO_MANY 65536
#define RECEIPTS_PRUNE_MAX 500 /* per transaction, to keep it short */

/* Returns NULL if s does not contain the request's result. r must have a
 * key. */
const struct receipt *receipt_find(const struct state *s,
				   const struct request *r);
/* Returns false if the key was used for another request; r is then refused. */
bool receipt_is_of(const struct receipt *receipt, const struct request *r);

/* Stores that r, which has a key, is answered with status and body once tx is
 * applied. */
void receipt_put(struct tx *tx, const struct request *r, int status,
		 const void *body, size_t len);

/* Returns when to call receipt_prune() next, in ms from now. */
uint64_t receipt_wait_ms(const struct state *s);
/* Deletes expired receipts, oldest first, at most RECEIPTS_PRUNE_MAX. Receipts
 * added after old_index count as younger than RECEIPT_KEEP_NS, even if the
 * clock says otherwise: clocks jump, and a new leader's may be ahead of the
 * previous one's. */
void receipt_prune(const struct state *s, struct now now, uint64_t old_index,
		   struct tx *tx);

#endif
