/*
 * link.h - creates, changes, reads and removes network devices (rtnetlink).
 *
 * nl is a NETLINK_ROUTE socket. It acts on the namespace that it was opened in
 * (nl_open_in()): indices, names and masters are those of that namespace unless
 * stated otherwise.
 *
 * The x_request() functions build a complete request, with type and flags, in
 * any empty nl_request, also in one of a batch. The other functions send a
 * request and wait for the answer. They return the kernel's -errno (-EEXIST,
 * -ENODEV, -EBUSY, -EPERM); the error text names the device.
 */
#ifndef NET_NETLINK_LINK_H
#define NET_NETLINK_LINK_H

#include "core/base/err.h"
#include "net/netlink/inet.h"
#include "net/netlink/nl.h"

#define LINK_ALIAS_MAX 160 /* our own limit; the kernel allows 255 */
#define LINK_NAME_MAX 16   /* including the NUL; the kernel's IFNAMSIZ */
#define MAC_LEN 6
#define LINK_HERE (-1) /* as netns_fd: the namespace of nl */

/* ---- reading devices ----------------------------------------------------- */

enum link_kind {
	LINK_OTHER, /* hardware, loopback and all other kinds */
	LINK_BRIDGE,
	LINK_VETH,
	LINK_VXLAN,
	LINK_VLAN,
	LINK_BOND,
};

struct link {
	int index;
	int master; /* 0: none */
	/* set up by the administrator; says nothing about the carrier */
	bool up;
	bool running; /* up, and with a carrier */
	bool has_arp; /* Ethernet that resolves its neighbours */
	bool loopback;
	bool isolated, learns; /* as a bridge port; see port.h */
	char name[LINK_NAME_MAX];
	/* empty if there is none or it is too long */
	char alias[LINK_ALIAS_MAX];
	enum link_kind kind;
	uint32_t mtu;
	/* zero if the device has none or one of another length */
	uint8_t mac[MAC_LEN];
	/*
	 * The device that this one is tied to: the other end of a veth, the
	 * parent of a VLAN or VXLAN device; 0: none. The index is valid in the
	 * namespace with the number netnsid (see netns_id()), or in nl's own if
	 * netnsid is -1.
	 */
	int iflink;
	int netnsid;
	struct { /* zero unless kind is LINK_VXLAN */
		uint32_t id;
		uint16_t port;
		uint16_t source_port; /* fixed source port; 0: varies by flow */
		struct ip local;      /* nl_ip_is_none(): any address */
		bool learning;
		bool proxy;
	} vxlan;
};

/* Returns the index, or -ENODEV. */
int link_find(struct nl *nl, const char *name, struct err *e);
int link_get(struct nl *nl, const char *name, struct link *ret, struct err *e);
int link_get_index(struct nl *nl, int index, struct link *ret, struct err *e);
/* Reads the other end of a veth pair, which must be in another namespace. */
int link_get_peer(struct nl *nl, const struct link *l, struct link *ret,
		  struct err *e);
/* Calls each() for every device until it returns false. */
int link_each(struct nl *nl, bool (*each)(void *ctx, const struct link *l),
	      void *ctx, struct err *e);
/* Parses a kernel message. Returns false if it is not a device with a name.
 * Pure. */
bool link_from_message(const struct nlmsghdr *h, struct link *ret);

/* ---- new devices --------------------------------------------------------- */

/* A bridge that only forwards: no multicast snooping, VLAN filtering or STP,
 * and no forward delay. It is up immediately. */
struct bridge {
	const char *name;
	uint8_t mac[MAC_LEN]; /* fixed, not taken from a port */
	uint32_t mtu;	      /* 0: the kernel's default */
};
void link_bridge_request(struct nl_request *q, const struct bridge *b);
int link_add_bridge(struct nl *nl, const struct bridge *b, struct err *e);

/*
 * One end of a veth pair. The kernel creates the far end first and can neither
 * bring it up nor give it a master in the same request: call link_change() in
 * its namespace afterwards. The pair has a carrier once both ends are up.
 */
struct veth_end {
	const char *name;
	int netns_fd; /* LINK_HERE or the end's namespace */
	/* near end only; index in the end's namespace; 0: none */
	int master;
	uint8_t mac[MAC_LEN]; /* zero: random */
	uint32_t mtu;	      /* 0: the kernel's default, 1500 */
	bool up;	      /* near end only */
};
struct veth {
	struct veth_end near, far;
};
void link_veth_request(struct nl_request *q, const struct veth *v);
int link_add_veth(struct nl *nl, const struct veth *v, struct err *e);

/*
 * A VXLAN device without learning and without a default destination: it drops
 * frames for which the FDB (neigh.h) has no entry. UDP checksums are on. Its
 * UDP socket stays in nl's namespace even if the device is created in another
 * one. The VNI must be free in nl's namespace (-EEXIST otherwise, whatever the
 * device's name is).
 */
struct vxlan {
	const char *name; /* in the namespace netns_fd */
	int netns_fd;	  /* LINK_HERE or the device's namespace */
	uint32_t id;	  /* the VNI, below 2^24 */
	uint16_t port;	  /* UDP destination port, in host byte order */
	/* Source port of all frames. 0: one port per flow, out of the range of
	 * ephemeral ports. */
	uint16_t source_port;
	struct ip local; /* all VTEPs have its family; none: any IPv4 */
	int underlay;	 /* index in nl's namespace; 0: chosen by route */
	bool proxy;	 /* answers ARP and ND from the neighbour table */
	/* sets DF in the outer header only if the inner one has it */
	bool inherit_df;
	uint8_t mac[MAC_LEN]; /* zero: random */
	uint32_t mtu;	      /* 0: the kernel's default */
	bool up;	      /* an underlay device must be up, too */
};
void link_vxlan_request(struct nl_request *q, const struct vxlan *v);
int link_add_vxlan(struct nl *nl, const struct vxlan *v, struct err *e);

/* ---- changes ------------------------------------------------------------- */

enum link_what {
	LINK_SET_UP = 1,
	LINK_SET_DOWN = 2, /* wins over LINK_SET_UP */
	LINK_SET_MTU = 4,
	LINK_SET_MAC = 8,
	LINK_SET_MASTER = 16,
	/* Older kernels fail with -EBUSY if the device is up. */
	LINK_SET_NAME = 32,
	LINK_SET_NETNS = 64,  /* moves the device; name is its name there */
	LINK_SET_ALIAS = 128, /* free text, kept by the kernel */
};
/* Several changes in one request, applied in the kernel's order. Everything
 * else stays as it is. */
struct link_change {
	int index;
	unsigned what; /* bits of enum link_what */
	uint32_t mtu;
	uint8_t mac[MAC_LEN];
	int master; /* 0: none */
	const char *name;
	const char *alias;
	int netns_fd;
};
void link_change_request(struct nl_request *q, const struct link_change *c);
int link_change(struct nl *nl, const struct link_change *c, struct err *e);
int link_up(struct nl *nl, int index, struct err *e);
int link_set_mtu(struct nl *nl, int index, uint32_t mtu, struct err *e);
int link_set_master(struct nl *nl, int index, int master, struct err *e);

/* Lets a bridge send frames back through the port that they came from. */
void link_hairpin_request(struct nl_request *q, int index);
int link_hairpin(struct nl *nl, int index, struct err *e);

int link_delete(struct nl *nl, const char *name, struct err *e);
void link_delete_request(struct nl_request *q, int index);
int link_delete_index(struct nl *nl, int index, struct err *e);

#endif
