/* names_test.c - answers to DNS queries. */
#include "core/base/ip.h"
#include "test/unit/core/overlay/names_world.h"

/*
 * Networks n1 "Front" and n2 "back.end". Service web has a VIP on n1 and two
 * running tasks, db has no VIP and is on both networks. Each has a task that
 * does not run.
 */
static void
world(void)
{
	network("n1", "Front");
	network("n2", "back.end");
	network("in", "ingress")->ingress = true;
	service("n1", "s1", "Web", "10.1.0.2", "www Shared");
	service("n1", "s2", "db", "", "Sql shared");
	service("n2", "s2", "db", NULL, "");
	service("n2", "s3", "only", "10.2.0.9", "");
	service("n2", "s4", "idle", "", "rests");
	service("in", "s1", "Web", "10.255.0.2", "");
	task("n1", "s1", "t1", "10.1.0.11/24", "c0ffee000001 Host-A",
	     NET_TASK_UP);
	task("n1", "s1", "t2", "10.1.0.12/24", "c0ffee000002", NET_TASK_UP);
	task("n1", "s1", "t3", "10.1.0.13/24", "c0ffee000003", NET_TASK_THERE);
	task("n1", "s1", "t4", "10.1.0.14/24", "c0ffee000004",
	     NET_TASK_DRAINING);
	task("n1", "s2", "t5", "10.1.0.15/24", "", NET_TASK_UP);
	task("n1", "s2", "t6", "10.1.0.16", "", NET_TASK_UP);
	task("n2", "s2", "t5", "10.2.0.15/24", "", NET_TASK_UP);
	task("n2", "s4", "t7", "10.2.0.17/24", "", NET_TASK_DRAINING);
	task("n1", "gone", "t8", "10.1.0.18/24", "", NET_TASK_UP);
	task("n1", "s1", "t9", "", "no-address", NET_TASK_UP);
	task("in", "s1", "t1", "10.255.0.11/16", "c0ffee000001", NET_TASK_UP);
	asker("one", "n1 in");
	asker("both", "n1 n2")->forward = true;
	asker("turned", "n2 n1")->forward = true;
	asker("nowhere", "unknown");
	asker("own", "n1")->nameservers = words("9.9.9.9 8.8.8.8");
}

/* The order of the addresses rotates: each may be the first. */
static void
asks(const char *task_id, const char *name, const char *want)
{
	const char *got = ask(task_id, name, DNS_TYPE_A);

	for (int i = 0; i < 100 && !str_eq(got, want); i++)
		got = ask(task_id, name, DNS_TYPE_A);
	EQ_STR(got, want);
}

struct row {
	const char *task, *name, *want;
};

static void
ask_all(const struct row *rows, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		char big[DNS_TEXT_MAX];
		size_t len = strlen(rows[i].name);

		T_ROW(rows[i].name);
		asks(rows[i].task, rows[i].name, rows[i].want);
		for (size_t at = 0; at <= len; at++) {
			char c = rows[i].name[at];

			big[at] = c >= 'a' && c <= 'z' ? (char)(c - 32) : c;
		}
		asks(rows[i].task, big, rows[i].want);
	}
}

