/* monitor.c - see monitor.h. */
#include "net/netlink/monitor.h"

#include <errno.h>
#include <libmnl/libmnl.h>
#include <linux/neighbour.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/rtnetlink.h>
#include <linux/xfrm.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "net/netlink/addr.h"
#include "net/netlink/build.h"
#include "net/netlink/netns.h"

/* a longer message counts as a change of everything */
#define RECEIVE_MAX 16384

struct monitor {
	int fd;
	unsigned what;
};

static const struct {
	unsigned what;
	int group;
} groups[] = {
	{ MONITOR_LINK, RTNLGRP_LINK },
	{ MONITOR_ADDR, RTNLGRP_IPV4_IFADDR },
	{ MONITOR_ADDR, RTNLGRP_IPV6_IFADDR },
	{ MONITOR_ROUTE, RTNLGRP_IPV4_ROUTE },
	{ MONITOR_ROUTE, RTNLGRP_IPV6_ROUTE },
	{ MONITOR_NEIGH, RTNLGRP_NEIGH },
	{ MONITOR_RULE, RTNLGRP_IPV4_RULE },
	{ MONITOR_RULE, RTNLGRP_IPV6_RULE },
	{ MONITOR_SETTINGS, RTNLGRP_IPV4_NETCONF },
	{ MONITOR_NFT, NFNLGRP_NFTABLES },
	{ MONITOR_XFRM, XFRMNLGRP_SA },
	{ MONITOR_XFRM, XFRMNLGRP_POLICY },
};

struct opening {
	unsigned what;
	int fd;
};

static int
fail(int fd, struct err *e)
{
	int code = -errno;

	if (fd >= 0)
		close(fd);
	return err_set(e, code,
		       "Cannot watch a network namespace by netlink: %s.",
		       strerror(-code));
}

static int
join(int fd, unsigned what)
{
	for (size_t i = 0; i < ARRAY_LEN(groups); i++)
		if ((what & groups[i].what) &&
		    setsockopt(fd, SOL_NETLINK, NETLINK_ADD_MEMBERSHIP,
			       &groups[i].group, sizeof(groups[i].group)) < 0)
			return -1;
	return 0;
}

static int
protocol_of(unsigned what)
{
	if (what == MONITOR_NFT)
		return NETLINK_NETFILTER;
	return what == MONITOR_XFRM ? NETLINK_XFRM : NETLINK_ROUTE;
}

static bool
is_rtnetlink(unsigned what)
{
	return protocol_of(what) == NETLINK_ROUTE;
}

static int
open_here(void *ctx, struct err *e)
{
	struct opening *o = ctx;
	struct sockaddr_nl sa = { .nl_family = AF_NETLINK };
	int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK,
			protocol_of(o->what));

	if (fd < 0 || bind(fd, (struct sockaddr *)&sa, sizeof(sa)) < 0 ||
	    join(fd, o->what) < 0)
		return fail(fd, e);
	o->fd = fd;
	return 0;
}

int
monitor_open(int netns_fd, unsigned what, struct monitor **ret, struct err *e)
{
	struct opening o = { .what = what };
	int code;

	check(what != 0);
	check(!is_rtnetlink(what) || (what & ~MONITOR_ALL_ROUTE) == 0);
	code = netns_fd < 0 ? open_here(&o, e)
			    : netns_do(netns_fd, open_here, &o, e);
	if (code < 0)
		return code;
	*ret = mem_new(sizeof(**ret));
	(*ret)->fd = o.fd;
	(*ret)->what = what;
	return 0;
}

void
monitor_close(struct monitor *m)
{
	if (m == NULL)
		return;
	close(m->fd);
	mem_free(m);
}

int
monitor_fd(const struct monitor *m)
{
	return m->fd;
}

/*
 * The kernel updates learned neighbours all the time, so those updates are
 * ignored. A removal is reported for any neighbour: the kernel first sets its
 * state to failed, which hides whether it was permanent. Removals of learned
 * ones are rare and come many at a time.
 */
static unsigned
neigh_changes(const struct nlmsghdr *h)
{
	const struct ndmsg *head = mnl_nlmsg_get_payload(h);

	if (h->nlmsg_len < mnl_nlmsg_size(sizeof(*head)))
		return 0;
	if (head->ndm_family == AF_BRIDGE)
		return nl_attr(h, sizeof(*head), NDA_DST) ? MONITOR_NEIGH : 0;
	if (h->nlmsg_type == RTM_DELNEIGH)
		return MONITOR_NEIGH;
	return head->ndm_state & NUD_PERMANENT ? MONITOR_NEIGH : 0;
}

unsigned
monitor_read(const struct nlmsghdr *h)
{
	struct addr added;

	switch (h->nlmsg_type) {
	case RTM_NEWLINK:
	case RTM_DELLINK:
		return MONITOR_LINK;
	case RTM_NEWADDR:
		return addr_from_message(h, &added) && added.floats
			       ? 0
			       : MONITOR_ADDR;
	case RTM_DELADDR:
		return MONITOR_ADDR;
	case RTM_NEWROUTE:
	case RTM_DELROUTE:
		return MONITOR_ROUTE;
	case RTM_NEWNEIGH:
	case RTM_DELNEIGH:
		return neigh_changes(h);
	case RTM_NEWRULE:
	case RTM_DELRULE:
		return MONITOR_RULE;
	case RTM_NEWNETCONF:
		return MONITOR_SETTINGS;
	default: /* the kernel has many other types */
		return 0;
	}
}

static unsigned
read_one(const struct monitor *m, const void *buf, ssize_t n)
{
	const struct nlmsghdr *h = buf;
	unsigned changes = 0;
	int len = (int)n;

	if (!is_rtnetlink(m->what))
		return m->what;
	for (; mnl_nlmsg_ok(h, len); h = mnl_nlmsg_next(h, &len))
		changes |= monitor_read(h);
	return changes;
}

unsigned
monitor_drain(struct monitor *m)
{
	char buf[RECEIVE_MAX] __attribute__((aligned(8)));
	unsigned changes = 0;

	for (unsigned i = 0; i < MONITOR_READS_MAX; i++) {
		struct sockaddr_nl from = { 0 };
		socklen_t from_len = sizeof(from);
		ssize_t n = recvfrom(m->fd, buf, sizeof(buf), MSG_TRUNC,
				     (struct sockaddr *)&from, &from_len);

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0 && errno == ENOBUFS) {
			changes = m->what;
			continue;
		}
		if (n < 0)
			break; /* nothing is left */
		if (from.nl_pid != 0)
			continue; /* not from the kernel */
		changes |=
			(size_t)n > sizeof(buf) ? m->what : read_one(m, buf, n);
	}
	return changes & m->what;
}
