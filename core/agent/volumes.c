/*
 * volumes.c - the volumes of the containers on this host. As in Docker,
 * anonymous volumes get a name and are kept, unless the container belongs to a
 * service. For that case, see core/protocol/volume/unnamed.h.
 */
#include "core/agent/agent_impl.h"
#include "core/base/str.h"
#include "core/model/text.h"
#include "core/protocol/volume.h"
#include "core/model/naming.h"
#include "core/protocol/volume/unnamed.h"

void
volumes_name(const struct agent *a, const struct local_task *lt,
	     struct container_spec *c, struct arena *arena)
{
	if (lt->r.status.keeps_unnamed) {
		const struct expand_names names = prepare_names(a, lt, arena);

		for (uint32_t i = 0; i < c->mounts.count; i++)
			unnamed_name_mount(&names, &c->mounts.v[i], arena);
	}
	for (uint32_t i = 0; standalone_is(lt) && i < c->mounts.count; i++)
		if (c->mounts.v[i].type == MOUNT_VOLUME &&
		    str_empty(c->mounts.v[i].source))
			volume_name_mount(lt->r.container_id, &c->mounts.v[i],
					  arena);
}

void
volumes_keep_folders(const struct local_task *lt, struct container_spec *c,
		     struct arena *arena)
{
	const struct holds *all = &lt->task->holds;

	for (uint32_t i = 0; i < c->mounts.count; i++) {
		struct mount *m = &c->mounts.v[i];

		for (uint32_t k = 0; k < all->count && m->bind != NULL; k++)
			if ((all->v[k].exists || lt->r.restarts > 0) &&
			    str_eq(path_clean(str_or(m->source, ""), arena),
				   all->v[k].name))
				m->bind->create_mountpoint = false;
	}
}

/* The name of a volume may have templates. */
static void
expand_source(const struct agent *a, const struct local_task *lt,
	      struct arena *arena, struct mount *m)
{
	struct expand_names names = prepare_names(a, lt, arena);
	const char *source;
	struct err e;

	/* If it fails, no container was created either. */
	if (m->type == MOUNT_VOLUME && !str_empty(m->source) &&
	    expand_text(m->source, &names, arena, &source, &e) == 0)
		m->source = source;
}

struct mounts
volumes_mounts(const struct agent *a, const struct local_task *lt,
	       struct arena *arena)
{
	static const struct runner_image none;
	const struct runner_image *image = lt->r.image ? lt->r.image : &none;
	struct container_spec c = { 0 };
	struct mounts ret = { 0 };

	if (lt->task == NULL || lt->task->spec.container == NULL)
		return ret;
	c.mounts = lt->task->spec.container->mounts;
	ret.v = arena_array(arena,
			    (size_t)c.mounts.count + image->volumes.count,
			    sizeof(*ret.v));
	for (uint32_t i = 0; i < c.mounts.count; i++) {
		ret.v[ret.count] = c.mounts.v[i];
		expand_source(a, lt, arena, &ret.v[ret.count++]);
	}
	for (uint32_t i = 0; i < image->volumes.count; i++) {
		const char *path = path_clean(image->volumes.v[i], arena);

		if (path != NULL && !str_eq(path, "/") &&
		    unnamed_mount_at(&c, path) == NULL)
			ret.v[ret.count++] =
				(struct mount){ .type = MOUNT_VOLUME,
						.target = path };
	}
	c.mounts.v = ret.v;
	c.mounts.count = ret.count;
	volumes_name(a, lt, &c, arena);
	return ret;
}

static bool
is_history(const struct local_task *lt)
{
	return !standalone_is(lt) && lt->r.phase >= PHASE_ENDED &&
	       lt->r.phase != PHASE_WAITING &&
	       task_state_ended(lt->r.status.state);
}

/* A service's stopped container is removed with its task. The managers may have
 * deleted the task a moment before this node learns of it. */
static bool
keeps_container(const struct local_task *lt)
{
	if (!is_history(lt))
		return true;
	return lt->r.ordered && lt->assigned && !lt->discarded &&
	       lt->task->desired_state != TASK_REMOVE;
}

