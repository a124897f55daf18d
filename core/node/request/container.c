/*
 * container.c - starts, stops and waits for containers of this host,
 * and creates and removes those without a service. The leader has a task for
 * each (attach.c asks it); the agent does the rest.
 */
#include <stdio.h>
#include <string.h>

#include "core/api/standalone.h"
#include "core/base/mem.h"
#include "core/base/signal_name.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/model/naming.h"
#include "core/model/status.h"
#include "core/node/request/container_prune.h"
#include "core/node/request/request.h"

#define WAITS_MAX 1000
#define GRACE_MAX_S 1000000
#define SIGKILL_NAME "SIGKILL"

/* A request that is answered when its container has changed. */
struct container_wait {
	struct list link;
	uint64_t request_id;
	enum op op;
	char task_id[ID_LEN + 1];
	struct container_look first, last;
	bool next_exit, removed;       /* the conditions of WAIT */
	struct container_prune *prune; /* of PRUNE, which has no task_id */
};

/* ---- answers ------------------------------------------------------------ */

static void
wait_free(struct node *n, struct container_wait *w)
{
	list_remove(&w->link);
	n->containers.count--;
	container_prune_free(w->prune);
	mem_free(w);
}

static void
answer_code(struct node *n, const struct container_wait *w)
{
	char text[80];
	int len = snprintf(text, sizeof(text), "{\"StatusCode\":%lld}\n",
			   (long long)w->last.exit_code);

	effect_stream(n, w->request_id, STREAM_JSON, text, (size_t)len);
	effect_stream_end(n, w->request_id);
}

/* Returns whether the container is as the client of WAIT wants it. */
static bool
has_waited(const struct container_wait *w, bool is_there)
{
	if (!is_there || w->removed)
		return !is_there;
	/* It may run again by now. */
	return w->last.finished_at != w->first.finished_at ||
	       (!w->next_exit && !w->last.runs);
}

/* Returns whether the request was answered. */
static bool
answer_start(struct node *n, const struct container_wait *w, bool is_there)
{
	const struct container_look *l = &w->last;

	if (is_there && l->started_at != w->first.started_at) {
		effect_reply(n, w->request_id, 204, NULL);
		return true;
	}
	if (is_there && str_empty(l->err))
		return false;
	effect_error(n, w->request_id, 400, "%s",
		     is_there ? l->err
			      : "the container was removed before it ran");
	return true;
}

/* Returns whether the request was answered. */
static bool
answer_pause(struct node *n, const struct container_wait *w, bool is_there)
{
	bool done = !is_there || w->last.freezes != w->first.freezes;

	if (done && is_there && w->last.freeze_err == NULL)
		effect_reply(n, w->request_id, 204, NULL);
	else if (done)
		effect_error(n, w->request_id, 500, "%s",
			     is_there ? w->last.freeze_err
				      : "the container was removed");
	return done;
}

/* As in Docker, the event follows those of the stop and the start. */
static void
report_restart(struct node *n, const struct container_wait *w)
{
	struct api_event e = { .type = "container", .action = "restart" };

	if ((!w->first.standalone ||
	     w->last.started_at != w->first.started_at) &&
	    agent_container(n->agent, w->task_id, &e.actor.id) != NULL)
		watch_api_event(n, &e);
}

static void
look(struct node *n, struct container_wait *w)
{
	struct container_look now;
	const char *id;
	bool is_there =
		n->agent != NULL && agent_look(n->agent, w->task_id, &now);
	bool done;

	if (is_there)
		w->last = now;
	if (w->op == OP_CONTAINER_REMOVE) {
		done = n->agent == NULL ||
		       agent_container(n->agent, w->task_id, &id) == NULL;
		if (done)
			effect_reply(n, w->request_id, 204, NULL);
	} else if (w->op == OP_CONTAINER_WAIT) {
		done = has_waited(w, is_there);
		if (done)
			answer_code(n, w);
	} else if (w->op == OP_CONTAINER_PAUSE ||
		   w->op == OP_CONTAINER_UNPAUSE) {
		done = answer_pause(n, w, is_there);
	} else if (w->op == OP_CONTAINER_STOP || w->op == OP_CONTAINER_KILL ||
		   !w->first.standalone) {
		done = !is_there || !now.runs;
		if (done)
			effect_reply(n, w->request_id, 204, NULL);
	} else {
		done = answer_start(n, w, is_there);
	}
	if (done && w->op == OP_CONTAINER_RESTART && is_there)
		report_restart(n, w);
	if (done)
		wait_free(n, w);
}

