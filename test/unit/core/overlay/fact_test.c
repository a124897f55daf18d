/* fact_test.c - facts: sort order, duplicates, and descriptions. */
#include "core/overlay/fact.h"

#include <errno.h>
#include <string.h>

#include "core/base/rand.h"
#include "test/t.h"

static struct fact
make(enum fact_kind kind, uint32_t vni, const char *ip)
{
	struct fact f;

	fact_init(&f, kind, vni);
	if (ip != NULL)
		OK(ip_parse(ip, &f.key.ip));
	return f;
}

static void
give_task(struct fact *f, const char *id)
{
	memcpy(f->key.task, id, strlen(id));
}

T(a_new_fact_is_zeroed_except_its_kind)
{
	struct fact f, same;

	memset(&f, 0xff, sizeof(f));
	memset(&same, 0, sizeof(same));
	fact_init(&f, FACT_PEER, 4097);
	same.key.kind = FACT_PEER;
	same.key.vni = 4097;
	/* NOLINTNEXTLINE(bugprone-suspicious-memory-comparison): padding too */
	OK(memcmp(&f, &same, sizeof(f)) == 0);
}

T(facts_are_sorted_in_order_of_creation)
{
	struct fact a = make(FACT_SPACE, 9000, NULL);
	struct fact b = make(FACT_ADDRESS, 1, "10.0.0.1");

	OK(fact_compare_keys(&a.key, &b.key) < 0);
	OK(fact_compare_keys(&b.key, &a.key) > 0);
	OK(fact_compare_keys(&a.key, &a.key) == 0);
}

T(the_facts_of_a_task_on_a_network_are_adjacent)
{
	struct fact v[3] = { make(FACT_RETURN, 7, "10.0.0.9"),
			     make(FACT_RETURN, 7, "10.0.0.5"),
			     make(FACT_RETURN, 7, "10.0.0.1") };

	give_task(&v[0], "a");
	give_task(&v[1], "b");
	give_task(&v[2], "a");
	EQ(facts_sort(v, 3), 3);
	EQ_STR(v[0].key.task, "a");
	EQ_STR(v[1].key.task, "a");
	EQ_STR(v[2].key.task, "b");
}

T(of_duplicates_the_last_one_stays)
{
	struct fact v[300];
	uint64_t rand = 1;
	size_t count;

	for (size_t i = 0; i < ARRAY_LEN(v); i++) {
		uint64_t n = rand_next(&rand);

		v[i] = make(FACT_SPACE, (uint32_t)(n % 40), NULL);
		v[i].value.mtu = (uint32_t)i;
	}
	count = facts_sort(v, ARRAY_LEN(v));
	EQ(count, 40);
	for (size_t i = 0; i < count; i++) {
		uint32_t last = 0;

		rand = 1;
		for (uint32_t j = 0; j < 300; j++)
			if (rand_next(&rand) % 40 == v[i].key.vni)
				last = j;
		EQ(v[i].value.mtu, last);
		if (i > 0)
			OK(fact_compare_keys(&v[i - 1].key, &v[i].key) < 0);
	}
	EQ(facts_sort(v, count), count);
	EQ(facts_sort(v, 0), 0);
}

T(values_are_compared_to_their_last_field)
{
	struct fact a = make(FACT_TASK, 1, NULL), b = a;

	b.value.leg_bits = 1;
	OK(!fact_same_value(&a, &b));
	b = a;
	b.value.born = 1;
	OK(!fact_same_value(&a, &b));
	b = a;
	b.value.epoch = 1;
	OK(!fact_same_value(&a, &b));
}

T(the_key_of_an_association_is_not_compared)
{
	struct fact a = make(FACT_STATE, 0, NULL), b = a;

	b.value.secret[3] = 1;
	OK(fact_same_value(&a, &b));
	b.value.flags = FACT_BROKEN;
	OK(!fact_same_value(&a, &b));
}

static void
is_said(const struct fact *f, const char *want)
{
	char text[FACT_TEXT_MAX];

	fact_text(f, text);
	EQ_STR(text, want);
}