T(a_task_resolves_the_names_of_its_networks)
{
	static const struct row rows[] = {
		{ "one", "web", "10.1.0.2" },
		{ "one", "www", "10.1.0.2" },
		{ "one", "db", "10.1.0.15 10.1.0.16" },
		{ "one", "db", "10.1.0.16 10.1.0.15" },
		{ "one", "sql", "10.1.0.15 10.1.0.16" },
		/* the alias of two services, one without a VIP */
		{ "one", "shared", "10.1.0.2 10.1.0.15 10.1.0.16" },
		{ "one", "shared", "10.1.0.15 10.1.0.16 10.1.0.2" },
		{ "one", "tasks.web", "10.1.0.11 10.1.0.12" },
		{ "one", "tasks.web", "10.1.0.12 10.1.0.11" },
		{ "one", "tasks.www", "10.1.0.11 10.1.0.12" },
		{ "one", "tasks.db", "10.1.0.15 10.1.0.16" },
		{ "one", "tasks.sql", "10.1.0.15 10.1.0.16" },
		{ "one", "tasks.shared",
		  "10.1.0.11 10.1.0.12 10.1.0.15 10.1.0.16" },
		{ "one", "s1.1.t1", "10.1.0.11" },
		{ "one", "s1.1.t2", "10.1.0.12" },
		{ "one", "c0ffee000001", "10.1.0.11" },
		{ "one", "host-a", "10.1.0.11" },
		/* its service was removed before it */
		{ "one", "gone.1.t8", "10.1.0.18" },
		/* names of another network */
		{ "one", "only", "SERVFAIL" },
		{ "nowhere", "web", "SERVFAIL" },
		{ "stranger", "web", "SERVFAIL" },
	};

	start(world);
	ask_all(rows, ARRAY_LEN(rows));
	end();
}

static void
world_with_host_names(void)
{
	network("n1", "front");
	service("n1", "s1", "db", "10.1.0.2", "");
	w.items[w.item_count - 1]->service->is_single = true;
	task("n1", "s1", "t1", "10.1.0.11", "pg shop-db-1", NET_TASK_UP);
	service("n1", "s2", "store", "10.1.0.3", "");
	task("n1", "s2", "t2", "10.1.0.12", "store shop-store-1", NET_TASK_UP);
	task("n1", "s2", "t3", "10.1.0.13", "store shop-store-2", NET_TASK_UP);
	asker("t1", "n1");
	asker("t2", "n1");
}

T(the_names_of_a_single_replica_survive_its_task)
{
	static const struct row rows[] = {
		{ "t2", "pg", "10.1.0.2" },
		{ "t2", "shop-db-1", "10.1.0.2" },
		{ "t2", "tasks.db", "10.1.0.11" },
		{ "t1", "pg", "10.1.0.11" },
		{ "t1", "store", "10.1.0.3" },
		{ "t1", "shop-store-2", "10.1.0.13" },
	};

	start(world_with_host_names);
	ask_all(rows, ARRAY_LEN(rows));
	end();
}

static void
doubt(const char *task_id)
{
	for (size_t i = 0; i < w.item_count; i++)
		if (str_eq(w.items[i]->id, task_id))
			w.doubted[i] = true;
}

/* One task of web is on an unresponsive node, and all of db. */
static void
world_in_doubt(void)
{
	world();
	doubt("t1");
	doubt("t5");
	doubt("t6");
}

T(unresponsive_nodes_are_used_only_without_alternative)
{
	static const struct row rows[] = {
		{ "one", "tasks.web", "10.1.0.12" },
		{ "one", "db", "10.1.0.15 10.1.0.16" },
		{ "one", "tasks.db", "10.1.0.15 10.1.0.16" },
		{ "one", "web", "10.1.0.2" },
		{ "one", "shared", "10.1.0.2" },
		{ "one", "tasks.shared", "10.1.0.12" },
		{ "one", "s1.1.t1", "10.1.0.11" },
	};

	start(world_in_doubt);
	ask_all(rows, ARRAY_LEN(rows));
	end();
}

static void
world_that_starts(void)
{
	world();
	task("n1", "s1", "ta", "10.1.0.20/24", "", NET_TASK_THERE);
	w.items[w.item_count - 1]->task->is_starting = true;
	task("n2", "s3", "tb", "10.2.0.21/24", "", NET_TASK_THERE);
	w.items[w.item_count - 1]->task->is_starting = true;
}

T(tasks_that_start_are_used_only_without_alternative)
{
	static const struct row rows[] = {
		{ "one", "tasks.web", "10.1.0.11 10.1.0.12" },
		{ "both", "tasks.only", "10.2.0.21" },
		{ "both", "s3.1", "10.2.0.21" },
	};

	start(world_that_starts);
	ask_all(rows, ARRAY_LEN(rows));
	end();
}

