/*
 * task_pull.c - pulls the images that tasks lack. The order to prepare
 * such a task waits for its image, and then goes to the container runner. One
 * pull serves all tasks that wait for the same image.
 */
#include "net/daemon/daemon.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/model/naming.h"
#include "core/protocol/registry.h"
#include "exec/image/load/load_lines.h"
#include "exec/image/load/loader_client.h"
#include "exec/os/log.h"

#define PULLS_MAX 3 /* at once; others wait */
#define TELL_EVERY_S 2.

struct task_pull {
	struct list link;
	struct daemon *d;
	char *image, *auth;    /* auth: X-Registry-Auth, "" if none */
	struct upload *upload; /* NULL: waits for another pull to end */
	bool dropped;	       /* no task needs it any more */
	struct list orders;
	struct load_lines lines;
	/* Managers keep each report in their log, so they get few. */
	ev_timer tell;
	char told[LOAD_TEXT_MAX];
};

static void
pull_free(struct task_pull *p)
{
	list_each_safe (it, tmp, &p->orders)
		waiting_free(container_of(it, struct waiting_order, link));
	list_remove(&p->link);
	ev_timer_stop(p->d->loop, &p->tell);
	load_lines_fini(&p->lines);
	mem_free(p->image);
	mem_wipe(p->auth, strlen(p->auth));
	mem_free(p->auth);
	mem_free(p);
}

/* ---- a pull ---------------------------------------------------------- */

static void
refuse(struct task_pull *p, const struct runner_order *o)
{
	struct err e;

	(void)err_set(&e, -ENOENT, "No such image: %s%s%s%s%s", p->image,
		      str_empty(o->node_hostname) ? "" : " on ",
		      str_or(o->node_hostname, ""), *p->lines.error ? ": " : "",
		      p->lines.error);
	waiting_report(p->d, RUNNER_FAILED, o->task_id, e.msg);
}

/* Reports how far the pull is, if that changed since the last time. */
static void
tell_progress(struct task_pull *p)
{
	char done[LOAD_TEXT_MAX], text[LOAD_TEXT_MAX + 16];

	load_lines_text(&p->lines, done);
	if (*done == '\0' || str_eq(done, p->told))
		return;
	memcpy(p->told, done, sizeof(p->told));
	snprintf(text, sizeof(text), "pulling %s", done);
	list_each (it, &p->orders)
		waiting_report(p->d, RUNNER_WAITS,
			       container_of(it, struct waiting_order, link)
				       ->order.task_id,
			       text);
}

static void
on_tell(struct ev_loop *loop, ev_timer *w, int revents)
{
	(void)loop, (void)revents;
	tell_progress(container_of(w, struct task_pull, tell));
}

static void
on_lines(void *ctx, const void *piece, size_t len)
{
	struct task_pull *p = ctx;

	load_lines_take(&p->lines, piece, len);
}

static void
on_resume(void *ctx)
{
	(void)ctx; /* an order fits into the pipe, or follows by itself */
}

static void start_next(struct daemon *d);

static void
on_ended(void *ctx, bool loaded)
{
	struct task_pull *p = ctx;
	struct daemon *d = p->d;
	struct err e;

	if (loaded && images_reload(d->images, &e) < 0)
		log_print(LOG_ERROR, "image pull: %s", e.msg);
	if (loaded) {
		tell_images(d);
		event_emit_pull(d, p->image);
	}
	room_measure(d);
	list_each (it, &p->orders) {
		struct waiting_order *w =
			container_of(it, struct waiting_order, link);

		if (loaded)
			runner_order(d->runner, &w->order);
		else
			refuse(p, &w->order);
	}
	pull_free(p);
	start_next(d);
}

