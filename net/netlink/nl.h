/* nl.h - a netlink socket: requests and dumps. Calls wait for the kernel's
 * answer, which comes immediately; they time out after NL_WAIT_S. */
#ifndef NET_NETLINK_NL_H
#define NET_NETLINK_NL_H

#include "core/base/err.h"
#include "net/netlink/build.h"
#include "net/netlink/netns.h"

#define NL_WAIT_S 10
#define NL_PATH_MAX 256

struct nl;

/* Opens a socket for a protocol such as NETLINK_ROUTE. It acts on the network
 * namespace that it was opened in: the caller's, or that of netns_fd. */
int nl_open(int protocol, struct nl **ret, struct err *e);
int nl_open_in(int netns_fd, int protocol, struct nl **ret, struct err *e);
void nl_close(struct nl *nl); /* nl may be NULL */
void nl_closep(struct nl **nl);

/* Sends a request and waits for the acknowledgement. Fails with the kernel's
 * -errno; e has the kernel's explanation if there is one. */
int nl_ask(struct nl *nl, struct nl_request *q, struct err *e);

/*
 * Sends a request and calls each() for every message of the answer, until it
 * returns false. If q has NLM_F_DUMP and the kernel's tables change during the
 * dump, the dump is repeated: each() sees a consistent one, or the call fails
 * with -EAGAIN.
 */
typedef bool (*nl_each_fn)(void *ctx, const struct nlmsghdr *h);
int nl_dump(struct nl *nl, struct nl_request *q, nl_each_fn each, void *ctx,
	    struct err *e);
/* Dumps the kernel's IPv4 objects, then the IPv6 ones. extra_len is the length
 * of the protocol's header, whose first byte is the family. */
#define NL_IP_EXTRA_MAX 16
int nl_dump_ip(struct nl *nl, uint16_t type, size_t extra_len, nl_each_fn each,
	       void *ctx, struct err *e);
/*
 * Like nl_dump(), for very long answers: it neither buffers an answer nor
 * repeats a dump, so each() may have seen a part of one that fails or changes.
 */
int nl_stream(struct nl *nl, struct nl_request *q, nl_each_fn each, void *ctx,
	      struct err *e);

/* Like nl_stream(), on its own socket, which stops reading once each() has
 * returned false. */
int nl_search(int protocol, struct nl_request *q, nl_each_fn each, void *ctx,
	      struct err *e);

/* Sends len bytes of messages at once. last_seq is the sequence number of the
 * last message with NLM_F_ACK. *ret_seq is that of the message that failed. */
int nl_transact(struct nl *nl, const void *p, size_t len, uint32_t last_seq,
		uint32_t *ret_seq, struct err *e);

#endif
