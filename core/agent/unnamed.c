/* unnamed.c - the node's part of core/protocol/volume/unnamed.h. */
#include "core/protocol/volume/unnamed.h"

#include <string.h>

#include "core/agent/agent_impl.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/text.h"
#include "core/model/naming.h"

/* The leader ignores a status that is too long. */
#define PATHS_BYTES_MAX 32768

bool
unnamed_are_wanted(const struct local_task *lt)
{
	return lt->task->keeps_unnamed || lt->task->rescued_at != 0;
}

static void
add(struct kvs *to, const char *path, uint32_t number, struct arena *a)
{
	if (!str_eq(path, "/") && to->count < UNNAMED_MAX)
		*to = kvs_with(to, a, path, arena_printf(a, "%u", number));
}

/* Returns each path, with its number in the container's directory. */
static struct kvs
find_all(const struct local_task *lt, struct arena *a)
{
	const struct container_spec *c = lt->task->spec.container;
	const struct runner_image *image = lt->r.image;
	struct kvs all = { 0 };

	for (uint32_t i = 0; c != NULL && i < c->mounts.count; i++)
		if (unnamed_is_data(&c->mounts.v[i]))
			add(&all, path_clean(c->mounts.v[i].target, a), i + 1,
			    a);
	for (uint32_t i = 0; image != NULL && i < image->volumes.count; i++) {
		const struct mount m = { .type = MOUNT_VOLUME,
					 .target = path_clean(
						 image->volumes.v[i], a) };

		if (unnamed_is_data(&m) &&
		    unnamed_mount_at(c, m.target) == NULL)
			add(&all, m.target, UNNAMED_IMAGE_FIRST + i, a);
	}
	return all;
}

struct kvs
unnamed_worth_keeping(const struct local_task *lt, struct arena *a)
{
	struct kvs all, ret = { 0 };
	size_t bytes = 0;

	if (lt->task == NULL || str_empty(lt->task->service_id))
		return ret;
	all = find_all(lt, a);
	for (uint32_t i = 0; i < all.count; i++) {
		const char *path = all.v[i].key;

		bytes += strlen(path);
		if (bytes <= PATHS_BYTES_MAX &&
		    !unnamed_is_ephemeral(&lt->task->service_labels, path))
			ret = kvs_with(&ret, a, all.v[i].value, path);
	}
	return ret;
}

/* An evicted task has to free the disk. */
void
unnamed_order_keeping(const struct local_task *lt, struct runner_order *o,
		      struct arena *a)
{
	const int64_t ended_at = lt->r.finished_at > lt->r.started_at
					 ? lt->r.finished_at
					 : lt->r.status.timestamp;

	if (lt->is_evicted)
		return;
	o->kept = unnamed_worth_keeping(lt, a);
	if (o->kept.count > 0 && lt->r.started_at != 0 &&
	    ended_at > lt->r.started_at)
		o->ran_s = (uint64_t)((ended_at - lt->r.started_at) / NS_PER_S);
}

static bool
is_in_image(const struct local_task *lt, const char *path, struct arena *a)
{
	const struct runner_image *image = lt->r.image;

	for (uint32_t i = 0; image != NULL && i < image->volumes.count; i++)
		if (str_eq(path_clean(image->volumes.v[i], a), path))
			return true;
	return false;
}

void
unnamed_report(struct local_task *lt)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct kvs all = find_all(lt, &a);
	struct task_status *s = &lt->r.status;
	size_t bytes = 0;

	if (str_empty(lt->task->service_id))
		return;
	for (uint32_t i = 0; i < all.count; i++) {
		const char *path = all.v[i].key;
		const bool by_mount =
			lt->r.image != NULL && !is_in_image(lt, path, &a);

		bytes += strlen(path) * (by_mount ? 2 : 1);
		if (bytes > PATHS_BYTES_MAX)
			return;
		strings_add(&s->unnamed, &lt->arena, path);
		if (by_mount)
			strings_add(&s->unnamed_by_mount, &lt->arena, path);
	}
}

const char *
unnamed_refusal(const struct local_task *lt, struct arena *a)
{
	for (uint32_t i = 0; i < lt->task->needs_unnamed.count; i++) {
		const char *path = lt->task->needs_unnamed.v[i];

		if (!strings_has(&lt->r.status.unnamed, path))
			return arena_printf(
				a,
				"it would start without its data at %s, "
				"because neither the image nor the compose "
				"file declares a volume there now: add that "
				"path to \"volumes:\", or discard the data by "
				"setting " LABEL_EPHEMERAL
				"=%s in deploy.labels",
				path, path);
	}
	return NULL;
}

/* Returns NULL if the path is ephemeral. */
static const char *
name_of(const struct agent *a, const struct local_task *lt, const char *path,
	struct arena *arena)
{
	const struct expand_names names = prepare_names(a, lt, arena);
	struct mount m = { .type = MOUNT_VOLUME, .target = path };

	unnamed_name_mount(&names, &m, arena);
	return m.source;
}

/* Each daemon gives the order once, since the last one may have died before it
 * was carried out. */
void
unnamed_rescue(struct agent *a, struct local_task *lt)
{
	struct arena *arena = &a->out_arena;
	struct kvs all, names = { 0 };

	if (!a->scanned || lt->task == NULL || lt->task->keeps_unnamed ||
	    lt->moved_unnamed || lt->r.phase != PHASE_RUNNING ||
	    lt->r.status.unnamed.count == 0 || !unnamed_are_wanted(lt))
		return;
	all = find_all(lt, arena);
	for (uint32_t i = 0; i < all.count; i++) {
		const char *name = name_of(a, lt, all.v[i].key, arena);

		if (name != NULL)
			names = kvs_with(&names, arena, all.v[i].value, name);
	}
	lt->moved_unnamed = lt->r.status.keeps_unnamed = true;
	lt->row_dirty = lt->status_dirty = true;
	out_order(a, lt, RUNNER_KEEP, NULL)->kept = names;
	out_flush(a, lt);
}

static bool
is_adopted(const struct volume_orders *orders, const struct task *t,
	   const char *name)
{
	for (uint32_t i = 0; i < t->holds.count; i++)
		if (str_eq(t->holds.v[i].name, name))
			return true;
	for (uint32_t i = 0; i < orders->all.count; i++)
		if (orders->all.v[i].verb == VOLUME_KEEP &&
		    str_eq(orders->all.v[i].name, name))
			return true;
	return false;
}

/* Otherwise a task that fails immediately could be replaced on another node. */
const char *
unnamed_awaited(const struct agent *a, const struct local_task *lt,
		struct arena *arena)
{
	const struct task_status *s = &lt->r.status;

	if (a->gate == NULL || !s->keeps_unnamed || s->state > TASK_READY ||
	    lt->task->slot == 0)
		return NULL;
	for (uint32_t i = 0; i < s->unnamed.count; i++) {
		const char *name = name_of(a, lt, s->unnamed.v[i], arena);

		if (name != NULL &&
		    !is_adopted(&a->gate->orders, lt->task, name))
			return name;
	}
	return NULL;
}
