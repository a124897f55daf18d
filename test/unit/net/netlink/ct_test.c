/* ct_test.c - deleting tracked connections while clients open new ones. */
#include "net/netlink/ct.h"

#include <arpa/inet.h>
#include <sched.h>
#include <unistd.h>

#include "test/t.h"

#define OLD_END 0x7f000002
#define NEW_END 0x7f000003
#define LEAD_TO(end)                                                           \
	"nft 'flush ruleset; add table t; add chain t c { type nat hook "      \
	"output priority 0; }; add rule t c udp dport 9 dnat to " end "'"

static void
send_from(int fd)
{
	const struct sockaddr_in to = {
		AF_INET, htons(9), .sin_addr = { htonl(INADDR_LOOPBACK) }
	};

	EQ(sendto(fd, "x", 1, 0, (const void *)&to, sizeof(to)), 1);
}

static bool
is_old(void *ctx, const struct ct_flow *f)
{
	(void)ctx;
	return f->to == OLD_END;
}

/* Between the dump and the deletion, the client's port leads to another end. */
static bool
reuse_port(void *ctx, const struct ct_flow *f)
{
	struct err e;

	if (!is_old(NULL, f))
		return false;
	EQ(ct_forget(is_old, NULL, &e), 0);
	EQ(system(LEAD_TO("127.0.0.3")), 0);
	send_from(*(const int *)ctx);
	return true;
}

static bool
count_new(void *ctx, const struct ct_flow *f)
{
	OK(!is_old(NULL, f));
	*(int *)ctx += f->to == NEW_END;
	return false;
}

T(a_new_connection_from_the_same_port_is_not_deleted)
{
	int fd, count = 0;
	struct err e;

	t_needs_program("nft");
	t_unshare(CLONE_NEWNET);
	EQ(system("ip link set lo up"), 0);
	if (system(LEAD_TO("127.0.0.2")) != 0)
		T_SKIP("nftables", "this kernel has no nftables");
	fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	send_from(fd);
	EQ(ct_forget(reuse_port, &fd, &e), 0);
	EQ(ct_forget(count_new, &count, &e), 0);
	EQ(count, 1);
	EQ(close(fd), 0);
}
