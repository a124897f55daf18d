/*
 * watch.h - the names of a large volume that may have changed, so that a pass
 * need not look at the others. A separate process, the watcher, collects them
 * with fanotify(7), also between two rounds.
 *
 * The kernel does not report writes through a mapping, nor all asynchronous
 * writes. But it reports when such a file is closed. So the watcher adds the
 * files that are open for writing. It misses a write through a hard link
 * outside of the volume, or by a process that it cannot see. The sender
 * therefore still walks through all names periodically.
 *
 * A client sends one byte of enum watch_verb. An answer is a length of 32 bits,
 * or WATCH_ALL, and that many bytes of entries: a byte of enum watch_mark, a
 * path, and a NUL.
 */
#ifndef EXEC_COPIER_MIRROR_WATCH_H
#define EXEC_COPIER_MIRROR_WATCH_H

#include "core/base/buf.h"
#include "core/base/err.h"

#define WATCH_SOCKET "watcher"
#define WATCH_NAMES_MIN 10000 /* fewer are quicker to look at */
#define WATCH_BYTES_MAX (4U << 20)
#define WATCH_ALL UINT32_MAX

enum watch_verb {
	WATCH_LIST = 'l', /* the names since the last answer */
	/* Looks for open files now, and notes each later opening. That makes
	 * the next WATCH_LIST fast. The answer has no entries. */
	WATCH_PREPARE = 'p',
	/* The round has succeeded. Without this, the watcher exits when the
	 * connection closes. No answer. */
	WATCH_STAY = 's',
};
enum watch_mark {
	WATCH_NAME = 'n',
	WATCH_TREE = 't', /* a directory has come or gone */
};

/* The first bytes of a connection. */
struct watch_hello {
	uint64_t version, device, number; /* of the volume's directory */
};
struct watch_hello watch_hello_of(int data);

/* ---- watch.c: a client --------------------------------------------------- */

struct watch {
	int fd;		    /* borrowed; 0: there is no watcher */
	bool is_all;	    /* the entries are incomplete */
	struct buf entries; /* the owner frees them */
};

/* These return a socket, or 0. The socket's file is in dir. */
int watch_connect(int dir, int data);
int watch_listen(int dir);

/* Adds the answer to the entries. After a failure, there is no watcher. */
void watch_ask(struct watch *w, enum watch_verb verb);
void watch_add(struct watch *w, enum watch_mark mark, const char *path);
/* Returns the path at *at, and moves on; or NULL at the end. */
const char *watch_next(const struct watch *w, size_t *at,
		       enum watch_mark *ret_mark);

/* ---- watcher.c ----------------------------------------------------------- */

/* Returns after a round that has failed, if no client has come for a while, or
 * when owner is readable. */
void watcher_run(int listener, int data, int owner);

#endif
