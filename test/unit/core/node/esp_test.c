/* esp_test.c - the IPsec keys of encrypted networks are created when needed,
 * and rotated. */
#include "test/unit/core/node/asks.h"

#define HOURS_12_MS (UINT64_C(12) * 3600 * 1000)

static uint64_t
tag(size_t i)
{
	OK(i < cluster_at(0)->esp_keys.count);
	return cluster_at(0)->esp_keys.v[i].tag;
}

static void
begin_with_keys(void)
{
	hosts_begin(2);
	init(0);
	join(1, 0, false);
	pass(1000);
	EQ(ask(0, OP_NETWORK_CREATE, NULL,
	       "{\"Name\":\"open\",\"Driver\":\"overlay\"}", NULL)
		   ->status,
	   201);
	pass(1000);
	EQ(cluster_at(0)->esp_keys.count, 0);
	EQ(ask(0, OP_NETWORK_CREATE, NULL,
	       "{\"Name\":\"shut\",\"Driver\":\"overlay\","
	       "\"Options\":{\"encrypted\":\"\"}}",
	       NULL)
		   ->status,
	   201);
	pass(1000);
	EQ(cluster_at(0)->esp_keys.count, 3);
}

T(keys_are_made_with_the_first_encrypted_network)
{
	begin_with_keys();
	hosts_end();
}

T_LONG(keys_are_renewed)
{
	uint64_t first, second;

	begin_with_keys();
	first = tag(0);
	second = tag(1);
	pass(HOURS_12_MS - 10000);
	EQ(tag(0), first);
	pass(120000);
	EQ(cluster_at(0)->esp_keys.count, 3);
	EQ(tag(1), first);
	EQ(tag(2), second);
	hosts_end();
}
