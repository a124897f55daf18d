/* session_start.c - starts a command in a container by the runtime. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/buf.h"
#include "core/base/str.h"
#include "exec/host/halt.h"
#include "exec/os/fs.h"
#include "exec/session/session.h"
#include "exec/session/session_impl.h"
#include "exec/os/pass_fd.h"
#include "exec/oci/order.h"
#include "exec/oci/runtime.h"
#include "exec/runner/shim_proto.h"
#include "exec/os/spawn.h"

#define PROBE_JSON_MAX (1U << 20)
/* The more fits in, the less often both sides wait for each other. */
#define PIPE_SIZE (1 << 20)

struct start {
	const struct exec_order *order;
	char task[PATH_MAX]; /* RUN/tasks/ID */
	char dir[PATH_MAX];  /* of this command, below task */
	int stdio[3];	     /* the command's ends; -1: /dev/null */
};

/* ---- pipes --------------------------------------------------------------- */

/* Only our end does not block: programs may not expect that. */
static int
make_pipe(int *ret_ours, int *ret_theirs, bool we_write, struct err *e)
{
	int ends[2];

	if (pipe2(ends, O_CLOEXEC) < 0)
		return err_set(e, -errno, "cannot make a pipe: %s",
			       strerror(errno));
	*ret_ours = ends[we_write];
	*ret_theirs = ends[!we_write];
	if (!we_write)
		(void)fchmod(*ret_theirs, OUTPUT_PIPE_MODE);
	(void)fcntl(*ret_ours, F_SETFL, O_NONBLOCK);
	(void)fcntl(*ret_ours, F_SETPIPE_SZ, PIPE_SIZE);
	return 0;
}

static int
make_stdio(struct start *s, struct exec_session_command *c, struct err *e)
{
	const struct exec_config *q = &s->order->config;
	int r = 0;

	if (s->order->detach || q->tty)
		return 0;
	if (q->attach_stdin)
		r = make_pipe(&c->in, &s->stdio[0], true, e);
	if (r == 0 && q->attach_stdout)
		r = make_pipe(&c->out[0], &s->stdio[1], false, e);
	if (r == 0 && q->attach_stderr)
		r = make_pipe(&c->out[1], &s->stdio[2], false, e);
	return r;
}

/* ---- the runtime --------------------------------------------------------- */

static int
read_groups(const struct start *s, struct arena *a, struct strings *ret,
	    struct err *e)
{
	struct order o;
	int r = order_read(arena_printf(a, "%s/order", s->task), a, &o, e);

	if (r == 0)
		*ret = o.spec.container->groups;
	return r;
}

static int
write_process(const struct start *s, int64_t pid, const char *path,
	      struct err *e)
{
	owned(buf_fini) struct buf probe = { 0 };
	owned(buf_fini) struct buf text = { 0 };
	owned(arena_fini) struct arena a = { 0 };
	struct strings groups = { 0 };
	char from[PATH_MAX], root[64];
	own_fd int root_fd = -1;
	int r = fs_path(from, sizeof(from), e, "%s/probe.json", s->task);

	snprintf(root, sizeof(root), "/proc/%lld/root", (long long)pid);
	root_fd = open(root, O_PATH | O_DIRECTORY | O_CLOEXEC);
	if (r == 0 && root_fd < 0)
		r = err_set(e, -errno, "the container has just exited");
	if (r == 0)
		r = fs_read(from, PROBE_JSON_MAX, &probe, e);
	if (r == 0 && !str_empty(s->order->config.user))
		r = read_groups(s, &a, &groups, e);
	if (r == 0)
		r = exec_session_process(
			&(struct exec_container){ buf_cstr(&probe), root_fd,
						  groups },
			&s->order->config, &text, e);
	return r < 0 ? r : fs_write(path, text.p, text.len, 0600, e);
}

static int
read_pid(const char *path, pid_t *ret, struct err *e)
{
	owned(buf_fini) struct buf text = { 0 };
	uint64_t pid = 0;
	int r = fs_read(path, 32, &text, e);

	if (r < 0)
		return r;
	if (!str_to_u64(buf_cstr(&text), &pid) || pid <= 1 || pid > INT_MAX)
		return err_set(e, -EINVAL, "%s has no PID", path);
	*ret = (pid_t)pid;
	return 0;
}

