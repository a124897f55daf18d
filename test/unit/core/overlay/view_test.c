/*
 * view_test.c - the facts that follow from a node's data and tasks, compared as
 * lines of text.
 */
#include "core/model/host/encryption.h"
#include "core/overlay/view.h"

#include <errno.h>

#include "core/base/buf.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/overlay/names.h"
#include "test/t.h"
#include "test/unit/core/overlay/view_text.h"

/* The SENDER facts: which nodes may send to a network. The facts of 0.0.0.0 and
 * :: begin with "only". */
static const char *
senders(struct view *v)
{
	static struct buf b;
	const struct fact *f;
	size_t count;

	buf_fini(&b);
	f = view_facts(v, &count);
	for (size_t i = 0; i < count; i++)
		if (f[i].key.kind == FACT_SENDER)
			buf_printf(&b, "%s %u:%u\n",
				   ip_is_any(&f[i].key.ip) ? "only"
							   : ip(&f[i].key.ip),
				   f[i].key.vni, f[i].key.port);
	return buf_cstr(&b);
}

/* The weight of the backend at that address, "w0" or "w1"; NULL: none. */
static const char *
weight(struct view *v, const char *address)
{
	static const char *const texts[] = { "w0", "w1" };
	const struct fact *f;
	size_t count;

	f = view_facts(v, &count);
	for (size_t i = 0; i < count; i++)
		if (f[i].key.kind == FACT_BACKEND &&
		    str_eq(ip(&f[i].key.to), address))
			return texts[f[i].value.weight];
	return NULL;
}

/* ---- one network -------------------------------------------------------- */

T(an_incomplete_network_has_no_facts)
{
	static const struct {
		const char *name, *network, *addr, *data_addr;
		uint64_t vni;
	} rows[] = {
		{ "no network", NULL, "10.0.1.2/24", "192.168.50.1", 1 },
		{ "no vni", "net", "10.0.1.2/24", "192.168.50.1", 0 },
		{ "vni too large", "net", "10.0.1.2/24", "192.168.50.1",
		  0x1000000 },
		{ "no address", "net", "", "192.168.50.1", 1 },
		{ "address is none", "net", "10.0.1", "192.168.50.1", 1 },
		{ "no data address", "net", "10.0.1.2/24", "", 1 },
	};
	struct view_network n;

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct view *v = start();

		T_ROW(rows[i].name);
		if (rows[i].network != NULL)
			network(v, "net",
				(struct net_network){ .vni = rows[i].vni });
		node(v, "net", "node1", rows[i].addr, rows[i].data_addr);
		service(v, "net", "web", "10.0.1.9", 0);
		EQ_STR(facts(v), "");
		OK(!view_network(v, "net", &n));
		view_free(v);
	}
}

T(a_network_has_a_space_and_an_address)
{
	struct view *v = start();
	struct view_network n;

	one_network(v);
	EQ_STR(facts(v), "space 4097 mtu 1450 port 4789 vtep 192.168.50.1\n"
			 "address 4097 10.0.1.2/24\n");
	OK(view_network(v, "net", &n));
	EQ(n.vni, 4097);
	EQ_STR(n.name, "net");
	view_remove(v, "2/net/node1"); /* there is no task here any more */
	EQ_STR(facts(v), "");
	view_free(v);
}

T(the_mtu_is_the_lowest_nodes_minus_the_overhead)
{
	static const struct {
		const char *name, *data_addr;
		uint64_t own, other, asked;
		bool encrypted;
		uint32_t want;
	} rows[] = {
		{ "all alike", "192.168.50.1", 1500, 1500, 0, false, 1450 },
		{ "unknown", "192.168.50.1", 0, 0, 0, false, 1450 },
		{ "jumbo", "192.168.50.1", 9000, 9000, 0, false, 8950 },
		{ "the other is narrow", "192.168.50.1", 9000, 1400, 0, false,
		  1350 },
		{ "one unknown", "192.168.50.1", 9000, 0, 0, false, 1450 },
		{ "asked for", "192.168.50.1", 9000, 1500, 1300, false, 1300 },
		{ "encrypted", "192.168.50.1", 1500, 1500, 0, true, 1424 },
		{ "over IPv6", "fd00::1", 1500, 1500, 0, false, 1430 },
		{ "nonsense", "192.168.50.1", 3, 1500, 0, false, 1230 },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct view *v = start();
		const struct fact *f;
		size_t count;

		T_ROW(rows[i].name);
		network(v, "net",
			(struct net_network){ .vni = 4097,
					      .mtu = rows[i].asked,
					      .encrypted = rows[i].encrypted });
		node_mtu(v, "net", "node1", "10.0.1.2/24", rows[i].data_addr,
			 rows[i].own);
		node_mtu(v, "net", "node2", "10.0.1.3/24", "192.168.50.2",
			 rows[i].other);
		f = view_facts(v, &count);
		while (count > 0 && f->key.kind != FACT_SPACE)
			f++, count--;
		OK(count > 0);
		EQ(f->value.mtu, rows[i].want);
		view_free(v);
	}
}

