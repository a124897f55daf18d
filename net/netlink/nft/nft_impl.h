/* nft_impl.h - the inside of a transaction, for nft*.c only. */
#ifndef NET_NETLINK_NFT_NFT_IMPL_H
#define NET_NETLINK_NFT_NFT_IMPL_H

#include "net/netlink/nft/nft.h"
#include "net/netlink/nl.h"

#define NFT_TABLE_NAME_MAX 64

/* Returns the family of a table and removes its prefix from the name. */
uint8_t nft_family(const char **table);

struct nft {
	char table[NFT_TABLE_NAME_MAX];
	uint8_t family;
	char *p;
	size_t cap, len; /* len: of all complete messages */
	uint32_t seq;
	bool full;
	struct nl_request q; /* the message under construction */
	struct nlattr *list; /* its expressions or elements */
	/* Between nft_elements() and nft_elements_end(): the set, the kind of
	 * change and the number of elements so far. */
	const char *set;
	enum nft_change change;
	size_t elements;
};

/* Begins an nftables message for the table's family. */
void nft_begin(struct nft *n, uint16_t what, uint16_t flags);
void nft_end(struct nft *n);
/* Appends the data of an expression or element. */
void nft_value(struct nft *n, uint16_t attr, const void *p, size_t len);
/* Appends a verdict. chain is the target of NFT_GOTO and NFT_JUMP, otherwise
 * NULL. */
void nft_verdict(struct nft *n, uint16_t attr, uint32_t code,
		 const char *chain);

#endif
