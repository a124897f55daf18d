/* mirror.h - the mirrors of Docker Hub that the user listed. A mirror is asked
 * like a registry, with the cluster's login for it and no other. */
#ifndef NET_REGISTRY_MIRROR_H
#define NET_REGISTRY_MIRROR_H

#include "net/registry/registry_impl.h"

/* Sets r->mirror, so that the first of the list is asked first. Fails if the
 * files of a mirror in CERTS_DIR cannot be read. */
int mirrors_open(struct registry *r, const struct registry_hosts *hosts,
		 const struct registry_logins *logins, struct err *e);
void mirrors_close(struct registry *r);
/* Returns the mirror that is asked next, or NULL. */
struct registry *mirrors_first(const struct registry *r);
/* Leaves out the mirror that answered last. Returns false if there is none. */
bool mirrors_drop(struct registry *r);
/* Adds to the message of a failure that a mirror answered last. */
int mirrors_blame(const struct registry *r, int code, struct err *e);
/* For a thread of its own: ret has its own arena. */
void mirrors_fork(const struct registry *r, struct registry *ret);
/* Fails with -EINVAL if an element of the list is not the URL of a host. */
int mirrors_check(const struct strings *list, struct err *e);

#endif
