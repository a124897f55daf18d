/* container_list.c - GET /containers/json: filters, limit and order. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "core/agent/container_impl.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/model/naming.h"
#include "core/protocol/pattern.h"

/* A parsed request. All but the patterns is borrowed or in the arena. */
struct query {
	const struct agent *agent;
	struct agent_tasks others;
	struct filters f;
	struct patterns *names, *ids;
	const struct local_task *before, *since; /* NULL: no such filter */
	uint64_t limit;				 /* 0: no limit */
	bool stopped;				 /* stopped containers too */
	bool system; /* system tasks instead of the others */
};

/* Newest first, as in docker ps. */
static int
by_age(const void *x, const void *y)
{
	const struct local_task *a = *(const struct local_task *const *)x;
	const struct local_task *b = *(const struct local_task *const *)y;
	int64_t at = container_created_at(a), bt = container_created_at(b);

	if (at != bt)
		return at > bt ? -1 : 1;
	return strcmp(a->id, b->id);
}

/* ---- parsing the request ------------------------------------------------ */

static int
check_words(const struct filters *f, const char *key, const char *const *words,
	    struct err *e)
{
	const struct strings *v = filters_get(f, key);

	for (uint32_t i = 0; v != NULL && i < v->count; i++) {
		size_t k = 0;

		while (words[k] != NULL && !str_eq(words[k], v->v[i]))
			k++;
		if (words[k] == NULL)
			return err_set(e, -EINVAL, "invalid filter '%s=%.60s'",
				       key, v->v[i]);
	}
	return 0;
}

static int
check_ports(const struct filters *f, const char *key, struct err *e)
{
	const struct strings *v = filters_get(f, key);
	struct port_range range;

	for (uint32_t i = 0; v != NULL && i < v->count; i++)
		if (!port_range_read(v->v[i], &range))
			return err_set(e, -EINVAL,
				       "invalid filter '%s=%.60s': want a port "
				       "as 80, 80/udp or 8000-8100/tcp",
				       key, v->v[i]);
	return 0;
}

static int
check_exited(const struct filters *f, struct err *e)
{
	const struct strings *v = filters_get(f, "exited");
	int64_t code;

	for (uint32_t i = 0; v != NULL && i < v->count; i++)
		if (!str_to_i64(v->v[i], &code))
			return err_set(e, -EINVAL,
				       "invalid filter 'exited=%.60s': want an "
				       "exit status",
				       v->v[i]);
	return 0;
}

static int
read_mark(const struct query *q, const char *key, const struct local_task **ret,
	  struct err *e)
{
	const struct strings *v = filters_get(&q->f, key);

	if (v == NULL)
		return 0;
	*ret = container_find(q->agent, v->v[v->count - 1]);
	if (*ret == NULL)
		return err_set(e, -ENOENT, "No such container: %.80s",
			       v->v[v->count - 1]);
	return 0;
}

static int
read_filters(struct query *q, const char *text, struct arena *a, struct err *e)
{
	static const char *const allowed[] = {
		"ancestor", "before", "exited",	 "expose",
		"health",   "id",     "is-task", "isolation",
		"label",    "name",   "network", "publish",
		"since",    "status", "volume",	 NULL
	};
	static const char *const states[] = { "created", "restarting",
					      "running", "removing",
					      "paused",	 "exited",
					      "dead",	 NULL };
	static const char *const healths[] = { "none", "starting", "healthy",
					       "unhealthy", NULL };
	static const char *const truths[] = { "true", "false", "1", "0", NULL };
	int r = filters_read(text, allowed, a, &q->f, e);

	if (r == 0)
		r = check_words(&q->f, "status", states, e);
	if (r == 0)
		r = check_words(&q->f, "health", healths, e);
	if (r == 0)
		r = check_words(&q->f, "is-task", truths, e);
	if (r == 0)
		r = check_exited(&q->f, e);
	if (r == 0)
		r = check_ports(&q->f, "publish", e);
	if (r == 0)
		r = check_ports(&q->f, "expose", e);
	if (r == 0)
		r = read_mark(q, "before", &q->before, e);
	if (r == 0)
		r = read_mark(q, "since", &q->since, e);
	return r;
}

