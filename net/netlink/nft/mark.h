/*
 * mark.h - further expressions for rules (see nft.h): connection marks,
 * Ethernet addresses, VXLAN network IDs, IPsec and TCP. Call them between
 * nft_rule() and nft_rule_end().
 */
#ifndef NET_NETLINK_NFT_MARK_H
#define NET_NETLINK_NFT_MARK_H

#include "net/netlink/nft/nft.h"

/* Load the source address into a word of the register. */
void nft_load_source(struct nft *n, unsigned word); /* IPv4 */
/* IPv6: takes four words */
void nft_load_source6(struct nft *n, unsigned word);
/* Load the last four or the last two bytes of the Ethernet source address, in
 * their order on the wire. */
void nft_load_mac_tail(struct nft *n);
void nft_load_mac_end(struct nft *n);
/* last four bytes of the destination address */
void nft_load_mac_to(struct nft *n);
void nft_load_connection_mark(struct nft *n);
void nft_load_number(struct nft *n, uint32_t number); /* host byte order */

void nft_set_connection_mark(struct nft *n); /* to the first word */
/*
 * Sets the connection tracking zone of the packet's first direction to the
 * first two bytes of the register, so that connections with equal addresses and
 * ports but different zones are kept apart. Must run before the connection is
 * tracked. The replies' addresses and ports stay unique: on a collision the
 * kernel changes the source port, if there is a chain of type "nat".
 */
void nft_set_zone(struct nft *n);
void nft_not_zero(struct nft *n); /* the first word is not 0 */
void nft_is_reply(struct nft *n); /* the packet goes in the reply direction */

/* Loads the UDP destination port and the VXLAN network ID into two words of the
 * register, as a key for a lookup. Treats every UDP packet as VXLAN. */
#define NFT_VXLAN_KEY 8
void nft_load_vxlan(struct nft *n);
/* Matches an ICMP "destination unreachable" of AF_INET or AF_INET6, and loads
 * the same key from the packet that it quotes. */
void nft_load_refused_vxlan(struct nft *n, int family);
void nft_vxlan_key(uint16_t port, uint32_t vni, uint8_t ret[NFT_VXLAN_KEY]);
void nft_vxlan_read(const uint8_t key[NFT_VXLAN_KEY], uint16_t *ret_port,
		    uint32_t *ret_vni);
/* the packet was not decrypted by IPsec */
void nft_not_from_ipsec(struct nft *n);
/* the packet will not be encrypted by IPsec */
void nft_not_to_ipsec(struct nft *n);

/* Matches a TCP reset that refuses a connection, but none that ends an
 * established one: a refusal has sequence number 0 (RFC 9293, 3.10.7.1). */
void nft_tcp_refusal(struct nft *n);
/* Matches an ICMP "port unreachable" that answers a TCP packet without IP
 * options, and loads that packet's destination address and port into the first
 * two words. */
void nft_load_unreachable(struct nft *n);
/* Verdict: answers a TCP packet with a reset. Other packets continue. */
void nft_refuse_tcp(struct nft *n);
/* Load a port into a word of the register: the packet's source port, or the
 * source port that the connection's first packet had before translation. */
void nft_load_source_port(struct nft *n, unsigned word);
void nft_load_original_destination(struct nft *n, unsigned word);
void nft_load_original_port(struct nft *n, unsigned word);
/* TCP with any of these TH_* flags */
void nft_tcp_has(struct nft *n, uint8_t any_of);
/* Matches TCP packets with these sequence and acknowledgement numbers. */
void nft_tcp_numbers(struct nft *n, uint32_t sequence, uint32_t acknowledged);
/* Adds an element to the map, or renews its timeout: the last word is the
 * value, the words before it are the key. The element expires after ms. */
void nft_keep(struct nft *n, const char *map, unsigned words, uint64_t ms);
/* translates the source port to the first word */
void nft_snat_port(struct nft *n);

/*
 * Adds a timeout policy to the table, unless it exists: how long the kernel
 * keeps an idle TCP connection of which one side has finished sending.
 * nft_use_policy() applies it to the connection that the packet opens. The
 * connection keeps it for as long as the table exists.
 */
void nft_half_closed_policy(struct nft *n, const char *name, uint32_t seconds);
void nft_use_policy(struct nft *n, const char *name);

/* Limits the MSS option of a packet that opens a TCP connection to the MTU of
 * its route. */
void nft_clamp_mss(struct nft *n);

#endif
