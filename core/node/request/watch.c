/* watch.c - requests with an open end: event streams, and logs, which
 * the driver sends and to which a followed service may add tasks. */
#include <errno.h>
#include <string.h>

#include "core/api/object_events.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/model/log_driver.h"
#include "core/model/naming.h"
#include "core/node/request/logs_resume.h"
#include "core/node/request/request.h"
#include "core/protocol/socket_scope.h"

#define GO_ZERO_TIME "-62135596800" /* the year 1 */

/* An empty string gives 0. Seconds before 1970 give the earliest time, but Go's
 * clients mean no end by their zero time. */
static int
read_time(const struct node *n, const char *key, const char *text, int64_t *ret,
	  struct err *e)
{
	const char *s = str_or(text, "");

	*ret = 0;
	if (s[0] == '-' && s[1] != '\0' &&
	    s[1 + strspn(s + 1, "0123456789.")] == '\0') {
		*ret = str_eq(key, "since") || !str_starts(s, GO_ZERO_TIME);
		return 0;
	}
	if (*s == '\0' || time_parse_moment(s, n->now.wall_ns, ret))
		return 0;
	return err_set(e, -EINVAL, "invalid value for %s: '%s' is not a time",
		       key, s);
}

static struct watcher *
watcher_add(struct node *n, const struct request *r)
{
	struct watcher *w;

	if (n->watch.count >= WATCHERS_MAX) {
		effect_error(n, r->id, 503,
			     "%d event and log streams are already open, which "
			     "is the limit: close some, or try again later",
			     WATCHERS_MAX);
		return NULL;
	}
	w = mem_new(sizeof(*w));
	w->request_id = r->id;
	w->until_ms = UINT64_MAX;
	list_append(&n->watch.list, &w->link);
	n->watch.count++;
	return w;
}

static void
watcher_free(struct node *n, struct watcher *w)
{
	list_remove(&w->link);
	n->watch.count--;
	api_event_filter_free(w->filter);
	mem_free(w->service_id);
	mem_free(w->task_id);
	mem_free(w);
}

/* ---- events ------------------------------------------------------------- */

static void
send_event(struct node *n, const struct watcher *w, const struct api_event *e)
{
	struct buf line = { 0 };

	if (w->has_objects || !api_event_passes(w->filter, e))
		return;
	api_event_write(e, &line);
	effect_stream(n, w->request_id, STREAM_JSON, line.p, line.len);
	buf_fini(&line);
}

static void
send_past(struct node *n, const struct watcher *w, int64_t since, int64_t until)
{
	uint64_t first = n->watch.recent_count > RECENT_MAX
				 ? n->watch.recent_count - RECENT_MAX
				 : 0;

	for (uint64_t i = first; i < n->watch.recent_count; i++) {
		const struct recent *x = &n->watch.recent[i % RECENT_MAX];
		owned(arena_fini) struct arena a = { 0 };
		const struct api_event *e = model_unpacked(
			&api_event_type, (struct bytes){ x->packed, x->len },
			&a, &(struct err){ 0 });

		if (e != NULL && e->time_ns >= since &&
		    (until == 0 || e->time_ns <= until))
			send_event(n, w, e);
	}
}

static int
read_span(const struct node *n, const struct request *r, int64_t *ret_since,
	  int64_t *ret_until, struct err *e)
{
	if (read_time(n, "since", r->params.since, ret_since, e) < 0 ||
	    read_time(n, "until", r->params.until, ret_until, e) < 0)
		return -EINVAL;
	if (*ret_until != 0 && *ret_since > *ret_until)
		return err_set(e, -EINVAL,
			       "`since` time (%s) cannot be after `until` time "
			       "(%s)",
			       r->params.since, r->params.until);
	return 0;
}

