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

/* A snapshot for an export, which the job writes to dir. */
struct snapshot_job {
	const char *dir;
	struct volume_order order; /* from node_export_order(), with an ID */
	const char *source;	   /* the directory to copy */
	/* Called once. r is NULL if the daemon is stopping. */
	void (*ended)(struct snapshot_job *s, const struct volume_result *r);
};
/* s is borrowed until ended() is called, which may be immediately. */
void volume_jobs_snapshot(struct daemon *d, struct snapshot_job *s);

/* Makes the node rescan its volumes. */
void volume_jobs_rescan(struct daemon *d);
/* Owns fd, the connection of that node. */
void volume_jobs_send(struct daemon *d, int fd, const char *node_id);
/* No connection that exists now is used for another round. */
void volume_jobs_forget_peers(struct daemon *d);

#endif
