/* netns.c - runs code in another network namespace; see netns.h. */
#include <errno.h>
#include <fcntl.h>
#include <libmnl/libmnl.h>
#include <linux/net_namespace.h>
#include <linux/rtnetlink.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/check.h"
#include "net/netlink/netns.h"
#include "net/netlink/nl.h"

int
netns_open(const char *path, struct err *e)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return err_set(e, -errno,
			       "Cannot open the network namespace %s: %s.",
			       path, strerror(errno));
	return fd;
}

int
netns_do(int netns_fd, int (*fn)(void *ctx, struct err *e), void *ctx,
	 struct err *e)
{
	int own = netns_open("/proc/thread-self/ns/net", e);
	int code;

	if (own < 0)
		return own;
	if (setns(netns_fd, CLONE_NEWNET) < 0) {
		code = -errno;
		close(own);
		return err_set(e, code, "Cannot enter a network namespace: %s.",
			       strerror(-code));
	}
	code = fn(ctx, e);
	/* Exit: continuing in the wrong namespace could change another
	 * network. */
	if (setns(own, CLONE_NEWNET) < 0)
		fatal("cannot go back to our own network namespace");
	close(own);
	return code;
}

struct opening {
	int protocol;
	struct nl *nl;
};

static int
open_here(void *ctx, struct err *e)
{
	struct opening *o = ctx;

	return nl_open(o->protocol, &o->nl, e);
}

int
nl_open_in(int netns_fd, int protocol, struct nl **ret, struct err *e)
{
	struct opening o = { .protocol = protocol };
	int code = netns_do(netns_fd, open_here, &o, e);

	if (code == 0)
		*ret = o.nl;
	return code;
}

static bool
has_value(int fd, const char *value)
{
	char text[64];
	ssize_t n = read(fd, text, sizeof(text) - 1);

	if (n <= 0)
		return false;
	text[n] = '\0';
	text[strcspn(text, "\n")] = '\0';
	return strcmp(text, value) == 0;
}

bool
sysctl_is(const char *name, const char *value)
{
	char path[NL_PATH_MAX];
	bool is;
	int fd;

	check(snprintf(path, sizeof(path), "/proc/sys/%s", name) <
	      (int)sizeof(path));
	fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	is = fd >= 0 && has_value(fd, value);
	if (fd >= 0)
		close(fd);
	return is;
}

int
sysctl_set(const char *name, const char *value, struct err *e)
{
	char path[NL_PATH_MAX];
	int fd, code = 0;

	check(snprintf(path, sizeof(path), "/proc/sys/%s", name) <
	      (int)sizeof(path));
	/* It is opened once: a lookup takes longer with each namespace. */
	fd = open(path, O_RDWR | O_CLOEXEC);
	if (fd < 0) { /* read-only, which is fine if it has the value */
		code = -errno;
		fd = open(path, O_RDONLY | O_CLOEXEC);
	}
	if (fd >= 0 && has_value(fd, value))
		code = 0;
	else if (code == 0 && pwrite(fd, value, strlen(value), 0) < 0)
		code = -errno;
	if (fd >= 0)
		close(fd);
	if (code < 0)
		return err_set(e, code, "Cannot set %s to %s: %s.", path, value,
			       strerror(-code));
	return 0;
}

struct setting {
	const char *name, *value;
};

static int
set_here(void *ctx, struct err *e)
{
	const struct setting *s = ctx;

	return sysctl_set(s->name, s->value, e);
}

int
sysctl_set_in(int netns_fd, const char *name, const char *value, struct err *e)
{
	struct setting s = { name, value };

	return netns_do(netns_fd, set_here, &s, e);
}

static bool
keep_id(void *ctx, const struct nlmsghdr *h)
{
	const size_t extra = sizeof(struct rtgenmsg);
	uint32_t id;

	if (h->nlmsg_type == RTM_NEWNSID &&
	    h->nlmsg_len >= mnl_nlmsg_size(extra) &&
	    nl_get_u32(nl_attr(h, extra, NETNSA_NSID), &id))
		*(int *)ctx = (int)id;
	return false;
}

int
netns_id(struct nl *nl, int netns_fd, struct err *e)
{
	const struct rtgenmsg g = { .rtgen_family = AF_UNSPEC };
	struct nl_room room;
	struct nl_request *q = nl_room_begin(&room);
	int code, id = NETNSA_NSID_NOT_ASSIGNED;

	nl_type(q, RTM_GETNSID, 0);
	nl_extra(q, &g, sizeof(g));
	nl_put_u32(q, NETNSA_FD, (uint32_t)netns_fd);
	code = nl_dump(nl, q, keep_id, &id, e);
	if (code < 0)
		return err_wrap(e, code, "Cannot identify a network namespace");
	if (id < 0)
		return err_set(e, -ENOENT,
			       "The network namespace has no ID (nsid) in the "
			       "current namespace.");
	return id;
}
