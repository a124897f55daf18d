/* dns.c - the DNS thread, its message queue, and the tasks' sockets; see
 * dns.h. */
#include "net/dns/dns.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "exec/os/signals.h"
#include "net/dns/dns_impl.h"
#include "exec/os/random.h"

#define STACK_BYTES 524288

/* ---- a query --------------------------------------------------------- */

void
dns_say(const struct dns_asker *to, const void *p, size_t len)
{
	if (to->conn != NULL)
		dns_tcp_say(to->conn, p, len);
	else
		dns_udp_say(to, p, len);
}

size_t
dns_ask(const struct dns_asker *from, const void *p, size_t len,
	struct names_reply *reply)
{
	struct dns *d = from->peer->d;

	check(len <= DNS_QUERY_MOST);
	if (d->names == NULL)
		return names_refuse(p, len, DNS_SERVFAIL, reply->p,
				    reply->size);
	switch (names_ask(d->names, from->peer->id, p, len, from->conn != NULL,
			  &d->rand_state, reply)) {
	case NAMES_ANSWER:
		return reply->len;
	case NAMES_FORWARD:
		dns_forward(from, reply, p, len);
		return 0;
	case NAMES_DROP:
		return 0;
	}
	unreachable();
}

/* ---- the tasks ------------------------------------------------------- */

static void
on_udp(struct ev_loop *loop, ev_io *io, int revents)
{
	(void)loop, (void)revents;
	dns_udp_serve(container_of(io, struct dns_peer, on_udp));
}

static void
on_tcp(struct ev_loop *loop, ev_io *io, int revents)
{
	(void)loop, (void)revents;
	dns_tcp_accept(container_of(io, struct dns_peer, on_tcp));
}

static void
listen_again(struct dns_peer *p)
{
	ev_timer_stop(p->d->loop, &p->pause);
	ev_io_start(p->d->loop, &p->on_udp);
	ev_io_start(p->d->loop, &p->on_tcp);
}

static void
on_pause_over(struct ev_loop *loop, ev_timer *t, int revents)
{
	(void)loop, (void)revents;
	listen_again(container_of(t, struct dns_peer, pause));
}

static void
pause_for(struct dns_peer *p, double seconds)
{
	ev_timer_stop(p->d->loop, &p->pause);
	ev_timer_set(&p->pause, seconds, 0);
	ev_timer_start(p->d->loop, &p->pause);
}

void
dns_pause_tcp(struct dns_peer *p, double seconds)
{
	ev_io_stop(p->d->loop, &p->on_tcp);
	pause_for(p, seconds);
}

static struct dns_peer *
find(struct dns *d, const char *id)
{
	list_each_of (struct dns_peer, p, &d->peers)
		if (str_eq(p->id, id))
			return p;
	return NULL;
}

static bool
is_known(const struct dns_peer *p)
{
	return p->d->names != NULL && names_know(p->d->names, p->id);
}

static void
let_go(struct dns_peer *p)
{
	dns_tcp_close_all(p);
	dns_forward_drop(p, NULL);
	dns_doubts_drop(p->d, p);
	ev_timer_stop(p->d->loop, &p->pause);
	ev_io_stop(p->d->loop, &p->on_udp);
	ev_io_stop(p->d->loop, &p->on_tcp);
	close(p->udp);
	close(p->tcp);
	list_remove(&p->link);
	mem_free(p);
}

static void
take_task(struct dns *d, const char *id, int udp, int tcp)
{
	struct dns_peer *p = find(d, id);

	if (p != NULL)
		let_go(p);
	if (udp < 0)
		return;
	p = mem_new(sizeof(*p));
	p->d = d;
	memcpy(p->id, id, strlen(id) + 1);
	p->udp = udp;
	p->tcp = tcp;
	dns_tcp_init(p);
	list_init(&p->forwards);
	ev_io_init(&p->on_udp, on_udp, udp, EV_READ);
	ev_io_init(&p->on_tcp, on_tcp, tcp, EV_READ);
	ev_init(&p->pause, on_pause_over);
	list_append(&d->peers, &p->link);
	if (is_known(p))
		listen_again(p);
	else
		pause_for(p, d->timeout_s);
}

static void
take_names(struct dns *d, struct names *n)
{
	names_unref(d->names);
	d->names = n;
	list_each_of (struct dns_peer, p, &d->peers)
		if (!ev_is_active(&p->on_udp) && is_known(p))
			listen_again(p);
}

/* ---- the message queue ----------------------------------------------- */

struct message {
	struct list link;
	struct names *names; /* NULL: the message is about a task's sockets */
	char id[ID_LEN + 1];
	int udp, tcp;
};

static void
message_free(struct message *m)
{
	names_unref(m->names);
	if (m->names == NULL && m->udp >= 0) {
		close(m->udp);
		close(m->tcp);
	}
	mem_free(m);
}

