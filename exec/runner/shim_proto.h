/*
 * shim_proto.h - the protocol between the daemon and a task's shim: messages on
 * RUN/tasks/ID/sock (SOCK_SEQPACKET) and the file RUN/tasks/ID/state.
 *
 * Both sides are this program, but may be of different versions: records only
 * get new fields at the end of their fixed part. For incompatible changes,
 * SHIM_MAGIC changes.
 *
 * The shim sends its state on each new connection and after each change. It
 * exits when its container has ended and the final state is written. So after
 * the end of a connection, read the state file.
 */
#ifndef EXEC_RUNNER_SHIM_PROTO_H
#define EXEC_RUNNER_SHIM_PROTO_H

#include <netinet/in.h>

#include "core/agent/runner.h"
#include "core/base/err.h"

#define SHIM_MAGIC 0x73773031U /* "sw01" */
#define SHIM_TEXT_MAX 4096     /* of a probe's output or arguments */
#define SHIM_LISTEN_FD 3       /* the listening socket in a new shim */

enum shim_phase {
	SHIM_PREPARING = 1,
	SHIM_CREATED,
	SHIM_RUNNING,
	SHIM_EXITED, /* also if it was stopped before it ran */
	SHIM_FAILED, /* err has the reason */
};

#define SHIM_CAN_HALT 1U /* it knows SHIM_HOLD and SHIM_LEASE */
#define SHIM_HAS_LEASE 2U
/* Its post_start hooks have not succeeded yet. When they have, the state is
 * reported again. */
#define SHIM_RUNS_HOOKS 4U
#define SHIM_CAN_EXTEND 8U /* it knows struct shim_extension */

struct shim_state {
	uint32_t magic;
	uint32_t phase; /* enum shim_phase */
	int64_t pid;
	/* start time in clock ticks, since PIDs are reused */
	uint64_t pid_born;
	int64_t started_at;
	int64_t finished_at;
	int64_t exit_code;
	uint32_t oom_killed;
	uint32_t flags; /* SHIM_CAN_HALT and the following */
	char err[ERR_MSG_MAX];
};

enum shim_verb {
	SHIM_START = 1,
	/* sends signal (0: the default one), and SIGKILL after time_ns */
	SHIM_STOP,
	SHIM_PROBE, /* text: arguments, each with its NUL; time_ns: limit */
	SHIM_END,   /* sends SIGKILL immediately, in any phase */
	/* With two descriptors, for the container's output and errors. The
	 * answer is SHIM_ATTACHED, with that of its input, if it has one. A
	 * refused client sees the end of the connection. */
	SHIM_ATTACH,
	SHIM_SIZE, /* text: "HEIGHT WIDTH" of the terminal */
	/* The container reads the end of its input. The answer is
	 * SHIM_ATTACHED: a request whose sender is gone may be lost. */
	SHIM_CLOSE_INPUT,
	SHIM_KEEP_DNS, /* with two descriptors; see kept_dns.h */
	SHIM_GIVE_DNS, /* the answer is SHIM_DNS, with those or with none */
	/* With a stream socket. Halts the container until the other end shuts
	 * it down, for time_ns at most. */
	SHIM_HOLD,
	/* The container is halted from time_ns of CLOCK_BOOTTIME on; 0: never.
	 * The answer is SHIM_LEASED, with that time in probe_code. text:
	 * nothing, or a struct shim_extension and a NUL. */
	SHIM_LEASE,
};

/* A request that extends the lease if its receipt comes back. */
struct shim_extension {
	uint64_t until_ms;
	struct sockaddr_in6 to; /* or a struct sockaddr_in */
	uint16_t to_len, len;
	uint8_t receipt[LEASE_RECEIPT_BYTES];
	uint8_t request[576];
};

/* The bytes that a shim writes to the socket of SHIM_HOLD. */
enum shim_hold_word {
	HOLD_HALTED = 'h',
	HOLD_KEPT = 'k',   /* until the other end has shut it down */
	HOLD_BROKEN = 'b', /* the container starts or stops */
	HOLD_EXPIRED = 'e',
};

struct shim_request {
	uint32_t magic;
	uint32_t verb; /* enum shim_verb */
	uint64_t probe_id;
	int64_t time_ns;
	int32_t signal;
	uint32_t text_len;
	char text[SHIM_TEXT_MAX];
};

enum shim_event_type {
	SHIM_STATE = 1,
	SHIM_PROBED,
	SHIM_ATTACHED,
	SHIM_OOM, /* a process was killed for memory; older daemons skip it */
	SHIM_DNS,
	SHIM_LEASED,
	SHIM_PROBE_VOID, /* the failure says nothing about the container */
};

struct shim_event {
	uint32_t magic;
	uint32_t type; /* enum shim_event_type */
	struct shim_state state;
	uint64_t probe_id;
	int64_t probe_code;
	uint32_t probe_timed_out;
	uint32_t text_len;
	char text[SHIM_TEXT_MAX];
};

#define SHIM_REQUEST_HEAD offsetof(struct shim_request, text)
#define SHIM_EVENT_HEAD offsetof(struct shim_event, text)

/* Check lengths, magic and ranges. */
bool shim_request_valid(const struct shim_request *q, size_t len);
bool shim_event_valid(const struct shim_event *v, size_t len);

/* dir is RUN/tasks/ID. Fails with -ENOENT if there is no file. */
int shim_state_read(const char *dir, struct shim_state *ret, struct err *e);
int shim_state_write(const char *dir, const struct shim_state *s,
		     struct err *e);

/* Returns the start time of a process in ticks, 0 if it does not exist. */
uint64_t process_born(int64_t pid);
/* Returns whether it has a handler for the signal. */
bool process_catches(int64_t pid, int number);
/* Returns whether it has begun to exit, is a zombie, or has been reaped. */
bool process_is_exiting(int64_t pid);

#endif
