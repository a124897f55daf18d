/*
 * daemon.h - what the parts of the daemon share. The parts pass the output of
 * one library to another, and to the node; the node decides.
 */
#ifndef NET_DAEMON_DAEMON_H
#define NET_DAEMON_DAEMON_H

#include <ev.h>
#include <sys/stat.h>

#include "core/node/inbox.h"
#include "exec/os/child.h"
#include "net/cli/daemon_flags.h"
#include "net/daemon/mailbox.h"
#include "net/egress/egress.h"

#define SWARM_VERSION "0.8.0"

struct daemon {
	struct daemon_options options;
	const char *self; /* path of this program */
	char bridge[EGRESS_NAME_MAX];
	struct arena arena; /* lives as long as the daemon; has the parts */
	struct ev_loop *loop;
	struct children children;
	struct inbox inbox;
	struct mailbox mailbox;

	/* Each of these is NULL until it is open. */
	struct node *node;
	struct store *store;
	struct stat root; /* of --root, when the store was opened */
	struct images *images;
	struct egress *egress;
	struct floating_io *floating;
	struct runner *runner;
	struct http_server *http;

	/* Each of these belongs to the file of its name. */
	struct start *start;
	struct cluster_io *cluster;
	struct network_io *network;
	struct doctor_thread *doctor;
	struct routine *routine;
	struct proxy_thread *proxy_thread;
	struct image_share *image_share;
	struct host_usage *host_usage;
	struct idle_trim *idle_trim;
	struct cdi_watch *cdi_watch;
	struct log_tidy *log_tidy;
	struct upkeep_driver *upkeep;
	struct api_socket *users_socket; /* api/users.c */
	struct audit_outbox *audit;
	uint16_t gossip_port; /* UDP, and TCP for images */
	struct volume_jobs *volume_jobs;
	/* api/registry_query.c: the last tags for which a registry has failed
	 */
	struct unanswered {
		uint64_t key, until_ms;
	} unanswered[16];
	struct list supply, pending, exec, tcp_listener;
};

#endif
