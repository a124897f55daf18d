/* hash_test.c - the values of the hash function, which must never change. */
#include "core/base/hash.h"

#include "test/t.h"

T(values_are_those_of_fnv_1a)
{
	OK(hash_add(HASH_BEGIN, "", 0) == UINT64_C(0xcbf29ce484222325));
	OK(hash_add(HASH_BEGIN, "a", 1) == UINT64_C(0xaf63dc4c8601ec8c));
	OK(hash_add(hash_add(HASH_BEGIN, "foo", 3), "bar", 3) ==
	   UINT64_C(0x85944171f73967e8));
}

T(mixed_values_are_those_that_older_nodes_compute)
{
	OK(hash_mix(1) == UINT64_C(0x9e3779bd8ef1b1de));
}
