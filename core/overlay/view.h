/*
 * view.h - the networks as this node sees them: the items that the managers
 * sent and the tasks that run here, and what follows from both: the facts that
 * the kernel must hold and the names that DNS answers with. Pure. Works without
 * a manager too.
 */
#ifndef CORE_OVERLAY_VIEW_H
#define CORE_OVERLAY_VIEW_H

#include "core/model/net_item.h"
#include "core/overlay/fact.h"
#include "core/overlay/path.h"

struct epoch_round;
struct names;
struct view;

/* All arguments are copied, here and below. egress_subnet is an IPv4 CIDR; the
 * last host address belongs to the ingress namespace. */
struct view *view_new(const char *node_id, const char *egress_subnet);
void view_free(struct view *v); /* v may be NULL */

/* ---- data from the managers --------------------------------------------- */

void view_put(struct view *v, const struct net_item *i);
void view_remove(struct view *v, const char *key); /* see net_item_key() */
void view_clear(struct view *v);
/* Before a full set of items: removes those that is_known() does not know. */
void view_keep(struct view *v, bool (*is_known)(void *ctx, const char *key),
	       void *ctx);
/*
 * The network was removed, or this node is no longer on it. It stays until the
 * last task here that uses it has ended, so that open connections can finish.
 */
void view_leave(struct view *v, const char *network_id);

struct view_settings {
	uint16_t data_path_port;
	uint64_t encryption; /* enum encryption */
	const struct esp_key *keys;
	size_t key_count;
};
void view_set(struct view *v, const struct view_settings *s);
/*
 * Whether a node responds, according to gossip. Tasks on a SILENT node get no
 * new connections if others can take them. Open connections to a DEAD node end
 * too, as soon as other tasks are running or the managers have orphaned the
 * task. Gossip alone never closes a connection.
 */
enum doubt { DOUBT_NONE, DOUBT_SILENT, DOUBT_DEAD };
void view_doubt(struct view *v, const char *node_id, enum doubt d);
/* The data path does not work to the nodes whose load balancers have these
 * addresses on the ingress network. They count as SILENT until the next call.
 */
void view_cut(struct view *v, const struct ip *balancers, size_t count);
/* Like view_cut(), for degraded paths. Those nodes still get connections. */
void view_flaws(struct view *v, const struct path_flaw *all, size_t count);
/* Returns how many nodes of view_cut() respond according to gossip. */
size_t view_cut_count(const struct view *v);
/* Returns true if the managers have sent an item about the node or a task on
 * it. */
bool view_has_node(const struct view *v, const char *node_id);
/* Returns true if a task of the service is up behind a port of the mesh. */
bool view_mesh_serves(const struct view *v, const char *service_id);

/*
 * While tasks of a service are replaced as planned, new TCP connections to it
 * wait instead of being refused. A hold begins with a change of the items, and
 * ends VIEW_HOLD_MS after the last one. Call view_tick() before view_changed(),
 * and at view_deadline() (UINT64_MAX: never).
 */
#define VIEW_HOLD_MS 30000
bool view_holds(const struct view *v, const char *service_id);
void view_tick(struct view *v, uint64_t now_ms);
uint64_t view_deadline(const struct view *v);

/*
 * Encodes the peers' epochs, and everything above except doubts and holds;
 * contains keys. An empty view has no encoding. view_unpack() replaces the
 * contents; for invalid data it returns -EINVAL and changes nothing.
 */
bool view_is_empty(const struct view *v);
void view_pack(struct view *v, struct buf *out);
int view_unpack(struct view *v, const void *p, size_t len, struct err *e);

/* ---- the epochs of encrypted networks: see epochs.h ---------------------- */

void view_own_epoch(struct view *v, uint32_t epoch);
void view_epochs_take(struct view *v, struct bytes packet);
void view_epochs_send(struct view *v, struct epoch_round *r);
uint64_t view_epochs_deadline(const struct view *v);

/* ---- the tasks of this node --------------------------------------------- */

/* The data that a task needs about one of its networks. */
struct view_network {
	const char *name; /* borrowed, until the network changes */
	uint32_t vni;
	bool internal, ingress;
};
/* Returns true if everything is known that a task on this network needs. */
bool view_network(const struct view *v, const char *network_id,
		  struct view_network *ret);
