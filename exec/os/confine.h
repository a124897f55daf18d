/* confine.h - drops the privileges of a child process before it reads foreign
 * bytes. */
#ifndef EXEC_OS_CONFINE_H
#define EXEC_OS_CONFINE_H

#include "core/base/err.h"

/*
 * Makes dir the root directory of this process, prevents it from gaining
 * privileges, and keeps only the capabilities needed for unpacking. The process
 * must be single-threaded and run as root.
 */
int confine_to(int dir, struct err *e);

/* Opens a directory that is deleted, so nothing can ever be in it. It is made
 * in parent, which is a short name in dir. */
int confine_open_nowhere(int dir, const char *parent, int *ret, struct err *e);
/* For processes that pull or notify: drops all capabilities and all access to
 * files that are not already open, and allows internet sockets. dir becomes its
 * root. */
int confine_source(int dir, struct err *e);
/* Like confine_source(), with an empty root that is created in the directory
 * run. */
int confine_client(const char *run, struct err *e);

/* For processes that save images, push them, or serve them to other nodes: they
 * may read everything below dir, but not write. dir refers to a read-only mount
 * afterwards. Call confine_calls() or confine_calls_but_network() next. */
int confine_server(int dir, struct err *e);

/*
 * For the two sides of the copier, once they are connected. The sender may read
 * everything below dir, and write nothing. The receiver may create anything
 * there, even a device, but can open none. dir refers to a new mount
 * afterwards. Close all other directories first.
 */
int confine_volume_sender(int dir, struct err *e);
int confine_volume_receiver(int dir, struct err *e);
/* The same for several directories. The sender may write to those in own. */
int confine_mirror_sender(const int *data, const int *own, size_t count,
			  struct err *e);
int confine_mirror_receiver(const int *dirs, size_t count, struct err *e);
/* After a fork: closes all directories but kept, which may be -1. */
int confine_close_dirs(int kept, struct err *e);

/* The last step of confine_to(): forbids creating devices, mounting, starting
 * programs, and using sockets. */
int confine_calls(struct err *e);
/* The same, but allows internet sockets. */
int confine_calls_but_network(struct err *e);
/* The same, but allows creating devices, and of ioctl(2) only clones and
 * snapshots. */
int confine_calls_but_devices(struct err *e);

/* Makes fallocate(2) unsupported for this process and the programs that it
 * starts, so that they take disk space only as fast as they write. */
int confine_to_written_space(struct err *e);

/*
 * For a process without privileges: from now on it can only compute, and use
 * the descriptors that it has or is sent. No path exists for it. Fails if the
 * kernel cannot enforce that.
 */
int confine_to_descriptors(struct err *e);

#endif
