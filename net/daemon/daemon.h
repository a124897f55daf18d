/* daemon.h - declarations shared by the files that connect the daemon's parts
 * (swarm*.c). They pass the output of one part to another and decide
 * nothing. */
#ifndef NET_DAEMON_DAEMON_H
#define NET_DAEMON_DAEMON_H

#include <ev.h>
#include <pthread.h>
#include <stdatomic.h>

#include "core/node/inbox.h"
#include "core/protocol/sharing.h"
#include "core/node/node.h"
#include "exec/image/image.h"
#include "exec/image/load/loader_client.h"
#include "exec/runner/runner.h"
#include "net/socket/addrs.h"
#include "net/cli/daemon_flags.h"
#include "net/dns/dns.h"
#include "net/doctor/doctor.h"
#include "net/egress/egress.h"
#include "net/peers/gossip.h"
#include "net/http/server.h"
#include "net/overlay/overlay.h"
#include "net/peers/peers.h"
#include "net/remote/peer_listener.h"
#include "net/relay/relay.h"
#include "net/peers/trust.h"
#include "store/store.h"

#define SWARM_VERSION "0.2.0"
#define SELF_MAX 4096

/* idle_trim.c */
struct quiet {
	ev_prepare turn;
	ev_timer timer;	    /* runs while there was work recently */
	uint64_t persisted; /* number of batches at the last check */
	uint64_t counted;   /* persisted when the timer last expired */
	bool keeps;	    /* malloc keeps large freed blocks for reuse */
};

/* cluster.c: the node's last gossip order, to retry it if the port is in
 * use. */
struct gossip_retry {
	char *addr; /* NULL: closed */
	uint8_t keys[GOSSIP_KEYS_MAX * GOSSIP_KEY_LEN];
	size_t key_count;
	ev_timer again;
	unsigned tries; /* consecutive failures */
	bool warned;	/* of another port, until the next try */
};

/* host_usage.c: time of all processors since the host's start */
struct load_ticks {
	uint64_t all, idle;
};

/* image_share.c */
struct share {
	struct peer_listener *server;
	struct upload_helper helper;
	struct list pulls;		/* that have asked */
	uint64_t last;			/* number of a pull */
	struct share_identity identity; /* in arena, but for the tokens */
	const char *tokens[GOSSIP_KEYS_MAX];
	struct arena arena, token_arena; /* wiped */
};

struct daemon {
	struct daemon_options options;
	struct registry_ways registries;
	char self[SELF_MAX];
	char bridge[EGRESS_NAME_MAX];
	struct arena arena; /* lives as long as the daemon */
	struct ev_loop *loop;
	struct store *store;
	struct images *images;
	struct egress *egress;
	struct http_server *http;
	struct runner *runner;
	struct peers *peers;
	struct trust *trust;
	struct gossip_socket *gossip; /* NULL: closed */
	struct gossip_retry gossip_retry;
	struct addrs_watch *addrs_watch;
	struct doctor_thread *doctor_thread; /* NULL: not used so far */
	struct egress_watch *egress_watch;
	struct arena ports_arena;
	struct host_port *ports; /* the wanted ports, for a retry */
	size_t port_count;
	struct arena refused_arena;
	struct strings refused; /* why ports of the routing mesh are missing */
	struct overlay *overlay;
	struct dns *dns;
	struct relay *relay;
	pthread_mutex_t told_mutex; /* protects told and findings */
	struct list told;	    /* see network.c */
	struct list findings;	    /* see doctor.c */
	struct node *node;
	struct node *unlocked; /* replaces node after this step */
	bool locked_at_start;
	const char *subnet; /* of the egress network */
	struct node_description description;
	struct inbox inbox;
	struct list streams;
	struct list sends; /* see api/image_send.c */
	struct list pulls; /* for tasks; see supply.c */
	struct share share;
	struct list questions;	      /* to registries; see registry_query.c */
	struct list execs;	      /* see api/exec.c */
	struct list watches;	      /* see api/container.c */
	struct list spawned;	      /* see spawn.c */
	ev_io metrics;		      /* listens; see api/metrics.c */
	struct list doors;	      /* see tcp_listener.c */
	_Atomic uint64_t persisted;   /* written by the store's thread */
	_Atomic bool disk_full;	      /* written by the store's thread */
	pthread_mutex_t locked_mutex; /* protects locked; see cluster.c */
	struct list locked;
	uint64_t persisted_seen;
	bool disk_full_seen;
	ev_async persisted_async;
	ev_prepare prepare;
	ev_timer timer, room_timer, load_timer;
	struct load_ticks load_ticks;
	ev_signal on_term, on_int, on_power;
	bool stopping;
	struct quiet quiet;
};

/* api/logs.c: streams that come from other parts than the node, and
 * requests that the image store answers. */