static void
start(struct task_pull *p)
{
	const struct pull_order order = { .image = p->image,
					  .auth = p->auth,
					  .node = share_identity(p->d),
					  .for_task = true,
					  .hosts = p->d->options.hosts };
	struct upload_config config = {
		.loop = p->d->loop,
		.images = p->d->images,
		.load = { .self = p->d->self },
		.helper = share_helper(p->d),
		.lines = on_lines,
		.resume = on_resume,
		.ended = on_ended,
		.ctx = p,
	};
	struct buf text = { 0 };
	struct err e;

	model_json_write(&pull_order_type, &order, &text);
	config.load.pull = buf_cstr(&text);
	if (upload_start(&config, &p->upload, &e) == 0) {
		ev_timer_start(p->d->loop, &p->tell);
	} else {
		memcpy(p->lines.error, e.msg, sizeof(p->lines.error));
		on_ended(p, false);
	}
	mem_wipe(text.p, text.len);
	buf_fini(&text);
}

static void
start_next(struct daemon *d)
{
	struct task_pull *next = NULL;
	unsigned running = 0;

	list_each (it, &d->pulls) {
		struct task_pull *p = container_of(it, struct task_pull, link);

		if (p->upload != NULL)
			running++;
		else if (next == NULL)
			next = p;
	}
	if (next != NULL && running < PULLS_MAX)
		start(next);
}

/* ---- orders ---------------------------------------------------------- */

static bool
lacks_image(struct daemon *d, const struct runner_order *o)
{
	struct image_config image;
	struct image_ref ref;
	struct arena a;
	struct err e;
	bool lacks;

	if (o->task == NULL || o->task->spec.container == NULL ||
	    str_empty(o->task->spec.container->image))
		return false;
	arena_init(&a);
	lacks = images_find(d->images, o->task->spec.container->image, &a,
			    &image, &e) == -ENOENT &&
		image_ref_parse(o->task->spec.container->image, &a, &ref, &e) ==
			0;
	arena_fini(&a);
	return lacks;
}

static struct task_pull *
find_pull(struct daemon *d, const char *image, const char *auth)
{
	struct task_pull *p;

	list_each (it, &d->pulls) {
		p = container_of(it, struct task_pull, link);
		if (!p->dropped && str_eq(p->image, image) &&
		    str_eq(p->auth, auth))
			return p;
	}
	p = mem_new(sizeof(*p));
	p->d = d;
	p->image = mem_strdup(image);
	p->auth = mem_strdup(auth);
	ev_timer_init(&p->tell, on_tell, TELL_EVERY_S, TELL_EVERY_S);
	list_init(&p->orders);
	list_append(&d->pulls, &p->link);
	return p;
}

static void
wait_for_image(struct daemon *d, const struct runner_order *o)
{
	struct task_pull *p = find_pull(d, o->task->spec.container->image,
					str_or(o->registry_auth, ""));
	struct waiting_order *w = waiting_new(o);

	list_append(&p->orders, &w->link);
	waiting_report(d, RUNNER_WAITS, o->task_id,
		       arena_printf(&w->arena, "pulling %s", p->image));
	start_next(d);
}

/* Gives up the pull if no other task needs it. */
static void
drop(struct task_pull *p, const char *task_id)
{
	if (!waiting_drop(&p->orders, task_id) || !list_empty(&p->orders))
		return;
	p->dropped = true;
	if (p->upload != NULL)
		upload_abandon(p->upload);
	else
		pull_free(p);
}

void
image_wait_order(struct daemon *d, const struct runner_order *o)
{
	if (o->verb == RUNNER_PREPARE && lacks_image(d, o)) {
		wait_for_image(d, o);
		return;
	}
	/* The runner answers for a task that it has never seen. */
	if (o->verb == RUNNER_STOP || o->verb == RUNNER_REMOVE)
		list_each_safe (it, tmp, &d->pulls)
			drop(container_of(it, struct task_pull, link),
			     o->task_id);
	runner_order(d->runner, o);
}

void
image_wait_fini(struct daemon *d)
{
	list_each_safe (it, tmp, &d->pulls)
		pull_free(container_of(it, struct task_pull, link));
}
