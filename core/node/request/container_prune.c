/* container_prune.c - see container_prune.h. */
#include "core/node/request/container_prune.h"

#include "core/base/json.h"
#include "core/base/mem.h"
#include "core/node/request/request.h"

#define PARALLEL_MAX 16

struct container_prune {
	struct arena arena;
	/* An id becomes NULL if the container runs again, and so stays. */
	struct ended_containers ended;
	uint32_t done, begun;	  /* how many of them, from the first on */
	bool local[PARALLEL_MAX]; /* results of begin() for those between */
};

static void
choose(struct ended_containers *all, const struct filters *f, int64_t until_ns)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < all->count; i++)
		if (all->v[i].created_at <= until_ns &&
		    filters_prune_labels(f, &all->v[i].labels))
			all->v[count++] = all->v[i];
	all->count = count;
}

struct container_prune *
container_prune_new(struct node *n, const struct request *r)
{
	static const char *const allowed[] = { "until", "label", "label!",
					       NULL };
	struct container_prune *p;
	struct filters f;
	int64_t until_ns;
	struct err e;

	if (filters_read(r->params.filters, allowed, &n->step.arena, &f, &e) <
		    0 ||
	    filters_until(&f, n->now.wall_ns, &until_ns, &e) < 0) {
		effect_error(n, r->id, 400, "%s", e.msg);
		return NULL;
	}
	p = mem_new(sizeof(*p));
	arena_init(&p->arena);
	if (n->agent != NULL)
		p->ended = agent_ended(n->agent, &p->arena);
	choose(&p->ended, &f, until_ns);
	return p;
}

void
container_prune_free(struct container_prune *p)
{
	if (p == NULL)
		return;
	arena_fini(&p->arena);
	mem_free(p);
}

/* Returns false if the container is gone. */
static bool
look(const struct node *n, const struct ended_container *c,
     struct container_look *ret)
{
	const char *id;

	return n->agent != NULL &&
	       agent_container(n->agent, c->task_id, &id) != NULL &&
	       agent_look(n->agent, c->task_id, ret);
}

/* Returns true if the agent removes the container without the leader. */
static bool
begin(struct node *n, struct ended_container *c)
{
	struct request ask = { .op = OP_CONTAINER_REMOVE,
			       .target = c->task_id };
	struct container_look l;

	if (!look(n, c, &l))
		return false;
	if (l.runs) {
		c->id = NULL;
		return false;
	}
	if (l.standalone && !l.unknown) {
		(void)attach_ask(n, &ask, c->task_id); /* or it stays */
		return false;
	}
	agent_discard(n->agent, c->task_id, n->now);
	return true;
}

static void
answer(struct node *n, const struct container_prune *p, uint64_t request_id)
{
	owned(buf_fini) struct buf body = { 0 };
	struct json w = { .out = &body };

	json_open(&w, '{');
	json_put_open(&w, "ContainersDeleted", '[');
	for (uint32_t i = 0; i < p->ended.count; i++)
		if (p->ended.v[i].id != NULL)
			json_str(&w, p->ended.v[i].id);
	json_close(&w, ']');
	json_put_i64(&w, "SpaceReclaimed", 0);
	json_close(&w, '}');
	effect_reply(n, request_id, 200, &body);
}

bool
container_prune_step(struct node *n, struct container_prune *p,
		     uint64_t request_id)
{
	for (; p->done < p->ended.count; p->done++) {
		const struct ended_container *c = &p->ended.v[p->done];
		struct container_look l;

		for (; p->begun < p->ended.count &&
		       p->begun - p->done < PARALLEL_MAX;
		     p->begun++)
			p->local[p->begun % PARALLEL_MAX] =
				begin(n, &p->ended.v[p->begun]);
		if (attach_is_open(n, c->task_id))
			return false;
		if (c->id == NULL || !look(n, c, &l))
			continue;
		if (p->local[p->done % PARALLEL_MAX])
			return false;
		effect_error(n, request_id, 503,
			     "cannot remove container %.12s: the leader did "
			     "not confirm it; \"swarm rm %.12s\" retries and "
			     "shows the reason",
			     c->id, c->id);
		return true;
	}
	answer(n, p, request_id);
	return true;
}