T(answers_contain_only_running_tasks)
{
	static const struct row rows[] = {
		{ "one", "s1.1.t3", "-" },	{ "one", "s1.1.t4", "-" },
		{ "one", "c0ffee000003", "-" }, { "one", "c0ffee000004", "-" },
		{ "one", "no-address", "-" },	{ "both", "idle", "-" },
		{ "both", "rests", "-" },	{ "both", "tasks.idle", "-" },
		{ "both", "tasks.rests", "-" }, { "both", "tasks.only", "-" },
		{ "both", "s4.1.t7", "-" },	{ "both", "only", "10.2.0.9" },
	};

	start(world);
	ask_all(rows, ARRAY_LEN(rows));
	end();
}

T(the_first_network_that_knows_a_name_answers)
{
	static const struct row rows[] = {
		{ "both", "db", "10.1.0.15 10.1.0.16" },
		{ "turned", "db", "10.2.0.15" },
		{ "both", "db.back.end", "10.2.0.15" },
		{ "turned", "db.front", "10.1.0.16 10.1.0.15" },
		{ "both", "tasks.db.back.end", "10.2.0.15" },
		{ "both", "s2.1.t5.back.end", "10.2.0.15" },
		{ "both", "s2.1.t5.front", "10.1.0.15" },
		{ "both", "web.back.end", "forward" },
		{ "both", "web.end", "forward" },
		{ "both", "front", "forward" },
		{ "one", "db.back.end", "SERVFAIL" },
		/* the ingress network has no names */
		{ "one", "web.ingress", "SERVFAIL" },
		{ "one", "s1.1.t1.ingress", "SERVFAIL" },
	};

	start(world);
	ask_all(rows, ARRAY_LEN(rows));
	end();
}

static void
two_with_one_name(void)
{
	network("n1", "a");
	network("n2", "b");
	service("n1", "s1", "db", "", "");
	service("n2", "s2", "db", "", "");
	service("n1", "s3", "x.b", "", "");
	service("n2", "s4", "x", "", "");
	task("n2", "s2", "t", "10.2.0.1/24", "", NET_TASK_UP);
	task("n2", "s4", "u", "10.2.0.2/24", "", NET_TASK_UP);
	asker("t", "n1 n2");
}

T(a_name_without_running_tasks_is_looked_up_in_the_next_network)
{
	static const struct row rows[] = {
		{ "t", "db", "10.2.0.1" },
		{ "t", "db.a", "-" },
		{ "t", "db.b", "10.2.0.1" },
		{ "t", "x.b", "10.2.0.2" },
	};

	start(two_with_one_name);
	ask_all(rows, ARRAY_LEN(rows));
	end();
}

T(other_types_of_a_known_name_have_an_empty_answer)
{
	static const struct {
		const char *name, *want;
		unsigned type;
	} rows[] = {
		{ "web", "-", DNS_TYPE_AAAA },
		{ "web", "-", 15 },
		{ "web", "-", 16 },
		{ "web", "-", 65 },
		{ "web", "-", DNS_TYPE_PTR },
		{ "web", "10.1.0.2", 255 },
		{ "nix", "forward", 28 },
		{ "nix", "forward", 15 },
		{ "nix", "forward", 255 },
	};

	start(world);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		T_ROW(rows[i].want);
		EQ_STR(ask("both", rows[i].name, rows[i].type), rows[i].want);
	}
	end();
}