/* Returns NULL after a refusal. */
static struct watcher *
begin_events(struct node *n, const struct request *r)
{
	struct api_event_filter *filter = NULL;
	int64_t since, until;
	struct watcher *w;
	struct err e;

	if (read_span(n, r, &since, &until, &e) < 0 ||
	    api_event_filter_new(r, &filter, &e) < 0) {
		effect_error(n, r->id, 400, "%s", e.msg);
		return NULL;
	}
	w = watcher_add(n, r);
	if (w == NULL) {
		api_event_filter_free(filter);
		return NULL;
	}
	w->filter = filter;
	w->has_objects = r->op == OP_WATCH;
	w->of_cluster = r->params.cluster;
	/* Send the headers first: the client shows nothing before them. */
	effect_stream(n, r->id, STREAM_JSON, NULL, 0);
	if (since != 0)
		send_past(n, w, since, until);
	if (until != 0)
		w->until_ms = n->now.mono_ms;
	if (until > n->now.wall_ns)
		w->until_ms += (uint64_t)((until - n->now.wall_ns) / NS_PER_MS);
	return w;
}

void
watch_events(struct node *n, const struct request *r)
{
	(void)begin_events(n, r);
}

void
watch_objects(struct node *n, const struct request *r)
{
	const struct opt_u64 since = r->params.since_version;
	owned(buf_fini) struct buf lines = { 0 };
	const struct watcher *w = NULL;

	if (n->state == NULL || state_cluster(n->state) == NULL)
		request_refuse(n, r->id);
	else if (since.v > n->disk.applied)
		effect_error(n, r->id, 503,
			     "this manager is only at version %llu: try again, "
			     "or start from version 0",
			     (unsigned long long)n->disk.applied);
	else
		w = begin_events(n, r);
	if (w == NULL)
		return;
	object_events_catch_up(
		&(struct object_events){ w->filter, n->disk.applied,
					 n->now.wall_ns, &lines },
		n->state, since.set ? since.v : UINT64_MAX);
	effect_stream(n, r->id, STREAM_JSON, lines.p, lines.len);
}

/* The change belongs to the entry that is being applied. */
static void
report_object(struct node *n, const struct watcher *w, const struct change *c)
{
	owned(buf_fini) struct buf line = { 0 };

	object_events_change(&(struct object_events){ w->filter,
						      n->disk.applied + 1,
						      n->now.wall_ns, &line },
			     c);
	if (line.len > 0)
		effect_stream(n, w->request_id, STREAM_JSON, line.p, line.len);
}

static void
remember(struct node *n, const struct api_event *e)
{
	struct recent *x = &n->watch.recent[n->watch.recent_count % RECENT_MAX];
	owned(buf_fini) struct buf packed = { 0 };

	n->watch.recent_count++;
	model_pack(&api_event_type, e, &packed);
	mem_free(x->packed);
	*x = (struct recent){ mem_dup(packed.p, packed.len), packed.len };
}

static void
tell(struct node *n, const struct api_event *e)
{
	remember(n, e);
	list_each_of (const struct watcher, w, &n->watch.list)
		if (w->filter != NULL)
			send_event(n, w, e);
}

void
watch_described(struct node *n, const struct api_event *e)
{
	struct api_event done = *e;

	api_event_finish(&done, "local", n->now.wall_ns);
	tell(n, &done);
}

void
watch_api_event(struct node *n, const struct api_event *e)
{
	owned(arena_fini) struct arena a = { 0 };
	struct api_event full = *e;

	if (str_eq(e->type, "node")) {
		full.actor.id = n->node_id;
		api_event_put(&full, &a, "name",
			      str_or(n->host.description.hostname, ""));
	}
	if (!str_eq(e->type, "container") ||
	    (n->agent != NULL &&
	     agent_describe(n->agent, e->actor.id, &a, &full)))
		watch_described(n, &full);
}