void streams_init(struct daemon *d);
void streams_fini(struct daemon *d);
void streams_logs(struct daemon *d, const struct effect *f);
void streams_task_ended(struct daemon *d, const char *task_id);
void streams_upload(struct daemon *d, const struct request *r);
void streams_pull(struct daemon *d, const struct request *r);
void streams_piece(struct daemon *d, const struct effect *f);
void answer_images(struct daemon *d, const struct request *r);
void tell_images(struct daemon *d); /* reports the local images to the node */
/* api/event_emit.c: tells clients of GET /events. */
void event_emit_open(struct daemon *d); /* the images are open */
/* attributes: those that belong to the action. */
void event_emit_container(struct daemon *d, const char *container_id,
			  const char *action, const struct kvs *attributes);
void event_emit_tag(struct daemon *d, const struct request *r);
void event_emit_pull(struct daemon *d, const char *image);
void event_emit_load(struct daemon *d, const char *action,
		     const struct strings *images);
/* api/volumes.c */
void answer_volumes(struct daemon *d, const struct request *r);
void tell_volumes(struct daemon *d); /* reports their names to the node */
/* image_sender.c: the process that saves and pushes images. */
int send_images(int argc, char **argv);
/* Writes a line that Docker's client takes for the failure of a push. */
void send_put_error(struct buf *out, const char *why);
/* api/image_send.c: requests to save or push images. */
void send_start(struct daemon *d, const struct request *r);
/* Of a client's connection. These return false if it gets no images. */
bool send_gone(struct daemon *d, uint64_t request_id);
bool send_drained(struct daemon *d, uint64_t request_id);
/* image_pull.c */
int load_image(int argc, char **argv); /* the main function of the loader */
/* Returns the image that a request to pull names. */
const char *pull_name(const struct request *r, struct arena *a);
/* Writes the struct pull_order of a request as JSON, or fails with -EINVAL. */
int pull_order_write(struct daemon *d, const struct request *r, struct buf *out,
		     struct err *e);
/* Returns whether images for this platform, of a request, run on this host. */
bool platform_is_here(const char *platform);
/* image_import.c: reads the request to make an image of an archive of files.
 * Fails with -EINVAL. */
int import_order(const struct request *r, struct arena *a,
		 struct load_options *ret, struct err *e);
/* image_server.c: the main function of the process that gives images to other
 * nodes */
int serve_images(int argc, char **argv);
/* image_share.c */
#define SHARE_PORT_HELD                                                        \
	"TCP port %d, on which nodes get images from each other, is in use "   \
	"by %s; stop it, and swarm takes the port"
void share_open(struct daemon *d);
void share_close(struct daemon *d);
/* Gives images to other nodes on the TCP port that has the number of this UDP
 * port: "[::]:7946". NULL: stops. */
void share_listen(struct daemon *d, const char *gossip_addr);
void share_trust(struct daemon *d, const struct trust_order *o);
void share_keys(struct daemon *d, const struct gossip_order *o);
void share_answer(struct daemon *d, const struct effect *f);
/* For an order to pull; NULL if this node is in no cluster. */
struct share_identity *share_identity(struct daemon *d);
const struct upload_helper *share_helper(struct daemon *d);
/* supply.c */
void supply_carry_out(struct daemon *d, const struct supply_order *o);
void supply_close(struct daemon *d);
/* image_gc.c */
void room_open(struct daemon *d); /* measures the disk regularly from now on */
void room_measure(struct daemon *d);
void room_make(struct daemon *d, const struct supply_order *o);
/* host_usage.c */
void load_open(struct daemon *d); /* measures the host regularly from now on */
/* registry_query.c: answers a request with what a registry says. */
void ask_registry(struct daemon *d, const struct request *r);
void ask_fini(struct daemon *d);
/* api/exec.c: commands that clients run in containers. */
void answer_exec(struct daemon *d, const struct request *r);
void execs_fini(struct daemon *d);
/* The content types of streams to and from a process. */
#define EXEC_RAW "application/vnd.docker.raw-stream"
#define EXEC_FRAMES "application/vnd.docker.multiplexed-stream"
/* api/attach.c: connects a client with the container of t, and sets the size
 * of its terminal. */
void attach_client(struct daemon *d, const struct request *r,
		   const struct task *t);
void attach_resize(struct daemon *d, const struct request *r,
		   const struct task *t);
/* api/container.c: what a container does and uses, and its end. */
void answer_container(struct daemon *d, const struct request *r);
/* Returns false if the request does not wait for a container. */
bool containers_gone(struct daemon *d, uint64_t request_id);
void containers_fini(struct daemon *d);
/* api/metrics.c */
void answer_metrics(struct daemon *d, const struct request *r);
/* Also gives the metrics at --metrics-addr, if there is one. */
int metrics_open(struct daemon *d, struct err *e);
void metrics_close(struct daemon *d);
/* port_forward.c: connects the client with a port of the container that has
 * this process. */