/* ---- filters ------------------------------------------------------------ */

/* Docker matches the name with its leading slash and without. */
static bool
name_passes(const struct query *q, const struct local_task *lt)
{
	owned(buf_fini) struct buf name = { 0 };

	buf_printf(&name, "/%s", str_or(lt->r.name, ""));
	return patterns_match(q->names, buf_cstr(&name)) ||
	       patterns_match(q->names, buf_cstr(&name) + 1);
}

static bool
exit_passes(const struct query *q, const struct local_task *lt)
{
	const struct strings *v = filters_get(&q->f, "exited");
	int64_t code;

	for (uint32_t i = 0; v != NULL && i < v->count; i++)
		if (str_eq(container_state(lt), "exited") &&
		    str_to_i64(v->v[i], &code) &&
		    code == lt->r.container.exit_code)
			return true;
	return v == NULL;
}

/* "publish" and "expose" are one filter: one port that matches either is
 * enough. */
static bool
ports_pass(const struct query *q, const struct local_task *lt)
{
	static const char *const keys[] = {
		[PORT_PUBLISHED] = "publish", [PORT_EXPOSED] = "expose"
	};
	bool asked = false;

	for (int side = PORT_PUBLISHED; side <= PORT_EXPOSED; side++) {
		const struct strings *v = filters_get(&q->f, keys[side]);

		for (uint32_t i = 0; v != NULL && i < v->count; i++) {
			struct port_range range;

			asked = true;
			if (port_range_read(v->v[i], &range) &&
			    container_has_port(lt, (enum port_side)side,
					       &range))
				return true;
		}
	}
	return !asked;
}

static bool
network_passes(const struct query *q, const struct local_task *lt)
{
	const struct strings *v = filters_get(&q->f, "network");

	for (uint32_t i = 0; v != NULL && i < v->count; i++)
		if (container_is_on(q->agent, lt, v->v[i]))
			return true;
	return v == NULL;
}

/* Matches the volume's name, its source on this host, or its mount point. */
static bool
volume_passes(const struct query *q, const struct local_task *lt)
{
	const struct container_spec *c = container_spec_of(lt);

	for (uint32_t i = 0; i < c->mounts.count; i++)
		if (filters_match(&q->f, "volume", c->mounts.v[i].source) ||
		    filters_match(&q->f, "volume", c->mounts.v[i].target))
			return true;
	return filters_get(&q->f, "volume") == NULL;
}

/* Matches an image ID or the start of one, with or without "sha256:". */
static bool
is_id_of(const char *text, const char *id)
{
	const char *hex = strchr(str_or(id, ""), ':');

	return !str_empty(text) && !str_empty(id) &&
	       (str_starts(id, text) ||
		(hex != NULL && str_starts(hex + 1, text)));
}

/* "web" matches "web:latest" and no other tag. */
static bool
is_name_of(const char *text, const char *image, struct arena *a)
{
	struct image_ref want, have;
	struct err e;

	return image_ref_parse(text, a, &want, &e) == 0 &&
	       image_ref_parse(str_or(image, ""), a, &have, &e) == 0 &&
	       str_eq(want.domain, have.domain) &&
	       str_eq(want.path, have.path) &&
	       (want.digest != NULL ? str_eq(want.digest, have.digest)
				    : str_eq(want.tag, have.tag));
}

static bool
image_passes(const struct query *q, const struct local_task *lt)
{
	const struct strings *v = filters_get(&q->f, "ancestor");
	struct arena a;
	bool ok = v == NULL;

	arena_init(&a);
	for (uint32_t i = 0; !ok && i < v->count; i++)
		ok = is_id_of(v->v[i], container_image_of(lt)->id) ||
		     is_name_of(v->v[i], container_spec_of(lt)->image, &a);
	arena_fini(&a);
	return ok;
}

static bool
labels_pass(const struct query *q, const struct local_task *lt)
{
	struct arena arena;
	struct kvs labels;
	bool ok;

	arena_init(&arena);
	labels = addresses_labels(q->agent, lt, &arena);
	ok = filters_match_labels(&q->f, "label", &labels);
	arena_fini(&arena);
	return ok;
}

