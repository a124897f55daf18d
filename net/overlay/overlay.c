/*
 * overlay.c - the overlay's thread. It takes over what is wanted, lets the
 * reconciler compute the operations, executes them and reports the result. It
 * sleeps until there is new input, the kernel's configuration changes, or the
 * reconciler's next check is due.
 */
#include "net/overlay/overlay.h"

#include <errno.h>
#include <linux/netlink.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>
#include <time.h>
#include <unistd.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "exec/os/signals.h"
#include "net/netlink/nl.h"
#include "exec/os/rest.h"
#include "net/overlay/overlay_impl.h"
#include "exec/os/clock.h"

#define STACK_BYTES 262144
/* Delay between a notification and the next reading, to combine changes. */
#define SETTLE_MS 300
#define CHEAP_US 10000 /* a reading with a few networks and tasks */
/* Polling interval for IPVS, which sends no notifications. */
#define ASK_MS 1000
#define FAILURES_MAX 1024 /* per report */

struct wanted {
	/* put is the complete list; otherwise put and gone are differences */
	bool whole;
	struct fact *put, *gone;
	size_t put_count, gone_count;
	uint64_t generation;
};

struct overlay {
	struct overlay_config c;
	char run[OVERLAY_PATH_MAX - 32], bridge[LINK_NAME_MAX];
	pthread_t thread;
	bool started;
	int wake;	       /* eventfd */
	pthread_mutex_t mutex; /* protects the next four fields */
	pthread_cond_t idle;
	struct wanted wanted;
	bool has_wanted, stop, empty;
	/* The following fields belong to the thread. */
	struct reconciler *r;
	struct spaces spaces;
	struct resolvers resolvers;
	struct underlay underlay;
	struct echo echo;
	struct resets resets;
	uint64_t keep_ms; /* when lb_keep() is due */
	struct rest rest;
	/* doubt_ms: when to read again; 0: not planned */
	uint64_t reported, reported_failures, doubt_ms;
	uint32_t reported_epoch, reported_mtu;
	struct pollfd *polls;
	size_t poll_count, poll_cap;
};

/* ---- reading ------------------------------------------------------------- */

struct read_all {
	struct overlay *o;
	struct facts found;
	struct err *e;
};

static void
keep_fact(void *ctx, const struct fact *f)
{
	facts_add(ctx, f);
}

static int
read_space(struct overlay *o, struct space *x, struct facts *ret, struct err *e)
{
	size_t at = ret->count;
	struct fact f;
	int r = space_read(&o->spaces, x, &f, e);

	facts_add(ret, &f);
	if (r == 0)
		r = entries_read(x, ret, e);
	if (r == 0)
		r = callers_read(x, ret, e);
	if (r == 0)
		r = holds_read(x, ret, e);
	if (r == 0)
		r = lb_read(x->lb, x->vni, keep_fact, ret, e);
	if (r == 0)
		r = tasks_read(x, ret, e);
	if (r < 0)
		return r;
	r = rules_read(x, ret, e);
	if (r == -ENOENT)
		ret->v[at].value.flags |= FACT_BROKEN;
	return r == -ENOENT ? 0 : r;
}

/* A network that cannot be read is reported as broken, so that it is created
 * again. The other networks are not affected. */
static void
read_one(void *ctx, uint32_t vni)
{
	struct read_all *all = ctx;
	size_t at = all->found.count;
	struct space *x;
	struct fact f;

	if (space_open(&all->o->spaces, vni, &x, all->e) == 0 &&
	    read_space(all->o, x, &all->found, all->e) == 0)
		return;
	all->found.count = at;
	fact_init(&f, FACT_SPACE, vni);
	f.value.flags = FACT_BROKEN;
	facts_add(&all->found, &f);
}

