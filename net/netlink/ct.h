/*
 * ct.h - reads and deletes entries of the kernel's connection tracking. If
 * stale entries were kept, UDP packets would follow their old entry to a task
 * that is gone for as long as they keep coming, and TCP clients would wait for
 * an answer that cannot come.
 */
#ifndef NET_NETLINK_CT_H
#define NET_NETLINK_CT_H

#include "core/base/err.h"
#include "net/netlink/inet.h"
#include "net/netlink/nl.h"

/* A tracked IPv4 connection, in host byte order. */
struct ct_flow {
	uint8_t protocol;
	uint32_t at;   /* destination address as the client sent it */
	uint16_t port; /* destination port as the client sent it */
	uint32_t to;   /* the answering end, after translation */
	uint16_t to_port;
	/* The client as it sees itself, and as the answering end sees it. */
	uint32_t from, seen;
	uint16_t from_port, seen_port;
	bool is_open; /* TCP: the answering end may still send data */
};

/* Calls each() for every entry. nl is a NETLINK_NETFILTER socket. */
int ct_each(struct nl *nl, void (*each)(void *ctx, const struct ct_flow *f),
	    void *ctx, struct err *e);

#define CT_FORGET_MAX 65536 /* per call; entries beyond that time out */

/* Deletes all entries for which forget() returns true. */
int ct_forget(bool (*forget)(void *ctx, const struct ct_flow *f), void *ctx,
	      struct err *e);
/* The same in the namespace of nl, a NETLINK_NETFILTER socket. */
int ct_forget_in(struct nl *nl,
		 bool (*forget)(void *ctx, const struct ct_flow *f), void *ctx,
		 struct err *e);

/* Parses a message of a dump. Returns false if it is not an IPv4 connection
 * with ports. Pure. */
bool ct_read(const struct nlmsghdr *h, struct ct_flow *ret);

/* Returns whether a TCP connection to one of the addresses may still carry
 * data; also if that cannot be read. */
bool ct_has_open(const struct ip *all, size_t count);
/* Returns false if the message is no such connection. Pure. */
bool ct_read_open(const struct nlmsghdr *h, struct ip *ret_destination);

#endif
