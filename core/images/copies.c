/* copies.c - chooses a second host for each uploaded image that is needed, and
 * reports the images that have none. */
#include <string.h>

#include "core/api/rights/rights.h"
#include "core/base/hash.h"
#include "core/base/json.h"
#include "core/base/str.h"
#include "core/images/images_impl.h"
#include "core/manager/references.h"
#include "core/manager/upgrade.h"
#include "core/model/naming.h"
#include "core/model/host/witness.h"
#include "core/codec/strings.h"

#define TIMEOUT_MS 60000 /* with a copy, until it is a problem */

/* An image that only one host has, although a second host could store it. */
struct shortfall {
	const struct sched_node *holder; /* NULL: no copy is missing */
	/* the next node to try; NULL: all have failed */
	const struct sched_node *next;
	const struct sched_node *failed;
	const char *error;
};

static bool
is_up(const struct sched_node *n)
{
	return n->object != NULL && n->object->status.state == NODE_READY;
}

static const struct sched_node *
only_holder(const struct sched_nodes *nodes, uint64_t key)
{
	const struct sched_node *ret = NULL;

	for (size_t i = 0; i < nodes->count; i++) {
		if (!is_up(nodes->v[i]) ||
		    !sched_node_has_image(nodes->v[i], key))
			continue;
		if (ret != NULL)
			return NULL;
		ret = nodes->v[i];
	}
	return ret != NULL && sched_node_gives(ret, image_key_loaded(key))
		       ? ret
		       : NULL;
}

static bool
can_copy(const struct sched_node *n, const struct sched_node *holder)
{
	return n != holder && is_up(n) && !witness_is(&n->object->spec) &&
	       n->object->status.disk < DISK_NEARLY_FULL &&
	       !upgrade_is_older(n->object, RELEASE_0_5) &&
	       str_eq(n->object->description.platform.architecture,
		      holder->object->description.platform.architecture);
}

/* The lowest is the best. All versions of a repository go to one host, where
 * they share their layers. A copy on a host that does not list its images
 * would never count. */
static uint64_t
rank_of(const struct sched_node *n, const struct image_need *x)
{
	const uint64_t h = hash_add(HASH_BEGIN, n->id, strlen(n->id));

	return (uint64_t)!n->images_known << 40 |
	       max_u64(n->object->spec.availability, NODE_ACTIVE) << 32 |
	       (uint32_t)hash_add(h, x->name, strcspn(x->name, "@"));
}

static const char *
error_on(const struct controllers *m, const struct sched_node *n,
	 const struct image_need *x)
{
	const struct copy_failures *f =
		map_get(feature_reports(m, &images_feature), n->id);

	return f != NULL ? kvs_get(&f->all, x->name) : NULL;
}

/* x may be NULL. */
static struct shortfall
find_missing(const struct controllers *m, const struct image_need *x)
{
	const struct sched_node *holder =
		x != NULL ? only_holder(&m->nodes, x->key) : NULL;
	struct shortfall l = { 0 };

	for (size_t i = 0; holder != NULL && i < m->nodes.count; i++) {
		const struct sched_node *n = m->nodes.v[i];

		if (!can_copy(n, holder))
			continue;
		l.holder = holder;
		if (error_on(m, n, x) != NULL) {
			l.failed = n;
			l.error = error_on(m, n, x);
		} else if (l.next == NULL ||
			   rank_of(n, x) < rank_of(l.next, x)) {
			l.next = n;
		}
	}
	return l;
}

/* ---- orders -------------------------------------------------------------- */

/* A node that has failed keeps trying, concurrently with the next node. */
static void
order_copy(struct controllers *m, struct image_need *x, uint64_t now_ms)
{
	struct image_keeper *k = feature_state(m, &images_feature);
	const struct shortfall l = find_missing(m, x);

	x->alone_ms = l.holder != NULL ? x->alone_ms ?: now_ms : 0;
	for (size_t i = 0; l.holder != NULL && i < m->nodes.count; i++) {
		const struct sched_node *n = m->nodes.v[i];
		struct strings *all;

		if (!can_copy(n, l.holder) ||
		    (n != l.next && error_on(m, n, x) == NULL))
			continue;
		all = &images_orders(m, n->id)->copies;
		if (all->count < IMAGE_ORDERS_MAX)
			strings_add(all, &k->arena, x->name);
	}
}

/* Images that are in use are copied before those that are only needed for
 * rollbacks. */
