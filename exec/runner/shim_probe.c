/* shim_probe.c - health checks: runs a command in the container with the
 * runtime's exec, reads its output, and limits its time. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/json.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "exec/os/fs.h"
#include "exec/runner/shim_impl.h"
#include "exec/os/clock.h"
#include "exec/os/spawn.h"

#define PROBE_JSON_MAX (1U << 20)
#define BEGIN_MAX_MS 30000 /* as in Docker */
#define BEGIN_POLL_MS 50

static void
report(struct shim *s, uint64_t id, int64_t code, bool timed_out,
       const char *text, size_t len)
{
	struct shim_event *v = mem_new(sizeof(*v));

	v->magic = SHIM_MAGIC;
	v->type = SHIM_PROBED;
	v->state = s->state;
	v->probe_id = id;
	v->probe_code = code;
	v->probe_timed_out = timed_out;
	v->text_len = (uint32_t)min_u64(len, SHIM_TEXT_MAX);
	memcpy(v->text, text, v->text_len);
	shim_send(s, v);
	mem_free(v);
}

static void
refuse(struct shim *s, uint64_t id, const char *why)
{
	report(s, id, -1, false, why, strlen(why));
}

/* Writes the process description: probe.json, which has no arguments, with
 * those of q. */
static int
write_process(struct shim *s, const struct shim_request *q, const char *path,
	      struct err *e)
{
	char start[PATH_MAX];
	struct buf text = { 0 };
	struct json w = { .out = &text };
	int r = fs_path(start, sizeof(start), e, "%s/probe.json", s->dir);

	if (r == 0)
		r = fs_read(start, PROBE_JSON_MAX, &text, e);
	if (r == 0) {
		json_open(&w, '[');
		for (uint32_t at = 0; at < q->text_len;
		     at += (uint32_t)strlen(q->text + at) + 1)
			json_str(&w, q->text + at);
		json_close(&w, ']');
		buf_putc(&text, '}'); /* opened in probe.json */
		r = fs_write(path, text.p, text.len, 0600, e);
	}
	buf_fini(&text);
	return r;
}

static void
paths_of(const struct shim *s, const struct shim_probe *p, char *process,
	 char *pid_file)
{
	snprintf(process, PATH_MAX, "%s/probe-%td", s->dir, p - s->probes);
	snprintf(pid_file, PATH_MAX, "%s/probe-%td.pid", s->dir, p - s->probes);
}

static int
start(struct shim *s, struct shim_probe *p, const char *process, struct err *e)
{
	struct runtime rt = shim_runtime(s);
	char own[PATH_MAX], pid_file[PATH_MAX];
	const char *args[] = { "exec",	 "--process", process, "--pid-file",
			       pid_file, s->id,	      NULL };
	int out[2];

	paths_of(s, p, own, pid_file);
	(void)unlink(pid_file);
	if (pipe2(out, O_CLOEXEC | O_NONBLOCK) < 0)
		return err_set(e, -errno, "cannot make a pipe: %s",
			       strerror(errno));
	/* only our end is non-blocking: the program may not expect it */
	(void)fcntl(out[1], F_SETFL, 0);
	p->log_len = runtime_log_len(&rt);
	p->pid = runtime_start(&rt, args,
			       &(struct spawn){ .fds = { -1, out[1], out[1] },
						.death_signal = SIGKILL },
			       e);
	close(out[1]);
	p->fd = out[0];
	if (p->pid < 0) {
		fs_closep(&p->fd);
		return p->pid;
	}
	p->used = true;
	p->output = mem_new(SHIM_OUTPUT_MAX);
	return 0;
}

static struct shim_probe *
find_unused(struct shim *s)
{
	for (int i = SHIM_PROBES_MAX; i > 0; i--)
		if (!s->probes[i - 1].used)
			return &s->probes[i - 1];
	return NULL;
}

int
shim_probe_hook(struct shim *s, const char *process, uint64_t until_ms,
		pid_t *ret, struct err *e)
{
	struct shim_probe *p = find_unused(s);
	int r;

	if (p == NULL)
		return err_set(e, -EBUSY, "too many health checks are running");
	*p = (struct shim_probe){
		.is_hook = true, .begun = true, .fd = -1, .until_ms = until_ms
	};
	r = start(s, p, process, e);
	*ret = p->pid;
	return r;
}

void
shim_probe_start(struct shim *s, const struct shim_request *q)
{
	struct shim_probe *p = find_unused(s);
	char process[PATH_MAX], pid_file[PATH_MAX];
	struct err e;

	if (s->state.phase != SHIM_RUNNING) {
		refuse(s, q->probe_id, "the container is not running");
		return;
	}
	/* A container is not healthy before its post_start has ended. */
	if (shim_is_halted(s) || s->hooks.kind != NULL) {
		shim_report_event(s, SHIM_PROBE_VOID, q->probe_id, 0);
		return;
	}
	if (p == NULL) {
		refuse(s, q->probe_id, "too many concurrent health checks");
		return;
	}
	*p = (struct shim_probe){
		.id = q->probe_id,
		.fd = -1,
		.asked_ms = clock_mono_ms(),
		.limit_ms = (uint64_t)(q->time_ns / NS_PER_MS),
	};
	/* A check that cannot be started says nothing about the container. */
	paths_of(s, p, process, pid_file);
	if (write_process(s, q, process, &e) < 0 ||
	    start(s, p, process, &e) < 0) {
		shim_report_event(s, SHIM_PROBE_VOID, q->probe_id, 0);
		return;
	}
	p->until_ms = q->time_ns > 0 ? p->asked_ms + p->limit_ms : UINT64_MAX;
}