void forward_start(struct daemon *d, const struct request *r, int64_t pid);
int forward_main(int argc, char **argv);
/* spawn.c: starts "swarm COMMAND", whose descriptor i is fds[i]. If that
 * is -1, it is /dev/null, and for stderr that of the daemon. Returns 0 or
 * -errno. */
int spawn_self(struct daemon *d, const char *command, const int *fds,
	       int count);
/* Returns a file in memory with the order as JSON, or -1. */
int spawn_order(const struct type *type, const void *order);
void spawned_fini(struct daemon *d);
/* api/proxy.c: passes a request on to the node that has its container.
 * Returns false if that is this node, or if there is none. */
bool reach_elsewhere(struct daemon *d, const struct request *r);
/* Writes a request as it came, for another process or node that gets the
 * connection, too. */
void put_request(struct buf *out, const struct request *r);
/* child/files.c: copies from and to containers */
void answer_files(struct daemon *d, const struct request *r);
int files_main(int argc, char **argv);
int reach_main(int argc, char **argv);
/* host_clean.c: the command "host-clean" */
int host_clean_main(int argc, char **argv);
/* dir_size.c: adds up the files in directories, and calls done once with
 * the sizes, in their order. dirs must exist until then. */
typedef void (*measure_done)(void *ctx, const int64_t *sizes);
void measure_dirs(struct daemon *d, const struct strings *dirs,
		  measure_done done, void *ctx);
/* The directory with a container's own files; and what the containers take,
 * from the sizes of these directories. In a. */
struct container_use;
struct container_uses;
const char *measure_container(struct daemon *d, const struct container_use *c,
			      struct arena *a);
struct container_sizes measure_result(struct daemon *d,
				      const struct container_uses *of,
				      const int64_t *sizes, struct arena *a);
/* Adds the containers' sizes to r, and then passes it to the node. */
void measure_first(struct daemon *d, const struct request *r);
/* disk_usage.c. */
void answer_usage(struct daemon *d, const struct request *r);
void answer_prune(struct daemon *d, const struct request *r); /* of volumes */
void answer_error(struct daemon *d, uint64_t request_id, int status,
		  const char *why);
/* Callbacks of the HTTP server; ctx is the daemon. */
bool on_body(void *ctx, uint64_t request_id, const void *p, size_t len);
void on_gone(void *ctx, uint64_t request_id);
void on_drained(void *ctx, uint64_t request_id);

/* cluster.c */
int cluster_open(struct daemon *d, struct err *e);
void cluster_close(struct daemon *d);
void cluster_addrs(struct arena *a, struct host_addrs *ret);
void cluster_link(struct daemon *d, const struct link_order *o);
void cluster_trust(struct daemon *d, const struct trust_order *o);
void cluster_gossip(struct daemon *d, const struct gossip_order *o);
void cluster_check_ports(struct daemon *d); /* before a join */
void cluster_take_locked(struct daemon *d);

/* tcp_listener.c: listens on the TCP addresses of the options. */
int doors_open(struct daemon *d, struct err *e);
void doors_close(struct daemon *d);
int door_main(int argc, char **argv);

/* docker_socket.c: lets programs that look for Docker find this daemon, if the
 * user asked for that. */
void docker_open(struct daemon *d); /* call it after open_http() */
void docker_close(struct daemon *d);
/* Does it from now on, over restarts. Fails if another program has Docker's
 * socket. */
int docker_keep(struct daemon *d, struct err *e);
void docker_forget(struct daemon *d); /* the node has left its swarm */
/* Removes the command docker if it leads to this program. */
void docker_remove(void);

/* idle_trim.c: returns the memory of a burst of work to the kernel once it is
 * over. Call this before any thread is started. */
void quiet_open(struct daemon *d);

/* network.c */
int network_open(struct daemon *d, struct err *e);
void network_close(struct daemon *d);
void network_want(struct daemon *d, const struct network_wanted *w);
void network_ports(struct daemon *d, const struct effect *f);
void network_wipe(struct daemon *d); /* waits until all networks are removed */
void network_take_told(struct daemon *d);
/* Name of the load balancer in use. */
const char *network_balancer(const struct daemon *d);

/* doctor.c */
void doctor_check(struct daemon *d, const struct doctor_check_body *b);
void doctor_take_told(struct daemon *d);
void doctor_close(struct daemon *d);

/* api/logs.c: resumes and ends a log that is read for another node. */
void streams_more(struct daemon *d, const struct effect *f);
void streams_stop(struct daemon *d, uint64_t request_id);

#endif
