/*
 * pull_layers.c - pulls the layers of an image, several in parallel, each into
 * the archive of its lane. Blobs are hashed while they pass. A broken
 * connection is reopened, and resumes where it stopped.
 */
#include <errno.h>
#include <pthread.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "net/registry/mirror.h"
#include "net/registry/peer_source.h"
#include "net/registry/pull_impl.h"

/* Connects to the registry, if other nodes did not give all so far. */
int
pull_start(struct pull *p, struct err *e)
{
	int r = p->started ? 0 : session_start(p->r, e);

	p->started |= r == 0;
	return r;
}

const char *
pull_blob_name(struct pull *p, const char *digest)
{
	return arena_printf(&p->r->a, "blobs/sha256/%s", sha256_hex(digest));
}

/* ---- one layer ------------------------------------------------------- */

/* A layer on its way. */
struct blob {
	const struct oci_descriptor *d;
	uint64_t size, done;
	struct sha256 sha;
};

static int
take_piece(struct pull *p, struct blob *b, const char *piece, size_t len,
	   struct err *e)
{
	if (len > b->size - b->done)
		return err_set(e, -EBADMSG,
			       "the registry sends more than its %llu bytes",
			       (unsigned long long)b->size);
	sha256_put(&b->sha, piece, len);
	b->done += len;
	output_progress(&p->out, NEWS_DOWNLOADING, b->d->digest, b->done,
			b->size);
	return output_piece(&p->out, piece, len, e);
}

/* Reads what is missing of a layer. */
static int
read_rest(struct pull *p, struct blob *b, struct err *e)
{
	struct session_ask ask = {
		.what = "layer",
		.path = arena_printf(&p->r->a, "blobs/%s", b->d->digest),
		.from = b->done,
	};
	struct fetch *f;
	const char *piece;
	uint64_t skip;
	size_t len;
	int r = session_get(p->r, &ask, &f, e);

	if (r < 0)
		return r;
	/* A server may ignore the range and begin at the start. */
	skip = fetch_head(f)->status == 206 ? 0 : b->done;
	while ((r = fetch_next(f, &piece, &len, e)) == 1) {
		size_t drop = (size_t)min_u64(skip, len);

		skip -= drop;
		r = take_piece(p, b, piece + drop, len - drop, e);
		if (r < 0)
			break;
	}
	fetch_close(f);
	if (r == 0 && b->done < b->size)
		return err_set(e, -EBADMSG,
			       "the registry sends only %llu of its %llu bytes",
			       (unsigned long long)b->done,
			       (unsigned long long)b->size);
	return r;
}

/* A try that brought something does not count. */
static int
read_blob(struct pull *p, struct blob *b, struct err *e)
{
	int r = -EAGAIN;

	for (int n = 0; session_may_retry(r) && n < SESSION_TRIES; n++) {
		uint64_t before = b->done;

		r = n > 0 ? session_pause(p->r, n, e) : 0;
		if (r == 0)
			r = read_rest(p, b, e);
		/* Another host may have the rest. */
		if (r < 0 && r != -ECANCELED && mirrors_drop(p->r))
			r = -EAGAIN;
		if (b->done > before)
			n = 0;
	}
	return r;
}

static int
put_layer(struct pull *p, const struct oci_descriptor *d, struct err *e)
{
	struct blob b = { .d = d, .size = (uint64_t)d->size };
	int r = pull_start(p, e);

	if (r == 0)
		r = output_file(&p->out, pull_blob_name(p, d->digest), b.size,
				e);

	sha256_init(&b.sha);
	if (r == 0)
		r = read_blob(p, &b, e);
	if (r == 0)
		r = mirrors_blame(p->r,
				  sha256_check(d->digest,
					       sha256_text(&b.sha, &p->r->a),
					       e),
				  e);
	if (r == 0)
		r = output_file_end(&p->out, b.size, e);
	if (r < 0)
		return err_wrap(e, r, "the layer %.12s", sha256_hex(d->digest));
	output_status(&p->out, d->digest, "Download complete");
	return 0;
}

/* ---- all layers ------------------------------------------------------ */

/* Returns whether layer i is on this host, or earlier in the image. */
static bool
is_there(const struct pull *p, const struct parts *it, uint32_t i)
{
	const struct strings *ids = &it->image.rootfs.diff_ids;
	const char *digest = it->m.layers.v[i].digest;

	for (uint32_t k = 0; k < i; k++)
		if (str_eq(it->m.layers.v[k].digest, digest))
			return true;
	return ids->count == it->m.layers.count &&
	       sha256_hex(ids->v[i]) != NULL &&
	       strings_has(p->have, sha256_hex(ids->v[i]));
}

