/* images.c - the feature's row, and the count of the references to each image,
 * which follows the changes of the tables. */
#include "core/images/images.h"

#include <string.h>

#include "core/base/hash.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/images/images_impl.h"
#include "core/manager/references.h"
#include "core/model/naming.h"
#include "core/base/check.h"

#define NEEDS (NEED_SERVICE | NEED_FEATURE | NEED_RESTORE | NEED_ROLLBACK)

/* clang-format off */
#define THIS struct copy_failures
LOCAL_TYPE(copy_failures, "CopyFailures",
	KVS(all, "All", 1, 0));
#undef THIS
/* clang-format on */

/* ---- needs --------------------------------------------------------------- */

/* A copy by digest gets no tag, which may mean another image on that node. */
const char *
images_name_to_pull(const char *image, const struct image_pin *pin,
		    struct arena *a)
{
	const char *digest = image_digest(image, pin);
	struct image_ref ref;
	struct err ignored;

	if (digest == NULL)
		return image_full_tag(image, a);
	if (digest == image || image_ref_parse(image, a, &ref, &ignored) < 0)
		return arena_printf(a, "localhost/image@%s", digest);
	return arena_printf(a, "%s/%s@%s", ref.domain, ref.path, digest);
}

static struct image_need *
find_or_add(struct image_keeper *k, const char *name)
{
	struct image_need *x =
		map_get(&k->by_text, image_digest(name, NULL) ?: name);

	if (x != NULL)
		return x;
	x = mem_new(sizeof(*x) + strlen(name) + 1);
	memcpy(x->name, name, strlen(name) + 1);
	x->text = image_digest(x->name, NULL) ?: x->name;
	x->key = image_key(x->text);
	list_append(&k->needs, &x->link);
	(void)map_put(&k->by_text, x->text, x);
	return x;
}

/* step is 1 or -1. Returns whether the image has become needed or needless, or
 * has come into or gone out of use. */
static bool
count(struct image_keeper *k, const struct object *of,
      const struct reference *r, int step)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *name = r->kind == REF_IMAGE && (r->need & NEEDS) != 0
				   ? images_name_to_pull(r->name, r->pin, &a)
				   : NULL;
	struct image_need *x = name != NULL ? find_or_add(k, name) : NULL;

	if (x == NULL)
		return false;
	check(step > 0 || x->count > 0);
	x->count += step;
	x->count_now += r->need != NEED_ROLLBACK ? step : 0;
	x->count_history += of->type == OBJECT_ENTRY ? step : 0;
	if (x->count > 0)
		return (x->count == 1 && step > 0) ||
		       (r->need != NEED_ROLLBACK && x->count_now == (step > 0));
	(void)map_del(&k->by_text, x->text);
	list_remove(&x->link);
	mem_free(x);
	return true;
}

static bool
count_object(struct image_keeper *k, const void *object, int step)
{
	owned(arena_fini) struct arena a = { 0 };
	struct references all = { 0 };
	bool matters = false;

	if (object != NULL)
		all = references_of(object, &a);
	for (uint32_t i = 0; i < all.count; i++)
		matters |= count(k, object, &all.v[i], step);
	return matters;
}

static bool
keeper_changed(struct controllers *m, const struct change *c)
{
	struct image_keeper *k = feature_state(m, &images_feature);
	bool has_new;

	if (!k->has_needs || c->type == OBJECT_TASK)
		return false;
	has_new = count_object(k, c->after, 1);
	return count_object(k, c->before, -1) || has_new;
}

const struct image_need *
images_need(const struct controllers *m, const char *text)
{
	const struct image_keeper *k = feature_state(m, &images_feature);

	return map_get(&k->by_text, str_or(text, ""));
}

bool
images_need_load(const struct controllers *m, const struct load_record *l)
{
	return images_need(m, l->digest) != NULL ||
	       images_need(m, l->manifest) != NULL ||
	       (str_empty(l->user_id) && images_need(m, l->name) != NULL);
}

/* ---- the controller ------------------------------------------------------ */

struct load_orders *
images_orders(struct controllers *m, const char *node_id)
{
	struct image_keeper *k = feature_state(m, &images_feature);
	struct load_orders *o = map_get(&k->orders, node_id);

	if (o != NULL)
		return o;
	o = arena_alloc(&k->arena, sizeof(*o));
	(void)map_put(&k->orders, arena_strdup(&k->arena, node_id), o);
	return o;
}

static uint64_t
hash_orders(const struct image_keeper *k, struct plan *p)
{
	uint64_t h = 0;

	state_each (struct object, n, p->m->state, OBJECT_NODE) {
		const struct load_orders *o = map_get(&k->orders, n->id);
		struct bytes packed;

		if (o == NULL)
			continue;
		packed = model_packed(&load_orders_type, o, &p->arena);
		h = hash_add(hash_add(h, n->id, strlen(n->id)), packed.p,
			     packed.len);
	}
	return h;
}

static void
keeper_step(struct controllers *m, struct plan *p)
{
	struct image_keeper *k = feature_state(m, &images_feature);
	struct reference_walk w = { m->state, .needs = NEEDS };
	const uint64_t was = k->orders_hash;
	const struct reference *r;

	while (!k->has_needs && (r = references_next(&w)) != NULL)
		(void)count(k, w.object, r, 1);
	k->has_needs = true;
	arena_fini(&k->arena);
	map_fini(&k->orders);
	map_init(&k->orders, 0);
	image_copies_step(m, p->now.mono_ms);
	image_first_copies_step(m);
	image_sweep_step(m, p);
	k->orders_hash = hash_orders(k, p);
	m->has_new_orders |= k->orders_hash != was;
}

static void
keeper_init(void *state)
{
	list_init(&((struct image_keeper *)state)->needs);
}

static void
keeper_fini(void *state)
{
	struct image_keeper *k = state;

	list_each_safe (it, tmp, &k->needs)
		mem_free(container_of(it, struct image_need, link));
	map_fini(&k->by_text);
	map_fini(&k->orders);
	arena_fini(&k->arena);
}

static bool
report_is_valid(const void *report)
{
	return ((const struct copy_failures *)report)->all.count <=
	       IMAGE_ORDERS_MAX;
}

static void
amend(struct control *c, struct stack_answer *said)
{
	if (c->r->op == OP_STACK_ROLLBACK)
		image_given_up_check(c);
	if (c->ret->status < 400)
		image_loads_amend(c, said);
}

static const struct control_handler handlers[] = {
	{ OP_IMAGE_RECORD, image_loads_record },
	{ OP_IMAGE_COPIES, image_copies_list },
	{ 0 },
};

const struct feature images_feature = {
	.name = "loads",
	.size = sizeof(struct image_keeper),
	.init = keeper_init,
	.fini = keeper_fini,
	.wakes = ON(LOAD) | ON(NODE) | ON(USER) | ON(BACKUP_JOB) | ON_IMAGES,
	.changed = keeper_changed,
	.step = keeper_step,
	.part = &images_part,
	.orders = &load_orders_type,
	.report = &copy_failures_type,
	.report_is_valid = report_is_valid,
	.handlers = handlers,
	.problems = image_problems,
	.amend = amend,
	.check_deployed = image_copies_check,
};
