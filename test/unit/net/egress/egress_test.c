/*
 * egress_test.c - the egress network: its subnet, which hosts a task reaches,
 * and removing and restoring it. Needs root; otherwise it is skipped.
 */
#include "net/egress/egress.h"

#include <netinet/tcp.h>

#include "core/base/str.h"
#include "net/netlink/nft/nft.h"
#include "test/unit/net/egress/egress_world.h"

static bool
count_one(void *ctx, const struct link *l)
{
	(void)l;
	++*(int *)ctx;
	return true;
}

static int
count_links(void)
{
	struct nl *nl = NULL;
	struct err e;
	int count = 0;

	EQ(nl_open(NETLINK_ROUTE, &nl, &e), 0);
	EQ(link_each(nl, count_one, &count, &e), 0);
	nl_close(nl);
	return count;
}

T(a_bridge_is_named_after_the_run_directory)
{
	char a[EGRESS_NAME_MAX], b[EGRESS_NAME_MAX];

	egress_name("/run/swarm", a);
	EQ_STR(a, "swarm0");
	egress_name("/run/swarm/", a);
	EQ_STR(a, "swarm0");
	egress_name("/run/swarm2", a);
	OK(str_starts(a, "swarm-"));
	EQ(strlen(a), EGRESS_NAME_MAX - 1);
	egress_name("/run/swarm2/", b);
	EQ_STR(a, b);
	egress_name("/run/swarm3", b);
	OK(strcmp(a, b) != 0);
}

T(candidate_subnets_are_ordered_and_private)
{
	struct subnet s, last = { 0 };
	unsigned n = 0;

	for (; egress_candidate(n, &s); n++) {
		EQ(s.bits, 20);
		OK(n == 0 || !subnet_overlap(&s, &last));
		OK(s.address >> 18 == 0xac140000 >> 18 ||
		   s.address >> 19 == 0x0ac80000 >> 19);
		last = s;
	}
	EQ(n, 192);
}

T(tasks_reach_the_internet_but_not_each_other)
{
	begin();
	serve(&w.two, SOCK_STREAM, 80, "two");
	serve(&w.internet, SOCK_STREAM, 80, "net");
	serve(&w.internet, SOCK_DGRAM, 53, "dns");
	EQ_STR(call_for(&w.one, SOCK_STREAM, "172.20.0.3", 80, SILENCE_MS),
	       "silence");
	EQ_STR(call(&w.two, SOCK_STREAM, "127.0.0.1", 80), "two 127.0.0.1");
	EQ_STR(call(&w.one, SOCK_STREAM, INTERNET, 80), "net " HOST);
	EQ_STR(call(&w.one, SOCK_DGRAM, INTERNET, 53), "dns " HOST);
	end();
}

static int
loopback_away(void *ctx, struct err *e)
{
	(void)ctx;
	return sysctl_set("net/ipv4/conf/all/route_localnet", "1", e);
}

/* Simulates a malicious task: without its own loopback address, packets to
 * 127.0.0.0/8 go to the host. */
static void
drop_loopback(struct nl *nl)
{
	const struct subnet own = { 0x7f000001, 8 };
	struct err e;
	const struct addr a = { link_find(nl, "lo", &e),
				.net = subnet_net(&own) };

	must(addr_delete(nl, &a, &e), &e);
}

static void
turn_hostile(const struct place *p)
{
	const struct route r = route_v4(0x7f000000, 8, 0xac140001);
	struct nl *nl = NULL;
	struct err e;

	must(nl_open_in(p->fd, NETLINK_ROUTE, &nl, &e), &e);
	drop_loopback(nl);
	must(route_add(nl, &r, &e), &e);
	must(netns_do(p->fd, loopback_away, NULL, &e), &e);
	nl_close(nl);
}

