/* logs.c - answers in pieces: logs being read and images being loaded;
 * and requests that the image store answers. */
#include "net/daemon/daemon.h"

#include "core/base/json.h"
#include "core/base/mem.h"
#include "exec/image/answer.h"
#include "exec/image/load/load_lines.h"
#include "exec/image/load/loader_client.h"
#include "exec/log/logs.h"
#include "exec/os/log.h"

#define FRAMES_TYPE "application/vnd.docker.multiplexed-stream"
#define RAW_TYPE "application/vnd.docker.raw-stream"
#define CREDIT_MAX (UINT64_C(1) << 30)

/* A request whose stream comes from another part than the node. */
struct stream {
	struct list link;
	struct daemon *d;
	uint64_t request_id;
	struct log_stream *logs; /* either logs or upload is set */
	struct upload *upload;
	struct load_lines lines; /* of an upload */
	char *pulls;		 /* the image; NULL: an archive */
	bool imports;		 /* the archive has the files of an image */
	/* A pull that has written nothing can still fail with a status. */
	bool silent;
	bool answered;
	int64_t credit; /* for another node's log: bytes that may be sent */
};

static struct stream *
stream_find(struct daemon *d, uint64_t request_id)
{
	list_each (it, &d->streams) {
		struct stream *s = container_of(it, struct stream, link);

		if (s->request_id == request_id)
			return s;
	}
	return NULL;
}

static struct stream *
stream_new(struct daemon *d, uint64_t request_id)
{
	struct stream *s = mem_new(sizeof(*s));

	s->d = d;
	s->request_id = request_id;
	list_append(&d->streams, &s->link);
	return s;
}

static void
stream_free(struct stream *s)
{
	list_remove(&s->link);
	load_lines_fini(&s->lines);
	mem_free(s->pulls);
	mem_free(s);
}

void
answer_error(struct daemon *d, uint64_t request_id, int status, const char *why)
{
	struct buf body = { 0 };

	buf_puts(&body, "{\"message\":");
	json_quote(&body, why);
	buf_puts(&body, "}\n");
	http_reply(d->http, request_id, status, "application/json", body.p,
		   body.len);
	buf_fini(&body);
}

/* Passes a piece of a log that another node reads to this node, which sends
 * it. */
static bool
remote_piece(struct stream *s, const void *p, size_t len, bool ended)
{
	struct log_piece piece = { s->request_id, p, len, ended };

	inbox_add_log_piece(&s->d->inbox, &piece);
	s->credit -= (int64_t)len;
	if (!ended)
		return s->credit > 0;
	stream_free(s);
	return true;
}

static bool
on_log_piece(void *ctx, const void *p, size_t len, bool ended)
{
	struct stream *s = ctx;
	bool room = true;

	if ((s->request_id & REQUEST_REMOTE) != 0)
		return remote_piece(s, p, len, ended);

	if (len > 0)
		room = http_stream(s->d->http, s->request_id, NULL, p, len);
	if (ended) {
		http_stream_end(s->d->http, s->request_id);
		inbox_add_id(&s->d->inbox, EVENT_REQUEST_GONE, s->request_id);
		stream_free(s);
	}
	return room;
}

static void
note_ended(struct stream *s, const struct effect *f)
{
	for (size_t i = 0; i < f->log_count; i++)
		if (f->logs[i].ended)
			log_stream_task_ended(s->logs, f->logs[i].task_id);
}

/* Adds tasks to a followed log, or tells it that none will be added. */
static bool
join_logs(struct daemon *d, const struct effect *f)
{
	struct stream *s = stream_find(d, f->request_id);
	bool last = f->log_count == 0 && !f->log_endless;

	if (s == NULL || s->logs == NULL)
		return last;
	for (size_t i = 0; i < f->log_count; i++)
		log_stream_add(s->logs, &f->logs[i]);
	note_ended(s, f);
	if (last)
		log_stream_no_more(s->logs);
	return true;
}

static void
start_logs(struct daemon *d, const struct effect *f)
{
	bool raw = f->log_options.raw;
	struct stream *s = stream_new(d, f->request_id);
	struct log_stream_config config = {
		.root = d->options.root,
		.loop = d->loop,
		.raw = raw,
		.endless = f->log_endless,
		.piece = on_log_piece,
		.ctx = s,
	};
	struct err e;

	s->credit = (int64_t)min_u64(f->log_credit, CREDIT_MAX);
	/* Send the headers first: a followed log may not have a line yet. */
	if ((f->request_id & REQUEST_REMOTE) == 0)
		(void)http_stream(d->http, f->request_id,
				  raw ? RAW_TYPE : FRAMES_TYPE, "", 0);
	if (log_stream_open(&config, &f->log_options, f->logs, f->log_count,
			    &s->logs, &e) < 0) {
		log_print(LOG_ERROR, "logs: %s", e.msg);
		(void)on_log_piece(s, NULL, 0, true);
		return;
	}
	note_ended(s, f);
}

