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

/* *fd begins as -1, and is open while the order has an ingress address. Fills
 * in ret's visits if the order takes them. */
void visits_check(int *fd, struct doctor_run *run,
		  const struct host_check_order *o,
		  struct host_check_result *ret);

#endif
