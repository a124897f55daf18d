/* edit.c - edits shared by "service create" and "service update"; see
 * edit.h. */
#include "net/cli/service/edit.h"

#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/model/naming.h"
#include "core/model/port.h"
#include "core/model/schedule.h"
#include "net/cli/service/host_flags.h"
#include "net/cli/service/text.h"
#include "net/cli/setting_flags.h"

/* ---- optional parts of a spec ---------------------------------------- */

#define PART(fn, holder, field, part)                                          \
	static struct part *fn(holder *h, struct arena *a)                     \
	{                                                                      \
		if (h->field == NULL)                                          \
			h->field = arena_alloc(a, sizeof(*h->field));          \
		return h->field;                                               \
	}

PART(resources, struct task_spec, resources, resource_requirements)
PART(limits, struct resource_requirements, limits, resource_limits)
PART(reservations, struct resource_requirements, reservations,
     resource_reservations)
PART(placement, struct task_spec, placement, placement)
PART(health, struct container_spec, healthcheck, healthcheck)
PART(log_driver, struct task_spec, log_driver, driver)
PART(endpoint, struct service_spec, endpoint, endpoint_spec)

struct container_spec *
container_of_spec(struct service_spec *s, struct arena *a)
{
	if (s->task.container == NULL)
		s->task.container = arena_alloc(a, sizeof(*s->task.container));
	return s->task.container;
}

struct resource_limits *
task_limits(struct task_spec *t, struct arena *a)
{
	return limits(resources(t, a), a);
}

struct placement *
task_placement(struct task_spec *t, struct arena *a)
{
	return placement(t, a);
}

struct resource_reservations *
task_reservations(struct task_spec *t, struct arena *a)
{
	return reservations(resources(t, a), a);
}

/* ---- container ------------------------------------------------------- */

const char *
image_with_tag(const char *image, struct arena *a)
{
	struct image_ref ref;
	struct err e;

	if (image_ref_parse(image, a, &ref, &e) < 0)
		return image; /* an ID, or the daemon reports the error */
	return image_ref_familiar(&ref, a, true);
}

static struct strings
copy(const struct strings *list, struct arena *a)
{
	return (struct strings){
		arena_dup(a, list->v, list->count * sizeof(*list->v)),
		list->count,
	};
}

static void
edit_capabilities(const struct parsed *p, struct container_spec *c,
		  struct arena *a)
{
	const struct strings *add = flag_list(p, "cap-add");
	const struct strings *drop = flag_list(p, "cap-drop");
	struct strings was_added = copy(&c->capability_add, a);
	struct strings was_dropped = copy(&c->capability_drop, a);

	for (uint32_t i = 0; i < drop->count; i++) {
		const char *name = capability_name(drop->v[i], a);

		strings_remove(&c->capability_add, name);
		if (!strings_has(&was_added, name))
			strings_add(&c->capability_drop, a, name);
	}
	for (uint32_t i = 0; i < add->count; i++) {
		const char *name = capability_name(add->v[i], a);

		strings_remove(&c->capability_drop, name);
		if (!strings_has(&was_dropped, name))
			strings_add(&c->capability_add, a, name);
	}
}

static void
edit_logs(const struct parsed *p, struct task_spec *t, struct arena *a)
{
	const struct strings *opts = flag_list(p, "log-opt");

	if (flag_given(p, "log-driver")) {
		t->log_driver = arena_alloc(a, sizeof(*t->log_driver));
		t->log_driver->name = flag_str(p, "log-driver");
	}
	for (uint32_t i = 0; i < opts->count; i++) {
		struct driver *d = log_driver(t, a);
		size_t len = strcspn(opts->v[i], "=");

		d->name = str_or(d->name, "json-file");
		d->options = kvs_with(
			&d->options, a, arena_strndup(a, opts->v[i], len),
			opts->v[i][len] == '=' ? opts->v[i] + len + 1 : "");
	}
}

int
edit_container(const struct parsed *p, struct service_spec *s, struct arena *a,
	       struct err *e)
{
	struct container_spec *c = container_of_spec(s, a);

