/*
 * pull_auth.h - finds the credentials with which a node pulls a task's image.
 * They are sent beside the task and never become part of it, so that no node
 * stores them and no answer of the API shows them.
 */
#ifndef CORE_MANAGER_PULL_AUTH_H
#define CORE_MANAGER_PULL_AUTH_H

#include "core/state/state.h"

/* Returns the X-Registry-Auth of the task's service, or else the cluster's for
 * the registry of its image; it belongs to the tables. NULL: there is none, or
 * the task has its image already. */
const char *pull_auth_of(const struct state *s, const struct task *t);
/* The same for the next task of a service. */
const char *pull_auth_of_service(const struct state *s,
				 const struct service *of);
/* Returns the cluster's for the registry of an image, or NULL. */
const char *pull_auth_for(const struct state *s, const char *image);

#endif
