/* proxy_thread.c - see proxy_thread.h. */
#include "net/daemon/proxy_thread.h"

#include "core/base/check.h"
#include "core/base/mem.h"
#include "exec/os/clock.h"
#include "exec/os/signals.h"
#include "net/daemon/daemon.h"
#include "net/proxy/driver.h"

struct order {
	struct buf packed; /* empty: there is none */
	struct proxy_base *base;
};

struct proxy_thread {
	struct mailbox *mailbox;
	pthread_t thread;
	pthread_cond_t changed;
	pthread_mutex_t mutex; /* protects the rest */
	struct order order;
	bool stops;
};

static void
order_fini(struct order *o)
{
	buf_fini(&o->packed);
	proxy_base_unref(o->base);
}

/* Returns false if the thread should exit. */
static bool
wait_until(struct proxy_thread *x, uint64_t at_ms, struct order *ret_order)
{
	uint64_t now_ms;
	bool stops;

	pthread_mutex_lock(&x->mutex);
	while (!x->stops && x->order.packed.len == 0 &&
	       (now_ms = clock_mono_ms()) < at_ms) {
		struct timespec until =
			clock_after_ms(min_u64(at_ms - now_ms, INT32_MAX));

		(void)pthread_cond_clockwait(&x->changed, &x->mutex,
					     CLOCK_MONOTONIC, &until);
	}
	*ret_order = x->order;
	x->order = (struct order){ 0 };
	stops = x->stops;
	pthread_mutex_unlock(&x->mutex);
	return !stops;
}

static void *
run(void *ctx)
{
	struct proxy_driver *driver = proxy_driver_new();
	struct proxy_thread *x = ctx;
	uint64_t at_ms = UINT64_MAX;
	struct order order;

	while (wait_until(x, at_ms, &order)) {
		owned(arena_wipe) struct arena a = { 0 };
		struct proxy_report report;

		if (order.packed.len > 0)
			proxy_driver_order(
				driver, (struct proxy_parcel){
						{ (uint8_t *)order.packed.p,
						  order.packed.len },
						proxy_base_ref(order.base) });
		order_fini(&order);
		at_ms = proxy_driver_step(driver, &a, &report);
		if (report.task_id == NULL)
			continue;
		inbox_add(mailbox_lock(x->mailbox), EVENT_PROXY,
			  .proxy = &report);
		mailbox_unlock(x->mailbox);
	}
	order_fini(&order);
	proxy_driver_free(driver);
	return NULL;
}

/* Signals belong to the loop's thread. */
static struct proxy_thread *
start(struct daemon *d)
{
	struct proxy_thread *x = arena_alloc(&d->arena, sizeof(*x));

	x->mailbox = &d->mailbox;
	pthread_mutex_init(&x->mutex, NULL);
	pthread_cond_init(&x->changed, NULL);
	if (signals_start_thread(&x->thread, 0, run, x) != 0)
		fatal("cannot create a thread for the proxy");
	return x;
}

void
proxy_thread_order(struct daemon *d, const struct proxy_parcel *p)
{
	struct proxy_thread *x =
		d->proxy_thread != NULL ? d->proxy_thread : start(d);

	d->proxy_thread = x;
	pthread_mutex_lock(&x->mutex);
	order_fini(&x->order);
	x->order = (struct order){ .base = p->base };
	buf_put(&x->order.packed, p->order.p, p->order.len);
	pthread_cond_signal(&x->changed);
	pthread_mutex_unlock(&x->mutex);
}

void
proxy_thread_close(struct daemon *d)
{
	struct proxy_thread *x = d->proxy_thread;

	if (x == NULL)
		return;
	pthread_mutex_lock(&x->mutex);
	x->stops = true;
	pthread_cond_signal(&x->changed);
	pthread_mutex_unlock(&x->mutex);
	pthread_join(x->thread, NULL);
}
