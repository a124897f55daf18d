/* runner_impl.h - shared by runner*.c only. */
#ifndef EXEC_RUNNER_RUNNER_IMPL_H
#define EXEC_RUNNER_RUNNER_IMPL_H

#include <ev.h>
#include <sys/resource.h>
#include <sys/types.h>

#include "core/base/id.h"
#include "core/base/list.h"
#include "core/base/map.h"
#include "core/model/proxy/route.h"
#include "exec/host/fence.h"
#include "exec/runner/api_socket.h"
#include "exec/runner/runner.h"
#include "exec/runner/shim_proto.h"
#include "exec/os/child.h"

enum cleaner_mode { CLEANER_KEEP, CLEANER_REMOVE };

struct runner {
	struct runner_config c; /* owns its strings */
	char *cgroup_parent;	/* for new tasks, see cgroups.h */
	struct list tasks;
	struct map by_id;
	struct children children;
	/* created during an order, reported from the loop */
	struct list reports;
	struct list waiting; /* tasks that wait to be prepared */
	struct list left;    /* tasks with leftover files, removed one by one */
	struct list guests;
	unsigned preparing; /* number of tasks, at most preparing_max */
	unsigned preparing_max;
	unsigned finding; /* running shims that have not sent their state yet */
	bool scanning;
	bool want_scan;
	bool closed;
	/* the limit when we were started, and the current one */
	struct rlimit files_before;
	struct rlimit files;
	int null_fd;	      /* to find the lowest free descriptor */
	ev_timer files_retry; /* while tasks wait for descriptors */
	ev_timer later;	      /* sends reports; starts and ends the scan */
	ev_timer timeout;
};

/*
 * A task from RUNNER_PREPARE, or from being found, until RUNNER_REMOVED.
 * reported is the last phase that was reported (0: none), so that each is
 * reported once.
 */
struct runner_task {
	struct list node;
	struct list queue; /* node in waiting */
	struct list sweep; /* node in left */
	struct runner *r;
	char id[ID_LEN + 1];
	char *dir;
	int fd; /* connection to its shim; -1: none */
	ev_io io;
	struct api_socket api; /* while connected to its shim */
	uint32_t reported;     /* enum shim_phase */
	bool can_halt;	       /* see SHIM_CAN_HALT */
	bool runs_hooks;       /* see SHIM_RUNS_HOOKS */
	uint64_t lease_ms;     /* of the last order; 0: there was none */
	struct fence fence;    /* while connected to its shim */
	uint16_t routed[ROUTE_PORTS_MAX]; /* ports of the host; 0: none */
	bool finding;
	bool holds_turn;	 /* is counted in preparing */
	struct child *cleaner;	 /* NULL: none runs */
	struct child *refresher; /* the same; see refresh.h */
	enum cleaner_mode cleaner_mode;
	bool remove_wanted;
	bool keep_files; /* of the removal */
	/* For a removal: the cleaner's arguments from OWNER on, each with its
	 * NUL (cleanup.h). */
	struct buf kept;
	bool keep_layer;
	bool reported_wait;
	/* the shim was asked to exit, or no cleaner could be started */
	ev_timer hung;
};

/* runner.c */
struct runner_task *runner_task_find(struct runner *r, const char *id);
struct runner_task *runner_task_new(struct runner *r, const char *id);
void runner_task_free(struct runner_task *t);
void runner_found(struct runner_task *t, const struct shim_state *s,
		  enum runner_phase phase);

/* runner_prepare.c */
void runner_prepare(struct runner *r, const struct runner_order *o);
void runner_refresh(struct runner_task *t, const struct runner_order *o);
void runner_begin_next(struct runner *r);     /* starts shims that wait */
void runner_turn_done(struct runner_task *t); /* lets the next task prepare */

/*
 * runner_files.c: returns true if enough descriptors are left for another task.
 * If not, reports that to the waiting tasks and calls runner_begin_next() again
 * later.
 */
bool runner_has_files(struct runner *r);

/* runner_guest.c: existing processes that were connected to a network. */
/* Returns false if the order is not about a guest. */
bool guest_order(struct runner *r, const struct runner_order *o);
bool guest_found(struct runner *r, const char *id);
void guests_drop(struct runner *r);

/* runner_report.c: report_state() reports immediately, the others from the
 * loop, since they are called during orders. */
void report_state(struct runner_task *t, enum runner_event event,
		  const struct shim_state *s);
void report_failed(struct runner *r, const char *id, const char *why);
/* code is the exit status of the task's refresher. */
void report_refreshed(struct runner_task *t, int code);
void report_later(struct runner *r, const struct runner_report *report);
void reports_flush(struct runner *r);
void reports_drop(struct runner *r);

/* runner_record.c. record_read() adds the record to a FOUND report, in a. */
void record_write(struct runner *r, const struct runner_order *o);
void record_read(const struct runner *r, struct arena *a,
		 struct runner_report *ret);

/* runner_shim.c: the connection to a shim. */
int runner_connect(struct runner_task *t, struct err *e);
void runner_disconnect(struct runner_task *t);
void runner_send(struct runner_task *t, const struct shim_request *q);
/* o has the lease's extension, or is NULL. */
void runner_send_lease(struct runner_task *t, const struct runner_order *o);
/* the shim has ended or does not exist */
void runner_settle(struct runner_task *t);
void runner_find_silent(struct runner_task *t); /* it did not send its state */

/* runner_child.c: the runner's child processes. */
int runner_spawn_shim(struct runner_task *t, struct err *e);
int runner_spawn_refresher(struct runner_task *t, struct err *e);
void runner_stop_refresher(struct runner_task *t); /* if one runs */
void runner_spawn_cleaner(struct runner_task *t, enum cleaner_mode mode);
/* code is the cleaner's exit status, or CHILD_KILLED. */
void runner_cleaned(struct runner_task *t, enum cleaner_mode mode, int code);
/* Checks the task again after a moment, and cleans up if it has ended. */
void runner_settle_later(struct runner_task *t);

#endif
