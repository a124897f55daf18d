/*
 * nft.h - builds an nftables transaction for one table, which is committed
 * atomically, and reads tables back. Attributes are built directly with libmnl;
 * numbers are big-endian unless stated otherwise.
 *
 * Expressions of a rule work on register 1, which has four words. A rule ends
 * at the first expression that does not match.
 *
 * nft.c has transactions, tables, chains and rules, set.c sets and maps,
 * expr.c the expressions of rules, read.c the readers.
 */
#ifndef NET_NETLINK_NFT_NFT_H
#define NET_NETLINK_NFT_NFT_H

#include "core/base/err.h"
#include "core/base/ip.h"
#include "net/netlink/nl.h"

#define NFT_ELEMENT_BYTES 160 /* upper limit of an element in a request */
/* enough for the tables and rules of a transaction */
#define NFT_BASE_BYTES 32768
#define NFT_CHAIN_BYTES 1024 /* enough for a chain with one rule */

struct nft; /* a transaction under construction */

/*
 * cap is the size of all messages together; if they do not fit, the commit
 * fails. table is a name, of family ip. One of these prefixes, here and
 * wherever a table is named, selects another family; NFT_BRIDGE is for frames
 * that a bridge forwards.
 */
#define NFT_BRIDGE "bridge "
#define NFT_IPV6 "ip6 "
#define NFT_ARP "arp "
#define NFT_INET "inet " /* IPv4 and IPv6 */
struct nft *nft_new(const char *table, size_t cap);
/* The commit fails with -ERESTART if the namespace's rules have changed since
 * nft_generation() returned this generation. */
struct nft *nft_new_if(const char *table, size_t cap, uint32_t generation);
void nft_free(struct nft *n); /* n may be NULL */
void nft_freep(struct nft **n);
int nft_commit(struct nft *n, struct err *e);
/*
 * Commits through an open NETLINK_NETFILTER socket, which may be in any
 * namespace. Closing such a socket after a change takes some 10 ms, since it
 * waits for the kernel's clean-up. After a failed transaction close it
 * nevertheless: it may hold further answers.
 */
int nft_commit_by(struct nft *n, struct nl *nl, struct err *e);
/* Returns the messages so far, for golden tests. */
const void *nft_bytes(const struct nft *n, size_t *ret_len);

/* Returns 1 if the table exists, 0 if not, or -errno. */
int nft_table_exists(const char *table, struct err *e);

/* Adds the table. The transaction fails with -EEXIST if it exists. */
void nft_table_new(struct nft *n);
/* Creates an empty table, replacing an existing one. */
void nft_table_renew(struct nft *n);
/* Deletes the table if it exists. */
void nft_table_drop(struct nft *n);
/* Adds the table unless it exists. */
void nft_table_ensure(struct nft *n);
/*
 * The same, but the table belongs to the socket that commits the transaction:
 * no other process can change or flush it, and the kernel deletes it when the
 * socket is closed.
 */
void nft_table_own(struct nft *n);

struct nft_hook {
	const char *type; /* "nat", "filter" */
	uint32_t hook;	  /* NF_INET_* */
	int32_t priority;
};
/* Adds a chain unless it exists. If hook is NULL, it is reached by jump or goto
 * only. */
void nft_chain(struct nft *n, const char *name, const struct nft_hook *hook);
void nft_chain_flush(struct nft *n, const char *name); /* removes its rules */

/* ---- sets and maps ------------------------------------------------------- */

/*
 * The fields of a key or of a map's data. In a concatenation each field takes
 * whole words of 4 bytes. Numbers are in host byte order. The values are those
 * of the nft program.
 */
enum nft_field {
	NFT_FIELD_ADDRESS = 7,
	NFT_FIELD_ADDRESS6 = 8, /* takes four words */
	NFT_FIELD_PROTOCOL = 12,
	NFT_FIELD_PORT = 13,
	NFT_FIELD_NUMBER = 19,
};
#define NFT_FIELDS_MAX 4
#define NFT_VALUE_MAX 24 /* bytes */