T(a_task_cannot_reach_the_hosts_loopback)
{
	begin();
	serve(NULL, SOCK_STREAM, 7070, "host");
	turn_hostile(&w.one);
	EQ_STR(call(NULL, SOCK_STREAM, "127.0.0.1", 7070), "host 127.0.0.1");
	EQ_STR(call(&w.one, SOCK_STREAM, "172.20.0.1", 7070),
	       "host 172.20.0.2");
	EQ_STR(call_for(&w.one, SOCK_STREAM, "127.0.0.1", 7070, SILENCE_MS),
	       "silence");
	end();
}

T(a_restarted_daemon_keeps_the_network)
{
	const struct host_port web =
		host_port(PROTO_TCP, 8080, "172.20.0.2", 80);
	struct err e;

	begin();
	serve(&w.one, SOCK_STREAM, 80, "one");
	publish(&web, 1);
	egress_close(w.egress);
	EQ_STR(call(&w.internet, SOCK_STREAM, HOST, 8080), "one " INTERNET);
	must(egress_open(BRIDGE, NULL, &w.egress, &w.subnet, &e), &e);
	EQ_STR(w.subnet, "172.20.0.0/20");
	EQ_STR(call(&w.internet, SOCK_STREAM, HOST, 8080), "one " INTERNET);
	publish(&web, 1);
	EQ_STR(w.refusals, "");
	EQ_STR(call(&w.internet, SOCK_STREAM, HOST, 8080), "one " INTERNET);
	end();
}

T(two_daemons_have_two_subnets)
{
	struct egress *other = NULL;
	const char *subnet = NULL;
	struct err e;

	begin();
	must(egress_open("swarm-other", NULL, &other, &subnet, &e), &e);
	EQ_STR(subnet, "172.20.16.0/20");
	must(egress_remove(other, &e), &e);
	egress_close(other);
	serve(&w.internet, SOCK_STREAM, 80, "net");
	EQ_STR(call(&w.one, SOCK_STREAM, INTERNET, 80), "net " HOST);
	end();
}

T(a_subnet_in_use_is_not_chosen)
{
	const struct route r = route_v4(0xac140000, 16, 0xc6336402);
	struct egress *g = NULL;
	const char *subnet = NULL;
	struct nl *nl = NULL;
	struct err e;

	new_host();
	add_internet();
	must(nl_open(NETLINK_ROUTE, &nl, &e), &e);
	must(route_add(nl, &r, &e), &e);
	nl_close(nl);
	must(egress_open(BRIDGE, NULL, &g, &subnet, &e), &e);
	EQ_STR(subnet, "172.21.0.0/20");
	egress_close(g);
	end_place(&w.internet);
}

T(a_second_attempt_to_attach_replaces_the_first)
{
	struct err e;

	begin();
	must(egress_attach(BRIDGE, ID_ONE, w.one.path, "eth0", "172.20.0.4/20",
			   "172.20.0.1", &e),
	     &e);
	serve(&w.one, SOCK_STREAM, 80, "one");
	EQ_STR(call(NULL, SOCK_STREAM, "172.20.0.4", 80), "one 172.20.0.1");
	end();
}

/* Here the name in the namespace is taken, so the second attempt fails too. */
T(an_attempt_is_repeated_if_the_old_device_is_already_gone)
{
	struct err e;

	begin();
	EQ(egress_attach(BRIDGE, "zzzzzzzzzzzzzzzzzzzzzzzzz", w.one.path,
			 "eth0", "172.20.0.4/20", "172.20.0.1", &e),
	   -EEXIST);
	end();
}

T(a_removed_network_is_restored_with_the_same_subnet)
{
	const struct host_port web =
		host_port(PROTO_TCP, 8080, "172.20.0.2", 80);
	struct err e;

	begin();
	must(egress_remove(w.egress, &e), &e);
	publish(NULL, 0);
	EQ(nft_table_exists("swarm_swarm_test", &e), 0);
	must(egress_restore(w.egress, &e), &e);
	must(egress_restore(w.egress, &e), &e); /* no effect */
	EQ_STR(w.subnet, "172.20.0.0/20");
	must(egress_attach(BRIDGE, ID_ONE, w.one.path, "eth0", "172.20.0.2/20",
			   "172.20.0.1", &e),
	     &e);
	must(egress_attach(BRIDGE, ID_TWO, w.two.path, "eth0", "172.20.0.3/20",
			   "172.20.0.1", &e),
	     &e);
	serve(&w.one, SOCK_STREAM, 80, "one");
	serve(&w.internet, SOCK_STREAM, 80, "net");
	publish(&web, 1);
	EQ_STR(w.refusals, "");
	EQ_STR(call(NULL, SOCK_STREAM, "127.0.0.1", 8080), "one 172.20.0.1");
	EQ_STR(call(&w.two, SOCK_STREAM, INTERNET, 80), "net " HOST);
	end();
}

