/* api.c - see api.h. */
#include "net/daemon/api/api.h"

#include <stdarg.h>
#include <unistd.h>

#include "core/api/rights/rights.h"
#include "core/base/str.h"
#include "exec/os/log.h"
#include "net/daemon/api/pending.h"
#include "net/daemon/api/dir_size.h"
#include "net/daemon/api/tcp_listener.h"
#include "net/daemon/cluster.h"
#include "net/daemon/docker_socket.h"
#include "net/daemon/image_load.h"

#define PROGRESS_QUEUE_MAX 262144 /* bytes that a client has not read */

/* ---- answers ------------------------------------------------------------- */

void
api_refuse(struct daemon *d, uint64_t request_id, int status, const char *fmt,
	   ...)
{
	owned(arena_fini) struct arena a = { 0 };
	owned(buf_fini) struct buf body = { 0 };
	va_list ap;

	va_start(ap, fmt);
	http_put_message(&body, arena_vprintf(&a, fmt, ap));
	va_end(ap);
	http_reply(d->http, request_id, status, HTTP_JSON, body.p, body.len);
}

void
api_progress(struct daemon *d, uint64_t request_id,
	     const struct image_report *r)
{
	owned(buf_fini) struct buf line = { 0 };

	if ((r->news == NEWS_DOWNLOADING || r->news == NEWS_PUSHING) &&
	    http_is_behind(d->http, request_id, PROGRESS_QUEUE_MAX))
		return;
	image_report_put(r, &line);
	(void)http_stream(d->http, request_id, HTTP_JSON, buf_cstr(&line),
			  line.len);
}

bool
api_find_container(struct daemon *d, const struct request *r,
		   struct container_found *ret)
{
	if (node_container(d->node, r->target, ret))
		return true;
	api_refuse(d, r->id, 404, "No such container: %.100s", r->target);
	return false;
}

void
api_hand_over(struct daemon *d, struct child_config config, int client)
{
	struct err e;

	if (client < 0)
		return;
	config.out_fd = client;
	config.detached = true;
	if (child_start(&d->children, &config, NULL, &e) < 0)
		log_print(LOG_WARN, "%s", e.msg);
	(void)close(client);
}

/* The answers to --init and --join have no client and go to the log. */
void
api_reply(struct daemon *d, const struct effect *f)
{
	if ((f->request_id & REQUEST_SHARE) != 0)
		image_question_answer(d, f);
	else if (f->request_id != REQUEST_FIRST)
		http_reply(d->http, f->request_id, f->status, HTTP_JSON,
			   f->body, f->body_len);
	else if (f->status == 200)
		log_print(LOG_INFO, "this node is in a swarm");
	else
		log_print(LOG_WARN, "not in a swarm yet, trying again: %.*s",
			  (int)f->body_len - (f->body_len > 0 &&
					      f->body[f->body_len - 1] == '\n'),
			  f->body);
}

void
api_stream(struct daemon *d, const struct effect *f)
{
	static const char *const types[] = {
		[STREAM_JSON] = HTTP_JSON,
		[STREAM_FRAMES] = HTTP_FRAME_STREAM,
		[STREAM_RAW] = HTTP_RAW_STREAM,
	};
	bool fits = http_stream(d->http, f->request_id, types[f->stream],
				f->body, f->body_len);

	if (f->stream != STREAM_JSON) {
		if (http_is_behind(d->http, f->request_id, LOG_QUEUE_MAX))
			inbox_add(&d->inbox, EVENT_STREAM_FULL,
				  .request_id = f->request_id);
		return;
	}
	if (fits)
		return;
	/* A client that does not read events is disconnected. */
	http_stream_end(d->http, f->request_id);
	inbox_add(&d->inbox, EVENT_REQUEST_GONE, .request_id = f->request_id);
}

/* ---- requests ------------------------------------------------------------ */

static void
queue_request(struct daemon *d, const struct request *r)
{
	inbox_add(&d->inbox, EVENT_REQUEST, .request = r);
}

/* The function that takes the requests of each part. The HTTP server answers
 * its own. */
