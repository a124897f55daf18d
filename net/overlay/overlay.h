/*
 * overlay.h - this node's networks in the kernel. A thread changes the kernel's
 * configuration by netlink until it matches the desired state
 * (core/overlay/reconcile.h). It reads the configuration when another program
 * has changed it, and every 30 s.
 *
 * The network with VXLAN ID N has a namespace, bound to the file
 * RUN/netns/net-N. It contains the bridge "br0", the VXLAN device "vx0", for
 * the ingress network the link "leg0" to the host, and the tasks' veth ends,
 * named "sw" and the start of the task ID. Networks with many tasks have
 * further bridges (annex.c). A namespace is removed with the network's last
 * fact. It persists when the daemon exits, and the next daemon continues with
 * it.
 */
#ifndef NET_OVERLAY_OVERLAY_H
#define NET_OVERLAY_OVERLAY_H

#include "core/base/err.h"
#include "core/overlay/fact.h"
#include "core/overlay/path.h"
#include "net/overlay/lb.h"

/* The file of a network's namespace is RUN/DIR/PREFIXvni. */
#define OVERLAY_NETNS_DIR "netns"
#define OVERLAY_NETNS_PREFIX "net-"

struct overlay;

/* A report; sent from the overlay's thread. */
struct overlay_report {
	/* all facts up to here are in place, except failed */
	uint64_t generation;
	const struct fact *failed; /* valid during the call */
	const int *codes;	   /* one -errno for each */
	size_t failed_count;
	uint32_t esp_epoch; /* see overlay_esp_epoch() */
	/* smallest MTU of the routes to other nodes; 0: unknown */
	uint32_t path_mtu;
	/* load balancers on the ingress network that do not answer */
	const struct ip *cut;
	size_t cut_count;
	const struct path_flaw *flaws; /* of all paths that are not good */
	size_t flaw_count;
	bool tested; /* there are other nodes, and each has answered or is cut
		      */
};

struct overlay_config {
	const char *run; /* directory RUN */
	/* the egress bridge, which the ingress network's link is attached to */
	const char *bridge;
	enum lb_kind lb; /* a result of lb_choose() */
	/* Drivers that compute wrong transmit checksums within VXLAN; ends with
	 * NULL. Borrowed. */
	const char *const *bad_drivers;
	void (*report)(void *ctx, const struct overlay_report *r);
	/*
	 * Hands over the DNS sockets of a task, bound to 127.0.0.11 in its
	 * namespace; the callee owns them. udp is -1 if the task's resolver is
	 * removed. Called from the overlay's thread.
	 */
	void (*resolver)(void *ctx, const char *task_id, int udp, int tcp);
	/* Let those sockets outlive the daemon, and get them back from an
	 * earlier one. Both may be NULL. */
	void (*keep_dns)(void *ctx, const char *task_id, const int fds[2]);
	bool (*kept_dns)(void *ctx, const char *task_id, int ret_fds[2]);
	void *ctx;
};

/* Neither starts the thread nor reads anything before the first
 * overlay_want(). */
int overlay_open(const struct overlay_config *config, struct overlay **ret,
		 struct err *e);
/* Ends the thread. The kernel keeps the networks. o may be NULL. */
void overlay_close(struct overlay *o);
enum lb_kind overlay_lb(const struct overlay *o);
/*
 * The epoch of encrypted networks (core/overlay/fact.h), 0 if there are none.
 * Only valid before the first overlay_want(); after that, reports contain it.
 */
uint32_t overlay_esp_epoch(const struct overlay *o);

/*
 * The facts that are wanted from now on. They are sorted, and copied by
 * overlay_want(). changes is the difference to the previous call, or NULL if
 * unknown.
 */
struct overlay_wanted {
	const struct fact *facts;
	size_t count;
	const struct fact_changes *changes;
	uint64_t generation;
};
void overlay_want(struct overlay *o, const struct overlay_wanted *w);
/* Waits until all networks are removed, after overlay_want() with no facts.
 * Gives up after ms. Used by swarm leave. */
int overlay_wait_empty(struct overlay *o, int ms, struct err *e);

#endif
