/* images.c - which images are backed up, and which node can export one. */
#include "core/backup/backups_impl.h"
#include "core/base/str.h"
#include "core/images/images.h"
#include "core/manager/references.h"
#include "core/manager/scheduler/image_gc.h"
#include "core/manager/system/system.h"
#include "core/manager/upgrade.h"
#include "core/model/image/load.h"
#include "core/model/image/pin.h"
#include "core/model/naming.h"
#include "core/protocol/overview.h"

#define NEEDS (NEED_SERVICE | NEED_FEATURE | NEED_RESTORE)
#define PULL_NS (30 * MINUTE_NS)
#define POLL_NS NS_PER_S /* for the failure of that pull */

struct backup_subject
series_image_subject(const char *image, const struct image_pin *pin,
		     struct arena *a)
{
	return (struct backup_subject){
		BACKUP_OF_IMAGE,
		pin == NULL || str_empty(pin->digest)
			? arena_strdup(a, str_or(image, ""))
			: arena_printf(a, "%s@%s", image, pin->digest),
		.repository = "images"
	};
}

/* A restored cluster has no pins for system tasks. */
static struct backup_subject
subject_of_reference(const struct reference *r, struct arena *a)
{
	return series_image_subject(r->name,
				    r->need == NEED_SERVICE ? r->pin : NULL, a);
}

const char *
series_image(const struct service *s, struct arena *a)
{
	return series_image_subject(spec_image(&s->spec), s->pin, a).name;
}

const struct backup_series *
series_of_image(struct homes_view *v, const struct service *s)
{
	const struct backup_subject of =
		series_image_subject(spec_image(&s->spec), s->pin, &v->arena);

	return series_get(v, &of);
}

struct series_list
series_of_images(struct homes_view *v, const struct object *o)
{
	const struct references all = references_of(o, &v->arena);
	struct series_list ret = { 0 };

	for (uint32_t i = 0; i < all.count; i++) {
		struct backup_subject of;

		if (all.v[i].kind != REF_IMAGE || (all.v[i].need & NEEDS) == 0)
			continue;
		of = subject_of_reference(&all.v[i], &v->arena);
		if (series_get(v, &of) != NULL)
			*array_push(&ret, &v->arena) = series_get(v, &of);
	}
	return ret;
}

bool
series_is_restic(const struct state *state, const struct backup_subject *of)
{
	return of->kind == BACKUP_OF_IMAGE &&
	       str_eq(of->name, backup_image_of(state_cluster(state)));
}

/* ---- nodes --------------------------------------------------------------- */

/* The previous release exports a pulled image without its digest. */
const struct node_object *
series_image_node(const struct homes_view *v, const char *image)
{
	const struct node_object *pulled = NULL;
	uint64_t key;

	if (v->m == NULL || !image_ref_key(image, &key))
		return NULL;
	for (size_t i = 0; i < v->m->nodes.count; i++) {
		const struct sched_node *n = v->m->nodes.v[i];

		if (!jobs_node_is_up(v, n->id))
			continue;
		if (sched_node_gives(n, image_key_loaded(key)))
			return n->object;
		if (pulled == NULL && sched_node_gives(n, key) &&
		    !upgrade_is_older(n->object, RELEASE_0_8))
			pulled = n->object;
	}
	return pulled;
}

bool
series_job_awaits_image(const struct homes_view *v, const struct backup_job *j)
{
	return j->of.kind == BACKUP_OF_IMAGE && j->verb == BACKUP_SAVE &&
	       j->phase == BACKUP_QUEUED &&
	       series_image_node(v, j->of.name) == NULL;
}

/* core/images orders the pull when it sees the job. */
void
series_await_image(struct job_turn *t)
{
	const char *image = t->j->of.name;
	const char *error = images_pull_error(t->m, image, t->a);

	if (series_get(t->v, &t->j->of) == NULL)
		jobs_fail(t, "nothing uses it any more");
	else if (!images_need_pull(t->m, image))
		jobs_wait(t, "a node that is up and can export it", MINUTE_NS);
	else if (error != NULL)
		jobs_fail(t, "no node has it, and %s", error);
	else
		jobs_wait(t, "a node to pull it", PULL_NS);
	plan_wake_at(t->p, t->v->now.wall_ns + POLL_NS);
}

/* ---- the images that need a series --------------------------------------- */

static bool
is_built_in(const char *image, struct arena *a)
{
	struct image_ref ref;
	struct err ignored;

	return image_ref_parse(image, a, &ref, &ignored) == 0 &&
	       str_eq(ref.domain, "docker.io") &&
	       (str_eq(ref.path, SYSTEM_OWN_IMAGE) ||
		str_eq(ref.path, UI_IMAGE));
}

static bool
is_reported(const struct controllers *m, const char *image)
{
	uint64_t key;

	if (!image_ref_key(image, &key))
		return false;
	for (size_t i = 0; i < m->nodes.count; i++)
		if (sched_node_has_image(m->nodes.v[i], key))
			return true;
	return false;
}

/* A service may not have run yet, so its image is pulled for the backup. A
 * feature whose image no node has does not work, which is its own problem.
 *
 * A leader of the previous release would report the series of a pulled image as
 * overdue. */
static void
add_image(struct homes_view *v, struct backup_subject of, bool may_pull,
	  struct map *used)
{
	(void)map_put(used, of.name, v);
	if (series_get(v, &of) != NULL)
		return;
	if (image_gc_is_loaded(v->m, of.name) ||
	    ((is_reported(v->m, of.name) ||
	      (may_pull && images_need_pull(v->m, of.name))) &&
	     !is_built_in(of.name, &v->arena) &&
	     upgrade_allows(v->state, RELEASE_0_8)))
		(void)series_find_or_add(v, &of);
}

void
series_add_images(struct homes_view *v, struct map *used)
{
	struct reference_walk w = { v->state, .needs = NEEDS };
	const struct task_span others = state_tasks_of_service(v->state, "");
	const struct reference *r;

	while ((r = references_next(&w)) != NULL)
		if (r->kind == REF_IMAGE)
			add_image(v, subject_of_reference(r, &v->arena),
				  r->need == NEED_SERVICE, used);
	for (size_t i = 0; i < others.count; i++)
		if (coverage_has_container(others.v[i]))
			add_image(v,
				  series_image_subject(
					  others.v[i]->spec.container->image,
					  image_pin_of(others.v[i]), &v->arena),
				  false, used);
}
