/*
 * volume_jobs.h - starts a process for each of the node's jobs on volumes, and
 * for each node that fetches one. It tells the node when ROOT/volumes changes.
 *
 * A TLS handshake costs more than checking idle standbys for changes (a look).
 * Looks therefore go through a tunnel that both nodes keep open between looks.
 * Each look still gets new processes, with the current orders.
 */
#ifndef NET_DAEMON_VOLUME_JOBS_H
#define NET_DAEMON_VOLUME_JOBS_H

#include "core/protocol/volume/volume_job.h"

struct daemon;

void volume_jobs_open(struct daemon *d);
void volume_jobs_close(struct daemon *d); /* before children_fini() */
void volume_jobs_start(struct daemon *d, const struct volume_job *job);
/* Makes the node rescan its volumes. */
void volume_jobs_rescan(struct daemon *d);
/* Owns fd, the connection of that node. */
void volume_jobs_send(struct daemon *d, int fd, const char *node_id);
/* No connection that exists now is used for another round. */
void volume_jobs_forget_peers(struct daemon *d);

#endif