/* Answers the requests that wait for a container's state. */
void
container_step(struct node *n)
{
	list_each_safe (it, tmp, &n->containers.list) {
		struct container_wait *w =
			container_of(it, struct container_wait, link);

		if (w->prune == NULL)
			look(n, w);
		else if (container_prune_step(n, w->prune, w->request_id))
			wait_free(n, w);
	}
}

void
container_gone(struct node *n, uint64_t request_id)
{
	list_each_safe (it, tmp, &n->containers.list) {
		struct container_wait *w =
			container_of(it, struct container_wait, link);

		if (w->request_id == request_id)
			wait_free(n, w);
	}
}

void
container_init(struct node *n)
{
	list_init(&n->containers.list);
}

void
container_fini(struct node *n)
{
	list_each_safe (it, tmp, &n->containers.list)
		wait_free(n, container_of(it, struct container_wait, link));
}

/* ---- requests ----------------------------------------------------------- */

/* Returns the container's task, or NULL after an answer. */
static const struct task *
find(struct node *n, const struct request *r, struct container_look *ret)
{
	const struct task *t = NULL;
	const char *id;

	if (n->agent != NULL)
		t = agent_container(n->agent, r->target, &id);
	if (t != NULL && agent_look(n->agent, t->head.id, ret))
		return t;
	effect_error(n, r->id, 404, "No such container: %s", r->target);
	return NULL;
}

/* Returns NULL after an answer. */
static struct container_wait *
wait_new(struct node *n, const struct request *r)
{
	struct container_wait *w;

	if (n->containers.count >= WAITS_MAX) {
		effect_error(n, r->id, 503,
			     "%d clients are already waiting for containers: "
			     "try again later",
			     WAITS_MAX);
		return NULL;
	}
	w = mem_new(sizeof(*w));
	w->request_id = r->id;
	w->op = r->op;
	list_append(&n->containers.list, &w->link);
	n->containers.count++;
	return w;
}

/* Returns false after an answer. */
static bool
wait_for(struct node *n, const struct request *r, const struct task *t,
	 const struct container_look *first)
{
	const char *condition = r->params.condition;
	struct container_wait *w = wait_new(n, r);

	if (w == NULL)
		return false;
	memcpy(w->task_id, t->head.id, strlen(t->head.id) + 1);
	w->first = *first;
	w->next_exit = str_eq(condition, "next-exit");
	w->removed = str_eq(condition, "removed");
	if (r->op == OP_CONTAINER_WAIT) /* clients wait for the header */
		effect_stream(n, r->id, STREAM_JSON, "", 0);
	return true;
}

/* Returns whether text is t as "inspect" shows it, or empty. */
static bool
is_same_time(int64_t t, const char *text)
{
	char have[TIME_TEXT_MAX];

	time_format(t, have);
	return str_empty(text) || str_eq(text, have);
}

/* The query "finished" is the end that the client knows of. */
void
container_wait(struct node *n, const struct request *r)
{
	const char *condition = r->params.condition;
	struct container_look l;
	const struct task *t = find(n, r, &l);

	if (t == NULL)
		return;
	/* A status of 0 would wrongly suggest that the task's command has
	 * succeeded. */
	if (task_is_one_off(t) && !l.runs && l.started_at == 0 &&
	    l.exit_code == 0) {
		effect_error(n, r->id, 409, "container %s has not been started",
			     r->target);
		return;
	}
	if (!is_same_time(l.finished_at, r->params.finished))
		l.finished_at = -1; /* it has ended since then */
	if (str_empty(condition) || str_eq(condition, "not-running") ||
	    str_eq(condition, "next-exit") || str_eq(condition, "removed"))
		(void)wait_for(n, r, t, &l);
	else
		effect_error(n, r->id, 400, "invalid condition: \"%.40s\"",
			     condition);
}

/* The signal and the time that the request names. Returns false after an
 * answer. */
