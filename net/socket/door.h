/*
 * door.h - shares the places of a listening port among its callers.
 *
 * A caller has a deadline for its whole handshake and request. One address has
 * a share of the places; an IPv6 /64 counts as one address. If all places are
 * taken, the address with the most gives one up. Refusals are logged once a
 * minute, with their count.
 *
 * The door (connection limiter) ends a connection with shutdown(2). So the
 * thread or process that serves it sees an ordinary end of file, and cleans up
 * as usual.
 */
#ifndef NET_SOCKET_DOOR_H
#define NET_SOCKET_DOOR_H

#include <ev.h>

#include "core/base/ip.h"
#include "core/base/list.h"

#define DOOR_BACKLOG 1024 /* for listen(2): a burst must not drop others */

struct door_caller;

struct door_rule {
	const char *name; /* for the log: "the port for metrics" */
	uint32_t places, share;
	uint32_t deadline_ms; /* 0: none */
	/* A caller that has waited this long loses its slot to a new one. */
	uint32_t yield_ms;
	/* Ends a connection instead of shutdown(2); may be NULL. */
	void (*end)(struct door_caller *c);
};

struct door {
	struct door_rule rule;
	struct ev_loop *loop;
	struct list sources;
	struct list waiting; /* callers, the oldest first */
	uint32_t count;	     /* of places that are taken */
	ev_timer deadline, quiet;
	uint64_t refused; /* since the last line in the log */
	char *last;	  /* address and reason of the last of those */
};

/* Part of a connection; all zero while it has no place. */
struct door_caller {
	struct door_source *source;
	struct list of_source, waiting;
	int fd; /* borrowed until door_leave() */
	uint64_t since_ms;
	bool served; /* before; its deadline then only ends an idle time */
};

void door_init(struct door *d, struct ev_loop *loop,
	       const struct door_rule *rule);
/* Logs the last count. Connections stay open. */
void door_fini(struct door *d);

/* Gives the connection a slot and starts its deadline. Returns false if there
 * is none; close fd then. */
bool door_enter(struct door *d, struct door_caller *c, int fd);

/* These three do nothing if c has no place. */
/* Call when the caller has authenticated, or when its connection ends. */
void door_leave(struct door_caller *c);
/* A request is complete: the caller keeps its place, without a deadline. */
void door_busy(struct door_caller *c);
/* Starts the deadline for the next request. */
void door_wait(struct door_caller *c);

/* Logs or counts the refusal of a connection, for a reason of the owner. */
void door_refuse(struct door *d, int fd, const char *why);

#endif
