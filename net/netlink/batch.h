/*
 * batch.h - sends many netlink requests with few system calls and reports the
 * result of each one.
 *
 * 	b = nl_batch_new(nl);
 * 	for (...)
 * 		fdb_set_request(nl_batch_next(b), &entries[i]);
 * 	code = nl_batch_send(b, on_failure, ctx, e);
 *
 * The kernel executes the requests in order and continues after a failure. It
 * answers the failed ones, and the last one of each send.
 *
 * A send contains only as many requests as the receive buffer could hold error
 * replies for, so that no answer is lost. If one is lost nevertheless
 * (ENOBUFS), all requests of that send that are not known to have failed are
 * sent again, one by one. So requests should be idempotent (set, replace): a
 * repeated "add" would fail with -EEXIST, a repeated "delete" with -ENOENT.
 */
#ifndef NET_NETLINK_BATCH_H
#define NET_NETLINK_BATCH_H

#include "core/base/err.h"
#include "net/netlink/nl.h"

#define BATCH_MAX 65536 /* requests per nl_batch_send() */

struct nl_batch;

/* nl is borrowed and must not be used otherwise until nl_batch_free(). Its
 * receive buffer is enlarged. */
struct nl_batch *nl_batch_new(struct nl *nl);
/* b may be NULL. Discards unsent requests. */
void nl_batch_free(struct nl_batch *b);
void nl_batch_freep(struct nl_batch **b);

/*
 * Returns an empty request with room for NL_REQUEST_MAX bytes, for an
 * x_request() function to fill; valid until the next call. It must not become a
 * dump. A request that does not fit is not sent and fails with -EMSGSIZE. Must
 * not be called when the batch is full.
 */
struct nl_request *nl_batch_next(struct nl_batch *b);
size_t nl_batch_count(const struct nl_batch *b);

/* index counts the calls of nl_batch_next() from 0. Failures are reported in no
 * particular order. */
typedef void (*nl_batch_failed_fn)(void *ctx, size_t index, int code);
/*
 * Sends all requests and calls failed(), which may be NULL, once for each one
 * that failed. Returns the number of failures, with the first one's reason in
 * e; 0 if all succeeded; or -errno if the socket itself failed. In that case
 * some results are unknown, and failed() was called for the known failures
 * only. The batch is empty afterwards.
 */
int nl_batch_send(struct nl_batch *b, nl_batch_failed_fn failed, void *ctx,
		  struct err *e);

#endif
