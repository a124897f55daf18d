/* overlay_impl.h - shared by the files of net/overlay only. Everything here
 * belongs to the overlay's thread. */
#ifndef NET_OVERLAY_OVERLAY_IMPL_H
#define NET_OVERLAY_OVERLAY_IMPL_H

#include "core/base/err.h"
#include "core/overlay/fact.h"
#include "core/overlay/reconcile.h"
#include "net/netlink/link.h"
#include "net/netlink/monitor.h"
#include "net/netlink/neigh.h"
#include "net/overlay/lb.h"
#include "net/overlay/overlay.h"

#define SPACE_BRIDGE "br0"
#define SPACE_VXLAN "vx0"
#define SPACE_LEG "leg0"
#define WAY_PRIORITY 100 /* of the policy rules for return routes */
/*
 * The kernel forgets a connection whose client has finished sending after a
 * minute. The answer may take longer, so the timeout is raised to that of idle
 * connections, in the networks' and the tasks' namespaces.
 */
#define HALF_CLOSED_SYSCTL "net/netfilter/nf_conntrack_tcp_timeout_close_wait"
#define HALF_CLOSED_S "432000"
#define SPACES_MAX 4096
#define OVERLAY_PATH_MAX 512
#define SENDERS_TABLE_MAX 32
#define UNDERLAY_ANY_MTU 65535 /* of a route without a configured MTU */

/* ---- net_namespace.c: the namespace of a network ------------------------- */

struct space_bridge {
	int link; /* device index; 0: does not exist */
	unsigned ports;
};
/* enough for the 4,093 task addresses of a node */
#define SPACE_BRIDGES_MAX 5

struct space {
	uint32_t vni;
	int netns_fd;
	int echo_fd;	      /* socket of echo.c; negative: none */
	struct nl *nl, *nf;   /* sockets in it: rtnetlink, netfilter */
	int bridge, vxlan;    /* device indices in it; 0: does not exist */
	uint8_t mac[MAC_LEN]; /* the bridge's */
	bool vxlan_good;      /* set by space_read() */
	/* set by space_read(): it has a link to the host */
	bool ingress;
	uint32_t leg, leg_bits; /* of that link, as in its FACT_SPACE */
	struct space_bridge bridges[SPACE_BRIDGES_MAX]; /* see annex.c */
	struct lb *lb;
	struct holding *holding;       /* of hold.c; NULL without HOLD facts */
	struct monitor *links, *rules; /* notify of changes by others */
};

/* An association that a policy uses for sending. */
struct esp_use {
	struct ip from, to;
	uint16_t port;
	uint32_t spi;
	bool lost; /* it is missing, and a new epoch has started since */
};

/* The host's part of encrypted networks. Opened with the first one. */
struct esp {
	const char *run;	     /* the directory RUN; borrowed */
	char path[OVERLAY_PATH_MAX]; /* file of the epoch */
	uint32_t epoch;		     /* see fact.h; 0: none */
	struct nl *xfrm;
	/* socket that owns the table, so that no other process can flush it */
	struct nl *live;
	bool no_live;	       /* the kernel has no owned tables */
	bool tried;	       /* ESP was tested successfully */
	struct monitor *ipsec; /* notifies of changes by others */
	struct esp_use *uses;
	size_t use_count, use_cap;
};

/* The firewall table for incoming VXLAN packets. Opened with the first
 * network. */
struct senders {
	char table[SENDERS_TABLE_MAX]; /* unique for each daemon on the host */
	struct nl *nf;
	struct monitor *rules; /* notifies of changes by others, in any table */
};

/* The VXLAN addresses of the other nodes, without duplicates. */
struct underlay {
	struct ip *v;
	size_t count, cap;
	uint32_t mtu; /* smallest MTU of the routes there; 0: no nodes yet */
	/* when a larger MTU takes effect; 0: none is pending */
	uint64_t raise_ms;
};

/* The load balancers of the other nodes, and which of them answer. */
struct echo {
	struct echo_peer *v;
	size_t count, cap;
	uint64_t due_ms; /* of the next echo_step() */
	/* set by echo_conclude(); see struct overlay_report */
	struct path_flaw *flaws;
	struct ip *cut;
	size_t flaw_count, cut_count;
	bool tested;
};

