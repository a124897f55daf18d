/*
 * names.h - the DNS names that the tasks of a node can resolve, and the answers
 * to their queries (RFC 1035, 2308, 3596, 6891, 7766). The names are an
 * immutable value that threads share, with an atomic reference count. Pure.
 *
 * A task sees the names of its networks: services (their VIP, or all addresses
 * in random order), tasks.SERVICE, aliases, tasks.ALIAS, task names, container
 * IDs and hostnames; all of these also as NAME.NETWORK; and the reverse names
 * of the addresses. Answers contain only running tasks; those on unresponsive
 * nodes only if no other task has the name. A name without running tasks, or
 * without an address of the requested type, gets an empty answer. Such queries
 * are not forwarded: an external server would say that the name does not exist,
 * and the client would cache that.
 *
 * A name of the task's own stack hides the same name of others, in all
 * networks.
 *
 * A task that is not healthy yet resolves under its own names, unless a healthy
 * task has the same names. For tasks.SERVICE, it also receives the other
 * starting tasks of its service.
 *
 * While no task of a service runs, a task that is starting gets its own address
 * for its names and those of the service: its health check may use them. In
 * Compose mode, a single replica always does, and a task that is not healthy
 * yet counts like one on an unresponsive node.
 */
#ifndef CORE_OVERLAY_NAMES_H
#define CORE_OVERLAY_NAMES_H

#include "core/model/net_item.h"
#include "core/overlay/dns.h"

#define NAMES_TTL_S 1 /* bounds the use of a dead task's address to 2 s */

/* A task of this node. */
struct names_task {
	const char *task_id;
	/* IDs of its networks. The first one that knows a name answers. */
	struct strings networks;
	struct kvs links; /* names for this task alone: alias -> name */
	/*
	 * Its own DNS servers (--dns), asked from its namespace for all other
	 * names. Without them, the host's servers are asked if forward is set.
	 */
	struct strings nameservers;
	bool forward;
	/*
	 * The task's namespace was not created by this program (FACT_GUEST). A
	 * DNS server that already uses 127.0.0.11 there is asked before the
	 * host's.
	 */
	bool guest;
	const char *stack; /* or NULL */
};
/* Packet mark of queries to that server: our redirection ignores them. */
#define NAMES_GUEST_MARK UINT32_C(0x5377d115)

struct names;

/* Returns a new reference. All arguments are copied. doubted says for each item
 * if it is a task on an unresponsive node; NULL: none is. */
struct names *names_new(const struct net_item *const *items, size_t item_count,
			const bool *doubted, const struct names_task *tasks,
			size_t task_count);
/* Returns another reference, for tests. */
struct names *names_ref(struct names *n);
void names_unref(struct names *n); /* n may be NULL */

/* Returns true if names has this task. */
bool names_know(const struct names *n, const char *task_id);

enum names_answer {
	NAMES_ANSWER = 1, /* reply holds the answer */
	NAMES_FORWARD,	  /* forward the query to a server */
	NAMES_DROP,	  /* not a query: ignore it */
};
struct names_reply {
	/* The caller's buffer of size bytes, at least DNS_UDP_MIN. */
	uint8_t *p;
	size_t size, len;
	/* NAMES_FORWARD: the servers to ask, borrowed from the names. Empty:
	 * the host's servers. */
	struct strings nameservers;
	bool guest;
};
/*
 * Answers a task's query of len bytes. Over TCP, the answer may have
 * reply->size bytes; over UDP, EDNS decides, and longer answers are truncated
 * (TC). rand_state sets the order of several addresses. Malformed queries are
 * never forwarded.
 */
enum names_answer names_ask(const struct names *n, const char *task_id,
			    const void *query, size_t len, bool over_tcp,
			    uint64_t *rand_state, struct names_reply *reply);
/* Writes an error answer to query. Returns its length, or 0 if query is not a
 * query. */
size_t names_refuse(const void *query, size_t len, enum dns_rcode rcode,
		    void *ret, size_t size);

#endif
