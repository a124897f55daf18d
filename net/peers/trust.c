/*
 * trust.c - the thread that creates and uses keys; see trust.h. An order is
 * copied into the queue, carried out on the thread, and reported on the loop.
 * Keys are wiped afterwards. The thread starts with the first order.
 */
#include "net/peers/trust.h"

#include <errno.h>
#include <pthread.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/list.h"
#include "core/base/mem.h"
#include "exec/os/clock.h"
#include "exec/os/random.h"
#include "exec/os/signals.h"
#include "net/tls/backup_file.h"
#include "net/tls/cert.h"
#include "net/tls/pair.h"

/* A thousand nodes joining simultaneously cause a thousand orders. More than
 * this indicates a bug, and further orders fail. */
#define QUEUE_MAX 16384

struct queued {
	struct list link;
	struct arena arena; /* owns what order and report point to */
	struct trust_order order;
	struct trust_report report;
	struct buf key; /* the created key; wiped */
	struct err err;
};

struct trust {
	struct trust_config config;
	ev_async done_async;
	pthread_t thread;
	bool running;	       /* loop only: the thread exists */
	pthread_mutex_t mutex; /* protects everything below */
	pthread_cond_t cond;
	struct list todo, done;
	size_t count; /* in both lists, and the one being processed */
	bool closing;
};

/* ---- queue ----------------------------------------------------------- */

static struct bytes
keep_bytes(struct queued *q, const void *p, size_t len)
{
	return (struct bytes){ arena_dup(&q->arena, p, len), len };
}

static struct queued *
queued_new(const struct trust_order *o)
{
	struct queued *q = mem_new(sizeof(*q));

	arena_init(&q->arena);
	q->order = *o;
	q->order.key = keep_bytes(q, o->key.p, o->key.len);
	q->order.data = keep_bytes(q, o->data.p, o->data.len);
	q->order.csr = keep_bytes(q, o->csr.p, o->csr.len);
	q->order.cert = arena_strdup(&q->arena, o->cert);
	q->order.chain = arena_strdup(&q->arena, o->chain);
	q->order.root2 = arena_strdup(&q->arena, o->root2);
	q->order.node_id = arena_strdup(&q->arena, o->node_id);
	q->order.cluster_id = arena_strdup(&q->arena, o->cluster_id);
	q->report.id = o->id;
	q->report.verb = o->verb;
	return q;
}

static void
queued_free(struct queued *q)
{
	if (q->key.p != NULL)
		explicit_bzero(q->key.p, q->key.cap);
	explicit_bzero(q->report.random, sizeof(q->report.random));
	buf_fini(&q->key);
	arena_wipe(&q->arena);
	mem_free(q);
}

/* ---- on the thread --------------------------------------------------- */

static void
report_key(struct queued *q, const struct cert_key *k)
{
	cert_key_write(k, &q->key);
	q->report.key = (struct bytes){ (uint8_t *)q->key.p, q->key.len };
}

static void
report_cert(struct queued *q, struct buf *pem)
{
	q->report.cert = arena_strndup(&q->arena, pem->p, pem->len);
	buf_fini(pem);
}

/* Reports the subject and public key of the signing CA, whose certificate is
 * pem. */
static int
report_issuer(struct queued *q, const char *pem)
{
	struct cert_facts facts;
	int r = cert_look(pem, &q->arena, &facts, &q->err);

	if (r == 0) {
		q->report.issuer_subject = facts.subject;
		q->report.issuer_public_key = facts.public_key;
	}
	return r;
}

static int
report_times(struct queued *q, const char *pem)
{
	struct cert_facts facts;
	int r = cert_look(pem, &q->arena, &facts, &q->err);

	if (r == 0) {
		q->report.not_before = facts.not_before;
		q->report.not_after = facts.not_after;
	}
	return r;
}

/* Reports the properties of a root that join tokens and TLSInfo contain. */
static int
report_root(struct queued *q, const char *pem)
{
	char digest[CERT_DIGEST_TEXT + 1];
	int r = cert_digest(pem, digest, &q->err);

	if (r == 0)
		r = report_issuer(q, pem);
	if (r == 0)
		r = report_times(q, pem);
	if (r == 0)
		q->report.digest = arena_strdup(&q->arena, digest);
	return r;
}