void
agent_volumes(const struct agent *a, struct arena *arena, struct kvs *ret)
{
	*ret = (struct kvs){ 0 };
	for (size_t i = 0; i < a->count; i++) {
		const struct local_task *lt = a->tasks[i];
		struct mounts all = volumes_mounts(a, lt, arena);

		for (uint32_t k = 0; k < all.count && keeps_container(lt);
		     k++) {
			const char *name = all.v[k].source, *had;

			if (all.v[k].type != MOUNT_VOLUME || str_empty(name))
				continue;
			had = kvs_get(ret, name);
			*ret = kvs_with(
				ret, arena, name,
				arena_printf(arena, "%s%s%s", str_or(had, ""),
					     had ? ", " : "",
					     str_or(lt->r.name, lt->id)));
		}
	}
}

bool
agent_volume_is_history(const struct agent *a, const char *name)
{
	owned(arena_fini) struct arena arena = { 0 };

	for (size_t i = 0; i < a->count; i++) {
		const struct mounts all =
			volumes_mounts(a, a->tasks[i], &arena);

		for (uint32_t k = 0; k < all.count; k++)
			if (str_eq(all.v[k].source, name) &&
			    !is_history(a->tasks[i]))
				return false;
	}
	return true;
}

const char *
volumes_path(const struct agent *a, const struct mount *m, struct arena *arena)
{
	if (m->type != MOUNT_VOLUME || str_empty(m->source))
		return m->source;
	return arena_printf(arena, "%s/volumes/%s/_data", a->root_dir,
			    m->source);
}

/* A subpath may lead through links of the container's making. */
void
agent_container_files(const struct agent *a, const char *task_id,
		      struct arena *arena, struct container_files *ret)
{
	const struct local_task *lt = local_task_find(a, task_id);
	struct mounts all = volumes_mounts(a, lt, arena);

	*ret = (struct container_files){
		.binds = all.v, .anonymous = unnamed_worth_keeping(lt, arena)
	};
	if (lt->r.image != NULL)
		ret->image_id = arena_strdup(arena, lt->r.image->id);
	for (uint32_t i = 0; i < all.count; i++) {
		const struct mount m = all.v[i];

		if (str_empty(m.source) ||
		    (m.type != MOUNT_BIND && m.type != MOUNT_VOLUME) ||
		    (m.volume != NULL && !str_empty(m.volume->subpath)))
			continue;
		ret->binds[ret->bind_count++] = (struct mount){
			.source = volumes_path(a, &m, arena),
			.target = str_or(m.target, ""),
			.read_only = m.read_only,
		};
	}
}

/* ---- removal ------------------------------------------------------------- */

void
agent_drop_volumes(struct agent *a, const char *task_id, bool drop)
{
	struct local_task *lt = local_task_find(a, task_id);

	if (lt != NULL)
		lt->drops_volumes = drop;
}

/* The name tells, and not the label: users can give that to any volume. */
static bool
is_anonymous(const struct local_task *lt, const struct mount *m)
{
	char name[VOLUME_ID_LEN + 1];

	volume_anonymous_name(lt->r.container_id, str_or(m->target, ""), name);
	return m->type == MOUNT_VOLUME && str_eq(m->source, name);
}

/* The container is gone. Another one may use its volumes by their names. */
void
volumes_forget(struct agent *a, struct local_task *lt)
{
	struct arena *arena = &a->out_arena;
	struct strings gone = { 0 };
	struct mounts all;
	struct kvs users;

	if (!standalone_is(lt) ||
	    (!lt->drops_volumes && !lt->task->standalone->auto_remove))
		return;
	all = volumes_mounts(a, lt, arena);
	agent_volumes(a, arena, &users);
	gone.v = arena_array(arena, all.count, sizeof(*gone.v));
	for (uint32_t i = 0; i < all.count; i++)
		if (is_anonymous(lt, &all.v[i]) &&
		    str_eq(kvs_get(&users, all.v[i].source),
			   str_or(lt->r.name, lt->id)))
			gone.v[gone.count++] = all.v[i].source;
	if (gone.count > 0)
		out_order(a, lt, RUNNER_DROP, NULL)->volumes = gone;
}
