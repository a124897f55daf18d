/*
 * pool.c - threads that do TLS handshakes, each with its own event loop: the
 * cryptography of a handshake takes milliseconds, and a slow peer takes longer.
 * A connection belongs to its thread until the handshake succeeds, fails or
 * times out. Each thread starts with its first connection, so a single-node
 * cluster has none.
 *
 * A thousand nodes may call simultaneously. If all their handshakes advanced
 * together, all would miss their deadlines, and the work would be lost. So
 * handshakes that were begun go first, and each turn of the loop begins only
 * one more.
 */
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "net/peers/peers_impl.h"
#include "exec/os/clock.h"

#define LINGER_S 1.
/* A caller that has waited longer may give up before its handshake is done. It
 * yields to those that came later. */
#define LATE_S .5
#define POOL_NICE 5

/* s may be NULL */
static void
handshake_free(struct handshake *s)
{
	if (s == NULL)
		return;
	if (s->fd >= 0)
		close(s->fd);
	engine_free(s->engine);
	chain_free(s->chain);
	tls_identity_unref(s->identity);
	tls_roots_unref(s->roots);
	mem_free(s->pin);
	mem_free(s);
}

/* Called on the main loop. */
static void
finish_handshake(struct work *work)
{
	struct handshake *s = container_of(work, struct handshake, work);
	struct link *l = s->link;

	if (l != NULL && s->code == 0) {
		link_established(l, s);
	} else if (l != NULL) {
		if (l->inbound && s->code == -ETIMEDOUT)
			door_refuse(&l->peers->door, s->fd, s->err.msg);
		l->handshake = NULL;
		l->reason = s->err.reason;
		link_fail(l, "%s", s->err.msg);
	}
	handshake_free(s);
}

/* ---- on the pool's threads ------------------------------------------ */

static void
give_back(struct handshake *s, int code)
{
	ev_io_stop(s->thread->loop, &s->io);
	ev_timer_stop(s->thread->loop, &s->timer);
	list_remove(&s->work.node);
	list_remove(&s->queue);
	s->code = code;
	peers_finished(&s->work);
}

static void
wait_for(struct handshake *s, int events)
{
	if (ev_is_active(&s->io) &&
	    (s->io.events & (EV_READ | EV_WRITE)) == events)
		return;
	ev_io_stop(s->thread->loop, &s->io);
	ev_io_set(&s->io, s->fd, events);
	ev_io_start(s->thread->loop, &s->io);
}

/*
 * BearSSL sends no alert when it rejects a certificate. Send one ourselves; the
 * handshake is not encrypted at that point, so the alert is a constant.
 */
static void
send_cert_alert(const struct handshake *s)
{
	static const uint8_t alert[] = { 0x15, 0x03, 0x03, 0, 2, 2, 42 };

	/* If the alert is lost, the peer still sees the connection end. */
	(void)send(s->fd, alert, sizeof(alert), MSG_NOSIGNAL);
}

/*
 * Closing a socket with unread data resets the connection, which may lose the
 * alert. So wait for the peer to close first.
 */
static void
linger(struct handshake *s, int code)
{
	s->lingers = true;
	s->code = code;
	(void)shutdown(s->fd, SHUT_WR); /* the following read reports errors */
	ev_timer_stop(s->thread->loop, &s->timer);
	ev_timer_set(&s->timer, LINGER_S, 0.);
	ev_timer_start(s->thread->loop, &s->timer);
	wait_for(s, EV_READ);
}

static void
discard(struct handshake *s)
{
	uint8_t bytes[4096];
	ssize_t n = recv(s->fd, bytes, sizeof(bytes), 0);

	if (n == 0 || (n < 0 && errno != EAGAIN && errno != EINTR))
		give_back(s, s->code);
}

/* The handshake has finished, successfully or not. */
static void
conclude(struct handshake *s, bool through)
{
	int error = br_ssl_engine_last_error(s->engine);
	int r = chain_peer(s->chain, &s->peer, &s->err);

	if (r == 0) {
		give_back(s, r);
		return;
	}
	if (r == -EACCES)
		send_cert_alert(s);
	if (r == -EAGAIN) {
		check(!through);
		r = err_set(&s->err, -EPROTO, "the TLS handshake failed: %s",
			    error == BR_ERR_OK
				    ? "the connection was interrupted"
				    : tls_error(error));
	}
	linger(s, r);
}

