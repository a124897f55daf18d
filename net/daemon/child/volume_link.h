/*
 * volume_link.h - the handshake between two nodes before a round of the copier
 * (exec/copier/copier.h).
 *
 *   the target   a volume_ask for each volume
 *   the source   for each: a verdict; four bytes with a length, most
 *                significant first; a text: a volume_preface as JSON, or the
 *                reason of a refusal
 */
#ifndef NET_DAEMON_CHILD_VOLUME_LINK_H
#define NET_DAEMON_CHILD_VOLUME_LINK_H

#include <sys/types.h>

#include "core/base/id.h"
#include "core/protocol/volume.h"
#include "core/protocol/volume/volume_job.h"

#define VOLUME_BACKGROUND_NICE 19 /* the I/O scheduler also honours it */

struct stream;

/* The previous release refuses a look, so each standby gets a sync. */
enum volume_purpose {
	ASK_FOR_MOVE,
	ASK_FOR_STANDBY,
	ASK_FOR_COMPARISON,
	ASK_FOR_LOOK,
};

struct volume_ask {
	char move[ID_LEN], id[ID_LEN]; /* move may be all zero */
	uint8_t epoch[8];	       /* not for a move; little-endian */
	uint8_t is_last;  /* the move must have sealed the volume */
	uint8_t purpose;  /* enum volume_purpose */
	uint8_t has_next; /* another one follows */
};

struct volume_preface {
	struct volume description;
	const char *lineage;
};
extern const struct type volume_preface_type;

enum volume_verdict {
	VOLUME_GRANTED = 'y',
	VOLUME_NOT_YET = 'a', /* the leader's order may be on its way */
	VOLUME_REFUSED = 'n',
};

/* volume_receiver.c: does a job that is a round, and confines this process. */
int volume_receive(const char *dir, const char *run,
		   const struct volume_job *job, struct volume_result *ret,
		   struct err *e);

/* The same for a JOB_EXPORT. */
int volume_snapshot(const char *dir, const char *run, struct volume_job job,
		    struct volume_result *ret, struct err *e);

/* volume_fill.c: does a JOB_FILL, and confines this process. */
int volume_fill(const char *dir, const struct volume_job *job, struct arena *a,
		struct err *e);

/* volume_sender.c: serves one round of the orders of a JOB_STILL, and confines
 * this process. */
int volume_send_still(const char *dir, const char *run,
		      const struct volume_orders *orders, struct stream *s);

/* volume_watcher.c: returns a connection to the watcher whose socket is in dir,
 * or 0. With is_wanted, it starts a missing watcher, which ends with this
 * process's parent. */
int volume_watch(int dir, int data, bool is_wanted);

/* volume_tracker.c: connects to the node's tracker. dir is the directory of
 * volumes. With may_start, a missing tracker is started at the first question.
 */
struct tracker_link {
	int fd;	       /* 0: there is no tracker */
	pid_t starter; /* a child process, if it is positive */
};
struct tracker_link volume_link_tracker(const char *run, int dir,
					bool may_start);
void volume_unlink_tracker(struct tracker_link link);
void volume_stop_tracker(const char *run);

/* volume_pause.c: the callbacks of struct mirror_sender. The shims have the
 * other end of CHILD_EXTRA. */
struct pausing {
	struct volume_report names;
	struct arena arena;
	struct volume_pause pause;
	uint64_t until_ms;
};
int volume_pause(void *pausing, uint64_t needs_ms, uint64_t *ret_until_ms,
		 struct err *e);
int volume_resume(void *pausing, struct err *e);

#endif