T(unknown_names_are_forwarded)
{
	static const struct {
		const char *task, *name, *want;
		unsigned type;
	} rows[] = {
		{ "both", "example.com", "forward", 1 },
		{ "both", "single", "forward", 1 },
		{ "both", "", "forward", 2 },
		{ "both", "we?b", "forward", 1 },
		/* an internal network */
		{ "one", "example.com", "SERVFAIL", 1 },
		{ "one", "single", "SERVFAIL", 28 },
		/* its own servers are asked even there */
		{ "own", "example.com", "forward 9.9.9.9 8.8.8.8", 1 },
		/* the LAN may know a name of one word */
		{ "both", "printer", "forward", 1 },
		/* zone transfers have several messages */
		{ "both", "example.com", "REFUSED", DNS_TYPE_AXFR },
		{ "both", "example.com", "REFUSED", DNS_TYPE_IXFR },
	};

	start(world);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		T_ROW(rows[i].name);
		EQ_STR(ask(rows[i].task, rows[i].name, rows[i].type),
		       rows[i].want);
	}
	end();
}

T(reverse_lookups_give_the_owner_of_an_address)
{
	static const struct row rows[] = {
		{ "both", "2.0.1.10.in-addr.arpa", "web.front" },
		{ "both", "11.0.1.10.in-addr.arpa", "s1.1.t1.front" },
		{ "both", "15.0.2.10.IN-ADDR.arpa", "s2.1.t5.back.end" },
		{ "both", "13.0.1.10.in-addr.arpa", "forward" },
		{ "both", "11.0.255.10.in-addr.arpa", "forward" },
		{ "one", "15.0.2.10.in-addr.arpa", "SERVFAIL" },
		{ "both", "8.8.8.8.in-addr.arpa", "forward" },
	};

	start(world);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		T_ROW(rows[i].name);
		EQ_STR(ask(rows[i].task, rows[i].name, DNS_TYPE_PTR),
		       rows[i].want);
	}
	EQ_STR(ask("both", "2.0.1.10.in-addr.arpa", DNS_TYPE_A), "forward");
	end();
}

T(names_know_tells_if_a_task_is_known)
{
	start(world);
	OK(names_know(w.names, "both"));
	OK(names_know(w.names, "nowhere"));
	OK(!names_know(w.names, "stranger"));
	OK(!names_know(w.names, ""));
	end();
}

static void
nothing(void)
{
}

T(without_items_there_are_no_names)
{
	start(nothing);
	EQ_STR(ask("one", "web", DNS_TYPE_A), "SERVFAIL");
	OK(names_ref(w.names) == w.names);
	names_unref(w.names);
	EQ_STR(ask("one", "web", DNS_TYPE_A), "SERVFAIL");
	end();
}

T(malformed_queries_get_their_error_code)
{
	static const struct {
		uint8_t at, byte, rcode;
	} rows[] = {
		{ 2, 0x20, DNS_NOTIMP },
		{ 5, 2, DNS_FORMERR },
		/* class CHAOS */
		{ 12, 0xc0, DNS_FORMERR },
		{ 20, 3, DNS_REFUSED },
		{ 20, 255, DNS_NOERROR },
	};

	start(world);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		uint8_t p[DNS_UDP_MIN], answer[DNS_UDP_MIN];
		struct names_reply r = { .p = answer, .size = sizeof(answer) };
		size_t len = question(p, "web", DNS_TYPE_A, 0);

		EQ(len, 21);
		p[rows[i].at] = rows[i].byte;
		EQ(names_ask(w.names, "both", p, len, false, &seed, &r),
		   NAMES_ANSWER);
		EQ(answer[3] & 15, rows[i].rcode);
		p[2] |= 0x80;
		EQ(names_ask(w.names, "both", p, len, false, &seed, &r),
		   NAMES_DROP);
	}
	end();
}

T(names_refuse_writes_an_answer)
{
	uint8_t p[DNS_UDP_MIN], answer[DNS_UDP_MIN];
	size_t len = question(p, "example.com", DNS_TYPE_A, 1232);

	EQ(names_refuse(p, len, DNS_REFUSED, answer, sizeof(answer)), len);
	EQ(answer[3], 0x85);
	EQ(answer[11], 1);
	EQ(names_refuse(p, 5, DNS_REFUSED, answer, sizeof(answer)), 0);
	p[2] |= 0x80;
	EQ(names_refuse(p, len, DNS_REFUSED, answer, sizeof(answer)), 0);
}
