/* mailbox.c - see mailbox.h. */
#include "net/daemon/mailbox.h"

static void
on_wake(struct ev_loop *loop, ev_async *w, int revents)
{
	(void)loop, (void)w, (void)revents; /* the next turn takes the events */
}

void
mailbox_init(struct mailbox *m, struct ev_loop *loop)
{
	m->loop = loop;
	pthread_mutex_init(&m->mutex, NULL);
	inbox_init(&m->inbox);
	ev_async_init(&m->wake, on_wake);
	ev_async_start(loop, &m->wake);
}

void
mailbox_fini(struct mailbox *m)
{
	inbox_fini(&m->inbox);
}

struct inbox *
mailbox_lock(struct mailbox *m)
{
	pthread_mutex_lock(&m->mutex);
	return &m->inbox;
}

void
mailbox_unlock(struct mailbox *m)
{
	pthread_mutex_unlock(&m->mutex);
	ev_async_send(m->loop, &m->wake);
}

void
mailbox_persisted(struct mailbox *m, uint64_t seq)
{
	atomic_store(&m->persisted, seq);
	ev_async_send(m->loop, &m->wake);
}

void
mailbox_take(struct mailbox *m, struct inbox *to)
{
	inbox_move(mailbox_lock(m), to);
	pthread_mutex_unlock(&m->mutex);
}
