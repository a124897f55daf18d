/*
 * lb_test.c - both load balancers with real traffic. Each test runs for IPVS
 * and for nftables if the kernel has them (test/vm has both). Skipped without
 * root.
 */
#include "net/overlay/lb.h"

#include "net/netlink/ipvs.h"
#include "test/unit/net/overlay/lb_world.h"

/* ---- traffic ------------------------------------------------------------- */

BOTH(balances_all_ports_and_keeps_the_client_address)
{
	balance(service(VIP, 0, 0), 0, TASKS);
	each_answers(TCP, VIP, 80, 4);
	each_answers(TCP, VIP, 81, 4);
	each_answers(UDP, VIP, 53, 4);
	EQ_STR(call(TCP, VIP, 82), "refused"); /* by the task */
}

BOTH(translates_ports)
{
	balance(service(LEG, TCP, 8080), 80, TASKS);
	balance(service(LEG, UDP, 8053), 53, TASKS);
	each_answers(TCP, LEG, 8080, 4);
	each_answers(UDP, LEG, 8053, 4);
	EQ_STR(call(TCP, LEG, 80), "refused");
	EQ_STR(call(TCP, LEG, 8053), "refused");
}

/* Administrators who look for a fault will try it from there. */
BOTH(answers_its_own_namespace)
{
	balance(service(VIP, 0, 0), 0, 1);
	balance(service(LEG, TCP, 8080), 80, 1);
	w.caller = &w.lb;
	EQ_STR(call(TCP, VIP, 80), "b1 " VIP);
	EQ_STR(call(UDP, VIP, 53), "b1 " VIP);
	EQ_STR(call(TCP, LEG, 8080), "b1 " LEG);
}

BOTH(prefers_a_service_for_one_port)
{
	struct fact port = service(VIP, TCP, 80);

	balance(service(VIP, 0, 0), 0, 1);
	add(port);
	add(backend(port, task_ips[2], 81, 1));
	for (int i = 0; i < 3; i++) {
		EQ_STR(call(TCP, VIP, 80), "b3 " CLIENT);
		EQ_STR(call(TCP, VIP, 81), "b1 " CLIENT);
	}
	drop(port);
	EQ_STR(call(TCP, VIP, 80), "b1 " CLIENT);
}

/* For example a web page that always calls both services. */
BOTH(counts_turns_per_service)
{
	int count[2][TASKS] = { 0 };

	balance(service(VIP, 0, 0), 0, 2);
	balance(service(OTHER_VIP, 0, 0), 0, 2);
	for (int i = 0; i < 8; i++) {
		count[0][task_in(call(TCP, VIP, 80))]++;
		count[1][task_in(call(TCP, OTHER_VIP, 80))]++;
	}
	for (int i = 0; i < 2; i++) {
		EQ(count[i][0], 4);
		EQ(count[i][1], 4);
	}
}

BOTH(carries_sctp)
{
	int fd;

	enter(&w.client);
	fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, SCTP);
	enter(NULL);
	if (fd < 0)
		T_SKIP("sctp", "this kernel has no SCTP");
	close(fd);
	balance(service(VIP, 0, 0), 0, TASKS);
	each_answers(SCTP, VIP, 90, 2);
}

/* ---- backends that are removed ------------------------------------------- */

BOTH(keeps_only_existing_connections_to_weight_0)
{
	struct fact s = service(VIP, 0, 0);
	int first = 0, second = 0;
	int tcp, udp;

	balance(s, 0, 1);
	tcp = dial(TCP, VIP, 80);
	udp = dial(UDP, VIP, 53);
	EQ_STR(say(tcp), "b1 " CLIENT);
	EQ_STR(say(udp), "b1 " CLIENT);
	add(backend(s, task_ips[1], 0, 1));
	EQ(apply(RECONCILE_CHANGE, backend(s, task_ips[0], 0, 0)), 0);
	for (int i = 0; i < 6; i++) {
		int heard = task_in(call(TCP, VIP, 80));

		first += heard == 0;
		second += heard == 1;
	}
	EQ(first, 0);
	EQ(second, 6);
	EQ_STR(say(tcp), "b1 " CLIENT);
	EQ_STR(say(udp), "b1 " CLIENT);
	/* With weight 1 again, it gets new connections. */
	EQ(apply(RECONCILE_CHANGE, backend(s, task_ips[0], 0, 1)), 0);
	first = 0;
	for (int i = 0; i < 6; i++)
		first += task_in(call(TCP, VIP, 80)) == 0;
	EQ(first, 3);
}