static void (*const parts[])(struct daemon *d, const struct request *r) = {
	[OP_AT_CONTROL] = api_pin_first,
	[OP_AT_NODE] = queue_request,
	[OP_AT_IMAGES] = api_images,
	[OP_AT_VOLUMES] = api_volumes,
	[OP_AT_USAGE] = api_disk_usage,
	[OP_AT_UPLOAD] = api_image_upload,
	[OP_AT_PULL] = api_image_pull,
	[OP_AT_REGISTRY] = api_registry_query,
	[OP_AT_SEND] = api_image_send,
	[OP_AT_EXEC] = api_exec,
	[OP_AT_CONTAINER] = api_container,
	[OP_AT_METRICS] = api_metrics,
	[OP_AT_FILES] = api_files,
};
_Static_assert(ARRAY_LEN(parts) == OP_AT_SERVER, "a part takes no requests");

static const char *
swarm_state(void *ctx)
{
	struct daemon *d = ctx;

	return node_swarm_state(d->node);
}

static int
on_admit(void *ctx, struct request *r, struct arena *a, struct err *e)
{
	return api_admit(ctx, r, a, e);
}

static bool
on_filter(void *ctx, const struct request *r, struct bytes body,
	  struct buf *ret)
{
	const struct daemon *d = ctx;

	if (!rights_need_filter(r))
		return false;
	if (rights_filter(node_state(d->node), r, body, ret) < 0)
		buf_clear(ret);
	return true;
}

static void
on_answered(void *ctx, const struct request *r, int status, struct bytes body)
{
	api_audit(ctx, r, status, body);
}

static void
on_request(void *ctx, const struct request *r)
{
	struct daemon *d = ctx;
	const struct op_row *row = op_row(r->op);
	struct err e;

	if (api_proxy_request(d, r))
		return;
	if (r->params.docker_socket && str_eq(swarm_state(d), "inactive") &&
	    docker_socket_keep(d, &e) < 0) {
		api_refuse(d, r->id, 409, "%s", e.msg);
		return;
	}
	if (row->enters_swarm)
		cluster_prepare(d);
	if (row->enters_swarm && egress_restore(d->egress, &e) < 0)
		api_refuse(d, r->id, 500, "%s", e.msg);
	else if (r->params.size)
		dir_size_first(d, r);
	else
		parts[row->at](d, r);
}

static bool
on_body(void *ctx, uint64_t request_id, const void *piece, size_t len)
{
	struct pending *p = pending_find(ctx, request_id);

	/* The body of a refused upload is read to its end and dropped. */
	return p == NULL || p->ops->body(p, piece, len);
}

static void
on_gone(void *ctx, uint64_t request_id)
{
	struct daemon *d = ctx;

	pending_gone(pending_find(d, request_id));
	inbox_add(&d->inbox, EVENT_REQUEST_GONE, .request_id = request_id);
}

static void
on_drained(void *ctx, uint64_t request_id)
{
	struct daemon *d = ctx;
	struct pending *p = pending_find(d, request_id);

	if (p == NULL)
		inbox_add(&d->inbox, EVENT_STREAM_DRAINED,
			  .request_id = request_id);
	else if (p->ops->drained != NULL)
		p->ops->drained(p);
}

/* ---- start and end ------------------------------------------------------- */

int
api_open(struct daemon *d, struct err *e)
{
	const struct http_server_config config = {
		.loop = d->loop,
		.socket_path = d->options.socket,
		.version = SWARM_VERSION,
		.admit = on_admit,
		.filter = on_filter,
		.answered = on_answered,
		.request = on_request,
		.body = on_body,
		.gone = on_gone,
		.drained = on_drained,
		.swarm_state = swarm_state,
		.ctx = d,
	};
	int r = http_server_open(&config, &d->http, e);

	if (r == 0)
		r = tcp_listener_open(d, e);
	if (r == 0)
		docker_socket_open(d);
	return r;
}

void
api_stop(struct daemon *d)
{
	while (!list_empty(&d->pending))
		pending_gone(
			container_of(d->pending.next, struct pending, link));
}

void
api_close(struct daemon *d)
{
	api_exec_close(d);
	api_users_close(d);
	api_audit_close(d);
	docker_socket_close(d);
	tcp_listener_close(d);
	http_server_close(d->http);
}
