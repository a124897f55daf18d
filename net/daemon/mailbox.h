/* mailbox.h - brings events from other threads to the loop. */
#ifndef NET_DAEMON_MAILBOX_H
#define NET_DAEMON_MAILBOX_H

#include <ev.h>
#include <pthread.h>
#include <stdatomic.h>

#include "core/node/inbox.h"

struct mailbox {
	struct ev_loop *loop;
	ev_async wake;
	pthread_mutex_t mutex; /* protects inbox */
	struct inbox inbox;
	/* The store's last batch. The node needs only the latest. */
	_Atomic uint64_t persisted;
};

void mailbox_init(struct mailbox *m, struct ev_loop *loop);
void mailbox_fini(struct mailbox *m); /* after the threads have ended */
/* Returns an inbox to add to, until mailbox_unlock() wakes the loop. */
struct inbox *mailbox_lock(struct mailbox *m);
void mailbox_unlock(struct mailbox *m);
void mailbox_persisted(struct mailbox *m, uint64_t seq);
/* On the loop: moves all events to the end of to. */
void mailbox_take(struct mailbox *m, struct inbox *to);

#endif