/* Returns the first fact of that kind and network, or NULL. */
static const struct fact *
first_fact(struct view *v, enum fact_kind kind, uint32_t vni)
{
	size_t count;
	const struct fact *f = view_facts(v, &count);

	for (size_t i = 0; i < count; i++)
		if (f[i].key.kind == kind && f[i].key.vni == vni)
			return &f[i];
	return NULL;
}

T(the_clusters_setting_encrypts_every_network_in_udp)
{
	static const struct {
		const char *name, *peer;
		enum encryption setting;
		bool encrypts;
	} rows[] = {
		{ "off", "203.0.113.2", ENCRYPTION_OFF, false },
		{ "auto, private", "192.168.50.2", ENCRYPTION_AUTO, false },
		{ "auto, public", "203.0.113.2", ENCRYPTION_AUTO, true },
		{ "on, private", "192.168.50.2", ENCRYPTION_ON, true },
		{ "on, alone", NULL, ENCRYPTION_ON, false },
	};
	static const uint8_t secret[FACT_KEY_BYTES] = { 1 };
	const struct esp_key key = { { secret, sizeof(secret) }, .tag = 7 };

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct view *first = start(), *v = start();
		struct buf kept = { 0 };
		struct err e;

		T_ROW(rows[i].name);
		view_set(first,
			 &(struct view_settings){ .encryption = rows[i].setting,
						  .keys = &key,
						  .key_count = 1 });
		network(first, "in",
			(struct net_network){ .vni = 4096, .ingress = true });
		node(first, "in", "node1", "10.0.0.2/24", "192.168.50.1");
		if (rows[i].peer != NULL)
			node(first, "in", "node2", "10.0.0.3/24", rows[i].peer);
		one_network(first);
		/* A node that restarts without a manager must decide alike. */
		view_pack(first, &kept);
		EQ(view_unpack(v, kept.p, kept.len, &e), 0);
		view_own_epoch(v, 1);
		for (uint32_t vni = 4096; vni <= 4097; vni++) {
			const struct fact *guard =
				first_fact(v, FACT_GUARD, vni);

			EQ(guard != NULL ? guard->value.port : 0,
			   rows[i].encrypts ? 4790 : 0);
			EQ(first_fact(v, FACT_SPACE, vni)->value.mtu,
			   rows[i].encrypts ? 1416 : 1450);
		}
		if (rows[i].encrypts)
			EQ(first_fact(v, FACT_STATE, 0)->value.port, 4790);
		buf_fini(&kept);
		view_free(first);
		view_free(v);
	}
}

T(only_the_nodes_of_a_network_may_send_to_it)
{
	struct view *v = start();

	one_network(v);
	EQ_STR(senders(v), "only 4097:4789\n");
	node(v, "net", "node2", "10.0.1.3/24", "192.168.50.2");
	node(v, "net", "node3", "10.0.1.4/24", "fd00::3");
	node(v, "net", "node4", "10.0.1.5/24", "");
	network(v, "more", (struct net_network){ .vni = 4098 });
	node(v, "more", "node1", "10.0.2.2/24", "192.168.50.1");
	node(v, "more", "node3", "10.0.2.3/24", "192.168.50.3");
	EQ_STR(senders(v), "only 4097:4789\n"
			   "192.168.50.2 4097:4789\n"
			   "only 4098:4789\n"
			   "192.168.50.3 4098:4789\n");
	view_set(v, &(struct view_settings){ .data_path_port = 4000 });
	view_remove(v, "2/net/node1");
	EQ_STR(senders(v), "only 4098:4000\n"
			   "192.168.50.3 4098:4000\n");
	view_free(v);
}

