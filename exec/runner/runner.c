/* runner.c - see runner.h. Turns orders into shims and messages to them. Other
 * processes do everything that may take time. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "exec/host/apparmor.h"
#include "exec/host/cgroups.h"
#include "exec/host/connections.h"
#include "exec/host/halt.h"
#include "exec/mount/volumes.h"
#include "exec/os/fs.h"
#include "exec/oci/order.h"
#include "exec/os/pass_fd.h"
#include "exec/runner/prepare.h"
#include "exec/runner/runner_impl.h"
#include "exec/mount/volumes_remove.h"
#include "exec/os/listener.h"
#include "exec/os/signals.h"

/* With 4, starting 50 tasks takes about 5% longer; more than 8 gain nothing. */
#define PREPARING_PER_CPU 8
#define FIND_WAIT_S 10.0 /* for shims that are busy or still preparing */
#define HUNG_WAIT_S 15.0 /* wait for a shim that was asked to exit */

/* ---- tasks --------------------------------------------------------------- */

struct runner_task *
runner_task_find(struct runner *r, const char *id)
{
	return map_get(&r->by_id, id);
}

static void
on_hung(struct ev_loop *loop, ev_timer *timer, int revents)
{
	struct runner_task *t = container_of(timer, struct runner_task, hung);

	(void)loop;
	(void)revents;
	runner_disconnect(t);
	runner_settle(t); /* the cleaner kills a shim that keeps its lock */
}

struct runner_task *
runner_task_new(struct runner *r, const char *id)
{
	struct runner_task *t = mem_new(sizeof(*t));
	struct buf dir = { 0 };

	snprintf(t->id, sizeof(t->id), "%s", id);
	buf_printf(&dir, "%s/tasks/%s", r->c.run, id);
	t->dir = buf_take(&dir);
	t->r = r;
	t->fd = t->fence.map = -1;
	t->api.loop = r->c.loop;
	t->api.accepted = r->c.client;
	t->api.ctx = r->c.ctx;
	list_init(&t->queue);
	list_init(&t->sweep);
	list_append(&r->tasks, &t->node);
	map_put(&r->by_id, t->id, t);
	ev_timer_init(&t->hung, on_hung, HUNG_WAIT_S, 0.);
	return t;
}

/* Removes leftover files one task at a time. After a restart there may be
 * thousands, and removing all at once would delay urgent work in the loop. */
static void
sweep_next(struct runner *r)
{
	struct runner_task *t =
		container_of(r->left.next, struct runner_task, sweep);

	if (!list_empty(&r->left))
		/* unless one is running already */
		runner_spawn_cleaner(t, CLEANER_REMOVE);
}

void
runner_task_free(struct runner_task *t)
{
	struct runner *r = t->r;

	if (t->cleaner != NULL)
		child_forget(t->cleaner);
	runner_stop_refresher(t);
	runner_turn_done(t);
	runner_disconnect(t);
	ev_timer_stop(r->c.loop, &t->hung);
	list_remove(&t->queue);
	list_remove(&t->sweep);
	list_remove(&t->node);
	map_del(&r->by_id, t->id);
	mem_free(t->dir);
	buf_fini(&t->kept);
	mem_free(t);
	if (r->closed)
		return;
	if (list_empty(&r->tasks))
		cgroup_remove_parent(r->cgroup_parent);
	sweep_next(r);
}

/* ---- starting, probing, stopping and removing tasks ---------------------- */

static struct shim_request
request(enum shim_verb verb)
{
	return (struct shim_request){ .magic = SHIM_MAGIC, .verb = verb };
}

/* The proxies would take a program that has the port for the task. */
static bool
report_taken_port(struct runner_task *t)
{
	struct err e;

	for (size_t i = 0; i < ARRAY_LEN(t->routed); i++) {
		if (t->routed[i] == 0 || !listener_has_port(t->routed[i]))
			continue;
		(void)err_set(
			&e, -EADDRINUSE,
			"another program is using host port %u, which the "
			"route points to: stop it, or use another port",
			t->routed[i]);
		report_later(t->r,
			     &(struct runner_report){ .event = RUNNER_PORT_LOST,
						      .task_id = t->id,
						      .err = e.msg });
		return true;
	}
	return false;
}

