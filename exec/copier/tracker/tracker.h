/*
 * tracker.h - the ranges of files on one ext4 file system that were written to.
 * A separate process, the tracker, collects them from the kernel's tracepoints.
 * It outlives the daemon.
 *
 * Each answer about a file has a mark. A client that reads the file after that
 * answer can later pass the mark back, and learns which chunks may differ from
 * what it has read. The tracker keeps nothing for its clients, so any number of
 * copies can use it, and a failed sync needs no cleanup. Whenever the tracker
 * is in doubt, it answers that the ranges are unknown.
 *
 * This holds for a file with a mark: a block that has changed since the mark is
 * listed in the answer, or the write that changes it has not ended yet. While
 * the writers are frozen, no write begins, so the answer is complete.
 */
#ifndef EXEC_COPIER_TRACKER_TRACKER_H
#define EXEC_COPIER_TRACKER_TRACKER_H

#include "core/base/buf.h"
#include "core/base/err.h"

/* A tracker from another release exits if its version differs. */
#define TRACKER_VERSION 1
#define TRACKER_TEXT_MAX 256
#define TRACKER_CHUNKS_MAX (2U << 20) /* of all files; each takes 4 bytes */

enum tracker_verb {
	/* Verifies that no event can have gone missing unnoticed. */
	TRACKER_CHECK = 1,
	TRACKER_RANGES,
	TRACKER_PASSED, /* a full audit has found no missed write */
	TRACKER_MISSED, /* an audit has found one, in the file named by text */
};
struct tracker_question {
	uint64_t version, verb;
	uint64_t stay_ms; /* CHECK: keep running for at least so long */
	/* RANGES: */
	uint64_t inode, size, since; /* since is a mark, or 0 */
	bool enrols;		     /* start to track the file if necessary */
	bool is_paused;		     /* its writers are frozen */
	bool is_settled;	     /* no write to it can be in progress */
	char text[TRACKER_TEXT_MAX];
};
/* A bit for each chunk follows it. Chunks beyond these count as changed. */
struct tracker_answer {
	uint64_t session; /* the upper half of all valid marks */
	uint64_t mark;	  /* 0: the file is not tracked */
	uint64_t chunk_bytes, chunk_count; /* both 0: the ranges are unknown */
	bool is_trusted; /* a full audit has passed on this kernel */
	char refusal[TRACKER_TEXT_MAX]; /* why it does not work; or empty */
};

/* ---- client.c ------------------------------------------------------------ */

struct tracker_client {
	int fd; /* borrowed; 0: there is no tracker */
	bool has_asked;
	struct tracker_answer answer;
	struct buf bits; /* the owner frees them */
};
/* Returns false, with a zeroed answer, if the tracker has gone or refuses. The
 * reason is then in answer.refusal, and the client stays without a tracker. */
bool tracker_ask(struct tracker_client *c, struct tracker_question q);
/* Returns whether the last answer is from the session that made the mark. */
bool tracker_knows(const struct tracker_client *c, uint64_t mark);
/* Returns the first offset from at on that the last answer lists as changed, or
 * as unchanged; at most end. */
uint64_t tracker_next(const struct tracker_client *c, uint64_t at, uint64_t end,
		      bool is_changed);
/* Waits for the writes and truncations that hold the file's lock. */
void tracker_wait_for_lock(int fd);

/* Hands one end of a stream socket pair to the tracker that listens in the
 * directory path. dir is a writable directory on the file system. Returns 0 or
 * -errno: -ECONNREFUSED if the tracker has exited, or -ETIMEDOUT if it hangs.
 * A tracker that hangs may still get the socket, so close that afterwards. */
int tracker_attach(const char *path, int socket, int dir);
/* Makes that tracker exit, and removes what killed trackers have left. */
void tracker_stop(const char *path);

/* ---- server.c ------------------------------------------------------------ */

/* For tests, which must notice that one of these is missing. */
enum tracker_safeguard {
	TRACKER_SELF_TEST = 1,
	TRACKER_MAPPINGS = 2,
	TRACKER_BARRIER = 4,
	TRACKER_OVERFLOW = 8,
};
struct tracker_config {
	int listener;	  /* from fd_listen_in() */
	const char *path; /* of its directory */
	/* For tests: */
	unsigned ring_kib;	    /* 0: the default */
	unsigned omitted;	    /* of enum tracker_safeguard */
	const char *omitted_events; /* their names; may be NULL */
};
/* Returns on SIGTERM, when its socket is deleted or the file system unmounted,
 * when no client needs it any more, or when it has become unreliable. */
void tracker_run(const struct tracker_config *config);

#endif