/* Clients under load reuse their ports within seconds. */
BOTH(treats_a_reused_port_as_a_new_connection)
{
	struct fact s = service(VIP, 0, 0);
	char c;
	int fd;

	balance(s, 0, 1);
	fd = dial_from(TCP, VIP, 80, 40000);
	EQ_STR(say(fd), "b1 " CLIENT);
	/* The task closes first, so that its side has the TIME-WAIT state. */
	EQ(send(fd, "!", 1, 0), 1);
	EQ(poll(&(struct pollfd){ fd, POLLIN, 0 }, 1, WAIT_MS), 1);
	EQ(recv(fd, &c, 1, 0), 0);
	close(fd);
	add(backend(s, task_ips[1], 0, 1));
	EQ(apply(RECONCILE_CHANGE, backend(s, task_ips[0], 0, 0)), 0);
	fd = dial_from(TCP, VIP, 80, 40000);
	EQ_STR(say(fd), "b2 " CLIENT);
}

BOTH(resets_connections_to_a_removed_backend)
{
	struct fact s = service(VIP, 0, 0), p = service(LEG, TCP, 8080);
	int vip, port, stays;

	balance(s, 0, 1);
	balance(p, 80, 1);
	vip = dial(TCP, VIP, 80);
	port = dial(TCP, LEG, 8080);
	EQ_STR(say(vip), "b1 " CLIENT);
	EQ_STR(say(port), "b1 " CLIENT);
	add(backend(s, task_ips[1], 0, 1));
	add(backend(p, task_ips[1], 80, 1));
	drop(backend(s, task_ips[0], 0, 1));
	drop(backend(p, task_ips[0], 80, 1));
	stays = dial(TCP, VIP, 80);
	EQ_STR(say(stays), "b2 " CLIENT);
	EQ_STR(say(vip), "reset");
	EQ_STR(say(port), "reset");
	EQ_STR(say(stays), "b2 " CLIENT);
	/* Remove the last backend, then the service. */
	drop(backend(s, task_ips[1], 0, 1));
	EQ_STR(say(stays), "reset");
	port = dial(TCP, LEG, 8080);
	EQ_STR(say(port), "b2 " CLIENT);
	drop(p);
	EQ_STR(say(port), "reset");
}

/* The load balancer itself resets the connection. No other backend is
 * involved. */
BOTH(resets_without_asking_another_backend)
{
	struct fact s = service(VIP, 0, 0);
	int fd;

	balance(s, 0, 1);
	fd = dial(TCP, VIP, 80);
	EQ_STR(say(fd), "b1 " CLIENT);
	add(backend(s, "10.9.2.99", 0, 1)); /* no task has this address */
	drop(backend(s, task_ips[0], 0, 1));
	EQ_STR(say(fd), "reset");
}

BOTH(moves_udp_flows_off_a_removed_backend)
{
	struct fact s = service(VIP, 0, 0), p = service(LEG, UDP, 8053);
	int vip, port;

	balance(s, 0, 1);
	balance(p, 53, 1);
	vip = dial(UDP, VIP, 53);
	port = dial(UDP, LEG, 8053);
	EQ_STR(say(vip), "b1 " CLIENT);
	EQ_STR(say(port), "b1 " CLIENT);
	add(backend(s, task_ips[1], 0, 1));
	add(backend(p, task_ips[1], 53, 1));
	EQ_STR(say(vip), "b1 " CLIENT);
	drop(backend(s, task_ips[0], 0, 1));
	drop(backend(p, task_ips[0], 53, 1));
	EQ_STR(say(vip), "b2 " CLIENT);
	EQ_STR(say(port), "b2 " CLIENT);
}

BOTH(refuses_immediately_when_there_is_no_backend)
{
	struct fact s = service(VIP, 0, 0), p = service(LEG, TCP, 8080);
	int udp;

	/* A service with a backend makes the kernel track connections. */
	balance(service(OTHER_VIP, 0, 0), 0, 1);
	add(s);
	add(p);
	add(backend(s, task_ips[1], 0, 0));
	EQ_STR(call(TCP, VIP, 80), "refused");
	EQ_STR(call(TCP, LEG, 8080), "refused");
	udp = dial(UDP, VIP, 53);
	EQ_STR(say(udp), "refused");
	EQ_STR(say(udp), "refused");
	/* The same flow works as soon as there is a backend. */
	add(backend(s, task_ips[0], 0, 1));
	EQ_STR(say(udp), "b1 " CLIENT);
	EQ_STR(call(TCP, VIP, 80), "b1 " CLIENT);
}

/* A client may use an address before this node has the service. */
BOTH(serves_a_flow_older_than_the_service)
{
	struct fact s = service(VIP, 0, 0);
	int udp = dial(UDP, VIP, 53);

	balance(service(OTHER_VIP, 0, 0), 0, 1);
	EQ_STR(say(udp), "refused");
	balance(s, 0, 1);
	EQ_STR(say(udp), "b1 " CLIENT);
	drop(s);
	EQ_STR(say(udp), "refused");
}

/* ---- IPVS only ----------------------------------------------------------- */

