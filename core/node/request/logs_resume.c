/* logs_resume.c - see logs_resume.h. */
#include "core/node/request/logs_resume.h"

#include <string.h>

#include "core/base/map.h"
#include "core/base/mem.h"
#include "core/base/rand.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/node/node_impl.h"
#include "core/node/request/log_mark.h"
#include "core/protocol/log_frame.h"

#define GARBLED "the leader sent a garbled log"
#define FRAME_MAX 1048576	  /* bytes */
#define MARKS_MAX 16384		  /* a stream with more tasks is not resumed */
#define DETAILS_MAX 512		  /* bytes used to distinguish the tasks */
#define TRIES_MAX 6		  /* without an answer; each waits WAITING_MS */
#define OVERLAP_NS (5 * NS_PER_S) /* for hosts whose clocks are behind */

enum resume_state {
	RESUME_ASKED,	   /* no piece has come for the last request */
	RESUME_READING,	   /* frames are coming */
	RESUME_CUT_OFF,	   /* the leader has sent RESUME_CUT */
	RESUME_UNREADABLE, /* it has sent something other than frames */
};

struct resume {
	struct list link;
	enum resume_state state;
	struct arena arena;	/* has the request and the marks */
	struct request request; /* as the client sent it */
	bool timestamps, details;
	bool begun; /* the client has the headers, which say kind */
	enum stream_kind kind;
	int64_t since_ns; /* the client wants no older line */
	unsigned tries;
	struct buf in; /* an incomplete frame */
	LIST_OF(struct log_mark *) marks;
	struct map by_details;
};

static struct resume *
find(const struct node *n, uint64_t request_id)
{
	list_each_of (struct resume, r, &n->logs.resumes)
		if (r->request.id == request_id)
			return r;
	return NULL;
}

static void
resume_free(struct resume *r)
{
	if (r == NULL)
		return;
	list_remove(&r->link);
	buf_fini(&r->in);
	map_fini(&r->by_details);
	arena_fini(&r->arena);
	mem_free(r);
}

/* Ends the client's stream; with an error unless why is NULL. */
static void
finish(struct node *n, struct resume *r, const char *why)
{
	const uint64_t id = r->request.id;
	const bool has_frames = r->kind == STREAM_FRAMES;

	resume_free(r);
	if (why != NULL && has_frames)
		effect_stream_error(n, id, why);
	effect_stream_end(n, id);
}

/* ---- requests ----------------------------------------------------------- */

static struct request *
request_for_frames(struct node *n, const struct request *given)
{
	struct request *q = arena_dup(&n->step.arena, given, sizeof(*q));

	q->params.timestamps = q->params.details = q->params.frames = true;
	return q;
}

const struct request *
resume_begin(struct node *n, const struct request *q)
{
	struct resume *r;

	if (!op_row(q->op)->gathers_logs || n->phase != NODE_MANAGER ||
	    state_count(n->state, OBJECT_NODE) == 1)
		return q;
	r = mem_new(sizeof(*r));
	request_copy(q, &r->arena, &r->request);
	r->request.came_ms = 0;
	r->timestamps = q->params.timestamps;
	r->details = q->params.details;
	/* The leader refuses an invalid time. */
	(void)time_parse_moment(str_or(q->params.since, ""), n->now.wall_ns,
				&r->since_ns);
	if (str_eq(q->params.tail, "0") && r->since_ns < n->now.wall_ns)
		r->since_ns = n->now.wall_ns;
	map_init(&r->by_details, rand_next(&n->rand_state));
	list_append(&n->logs.resumes, &r->link);
	return request_for_frames(n, q);
}

/* Returns when the next stream must begin: before the mark that is furthest
 * behind, because each node sends at its own pace. */
static int64_t
rewind_marks(struct resume *r)
{
	int64_t oldest_ns = r->marks.count > 0 ? INT64_MAX : 0;

	for (size_t i = 0; i < r->marks.count; i++) {
		log_mark_rewind(r->marks.v[i]);
		if (r->marks.v[i]->time_ns < oldest_ns)
			oldest_ns = r->marks.v[i]->time_ns;
	}
	return oldest_ns > OVERLAP_NS && oldest_ns - OVERLAP_NS > r->since_ns
		       ? oldest_ns - OVERLAP_NS
		       : r->since_ns;
}

static void
ask_again(struct node *n, struct resume *r)
{
	struct request *q = request_for_frames(n, &r->request);
	const int64_t since_ns = rewind_marks(r);
	char since[TIME_TEXT_MAX];

	if (r->marks.count == MARKS_MAX || r->tries++ == TRIES_MAX) {
		finish(n, r, RESUME_CUT);
		return;
	}
	time_format_fixed(since_ns, since);
	if (since_ns > 0)
		q->params.since = arena_strdup(&n->step.arena, since);
	/* More lines than the tail may have been written meanwhile. */
	if (r->marks.count > 0 || q->params.follow)
		q->params.tail = "all";
	if (r->marks.count > 0)
		q->params.resumed = true;
	r->state = RESUME_ASKED;
	buf_clear(&r->in);
	request_again(n, q->id, waiter_new(n, q), false);
}

/* ---- lines -------------------------------------------------------------- */