T(facts_of_networks_are_described)
{
	struct fact f = make(FACT_SPACE, 4097, NULL);

	is_said(&f, "the VXLAN device of network 4097");
	f.key.kind = FACT_GUARD;
	is_said(&f, "the encryption (IPsec ESP) of network 4097");
	f = make(FACT_ADDRESS, 4097, "10.0.1.2");
	is_said(&f, "address 10.0.1.2 on network 4097");
	f.key.kind = FACT_CALLER;
	is_said(&f, "the tasks' return route to load balancer 10.0.1.2 on "
		    "network 4097");
	f.key.kind = FACT_PEER;
	is_said(&f, "the path to 10.0.1.2 on network 4097");
	f.key.kind = FACT_SELF;
	is_said(&f, "the masquerade of 10.0.1.2 to itself on network 4097");
}

T(facts_of_services_are_described)
{
	struct fact f = make(FACT_SERVICE, 4097, "10.0.1.2");

	is_said(&f, "the load balancing of 10.0.1.2 on network 4097");
	f.key.port = 53;
	f.key.proto = 17;
	is_said(&f, "the load balancing of 10.0.1.2:53/udp on network 4097");
	f.key.kind = FACT_BACKEND;
	OK(ip_parse("fd00::1:0:0:7", &f.key.to));
	f.key.to_port = 5353;
	is_said(&f, "backend [fd00::1:0:0:7]:5353/udp of 10.0.1.2:53/udp on "
		    "network 4097");
}

T(facts_of_tasks_are_described)
{
	static const char id[] = "2xvf6j0pq8s7k1m9d3c5b4n0z";
	struct fact f = make(FACT_TASK, 4097, "10.0.1.2");

	give_task(&f, id);
	is_said(&f, "the interface of task 2xvf6j0pq8s7k1m9d3c5b4n0z on "
		    "network 4097");
	f.key.kind = FACT_RETURN;
	is_said(&f,
		"the return route of task 2xvf6j0pq8s7k1m9d3c5b4n0z for load "
		"balancer 10.0.1.2 on network 4097");
	f.key.kind = FACT_RESOLVER;
	is_said(&f, "the DNS resolver of task 2xvf6j0pq8s7k1m9d3c5b4n0z");
}

T(descriptions_contain_no_keys)
{
	struct fact f = make(FACT_STATE, 0, "192.0.2.1");

	OK(ip_parse("2001:db8::", &f.key.to));
	f.key.spi = 0x1a2b;
	memset(f.value.secret, 'k', sizeof(f.value.secret));
	is_said(&f, "the encryption key 00001a2b from node 192.0.2.1 to node "
		    "2001:db8::");
	f.key.kind = FACT_POLICY;
	OK(ip_parse("::1", &f.key.to));
	is_said(&f, "the encryption of traffic to node ::1");
}

T(the_longest_description_fits)
{
	struct fact f = make(FACT_BACKEND, UINT32_MAX, NULL);
	char text[FACT_TEXT_MAX];

	memset(&f.key.ip, 0xff, sizeof(f.key.ip));
	f.key.to = f.key.ip;
	f.key.proto = 132;
	f.key.port = f.key.to_port = 65535;
	fact_text(&f, text);
	OK(strlen(text) < FACT_TEXT_MAX - 1);
	OK(strstr(text, "network 4294967295") != NULL);
}

T(a_conflict_with_another_swarm_is_explained)
{
	struct fact space = make(FACT_SPACE, 4096, NULL);
	struct fact task = make(FACT_TASK, 4096, "10.0.1.2");
	struct fact guard = make(FACT_GUARD, 4096, NULL);

	OK(strstr(fact_why(&guard, -EEXIST), "encrypted networks") != NULL);
	OK(strstr(fact_why(&space, -EEXIST), "--data-path-port") != NULL);
	OK(strstr(fact_why(&task, -EEXIST), "--data-path-port") == NULL);
	EQ_STR(fact_why(&space, -1000), NULL);
}
