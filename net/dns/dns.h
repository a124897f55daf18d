/*
 * dns.h - the tasks' DNS server: a thread that answers on sockets in the tasks'
 * namespaces. It answers names of the cluster itself (core/overlay/names.h) and
 * forwards other queries to the host's DNS servers or to the task's own.
 *
 * After a restart of the daemon, the sockets exist before the names are known.
 * Until then, queries wait unread in the sockets' buffers: a late answer still
 * serves the client, while SERVFAIL would make it give up immediately, and a
 * lost query would cost it its whole timeout. After DNS_TIMEOUT_MS the client
 * would retry anyway, so the thread then answers without the names.
 */
#ifndef NET_DNS_DNS_H
#define NET_DNS_DNS_H

#include "core/base/err.h"
#include "core/overlay/names.h"

#define DNS_FORWARDS_MAX 1024 /* pending, over all tasks */
#define DNS_FORWARDS_EACH 128 /* pending, per task */
#define DNS_TCP_EACH 16	      /* connections per task */
#define DNS_SERVERS_MAX 3     /* as many as the C library uses */
/* After this time the next server is asked as well. */
#define DNS_NEXT_MS 400
/* To wait for an answer after the last server was asked. */
#define DNS_FORWARD_MS 4000
#define DNS_SILENT_MS 30000 /* until a silent server is tried again */
#define DNS_TIMEOUT_MS 3000 /* stub resolvers time out after 5 s */
#define DNS_TCP_IDLE_MS 10000

struct dns;

struct dns_options {
	const char *resolv_conf; /* path; read again when the file changes */
	/* 0: the defaults above */
	unsigned next_ms, forward_ms, silent_ms, timeout_ms, tcp_idle_ms;
};

/* The thread starts with the first socket, in the network namespace of the
 * calling thread. That must be the host's, from which the host's DNS servers
 * are reached. */
int dns_open(const struct dns_options *o, struct dns **ret, struct err *e);
/* Closes all sockets without waiting for pending queries. d may be NULL. */
void dns_close(struct dns *d);

/* Replaces the known names; takes over the reference. May be called from any
 * thread, like dns_task(). */
void dns_names(struct dns *d, struct names *n);
/* Sets a task's sockets, which must be non-blocking. Takes them over and closes
 * the task's previous ones. With udp < 0 it only closes them. */
void dns_task(struct dns *d, const char *task_id, int udp, int tcp);

#endif
