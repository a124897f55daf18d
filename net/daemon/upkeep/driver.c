/* driver.c - see driver.h. */
#include "net/daemon/upkeep/driver.h"

#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/utsname.h>

#include "core/base/check.h"
#include "core/base/str.h"
#include "core/state/state.h"
#include "exec/image/image.h"
#include "exec/os/fs.h"
#include "exec/os/log.h"
#include "exec/os/spawn.h"
#include "net/daemon/daemon.h"
#include "net/daemon/image_load.h"
#include "net/daemon/local_images.h"
#include "net/daemon/upkeep/job.h"

#define PULLS_MAX 10 /* one each second: the source may just be restarting */

struct upkeep_driver {
	struct daemon *d;
	const char *dir;
	struct strings args;
	struct children inherited; /* from the program before the trial */
	struct upkeep_report reports[ROLLOUT_KIND_END];
	struct arena report_arenas[ROLLOUT_KIND_END];
	bool is_on_trial, stops_for_trial;

	/* The job. */
	struct arena arena;
	struct upkeep_job job;
	unsigned pull_count;
	ev_timer again;
};

static void
set_report(struct upkeep_driver *u, const struct upkeep_report *r)
{
	struct arena *a = &u->report_arenas[r->kind];

	arena_fini(a);
	arena_init(a);
	model_copy(&upkeep_report_type, r, a, &u->reports[r->kind]);
}

struct upkeep_reports *
upkeep_driver_reports(struct daemon *d, struct arena *a)
{
	struct upkeep_reports *all = arena_alloc(a, sizeof(*all));

	for (int kind = 1; kind < ROLLOUT_KIND_END; kind++)
		if (d->upkeep->reports[kind].state != 0)
			*array_push(&all->all, a) = d->upkeep->reports[kind];
	return all;
}

/* ---- a job --------------------------------------------------------------- */

static void
on_report(void *ctx, const void *report)
{
	set_report(ctx, report);
}

static void
fail(struct upkeep_driver *u, const char *why)
{
	const struct upkeep_report r = maintenance_failure(&u->job.order, why);

	set_report(u, &r);
}

/* A host that shuts down kills the job. */
static void
on_ended(void *ctx, int code)
{
	struct upkeep_driver *u = ctx;
	const struct upkeep_order *o = &u->job.order;
	struct upkeep_report *r = &u->reports[o->kind];
	const bool restarts = o->verb == UPKEEP_RESTART;

	if (code == CHILD_KILLED && restarts && o->kind == ROLLOUT_REBOOT)
		r->state = UPKEEP_UNDER_WAY;
	else if (code != 0)
		fail(u, "the process for this step was killed");
	if (o->verb == UPKEEP_FORGET)
		r->state = 0;
	if (maintenance_starts_trial(o, r)) {
		log_print(LOG_INFO, "upgrade: trying the new binary; "
				    "containers keep running");
		u->stops_for_trial = true;
		inbox_add(&u->d->inbox, EVENT_STOP);
	} else {
		inbox_add(&u->d->inbox, EVENT_UPKEEP,
			  .upkeep = upkeep_driver_reports(u->d, &u->arena));
	}
	arena_fini(&u->arena);
	arena_init(&u->arena);
}

static void
run_job(struct upkeep_driver *u)
{
	const struct child_config config = {
		.command = "upkeep-job",
		.order_type = &upkeep_job_type,
		.order = &u->job,
		.detached = true,
		.report_type = &upkeep_report_type,
		.report = on_report,
		.ended = on_ended,
		.ctx = u,
	};
	struct err e;

	if (child_start(&u->d->children, &config, NULL, &e) == 0)
		return;
	fail(u, e.msg);
	on_ended(u, 0);
}

/* ---- the release's image ------------------------------------------------- */

static void
on_pull_report(void *ctx, const struct image_report *r)
{
	struct upkeep_driver *u = ctx;

	if (r->news == NEWS_FAILED)
		u->job.failure = arena_strdup(&u->arena, r->text);
}

