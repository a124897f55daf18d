/*
 * egress.h - the tasks' access to the outside: a bridge with a gateway address,
 * one veth pair per task, masquerading, and host ports. Uses netlink and
 * nftables directly.
 */
#ifndef NET_EGRESS_EGRESS_H
#define NET_EGRESS_EGRESS_H

#include "core/base/err.h"
#include "core/node/node.h"
#include "core/overlay/fact.h"

struct egress;

#define EGRESS_NAME_MAX 16
/* Compose files often name subnets of 172.16.0.0/12, and hardly ever this
 * one. */
#define EGRESS_RARE_SUBNET "10.207.0.0/20"

/* Returns the bridge's name for a daemon with this run directory: "swarm0" for
 * /run/swarm, otherwise "swarm-" and digits derived from the path. Pure. */
void egress_name(const char *run, char ret[EGRESS_NAME_MAX]);

/*
 * Creates whatever is missing:
 * - the bridge and its address. An existing address is kept; otherwise it is
 *   from the first /20 of 172.20.0.0/14 and 10.200.0.0/13 that overlaps no
 *   address or route of this host. The search begins at the subnet "first" (may
 *   be NULL), and wraps around;
 * - local routes for the relay's source addresses (core/overlay/gate.h);
 * - forwarding from and to the bridge (forwarding.c);
 * - the isolation of tasks from each other (isolate.c);
 * - the table "swarm_NAME": masquerading, forwarding, port maps;
 * - two rules in the chain DOCKER-USER, if Docker has created that chain.
 *
 * *ret_subnet ("172.20.0.0/20") is valid as long as the egress.
 */
int egress_open(const char *name, const char *first, struct egress **ret,
		const char **ret_subnet, struct err *e);
/* Frees g and leaves the kernel's objects in place for running containers. g
 * may be NULL. */
void egress_close(struct egress *g);
/* Removes the bridge and the table (swarm leave). */
int egress_remove(struct egress *g, struct err *e);
/* The same without a daemon, for the bridge with this name. */
int egress_wipe(const char *name, struct err *e);
/* Creates them again with the same subnet (swarm init after a leave). Does
 * nothing if all exist. */
int egress_restore(struct egress *g, struct err *e);

/*
 * Sets the complete list of host ports. One nftables transaction replaces the
 * port maps. Each port is also held by a socket, listening (TCP) or bound
 * (UDP), so that no other program takes it, and to detect ports in use. For a
 * port in use, refused() is called with a sentence that names the program
 * holding it if /proc shows it; the other ports are still set up.
 */
void egress_ports(struct egress *g, const struct host_port *ports, size_t count,
		  void (*refused)(void *ctx, const struct host_port *p,
				  const char *why),
		  void *ctx);

/*
 * A public source reaches a port only if the host's input rules admit it,
 * unless the port bypasses the firewall or has an allow list. The other nodes
 * are exempt: this takes their addresses from all facts that this node wants.
 */
int egress_hosts(struct egress *g, const struct fact *facts, size_t count,
		 struct err *e);

/* Returns why admitted connections cannot be passed on, or NULL. Public sources
 * are then dropped. */
const char *egress_admission_error(const struct egress *g);

/* Refuses new TCP connections from other machines to the ports of the routing
 * mesh, and to those of the proxy if there is one. That lasts until
 * egress_accept() or the end of this process. Needs Linux 5.12. */
int egress_refuse(struct egress *g, bool has_proxy, struct err *e);
void egress_accept(struct egress *g);
bool egress_refuses(const struct egress *g);

/*
 * Restores what other programs removed: the bridge, its address, the tasks'
 * ports on it (but not lost veth pairs), the table with its host ports, and the
 * kernel settings. Returns these bits.
 */
enum { EGRESS_RESTORED = 1, EGRESS_MET_DOCKER = 2, EGRESS_SET_SYSCTLS = 4 };
int egress_repair(struct egress *g, struct err *e);
/* Returns how many ports egress_ports() could not take, and whether one of them
 * is free now. */
size_t egress_missing_ports(const struct egress *g, bool *ret_free);

struct ev_loop;
struct egress_watch;
struct egress_watching {
	struct ev_loop *loop;
	struct egress *egress;
	/* Gets each result of egress_repair() other than 0. why is the message
	 * of a negative one. */
	void (*repaired)(void *ctx, int result, const char *why);
	/* Call egress_ports() again: a port became free. */
	void (*retry)(void *ctx);
	void (*met_docker)(void *ctx); /* dockerd has started; may be NULL */
	void *ctx;
};
/* Calls egress_repair() from now on, after each change of the host's network
 * and periodically. */
int egress_watch(const struct egress_watching *c, struct egress_watch **ret,
		 struct err *e);
/* Call it after egress_ports(), so that a missing port is soon tried again. w
 * may be NULL. */
void egress_watch_ports(struct egress_watch *w);
void egress_watch_close(struct egress_watch *w); /* w may be NULL */

/* For the shim, which prepares a task's network; these need no struct
 * egress. */
int egress_attach(const char *bridge, const char *task_id,
		  const char *netns_path, const char *device,
		  const char *address, const char *gateway, struct err *e);
void egress_unplug(const char *task_id); /* sets its veth down, if it has one */
int egress_loopback(const char *netns_path, struct err *e);

/* Removes veth devices on the bridge whose task is not in the list. Called at
 * start and after each removed task. */
int egress_sweep(const char *bridge, const char *const *task_ids, size_t count,
		 struct err *e);

#endif
