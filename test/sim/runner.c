/*
 * runner.c - a container runner that is slow and fails. Containers outlive the
 * daemon; reports to a dead daemon are lost.
 */
#include <stdio.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/model/follower.h"
#include "core/model/proxy/proxy.h"
#include "test/sim/backup/hooks.h"
#include "test/sim/record.h"
#include "core/model/secret_data.h"

static void arm(struct host *h);

static struct container *
find(struct host *h, const char *task_id)
{
	for (size_t i = 0; i < h->container_count; i++)
		if (strcmp(h->containers[i].task_id, task_id) == 0)
			return &h->containers[i];
	return NULL;
}

static void
forget(struct host *h, struct container *c)
{
	size_t at = (size_t)(c - h->containers);

	buf_fini(&c->record);
	h->container_count--;
	memmove(c, c + 1, (h->container_count - at) * sizeof(*c));
}

static bool
is_missing_content(const struct host *h, const struct container *c)
{
	return c->content[0] != '\0' && !supply_has_content(h, c->content);
}

static void
report(struct host *h, const struct container *c, enum runner_event event,
       const char *err)
{
	struct runner_report r = { .event = event,
				   .task_id = c->task_id,
				   .pid = c->pid,
				   .pid_born = (uint64_t)c->pid,
				   .started_at = c->started_at,
				   .finished_at = c->finished_at,
				   .exit_code = c->exit_code,
				   .phase = c->phase,
				   .has_record = c->record.len > 0,
				   .has_lease = c->lease_ms != 0,
				   .lease_ms = c->lease_ms ?: LEASE_ENDLESS,
				   .err = err };
	owned(buf_fini) struct buf record = { 0 };
	struct event ev = { .type = EVENT_RUNNER, .report = &r };
	char id[sizeof(c->task_id)], content[sizeof(c->content)];

	/* The array of containers may change while the node handles the
	 * report. */
	memcpy(id, c->task_id, sizeof(id));
	r.task_id = id;
	buf_put(&record, c->record.p, c->record.len);
	r.record = (struct bytes){ (const uint8_t *)record.p, record.len };
	memcpy(content, c->content, sizeof(content));
	r.contents = (struct strings){ &(const char *){ content },
				       is_missing_content(h, c) };
	if (c->program != NULL && c->phase == RUNNER_PHASE_EXITED)
		r.last_lines = program_lines(c);
	if (event == RUNNER_PROBED) {
		r.probe_id = c->probe_id[0];
		r.exit_code = !h->w->calm && dice(h->w, 3) == 0;
		r.timed_out = !h->w->calm && dice(h->w, 6) == 0;
	}
	if (event == RUNNER_PROBED && c->conduct != CONDUCT_ANY) {
		r.exit_code =
			c->conduct == CONDUCT_SICK || h->w->us < c->ready_us;
		r.timed_out = false;
	}
	world_trace(h->w, "report %d of %.5s phase %d %s", event, id, r.phase,
		    err ? err : "");
	host_give(h, &ev);
}

static void
on_refused(struct world *w, void *ctx, uint64_t daemon)
{
	struct host *h = ctx;
	struct container c = { 0 };

	(void)w;
	if (h->daemon != daemon || h->refused[0] == '\0')
		return;
	memcpy(c.task_id, h->refused, sizeof(c.task_id));
	h->refused[0] = '\0';
	report(h, &c, RUNNER_PORT_LOST, "the port is in use");
}

void
runner_refuse(struct host *h)
{
	world_at(h->w, h, h->w->us + 1000, on_refused, h, h->daemon);
}

static uint64_t
duration(struct host *h, enum runner_verb verb)
{
	uint64_t most = verb == RUNNER_STOP && !h->w->calm ? 12000 : 400;

	if (h->w->deploys != NULL) /* so that updates also end */
		most = min_u64(most, 1000);

	return h->w->us + 1000 + dice(h->w, most * US_PER_MS);
}

/* The row of a task must be on the disk before its container is created or
 * started. Otherwise a crash would leave a container that no daemon knows. */
