/* registry_impl.h - shared by session.c, which asks the registry, and pull.c,
 * which makes an archive of its answers. */
#ifndef NET_REGISTRY_REGISTRY_IMPL_H
#define NET_REGISTRY_REGISTRY_IMPL_H

#include "core/model/naming.h"
#include "core/protocol/oci.h"
#include "core/protocol/registry.h"
#include "net/fetch/fetch.h"
#include "net/registry/registry.h"

#define MANIFEST_MAX (UINT32_C(4) << 20)

struct registry {
	struct dial_config dial;
	struct client_cert identity;
	struct proxies proxies;
	struct strings insecure;
	struct arena a; /* wiped: has credentials */
	struct image_ref ref;
	const char *image;	   /* as users write it */
	const char *host;	   /* as in the name: docker.io, host:5000 */
	struct url origin;	   /* where its API is */
	const char *password;	   /* USERNAME:PASSWORD; NULL: none */
	const char *authorization; /* the header's value; NULL: none yet */
	/* A token server gives a user an identity token instead of keeping the
	 * password. identity_token: the user's, or NULL. granted: a new one, or
	 * NULL. */
	const char *identity_token, *granted;
	bool is_login; /* no image is wanted, and ref is not set */
	/* Asked first, see mirror.h; NULL: none, or none that works. */
	struct registry *mirror;
	bool is_mirror; /* and gets no credentials */
	struct peer_source
		*peers; /* other nodes; NULL: this host is in no cluster */
	bool for_task;	/* any node's image with this name will do */
	bool is_node;	/* this is no registry, but another node */
};

/* session.c */
/* Finds out where the API is and how it speaks. */
int session_start(struct registry *r, struct err *e);
/* Opens path below /v2/NAME/. Logs in and follows redirects as needed. The
 * answer's status is 200 or 206, or if there is a method, 200 to 299. A body in
 * pieces is sent once: if the registry wants a new login for it, the call fails
 * with -EAGAIN after that. */
struct session_ask {
	const char *what; /* for messages: "image" */
	const char *path, *accept;
	uint64_t from;
	const char *method;	      /* NULL: GET */
	const struct http_body *body; /* NULL: none */
	const struct url *url;	      /* instead of path; NULL: none */
};
int session_get(struct registry *r, const struct session_ask *ask,
		struct fetch **ret, struct err *e);
/* Whether the same request may succeed later. */
bool session_may_retry(int code);
#define SESSION_TRIES 5
/* Waits before try number n, which is at least 1. */
int session_pause(struct registry *r, int n, struct err *e);

#endif