T(only_the_nodes_of_a_network_may_send_to_it_over_ipv6)
{
	struct view *v = start();

	network(v, "net", (struct net_network){ .vni = 4097 });
	node(v, "net", "node1", "10.0.1.2/24", "fd00::1");
	node(v, "net", "node2", "10.0.1.3/24", "192.168.50.2");
	node(v, "net", "node3", "10.0.1.4/24", "fd00::3");
	EQ_STR(senders(v), "only 4097:4789\n"
			   "? 4097:4789\n");
	view_free(v);
}

T(a_view_is_decoded_from_its_encoding)
{
	const uint8_t secret[FACT_KEY_BYTES] = { 1, 2, 3 };
	const struct esp_key key = { .secret = { secret, sizeof(secret) },
				     .tag = 5 };
	struct view *v = start(), *back = start();
	struct buf b = { 0 }, whole = { 0 };
	struct err e;

	view_pack(v, &b);
	EQ(b.len, 0);
	one_network(v);
	node(v, "net", "node2", "10.0.1.3/24", "192.168.50.2");
	service(v, "net", "web", "10.0.1.9", 0);
	task(v, "net", "b", "node2", "web", "10.0.1.11/24", NET_TASK_UP);
	view_set(v, &(struct view_settings){ .data_path_port = 4000,
					     .keys = &key,
					     .key_count = 1 });
	buf_puts(&whole, facts(v));
	view_pack(v, &b);
	one_network(back);
	EQ(view_unpack(back, b.p, b.len - 1, &e), -EINVAL);
	EQ_STR(facts(back), "space 4097 mtu 1450 port 4789 vtep 192.168.50.1\n"
			    "address 4097 10.0.1.2/24\n");
	EQ(view_unpack(back, b.p, b.len, &e), 0);
	EQ_STR(facts(back), buf_cstr(&whole));
	buf_fini(&whole);
	view_pack(back, &whole);
	EQ(whole.len, b.len);
	EQ(memcmp(whole.p, b.p, b.len), 0);
	buf_fini(&whole);
	buf_fini(&b);
	view_free(back);
	view_free(v);
}

T(endpoints_on_other_nodes_are_peers)
{
	struct view *v = start();

	one_network(v);
	node(v, "net", "node2", "10.0.1.3/24", "192.168.50.2");
	task(v, "net", "a", "node1", "web", "10.0.1.10/24", NET_TASK_UP);
	task(v, "net", "b", "node2", "web", "10.0.1.11/24", NET_TASK_THERE);
	task(v, "net", "c", "node3", "web", "10.0.1.12/24", NET_TASK_UP);
	EQ_STR(facts(v), "space 4097 mtu 1450 port 4789 vtep 192.168.50.1\n"
			 "address 4097 10.0.1.2/24\n"
			 "peer 4097 10.0.1.3 at 192.168.50.2\n"
			 "peer 4097 10.0.1.11 at 192.168.50.2\n");
	view_free(v);
}

T(a_vip_leads_to_running_tasks)
{
	struct view *v = start();

	one_network(v);
	service(v, "net", "web", "10.0.1.100", 0);
	service(v, "net", "rr", "", 0);
	task(v, "net", "a", "node1", "web", "10.0.1.10/24", NET_TASK_UP);
	task(v, "net", "b", "node1", "web", "10.0.1.11/24", NET_TASK_DRAINING);
	task(v, "net", "c", "node1", "web", "10.0.1.12/24", NET_TASK_THERE);
	task(v, "net", "d", "node1", "rr", "10.0.1.13/24", NET_TASK_UP);
	task(v, "net", "e", "node1", "other", "10.0.1.14/24", NET_TASK_UP);
	EQ_STR(facts(v), "space 4097 mtu 1450 port 4789 vtep 192.168.50.1\n"
			 "address 4097 10.0.1.2/24\n"
			 "address 4097 10.0.1.100/32\n"
			 "service 4097 10.0.1.100 0:0\n"
			 "backend 4097 10.0.1.100 0:0 > 10.0.1.10:0 w1\n"
			 "backend 4097 10.0.1.100 0:0 > 10.0.1.11:0 w0\n"
			 "self 4097 10.0.1.10\n"
			 "self 4097 10.0.1.11\n");
	view_free(v);
}

