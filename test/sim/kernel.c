/*
 * kernel.c - a host's kernel, as far as networks go: it applies the wanted
 * facts with a delay, fails at times, keeps its state when the daemon dies, and
 * checks that no container starts before its network is complete.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "test/fact_changes.h"
#include "test/sim/sim.h"

static void on_due(struct world *w, void *ctx, uint64_t order);

static void
plan(struct host *h)
{
	struct kernel *k = &h->kernel;
	uint64_t most = h->w->calm ? 50 : 1500;

	k->order++;
	world_at(h->w, h, h->w->us + 100 + dice(h->w, most * US_PER_MS), on_due,
		 h, k->order);
}

static bool
was_there(const struct kernel *k, const struct fact *f)
{
	for (size_t i = 0; i < k->there_count; i++)
		if (fact_compare_keys(&k->there[i].key, &f->key) == 0 &&
		    k->there[i].value.pid == f->value.pid)
			return true;
	return false;
}

/* Applies all wanted facts except the one at index but, which stays if it
 * existed before. */
static void
make(struct kernel *k, size_t but)
{
	struct fact *v = mem_new_array(k->wanted_count + 1, sizeof(*v));
	size_t count = 0;

	for (size_t i = 0; i < k->wanted_count; i++)
		if (i != but || was_there(k, &k->wanted[i]))
			v[count++] = k->wanted[i];
	mem_free(k->there);
	k->there = v;
	k->there_count = count;
}

static void
on_due(struct world *w, void *ctx, uint64_t order)
{
	struct host *h = ctx;
	struct kernel *k = &h->kernel;
	struct network_progress progress = { .generation = k->generation };
	bool fails = !w->calm && k->wanted_count > 0 && dice(w, 4) == 0;
	size_t but = fails ? dice(w, k->wanted_count) : SIZE_MAX;
	const int code = -EBUSY;
	struct fact failed;

	if (order != k->order || h->node == NULL)
		return;
	make(k, but);
	if (fails) {
		failed = k->wanted[but];
		progress.failed = &failed;
		progress.codes = &code;
		progress.failed_count = 1;
		world_trace(w, "%s: the kernel fails at kind %d", h->name,
			    failed.key.kind);
		plan(h);
	}
	host_give(h, &(struct event){ .type = EVENT_NETWORK,
				      .network = &progress });
}

/* The wanted facts must be sorted, without duplicates, and of a newer
 * generation. */
static void
check_wanted(struct host *h, const struct network_wanted *n)
{
	if (n->generation <= h->kernel.generation)
		world_fail(h->w,
			   "%s: generation %llu of the networks follows "
			   "%llu",
			   h->name, (unsigned long long)n->generation,
			   (unsigned long long)h->kernel.generation);
	for (size_t i = 1; i < n->fact_count; i++)
		if (fact_compare_keys(&n->facts[i - 1].key, &n->facts[i].key) >=
		    0)
			world_fail(h->w, "%s: the facts are not sorted",
				   h->name);
}

/* The reported difference must be the real one. */
static void
check_changes(struct host *h, const struct network_wanted *n)
{
	const struct facts was = { h->kernel.wanted, h->kernel.wanted_count,
				   0 };
	const struct facts is = { (struct fact *)n->facts, n->fact_count, 0 };
	const struct fact_changes *c = n->changes;
	struct facts put = { 0 }, gone = { 0 };

	if (c == NULL)
		return;
	changes_between(&was, &is, &put, &gone);
	if (!same_facts(put.v, put.count, c->put, c->put_count) ||
	    !same_facts(gone.v, gone.count, c->gone, c->gone_count))
		world_fail(h->w, "%s: the reported changes of facts are wrong",
			   h->name);
	mem_free(put.v);
	mem_free(gone.v);
}

void
kernel_want(struct host *h, const struct network_wanted *n)
{
	struct kernel *k = &h->kernel;

	check_wanted(h, n);
	check_changes(h, n);
	world_trace(h->w, "%s wants %zu facts, %llu", h->name, n->fact_count,
		    (unsigned long long)n->generation);
	mem_free(k->wanted);
	k->wanted = mem_new_array(n->fact_count + 1, sizeof(*k->wanted));
	if (n->fact_count > 0)
		memcpy(k->wanted, n->facts, n->fact_count * sizeof(*n->facts));
	k->wanted_count = n->fact_count;
	k->generation = n->generation;
	plan(h);
}

static bool
has(const struct kernel *k, enum fact_kind kind, const struct container *c)
{
	for (size_t i = 0; i < k->there_count; i++)
		if (k->there[i].key.kind == kind &&
		    k->there[i].value.pid == c->pid)
			return true;
	return false;
}

/* While a task is running for the leader, no other task may get its address. A
 * cluster that was forced or restored may have lost the entry that created a
 * task, or that gave it another node. */
static void
check_twice(const struct host *h, const struct container *c,
	    const struct container *other)
{
	const struct host *leader = admin_leader(h->w);
	const struct task *t;

	if (other == c || other->phase != RUNNER_PHASE_RUNNING ||
	    !str_eq(other->overlay, c->overlay) || leader == NULL)
		return;
	t = state_get(node_state(leader->node), OBJECT_TASK, c->task_id);
	if ((h->w->forces > 0 || h->w->is_restored) &&
	    (t == NULL || str_eq(c->task_id, other->task_id)))
		return;
	t = state_get(node_state(leader->node), OBJECT_TASK, other->task_id);
	if (t != NULL && t->status.state <= TASK_RUNNING)
		world_fail(h->w, "%s starts %s at %s, which is %s's", h->name,
			   c->task_id, c->overlay, other->task_id);
}

/* A container must not start before the kernel has what it needs. */
void
kernel_check_start(struct host *h, const struct container *c)
{
	if (c->plugs && !has(&h->kernel, FACT_RESOLVER, c))
		world_fail(
			h->w,
			"networks first: %s starts %s without a DNS resolver",
			h->name, c->task_id);
	if (c->plugs && c->networks && !has(&h->kernel, FACT_TASK, c))
		world_fail(h->w,
			   "networks first: %s starts %s without an interface",
			   h->name, c->task_id);
	for (int i = 0; c->networks && i < h->w->host_count; i++)
		for (size_t k = 0; k < h->w->hosts[i].container_count; k++)
			check_twice(h, c, &h->w->hosts[i].containers[k]);
}

/* The dead daemon gets no result for pending work. Existing facts stay. */
void
kernel_daemon_died(struct host *h)
{
	h->kernel.order++;
	h->kernel.generation = 0;
	h->kernel.wanted_count = 0;
	for (size_t i = 0; i < h->container_count; i++)
		h->containers[i].plugs = false;
}

void
kernel_host_died(struct host *h)
{
	h->kernel.there_count = 0;
}

void
kernel_fini(struct host *h)
{
	mem_free(h->kernel.wanted);
	mem_free(h->kernel.there);
	h->kernel = (struct kernel){ 0 };
}