static int
await_turn(const struct exec_order *o)
{
	owned(buf_fini) struct buf dir = { 0 };

	buf_printf(&dir, "%s/tasks/%s", o->run, o->task_id);
	return halt_turn_of_command(buf_cstr(&dir));
}

/* Its working directory is that of this command, since the path of a socket
 * must be short. */
static int
run(struct start *s, struct exec_session_command *c, struct err *e)
{
	const struct exec_order *o = s->order;
	const struct runtime rt = { o->runtime, o->run, s->dir, o->task_id };
	const char *args[] = { "exec",	     "--process", "process.json",
			       "--pid-file", "pid",	  "--detach",
			       o->task_id,   NULL,	  NULL,
			       NULL };
	const struct spawn io = { .fds = { s->stdio[0], s->stdio[1],
					   s->stdio[2] } };
	own_fd int console = -1, turn = await_turn(o);
	pid_t runtime;

	(void)turn; /* without it, the command fails only during a pause */
	if (o->config.tty) {
		args[6] = "--console-socket";
		args[7] = "console.sock";
		args[8] = o->task_id;
		console = fd_listen("console.sock", e);
		if (console < 0)
			return console;
	}
	runtime = runtime_start(&rt, args, &io, e);
	if (runtime < 0)
		return runtime;
	if (spawn_wait(runtime) != 0)
		return runtime_failed(&rt, "run a command in", e);
	if (o->config.tty) {
		c->in = fd_accept_and_receive(console, e);
		if (c->in < 0)
			return c->in;
		(void)fcntl(c->in, F_SETFL, O_RDWR | O_NONBLOCK);
		c->out[0] = c->in;
	}
	return read_pid("pid", &c->pid, e);
}

/* ---- start --------------------------------------------------------------- */

static int
find_container(struct start *s, struct shim_state *ret, struct err *e)
{
	const struct exec_order *o = s->order;
	int r = fs_path(s->task, sizeof(s->task), e, "%s/tasks/%s", o->run,
			o->task_id);

	if (r == 0)
		r = shim_state_read(s->task, ret, e);
	if (r == 0 && ret->phase != SHIM_RUNNING)
		r = err_set(e, -ESRCH, "the container is not running");
	return r;
}

static int
start_in_dir(struct start *s, int64_t pid, struct exec_session_command *ret,
	     struct err *e)
{
	int r = chdir(s->dir) < 0 ? err_set(e, -errno, "cannot enter %s: %s",
					    s->dir, strerror(errno))
				  : 0;

	if (r == 0)
		r = write_process(s, pid, "process.json", e);
	if (r == 0)
		r = make_stdio(s, ret, e);
	if (r == 0)
		r = run(s, ret, e);
	(void)!chdir("/");
	return r;
}

int
exec_session_start(const struct exec_order *o, struct exec_session_command *ret,
		   struct err *e)
{
	struct start s = { .order = o, .stdio = { -1, -1, -1 } };
	struct shim_state state;
	struct err ignored;
	int r;

	*ret = (struct exec_session_command){ .in = -1, .out = { -1, -1 } };
	r = find_container(&s, &state, e);
	if (r == 0)
		r = fs_path(s.dir, sizeof(s.dir), e, "%s/inside-XXXXXX",
			    s.task);
	if (r == 0 && mkdtemp(s.dir) == NULL)
		r = err_set(e, -errno, "cannot make %s: %s", s.dir,
			    strerror(errno));
	if (r < 0)
		return r;
	r = start_in_dir(&s, state.pid, ret, e);
	/* The process's environment may have secrets. */
	(void)fs_remove_tree(s.dir, &ignored);
	for (size_t i = 0; i < ARRAY_LEN(s.stdio); i++)
		fs_closep(&s.stdio[i]);
	return r;
}

int
exec_session_code_of(const struct err *e)
{
	return strstr(e->msg, "ermission denied") != NULL
		       ? EXEC_SESSION_NOT_EXECUTABLE
		       : EXEC_SESSION_NOT_FOUND;
}
