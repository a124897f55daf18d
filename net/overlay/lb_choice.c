/* lb_choice.c - selects the load balancer by testing it in a temporary
 * namespace. */
#include <errno.h>
#include <fcntl.h>
#include <linux/netlink.h>
#include <netinet/in.h>
#include <sched.h>
#include <string.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "net/netlink/link.h"
#include "net/overlay/lb_impl.h"

/* Addresses out of 192.0.2.0/24, reserved for documentation (RFC 5737). */
#define TRIAL_VIP UINT32_C(0xc0000201)
#define TRIAL_TASK UINT32_C(0xc0000202)

static void
keep_whole(void *ctx, const struct fact *f)
{
	if ((f->value.flags & FACT_BROKEN) == 0)
		facts_add(ctx, f);
}

/* Duplicates are removed: IPVS lists services by position among those of all
 * namespaces, and returns some of ours twice while others add theirs. */
static int
count_whole(struct lb *lb, size_t *ret, struct err *e)
{
	struct facts found = { 0 };
	int code = lb_read(lb, 1, keep_whole, &found, e);

	*ret = found.count > 0 ? facts_sort(found.v, found.count) : 0;
	mem_free(found.v);
	return code;
}

static int
balance(struct lb *lb, struct err *e)
{
	const struct lb_key keys[] = { { TRIAL_VIP, 0, 0 },
				       { TRIAL_VIP, 80, IPPROTO_TCP } };
	struct reconcile_op ops[4], *list[4];
	size_t count = 0, found = 0;
	int code;

	for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
		const struct lb_backend b = { TRIAL_TASK, keys[i].port, 1 };

		lb_to_fact(&ops[count++].fact, 1, &keys[i], NULL);
		lb_to_fact(&ops[count++].fact, 1, &keys[i], &b);
	}
	for (size_t i = 0; i < count; i++) {
		ops[i].verb = RECONCILE_ADD;
		list[i] = &ops[i];
	}
	lb_apply(lb, list, count);
	for (size_t i = 0; i < count; i++)
		if (ops[i].code < 0)
			return err_set(
				e, ops[i].code,
				"The kernel rejects a load balancer service "
				"(%s): %s. Are its kernel modules installed?",
				lb_name(lb->kind), strerror(-ops[i].code));
	code = count_whole(lb, &found, e);
	if (code == 0 && found != count)
		code = err_set(e, -EPROTO,
			       "The kernel does not keep the services of %s.",
			       lb_name(lb->kind));
	return code;
}

/* IPVS rejects backends in a namespace that never had an address. */
static int
loopback_up(struct err *e)
{
	owned(nl_closep) struct nl *nl = NULL;
	int code = nl_open(NETLINK_ROUTE, &nl, e);

	if (code == 0)
		code = link_find(nl, "lo", e);
	return code < 0 ? code : link_up(nl, code, e);
}

/* Runs in the temporary namespace. */
static int
try_here(enum lb_kind kind, struct err *e)
{
	struct lb *lb = NULL;
	int ns = netns_open("/proc/thread-self/ns/net", e);
	int code;

	if (ns < 0)
		return ns;
	code = loopback_up(e);
	if (code == 0)
		code = lb_open(kind, ns, &lb, e);
	if (code == 0)
		code = balance(lb, e);
	lb_close(lb);
	close(ns);
	return code;
}

static int
try_elsewhere(void *ctx, struct err *e)
{
	const enum lb_kind *kind = ctx;

	if (unshare(CLONE_NEWNET) < 0)
		return err_set(e, -errno,
			       "Cannot create a network namespace: %s.",
			       strerror(errno));
	return try_here(*kind, e);
}

static int
try_out(enum lb_kind kind, struct err *e)
{
	int own = netns_open("/proc/thread-self/ns/net", e);
	int code;

	if (own < 0)
		return own;
	code = netns_do(own, try_elsewhere, &kind, e);
	close(own);
	return code;
}

/* Checks for IPVS first, which needs no namespace. */
static bool
has_ipvs(void)
{
	owned(nl_closep) struct nl *nl = NULL;
	struct ipvs found;
	struct err why;

	return nl_open(NETLINK_GENERIC, &nl, &why) == 0 &&
	       ipvs_open(nl, &found, &why) == 0 && try_out(LB_IPVS, &why) == 0;
}

int
lb_choose(enum lb_kind asked, enum lb_kind *ret, struct err *e)
{
	int r = 0;

	*ret = asked;
	if (asked == LB_AUTO)
		*ret = has_ipvs() ? LB_IPVS : LB_NFT;
	else
		r = try_out(asked, e);
	if (r < 0)
		return err_wrap(e, r,
				"This kernel cannot balance load by %s; load "
				"its modules for that, or start with "
				"--load-balancer auto",
				lb_name(asked));
	return 0;
}
