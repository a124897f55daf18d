/*
 * net_item.h - the information that a node gets about the networks that it is
 * attached to: one item for the network, and one for each node, service and
 * task on it. Each item is made from a single object of the tables, so a change
 * of that object shows which items changed for which nodes.
 *
 * A node gets a network's items while its own object has an attachment to it.
 */
#ifndef CORE_MODEL_NET_ITEM_H
#define CORE_MODEL_NET_ITEM_H

#include "core/model/objects.h"

struct net_network {
	const char *name;
	const char *subnet;  /* CIDR */
	const char *gateway; /* address */
	uint64_t vni;
	uint64_t mtu; /* as requested; 0: the underlay's, minus the overhead */
	bool ingress, internal, encrypted;
};
struct net_node {
	const char *addr;      /* CIDR, of its load balancer */
	const char *data_addr; /* for VXLAN */
	uint64_t mtu;	       /* of its underlay; 0: unknown */
	uint64_t esp_epoch;    /* of its IPsec security associations; 0: none */
	const char *hostname;
};
struct net_service {
	const char *name;
	const char *vip;	/* address; empty in mode dnsrr */
	struct strings aliases; /* on this network */
	/* The published ports; only on the ingress network. Ports with access
	 * limits (port.h) and ports with a mesh_port have separate lists. */
	LIST_OF(struct port_config) ports, limited_ports, shared_ports;
	struct proxy_service *routed; /* only on PROXY_NETWORK */
	int balance;	   /* of these: enum balance; 0: round robin */
	bool is_compose;   /* it uses Compose mode */
	bool is_single;	   /* and one replica */
	const char *stack; /* or empty */
	/* Connections wait while its tasks are replaced: see view_hold.c. */
	bool may_hold;
};
enum net_task_state {
	NET_TASK_THERE = 1, /* has an address, gets no connections */
	NET_TASK_UP,	    /* runs, is healthy, gets connections */
	NET_TASK_DRAINING,  /* runs, gets no new connections */
};
struct net_task {
	const char *node_id;
	const char *service_id;
	const char *addr; /* CIDR */
	int state;	  /* enum net_task_state */
	const char *name; /* SERVICE.SLOT.ID */
	/* Other DNS names on this network: the container's short ID, the
	 * hostname if one was set, and STACK-SERVICE-SLOT; for an attachment,
	 * its aliases. */
	struct strings names;
	/* Only on the ingress network: the service's ports when the task was
	 * created. An update may map a published port to another target
	 * port. */
	LIST_OF(struct port_config) ports;
	struct route_specs routes; /* likewise; see routes_ports() */
	bool is_unproved;	   /* see struct task_status */
	/* In Compose mode: the task has started but is not healthy yet. It gets
	 * connections as long as no task of its service is up. */
	bool is_early;
	bool is_starting; /* the same in either meaning; only for DNS */
	/* With Compose's rules: the task is not a restart, and it either
	 * replaces a task or has a health check. Connections are held for a
	 * while as it starts. */
	bool is_awaited;
};
/* A placeholder in a task's DNS name for the host name of its node. */
#define NET_NODE_MARK "{}"

struct net_item {
	int type; /* enum object_type of the source object */
	const char *network_id;
	const char *id; /* of the source object */
	/* Only the one for type is set. */
	struct net_network *network;
	struct net_node *node;
	struct net_service *service;
	struct net_task *task;
	/* The same on PROXY_NETWORK: see proxy/proxy.h. */
	struct proxy_settings *proxy;
	struct site_cert *cert;
};
struct net_items {
	struct net_item *v;
	uint32_t count;
};

extern const struct type net_item_type;

/* How items are made from the objects of one type: see struct object_traits. */
struct item_source {
	/* Returns the networks on which object may have an item, allocated in a
	 * or borrowed from object. */
	struct strings (*networks)(const void *object, struct arena *a);
	/* Makes the object's item on that network. Returns false if there is
	 * none. */
	bool (*make)(const void *object, const char *network_id,
		     struct arena *a, struct net_item *ret);
	/* Returns whether a received item has the part for its type. */
	bool (*is_whole)(const struct net_item *i);
};
extern const struct item_source network_items, node_items, service_items,
	task_items;

/* Makes the item of object (may be NULL) on a network. Returns false if there
 * is none. ret points into a and object. */
bool net_item_of(enum object_type type, const void *object,
		 const char *network_id, struct arena *a, struct net_item *ret);
/* Returns the networks on which object may have an item, allocated in a or
 * borrowed from object. */
struct strings net_item_networks(enum object_type type, const void *object,
				 struct arena *a);

/* Reads what model_pack() wrote. The item is complete and its IDs fit a key;
 * its other strings are not checked. Everything is allocated in a. Fails with
 * -EINVAL. */
int net_item_unpack(const void *p, size_t len, struct arena *a,
		    struct net_item *ret, struct err *e);
/* Checks an unpacked item. Returns 0 or -EINVAL. */
int net_item_check(const struct net_item *i, struct err *e);
/* Returns the hash of the packed bytes; never 0. */
uint64_t net_item_hash(const void *packed, size_t len);
/* "TYPE/NETWORK/ID" identifies an item, also after it was removed. */
#define NET_ITEM_KEY_MAX 64
void net_item_key(const struct net_item *i, char ret[NET_ITEM_KEY_MAX]);

/* Returns whether tasks of this spec join the routing mesh: for an ingress port
 * of the endpoint, or for a route. */
bool endpoint_uses_ingress(const struct endpoint_spec *e,
			   const struct task_spec *t);
/* Returns whether routes lead to the ports of the tasks' hosts instead. Such a
 * task has an item without an address on PROXY_NETWORK. */
bool endpoint_routes_to_host(const struct endpoint_spec *e,
			     const struct task_spec *t);

#endif
