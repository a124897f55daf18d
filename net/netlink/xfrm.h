/*
 * xfrm.h - the kernel's IPsec (NETLINK_XFRM): ESP in transport mode for VXLAN
 * between two nodes. nl is a NETLINK_XFRM socket in the namespace of the VXLAN
 * device's UDP socket; opening it fails with -EPROTONOSUPPORT if the kernel has
 * no IPsec. link.h explains x_request() and the errors.
 */
#ifndef NET_NETLINK_XFRM_H
#define NET_NETLINK_XFRM_H

#include "core/base/err.h"
#include "net/netlink/inet.h"
#include "net/netlink/nl.h"

#define XFRM_KEY_LEN 20 /* AES-128 key (16 bytes) and salt (4 bytes) */

/* A security association: one direction between two hosts, ESP with
 * rfc4106(gcm(aes)), a 64-bit ICV and a replay window of 4096 packets. */
struct xfrm_sa {
	struct ip source, target;  /* both of the same family */
	uint32_t spi;		   /* host byte order; at least 256 */
	uint32_t reqid;		   /* marks our associations */
	uint32_t mark, mask;	   /* mask 0: none */
	uint8_t key[XFRM_KEY_LEN]; /* zero when read */
	uint64_t life_s;   /* removed this long after it was added; 0: never */
	uint16_t udp_port; /* ESP in UDP, at both ends (RFC 3948); 0: plain */
	bool esn; /* 64-bit sequence numbers; must be equal at both ends */
};
/*
 * XFRM_ADD fails with -EEXIST if an association with the same target and SPI
 * exists, XFRM_UPDATE with -ESRCH if none does. xfrm_sa_update() fails with
 * -EEXIST if it has another source.
 *
 * An update changes everything but the key and the sequence numbers: a new key
 * needs a new SPI.
 */
enum xfrm_how { XFRM_ADD, XFRM_UPDATE };
void xfrm_sa_request(struct nl_request *q, enum xfrm_how how,
		     const struct xfrm_sa *sa);
int xfrm_sa_add(struct nl *nl, const struct xfrm_sa *sa, struct err *e);
int xfrm_sa_update(struct nl *nl, const struct xfrm_sa *sa, struct err *e);
/* Identifies the association by source, target, SPI and mark. Fails with -ESRCH
 * if there is none. */
void xfrm_sa_delete_request(struct nl_request *q, const struct xfrm_sa *sa);
int xfrm_sa_delete(struct nl *nl, const struct xfrm_sa *sa, struct err *e);
/* Calls each() for every ESP association in transport mode that has this reqid,
 * until it returns false. */
int xfrm_sa_each(struct nl *nl, uint32_t reqid,
		 bool (*each)(void *ctx, const struct xfrm_sa *sa), void *ctx,
		 struct err *e);
/* Parses a message. Returns false if it is not an ESP association in transport
 * mode. Pure. */
bool xfrm_sa_from_message(const struct nlmsghdr *h, struct xfrm_sa *ret);

/*
 * An outbound policy: UDP packets from source to port of target, with this
 * mark, are encrypted with the association (source, target, reqid, spi) or
 * dropped. If blocks is set, the policy drops packets to this port that no
 * other policy matches, for all addresses of source's family.
 */
struct xfrm_policy {
	struct ip source, target;
	uint16_t port;	      /* the target's UDP port */
	uint16_t source_port; /* 0: any */
	bool blocks;
	uint32_t mark, mask; /* mask 0: none */
	uint32_t reqid;
	uint32_t spi; /* 0: any association with this reqid */
};
/* XFRM_UPDATE adds the policy if it does not exist. */
void xfrm_policy_request(struct nl_request *q, enum xfrm_how how,
			 const struct xfrm_policy *p);
int xfrm_policy_set(struct nl *nl, const struct xfrm_policy *p, struct err *e);
/* Identifies the policy by addresses, port and mark. Fails with -ENOENT if
 * there is none. */
void xfrm_policy_delete_request(struct nl_request *q,
				const struct xfrm_policy *p);
int xfrm_policy_delete(struct nl *nl, const struct xfrm_policy *p,
		       struct err *e);
/* Calls each() for every policy that has the form of ours and either blocks or
 * uses this reqid, until it returns false. */
int xfrm_policy_each(struct nl *nl, uint32_t reqid,
		     bool (*each)(void *ctx, const struct xfrm_policy *p),
		     void *ctx, struct err *e);
/* Parses a message. Returns false if it is not an outbound policy of that form.
 * Pure. */
bool xfrm_policy_from_message(const struct nlmsghdr *h,
			      struct xfrm_policy *ret);

#endif