static void
read_kernel(struct overlay *o)
{
	struct err e;
	struct read_all all = { .o = o, .e = &e };
	int r;

	rest_before(&o->rest, CHEAP_US);
	r = spaces_each(&o->spaces, read_one, &all, &e);
	underlay_measure(&o->underlay, o->spaces.host, clock_mono_ms());
	if (r == 0)
		r = senders_read(&o->spaces.senders, &all.found, &e);
	if (r == 0)
		r = esp_read(&o->spaces.esp, &all.found, &e);
	if (r == 0) {
		resolvers_read(&o->resolvers, &all.found);
		all.found.count = facts_sort(all.found.v, all.found.count);
		reconciler_found(o->r, all.found.v, all.found.count,
				 clock_mono_ms());
	} else {
		reconciler_not_found(o->r, clock_mono_ms());
	}
	mem_free(all.found.v);
	rest_after(&o->rest);
}

/* ---- executing operations ------------------------------------------------ */

static int
do_space(struct overlay *o, const struct reconcile_op *op, struct err *e)
{
	return op->verb == RECONCILE_REMOVE
		       ? space_remove(&o->spaces, op->fact.key.vni, e)
		       : space_make(&o->spaces, &op->fact, e);
}

static int
do_task(struct overlay *o, const struct reconcile_op *op, struct err *e)
{
	int r = 0;

	if (op->verb != RECONCILE_ADD)
		r = task_unplug(&o->spaces, &op->fact, e);
	if (r == 0 && op->verb != RECONCILE_REMOVE)
		r = task_plug(&o->spaces, &op->fact, e);
	return r;
}

static int
do_resolver(struct overlay *o, const struct reconcile_op *op, struct err *e)
{
	if (op->verb != RECONCILE_REMOVE)
		return resolver_add(&o->resolvers, &op->fact, e);
	resolver_remove(&o->resolvers, &op->fact);
	return 0;
}

static void
do_one(struct overlay *o, struct reconcile_op *op)
{
	struct err e;

	switch ((enum fact_kind)op->fact.key.kind) {
	case FACT_SPACE:
		op->code = do_space(o, op, &e);
		break;
	case FACT_TASK:
		op->code = do_task(o, op, &e);
		break;
	case FACT_RETURN:
		op->code =
			task_way(&op->fact, op->verb != RECONCILE_REMOVE, &e);
		break;
	case FACT_RESOLVER:
		op->code = do_resolver(o, op, &e);
		break;
	default:
		unreachable();
	}
}

/* Consecutive operations of one network with the same value are executed
 * together. */
enum group {
	GROUP_ONE,
	GROUP_SENDERS,
	GROUP_ENTRIES,
	GROUP_CALLERS,
	GROUP_HOLDS,
	GROUP_LB,
	GROUP_RULES,
	GROUP_ESP
};

static enum group
group_of(const struct reconcile_op *op)
{
	switch ((enum fact_kind)op->fact.key.kind) {
	case FACT_SENDER:
		return GROUP_SENDERS;
	case FACT_GUARD:
	case FACT_STATE:
	case FACT_POLICY:
		return GROUP_ESP;
	case FACT_ADDRESS:
	case FACT_PEER:
		return GROUP_ENTRIES;
	case FACT_CALLER:
		return GROUP_CALLERS;
	case FACT_HOLD:
		return GROUP_HOLDS;
	case FACT_SERVICE:
	case FACT_BACKEND:
		return GROUP_LB;
	case FACT_SELF:
		return GROUP_RULES;
	case FACT_SPACE:
	case FACT_TASK:
	case FACT_RETURN:
	case FACT_RESOLVER:
		return GROUP_ONE;
	case FACT_KIND_COUNT:
		break;
	}
	unreachable();
}

static void
do_balance(struct overlay *o, struct reconcile_op **ops, size_t count)
{
	struct space *x = space_find(&o->spaces, ops[0]->fact.key.vni);

	if (x != NULL) {
		/* last byte of this node's address on the network */
		lb_set_offset(x->lb, x->mac[MAC_LEN - 1]);
		lb_apply(x->lb, ops, count);
		return;
	}
	for (size_t i = 0; i < count; i++)
		ops[i]->code = ops[i]->verb == RECONCILE_REMOVE ? 0 : -ENODEV;
}

