/*
 * relay.h - published ports for IPv6 clients. Routing IPv6 would make the host
 * stop accepting router advertisements. So a process accepts connections at
 * [::] and forwards them. It connects to the task with the client's own address
 * as source. If the task does not listen on IPv6, it connects over IPv4
 * instead, through the same address translation as for IPv4 clients, and the
 * task sees a substitute address (core/overlay/gate.h).
 *
 * The process, "swarm relay RUN/relay", is separate from the daemon so that it
 * keeps running when the daemon stops, as tasks do. It reads its configuration
 * from a file in that directory. The daemon starts it when the first port is
 * published, and again if it was killed. It exits when no port and no
 * connection is left.
 */
#ifndef NET_RELAY_RELAY_H
#define NET_RELAY_RELAY_H

#include "core/agent/runner.h"
#include "core/base/err.h"
#include "core/overlay/fact.h"

#define RELAY_TCP_MAX 8192 /* connections, over all ports */
#define RELAY_UDP_MAX 4096 /* clients, over all ports */
#define RELAY_UDP_IDLE_S 60

struct ev_loop;
struct relay;

struct relay_config {
	struct ev_loop *loop;
	const char *run; /* the daemon's run directory */
	/* path prefix of the networks' namespaces; the VNI follows */
	const char *spaces;
	/* of the program; processes of older versions finish their connections
	 * and exit */
	const char *version;
	/* Runs "swarm relay DIR" and waits for it to exit, which it does
	 * immediately: the relay continues in the background. */
	void (*start)(void *ctx, const char *dir);
	void *ctx;
}; /* everything but version is copied */

struct relay *relay_open(const struct relay_config *config);
/* the process keeps running; r may be NULL */
void relay_close(struct relay *r);

/*
 * Sets the complete list of ports. Existing connections continue. A port that
 * another program holds at [::] is left to it.
 */
void relay_ports(struct relay *r, const struct host_port *ports, size_t count);

/* Takes the tasks behind the mesh's ports, and those of this node, from all
 * facts that this node wants. Connections to a task that has been removed are
 * reset, as the load balancer does; those to a draining task continue. */
void relay_tasks(struct relay *r, const struct fact *facts, size_t count);

/* Kills the processes, with their connections, and waits until they have ended.
 * The daemon must not be running, because it would start a new relay. */
int relay_end(const char *run, struct err *e);

/* Implements "swarm relay DIR"; returns its exit status. */
int relay_main(int argc, char **argv, const char *version);

#endif