/* Discards output above the limit. */
void
shim_probe_read(struct shim_probe *p)
{
	char part[1024];
	ssize_t n = read(p->fd, part, sizeof(part));
	size_t take;

	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	if (n <= 0) {
		fs_closep(&p->fd);
		return;
	}
	take = (size_t)min_u64((uint64_t)n, SHIM_OUTPUT_MAX - p->len);
	memcpy(p->output + p->len, part, take);
	p->len += take;
}

static void
drain(struct shim_probe *p)
{
	for (int i = 0; p->fd >= 0 && i < 64; i++) {
		struct pollfd f = { .fd = p->fd, .events = POLLIN };

		if (poll(&f, 1, 0) != 1)
			break;
		shim_probe_read(p);
	}
	fs_closep(&p->fd);
}

/* A runtime that works either starts the command or logs why it cannot. With a
 * missing library, or half installed, it does neither. */
static bool
has_runtime_failed(const struct shim *s, const struct shim_probe *p)
{
	const struct runtime rt = shim_runtime(s);
	char process[PATH_MAX], pid_file[PATH_MAX];

	paths_of(s, p, process, pid_file);
	return !fs_exists(pid_file) && runtime_log_len(&rt) == p->log_len;
}

bool
shim_probe_exited(struct shim *s, pid_t pid, int code)
{
	for (int i = 0; i < SHIM_PROBES_MAX; i++) {
		struct shim_probe *p = &s->probes[i];

		if (!p->used || p->pid != pid)
			continue;
		drain(p);
		if (p->is_hook)
			shim_hooks_exited(s, p, code);
		else if (code != 0 && !p->timed_out &&
			 (p->met_halt || has_runtime_failed(s, p)))
			shim_report_event(s, SHIM_PROBE_VOID, p->id, 0);
		else
			report(s, p->id, code, p->timed_out, p->output, p->len);
		mem_free(p->output);
		p->used = false;
		return true;
	}
	return false;
}

/* Kills the probe's own processes if possible: if only the runtime died, they
 * would continue. The runtime has made them a process group. */
static void
kill_probe(struct shim *s, struct shim_probe *p)
{
	char process[PATH_MAX], pid_file[PATH_MAX];
	struct buf text = { 0 };
	struct err e;
	uint64_t pid;

	paths_of(s, p, process, pid_file);
	if (fs_read(pid_file, 32, &text, &e) == 0 &&
	    str_to_u64(buf_cstr(&text), &pid) && pid > 1 && pid <= INT_MAX) {
		(void)kill(-(pid_t)pid, SIGKILL);
		(void)kill((pid_t)pid, SIGKILL);
	} else {
		(void)kill(p->pid, SIGKILL);
	}
	buf_fini(&text);
}

/*
 * Returns true if the probe may continue. The time limit applies to the command
 * only, and on a busy host the runtime alone may take longer to start it. It
 * writes the PID file when it has started the command.
 */
static bool
has_time_left(const struct shim *s, struct shim_probe *p, uint64_t now_ms)
{
	char process[PATH_MAX], pid_file[PATH_MAX];
	struct stat st;
	int64_t ran_ns;

	if (p->begun || p->timed_out)
		return false;
	paths_of(s, p, process, pid_file);
	if (stat(pid_file, &st) < 0) {
		p->until_ms = now_ms + BEGIN_POLL_MS;
		return now_ms - p->asked_ms < BEGIN_MAX_MS;
	}
	p->begun = true;
	ran_ns = clock_wall_ns() - st.st_mtim.tv_sec * NS_PER_S -
		 st.st_mtim.tv_nsec;
	if (ran_ns < 0)
		ran_ns = 0; /* the clock was turned back */
	p->until_ms = now_ms + p->limit_ms -
		      min_u64((uint64_t)(ran_ns / NS_PER_MS), p->limit_ms);
	return p->until_ms > now_ms;
}

void
shim_probe_tick(struct shim *s, uint64_t now_ms)
{
	for (int i = 0; i < SHIM_PROBES_MAX; i++) {
		struct shim_probe *p = &s->probes[i];

		if (!p->used || now_ms < p->until_ms ||
		    has_time_left(s, p, now_ms))
			continue;
		if (p->halted_ms > 0 || shim_is_halted(s)) {
			p->until_ms =
				now_ms + max_u64(p->halted_ms, BEGIN_POLL_MS);
			p->halted_ms = 0;
			continue;
		}
		kill_probe(s, p);
		if (p->timed_out) /* still running a second later */
			(void)kill(p->pid, SIGKILL);
		p->timed_out = true;
		p->until_ms = now_ms + 1000;
	}
}

uint64_t
shim_probe_deadline(const struct shim *s)
{
	uint64_t first = UINT64_MAX;

	for (int i = 0; i < SHIM_PROBES_MAX; i++)
		if (s->probes[i].used)
			first = min_u64(first, s->probes[i].until_ms);
	return first;
}
