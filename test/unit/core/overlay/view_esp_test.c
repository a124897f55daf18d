/*
 * view_esp_test.c - the facts of encrypted networks: nothing is sent
 * unencrypted, and both sides derive matching associations from the same keys.
 */
#include "core/overlay/view.h"

#include "test/t.h"
#include "test/unit/core/overlay/view_text.h"

/* ---- encryption --------------------------------------------------------- */

static void
keys(struct view *v, size_t count)
{
	uint8_t secret[3][FACT_KEY_BYTES] = { { 1 }, { 2 }, { 3 } };
	struct esp_key k[3];
	struct view_settings s = { .data_path_port = 4790,
				   .keys = k,
				   .key_count = count };

	for (size_t i = 0; i < 3; i++)
		k[i] = (struct esp_key){ { secret[i], FACT_KEY_BYTES },
					 100 + i,
					 0 };
	view_set(v, &s);
}

T(encrypted_networks_send_nothing_unencrypted)
{
	static const char without[] =
		"guard 4097 port 4790\n"
		"space 4097 mtu 1424 port 4790 vtep 192.168.50.1 encrypted\n"
		"address 4097 10.0.1.2/24\n";
	struct view *v = start();

	network(v, "net",
		(struct net_network){ .vni = 4097, .encrypted = true });
	node(v, "net", "node1", "10.0.1.2/24", "192.168.50.1");
	node(v, "net", "node2", "10.0.1.3/24", "192.168.50.2");
	keys(v, 0);
	EQ_STR(facts(v), without); /* without keys there are no peers */
	keys(v, 3);
	EQ_STR(facts(v),
	       "guard 4097 port 4790\n"
	       "state 192.168.50.1 > 192.168.50.2\n"
	       "state 192.168.50.2 > 192.168.50.1\n"
	       "state 192.168.50.2 > 192.168.50.1\n"
	       "state 192.168.50.2 > 192.168.50.1\n"
	       "policy 192.168.50.1 > 192.168.50.2:4790\n"
	       "space 4097 mtu 1424 port 4790 vtep 192.168.50.1 encrypted\n"
	       "address 4097 10.0.1.2/24\n"
	       "peer 4097 10.0.1.3 at 192.168.50.2\n");
	view_free(v);
}

/* A worker reports its own address. The kernel supports no tunnel between IPv4
 * and IPv6, so such a node is left out. */
T(a_node_with_another_address_family_is_no_peer)
{
	struct view *v = start();

	network(v, "net",
		(struct net_network){ .vni = 4097, .encrypted = true });
	node(v, "net", "node1", "10.0.1.2/24", "192.168.50.1");
	node(v, "net", "node2", "10.0.1.3/24", "fd00::2");
	keys(v, 3);
	EQ_STR(facts(v),
	       "guard 4097 port 4790\n"
	       "space 4097 mtu 1424 port 4790 vtep 192.168.50.1 encrypted\n"
	       "address 4097 10.0.1.2/24\n");
	view_free(v);
}

/* IPv6 addresses are printed as "?". */
T(encrypted_networks_work_over_ipv6)
{
	struct view *v = start();

	network(v, "net",
		(struct net_network){ .vni = 4097, .encrypted = true });
	node(v, "net", "node1", "10.0.1.2/24", "fd00::1");
	node(v, "net", "node2", "10.0.1.3/24", "fd00::2");
	keys(v, 1);
	EQ_STR(facts(v), "guard 4097 port 4790\n"
			 "state ? > ?\n"
			 "state ? > ?\n"
			 "policy ? > ?:4790\n"
			 "space 4097 mtu 1404 port 4790 vtep ? encrypted\n"
			 "address 4097 10.0.1.2/24\n"
			 "peer 4097 10.0.1.3 at ?\n");
	view_free(v);
}

static const struct fact *
find(struct view *v, enum fact_kind kind, const char *from)
{
	const struct fact *f;
	struct ip at;
	size_t count;

	OK(ip_parse(from, &at));
	f = view_facts(v, &count);
	for (size_t i = 0; i < count; i++)
		if (f[i].key.kind == kind &&
		    memcmp(&f[i].key.ip, &at, sizeof(at)) == 0)
			return &f[i];
	return NULL;
}

