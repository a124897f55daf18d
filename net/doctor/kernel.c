/*
 * kernel.c - checks the kernel's features by using them in a namespace that
 * ends with the thread. This loads modules just as creating a network would.
 */
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <linux/netfilter.h>
#include <linux/netlink.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/vfs.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "exec/host/cgroups.h"
#include "exec/host/fence.h"
#include "exec/os/fs.h"
#include "net/doctor/doctor_impl.h"
#include "net/netlink/genl.h"
#include "net/netlink/link.h"
#include "net/netlink/nft/nft.h"
#include "net/netlink/xfrm.h"

#define PROBE_PORT 47890

static void
report_missing(struct doctor_run *run, const char *what, const char *module)
{
	doctor_found(run, FINDING_NO_FEATURE, what, module);
}

/* ---- devices --------------------------------------------------------- */

static void
check_devices(struct doctor_run *run, struct nl *nl)
{
	const struct bridge bridge = { .name = "b" };
	const struct veth veth = {
		.near = { .name = "v0", .netns_fd = LINK_HERE },
		.far = { .name = "v1", .netns_fd = LINK_HERE },
	};
	const struct vxlan vxlan = {
		.name = "x", .netns_fd = LINK_HERE, .id = 1, .port = PROBE_PORT
	};
	struct err e;

	if (link_add_bridge(nl, &bridge, &e) < 0)
		report_missing(run, "bridges", "bridge");
	if (link_add_veth(nl, &veth, &e) < 0)
		report_missing(run, "veth devices", "veth");
	if (link_add_vxlan(nl, &vxlan, &e) < 0)
		report_missing(run, "VXLAN", "vxlan");
}

/* ---- netfilter ------------------------------------------------------- */

/* Tries the features that the program's own tables use. */
static int
try_nftables(bool conntrack, struct err *e)
{
	const struct nft_hook post = { "nat", NF_INET_POST_ROUTING, 100 };
	const struct nft_hook filter = { "filter", NF_INET_FORWARD, 0 };
	owned(nft_freep) struct nft *n = nft_new("examined", NFT_BASE_BYTES);

	nft_table_renew(n);
	if (!conntrack) {
		nft_chain(n, "f", &filter);
		return nft_commit(n, e);
	}
	nft_chain(n, "p", &post);
	nft_rule(n, "p");
	nft_conntrack_state(n, 1);
	nft_masquerade(n);
	nft_rule_end(n);
	return nft_commit(n, e);
}

static void
check_netfilter(struct doctor_run *run)
{
	struct err e;

	if (try_nftables(false, &e) < 0) {
		report_missing(run, "nftables", "nf_tables");
		return;
	}
	/* Twice, in case the first attempt only loaded the modules.
	 * NOLINTNEXTLINE(misc-redundant-expression) */
	if (try_nftables(true, &e) < 0 && try_nftables(true, &e) < 0)
		report_missing(run,
			       "connection tracking and address translation in "
			       "nftables",
			       "nft_ct, nft_masq and nf_conntrack");
}

/* ---- IPVS, ESP ------------------------------------------------------- */

static void
check_ipvs(struct doctor_run *run)
{
	owned(nl_closep) struct nl *nl = NULL;
	uint16_t family;
	struct err e;

	if (nl_open(NETLINK_GENERIC, &nl, &e) < 0 ||
	    genl_family(nl, "IPVS", &family, &e) < 0)
		doctor_found(run, FINDING_NO_IPVS, NULL, NULL);
}

/* A module that is built into the kernel has no such file, and cannot be
 * blocked. */
static bool
is_loaded(const char *module, struct arena *a)
{
	return fs_exists(arena_printf(a, "/sys/module/%s/initstate", module));
}

/* why is NULL if ESP works. A module that was blocked after it had been loaded
 * works until the next boot. */
