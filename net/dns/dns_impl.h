/* dns_impl.h - shared by the files of net/dns. Only the DNS thread uses this,
 * except for the message queue. */
#ifndef NET_DNS_DNS_IMPL_H
#define NET_DNS_DNS_IMPL_H

#include <ev.h>
#include <pthread.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include "core/base/id.h"
#include "core/base/list.h"
#include "net/dns/dns.h"
#include "net/socket/door.h"

#define DNS_QUERY_MOST 4096 /* bytes of a task's query */

struct dns_batch;
struct dns_conn;

/* A task's sockets. */
struct dns_peer {
	struct list link;
	struct dns *d;
	char id[ID_LEN + 1];
	int udp, tcp;
	ev_io on_udp, on_tcp;
	ev_timer pause;	      /* both sockets are served when it expires */
	struct list conns;    /* TCP connections (tcp.c) */
	struct door door;     /* for those */
	struct list forwards; /* pending queries (forward.c) */
	size_t forward_count;
};

/* Where a query came from: a UDP address or a TCP connection. */
struct dns_asker {
	struct dns_peer *peer;
	struct dns_conn *conn; /* NULL: UDP */
	struct sockaddr_storage addr;
	socklen_t addr_len;
};

struct dns_servers {
	/* One more: the own resolver of a foreign namespace. */
	struct sockaddr_storage v[DNS_SERVERS_MAX + 1];
	size_t count;
	/* Option of resolv.conf: each query starts with another server. */
	bool rotate;
	/* A server's address names an interface that does not exist yet. */
	bool is_missing_link;
};

struct dns {
	char *resolv_conf;
	double next_s, forward_s, silent_s, timeout_s, tcp_idle_s;
	pthread_t thread;
	bool started;
	struct ev_loop *loop;
	ev_async wake;
	pthread_mutex_t mutex; /* protects mail and stop */
	struct list messages;
	bool stop;
	/* The rest is used by the thread only. */
	struct list peers;
	struct names *names; /* NULL: not known yet */
	uint64_t rand_state;
	/* Buffers of udp.c; NULL before the first query. */
	struct dns_batch *batch;
	size_t forward_count;
	struct list doubts; /* suspected servers (silent.c) */
	size_t doubt_count;
	size_t turn;		  /* for rotating servers */
	struct dns_servers host;  /* read from resolv_conf */
	struct stat host_as_read; /* resolv_conf when it was read */
};

/* dns.c */
void dns_pause_tcp(struct dns_peer *peer, double seconds);
void dns_say(const struct dns_asker *to, const void *p, size_t len);
/* Handles a query. Returns the length of the answer in reply, or 0 if there is
 * none or the query was forwarded and will be answered later. */
size_t dns_ask(const struct dns_asker *from, const void *p, size_t len,
	       struct names_reply *reply);

/* udp.c */
void dns_udp_serve(struct dns_peer *peer);
void dns_udp_say(const struct dns_asker *to, const void *p, size_t len);

/* tcp.c */
void dns_tcp_init(struct dns_peer *peer);
void dns_tcp_accept(struct dns_peer *peer);
void dns_tcp_close_all(struct dns_peer *peer);
void dns_tcp_say(struct dns_conn *c, const void *p, size_t len);
/* A TCP connection is held while a forwarded query will still be answered on
 * it. */
void dns_tcp_hold(struct dns_conn *c);
void dns_tcp_release(struct dns_conn *c);

/* forward.c: forwards a query to the servers in reply. dns_question_read() must
 * have accepted the query. */
void dns_forward(const struct dns_asker *from, const struct names_reply *reply,
		 const void *query, size_t len);
/* Drops pending queries of the peer that came by this connection (NULL: all of
 * them). */
void dns_forward_drop(struct dns_peer *peer, const struct dns_conn *conn);

/* Returns the length of a server's address for its family. */
socklen_t dns_address_len(const struct sockaddr_storage *server);
/* Creates a socket in the peer's namespace, or in the host's if peer is NULL.
 * mark 0: none. Returns -1 on failure. */
int dns_socket(const struct dns_peer *peer, int family, int type,
	       uint32_t mark);

/*
 * silent.c: detects servers that do not answer. When another server was faster,
 * the slow one gets the query once more, independently of the client. If it
 * does not answer within forward_s, it is asked last from then on, and tested
 * again every silent_s.
 */
struct dns_query {
	struct dns *d;
	/* Namespace to ask from; NULL: the host's. */
	const struct dns_peer *inside;
	const void *p;
	size_t len;
};
void dns_doubt(const struct dns_query *q,
	       const struct sockaddr_storage *server);
void dns_trust(const struct dns_query *q,
	       const struct sockaddr_storage *server);
/* Moves the silent servers to the end. */
void dns_silent_last(const struct dns_query *q, struct dns_servers *s);
void dns_doubts_drop(struct dns *d, const struct dns_peer *peer);

/* servers.c: chooses the servers to ask. */
void dns_servers_read(const struct strings *given, struct dns_servers *ret);
const struct dns_servers *dns_servers_host(struct dns *d);
/* Returns the host's servers in the order for one query; rotates them if
 * resolv.conf requests that. */
void dns_servers_turn(struct dns *d, struct dns_servers *ret);
/* For a namespace that swarm did not create: first the resolver that it already
 * had at our address, then the host's servers. */
void dns_servers_guest(struct dns *d, struct dns_servers *ret);

#endif