static void
report_change(struct node *n, const struct change *c)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct network *o = c->after != NULL ? c->after : c->before;
	struct api_event e;

	/* A network of another host. */
	if (c->type == OBJECT_NETWORK && o->node_id != NULL &&
	    !str_eq(o->node_id, n->node_id))
		return;
	if (control_event(n->state, c, n->now, &a, &e))
		tell(n, &e);
}

static void
report_remote(struct node *n, const struct watcher *w, const struct change *c)
{
	owned(arena_fini) struct arena a = { 0 };
	struct api_event e;

	if (c->type != OBJECT_TASK || n->agent == NULL ||
	    !agent_remote_event(n->agent, c->before, c->after, &a, &e))
		return;
	api_event_finish(&e, "local", n->now.wall_ns);
	send_event(n, w, &e);
}

/* ---- logs --------------------------------------------------------------- */

static int
read_log_options(const struct node *n, const struct request *r,
		 struct log_options *ret, struct err *e)
{
	const char *tail = r->params.tail;
	struct log_options o = { .tail = -1 };

	o.out = r->params.out;
	o.err = r->params.err;
	o.follow = r->params.follow;
	o.timestamps = r->params.timestamps;
	o.details = r->params.details;
	if (!o.out && !o.err)
		return err_set(e, -EINVAL,
			       "Bad parameters: you must choose at least one "
			       "stream");
	/* Like Docker, take anything that is not a number as "all". */
	if (!str_to_i64(tail, &o.tail) || o.tail < 0)
		o.tail = -1;
	if (read_time(n, "since", r->params.since, &o.since_ns, e) < 0 ||
	    read_time(n, "until", r->params.until, &o.until_ns, e) < 0)
		return -EINVAL;
	*ret = o;
	return 0;
}

/* Returns "" if the task has not been started. */
static const char *
container_of_task(const struct task *t)
{
	const struct container_status *c = t->status.container;

	return c == NULL ? "" : str_or(c->container_id, "");
}

/* Returns false if this node has no container of the task. */
static bool
log_source(struct node *n, const struct task *t, bool with_slot,
	   struct log_source *ret)
{
	const char *container_id = NULL;
	struct arena *a = &n->step.arena;

	if (!str_eq(t->node_id, n->node_id) || n->agent == NULL)
		return false;
	if (agent_container(n->agent, t->head.id, &container_id) == NULL)
		container_id = container_of_task(t);
	if (str_empty(container_id))
		return false;
	ret->task_id = arena_strdup(a, t->head.id);
	ret->container_id = arena_strdup(a, container_id);
	ret->details = logs_details(n, t, with_slot ? t->service_name : NULL);
	ret->ended = agent_has_ended(n->agent, t->head.id);
	return true;
}

static struct effect *
effect_logs(struct node *n, uint64_t request_id, const struct log_source *v,
	    size_t count, const struct log_options *options)
{
	struct effect *e = effect_add(n, EFFECT_LOGS);

	e->request_id = request_id;
	e->logs = v;
	e->log_count = count;
	e->log_options = *options;
	return e;
}

static struct watcher *
follow(struct node *n, const struct request *r, const struct log_selection *sel,
       const struct log_options *options)
{
	struct watcher *w = watcher_add(n, r);

	if (w == NULL)
		return NULL;
	w->options = *options;
	w->with_slots = sel->past.count > 0;
	w->service_id = mem_strdup(sel->service_id);
	if (sel->service_id == NULL && sel->count > 0)
		w->task_id = mem_strdup(sel->tasks[0]->head.id);
	return w;
}

/* Returns true if nothing more will be added to the stream. */
static bool
is_last(const struct node *n, const struct watcher *w)
{
	const struct task *t;

	if (n->state == NULL)
		return true;
	if (w->task_id != NULL) {
		t = state_get(n->state, OBJECT_TASK, w->task_id);
		return t == NULL || task_state_ended(t->status.state);
	}
	return state_get(n->state, OBJECT_SERVICE, w->service_id) == NULL &&
	       state_tasks_of_service(n->state, w->service_id).count == 0;
}

