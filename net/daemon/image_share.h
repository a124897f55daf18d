/*
 * image_share.h - this node's identity for the processes that talk with other
 * nodes, and the port on which it serves them its images.
 */
#ifndef NET_DAEMON_IMAGE_SHARE_H
#define NET_DAEMON_IMAGE_SHARE_H

#include "core/node/node.h"
#include "core/protocol/sharing.h"

struct daemon;

#define IMAGE_SHARE_PORT_HELD                                                  \
	"TCP port %d, on which nodes get images from each other, is in use "   \
	"by %s; stop it, and swarm will take the port"

void image_share_open(struct daemon *d);
void image_share_close(struct daemon *d);
/* Listens on the TCP port that has the number of this UDP port: "[::]:7946".
 * NULL: stops. */
void image_share_listen(struct daemon *d, const char *gossip_addr);
void image_share_trust(struct daemon *d, const struct trust_order *o);
void image_share_keys(struct daemon *d, const struct gossip_order *o);
/* Returns NULL if this node is in no cluster. */
struct share_identity *image_share_identity(struct daemon *d);

#endif