/* The same for nftables is in lb_table_test.c. */
T(ipvs_starts_with_a_different_backend_on_each_node)
{
	static const char *const vips[TASKS] = { VIP, OTHER_VIP, THIRD_VIP };

	new_world(LB_IPVS);
	for (uint32_t node = 0; node < TASKS; node++) {
		/* The kernel remembers the connections of a service that is
		 * added again, so each round has an address and a port of
		 * its own. */
		struct fact s = service(vips[node], 0, 0);
		uint16_t port = (uint16_t)(8080 + node);
		struct fact p = service(LEG, TCP, port);

		lb_set_offset(w.balancer, node);
		balance(s, 0, TASKS); /* added one by one */
		EQ(task_in(call(TCP, vips[node], 80)), node);
		drop(s);
		must_all(RECONCILE_ADD,
			 &(struct kept_facts){
				 .v =
					 (struct fact[]){
						 p,
						 backend(p, task_ips[0], 80, 1),
						 backend(p, task_ips[1], 80, 1),
					 },
				 .count = 3 }); /* added at once */
		EQ(task_in(call(TCP, LEG, port)), node % 2);
		drop(p);
	}
}

T(ipvs_resets_no_connection_to_change_its_start)
{
	struct fact s = service(VIP, 0, 0);
	int tcp, udp;

	new_world(LB_IPVS);
	balance(s, 0, 1);
	tcp = dial(TCP, VIP, 80);
	udp = dial(UDP, VIP, 53);
	EQ_STR(say(tcp), "b1 " CLIENT);
	EQ_STR(say(udp), "b1 " CLIENT);
	for (int i = 1; i < TASKS; i++) {
		add(backend(s, task_ips[i], 0, 1));
		EQ_STR(say(tcp), "b1 " CLIENT);
		EQ_STR(say(udp), "b1 " CLIENT);
	}
	each_answers(TCP, VIP, 80, 2);
}

T(ipvs_keeps_an_idle_connection_as_long_as_conntrack)
{
	struct ipvs_timeouts t = { 0 };
	struct nl *nl = NULL;
	struct ipvs v;
	struct err e;

	new_world(LB_IPVS);
	EQ(nl_open_in(w.lb.fd, NETLINK_GENERIC, &nl, &e), 0);
	EQ(ipvs_open(nl, &v, &e), 0);
	EQ(ipvs_get_timeouts(&v, &t, &e), 0);
	EQ(t.tcp_s, 432000);
	in(&w.lb, "echo 600 >/proc/sys/net/netfilter/"
		  "nf_conntrack_tcp_timeout_established");
	lb_close(w.balancer);
	EQ(lb_open(LB_IPVS, w.lb.fd, &w.balancer, &e), 0);
	EQ(ipvs_get_timeouts(&v, &t, &e), 0);
	EQ(t.tcp_s, 600);
	nl_close(nl);
}

/* Returns after how many seconds without a packet IPVS forgets the
 * connection. */
static unsigned
timeout_of(const char *state)
{
	char line[512], is[16];
	unsigned s = 0, at;
	FILE *f;

	enter(&w.lb);
	f = fopen("/proc/thread-self/net/ip_vs_conn", "re");
	OK(f != NULL);
	while (fgets(line, sizeof(line), f) != NULL)
		if (sscanf(line, "TCP %*x %*x %*x %*x %*x %*x %15s %u", is,
			   &at) == 2 &&
		    strcmp(is, state) == 0)
			s = at;
	fclose(f);
	enter(NULL);
	return s;
}

T(ipvs_keeps_a_connection_whose_client_has_finished)
{
	struct pollfd client = { .events = 0 };
	unsigned before;
	struct err e;
	int fd, task;

	new_world(LB_IPVS);
	enter(&w.tasks[0]);
	/* a server that takes long to answer */
	task = listen_at(IPPROTO_TCP, 82);
	enter(NULL);
	OK(task >= 0);
	balance(service(VIP, 0, 0), 0, 1);
	balance(service(LEG, TCP, 8080), 82, 1);
	for (int i = 0; i < 2; i++) {
		fd = dial(TCP, i == 0 ? VIP : LEG, i == 0 ? 82 : 8080);
		EQ(shutdown(fd, SHUT_WR), 0);
		client.fd = fd;
		do {
			EQ(poll(&client, 1, 500), 0);
			before = timeout_of("CLOSE_WAIT");
		} while (before == 0 || before > 56);
		lb_keep(w.balancer);
		OK(timeout_of("CLOSE_WAIT") > before);
		EQ(poll(&client, 1, 500), 0); /* neither side sees the packet */
		close(fd);
		lb_close(w.balancer);
		OK(lb_open(LB_IPVS, w.lb.fd, &w.balancer, &e) == 0);
	}
	close(task);
}
