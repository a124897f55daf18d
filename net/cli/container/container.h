/* container.h - commands that work on a container: finding it, and the stream
 * between it and the user. */
#ifndef NET_CLI_CONTAINER_CONTAINER_H
#define NET_CLI_CONTAINER_CONTAINER_H

#include "net/cli/command.h"

/*
 * Finds a running container by its ID or name on this host, or as "service ps"
 * names its task: web.3, the name of a service that has one task, or the ID of
 * a task. Fails with -ENOENT, or -EINVAL if several match.
 */
int container_named(struct cli *cli, const char *ref, const char **ret_id,
		    struct err *e);
/* The same, but of a service with several tasks, any will do. */
int container_any(struct cli *cli, const char *ref, const char **ret_id,
		  struct err *e);

/* The same, but appends the IDs of all running containers of a service. */
int containers_named(struct cli *cli, const char *ref, struct strings *to,
		     struct err *e);
/* Returns whether ref is the name of a service, such as "db", that the daemon
 * could mistake for a prefix of a container's ID. */
bool container_ref_is_service(struct cli *cli, const char *ref);

/* Finds the newest task of a slot, as web.3, even if it has ended. Fails with
 * -ENOENT. */
int task_named(struct cli *cli, const char *ref, const char **ret_id,
	       struct err *e);

/* A stream in both directions, as from http_client_take(). */
struct container_stream {
	int fd;
	struct buf first; /* data that arrived with the response */
	bool tty;	  /* the container has a terminal */
	bool input;	  /* pass stdin on */
	/* The path that sets the terminal's size. */
	const char *resize;
	const char *name; /* of the container, for the user */
	/* The path for forwarding signals to the container. If NULL, signals
	 * terminate this program. */
	const char *kill;
	/* SIGHUP and SIGTERM are not forwarded, but end the stream with
	 * -ECONNRESET. They mean that a login session has ended, not that the
	 * user wants to interrupt the container. */
	bool survives_hangup;
};

/* Gives the container's terminal the size of the user's, if both have one. */
void container_stream_resize(struct cli *cli, const struct container_stream *s);
/* Relays data until the container's side ends the stream, which must have been
 * requested with exec_config.marks_end. Fails with -ECONNRESET if the
 * connection ends before that. */
int container_stream_run(struct cli *cli, struct container_stream *s,
			 struct err *e);

/* These run a command in a container. The first creates it, and returns its
 * path, /exec/ID. The second starts it with the stream ret, whose fd and first
 * the caller owns. The third returns its exit code once it has exited. */
struct exec_config;
int container_exec_new(struct cli *cli, const char *container,
		       const struct exec_config *c, const char **ret_path,
		       struct err *e);
int container_exec_start(struct cli *cli, const char *path,
			 const struct exec_config *c,
			 struct container_stream *ret, struct err *e);
int container_exec_code(struct cli *cli, const char *path, int *ret,
			struct err *e);
/* Does all three, or only starts the command if no output is wanted. Returns
 * its exit status, or CLI_FAILED after a message. */
int container_exec(struct cli *cli, const char *container,
		   const struct exec_config *c);

/* A one-off task that the managers have just accepted. */
struct container_one_off {
	const char *id, *name;
	const char *list_path; /* lists this task alone */
	bool tty, input, detach, removes, is_quiet;
	bool has_ports;
};
/* Starts it once, and returns its exit status. Returns CLI_USAGE, 126 or 127 if
 * it has not started, and 255 if its exit was not observed. */
int container_run_one_off(struct cli *cli, const struct container_one_off *o);

#endif
