/*
 * receiver.h - an address to which the cluster sends its problems, or a
 * heartbeat, with the notices sent there. core/notify/desk.h chooses those.
 */
#ifndef CORE_MODEL_RECEIVER_H
#define CORE_MODEL_RECEIVER_H

#include "core/model/object.h"

#define RECEIVER_URL_MAX 2048

enum receiver_format {
	RECEIVER_JSON = 1,
	RECEIVER_SLACK,
	RECEIVER_NTFY,
	/* These need release 0.4.0. */
	RECEIVER_GOOGLE_CHAT,
	RECEIVER_DISCORD,
	RECEIVER_TEAMS,
};
extern const struct enum_names receiver_format_names;

struct receiver_spec {
	const char *name;
	int format;		 /* enum receiver_format; 0 for a heartbeat */
	struct opt_i64 after_ns; /* how long a problem must last, or be gone */
	int64_t heartbeat_ns;	 /* not 0: it gets that, and no problems */
};

/*
 *   NEW -> OPEN -> OVER    The receiver has yet to be told of NEW and OVER.
 *    `-------------^
 */
enum notice_state { NOTICE_NEW = 1, NOTICE_OPEN, NOTICE_OVER };
extern const struct enum_names notice_state_names;

/* A problem (core/api/problems/problems.h) that has lasted. */
struct notice {
	const char *key, *kind, *type, *id, *name, *cause, *remedy;
	int state;	      /* enum notice_state; 0: it has not lasted yet */
	int64_t since, until; /* wall ns */
	int64_t told_at;      /* of the last message about it; 0: none */
	/* As of a problem. With another cause, it shares the state of that one.
	 */
	const char *cause_key, *effect;
};
extern const struct type notice_type;
bool notice_follows(const struct notice *n);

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