static void
check_remembered(struct host *h, const struct runner_order *o)
{
	if (o->verb != RUNNER_PREPARE && o->verb != RUNNER_START)
		return;
	/* A node that leaves while its disk is full no longer waits for
	 * rows. */
	if (h->disk_full && node_state(h->node) == NULL)
		return;
	if (disk_row(&h->disk, TABLE_WORKER, o->task_id) == NULL)
		world_fail(h->w,
			   "durable order: order %d for %s came before its row "
			   "was on the "
			   "disk",
			   o->verb, o->task_id);
}

static bool
is_to_go(const struct container *c)
{
	for (size_t i = 0; i < c->todo_count; i++)
		if (c->todo[i] == RUNNER_REMOVE)
			return true;
	return false;
}

/* A running container's address must not be given to another one. */
static void
check_address(struct host *h, const struct runner_order *o)
{
	if (o->verb != RUNNER_PREPARE || o->address == NULL)
		return;
	for (size_t i = 0; i < h->container_count; i++) {
		const struct container *c = &h->containers[i];

		if (c->phase == RUNNER_PHASE_RUNNING && !is_to_go(c) &&
		    strcmp(c->task_id, o->task_id) != 0 &&
		    strcmp(c->address, o->address) == 0)
			world_fail(h->w, "%s and %s both have the address %s",
				   o->task_id, c->task_id, o->address);
	}
}

/* A follower gets its owner's namespace and no other. An owner gets a new one
 * only when no follower uses the old one. */
static void
check_namespace(struct host *h, const struct runner_order *o)
{
	const struct container *owner;

	if (o->verb != RUNNER_PREPARE)
		return;
	for (size_t i = 0; i < h->container_count; i++)
		if (h->containers[i].phase == RUNNER_PHASE_RUNNING &&
		    str_eq(h->containers[i].owner, o->task_id))
			world_fail(h->w,
				   "%s is prepared while %s is in its old "
				   "namespace",
				   o->task_id, h->containers[i].task_id);
	if (follower_owner(&o->task->spec) == NULL)
		return;
	owner = find(h, str_or(o->owner_id, ""));
	if (o->address != NULL || owner == NULL ||
	    (owner->phase == RUNNER_PHASE_RUNNING &&
	     owner->pid != o->owner_pid))
		world_fail(h->w,
			   "the follower %s does not get its owner's namespace",
			   o->task_id);
}

bool
runner_follows(const struct host *h, const char *task_id)
{
	for (size_t i = 0; i < h->container_count; i++) {
		const struct container *c = &h->containers[i];

		for (size_t k = 0;
		     k < h->container_count && str_eq(c->task_id, task_id); k++)
			if (str_eq(c->owner, h->containers[k].task_id))
				return h->containers[k].phase ==
					       RUNNER_PHASE_RUNNING &&
				       h->containers[k].pid == c->owner_pid;
	}
	return false;
}

static void
note_guest(struct container *c, const struct task *t)
{
	check(str_to_i64(t->spec.attachment->container_id, &c->guest));
	snprintf(c->slot_of, sizeof(c->slot_of), "%s", t->head.id);
	snprintf(c->overlay, sizeof(c->overlay), "%s",
		 t->networks.v[0].addresses.v[0]);
	c->networks = true;
}

static void
note_task(struct container *c, const struct runner_order *o)
{
	const struct content_ref *ref;
	bool secret;

	if (o->verb != RUNNER_PREPARE)
		return;
	if (o->task->spec.attachment != NULL) {
		note_guest(c, o->task);
		return;
	}
	ref = secret_data_at(o->task->spec.container, 0, &secret);
	snprintf(c->content, sizeof(c->content), "%s",
		 ref != NULL ? ref->content : "");
	c->is_system = !str_empty(o->task->system);
	if (c->is_system && !proxy_is_task(o->task) &&
	    !str_eq(o->task->system, PROXY_NEXT))
		c->conduct = CONDUCT_COMPLETES;
	c->has_routes = routes_of(o->task->endpoint).count > 0;
	c->single = o->task->standalone != NULL;
	c->image = o->task->spec.container->image[strlen("img:")] - '0';
	snprintf(c->slot_of, sizeof(c->slot_of), "%s.%llu %llu",
		 str_or(o->task->service_id, o->task_id),
		 (unsigned long long)o->task->slot,
		 (unsigned long long)o->task->spec_version);
	snprintf(c->address, sizeof(c->address), "%s", str_or(o->address, ""));
	snprintf(c->owner, sizeof(c->owner), "%s", str_or(o->owner_id, ""));
	c->owner_pid = o->owner_pid;
	if (o->owner_id != NULL)
		return;
	c->networks = o->overlay_address != NULL;
	snprintf(c->overlay, sizeof(c->overlay), "%s",
		 str_or(o->overlay_address, ""));
}

