/*
 * resolver.c - a task's firewall table: DNS at 127.0.0.11, and the marks that
 * route answers back to the load balancer that a connection came from.
 *
 * The DNS sockets use a port that is found at run time, so that the task can
 * use port 53 itself. Packets to 127.0.0.11:53 are translated to that port.
 * While no daemon is running, queries wait in the sockets, which the shim
 * keeps. Where no shim does, rejections are suppressed: a client without an
 * answer retries, and then reaches the next daemon.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <linux/sockios.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_conntrack_common.h>
#include <linux/netfilter_ipv4.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/sorted.h"
#include "core/overlay/names.h"
#include "net/netlink/link.h"
#include "net/netlink/netns.h"
#include "net/netlink/nft/nft.h"
#include "net/netlink/nft/mark.h"
#include "net/overlay/overlay_impl.h"

#define TABLE "swarm_task"
#define RESOLVER_IP UINT32_C(0x7f00000b) /* 127.0.0.11 */
#define DNS_PORT 53
#define BACKLOG 16
#define GUEST_RULES 5 /* number of rules that put_table() writes */
#define RULES 7
#define LOOPBACK 1 /* index of the loopback device in every namespace */
#define TRIES 8	   /* to find a port that is free for UDP and TCP */
/* Above the range of ephemeral ports, so rarely in use. */
#define PORT_FIRST 61000
#define PORT_COUNT 4535

/* ---- sockets ------------------------------------------------------------- */

struct sockets {
	int udp, tcp;
	uint16_t port;
	uint64_t salt;
	bool met_other; /* a port was in use */
};

