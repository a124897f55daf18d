/* set.c - sets, maps and their elements; see nft.h. */
#include "net/netlink/nft/nft_impl.h"

#include <arpa/inet.h>
#include <linux/netfilter/nf_tables.h>

#include "core/base/check.h"

/* bits per field in the type of a concatenation */
#define TYPE_BITS 6
/* a field of a concatenation takes whole words */
#define WORD 4U
/* keeps the nested attribute below its limit of 64 KiB */
#define ELEMENTS_PER_MESSAGE 256

static uint32_t
field_bytes(uint8_t field)
{
	switch ((enum nft_field)field) {
	case NFT_FIELD_PROTOCOL:
		return sizeof(uint8_t);
	case NFT_FIELD_PORT:
		return sizeof(uint16_t);
	case NFT_FIELD_ADDRESS6:
		return 4 * WORD;
	case NFT_FIELD_ADDRESS:
	case NFT_FIELD_NUMBER:
		return sizeof(uint32_t);
	}
	unreachable();
	return 0;
}

/* The kernel uses the length; the type only serves the nft program. */
static void
put_type(struct nft *n, uint16_t type_attr, uint16_t len_attr,
	 const uint8_t fields[NFT_FIELDS_MAX])
{
	uint32_t type = 0, count = 0, words = 0;

	while (count < NFT_FIELDS_MAX && fields[count] != 0) {
		words += (field_bytes(fields[count]) + WORD - 1) / WORD;
		type = type << TYPE_BITS | fields[count++];
	}
	check(count > 0);
	nl_put_be32(&n->q, type_attr, type);
	nl_put_be32(&n->q, len_attr,
		    count == 1 ? field_bytes(fields[0]) : words * WORD);
}

static void
put_set(struct nft *n, const struct nft_set *s, uint32_t kept_max)
{
	bool map = s->verdicts || s->data[0] != 0;
	uint32_t flags = map ? NFT_SET_MAP : 0;
	struct nlattr *size;

	nft_begin(n, NFT_MSG_NEWSET, NLM_F_CREATE);
	nl_put_str(&n->q, NFTA_SET_TABLE, n->table);
	nl_put_str(&n->q, NFTA_SET_NAME, s->name);
	nl_put_be32(&n->q, NFTA_SET_ID, n->seq);
	if (kept_max != 0)
		flags |= NFT_SET_EVAL | NFT_SET_TIMEOUT;
	nl_put_be32(&n->q, NFTA_SET_FLAGS, flags);
	put_type(n, NFTA_SET_KEY_TYPE, NFTA_SET_KEY_LEN, s->key);
	if (s->verdicts)
		nl_put_be32(&n->q, NFTA_SET_DATA_TYPE, NFT_DATA_VERDICT);
	else if (map)
		put_type(n, NFTA_SET_DATA_TYPE, NFTA_SET_DATA_LEN, s->data);
	if (kept_max != 0) {
		size = nl_nest(&n->q, NFTA_SET_DESC);
		nl_put_be32(&n->q, NFTA_SET_DESC_SIZE, kept_max);
		nl_nest_end(&n->q, size);
	}
	nft_end(n);
}

void
nft_set(struct nft *n, const struct nft_set *s)
{
	put_set(n, s, 0);
}

void
nft_set_kept(struct nft *n, const struct nft_set *s, uint32_t max)
{
	check(max > 0);
	put_set(n, s, max);
}

static void
open_list(struct nft *n)
{
	if (n->change == NFT_ADD)
		nft_begin(n, NFT_MSG_NEWSETELEM, NLM_F_CREATE);
	else
		nft_begin(n, NFT_MSG_DELSETELEM, 0);
	nl_put_str(&n->q, NFTA_SET_ELEM_LIST_TABLE, n->table);
	nl_put_str(&n->q, NFTA_SET_ELEM_LIST_SET, n->set);
	n->list = nl_nest(&n->q, NFTA_SET_ELEM_LIST_ELEMENTS);
}

static void
close_list(struct nft *n)
{
	nl_nest_end(&n->q, n->list);
	nft_end(n);
}

void
nft_elements(struct nft *n, const char *set, enum nft_change change)
{
	check(n->set == NULL);
	n->set = set;
	n->change = change;
	n->elements = 0;
}

void
nft_element(struct nft *n, const struct nft_element *element)
{
	struct nlattr *a;

	check(n->set != NULL);
	if (n->elements % ELEMENTS_PER_MESSAGE == 0) {
		if (n->elements > 0)
			close_list(n);
		open_list(n);
	}
	n->elements++;
	a = nl_nest(&n->q, NFTA_LIST_ELEM);
	nft_value(n, NFTA_SET_ELEM_KEY, element->key, element->key_len);
	if (element->chain && n->change == NFT_ADD)
		nft_verdict(n, NFTA_SET_ELEM_DATA, (uint32_t)NFT_GOTO,
			    element->chain);
	else if (element->data && n->change == NFT_ADD)
		nft_value(n, NFTA_SET_ELEM_DATA, element->data,
			  element->data_len);
	nl_nest_end(&n->q, a);
}

void
nft_elements_end(struct nft *n)
{
	if (n->elements > 0)
		close_list(n);
	n->set = NULL;
}

void
nft_port_map(struct nft *n, const char *name)
{
	nft_set(n, &(struct nft_set){
			   .name = name,
			   .key = { NFT_FIELD_PORT },
			   .data = { NFT_FIELD_ADDRESS, NFT_FIELD_PORT } });
}

void
nft_port_elements(struct nft *n, const char *map, const struct nft_port *ports,
		  size_t count)
{
	nft_elements(n, map, NFT_ADD);
	for (size_t i = 0; i < count; i++) {
		const uint16_t key = htons(ports[i].port);
		/* Each field of a concatenation starts at a new word. */
		const struct {
			uint32_t address;
			uint16_t target, pad;
		} data = { htonl(ports[i].address), htons(ports[i].target), 0 };

		nft_element(n, &(struct nft_element){ &key, sizeof(key), &data,
						      sizeof(data), NULL });
	}
	nft_elements_end(n);
}