static void
report_of_pid(struct host *h, uint64_t pid, enum runner_event event)
{
	for (size_t i = 0; i < h->container_count; i++)
		if (h->containers[i].pid == (int64_t)pid && h->node != NULL &&
		    h->scan_us == 0) {
			report(h, &h->containers[i], event, NULL);
			return;
		}
}

static void
on_leased(struct world *w, void *ctx, uint64_t pid)
{
	(void)w;
	report_of_pid(ctx, pid, RUNNER_LEASED);
}

static void
on_listens(struct world *w, void *ctx, uint64_t pid)
{
	(void)w;
	report_of_pid(ctx, pid, RUNNER_LISTENS);
}

/* Every other container has a connection. */
static void
on_looked(struct world *w, void *ctx, uint64_t pid)
{
	(void)w;
	if (pid % 2 == 0)
		report_of_pid(ctx, pid, RUNNER_UNUSED);
}

static void
on_refreshed(struct world *w, void *ctx, uint64_t pid)
{
	(void)w;
	report_of_pid(ctx, pid, RUNNER_REFRESHED);
}

static void
take_at_once(struct host *h, struct container *c, const struct runner_order *o)
{
	if (o->verb == RUNNER_RECORD) {
		buf_clear(&c->record);
		buf_put(&c->record, o->record.p, o->record.len);
		return;
	}
	if (o->verb == RUNNER_LISTEN) {
		if (c->conduct != CONDUCT_EXITS && h->w->us >= c->listens_us)
			world_at(h->w, h, h->w->us + 1000, on_listens, h,
				 (uint64_t)c->pid);
		return;
	}
	if (o->verb == RUNNER_REFRESH) {
		world_at(h->w, h, h->w->us + 1000, on_refreshed, h,
			 (uint64_t)c->pid);
		return;
	}
	if (o->verb == RUNNER_LOOK) {
		world_at(h->w, h, h->w->us + 1000, on_looked, h,
			 (uint64_t)c->pid);
		return;
	}
	c->lease_ms = o->lease_ms == LEASE_ENDLESS ? 0 : o->lease_ms;
	packets_plan_extension(h, c, o);
	world_at(h->w, h, h->w->us + 1000, on_leased, h, (uint64_t)c->pid);
}

