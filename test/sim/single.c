/*
 * single.c - users who create, start, stop and remove containers without a
 * service, through the API of a host. Whatever happens to the managers and to
 * that host's membership, the files of one stay until its removal is asked for.
 */
#include <stdio.h>
#include <string.h>

#include "core/base/str.h"
#include "core/node/node_impl.h"
#include "test/sim/sim.h"

static void
on_done(struct world *w, void *ctx, uint64_t arg, const struct answer *a)
{
	(void)w, (void)ctx, (void)arg, (void)a;
}

static void
create(struct host *h)
{
	char body[100];

	snprintf(body, sizeof(body),
		 "{\"Image\":\"img:%d\",\"HostConfig\":{\"RestartPolicy\":{"
		 "\"Name\":\"%s\"}}}",
		 (int)dice(h->w, IMAGES), dice(h->w, 3) == 0 ? "always" : "no");
	(void)ask(h, &(struct question){ .op = OP_CONTAINER_CREATE,
					 .body = body,
					 .fn = on_done });
}

/* The client of a removal may not hear that it worked. */
static void
change(struct host *h, struct container *c)
{
	static const enum op ops[] = { OP_CONTAINER_START, OP_CONTAINER_START,
				       OP_CONTAINER_STOP, OP_CONTAINER_REMOVE };
	char id[sizeof(c->task_id)];
	const struct question q = { .op = ops[dice(h->w, ARRAY_LEN(ops))],
				    .target = id,
				    .query = { { "force", "1" } },
				    .query_count = 1,
				    .fn = on_done };

	if (c->todo_count > 0)
		return;
	memcpy(id, c->task_id, sizeof(id));
	if (q.op == OP_CONTAINER_REMOVE)
		buf_printf(&h->w->removals, "%s ", id);
	(void)ask(h, &q);
}

void
single_some(struct world *w)
{
	struct host *h = &w->hosts[dice(w, (uint64_t)w->host_count)];
	uint64_t chosen = dice(w, 3);

	if (!host_answers(h) || w->leaving)
		return;
	for (size_t i = 0; i < h->container_count; i++) {
		if (h->containers[i].single && chosen-- == 0) {
			change(h, &h->containers[i]);
			return;
		}
	}
	create(h);
}

/* A container has its user's files from the time that it is first asked to
 * start. */
void
single_check_order(struct host *h, struct container *c,
		   const struct runner_order *o)
{
	c->precious |= o->verb == RUNNER_START && c->single;
	if (o->verb == RUNNER_REMOVE && !o->keep_files && c->precious &&
	    strstr(buf_cstr(&h->w->removals), c->task_id) == NULL)
		world_fail(h->w,
			   "kept files: %s deletes the files of %s, and nobody "
			   "has asked",
			   h->name, c->task_id);
}

/* Its user sees it, whether or not the managers know it. */
const char *
single_rest(const struct host *h, const struct container *c,
	    const struct state *st, char *why, size_t size)
{
	const struct task *t = state_get(st, OBJECT_TASK, c->task_id);
	struct container_found found;

	snprintf(why, size, "%s: the container %s is in phase %d, and is %s",
		 h->name, c->task_id, c->phase,
		 t == NULL ? "no cluster's" : "not listed");
	if (!node_container(h->node, c->task_id, &found))
		return why;
	return t == NULL && c->phase != RUNNER_PHASE_FILES ? why : NULL;
}
