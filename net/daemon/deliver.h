/* deliver.h - has "swarm deliver" send a message to a receiver of
 * notifications, and gives the result to the node. */
#ifndef NET_DAEMON_DELIVER_H
#define NET_DAEMON_DELIVER_H

struct daemon;
struct delivery;

void deliver_start(struct daemon *d, const struct delivery *order);

#endif
