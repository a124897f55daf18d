/* names_many_test.c - answers to DNS queries in large and in random clusters.
 */
#include "core/base/rand.h"
#include "test/unit/core/overlay/names_world.h"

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
