/*
 * init.h - "swarm container-init": process 1 of containers with the option
 * --init. It runs one program, forwards signals to it, and reaps orphaned
 * processes. This binary is mounted into the container as /sbin/docker-init.
 */
#ifndef EXEC_RUNNER_INIT_H
#define EXEC_RUNNER_INIT_H

/* argv: "container-init" -- PROGRAM ARGS. Returns the program's exit code, or
 * 128 + signal number. */
int container_init_main(int argc, char **argv);

#endif