static bool
passes(const struct query *q, const struct local_task *lt)
{
	const char *health = lt->health.state == HEALTH_NONE
				     ? "none"
				     : health_name(lt->health.state);

	return container_is_shown(lt) &&
	       q->system != str_empty(lt->task->system) &&
	       (q->stopped || container_is_listed(lt)) &&
	       (q->before == NULL || by_age(&lt, &q->before) > 0) &&
	       (q->since == NULL || by_age(&lt, &q->since) < 0) &&
	       filters_match(&q->f, "status", container_state(lt)) &&
	       filters_match(&q->f, "health", health) &&
	       (filters_match(&q->f, "is-task",
			      standalone_is(lt) ? "false" : "true") ||
		filters_match(&q->f, "is-task",
			      standalone_is(lt) ? "0" : "1")) &&
	       patterns_match(q->ids, lt->r.container_id) &&
	       name_passes(q, lt) && exit_passes(q, lt) && ports_pass(q, lt) &&
	       network_passes(q, lt) && volume_passes(q, lt) &&
	       image_passes(q, lt) && labels_pass(q, lt);
}

/* ---- the list ----------------------------------------------------------- */

/* A task with a health check runs only while it is healthy. */
bool
container_of_remote(const struct agent *a, const struct task *t,
		    struct arena *arena, struct local_task *ret)
{
	if (t == NULL || t->status.state != TASK_RUNNING ||
	    t->status.container == NULL || t->spec.container == NULL ||
	    str_empty(t->service_id) || str_eq(t->node_id, a->node_id))
		return false;
	*ret = (struct local_task){
		.r = { .phase = PHASE_RUNNING,
		       .container_id = t->status.container->container_id,
		       .name = task_name(t, arena),
		       .ports = { t->status.ports.ports.v,
				  t->status.ports.ports.count },
		       .started_at = t->running_at,
		       .ordered = true },
		.id = arena_strdup(arena, t->head.id),
		.task = t,
		.health.state = str_empty(t->status.health) ? HEALTH_NONE
							    : HEALTH_HEALTHY,
	};
	return container_is_shown(ret);
}

static void
put_list(const struct query *q, const struct request *r, struct now now,
	 struct buf *body)
{
	const struct agent *a = q->agent;
	const struct local_task **v =
		mem_new_array(a->count + q->others.count + 1, sizeof(*v));
	owned(arena_fini) struct arena arena = { 0 };
	struct local_task remote;
	struct json w = { .out = body };
	size_t count = 0;

	for (size_t i = 0; i < a->count; i++)
		if (passes(q, a->tasks[i]))
			v[count++] = a->tasks[i];
	for (size_t i = 0; i < q->others.count; i++)
		if (container_of_remote(a, q->others.v[i], &arena, &remote) &&
		    passes(q, &remote))
			v[count++] = arena_dup(&arena, &remote, sizeof(remote));
	qsort(v, count, sizeof(*v), by_age);
	json_open(&w, '[');
	for (size_t i = 0; i < count && (q->limit == 0 || i < q->limit); i++)
		container_put_row(&w, a, v[i], r, now);
	json_close(&w, ']');
	mem_free(v);
}

int
agent_containers_with(const struct agent *a, const struct request *r,
		      struct agent_tasks tasks, struct now now,
		      struct buf *body)
{
	struct query q = { .agent = a, .others = tasks };
	struct arena arena;
	struct err e;
	int code, status = 200;

	arena_init(&arena);
	q.limit = r->params.limit.v > 0 ? (uint64_t)r->params.limit.v : 0;
	code = read_filters(&q, r->params.filters, &arena, &e);
	if (code == 0) {
		q.stopped = r->params.all || q.limit > 0 ||
			    filters_get(&q.f, "status") != NULL;
		q.system = r->params.system;
		q.names = patterns_new(filters_get(&q.f, "name"));
		q.ids = patterns_new(filters_get(&q.f, "id"));
		put_list(&q, r, now, body);
		patterns_free(q.names);
		patterns_free(q.ids);
	} else {
		status = container_refuse(body, code == -ENOENT ? 404 : 400,
					  e.msg);
	}
	arena_fini(&arena);
	return status;
}