struct spaces {
	struct space **v; /* sorted by vni */
	size_t count, cap;
	char dir[OVERLAY_PATH_MAX];   /* directory of the namespaces' files */
	char host_leg[LINK_NAME_MAX]; /* the ingress link's end on the host */
	const char *bridge;	      /* the egress bridge */
	enum lb_kind lb;
	const char *const *bad_drivers;
	/* rtnetlink in the host's namespace; NULL until the thread starts */
	struct nl *host;
	struct senders senders;
	struct esp esp;
};

struct space *space_find(const struct spaces *s, uint32_t vni);
/* Opens the namespace unless it is open already. Returns -errno and sets *ret
 * to NULL if it does not exist or cannot be read. */
int space_open(struct spaces *s, uint32_t vni, struct space **ret,
	       struct err *e);
/* Frees x. The kernel keeps the namespace. */
void spaces_fini(struct spaces *s);

/* space_make() creates or repairs a network's namespace according to a SPACE
 * fact. */
int space_make(struct spaces *s, const struct fact *f, struct err *e);
int space_remove(struct spaces *s, uint32_t vni, struct err *e);
/* Reads the namespace's state as a SPACE fact, and sets the device indices in
 * x. */
int space_read(struct spaces *s, struct space *x, struct fact *ret,
	       struct err *e);
struct nft;
/* Commits n in the network's namespace. */
int space_commit(struct space *x, struct nft *n, struct err *e);
/* Calls each() for every network that has a namespace file. Closes open ones
 * without a file. */
int spaces_each(struct spaces *s, void (*each)(void *ctx, uint32_t vni),
		void *ctx, struct err *e);
void mac_of(const struct ip *ip, uint8_t ret[MAC_LEN]);
/* The reverse. Returns false if the MAC address does not have our form. */
bool ip_of(const uint8_t mac[MAC_LEN], struct ip *ret);

/* ---- entries.c: addresses and peers -------------------------------------- */

void entries_apply(struct spaces *s, struct reconcile_op **ops, size_t count);
int entries_read(struct space *x, struct facts *ret, struct err *e);

/* ---- rules.c: the network's own firewall table --------------------------- */

int rules_make(struct space *x, struct err *e);
/* Reads the SELF facts. Returns -ENOENT if the table is incomplete. */
int rules_read(const struct space *x, struct facts *ret, struct err *e);
/* Lets only the host use the gates of its proxy (core/overlay/gate.h). */
int rules_guard_gates(struct space *x, struct err *e);
void rules_apply(struct spaces *s, struct reconcile_op **ops, size_t count);

/* ---- callers.c: permitted destinations of tasks on the ingress network --- */

void callers_apply(struct spaces *s, struct reconcile_op **ops, size_t count);
int callers_read(struct space *x, struct facts *ret, struct err *e);

/* ---- hold.c: connections that wait for a service's next task ------------- */

void holds_apply(struct spaces *s, struct reconcile_op **ops, size_t count);
int holds_read(struct space *x, struct facts *ret, struct err *e);
/* Call holds_step() when holds_fd() is readable, and at holds_deadline(). */
int holds_fd(const struct space *x);		/* negative: none */
uint64_t holds_deadline(const struct space *x); /* UINT64_MAX: none */
void holds_step(struct space *x, uint64_t now_ms);
void holds_close(struct space *x); /* the kernel keeps its rules */

/* ---- resets.c: the connections of lost tasks ----------------------------- */

struct resets {
	struct facts known;  /* the wanted TASKs, and the PEERs that are lost */
	struct facts losses; /* PEERs and BACKENDs, for the next step */
	uint64_t due_ms;
};
/* whole: c->put has all facts. */
void resets_want(struct resets *r, const struct fact_changes *c, bool whole,
		 uint64_t now_ms);
/* Takes each operation after it was executed. */
void resets_see(struct resets *r, const struct reconcile_op *op,
		uint64_t now_ms);
void resets_step(struct resets *r, struct spaces *spaces, uint64_t now_ms);
uint64_t resets_deadline(const struct resets *r); /* UINT64_MAX: none */
void resets_fini(struct resets *r);

/* ---- senders.c: SENDER facts, on the host -------------------------------- */

void senders_apply(struct senders *s, struct reconcile_op **ops, size_t count);
int senders_read(struct senders *s, struct facts *ret, struct err *e);
void senders_close(struct senders *s);
/* Removes tables of older versions, which had other names and would drop
 * packets from nodes that they do not know. */
void senders_sweep(void);

/* ---- underlay.c: the routes to other nodes ------------------------------- */

/* whole: facts is the complete list; otherwise known nodes are kept. */
void underlay_want(struct underlay *u, const struct fact *facts, size_t count,
		   bool whole);