static struct message *
next_message(struct dns *d)
{
	struct message *m = NULL;

	pthread_mutex_lock(&d->mutex);
	if (!list_empty(&d->messages)) {
		m = container_of(d->messages.next, struct message, link);
		list_remove(&m->link);
	}
	pthread_mutex_unlock(&d->mutex);
	return m;
}

static void
on_wake(struct ev_loop *loop, ev_async *w, int revents)
{
	struct dns *d = container_of(w, struct dns, wake);
	struct message *m;
	bool stop;

	(void)revents;
	while ((m = next_message(d)) != NULL) {
		if (m->names != NULL)
			take_names(d, m->names);
		else
			take_task(d, m->id, m->udp, m->tcp);
		mem_free(m);
	}
	pthread_mutex_lock(&d->mutex);
	stop = d->stop;
	pthread_mutex_unlock(&d->mutex);
	if (stop)
		ev_break(loop, EVBREAK_ALL);
}

static void *
run(void *arg)
{
	struct dns *d = arg;

	ev_run(d->loop, 0);
	list_each_safe (it, tmp, &d->peers)
		let_go(container_of(it, struct dns_peer, link));
	dns_doubts_drop(d, NULL);
	names_unref(d->names);
	return NULL;
}

/* Starts the thread with all signals blocked, because they belong to the main
 * thread. Called with the mutex held. */
static void
start(struct dns *d)
{
	if (signals_start_thread(&d->thread, STACK_BYTES, run, d) != 0)
		fatal("cannot create a thread for DNS");
	d->started = true;
}

/* Drops unread names, because the latest ones replace them. Called with the
 * mutex held. */
static void
drop_older_names(struct dns *d)
{
	list_each_safe (it, tmp, &d->messages) {
		struct message *m = container_of(it, struct message, link);

		if (m->names == NULL)
			continue;
		list_remove(&m->link);
		message_free(m);
	}
}

static void
post(struct dns *d, struct message *m)
{
	pthread_mutex_lock(&d->mutex);
	if (m->names != NULL)
		drop_older_names(d);
	else if (!d->started)
		start(d);
	list_append(&d->messages, &m->link);
	pthread_mutex_unlock(&d->mutex);
	ev_async_send(d->loop, &d->wake);
}

/* ---- called from other threads --------------------------------------- */

void
dns_names(struct dns *d, struct names *n)
{
	struct message *m = mem_new(sizeof(*m));

	check(n != NULL);
	m->names = n;
	post(d, m);
}

void
dns_task(struct dns *d, const char *task_id, int udp, int tcp)
{
	struct message *m = mem_new(sizeof(*m));

	check(strlen(task_id) <= ID_LEN);
	memcpy(m->id, task_id, strlen(task_id) + 1);
	m->udp = udp;
	m->tcp = tcp;
	post(d, m);
}

static double
seconds(unsigned given_ms, unsigned usual_ms)
{
	return (given_ms != 0 ? given_ms : usual_ms) / 1000.0;
}

int
dns_open(const struct dns_options *o, struct dns **ret, struct err *e)
{
	struct dns *d = mem_new(sizeof(*d));

	d->loop = ev_loop_new(EVFLAG_NOENV | EVBACKEND_EPOLL);
	if (d->loop == NULL) {
		int code = -errno;

		mem_free(d);
		return err_set(e, code,
			       "cannot create an event loop for DNS: %s",
			       strerror(-code));
	}
	d->rand_state = random_u64();
	d->resolv_conf = mem_strdup(o->resolv_conf);
	d->next_s = seconds(o->next_ms, DNS_NEXT_MS);
	d->silent_s = seconds(o->silent_ms, DNS_SILENT_MS);
	d->forward_s = seconds(o->forward_ms, DNS_FORWARD_MS);
	d->timeout_s = seconds(o->timeout_ms, DNS_TIMEOUT_MS);
	d->tcp_idle_s = seconds(o->tcp_idle_ms, DNS_TCP_IDLE_MS);
	list_init(&d->messages);
	list_init(&d->peers);
	list_init(&d->doubts);
	pthread_mutex_init(&d->mutex, NULL);
	ev_async_init(&d->wake, on_wake);
	ev_async_start(d->loop, &d->wake);
	*ret = d;
	return 0;
}

void
dns_close(struct dns *d)
{
	struct message *m;

	if (d == NULL)
		return;
	if (d->started) {
		pthread_mutex_lock(&d->mutex);
		d->stop = true;
		pthread_mutex_unlock(&d->mutex);
		ev_async_send(d->loop, &d->wake);
		pthread_join(d->thread, NULL);
	}
	while ((m = next_message(d)) != NULL)
		message_free(m);
	ev_loop_destroy(d->loop);
	pthread_mutex_destroy(&d->mutex);
	mem_free(d->batch);
	mem_free(d->resolv_conf);
	mem_free(d);
}