struct nft_set {
	const char *name;
	uint8_t key[NFT_FIELDS_MAX];  /* enum nft_field; ends with 0 */
	uint8_t data[NFT_FIELDS_MAX]; /* maps only */
	bool verdicts;		      /* the map's data are chains to go to */
};
/* adds it unless it exists */
void nft_set(struct nft *n, const struct nft_set *s);
/* Adds a set that rules fill with nft_keep(), with at most max elements. */
void nft_set_kept(struct nft *n, const struct nft_set *s, uint32_t max);

/*
 * To change elements, call nft_elements(), nft_element() for each one, then
 * nft_elements_end(). Adding an element that exists with the same data
 * succeeds; removing one that does not exist fails.
 */
enum nft_change { NFT_ADD, NFT_REMOVE };
struct nft_element {
	const void *key;
	size_t key_len;
	const void *data; /* or NULL */
	size_t data_len;
	const char *chain; /* for a map of verdicts: the chain to go to */
};
void nft_elements(struct nft *n, const char *set, enum nft_change change);
void nft_element(struct nft *n, const struct nft_element *element);
void nft_elements_end(struct nft *n);

/* Adds a map from a port to an address and a port. */
void nft_port_map(struct nft *n, const char *name);
struct nft_port {
	uint16_t port;
	uint32_t address; /* all three in host byte order */
	uint16_t target;
};
void nft_port_elements(struct nft *n, const char *map,
		       const struct nft_port *ports, size_t count);

/* ---- rules: nft_rule(), expressions, nft_rule_end() ---------------------- */

void nft_rule(struct nft *n, const char *chain);
/* The same in front of the rule with this handle; 0: at the end. */
void nft_rule_before(struct nft *n, const char *chain, uint64_t handle);
void nft_rule_end(struct nft *n);
void nft_rule_drop(struct nft *n, const char *chain, uint64_t handle);

void nft_in_link(struct nft *n, const char *name);
/* matches all names that begin with prefix */
void nft_in_links(struct nft *n, const char *prefix);
void nft_out_link(struct nft *n, const char *name);
void nft_out_links(struct nft *n, const char *prefix);
void nft_not_out_link(struct nft *n, const char *name);
void nft_source(struct nft *n, uint32_t address, unsigned bits);
void nft_destination(struct nft *n, uint32_t address, unsigned bits);
/* Compare and overwrite bytes of the header of IPv4, IPv6 or ARP. No checksum
 * is updated. */
void nft_header_is(struct nft *n, size_t offset, const void *p, size_t len);
void nft_header_above(struct nft *n, size_t offset, uint8_t value);
void nft_header_set(struct nft *n, size_t offset, const void *p, size_t len);
void nft_header_copy(struct nft *n, size_t to, size_t from, size_t len);
/* Matches if the four bytes at offset are an address of this subnet. */
void nft_header_in(struct nft *n, size_t offset, uint32_t address,
		   unsigned bits);
/* The same two comparisons for the Ethernet header. */
void nft_frame_is(struct nft *n, size_t offset, const void *p, size_t len);
void nft_frame_in(struct nft *n, size_t offset, uint32_t address,
		  unsigned bits);
/* Sends a copy of the packet to a neighbour of the table's family. */
void nft_copy_to(struct nft *n, const struct ip *neighbour, int link);
void nft_protocol(struct nft *n, uint8_t protocol);
/* matches if the packet's mark is equal */
void nft_has_mark(struct nft *n, uint32_t mark);
/* The packet's priority, which is its class in traffic control. */
void nft_has_priority(struct nft *n, uint32_t priority);
void nft_set_priority(struct nft *n, uint32_t priority);
void nft_destination_is_local(struct nft *n); /* an address of this host */
void nft_conntrack_state(struct nft *n, uint32_t any_of);  /* NF_CT_STATE_BIT */
void nft_conntrack_status(struct nft *n, uint32_t any_of); /* IPS_* */
/* Matches a tracked packet whose connection has none of these IPS_* bits. */
void nft_conntrack_status_lacks(struct nft *n, uint32_t all_of);
/* Matches TCP packets other than the first one of a connection. */
void nft_tcp_midway(struct nft *n);
/* Translates the destination to the map's entry for the destination port. Does
 * not match if there is none. */
