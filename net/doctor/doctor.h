/*
 * doctor.h - checks this host and its paths to other nodes, for swarm doctor.
 * core/node/request/doctor.h describes the findings.
 *
 * The checks run on a thread and take about 8 s at most. First, all checked
 * nodes exchange VXLAN packets at the same time, with a VNI that no network
 * uses but through the port and devices of the overlay networks. Then the
 * thread connects to each manager's port, and then it checks the host.
 * Everything it creates is in a namespace that is destroyed with the thread.
 */
#ifndef NET_DOCTOR_DOCTOR_H
#define NET_DOCTOR_DOCTOR_H

#include "core/base/err.h"
#include "core/node/link/peers_message.h"

#define DOCTOR_VNI 0 /* reserved: networks cannot get or request it */

struct doctor_thread;

struct doctor_thread_config {
	const char *bridge; /* of the egress network; borrowed */
	const char *root;   /* the state directory, borrowed; NULL: none */
	/* directory of the networks' namespaces, borrowed */
	const char *netns;
	/* Called on the thread, once for each start. f is valid during the
	 * call. */
	void (*done)(void *ctx, const struct findings_body *f);
	void *ctx;
};
struct doctor_thread *
doctor_thread_open(const struct doctor_thread_config *config);
/* Copies b. Must not be called again before done() was. */
void doctor_thread_start(struct doctor_thread *x,
			 const struct doctor_check_body *b);
/* A running check is cut short and still reports. x may be NULL. */
void doctor_thread_close(struct doctor_thread *x);

#endif