void
runner_take(struct host *h, const struct runner_order *o)
{
	struct container *c = find(h, o->task_id);

	if (o->verb == RUNNER_RECORD || o->verb == RUNNER_LEASE ||
	    o->verb == RUNNER_LOOK || o->verb == RUNNER_LISTEN ||
	    o->verb == RUNNER_REFRESH) {
		if (c != NULL)
			take_at_once(h, c, o);
		return;
	}
	check_remembered(h, o);
	check_address(h, o);
	check_namespace(h, o);
	identity_check_order(h, o);
	world_trace(h->w, "order %d for %.5s", o->verb, o->task_id);
	if (c == NULL) {
		h->containers =
			mem_grow(h->containers, h->container_count,
				 &h->container_cap, sizeof(*h->containers));
		if (h->container_count == CONTAINERS_MAX) {
			world_fail(h->w, "more than %d containers",
				   CONTAINERS_MAX);
			return;
		}
		if (o->verb != RUNNER_PREPARE && o->verb != RUNNER_REMOVE &&
		    o->verb != RUNNER_STOP)
			world_fail(h->w,
				   "order %d for %s, which has no container",
				   o->verb, o->task_id);
		c = &h->containers[h->container_count++];
		memset(c, 0, sizeof(*c));
		snprintf(c->task_id, sizeof(c->task_id), "%s", o->task_id);
		c->exit_us = UINT64_MAX;
	} else if (o->verb == RUNNER_PREPARE && c->phase != 0 &&
		   c->phase != RUNNER_PHASE_FILES) {
		world_fail(h->w, "%s is to be prepared again in phase %d",
			   o->task_id, c->phase);
	}
	single_check_order(h, c, o);
	if (o->verb == RUNNER_START && c->owner[0] == '\0' && !c->is_system)
		kernel_check_start(h, c);
	if (o->verb == RUNNER_STOP && !c->stopping)
		check_stop(h, c);
	c->stopping = o->verb == RUNNER_STOP ||
		      (c->stopping && o->verb != RUNNER_PREPARE);
	if (c->todo_count == ARRAY_LEN(c->todo)) {
		world_fail(h->w, "too many orders wait for %s", o->task_id);
		return;
	}
	note_task(c, o);
	if (o->verb == RUNNER_PREPARE) {
		data_note_task(h, c, o->task);
		program_note_task(h, c, o->task);
		deploy_note_task(h, c, o->task);
		schedule_note_task(c, o->task);
		MODELS_CALL(h->w, note_task, h, c, o->task);
	}
	if (c->todo_count == 0)
		c->due_us = duration(h, o->verb);
	c->probe_id[c->todo_count] = o->probe_id;
	c->keep_files[c->todo_count] = o->keep_files;
	c->todo[c->todo_count++] = o->verb;
	arm(h);
}

static bool
fails(struct host *h)
{
	return !h->w->calm && dice(h->w, h->w->deploys != NULL ? 100 : 12) == 0;
}

/* Its process exists and waits for the START order. */
static void
create(struct host *h, struct container *c)
{
	c->phase = RUNNER_PHASE_CREATED;
	c->lease_ms = c->receipt = 0;
	c->pid = c->guest != 0 ? c->guest : (int64_t)++h->next_pid;
}

static void
begin_run(struct host *h, struct container *c)
{
	c->phase = RUNNER_PHASE_RUNNING;
	c->started_at = host_now(h).wall_ns;
	c->up_us = h->w->us;
	c->exit_us = UINT64_MAX;
	if (!h->w->calm && dice(h->w, 3) == 0)
		c->exit_us = h->w->us + dice(h->w, 30 * US_PER_S);
	if (c->conduct == CONDUCT_COMPLETES || c->conduct == CONDUCT_EXITS)
		c->exit_us = h->w->us + dice(h->w, 800 * US_PER_MS);
	upgrade_begin_run(h->w, c);
	graph_begin_run(h->w, c);
	data_begin_run(h, c);
}

static void
end_run(struct host *h, struct container *c, int64_t code)
{
	data_write(h, c);
	c->phase = RUNNER_PHASE_EXITED;
	c->finished_at = host_now(h).wall_ns;
	c->exit_code = code;
	h->had_crash |= code != 0 && !c->stopping;
	c->exit_us = UINT64_MAX;
}

static void
do_start(struct host *h, struct container *c)
{
	if (c->phase != RUNNER_PHASE_CREATED) {
		world_fail(h->w, "%s is started in phase %d", c->task_id,
			   c->phase);
		return;
	}
	if (fails(h)) {
		report(h, c, RUNNER_FAILED, "cannot start");
		return;
	}
	begin_run(h, c);
	report(h, c, RUNNER_STARTED, NULL);
}

static void
do_prepare(struct host *h, struct container *c)
{
	const char *why;

	if (c->guest == 0 &&
	    (is_missing_content(h, c) || !h->has_image[c->image] ||
	     c->conduct == CONDUCT_NO_IMAGE)) {
		report(h, c, RUNNER_MISSING, NULL);
		return;
	}
	h->image_used_s[c->image] = host_now(h).wall_ns / NS_PER_S;
	why = fails(h) ? "cannot prepare" : data_mount(h, c);
	if (why != NULL) {
		report(h, c, RUNNER_FAILED, why);
		return;
	}
	create(h, c);
	c->plugs = h->kernel.generation != 0;
	report(h, c, RUNNER_PREPARED, NULL);
}

