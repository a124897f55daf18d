/* egress_impl.h - shared by the files of net/egress. */
#ifndef NET_EGRESS_EGRESS_IMPL_H
#define NET_EGRESS_EGRESS_IMPL_H

#include "net/egress/egress.h"
#include "net/netlink/addr.h"
#include "net/netlink/link.h"

#define TABLE_MAX 32
#define SUBNET_TEXT_MAX 24

#define EGRESS_PROTOCOLS (PROTO_SCTP + 1)
extern const struct egress_protocol {
	const char *name, *map;
	uint8_t number;
	int socket;
} egress_protocols[EGRESS_PROTOCOLS];

/* A host port held by this node. */
struct held_port {
	enum port_protocol protocol;
	uint16_t port;
	int fd; /* keeps other programs from taking the port */
	uint32_t address;
	uint16_t target;
	bool of_mesh;
	struct subnet at; /* the addresses that it is open at; 0 bits: all */
	/* If limited, only this host and these subnets may call. */
	bool limited;
	const struct subnet *callers;
	uint32_t caller_count;
};

struct egress {
	char name[EGRESS_NAME_MAX];
	char table[TABLE_MAX];
	char subnet_text[SUBNET_TEXT_MAX];
	/* host bits are 0; bits is 0 if none is chosen yet */
	struct subnet subnet;
	unsigned first;		 /* the candidate at which a search begins */
	struct held_port *ports; /* sorted by protocol and number */
	size_t port_count;
	struct arena callers; /* of ports */
	bool knows_ports; /* egress_ports() was called, so ports is complete */
	bool removed;	  /* after swarm leave: nothing shall exist */
	/* Ports in use by other programs; without callers. */
	struct held_port *lost;
	size_t lost_count, lost_cap;
	struct nl *refusal;    /* owns the table of refuse.c; or NULL */
	uint64_t refused_hash; /* of the ports in that table */
};

/* How many rules egress_write_table() has written, and how many ports are in
 * the maps of those without limits. */
void egress_expect(const struct egress *g, size_t *ret_rules,
		   size_t *ret_ports);

bool egress_same_limits(const struct held_port *x, const struct held_port *y);

bool egress_is_task(const char *link_name);
/*
 * Creates the bridge's n-th annex (from 1) and connects it, unless it exists.
 * Returns its index. The subnet has 4,093 addresses for tasks, so 4 annexes are
 * enough. See annex.c.
 */
#define EGRESS_ANNEXES_MAX 4
/* Returns the common prefix of the names of a bridge's annexes. */
void egress_annex_prefix(const char *bridge, char ret[LINK_NAME_MAX]);
int egress_annex(struct nl *nl, const char *bridge, unsigned n, struct err *e);
/* Returns the annex's index, or -ENODEV if it does not exist. */
int egress_annex_find(struct nl *nl, const char *bridge, unsigned n,
		      struct err *e);
int egress_annexes_remove(struct nl *nl, const char *bridge, struct err *e);
/* Derives the MAC address from the IP address: 02:42 and its four bytes, as
 * Docker does. */
void egress_mac(uint32_t address, uint8_t ret[MAC_LEN]);

/*
 * Creates the table without ports. An existing table is kept: it has the ports
 * of running tasks, until egress_ports() replaces them.
 */
int egress_make_table(const struct egress *g, struct err *e);
/* Creates the table that keeps half-closed connections alive, unless it
 * exists. */
void egress_make_timeouts(const struct egress *g);
void egress_timeouts_name(const struct egress *g, char ret[TABLE_MAX]);
/* Replaces the whole table by one with these ports. */
int egress_write_table(const struct egress *g, const struct held_port *ports,
		       size_t count, struct err *e);

/* Keeps two rules for the bridge in Docker's chain for users, if that exists;
 * removes them after egress_remove(). Returns EGRESS_MET_DOCKER if it has added
 * them. */
int egress_repair_docker(const struct egress *g, struct err *e);

/* Makes gate_relay_source() local on the bridge link, if tasks can reach it
 * there. Otherwise removes it. */
void egress_keep_relay_source(struct nl *nl, const struct egress *g, int link);

/* Returns EGRESS_SET_SYSCTLS if a kernel setting had been turned off. */
int egress_repair_sysctls(const struct egress *g, struct err *e);

/* Returns the n-th candidate subnet, or false if n is past the last. Pure. */
bool egress_candidate(unsigned n, struct subnet *ret);

#endif
