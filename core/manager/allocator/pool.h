/*
 * pool.h - the addresses of one network and which are in use. They are
 * allocated in ascending order, starting after the newest task's, so that a
 * released address is not reused soon.
 */
#ifndef CORE_MANAGER_ALLOCATOR_POOL_H
#define CORE_MANAGER_ALLOCATOR_POOL_H

#include "core/base/ip.h"
#include "core/manager/allocator/numbers.h"
#include "core/model/objects.h"

#define POOL_ADDRESSES_MAX (1 << 20) /* more are not used */

struct pool {
	char *network_id;
	uint32_t base; /* first address of the subnet, host byte order */
	unsigned bits; /* prefix length, 8 to 30 */
	bool ingress;
	struct numbers numbers; /* of the ip_range, or else of the subnet */
	/* If the network has an ip_range: the whole subnet. Addresses outside
	 * the range are allocated only on request. */
	struct numbers asked;
	uint32_t withheld; /* of numbers: reserved, never allocated */
	uint32_t nodes;	   /* addresses used by nodes */
	/* The newest task's address and when that task was created; 0: no
	 * task. */
	uint64_t last_made;
	uint32_t last;
	bool last_is_stale;
	/* The last allocation of the current step; 0: none. */
	uint32_t step_last;
};

/* Returns NULL if the network has no IPv4 subnet yet. */
struct pool *pool_new(const struct network *n);
void pool_free(struct pool *p); /* NULL is fine */
/* Call when the network's subnet has been enlarged to contain the old one.
 * Owners keep their addresses. */
void pool_widen(struct pool *p, const struct network *n);

/* Parses an address of the tables such as "10.0.1.2/24". Returns false if it is
 * not in p. */
bool pool_address(const struct pool *p, const char *cidr, uint32_t *ret);
/* Formats an address as in the tables; allocated in a. */
const char *pool_text(const struct pool *p, uint32_t address, struct arena *a);

/* Returns the bitmap that the address is recorded in. */
struct numbers *pool_numbers(struct pool *p, uint32_t address);

/* Records that a task in the tables has, or had, this address. */
void pool_saw(struct pool *p, uint64_t made, uint32_t address);

/* Returns how many addresses may be allocated in total. */
static inline uint32_t
pool_size(const struct pool *p)
{
	return p->numbers.count - p->withheld;
}

/* Parses and masks an IPv4 subnet. Returns false if cidr is not one. */
bool subnet_parse(const char *cidr, uint32_t *ret_base, unsigned *ret_bits);

/* Returns the last address of the subnet. */
static inline uint32_t
subnet_end(uint32_t base, unsigned bits)
{
	return base | (uint32_t)(UINT64_C(0xffffffff) >> bits);
}

#endif
