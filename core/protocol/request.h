/*
 * request.h - an API request, parsed from the method and path of an HTTP
 * request. Pure.
 */
#ifndef CORE_PROTOCOL_REQUEST_H
#define CORE_PROTOCOL_REQUEST_H

#include "core/base/arena.h"
#include "core/protocol/op.h"
#include "core/protocol/params.h"
#include "core/codec/type.h"

#define REQUEST_QUERY_MAX 32   /* parameters */
#define REQUEST_PATH_MAX 16384 /* bytes, without the query */
/* Bytes of the header, as in Go: dockerode repeats a body in the query. */
#define REQUEST_HEAD_MAX 1048576
#define REQUEST_FILTERS_MAX 1000 /* values in the filters parameter */
#define REQUEST_BODY_MAX 4194304 /* bytes; image load streams instead */
#define REQUEST_CHUNKED UINT64_MAX
#define REQUEST_KEY_MAX 128 /* bytes of an Idempotency-Key */
/* A client whose key has this prefix retries the request only for a short
 * time. */
#define REQUEST_BRIEF_KEY "swarm-brief-"
#define REQUEST_BRIEF_KEY_SIZE                                                 \
	(sizeof(REQUEST_BRIEF_KEY) + 32) /* with hex digits */
#define REQUEST_BRIEF_MS 30000

/* The bytes that a container takes on its host's disk. */
struct container_size {
	const char *task_id;
	int64_t own; /* of the files that it wrote */
	int64_t all; /* with those of its image */
};
struct container_sizes {
	struct container_size *v;
	uint32_t count;
};

struct request {
	uint64_t id; /* unique until the daemon restarts; set by the server */
	enum op op;
	const char *target; /* the path's {id} or {name}, decoded */
	struct params params;
	/* The query as it arrived. Only request_wire_query() reads it. */
	struct kvs raw_query;
	const char *body; /* NUL-terminated, or NULL */
	size_t body_len;
	unsigned api_minor; /* 50 for /v1.50; the maximum if not versioned */
	bool head;	    /* HEAD: the reply has no body */
	/* Of a body that the handler reads (op_row.raw_body): bytes, or
	 * REQUEST_CHUNKED. */
	uint64_t raw_len;
	bool upgrade; /* the client wants a stream in both directions */
	/* The client's Idempotency-Key, valid or NULL. Requests with the same
	 * key take effect once. */
	const char *key;
	/* X-Registry-Auth, or NULL. */
	const char *registry_auth;
	/* Of a change: the client's login, or NULL; and a number that the
	 * requests of one process share, or 0. */
	const char *login;
	uint64_t caller;
	const char *source;  /* see struct audit_record; NULL: not audited */
	const char *user_id; /* NULL: it did not come by a user's key */
	int role;	     /* enum user_role; 0: an admin without a key */
	uint64_t came_ms; /* for the node: when it came, in mono ms; 0: now */
	const char *node_id; /* the node that got the request and forwarded it;
				or NULL */
	struct container_sizes sizes; /* if params.size is set */
};

#define API_MINOR_MAX 50 /* the API version of docker 28.2 */
/* Clients of Docker compare the engine's version with those that they know. */
#define ENGINE_VERSION "28.2.2"
#define API_MINOR_MIN 24

/* Finds the operation for a method and a path as on the wire, with the query.
 * Everything that ret points to is allocated in a. Fails with -ENOENT (404
 * "page not found") if there is none, or with -EINVAL (400) for an unsupported
 * version, invalid escapes, or invalid or too many parameters. */
int request_route(const char *method, const char *path_and_query,
		  struct arena *a, struct request *ret, struct err *e);

/* Adds the parameters of a form ("force=1&x=y"), which override those of the
 * path. Fails with -EINVAL. */
int request_add_form(struct request *r, const char *form, struct arena *a,
		     struct err *e);

/* Sets the parameters of r from a query that has arrived from another node, or
 * was stored. Fails like params_decode(). */
int request_set_query(struct request *r, struct kvs query, struct arena *a,
		      struct err *e);
/* Returns the query for sending or storing r. Parameters that have not changed
 * keep the client's spelling, and unknown ones stay, so a repeated request has
 * the same receipt on managers of adjacent releases. */
struct kvs request_wire_query(const struct request *r, struct arena *a);

/* Copies r and everything that it points to into a. */
void request_copy(const struct request *r, struct arena *a,
		  struct request *ret);

/* Accepts 1 to REQUEST_KEY_MAX characters of A-Z a-z 0-9 _ and -. */
bool request_key_valid(const char *key);

/* Reads the filters parameter, {"key":{"value":true}} or {"key":["value"]}.
 * allowed lists the accepted names and ends with NULL; another name fails with
 * -EINVAL "invalid filter 'x'". If allowed is NULL, all names are accepted. */
struct filter {
	const char *key;
	struct strings values;
};
struct filters {
	struct filter *v;
	uint32_t count;
};
int filters_read(const char *json, const char *const *allowed, struct arena *a,
		 struct filters *ret, struct err *e);
/* Returns NULL if the filter is absent. */
const struct strings *filters_get(const struct filters *f, const char *key);
/* Returns whether the filter is absent or has a value equal to s. */
bool filters_match(const struct filters *f, const char *key, const char *s);
/* Returns whether the filter is absent or all of its values, "k" or "k=v",
 * match. */
bool filters_match_labels(const struct filters *f, const char *key,
			  const struct kvs *labels);
/* For pruning: returns whether all of "label" match and, if "label!" is given,
 * not all of those. */
bool filters_prune_labels(const struct filters *f, const struct kvs *labels);
/* For pruning: reads "until". Without it, *ret_ns is INT64_MAX. */
int filters_until(const struct filters *f, int64_t now_ns, int64_t *ret_ns,
		  struct err *e);

#endif