static void
start(struct runner_task *t)
{
	const struct shim_request q = request(SHIM_START);

	if (report_taken_port(t))
		return;
	if (t->fd >= 0)
		runner_send(t, &q);
	/* otherwise its end was reported already */
	else if (t->reported < SHIM_EXITED)
		report_failed(t->r, t->id, "its supervisor is gone");
}

static void
probe_failed(struct runner *r, const struct runner_order *o, const char *why)
{
	const struct runner_report report = {
		.event = RUNNER_PROBED,
		.task_id = o->task_id,
		.probe_id = o->probe_id,
		.exit_code = -1,
		.err = why,
	};

	report_later(r, &report);
}

static void
probe(struct runner_task *t, const struct runner_order *o)
{
	struct shim_request q = request(SHIM_PROBE);

	q.probe_id = o->probe_id;
	q.time_ns = o->timeout_ns > 0 ? o->timeout_ns : 0;
	for (uint32_t i = 0; i < o->argv.count; i++) {
		size_t len = strlen(o->argv.v[i]) + 1;

		if (len > SHIM_TEXT_MAX - q.text_len) {
			probe_failed(t->r, o,
				     "the health check's command is too long");
			return;
		}
		memcpy(q.text + q.text_len, o->argv.v[i], len);
		q.text_len += (uint32_t)len;
	}
	if (t->fd < 0 || q.text_len == 0)
		probe_failed(t->r, o, "the container is not running");
	else
		runner_send(t, &q);
}

void
runner_resize(struct runner *r, const char *task_id, const char *size)
{
	struct runner_task *t = runner_task_find(r, task_id);
	struct shim_request q = request(SHIM_SIZE);

	if (t == NULL || t->fd < 0)
		return;
	q.text_len = (uint32_t)snprintf(q.text, sizeof(q.text), "%s", size) + 1;
	runner_send(t, &q);
}

/* The container is not running and no cleaner will report its end: reports it
 * again, or with a default exit code if it is unknown. */
static void
stop_nothing(struct runner *r, const char *id, const struct runner_task *t)
{
	struct shim_state s = { 0 };
	struct runner_report report = {
		.event = RUNNER_EXITED,
		.task_id = id,
		.exit_code = 137,
	};
	struct err e;

	if (t != NULL && shim_state_read(t->dir, &s, &e) == 0 &&
	    s.phase == SHIM_EXITED) {
		report.exit_code = s.exit_code;
		report.started_at = s.started_at;
		report.finished_at = s.finished_at;
		report.pid = s.pid;
		report.oom_killed = s.oom_killed != 0;
	}
	report_later(r, &report);
}

static void
stop(struct runner_task *t, const struct runner_order *o)
{
	struct shim_request q = request(SHIM_STOP);
	int number = str_empty(o->signal) ? 0 : signal_number(o->signal);

	if (t->fd < 0 || t->reported >= SHIM_EXITED) {
		/* it may still be waiting for its preparation */
		list_remove(&t->queue);
		if (t->cleaner == NULL || t->reported >= SHIM_EXITED) {
			t->reported = SHIM_EXITED;
			stop_nothing(t->r, t->id, t);
		}
		return;
	}
	q.signal = number > 0 ? number : 0;
	q.time_ns = o->grace_ns > 0 ? o->grace_ns : 0;
	runner_send(t, &q);
}

static void
report_if_unused(struct runner_task *t)
{
	const struct runner_report report = { .event = RUNNER_UNUSED,
					      .task_id = t->id };
	struct shim_state state;
	struct err e;

	if (shim_state_read(t->dir, &state, &e) == 0 &&
	    !connections_are_open(state.pid))
		report_later(t->r, &report);
}

