/*
 * overview.c - long polling. The web console shows changes immediately, because
 * its requests for changes (core/api/overview.c) wait here until something has
 * changed. The wait is short, because the reachability of managers is not in
 * the tables. The requests of a client that follows a deployment also wait
 * here, and are reevaluated at short intervals.
 */
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/node/request/request.h"
#include "core/protocol/deployment.h"

#define WAITS_MAX 1000
#define WAIT_MS 2000

struct overview_wait {
	struct list link;
	struct waiter *asked; /* the request */
	uint64_t since, until_ms;
	uint64_t left_ms; /* of its wait, after until_ms */
};

static void
wait_free(struct node *n, struct overview_wait *w)
{
	list_remove(&w->link);
	n->overviews.count--;
	waiter_free(n, w->asked);
	mem_free(w);
}

/* The tables get the change that follows the last applied one. */
void
overview_changes(struct node *n, const struct changes *changes)
{
	for (size_t i = 0; i < changes->count; i++) {
		enum object_type type = changes->v[i].type;

		if (type == OBJECT_NODE || type == OBJECT_SERVICE ||
		    type == OBJECT_TASK)
			n->overviews.changed = n->disk.applied + 1;
	}
}

static struct overview_wait *
wait_new(struct node *n, const struct request *r, uint64_t since, uint64_t ms)
{
	struct overview_wait *w = mem_new(sizeof(*w));

	w->asked = waiter_new(n, r);
	w->since = since;
	w->until_ms = n->now.mono_ms + ms;
	list_append(&n->overviews.list, &w->link);
	n->overviews.count++;
	return w;
}

bool
overview_postpone(struct node *n, const struct request *r, uint64_t ms)
{
	const uint64_t wait_ms =
		min_u64(r->params.wait_ms.v, DEPLOYMENT_WAIT_MS_MAX);

	if (ms == 0 || !r->params.wait_ms.set ||
	    n->overviews.count >= WAITS_MAX)
		return false;
	wait_new(n, r, UINT64_MAX, ms)->left_ms =
		wait_ms - min_u64(wait_ms, ms);
	return true;
}

bool
overview_waits(struct node *n, const struct request *r)
{
	const struct opt_u64 since = r->params.since_index;

	if (!r->params.waits || !since.set || since.v < n->overviews.changed ||
	    n->overviews.count >= WAITS_MAX)
		return false;
	(void)wait_new(n, r, since.v, WAIT_MS);
	return true;
}

static void
answer(struct node *n, struct overview_wait *w)
{
	struct request *r = &w->asked->request;

	r->params.waits = false;
	r->params.wait_ms = w->left_ms > 0 && n->controllers != NULL
				    ? (struct opt_u64){ true, w->left_ms }
				    : (struct opt_u64){ 0 };
	if (n->controllers != NULL)
		request_decide(n, r, NULL);
	else /* this manager is not the leader any more */
		request_again(n, r->id,
			      (r->id & REQUEST_FOREIGN) != 0 ? NULL
							     : waiter_new(n, r),
			      false);
	wait_free(n, w);
}

void
overview_step(struct node *n)
{
	list_each_safe (it, tmp, &n->overviews.list) {
		struct overview_wait *w =
			container_of(it, struct overview_wait, link);

		if (w->since < n->overviews.changed ||
		    w->until_ms <= n->now.mono_ms || n->controllers == NULL)
			answer(n, w);
	}
}

uint64_t
overview_deadline(const struct node *n)
{
	uint64_t at = UINT64_MAX;

	list_each (it, &n->overviews.list)
		at = min_u64(
			at,
			container_of(it, struct overview_wait, link)->until_ms);
	return at;
}

void
overview_gone(struct node *n, uint64_t request_id)
{
	list_each_safe (it, tmp, &n->overviews.list) {
		struct overview_wait *w =
			container_of(it, struct overview_wait, link);

		if (w->asked->request.id == request_id)
			wait_free(n, w);
	}
}

void
overview_init(struct node *n)
{
	list_init(&n->overviews.list);
}

void
overview_fini(struct node *n)
{
	list_each_safe (it, tmp, &n->overviews.list)
		wait_free(n, container_of(it, struct overview_wait, link));
}
