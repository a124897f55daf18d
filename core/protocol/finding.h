/* finding.h - the faults that a node can find on its host, and their
 * messages. */
#ifndef CORE_PROTOCOL_FINDING_H
#define CORE_PROTOCOL_FINDING_H

#include "core/codec/type.h"

#define DOCTOR_FINDINGS_MAX 64 /* per node */
#define DOCTOR_TEXT_MAX 256    /* bytes of what or why */

/* The problems that a node may find on its host. Values never change. The
 * comments say what the fields "what" and "why" of struct finding contain. */
enum finding_kind {
	FINDING_NO_FEATURE = 1, /* what: the kernel feature; why: its module */
	FINDING_NO_IPVS,
	FINDING_NO_ESP,		/* what: a file of modprobe.d, if any; why */
	FINDING_NO_CHECK,	/* what could not be checked, and why */
	FINDING_NO_CGROUP,	/* what: the controller */
	FINDING_NO_FORWARDING,	/* net.ipv4.ip_forward is 0 */
	FINDING_FORWARD_DROPS,	/* what: the chain; why: swarm's bridge */
	FINDING_CONNTRACK_FULL, /* what: "900 of 1000" */
	FINDING_BAD_OFFLOAD,	/* what: the device; why: its driver */
	FINDING_NO_DATA_ADDR,	/* what: an address that no device has */
	FINDING_NO_PROBES,	/* why VXLAN could not be tested */
	FINDING_BUSY,	  /* the node is being checked for another client */
	FINDING_NO_REPLY, /* what: "10.0.0.1:2377"; why */
	/* what: the device; why: its MTU, which is too small */
	FINDING_LINK_MTU,
	FINDING_PORT_TAKEN, /* why a published port does not work */
	/* what: "UDP port 7946"; why: the process using it */
	FINDING_PORT_HELD,
	/* why: the process using it; only managers need it */
	FINDING_MANAGER_PORT_HELD,
	/* As FORWARD_DROPS, but a final rule rejects. */
	FINDING_FORWARD_REJECTS,
	FINDING_NO_LAYERS,	   /* what: the directory; why */
	FINDING_BRIDGE_FILTERED,   /* what: the namespace of a network */
	FINDING_DISK_FULL,	   /* what: the directory; why: what is free */
	FINDING_DISK_NEARLY_FULL,  /* the same */
	FINDING_CGROUPS_READ_ONLY, /* what: the mount point */
	FINDING_BEHIND_NAT, /* what: the outer address; why: its own address */
	FINDING_NO_RUNTIME, /* what: its path */
	FINDING_ROOT_READ_ONLY,	       /* what: the directory; why */
	FINDING_DEVICE_NOT_FORWARDING, /* what: the device */
	FINDING_NO_GATEWAY,	       /* what: its address; why: the device */
	FINDING_NO_LOCAL_PORTS,	       /* why: net.ipv4.ip_local_port_range */
	FINDING_RUNTIME_FAILS,	       /* what: its path; why */
	FINDING_NO_SESSION,	       /* why */
	FINDING_ROOT_REPLACED,	       /* what: the directory */
	FINDING_ESP_BLOCKED,  /* what: a file of modprobe.d; why: the module */
	FINDING_NO_ADMISSION, /* why admitted packets cannot be passed on */
	FINDING_USER_NAMESPACE, /* why layers cannot be mounted in it */
	FINDING_NO_FENCE,	/* why the kernel cannot enforce leases */
	FINDING_KIND_COUNT,
};

/* A finding of one node. */
struct finding {
	uint64_t kind;		/* enum finding_kind */
	const char *what, *why; /* depend on kind; may be empty */
};
extern const struct type finding_type;

enum doctor_level { DOCTOR_OK = 1, DOCTOR_NOTE, DOCTOR_PROBLEM };

/* In text and advice, {0} stands for the host, {1} for what and {2} for why. */
struct sentence {
	enum doctor_level level;
	const char *check, *text, *advice;
};
/* Returns NULL for a kind that this release does not know. */
const struct sentence *finding_sentence(const struct finding *f);
/* Appends text with the words in the places of {0}, {1} and {2}. */
void finding_fill(struct buf *out, const char *text,
		  const char *const words[3]);

#endif
