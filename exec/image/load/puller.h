/*
 * puller.h - where a pulled image comes from. The program that wires the parts
 * together implements it, because exec/ does not know registries.
 */
#ifndef EXEC_IMAGE_LOAD_PULLER_H
#define EXEC_IMAGE_LOAD_PULLER_H

#include <sys/types.h>

#include "core/base/buf.h"
#include "core/base/err.h"
#include "core/protocol/registry.h"

#define PULLER_PIPES 3 /* pipes that an image comes through */

struct puller {
	/* Reads the files of this host that the pull needs. The pull is
	 * cancelled when stop_fd is hung up. */
	int (*open)(const struct pull_order *order, int stop_fd, void **ret,
		    struct err *e);
	/* Writes an image, as one archive on each pipe, in which the layers of
	 * have may be missing; and its reports. Runs confined, without
	 * files. After a failure, the process ends. */
	int (*write)(void *source, const struct strings *have,
		     const int archive_fds[PULLER_PIPES], int report_fd,
		     struct err *e);
	/* Instead of write: answers a question about an image with JSON. */
	int (*ask)(void *source, struct buf *ret, struct err *e);
};

/*
 * Starts the process that pulls for a loader: it reads a struct pull_order from
 * MESSAGE_FD, and reports there. dir is ROOT/images. Returns the pipes with the
 * archives.
 */
int puller_start(const struct puller *s, int dir, pid_t *ret_pid,
		 int ret_fds[PULLER_PIPES], struct err *e);
/* Waits for the process to exit. Returns whether it failed and has reported
 * why. If it was killed, e reports that. */
bool puller_failed(pid_t pid, struct err *e);

/* Makes this process ask the registry instead, and report its answer. */
int puller_query(const struct puller *s, int dir);
/* status: see struct image_report. */
void puller_report_failure(unsigned status, const struct err *e);

#endif
