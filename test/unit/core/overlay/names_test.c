/*
 * names_test.c - answers to DNS queries. The cluster is made of rows, a
 * question is a name and a type, and the answer is compared as text: "10.0.0.5
 * 10.0.0.6", a name, "-" if it is empty, the rcode, or "forward".
 */
#include "core/overlay/names.h"

#include "core/base/arena.h"
#include "core/base/buf.h"
#include "core/base/ip.h"
#include "core/base/rand.h"
#include "core/base/str.h"
#include "core/overlay/dns.h"
#include "test/t.h"

#define ITEMS_MAX 8192
#define TASKS_MAX 16

/* ---- a cluster ---------------------------------------------------------- */

static struct {
	struct arena arena;
	const struct net_item *items[ITEMS_MAX];
	bool doubted[ITEMS_MAX];
	size_t item_count;
	struct names_task tasks[TASKS_MAX];
	size_t task_count;
	struct names *names;
} w;

/* Splits "a b c". */
static struct strings
words(const char *text)
{
	struct strings s = { 0 };

	s.v = arena_array(&w.arena, strlen(text), sizeof(*s.v));
	while (*text != '\0') {
		size_t len = strcspn(text, " ");

		s.v[s.count++] = arena_strndup(&w.arena, text, len);
		text += len + (text[len] == ' ');
	}
	return s;
}

static struct net_item *
item(enum object_type type, const char *network, const char *id)
{
	struct net_item *i = arena_alloc(&w.arena, sizeof(*i));

	OK(w.item_count < ITEMS_MAX);
	i->type = type;
	i->network_id = network;
	i->id = id;
	w.items[w.item_count++] = i;
	return i;
}

static struct net_network *
network(const char *id, const char *name)
{
	struct net_network *n = arena_alloc(&w.arena, sizeof(*n));

	n->name = name;
	item(OBJECT_NETWORK, id, id)->network = n;
	return n;
}

static void
service(const char *network, const char *id, const char *name, const char *vip,
	const char *aliases)
{
	struct net_service *s = arena_alloc(&w.arena, sizeof(*s));

	s->name = name;
	s->vip = vip;
	s->aliases = words(aliases);
	item(OBJECT_SERVICE, network, id)->service = s;
}

static void
task(const char *network, const char *service, const char *id, const char *addr,
     const char *names, enum net_task_state state)
{
	struct net_task *t = arena_alloc(&w.arena, sizeof(*t));

	t->service_id = service;
	t->node_id = "n";
	t->addr = addr;
	t->state = state;
	t->name = arena_printf(&w.arena, "%s.1.%s", service, id);
	t->names = words(names);
	item(OBJECT_TASK, network, id)->task = t;
}

static struct names_task *
asker(const char *id, const char *networks)
{
	struct names_task *t = &w.tasks[w.task_count++];

	*t = (struct names_task){ .task_id = id, .networks = words(networks) };
	return t;
}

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

static void
start(void (*make)(void))
{
	arena_init(&w.arena);
	w.item_count = w.task_count = 0;
	memset(w.doubted, 0, sizeof(w.doubted));
	make();
	w.names = names_new(w.items, w.item_count, w.doubted, w.tasks,
			    w.task_count);
	/* the names must not borrow anything */
	arena_wipe(&w.arena);
}

static void
end(void)
{
	names_unref(w.names);
	arena_fini(&w.arena);
}

/* ---- queries ------------------------------------------------------------ */

static size_t
question(uint8_t p[DNS_UDP_MIN], const char *name, unsigned type,
	 unsigned udp_size)
{
	static const uint8_t head[] = { 0x12, 0x34, 1, 0, 0, 1 };
	size_t at = DNS_HEADER;

	memset(p, 0, DNS_UDP_MIN);
	memcpy(p, head, sizeof(head));
	while (*name != '\0') {
		size_t len = strcspn(name, ".");

		p[at] = (uint8_t)len;
		memcpy(p + at + 1, name, len);
		at += len + 1;
		name += len + (name[len] == '.');
	}
	p[at + 2] = (uint8_t)type;
	p[at + 4] = DNS_CLASS_IN;
	at += 5;
	if (udp_size == 0)
		return at;
	p[11] = 1;
	p[at + 2] = DNS_TYPE_OPT;
	p[at + 3] = (uint8_t)(udp_size >> 8);
	p[at + 4] = (uint8_t)udp_size;
	return at + 11;
}

