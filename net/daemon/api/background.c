/* background.c - see background.h. */
#include "net/daemon/api/background.h"

#include "core/base/mem.h"
#include "exec/os/signals.h"
#include "net/daemon/daemon.h"

struct background {
	struct ev_loop *loop;
	void (*work)(void *ctx), (*done)(void *ctx);
	void *ctx;
	pthread_t thread;
	ev_async worked;
};

static void *
run(void *arg)
{
	struct background *b = arg;

	b->work(b->ctx);
	ev_async_send(b->loop, &b->worked);
	return NULL;
}

static void
end(struct background *b)
{
	ev_async_stop(b->loop, &b->worked);
	b->done(b->ctx);
	mem_free(b);
}

static void
on_worked(struct ev_loop *loop, ev_async *w, int revents)
{
	struct background *b = container_of(w, struct background, worked);

	(void)loop, (void)revents;
	(void)pthread_join(b->thread, NULL); /* the thread has finished */
	end(b);
}

void
background_run(struct daemon *d, void (*work)(void *ctx),
	       void (*done)(void *ctx), void *ctx)
{
	struct background *b = mem_new(sizeof(*b));

	*b = (struct background){ d->loop, work, done, .ctx = ctx };
	ev_async_init(&b->worked, on_worked);
	ev_async_start(d->loop, &b->worked);
	if (signals_start_thread(&b->thread, 0, run, b) != 0)
		end(b);
}
