/*
 * visits.h - watches how the connections of real visitors to the proxy begin.
 *
 * A packet socket collects the short packets of handshakes between two runs,
 * before the firewall, until its queue is full. It wakes no thread. The kernel
 * copies each outgoing packet for such a socket, so this one sees the answers
 * only after a handshake was stuck.
 */
#ifndef NET_DOCTOR_VISITS_H
#define NET_DOCTOR_VISITS_H

#include "net/doctor/doctor_impl.h"

/* Begins as zeros, with fd -1. */
struct visits_watch {
	int fd; /* open while the order has an ingress address */
	struct handshake *deferred; /* to the next run that takes visits */
	size_t count, cap;
};

/* Fills in ret's visits if the order takes them. */
void visits_check(struct visits_watch *w, struct doctor_run *run,
		  const struct host_check_order *o,
		  struct host_check_result *ret);
void visits_close(struct visits_watch *w);

#endif
