/* replica.c - see replica.h. */
#include "net/cli/compose/replica.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/naming.h"
#include "core/model/reason/reason.h"
#include "core/protocol/one_off.h"

#define INSPECTED_MAX 5 /* replicas of a service */

static const char *
label_of(const json_t *task, const char *path, const char *key)
{
	return json_string_value(json_object_get(tree_get(task, path), key));
}

const char *
replica_task_service(const struct verb *v, const json_t *task)
{
	const struct service_list *all = &v->files.in.project->deployed;
	const char *name = label_of(task, "Labels", LABEL_ONE_OFF);
	const size_t len = strlen(v->name);

	for (uint32_t i = 0; name == NULL && i < all->count; i++)
		if (str_eq(all->v[i].head.id, tree_str(task, "ServiceID")))
			name = all->v[i].spec.name;
	return name != NULL && str_starts(name, v->name) && name[len] == '_'
		       ? name + len + 1
		       : name;
}

bool
replica_task_has_ended(const json_t *task)
{
	return task_state_ended(enum_from_name(&task_state_names,
					       tree_str(task, "Status.State")));
}

int
replica_task_status(const json_t *task)
{
	const char *state = tree_str(task, "Status.State");
	const int64_t code = tree_i64(task, "Status.ContainerStatus.ExitCode");

	if (code > 0 && code < 256)
		return (int)code;
	return str_eq(state, "failed") || str_eq(state, "rejected");
}

static const char *
state_of(const json_t *task)
{
	if (replica_task_has_ended(task))
		return "exited";
	if (tree_bool(task, "Status.Lost"))
		return "dead";
	return tree_i64(task, "Status.ContainerStatus.PID") != 0 ||
			       str_eq(tree_str(task, "Status.State"), "running")
		       ? "running"
		       : "created";
}

bool
replica_runs(const struct replica *r)
{
	return str_eq(r->state, "running");
}

static bool
is_same_place(const struct replica *x, const struct replica *y)
{
	const int64_t slot = tree_i64(x->task, "Slot");

	return !x->is_one_off && !y->is_one_off &&
	       str_eq(x->service, y->service) &&
	       slot == tree_i64(y->task, "Slot") &&
	       (slot != 0 || str_eq(tree_str(x->task, "NodeID"),
				    tree_str(y->task, "NodeID")));
}

/* Keeps the task that runs, or else the newest. A task that waits to replace a
 * failed one makes the failed task's container show as "restarting". */
static void
merge(struct replica *kept, const struct replica *other)
{
	const bool is_newer = tree_time(other->task, "CreatedAt") >
			      tree_time(kept->task, "CreatedAt");
	const struct replica newer = is_newer ? *other : *kept;
	const struct replica older = is_newer ? *kept : *other;

	*kept = replica_runs(&older) && !replica_runs(&newer) ? older : newer;
	if (str_eq(kept->state, "created") &&
	    (str_eq(older.state, "restarting") ||
	     str_eq(tree_str(older.task, "Status.State"), "failed")))
		kept->state = "restarting";
	if (*kept->id == '\0')
		kept->id = older.id;
}

static void
add_task(struct verb *v, const json_t *task, const char *service,
	 struct replicas *to)
{
	const struct replica r = {
		service,
		.id = tree_str(task, "Status.ContainerStatus.ContainerID"),
		.state = state_of(task),
		.is_one_off = label_of(task, "Labels", LABEL_ONE_OFF) != NULL,
		.task = task,
	};

	for (uint32_t i = 0; i < to->count; i++)
		if (is_same_place(&to->v[i], &r)) {
			merge(&to->v[i], &r);
			return;
		}
	*array_push(to, &v->cli->arena) = r;
}

/* The tasks of a global service have no slot, and are counted instead. */
static void
name_replica(struct verb *v, struct replicas *all, uint32_t at)
{
	struct replica *r = &all->v[at];
	const char *own = label_of(r->task, "Spec.ContainerSpec.Labels",
				   LABEL_CONTAINER_NAME);
	const uint64_t slot = (uint64_t)tree_i64(r->task, "Slot");

	r->number = max_u64(slot, 1);
	for (uint32_t i = 0; slot == 0 && i < at; i++)
		r->number += !all->v[i].is_one_off &&
			     str_eq(all->v[i].service, r->service);
	r->name = r->is_one_off
			  ? tree_str(r->task, "Name")
			  : str_or(own,
				   arena_printf(&v->cli->arena, "%s-%s-%llu",
						v->name, r->service,
						(unsigned long long)r->number));
}