static int
read_signer_key(struct queued *q, struct cert_key *ret)
{
	return cert_key_read(q->order.key.p, q->order.key.len, ret, &q->err);
}

static int
make_root(struct queued *q)
{
	struct buf pem = { 0 };
	struct cert_key k;

	cert_key_make(&k);
	cert_make_root(&k, clock_wall_ns(), &pem);
	report_key(q, &k);
	cert_key_wipe(&k);
	report_cert(q, &pem);
	return report_root(q, q->report.cert);
}

static int
make_key(struct queued *q)
{
	struct buf csr = { 0 };
	struct cert_key k;

	cert_key_make(&k);
	cert_make_request(&k, &csr);
	report_key(q, &k);
	cert_key_wipe(&k);
	q->report.csr = keep_bytes(q, csr.p, csr.len);
	buf_fini(&csr);
	return 0;
}

static int
sign(struct queued *q)
{
	const struct trust_order *o = &q->order;
	struct cert_subject s = { o->node_id, o->cluster_id, o->manager };
	struct buf pem = { 0 };
	struct cert_key k;
	int r = read_signer_key(q, &k);

	if (r < 0)
		return r;
	r = cert_sign(&k, o->cert, o->csr.p, o->csr.len, &s, clock_wall_ns(),
		      o->expiry_ns, &pem, &q->err);
	cert_key_wipe(&k);
	if (r < 0)
		return r;
	if (o->chain != NULL)
		buf_puts(&pem, o->chain);
	report_cert(q, &pem);
	r = report_times(q, q->report.cert);
	return r < 0 ? r : report_issuer(q, o->cert);
}

static int
cross_sign(struct queued *q)
{
	const struct trust_order *o = &q->order;
	struct buf pem = { 0 };
	struct cert_key k;
	int r = read_signer_key(q, &k);

	if (r < 0)
		return r;
	r = cert_cross_sign(&k, o->cert, o->root2, &pem, &q->err);
	cert_key_wipe(&k);
	if (r == 0)
		report_cert(q, &pem);
	return r;
}

static int
look_at(struct queued *q)
{
	const struct trust_order *o = &q->order;
	struct cert_key k;
	int r = report_root(q, o->cert);

	if (r < 0 || o->key.len == 0)
		return r;
	r = read_signer_key(q, &k);
	if (r < 0)
		return r;
	if (cert_is_key_of(&k, o->cert))
		report_key(q, &k);
	else
		r = err_set(&q->err, -EINVAL,
			    "the key does not match the root certificate");
	cert_key_wipe(&k);
	return r;
}

static int
read_pair(struct queued *q)
{
	const char *key = arena_strndup(&q->arena, (const char *)q->order.key.p,
					q->order.key.len);
	owned(buf_fini) struct buf packed = { .secret = true };
	struct key_pair pair;
	int r = pair_read(q->order.chain, key, &q->arena, &pair, &q->err);

	if (r < 0)
		return r;
	model_pack(&key_pair_type, &pair, &packed);
	q->report.data = keep_bytes(q, packed.p, packed.len);
	return 0;
}

static int
seal(struct queued *q)
{
	check(q->order.key.len == SEAL_KEY_LEN);
	q->report.data =
		backup_file_seal(q->order.key.p, q->order.data, &q->arena);
	return 0;
}

static int
carry_out(struct queued *q)
{
	switch (q->order.verb) {
	case TRUST_MAKE_ROOT:
		return make_root(q);
	case TRUST_MAKE_KEY:
		return make_key(q);
	case TRUST_SIGN:
		return sign(q);
	case TRUST_CROSS_SIGN:
		return cross_sign(q);
	case TRUST_INSPECT:
		return look_at(q);
	case TRUST_READ_PAIR:
		return read_pair(q);
	case TRUST_SEAL:
		return seal(q);
	case TRUST_USE:
	case TRUST_FORGET:
	case TRUST_LOCK:
		break; /* trust_order() rejects them */
	}
	unreachable();
}

/* A failed report contains the reason only. */
static void
queued_run(struct queued *q)
{
	if (carry_out(q) < 0)
		q->report = (struct trust_report){
			.id = q->order.id,
			.verb = q->order.verb,
			.err = q->err.msg,
		};
	random_fill(q->report.random, sizeof(q->report.random));
}