static bool
read_how(struct node *n, const struct request *r, const char **ret_signal,
	 int64_t *ret_grace_ns)
{
	const char *signal = r->params.signal;
	const struct opt_i64 seconds = r->params.timeout_s;

	*ret_signal = signal;
	*ret_grace_ns = -1;
	if (seconds.set && seconds.v >= 0 && seconds.v < GRACE_MAX_S)
		*ret_grace_ns = seconds.v * NS_PER_S;
	if (*ret_signal == NULL || signal_number(signal) > 0)
		return true;
	effect_error(n, r->id, 400, "invalid signal: %.40s", signal);
	return false;
}

static void
refuse_ended(struct node *n, const struct request *r, const struct task *t)
{
	effect_error(n, r->id, 409, "container %s is not running%s", r->target,
		     t->standalone != NULL
			     ? ""
			     : ": its service starts another one if it needs "
			       "one");
}

static void
refuse_unknown(struct node *n, const struct request *r)
{
	effect_error(n, r->id, 409,
		     "container %s is no longer part of a cluster, and is kept "
		     "only for its files: get them with \"swarm cp\" or "
		     "\"swarm export\", and then remove it",
		     r->target);
}

/* A container that is removed at its end starts only once. */
static bool
has_had_its_start(const struct node *n, const struct task *t,
		  const struct container_look *l)
{
	const struct task_status *s = agent_status(n->agent, t->head.id);

	if (t->standalone == NULL || !t->standalone->auto_remove)
		return false;
	return (s != NULL && task_state_ended(s->state)) ||
	       (task_is_one_off(t) && (l->runs || l->started_at != 0));
}

void
container_change(struct node *n, const struct request *r)
{
	enum agent_command command = r->op == OP_CONTAINER_START ? AGENT_START
				     : r->op == OP_CONTAINER_STOP
					     ? AGENT_STOP
					     : AGENT_RESTART;
	struct container_look l;
	const struct task *t = find(n, r, &l);
	const char *signal;
	int64_t grace_ns;

	if (t == NULL || !read_how(n, r, &signal, &grace_ns))
		return;
	if (l.runs ? command == AGENT_START : command == AGENT_STOP) {
		effect_reply(n, r->id, 304, NULL);
		return;
	}
	if (l.unknown && command != AGENT_STOP) {
		refuse_unknown(n, r);
		return;
	}
	if (command != AGENT_STOP && has_had_its_start(n, t, &l)) {
		effect_error(n, r->id, 409,
			     "container %s can only run once: run a new one",
			     r->target);
		return;
	}
	if (!l.runs && t->standalone == NULL) {
		refuse_ended(n, r, t);
		return;
	}
	if (wait_for(n, r, t, &l))
		agent_command(n->agent, t->head.id, command, signal, grace_ns,
			      n->now);
}

/* As in Docker, only SIGKILL is answered after the container's end. */
void
container_kill(struct node *n, const struct request *r)
{
	struct container_look l;
	const struct task *t = find(n, r, &l);
	const char *signal;
	int64_t grace_ns;

	if (t == NULL || !read_how(n, r, &signal, &grace_ns))
		return;
	if (!l.runs) {
		refuse_ended(n, r, t);
		return;
	}
	signal = str_or(signal, SIGKILL_NAME);
	if (signal_number(signal) != signal_number(SIGKILL_NAME))
		effect_reply(n, r->id, 204, NULL);
	else if (!wait_for(n, r, t, &l))
		return;
	agent_signal(n->agent, t->head.id, signal, n->now);
}

void
container_pause(struct node *n, const struct request *r)
{
	bool freeze = r->op == OP_CONTAINER_PAUSE;
	struct container_look l;
	const struct task *t = find(n, r, &l);

	if (t == NULL)
		return;
	if (!l.is_up)
		refuse_ended(n, r, t);
	else if (l.frozen == freeze)
		effect_error(n, r->id, 409, "container %s is %s paused",
			     r->target, freeze ? "already" : "not");
	else if (wait_for(n, r, t, &l))
		agent_freeze(n->agent, t->head.id, freeze, n->now);
}

/* ---- creation and removal ------------------------------------------------ */