/* Sets a node's epoch. 0: it has none yet. */
static void
epoch(struct view *v, const char *id, const char *addr, const char *data_addr,
      uint32_t epoch)
{
	struct net_node n = { addr, data_addr, 0, epoch, NULL };
	struct net_item i = {
		.type = OBJECT_NODE, .network_id = "net", .id = id, .node = &n
	};

	view_put(v, &i);
}

static size_t
count_of(struct view *v, enum fact_kind kind)
{
	size_t count, n = 0;
	const struct fact *f = view_facts(v, &count);

	for (size_t i = 0; i < count; i++)
		n += f[i].key.kind == kind;
	return n;
}

/* After a reboot, packet numbers start at one again. Both directions need new
 * SPIs, or the peers would reject the packets as replays. */
T(a_new_epoch_makes_new_associations)
{
	struct view *v = start();
	uint32_t out, back;

	network(v, "net",
		(struct net_network){ .vni = 4097, .encrypted = true });
	keys(v, 3);
	epoch(v, "node1", "10.0.1.2/24", "192.168.50.1", 7);
	view_own_epoch(v, 7);
	epoch(v, "node2", "10.0.1.3/24", "192.168.50.2", 0);
	EQ(count_of(v, FACT_STATE), 0); /* it is not ready */
	EQ(count_of(v, FACT_POLICY), 0);
	epoch(v, "node2", "10.0.1.3/24", "192.168.50.2", 8);
	EQ(count_of(v, FACT_STATE), 4);
	out = find(v, FACT_STATE, "192.168.50.1")->key.spi;
	back = find(v, FACT_STATE, "192.168.50.2")->key.spi;
	epoch(v, "node2", "10.0.1.3/24", "192.168.50.2", 9);
	OK(find(v, FACT_STATE, "192.168.50.1")->key.spi != out);
	OK(find(v, FACT_STATE, "192.168.50.2")->key.spi != back);
	epoch(v, "node2", "10.0.1.3/24", "192.168.50.2", 8);
	EQ(find(v, FACT_STATE, "192.168.50.1")->key.spi, out);
	view_own_epoch(v, 8); /* the managers still list 7 */
	OK(find(v, FACT_STATE, "192.168.50.1")->key.spi != out);
	EQ(find(v, FACT_STATE, "192.168.50.1")->value.epoch, 8);
	view_own_epoch(v, 0);
	EQ(count_of(v, FACT_STATE), 0);
	view_free(v);
}

/* The association that one node sends with is the one that the other expects:
 * the same SPI and key. */
T(two_nodes_derive_matching_associations)
{
	struct view *one = start();
	struct view *two = view_new("node2", "172.30.0.0/24");
	struct view *both[] = { one, two };
	const struct fact *sent, *read;
	size_t count;

	for (size_t i = 0; i < 2; i++) {
		network(both[i], "net",
			(struct net_network){ .vni = 4097, .encrypted = true });
		node(both[i], "net", "node1", "10.0.1.2/24", "192.168.50.1");
		node(both[i], "net", "node2", "10.0.1.3/24", "192.168.50.2");
		keys(both[i], 3);
	}
	sent = find(one, FACT_STATE, "192.168.50.1");
	OK(sent != NULL);
	EQ(sent->value.secret[0], 2); /* the second key */
	read = view_facts(two, &count);
	while (count > 0 && fact_compare_keys(&read->key, &sent->key) != 0)
		read++, count--;
	OK(count > 0 && fact_same_value(read, sent));
	/* the opposite direction has another salt */
	read = find(two, FACT_STATE, "192.168.50.2");
	OK(memcmp(read->value.secret + 16, sent->value.secret + 16, 4) != 0);
	EQ(memcmp(read->value.secret, sent->value.secret, 16), 0);
	/* compares with plain FNV-1a */
	{
		uint8_t in[44] = { [10] = 0xff, 0xff, 192, 168, 50,
				   1,		0,    0,   0,	101 };
		uint32_t h = 2166136261u;

		in[30] = in[31] = 0xff;
		in[32] = 192, in[33] = 168, in[34] = 50, in[35] = 2;
		in[39] = in[43] = (uint8_t)strlen("192.168.50.1");
		for (size_t i = 0; i < sizeof(in); i++)
			h = (h ^ in[i]) * 16777619u;
		EQ(sent->key.spi, h);
	}
	view_free(one);
	view_free(two);
}
