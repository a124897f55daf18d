/* shim_impl.h - shared by shim*.c only. */
#ifndef EXEC_RUNNER_SHIM_IMPL_H
#define EXEC_RUNNER_SHIM_IMPL_H

#include <poll.h>
#include <sys/types.h>

#include "exec/host/cgroups.h"
#include "exec/host/fence.h"
#include "exec/log/sender.h"
#include "exec/runner/prepare.h"
#include "exec/oci/runtime.h"
#include "exec/runner/shim_proto.h"

#define SHIM_CONNS_MAX 4
#define SHIM_PROBES_MAX 4
#define SHIM_OUTPUT_MAX 4096 /* reported bytes of a probe's output */
/* Twice what a container can leave in a pipe: /proc/sys/fs/pipe-max-size. */
#define SHIM_REST_BYTES (2 << 20)

struct shim_probe {
	bool used;
	bool begun; /* its command is running, not only the runtime */
	bool timed_out;
	bool met_halt;
	bool is_hook;
	uint64_t halted_ms; /* not yet added to until_ms */
	uint64_t id;
	int64_t log_len; /* of the runtime's log, before this check */
	pid_t pid;	 /* of the runtime's exec command */
	int fd;		 /* reads its output */
	uint64_t asked_ms;
	uint64_t limit_ms; /* time limit of its command */
	uint64_t until_ms; /* when to kill it if its command is running */
	size_t len;
	char *output;
};

#define SHIM_CLIENTS_MAX 4
struct shim_client {
	int out[2];   /* for its output and errors; -1: no client */
	int asked;    /* the connection that waits for an answer; -1: none */
	bool late[2]; /* it has to read before there is more of the stream */
};

#define SHIM_HOLDS_MAX 8
struct shim_hold {
	int fd; /* -1: none */
	uint64_t began_ms, until_ms;
	bool halted;
	uint64_t thaw_ms; /* when to retry, unless the freeze has completed */
};
struct shim_halt {
	struct shim_hold holds[SHIM_HOLDS_MAX];
	int turn; /* see exec/host/halt.h; -1: none */
	bool for_copy, for_lease;
	uint64_t lease_ms;		  /* 0: it needs none */
	struct fence fence;		  /* has the same deadline */
	struct shim_extension *extension; /* of that lease, or NULL */
	uint64_t extend_ms;		  /* when to request it */
	int extension_fd;		  /* -1: it is not requested yet */
	uint64_t tick_ms;		  /* of the last shim_halt_tick() */
	bool was_killed;
};

struct shim_hooks {
	const char *kind; /* NULL: none run */
	unsigned number;  /* of the one that runs, from 1 */
	pid_t pid;
	uint64_t until_ms;
	int signal; /* that follows those of pre_stop; else 0 */
};

struct shim {
	const char *dir;
	const char *id;
	const struct net_hooks *net;
	char *run;
	char *root;
	char *program; /* path of the runtime */
	int listen_fd;
	int signal_fd;
	int lock_fd;
	int conns[SHIM_CONNS_MAX];
	int api_fd;	/* see api_socket.h; -1: none */
	int dns_fds[2]; /* see kept_dns.h; -1: none */
	struct shim_state state;
	/* while preparing */
	pid_t preparer;
	int prepare_fd;
	char cannot_start[ERR_MSG_MAX]; /* the reason; "" if it can start */
	int stop_signal;
	/* while running */
	int init_pidfd;
	struct oom_watch oom;
	pid_t starter;	    /* the runtime's start command; 0: none */
	int fifo;	    /* or the FIFO that the created process waits for */
	uint64_t kill_ms;   /* when to send SIGKILL; 0: never */
	int dropped_signal; /* the stop signal, if it had no handler */
	/* when to stop waiting for output after the end; 0: not ended */
	uint64_t drain_ms;
	struct resolver_copy resolver;
	uint64_t resolver_ms; /* when to read the host's file again */
	struct shim_halt halt;
	struct shim_hooks hooks;
	bool has_failed_hook; /* makes its exit a failure, even with code 0 */
	bool stopping;
	bool done;
	/* output */
	bool tty;
	int streams[2]; /* stdout or the terminal, stderr; -1: ended */
	int stdin_fd;
	struct log_writer *log;
	struct log_copy copy;
	struct shim_client clients[SHIM_CLIENTS_MAX];
	size_t held[2]; /* bytes of the stream that a reader has yet to take */
	struct shim_probe probes[SHIM_PROBES_MAX];
};

struct runtime shim_runtime(const struct shim *s);

void shim_signal(struct shim *s, int number); /* to the first process */
/* number 0 is the container's stop signal. */
void shim_stop(struct shim *s, int number, int64_t grace_ns);

/* shim_hooks.c: a failure of the first ones stops the container. The signal
 * follows the others. */