/* Returns 1 to continue, 0 to wait for the socket, negative on failure. */
static int
after(ssize_t n, struct err *e)
{
	if (n > 0)
		return 1;
	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return 0;
	if (n == 0)
		return err_set(e, -EPIPE,
			       "the other end closed it during the handshake");
	return err_set(e, -errno, "%s during the handshake", strerror(errno));
}

static int
put_record(struct handshake *s)
{
	size_t len;
	const uint8_t *p = br_ssl_engine_sendrec_buf(s->engine, &len);
	ssize_t n = send(s->fd, p, len, MSG_NOSIGNAL);

	if (n > 0)
		br_ssl_engine_sendrec_ack(s->engine, (size_t)n);
	return after(n, &s->err);
}

static int
get_record(struct handshake *s)
{
	size_t len;
	uint8_t *p = br_ssl_engine_recvrec_buf(s->engine, &len);
	ssize_t n = recv(s->fd, p, len, 0);

	if (n > 0)
		br_ssl_engine_recvrec_ack(s->engine, (size_t)n);
	return after(n, &s->err);
}

static void
proceed(struct handshake *s)
{
	for (;;) {
		unsigned state = br_ssl_engine_current_state(s->engine);
		bool put = state & BR_SSL_SENDREC;
		int r;

		if (state == BR_SSL_CLOSED) {
			conclude(s, false);
			return;
		}
		if (!put && (state & BR_SSL_SENDAPP)) {
			conclude(s, true);
			return;
		}
		check(put || (state & BR_SSL_RECVREC));
		r = put ? put_record(s) : get_record(s);
		if (r == 0) {
			wait_for(s, put ? EV_WRITE : EV_READ);
			return;
		}
		if (r < 0) {
			give_back(s, r);
			return;
		}
	}
}

static void
start_engine(struct handshake *s)
{
	struct chain_config config = { .roots = s->roots,
				       .pin = s->pin,
				       .now_ns = clock_wall_ns() };

	s->chain = chain_new(&config);
	s->engine = handshake_engine_new(s);
}

/* Spends no cryptography on a caller that has given up. */
static void
answer(struct handshake *s)
{
	struct pollfd p = { .fd = s->fd, .events = POLLRDHUP };

	if (poll(&p, 1, 0) > 0)
		give_back(s, after(0, &s->err));
	else
		proceed(s);
}

static void
enqueue(struct handshake *s)
{
	struct pool_thread *t = s->thread;

	ev_io_stop(t->loop, &s->io);
	s->queued_at = ev_now(t->loop);
	list_append(&t->hellos, &s->queue);
	ev_idle_start(t->loop, &t->turn);
}

/* Returns the oldest caller that is not late, or else the newest, or NULL. */
static struct handshake *
next_in_turn(struct pool_thread *t)
{
	list_each_safe (it, tmp, &t->hellos) {
		struct handshake *s = container_of(it, struct handshake, queue);

		if (ev_now(t->loop) - s->queued_at < LATE_S)
			return s;
		list_remove(it);
		list_append(&t->late, it);
	}
	return list_empty(&t->late)
		       ? NULL
		       : container_of(t->late.prev, struct handshake, queue);
}

static void
on_turn(struct ev_loop *loop, ev_idle *w, int revents)
{
	struct handshake *s =
		next_in_turn(container_of(w, struct pool_thread, turn));

	(void)revents;
	if (s == NULL) {
		ev_idle_stop(loop, w);
		return;
	}
	list_remove(&s->queue);
	start_engine(s);
	answer(s);
}

static void
on_io(struct ev_loop *loop, ev_io *w, int revents)
{
	struct handshake *s = container_of(w, struct handshake, io);

	(void)loop, (void)revents;
	if (s->lingers)
		discard(s);
	else if (s->client)
		proceed(s);
	else if (s->engine == NULL)
		enqueue(s);
	else
		answer(s);
}

static void
on_timer(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct handshake *s = container_of(w, struct handshake, timer);

	(void)loop, (void)revents;
	if (s->lingers)
		give_back(s, s->code);
	else
		give_back(s,
			  err_set(&s->err, -ETIMEDOUT,
				  "the TLS handshake took more than %d seconds",
				  (int)HANDSHAKE_S));
}

static void
begin(struct handshake *s)
{
	struct pool_thread *t = s->thread;

	list_append(&t->handshakes, &s->work.node);
	list_init(&s->queue);
	ev_init(&s->io, on_io);
	ev_timer_init(&s->timer, on_timer, HANDSHAKE_S, 0.);
	ev_set_priority(&s->timer, EV_MINPRI); /* as in link_new() */
	ev_timer_start(t->loop, &s->timer);
	if (!s->client) {
		wait_for(s, EV_READ);
		return;
	}
	start_engine(s);
	proceed(s);
}