/* If the kernel cannot tell, a deployment must not wait for the answer. */
static void
report_if_listening(struct runner_task *t)
{
	const struct runner_report report = { .event = RUNNER_LISTENS,
					      .task_id = t->id };
	struct shim_state state;
	struct err e;

	if (shim_state_read(t->dir, &state, &e) == 0 &&
	    t->r->c.listens(state.pid, &e) != 0)
		report_later(t->r, &report);
}

static void
report_frozen(struct runner *r, const struct runner_order *o, const char *why)
{
	const struct runner_report report = {
		.event = RUNNER_FROZEN,
		.task_id = o->task_id,
		.frozen = o->frozen,
		.err = why,
	};

	report_later(r, &report);
}

static void
freeze(struct runner_task *t, const struct runner_order *o)
{
	struct err e;
	int r = (o->frozen ? halt_begin : halt_end)(t->dir, HALT_USER, &e);

	report_frozen(t->r, o, r < 0 ? e.msg : NULL);
}

int
runner_hold(struct runner *r, const char *task_id, int fd, uint64_t limit_ms)
{
	const struct runner_task *t = runner_task_find(r, task_id);
	struct shim_request q = request(SHIM_HOLD);

	if (t == NULL || t->fd < 0)
		return -EAGAIN;
	if (!t->can_halt)
		return -ENOTSUP;
	q.time_ns = (int64_t)limit_ms * NS_PER_MS;
	return fd_send(t->fd, &q, SHIM_REQUEST_HEAD, &fd, 1) < 0 ? -EAGAIN : 0;
}

/* The shim sets the same deadline, but may be blocked, as on its log's disk.
 * That must not cut off a container whose lease is being renewed. Only a shim
 * creates a fence, because an older one would not keep it up to date. */
static void
renew_fence(struct runner_task *t)
{
	struct err e;

	if (t->fence.map < 0) /* it may have none */
		(void)fence_open(t->dir, &t->fence, &e);
	fence_set(&t->fence,
		  t->lease_ms == LEASE_ENDLESS ? FENCE_NEVER : t->lease_ms);
}

void
runner_send_lease(struct runner_task *t, const struct runner_order *o)
{
	struct shim_request q = request(SHIM_LEASE);
	struct shim_extension x = { 0 };

	if (o != NULL && o->extension_ms != 0 && t->r->c.seal != NULL &&
	    t->r->c.seal(t->r->c.ctx, o, &x)) {
		memcpy(q.text, &x, sizeof(x));
		q.text_len = sizeof(x) + 1;
	}
	if (t->lease_ms != LEASE_ENDLESS)
		q.time_ns = (int64_t)t->lease_ms * NS_PER_MS;
	if (t->fd < 0 || !t->can_halt || t->lease_ms == 0)
		return;
	renew_fence(t);
	runner_send(t, &q);
}

static void
want_removal(struct runner_task *t, const struct runner_order *o)
{
	t->remove_wanted = true;
	t->keep_files = o->keep_files;
	t->keep_layer = o->keep_layer;
	buf_clear(&t->kept);
	if (!o->keep_log && o->kept.count == 0)
		return;
	buf_puts(&t->kept, str_or(o->names.service_name, ""));
	if (o->keep_log)
		buf_printf(&t->kept, "/%s/%s", str_or(o->names.service_id, ""),
			   str_or(o->names.task_slot, ""));
	buf_printf(&t->kept, "%c%llu%c", 0, (unsigned long long)o->ran_s, 0);
	for (uint32_t i = 0; i < o->kept.count; i++)
		buf_printf(&t->kept, "%s%c%s%c", o->kept.v[i].key, 0,
			   o->kept.v[i].value, 0);
}

/* Stops the shim first, if there is one. After that, as for a dead shim, the
 * cleaner removes everything. */
