/*
 * api_event.h - what GET /events tells clients, and the filters that select it.
 * A notice is about a change of the replicated tables (core/manager/ event.c),
 * or about a container or an image of the node that is asked.
 */
#ifndef CORE_PROTOCOL_API_EVENT_H
#define CORE_PROTOCOL_API_EVENT_H

#include "core/protocol/request.h"

struct notice_actor {
	const char *id;
	struct kvs attributes;
};
struct notice {
	/* Docker's older form, which it still has for containers and images. */
	const char *status, *short_id, *from;
	const char *type;   /* "container" */
	const char *action; /* "start" */
	struct notice_actor actor;
	const char *scope; /* "local", or "swarm": all managers tell it */
	int64_t time_s, time_ns;
	/* "service=web": what else filters find it by. Not in its JSON. */
	struct strings about;
};
extern const struct type notice_type;

/* These copy their strings to a. A value that is NULL or "" is left out by
 * notice_about(). */
void notice_put(struct notice *n, struct arena *a, const char *key,
		const char *value);
void notice_about(struct notice *n, struct arena *a, const char *type,
		  const char *name);
/* Sets the time and what follows from the other members. Call it last. */
void notice_finish(struct notice *n, const char *scope, int64_t wall_ns);

/* A line of JSON. */
void notice_write(const struct notice *n, struct buf *line);

/* Made once per stream from the request's filters parameter; -EINVAL if that is
 * invalid. */
struct notice_filter;
int notice_filter_new(const struct request *r, struct notice_filter **ret,
		      struct err *e);
void notice_filter_free(struct notice_filter *f); /* f may be NULL */
bool notice_passes(const struct notice_filter *f, const struct notice *n);

#endif
