/* tcp.h - lists and aborts the TCP connections of all processes in a network
 * namespace. nl is a NETLINK_SOCK_DIAG socket in that namespace. */
#ifndef NET_NETLINK_TCP_H
#define NET_NETLINK_TCP_H

#include "core/base/err.h"
#include "core/base/ip.h"

struct nl;

struct tcp_socket {
	struct ip local, remote;
	uint16_t local_port, remote_port;
	uint8_t family;
	uint8_t state;		 /* TCP_* of netinet/tcp.h */
	uint8_t retransmissions; /* or probes, since the last acknowledgement */
	bool has_queued_data;	 /* that is unread or unacknowledged */
	uint32_t device, cookie[2];
};
/* A growing list. Free v with mem_free(). */
struct tcp_sockets {
	struct tcp_socket *v;
	size_t count, cap;
};
#define TCP_SOCKETS_MAX 262144 /* in a list; further ones are left out */

/* Appends the open connections for which matches() returns true. */
int nl_tcp_find(struct nl *nl,
		bool (*matches)(void *ctx, const struct tcp_socket *s),
		void *ctx, struct tcp_sockets *ret, struct err *e);
/* Likewise for the connections that can still send, including those that their
 * program has closed. */
int nl_tcp_find_sending(struct nl *nl,
			bool (*matches)(void *ctx, const struct tcp_socket *s),
			void *ctx, struct tcp_sockets *ret, struct err *e);
/* Aborts a connection: its program gets ECONNABORTED, and its peer a reset.
 * Succeeds if it is already closed. Fails with -EOPNOTSUPP on a kernel without
 * CONFIG_INET_DIAG_DESTROY. */
int nl_tcp_destroy(struct nl *nl, const struct tcp_socket *s, struct err *e);

/* Returns 1 if a socket in the namespace of this process listens on an address
 * other than loopback, 0 if none does or the process has ended, or -errno. */
int nl_tcp_listens(int64_t pid, struct err *e);

/* Aborts all connections to this address and port in the caller's namespace. */
int nl_tcp_abort(const struct ip *to, uint16_t port, struct err *e);

#endif