static void
remove_task(struct runner_task *t, const struct runner_order *o)
{
	const struct shim_request q = request(SHIM_END);

	if (t->remove_wanted)
		return;
	want_removal(t, o);
	list_remove(&t->queue);
	if (t->fd >= 0) {
		runner_send(t, &q);
		ev_timer_start(t->r->c.loop, &t->hung);
		return;
	}
	runner_spawn_cleaner(t, CLEANER_REMOVE);
}

static bool
has_dir(const char *base, const char *name, const char *id)
{
	char path[PATH_MAX];
	struct err e;

	return fs_path(path, sizeof(path), &e, "%s/%s/%s", base, name, id) ==
		       0 &&
	       fs_exists(path);
}

/* Removes files in ROOT. A reboot deletes RUN but leaves them. */
static void
sweep(struct runner *r, const struct runner_order *o)
{
	struct runner_task *t = runner_task_new(r, o->task_id);

	want_removal(t, o);
	list_append(&r->left, &t->sweep);
	sweep_next(r);
}

static void
remove_unknown(struct runner *r, const struct runner_order *o)
{
	const char *id = o->task_id;
	const struct runner_report removed = {
		.event = RUNNER_REMOVED,
		.task_id = id,
	};

	if (id_valid(id) && has_dir(r->c.run, "tasks", id))
		/* an earlier removal failed */
		remove_task(runner_task_new(r, id), o);
	else if (!o->keep_files && id_valid(id) &&
		 has_dir(r->c.root, "containers", id))
		sweep(r, o);
	else
		report_later(r, &removed);
}

static void
order_unknown(struct runner *r, const struct runner_order *o)
{
	switch ((enum runner_verb)o->verb) {
	case RUNNER_PREPARE:
	case RUNNER_LEASE:
	case RUNNER_LOOK:
	case RUNNER_LISTEN:
	case RUNNER_REFRESH:
		return;
	case RUNNER_START:
		report_failed(r, o->task_id, "the task was not prepared");
		return;
	case RUNNER_PROBE:
		probe_failed(r, o, "the container is not running");
		return;
	case RUNNER_STOP:
		stop_nothing(r, o->task_id, NULL);
		return;
	case RUNNER_REMOVE:
		remove_unknown(r, o);
		return;
	case RUNNER_FREEZE:
		report_frozen(r, o, "the container is not running");
		return;
	case RUNNER_DROP:
	case RUNNER_KEEP:
	case RUNNER_RECORD:
		break;
	}
	unreachable();
}

void
runner_order(struct runner *r, const struct runner_order *o)
{
	struct runner_task *t = runner_task_find(r, o->task_id);

	if (o->verb == RUNNER_DROP) {
		volumes_drop(r->c.root, &o->volumes);
		return;
	}
	if (o->verb == RUNNER_KEEP) {
		volumes_keep(r->c.root, o->task_id, &o->kept);
		return;
	}
	if (o->verb == RUNNER_RECORD) {
		record_write(r, o);
		return;
	}
	if (guest_order(r, o))
		return;
	if (o->verb == RUNNER_PREPARE) {
		runner_prepare(r, o);
		return;
	}
	if (t == NULL) {
		order_unknown(r, o);
		return;
	}
	switch ((enum runner_verb)o->verb) {
	case RUNNER_PREPARE:
		return;
	case RUNNER_START:
		start(t);
		return;
	case RUNNER_PROBE:
		probe(t, o);
		return;
	case RUNNER_STOP:
		stop(t, o);
		return;
	case RUNNER_REMOVE:
		remove_task(t, o);
		return;
	case RUNNER_FREEZE:
		freeze(t, o);
		return;
	case RUNNER_LEASE:
		t->lease_ms = o->lease_ms;
		runner_send_lease(t, o);
		return;
	case RUNNER_LOOK:
		report_if_unused(t);
		return;
	case RUNNER_LISTEN:
		report_if_listening(t);
		return;
	case RUNNER_REFRESH:
		runner_refresh(t, o);
		return;
	case RUNNER_DROP:
	case RUNNER_KEEP:
	case RUNNER_RECORD:
		break;
	}
	unreachable();
}

