/* pass_fd.h - Unix sockets, and passing file descriptors through them. */
#ifndef EXEC_OS_PASS_FD_H
#define EXEC_OS_PASS_FD_H

#include <sys/types.h>

#include "core/base/err.h"

#define PASS_FDS_MAX 64

/* Creates a listening stream socket. path has at most 100 bytes. */
int fd_listen(const char *path, struct err *e);
/* Accepts one connection and receives one descriptor, as runtimes send the
 * terminal. */
int fd_accept_and_receive(int listen_fd, struct err *e);

int fd_send(int socket, const void *p, size_t len, const int *fds,
	    size_t count);
/* Received descriptors are close-on-exec. Returns the length, 0 at the end of
 * the connection, or -errno. */
ssize_t fd_receive(int socket, void *p, size_t len, int *ret_fds, size_t most,
		   size_t *ret_count);

/* Listen on or connect to DIR/sock (SOCK_SEQPACKET). dir may be longer than
 * sun_path. The sockets are non-blocking. */
int fd_listen_in(const char *dir, struct err *e);
int fd_connect_in(const char *dir, struct err *e);

#endif
