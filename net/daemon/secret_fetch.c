/*
 * secret_fetch.c - gets the secrets and configs that tasks lack. The order to
 * prepare such a task waits for all of them, and then for its image. The node
 * asks the leader; the contents go to memory-backed files
 * (exec/mount/secret_files.h) and are not kept here.
 */
#include "net/daemon/daemon.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/model/secret_data.h"
#include "exec/mount/secret_files.h"
#include "exec/os/fs.h"
#include "exec/os/log.h"

#define RETRY_S 1.
#define TIDY_S .5 /* after a task has ended: others may end at once */

/* A content that is being fetched, for all tasks that wait for it. */
struct content_fetch {
	struct list link;
	struct daemon *d;
	char *id;
	uint64_t request_id; /* of the open question; 0: none */
	uint64_t offset;     /* bytes so far */
	int fd;		     /* the file with them; -1: none yet */
	ev_timer retry;
	char why[ERR_MSG_MAX]; /* it is not here yet; "": unknown */
};

static void
start_again(struct content_fetch *f)
{
	fs_closep(&f->fd);
	f->offset = 0;
}

static void
fetch_free(struct content_fetch *f)
{
	list_remove(&f->link);
	ev_timer_stop(f->d->loop, &f->retry);
	fs_closep(&f->fd);
	mem_free(f->id);
	mem_free(f);
}

/* ---- tasks that wait ----------------------------------------------------- */

static bool
is_needed(const struct daemon *d, const char *id)
{
	list_each (it, &d->contents.waiting) {
		const struct waiting_order *w =
			container_of(it, struct waiting_order, link);

		if (secret_data_is_used(w->order.task->spec.container, id))
			return true;
	}
	return false;
}

static void
tell_why(struct content_fetch *f, const struct waiting_order *w)
{
	const struct content_ref *ref;
	char text[ERR_MSG_MAX];
	bool secret;

	for (uint32_t i = 0;
	     (ref = secret_data_at(w->order.task->spec.container, i, &secret));
	     i++) {
		if (!str_eq(ref->content, f->id))
			continue;
		snprintf(text, sizeof(text), "waiting for %s %.200s: %.200s",
			 secret ? "secret" : "config", str_or(ref->name, f->id),
			 f->why);
		log_print(LOG_WARN, "%s: %s", w->order.name, text);
		waiting_report(f->d, RUNNER_WAITS, w->order.task_id, text);
		return;
	}
}

/* Managers keep each report in their log, so they get few. */
static void
fails(struct content_fetch *f, const char *why)
{
	bool same = str_eq(f->why, why);

	f->request_id = 0;
	ev_timer_set(&f->retry, RETRY_S, 0);
	ev_timer_start(f->d->loop, &f->retry);
	if (same)
		return;
	snprintf(f->why, sizeof(f->why), "%s", why);
	list_each (it, &f->d->contents.waiting)
		tell_why(f, container_of(it, struct waiting_order, link));
}

/* ---- questions ----------------------------------------------------------- */

static void
ask(struct content_fetch *f)
{
	char offset[24];
	struct kv q = { "offset", offset };
	struct request r = { .op = OP_CONTENT,
			     .target = f->id,
			     .query = { &q, 1 } };

	snprintf(offset, sizeof(offset), "%llu", (unsigned long long)f->offset);
	r.id = f->request_id = REQUEST_CONTENT | ++f->d->contents.last;
	inbox_add_request(&f->d->inbox, &r);
}

static void
on_retry(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct content_fetch *f = container_of(w, struct content_fetch, retry);

	(void)loop, (void)revents;
	if (is_needed(f->d, f->id))
		ask(f);
	else
		fetch_free(f);
}

static void
fetch(struct daemon *d, const char *id, const struct waiting_order *w)
{
	struct content_fetch *f;

	list_each (it, &d->contents.fetches) {
		f = container_of(it, struct content_fetch, link);
		if (!str_eq(f->id, id))
			continue;
		if (f->why[0] != '\0')
			tell_why(f, w);
		return;
	}
	f = mem_new(sizeof(*f));
	f->d = d;
	f->id = mem_strdup(id);
	f->fd = -1;
	ev_init(&f->retry, on_retry);
	list_append(&d->contents.fetches, &f->link);
	ask(f);
}