/*
 * Returns true if the task has no route out of the cluster, as far as is known:
 * all its networks are internal, apart from the ingress network, and it has no
 * host port.
 */
bool view_is_internal(const struct view *v, const struct task *t);

/* A task with a network namespace: that of pid, whose start time is born. */
struct view_task {
	const struct task *task; /* the view takes a reference */
	int32_t pid;
	uint64_t born;
};
void view_task_put(struct view *v, const struct view_task *t);
/* Its networks have changed. Does nothing if the view does not have it. */
void view_task_change(struct view *v, const struct task *t);
void view_task_remove(struct view *v, const char *task_id);

/* ---- results ------------------------------------------------------------ */

/* Returns true if anything has changed since the last view_facts(), and before
 * the first one. */
bool view_changed(const struct view *v);
/* The facts that the kernel must hold, sorted. Valid until the next call. */
const struct fact *view_facts(struct view *v, size_t *ret_count);
/* Returns the last result of view_facts(), ignoring later changes. */
const struct fact *view_last_facts(const struct view *v, size_t *ret_count);
/* The difference from the previous facts. Returns false if it is not known.
 * Valid as long as the facts. */
bool view_changes(const struct view *v, struct fact_changes *ret);
/*
 * Returns the DNS names for the tasks of this node, as a new reference that
 * another thread may use. Returns NULL if they have not changed since the last
 * call.
 */
struct names *view_names(struct view *v);
/* Generation of the facts that include, or will include, the current contents.
 * It grows with each change. */
uint64_t view_generation(const struct view *v);

/* The progress of the overlay thread: it has applied generation, except for the
 * failed facts. */
struct network_progress {
	uint64_t generation;
	const struct fact *failed;
	const int *codes; /* -errno for each */
	size_t failed_count;
	uint32_t esp_epoch; /* see fact.h; 0: none yet */
	/* lowest MTU of the routes to other nodes; 0: none yet */
	uint32_t path_mtu;
	const struct ip *cut; /* see view_cut() */
	size_t cut_count;
	const struct path_flaw *flaws;
	size_t flaw_count;
	bool tested; /* cut is known for all other nodes, and there are some */
};

/* A port of the routing mesh: this host answers, and forwards to the ingress
 * namespace. */
struct view_port {
	int protocol; /* enum port_protocol */
	uint16_t published;
	uint16_t in_mesh; /* see port_in_mesh() */
	const char *service_name;
	const char *host_ip; /* these two: see core/model/port.h */
	struct strings allow;
};
struct view_mesh {
	const struct view_port *v;
	size_t count;
	const char *leg;  /* address of the ingress namespace */
	uint64_t version; /* changes whenever the ports do */
};
/* As of the last view_facts(). Valid until the next one. */
struct view_mesh view_mesh(const struct view *v);

/* A node on the ingress network. Its strings are borrowed. */
struct view_peer {
	const char *id, *data_addr;
	enum doubt doubt; /* of gossip */
	enum path_state path;
};
struct view_peers {
	struct view_peer *v; /* sorted by ID; this node is among them */
	uint32_t count;
	uint16_t vxlan_port;
};
struct view_peers view_peers(struct view *v, struct arena *a);

/* All is borrowed, and empty if this node has no proxy. */
struct view_proxy_items {
	struct net_items tasks;	 /* that run and have routes, and nodes */
	struct net_items others; /* of PROXY_NETWORK */
	uint64_t hash;		 /* of the others */
	struct strings silent;	 /* the IDs of the nodes in doubt */
};
struct view_proxy_items view_proxy_items(struct view *v, struct arena *a);
/* Returns whether a service of its networks runs only on other nodes. */
bool view_needs_others(struct view *v);
/* Returns whether a task of this node has a route or a port of the mesh. */
bool view_serves_visitors(const struct view *v);
uint32_t view_first_gate(const struct view *v); /* an address: see gate.h */
/* Returns the subnet from which containers call this host. */
const char *view_containers(const struct view *v, struct arena *a);

#endif
