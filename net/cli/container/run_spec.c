/*
 * run_spec.c - converts the flags of "swarm run" to the spec of its task. Flags
 * that "service create" has under the same name are applied by its code.
 */
#include "net/cli/container/run_spec.h"

#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/model/host/gpus.h"
#include "core/model/short_mount.h"
#include "net/cli/service/edit.h"

static int
add_mounts(const struct parsed *p, struct container_spec *c, struct arena *a,
	   struct err *e)
{
	const struct strings *volumes = flag_list(p, "volume");
	const struct strings *tmpfs = flag_list(p, "tmpfs");
	uint32_t count = c->mounts.count;
	struct mount *v = arena_array(a, count + volumes->count + tmpfs->count,
				      sizeof(*v));
	int r = 0;

	if (count > 0)
		memcpy(v, c->mounts.v, count * sizeof(*v));
	for (uint32_t i = 0; r == 0 && i < volumes->count; i++)
		r = short_mount_read(volumes->v[i], a, &v[count++], e);
	for (uint32_t i = 0; r == 0 && i < tmpfs->count; i++) {
		const char *s = tmpfs->v[i];
		size_t len = strcspn(s, ":");

		r = short_tmpfs_read(arena_strndup(a, s, len),
				     s + len + (s[len] == ':'), a, &v[count++],
				     e);
	}
	c->mounts.v = v;
	c->mounts.count = count;
	return r;
}

static void
set_limits(const struct parsed *p, struct task_spec *t, struct arena *a)
{
	if (flag_given(p, "cpus"))
		task_limits(t, a)->nano_cpus = flag_nano(p, "cpus");
	if (flag_given(p, "memory"))
		task_limits(t, a)->memory_bytes = flag_bytes(p, "memory");
	if (flag_given(p, "pids-limit"))
		task_limits(t, a)->pids = flag_i64(p, "pids-limit");
}

/* Unlike that of a service, the limit includes the memory, as in Docker. */
static int
set_swap(const struct parsed *p, struct task_spec *t, struct arena *a,
	 struct err *e)
{
	int64_t memory = flag_bytes(p, "memory");
	struct opt_i64 *swap;

	edit_swap(p, t, a);
	if (!flag_given(p, "memory-swap"))
		return 0;
	swap = &t->resources->swap_bytes;
	if (swap->v > 0 && (memory == 0 || swap->v < memory))
		return err_set(e, -EINVAL,
			       "--memory-swap limits memory and swap together: "
			       "add a --memory that is not larger");
	if (swap->v == 0 || memory == 0)
		*swap = (struct opt_i64){ 0 };
	else if (swap->v > 0)
		swap->v -= memory;
	return 0;
}

int
run_spec(const struct parsed *p, const char *node_id, struct arena *a,
	 struct service_spec *ret, struct err *e)
{
	struct container_spec *c = container_of_spec(ret, a);

	if (edit_new(p, ret, a, e) < 0 || edit_container(p, ret, a, e) < 0 ||
	    edit_hosts(c, flag_list(p, "add-host"), a, e) < 0 ||
	    add_mounts(p, c, a, e) < 0 || set_swap(p, &ret->task, a, e) < 0 ||
	    gpus_of_runtime(flag_str(p, "runtime"), c, a, e) < 0)
		return -EINVAL;
	/* As with "docker run", this removes the entrypoint of the image. */
	if (flag_given(p, "entrypoint") && c->command.count == 0)
		strings_add(&c->command, a, "");
	c->labels = edit_pairs(flag_list(p, "label"), a);
	c->groups = *flag_list(p, "group-add");
	c->open_stdin = flag_bool(p, "interactive");
	set_limits(p, &ret->task, a);
	ret->mode.replicated = arena_alloc(a, sizeof(*ret->mode.replicated));
	if (node_id != NULL)
		strings_add(&task_placement(&ret->task, a)->constraints, a,
			    arena_printf(a, "node.id==%s", node_id));
	/* Ports belong to the container's host, as with "docker run". */
	for (uint32_t i = 0; i < ret->endpoint->ports.count; i++)
		ret->endpoint->ports.v[i].publish_mode = PUBLISH_HOST;
	return 0;
}

struct run_restart
run_restart_of(const char *value, struct arena *a)
{
	size_t len = strcspn(value, ":");
	const char *policy = arena_strndup(a, value, len);

	return (struct run_restart){
		.policy = len == 0 || str_eq(policy, "no") ? NULL : policy,
		.retries = value[len] == ':' ? str_or(value + len + 1, NULL)
					     : NULL,
	};
}

static int
check_restart(struct run_restart r, struct err *e)
{
	uint64_t count = 0;

	if (r.policy != NULL && enum_from_name(&rerun_names, r.policy) <= 0)
		return err_set(e, -EINVAL,
			       "expected no, on-failure[:N], always or "
			       "unless-stopped");
	if (r.retries != NULL && !str_to_u64(r.retries, &count))
		return err_set(e, -EINVAL,
			       "expected a number of retries after the colon");
	if (count > 0 && !str_eq(r.policy, "on-failure"))
		return err_set(e, -EINVAL,
			       "only on-failure takes a number of retries");
	return 0;
}

int
run_restart_check(const char *value, struct err *e)
{
	struct arena a;
	int rc;

	arena_init(&a);
	rc = check_restart(run_restart_of(value, &a), e);
	arena_fini(&a);
	return rc;
}
