/* relay_impl.h - shared by the files of the relay. relay.c is the daemon's
 * side; settings.c and tasks.c, the configuration, and end.c belong to both;
 * all other files run in the process. */
#ifndef NET_RELAY_RELAY_IMPL_H
#define NET_RELAY_RELAY_IMPL_H

#include <ev.h>
#include <netinet/in.h>

#include "core/base/buf.h"
#include "core/base/list.h"
#include "net/relay/relay.h"
#include "net/socket/door.h"

#define RELAY_STAGE 65536
#define RELAY_DIR "%s/relay" /* of the run directory */
#define RELAY_PATH_MAX 512
#define RELAY_VERSION_MAX 32

struct relay_goal { /* written to a file as it is: padding is zero */
	bool udp;
	uint16_t port; /* listened on */
	uint16_t target;
	uint32_t address; /* IPv4, host byte order */
	/* The task that publishes it on its host; "": a port of the routing
	 * mesh. */
	char task[ID_LEN + 1];
	struct ip at; /* the address that is listened on; zeros: all */
	/* If not 0, only ::1 and the clients in the allow list with this number
	 * may connect. */
	uint32_t allow;
};

struct relay_caller {
	uint32_t allow;
	struct ip_net net;
};

/* A task behind a port of the routing mesh. */
struct relay_task {
	uint32_t vni;  /* VNI of the ingress network */
	uint8_t proto; /* IPPROTO_*; 0: the port is not published by the mesh */
	bool drains;   /* draining: it takes no new connections */
	uint16_t port, target;
	struct ip ip;	/* its IPv6 address on the ingress network */
	uint8_t hashed; /* its service has FACT_HASHED */
	/* The task does not answer on IPv6 (yet). Until when that is assumed,
	 * and for how long it was assumed the last time. */
	ev_tstamp ipv4_until, ipv4_s;
};

/* A task of this node. */
struct relay_local {
	char task[ID_LEN + 1];
	/* A process in its network namespace, and its start time. */
	int32_t pid;
	uint64_t born;
	uint32_t vni; /* VNI of the ingress network; 0: the task is not on it */
	struct ip ip; /* its IPv6 address on that network */
};

struct relay_port {
	struct list link;
	struct relay_server *r;
	struct relay_goal goal;
	int fd;
	ev_io io;
	ev_timer pause;	   /* accepts again when it expires */
	struct list flows; /* of UDP clients */
};

struct relay_settings {
	char spaces[RELAY_PATH_MAX]; /* see relay_config */
	struct relay_goal *goals;
	size_t goal_count;
	struct relay_task *tasks;
	size_t task_count;
	struct relay_local *locals;
	size_t local_count;
	struct relay_caller *callers;
	size_t caller_count;
	bool has_host_proxy; /* the proxy calls tasks from the host's address */
};

struct relay_server {
	const char *dir;
	int lock_fd; /* -1: the configuration now belongs to another version */
	struct relay_settings settings;
	struct ev_loop *loop;
	ev_io changes; /* inotify on the directory */
	ev_timer retry;
	ev_prepare turn;
	struct list ports, conns;
	struct door door; /* for conns */
	size_t flow_count;
	uint64_t turns; /* counter for the round robin of relay_choose() */
	char *stage;	/* RELAY_STAGE bytes: one read, or one datagram */
};

extern const char *_Atomic relay_version; /* tests run a relay as a thread */

/* settings.c: the configuration. Reading fails with -ENOENT if there is none,
 * and with -EPROTO if it was written by another version of the program. Writing
 * an empty one removes the file. */
void relay_settings_fini(struct relay_settings *w);
void relay_settings_pack(const struct relay_settings *w, struct buf *out);
int relay_settings_unpack(const void *p, size_t len,
			  struct relay_settings *ret);
int relay_settings_read(const char *dir, struct relay_settings *ret);
int relay_settings_write(const char *dir, const struct buf *packed);
bool relay_has_settings(const char *dir); /* whether the file exists */
/* The process that holds the lock does the work. Returns -1 if another one
 * holds it. */
int relay_lock(const char *dir);
bool relay_is_locked(const char *dir);

/* tasks.c */
void relay_settings_tasks(struct relay_settings *w, const struct fact *facts,
			  size_t count);

/* end.c: lets relay_end() find this process. */
void relay_show_self(const char *dir);

int relay_serve(const char *dir); /* returns when nothing is left to do */

/* Stops accepting for a moment, because file descriptors ran out. */
void relay_pause(struct relay_port *p);
bool relay_allows(const struct relay_port *p, const struct in6_addr *caller);
/* Returns the IPv4 address that a task sees for a client that has called the
 * address at: one of gate.h, or 0 for the host's own. */
uint32_t relay_source(const struct relay_port *p, const struct in6_addr *client,
		      const struct in6_addr *at);
/* Connects over IPv4. Returns the socket, or -errno. */
int relay_dial(const struct relay_goal *g, int type, uint32_t source);
/* Connects with the client's own address as source and returns the chosen task,
 * or -1 if that is impossible. The task may still refuse the connection or not
 * answer. */
int relay_dial_as(struct relay_server *r, const struct relay_goal *g,
		  const struct in6_addr *caller, struct relay_task *ret);
/* Connects to a port on which no task listens: a refusal shows that the task
 * has IPv6. Returns -1 if that is impossible, so the task probably has none. */
int relay_probe(struct relay_server *r, const struct relay_task *t,
		const struct in6_addr *caller);
/* Chooses a task of the mesh. Returns false if there is none, or
 * if the chosen one does not answer on IPv6. */
bool relay_choose(struct relay_server *r, const struct relay_goal *g,
		  const struct in6_addr *caller, struct relay_task *ret);
/* Finds a task of this node. */
bool relay_find(struct relay_server *r, const char *task,
		struct relay_local *ret);
/* Returns whether a task of the mesh has been removed; a draining one has
 * not. */
bool relay_is_gone(const struct relay_server *r, const struct relay_task *t);
/* The task did not answer on IPv6: use IPv4 for a while. */
void relay_no_answer(struct relay_server *r, const struct relay_task *t);

/* tcp.c and udp.c. The _end_gone functions handle tasks that were removed: a
 * TCP connection is reset, and a UDP client's next datagram goes to another
 * task. */
void relay_tcp_init(struct relay_server *r);
void relay_tcp_accept(struct relay_port *p);
void relay_tcp_end_gone(struct relay_server *r);
void relay_udp_receive(struct relay_port *p);
void relay_udp_end_gone(struct relay_port *p);
void relay_udp_close_all(struct relay_port *p);

#endif
