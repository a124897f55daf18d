/*
 * pull_auth.h - finds the trust and the credentials with which a node pulls a
 * task's image. The credentials are sent with the task but never become part
 * of it, so that no node stores them and no answer of the API shows them.
 */
#ifndef CORE_MANAGER_PULL_AUTH_H
#define CORE_MANAGER_PULL_AUTH_H

#include "core/protocol/registry.h"
#include "core/state/state.h"

/*
 * Returns one X-Registry-Auth with the logins to try for an image, or NULL:
 * own, unless it is NULL or for another registry; the cluster's for the image's
 * registry; and those of its mirrors. All but the first are in its "others"
 * field. The result is in a, which the caller must wipe.
 */
const char *pull_auth_for(const struct state *s, const char *image,
			  const char *own, struct arena *a);
/* Like pull_auth_for(), with the login of the task's service. Also returns NULL
 * if the task already has its image. */
const char *pull_auth_of(const struct state *s, const struct task *t,
			 struct arena *a);

/* Returns the cluster's trust in registries. Points into the tables and a. */
struct registry_hosts pull_auth_hosts(const struct state *s, struct arena *a);

#endif