	if (flag_given(p, "entrypoint") &&
	    text_to_words(flag_str(p, "entrypoint"), a, &c->command, e) < 0)
		return -EINVAL;
	if (flag_given(p, "hostname"))
		c->hostname = flag_str(p, "hostname");
	if (flag_given(p, "init"))
		c->init = flag_bool(p, "init") ? YES : NO;
	if (flag_bool(p, "no-healthcheck")) {
		c->healthcheck = arena_alloc(a, sizeof(*c->healthcheck));
		strings_add(&c->healthcheck->test, a, "NONE");
	}
	if (flag_given(p, "read-only"))
		c->read_only = flag_bool(p, "read-only");
	if (flag_given(p, "stop-signal"))
		c->stop_signal = flag_str(p, "stop-signal");
	if (flag_given(p, "tty"))
		c->tty = flag_bool(p, "tty");
	if (flag_given(p, "user"))
		c->user = flag_str(p, "user");
	if (flag_given(p, "workdir"))
		c->dir = flag_str(p, "workdir");
	edit_capabilities(p, c, a);
	if (flag_given(p, "oom-score-adj"))
		c->oom_score_adj = flag_i64(p, "oom-score-adj");
	edit_logs(p, &s->task, a);
	return host_flags_edit(p, c, a, e);
}

static int
edit_health(const struct parsed *p, struct container_spec *c, struct arena *a,
	    struct err *e)
{
	static const char *const flags[] = {
		"health-cmd",	       "health-interval",
		"health-timeout",      "health-retries",
		"health-start-period", "health-start-interval",
	};
	struct healthcheck *h;
	bool given = false;

	for (size_t i = 0; i < ARRAY_LEN(flags); i++)
		given = given || flag_given(p, flags[i]);
	if (!given)
		return 0;
	if (flag_bool(p, "no-healthcheck"))
		return err_set(e, -EINVAL,
			       "--no-healthcheck conflicts with --health-* "
			       "options");
	h = health(c, a);
	if (flag_given(p, "health-cmd")) {
		h->test = (struct strings){ 0 };
		if (!str_empty(flag_str(p, "health-cmd"))) {
			strings_add(&h->test, a, "CMD-SHELL");
			strings_add(&h->test, a, flag_str(p, "health-cmd"));
		}
	} else if (strings_has(&h->test, "NONE")) {
		h->test = (struct strings){ 0 };
	}
	if (flag_given(p, "health-interval"))
		h->interval_ns = flag_ns(p, "health-interval");
	if (flag_given(p, "health-timeout"))
		h->timeout_ns = flag_ns(p, "health-timeout");
	if (flag_given(p, "health-start-period"))
		h->start_period_ns = flag_ns(p, "health-start-period");
	if (flag_given(p, "health-start-interval"))
		h->start_interval_ns = flag_ns(p, "health-start-interval");
	if (flag_given(p, "health-retries"))
		h->retries = flag_i64(p, "health-retries");
	return 0;
}

/* ---- task ------------------------------------------------------------ */

/* Bytes, or -1. */
static int
text_to_swap(const char *s, int64_t *ret, struct err *e)
{
	if (!str_eq(s, "-1"))
		return text_to_bytes(s, ret, e);
	*ret = -1;
	return 0;
}

int
swap_check(const char *s, struct err *e)
{
	int64_t ignored;

	return text_to_swap(s, &ignored, e);
}

void
edit_swap(const struct parsed *p, struct task_spec *t, struct arena *a)
{
	struct opt_i64 bytes = { true, 0 };
	struct err ignored; /* parse.c has checked the value */

	if (flag_given(p, "memory-swap")) {
		(void)text_to_swap(flag_str(p, "memory-swap"), &bytes.v,
				   &ignored);
		resources(t, a)->swap_bytes = bytes;
	}
	if (flag_given(p, "memory-swappiness"))
		resources(t, a)->memory_swappiness =
			(struct opt_i64){ true,
					  flag_i64(p, "memory-swappiness") };
}

static void
edit_resources(const struct parsed *p, struct task_spec *t, struct arena *a)
{
	if (flag_given(p, "limit-cpu"))
		task_limits(t, a)->nano_cpus = flag_nano(p, "limit-cpu");
	if (flag_given(p, "limit-memory"))
		task_limits(t, a)->memory_bytes = flag_bytes(p, "limit-memory");
	if (flag_given(p, "limit-pids"))
		task_limits(t, a)->pids = flag_i64(p, "limit-pids");
	if (flag_given(p, "reserve-cpu"))
		task_reservations(t, a)->nano_cpus =
			flag_nano(p, "reserve-cpu");
	if (flag_given(p, "reserve-memory"))
		task_reservations(t, a)->memory_bytes =
			flag_bytes(p, "reserve-memory");
	edit_swap(p, t, a);
	if (flag_given(p, "replicas-max-per-node"))
		placement(t, a)->max_replicas =
			flag_u64(p, "replicas-max-per-node");
}

