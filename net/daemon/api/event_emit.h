/*
 * event_emit.h - the events of GET /events about the images of this host, and
 * about commands and signals that clients send to containers. The actions and
 * attributes are Docker's.
 */
#ifndef NET_DAEMON_API_EVENT_EMIT_H
#define NET_DAEMON_API_EVENT_EMIT_H

#include "core/protocol/request.h"

struct daemon;

void event_emit_open(struct daemon *d); /* the images are open */
/* attributes: those that belong to the action. */
void event_emit_container(struct daemon *d, const char *container_id,
			  const char *action, const struct kvs *attributes);
void event_emit_tag(struct daemon *d, const struct request *r);
/* action: "pull" or "push". */
void event_emit_transfer(struct daemon *d, const char *action,
			 const char *image);
void event_emit_load(struct daemon *d, const char *action,
		     const struct strings *images);

#endif