T(a_task_that_is_not_healthy_yet_gets_connections_while_no_other_does)
{
	struct net_service s = { "db", "10.0.1.100", .is_compose = true };
	struct net_task t = { "node1", "db", "10.0.1.10/24", NET_TASK_THERE,
			      .is_early = true };
	struct view *v = start();

	one_network(v);
	view_put(v, &(struct net_item){ OBJECT_SERVICE, "net", "db",
					.service = &s });
	view_put(v, &(struct net_item){ OBJECT_TASK, "net", "a", .task = &t });
	OK(strstr(facts(v), "> 10.0.1.10:0 w1") != NULL);
	task(v, "net", "b", "node1", "db", "10.0.1.11/24", NET_TASK_UP);
	OK(strstr(facts(v), "> 10.0.1.10:0 w0") != NULL);
	task(v, "net", "b", "node1", "db", "10.0.1.11/24", NET_TASK_DRAINING);
	OK(strstr(facts(v), "> 10.0.1.10:0 w1") != NULL);
	view_free(v);
}

/* Two backends, on node2 and node3, and their weights. A removed backend has
 * none: its connections are cut. */
T(silent_nodes_get_no_new_connections_and_dead_ones_none)
{
	static const struct {
		const char *name;
		enum doubt two, three;
		int state_three;
		const char *want_two, *want_three;
	} rows[] = {
		{ "none", DOUBT_NONE, DOUBT_NONE, NET_TASK_UP, "w1", "w1" },
		{ "one", DOUBT_SILENT, DOUBT_NONE, NET_TASK_UP, "w0", "w1" },
		{ "both", DOUBT_SILENT, DOUBT_SILENT, NET_TASK_UP, "w1", "w1" },
		{ "the other drains", DOUBT_SILENT, DOUBT_NONE,
		  NET_TASK_DRAINING, "w1", "w0" },
		{ "drains on a silent node", DOUBT_NONE, DOUBT_SILENT,
		  NET_TASK_DRAINING, "w1", "w0" },
		{ "one is dead", DOUBT_DEAD, DOUBT_NONE, NET_TASK_UP, NULL,
		  "w1" },
		{ "one is dead, the other silent", DOUBT_DEAD, DOUBT_SILENT,
		  NET_TASK_UP, "w1", "w1" },
		{ "both are dead", DOUBT_DEAD, DOUBT_DEAD, NET_TASK_UP, "w1",
		  "w1" },
		{ "given up on a dead node", DOUBT_NONE, DOUBT_DEAD,
		  NET_TASK_DRAINING, "w1", NULL },
		{ "given up on a dead node, the other silent", DOUBT_SILENT,
		  DOUBT_DEAD, NET_TASK_DRAINING, "w1", NULL },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct view *v = start();

		T_ROW(rows[i].name);
		one_network(v);
		node(v, "net", "node2", "10.0.1.3/24", "192.168.50.2");
		node(v, "net", "node3", "10.0.1.4/24", "192.168.50.3");
		service(v, "net", "web", "10.0.1.100", 0);
		task(v, "net", "b", "node2", "web", "10.0.1.11/24",
		     NET_TASK_UP);
		task(v, "net", "c", "node3", "web", "10.0.1.12/24",
		     rows[i].state_three);
		view_doubt(v, "node3", DOUBT_SILENT);
		view_doubt(v, "node2", rows[i].two);
		view_doubt(v, "node3", rows[i].three);
		EQ_STR(weight(v, "10.0.1.11"), rows[i].want_two);
		EQ_STR(weight(v, "10.0.1.12"), rows[i].want_three);
		view_free(v);
	}
}

static size_t
count_lost(struct view *v)
{
	size_t count, lost = 0;
	const struct fact *all = view_facts(v, &count);

	for (size_t i = 0; i < count; i++)
		lost += (all[i].value.flags & FACT_LOST) != 0;
	return lost;
}

