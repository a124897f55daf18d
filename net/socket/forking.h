/* forking.h - a server with a process for each connection, behind a door. */
#ifndef NET_SOCKET_FORKING_H
#define NET_SOCKET_FORKING_H

#include "net/socket/door.h"

struct forking {
	int listen_fd;	  /* does not block */
	int stop_fd;	  /* the server ends when it is readable; -1: none */
	uint32_t idle_ms; /* exit after being idle this long; 0: never */
	struct door_rule rule;
	uint32_t known_max; /* connections of callers that are known */
	/* Runs in the new process and returns its exit code. fd blocks. door_fd
	 * is for forking_notify(). */
	int (*serve)(void *ctx, int fd, int door_fd);
	void *ctx;
};

/* Reaps all children of this process. At the end it closes listen_fd and waits
 * for open handshakes; the other connections stay open. */
void forking_run(const struct forking *f);

/* For door_leave(), door_busy() and door_wait(). */
enum forking_news { FORKING_KNOWN = 1, FORKING_BUSY, FORKING_WAITS };
/* Does nothing if door_fd is -1. */
void forking_notify(int door_fd, enum forking_news news);

#endif