static int
bind_one(int type, uint16_t port)
{
	struct sockaddr_in sa = { .sin_family = AF_INET,
				  .sin_port = htons(port),
				  .sin_addr = { htonl(RESOLVER_IP) } };
	int fd = socket(AF_INET, type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	int code, one = 1;

	/* Reuse the port even if connections of the previous daemon linger:
	 * with the same port, the task's existing flows keep working. */
	if (fd >= 0 && type == SOCK_STREAM)
		(void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one,
				 sizeof(one));
	if (fd >= 0 && bind(fd, (struct sockaddr *)&sa, sizeof(sa)) == 0 &&
	    (type == SOCK_DGRAM || listen(fd, BACKLOG) == 0))
		return fd;
	code = -errno;
	if (fd >= 0)
		close(fd);
	return code;
}

/* Runs in the task's namespace. */
static int
open_sockets(void *ctx, struct err *e)
{
	struct sockets *s = ctx;
	int code = -EADDRINUSE;

	for (unsigned i = 0; i < TRIES; i++) {
		s->met_other = i > 0;
		s->port =
			(uint16_t)(PORT_FIRST +
				   (s->salt + i * UINT64_C(1013)) % PORT_COUNT);
		code = s->udp = bind_one(SOCK_DGRAM, s->port);
		if (code == -EADDRINUSE)
			continue;
		if (code < 0)
			break;
		code = s->tcp = bind_one(SOCK_STREAM, s->port);
		if (code >= 0)
			return 0;
		close(s->udp);
		if (code != -EADDRINUSE)
			break;
	}
	return err_set(e, code, "cannot listen for DNS: %s", strerror(-code));
}

/* ---- rules --------------------------------------------------------------- */

static void
redirect(struct nft *n, const char *chain, uint8_t protocol)
{
	nft_rule(n, chain);
	nft_protocol(n, protocol);
	nft_destination(n, RESOLVER_IP, 32);
	nft_dnat_by_port(n, "dns");
	nft_rule_end(n);
}

/* Suppresses rejections. For UDP they are ICMP messages, which conntrack
 * relates to the rejected packet. */
static void
put_silence(struct nft *n)
{
	nft_chain(n, "refusals",
		  &(struct nft_hook){ "filter", NF_INET_LOCAL_OUT,
				      NF_IP_PRI_FILTER });
	nft_rule(n, "refusals");
	nft_source(n, RESOLVER_IP, 32);
	nft_conntrack_status(n, IPS_DST_NAT);
	nft_conntrack_state(n, NF_CT_STATE_BIT(IP_CT_RELATED));
	nft_drop(n);
	nft_rule_end(n);
	nft_rule(n, "refusals");
	nft_source(n, RESOLVER_IP, 32);
	nft_conntrack_status(n, IPS_DST_NAT);
	nft_tcp_refusal(n);
	nft_drop(n);
	nft_rule_end(n);
}

/* Marks an incoming connection with the address of the load balancer that it
 * came from. Answers get the same mark, which selects their route. */
void
marks_put(struct nft *n)
{
	nft_chain(n, "prerouting",
		  &(struct nft_hook){ "filter", NF_INET_PRE_ROUTING,
				      NF_IP_PRI_MANGLE });
	nft_rule(n, "prerouting");
	nft_conntrack_state(n, NF_CT_STATE_BIT(IP_CT_NEW));
	nft_load_mac_tail(n);
	nft_set_connection_mark(n);
	nft_rule_end(n);
	nft_chain(n, "output_mark",
		  &(struct nft_hook){ "route", NF_INET_LOCAL_OUT,
				      NF_IP_PRI_MANGLE });
	nft_rule(n, "output_mark");
	nft_is_reply(n);
	nft_load_connection_mark(n);
	nft_not_zero(n);
	nft_set_mark(n);
	nft_rule_end(n);
}

/*
 * A client may use one source port towards several load balancers, which all
 * lead to this task. Zones keep those connections apart. The task then sees
 * different client ports: the kernel translates them, which needs a chain of
 * type nat.
 *
 * Kernels up to 6.1 look up the packet's socket before the translation and
 * would find the other connection's. resolver_add() turns that off.
 */
static void
put_zones(struct nft *n)
{
	nft_chain(n, "raw",
		  &(struct nft_hook){ "filter", NF_INET_PRE_ROUTING,
				      NF_IP_PRI_RAW });
	nft_rule(n, "raw");
	nft_load_mac_end(n);
	nft_set_zone(n);
	nft_rule_end(n);
}

/* Lets our own queries to the previous DNS server at this address pass. */
static void
put_passage(struct nft *n)
{
	nft_rule(n, "output");
	nft_has_mark(n, NAMES_GUEST_MARK);
	nft_accept(n);
	nft_rule_end(n);
}

/*
 * The chain runs before other programs' rules for the same address, such as
 * Docker's. A connected process (guest) gets no connections from load
 * balancers, so it needs no marks.
 */
static void
put_table(struct nft *n, uint16_t port, bool guest)
{
	const struct nft_port to = { DNS_PORT, RESOLVER_IP, port };

	nft_port_map(n, "dns");
	nft_port_elements(n, "dns", &to, 1);
	nft_chain(n, "output",
		  &(struct nft_hook){ "nat", NF_INET_LOCAL_OUT,
				      NF_IP_PRI_NAT_DST - 1 });
	if (guest)
		put_passage(n);
	redirect(n, "output", IPPROTO_UDP);
	redirect(n, "output", IPPROTO_TCP);
	put_silence(n);
	if (guest)
		return;
	put_zones(n);
	marks_put(n);
}

static int
commit(int netns_fd, struct nft *n, struct err *e)
{
	owned(nl_closep) struct nl *nf = NULL;
	int r = nl_open_in(netns_fd, NETLINK_NETFILTER, &nf, e);

	return r < 0 ? r : nft_commit_by(n, nf, e);
}

/* Assumes first that the table does not exist, as in a new task: replacing one
 * takes the kernel 10 ms longer. */
static int
put_rules(int netns_fd, uint16_t port, bool guest, struct err *e)
{
	owned(nft_freep) struct nft *fresh = nft_new(TABLE, NFT_BASE_BYTES);
	owned(nft_freep) struct nft *again = nft_new(TABLE, NFT_BASE_BYTES);
	int r;

	nft_table_new(fresh);
	put_table(fresh, port, guest);
	r = commit(netns_fd, fresh, e);
	if (r != -EEXIST)
		return r;
	nft_table_renew(again);
	put_table(again, port, guest);
	return commit(netns_fd, again, e);
}

/* ---- a task's resolver --------------------------------------------------- */

static size_t
place_of(const struct resolvers *r, const struct fact *f)
{
	return sorted_place(r->count, i,
			    fact_compare_keys(&r->v[i].fact.key, &f->key) < 0);
}

static bool
is_at(const struct resolvers *r, size_t at, const struct fact *f)
{
	return at < r->count &&
	       fact_compare_keys(&r->v[at].fact.key, &f->key) == 0;
}

static void
keep(struct resolvers *r, const struct fact *f, struct monitor *rules)
{
	size_t at = place_of(r, f);

	if (is_at(r, at, f)) {
		monitor_close(r->v[at].rules);
	} else {
		r->v = mem_grow(r->v, r->count, &r->cap, sizeof(*r->v));
		memmove(r->v + at + 1, r->v + at,
			(r->count - at) * sizeof(*r->v));
		r->count++;
	}
	r->v[at] = (struct resolver){ *f, rules };
}

/* In the namespace of a connected process, loopback may still be down. */
static int
raise_loopback(int netns_fd, struct err *e)
{
	owned(nl_closep) struct nl *nl = NULL;
	int r = nl_open_in(netns_fd, NETLINK_ROUTE, &nl, e);

	return r < 0 ? r : link_up(nl, LOOPBACK, e);
}

static bool
is_guest(const struct fact *f)
{
	return f->value.nth == FACT_GUEST;
}

/* Sets what put_zones() and marks_put() need. Not used for connected processes,
 * whose namespace has its own settings. */
static int
set_sysctls(int netns_fd, struct err *e)
{
	int code =
		sysctl_set_in(netns_fd, HALF_CLOSED_SYSCTL, HALF_CLOSED_S, e);

	if (code < 0 && code != -ENOENT)
		return code;
	return sysctl_set_in(netns_fd, "net/ipv4/ip_early_demux", "0", e);
}

/* The port that was in use may be that of the previous sockets, in which
 * queries wait. */
static void
prefer_kept(const struct resolvers *r, const struct fact *f, struct sockets *s)
{
	struct sockaddr_in sa = { 0 };
	socklen_t len = sizeof(sa);
	int fds[2];

	if (is_guest(f) || r->kept == NULL)
		return;
	if (!s->met_other || !r->kept(r->ctx, f->key.task, fds)) {
		r->keep(r->ctx, f->key.task, (const int[]){ s->udp, s->tcp });
		return;
	}
	close(s->udp);
	close(s->tcp);
	s->udp = fds[0];
	s->tcp = fds[1];
	check(getsockname(s->udp, (struct sockaddr *)&sa, &len) == 0);
	s->port = ntohs(sa.sin_port);
}

int
resolver_add(struct resolvers *r, const struct fact *f, struct err *e)
{
	struct sockets s = { .salt = f->value.born };
	struct monitor *rules = NULL;
	int fd = netns_of(f->value.pid, f->value.born, e), code;

	if (fd < 0)
		return fd;
	code = is_guest(f) ? raise_loopback(fd, e) : set_sysctls(fd, e);
	if (code == 0)
		code = netns_do(fd, open_sockets, &s, e);
	if (code == 0) {
		prefer_kept(r, f, &s);
		if (!is_guest(f))
			client_ports_make(fd);
		code = put_rules(fd, s.port, is_guest(f), e);
		/* opened afterwards, to not report this change */
		if (code == 0)
			code = monitor_open(fd, MONITOR_NFT, &rules, e);
		if (code < 0) {
			close(s.udp);
			close(s.tcp);
		}
	}
	close(fd);
	if (code < 0)
		return code;
	r->put(r->ctx, f->key.task, s.udp, s.tcp);
	keep(r, f, rules);
	return 0;
}

/* Closes fd, a namespace. Does nothing if fd is negative. */
static void
drop_rules(int fd)
{
	owned(nft_freep) struct nft *n = nft_new(TABLE, NFT_BASE_BYTES);
	struct err ignored;

	if (fd < 0)
		return;
	nft_table_drop(n);
	(void)commit(fd, n, &ignored);
	close(fd);
}

/* There is no open monitor for a process that ended before this daemon started.
 * If other processes are still in its namespace, the veth end leads there. */
void
resolver_forget(struct nl *nl, const char *plug, const struct fact *f)
{
	struct link l;
	struct err e;
	int fd;

	if (!is_guest(f))
		return;
	fd = netns_of(f->value.pid, f->value.born, &e);
	if (fd >= 0)
		close(fd);
	else if (link_get(nl, plug, &l, &e) == 0 && l.netnsid >= 0)
		drop_rules(netns_of_id(nl, l.netnsid, &e));
}

/*
 * A task's rules disappear with its namespace. The namespace of a connected
 * process may still have other processes in it, even if that one has ended. The
 * socket of the monitor leads there.
 */
void
resolver_remove(struct resolvers *r, const struct fact *f)
{
	size_t at = place_of(r, f);

	if (!is_at(r, at, f))
		return;
	if (is_guest(&r->v[at].fact))
		drop_rules(ioctl(monitor_fd(r->v[at].rules), SIOCGSKNS));
	r->put(r->ctx, f->key.task, -1, -1);
	monitor_close(r->v[at].rules);
	memmove(r->v + at, r->v + at + 1, (r->count - at - 1) * sizeof(*r->v));
	r->count--;
}

static bool
has_rules(const struct fact *f)
{
	owned(nl_closep) struct nl *nl = NULL;
	unsigned rules = 0;
	struct err e;
	int fd = netns_of(f->value.pid, f->value.born, &e);

	if (fd < 0)
		return false;
	if (nl_open_in(fd, NETLINK_NETFILTER, &nl, &e) == 0)
		(void)nft_count_rules(nl, TABLE, &rules, &e);
	close(fd);
	return rules == (is_guest(f) ? GUEST_RULES : RULES);
}

void
resolvers_read(struct resolvers *r, struct facts *ret)
{
	for (size_t i = 0; i < r->count; i++) {
		struct fact f = r->v[i].fact;

		if (!has_rules(&f))
			f.value.flags = FACT_BROKEN;
		facts_add(ret, &f);
	}
}

void
resolvers_fini(struct resolvers *r)
{
	for (size_t i = 0; i < r->count; i++)
		monitor_close(r->v[i].rules);
	mem_free(r->v);
	*r = (struct resolvers){ 0 };
}