T(a_task_is_lost_only_if_gossip_and_the_managers_agree)
{
	struct view *v = start();

	one_network(v);
	node(v, "net", "node2", "10.0.1.3/24", "192.168.50.2");
	task(v, "net", "b", "node2", "web", "10.0.1.11/24", NET_TASK_UP);
	view_doubt(v, "node2", DOUBT_DEAD);
	EQ(count_lost(v), 0);
	task(v, "net", "b", "node2", "web", "10.0.1.11/24", NET_TASK_DRAINING);
	EQ(count_lost(v), 1);
	view_doubt(v, "node2", DOUBT_SILENT);
	EQ(count_lost(v), 0);
	view_free(v);
}

T(a_node_without_a_data_path_is_avoided_whatever_gossip_says)
{
	struct view *v = start();
	struct ip balancer;

	one_network(v);
	node(v, "net", "node2", "10.0.1.3/24", "192.168.50.2");
	node(v, "net", "node3", "10.0.1.4/24", "192.168.50.3");
	service(v, "net", "web", "10.0.1.100", 0);
	task(v, "net", "b", "node2", "web", "10.0.1.11/24", NET_TASK_UP);
	task(v, "net", "c", "node3", "web", "10.0.1.12/24", NET_TASK_UP);
	OK(ip_parse("10.0.1.3", &balancer));
	view_cut(v, &balancer, 1);
	view_doubt(v, "node2", DOUBT_DEAD);
	EQ(view_cut_count(v), 0);
	view_doubt(v, "node2", DOUBT_NONE);
	EQ(view_cut_count(v), 1);
	EQ_STR(weight(v, "10.0.1.11"), "w0");
	view_cut(v, NULL, 0);
	EQ_STR(weight(v, "10.0.1.11"), "w1");
	view_free(v);
}

/* ---- the ingress network ------------------------------------------------ */

T(published_ports_lead_to_the_ingress_namespace)
{
	struct view *v = start();
	struct view_mesh m;
	uint64_t version;

	network(v, "ing", (struct net_network){ .vni = 4096, .ingress = true });
	node(v, "ing", "node1", "10.0.0.2/24", "192.168.50.1");
	node(v, "ing", "node2", "10.0.0.3/24", "192.168.50.2");
	service(v, "ing", "web", "10.0.0.100", 8080);
	task(v, "ing", "a", "node1", "web", "10.0.0.10/24", NET_TASK_UP);
	task(v, "ing", "b", "node2", "web", "10.0.0.11/24", NET_TASK_UP);
	EQ_STR(facts(v),
	       "space 4096 mtu 1450 port 4789 vtep 192.168.50.1 ingress leg "
	       "ac1e00fe/24\n"
	       "address 4096 10.0.0.2/24\n"
	       "caller 4096 10.0.0.3\n"
	       "peer 4096 10.0.0.3 at 192.168.50.2\n"
	       "peer 4096 10.0.0.11 at 192.168.50.2\n"
	       "service 4096 172.30.0.254 6:8080\n"
	       "service 4096 172.30.0.254 17:8081\n"
	       "backend 4096 172.30.0.254 6:8080 > 10.0.0.10:80 w1\n"
	       "backend 4096 172.30.0.254 6:8080 > 10.0.0.11:80 w1\n"
	       "backend 4096 172.30.0.254 17:8081 > 10.0.0.10:53 w1\n"
	       "backend 4096 172.30.0.254 17:8081 > 10.0.0.11:53 w1\n"
	       "self 4096 10.0.0.10\n");
	m = view_mesh(v);
	EQ(m.count, 2);
	EQ(m.v[0].published, 8080);
	EQ(m.v[0].protocol, PROTO_TCP);
	EQ_STR(m.v[0].service_name, "web");
	EQ(m.v[1].published, 8081);
	EQ(m.v[1].protocol, PROTO_UDP);
	EQ_STR(m.leg, "172.30.0.254");
	version = m.version;
	view_remove(v, "4/ing/b");
	facts(v);
	EQ(view_mesh(v).version, version); /* the same ports */
	service(v, "ing", "web", "10.0.0.100", 8090);
	facts(v);
	OK(view_mesh(v).version != version);
	view_remove(v, "2/ing/node1");
	facts(v);
	EQ(view_mesh(v).count, 0);
	view_free(v);
}

