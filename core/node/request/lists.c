/*
 * lists.c - answers that list many objects. If a node wrote ten
 * thousand services for each of twenty clients in one step, it would send no
 * heartbeats for seconds and lose leadership. Therefore long lists are written
 * piece by piece, one piece per step, and one list after the other. Short lists
 * are answered immediately.
 */

#include "core/base/mem.h"
#include "core/node/request/request.h"

struct long_list {
	struct list link;
	struct waiter *asked; /* the request */
	struct control_page page;
	struct buf body;
};

static void
long_list_free(struct node *n, struct long_list *l)
{
	list_remove(&l->link);
	control_page_fini(&l->page);
	buf_fini(&l->body);
	waiter_free(n, l->asked);
	mem_free(l);
}

/* Only the first list keeps what was written so far. The others start again
 * when it is their turn, so that they need memory for their request only. */
void
lists_add(struct node *n, const struct request *r, struct control_page *page,
	  struct buf *body)
{
	struct long_list *l = mem_new(sizeof(*l));

	l->asked = waiter_new(n, r);
	l->page.piece = page->piece;
	if (list_empty(&n->lists)) {
		l->page = *page;
		l->body = *body;
		*page = (struct control_page){ 0 };
		*body = (struct buf){ 0 };
	}
	list_append(&n->lists, &l->link);
}

/* Returns true if the node was the leader when the request arrived and no
 * longer is. */
static bool
is_lost(const struct node *n, const struct long_list *l)
{
	return op_is_for_leader(l->asked->request.op) && n->controllers == NULL;
}

static void
ask_again(struct node *n, struct long_list *l)
{
	uint64_t id = l->asked->request.id;
	struct waiter *again = l->asked;

	if ((id & REQUEST_FOREIGN) != 0)
		waiter_free(n, again);
	l->asked = NULL;
	request_again(n, id, (id & REQUEST_FOREIGN) != 0 ? NULL : again, false);
}

static void
give(struct node *n, struct long_list *l, int status)
{
	const struct request *r = &l->asked->request;

	if (op_is_for_leader(r->op) && n->phase == NODE_MANAGER)
		consensus_reply(n, r, status, &l->body);
	else
		effect_reply(n, r->id, status, &l->body);
}

void
lists_step(struct node *n)
{
	struct control_reply reply;
	struct long_list *l;

	if (list_empty(&n->lists))
		return;
	l = container_of(n->lists.next, struct long_list, link);
	if (is_lost(n, l)) {
		ask_again(n, l);
		long_list_free(n, l);
		return;
	}
	/* The next piece is appended to the body. An error replaces it, for
	 * example if an object named in a filter was deleted. */
	reply = (struct control_reply){ .body = l->body };
	l->body = (struct buf){ 0 };
	request_control(n, &l->asked->request, NULL, &l->page, &reply);
	l->body = reply.body;
	reply.body = (struct buf){ 0 };
	if (reply.status != 200 || !control_page_is_open(&l->page)) {
		give(n, l, reply.status);
		long_list_free(n, l);
	}
	control_reply_fini(&reply);
}

uint64_t
lists_deadline(const struct node *n)
{
	return list_empty(&n->lists) ? UINT64_MAX : n->now.mono_ms;
}

void
lists_gone(struct node *n, uint64_t request_id)
{
	list_each_safe (it, tmp, &n->lists) {
		struct long_list *l = container_of(it, struct long_list, link);

		if (l->asked->request.id == request_id)
			long_list_free(n, l);
	}
}

void
lists_init(struct node *n)
{
	list_init(&n->lists);
}

void
lists_fini(struct node *n)
{
	while (!list_empty(&n->lists))
		long_list_free(
			n, container_of(n->lists.next, struct long_list, link));
}