static void
do_run(struct overlay *o, enum group group, struct reconcile_op **ops,
       size_t count)
{
	switch (group) {
	case GROUP_ONE:
		do_one(o, ops[0]);
		break;
	case GROUP_SENDERS:
		senders_apply(&o->spaces.senders, ops, count);
		break;
	case GROUP_ENTRIES:
		entries_apply(&o->spaces, ops, count);
		break;
	case GROUP_CALLERS:
		callers_apply(&o->spaces, ops, count);
		break;
	case GROUP_HOLDS:
		holds_apply(&o->spaces, ops, count);
		break;
	case GROUP_LB:
		do_balance(o, ops, count);
		break;
	case GROUP_RULES:
		rules_apply(&o->spaces, ops, count);
		break;
	case GROUP_ESP:
		esp_apply(&o->spaces.esp, ops, count);
		break;
	}
}

static void
carry_out(struct overlay *o, const struct reconcile_step *step)
{
	struct reconcile_op **run =
		mem_new_array(step->count, sizeof(struct reconcile_op *));

	for (size_t at = 0; at < step->count;) {
		enum group group = group_of(&step->ops[at]);
		uint32_t vni = step->ops[at].fact.key.vni;
		size_t n = 0;

		do {
			run[n] = &step->ops[at + n];
			n++;
		} while (at + n < step->count && group != GROUP_ONE &&
			 group_of(&step->ops[at + n]) == group &&
			 step->ops[at + n].fact.key.vni == vni);
		do_run(o, group, run, n);
		at += n;
	}
	mem_free(run);
	for (size_t i = 0; i < step->count; i++)
		resets_see(&o->resets, &step->ops[i], clock_mono_ms());
	reconciler_done(o->r, clock_mono_ms());
}

/* ---- reporting ----------------------------------------------------------- */

/* A checksum of the failures, to report them only when they change. */
static uint64_t
sum_of(const struct fact *failed, const int *codes, size_t count)
{
	uint64_t sum = count;

	for (size_t i = 0; i < count; i++) {
		const uint8_t *p = (const uint8_t *)&failed[i].key;

		sum = sum * 31 + (uint64_t)-codes[i];
		for (size_t k = 0; k < sizeof(failed[i].key); k++)
			sum = sum * 31 + p[k];
	}
	return sum;
}

static void
report(struct overlay *o)
{
	uint64_t generation = reconciler_generation(o->r), sum;
	size_t count = reconciler_failures(o->r, NULL, NULL, 0);
	struct fact *failed;
	int *codes;

	if (count > FAILURES_MAX)
		count = FAILURES_MAX;
	failed = mem_new_array(count + 1, sizeof(*failed));
	codes = mem_new_array(count + 1, sizeof(*codes));
	reconciler_failures(o->r, failed, codes, count);
	sum = sum_of(failed, codes, count);
	if (echo_conclude(&o->echo) || generation != o->reported ||
	    sum != o->reported_failures ||
	    o->spaces.esp.epoch != o->reported_epoch ||
	    o->underlay.mtu != o->reported_mtu)
		o->c.report(o->c.ctx, &(struct overlay_report){
					      .generation = generation,
					      .failed = failed,
					      .codes = codes,
					      .failed_count = count,
					      .esp_epoch = o->spaces.esp.epoch,
					      .path_mtu = o->underlay.mtu,
					      .cut = o->echo.cut,
					      .cut_count = o->echo.cut_count,
					      .flaws = o->echo.flaws,
					      .flaw_count = o->echo.flaw_count,
					      .tested = o->echo.tested,
				      });
	o->reported = generation;
	o->reported_failures = sum;
	o->reported_epoch = o->spaces.esp.epoch;
	o->reported_mtu = o->underlay.mtu;
	mem_free(failed);
	mem_free(codes);
}

/* ---- the thread ---------------------------------------------------------- */

static void
wanted_free(struct wanted *w)
{
	mem_free(w->put);
	mem_free(w->gone);
}