static struct queued *
take_todo(struct trust *t)
{
	struct queued *q = NULL;

	pthread_mutex_lock(&t->mutex);
	while (!t->closing && list_empty(&t->todo))
		pthread_cond_wait(&t->cond, &t->mutex);
	if (!t->closing) {
		q = container_of(t->todo.next, struct queued, link);
		list_remove(&q->link);
	}
	pthread_mutex_unlock(&t->mutex);
	return q;
}

static void
give_done(struct trust *t, struct queued *q)
{
	pthread_mutex_lock(&t->mutex);
	list_append(&t->done, &q->link);
	pthread_mutex_unlock(&t->mutex);
	ev_async_send(t->config.loop, &t->done_async);
}

static void *
run(void *arg)
{
	struct trust *t = arg;
	struct queued *q;

	while ((q = take_todo(t)) != NULL) {
		queued_run(q);
		give_done(t, q);
	}
	return NULL;
}

/* ---- on the loop ----------------------------------------------------- */

static struct queued *
take_done(struct trust *t)
{
	struct queued *q = NULL;

	pthread_mutex_lock(&t->mutex);
	if (!list_empty(&t->done)) {
		q = container_of(t->done.next, struct queued, link);
		list_remove(&q->link);
		t->count--;
	}
	pthread_mutex_unlock(&t->mutex);
	return q;
}

static void
on_done(struct ev_loop *loop, ev_async *w, int revents)
{
	struct trust *t = container_of(w, struct trust, done_async);
	struct queued *q;

	(void)loop, (void)revents;
	while ((q = take_done(t)) != NULL) {
		t->config.report(t->config.ctx, &q->report);
		queued_free(q);
	}
}

/* If the queue is full, the order fails immediately. It still needs a
 * report. */
static void
refuse(struct trust *t, struct queued *q)
{
	(void)err_set(
		&q->err, -EBUSY,
		"more than %d orders for keys and certificates are waiting",
		QUEUE_MAX);
	q->report.err = q->err.msg;
	random_fill(q->report.random, sizeof(q->report.random));
	list_append(&t->done, &q->link);
	ev_async_send(t->config.loop, &t->done_async);
}

/* Signals belong to the loop's thread, so block all of them here. */
static void
start_thread(struct trust *t)
{
	if (signals_start_thread(&t->thread, 0, run, t) != 0)
		fatal("cannot create the thread for certificates");
	t->running = true;
}

void
trust_order(struct trust *t, const struct trust_order *o)
{
	struct queued *q = queued_new(o);

	check(o->verb >= TRUST_MAKE_ROOT && o->verb <= TRUST_SEAL);
	if (!t->running)
		start_thread(t);
	pthread_mutex_lock(&t->mutex);
	t->count++;
	if (t->count > QUEUE_MAX) {
		refuse(t, q);
	} else {
		list_append(&t->todo, &q->link);
		pthread_cond_signal(&t->cond);
	}
	pthread_mutex_unlock(&t->mutex);
}

struct trust *
trust_open(const struct trust_config *config)
{
	struct trust *t = mem_new(sizeof(*t));

	t->config = *config;
	list_init(&t->todo);
	list_init(&t->done);
	pthread_mutex_init(&t->mutex, NULL);
	pthread_cond_init(&t->cond, NULL);
	ev_async_init(&t->done_async, on_done);
	ev_async_start(config->loop, &t->done_async);
	return t;
}

static void
free_all(struct list *list)
{
	while (!list_empty(list)) {
		struct queued *q =
			container_of(list->next, struct queued, link);

		list_remove(&q->link);
		queued_free(q);
	}
}

void
trust_close(struct trust *t)
{
	if (t == NULL)
		return;
	pthread_mutex_lock(&t->mutex);
	t->closing = true;
	pthread_cond_signal(&t->cond);
	pthread_mutex_unlock(&t->mutex);
	if (t->running)
		pthread_join(t->thread, NULL);
	ev_async_stop(t->config.loop, &t->done_async);
	free_all(&t->todo);
	free_all(&t->done);
	pthread_mutex_destroy(&t->mutex);
	pthread_cond_destroy(&t->cond);
	mem_free(t);
}
