/*
 * doctor_test.c - probe packets, and the checks of a host (ports, firewall,
 * sysctls) in a private namespace. test_doctor.py tests the paths
 * between nodes.
 */
#include "net/doctor/doctor.h"

#include <arpa/inet.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/netfilter.h>
#include <netinet/in.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/wait.h>
#include <sys/socket.h>

#include "net/doctor/packet.h"
#include "net/netlink/link.h"
#include "net/netlink/nft/nft.h"
#include "test/unit/net/netlink/namespaces.h"

/* ---- packets --------------------------------------------------------- */

T(a_packet_is_read_as_it_was_written)
{
	struct doctor_packet p = { PACKET_BROKEN, UINT64_MAX - 5, 7,
				   1400,	  9000,		  true };
	struct doctor_packet q = { 0 };
	uint8_t bytes[PACKET_HEAD];

	doctor_packet_write(&p, bytes);
	OK(doctor_packet_read(bytes, sizeof(bytes), &q));
	EQ(q.kind, p.kind);
	OK(q.number == p.number);
	EQ(q.from, 7);
	EQ(q.size, 1400);
	EQ(q.full, 9000);
	OK(q.has_all);
}

T(invalid_packets_are_rejected)
{
	struct doctor_packet p = { PACKET_SUMS, 1, 1, 100, 1500, false }, q;
	uint8_t bytes[PACKET_HEAD], other[PACKET_HEAD];

	doctor_packet_write(&p, bytes);
	for (size_t len = 0; len < sizeof(bytes); len++)
		OK(!doctor_packet_read(bytes, len, &q));
	for (size_t i = 0; i < 4; i++) { /* the magic number */
		memcpy(other, bytes, sizeof(other));
		other[i] ^= 1;
		OK(!doctor_packet_read(other, sizeof(other), &q));
	}
	p.kind = (enum packet_kind)PACKET_KINDS;
	doctor_packet_write(&p, bytes);
	OK(!doctor_packet_read(bytes, sizeof(bytes), &q));
	p = (struct doctor_packet){ PACKET_SUMS, 1, 1, 1501, 1500, false };
	doctor_packet_write(&p, bytes);
	OK(!doctor_packet_read(bytes, sizeof(bytes), &q));
	p.size = 0;
	doctor_packet_write(&p, bytes);
	OK(!doctor_packet_read(bytes, sizeof(bytes), &q));
}

/* ---- the checks ------------------------------------------------------ */

struct result {
	bool done;
	uint64_t number;
	unsigned kinds[FINDING_KIND_COUNT];
	char what[FINDING_KIND_COUNT][DOCTOR_TEXT_MAX + 1];
	size_t peers;
	int64_t tcp;
};

/* Called on the thread. */
static void
on_done(void *ctx, const struct findings_body *f)
{
	struct result *r = ctx;

	r->number = f->number;
	for (uint32_t i = 0; i < f->findings.count; i++) {
		uint64_t kind = f->findings.v[i].kind;

		r->kinds[kind]++;
		snprintf(r->what[kind], sizeof(r->what[kind]), "%s %s",
			 f->findings.v[i].what, f->findings.v[i].why);
	}
	r->peers = f->peers.count;
	r->tcp = f->peers.count > 0 ? f->peers.v[0].tcp : 0;
	__atomic_store_n(&r->done, true, __ATOMIC_RELEASE);
}

static const char *netns_dir; /* used by diagnose() */
static const char *state_dir; /* used by diagnose(); NULL: skip the check */

static struct result
diagnose(const struct doctor_check_peer *peer)
{
	struct result r = { 0 };
	struct doctor_thread_config config = { .bridge = "swarm9",
					       .root = state_dir,
					       .netns = netns_dir,
					       .done = on_done,
					       .ctx = &r };
	struct doctor_thread *x = doctor_thread_open(&config);
	struct doctor_check_body b = {
		.number = 77,
		.peers = { (struct doctor_check_peer *)peer, peer != NULL },
	};

	for (int i = 0; i < 2; i++) {
		r = (struct result){ 0 };
		doctor_thread_start(x, &b);
		while (!__atomic_load_n(&r.done, __ATOMIC_ACQUIRE))
			(void)usleep(1000);
	}
	doctor_thread_close(x);
	EQ(r.number, 77);
	return r;
}

