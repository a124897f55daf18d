/*
 * validate.c - checks the parts of a spec that belong to the service: name,
 * mode, update.
 */
#include "core/manager/validate/validate.h"

#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/model/naming.h"
#include "core/model/schedule.h"
#include "core/model/settings.h"
#include "core/protocol/stack.h"
#include "core/protocol/volume/protection.h"
#include "core/protocol/volume/untie.h"

int
validate_later(struct err *e, const char *what)
{
	return err_set(e, -EOPNOTSUPP, "%s is not supported yet", what);
}

/* inner are the characters that may stand between letters and digits. */
static int
check_name(const char *name, const char *inner, size_t max, struct err *e)
{
	size_t len = name ? strlen(name) : 0;
	bool ok = len > 0 && str_is_alnum(name[0]) &&
		  str_is_alnum(name[len - 1]) && strstr(name, "..") == NULL;

	for (size_t i = 0; ok && i < len; i++)
		ok = str_is_alnum(name[i]) || strchr(inner, name[i]) != NULL;
	if (!ok)
		return err_set(e, -EINVAL,
			       "name must be valid as a DNS name component");
	if (len > max)
		return err_set(e, -EINVAL,
			       "name must be %zu characters or fewer", max);
	return 0;
}

int
validate_name(const char *name, struct err *e)
{
	return check_name(name, "-_", SERVICE_NAME_MAX, e);
}

int
validate_stack_name(const char *name, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	char *copy = arena_strdup(&a, str_or(name, ""));
	const size_t len = strlen(copy);

	if (len > 1 && strchr("-_", copy[len - 1]) != NULL)
		copy[len - 1] = 'x';
	return validate_name(copy, e);
}

int
validate_name_in_stack(const char *name, struct err *e)
{
	return check_name(name, "-_.", 2 * SERVICE_NAME_MAX + 1, e);
}

int
validate_object_name(const char *name, const struct kvs *labels, struct err *e)
{
	if (kvs_get(labels, STACK_LABEL) == NULL)
		return validate_name(name, e);
	return validate_name_in_stack(name, e);
}

/* what is "replicas" or the like. */
static int
check_count(uint64_t count, const char *what, struct err *e)
{
	if (count <= SERVICE_REPLICAS_MAX)
		return 0;
	return err_set(
		e, -EINVAL,
		"Mode: %llu %s are too many: a service can have at most %d",
		(unsigned long long)count, what, SERVICE_REPLICAS_MAX);
}

static int
check_job(const struct service_spec *spec, struct err *e)
{
	int r;

	if (spec->update != NULL || spec->rollback != NULL)
		return err_set(e, -EINVAL,
			       "Jobs may not have an update config");
	if (spec->mode.replicated_job == NULL)
		return 0;
	r = check_count(job_completions(spec), "completions", e);
	return r < 0 ? r
		     : check_count(job_concurrent(spec), "concurrent tasks", e);
}

static int
check_mode(const struct service_spec *spec, struct err *e)
{
	const struct service_mode *m = &spec->mode;

	if ((m->replicated != NULL) + (m->global != NULL) +
		    (m->replicated_job != NULL) + (m->global_job != NULL) >
	    1)
		return err_set(e, -EINVAL,
			       "Mode: must be one of Replicated, Global, "
			       "ReplicatedJob and GlobalJob");
	if (mode_is_job(mode_of(spec)))
		return check_job(spec, e);
	return check_count(service_replicas(spec), "replicas", e);
}

/* which is "update" or "rollback", as in the names of the flags. */
static int
check_update(const struct update_config *u, const char *which, struct err *e)
{
	if (!u)
		return 0;
	if (u->delay_ns < 0)
		return err_set(e, -EINVAL,
			       "TaskSpec: %s-delay cannot be negative", which);
	if (u->monitor_ns < 0)
		return err_set(e, -EINVAL,
			       "TaskSpec: %s-monitor cannot be negative",
			       which);
	if (!(u->max_failure_ratio >= 0 && u->max_failure_ratio <= 1))
		return err_set(e, -EINVAL,
			       "TaskSpec: %s-maxfailureratio cannot be less "
			       "than 0 or bigger than 1",
			       which);
	return 0;
}

int
validate_service_spec(const struct state *state,
		      const struct service_spec *spec, struct err *e)
{
	int r = validate_object_name(spec->name, &spec->labels, e);

	if (r == 0)
		r = settings_check(OF_SERVICE, &spec->labels, e);
	if (r == 0)
		r = untie_check(spec, e);
	if (r == 0)
		r = check_mode(spec, e);
	if (r == 0)
		r = schedule_check(spec, e);
	if (r == 0)
		r = protection_check_service(spec, e);
	if (r == 0)
		r = validate_task_spec(state, &spec->task, &spec->labels, e);
	if (r == 0)
		r = check_update(spec->update, "update", e);
	if (r == 0)
		r = check_update(spec->rollback, "rollback", e);
	if (r == 0)
		r = validate_endpoints(state, spec, e);
	if (r == 0)
		r = validate_ports(state, spec->name, spec, e);
	return r;
}
