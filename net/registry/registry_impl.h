/* registry_impl.h - shared by session.c, which asks the registry, and the
 * files that use its answers. */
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
	const char *image; /* as users write it */
	const char *host;  /* as in the name: docker.io, host:5000 */
	struct url origin; /* where its API is */
	/* Those for this host; logins.v[login_at] is in use. */
	struct registry_logins logins;
	size_t login_at;
	const char *other_server;  /* of a login that was left out; or NULL */
	const char *authorization; /* the header's value; NULL: none yet */
	/* The same for the last other registry that this one redirected to. */
	struct url guest_of;
	const char *guest_authorization;
	/* A token server may give a user an identity token instead of keeping
	 * the password; or NULL. */
	const char *granted;
	bool asked_root; /* for a challenge at /v2/ */
	bool pushes, probes;
	struct kvs known;     /* texts on this host, by their digests */
	const char *expected; /* as in struct pull_order */
	bool is_login;	      /* no image is wanted, and ref is not set */
	/* Asked first, see mirror.h; NULL: none, or none that works. */
	struct registry *mirror;
	bool is_mirror;
	struct peer_source
		*peers; /* other nodes; NULL: this host is in no cluster */
	bool for_task;	/* any node's image with this name will do */
	bool is_node;	/* another node, not a registry */
};

/* pull.c: reads the authorities and the client certificate for r->host. */
int registry_read_certs(struct registry *r, const struct registry_hosts *hosts,
			struct err *e);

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
/* Returns whether f asks for a prompt retry. If so, waits for the requested
 * delay first. */
bool session_wait(struct registry *r, const struct fetch *f, int *waits);
/* Returns whether plain HTTP to that host is allowed. */
bool session_may_be_plain(struct registry *r, const struct url *u);
#define SESSION_REDIRECTS_MAX 5
#define SESSION_WAITS_MAX 3
bool session_is_redirect(const struct fetch *f);
/* Reads the address that a redirect of from leads to. */
int session_location(struct registry *r, const struct fetch *f,
		     const struct url *from, struct url *ret, struct err *e);

/* auth.c */
/* Takes the logins that are for r->host. A mirror takes only those that name
 * it. */
void auth_take(struct registry *r, const struct registry_logins *all);
/* Switches to this login, and forgets what the previous one was granted. */
void auth_use(struct registry *r, size_t login_at);
/* Answers the challenge in a 401 of url. Returns 1 if the request can be sent
 * again now, and 0 if there is nothing more to offer. */
int auth_answer(struct registry *r, const struct url *url,
		const char *challenge, struct err *e);
/* Returns the value of Authorization for a request to url, or NULL. */
const char *auth_for(const struct registry *r, const struct url *url);

/* refusal.c: these read the rest of f, and fail with a sentence about it. */
int refusal_of_request(struct registry *r, const struct session_ask *ask,
		       const struct url *url, struct fetch *f, struct err *e);
int refusal_of_token(struct registry *r, const struct url *url, struct fetch *f,
		     struct err *e);

#endif
