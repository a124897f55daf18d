/* former_images.c - see former_images.h. */
#include "core/manager/former_images.h"

#include <string.h>

#include "core/base/str.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/scheduler/image_gc.h"
#include "core/model/compose_names.h"
#include "core/model/point.h"
#include "core/model/stack/behavior.h"

static const char *
image_of(const struct task *t)
{
	return t->spec.container != NULL ? str_or(t->spec.container->image, "")
					 : "";
}

/* Returns NULL if the removal was noted before, or needs no note. The record of
 * a load says what its tag means. */
static const struct task *
newest_task(const struct controllers *m, struct task_span tasks)
{
	const struct task *t = NULL;
	const char *at;

	for (size_t i = 0; i < tasks.count; i++)
		if (t == NULL || tasks.v[i]->head.made > t->head.made)
			t = tasks.v[i];
	if (t == NULL || t->desired_state == TASK_REMOVE ||
	    !behavior_has(&t->service_labels, BEHAVIOR_REMEMBERS_IMAGES) ||
	    kvs_get(&t->service_labels, LABEL_PREVIEW) != NULL)
		return NULL;
	at = strchr(image_of(t), '@');
	return at != NULL && !image_gc_is_loaded(m, at + 1) ? t : NULL;
}

void
former_images_note(struct plan *p, struct task_span tasks)
{
	const struct task *t = newest_task(p->m, tasks);
	const struct cluster *was = state_cluster(p->m->state);
	struct former_images all = { 0 };
	struct former_image note;
	struct cluster *c;

	if (t == NULL || was == NULL)
		return;
	note = (struct former_image){
		str_or(kvs_get(&t->service_labels, STACK_LABEL), ""),
		t->service_name, image_of(t), t->head.created_at
	};
	for (size_t i = 0; i < tasks.count; i++)
		if (str_eq(image_of(tasks.v[i]), note.image) &&
		    tasks.v[i]->head.created_at < note.since)
			note.since = tasks.v[i]->head.created_at;
	c = edits_change(&p->edits, was);
	for (uint32_t i = c->former_images.count >= FORMER_IMAGES_MAX;
	     i < c->former_images.count; i++)
		if (!str_eq(c->former_images.v[i].service, note.service))
			*array_push(&all, object_arena(c)) =
				c->former_images.v[i];
	model_copy(&former_image_type, &note, object_arena(c),
		   array_push(&all, object_arena(c)));
	c->former_images = all;
}

struct former_images
former_images_of(const struct controllers *m, const char *stack,
		 struct arena *a)
{
	const struct cluster *c = m != NULL ? state_cluster(m->state) : NULL;
	struct former_images ret = { 0 };

	for (uint32_t i = 0; c != NULL && i < c->former_images.count; i++) {
		const struct former_image *x = &c->former_images.v[i];

		if (str_eq(x->stack, stack) &&
		    !image_gc_is_nowhere(m, x->image))
			*array_push(&ret, a) = *x;
	}
	return ret;
}