void nft_dnat_by_port(struct nft *n, const char *map);
void nft_masquerade(struct nft *n);
void nft_snat(struct nft *n, uint32_t address); /* host byte order */
void nft_accept(struct nft *n);
void nft_drop(struct nft *n);
/* bypasses conntrack; in a hook up to priority raw */
void nft_untracked(struct nft *n);
void nft_jump(struct nft *n, const char *chain);
void nft_return(struct nft *n);

/* Load a value into a word of the register. */
void nft_load_protocol(struct nft *n, unsigned word);
void nft_load_destination(struct nft *n, unsigned word);
void nft_load_port(struct nft *n, unsigned word);
/* Loads a counter that runs from 0 to modulus - 1 and advances with each
 * packet. */
void nft_load_turn(struct nft *n, unsigned word, uint32_t modulus);
/* Loads first plus a hash of the source address, below modulus. It is the same
 * on all hosts. */
void nft_load_source_hash(struct nft *n, unsigned word, uint32_t modulus,
			  uint32_t first);
/* Look up the register, starting with its first word. They do not match if the
 * lookup fails. */
void nft_in_set(struct nft *n, const char *set);
void nft_not_in_set(struct nft *n, const char *set);
void nft_go_by(struct nft *n, const char *map);	  /* goes to the chain found */
void nft_load_by(struct nft *n, const char *map); /* loads the data found */
/* Translates the destination to the address in the first word and, with
 * NFT_PORT_TOO, to the port in the second one. */
enum nft_port_use { NFT_PORT_KEPT, NFT_PORT_TOO };
void nft_dnat(struct nft *n, enum nft_port_use port);
void nft_set_mark(struct nft *n); /* sets the packet's mark to the first word */

/* ---- reading ------------------------------------------------------------- */

/* Returns a counter of all nftables changes in nl's namespace. Never 0. */
int nft_generation(struct nl *nl, uint32_t *ret, struct err *e);

struct nft_found {
	uint8_t key[NFT_VALUE_MAX], data[NFT_VALUE_MAX];
	/* data_len is 0 for verdicts and if there are no data */
	size_t key_len, data_len;
	const char *chain; /* the verdict's chain or NULL; borrowed */
};
/*
 * Calls each() for every element of a set, until it returns false. Fails with
 * -ENOENT if there is no such set. Skips elements that do not fit into a struct
 * nft_found.
 */
int nft_each_element(struct nl *nl, const char *table, const char *set,
		     bool (*each)(void *ctx, const struct nft_found *f),
		     void *ctx, struct err *e);

struct nft_found_rule {
	const char *table, *chain; /* borrowed */
	/* of nft_load_turn() or nft_load_source_hash(); 0: neither */
	uint32_t modulus;
};
/* Calls each() for every rule of a table, until it returns false. */
int nft_each_rule(struct nl *nl, const char *table,
		  bool (*each)(void *ctx, const struct nft_found_rule *r),
		  void *ctx, struct err *e);

/* Counts the rules of a table; 0 if there is no such table. */
int nft_count_rules(struct nl *nl, const char *table, unsigned *ret,
		    struct err *e);

/* Parse a single message. nft_read_elements() returns false if each() did.
 * Pure. */
bool nft_read_elements(const struct nlmsghdr *h,
		       bool (*each)(void *ctx, const struct nft_found *f),
		       void *ctx);
bool nft_read_rule(const struct nlmsghdr *h, struct nft_found_rule *ret);

#endif
