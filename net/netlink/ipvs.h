/*
 * ipvs.h - the kernel's load balancer (IPVS): virtual services, identified by a
 * firewall mark or by protocol, address and port, and their destinations. IPv4
 * only, NAT mode. Addresses and ports are in host byte order.
 *
 * The x_request() functions fill an empty request (build.h), which may belong
 * to a batch.
 */
#ifndef NET_NETLINK_IPVS_H
#define NET_NETLINK_IPVS_H

#include "core/base/err.h"
#include "net/netlink/nl.h"

/* If mark is 0, the service is identified by protocol, address and port. */
struct ipvs_service {
	uint32_t mark;
	uint8_t protocol;
	uint16_t port;
	uint32_t address;
	bool hashed; /* Maglev hashing of the source, instead of round robin */
};
struct ipvs_dest {
	uint32_t address;
	uint16_t port; /* 0: keep the packet's port */
	uint32_t weight;
	uint32_t connections; /* only when read: tracked connections */
};

/* IPVS in the namespace of nl, a NETLINK_GENERIC socket. */
struct ipvs {
	struct nl *nl; /* borrowed */
	uint16_t family;
};
/* Fails with -ENOENT if the kernel has no IPVS. */
int ipvs_open(struct nl *nl, struct ipvs *ret, struct err *e);

/* IPVS_ADD fails with -EEXIST if the object exists, IPVS_SET and IPVS_DELETE
 * with -ENOENT or -ESRCH if it does not. */
enum ipvs_verb { IPVS_ADD, IPVS_SET, IPVS_DELETE };
void ipvs_service_request(struct nl_request *q, const struct ipvs *v,
			  enum ipvs_verb verb, const struct ipvs_service *s);
void ipvs_dest_request(struct nl_request *q, const struct ipvs *v,
		       enum ipvs_verb verb, const struct ipvs_service *s,
		       const struct ipvs_dest *d);

/* 0 leaves a timeout unchanged. */
struct ipvs_timeouts {
	uint32_t tcp_s, tcp_fin_s, udp_s;
};
int ipvs_set_timeouts(const struct ipvs *v, const struct ipvs_timeouts *t,
		      struct err *e);
/* For tests. */
int ipvs_get_timeouts(const struct ipvs *v, struct ipvs_timeouts *ret,
		      struct err *e);

/*
 * Call each() for every object, until it returns false. like_ours is true if
 * the object has the settings that the requests above give it. Otherwise only
 * the fields that identify it are valid.
 */
int ipvs_each_service(const struct ipvs *v,
		      bool (*each)(void *ctx, const struct ipvs_service *s,
				   bool like_ours),
		      void *ctx, struct err *e);
int ipvs_each_dest(const struct ipvs *v, const struct ipvs_service *s,
		   bool (*each)(void *ctx, const struct ipvs_dest *d,
				bool like_ours),
		   void *ctx, struct err *e);
/*
 * Returns the number of services in a namespace. fd is any IPv4 socket in it.
 * Takes one system call, however many services there are. Returns 0 also if the
 * kernel cannot report it.
 */
uint32_t ipvs_count(int fd);
/* Removes all services and destinations of the namespace. */
int ipvs_flush(const struct ipvs *v, struct err *e);

/* Parse a message of a dump. Return false if it is not an IPv4 service or
 * destination. Pure. */
bool ipvs_read_service(const struct nlmsghdr *h, struct ipvs_service *ret,
		       bool *ret_like_ours);
bool ipvs_read_dest(const struct nlmsghdr *h, struct ipvs_dest *ret,
		    bool *ret_like_ours);

#endif
