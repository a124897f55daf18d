/* finding.c - see finding.h. */
#include "core/protocol/finding.h"

#include "core/base/str.h"
#include "core/codec/fields.h"

/* clang-format off */
#define THIS struct finding
TYPE(finding, "Finding",
	U64(kind, "Kind", 1, 0),
	STRING(what, "What", 2, 0),
	STRING(why, "Why", 3, 0));
#undef THIS

static const struct sentence sentences[FINDING_KIND_COUNT] = {
	[FINDING_NO_FEATURE] = { DOCTOR_PROBLEM, "kernel",
		"the kernel of {0} has no {1}",
		"Load its module (modprobe {2}); if there is none, install "
		"the distribution's package of extra kernel modules, or "
		"another kernel" },
	[FINDING_NO_IPVS] = { DOCTOR_NOTE, "kernel",
		"the kernel of {0} has no IPVS: nftables is used for load "
		"balancing instead",
		"Nothing needs to be done. To use IPVS, load its module "
		"(modprobe ip_vs) and restart the daemon" },
	[FINDING_NO_ESP] = { DOCTOR_NOTE, "kernel",
		"the kernel of {0} has no ESP ({2}): it cannot take part in "
		"encrypted networks",
		"Traffic between public addresses and such networks need the "
		"modules xfrm_user and esp4. Otherwise nothing needs to be "
		"done" },
	[FINDING_NO_CHECK] = { DOCTOR_NOTE, "host",
		"{1} of {0} could not be checked: {2}",
		"" },
	[FINDING_NO_CGROUP] = { DOCTOR_PROBLEM, "cgroups",
		"the cgroups of {0} have no {1} controller: those limits and "
		"reservations have no effect there",
		"Enable it at boot (kernel argument cgroup_enable={1}), "
		"or mount it" },
	[FINDING_NO_FORWARDING] = { DOCTOR_PROBLEM, "forwarding",
		"{0} does not forward packets (net.ipv4.ip_forward is 0): "
		"tasks there cannot reach the outside, and published ports do "
		"not respond",
		"sysctl -w net.ipv4.ip_forward=1; then remove the setting in "
		"/etc/sysctl.conf or /etc/sysctl.d that disables it" },
	[FINDING_FORWARD_DROPS] = { DOCTOR_PROBLEM, "firewall",
		"the firewall of {0} drops forwarded packets: {1} has the "
		"policy drop, and no rule in that table accepts {2}, which the "
		"tasks' packets go through",
		"With ufw: ufw route allow in on {2} && ufw route allow out on "
		"{2}; else add rules that accept packets from and to the "
		"interface {2}" },
	[FINDING_FORWARD_REJECTS] = { DOCTOR_PROBLEM, "firewall",
		"the firewall of {0} rejects forwarded packets: {1} ends with "
		"a rule that rejects all, and no rule in that table accepts "
		"{2}, which the tasks' packets go through",
		"With firewalld: firewall-cmd --permanent --zone=trusted "
		"--add-interface={2} && firewall-cmd --reload; else add rules "
		"that accept packets from and to the interface {2}, as \"swarm "
		"node add --open-firewall HOST\" does for iptables" },
	[FINDING_NO_LAYERS] = { DOCTOR_PROBLEM, "storage",
		"{0} cannot mount the layers of images in {1}: {2}",
		"Put --root on a file system that overlayfs supports: "
		"ext4, btrfs, or xfs made with ftype=1; not NFS" },
	[FINDING_CGROUPS_READ_ONLY] = { DOCTOR_PROBLEM, "cgroups",
		"{1} is read-only on {0}: no task can start there",
		"mount -o remount,rw {1}; a container that runs the daemon "
		"must be privileged" },
	[FINDING_DISK_FULL] = { DOCTOR_PROBLEM, "storage",
		"the disk that holds {1} on {0} is full ({2}): it gets no new "
		"tasks",
		"On that host, \"swarm df\" shows what uses the space, and "
		"\"swarm image prune -a\" and \"swarm container prune\" free "
		"some" },
	[FINDING_DISK_NEARLY_FULL] = { DOCTOR_NOTE, "storage",
		"the disk that holds {1} on {0} is nearly full ({2})",
		"On that host, \"swarm df\" shows what uses the space" },
	[FINDING_BRIDGE_FILTERED] = { DOCTOR_PROBLEM, "networks",
		"the kernel of {0} treats bridged packets of the network in {1} "
		"as routed ones (bridge-nf-call-iptables is 1): connections to "
		"services time out",
		"swarm resets it within half a minute; if it comes back, "
		"look for a program that sets it in all namespaces" },
	[FINDING_CONNTRACK_FULL] = { DOCTOR_PROBLEM, "conntrack",
		"{0} is tracking {1} possible connections: new ones are "
		"dropped",
		"Raise net.netfilter.nf_conntrack_max above that, for example: "
		"sysctl -w net.netfilter.nf_conntrack_max=1048576" },
	[FINDING_BAD_OFFLOAD] = { DOCTOR_PROBLEM, "offload",
		"{1} of {0} has the driver {2}, which is known to send "
		"wrong checksums inside VXLAN, and its transmit checksum "
		"offload is on",
		"ethtool -K {1} tx off" },
	[FINDING_NO_DATA_ADDR] = { DOCTOR_PROBLEM, "vxlan",
		"the data path address {1} of {0} is not on any of its "
		"interfaces",
		"Run \"swarm leave\" there, and join again with "
		"--data-path-addr set to one of its addresses" },
	[FINDING_BEHIND_NAT] = { DOCTOR_NOTE, "nat",
		"{0} is behind NAT, with {1} outside and {2} inside: it cannot "
		"take part in encrypted networks",
		"To encrypt its traffic, connect the hosts through a tunnel "
		"such as WireGuard" },
	[FINDING_NO_PROBES] = { DOCTOR_PROBLEM, "vxlan",
		"{0} cannot send and receive VXLAN packets: {2}",
		"" },
	[FINDING_BUSY] = { DOCTOR_PROBLEM, "nodes",
		"{0} is already being checked for another client",
		"Try again in half a minute" },
	[FINDING_NO_REPLY] = { DOCTOR_PROBLEM, "tcp",
		"{0} cannot connect to {1}: {2}",
		"Check that a manager listens there, and allow TCP to that "
		"port; \"swarm node add --open-firewall MANAGER\" does that for "
		"ufw, firewalld and iptables" },
	[FINDING_LINK_MTU] = { DOCTOR_PROBLEM, "mtu",
		"{1} of {0}, which has its data path address, has an MTU of "
		"{2}: too small for an overlay network",
		"Give it an MTU of 1350 or more" },
	[FINDING_PORT_TAKEN] = { DOCTOR_PROBLEM, "ports",
		"{0} does not serve a published port: {2}",
		"" },
	[FINDING_PORT_HELD] = { DOCTOR_PROBLEM, "ports",
		"{1} of {0}, which every node needs, is in use by {2}",
		"Stop it, or let it use another port; swarm takes the port "
		"as soon as it is free" },
	[FINDING_MANAGER_PORT_HELD] = { DOCTOR_NOTE, "ports",
		"TCP port 2377 of {0} is in use by {2}: this node cannot "
		"become a manager with that port",
		"Stop it, or choose another port with --listen-addr if this "
		"node should become a manager" },
	[FINDING_NO_RUNTIME] = { DOCTOR_PROBLEM, "runtime",
		"{0} has lost its container runtime, {1}: no task can start "
		"there, and no health check runs",
		"Install that program again, or restart the daemon with "
		"another one as --runtime" },
	[FINDING_ROOT_READ_ONLY] = { DOCTOR_PROBLEM, "storage",
		"{0} cannot write to {1} ({2}): no task can start there",
		"See dmesg for errors of that disk; then repair its file "
		"system, and mount it for writing" },
	[FINDING_DEVICE_NOT_FORWARDING] = { DOCTOR_PROBLEM, "forwarding",
		"{0} does not forward packets from its interface {1}: "
		"published ports do not respond there",
		"sysctl -w net/ipv4/conf/{1}/forwarding=1" },
	[FINDING_NO_GATEWAY] = { DOCTOR_PROBLEM, "gateway",
		"the gateway of {0}, {1} on {2}, does not respond: clients on "
		"other networks get no response",
		"Check that router, and the default route (ip route)" },
	[FINDING_NO_LOCAL_PORTS] = { DOCTOR_PROBLEM, "ports",
		"{0} has only the ephemeral ports {2}, which is too few for "
		"its proxy",
		"sysctl -w net.ipv4.ip_local_port_range='32768 60999'" },
	[FINDING_RUNTIME_FAILS] = { DOCTOR_PROBLEM, "runtime",
		"the container runtime of {0}, {1}, does not run ({2}): no "
		"task can start there",
		"Install that program and its libraries again" },
	[FINDING_NO_SESSION] = { DOCTOR_PROBLEM, "session",
		"{0} is not connected to the managers: {2}",
		"Check its clock (timedatectl set-ntp true), and that a "
		"majority of managers is running; \"swarm doctor MANAGER\" "
		"tests the connection to one" },
	[FINDING_ROOT_REPLACED] = { DOCTOR_PROBLEM, "storage",
		"{1} on {0} was mounted or unmounted after the daemon started",
		"Mount the right disk and restart the daemon; add that disk to "
		"/etc/fstab, so that the daemon waits for it" },
	[FINDING_ESP_BLOCKED] = { DOCTOR_PROBLEM, "kernel",
		"{1} on {0} blocks the kernel module {2}: encrypted networks "
		"will not start there after the next reboot",
		"Remove the line for {2} from that file. If it is there to "
		"mitigate a vulnerability, update the kernel first" },
	[FINDING_NO_ADMISSION] = { DOCTOR_PROBLEM, "kernel",
		"{0} cannot apply its firewall to published ports, so they are "
		"closed to public addresses: {2}",
		"Install the kernel modules nft_dup_ipv4, sch_ingress, cls_u32 "
		"and act_mirred, and restart the daemon; or give each port an "
		"allow list" },
	[FINDING_USER_NAMESPACE] = { DOCTOR_PROBLEM, "kernel",
		"the daemon of {0} runs in a user namespace, as in an "
		"unprivileged LXC container, so no task can start there: {2}",
		"Use a virtual machine or a privileged container" },
	[FINDING_NO_FENCE] = { DOCTOR_NOTE, "kernel",
		"the kernel of {0} cannot enforce leases ({2}): if a "
		"container's supervisor is killed, a failover can leave two "
		"writers",
		"Nothing needs to be done unless volumes fail over "
		"automatically. If they do, use cgroup v2 and a kernel with "
		"CONFIG_CGROUP_BPF" },
};
/* clang-format on */

const struct sentence *
finding_sentence(const struct finding *f)
{
	return f->kind < FINDING_KIND_COUNT && sentences[f->kind].text != NULL
		       ? &sentences[f->kind]
		       : NULL;
}

void
finding_fill(struct buf *out, const char *text, const char *const words[3])
{
	for (const char *s = text; *s != '\0'; s++) {
		if (s[0] == '{' && s[1] >= '0' && s[1] <= '2' && s[2] == '}') {
			buf_puts(out, str_or(words[s[1] - '0'], "?"));
			s += 2;
		} else {
			buf_putc(out, *s);
		}
	}
}
