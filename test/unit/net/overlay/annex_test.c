/* annex_test.c - a network whose first bridge has no port left for another
 * task. */
#include "test/unit/net/overlay/overlay_world.h"

#define OTHER_ID "zyxwvutsrqponmlkjihgfedcb"
#define OTHER "nsenter --net=/proc/$Q/ns/net "
#define ON(bridge)                                                             \
	SPACE "ip -o link show swzyxwvutsrqp | grep -q 'master " bridge " '"
/* No program listens on the port: a reachable address refuses the connection
 * immediately, an unreachable one leads to a timeout. */
#define REACHES(address)                                                       \
	"timeout 2 bash -c '</dev/tcp/" address "/9' 2>&1 | grep -q refused"

static pid_t other;

/* The first task and the load balancer are on the first bridge. */
static void
new_full_world(uint32_t flags)
{
	char pid[16];

	new_world();
	want_network(flags);
	want_task();
	make();
	run("for i in $(seq 1000); do "
	    "echo link add x$i master br0 type veth peer name y$i; done "
	    "| " SPACE "ip -batch -");
	/* Counts the ports now, not when the kernel's events have arrived. */
	overlay_close(w.o);
	w.reported = 0;
	open_overlay();
	make();
	other = new_task();
	snprintf(pid, sizeof(pid), "%d", (int)other);
	OK(setenv("Q", pid, 1) == 0);
}

static void
end_full_world(void)
{
	kill(other, SIGKILL);
	waitpid(other, NULL, 0);
	end_world();
}

static void
want_other(void)
{
	struct fact *f = want(FACT_TASK);

	memcpy(f->key.task, OTHER_ID, sizeof(OTHER_ID));
	f->value.pid = other;
	f->value.born = born(other);
	f->key.ip = ip("10.0.1.7");
	f->value.bits = 120;
	f->value.mtu = 1450;
}

static void
drop_other(void)
{
	for (size_t i = 0; i < w.count; i++)
		if (str_eq(w.facts[i].key.task, OTHER_ID))
			w.facts[i--] = w.facts[--w.count];
}

/* The VXLAN device answers ARP requests for remote tasks and sends their
 * frames. */
#define SENDS_ELSEWHERE                                                        \
	"n() { " SPACE "awk '/vx0/ { print $11 }' /proc/net/dev; }; a=$(n); "  \
	"! { " OTHER REACHES("10.0.1.6") "; } && test $(n) -gt $a && " OTHER   \
					 "ip neigh | grep -q '10.0.1.6 "       \
					 ".*02:42:0a:00:01:06'"

T_LONG(more_tasks_fit_than_a_bridge_has_ports)
{
	new_full_world(0);
	want_other();
	make();
	OK(holds(0, ON("br1")));
	all_is_there(0);
	OK(holds(0, OTHER REACHES("10.0.1.5")));
	OK(holds(0, INSIDE REACHES("10.0.1.7")));
	OK(holds(0, OTHER REACHES("10.0.1.2")));
	OK(holds(0, SPACE REACHES("10.0.1.7")));
	OK(holds(0, SENDS_ELSEWHERE));
	/* The first bridge answers for its own addresses. */
	run(OTHER "ip neigh | grep -q '10.0.1.2 .*02:42:0a:00:01:02'");
	drop_other();
	make();
	OK(holds(REPAIR_MS, "! " SPACE "ip link show br1 >/dev/null 2>&1"));
	end_full_world();
}

T_LONG(a_second_bridge_is_read_and_repaired)
{
	static const char *const incident[] = {
		SPACE "ip link del br1",      SPACE "ip link del to1",
		SPACE "ip link set br1 down", SPACE "ip link set to1 nomaster",
		SPACE "ip link del br0",
	};

	new_full_world(0);
	want_other();
	make();
	run(SPACE "ip -o link | cut -d' ' -f1,2 > $D/before");
	overlay_close(w.o);
	w.reported = 0;
	open_overlay();
	make();
	run(SPACE "ip -o link | cut -d' ' -f1,2 | cmp - $D/before");
	for (size_t i = 0; i < ARRAY_LEN(incident); i++) {
		run(incident[i]);
		T_ROW(incident[i]);
		OK(holds(REPAIR_MS, OTHER REACHES("10.0.1.5")));
	}
	end_full_world();
}

T(ingress_tasks_are_isolated_on_two_bridges)
{
	new_full_world(FACT_INGRESS);
	want_other();
	make();
	OK(holds(0, ON("br1")));
	OK(holds(0, SPACE REACHES("10.0.1.7")));
	/* Removes the tasks' own rules and the daemon, so that only the
	 * isolation of the bridges is tested. */
	overlay_close(w.o);
	run(INSIDE "nft flush ruleset && " OTHER "nft flush ruleset");
	OK(holds(0, OTHER REACHES("10.0.1.2")));
	OK(!holds(0, OTHER REACHES("10.0.1.5")));
	OK(!holds(0, INSIDE REACHES("10.0.1.7")));
	run(SPACE "bridge link set dev to1 isolated off");
	OK(holds(WAIT_MS, OTHER REACHES("10.0.1.5")));
	open_overlay();
	end_full_world();
}