/* Ends a stream to which nothing more will be added. */
static void
end_if_over(struct node *n, struct watcher *w)
{
	if (w->filter != NULL ? !w->has_objects || n->state != NULL
			      : !is_last(n, w))
		return;
	if (!w->begun)
		effect_stream_end(n, w->request_id);
	else if (w->service_id != NULL)
		(void)effect_logs(n, w->request_id, NULL, 0, &w->options);
	watcher_free(n, w);
}

static void
send_if_over(struct node *n, const struct request *r,
	     const struct log_selection *sel, const struct log_options *options)
{
	struct log_source *v =
		arena_array(&n->step.arena, sel->count, sizeof(*v));
	struct watcher *w = NULL;
	size_t count = 0;

	if (options->follow) {
		w = follow(n, r, sel, options);
		if (w == NULL)
			return; /* refused and answered */
	}
	for (size_t i = 0; i < sel->count; i++)
		if (log_source(n, sel->tasks[i], sel->past.count > 0,
			       &v[count]))
			count++;
	if (count > 0 || sel->past.count > 0) {
		struct effect *e = effect_logs(n, r->id, v, count, options);

		e->log_endless = options->follow && sel->service_id != NULL;
		feed_add_past(n, &sel->past, sel->past_id, e);
		if (w != NULL)
			w->begun = true;
		return;
	}
	effect_stream(n, r->id, options->raw ? STREAM_RAW : STREAM_FRAMES, NULL,
		      0);
	if (w != NULL)
		end_if_over(n, w);
	else
		effect_stream_end(n, r->id);
}

/* Returns true if all logs are on this node and the client is local, so that
 * the driver can send the logs directly. */
static bool
is_alone(const struct node *n, const struct request *r)
{
	return state_count(n->state, OBJECT_NODE) == 1 &&
	       (r->id & REQUEST_FOREIGN) == 0 && !resume_has(n, r->id);
}

static void
begin_logs(struct node *n, const struct request *r,
	   const struct log_selection *sel, struct log_options *options)
{
	/* Without frames, a stream cannot say why it ends. */
	options->raw = sel->tty && !r->params.frames;
	if (sel->service_id == NULL && sel->stack.name == NULL &&
	    sel->count == 0)
		options->follow = false; /* the service is gone */
	if (is_alone(n, r) && sel->stack.name == NULL)
		send_if_over(n, r, sel, options);
	else
		logs_read(n, r, sel, options);
}

void
watch_logs(struct node *n, const struct request *r)
{
	struct control_env env = request_env(n);
	struct control_reply reply = { 0 };
	struct log_selection sel = { 0 };
	struct log_options options;
	struct err e;

	if (control_logs(&env, r, &n->step.arena, &sel, &reply) < 0 ||
	    reply.status != 0)
		effect_reply(n, r->id, reply.status, &reply.body);
	else if (read_log_options(n, r, &options, &e) < 0)
		effect_error(n, r->id, 400, "%s", e.msg);
	else
		begin_logs(n, r, &sel, &options);
	control_reply_fini(&reply);
}

static bool
has_no_log(const struct task *t)
{
	const struct driver *d =
		t->log_driver != NULL ? t->log_driver : t->spec.log_driver;

	return d != NULL && log_driver_kind(d) == LOG_NONE;
}