static size_t
count_of(const uint8_t *p)
{
	return (size_t)p[6] << 8 | p[7];
}

static void
records(const uint8_t *p, size_t at, struct buf *out)
{
	for (size_t i = 0; i < count_of(p); i++, at += 12 + p[at + 11]) {
		const uint8_t *data = p + at + 12;

		if (i > 0)
			buf_putc(out, ' ');
		EQ(p[at] << 8 | p[at + 1], 0xc00c);
		EQ(p[at + 9], NAMES_TTL_S);
		if (p[at + 3] == DNS_TYPE_A) {
			buf_printf(out, "%u.%u.%u.%u", data[0], data[1],
				   data[2], data[3]);
			continue;
		}
		EQ(p[at + 3], DNS_TYPE_PTR);
		for (; *data != 0; data += 1 + *data)
			buf_printf(out, "%s%.*s",
				   data == p + at + 12 ? "" : ".", *data,
				   data + 1);
	}
}

static uint64_t seed = 1;

static const char *
ask(const char *task_id, const char *name, unsigned type)
{
	static const char *const rcodes[] = {
		"-", "FORMERR", "SERVFAIL", "NXDOMAIN", "NOTIMP", "REFUSED"
	};
	static struct buf out;
	uint8_t query[DNS_UDP_MIN], answer[DNS_UDP_MAX];
	struct names_reply reply = { .p = answer, .size = sizeof(answer) };
	size_t len = question(query, name, type, 0);

	buf_clear(&out);
	switch (names_ask(w.names, task_id, query, len, false, &seed, &reply)) {
	case NAMES_FORWARD:
		buf_puts(&out, "forward");
		for (uint32_t i = 0; i < reply.nameservers.count; i++)
			buf_printf(&out, " %s", reply.nameservers.v[i]);
		break;
	case NAMES_ANSWER:
		OK(reply.len >= len && reply.len <= DNS_UDP_MIN);
		OK(memcmp(answer + DNS_HEADER, query + DNS_HEADER,
			  len - DNS_HEADER) == 0);
		records(answer, len, &out);
		if (out.len == 0)
			buf_puts(&out, rcodes[answer[3] & 15]);
		break;
	case NAMES_DROP:
		buf_puts(&out, "dropped");
	}
	return buf_cstr(&out);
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

/* ---- many names --------------------------------------------------------- */

#define MANY 5000

static void
many(void)
{
	network("n1", "net");
	service("n1", "s", "all", "", "");
	for (int i = 0; i < MANY; i++)
		task("n1", "s", arena_printf(&w.arena, "t%d", i),
		     arena_printf(&w.arena, "10.0.%d.%d/16", i / 256, i % 256),
		     "", NET_TASK_UP);
	asker("t", "n1");
}

T(long_answers_are_truncated)
{
	static const struct {
		unsigned udp_size;
		bool tcp;
		size_t size, fit;
	} rows[] = {
		{ 0, false, 4096, (512 - 21) / 16 },
		{ 1232, false, 4096, (1232 - 32) / 16 },
		{ 4096, false, 4096, (4096 - 32) / 16 },
		{ 60000, false, 65535, (4096 - 32) / 16 },
		{ 4096, false, 512, (512 - 32) / 16 },
		{ 0, true, 65535, (65535 - 21) / 16 },
		{ 512, true, 65535, (65535 - 32) / 16 },
	};

	start(many);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		static uint8_t answer[DNS_TCP_MAX];
		uint8_t p[DNS_UDP_MIN];
		struct names_reply r = { .p = answer, .size = rows[i].size };
		size_t len = question(p, "all", DNS_TYPE_A, rows[i].udp_size);

		EQ(names_ask(w.names, "t", p, len, rows[i].tcp, &seed, &r),
		   NAMES_ANSWER);
		EQ(count_of(answer), rows[i].fit);
		OK(r.len <= rows[i].size);
		OK(answer[2] & 2);
	}
	end();
}