void
image_copies_step(struct controllers *m, uint64_t now_ms)
{
	struct image_keeper *k = feature_state(m, &images_feature);

	list_each_of (struct image_need, x, &k->needs)
		if (x->count_now > 0)
			order_copy(m, x, now_ms);
	list_each_of (struct image_need, x, &k->needs)
		if (x->count_now == 0)
			order_copy(m, x, now_ms);
}

/* ---- for users ----------------------------------------------------------- */

static const struct image_need *
need_of(const struct controllers *m, const char *image,
	const struct image_pin *pin, struct arena *a)
{
	return m != NULL ? images_need(m, image_digest(image, pin)
						  ?: image_full_tag(image, a))
			 : NULL;
}

static const char *
shortfall_text(const struct shortfall *l, const char *image, struct arena *a)
{
	return arena_printf(
		a,
		"the image %.*s is not in a registry and exists only on %s, "
		"and %s %s%.300s",
		(int)strcspn(image, "@"), image, node_name(l->holder->object),
		node_name((l->next ?: l->failed)->object),
		l->next != NULL ? "is copying it" : "cannot copy it: ",
		l->next != NULL ? "" : l->error);
}

static struct shortfall
first_shortfall(const struct controllers *m, const struct service *s,
		struct arena *a, const char **ret_image)
{
	const struct references all = references_of(&s->head, a);
	struct shortfall l = { 0 };

	for (uint32_t i = 0; i < all.count && l.holder == NULL; i++) {
		const struct reference *r = &all.v[i];

		if (r->kind != REF_IMAGE || r->need != NEED_SERVICE)
			continue;
		l = find_missing(m, need_of(m, r->name, r->pin, a));
		*ret_image = r->name;
	}
	return l;
}

void
image_copies_list(struct control *c)
{
	const struct controllers *m = c->env->controllers;
	struct control_list out;

	control_list_begin(c, (struct object_span){ 0 }, &out);
	state_each (struct service, s, c->env->state, OBJECT_SERVICE) {
		const char *image = NULL;
		const struct shortfall l = first_shortfall(m, s, c->a, &image);
		struct json w = { 0 };

		if (l.holder == NULL || !rights_see(c->env->state, c->r, s))
			continue;
		w.out = control_list_next(&out);
		json_open(&w, '{');
		json_put_str(&w, "ServiceID", s->head.id);
		json_put_str(&w, "State",
			     l.next != NULL ? "copying" : "failed");
		json_put_str(&w, "Message", shortfall_text(&l, image, c->a));
		json_close(&w, '}');
	}
	control_list_end(&out);
}

/* A node tries three times within the patience. */
struct objection
image_copies_check(const struct control_env *env, struct object_span services,
		   struct arena *a)
{
	for (size_t i = 0; i < services.count; i++) {
		const char *image = NULL, *text;
		const struct shortfall l = first_shortfall(
			env->controllers, services.v[i], a, &image);

		if (l.holder == NULL)
			continue;
		text = shortfall_text(&l, image, a);
		if (l.next != NULL)
			return (struct objection){ OBJECTION_WAITS,
						   .text = text };
		return (struct objection){
			OBJECTION_FAILS, text,
			arena_printf(a,
				     "the change was applied, but %s; see: "
				     "swarm problems",
				     text),
			12 * NS_PER_S
		};
	}
	return (struct objection){ 0 };
}

static bool
find_at_risk(const struct search *s, const void *object, struct problem *ret)
{
	const struct controllers *m = s->env->controllers;
	const struct references all = references_of(object, s->a);

	for (uint32_t i = 0; i < all.count; i++) {
		const struct reference *r = &all.v[i];
		const struct image_need *x =
			r->kind == REF_IMAGE ? need_of(m, r->name, r->pin, s->a)
					     : NULL;
		struct shortfall l;

		if (x == NULL || x->alone_ms == 0)
			continue;
		l = find_missing(m, x);
		if (l.holder == NULL ||
		    (l.next != NULL &&
		     s->env->now.mono_ms < x->alone_ms + TIMEOUT_MS))
			continue;
		ret->cause = shortfall_text(&l, r->name, s->a);
		ret->remedy = "the hosts retry automatically; to find out why "
			      "they cannot reach each other: swarm doctor";
		return true;
	}
	return false;
}

const struct finder image_problems[] = {
	{ 405, "image-at-risk", OBJECT_SERVICE, find_at_risk },
	{ 406, "system-image-at-risk", OBJECT_CLUSTER, find_at_risk },
	{ 0 },
};