void
watch_container_logs(struct node *n, const struct request *r)
{
	const char *container_id = NULL;
	const struct task *t = NULL;
	struct log_options options;
	struct log_source *v;
	struct err e;

	if (n->agent != NULL)
		t = agent_container(n->agent, r->target, &container_id);
	if (t == NULL) {
		effect_error(n, r->id, 404, "No such container: %s", r->target);
		return;
	}
	if (has_no_log(t)) {
		effect_error(n, r->id, 501,
			     "configured logging driver does not support "
			     "reading");
		return;
	}
	if (read_log_options(n, r, &options, &e) < 0) {
		effect_error(n, r->id, 400, "%s", e.msg);
		return;
	}
	v = arena_alloc(&n->step.arena, sizeof(*v));
	v->task_id = arena_strdup(&n->step.arena, t->head.id);
	v->container_id = arena_strdup(&n->step.arena, container_id);
	v->details = logs_details(n, t, NULL);
	options.raw = t->spec.container != NULL && t->spec.container->tty;
	v->ended = agent_has_ended(n->agent, t->head.id);
	(void)effect_logs(n, r->id, v, 1, &options);
}

/* Adds a task to a followed log once it has a container. */
static void
join_logs(struct node *n, struct watcher *w, const struct change *c)
{
	const struct task *before = c->before, *after = c->after;
	struct log_source *v;

	if (c->type != OBJECT_TASK || after == NULL ||
	    str_empty(container_of_task(after)))
		return;
	if (before != NULL && !str_empty(container_of_task(before)))
		return;
	if (w->service_id != NULL ? !str_eq(w->service_id, after->service_id)
				  : !str_eq(w->task_id, after->head.id))
		return;
	v = arena_alloc(&n->step.arena, sizeof(*v));
	if (!log_source(n, after, w->with_slots, v))
		return;
	effect_logs(n, w->request_id, v, 1, &w->options)->log_endless =
		w->service_id != NULL;
	w->begun = true;
}

/* ---- events and logs ---------------------------------------------------- */

void
watch_changes(struct node *n, const struct changes *changes)
{
	logs_changes(n, changes);
	for (size_t i = 0; i < changes->count; i++) {
		const struct change *c = &changes->v[i];

		if (!object_traits(c->type)->events)
			continue;
		report_change(n, c);
		list_each_safe (it, tmp, &n->watch.list) {
			struct watcher *w =
				container_of(it, struct watcher, link);

			if (w->filter == NULL)
				join_logs(n, w, c);
			else if (w->has_objects)
				report_object(n, w, c);
			else if (w->of_cluster)
				report_remote(n, w, c);
			end_if_over(n, w);
		}
	}
}

void
watch_leave(struct node *n)
{
	list_each_safe (it, tmp, &n->watch.list)
		end_if_over(n, container_of(it, struct watcher, link));
}

/* Ends event streams, because the changes in between are unknown. The clients
 * have to start again. */
void
watch_reset(struct node *n)
{
	list_each_safe (it, tmp, &n->watch.list) {
		struct watcher *w = container_of(it, struct watcher, link);

		if (w->filter == NULL)
			continue;
		effect_stream_end(n, w->request_id);
		watcher_free(n, w);
	}
}

void
watch_tick(struct node *n)
{
	list_each_safe (it, tmp, &n->watch.list) {
		struct watcher *w = container_of(it, struct watcher, link);

		if (n->now.mono_ms < w->until_ms)
			continue;
		effect_stream_end(n, w->request_id);
		watcher_free(n, w);
	}
}

void
watch_gone(struct node *n, uint64_t request_id)
{
	list_each_safe (it, tmp, &n->watch.list) {
		struct watcher *w = container_of(it, struct watcher, link);

		if (w->request_id == request_id)
			watcher_free(n, w);
	}
}

uint64_t
watch_deadline(const struct node *n)
{
	uint64_t at = UINT64_MAX;

	list_each (it, &n->watch.list)
		at = min_u64(at,
			     container_of(it, struct watcher, link)->until_ms);
	return at;
}

void
watch_init(struct node *n)
{
	list_init(&n->watch.list);
}

void
watch_fini(struct node *n)
{
	list_each_safe (it, tmp, &n->watch.list)
		watcher_free(n, container_of(it, struct watcher, link));
	for (size_t i = 0; i < RECENT_MAX; i++)
		mem_free(n->watch.recent[i].packed);
}