/* Each address appears in some answer, of 30 out of 100 addresses. */
static void
hundred(void)
{
	network("n1", "net");
	service("n1", "s", "all", "", "");
	for (int i = 0; i < 100; i++)
		task("n1", "s", arena_printf(&w.arena, "t%d", i),
		     arena_printf(&w.arena, "10.0.0.%d/24", i), "",
		     NET_TASK_UP);
	asker("t", "n1");
}

T(each_address_is_first_at_times)
{
	unsigned seen[100] = { 0 };
	uint8_t p[DNS_UDP_MIN], answer[DNS_UDP_MIN];
	struct names_reply r = { .p = answer, .size = sizeof(answer) };
	size_t len = question(p, "all", DNS_TYPE_A, 0);

	start(hundred);
	for (int i = 0; i < 10000; i++) {
		EQ(names_ask(w.names, "t", p, len, false, &seed, &r),
		   NAMES_ANSWER);
		seen[answer[len + 15]]++;
	}
	for (size_t i = 0; i < 100; i++)
		OK(seen[i] > 50 && seen[i] < 200);
	end();
}

/* ---- random items ------------------------------------------------------- */

static uint64_t dice;

static unsigned
roll(unsigned sides)
{
	return (unsigned)(rand_next(&dice) % sides);
}

static const char *
pick(const char *const *v)
{
	unsigned count = 0;

	while (v[count] != NULL)
		count++;
	return v[roll(count)];
}

static const char *const network_ids[] = { "n1", "n2", "n3", NULL };
static const char *const service_ids[] = { "s1", "s2", "s3", "s4", NULL };
static const char *const some_names[] = { "a",	  "B",	   "a.b", "tasks",
					  "x",	  "n1",	   "",	  "tasks.a",
					  "b.n2", "x.a.b", NULL };

/* The addresses of the running tasks: 10.x.y.z, by the last two bytes. */
static bool is_up[65536];

static const char *
random_address(bool up)
{
	unsigned place = roll(65536);

	if (roll(10) == 0)
		return pick(
			(const char *const[]){ "", "x", "::1", "1.2.3", NULL });
	is_up[place] |= up;
	return arena_printf(&w.arena, "10.0.%u.%u%s", place >> 8, place & 255,
			    roll(2) ? "/16" : "");
}

static void
random_world(void)
{
	memset(is_up, 0, sizeof(is_up));
	for (unsigned i = 0, n = roll(60); i < n; i++) {
		const char *net = pick(network_ids);
		unsigned state = 1 + roll(3);

		switch (roll(4)) {
		case 0:
			network(net, pick(some_names))->ingress = roll(8) == 0;
			break;
		case 1:
			service(net, pick(service_ids), pick(some_names),
				roll(2) ? random_address(true) : "",
				roll(2) ? "a x" : "B a.b");
			break;
		default:
			task(net, pick(service_ids),
			     arena_printf(&w.arena, "t%u", i),
			     random_address(state == NET_TASK_UP),
			     roll(2) ? "B" : "n1 tasks.x", (int)state);
		}
	}
	asker("t", "n1 n2 n3");
	asker("u", "n3");
}

T(random_items_never_give_stopped_tasks)
{
	unsigned answers = 0;

	for (unsigned n = 0; n < 1000; n++) {
		dice = n;
		start(random_world);
		for (unsigned i = 0; i < 20; i++) {
			char name[64];
			const char *got;
			unsigned a, b;

			snprintf(name, sizeof(name), "%s%s%s%s",
				 roll(3) ? "" : "tasks.", pick(some_names),
				 roll(2) ? "" : ".", pick(some_names));
			if (strstr(name, "..") != NULL || name[0] == '.')
				continue;
			got = ask(roll(2) ? "t" : "u", name, DNS_TYPE_A);
			for (; sscanf(got, "10.0.%u.%u", &a, &b) == 2;
			     got += strcspn(got, " ") + 1, answers++) {
				OK(is_up[a << 8 | b]);
				if (got[strcspn(got, " ")] == '\0')
					break;
			}
		}
		end();
	}
	OK(answers > 1000);
}