void underlay_measure(struct underlay *u, struct nl *host, uint64_t now_ms);
void underlay_fini(struct underlay *u);
/* Lets the kernel choose the source address of the SPACE facts among these if
 * the host is behind NAT. */
void underlay_adapt(struct nl *host, struct fact *facts, size_t count);

/* ---- echo.c: tests the data path to other nodes ------------------------- */

struct fact_changes;
/* whole: c->put has all facts. */
void echo_want(struct echo *p, const struct fact_changes *c, bool whole);
/* Reads answers, and sends the requests that are due. */
void echo_step(struct echo *p, struct spaces *s, uint64_t now_ms);
/* Returns true if the result has changed. */
bool echo_conclude(struct echo *p);
void echo_fini(struct echo *p);

/* ---- esp.c: the host's part of encrypted networks ------------------------ */

/* Restores the epoch from RUN if its associations still exist. */
void esp_open(struct esp *p, const char *run);
/* Closes all sockets. The kernel keeps everything except the owned table. */
void esp_close(struct esp *p);
/* Handle GUARD, STATE and POLICY facts. */
void esp_apply(struct esp *p, struct reconcile_op **ops, size_t count);
int esp_read(struct esp *p, struct facts *ret, struct err *e);

/* ---- esp_guard.c: drops unencrypted packets ------------------------------ */

/* Returns 1 if the rules exist, created by this or by another daemon. */
int esp_guard_exists(struct err *e);
int esp_guard(struct esp *p, const struct fact *f, struct err *e);
/* *ret_last is true if this was the last guard. */
int esp_unguard(struct esp *p, const struct fact *f, bool *ret_last,
		struct err *e);
int esp_read_guards(struct esp *p, struct facts *ret, struct err *e);
/* opens the socket unless it is open */
int esp_xfrm(struct esp *p, struct err *e);

/* ---- task.c: the tasks' interfaces --------------------------------------- */

int task_plug(struct spaces *s, const struct fact *f, struct err *e);
int task_unplug(struct spaces *s, const struct fact *f, struct err *e);
int task_way(const struct fact *f, bool add, struct err *e);
/* Reads the TASK and RETURN facts of a network from its devices. */
int tasks_read(struct space *x, struct facts *ret, struct err *e);

/* ---- annex.c: more tasks than a bridge has ports ------------------------- */

/* Applies c with the first bridge that has a free port as the master. */
int annex_take_port(struct space *x, struct link_change *c, struct err *e);
/*
 * For reading a network's ports, after space_read(). First annex_read() finds
 * the annexes. Then annex_count_port() is called with the master of each device
 * and returns false if that is no bridge of the network. Finally annex_sweep()
 * removes annexes without tasks.
 */
int annex_read(struct space *x, struct err *e);
bool annex_count_port(struct space *x, int master);
void annex_sweep(struct space *x);

/* ---- ipv6.c: IPv6 clients; all of it may fail ---------------------------- */

struct ip_net ipv6_net(const struct ip *v4);
struct neigh ipv6_neigh(int link, const struct ip *v4);
void ipv6_make(struct space *x); /* in the network's namespace */
void ipv6_plug(const struct fact *f, int netns_fd, const char *device);
/* nl is a socket in the task's namespace. Does nothing unless the task is on
 * the ingress network. */
void ipv6_way(struct nl *nl, const struct ip *balancer, uint32_t mark,
	      bool add);

/* ---- resolver.c: DNS in a task's namespace ------------------------------- */

struct resolver {
	struct fact fact;
	/* notifies of changes by others in its namespace */
	struct monitor *rules;
};
struct resolvers {
	/* tasks whose sockets were handed over, sorted by task */
	struct resolver *v;
	size_t count, cap;
	void (*put)(void *ctx, const char *task_id, int udp, int tcp);
	void (*keep)(void *ctx, const char *task_id, const int fds[2]);
	bool (*kept)(void *ctx, const char *task_id, int ret_fds[2]);
	void *ctx;
};
struct nft;
void marks_put(struct nft *n);
void client_ports_make(int netns_fd); /* see client_ports.c */
int resolver_add(struct resolvers *r, const struct fact *f, struct err *e);
void resolver_remove(struct resolvers *r, const struct fact *f);
/* For a connected process that ended while no daemon was running. Call before
 * its interface is removed. */
void resolver_forget(struct nl *nl, const char *plug, const struct fact *f);
void resolvers_read(struct resolvers *r, struct facts *ret);
void resolvers_fini(struct resolvers *r);

#endif
