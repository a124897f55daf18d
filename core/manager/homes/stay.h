/*
 * stay.h - volume affinity: what ties a task to a host.
 *
 * A slot stays with the volumes and folders that it has claimed. A slot without
 * claims goes where its partners' data is: partners are services that share a
 * volume or a folder, unless no host satisfies the constraints of both.
 * Relatives (follow.h) with one replica each are partners, too.
 * Otherwise it takes a volume that exists, and only then a new one.
 */
#ifndef CORE_MANAGER_HOMES_STAY_H
#define CORE_MANAGER_HOMES_STAY_H

#include "core/manager/homes/view.h"

/* A source that ties the task. */
struct tie {
	const struct source *src;
	uint64_t slot; /* of its claim */
	/* The volume that it must use; NULL: whichever its node has, or a new
	 * one. */
	const struct volume_object *volume;
};

struct stay {
	const struct service *s; /* NULL for a single container */
	const struct task_spec *spec;
	uint64_t slot;
	/* The task's volumes on this node are ignored, because it is giving
	 * them up. */
	const char *lost;

	/* From stay_find(): */
	struct sources sources;
	LIST_OF(struct tie) ties;
	/* The volume that decides the node; perhaps a partner's. NULL: the
	 * task is free. */
	const struct volume_object *anchor;
	LIST_OF(const struct service *) partners; /* also through others */
	const char *why; /* why it must wait for a user, or NULL */
};

void stay_find(struct homes_view *v, struct stay *st);
/* A one-off task goes where the first slot of its service has its data, but
 * claims nothing. Returns false if t is not a one-off task, or there is no such
 * node. */
bool stay_of_one_off(struct homes_view *v, const struct task *t,
		     struct stay *ret);
/* Returns the ID of the node whose project files a one-off task mounts, or
 * NULL. Such a task claims no folders, so only its label leads there. */
const char *one_off_home(const struct task *t);
/* Records those volumes in t once it has a node, so that the node never gives
 * it an outdated copy or a new, empty one. */
void one_off_hold(struct task *t, const struct stay *st);
/* Ends the one-off tasks whose volume was replaced before their start. */
struct plan;
void one_off_step(struct plan *p);
/* Returns a volume that the same slot of a relative (follow.h) must use, or
 * NULL. */
const struct volume_object *
stay_of_relatives(struct homes_view *v, const struct service *s, uint64_t slot);
/* Returns why the node cannot take the task, because of its mounts, its devices
 * or its partners; or NULL. */
const char *stay_bar(struct homes_view *v, const struct stay *st,
		     const struct node_object *n);

/* Returns whether src, with this name, can tie s: for a folder, the answer
 * depends on its file system and its writers. */
bool stay_may_tie(struct homes_view *v, const struct service *s,
		  const struct source *src, const char *name);
/* Returns a partner of s that shares src, or NULL. */
const struct service *stay_sharer(struct homes_view *v, const struct service *s,
				  const struct source *src);
/* Returns whether several replicas each have their own src on their own host.
 * If such a host is lost, its replica continues without that data. */
bool stay_is_spread(struct homes_view *v, const struct service *s,
		    const struct source *src);
/* Returns whether x and y can share a node. Services whose constraints keep
 * them apart each have their own data. While no node suits one of them, they
 * remain partners. */
bool stay_can_meet(const struct homes_view *v, const struct service *x,
		   const struct service *y);
uint64_t stay_replicas(const struct service *s);
/* Returns whether the node satisfies the constraints of spec. */
bool stay_suits(const struct task_spec *spec, const struct node_object *n);

/* "volume data", "folder /srv/data" */
const char *stay_word(const char *name, struct arena *a);

#endif