static void
own_namespace(void)
{
	static bool made;
	owned(nl_closep) struct nl *nl = NULL;
	struct err e;

	if (made)
		return;
	ns_host();
	made = true;
	must(nl_open(NETLINK_ROUTE, &nl, &e), &e);
	must(link_up(nl, link_find(nl, "lo", &e), &e), &e);
	must(sysctl_set("net/ipv4/ip_forward", "1", &e), &e);
}

T(disabled_forwarding_is_found)
{
	owned(nl_closep) struct nl *nl = NULL;
	struct result r;
	struct err e;

	own_namespace();
	must(nl_open(NETLINK_ROUTE, &nl, &e), &e);
	r = diagnose(NULL);
	EQ(r.kinds[FINDING_NO_FORWARDING], 0);
	EQ(r.kinds[FINDING_NO_CHECK], 0);
	must(link_add_bridge(nl, &(struct bridge){ .name = "swarm9" }, &e), &e);
	must(sysctl_set("net/ipv4/ip_forward", "0", &e), &e);
	r = diagnose(NULL);
	EQ(r.kinds[FINDING_NO_FORWARDING], 1);
	must(sysctl_set("net/ipv4/conf/swarm9/forwarding", "1", &e), &e);
	r = diagnose(NULL);
	EQ(r.kinds[FINDING_NO_FORWARDING], 0);
	must(link_delete(nl, "swarm9", &e), &e);
	must(sysctl_set("net/ipv4/ip_forward", "1", &e), &e);
}

T(a_dropping_chain_is_found_unless_it_names_the_bridge)
{
	const struct nft_hook forward = { "filter", NF_INET_FORWARD, 0 };
	const struct nft_hook input = { "filter", NF_INET_LOCAL_IN, 0 };
	const char *drop = "nft 'add chain ip theirs through { policy drop; }'";
	struct nft *n;
	struct err e;
	struct result r;

	t_needs_program("nft");
	own_namespace();
	n = nft_new("theirs", NFT_BASE_BYTES);
	nft_table_new(n);
	nft_chain(n, "through", &forward);
	nft_chain(n, "local", &input);
	must(nft_commit(n, &e), &e);
	nft_free(n);
	r = diagnose(NULL);
	EQ(r.kinds[FINDING_FORWARD_DROPS], 0);
	OK(system("nft 'add chain ip theirs local { policy drop; }'") == 0);
	OK(system(drop) == 0);
	r = diagnose(NULL);
	EQ(r.kinds[FINDING_FORWARD_DROPS], 1);
	EQ_STR(r.what[FINDING_FORWARD_DROPS],
	       "the chain through of the table ip theirs swarm9");
	n = nft_new("theirs", NFT_BASE_BYTES);
	nft_rule(n, "through");
	nft_in_link(n, "swarm9");
	nft_accept(n);
	nft_rule_end(n);
	must(nft_commit(n, &e), &e);
	nft_free(n);
	r = diagnose(NULL);
	EQ(r.kinds[FINDING_FORWARD_DROPS], 0);
	OK(system("nft 'delete table ip theirs'") == 0);
}

/* Like firewalld, whose chains end with a reject rule and have the policy
 * accept. */
T(a_rejecting_chain_is_found_unless_it_names_the_bridge)
{
	struct result r;

	t_needs_program("nft");
	own_namespace();
	OK(system("nft 'add table inet theirs; add chain inet theirs through { "
		  "type filter hook forward priority 0; policy accept; }; add "
		  "rule inet theirs through ip daddr 192.0.2.1 reject'") == 0);
	r = diagnose(NULL);
	EQ(r.kinds[FINDING_FORWARD_REJECTS], 0);
	OK(system("nft 'add rule inet theirs through counter reject'") == 0);
	r = diagnose(NULL);
	EQ(r.kinds[FINDING_FORWARD_REJECTS], 1);
	EQ_STR(r.what[FINDING_FORWARD_REJECTS],
	       "the chain through of the table inet theirs swarm9");
	OK(system("nft 'insert rule inet theirs through iifname swarm9 "
		  "accept'") == 0);
	r = diagnose(NULL);
	EQ(r.kinds[FINDING_FORWARD_REJECTS], 0);
	OK(system("nft 'delete table inet theirs'") == 0);
}

