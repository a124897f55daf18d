/*
 * doctor.h - passes the node's requests to check this host to the thread that
 * does it, and the findings to the node.
 */
#ifndef NET_DAEMON_DOCTOR_H
#define NET_DAEMON_DOCTOR_H

struct daemon;
struct host_check_order;
struct doctor_check_body;

void doctor_check(struct daemon *d, const struct doctor_check_body *b);
void doctor_routine(struct daemon *d, const struct host_check_order *o);
void doctor_close(struct daemon *d);

#endif
