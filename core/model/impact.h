/* impact.h - one effect of a request on existing objects or data.
 * core/api/impact finds these effects. */
#ifndef CORE_MODEL_IMPACT_H
#define CORE_MODEL_IMPACT_H

#include "core/codec/type.h"

enum impact_kind {
	IMPACT_DATA = 1, /* data is left behind, reverted or deleted */
	IMPACT_OTHERS,	 /* another stack is changed */
	IMPACT_WORK,	 /* under way is ended */
	IMPACT_VALUE,	 /* is lost */
	IMPACT_DOWNTIME,
};

/* Impacts of the kind IMPACT_OTHERS that are named, and accepted, by these
 * words instead. The previous release cannot read a further kind. */
#define IMPACT_TOPIC_PORT "port"
#define IMPACT_TOPIC_SOCKET "socket"

/* From IMPACT_WAITS on, the request changes nothing. */
enum impact_verdict {
	IMPACT_REPORTED = 1,
	IMPACT_ACCEPTED,
	IMPACT_WAITS, /* the client may ask again */
	IMPACT_REFUSED,
	IMPACT_FORBIDDEN, /* a user cannot accept it */
};

struct impact {
	int kind;	  /* enum impact_kind */
	int verdict;	  /* enum impact_verdict */
	const char *name; /* KIND:OBJECT, by which a user accepts it */
	const char *text; /* never has the value of a variable */
};
struct impacts {
	struct impact *v;
	uint32_t count;
};

/* The response body for a request that was blocked because of its impact. */
struct impact_refusal {
	const char *message;
	struct impacts impacts;
	/* A client that waits repeats it as the parameter "asked". */
	const char *asked;
};

extern const struct type impact_type, impact_refusal_type;
extern const struct enum_names impact_kind_names, impact_verdict_names;

/* Returns the most severe verdict, or 0 if there is no impact. */
enum impact_verdict impacts_verdict(const struct impacts *all);
/* Returns its text, and how to accept it if that is needed. */
const char *impact_line(const struct impact *x, struct arena *a);

#endif