static int
edit_enum(const struct parsed *p, const char *name,
	  const struct enum_names *names, int *ret, struct err *e)
{
	int v = enum_from_name(names, flag_str(p, name));

	if (v <= 0)
		return err_set(e, -EINVAL, "invalid value \"%s\" for --%s",
			       flag_str(p, name), name);
	*ret = v;
	return 0;
}

/* As soon as one of the flags is given, all fields get a value, as in
 * Docker. */
static int
edit_restart(const struct parsed *p, struct task_spec *t, struct arena *a,
	     struct err *e)
{
	struct restart_policy *r = t->restart;

	if (!flag_given(p, "restart-condition") &&
	    !flag_given(p, "restart-delay") &&
	    !flag_given(p, "restart-max-attempts") &&
	    !flag_given(p, "restart-window"))
		return 0;
	if (r == NULL) {
		r = t->restart = arena_alloc(a, sizeof(*r));
		r->condition = RESTART_ANY;
		r->delay_ns = (struct opt_i64){ true, 5 * NS_PER_S };
		r->max_attempts = (struct opt_u64){ true, 0 };
	}
	if (flag_given(p, "restart-condition") &&
	    edit_enum(p, "restart-condition", &restart_condition_names,
		      &r->condition, e) < 0)
		return -EINVAL;
	if (flag_given(p, "restart-delay"))
		r->delay_ns =
			(struct opt_i64){ true, flag_ns(p, "restart-delay") };
	if (flag_given(p, "restart-max-attempts"))
		r->max_attempts =
			(struct opt_u64){ true,
					  flag_u64(p, "restart-max-attempts") };
	if (flag_given(p, "restart-window"))
		r->window_ns =
			(struct opt_i64){ true, flag_ns(p, "restart-window") };
	return 0;
}

/* The flags for an update_config; which is "update" or "rollback". */
struct update_flags {
	const char *parallelism, *delay, *order, *action, *monitor, *ratio;
};

static struct update_flags
update_flags_of(const char *which, struct arena *a)
{
	return (struct update_flags){
		.parallelism = arena_printf(a, "%s-parallelism", which),
		.delay = arena_printf(a, "%s-delay", which),
		.order = arena_printf(a, "%s-order", which),
		.action = arena_printf(a, "%s-failure-action", which),
		.monitor = arena_printf(a, "%s-monitor", which),
		.ratio = arena_printf(a, "%s-max-failure-ratio", which),
	};
}

static bool
any_given(const struct parsed *p, const struct update_flags *f)
{
	return flag_given(p, f->parallelism) || flag_given(p, f->delay) ||
	       flag_given(p, f->order) || flag_given(p, f->action) ||
	       flag_given(p, f->monitor) || flag_given(p, f->ratio);
}

static struct update_config *
usual_update(struct arena *a)
{
	struct update_config *u = arena_alloc(a, sizeof(*u));

	u->parallelism = 1;
	u->failure_action = FAILURE_PAUSE;
	u->monitor_ns = 5 * NS_PER_S;
	u->order = ORDER_STOP_FIRST;
	return u;
}

static int
edit_failure_action(const struct parsed *p, const char *name, int *ret,
		    struct err *e)
{
	bool of_rollback = str_eq(name, "rollback-failure-action");
	int action = enum_from_name(&failure_action_names, flag_str(p, name));

	if (action <= 0 || (of_rollback && action == FAILURE_ROLLBACK))
		return err_set(e, -EINVAL,
			       "invalid value \"%.60s\" for --%s: want pause%s",
			       flag_str(p, name), name,
			       of_rollback ? " or continue"
					   : ", continue or rollback");
	*ret = action;
	return 0;
}

static int
edit_update_config(const struct parsed *p, const char *which,
		   struct update_config **config, struct arena *a,
		   struct err *e)
{
	const struct update_flags f = update_flags_of(which, a);
	struct update_config *u = *config;

	if (!any_given(p, &f))
		return 0;
	if (u == NULL)
		u = *config = usual_update(a);
	if (flag_given(p, f.parallelism))
		u->parallelism = flag_u64(p, f.parallelism);
	if (flag_given(p, f.delay))
		u->delay_ns = flag_ns(p, f.delay);
	if (flag_given(p, f.monitor))
		u->monitor_ns = flag_ns(p, f.monitor);
	if (flag_given(p, f.ratio))
		u->max_failure_ratio = flag_float(p, f.ratio);
	if (flag_given(p, f.action) &&
	    edit_failure_action(p, f.action, &u->failure_action, e) < 0)
		return -EINVAL;
	if (flag_given(p, f.order))
		return edit_enum(p, f.order, &update_order_names, &u->order, e);
	return 0;
}

