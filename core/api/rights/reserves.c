/*
 * reserves.c - limits that make a deployer leave room for the other stacks. A
 * limit only refuses a change that uses more, so a stack that an admin has
 * enlarged keeps working. core/model/disk_space.h has the limit for uploads.
 */
#include <errno.h>

#include "core/api/rights/rights_impl.h"
#include "core/api/secret.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/job.h"
#include "core/model/naming.h"
#include "core/model/compose_names.h"

#define TASKS_MAX 1000 /* of all stacks of the user */
#define CONTENTS_MAX 1000
#define CONTENT_BYTES_MAX (UINT64_C(32) << 20)
#define KEPT_PART 4 /* a quarter of each shared resource stays free */

/* Returns how much of something one task takes. */
typedef uint64_t take_fn(const struct task_spec *t, const char *network_id);

struct measure {
	const struct holder *h;
	const struct tx *tx;
	take_fn *take;
	const char *network_id;
};

struct sums {
	uint64_t own, others; /* after the transaction; 0 if it takes no more */
};

static uint64_t
take_task(const struct task_spec *t, const char *network_id)
{
	for (uint32_t i = 0; network_id != NULL && i < t->networks.count; i++)
		if (str_eq(t->networks.v[i].target, network_id))
			return 1;
	return network_id == NULL;
}

/* In MB, so that no sum overflows. */
static uint64_t
take_memory(const struct task_spec *t, const char *network_id)
{
	(void)network_id;
	return t->resources != NULL && t->resources->reservations != NULL
		       ? min_u64((uint64_t)t->resources->reservations
						 ->memory_bytes >>
					 20,
				 UINT32_MAX)
		       : 0;
}

/* In thousandths of a processor. */
static uint64_t
take_cpu(const struct task_spec *t, const char *network_id)
{
	(void)network_id;
	return t->resources != NULL && t->resources->reservations != NULL
		       ? min_u64((uint64_t)t->resources->reservations
						 ->nano_cpus /
					 1000000,
				 UINT32_MAX)
		       : 0;
}

/* During an update, a slot has the old task and the new one. A service also has
 * an address of its own. */
static uint64_t
tasks_of(const struct measure *w, const struct service_spec *spec)
{
	const uint64_t parallel =
		spec->update != NULL ? spec->update->parallelism : 1;
	uint64_t count = mode_is_job(mode_of(spec)) ? job_concurrent(spec)
						    : service_replicas(spec);

	if (mode_is_per_node(mode_of(spec)))
		count = state_count(w->h->state, OBJECT_NODE);
	count = min_u64(count, UINT16_MAX);
	return w->network_id != NULL
		       ? 1 + count + min_u64(parallel ?: count, count)
		       : count;
}

/* object is a service, a task, another object or NULL. */
static uint64_t
taken_by(const struct measure *w, const void *object)
{
	const struct service *s = object;
	const struct task *t = object;

	if (object != NULL && s->head.type == OBJECT_SERVICE)
		return tasks_of(w, &s->spec) *
		       w->take(&s->spec.task, w->network_id);
	if (object != NULL && t->head.type == OBJECT_TASK &&
	    !task_state_ended(t->status.state))
		return w->take(&t->spec, w->network_id);
	return 0;
}

static const void *
before(const struct state *state, const struct tx_op *op)
{
	const struct object *o = op->object;

	return state_get(state, op->type, o != NULL ? o->id : op->id);
}

static void
add_object(const struct measure *w, const void *object, struct sums *to)
{
	const uint64_t taken = taken_by(w, object);

	if (taken > 0)
		*(holder_has(w->h, object) ? &to->own : &to->others) += taken;
}

static struct sums
sums_of(struct measure w)
{
	const struct task_span single = state_tasks_of_service(w.h->state, "");
	struct sums ret = { 0 };
	uint64_t freed = 0;

	for (size_t i = 0; i < w.tx->count; i++) {
		ret.own += taken_by(&w, w.tx->ops[i].object);
		freed += taken_by(&w, before(w.h->state, &w.tx->ops[i]));
	}
	if (ret.own <= freed)
		return (struct sums){ 0 };
	ret.own -= freed;
	state_each (struct service, s, w.h->state, OBJECT_SERVICE)
		add_object(&w, s, &ret);
	for (size_t i = 0; i < single.count; i++)
		add_object(&w, single.v[i], &ret);
	return ret;
}