static void
report_esp(struct doctor_run *run, const char *why)
{
	static const char *const modules[] = { "xfrm_user", "esp4" };

	for (size_t i = 0; i < ARRAY_LEN(modules); i++) {
		const char *file =
			doctor_module_blocker("", modules[i], &run->arena);

		if (file != NULL && why != NULL) {
			doctor_found(run, FINDING_NO_ESP, file, why);
			return;
		}
		if (file != NULL && is_loaded(modules[i], &run->arena))
			doctor_found(run, FINDING_ESP_BLOCKED, file,
				     modules[i]);
	}
	if (why != NULL)
		doctor_found(run, FINDING_NO_ESP, NULL, why);
}

static void
check_esp(struct doctor_run *run)
{
	owned(nl_closep) struct nl *nl = NULL;
	struct xfrm_sa sa = { .spi = 4096, .reqid = 1, .key = { 1 } };
	struct err e;

	if (!ip_parse("192.0.2.1", &sa.source) ||
	    !ip_parse("192.0.2.2", &sa.target))
		return;
	if (nl_open(NETLINK_XFRM, &nl, &e) < 0)
		report_esp(run, "no xfrm");
	else
		report_esp(run, xfrm_sa_add(nl, &sa, &e) < 0 ? e.msg : NULL);
}

/* ---- file systems, cgroups ------------------------------------------- */

static void
check_overlayfs(struct doctor_run *run)
{
	long fd = syscall(SYS_fsopen, "overlay", 1 /* FSOPEN_CLOEXEC */);

	if (fd >= 0)
		close((int)fd);
	else if (errno == ENODEV)
		report_missing(run, "overlayfs", "overlay");
}

/* With v1, the top directory is a tmpfs, and usually read-only. */
void
doctor_check_cgroups_writable(struct doctor_run *run)
{
	static const char *const paths[] = {
		CGROUP_TOP,
		CGROUP_TOP "/cpu",
		CGROUP_TOP "/memory",
		CGROUP_TOP "/pids",
		CGROUP_TOP "/devices",
		CGROUP_TOP "/freezer",
	};
	struct statfs fs;

	for (size_t i = 0; i < ARRAY_LEN(paths); i++)
		if (statfs(paths[i], &fs) == 0 && (fs.f_flags & ST_RDONLY) &&
		    (fs.f_type == CGROUP_SUPER_MAGIC ||
		     fs.f_type == CGROUP2_SUPER_MAGIC))
			doctor_found(run, FINDING_CGROUPS_READ_ONLY, paths[i],
				     NULL);
}

static void
check_cgroups(struct doctor_run *run)
{
	static const char *const names[] = { "cpu", "memory", "pids" };
	struct err e;

	for (size_t i = 0; i < ARRAY_LEN(names); i++)
		if (!cgroup_has_controller(CGROUP_TOP, names[i]))
			doctor_found(run, FINDING_NO_CGROUP, names[i], NULL);
	doctor_check_cgroups_writable(run);
	if (fence_probe(&e) < 0)
		doctor_found(run, FINDING_NO_FENCE, NULL, e.msg);
}

void
doctor_check_kernel(struct doctor_run *run)
{
	owned(nl_closep) struct nl *nl = NULL;
	struct err e;

	check_overlayfs(run);
	check_cgroups(run);
	if (unshare(CLONE_NEWNET) < 0) {
		report_missing(run, "network namespaces",
			       "none: CONFIG_NET_NS");
		return;
	}
	if (nl_open(NETLINK_ROUTE, &nl, &e) < 0)
		doctor_found(run, FINDING_NO_CHECK, "devices", e.msg);
	else
		check_devices(run, nl);
	check_netfilter(run);
	check_ipvs(run);
	check_esp(run);
}

void
doctor_check_encryption(struct doctor_run *run)
{
	if (unshare(CLONE_NEWNET) < 0)
		report_esp(run, "no network namespace for the test");
	else
		check_esp(run);
}
