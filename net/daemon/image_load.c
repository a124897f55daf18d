/* image_load.c - see image_load.h. */
#include "net/daemon/image_load.h"

#include <string.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "exec/image/image.h"
#include "exec/os/log.h"
#include "net/daemon/daemon.h"
#include "net/daemon/api/pending.h"
#include "net/daemon/api/event_emit.h"
#include "net/daemon/host_usage.h"
#include "net/daemon/local_images.h"
#include "net/daemon/image_share.h"

/* interval of a pull's progress reports to the leader */
#define PROGRESS_REPORT_S 10.
#define LOADED_MAX 1024

struct image_load {
	struct pending question; /* to the leader */
	struct image_load_config config;
	struct child *child;
	struct arena arena;
	const char *action;    /* for the event */
	struct strings loaded; /* names or IDs */
	uint64_t key;	       /* of the image that it asked for; 0: none yet */
	ev_tstamp reported;
};

/* ---- questions for other nodes ------------------------------------------- */

void
image_question_add(struct daemon *d, struct pending *p,
		   const struct pending_ops *ops)
{
	static uint64_t count;

	pending_add(d, p, REQUEST_SHARE | ++count, ops);
}

void
image_question_ask(struct daemon *d, uint64_t request_id,
		   const struct share_ask *ask)
{
	owned(buf_fini) struct buf text = { 0 };

	model_json_write(&share_ask_type, ask, &text);
	inbox_add(&d->inbox, EVENT_REQUEST,
		  .request = &(struct request){ .id = request_id,
						.op = OP_IMAGE_SOURCES,
						.target = "",
						.body = text.p,
						.body_len = text.len });
}

static void
ask_leader(struct image_load *l, uint64_t request_id,
	   const struct share_ask *ask)
{
	image_question_ask(l->question.d, request_id, ask);
	l->reported = ev_now(l->question.d->loop);
}

/* The answer is ignored. */
static void
notify_leader(struct image_load *l, enum share_about about)
{
	const struct share_ask ask = {
		.want = { (const uint8_t *)&l->key, sizeof(l->key) },
		.about = (int)about,
	};

	if (l->key != 0)
		ask_leader(l, REQUEST_SHARE, &ask);
}

static void
on_question(struct image_load *l, const struct share_ask *ask)
{
	/* The pull continues from another source, but a closed port makes each
	 * one slow. */
	for (uint32_t i = 0; i < ask->failed.count; i++)
		log_print(LOG_WARN,
			  "got no image from %.80s: is TCP port %d open "
			  "between the nodes?",
			  ask->failed.v[i], NODE_GOSSIP_PORT);
	if (ask->about == SHARE_IMAGE && ask->want.len == sizeof(l->key))
		memcpy(&l->key, ask->want.p, sizeof(l->key));
	ask_leader(l, l->question.id, ask);
}

void
image_question_answer(struct daemon *d, const struct effect *f)
{
	struct pending *p = pending_find(d, f->request_id);

	if (p != NULL)
		p->ops->answer(p, f);
}

static void
on_answer(struct pending *p, const struct effect *f)
{
	owned(arena_fini) struct arena a = { 0 };
	struct share_answer answer = { 0 }; /* then the registry is asked */
	struct err ignored;

	if (f->status == 200)
		(void)model_json_read(&share_answer_type, f->body, f->body_len,
				      &a, &answer, &ignored);
	child_send(container_of(p, struct image_load, question)->child,
		   &share_answer_type, &answer);
}

/* ---- the process --------------------------------------------------------- */

static void
on_report(void *ctx, const void *report)
{
	const struct image_report *r = report;
	struct image_load *l = ctx;

	if (r->news == NEWS_ASKS) {
		on_question(l, &r->ask);
		return;
	}
	if (ev_now(l->question.d->loop) >= l->reported + PROGRESS_REPORT_S)
		notify_leader(l, SHARE_PROGRESS);
	if ((r->news == NEWS_LOADED || r->news == NEWS_IMPORTED) &&
	    l->loaded.count < LOADED_MAX)
		strings_add(&l->loaded, &l->arena,
			    str_or(r->text, str_or(r->id, "")));
	l->config.report(l->config.ctx, r);
}

static void
on_room(void *ctx)
{
	struct image_load *l = ctx;

	l->config.has_room(l->config.ctx);
}

static void
load_free(struct image_load *l)
{
	pending_remove(&l->question);
	arena_fini(&l->arena);
	mem_free(l);
}

static void
announce(struct image_load *l)
{
	struct daemon *d = l->question.d;
	struct err e;

	if (images_reload(d->images, &e) < 0)
		log_print(LOG_ERROR, "image %s: %s", l->action, e.msg);
	local_images_report(d);
	if (l->config.order.pulls)
		event_emit_transfer(d, l->action, l->config.pull.image);
	else
		event_emit_load(d, l->action, &l->loaded);
}

/* The leader learns of a success by the node's list of images. */
static void
on_ended(void *ctx, int code)
{
	static const struct image_report killed = {
		.news = NEWS_FAILED, .text = "the image loader was killed"
	};
	struct image_load *l = ctx;

	if (code == CHILD_KILLED && l->config.report != NULL)
		l->config.report(l->config.ctx, &killed);
	if (code == 0)
		announce(l);
	else
		notify_leader(l, SHARE_GAVE_UP);
	host_usage_disk(l->question.d);
	l->config.ended(l->config.ctx, code == 0);
	load_free(l);
}

int
image_load_start(struct daemon *d, const struct image_load_config *config,
		 struct image_load **ret, struct err *e)
{
	static const struct pending_ops ops = { .answer = on_answer };
	struct image_load *l = mem_new(sizeof(*l));
	struct pull_order pull = config->pull;
	const struct child_config child = {
		.command = "image-loader",
		.argument = images_path(d->images),
		.order_type = &load_order_type,
		.order = &config->order,
		.report_type = &image_report_type,
		.report = on_report,
		.has_room = config->order.pulls ? NULL : on_room,
		.ended = on_ended,
		.ctx = l,
	};
	int r = child_start(&d->children, &child, &l->child, e);

	l->config = *config;
	l->config.pull.image = arena_strdup(&l->arena, pull.image);
	l->action = config->order.pulls		   ? "pull"
		    : config->order.import != NULL ? "import"
						   : "load";
	image_question_add(d, &l->question, &ops);
	if (r < 0) {
		load_free(l);
		return r;
	}
	pull.node = image_share_identity(d);
	pull.hosts = node_registry_hosts(d->node, &l->arena);
	if (config->order.pulls)
		child_send(l->child, &pull_order_type, &pull);
	*ret = l;
	return 0;
}

bool
image_load_put(struct image_load *l, const void *p, size_t len)
{
	return child_put(l->child, p, len);
}

/* The loader then finds its archive truncated, and cleans up. */
void
image_load_cancel(struct image_load *l)
{
	l->config.report = NULL;
	child_hang_up(l->child);
}