/* A text that may be the start of an image's ID is left to the runner. */
static bool
has_image(const struct node *n, const char *image)
{
	uint64_t key, one;

	if (n->host.images_hash == 0 || !image_ref_key(image, &key))
		return true;
	for (size_t i = 0; i + sizeof(one) <= n->host.images.len;
	     i += sizeof(one)) {
		memcpy(&one, n->host.images.p + i, sizeof(one));
		if (one == key)
			return true;
	}
	return false;
}

/* Docker's client pulls an image that is not here, and asks again. */
void
container_create(struct node *n, const struct request *r)
{
	struct service_spec spec;
	struct standalone standalone;
	const char *image;
	struct err e;

	if (!work_is_in_cluster(n)) {
		request_refuse(n, r->id);
		return;
	}
	if (standalone_read(str_or(r->body, ""), r->body_len, &n->step.arena,
			    &spec, &standalone, &e) < 0) {
		effect_error(n, r->id, 400, "%s", e.msg);
		return;
	}
	image = str_or(spec.task.container->image, "");
	if (space_level(n) == DISK_FULL)
		space_refuse(n, r->id);
	else if (has_image(n, image))
		(void)attach_ask(n, r, NULL);
	else
		effect_error(n, r->id, 404, "No such image: %s", image);
}

/* The service replaces a container that runs. */
static void
remove_of_service(struct node *n, const struct request *r, const struct task *t,
		  const struct container_look *l)
{
	const struct task_status *s = agent_status(n->agent, t->head.id);
	bool ended = s != NULL && task_state_ended(s->state);

	if (!ended && (!l->runs || !r->params.force)) {
		effect_error(n, r->id, 409,
			     "cannot remove container \"%s\": service %s %s: "
			     "scale or remove the service",
			     r->target, str_or(t->service_name, ""),
			     l->runs ? "runs it, and would replace it"
				     : "is about to start it");
		return;
	}
	if (!wait_for(n, r, t, l))
		return;
	if (l->runs)
		agent_command(n->agent, t->head.id, AGENT_STOP, SIGKILL_NAME, 0,
			      n->now);
	agent_discard(n->agent, t->head.id, n->now);
}

void
container_remove(struct node *n, const struct request *r)
{
	struct request ask = *r;
	struct container_look l;
	const struct task *t = find(n, r, &l);

	if (t == NULL)
		return;
	if (t->standalone == NULL) {
		remove_of_service(n, r, t, &l);
		return;
	}
	if (l.runs && !r->params.force) {
		effect_error(n, r->id, 409,
			     "cannot remove container \"%s\": container is "
			     "running: stop the container before removing or "
			     "force remove",
			     r->target);
		return;
	}
	if (l.runs)
		agent_command(n->agent, t->head.id, AGENT_STOP, SIGKILL_NAME, 0,
			      n->now);
	agent_drop_volumes(n->agent, t->head.id, r->params.drop_volumes);
	ask.target = t->head.id;
	if (!l.unknown)
		(void)attach_ask(n, &ask, t->head.id);
	else if (wait_for(n, r, t, &l))
		agent_discard(n->agent, t->head.id, n->now);
}

/* The name, or the restart policy. */
void
container_edit(struct node *n, const struct request *r)
{
	struct request ask = *r;
	struct container_look l;
	const struct task *t = find(n, r, &l);

	if (t != NULL && t->standalone == NULL) {
		effect_error(n, r->id, 409,
			     "cannot %s container \"%s\": service %s %s",
			     r->op == OP_CONTAINER_RENAME ? "rename" : "update",
			     r->target, str_or(t->service_name, ""),
			     r->op == OP_CONTAINER_RENAME
				     ? "determines the names of its containers"
				     : "determines its settings: update the "
				       "service instead");
	} else if (t != NULL && l.unknown) {
		refuse_unknown(n, r);
	} else if (t != NULL) {
		ask.target = t->head.id;
		(void)attach_ask(n, &ask, t->head.id);
	}
}

void
container_prune(struct node *n, const struct request *r)
{
	struct container_prune *p = container_prune_new(n, r);
	struct container_wait *w = p != NULL ? wait_new(n, r) : NULL;

	if (w != NULL)
		w->prune = p;
	else
		container_prune_free(p);
}
