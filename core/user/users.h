/*
 * users.h - the cluster's users (core/model/team/user.h). Each manager writes
 * their keys for its sshd, checks that sshd lets them in, and reports that.
 */
#ifndef CORE_USER_USERS_H
#define CORE_USER_USERS_H

#include "core/api/feature_node.h"
#include "core/model/team/user.h"

extern const struct feature user_feature;

/* ---- for this folder ---- */

extern const struct control_handler user_handlers[];

/* Returns the state of a manager's logins; it points into m. */
struct manager_login users_login_on(const struct state *s,
				    const struct controllers *m,
				    const struct node_object *n);

#endif