static void
on_pulled(void *ctx, bool loaded)
{
	struct upkeep_driver *u = ctx;

	ev_timer_set(&u->again, loaded ? 0 : 1, 0);
	ev_timer_start(u->d->loop, &u->again);
}

static void
fetch(struct upkeep_driver *u)
{
	const char *name = arena_printf(&u->arena, ROLLOUT_IMAGE "%s",
					str_or(u->job.digest, "none"));
	const struct image_load_config config = {
		.order = { .pulls = true },
		.pull = { .image = name, .auth = "", .for_task = true },
		.report = on_pull_report,
		.ended = on_pulled,
		.ctx = u,
	};
	struct image_config image;
	struct image_load *load;
	struct err e = { 0 };

	if (images_find(u->d->images, name, &u->arena, &image, &e) == 0 &&
	    image.layers.count > 0)
		u->job.file = arena_printf(&u->arena, "%s/" ROLLOUT_MEMBER,
					   image.layers.v[0]);
	else if (u->pull_count++ < PULLS_MAX &&
		 image_load_start(u->d, &config, &load, &e) == 0)
		return;
	u->job.failure = str_or(u->job.failure, arena_strdup(&u->arena, e.msg));
	run_job(u);
}

static void
on_again(struct ev_loop *loop, ev_timer *w, int revents)
{
	(void)loop, (void)revents;
	fetch(container_of(w, struct upkeep_driver, again));
}

/* This host may never have had some of them. */
static void
remove_images(struct upkeep_driver *u)
{
	owned(buf_fini) struct buf answer = { 0 };
	struct upkeep_record r;

	upkeep_record_load(u->dir, u->job.order.kind, &u->arena, &r);
	for (uint32_t i = 0; i < r.images.count; i++)
		(void)images_api_remove(u->d->images, r.images.v[i], false,
					&(struct strings){ 0 }, &answer);
	local_images_report(u->d);
}

void
upkeep_driver_start(struct daemon *d, const struct upkeep_order *o)
{
	const struct state *s = node_state(d->node);
	const bool upgrades = o->kind == ROLLOUT_UPGRADE;
	struct upkeep_driver *u = d->upkeep;
	struct utsname host;

	check(uname(&host) == 0);
	u->pull_count = 0;
	u->job = (struct upkeep_job){
		.dir = u->dir,
		.run = d->options.run,
		.socket = d->options.socket,
		.node_id = arena_strdup(&u->arena, node_id(d->node)),
		.installed = d->self,
		.is_allowed = upgrades ? d->options.allows_upgrade
				       : d->options.allows_reboot,
		.reboot_command = d->options.reboot_command,
		.args = u->args,
	};
	model_copy(&upkeep_order_type, o, &u->arena, &u->job.order);
	u->job.digest = rollout_digest_for(&u->job.order.spec, host.machine);
	if (upgrades && o->verb == UPKEEP_RESTART && s != NULL &&
	    state_cluster(s) != NULL)
		u->job.unlock_key = state_cluster(s)->unlock_key;
	if (!upgrades && o->verb == UPKEEP_RESTART)
		log_print(LOG_INFO,
			  "rebooting, as requested by \"swarm node reboot\"");
	if (o->verb == UPKEEP_FORGET)
		remove_images(u);
	if (upgrades && o->verb == UPKEEP_PREPARE && !o->goes_back &&
	    u->job.is_allowed)
		fetch(u);
	else
		run_job(u);
}

/* ---- start and end ------------------------------------------------------- */

/* --force-new-cluster was meant for one start. */
void
upkeep_driver_init(struct daemon *d, int argc, char **argv)
{
	struct upkeep_driver *u = arena_alloc(&d->arena, sizeof(*u));

	d->upkeep = u;
	u->d = d;
	ev_init(&u->again, on_again);
	*array_push(&u->args, &d->arena) = "swarm";
	for (int i = 0; i < argc; i++)
		if (!str_starts(argv[i], "--force-new-cluster"))
			*array_push(&u->args, &d->arena) =
				arena_strdup(&d->arena, argv[i]);
}

