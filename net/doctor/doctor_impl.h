/* doctor_impl.h - one run of the checks, shared by the files of net/doctor. */
#ifndef NET_DOCTOR_DOCTOR_IMPL_H
#define NET_DOCTOR_DOCTOR_IMPL_H

#include <stdatomic.h>

#include "core/protocol/host_check.h"
#include "net/doctor/doctor.h"
#include "net/netlink/nl.h"

struct doctor_run {
	struct arena arena;
	struct doctor_check_body order; /* in arena */
	struct findings_body found;	/* in arena; findings are appended */
	/* One for each peer of order, in the same order. */
	struct peer_finding *peers;
	const char *bridge, *root, *netns;
	struct nl *host; /* NETLINK_ROUTE in the host's namespace */
	const atomic_bool *stop;
};

/* Adds a finding. Copies the texts and truncates long ones. */
void doctor_found(struct doctor_run *run, enum finding_kind kind,
		  const char *what, const char *why);

/* paths.c: exchanges VXLAN packets with all peers in parallel. */
void doctor_check_paths(struct doctor_run *run);
/* ports.c: connects to each manager. */
void doctor_check_ports(struct doctor_run *run);
/* host.c: checks the host's whole network namespace, or parts of it. */
void doctor_check_host(struct doctor_run *run);
void doctor_check_sysctls(struct doctor_run *run);
void doctor_check_devices_forward(struct doctor_run *run);
void doctor_check_local_ports(struct doctor_run *run);
/* Returns the default route, as "via GATEWAY dev DEVICE", or NULL. */
const char *doctor_check_gateway(struct doctor_run *run);
#define DOCTOR_LINE_MAX 256
/* Reads the first line of a small file. Returns false if there is none. */
bool doctor_read_line(const char *path, char ret[DOCTOR_LINE_MAX]);
/* firewall.c */
void doctor_check_firewall(struct doctor_run *run);
void doctor_describe_firewall(struct doctor_run *run, struct firewall *ret);
/* root.c: the state directory's file system. Leaves the thread in its own mount
 * namespace. */
void doctor_check_root(struct doctor_run *run);
/* networks.c: the namespaces of the cluster's networks. Leaves the thread in
 * the last one. */
void doctor_check_networks(struct doctor_run *run);
/* kernel.c: features of the kernel. Leaves the thread in a new network
 * namespace. */
void doctor_check_kernel(struct doctor_run *run);
void doctor_check_encryption(struct doctor_run *run);
void doctor_check_cgroups_writable(struct doctor_run *run);
/* modprobe.c: returns the file that keeps the module from being loaded, or
 * NULL. root is "" for this host. */
const char *doctor_module_blocker(const char *root, const char *module,
				  struct arena *a);

/* ---- programs.c ---------------------------------------------------------- */

void doctor_try_runtime(struct doctor_run *run, const char *path);
/* pid is a container's first process. If its program or its supervisor is
 * stopped, returns the PIDs of all its stopped processes; else NULL. */
const char *doctor_stopped_processes(int64_t pid, struct arena *a);

#endif
