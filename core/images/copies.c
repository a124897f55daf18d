/* copies.c - chooses a second host for each image that is needed, and
 * reports the images that have none. */
#include <string.h>

#include "core/api/rights/rights.h"
#include "core/base/hash.h"
#include "core/base/json.h"
#include "core/base/str.h"
#include "core/images/images_impl.h"
#include "core/manager/homes/stay.h"
#include "core/manager/references.h"
#include "core/manager/scheduler/image_gc.h"
#include "core/model/disk_space.h"
#include "core/model/naming.h"
#include "core/model/secret_data.h"
#include "core/model/host/witness.h"
#include "core/codec/strings.h"

#define TIMEOUT_MS 60000 /* with a copy, until it is a problem */
/* The same for a pulled image, which its registry probably still provides. */
#define PULLED_TIMEOUT_MS (15 * 60000)
/* A fuller disk gets no image of an old revision, because it may have given
 * that image up. */
#define HISTORY_PERCENT_MAX 50

/* An image that only one host has, although a second host could store it. */
struct shortfall {
	const struct sched_node *holder; /* NULL: no copy is missing */
	/* the next node to try; NULL: all have failed */
	const struct sched_node *next;
	const struct sched_node *failed;
	const char *error;
	bool is_upload;
};

static bool
is_up(const struct sched_node *n)
{
	return n->object != NULL && n->object->status.state == NODE_READY;
}

/* A project's files are as confidential as its secrets, so a worker only gets
 * them if it could be given a task that has them. */
static bool
may_read(const struct state *state, const struct node_object *n,
	 const struct image_need *x)
{
	if (!secret_data_is_files_image(x->name) || n->role == ROLE_MANAGER)
		return true;
	state_each (struct service, s, state, OBJECT_SERVICE) {
		const struct container_spec *c = s->spec.task.container;

		if (c != NULL &&
		    strstr(str_or(kvs_get(&c->labels, LABEL_FILES), ""),
			   x->text) != NULL &&
		    stay_suits(&s->spec.task, n))
			return true;
	}
	return false;
}

static bool
can_copy(const struct controllers *m, const struct sched_node *n,
	 const struct sched_node *holder, const struct image_need *x)
{
	if (x->count_history == x->count &&
	    disk_percent_used(&n->usage.disk) > HISTORY_PERCENT_MAX)
		return false;
	return n != holder && is_up(n) && !witness_is(&n->object->spec) &&
	       n->object->status.disk < DISK_NEARLY_FULL &&
	       str_eq(n->object->description.platform.architecture,
		      holder->object->description.platform.architecture) &&
	       may_read(m->state, n->object, x);
}

/* The lowest is the best. All versions of a repository go to one host, where
 * they share their layers. A copy on a host that does not list its images
 * would never count. A manager can read a project's files anyway. */
static uint64_t
rank_of(const struct sched_node *n, const struct image_need *x)
{
	const uint64_t h = hash_add(HASH_BEGIN, n->id, strlen(n->id));
	const bool is_new_reader = secret_data_is_files_image(x->name) &&
				   n->object->role != ROLE_MANAGER;

	return (uint64_t)!n->images_known << 40 |
	       (uint64_t)is_new_reader << 39 |
	       max_u64(n->object->spec.availability, NODE_ACTIVE) << 32 |
	       (uint32_t)hash_add(h, x->name, strcspn(x->name, "@"));
}

const char *
image_copy_error(const struct controllers *m, const struct sched_node *n,
		 const char *name)
{
	const struct copy_failures *f =
		map_get(feature_reports(m, &images_feature), n->id);

	return f != NULL ? kvs_get(&f->all, name) : NULL;
}

/* x may be NULL. */
static struct shortfall
find_missing(const struct controllers *m, const struct image_need *x)
{
	const struct sched_node *holder =
		x != NULL ? image_gc_only_holder(m, x->key) : NULL;
	struct shortfall l = { 0 };

	if (holder == NULL)
		return l;
	l.is_upload = sched_node_gives(holder, image_key_loaded(x->key));
	if (!l.is_upload && x->count_now == 0)
		return l;
	for (size_t i = 0; i < m->nodes.count; i++) {
		const struct sched_node *n = m->nodes.v[i];

		if (!can_copy(m, n, holder, x))
			continue;
		l.holder = holder;
		if (image_copy_error(m, n, x->name) != NULL) {
			l.failed = n;
			l.error = image_copy_error(m, n, x->name);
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
		struct load_orders *o;

		if (!can_copy(m, n, l.holder, x) ||
		    (n != l.next && image_copy_error(m, n, x->name) == NULL))
			continue;
		o = images_orders(m, n->id);
		if (o->copies.count == IMAGE_ORDERS_MAX)
			continue;
		strings_add(&o->copies, &k->arena, x->name);
		if (!l.is_upload || x->count_history == x->count)
			strings_add(&o->optional, &k->arena, x->name);
	}
}

/* A deployment waits for the copies of its uploads, so they come first. Images
 * that are only needed for rollbacks come last. */
static int
priority_of(const struct controllers *m, const struct image_need *x)
{
	if (x->count_now == 0)
		return 2;
	return image_gc_is_loaded(m, x->text) ? 0 : 1;
}

void
image_copies_step(struct controllers *m, uint64_t now_ms)
{
	struct image_keeper *k = feature_state(m, &images_feature);

	for (int priority = 0; priority <= 2; priority++)
		list_each_of (struct image_need, x, &k->needs)
			if (priority_of(m, x) == priority)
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
		a, "the image %.*s %sexists only on %s, %sand %s %s%.300s",
		(int)strcspn(image, "@"), image,
		l->is_upload ? "is not in a registry and " : "",
		node_name(l->holder->object),
		l->is_upload ? "" : "so a failover needs its registry, ",
		node_name((l->next ?: l->failed)->object),
		l->next != NULL ? "is copying it" : "cannot copy it: ",
		l->next != NULL ? "" : l->error);
}

/* Commands wait only for uploads. With Docker, a pulled image has no second
 * copy either, so its absence must neither delay nor fail a deployment. */
static struct shortfall
first_shortfall(const struct controllers *m, const struct service *s,
		struct arena *a, const char **ret_image)
{
	const struct references all = references_of(&s->head, a);

	for (uint32_t i = 0; i < all.count; i++) {
		const struct reference *r = &all.v[i];
		struct shortfall l;

		if (r->kind != REF_IMAGE || r->need != NEED_SERVICE)
			continue;
		l = find_missing(m, need_of(m, r->name, r->pin, a));
		*ret_image = r->name;
		if (l.holder != NULL && l.is_upload)
			return l;
	}
	return (struct shortfall){ 0 };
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

/* Returns how long the copy may be missing before that is a problem. */
static uint64_t
grace_ms(const struct shortfall *l)
{
	if (l->next == NULL)
		return l->is_upload ? 0 : TIMEOUT_MS;
	return l->is_upload ? TIMEOUT_MS : PULLED_TIMEOUT_MS;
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
		    s->env->now.mono_ms < x->alone_ms + grace_ms(&l))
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