/* The shims are still children of this process, and have to be reaped. A
 * failure here only leaves zombies. */
static void
inherit_children(struct upkeep_driver *u)
{
	owned(buf_fini) struct buf list = { 0 };
	struct err e;
	char *next;
	long pid;

	children_init(&u->inherited, u->d->loop);
	(void)fs_read("/proc/thread-self/children", FS_FILE_MAX, &list, &e);
	for (const char *p = buf_cstr(&list); (pid = strtol(p, &next, 10)) > 0;
	     p = next)
		(void)child_watch(&u->inherited, (pid_t)pid,
				  &(struct child_config){ 0 }, NULL, &e);
}

/* After a crash, the supervisor may be quicker than the guard. */
static void
load_verdict(const struct upkeep_driver *u, struct arena *a,
	     struct upkeep_record *ret)
{
	struct err ignored;
	own_lock int lock = upkeep_lock(u->dir, &ignored);

	upkeep_record_load(u->dir, ROLLOUT_UPGRADE, a, ret);
}

static void
load_upgrade(struct upkeep_driver *u, struct arena *a)
{
	struct daemon *d = u->d;
	struct upkeep_record r;

	upkeep_record_load(u->dir, ROLLOUT_UPGRADE, a, &r);
	if (r.report.is_guarded)
		load_verdict(u, a, &r);
	u->is_on_trial = str_eq(d->self, r.candidate);
	if (u->is_on_trial) {
		d->self = arena_strdup(&d->arena, r.installed);
		(void)prctl(PR_SET_NAME, "swarm");
		inherit_children(u);
	} else if (!str_empty(r.candidate)) {
		maintenance_resume(&r.report, fs_exists(r.candidate));
	}
	set_report(u, &r.report);
}

void
upkeep_driver_open(struct daemon *d)
{
	owned(arena_fini) struct arena a = { 0 };
	struct upkeep_driver *u = d->upkeep;
	struct upkeep_record r;

	u->dir = arena_printf(&d->arena, "%s/upkeep", d->options.root);
	load_upgrade(u, &a);
	u->args.v[0] = d->self;
	upkeep_record_load(u->dir, ROLLOUT_REBOOT, &a, &r);
	maintenance_resume(&r.report,
			   fs_exists(upkeep_boot_mark(d->options.run, &a)));
	set_report(u, &r.report);
}

/* A daemon that is asked to stop has not failed, and must stay stopped. */
static void
dismiss_guard(struct upkeep_driver *u)
{
	struct err ignored;
	own_lock int lock = upkeep_lock(u->dir, &ignored);

	upkeep_record_dismiss(u->dir, &(struct upkeep_record){ 0 });
}

static _Noreturn void
begin_trial(struct upkeep_driver *u)
{
	const char **argv = arena_extend(&u->arena, u->args.v, u->args.count,
					 sizeof(*argv));
	struct upkeep_record r;
	struct err e;

	upkeep_record_load(u->dir, ROLLOUT_UPGRADE, &u->arena, &r);
	(void)spawn_replace(str_or(r.candidate, ""), argv, &e);
	fatal(e.msg);
}

void
upkeep_driver_close(struct daemon *d, bool was_signalled)
{
	struct upkeep_driver *u = d->upkeep;

	if (u->is_on_trial)
		children_fini(&u->inherited);
	if (was_signalled)
		dismiss_guard(u);
	else if (u->stops_for_trial)
		begin_trial(u);
	arena_fini(&u->arena);
	for (int kind = 1; kind < ROLLOUT_KIND_END; kind++)
		arena_fini(&u->report_arenas[kind]);
}