static void
follow(struct overlay *o, const struct wanted *w)
{
	const struct fact_changes changes = { w->put, w->put_count, w->gone,
					      w->gone_count };

	resets_want(&o->resets, &changes, w->whole, clock_mono_ms());
	for (size_t i = 0; i < w->put_count; i++)
		w->put[i].value.flags &= ~(uint32_t)FACT_LOST;
	underlay_adapt(o->spaces.host, w->put, w->put_count);
	echo_want(&o->echo, &changes, w->whole);
	underlay_want(&o->underlay, w->put, w->put_count, w->whole);
	if (w->whole)
		reconciler_want(o->r, w->put, w->put_count, w->generation);
	else
		reconciler_change(o->r, &changes, w->generation);
}

/* Returns false if the thread should exit. */
static bool
take_wanted(struct overlay *o)
{
	struct wanted w = { 0 };
	bool has, stop;

	pthread_mutex_lock(&o->mutex);
	has = o->has_wanted;
	stop = o->stop;
	if (has) {
		w = o->wanted;
		o->wanted = (struct wanted){ 0 };
		o->has_wanted = false;
	}
	pthread_mutex_unlock(&o->mutex);
	if (has)
		follow(o, &w);
	wanted_free(&w);
	return !stop;
}

static void
work(struct overlay *o)
{
	struct reconcile_step step;

	while (take_wanted(o) &&
	       reconciler_next(o->r, clock_mono_ms(), &step)) {
		if (step.what == RECONCILE_READ)
			read_kernel(o);
		else
			carry_out(o, &step);
	}
	for (size_t i = 0; i < o->spaces.count; i++)
		holds_step(o->spaces.v[i], clock_mono_ms());
	echo_step(&o->echo, &o->spaces, clock_mono_ms());
	report(o);
	resets_step(&o->resets, &o->spaces, clock_mono_ms());
	pthread_mutex_lock(&o->mutex);
	o->empty = o->spaces.count == 0 && !o->has_wanted;
	pthread_cond_broadcast(&o->idle);
	pthread_mutex_unlock(&o->mutex);
}

/* Calls each() for the monitors of the networks and the tasks. NULL is one that
 * is not open. */
static void
each_monitor(struct overlay *o,
	     void (*each)(struct overlay *o, struct monitor *m))
{
	for (size_t i = 0; i < o->spaces.count; i++) {
		each(o, o->spaces.v[i]->links);
		each(o, o->spaces.v[i]->rules);
	}
	for (size_t i = 0; i < o->resolvers.count; i++)
		each(o, o->resolvers.v[i].rules);
}

static void
add_poll(struct overlay *o, int fd)
{
	o->polls = mem_grow(o->polls, o->poll_count, &o->poll_cap,
			    sizeof(*o->polls));
	o->polls[o->poll_count++] = (struct pollfd){ fd, POLLIN, 0 };
}

static void
add_monitor(struct overlay *o, struct monitor *m)
{
	if (m != NULL)
		add_poll(o, monitor_fd(m));
}

/* Also triggered by this thread's own changes. The reading that follows then
 * finds nothing to do. */
static void
doubt_soon(struct overlay *o)
{
	if (o->doubt_ms == 0)
		o->doubt_ms =
			clock_mono_ms() + rest_left_ms(&o->rest, SETTLE_MS);
}

static void
drain(struct overlay *o, struct monitor *m)
{
	if (m != NULL && monitor_drain(m) != 0)
		doubt_soon(o);
}

/* The host's rules keep strangers out, so their repair does not wait for the
 * pause after a reading. */
static void
drain_host(struct overlay *o, struct monitor *m)
{
	uint64_t at = clock_mono_ms() + SETTLE_MS;

	if (m != NULL && monitor_drain(m) != 0 &&
	    (o->doubt_ms == 0 || o->doubt_ms > at))
		o->doubt_ms = at;
}

static void
check_balancers(struct overlay *o)
{
	bool keep = clock_mono_ms() >= o->keep_ms;

	for (size_t i = 0; i < o->spaces.count; i++) {
		if (lb_has_changed(o->spaces.v[i]->lb))
			doubt_soon(o);
		if (keep)
			lb_keep(o->spaces.v[i]->lb);
	}
	if (keep)
		o->keep_ms = clock_mono_ms() + LB_KEEP_MS;
}

