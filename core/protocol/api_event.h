/*
 * api_event.h - the events of GET /events, and the filters that select them. An
 * event describes a change to the replicated tables, or to a container or an
 * image on the node that receives the request.
 */
#ifndef CORE_PROTOCOL_API_EVENT_H
#define CORE_PROTOCOL_API_EVENT_H

#include "core/protocol/request.h"

struct api_event_actor {
	const char *id;
	struct kvs attributes;
};
struct api_event {
	/* Docker's older form, which it still has for containers and images. */
	const char *status, *short_id, *from;
	const char *type;   /* "container" */
	const char *action; /* "start" */
	struct api_event_actor actor;
	const char *scope; /* "local", or "swarm" if all managers report it */
	int64_t time_s, time_ns;
	/* Additional keys that filters can match, such as "service=web". Not
	 * included in the JSON. */
	struct strings about;
};
extern const struct type api_event_type;

/* These copy their strings to a. A value that is NULL or "" is left out by
 * api_event_about(). */
void api_event_put(struct api_event *n, struct arena *a, const char *key,
		   const char *value);
void api_event_about(struct api_event *n, struct arena *a, const char *type,
		     const char *name);
/* Sets the time and the members that are derived from the other members. Call
 * it last. */
void api_event_finish(struct api_event *n, const char *scope, int64_t wall_ns);

/* A line of JSON. */
void api_event_write(const struct api_event *n, struct buf *line);

/* Made once per stream from the request's filters parameter; -EINVAL if that is
 * invalid. */
struct api_event_filter;
int api_event_filter_new(const struct request *r, struct api_event_filter **ret,
			 struct err *e);
void api_event_filter_free(struct api_event_filter *f); /* f may be NULL */
bool api_event_passes(const struct api_event_filter *f,
		      const struct api_event *n);

#endif
