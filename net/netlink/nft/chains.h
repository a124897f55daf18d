/*
 * chains.h - reads the chains of all tables, also of other programs, to
 * find out which of them drop forwarded packets. nl is a NETLINK_NETFILTER
 * socket.
 */
#ifndef NET_NETLINK_NFT_CHAINS_H
#define NET_NETLINK_NFT_CHAINS_H

#include "core/base/err.h"
#include "net/netlink/nl.h"

struct nft_chain_found {
	uint8_t family;	   /* NFPROTO_* */
	const char *table; /* borrowed */
	const char *name;
	bool base;     /* attached to a hook */
	uint32_t hook; /* NF_INET_*, or NF_BR_* */
	bool drops;    /* the policy is drop */
};
/* Calls each() for every chain of all families, until it returns false. */
int nft_each_chain(struct nl *nl,
		   bool (*each)(void *ctx, const struct nft_chain_found *c),
		   void *ctx, struct err *e);
/* Parses a message. Returns false if it is not a chain with names. Pure. */
bool nft_chain_from_message(const struct nlmsghdr *h,
			    struct nft_chain_found *ret);

/* Returns 1 if the last rule of the chain rejects or drops all packets that
 * reach it, 0 if not, or -errno. */
int nft_chain_rejects(struct nl *nl, const struct nft_chain_found *c,
		      struct err *e);
/* Returns true if the message is such a rule. Pure. */
bool nft_rule_rejects(const struct nlmsghdr *h);

/* Returns 1 if a rule of the table mentions the device's name, 0 if not, or
 * -errno. */
int nft_table_names(struct nl *nl, uint8_t family, const char *table,
		    const char *device, struct err *e);

/* Returns whether it is this chain of the family ip. */
bool nft_chain_is(const struct nft_chain_found *c, const char *table,
		  const char *name);

/* The rules that are recognized. Each may also count its packets. */
enum nft_rule_kind {
	NFT_RULE_OTHER,
	NFT_RULE_RETURNS,     /* all packets */
	NFT_RULE_ACCEPTS_IN,  /* all from one device */
	NFT_RULE_ACCEPTS_OUT, /* all to one device */
};
struct nft_plain_rule {
	uint64_t handle;
	enum nft_rule_kind kind;
	bool is_of_device; /* that was asked for */
};
struct nft_plain_query {
	const char *table, *chain; /* of the family ip */
	const char *device;
	bool (*each)(void *ctx, const struct nft_plain_rule *r);
	void *ctx;
};
/* Calls each() for every rule of the chain, until it returns false. */
int nft_each_plain_rule(struct nl *nl, struct nft_plain_query *q,
			struct err *e);
/* Parses a message. Returns false if it is not a rule. Pure. */
bool nft_plain_rule_read(const struct nlmsghdr *h, const char *device,
			 struct nft_plain_rule *ret);

#endif
