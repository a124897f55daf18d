/*
 * volume_link.h - what two nodes say before a round of the copier
 * (exec/copier/copier.h).
 *
 *   the target   the IDs of the move and of the volume; 'l' for the last round,
 *                otherwise '-'
 *   the source   a verdict; four bytes with a length, most significant first; a
 *                text: the volume's description, or the reason of a refusal
 */
#ifndef NET_DAEMON_CHILD_VOLUME_LINK_H
#define NET_DAEMON_CHILD_VOLUME_LINK_H

#include "core/base/id.h"
#include "core/protocol/volume/volume_job.h"

struct volume_ask {
	char move[ID_LEN], id[ID_LEN], round;
};
#define VOLUME_LAST_ROUND 'l'

enum volume_verdict {
	VOLUME_GRANTED = 'y',
	VOLUME_NOT_YET = 'a', /* the leader's order may be on its way */
	VOLUME_REFUSED = 'n',
};

/* volume_receiver.c: does a JOB_RECEIVE, and confines this process. */
int volume_receive(const char *dir, const struct volume_job *job,
		   struct volume_result *ret, struct err *e);

#endif