void
streams_task_ended(struct daemon *d, const char *task_id)
{
	list_each_safe (it, tmp, &d->streams) {
		struct stream *s = container_of(it, struct stream, link);

		if (s->logs != NULL)
			log_stream_task_ended(s->logs, task_id);
	}
}

/*
 * Answers with a status if the first line of a pull is an error. The loader
 * writes it as {"errorDetail":{"code":404,...},"error":"..."}.
 */
static bool
answer_refusal(struct stream *s, const char *p, size_t len)
{
	static const char start[] = "{\"errorDetail\":{\"code\":";
	static const char why[] = ",\"error\":";
	const char *error = memmem(p, len, why, sizeof(why) - 1);
	struct buf body = { 0 };

	if (len < sizeof(start) + 3 || error == NULL ||
	    memcmp(p, start, sizeof(start) - 1) != 0)
		return false;
	error += sizeof(why) - 1;
	buf_puts(&body, "{\"message\":");
	buf_put(&body, error, len - (size_t)(error - p));
	http_reply(s->d->http, s->request_id,
		   p[sizeof(start) - 1] == '4' ? 404 : 500, "application/json",
		   body.p, body.len);
	buf_fini(&body);
	return true;
}

static void
on_upload_lines(void *ctx, const void *p, size_t len)
{
	struct stream *s = ctx;

	load_lines_take(&s->lines, p, len);
	if (s->silent)
		s->answered = answer_refusal(s, p, len);
	s->silent = false;
	if (s->answered)
		return;
	(void)http_stream(s->d->http, s->request_id, "application/json", p,
			  len);
}

static void
on_upload_resume(void *ctx)
{
	struct stream *s = ctx;

	http_body_resume(s->d->http, s->request_id);
}

static void
on_upload_ended(void *ctx, bool loaded)
{
	struct stream *s = ctx;
	struct daemon *d = s->d;
	struct err e;

	if (loaded && images_reload(d->images, &e) < 0)
		log_print(LOG_ERROR, "image load: %s", e.msg);
	if (loaded)
		tell_images(d);
	if (loaded && s->pulls != NULL)
		event_emit_pull(d, s->pulls);
	else if (loaded)
		event_emit_load(d, s->imports ? "import" : "load",
				&s->lines.loaded);
	room_measure(d);
	if (!s->answered)
		http_stream_end(d->http, s->request_id);
	stream_free(s);
}

void
tell_images(struct daemon *d)
{
	struct buf keys = { 0 }, given = { 0 };

	images_keys(d->images, &keys);
	images_given(d->images, &given);
	inbox_add_images(&d->inbox,
			 &(struct bytes){ (uint8_t *)keys.p, keys.len },
			 &(struct bytes){ (uint8_t *)given.p, given.len },
			 images_count(d->images));
	buf_fini(&keys);
	buf_fini(&given);
}

/* The name as the request has it: pull_order_write() has checked it. */
static char *
pulled_image(const struct request *r)
{
	owned(arena_fini) struct arena a = { 0 };

	return mem_strdup(pull_name(r, &a));
}

static void
start_loader(struct daemon *d, const struct request *r,
	     const struct load_options *load)
{
	struct stream *s = stream_new(d, r->id);
	bool pulls = load->pull != NULL;
	struct upload_config config = {
		.loop = d->loop,
		.images = d->images,
		.load = *load,
		.helper = pulls ? share_helper(d) : NULL,
		.lines = on_upload_lines,
		.resume = on_upload_resume,
		.ended = on_upload_ended,
		.ctx = s,
	};
	struct err e;

	config.load.self = d->self;
	s->silent = pulls;
	s->imports = load->import != NULL;
	if (pulls)
		s->pulls = pulled_image(r);
	if (upload_start(&config, &s->upload, &e) == 0)
		return;
	answer_error(d, r->id, 500, e.msg);
	stream_free(s);
}

void
streams_upload(struct daemon *d, const struct request *r)
{
	struct load_options load = { .name = request_query(r, "name"),
				     .quiet = request_query_bool(r, "quiet") };
	owned(arena_fini) struct arena a = { 0 };
	struct err e;

	if (r->op == OP_IMAGE_IMPORT && import_order(r, &a, &load, &e) < 0)
		answer_error(d, r->id, 400, e.msg);
	else
		start_loader(d, r, &load);
}