static int
wait_ms(const struct overlay *o)
{
	uint64_t at = reconciler_deadline(o->r), now = clock_mono_ms();

	at = min_u64(at, o->echo.due_ms);
	at = min_u64(at, resets_deadline(&o->resets));
	for (size_t i = 0; i < o->spaces.count; i++)
		at = min_u64(at, holds_deadline(o->spaces.v[i]));
	if (o->doubt_ms != 0 && o->doubt_ms < at)
		at = o->doubt_ms;
	if (o->c.lb == LB_IPVS && o->spaces.count > 0)
		at = min_u64(at, now + ASK_MS);
	if (at <= now)
		return 0;
	return at - now > 60000 ? 60000 : (int)(at - now) + 1;
}

static void
sleep_on(struct overlay *o)
{
	uint64_t n;

	o->poll_count = 0;
	add_poll(o, o->wake);
	add_monitor(o, o->spaces.senders.rules);
	add_monitor(o, o->spaces.esp.ipsec);
	for (size_t i = 0; i < o->spaces.count; i++)
		if (holds_fd(o->spaces.v[i]) >= 0)
			add_poll(o, holds_fd(o->spaces.v[i]));
	/* While a reading is planned, further notifications add nothing. */
	if (o->doubt_ms == 0)
		each_monitor(o, add_monitor);
	(void)poll(o->polls, o->poll_count, wait_ms(o));
	(void)!read(o->wake, &n, sizeof(n));
	drain_host(o, o->spaces.senders.rules);
	drain_host(o, o->spaces.esp.ipsec);
	if (o->doubt_ms <= clock_mono_ms())
		each_monitor(o, drain);
	check_balancers(o);
	if (o->doubt_ms != 0 && o->doubt_ms <= clock_mono_ms()) {
		o->doubt_ms = 0;
		reconciler_doubt(o->r);
	}
}

static bool
stops(struct overlay *o)
{
	bool stop;

	pthread_mutex_lock(&o->mutex);
	stop = o->stop;
	pthread_mutex_unlock(&o->mutex);
	return stop;
}

static void *
run(void *arg)
{
	struct overlay *o = arg;

	while (!stops(o)) {
		work(o);
		sleep_on(o);
	}
	return NULL;
}

/* ---- called from other threads ------------------------------------------- */

int
overlay_open(const struct overlay_config *config, struct overlay **ret,
	     struct err *e)
{
	struct overlay *o = mem_new(sizeof(*o));

	o->c = *config;
	check(snprintf(o->bridge, sizeof(o->bridge), "%s", config->bridge) <
	      LINK_NAME_MAX);
	if (snprintf(o->run, sizeof(o->run), "%s", config->run) >=
	    (int)sizeof(o->run)) {
		mem_free(o);
		return err_set(e, -ENAMETOOLONG, "the path %s is too long",
			       config->run);
	}
	o->wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (o->wake < 0) {
		int code = -errno;

		mem_free(o);
		return err_set(e, code, "cannot create an eventfd: %s",
			       strerror(-code));
	}
	esp_open(&o->spaces.esp, o->run);
	o->reported_epoch = o->spaces.esp.epoch;
	pthread_mutex_init(&o->mutex, NULL);
	pthread_cond_init(&o->idle, NULL);
	*ret = o;
	return 0;
}

uint32_t
overlay_esp_epoch(const struct overlay *o)
{
	return o->spaces.esp.epoch;
}

enum lb_kind
overlay_lb(const struct overlay *o)
{
	return o->c.lb;
}