/* Oracle Cloud's images end FORWARD with iptables' REJECT. */
T(a_final_rule_of_iptables_is_found)
{
	t_needs_program("iptables-nft");
	own_namespace();
	OK(system("iptables-nft -A FORWARD -d 192.0.2.1 -j REJECT") == 0);
	EQ(diagnose(NULL).kinds[FINDING_FORWARD_REJECTS], 0);
	OK(system("iptables-nft -A FORWARD -j REJECT --reject-with "
		  "icmp-host-prohibited") == 0);
	EQ(diagnose(NULL).kinds[FINDING_FORWARD_REJECTS], 1);
	OK(system("iptables-nft -R FORWARD 2 -j DROP") == 0);
	EQ(diagnose(NULL).kinds[FINDING_FORWARD_REJECTS], 1);
	OK(system("iptables-nft -R FORWARD 2 -j ACCEPT") == 0);
	EQ(diagnose(NULL).kinds[FINDING_FORWARD_REJECTS], 0);
}

/* Loading br_netfilter turns it on in every existing namespace. */
T(a_network_with_filtered_frames_is_found)
{
	static const char nf[] = "net/bridge/bridge-nf-call-iptables";
	char dir[] = "/tmp/swarm-doctor-XXXXXX", path[64];
	struct result r;
	struct err e;
	int fd;

	own_namespace();
	if (access("/proc/sys/net/bridge", F_OK) < 0)
		T_SKIP("br-netfilter", "br_netfilter is not loaded");
	must(sysctl_set(nf, "1", &e), &e);
	OK(mkdtemp(dir) != NULL);
	snprintf(path, sizeof(path), "%s/net-4096", dir);
	fd = open(path, O_CREAT | O_WRONLY | O_CLOEXEC, 0600);
	OK(fd >= 0 && close(fd) == 0);
	OK(unshare(CLONE_NEWNS) == 0);
	OK(mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0);
	OK(mount("/proc/self/ns/net", path, NULL, MS_BIND, NULL) == 0);
	netns_dir = dir;
	r = diagnose(NULL);
	EQ(r.kinds[FINDING_BRIDGE_FILTERED], 1);
	must(sysctl_set(nf, "0", &e), &e);
	r = diagnose(NULL);
	EQ(r.kinds[FINDING_BRIDGE_FILTERED], 0);
	netns_dir = NULL;
	OK(umount2(path, MNT_DETACH) == 0);
	unlink(path);
	rmdir(dir);
}

static bool
is_empty(const char *path)
{
	DIR *dir = opendir(path);
	int count = 0;

	OK(dir != NULL);
	while (readdir(dir) != NULL)
		count++;
	closedir(dir);
	return count == 2; /* "." and ".." */
}

/* ramfs is a file system that overlayfs cannot use. */
T(a_file_system_without_overlay_support_is_found)
{
	char dir[] = "/tmp/swarm-doctor-XXXXXX";
	struct result r;

	own_namespace();
	OK(mkdtemp(dir) != NULL);
	state_dir = dir;
	OK(mount("none", dir, "tmpfs", 0, NULL) == 0);
	r = diagnose(NULL);
	EQ(r.kinds[FINDING_NO_LAYERS], 0);
	OK(is_empty(dir));
	OK(umount(dir) == 0);
	OK(mount("none", dir, "ramfs", 0, NULL) == 0);
	r = diagnose(NULL);
	EQ(r.kinds[FINDING_NO_LAYERS], 1);
	OK(umount(dir) == 0);
	state_dir = NULL;
	rmdir(dir);
}

static bool
put_in_proc(const char *path, const char *text)
{
	FILE *file = fopen(path, "w");

	return file != NULL && fputs(text, file) >= 0 && fclose(file) == 0;
}

