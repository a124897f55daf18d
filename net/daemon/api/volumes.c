/* volumes.c - requests about the volumes of this host. */
#include <errno.h>

#include "core/api/compose_client.h"
#include "exec/mount/volumes_api.h"
#include "net/daemon/api/api.h"
#include "core/base/str.h"
#include "net/daemon/api/background.h"
#include "core/base/mem.h"

static bool
is_needed(void *ctx, const char *name)
{
	return node_volume_is_needed(((struct daemon *)ctx)->node, name);
}

static bool
is_protected(void *ctx, const char *name)
{
	return node_volume_is_protected(((struct daemon *)ctx)->node, name);
}

static bool
is_mounted(void *ctx, const char *name)
{
	return node_volume_is_mounted(((struct daemon *)ctx)->node, name);
}

static bool
is_of_stack(void *ctx, const struct kvs *labels)
{
	const struct state *state = node_state(((struct daemon *)ctx)->node);

	return state != NULL && compose_client_stack(state, labels) != NULL;
}

static void
on_changed(void *ctx, const struct volume_fact *f)
{
	struct volume_result r = { .kind = f->role == COPY_LIVE
						   ? RESULT_CREATED
						   : RESULT_REMOVED };
	struct volume_fact copy = *f;

	r.report.facts.v = &copy;
	r.report.facts.count = 1;
	inbox_add(&((struct daemon *)ctx)->inbox, EVENT_VOLUMES, .volumes = &r);
}

struct volumes_host
api_volumes_host(struct daemon *d, struct arena *a)
{
	struct volumes_host h = {
		d->options.root,	  .is_member = node_id(d->node) != NULL,
		.is_needed = is_needed,	  .is_protected = is_protected,
		.is_mounted = is_mounted, .is_of_stack = is_of_stack,
		.changed = on_changed,	  .ctx = d
	};

	node_volumes_used(d->node, a, &h.used);
	return h;
}

bool
api_is_for_here(struct daemon *d, const struct request *r)
{
	const char *node = r->params.node;

	if (str_empty(node) || str_eq(node, node_id(d->node)))
		return true;
	api_refuse(d, r->id, 404,
		   "node %.100s is not known here: ask a manager", node);
	return false;
}

bool
api_volume_archive(struct daemon *d, const struct request *r, struct arena *a,
		   struct volume_import *ret)
{
	struct volumes_host h = api_volumes_host(d, a);
	struct err e;
	int code;

	if (!api_is_for_here(d, r))
		return false;
	code = volumes_for_archive(&h, r, a, ret, &e);
	if (code < 0)
		api_refuse(d, r->id,
			   code == -ENOENT   ? 404
			   : code == -EINVAL ? 400
					     : 409,
			   "%s", e.msg);
	return code == 0;
}

/* A comparison may read gigabytes. */
struct comparison {
	struct daemon *d;
	struct arena arena;
	struct request request;
	struct buf body;
	int status; /* 0: there was no thread */
};

static void
compare(void *ctx)
{
	struct comparison *c = ctx;

	c->status = volumes_answer(
		&(struct volumes_host){ .root = c->d->options.root },
		&c->request, &c->body);
}

static void
on_compared(void *ctx)
{
	struct comparison *c = ctx;

	if (c->status == 0)
		api_refuse(c->d, c->request.id, 503,
			   "the daemon cannot start a thread: try again");
	else
		http_reply(c->d->http, c->request.id, c->status, HTTP_JSON,
			   c->body.p, c->body.len);
	buf_fini(&c->body);
	arena_fini(&c->arena);
	mem_free(c);
}

static void
start_comparison(struct daemon *d, const struct request *r)
{
	struct comparison *c = mem_new(sizeof(*c));

	c->d = d;
	request_copy(r, &c->arena, &c->request);
	background_run(d, compare, on_compared, c);
}

void
api_volumes(struct daemon *d, const struct request *r)
{
	owned(arena_fini) struct arena a = { 0 };
	owned(buf_fini) struct buf body = { 0 };
	struct volumes_host h;
	int status;

	if (r->op == OP_VOLUME_PRUNE) {
		api_prune_volumes(d, r);
		return;
	}
	if (!api_is_for_here(d, r))
		return;
	if (r->op == OP_FOLDER_COMPARE) {
		start_comparison(d, r);
		return;
	}
	h = api_volumes_host(d, &a);
	if (node_volume_ignores_history(d->node, r))
		h.used = (struct kvs){ 0 };
	status = volumes_answer(&h, r, &body);
	http_reply(d->http, r->id, status, body.len > 0 ? HTTP_JSON : NULL,
		   body.p, body.len);
}