static void
do_remove(struct host *h, struct container *c)
{
	struct container gone = *c;

	gone.record = (struct buf){ 0 };
	/* A second removal finds no files to keep. */
	if (c->keep_files[0] && (c->phase != 0 || c->single)) {
		c->phase = RUNNER_PHASE_FILES;
		c->exit_us = UINT64_MAX;
		c->pid = c->started_at = c->finished_at = 0;
		c->todo_count = 0;
	} else {
		forget(h, c);
	}
	report(h, &gone, RUNNER_REMOVED, NULL);
}

static void
do_stop(struct host *h, struct container *c)
{
	if (c->phase == RUNNER_PHASE_RUNNING)
		end_run(h, c, dice(h->w, 2) ? 0 : 137);
	report(h, c, RUNNER_EXITED, NULL);
}

static void
carry_out(struct host *h, struct container *c)
{
	enum runner_verb verb = c->todo[0];
	char id[sizeof(c->task_id)];

	memcpy(id, c->task_id, sizeof(id));
	switch (verb) {
	case RUNNER_PREPARE:
		do_prepare(h, c);
		break;
	case RUNNER_START:
		do_start(h, c);
		break;
	case RUNNER_PROBE:
		report(h, c, RUNNER_PROBED, NULL);
		break;
	case RUNNER_STOP:
		do_stop(h, c);
		break;
	case RUNNER_REMOVE:
		do_remove(h, c);
		break;
	case RUNNER_FREEZE: /* the simulated clients pause none */
	case RUNNER_DROP:   /* and have no volumes without a name */
	case RUNNER_KEEP:
	case RUNNER_RECORD: /* these are done immediately */
	case RUNNER_LEASE:
	case RUNNER_LOOK:
	case RUNNER_LISTEN:
	case RUNNER_REFRESH:
		break;
	}
	/* The report may have caused new orders, or removed the container. */
	c = find(h, id);
	if (c == NULL || verb == RUNNER_REMOVE || c->todo_count == 0)
		return; /* last case: the report has killed the daemon */
	c->todo_count--;
	memmove(c->todo, c->todo + 1, c->todo_count * sizeof(c->todo[0]));
	memmove(c->probe_id, c->probe_id + 1,
		c->todo_count * sizeof(c->probe_id[0]));
	memmove(c->keep_files, c->keep_files + 1, c->todo_count);
	if (c->todo_count > 0)
		c->due_us = duration(h, c->todo[0]);
}

static uint64_t
due(const struct host *h, const struct container *c)
{
	uint64_t at = c->exit_us;

	if (c->todo_count > 0 && h->node != NULL)
		at = min_u64(at, c->due_us);
	return at;
}

static uint64_t
next_due(const struct host *h)
{
	uint64_t at =
		h->node != NULL && h->scan_us != 0 ? h->scan_us : UINT64_MAX;

	for (size_t i = 0; i < h->container_count; i++)
		at = min_u64(at, due(h, &h->containers[i]));
	return at;
}

static struct container *
copy_containers(const struct host *h)
{
	struct container *v = mem_new_array(h->container_count + 1, sizeof(*v));

	if (h->container_count > 0)
		memcpy(v, h->containers, h->container_count * sizeof(*v));
	return v;
}

static void
scan(struct host *h)
{
	struct container none = { 0 };
	size_t count = h->container_count;
	struct container *found = copy_containers(h);

	h->scan_us = 0;
	for (size_t i = 0; i < count && h->node != NULL; i++)
		report(h, &found[i], RUNNER_FOUND, NULL);
	mem_free(found);
	if (h->node != NULL)
		report(h, &none, RUNNER_SCANNED, NULL);
}

