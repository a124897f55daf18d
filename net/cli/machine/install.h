/*
 * install.h - the steps that make a host ready to create or join a cluster.
 * Each does only what is missing. Errors are in m->e.
 */
#ifndef NET_CLI_MACHINE_INSTALL_H
#define NET_CLI_MACHINE_INSTALL_H

#include <jansson.h>

#include "net/cli/machine/fleet.h"
#include "net/cli/machine/payloads.h"

/* Logs in, checks the kernel, installs runc and swarm, and starts the daemon.
 */
int install_daemon(struct machine *m, const struct payloads *all);
/* Replaces *info, which may be NULL, with the daemon's answer to GET /info. */
int install_get_info(struct machine *m, json_t **info);
bool install_is_member(const json_t *info);
/* Fails with the first problem that "swarm doctor" finds on the host, or on its
 * way to manager_addr, which may be NULL. data_port is as in firewall.h. */
int install_examine(struct machine *m, const char *manager_addr,
		    uint64_t data_port);
/* Sets *ret to the address from which the host would call ip, or to "". */
int install_route_source(struct machine *m, const char *ip, const char **ret);
/* Lets the user of the login use the daemon's socket. */
int install_admit_user(struct machine *m);

#endif