T(attach_errors_name_the_cause)
{
	struct err e;

	begin();
	EQ(egress_attach("nothing", ID_ONE, w.one.path, "eth0", "172.20.0.2/20",
			 "172.20.0.1", &e),
	   -ENODEV);
	OK(strstr(e.msg, "nothing") != NULL);
	EQ(egress_attach("a-name-that-is-too-long", ID_ONE, w.one.path, "eth0",
			 "172.20.0.2/20", "172.20.0.1", &e),
	   -EINVAL);
	OK(strstr(e.msg, "a-name-that-is-too-long") != NULL);
	EQ(egress_attach(BRIDGE, ID_ONE, "/nowhere", "eth0", "172.20.0.2/20",
			 "172.20.0.1", &e),
	   -ENOENT);
	OK(strstr(e.msg, "/nowhere") != NULL);
	EQ(egress_attach(BRIDGE, ID_ONE, w.one.path, "eth0", "172.20.0.2",
			 "172.20.0.1", &e),
	   -EINVAL);
	end();
}

T(sweeping_removes_devices_of_removed_tasks)
{
	static const char *const keep[] = { ID_TWO };
	struct err e;
	int before;

	begin();
	serve(&w.two, SOCK_STREAM, 80, "two");
	before = count_links();
	must(egress_sweep(BRIDGE, keep, 1, &e), &e);
	EQ(count_links(), before - 1);
	EQ_STR(call(NULL, SOCK_STREAM, "172.20.0.3", 80), "two 172.20.0.1");
	EQ(egress_sweep("nothing", keep, 1, &e), 0);
	end();
}

T(removing_deletes_everything)
{
	const struct host_port web =
		host_port(PROTO_TCP, 8080, "172.20.0.2", 80);
	struct sockaddr_in sa = at("0.0.0.0", 8080);
	struct err e;
	int fd;

	begin();
	publish(&web, 1);
	EQ(nft_table_exists("swarm_swarm_test", &e), 1);
	must(egress_remove(w.egress, &e), &e);
	EQ(nft_table_exists("swarm_swarm_test", &e), 0);
	EQ(count_links(), 2); /* lo and up0 */
	fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	EQ(bind(fd, (struct sockaddr *)&sa, sizeof(sa)), 0);
	close(fd);
	must(egress_remove(w.egress, &e), &e); /* twice has no effect */
	end();
}

T(a_namespace_without_a_network_has_its_loopback)
{
	struct place p;
	struct err e;

	new_host();
	p = new_place();
	must(egress_loopback(p.path, &e), &e);
	serve(&p, SOCK_STREAM, 80, "me");
	EQ_STR(call(&p, SOCK_STREAM, "127.0.0.1", 80), "me 127.0.0.1");
	end_place(&p);
}

/* Adds devices without tasks until the bridge has no free port. */
static void
fill_bridge(void)
{
	struct nl *nl = NULL;
	struct err e;
	int master, code = 0;

	must(nl_open(NETLINK_ROUTE, &nl, &e), &e);
	master = link_find(nl, BRIDGE, &e);
	for (int i = 0; code == 0; i++) {
		char near[LINK_NAME_MAX], far[LINK_NAME_MAX];
		const struct veth v = {
			.near = { .name = near,
				  .netns_fd = LINK_HERE,
				  .master = master },
			.far = { .name = far, .netns_fd = LINK_HERE },
		};

		snprintf(near, sizeof(near), "x%d", i);
		snprintf(far, sizeof(far), "y%d", i);
		code = link_add_veth(nl, &v, &e);
	}
	EQ(code, -EXFULL);
	nl_close(nl);
}

