/* images_impl.h - shared by the files of this folder. */
#ifndef CORE_IMAGES_IMAGES_IMPL_H
#define CORE_IMAGES_IMAGES_IMPL_H

#include "core/api/control_impl.h"
#include "core/api/feature_node.h"
#include "core/api/problems/finders.h"
#include "core/images/images.h"
#include "core/manager/controllers_impl.h"
#include "core/model/image/load.h"

#define IMAGE_ORDERS_MAX 64 /* copies, and drops, of one node at a time */

/* An image that stored objects refer to. */
struct image_need {
	struct list link;
	uint64_t key; /* image_key() of its digest, or else of its tag */
	size_t count, count_now; /* of references; without those of rollbacks */
	size_t count_history;	 /* those of a stack's revisions */
	uint64_t alone_ms;	 /* since when it has had only one copy, or 0 */
	const char *text;	 /* that digest or tag, as a part of name */
	char name[];		 /* the name that a node pulls it by */
};

/* The state of the leader's controller. */
struct image_keeper {
	bool has_needs;
	struct list needs;
	struct map by_text;
	/* The result of the last step: */
	struct arena arena;
	struct map orders; /* struct load_orders, by the node's ID */
	uint64_t orders_hash;
};

/* A node's report: the ordered images that it could not get, and why. */
struct copy_failures {
	struct kvs all;
};

/* ---- images.c ---- */
/* Returns NULL if no object names this digest or tag. text may be NULL. */
const struct image_need *images_need(const struct controllers *m,
				     const char *text);
bool images_need_load(const struct controllers *m, const struct load_record *l);
struct load_orders *images_orders(struct controllers *m, const char *node_id);
/* Returns NULL if the name is invalid. pin may be NULL. */
const char *images_name_to_pull(const char *image, const struct image_pin *pin,
				struct arena *a);

/* ---- first_copy.c ---- */
void image_first_copies_step(struct controllers *m);

/* ---- copies.c ---- */
/* Returns why the node could not get an ordered image, or NULL. */
const char *image_copy_error(const struct controllers *m,
			     const struct sched_node *n, const char *name);
void image_copies_step(struct controllers *m, uint64_t now_ms);
void image_copies_list(struct control *c);
struct objection image_copies_check(const struct control_env *env,
				    struct object_span services,
				    struct arena *a);
extern const struct finder image_problems[];

/* ---- sweep.c ---- */
void image_sweep_step(struct controllers *m, struct plan *p);

/* ---- given_up.c ---- */
/* Rejects a rollback to a revision whose uploaded image no host has. */
void image_given_up_check(struct control *c);

/* ---- requests.c ---- */
void image_loads_record(struct control *c);
void image_loads_amend(struct control *c, struct stack_answer *said);

/* ---- part.c ---- */
extern const struct feature_part images_part;

#endif