static int
check_share(struct measure w, uint64_t size, const char *what, struct err *e)
{
	const struct sums x = sums_of(w);

	if (x.others == 0 || x.own + x.others <= size - size / KEPT_PART)
		return 0;
	return err_set(e, -EACCES,
		       "%s would leave less than a quarter of %s free, which "
		       "other stacks need for their updates: request less, or "
		       "ask an admin to make the change",
		       w.h->user->name, what);
}

static int
check_networks(const struct holder *h, const struct control *c, struct err *e)
{
	state_each (struct network, n, h->state, OBJECT_NETWORK) {
		const struct pool *p =
			c->env->controllers != NULL
				? ledger_pool(&c->env->controllers->ledger,
					      n->head.id)
				: NULL;

		if (p != NULL &&
		    check_share((struct measure){ h, &c->ret->tx, take_task,
						  n->head.id },
				pool_size(p) - min_u64(p->nodes, pool_size(p)),
				arena_printf(h->a,
					     "the addresses of network %s",
					     n->name),
				e) < 0)
			return -EACCES;
	}
	return 0;
}

static int
check_reservations(const struct holder *h, const struct tx *tx, struct err *e)
{
	uint64_t memory = 0, cpu = 0;

	state_each (struct node_object, n, h->state, OBJECT_NODE) {
		if (n->spec.availability > NODE_ACTIVE ||
		    n->status.state == NODE_DOWN)
			continue;
		memory += (uint64_t)n->description.resources.memory_bytes >> 20;
		cpu += (uint64_t)n->description.resources.nano_cpus / 1000000;
	}
	return check_share((struct measure){ h, tx, take_memory, NULL }, memory,
			   "the hosts' memory", e)
		       ?: check_share((struct measure){ h, tx, take_cpu, NULL },
				      cpu, "the hosts' CPUs", e);
}

/* Each manager has all secrets and configs in its memory. */
static int
check_contents(const struct holder *h, const struct tx *tx, struct err *e)
{
	uint64_t count = 0, bytes = 0;

	for (size_t i = 0; i < tx->count; i++) {
		const struct tx_op *op = &tx->ops[i];

		if (op->type == OBJECT_SECRET || op->type == OBJECT_CONFIG)
			count += before(h->state, op) == NULL;
		if (op->type == OBJECT_CONTENT && op->object != NULL)
			bytes += ((const struct content *)op->object)->data.len;
	}
	if (count == 0)
		return 0;
	for (int type = OBJECT_SECRET; type <= OBJECT_CONFIG; type++)
		state_each (struct content_owner, o, h->state, type) {
			if (!holder_has_stack(
				    h, kvs_get(&o->spec.labels, STACK_LABEL)))
				continue;
			count++;
			bytes += control_secret_content(h->state, o)->data.len;
		}
	if (count <= CONTENTS_MAX && bytes <= CONTENT_BYTES_MAX)
		return 0;
	return err_set(e, -EACCES,
		       "a deployer's stacks can have at most %d secrets and "
		       "configs, totalling %d MB: remove unused ones with "
		       "--prune, or ask an admin to make the change",
		       CONTENTS_MAX, (int)(CONTENT_BYTES_MAX >> 20));
}

int
reserves_check(const struct holder *h, const struct control *c, struct err *e)
{
	const struct tx *tx = &c->ret->tx;

	if (sums_of((struct measure){ h, tx, take_task, NULL }).own > TASKS_MAX)
		return err_set(
			e, -EACCES,
			"a deployer's stacks can have at most %d tasks: run "
			"fewer replicas, or ask an admin to make the change",
			TASKS_MAX);
	if (check_networks(h, c, e) < 0 || check_reservations(h, tx, e) < 0)
		return -EACCES;
	return check_contents(h, tx, e);
}