static void
set_up(struct overlay *o)
{
	size_t leg = strlen("swarm");
	const char *own = strlen(o->bridge) > leg ? o->bridge + leg : o->bridge;

	o->r = reconciler_new();
	o->spaces.bridge = o->bridge;
	o->spaces.lb = o->c.lb;
	o->spaces.bad_drivers = o->c.bad_drivers;
	snprintf(o->spaces.dir, sizeof(o->spaces.dir), "%s/" OVERLAY_NETNS_DIR,
		 o->run);
	/* Derived from the bridge's name, so that it is as unique on this
	 * host. */
	snprintf(o->spaces.host_leg, sizeof(o->spaces.host_leg), "sl%.13s",
		 own);
	snprintf(o->spaces.senders.table, sizeof(o->spaces.senders.table),
		 "swarm_senders_%.13s", own + strspn(own, "-"));
	o->resolvers.put = o->c.resolver;
	o->resolvers.keep = o->c.keep_dns;
	o->resolvers.kept = o->c.kept_dns;
	o->resolvers.ctx = o->c.ctx;
}

static int
start(struct overlay *o)
{
	struct err e;
	int r = nl_open(NETLINK_ROUTE, &o->spaces.host, &e);

	if (r < 0)
		return r;
	senders_sweep();
	set_up(o);
	r = signals_start_thread(&o->thread, STACK_BYTES, run, o);
	check(r == 0);
	o->started = true;
	return 0;
}

static void
wake(struct overlay *o)
{
	const uint64_t one = 1;

	(void)!write(o->wake, &one, sizeof(one));
}

static struct fact *
copy(const struct fact *v, size_t count)
{
	struct fact *ret = mem_new_array(count + 1, sizeof(*ret));

	if (count > 0)
		memcpy(ret, v, count * sizeof(*ret));
	return ret;
}

/* Only overlay_want() sets has_wanted, so false stays false. */
static bool
has_wanted(struct overlay *o)
{
	bool has;

	pthread_mutex_lock(&o->mutex);
	has = o->has_wanted;
	pthread_mutex_unlock(&o->mutex);
	return has;
}

void
overlay_want(struct overlay *o, const struct overlay_wanted *wanted)
{
	const struct fact_changes *c = wanted->changes;
	struct wanted w = { .generation = wanted->generation };

	w.whole = c == NULL || has_wanted(o);
	w.put_count = w.whole ? wanted->count : c->put_count;
	w.put = copy(w.whole ? wanted->facts : c->put, w.put_count);
	w.gone_count = w.whole ? 0 : c->gone_count;
	w.gone = w.whole ? NULL : copy(c->gone, w.gone_count);
	pthread_mutex_lock(&o->mutex);
	wanted_free(&o->wanted);
	o->wanted = w;
	o->has_wanted = true;
	o->empty = false;
	pthread_mutex_unlock(&o->mutex);
	if (!o->started && start(o) < 0)
		/* no netlink: the tasks stay in preparation and report it */
		return;
	wake(o);
}

int
overlay_wait_empty(struct overlay *o, int ms, struct err *e)
{
	struct timespec until = clock_after_ms((uint64_t)ms + 1000);
	bool empty;
	int r = 0;

	if (!o->started)
		return 0;
	pthread_mutex_lock(&o->mutex);
	while (!o->empty && r == 0)
		r = pthread_cond_clockwait(&o->idle, &o->mutex, CLOCK_MONOTONIC,
					   &until);
	empty = o->empty;
	pthread_mutex_unlock(&o->mutex);
	if (!empty)
		return err_set(e, -ETIMEDOUT,
			       "some networks of this node were not removed "
			       "within %d ms",
			       ms);
	return 0;
}

void
overlay_close(struct overlay *o)
{
	if (o == NULL)
		return;
	if (o->started) {
		pthread_mutex_lock(&o->mutex);
		o->stop = true;
		pthread_mutex_unlock(&o->mutex);
		wake(o);
		pthread_join(o->thread, NULL);
		reconciler_free(o->r);
		spaces_fini(&o->spaces);
		resolvers_fini(&o->resolvers);
		underlay_fini(&o->underlay);
		echo_fini(&o->echo);
		resets_fini(&o->resets);
	}
	esp_close(&o->spaces.esp);
	wanted_free(&o->wanted);
	mem_free(o->polls);
	close(o->wake);
	pthread_cond_destroy(&o->idle);
	pthread_mutex_destroy(&o->mutex);
	mem_free(o);
}
