/*
 * checks.h - evidence that each host can serve. Each node repeats the checks of
 * core/model/evidence.h, also without a manager, and reports its verdicts. The
 * leader keeps them in memory, and writes only failures and recoveries to the
 * tables. So a failure survives an election and a restart of the daemon.
 */
#ifndef CORE_CHECKS_CHECKS_H
#define CORE_CHECKS_CHECKS_H

#include "core/api/feature_node.h"
#include "core/protocol/host_check.h"

#define PROBLEM_TASK_STOPPED "task-stopped"

extern const struct feature checks_feature;

/* ---- for the parts of other features ------------------------------------- */

/* While this node holds a floating address, its checks are urgent. address may
 * be "" if the host does not have it on a device, and NULL restores the normal
 * pace. */
void checks_hurry(struct feature_node *n, const char *address);
bool checks_are_urgent(const struct feature_node *n);
/* Returns why visitors are not served on this host, or NULL. The text can
 * follow the host's name. */
const char *checks_why_unfit(const struct feature_node *n);
bool checks_refuse_visitors(const struct feature_node *n);

/* ---- for the driver ------------------------------------------------------ */

struct host_port;
/* Returns the claims for the ports that the host has tried to open, in a. whys
 * has the failure of each port, or NULL. */
struct port_claims checks_claims_of(const struct host_port *ports,
				    const char *const *whys, size_t count,
				    struct arena *a);

/* ---- on the leader ------------------------------------------------------- */

/* Returns when the node's ports last answered from outside, or 0. */
int64_t checks_ports_proved_at(const struct search *s, const char *node_id);

/* Returns whether the node's firewall admits a public IPv4 address to a
 * published port or to one of the proxy. protocol is an enum port_protocol. The
 * verdict follows a new port within about two seconds. There is none for SCTP,
 * for a port that bypasses the firewall, or without a default route. */
enum port_verdict checks_port_verdict(const struct controllers *m,
				      const char *node_id, uint16_t port,
				      int protocol);

/* Returns whether the tables have a failure of this check for a task's ID or a
 * port's number. */
bool checks_fail_for(const struct node_object *n, const char *check,
		     const char *subject);

enum down_host { DOWN_HOST_UNKNOWN, DOWN_HOST_CLOSED, DOWN_HOST_OPEN };
/* Returns whether a node that is down still takes connections for routes. */
enum down_host checks_down_host(const struct controllers *m,
				const char *node_id);

#endif
