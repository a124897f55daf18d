/*
 * peers_link.h - the interface between the node and the driver's connections to
 * other nodes. A link is one TCP connection with mutual TLS. It carries whole
 * messages, in order, in both directions.
 *
 * The node opens links (LINK_OPEN) and accepts those that other nodes open. It
 * receives LINK_UP once the peer's certificate is verified, LINK_MESSAGE for
 * each message, and finally exactly one LINK_DOWN for every link that it opened
 * or that was reported up.
 *
 * The driver makes no decisions. Which peer may send which message is checked
 * by core/node/link/peers_rpc.c from struct link_peer.
 */
#ifndef CORE_NODE_LINK_PEERS_LINK_H
#define CORE_NODE_LINK_PEERS_LINK_H

#include "core/base/id.h"
#include "core/base/ip.h"
#include "core/codec/type.h"

/* The bit that marks link IDs assigned by the driver to inbound links. The node
 * numbers its outbound links from 1. An ID is never reused. */
#define LINK_INBOUND (UINT64_C(1) << 63)

#define LINK_MESSAGE_MAX 8388608 /* bytes of one message */
/* Unsent bytes after which a link is closed. */
#define LINK_BACKLOG_MAX 67108864
#define LINK_ADDR_MAX 256

/* How the peer was authenticated. */
enum link_trust {
	LINK_ANONYMOUS = 1, /* no certificate: may only ask to join */
	LINK_VERIFIED,	    /* valid certificate */
	/* The certificate has expired, or (a client's) is not valid yet. The
	 * peer may only renew it. */
	LINK_EXPIRED,
};

struct link_peer {
	enum link_trust trust;
	char node_id[ID_LEN + 1];    /* CN */
	char role[32];		     /* OU: "swarm-manager", "swarm-worker" */
	char cluster_id[ID_LEN + 1]; /* O */
	/* The peer's IP address, without a port. */
	char ip[IP_TEXT_MAX];
	/* With a pin: the root certificate (PEM) whose digest matched. */
	const char *root;
	int64_t not_after; /* when its certificate expires; wall ns */
};

enum link_verb {
	/*
	 * Connect to addr ("10.0.0.1:2377", "[::1]:2377", "host:2377") with
	 * this node's certificate (TRUST_USE). With a pin, connect without a
	 * certificate, and accept only a chain that ends in the root with that
	 * digest.
	 */
	LINK_OPEN = 1,
	LINK_SEND,   /* send one message */
	LINK_CLOSE,  /* close after pending messages; LINK_DOWN follows */
	LINK_LISTEN, /* accept links at addr ("0.0.0.0:2377"); NULL: stop */
};
struct link_order {
	enum link_verb verb;
	uint64_t link;
	const char *addr;    /* OPEN, LISTEN */
	const char *pin;     /* OPEN; 50 digits of base 36, or NULL */
	const void *message; /* SEND */
	size_t len;
};

enum link_event {
	LINK_UP = 1,
	LINK_MESSAGE,
	LINK_DOWN,
	LINK_LISTENS,	    /* LISTEN succeeded at addr */
	LINK_LISTEN_FAILED, /* err says why; the driver does not retry */
};
struct link_report {
	enum link_event event;
	uint64_t link;
	const struct link_peer *peer; /* UP */
	const void *message;	      /* MESSAGE */
	size_t len;
	/* DOWN: the reason in one sentence. refused: the host answered that
	 * nothing listens on the port. */
	const char *err;
	int reason; /* enum reason */
	bool refused;
	const char *addr; /* LISTENS */
};

#endif
