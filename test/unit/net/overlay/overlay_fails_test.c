/* overlay_fails_test.c - failures and interruptions while networks are created,
 * and their repair. */
#include "test/unit/net/overlay/overlay_world.h"

T(a_network_without_its_file_is_created_again)
{
	static const char *const incident[] = {
		"umount -l $D/netns/net-4097",
		"umount -l $D/netns/net-4097 && rm $D/netns/net-4097",
	};

	new_world();
	want_network(0);
	want_task();
	make();
	for (size_t i = 0; i < ARRAY_LEN(incident); i++) {
		/* A deleted file causes no notification. It is noticed at the
		 * next reading, which another change triggers. */
		run(SPACE "ip addr add 10.0.1.77/24 dev br0");
		run(incident[i]);
		T_ROW(incident[i]);
		all_is_there(REPAIR_MS);
	}
	/* The repaired network stays. */
	run(SPACE "ip -o link | cut -d' ' -f1,2 > $D/before");
	run(SPACE "ip addr add 10.0.1.77/24 dev br0");
	OK(holds(REPAIR_MS, "! " SPACE "ip addr | grep -q 10.0.1.77"));
	run(SPACE "ip -o link | cut -d' ' -f1,2 | cmp - $D/before");
	end_world();
}

T(an_incomplete_namespace_is_completed)
{
	new_world();
	run("mkdir -p $D/netns && touch $D/netns/net-4097 && "
	    "unshare --net=$D/netns/net-4097 true");
	run(SPACE "sh -c 'echo 0 >/proc/sys/net/ipv4/ip_forward'");
	want_network(0);
	want_task();
	make();
	all_is_there(0);
	run(SPACE "grep -q 1 /proc/sys/net/ipv4/ip_forward");
	end_world();
}

static bool
has_failed(void)
{
	bool failed;

	pthread_mutex_lock(&w.mutex);
	failed = w.failed > 0;
	pthread_mutex_unlock(&w.mutex);
	return failed;
}

/* A failure in the middle has the same effect as a daemon that is killed
 * there. */
T(an_incomplete_task_interface_is_created_again)
{
	new_world();
	want_network(0);
	make();
	run("mount --bind /proc/sys /proc/sys && "
	    "mount -o remount,bind,ro /proc/sys");
	want_task();
	send_wanted();
	OK(within(WAIT_MS, has_failed));
	EQ(w.code, -EROFS);
	run("umount /proc/sys");
	OK(holds(WAIT_MS, INSIDE "grep -q 0 /proc/sys/net/ipv4/conf/eth0/"
				 "send_redirects"));
	all_is_there(WAIT_MS);
	end_world();
}

/* Listens for IPv4 addresses and routes in the task's namespace. */
static int
listen_inside(void)
{
	const struct sockaddr_nl groups = { .nl_family = AF_NETLINK,
					    .nl_groups = RTMGRP_IPV4_IFADDR |
							 RTMGRP_IPV4_ROUTE };
	int home = open("/proc/self/ns/net", O_RDONLY | O_CLOEXEC), there, fd;
	char path[64];

	snprintf(path, sizeof(path), "/proc/%d/ns/net", (int)w.task);
	there = open(path, O_RDONLY | O_CLOEXEC);
	OK(setns(there, CLONE_NEWNET) == 0);
	fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK,
		    NETLINK_ROUTE);
	OK(setns(home, CLONE_NEWNET) == 0);
	OK(bind(fd, (const struct sockaddr *)&groups, sizeof(groups)) == 0);
	close(home);
	close(there);
	return fd;
}

static int
next_heard(int fd)
{
	struct {
		struct nlmsghdr h;
		char rest[4096];
	} m;

	OK(recv(fd, &m, sizeof(m), 0) >= (ssize_t)sizeof(m.h));
	return m.h.nlmsg_type;
}

/* The address marks a complete interface, so it must come last. */
T(an_ingress_task_gets_its_routes_before_its_address)
{
	int fd;

	new_world();
	fd = listen_inside();
	want_network(FACT_INGRESS);
	want_task();
	make();
	EQ(next_heard(fd), RTM_NEWROUTE);
	EQ(next_heard(fd), RTM_NEWADDR);
	close(fd);
	end_world();
}

/* As if the kernel had no memory to report the loopback device. */
T(a_network_without_loopback_fails_and_is_repaired)
{
	new_world();
	run("mkdir -p $D/netns && touch $D/netns/net-4097 && "
	    "unshare --net=$D/netns/net-4097 ip link set lo name other");
	want_network(0);
	send_wanted();
	OK(within(WAIT_MS, has_failed));
	EQ(w.code, -ENODEV);
	run(SPACE "ip link set other name lo");
	OK(holds(WAIT_MS, SPACE "ip -o link show br0 2>/dev/null | "
				"grep -q 'mtu 1450'"));
	end_world();
}

T(a_dead_task_fails_without_blocking_others)
{
	new_world();
	want_network(0);
	want_task();
	kill(w.task, SIGKILL);
	waitpid(w.task, NULL, 0);
	send_wanted();
	OK(within(WAIT_MS, has_failed));
	EQ(w.code, -ESRCH);
	OK(holds(0, SPACE "bridge fdb show dev vx0 | grep -q 127.0.0.9"));
	w.task = new_task();
	w.count = 0;
	want_network(0);
	want_task();
	make();
	all_is_there(0);
	end_world();
}

/* A daemon that starts when no more files can be opened. */
T(a_network_that_cannot_be_read_is_left_alone)
{
	struct spaces s = { .lb = LB_NFT };
	struct rlimit few, all;
	struct err e;

	new_world();
	want_network(0);
	make();
	run(SPACE "ip -o link | cut -d' ' -f1,2 > $D/before");
	snprintf(s.dir, sizeof(s.dir), "%s/" OVERLAY_NETNS_DIR, w.dir);
	OK(getrlimit(RLIMIT_NOFILE, &all) == 0);
	few = all;
	few.rlim_cur = 0;
	OK(setrlimit(RLIMIT_NOFILE, &few) == 0);
	EQ(space_make(&s, wanted_space(), &e), -EMFILE);
	OK(setrlimit(RLIMIT_NOFILE, &all) == 0);
	run(SPACE "ip -o link | cut -d' ' -f1,2 | cmp - $D/before");
	end_world();
}
