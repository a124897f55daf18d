/*
 * lb.h - the load balancer in a network's namespace. It distributes the
 * connections to a service (an address with either one protocol and port or all
 * of them) to the service's backends.
 *
 * There are two implementations: the kernel's IPVS (lb_ipvs.c) and nftables
 * (lb_nft.c). Neither rewrites source addresses. A service for a single port
 * takes precedence over one for all ports of the same address. The service's
 * address belongs to the namespace, which rejects connections if there is no
 * backend.
 *
 * When a backend's weight becomes 0, its connections continue. When it is
 * removed, its TCP connections are reset at their next packet (resets.c does
 * not wait for that), and its UDP and SCTP flows move to another backend.
 */
#ifndef NET_OVERLAY_LB_H
#define NET_OVERLAY_LB_H

#include "core/base/err.h"
#include "core/overlay/fact.h"
#include "core/overlay/reconcile.h"

enum lb_kind { LB_AUTO, LB_IPVS, LB_NFT };

/*
 * Selects the load balancer. LB_AUTO selects IPVS if the kernel has it and it
 * works, otherwise nftables, which the egress network needs anyway. If a
 * specific one is requested and does not work, returns -errno, and e says what
 * to do. Tests the load balancer in a temporary namespace; the kernel may load
 * modules for that.
 */
int lb_choose(enum lb_kind asked, enum lb_kind *ret, struct err *e);
const char *lb_name(enum lb_kind kind); /* "ipvs", "nftables", "auto" */

struct lb;

/* kind is a result of lb_choose(). netns_fd is borrowed until lb_close(). */
int lb_open(enum lb_kind kind, int netns_fd, struct lb **ret, struct err *e);
/* Frees lb, which may be NULL. The kernel keeps the configuration. */
void lb_close(struct lb *lb);

/*
 * Calls each() for every SERVICE and BACKEND fact found in the kernel, with
 * this vni. Unknown objects are either removed or reported as FACT_BROKEN, so
 * that the reconciler removes them. Returns 0 or -errno.
 */
int lb_read(struct lb *lb, uint32_t vni,
	    void (*each)(void *ctx, const struct fact *f), void *ctx,
	    struct err *e);

/* Keeps connections alive whose client has finished sending and still waits for
 * the answer. Call it every LB_KEEP_MS. Does nothing for nftables. */
#define LB_KEEP_MS 20000
void lb_keep(struct lb *lb);

/* Returns true if the number of services differs from the last lb_read().
 * Cheap. Only needed for IPVS, which sends no notifications. */
bool lb_has_changed(const struct lb *lb);

/* Selects the backend that gets a service's first connection. Each node uses
 * another offset, so that their load balancers start with different ones. */
void lb_set_offset(struct lb *lb, uint32_t offset);

/*
 * Executes the operations on SERVICE and BACKEND facts in order and sets the
 * code of each. Adding an existing object or removing a missing one succeeds.
 * Codes: -ENOENT if a backend's service does not exist, -EAFNOSUPPORT for IPv6,
 * -EINVAL if the fact is invalid, such as a to_port in a service for all ports,
 * or none in a service for one port.
 */
void lb_apply(struct lb *lb, struct reconcile_op **ops, size_t count);

#endif
