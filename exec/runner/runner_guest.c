/*
 * runner_guest.c - guests: existing processes that were connected to a network
 * (swarm network connect). There is nothing to create, start or stop; the
 * process is only watched, and its end is reported. So there is no shim. A
 * later daemon reads RUN/tasks/ID/guest: "PID BORN STARTED", where STARTED is
 * in ns or 0.
 */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "exec/os/fs.h"
#include "exec/runner/runner_impl.h"
#include "exec/os/clock.h"
#include "exec/os/spawn.h"

#define GUEST_FILE "guest"
#define GUEST_FILE_MAX 80

struct guest {
	struct list node;
	struct runner *r;
	char id[ID_LEN + 1]; /* task ID */
	int64_t pid;
	uint64_t born;
	/* inode of its namespace; 0: the process has ended */
	ino_t netns;
	int64_t started_at; /* wall clock, in ns; 0: not started */
	ev_io io;	    /* watches its pidfd; fd is -1 if it has ended */
};

static struct guest *
guest_find(const struct runner *r, const char *id)
{
	list_each (it, &r->guests) {
		struct guest *g = container_of(it, struct guest, node);

		if (strcmp(g->id, id) == 0)
			return g;
	}
	return NULL;
}

static void
unwatch(struct guest *g)
{
	if (g->io.fd < 0)
		return;
	ev_io_stop(g->r->c.loop, &g->io);
	close(g->io.fd);
	g->io.fd = -1;
	g->netns = 0;
}

static void
guest_free(struct guest *g)
{
	unwatch(g);
	list_remove(&g->node);
	mem_free(g);
}

/* ---- reports ------------------------------------------------------------- */

static struct runner_report
report_of(const struct guest *g, enum runner_event event)
{
	return (struct runner_report){
		.event = event,
		.task_id = g->id,
		.pid = g->pid,
		.pid_born = g->born,
		.started_at = g->started_at,
		.finished_at = g->io.fd < 0 ? clock_wall_ns() : 0,
	};
}

static void
report_guest(const struct guest *g, enum runner_event event)
{
	const struct runner_report r = report_of(g, event);

	report_later(g->r, &r);
}

static void
on_end(struct ev_loop *loop, ev_io *io, int revents)
{
	struct guest *g = container_of(io, struct guest, io);
	struct runner_report r;

	(void)loop;
	(void)revents;
	unwatch(g);
	r = report_of(g, RUNNER_EXITED);
	g->r->c.report(g->r->c.ctx, &r);
}

/* ---- checking the namespace ---------------------------------------------- */

static ino_t
netns_of(int64_t pid)
{
	char path[PATH_MAX];
	struct stat st;

	snprintf(path, sizeof(path), "/proc/%lld/ns/net", (long long)pid);
	return stat(path, &st) == 0 ? st.st_ino : 0;
}

static bool
is_containers(const struct runner *r, ino_t netns)
{
	list_each (it, &r->tasks) {
		const struct runner_task *t =
			container_of(it, struct runner_task, node);
		struct shim_state s;
		struct err e;

		if (shim_state_read(t->dir, &s, &e) == 0 && s.pid > 0 &&
		    netns_of(s.pid) == netns)
			return true;
	}
	return false;
}

/* Only one guest per namespace: its network interface and DNS resolver serve
 * all processes in it. */
static int
check_network(const struct guest *g, struct err *e)
{
	long long pid = (long long)g->pid;

	if (g->netns == netns_of(getpid()))
		return err_set(e, -EINVAL,
			       "process %lld uses the network of the host: "
			       "only one that has a network namespace of its "
			       "own can be connected",
			       pid);
	if (is_containers(g->r, g->netns))
		return err_set(e, -EINVAL,
			       "process %lld is in the network of a service's "
			       "container: change the networks of the service",
			       pid);
	list_each (it, &g->r->guests) {
		const struct guest *o = container_of(it, struct guest, node);

		if (o->netns == g->netns && o->pid != g->pid)
			return err_set(e, -EEXIST,
				       "process %lld shares its network with "
				       "process %lld, which is already "
				       "connected: specify that process",
				       pid, (long long)o->pid);
	}
	return 0;
}

/* ---- watching the process ------------------------------------------------ */

/* Checks the start time after opening the pidfd, to notice a reused PID. born 0
 * accepts any process. */
static int
watch(struct guest *g, struct err *e)
{
	int fd = spawn_pidfd((pid_t)g->pid);
	uint64_t born = process_born(g->pid);
	ino_t netns = netns_of(g->pid);

	if (fd < 0 || born == 0 || netns == 0 ||
	    (g->born != 0 && g->born != born)) {
		if (fd >= 0)
			close(fd);
		return err_set(e, -ESRCH, "there is no process %lld here",
			       (long long)g->pid);
	}
	g->born = born;
	g->netns = netns;
	ev_io_init(&g->io, on_end, fd, EV_READ);
	ev_io_start(g->r->c.loop, &g->io);
	return 0;
}

