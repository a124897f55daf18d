/* part.c - follows the leader's orders on each node. It copies one image at a
 * time, so that the pulls of tasks need not wait. */
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/images/images_impl.h"
#include "core/codec/strings.h"

#define PAUSE_MIN_MS 3000 /* between two passes over the same orders */
#define PAUSE_MAX_MS 30000
/* An optional copy that fails late, as on a small disk, gets a tenth of the
 * time. */
#define REST_FACTOR 10

struct image_copier {
	struct arena arena;
	struct load_orders orders;
	struct copy_failures failures;
	uint32_t next; /* of the copies */
	char *pulled;  /* the image that is on its way; or NULL */
	uint64_t due_ms, pause_ms;
	uint64_t began_ms; /* of the pull */
	uint64_t
		wasted_ms; /* by the optional copies that failed in this pass */
};

/* Keeps the failures that concern these orders. Both may be in the arena. */
static void
keep(struct feature_node *n, struct load_orders orders, struct kvs failures)
{
	struct image_copier *f = n->self;
	const bool has_news = f->failures.all.count + failures.count > 0;
	struct arena a = { 0 };

	f->failures.all = (struct kvs){ 0 };
	for (uint32_t i = 0; i < failures.count; i++)
		if (strings_has(&orders.copies, failures.v[i].key))
			*array_push(&f->failures.all, &a) = (struct kv){
				arena_strdup(&a, failures.v[i].key),
				arena_strdup(&a, failures.v[i].value)
			};
	model_copy(&load_orders_type, &orders, &a, &f->orders);
	arena_fini(&f->arena);
	f->arena = a;
	if (has_news)
		n->report_changed(n);
}

static void
take_orders(struct feature_node *n, const void *orders)
{
	static const struct load_orders none;
	struct image_copier *f = n->self;

	f->next = 0;
	f->due_ms = f->wasted_ms = 0;
	f->pause_ms = PAUSE_MIN_MS;
	keep(n, *(const struct load_orders *)(orders ?: &none),
	     f->failures.all);
}

/* The event is a struct kv: an image, and the error of its pull. */
static void
take_pull(struct feature_node *n, const void *event)
{
	const struct kv *end = event;
	struct image_copier *f = n->self;

	if (f->pulled == NULL || !str_eq(end->key, f->pulled))
		return;
	if (!str_empty(end->value) &&
	    strings_has(&f->orders.optional, f->pulled))
		f->wasted_ms += n->now.mono_ms - f->began_ms;
	mem_free(f->pulled);
	f->pulled = NULL;
	keep(n, f->orders,
	     kvs_with(&f->failures.all, n->arena, end->key,
		      str_or(end->value, NULL)));
}

/* Without a session, the orders may be outdated. */
static uint64_t
copier_deadline(const struct feature_node *n)
{
	const struct image_copier *f = n->self;

	return f->pulled == NULL && n->has_session && n->has_containers &&
			       !n->stops &&
			       f->orders.copies.count + f->orders.drops.count >
				       0
		       ? f->due_ms
		       : UINT64_MAX;
}

static void
copier_step(struct feature_node *n)
{
	struct image_copier *f = n->self;
	struct load_orders now = { 0 };

	if (copier_deadline(n) > n->now.mono_ms)
		return;
	if (f->next == 0)
		now.drops = f->orders.drops;
	if (f->next < f->orders.copies.count) {
		now.copies =
			(struct strings){ &f->orders.copies.v[f->next++], 1 };
		now.optional = f->orders.optional;
		f->pulled = mem_strdup(now.copies.v[0]);
		f->began_ms = n->now.mono_ms;
	} else {
		f->next = 0;
		f->due_ms = n->now.mono_ms +
			    max_u64(f->pause_ms, REST_FACTOR * f->wasted_ms);
		f->wasted_ms = 0;
		f->pause_ms = min_u64(2 * f->pause_ms, PAUSE_MAX_MS);
	}
	n->order(n, &now);
}

static void *
copier_report(struct feature_node *n)
{
	struct image_copier *f = n->self;

	return f->failures.all.count > 0
		       ? model_dup(n->feature->report, &f->failures, n->arena)
		       : NULL;
}

static void
copier_fini(void *self)
{
	struct image_copier *f = self;

	arena_fini(&f->arena);
	mem_free(f->pulled);
}

static void *
orders_for(struct feature_node *leader, const char *node_id)
{
	const struct image_keeper *k =
		feature_state(leader->controllers, &images_feature);

	return model_dup(&load_orders_type, map_get(&k->orders, node_id),
			 leader->arena);
}

const struct feature_part images_part = {
	.size = sizeof(struct image_copier),
	.fini = copier_fini,
	.step = copier_step,
	.deadline = copier_deadline,
	.take_event = take_pull,
	.orders_for = orders_for,
	.take_orders = take_orders,
	.report = copier_report,
};