/* ---- finding containers -------------------------------------------------- */

static void
find(struct runner *r, const char *id)
{
	struct runner_task *t;
	struct err e;

	if (!id_valid(id) || runner_task_find(r, id) != NULL ||
	    guest_found(r, id))
		return;
	t = runner_task_new(r, id);
	t->finding = true;
	r->finding++;
	if (runner_connect(t, &e) < 0)
		runner_settle(t);
}

/* Reports the files instead of removing them: their logs may still be in
 * use. */
static void
find_files(struct runner *r, const char *id)
{
	owned(arena_fini) struct arena a = { 0 };
	struct runner_report left = {
		.event = RUNNER_FOUND,
		.task_id = id,
		.phase = RUNNER_PHASE_FILES,
	};

	if (!id_valid(id) || runner_task_find(r, id) != NULL)
		return;
	record_read(r, &a, &left);
	report_later(r, &left);
}

static void
check_scanned(struct runner *r)
{
	const struct runner_report done = { .event = RUNNER_SCANNED };

	if (!r->scanning || r->finding > 0)
		return;
	r->scanning = false;
	ev_timer_stop(r->c.loop, &r->timeout);
	r->c.report(r->c.ctx, &done);
}

static void
scan_dir(struct runner *r, const char *base, const char *name,
	 void (*visit)(struct runner *r, const char *id))
{
	char path[PATH_MAX];
	struct dirent *d;
	struct err e;
	DIR *dir;

	if (fs_path(path, sizeof(path), &e, "%s/%s", base, name) < 0)
		return;
	dir = opendir(path);
	while (dir != NULL && (d = readdir(dir)) != NULL)
		visit(r, d->d_name);
	if (dir != NULL)
		closedir(dir);
}

static void
scan(struct runner *r)
{
	scan_dir(r, r->c.run, "tasks", find);
	scan_dir(r, r->c.root, "containers", find_files);
	ev_timer_start(r->c.loop, &r->timeout);
}

/* Reports results of orders, and scans: from the loop, never during an
 * order. */
static void
on_later(struct ev_loop *loop, ev_timer *timer, int revents)
{
	struct runner *r = container_of(timer, struct runner, later);

	(void)loop;
	(void)revents;
	if (r->want_scan) {
		r->want_scan = false;
		scan(r);
	}
	reports_flush(r);
	check_scanned(r);
}

static void
on_files_retry(struct ev_loop *loop, ev_timer *timer, int revents)
{
	(void)loop;
	(void)revents;
	runner_begin_next(container_of(timer, struct runner, files_retry));
}

static void
on_timeout(struct ev_loop *loop, ev_timer *timer, int revents)
{
	struct runner *r = container_of(timer, struct runner, timeout);

	(void)loop;
	(void)revents;
	list_each_safe (it, tmp, &r->tasks) {
		struct runner_task *t =
			container_of(it, struct runner_task, node);

		if (t->finding)
			runner_find_silent(t);
	}
}

void
runner_scan(struct runner *r)
{
	check(!r->scanning);
	r->scanning = true;
	r->want_scan = true;
	ev_timer_start(r->c.loop, &r->later);
}

/* ---- the runner ---------------------------------------------------------- */

static int
check_config(const struct runner_config *c, struct err *e)
{
	const char *const paths[] = { c->root, c->run, c->runtime, c->self };

	for (size_t i = 0; i < ARRAY_LEN(paths); i++)
		if (paths[i][0] != '/' ||
		    strlen(paths[i]) > PREPARE_PATH_MAX / 2)
			return err_set(e, -EINVAL,
				       "\"%.80s\" must be an absolute path of "
				       "at most %d bytes",
				       paths[i], PREPARE_PATH_MAX / 2);
	return 0;
}