/* The namespace cannot be left, so this runs in a child process. */
static int
diagnose_in_user_namespace(void)
{
	struct result r;

	if (unshare(CLONE_NEWUSER | CLONE_NEWNS | CLONE_NEWNET) < 0)
		return ENOSYS;
	OK(put_in_proc("/proc/self/setgroups", "deny"));
	OK(put_in_proc("/proc/self/uid_map", "0 0 1"));
	OK(put_in_proc("/proc/self/gid_map", "0 0 1"));
	OK(mount("none", "/tmp", "tmpfs", 0, NULL) == 0);
	state_dir = "/tmp";
	r = diagnose(NULL);
	EQ(r.kinds[FINDING_USER_NAMESPACE], 1);
	EQ(r.kinds[FINDING_NO_LAYERS], 0);
	return 0;
}

T(a_user_namespace_is_named_instead_of_the_file_system)
{
	int status;
	pid_t pid;

	own_namespace();
	pid = fork();
	if (pid == 0)
		_exit(diagnose_in_user_namespace());
	EQ(waitpid(pid, &status, 0), pid);
	if (WIFEXITED(status) && WEXITSTATUS(status) == ENOSYS)
		T_SKIP("kernel", "this kernel has no user namespaces");
	EQ(status, 0);
}

static int
listener(uint16_t *ret_port)
{
	struct sockaddr_in sa = { .sin_family = AF_INET,
				  .sin_addr = { htonl(INADDR_LOOPBACK) } };
	socklen_t len = sizeof(sa);
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

	OK(fd >= 0 && bind(fd, (struct sockaddr *)&sa, len) == 0);
	OK(listen(fd, 8) == 0);
	OK(getsockname(fd, (struct sockaddr *)&sa, &len) == 0);
	*ret_port = ntohs(sa.sin_port);
	return fd;
}

T(reachable_and_refused_ports_are_distinguished)
{
	char addr[64];
	struct doctor_check_peer p = { .node_id = "n", .manager_addr = addr };
	struct result r;
	uint16_t port;
	int fd;

	own_namespace();
	fd = listener(&port);
	snprintf(addr, sizeof(addr), "127.0.0.1:%u", port);
	EQ(diagnose(&p).peers, 0);
	close(fd);
	r = diagnose(&p);
	EQ(r.peers, 1);
	EQ(r.tcp, -ECONNREFUSED);
	snprintf(addr, sizeof(addr), "10.1.2.3:2377"); /* no route */
	EQ(diagnose(&p).tcp, -ENETUNREACH);
	/* For a host that is not a node yet, this is reported as a finding. */
	p.node_id = "";
	r = diagnose(&p);
	EQ(r.peers, 0);
	EQ(r.kinds[FINDING_NO_REPLY], 1);
	EQ_STR(r.what[FINDING_NO_REPLY],
	       "10.1.2.3:2377 Network is unreachable");
}

T(invalid_addresses_are_reported)
{
	static const char *const rows[] = { "host",	   "1.2.3.4:x",
					    ":2377",	   "1.2.3.4:99999",
					    "[::1",	   "[]:1",
					    "1.2.3.4.5:1", "[1:2:1" };
	struct doctor_check_peer p = { .node_id = "" };

	own_namespace();
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct result r;

		T_ROW(rows[i]);
		p.manager_addr = rows[i];
		r = diagnose(&p);
		EQ(r.kinds[FINDING_NO_REPLY], 1);
		OK(strstr(r.what[FINDING_NO_REPLY], "not an IP address") !=
		   NULL);
	}
}

T(read_only_cgroups_are_found)
{
	const char *path =
		access("/sys/fs/cgroup/cgroup.controllers", F_OK) == 0
			? "/sys/fs/cgroup"
			: "/sys/fs/cgroup/pids";

	own_namespace();
	/* With MS_BIND, only the mount of this namespace changes. */
	OK(mount(NULL, path, NULL, MS_REMOUNT | MS_BIND | MS_RDONLY, NULL) ==
	   0);
	EQ(diagnose(NULL).kinds[FINDING_CGROUPS_READ_ONLY], 1);
	OK(mount(NULL, path, NULL, MS_REMOUNT | MS_BIND, NULL) == 0);
	EQ(diagnose(NULL).kinds[FINDING_CGROUPS_READ_ONLY], 0);
}
