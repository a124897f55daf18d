/*
 * xfrm_test.c - IPsec associations and policies on a real kernel: sets them and
 * reads them back. Each test has its own namespace. Skipped without root or
 * IPsec.
 */
#include <errno.h>
#include <sys/socket.h>

#include "net/netlink/xfrm.h"
#include "test/unit/net/netlink/wire.h"

/* ---- associations and policies ------------------------------------------- */

struct ipsec {
	uint32_t spi;
	int count;
	struct xfrm_sa sa;
	struct xfrm_policy policy;
};

static bool
note_sa(void *ctx, const struct xfrm_sa *sa)
{
	struct ipsec *x = ctx;

	x->count++;
	x->sa = *sa;
	return true;
}

static bool
note_policy(void *ctx, const struct xfrm_policy *p)
{
	struct ipsec *x = ctx;

	x->count++;
	x->policy = *p;
	return true;
}

static void
needs_esp(void)
{
	t_needs_program("ip");
	if (system("ip xfrm state add src 192.0.2.1 dst 192.0.2.9 proto esp "
		   "spi 4096 aead 'rfc4106(gcm(aes))' 0x$(printf %040d 1) "
		   "128") != 0)
		T_SKIP("esp", "this kernel has no ESP");
	EQ(system("ip xfrm state flush"), 0);
}

/* Two peers happen to have the same SPI, and the association of one exists
 * already. */
static void
stays_its_own(struct nl *nl, const struct xfrm_sa *sa, const char *from,
	      const char *other)
{
	struct xfrm_sa late = *sa;
	struct ipsec x = { 0 };
	struct err e;

	late.source = ip(other);
	late.life_s = 5;
	EQ(xfrm_sa_add(nl, &late, &e), -EEXIST);
	EQ(xfrm_sa_update(nl, &late, &e), -EEXIST);
	OK(strstr(e.msg, from) != NULL && strstr(e.msg, other) != NULL);
	must(xfrm_sa_each(nl, sa->reqid, note_sa, &x, &e), &e);
	EQ(x.sa.life_s, 0);
	OK(same_ip(&x.sa.source, &sa->source));
}

static void
sa_life(struct nl *nl, const char *from, const char *to, bool esn)
{
	struct xfrm_sa sa = { .source = ip(from),
			      .target = ip(to),
			      .spi = 0xabcd1234,
			      .reqid = 0xD0C4E3,
			      .esn = esn,
			      .mark = 0x10,
			      .mask = 0xf0 };
	struct ipsec x = { 0 };
	struct err e;

	memset(sa.key, 7, sizeof(sa.key));
	EQ(xfrm_sa_update(nl, &sa, &e), -ESRCH);
	must(xfrm_sa_add(nl, &sa, &e), &e);
	EQ(xfrm_sa_add(nl, &sa, &e), -EEXIST);
	sa.life_s = 1000;
	must(xfrm_sa_update(nl, &sa, &e), &e);
	must(xfrm_sa_each(nl, 0xD0C4E3, note_sa, &x, &e), &e);
	EQ(x.sa.life_s, 1000);
	sa.life_s = 0;
	x.count = 0;
	must(xfrm_sa_update(nl, &sa, &e), &e);
	must(xfrm_sa_each(nl, 0xD0C4E3, note_sa, &x, &e), &e);
	EQ(x.count, 1);
	EQ(x.sa.life_s, 0);
	/* the kernel does not report the key */
	memset(sa.key, 0, sizeof(sa.key));
	EQ(x.sa.spi, sa.spi);
	EQ(x.sa.reqid, sa.reqid);
	EQ(x.sa.esn, sa.esn);
	EQ(x.sa.mark, sa.mark);
	EQ(x.sa.mask, sa.mask);
	OK(same_ip(&x.sa.source, &sa.source));
	OK(same_ip(&x.sa.target, &sa.target));
	must(xfrm_sa_each(nl, 1, note_sa, &x, &e), &e);
	EQ(x.count, 1);
	stays_its_own(nl, &sa, from,
		      ip_is_v4(&sa.source) ? "192.0.2.77" : "2001:db8::77");
	must(xfrm_sa_delete(nl, &sa, &e), &e);
	EQ(xfrm_sa_delete(nl, &sa, &e), -ESRCH);
	must(xfrm_sa_each(nl, 0xD0C4E3, note_sa, &x, &e), &e);
	EQ(x.count, 1);
}

static void
policy_life(struct nl *nl, const char *from, const char *to)
{
	struct xfrm_policy p = { .source = ip(from),
				 .target = ip(to),
				 .port = 4789,
				 .mark = 0xD0C4E3,
				 .mask = UINT32_MAX,
				 .reqid = 0xD0C4E3,
				 .spi = 0xabcd1234 };
	struct ipsec x = { 0 };
	struct err e;

	must(xfrm_policy_set(nl, &p, &e), &e);
	p.spi = 0xabcd1235;
	must(xfrm_policy_set(nl, &p, &e), &e);
	must(xfrm_policy_each(nl, 0xD0C4E3, note_policy, &x, &e), &e);
	EQ(x.count, 1);
	EQ(x.policy.spi, p.spi);
	EQ(x.policy.port, p.port);
	EQ(x.policy.reqid, p.reqid);
	EQ(x.policy.mark, p.mark);
	EQ(x.policy.mask, p.mask);
	OK(same_ip(&x.policy.source, &p.source));
	OK(same_ip(&x.policy.target, &p.target));
	must(xfrm_policy_delete(nl, &p, &e), &e);
	EQ(xfrm_policy_delete(nl, &p, &e), -ENOENT);
}

static void
block_life(struct nl *nl, const char *any)
{
	struct xfrm_policy p = { .source = ip(any),
				 .target = ip(any),
				 .port = 4789,
				 .source_port = 789,
				 .blocks = true };
	struct ipsec x = { 0 };
	struct err e;

	must(xfrm_policy_set(nl, &p, &e), &e);
	must(xfrm_policy_set(nl, &p, &e), &e);
	must(xfrm_policy_each(nl, 1, note_policy, &x, &e), &e);
	EQ(x.count, 1);
	OK(x.policy.blocks);
	EQ(x.policy.port, 4789);
	EQ(x.policy.source_port, 789);
	OK(same_ip(&x.policy.source, &p.source));
	must(xfrm_policy_delete(nl, &p, &e), &e);
	EQ(xfrm_policy_delete(nl, &p, &e), -ENOENT);
}

static struct nl *
open_ipsec(void)
{
	const int fd =
		socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_XFRM);
	struct nl *nl = NULL;
	struct err e;

	if (fd < 0)
		T_SKIP("esp", "this kernel has no IPsec");
	close(fd);
	must(nl_open(NETLINK_XFRM, &nl, &e), &e);
	return nl;
}

T(ipsec_associations_are_added_and_removed)
{
	struct nl *nl;

	ns_host();
	needs_esp();
	nl = open_ipsec();
	sa_life(nl, "192.0.2.1", "192.0.2.2", false);
	sa_life(nl, "192.0.2.1", "192.0.2.2", true);
	sa_life(nl, "2001:db8::1", "2001:db8::2", true);
	nl_close(nl);
}

T(ipsec_policies_are_added_changed_and_removed)
{
	struct nl *nl;

	ns_host();
	nl = open_ipsec();
	policy_life(nl, "192.0.2.1", "192.0.2.2");
	policy_life(nl, "2001:db8::1", "2001:db8::2");
	block_life(nl, "0.0.0.0");
	block_life(nl, "::");
	nl_close(nl);
}