static int
make_dirs(const struct runner_config *c, struct err *e)
{
	const struct {
		const char *base, *name;
		mode_t mode;
	} dirs[] = {
		{ c->run, "tasks", 0700 },
		{ c->run, "runc", 0700 },
		{ c->root, "containers", 0710 },
		{ c->root, "volumes", 0711 },
	};
	char path[PATH_MAX];

	for (size_t i = 0; i < ARRAY_LEN(dirs); i++) {
		int r = fs_path(path, sizeof(path), e, "%s/%s", dirs[i].base,
				dirs[i].name);

		if (r == 0)
			r = fs_mkdirs(path, dirs[i].mode, e);
		if (r < 0)
			return r;
		fs_spread_at(AT_FDCWD, path);
	}
	return 0;
}

/* Each task needs two descriptors and each published port another one, so the
 * usual limit of 1024 is too low. */
static void
allow_files(struct runner *r)
{
	(void)getrlimit(RLIMIT_NOFILE, &r->files_before); /* cannot fail */
	r->files = r->files_before;
	r->files.rlim_cur = r->files.rlim_max;
	if (setrlimit(RLIMIT_NOFILE, &r->files) < 0)
		r->files = r->files_before;
}

/* Preparing a task loads the profile, too. Loading it here puts a failure into
 * the daemon's log. */
static void
load_profile(const struct runner_config *c)
{
	struct err why;

	if (!apparmor_load(c->run, &why) && why.msg[0] != '\0')
		fprintf(stderr, "tasks run without an AppArmor profile: %s\n",
			why.msg);
}

int
runner_open(const struct runner_config *config, struct runner **ret,
	    struct err *e)
{
	struct runner *r;
	long cpus = sysconf(_SC_NPROCESSORS_ONLN);
	int err = check_config(config, e);

	if (err == 0)
		err = make_dirs(config, e);
	if (err < 0)
		return err;
	load_profile(config);
	r = mem_new(sizeof(*r));
	r->c = *config;
	r->c.root = mem_strdup(config->root);
	r->c.run = mem_strdup(config->run);
	r->c.runtime = mem_strdup(config->runtime);
	r->c.self = mem_strdup(config->self);
	r->c.bridge = mem_strdup(str_or(config->bridge, ""));
	r->preparing_max = PREPARING_PER_CPU * (cpus > 0 ? (unsigned)cpus : 1);
	r->cgroup_parent = cgroup_parent();
	allow_files(r);
	r->null_fd = open("/dev/null", O_RDONLY | O_CLOEXEC);
	list_init(&r->tasks);
	children_init(&r->children, r->c.loop);
	list_init(&r->reports);
	list_init(&r->waiting);
	list_init(&r->left);
	list_init(&r->guests);
	/* no random seed needed: managers create the IDs, not users */
	map_init(&r->by_id, 0);
	ev_timer_init(&r->later, on_later, 0., 0.);
	ev_timer_init(&r->timeout, on_timeout, FIND_WAIT_S, 0.);
	ev_timer_init(&r->files_retry, on_files_retry, 0., 0.);
	*ret = r;
	return 0;
}

void
runner_close(struct runner *r)
{
	if (r == NULL)
		return;
	r->closed = true;
	list_each_safe (it, tmp, &r->tasks)
		runner_task_free(container_of(it, struct runner_task, node));
	guests_drop(r);
	children_fini(&r->children);
	reports_drop(r);
	ev_timer_stop(r->c.loop, &r->later);
	ev_timer_stop(r->c.loop, &r->timeout);
	ev_timer_stop(r->c.loop, &r->files_retry);
	fs_closep(&r->null_fd);
	map_fini(&r->by_id);
	mem_free((char *)r->c.root);
	mem_free((char *)r->c.run);
	mem_free((char *)r->c.runtime);
	mem_free((char *)r->c.self);
	mem_free((char *)r->c.bridge);
	mem_free(r->cgroup_parent);
	mem_free(r);
}
