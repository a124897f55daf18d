/*
 * puller.h - where a pulled image comes from. The program that wires the parts
 * together implements it, because exec/ does not know registries.
 */
#ifndef EXEC_IMAGE_LOAD_PULLER_H
#define EXEC_IMAGE_LOAD_PULLER_H

#include <sys/types.h>

#include "core/base/buf.h"
#include "core/base/err.h"
#include "core/codec/type.h"

#define PULLER_PIPES 3 /* pipes that an image comes through */

struct puller {
	/* Reads the files of this host that the pull needs. The pull is
	 * cancelled when stop_fd is hung up. */
	int (*open)(const char *order, int stop_fd, void **ret, struct err *e);
	/* Writes an image, as one archive on each pipe, in which the layers of
	 * have may be missing; and progress lines. Runs confined, without
	 * files. After a failure, the process ends. */
	int (*write)(void *source, const struct strings *have,
		     const int archive_fds[PULLER_PIPES], int lines_fd,
		     struct err *e);
	/* Instead of write: answers a question about an image with JSON. */
	int (*ask)(void *source, struct buf *ret, struct err *e);
};

/*
 * Starts the process that pulls for a loader: it reads the order, one line, and
 * then watches stdin for a hang-up; it writes progress lines to stdout. dir is
 * ROOT/images. Returns the pipes with the archives.
 */
int puller_start(const struct puller *s, int dir, pid_t *ret_pid,
		 int ret_fds[PULLER_PIPES], struct err *e);
/* Waits for its end. Returns whether it failed and has reported why. If it was
 * killed, e says so. */
bool puller_failed(pid_t pid, struct err *e);

/*
 * Makes this process ask instead of pull: it reads the order in the same way,
 * and writes one line to stdout, the HTTP status and the JSON of the answer.
 * Returns an exit status.
 */
int puller_ask(const struct puller *s, int dir);

#endif