static int
by_name(const void *x, const void *y)
{
	const struct replica *a = x, *b = y;

	return str_cmp_natural(a->name, b->name)
		       ?: (a->number > b->number) - (a->number < b->number);
}

int
replicas_ask(struct verb *v, const struct strings *services,
	     struct replicas *ret)
{
	const char *with_one_offs = "runtime=container";
	const int r =
		cli_get(v->cli,
			stack_list_path(v->cli, "/tasks", v->name,
					&(struct strings){ &with_one_offs, 1 }),
			&ret->tasks, &v->e);

	for (size_t i = 0; r == 0 && i < json_array_size(ret->tasks); i++) {
		const json_t *task = json_array_get(ret->tasks, i);
		const char *service = replica_task_service(v, task);

		if (service != NULL &&
		    !str_eq(tree_str(task, "DesiredState"), "remove") &&
		    (services->count == 0 || strings_has(services, service)))
			add_task(v, task, service, ret);
	}
	for (uint32_t i = 0; i < ret->count; i++)
		name_replica(v, ret, i);
	if (ret->count > 1)
		qsort(ret->v, ret->count, sizeof(*ret->v), by_name);
	return r;
}

void
replicas_fini(struct replicas *all)
{
	json_decref(all->tasks);
	*all = (struct replicas){ 0 };
}

const struct replica *
replicas_choose(struct verb *v, const struct replicas *all, const char *service)
{
	const uint64_t index = flag_u64(v->p, "index");

	for (uint32_t i = 0; i < all->count; i++) {
		const struct replica *r = &all->v[i];

		if (replica_runs(r) && !r->is_one_off &&
		    str_eq(r->service, service) &&
		    (index == 0 || index == r->number))
			return r;
	}
	if (index != 0)
		(void)err_set(&v->e, -ENOENT,
			      "service \"%s\" is not running container #%llu",
			      service, (unsigned long long)index);
	else
		(void)err_set(&v->e, -ENOENT, "service \"%s\" is not running",
			      service);
	return NULL;
}

const char *
replica_path(struct verb *v, const struct replica *r, const char *rest)
{
	return arena_printf(&v->cli->arena, "/containers/%s%s",
			    cli_escape(v->cli, r->id), rest);
}

json_t *
replica_inspect(struct verb *v, const struct replica *r)
{
	json_t *ret = NULL;
	struct err ignored;

	if (*r->id != '\0' && !tree_bool(r->task, "Status.Lost"))
		(void)cli_get(v->cli, replica_path(v, r, "/json"), &ret,
			      &ignored);
	return ret;
}

bool
replica_needs_inspection(const struct replicas *all, const struct replica *r)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < all->count; i++)
		count += str_eq(all->v[i].service, r->service);
	return count <= INSPECTED_MAX || r->is_one_off ||
	       !str_eq(tree_str(r->task, "Status.State"), "running") ||
	       reason_is(tree_str(r->task, "Status.Reason"), REASON_PAUSED);
}

int
replicas_check_unpaused(struct verb *v, const struct strings *services)
{
	owned(replicas_fini) struct replicas all = { 0 };
	const struct strings old = verb_among(v, services, &v->present);

	if (v->is_dry || old.count == 0 || replicas_ask(v, &old, &all) < 0)
		return CLI_OK;
	for (uint32_t i = 0; i < all.count; i++) {
		const struct replica *r = &all.v[i];
		json_auto_t *it =
			replica_runs(r) && !r->is_one_off &&
					replica_needs_inspection(&all, r)
				? replica_inspect(v, r)
				: NULL;

		if (tree_bool(it, "State.Paused"))
			return cli_fail(v->cli,
					"container %s is paused: run \"swarm "
					"compose unpause %s\"",
					r->name, r->service);
	}
	return CLI_OK;
}
