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
	/* If limited, only this host and these subnets may call. Otherwise the
	 * host's firewall decides; see admission.c. */
	bool limited;
	const struct subnet *callers;
	uint32_t caller_count;
	bool is_unconfirmed; /* see struct host_port; never if it is limited */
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
	uint32_t *
		hosts; /* public addresses of other nodes; network byte order */
	size_t host_count, host_cap;
	uint64_t senders_hash;	 /* of the facts that hosts is from */
	bool cannot_copy;	 /* the kernel has refused that rule */
	struct err filter_error; /* empty after a success */
	bool knows_ports; /* egress_ports() was called, so ports is complete */
	bool removed;	  /* after swarm leave: nothing shall exist */
	/* Ports in use by other programs; without callers. */
	struct held_port *lost;
	size_t lost_count, lost_cap;
	struct nl *refusal;	  /* owns the table of refuse.c; or NULL */
	uint64_t refused_hash;	  /* of the ports in that table */
	uint64_t forwarding_hash; /* of the devices in forwarding.c's table */
};

/* How many rules egress_write_table() has written, and how many ports are in
 * the maps of those without limits. */
void egress_expect(const struct egress *g, size_t *ret_rules,
		   size_t *ret_ports);

bool egress_same_limits(const struct held_port *x, const struct held_port *y);

/* The bridge of /run/swarm, and the prefix of all others. */
#define EGRESS_DEFAULT_NAME "swarm0"
#define EGRESS_OTHER_PREFIX "swarm-"
#define EGRESS_TASK_PREFIX "sw" /* of a task's port on the bridge */

/* The host's devices, without the tasks' ports that are isolated. */
struct egress_links {
	struct link *v;
	size_t count, cap;
};
int egress_list_links(struct nl *nl, struct egress_links *ret, struct err *e);
void egress_links_fini(struct egress_links *links);

/* Makes the host forward the tasks' packets, and no others that it did not
 * forward before. Undoes that if no daemon's bridge is among the links. */
int egress_keep_forwarding(struct egress *g, const struct egress_links *links,
			   struct err *e);

/* Sets up a new port of the bridge with this index, or of one of its annexes.
 */
int egress_isolate(struct nl *nl, int bridge, int port, struct err *e);
/* Sets up the remaining ports, and creates the tables that isolate tasks.
 * Returns EGRESS_RESTORED if a table was missing. */
int egress_keep_isolation(struct nl *nl, const struct egress *g,
			  const struct egress_links *links, struct err *e);
int egress_remove_isolation(const struct egress *g, struct err *e);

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
int egress_write_table(struct egress *g, const struct held_port *ports,
		       size_t count, struct err *e);

/* admission.c. The table has its chains only while a port needs them. Without
 * can_copy, public sources are dropped. */
struct nft;
bool egress_needs_admission(const struct held_port *ports, size_t count);
void egress_admission_chains(struct nft *n, const struct egress *g,
			     bool can_copy);
/* The rules for a map of ports; they must precede its translation. */
void egress_admission_rules(struct nft *n, const struct held_port *like,
			    const char *map);
size_t egress_admission_rule_count(size_t maps, size_t unconfirmed);
/* Keeps a filter for each device of the host, or removes them all. The
 * repair retries after a failure. */
void egress_admission_filters(struct egress *g, bool are_wanted);
void egress_keep_filters(struct nl *nl, struct egress *g,
			 const struct egress_links *links);

/* Keeps two rules for the bridge in Docker's chain for users, if that exists;
 * removes them after egress_remove(). Returns EGRESS_MET_DOCKER if it has added
 * them. */
int egress_repair_docker(const struct egress *g, struct err *e);

/* Returns the address that tasks see when a task calls a published port. */
uint32_t egress_private_source(const struct egress *g);
/* Makes the relay's source addresses local on the bridge link. */
void egress_keep_relay_sources(struct nl *nl, const struct egress *g, int link);

/* Returns EGRESS_SET_SYSCTLS if a kernel setting had been turned off. */
int egress_repair_sysctls(const struct egress *g, struct err *e);

/* Returns the n-th candidate subnet, or false if n is past the last. Pure. */
bool egress_candidate(unsigned n, struct subnet *ret);

#endif