/* During an update that changes the target of port 8080 from 80 to 81. */
T(a_task_keeps_its_target_port_during_an_update)
{
	struct port_config before[] = {
		{ .target_port = 80, .published_port = 8080 },
		/* assigned port 8081 */
		{ .target_port = 53, .protocol = PROTO_UDP },
		/* removed by the update */
		{ .target_port = 70, .published_port = 7000 },
	};
	struct port_config after[] = {
		{ .target_port = 81, .published_port = 8080 },
		{ .target_port = 53,
		  .published_port = 8081,
		  .protocol = PROTO_UDP },
		/* added by the update */
		{ .target_port = 90, .published_port = 8090 },
	};
	struct net_task old = { .node_id = "node1",
				.service_id = "web",
				.addr = "10.0.0.10/24",
				.state = NET_TASK_UP,
				.name = "old",
				.ports = { before, 3 } };
	struct net_task new = old;
	struct net_service s = { .name = "web",
				 .vip = "10.0.0.100",
				 .ports = { after, 3 } };
	struct net_item i = { .network_id = "ing" };
	struct view *v = start();
	const char *text;

	new.addr = "10.0.0.11/24";
	new.name = "new";
	new.ports.v = after;
	network(v, "ing", (struct net_network){ .vni = 4096, .ingress = true });
	node(v, "ing", "node1", "10.0.0.2/24", "192.168.50.1");
	i.type = OBJECT_SERVICE, i.id = "web", i.service = &s;
	view_put(v, &i);
	i.type = OBJECT_TASK, i.service = NULL;
	i.id = "old", i.task = &old;
	view_put(v, &i);
	i.id = "new", i.task = &new;
	view_put(v, &i);
	text = strstr(facts(v), "backend");
	EQ_STR(text, "backend 4096 172.30.0.254 6:8080 > 10.0.0.10:80 w1\n"
		     "backend 4096 172.30.0.254 6:8080 > 10.0.0.11:81 w1\n"
		     "backend 4096 172.30.0.254 6:8090 > 10.0.0.11:90 w1\n"
		     "backend 4096 172.30.0.254 17:8081 > 10.0.0.10:53 w1\n"
		     "backend 4096 172.30.0.254 17:8081 > 10.0.0.11:53 w1\n"
		     "self 4096 10.0.0.10\n"
		     "self 4096 10.0.0.11\n");
	view_free(v);
}

/* ---- the tasks of this node --------------------------------------------- */

T(a_task_has_an_interface_on_each_of_its_networks)
{
	struct view *v = start();

	one_network(v);
	node(v, "net", "node2", "10.0.1.3/24", "192.168.50.2");
	network(v, "two", (struct net_network){ .vni = 4098, .mtu = 1400 });
	node(v, "two", "node1", "10.0.2.2/25", "192.168.50.1");
	local(v, "a", 77, "net", "10.0.1.10/24", "two", "10.0.2.10/25");
	local(v, "b", 78, NULL, NULL, NULL, NULL);
	EQ_STR(facts(v), "space 4097 mtu 1450 port 4789 vtep 192.168.50.1\n"
			 "space 4098 mtu 1400 port 4789 vtep 192.168.50.1\n"
			 "address 4097 10.0.1.2/24\n"
			 "address 4098 10.0.2.2/25\n"
			 "peer 4097 10.0.1.3 at 192.168.50.2\n"
			 "task 4097 a eth0 10.0.1.10/24 mtu 1450 pid 77.7\n"
			 "task 4098 a eth1 10.0.2.10/25 mtu 1400 pid 77.7\n"
			 "way 4097 a by 10.0.1.2 pid 77\n"
			 "way 4097 a by 10.0.1.3 pid 77\n"
			 "way 4098 a by 10.0.2.2 pid 77\n"
			 "resolver a pid 77\n"
			 "resolver b pid 78\n");
	view_remove(v, "2/net/node1"); /* the other interface keeps its name */
	view_task_remove(v, "b");
	EQ_STR(facts(v), "space 4098 mtu 1400 port 4789 vtep 192.168.50.1\n"
			 "address 4098 10.0.2.2/25\n"
			 "task 4098 a eth1 10.0.2.10/25 mtu 1400 pid 77.7\n"
			 "way 4098 a by 10.0.2.2 pid 77\n"
			 "resolver a pid 77\n");
	local(v, "a", 79, NULL, NULL, NULL, NULL); /* it was restarted */
	OK(strstr(facts(v), "resolver a pid 79\n") != NULL);
	view_free(v);
}