void
streams_pull(struct daemon *d, const struct request *r)
{
	struct buf order = { 0 };
	struct err e;

	if (pull_order_write(d, r, &order, &e) < 0)
		answer_error(d, r->id, 400, e.msg);
	else
		start_loader(
			d, r,
			&(struct load_options){ .pull = buf_cstr(&order) });
	if (order.len > 0)
		mem_wipe(order.p, order.len);
	buf_fini(&order);
}

bool
on_body(void *ctx, uint64_t request_id, const void *p, size_t len)
{
	struct stream *s = stream_find(ctx, request_id);

	/* The body of a refused upload is read to its end and dropped. */
	return s == NULL || upload_put(s->upload, p, len);
}

void
answer_images(struct daemon *d, const struct request *r)
{
	struct strings used = { 0 };
	struct buf body = { 0 };
	struct arena a;
	int status;

	arena_init(&a);
	node_images_used(d->node, &a, &used);
	status = images_answer(d->images, r, &used, &body);
	if (op_row(r->op)->changes == OP_CHANGES_HOST)
		tell_images(d);
	if (r->op == OP_IMAGE_TAG && status == 201)
		event_emit_tag(d, r);
	/* http_reply() frees the request. */
	http_reply(d->http, r->id, status, "application/json", body.p,
		   body.len);
	buf_fini(&body);
	arena_fini(&a);
}

void
streams_piece(struct daemon *d, const struct effect *f)
{
	static const char *const types[] = {
		[STREAM_JSON] = "application/json",
		[STREAM_FRAMES] = FRAMES_TYPE,
		[STREAM_RAW] = RAW_TYPE,
	};

	if (http_stream(d->http, f->request_id, types[f->stream], f->body,
			f->body_len))
		return;
	if (f->stream != STREAM_JSON) {
		inbox_add_id(&d->inbox, EVENT_STREAM_FULL, f->request_id);
		return;
	}
	/* A client that does not read events is disconnected. */
	http_stream_end(d->http, f->request_id);
	inbox_add_id(&d->inbox, EVENT_REQUEST_GONE, f->request_id);
}

void
on_gone(void *ctx, uint64_t request_id)
{
	struct daemon *d = ctx;
	struct stream *s = stream_find(d, request_id);

	if (s != NULL && s->logs != NULL) {
		log_stream_close(s->logs);
		stream_free(s);
	} else if (s != NULL) {
		upload_abandon(s->upload);
	} else if (!send_gone(d, request_id)) {
		(void)containers_gone(d, request_id);
	}
	inbox_add_id(&d->inbox, EVENT_REQUEST_GONE, request_id);
}

void
on_drained(void *ctx, uint64_t request_id)
{
	struct daemon *d = ctx;
	struct stream *s = stream_find(d, request_id);

	if (s != NULL && s->logs != NULL)
		log_stream_resume(s->logs);
	else if (s == NULL && !send_drained(d, request_id))
		inbox_add_id(&d->inbox, EVENT_STREAM_DRAINED, request_id);
}

void
streams_logs(struct daemon *d, const struct effect *f)
{
	if (!join_logs(d, f))
		start_logs(d, f);
}

void
streams_more(struct daemon *d, const struct effect *f)
{
	struct stream *s = stream_find(d, f->request_id);
	bool waits = s != NULL && s->credit <= 0;

	if (s == NULL || s->logs == NULL)
		return;
	s->credit += (int64_t)min_u64(f->log_credit, CREDIT_MAX);
	if (s->credit > (int64_t)CREDIT_MAX)
		s->credit = CREDIT_MAX;
	if (waits && s->credit > 0)
		log_stream_resume(s->logs);
}

void
streams_init(struct daemon *d)
{
	list_init(&d->streams);
	list_init(&d->sends);
	list_init(&d->pulls);
	list_init(&d->questions);
	list_init(&d->execs);
	list_init(&d->watches);
	list_init(&d->spawned);
	list_init(&d->doors);
}

void
streams_fini(struct daemon *d)
{
	list_each_safe (it, tmp, &d->streams) {
		struct stream *s = container_of(it, struct stream, link);

		if (s->logs != NULL)
			log_stream_close(s->logs);
		stream_free(s);
	}
}

void
streams_stop(struct daemon *d, uint64_t request_id)
{
	struct stream *s = stream_find(d, request_id);

	if (s == NULL || s->logs == NULL)
		return;
	log_stream_close(s->logs);
	stream_free(s);
}
