/* errand.h - has "swarm errand" do an errand, and gives the node exactly one
 * result. */
#ifndef NET_DAEMON_CERTS_ERRAND_H
#define NET_DAEMON_CERTS_ERRAND_H

struct daemon;
struct errand;

void errand_start(struct daemon *d, const struct errand *order);

#endif
