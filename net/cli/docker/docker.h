/*
 * docker.h - moves a project from Docker into the cluster, and back.
 *
 * Nothing in Docker is deleted. Every step that can fail is tried while the
 * project is still running there. A record in Docker says how to restart the
 * project. A second process restarts it if this one fails or is killed before
 * the deployment.
 */
#ifndef NET_CLI_DOCKER_DOCKER_H
#define NET_CLI_DOCKER_DOCKER_H

#include "net/cli/stack/stack.h"

/* stack deploy and diff with --from-docker; stack rm with --to-docker. They
 * return enum cli_exit. */
int docker_take_over(struct cli *cli, const struct stack_options *o);
int docker_move_back(struct cli *cli, const char *name, const char *hosts);

/* For any other deployment. Keeps the labels that a takeover or --ignore-docker
 * has set. Fails if Docker on this host has the project's data. */
int docker_check_coexistence(struct cli *cli, struct stack_files *f,
			     struct arena *a, struct err *e);

#endif