/* Nothing else in the process's namespace is changed. No load balancer leads
 * there, so it needs no return routes. */
T(a_process_on_two_networks_is_two_tasks_with_one_resolver)
{
	struct attachment_spec attached = { "77" };
	struct view *v = start();

	one_network(v);
	network(v, "two", (struct net_network){ .vni = 4098 });
	node(v, "two", "node1", "10.0.2.2/24", "192.168.50.1");
	is_attached = &attached;
	local(v, "a", 77, "net", "10.0.1.10/24", NULL, NULL);
	local(v, "b", 77, "two", "10.0.2.10/24", NULL, NULL);
	local(v, "c", 78, "two", "10.0.2.11/24", NULL, NULL);
	is_attached = NULL;
	EQ_STR(strstr(facts(v), "task"),
	       "task 4097 a guest 10.0.1.10/24 mtu 1450 pid 77.7\n"
	       "task 4098 b guest 10.0.2.10/24 mtu 1450 pid 77.7\n"
	       "task 4098 c guest 10.0.2.11/24 mtu 1450 pid 78.7\n"
	       "resolver a pid 77 guest\n"
	       "resolver c pid 78 guest\n");
	view_task_remove(v, "a");
	EQ_STR(strstr(facts(v), "resolver"), "resolver b pid 77 guest\n"
					     "resolver c pid 78 guest\n");
	view_free(v);
}

/* ---- names -------------------------------------------------------------- */

T(a_tasks_names_are_those_of_its_networks)
{
	struct view *v = start();
	struct names *n;

	one_network(v);
	network(v, "two",
		(struct net_network){ .vni = 4098, .internal = true });
	node(v, "two", "node1", "10.0.2.2/24", "192.168.50.1");
	network(v, "ing", (struct net_network){ .vni = 4096, .ingress = true });
	node(v, "ing", "node1", "10.0.0.2/24", "192.168.50.1");
	service(v, "net", "web", "10.0.1.100", 0);
	service(v, "two", "db", "10.0.2.100", 0);
	service(v, "ing", "mesh", "10.0.0.100", 80);
	local(v, "a", 77, "net", "10.0.1.10/24", "ing", "10.0.0.10/24");
	local(v, "b", 78, "two", "10.0.2.10/24", "ing", "10.0.0.11/24");
	n = view_names(v);
	EQ_STR(asks(n, "a", "web"), "10.0.1.100");
	EQ_STR(asks(n, "a", "web.net"), "10.0.1.100");
	EQ_STR(asks(n, "a", "db"), "forward");
	EQ_STR(asks(n, "a", "mesh"), "forward");
	EQ_STR(asks(n, "b", "db"), "10.0.2.100");
	/* it has no route out of the cluster */
	EQ_STR(asks(n, "b", "example.org"), "");
	OK(view_names(v) == NULL); /* unchanged */
	names_unref(n);
	view_remove(v, "3/net/web");
	n = view_names(v);
	EQ_STR(asks(n, "a", "web"), "forward");
	names_unref(n);
	view_task_remove(v, "a");
	n = view_names(v);
	OK(n != NULL);
	names_unref(n);
	view_free(v);
}

T(the_resolver_of_a_process_answers_for_all_of_its_networks)
{
	struct attachment_spec attached = { "77" };
	struct view *v = start();
	struct names *n;

	one_network(v);
	network(v, "two",
		(struct net_network){ .vni = 4098, .internal = true });
	node(v, "two", "node1", "10.0.2.2/24", "192.168.50.1");
	service(v, "net", "web", "10.0.1.100", 0);
	service(v, "two", "db", "10.0.2.100", 0);
	is_attached = &attached;
	local(v, "a", 77, "two", "10.0.2.10/24", NULL, NULL);
	local(v, "b", 77, "net", "10.0.1.10/24", NULL, NULL);
	local(v, "c", 78, "two", "10.0.2.11/24", NULL, NULL);
	is_attached = NULL;
	n = view_names(v);
	EQ_STR(asks(n, "a", "web"), "10.0.1.100");
	EQ_STR(asks(n, "a", "db"), "10.0.2.100");
	EQ_STR(asks(n, "c", "web"), "forward"); /* another process */
	names_unref(n);
	view_free(v);
}