static int64_t
exit_code_of(struct host *h, const struct container *c)
{
	if (c->program != NULL)
		return program_end(c);
	if (c->hook != NULL)
		return c->hook(h, c);
	if (c->conduct != CONDUCT_ANY)
		return c->conduct != CONDUCT_COMPLETES;
	return h->w->calm ? 0 : (int64_t)dice(h->w, 3);
}

/* Executes the order that is due first. */
static void
run_one(struct host *h)
{
	for (size_t i = 0; i < h->container_count; i++) {
		struct container *c = &h->containers[i];

		if (due(h, c) > h->w->us)
			continue;
		if (c->exit_us <= h->w->us) {
			end_run(h, c, exit_code_of(h, c));
			if (h->node != NULL && h->scan_us == 0)
				report(h, c, RUNNER_EXITED, NULL);
		} else {
			carry_out(h, c);
		}
		return;
	}
}

static void
on_due(struct world *w, void *ctx, uint64_t at_us)
{
	struct host *h = ctx;

	if (h->runner_us != at_us)
		return;
	h->runner_us = UINT64_MAX;
	if (h->node != NULL && h->scan_us != 0 && h->scan_us <= w->us)
		scan(h);
	else
		run_one(h);
	arm(h);
}

static void
arm(struct host *h)
{
	uint64_t at = next_due(h);

	if (at >= h->runner_us)
		return;
	h->runner_us = max_u64(at, h->w->us);
	world_at(h->w, h, h->runner_us, on_due, h, h->runner_us);
}

void
runner_arm(struct host *h)
{
	arm(h);
}

void
runner_started(struct host *h)
{
	h->scan_us = h->w->us + 1000 + dice(h->w, 300 * US_PER_MS);
	arm(h);
}

size_t
runner_running(const struct host *h, const char *task_id)
{
	for (size_t i = 0; i < h->container_count; i++)
		if (strcmp(h->containers[i].task_id, task_id) == 0)
			return h->containers[i].phase == RUNNER_PHASE_RUNNING;
	return 0;
}

/* The current order is done, half done or not done. */
static void
half_done(struct host *h, struct container *c)
{
	enum runner_verb verb = c->todo[0];
	bool is_done = dice(h->w, 2) == 0;

	switch (verb) {
	case RUNNER_PREPARE:
		c->phase = RUNNER_PHASE_GONE;
		if (is_done && data_mount(h, c) == NULL)
			create(h, c);
		break;
	case RUNNER_START:
		if (is_done && c->phase == RUNNER_PHASE_CREATED)
			begin_run(h, c);
		break;
	case RUNNER_PROBE:
	case RUNNER_FREEZE:
	case RUNNER_DROP:
	case RUNNER_KEEP:
	case RUNNER_RECORD:
	case RUNNER_LEASE:
	case RUNNER_LOOK:
	case RUNNER_LISTEN:
	case RUNNER_REFRESH:
		break;
	case RUNNER_STOP:
		if (c->phase == RUNNER_PHASE_RUNNING && is_done)
			end_run(h, c, 137);
		break;
	case RUNNER_REMOVE:
		c->phase = RUNNER_PHASE_GONE;
		c->exit_us = UINT64_MAX;
		break;
	}
}

void
runner_daemon_died(struct host *h)
{
	size_t i = 0;

	while (i < h->container_count) {
		struct container *c = &h->containers[i];

		if (c->todo_count > 0)
			half_done(h, c);
		c->todo_count = 0;
		if (c->phase == 0)
			forget(h, c);
		else
			i++;
	}
	arm(h);
}

void
runner_host_died(struct host *h)
{
	for (size_t i = 0; i < h->container_count; i++) {
		h->containers[i].phase = RUNNER_PHASE_GONE;
		h->containers[i].exit_us = UINT64_MAX;
	}
}

void
runner_forget_writers(struct host *h)
{
	for (size_t i = h->container_count; i > 0; i--)
		if (h->containers[i - 1].mount_count > 0)
			forget(h, &h->containers[i - 1]);
}

void
runner_forget_all(struct host *h)
{
	while (h->container_count > 0)
		forget(h, &h->containers[h->container_count - 1]);
}