/* Shared by the threads of a pull. */
struct queue {
	const struct parts *it;
	bool *there;
	pthread_mutex_t lock; /* for what follows */
	pthread_cond_t changed;
	uint32_t next;
	unsigned running;
	int code; /* of the first failure */
	struct err why;
};

struct lane {
	struct queue *queue;
	struct registry r;
	struct pull p;
};

/* Returns false if no layer is left, or one has failed. */
static bool
take_next(struct queue *q, uint32_t *ret)
{
	uint32_t count = q->it->m.layers.count;
	bool found;

	(void)pthread_mutex_lock(&q->lock);
	while (q->next < count && q->there[q->next])
		q->next++;
	found = q->code == 0 && q->next < count;
	if (found)
		*ret = q->next++;
	(void)pthread_mutex_unlock(&q->lock);
	return found;
}

static void
end_lane(struct queue *q, int code, const struct err *e)
{
	(void)pthread_mutex_lock(&q->lock);
	if (code < 0 && q->code == 0) {
		q->code = code;
		q->why = *e;
	}
	q->running--;
	(void)pthread_cond_signal(&q->changed);
	(void)pthread_mutex_unlock(&q->lock);
}

static void *
run_lane(void *ctx)
{
	struct lane *lane = ctx;
	struct queue *q = lane->queue;
	struct err e = { 0 };
	uint32_t i;
	int r = 0;

	while (r == 0 && take_next(q, &i)) {
		r = peer_pull_layer(&lane->p, q->it, i, &e);
		if (r == 1)
			r = put_layer(&lane->p, &q->it->m.layers.v[i], &e);
	}
	if (r == 0)
		r = output_end(&lane->p.out, &e);
	end_lane(q, r, &e);
	return NULL;
}

/* A lane has its own memory, and its own session, which begins with what the
 * registry has granted so far. */
static int
start_lane(struct queue *q, const struct pull *p, int i, struct err *e)
{
	struct lane *lane = mem_new(sizeof(*lane));
	pthread_t thread;
	int code;

	lane->queue = q;
	lane->r = *p->r;
	arena_init(&lane->r.a);
	mirrors_fork(p->r, &lane->r);
	if (p->r->peers != NULL)
		lane->r.peers = peer_source_fork(p->r->peers, &lane->r);
	lane->p = *p;
	lane->p.r = &lane->r;
	lane->p.out.archive_fd = p->archive_fds[i];
	code = -pthread_create(&thread, NULL, run_lane, lane);
	if (code < 0)
		return err_set(e, code, "cannot start a thread");
	(void)pthread_detach(thread); /* cannot fail */
	return 0;
}

/* Returns immediately after a failure. The process then exits with all its
 * threads, so their shared state is never freed. */
static int
run_lanes(struct queue *q, struct pull *p, struct err *e)
{
	int r = 0;

	(void)pthread_mutex_lock(&q->lock);
	for (int i = 0; r == 0 && i < REGISTRY_PIPES; i++) {
		r = start_lane(q, p, i, e);
		if (r == 0)
			q->running++;
	}
	while (r == 0 && q->running > 0 && q->code == 0)
		(void)pthread_cond_wait(&q->changed, &q->lock);
	if (r == 0 && q->code < 0) {
		r = q->code;
		*e = q->why;
	}
	(void)pthread_mutex_unlock(&q->lock);
	return r;
}

int
pull_layers(struct pull *p, const struct parts *it, struct err *e)
{
	struct queue *q = mem_new(sizeof(*q));

	q->it = it;
	q->there = mem_new(it->m.layers.count + 1);
	for (uint32_t i = 0; i < it->m.layers.count; i++) {
		const struct oci_descriptor *d = &it->m.layers.v[i];

		q->there[i] = is_there(p, it, i);
		if (q->there[i])
			output_status(&p->out, d->digest, "Already exists");
		else
			output_report(&p->out,
				      &(struct image_report){
					      .news = NEWS_PLANNED,
					      .id = d->digest,
					      .size = (uint64_t)d->size });
	}
	(void)pthread_mutex_init(&q->lock, NULL); /* these cannot fail */
	(void)pthread_cond_init(&q->changed, NULL);
	return run_lanes(q, p, e);
}
