/* network.h - shared by the control_network*.c files. */
#ifndef CORE_API_NETWORK_NETWORK_H
#define CORE_API_NETWORK_NETWORK_H

#include "core/base/json.h"
#include "core/api/control_impl.h"
#include "core/protocol/network_body.h"

/* Returns whether the requesting node is a manager. A worker may only change
 * the networks of its own host. */
bool control_asker_manages(const struct control *c);

/* Checks what a network needs, without the tables. On failure sets the
 * reply. */
bool control_network_supported(struct control *c, const struct network_body *b);
/* Decides on the creation of a network. */
void control_network_add(struct control *c, const struct network_body *b);
/* Sets ret to a network that has only what the body asks for; borrowed. */
void control_network_asked(const struct network_body *b, struct network *ret);

/* Removes a network that nothing needs. It is only marked as leaving, and loses
 * its name: requests do not find it any more, and the controllers delete it
 * when all tasks on it have ended (core/manager/reaper_network.c). */
void control_network_drop(struct control *c, const struct network *n);
/* Returns whether a service or a live task uses the network. */
bool control_network_in_use(const struct control *c, const struct network *n);
/* Returns what prevents the network's removal as the end of a sentence ("is in
 * use by service ..."), allocated in c->a, or NULL if nothing does. */
const char *control_network_users(const struct control *c,
				  const struct network *n);
/* Like control_network_users(), but ignores service tasks, which an update may
 * be replacing. */
const char *control_network_keepers(const struct control *c,
				    const struct network *n);

/* Writes into an open JSON object: Containers (of the node that received the
 * request), Peers, Status with the number of used and free addresses, and for
 * ?verbose=true Services. */
void control_network_put_members(struct control *c, const struct network *n,
				 struct json *w);

#endif