/* Returns true if all contents of the task are here. Fetches the others. */
static bool
has_all(struct daemon *d, const struct waiting_order *w)
{
	const struct content_ref *ref;
	bool all = true, secret;

	for (uint32_t i = 0;
	     (ref = secret_data_at(w->order.task->spec.container, i, &secret));
	     i++) {
		if (secret_files_has(d->options.run, ref->content))
			continue;
		all = false;
		fetch(d, ref->content, w);
	}
	return all;
}

static void
go_on(struct daemon *d)
{
	list_each_safe (it, tmp, &d->contents.waiting) {
		struct waiting_order *w =
			container_of(it, struct waiting_order, link);

		if (!has_all(d, w))
			continue;
		image_wait_order(d, &w->order);
		waiting_free(w);
	}
}

/* ---- answers ------------------------------------------------------------- */

static int
take_piece(struct content_fetch *f, const struct effect *answer, struct err *e)
{
	const char *run = f->d->options.run;
	int r = 0;

	if (f->fd < 0)
		r = secret_files_open(run, e);
	if (r == 0 && f->fd < 0)
		r = f->fd = secret_files_make_file(run, e);
	if (r < 0)
		return r;
	if (pwrite(f->fd, answer->body, answer->body_len, (off_t)f->offset) !=
	    (ssize_t)answer->body_len)
		return err_set(e, -ENOSPC, "cannot write to %s/contents", run);
	f->offset += answer->body_len;
	return answer->status == 200
		       ? secret_files_name_file(run, f->id, f->fd, e)
		       : 0;
}

static void
take_answer(struct content_fetch *f, const struct effect *answer)
{
	struct daemon *d = f->d;
	char why[ERR_MSG_MAX];
	struct err e;

	if (!is_needed(d, f->id)) {
		fetch_free(f);
	} else if (answer->status >= 300) {
		snprintf(why, sizeof(why), "%.*s",
			 (int)min_u64(answer->body_len, sizeof(why) - 1),
			 (const char *)answer->body);
		fails(f, why);
	} else if (take_piece(f, answer, &e) < 0) {
		start_again(f);
		fails(f, e.msg);
	} else if (answer->status == 206) {
		ask(f);
	} else {
		fetch_free(f);
		go_on(d);
	}
}

void
contents_answer(struct daemon *d, const struct effect *answer)
{
	list_each (it, &d->contents.fetches) {
		struct content_fetch *f =
			container_of(it, struct content_fetch, link);

		if (f->request_id != answer->request_id)
			continue;
		take_answer(f, answer);
		return;
	}
}

/* ---- orders -------------------------------------------------------------- */

void
contents_order(struct daemon *d, const struct runner_order *o)
{
	bool secret;

	if (o->verb == RUNNER_PREPARE && o->task != NULL &&
	    secret_data_at(o->task->spec.container, 0, &secret) != NULL) {
		list_append(&d->contents.waiting, &waiting_new(o)->link);
		go_on(d);
		return;
	}
	if (o->verb == RUNNER_STOP || o->verb == RUNNER_REMOVE)
		waiting_drop(&d->contents.waiting, o->task_id);
	image_wait_order(d, o);
}

static void
on_tidy(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct daemon *d = container_of(w, struct daemon, contents.tidy);
	struct strings used;
	struct arena a;

	(void)loop, (void)revents;
	arena_init(&a);
	node_contents_used(d->node, &a, &used);
	secret_files_tidy(d->options.run, &used);
	arena_fini(&a);
}

void
contents_reported(struct daemon *d, const struct runner_report *r)
{
	if (ev_is_active(&d->contents.tidy) ||
	    (r->event != RUNNER_EXITED && r->event != RUNNER_FAILED &&
	     r->event != RUNNER_REMOVED && r->event != RUNNER_SCANNED))
		return;
	ev_timer_set(&d->contents.tidy, TIDY_S, 0);
	ev_timer_start(d->loop, &d->contents.tidy);
}

void
contents_init(struct daemon *d)
{
	list_init(&d->contents.waiting);
	list_init(&d->contents.fetches);
	ev_init(&d->contents.tidy, on_tidy);
}

void
contents_fini(struct daemon *d)
{
	list_each_safe (it, tmp, &d->contents.waiting)
		waiting_free(container_of(it, struct waiting_order, link));
	list_each_safe (it, tmp, &d->contents.fetches)
		fetch_free(container_of(it, struct content_fetch, link));
	if (d->loop != NULL)
		ev_timer_stop(d->loop, &d->contents.tidy);
}