T(more_tasks_fit_than_a_bridge_has_ports)
{
	static const char *const keep[] = { ID_ONE, ID_TWO };
	struct place three;
	struct err e;
	int before;

	begin();
	fill_bridge();
	serve(&w.one, SOCK_STREAM, 80, "one");
	serve(&w.two, SOCK_STREAM, 80, "two");
	serve(&w.internet, SOCK_STREAM, 80, "net");
	EQ_STR(call(&w.one, SOCK_STREAM, INTERNET, 80), "net " HOST);
	before = count_links();
	three = new_place();
	must(egress_attach(BRIDGE, "ccccccccccccccccccccccccc", three.path,
			   "eth0", "172.20.0.4/20", "172.20.0.1", &e),
	     &e);
	/* An annex, its veth pair, the task's interface. */
	EQ(count_links(), before + 4);
	/* The task resolves the gateway's address before the host has resolved
	 * the task's. */
	EQ_STR(call(&three, SOCK_STREAM, INTERNET, 80), "net " HOST);
	serve(&three, SOCK_STREAM, 80, "three");
	EQ_STR(call(NULL, SOCK_STREAM, "172.20.0.4", 80), "three 172.20.0.1");
	EQ_STR(call(&w.one, SOCK_STREAM, INTERNET, 80), "net " HOST);
	EQ_STR(call(&w.two, SOCK_STREAM, INTERNET, 80), "net " HOST);
	EQ_STR(call(&three, SOCK_STREAM, INTERNET, 80), "net " HOST);
	EQ_STR(call(NULL, SOCK_STREAM, "172.20.0.2", 80), "one 172.20.0.1");
	EQ_STR(call(NULL, SOCK_STREAM, "172.20.0.3", 80), "two 172.20.0.1");
	EQ_STR(call_for(&three, SOCK_STREAM, "172.20.0.2", 80, SILENCE_MS),
	       "silence");
	must(egress_sweep(BRIDGE, keep, 2, &e), &e);
	EQ(count_links(), before + 3);
	must(egress_remove(w.egress, &e), &e);
	EQ_STR(call_for(&w.one, SOCK_STREAM, INTERNET, 80, SILENCE_MS),
	       "refused");
	end_place(&three);
	end();
}

/* Returns the MSS of a new connection from a place. */
static int
segment_size(const struct place *from, const char *ip, uint16_t port)
{
	const pid_t pid = fork();
	int status;

	if (pid == 0) {
		const struct sockaddr_in sa = at(ip, port);
		socklen_t len = sizeof(int);
		int fd, mss = 0;

		if (setns(from->fd, CLONE_NEWNET) < 0)
			_exit(0);
		fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
		if (connect(fd, (const struct sockaddr *)&sa, sizeof(sa)) == 0)
			(void)getsockopt(fd, IPPROTO_TCP, TCP_MAXSEG, &mss,
					 &len);
		_exit(mss / 10);
	}
	OK(waitpid(pid, &status, 0) == pid);
	return WEXITSTATUS(status) * 10;
}

/* The other end believes in 1500 bytes, and would learn nothing else where
 * larger packets are dropped silently. */
T(segments_fit_a_host_with_a_small_mtu)
{
	const struct host_port web =
		host_port(PROTO_TCP, 8080, "172.20.0.2", 80);

	begin();
	serve(&w.internet, SOCK_STREAM, 80, "net");
	serve(&w.one, SOCK_STREAM, 80, "one");
	publish(&web, 1);
	EQ(segment_size(&w.one, INTERNET, 80), 1440);
	OK(system("ip link set up0 mtu 1400") == 0);
	EQ(segment_size(&w.one, INTERNET, 80), 1340);
	EQ(segment_size(&w.internet, HOST, 8080), 1340);
	end();
}
