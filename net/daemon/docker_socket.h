/*
 * docker_socket.h - lets programs that look for Docker find this daemon
 * (--docker-socket). Two links do that: one at Docker's socket, and one to this
 * program that is called docker, because "DOCKER_HOST=ssh://" runs "docker
 * system dial-stdio" on this host. Files that belong to another program are
 * left alone.
 */
#ifndef NET_DAEMON_DOCKER_SOCKET_H
#define NET_DAEMON_DOCKER_SOCKET_H

#include "core/base/err.h"

struct daemon;

void docker_socket_open(struct daemon *d); /* after the API listens */
void docker_socket_close(struct daemon *d);
/* Enables the links permanently, across restarts. Fails if another program has
 * Docker's socket. */
int docker_socket_keep(struct daemon *d, struct err *e);
void docker_socket_forget(struct daemon *d); /* the node has left its swarm */
/* Removes the command docker if it leads to this program. */
void docker_socket_remove_command(void);

#endif