/* Returns NULL if there are too many. */
static struct log_mark *
mark_of(struct resume *r, const char *details, size_t len)
{
	char key[DETAILS_MAX + 1];
	struct log_mark *m;

	len = min_u64(len, DETAILS_MAX);
	memcpy(key, details, len);
	key[len] = '\0';
	m = map_get(&r->by_details, key);
	if (m != NULL || r->marks.count == MARKS_MAX)
		return m;
	m = arena_alloc(&r->arena, sizeof(*m));
	*array_push(&r->marks, &r->arena) = m;
	(void)map_put(&r->by_details, arena_strdup(&r->arena, key), m);
	return m;
}

/* Appends the line that begins at p, unless the client has it. */
static void
take_line(struct resume *r, const char *p, const struct log_frame *f,
	  struct buf *out)
{
	const char *end = p + f->len, *details = p + OUTPUT_HEAD + f->time_len;
	const char *blank = memchr(details, ' ', (size_t)(end - details));
	const char *text = blank != NULL ? blank + 1 : details;
	const char *rest = r->details ? details : text;
	const size_t time_len = r->timestamps ? f->time_len : 0;
	struct log_mark *m = mark_of(r, details, (size_t)(text - details));
	char head[OUTPUT_HEAD];

	if (m != NULL &&
	    !log_mark_advance(m, f->time_ns, text, (size_t)(end - text)))
		return;
	output_head_write(head, f->stream, time_len + (size_t)(end - rest));
	if (r->kind == STREAM_FRAMES)
		buf_put(out, head, sizeof(head));
	buf_put(out, p + OUTPUT_HEAD, time_len);
	buf_put(out, rest, (size_t)(end - rest));
}

static void
take_frame(struct resume *r, const char *p, size_t len, struct buf *out)
{
	struct log_frame f;

	if (log_frame_read(p, len, &f))
		take_line(r, p, &f, out);
	else if (p[0] != OUTPUT_ERROR)
		r->state = RESUME_UNREADABLE;
	else if (len == OUTPUT_HEAD + strlen(RESUME_CUT) &&
		 memcmp(p + OUTPUT_HEAD, RESUME_CUT, len - OUTPUT_HEAD) == 0)
		r->state = RESUME_CUT_OFF;
	else if (r->kind == STREAM_FRAMES)
		buf_put(out, p, len);
}

static void
take_frames(struct resume *r, struct bytes piece, struct buf *out)
{
	size_t at = 0;

	buf_put(&r->in, piece.p, piece.len);
	while (r->state == RESUME_READING && r->in.len - at >= OUTPUT_HEAD) {
		const size_t len = output_head_len(r->in.p + at);

		if (len > FRAME_MAX)
			r->state = RESUME_UNREADABLE;
		if (len > r->in.len - at - OUTPUT_HEAD)
			break;
		take_frame(r, r->in.p + at, OUTPUT_HEAD + len, out);
		at += OUTPUT_HEAD + len;
	}
	buf_drop(&r->in, at);
}

/* ---- answers ------------------------------------------------------------ */

bool
resume_on_piece(struct node *n, uint64_t request_id, enum stream_kind kind,
		struct bytes piece)
{
	struct resume *r = find(n, request_id);
	owned(buf_fini) struct buf out = { 0 };

	if (r == NULL)
		return false;
	if (!r->begun)
		r->kind = r->request.params.frames ? STREAM_FRAMES : kind;
	if (r->state == RESUME_ASKED)
		r->state = RESUME_READING;
	if (r->state == RESUME_READING)
		take_frames(r, piece, &out);
	if (out.len > 0 || !r->begun)
		effect_stream_local(n, request_id, r->kind, out.p, out.len);
	r->begun = true;
	r->tries = 0;
	return true;
}

bool
resume_on_end(struct node *n, uint64_t request_id)
{
	struct resume *r = find(n, request_id);

	if (r == NULL)
		return false;
	if (r->state == RESUME_CUT_OFF)
		ask_again(n, r);
	else if (r->state == RESUME_UNREADABLE)
		finish(n, r, GARBLED);
	else
		finish(n, r, NULL);
	return true;
}

bool
resume_on_reply(struct node *n, uint64_t request_id, int status)
{
	struct resume *r = find(n, request_id);

	if (r == NULL || !r->begun) {
		resume_free(r);
		return false;
	}
	if (status == 404)
		finish(n, r,
		       "the service or task was removed while the leader "
		       "changed");
	else
		ask_again(n, r);
	return true;
}

bool
resume_on_cut(struct node *n, uint64_t request_id)
{
	struct resume *r = find(n, request_id);

	if (r == NULL)
		return false;
	ask_again(n, r);
	return true;
}

bool
resume_has(const struct node *n, uint64_t request_id)
{
	return find(n, request_id) != NULL;
}

void
resume_gone(struct node *n, uint64_t request_id)
{
	resume_free(find(n, request_id));
}

/* A source cannot be stopped while it passes a piece, so that is done here. */
void
resume_step(struct node *n)
{
	list_each_safe (it, tmp, &n->logs.resumes) {
		struct resume *r = container_of(it, struct resume, link);

		if (r->state != RESUME_UNREADABLE)
			continue;
		forward_gone(n, r->request.id);
		logs_gone(n, r->request.id);
		finish(n, r, GARBLED);
	}
}

void
resume_init(struct node *n)
{
	list_init(&n->logs.resumes);
}

void
resume_fini(struct node *n)
{
	list_each_safe (it, tmp, &n->logs.resumes)
		resume_free(container_of(it, struct resume, link));
}
