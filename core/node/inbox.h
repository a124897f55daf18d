/*
 * inbox.h - the queue of events for the next turn of the event loop. Each event
 * is stored with a copy of everything it points to, so that callbacks may free
 * their data immediately.
 */
#ifndef CORE_NODE_INBOX_H
#define CORE_NODE_INBOX_H

#include "core/base/list.h"
#include "core/node/node.h"

/* If more events are queued, the host cannot keep up: inbox_put() terminates
 * the process. */
#define INBOX_MAX 65536

struct inbox {
	struct list events;
	size_t count;
};

void inbox_init(struct inbox *in);
void inbox_fini(struct inbox *in);

void inbox_put(struct inbox *in, const struct event *ev);
/* The arguments initialize a struct event. */
#define inbox_add(in, ...) inbox_put(in, &(struct event){ .type = __VA_ARGS__ })
/* Replaces everything that ev points to by a copy in a. */
void inbox_copy_event(struct event *ev, struct arena *a);

/* Appends all events of from to another inbox. */
void inbox_move(struct inbox *from, struct inbox *to);

/* Returns the oldest event, or NULL. The caller frees it with inbox_free(). */
struct event *inbox_take(struct inbox *in);
void inbox_free(const struct event *ev);

#endif
