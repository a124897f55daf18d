/*
 * hash.h - the hash function FNV-1a with 64 bits. It detects mistakes, not
 * attacks. Its values are on disks, in gossip and in the names of devices and
 * volumes, so it must never change.
 */
#ifndef CORE_BASE_HASH_H
#define CORE_BASE_HASH_H

#include <stddef.h>
#include <stdint.h>

#define HASH_BEGIN UINT64_C(0xcbf29ce484222325)

/* Continues h, which is HASH_BEGIN or an earlier result. */
static inline uint64_t
hash_add(uint64_t h, const void *p, size_t len)
{
	const uint8_t *b = p;

	for (size_t i = 0; i < len; i++)
		h = (h ^ b[i]) * UINT64_C(0x100000001b3);
	return h;
}

/* Makes the low bits depend on the high ones, for use as an index. */
static inline uint64_t
hash_mix(uint64_t h)
{
	h = (h ^ (h >> 32)) * UINT64_C(0x9e3779b97f4a7c15);
	return h ^ (h >> 29);
}

#endif
