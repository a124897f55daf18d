/* delivery.h - a message to a receiver, as an HTTP request in its format. */
#ifndef CORE_NOTIFY_DELIVERY_H
#define CORE_NOTIFY_DELIVERY_H

#include "core/model/receiver.h"
#include "core/protocol/call.h"

struct delivery {
	const char *url;  /* a secret */
	const char *type; /* of the body; empty: a GET without one */
	const char *body;
	bool only_connects; /* with the TLS handshake, but without a request */
};
/* The call succeeds if the receiver answers at all. */
struct delivery_answer {
	int64_t status, retry_after_ns;
	const char *refusal; /* empty: the receiver accepted the message */
};
/* Neither a failure nor a refusal contains the URL. */
extern const struct call_kind delivery_call;

struct delivery_news {
	const char *cluster_id, *hostname; /* of the manager that sends it */
	int64_t now_ns;
	struct notices notices; /* empty: this is a test message */
};

/* Returns the request, allocated in a. */
struct delivery delivery_write(const struct receiver *r,
			       const struct delivery_news *news,
			       struct arena *a);

#endif
