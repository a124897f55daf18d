/*
 * balance_test.c - compares requests for nftables maps and IPVS byte by byte
 * with ones that a kernel has accepted, and parses them. lb_test.c sends them
 * to a real kernel.
 */
#include <netinet/in.h>

#include "core/base/buf.h"
#include "net/netlink/ipvs.h"
#include "net/netlink/nft/nft.h"
#include "test/t.h"

/* Formats words of four bytes, eight per line. */
static void
is_hex(const void *p, size_t len, const char *want)
{
	struct buf out = { 0 };
	const unsigned char *b = p;

	for (size_t i = 0; i < len; i++) {
		if (i > 0 && i % 4 == 0)
			buf_putc(&out, i % 32 == 0 ? '\n' : ' ');
		buf_printf(&out, "%02x", b[i]);
	}
	EQ_STR(buf_cstr(&out), want);
	buf_fini(&out);
}

/* Compares the transaction without its first message. */
static void
is_transaction(struct nft *n, const char *want)
{
	size_t len;
	const char *p = nft_bytes(n, &len);

	is_hex(p + 20, len - 20, want);
	nft_free(n);
}

T(a_map_to_chains_is_built_with_an_element)
{
	const uint8_t key[] = { 10, 0, 0, 1 };
	struct nft *n = nft_new("t", NFT_BASE_BYTES);

	nft_set(n, &(struct nft_set){ .name = "m",
				      .key = { NFT_FIELD_ADDRESS },
				      .verdicts = true });
	nft_elements(n, "m", NFT_ADD);
	nft_element(n, &(struct nft_element){ .key = key,
					      .key_len = sizeof(key),
					      .chain = "c" });
	nft_elements_end(n);
	nft_elements(n, "m", NFT_REMOVE);
	nft_elements_end(n); /* no elements, so no message */
	is_transaction(n, "4c000000 090a0104 02000000 00000000 "
			  "02000000 06000100 74000000 06000200\n"
			  "6d000000 08000a00 00000002 08000300 "
			  "00000008 08000400 00000007 08000500\n"
			  "00000004 08000600 ffffff00 50000000 "
			  "0c0a0104 03000000 00000000 02000000\n"
			  "06000100 74000000 06000200 6d000000 "
			  "2c000380 28000180 0c000180 08000100\n"
			  "0a000001 18000280 14000280 08000100 "
			  "fffffffc 06000200 63000000");
}

T(a_counter_is_used_for_a_lookup)
{
	struct nft *n = nft_new("t", NFT_BASE_BYTES);

	nft_rule(n, "c");
	nft_load_destination(n, 0);
	nft_load_turn(n, 1, 5);
	nft_load_by(n, "m");
	nft_dnat(n, NFT_PORT_KEPT);
	nft_rule_end(n);
	is_transaction(n, "e4000000 060a010c 02000000 00000000 "
			  "02000000 06000100 74000000 06000200\n"
			  "63000000 c0000480 34000180 0c000100 "
			  "7061796c 6f616400 24000280 08000100\n"
			  "00000001 08000200 00000001 08000300 "
			  "00000010 08000400 00000004 34000180\n"
			  "0b000100 6e756d67 656e0000 24000280 "
			  "08000100 00000009 08000200 00000005\n"
			  "08000300 00000000 08000400 00000000 "
			  "2c000180 0b000100 6c6f6f6b 75700000\n"
			  "1c000280 06000100 6d000000 08000200 "
			  "00000001 08000300 00000001 28000180\n"
			  "08000100 6e617400 1c000280 08000100 "
			  "00000001 08000200 00000002 08000300\n"
			  "00000001");
}

T(a_transaction_contains_its_generation)
{
	struct nft *n = nft_new_if("t", NFT_BASE_BYTES, 258);
	size_t len;
	const char *p = nft_bytes(n, &len);

	is_hex(p, len,
	       "1c000000 10000100 01000000 00000000 "
	       "0000000a 08000100 00000102");
	nft_free(n);
}

static bool
got_element(void *ctx, const struct nft_found *f)
{
	EQ(f->key_len, 16);
	EQ(f->data_len, 8);
	EQ(f->key[15], 15);
	EQ(f->data[7], 107);
	OK(f->chain == NULL);
	++*(int *)ctx;
	return true;
}