/* Returns NULL if the inbox is empty. */
static struct handshake *
next_of_inbox(struct pool_thread *t, bool *stop)
{
	struct handshake *s = NULL;

	pthread_mutex_lock(&t->mutex);
	*stop = t->stop;
	if (!list_empty(&t->inbox)) {
		s = container_of(t->inbox.next, struct handshake, work.node);
		list_remove(&s->work.node);
	}
	pthread_mutex_unlock(&t->mutex);
	return s;
}

static void
on_wake(struct ev_loop *loop, ev_async *w, int revents)
{
	struct pool_thread *t = container_of(w, struct pool_thread, wake);
	struct handshake *s;
	bool stop;

	(void)revents;
	ev_now_update(loop); /* timers are relative to this time */
	while ((s = next_of_inbox(t, &stop)) != NULL) {
		if (stop)
			handshake_free(s);
		else
			begin(s);
	}
	if (stop)
		ev_break(loop, EVBREAK_ALL);
}

static void *
run(void *ctx)
{
	struct pool_thread *t = ctx;

	/* Lower this thread's priority only: the main loop goes first on small
	 * hosts. */
	(void)setpriority(PRIO_PROCESS, (id_t)gettid(), POOL_NICE);
	ev_run(t->loop, 0);
	list_each_safe (it, tmp, &t->handshakes) {
		struct handshake *s =
			container_of(it, struct handshake, work.node);

		ev_io_stop(t->loop, &s->io);
		ev_timer_stop(t->loop, &s->timer);
		list_remove(it);
		handshake_free(s);
	}
	return NULL;
}

/* ---- on the main loop ----------------------------------------------- */

/*
 * Use poll, not epoll: libev keeps a stopped descriptor registered in epoll
 * until its next event, but here the descriptor moves to another loop.
 */
static void
start_thread(struct pool_thread *t)
{
	t->loop = ev_loop_new(EVFLAG_NOENV | EVBACKEND_POLL);
	if (t->loop == NULL)
		fatal("cannot create an event loop for links to other nodes");
	ev_idle_init(&t->turn, on_turn);
	ev_set_priority(&t->turn, EV_MAXPRI); /* also while others are busy */
	ev_async_init(&t->wake, on_wake);
	ev_async_start(t->loop, &t->wake);
	peers_thread(&t->thread, run, t);
}

void
handshake_start(struct link *l, int fd, const char *pin)
{
	struct peers *p = l->peers;
	struct pool_thread *t = &p->pool[p->pool_next++ % POOL_THREADS];
	struct handshake *s = mem_new(sizeof(*s));

	if (t->loop == NULL)
		start_thread(t);

	s->work = (struct work){ .finish = finish_handshake, .peers = p };
	s->link = l;
	s->fd = fd;
	s->client = !l->inbound;
	s->thread = t;
	s->pin = mem_strdup(pin);
	if (pin == NULL) {
		s->identity = tls_identity_ref(p->identity);
		s->roots = tls_roots_ref(p->roots);
	}
	l->handshake = s;
	pthread_mutex_lock(&t->mutex);
	list_append(&t->inbox, &s->work.node);
	pthread_mutex_unlock(&t->mutex);
	ev_async_send(t->loop, &t->wake);
}

void
pool_init(struct peers *p)
{
	for (int i = 0; i < POOL_THREADS; i++) {
		struct pool_thread *t = &p->pool[i];

		t->peers = p;
		pthread_mutex_init(&t->mutex, NULL);
		list_init(&t->inbox);
		list_init(&t->handshakes);
		list_init(&t->hellos);
		list_init(&t->late);
	}
}

static void
stop_thread(struct pool_thread *t)
{
	pthread_mutex_lock(&t->mutex);
	t->stop = true;
	pthread_mutex_unlock(&t->mutex);
	ev_async_send(t->loop, &t->wake);
	pthread_join(t->thread, NULL);
	ev_async_stop(t->loop, &t->wake);
	ev_loop_destroy(t->loop);
}

void
pool_close(struct peers *p)
{
	for (int i = 0; i < POOL_THREADS; i++) {
		struct pool_thread *t = &p->pool[i];

		if (t->loop != NULL)
			stop_thread(t);
		pthread_mutex_destroy(&t->mutex);
	}
}