void shim_hooks_post_start(struct shim *s); /* first reports the state */
void shim_hooks_pre_stop(struct shim *s, int number, int64_t grace_ns);
/* Sends a dropped stop signal again, once, if it now has a handler. */
void shim_hooks_repeat_signal(struct shim *s);
void shim_hooks_exited(struct shim *s, const struct shim_probe *p, int code);

/* shim_report.c: events for the daemon. */
void shim_send(struct shim *s, const struct shim_event *v);
/* Writes the current state to its file and sends it to all connections. */
void shim_report_state(struct shim *s);
void shim_report_event(struct shim *s, enum shim_event_type type,
		       uint64_t probe_id, int64_t code);
void shim_greet(const struct shim *s, int conn); /* sends it to a new one */
/* Takes fds in place of the previous DNS sockets. */
void shim_keep_dns(struct shim *s, int fds[2]);
void shim_give_dns(const struct shim *s, int conn);
void shim_close_conn(struct shim *s, int *fd);

/*
 * shim_start.c: lets the created process continue. "runc start" reads a byte
 * from RUN/runc/ID/exec.fifo and removes that file. Doing it here saves a
 * process that takes 8 ms. For other runtimes, their start command is run.
 */
int shim_start_begin(struct shim *s, struct err *e);
/* Call when the FIFO is readable. Returns 0 if the container runs, or
 * -errno. */
int shim_start_fifo(struct shim *s, struct err *e);

/* shim_extend.c. A SHIM_LEASE replaces the extension. */
void shim_extend_take(struct shim *s, const struct shim_request *q);
void shim_extend_drop(struct shim *s);
void shim_extend_read(struct shim *s); /* its socket is readable */
void shim_extend_tick(struct shim *s, uint64_t now_ms);

/* shim_resolver.c. The deadline is UINT64_MAX if there is nothing to do. */
void shim_resolver_tick(struct shim *s, uint64_t now_ms);
uint64_t shim_resolver_deadline(const struct shim *s);

/* shim_output.c: the container's output. */
void shim_output_open(struct shim *s, const struct prepared *p, int fds[3]);
void shim_output_read(struct shim *s, int stream);
/* Call when a client or the log driver may have read. */
void shim_output_retry(struct shim *s);
bool shim_output_is_late(const struct shim *s);
/* Returns when to stop waiting for the output of a container that has ended. */
uint64_t shim_output_drained_at(const struct shim *s);
/* The container has ended: lets the rest of its output wait in sockets. */
void shim_output_make_room(struct shim *s);
/* Passes on the remaining output without waiting, and closes. */
void shim_output_finish(struct shim *s);
bool shim_output_ended(const struct shim *s);
void shim_output_close(struct shim *s);

/* shim_attach.c: attached clients. */
void shim_attach(struct shim *s, int conn, int *fds);
/* why is the reason for a refusal, or "". */
void shim_attach_answer(struct shim *s, int conn, const char *why);
void shim_attach_created(struct shim *s); /* answers those that wait */
/* Passes text on as error output, but never waits for a client. */
void shim_attach_note(struct shim *s, const char *p, size_t len);
/* Pass on a piece of output. Return false if a client has to read first: then
 * call shim_attach_again() with the same piece later. */
bool shim_attach_put(struct shim *s, int stream, const char *p, size_t len);
bool shim_attach_again(struct shim *s, int stream, const char *p, size_t len);
/* The container has ended: lets the rest of its output wait in the clients'
 * sockets, so that they can read it when the shim is gone. */
void shim_attach_make_room(struct shim *s);
bool shim_attach_is_late(const struct shim *s);
void shim_attach_drop(struct shim *s, bool only_late);
void shim_attach_size(struct shim *s, const char *size);

/* shim_halt.c: SHIM_HOLD and SHIM_LEASE. */
void shim_halt_init(struct shim *s);
void shim_halt_hold(struct shim *s, int *fd, int64_t limit_ns); /* takes fd */
void shim_halt_release(struct shim_hold *h, enum shim_hold_word word);
void shim_halt_lease(struct shim *s, const struct shim_request *q);
/* Lets the container handle a signal that was just sent, if it may run. */
void shim_halt_signalled(struct shim *s, int number);
void shim_halt_tick(struct shim *s);
uint64_t shim_halt_deadline(const struct shim *s);

static inline bool
shim_is_halted(const struct shim *s)
{
	return s->halt.for_copy || s->halt.for_lease;
}

/* shim_probe.c: health checks. */
void shim_probe_start(struct shim *s, const struct shim_request *q);
/* Runs the process in this file in the same way, until that time at most. */
int shim_probe_hook(struct shim *s, const char *process, uint64_t until_ms,
		    pid_t *ret, struct err *e);
void shim_probe_read(struct shim_probe *p);
bool shim_probe_exited(struct shim *s, pid_t pid, int code);
void shim_probe_tick(struct shim *s, uint64_t now_ms);
uint64_t shim_probe_deadline(const struct shim *s);

#endif