T(names_leave_out_unresponsive_nodes)
{
	struct view *v = start();
	struct names *n;

	one_network(v);
	service(v, "net", "rr", "", 0);
	task(v, "net", "b", "node2", "rr", "10.0.1.11/24", NET_TASK_UP);
	task(v, "net", "c", "node3", "rr", "10.0.1.12/24", NET_TASK_UP);
	local(v, "a", 77, "net", "10.0.1.10/24", NULL, NULL);
	view_doubt(v, "node3", DOUBT_SILENT);
	n = view_names(v);
	for (int i = 0; i < 20; i++) /* the order changes each time */
		EQ_STR(asks(n, "a", "rr"), "10.0.1.11");
	names_unref(n);
	view_doubt(v, "node3", DOUBT_DEAD);
	OK(view_names(v) == NULL);
	view_doubt(v, "node2", DOUBT_SILENT);
	view_doubt(v, "node3", DOUBT_NONE);
	n = view_names(v);
	for (int i = 0; i < 20; i++)
		EQ_STR(asks(n, "a", "rr"), "10.0.1.12");
	names_unref(n);
	view_free(v);
}

/* ---- the whole view ----------------------------------------------------- */

T(a_node_is_known_while_it_or_its_tasks_have_items)
{
	struct view *v = start();

	one_network(v);
	OK(!view_has_node(v, "node2"));
	node(v, "net", "node2", "10.0.1.3/24", "192.168.50.2");
	task(v, "net", "a", "node2", "web", "10.0.1.11/24", NET_TASK_UP);
	OK(view_has_node(v, "node2"));
	view_remove(v, "2/net/node2");
	OK(view_has_node(v, "node2"));
	view_remove(v, "4/net/a");
	OK(!view_has_node(v, "node2"));
	OK(view_has_node(v, "node1"));
	view_free(v);
}

T(each_change_has_a_new_generation)
{
	struct view *v = start();
	struct view_settings s = { .data_path_port = 5000 };

	/* the first facts count as a change, even if there are none */
	OK(view_changed(v));
	EQ(view_generation(v), 1);
	facts(v);
	OK(!view_changed(v));
	EQ(view_generation(v), 1);
	view_remove(v, "1/net/net");
	view_task_remove(v, "a");
	view_doubt(v, "node2", DOUBT_NONE);
	OK(!view_changed(v));
	one_network(v);
	EQ(view_generation(v), 2);
	facts(v);
	EQ(view_generation(v), 2);
	view_set(v, &s);
	EQ(view_generation(v), 3);
	OK(strstr(facts(v), "port 5000") != NULL);
	view_set(v, &s);
	OK(!view_changed(v));
	view_clear(v);
	EQ_STR(facts(v), "");
	view_free(v);
}

T(facts_do_not_depend_on_the_order_of_items)
{
	struct view *a = start(), *b = start();
	char *want;

	one_network(a);
	node(a, "net", "node2", "10.0.1.3/24", "192.168.50.2");
	service(a, "net", "web", "10.0.1.100", 0);
	task(a, "net", "a", "node2", "web", "10.0.1.10/24", NET_TASK_UP);
	want = mem_strdup(facts(a));
	task(b, "net", "a", "node2", "web", "10.0.1.66/24", NET_TASK_THERE);
	task(b, "net", "b", "node2", "web", "10.0.1.10/24", NET_TASK_UP);
	facts(b);
	view_remove(b, "4/net/b");
	service(b, "net", "web", "10.0.1.100", 0);
	for (int i = 0; i < 200; i++) /* more than are kept until a sweep */
		task(b, "net", "a", "node2", "web", "10.0.1.10/24",
		     NET_TASK_UP);
	node(b, "net", "node2", "10.0.1.3/24", "192.168.50.2");
	one_network(b);
	EQ_STR(facts(b), want);
	mem_free(want);
	view_free(a);
	view_free(b);
}
