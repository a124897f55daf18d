/*
 * exec.h - commands that clients run in containers, as with "docker exec": the
 * bodies of Docker's requests, and the order for the process that runs one
 * (exec/session/session.h).
 */
#ifndef CORE_PROTOCOL_EXEC_H
#define CORE_PROTOCOL_EXEC_H

#include "core/codec/type.h"
#include "core/model/objects.h"

/* POST /containers/{id}/exec */
struct exec_config {
	bool attach_stdin, attach_stdout, attach_stderr;
	bool tty;
	bool privileged;
	/* Hang up the terminal when the client disconnects, as ssh does.
	 * Without a terminal, the process group gets SIGHUP. This is an
	 * extension; in Docker, the command keeps running. */
	bool hang_up;
	/* Frame all output, even from a terminal, and end it with an empty
	 * frame. This is an extension; Docker's clients cannot distinguish the
	 * end from a broken connection. */
	bool marks_end;
	const char *detach_keys; /* NULL means "ctrl-p,ctrl-q" */
	const char *user;	 /* NULL: the container's */
	const char *working_dir; /* NULL: the container's */
	struct strings env;
	struct strings cmd;
};

bool exec_has_frames(const struct exec_config *c);

/* POST /exec/{id}/start */
struct exec_start {
	bool detach;
	bool tty;
};

struct exec_order {
	const char *run; /* directory RUN */
	const char *task_id;
	const char *runtime; /* path of the program */
	struct exec_config config;
	bool detach;	    /* it has no client */
	bool attach;	    /* to the container's own process; cmd is empty */
	bool stdin_once;    /* attach: close stdin when the client does */
	const char *head;   /* attach: response header, sent once attached */
	struct bytes typed; /* input that the client has sent already */
	const char *root;   /* attach: directory ROOT */
	bool awaits_start;  /* attach: may wait for the next start */
};

/* Between the daemon and the process of a command. */
struct exec_message {
	uint64_t pid; /* the command has started */
	/* The command has exited, or failed to start. The daemon echoes this
	 * report, because a client that sees the end of the data immediately
	 * asks for the exit code. */
	bool ended;
	uint64_t code;
	const char *why; /* why it did not start, or NULL */
	bool resizes;	 /* from the daemon: the terminal's new size */
	uint64_t lines, columns;
};

/* For the process that connects a client with a port of a container. */
struct forward_order {
	uint64_t port;
	struct bytes typed; /* as above */
};

/* How to mount the files of a container of which RUN knows nothing, as after a
 * restart of the host. */
struct files_left {
	const char *dir;       /* ROOT/containers/ID */
	struct strings layers; /* of its image, lowest first */
	const char *user;
	bool read_only;
	LIST_OF(struct mount) binds; /* source is a path of the host */
};

/* For the process that copies files from or to a container. */
struct files_order {
	const char *run; /* directory RUN */
	const char *task_id;
	const char *volume;    /* its directory, instead of a task */
	uint64_t op;	       /* enum op */
	const char *container; /* as the client named it */
	struct bytes path;     /* need not be UTF-8 */
	bool head;	       /* the method is HEAD */
	bool sets_owner, keeps_types;
	bool created;		 /* the volume, for this import */
	bool fills;		 /* a migration, into the volume */
	const char *refusal;	 /* of a migration or an export */
	uint64_t body_len;	 /* or HTTP_CHUNKED */
	struct bytes typed;	 /* the first bytes of the body */
	struct files_left *left; /* NULL: it runs, or its image is gone */
	/* OP_SERVICE_LAYERS. container is the service's name, and task_id a
	 * prefix of an ID; without task_id, the layers are listed. */
	const char *root;
	struct strings running, ended; /* its tasks that have a container */
	/* Their anonymous volumes: "TASK/NUMBER", and the path in the task. */
	struct kvs anonymous;
	/* OP_VOLUME_EXPORT: the directory to read instead of the volume, and
	 * the one to delete afterwards, whose lock is CHILD_EXTRA. */
	const char *snapshot, *scratch;
};

/* The answer to OP_SERVICE_LAYERS without a task. */
struct layer_row {
	const char *task_id, *summary;
	bool is_running;
	int64_t written_at;
	struct layer_dirs dirs;
};
struct layer_rows {
	LIST_OF(struct layer_row) all;
};

extern const struct type layer_rows_type, files_order_type, exec_message_type;
extern const struct type exec_config_type, exec_start_type, exec_order_type,
	forward_order_type;

#endif
