/* execs.c - see execs.h. */
#include "core/history/execs.h"

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/manager/update/commands.h"

/* A migration often consists of several commands. So a task stays in the report
 * for a while, unless the command was only a glance. */
#define GLANCE_MS 1000
#define LINGER_MS 5000

struct busy_task {
	struct list link;
	char *id;
	uint64_t running, began_ms, until_ms;
};

static struct list *
tasks_of(void *self)
{
	return &((struct history_part *)self)->busy_tasks;
}

void
execs_init(void *self)
{
	list_init(tasks_of(self));
}

static void
forget(struct busy_task *t)
{
	list_remove(&t->link);
	mem_free(t->id);
	mem_free(t);
}

void
execs_fini(void *self)
{
	list_each_safe (it, tmp, tasks_of(self))
		forget(container_of(it, struct busy_task, link));
}

static struct busy_task *
find(struct list *all, const char *id)
{
	list_each_of (struct busy_task, t, all)
		if (str_eq(t->id, id))
			return t;
	return NULL;
}

static void
take_start(struct feature_node *n, const char *task_id)
{
	struct busy_task *t = find(tasks_of(n->self), task_id);

	if (t == NULL) {
		t = mem_new(sizeof(*t));
		t->id = mem_strdup(task_id);
		list_append(tasks_of(n->self), &t->link);
		n->report_changed(n);
	}
	if (t->running++ == 0)
		t->began_ms = n->now.mono_ms;
}

void
execs_take_event(struct feature_node *n, const void *from_driver)
{
	const struct exec_news *news = from_driver;
	struct busy_task *t = find(tasks_of(n->self), news->task_id);

	if (!news->has_ended)
		take_start(n, news->task_id);
	else if (t != NULL && t->running > 0 && --t->running == 0 &&
		 n->now.mono_ms >= t->began_ms + GLANCE_MS)
		t->until_ms = n->now.mono_ms + LINGER_MS;
}

void
execs_step(struct feature_node *n)
{
	list_each_safe (it, tmp, tasks_of(n->self)) {
		struct busy_task *t = container_of(it, struct busy_task, link);

		if (t->running > 0 || t->until_ms > n->now.mono_ms)
			continue;
		forget(t);
		n->report_changed(n);
	}
}

uint64_t
execs_deadline(const struct feature_node *n)
{
	uint64_t at_ms = UINT64_MAX;

	list_each_of (struct busy_task, t, tasks_of(n->self))
		if (t->running == 0)
			at_ms = min_u64(at_ms, t->until_ms);
	return at_ms;
}

void *
execs_report(struct feature_node *n)
{
	struct exec_report r = { 0 };

	list_each_of (struct busy_task, t, tasks_of(n->self))
		*array_push(&r.task_ids, n->arena) = t->id;
	return r.task_ids.count > 0 ? model_dup(&exec_report_type, &r, n->arena)
				    : NULL;
}
