/*
 * access.h - the exceptions to two defaults: a published port obeys the host's
 * firewall, and a read-only mount of the API socket only reads.
 *
 * An entry for ports is "NAME:8080/tcp" or "NAME:5000-5100/udp", where the port
 * 0 stands for the ports that a host chooses. An entry for a socket is "NAME".
 * NAME is a service, or a container without a service.
 */
#ifndef CORE_MODEL_PROXY_ACCESS_H
#define CORE_MODEL_PROXY_ACCESS_H

#include "core/model/objects.h"

/* Cluster labels. Each is a comma-separated list of entries. */
#define LABEL_FIREWALL_BYPASS "swarm.firewall-bypass"
#define LABEL_SOCKET_WRITERS "swarm.socket-writers"

/* What was in use when the cluster was upgraded from a release before 0.8.0.
 * Each list is the initial value of its label, until a user sets that label. It
 * is separate from the labels because an upgrade does not change the spec. */
struct kept_access {
	int64_t upgrade_began_at; /* 0: it was not done by "swarm upgrade" */
	struct strings ports, sockets;
};

/* The ports of a Compose project's service about which nobody was asked,
 * because no host had a public address. */
struct unconfirmed_ports {
	struct strings entries;
	int64_t since; /* the last one was added */
};

/* From the leader to each node. */
struct access_orders {
	/* False until a leader has sent orders. The node then behaves as before
	 * 0.8.0, because it does not know the exceptions. */
	bool is_known;
	struct strings bypassing_ports, socket_writers;
	/* Ports that were published before the node joined, while no host had a
	 * public address. Only a node with such an address enforces this list:
	 * it admits only private sources to them. */
	struct strings unconfirmed_ports;
	/* The other unconfirmed ports. A node that gains a public address does
	 * not open them there. */
	struct strings earlier_ports;
};

extern const struct type kept_access_type, unconfirmed_ports_type,
	access_orders_type;

/* These return the entries that are in effect, in a. */
struct strings access_bypassing_ports(const struct cluster *c, struct arena *a);
struct strings access_socket_writers(const struct cluster *c, struct arena *a);
/* Returns the labels of c with those entries. */
struct kvs access_labels_in_effect(const struct cluster *c, struct arena *a);
/* Drops each list of c->kept_access whose label is among the given ones. */
void access_replace_kept(struct cluster *c, const struct kvs *labels);

/* Returns the name by which entries refer to the task. */
const char *access_name_of(const struct task *t);
bool access_has_port(const struct strings *entries, const char *name,
		     uint64_t port, int protocol);
/* Returns whether entries has one of the ports of entry. */
bool access_has_any_port(const struct strings *entries, const char *entry);
/* Checks the value of LABEL_FIREWALL_BYPASS. Fails with -EINVAL. */
int access_check_ports(const char *text, struct err *e);

struct port_range {
	const struct port_config *first;
	uint64_t last;
};
struct port_ranges {
	struct port_range *v;
	uint32_t count;
};
/* Adds p, which is borrowed. A port that follows a range extends it. */
void port_ranges_add(struct port_ranges *to, const struct port_config *p,
		     struct arena *a);
/* Returns "8080/tcp" or "5000-5100/udp". */
const char *port_range_text(const struct port_range *r, struct arena *a);
/* Appends an entry for each range. */
void access_add_ports(struct strings *entries, const char *name,
		      const struct port_ranges *ranges, struct arena *a);

#endif
