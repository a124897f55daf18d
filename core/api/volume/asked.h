/* asked.h - a request that changes a volume, for change.c and promote.c. The
 * parameters "name" and "on" select the volume. */
#ifndef CORE_API_VOLUME_ASKED_H
#define CORE_API_VOLUME_ASKED_H

#include "core/api/volume/volume.h"
#include "core/manager/homes/jobs.h"

struct asked {
	struct control *c;
	struct homes_view v;
	const char *name, *on;
	struct volumes all;		   /* with that name */
	const struct volume_object *meant; /* if its ID was given; or NULL */
	const char *move;		   /* for the answer */
	const char *text;
};

struct former {
	const struct volume_object *o;
	const struct volume_copy *copy; /* the latest that was asked for */
	unsigned count;
};

/* Calls change, and answers the request with its result. */
void asked_decide(struct control *c, void (*change)(struct asked *q));
/* Returns NULL, for the callers. */
void *asked_refuse(struct asked *q, int status, const char *fmt, ...)
	printf_like(3, 4);
/* Returns whether the request's changes are to be dropped. */
bool asked_is_dry(const struct asked *q);
/* hostname identifies a node that has been removed. */
bool asked_is_on(const struct asked *q, const char *node_id,
		 const char *hostname);
struct former asked_find_former(struct asked *q);
/* These return false after a refusal. */
bool asked_is_one(struct asked *q, struct former f);
bool asked_may_begin(struct asked *q, const struct volume_object *o,
		     enum job_kind kind);

#endif