/* Sets the number of tasks. Those of a job run all concurrently, unless a
 * smaller number was chosen. */
static void
edit_scale(struct service_spec *s, uint64_t count, struct arena *a)
{
	struct replicated_job_mode *job = s->mode.replicated_job;
	struct opt_u64 n = { true, count };

	if (job != NULL) {
		if (!job->max_concurrent.set ||
		    job->max_concurrent.v == job->total_completions.v)
			job->max_concurrent = n;
		job->total_completions = n;
		return;
	}
	if (s->mode.replicated == NULL)
		s->mode.replicated =
			arena_alloc(a, sizeof(*s->mode.replicated));
	s->mode.replicated->replicas = n;
}

static int
edit_replicas(const struct parsed *p, struct service_spec *s, struct arena *a,
	      struct err *e)
{
	struct replicated_job_mode *job = s->mode.replicated_job;
	bool per_node = mode_is_per_node(mode_of(s));

	if (per_node && flag_given(p, "replicas"))
		return err_set(e, -EINVAL,
			       "replicas can only be used with replicated "
			       "or replicated-job mode");
	if (per_node && flag_u64(p, "replicas-max-per-node") > 0)
		return err_set(e, -EINVAL,
			       "replicas-max-per-node can only be used with "
			       "replicated or replicated-job mode");
	if (job == NULL && flag_given(p, "max-concurrent"))
		return err_set(e, -EINVAL,
			       "max-concurrent can only be used with "
			       "replicated-job mode");
	if (flag_given(p, "replicas"))
		edit_scale(s, flag_u64(p, "replicas"), a);
	if (job != NULL && flag_given(p, "max-concurrent"))
		job->max_concurrent =
			(struct opt_u64){ true, flag_u64(p, "max-concurrent") };
	return 0;
}

static int
edit_endpoint_mode(const struct parsed *p, struct service_spec *s,
		   struct arena *a, struct err *e)
{
	const char *word = flag_str(p, "endpoint-mode");
	int mode = enum_from_name(&endpoint_mode_names, word);

	if (!flag_given(p, "endpoint-mode"))
		return 0;
	if (mode <= 0)
		return err_set(e, -EINVAL,
			       "invalid resolution mode: \"%.60s\": want vip "
			       "or dnsrr",
			       word);
	endpoint(s, a)->mode = mode;
	return 0;
}

static void
edit_own_labels(const struct parsed *p, struct service_spec *s, struct arena *a)
{
	s->labels = setting_flags_apply(p, OF_SERVICE, s->labels, a);
	if (flag_given(p, "schedule") &&
	    str_eq(flag_str(p, "schedule"), "none"))
		s->labels = schedule_remove(&s->labels, a);
}

int
edit_common(const struct parsed *p, struct service_spec *s, struct arena *a,
	    struct err *e)
{
	struct container_spec *c = container_of_spec(s, a);
	int r = edit_container(p, s, a, e);

	edit_own_labels(p, s, a);
	if (r == 0)
		r = edit_health(p, c, a, e);
	if (r == 0)
		r = edit_restart(p, &s->task, a, e);
	if (r == 0)
		r = edit_update_config(p, "update", &s->update, a, e);
	if (r == 0)
		r = edit_update_config(p, "rollback", &s->rollback, a, e);
	if (r == 0)
		r = edit_replicas(p, s, a, e);
	if (r == 0)
		r = edit_endpoint_mode(p, s, a, e);
	if (r < 0)
		return r;
	if (flag_given(p, "stop-grace-period"))
		c->stop_grace_period_ns =
			(struct opt_i64){ true,
					  flag_ns(p, "stop-grace-period") };
	edit_resources(p, &s->task, a);
	return 0;
}

int
edit_check(const struct cli *cli, const struct parsed *p,
	   const struct task_spec *t, struct err *e)
{
	static const char *const flags[] = { "log-driver", "log-opt",
					     "stop-signal" };

	if (cli->hooks == NULL || cli->hooks->check_task == NULL)
		return 0;
	for (size_t i = 0; i < ARRAY_LEN(flags); i++)
		if (flag_given(p, flags[i]))
			return cli->hooks->check_task(t, e);
	return 0;
}