static int
remember(const struct guest *g, struct err *e)
{
	char dir[PATH_MAX], path[PATH_MAX], text[GUEST_FILE_MAX];
	int len = snprintf(text, sizeof(text), "%lld %llu %lld",
			   (long long)g->pid, (unsigned long long)g->born,
			   (long long)g->started_at);
	int r = fs_path(dir, sizeof(dir), e, "%s/tasks/%s", g->r->c.run, g->id);

	if (r == 0)
		r = fs_path(path, sizeof(path), e, "%s/" GUEST_FILE, dir);
	if (r == 0)
		r = fs_mkdirs(dir, 0700, e);
	return r < 0 ? r : fs_write(path, text, (size_t)len, 0600, e);
}

static struct guest *
guest_new(struct runner *r, const char *id)
{
	struct guest *g = mem_new(sizeof(*g));

	g->r = r;
	snprintf(g->id, sizeof(g->id), "%s", id);
	g->io.fd = -1;
	list_append(&r->guests, &g->node);
	return g;
}

/* ---- orders -------------------------------------------------------------- */

static void
prepare(struct runner *r, const struct runner_order *o)
{
	const char *process = o->task->spec.attachment->container_id;
	struct guest *g = guest_new(r, o->task_id);
	struct err e;
	uint64_t pid;
	int code;

	if (!str_to_u64(str_or(process, ""), &pid) || pid == 0 || pid > INT_MAX)
		code = err_set(&e, -EINVAL, "\"%s\" is not a process ID",
			       str_or(process, ""));
	else {
		g->pid = (int64_t)pid;
		code = watch(g, &e);
	}
	if (code == 0)
		code = check_network(g, &e);
	if (code == 0)
		code = remember(g, &e);
	if (code == 0) {
		report_guest(g, RUNNER_PREPARED);
		return;
	}
	unwatch(g);
	report_failed(r, g->id, e.msg);
}

static void
start(struct guest *g)
{
	struct err e;

	if (g->io.fd < 0)
		return; /* its end was reported */
	g->started_at = clock_wall_ns();
	if (remember(g, &e) < 0)
		fprintf(stderr, "task %s: %s\n", g->id, e.msg);
	report_guest(g, RUNNER_STARTED);
}

static void
forget(struct guest *g)
{
	char dir[PATH_MAX];
	struct err e;

	if (fs_path(dir, sizeof(dir), &e, "%s/tasks/%s", g->r->c.run, g->id) <
		    0 ||
	    fs_remove_tree(dir, &e) < 0)
		fprintf(stderr, "task %s: %s\n", g->id, e.msg);
	report_guest(g, RUNNER_REMOVED);
	guest_free(g);
}

bool
guest_order(struct runner *r, const struct runner_order *o)
{
	struct guest *g = guest_find(r, o->task_id);

	if (o->verb == RUNNER_PREPARE && g == NULL && o->task != NULL &&
	    o->task->spec.attachment != NULL) {
		prepare(r, o);
		return true;
	}
	if (g == NULL)
		return false;
	switch ((enum runner_verb)o->verb) {
	case RUNNER_PREPARE:
	case RUNNER_PROBE: /* guests have no health check, and no pause */
	case RUNNER_FREEZE:
	case RUNNER_LEASE:
	case RUNNER_LOOK:
	case RUNNER_LISTEN:
	case RUNNER_REFRESH:
	case RUNNER_DROP:
	case RUNNER_KEEP:
	case RUNNER_RECORD:
		break;
	case RUNNER_START:
		start(g);
		break;
	case RUNNER_STOP: /* only disconnects it: the process continues */
		unwatch(g);
		report_guest(g, RUNNER_EXITED);
		break;
	case RUNNER_REMOVE:
		forget(g);
		break;
	}
	return true;
}

/* ---- guests of a previous daemon ----------------------------------------- */

static bool
read_numbers(char *text, struct guest *g)
{
	char *save = NULL;
	const char *pid = strtok_r(text, " ", &save);
	const char *born = pid != NULL ? strtok_r(NULL, " ", &save) : NULL;
	const char *started = born != NULL ? strtok_r(NULL, " ", &save) : NULL;

	return started != NULL && str_to_i64(pid, &g->pid) && g->pid > 0 &&
	       g->pid <= INT_MAX && str_to_u64(born, &g->born) &&
	       g->born != 0 && str_to_i64(started, &g->started_at);
}

bool
guest_found(struct runner *r, const char *id)
{
	char path[PATH_MAX];
	struct runner_report report;
	struct buf text = { 0 };
	struct guest *g;
	struct err e;

	if (fs_path(path, sizeof(path), &e, "%s/tasks/%s/" GUEST_FILE, r->c.run,
		    id) < 0 ||
	    fs_read(path, GUEST_FILE_MAX, &text, &e) < 0)
		return false;
	g = guest_new(r, id);
	buf_putc(&text, '\0');
	if (read_numbers(text.p, g))
		(void)watch(g, &e); /* fails if the process has ended */
	buf_fini(&text);
	report = report_of(g, RUNNER_FOUND);
	report.phase = g->io.fd < 0	    ? RUNNER_PHASE_EXITED
		       : g->started_at != 0 ? RUNNER_PHASE_RUNNING
					    : RUNNER_PHASE_CREATED;
	report_later(r, &report);
	return true;
}

void
guests_drop(struct runner *r)
{
	list_each_safe (it, tmp, &r->guests)
		guest_free(container_of(it, struct guest, node));
}
