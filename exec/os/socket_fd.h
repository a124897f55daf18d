/* socket_fd.h - passes a descriptor through a unix socket, with one byte. */
#ifndef EXEC_OS_SOCKET_FD_H
#define EXEC_OS_SOCKET_FD_H

/* Both return 0 or -errno. */
int socket_send_fd(int socket, int fd);
/* Does not block. The descriptor does not either, and is closed on exec. Fails
 * with -EPIPE at the end of the connection. */
int socket_receive_fd(int socket, int *ret_fd);

#endif