T(elements_are_read_as_they_are_written)
{
	struct nft *n = nft_new("t", NFT_BASE_BYTES + 300 * NFT_ELEMENT_BYTES);
	uint8_t key[16], data[8];
	size_t len;
	const char *p;
	int count = 0, messages = 0;

	for (uint8_t i = 0; i < 16; i++)
		key[i] = i;
	for (uint8_t i = 0; i < 8; i++)
		data[i] = (uint8_t)(100 + i);
	nft_elements(n, "m", NFT_ADD);
	for (int i = 0; i < 300; i++)
		nft_element(n, &(struct nft_element){ key, sizeof(key), data,
						      sizeof(data), NULL });
	nft_elements_end(n);
	p = nft_bytes(n, &len);
	for (size_t at = 0; at < len; messages++) {
		const struct nlmsghdr *h = (const void *)(p + at);

		OK(nft_read_elements(h, got_element, &count));
		at += (h->nlmsg_len + 3) & ~UINT32_C(3);
	}
	EQ(count, 300);
	EQ(messages, 1 + 2);
	nft_free(n);
}

T(the_modulus_of_a_rule_is_read)
{
	struct nft *n = nft_new("t", NFT_BASE_BYTES);
	struct nft_found_rule r;
	const char *p;
	size_t len;

	nft_rule(n, "c");
	nft_load_destination(n, 0);
	nft_load_turn(n, 1, 77);
	nft_rule_end(n);
	p = nft_bytes(n, &len);
	OK(nft_read_rule((const void *)(p + 20), &r));
	EQ_STR(r.table, "t");
	EQ_STR(r.chain, "c");
	EQ(r.modulus, 77);
	OK(!nft_read_rule((const void *)p, &r));
	nft_free(n);
}

/* ---- IPVS ---------------------------------------------------------------- */

static const struct ipvs ipvs = { .family = 31 };
static const struct ipvs_service service = { .protocol = IPPROTO_TCP,
					     .port = 8080,
					     .address = 0x0a090101 };

T(an_ipvs_service_is_built_and_parsed)
{
	struct nl_room room;
	struct nl_request *q = nl_room_begin(&room);
	struct ipvs_service s;
	bool like_ours = false;

	ipvs_service_request(q, &ipvs, IPVS_ADD, &service);
	OK(nl_fits(q));
	is_hex(q->hdr, q->hdr->nlmsg_len,
	       "68000000 1f000100 00000000 00000000 "
	       "01010000 54000180 06000100 02000000\n"
	       "06000200 06000000 14000300 0a090101 "
	       "00000000 00000000 00000000 06000400\n"
	       "1f900000 07000600 72720000 0c000700 "
	       "00000000 ffffffff 08000800 00000000\n"
	       "08000900 ffffffff");
	OK(ipvs_read_service(q->hdr, &s, &like_ours));
	EQ(s.mark, 0);
	EQ(s.protocol, IPPROTO_TCP);
	EQ(s.port, 8080);
	EQ(s.address, 0x0a090101);
	OK(like_ours);
}

T(an_ipvs_service_with_a_mark_is_built_and_parsed)
{
	struct nl_room room;
	struct nl_request *q = nl_room_begin(&room);
	struct ipvs_service s;
	bool like_ours;

	ipvs_service_request(q, &ipvs, IPVS_DELETE,
			     &(struct ipvs_service){ .mark = 0x0101090a });
	is_hex(q->hdr, q->hdr->nlmsg_len,
	       "28000000 1f000100 00000000 00000000 "
	       "03010000 14000180 06000100 02000000\n"
	       "08000500 0a090101");
	OK(ipvs_read_service(q->hdr, &s, &like_ours));
	EQ(s.mark, 0x0101090a);
	EQ(s.port, 0);
}

T(an_ipvs_destination_is_built_and_parsed)
{
	struct nl_room room;
	struct nl_request *q = nl_room_begin(&room);
	const struct ipvs_dest want = { 0x0a09020b, 80, 1, 0 };
	struct ipvs_dest d;
	bool like_ours = false;

	ipvs_dest_request(q, &ipvs, IPVS_ADD, &service, &want);
	is_hex(q->hdr, q->hdr->nlmsg_len,
	       "8c000000 1f000100 00000000 00000000 "
	       "05010000 30000180 06000100 02000000\n"
	       "06000200 06000000 14000300 0a090101 "
	       "00000000 00000000 00000000 06000400\n"
	       "1f900000 48000280 06000b00 02000000 "
	       "14000100 0a09020b 00000000 00000000\n"
	       "00000000 06000200 00500000 08000300 "
	       "00000000 08000400 01000000 08000500\n"
	       "00000000 08000600 00000000");
	OK(ipvs_read_dest(q->hdr, &d, &like_ours));
	EQ(d.address, want.address);
	EQ(d.port, 80);
	EQ(d.weight, 1);
	EQ(d.connections, 0);
	OK(like_ours);
	/* A truncated message is never a destination. */
	for (uint32_t len = sizeof(struct nlmsghdr) + 4;
	     len < q->hdr->nlmsg_len - 16; len += 4) {
		struct nl_room cut = room;
		struct nlmsghdr *h = (struct nlmsghdr *)cut.p;

		h->nlmsg_len = len;
		OK(!ipvs_read_dest(h, &d, &like_ours));
	}
}
