/*
 * receiver.h - a destination for alerts or heartbeats, with the notices that
 * were sent to it. core/notify/outbox.h chooses the notices.
 */
#ifndef CORE_MODEL_RECEIVER_H
#define CORE_MODEL_RECEIVER_H

#include "core/model/object.h"

#define RECEIVER_URL_MAX 2048

enum receiver_format {
	RECEIVER_JSON = 1,
	RECEIVER_SLACK,
	RECEIVER_NTFY,

	RECEIVER_GOOGLE_CHAT,
	RECEIVER_DISCORD,
	RECEIVER_TEAMS,
};
extern const struct enum_names receiver_format_names;

struct receiver_spec {
	const char *name;
	int format;		 /* enum receiver_format; 0 for a heartbeat */
	struct opt_i64 after_ns; /* how long a problem must last, or be gone */
	/* not 0: it gets heartbeats instead of problems */
	int64_t heartbeat_ns;
};

/*
 *   NEW -> OPEN -> OVER    The receiver has yet to be notified of NEW and OVER.
 *    `-------------^
 */
enum notice_state { NOTICE_NEW = 1, NOTICE_OPEN, NOTICE_OVER };
extern const struct enum_names notice_state_names;

/* A problem (core/api/problems/problems.h) that has persisted long enough to be
 * reported. */
struct notice {
	const char *key, *kind, *type, *id, *name, *cause, *remedy;
	int state;	      /* enum notice_state; 0: too recent to report */
	int64_t since, until; /* wall ns */
	int64_t notified_at;  /* of the last message about it; 0: none */
	/* As in struct problem. A notice that is caused by another one shares
	 * that notice's state. */
	const char *cause_key, *effect, *next;
	/* Of a loss: the key of its cause, or its own. The notices of one
	 * incident are sent together, as one paragraph. */
	const char *incident;
};
extern const struct type notice_type;
bool notice_follows(const struct notice *n);
/* Returns whether other is the cause of the loss, or a loss of that cause. */
bool notice_shares_incident(const struct notice *loss,
			    const struct notice *other);

struct notices {
	struct notice *v;
	uint32_t count;
};

struct receiver {
	struct object head;
	struct receiver_spec spec;
	const char *url;  /* a secret */
	const char *host; /* of the URL */
	struct notices notices;
	int64_t sent_at;     /* of the last message, but not of heartbeats */
	const char *failure; /* why sending keeps failing; or empty */
	int64_t failing_since;
};
extern const struct type receiver_type;

/* The body of the request that creates a receiver. */
struct receiver_create {
	struct receiver_spec spec;
	const char *url;
};
extern const struct type receiver_create_type;

#endif
