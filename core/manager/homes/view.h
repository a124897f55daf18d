/*
 * view.h - the volumes and moves as the tables have them, with the changes that
 * one step or one request has made so far, and with the nodes' reports.
 */
#ifndef CORE_MANAGER_HOMES_VIEW_H
#define CORE_MANAGER_HOMES_VIEW_H

#include "core/base/base.h"
#include "core/base/map.h"
#include "core/manager/homes/focus.h"
#include "core/manager/homes/source.h"
#include "core/protocol/volume/verbs.h"
#include "core/protocol/volume/volume_report.h"
#include "core/state/edits.h"

/* How long a node may be down before its jobs fail. A daemon restart is shorter
 * than that. */
#define JOB_SILENCE_NS (30 * NS_PER_S)

struct backup_series;
struct controllers;

/* A service with sources, or with relatives (follow.h). */
struct user {
	const struct service *s;
	struct sources sources;
	bool is_tied;	/* it is a follower or an owner */
	bool is_listed; /* in homes_view.users */
};

struct homes_view {
	const struct state *state;
	const struct controllers *m; /* NULL: no node has reported */
	struct now now;
	struct arena arena;	   /* results are allocated here */
	struct edits *edits, own;  /* those of the plan, or else own */
	const struct focus *focus; /* of a step; NULL: everything */
	bool has_edits;
	struct map created;
	struct map user_index;
	LIST_OF(struct user *) users;
	bool has_users;
};

struct volumes {
	const struct volume_object **v;
	uint32_t count;
};

void homes_view_init(struct homes_view *v, const struct state *state,
		     const struct controllers *m, struct now now);
/* Appends its own changes to tx, or drops them if tx is NULL. */
void homes_view_end(struct homes_view *v, struct tx *tx);

/* As in edits.h. */
const void *homes_get(const struct homes_view *v, enum object_type type,
		      const char *id);
void *homes_edit(struct homes_view *v, const void *object);
void homes_delete(struct homes_view *v, const void *object);
void *homes_new(struct homes_view *v, enum object_type type, const char *id);
struct volume_move *homes_new_move(struct homes_view *v, const char *id);
/* The new volume has no home yet. */
struct volume_object *homes_new_volume(struct homes_view *v, const char *id,
				       const char *name, enum volume_kind kind,
				       uint64_t epoch);

struct volumes homes_all(struct homes_view *v);
/* These two return a subset of the volumes, in the same order. The subset for a
 * stack includes at least the volumes that its services claim or name. */
struct volumes homes_in_focus(struct homes_view *v);
struct volumes homes_of_stack(struct homes_view *v, const char *stack);
struct volumes homes_named(struct homes_view *v, const char *name);
/* Returns the volume with this name whose home is the node, or NULL. */
const struct volume_object *homes_at(struct homes_view *v, const char *name,
				     const char *node_id);
/* Returns the move of the volume that has not ended, or NULL. */
const struct volume_move *homes_move_of(const struct homes_view *v,
					const char *volume_id);

/* Return NULL if the node is unknown, or has not reported to this leader. */
const struct node_object *homes_node(const struct homes_view *v,
				     const char *node_id);
const struct volume_report *homes_report(const struct homes_view *v,
					 const char *node_id);
/* Returns whether the node has reported its volumes to this leader. */
bool homes_has_reported(const struct homes_view *v, const char *node_id);
/* Returns why the disk of the node's volumes is of no use, or NULL. */
const char *homes_disk_fault(const struct homes_view *v, const char *node_id);
/* Returns whether the node is down, or its disk for volumes has failed. */
bool homes_is_lost(const struct homes_view *v, const struct node_object *n);
/* Returns whether o is on its home's failed volume disk. A folder or a mount
 * never is. */
bool homes_is_on_failed_disk(const struct homes_view *v,
			     const struct volume_object *o);
/* Returns the live copy if its home has reported it, or NULL. */
const struct volume_fact *homes_fact(const struct homes_view *v,
				     const struct volume_object *o);
/* Returns whether f is the live copy of another volume of o's home. */
bool homes_is_neighbour(const struct homes_view *v,
			const struct volume_object *o,
			const struct volume_fact *f);
/* Returns whether a report has o's copy of this epoch, in any role. */
bool homes_has_copy(const struct volume_report *r,
		    const struct volume_object *o, uint64_t epoch);
/* Returns whether o's home has reported that the volume is missing. */
bool homes_is_missing(const struct homes_view *v,
		      const struct volume_object *o);
/* Returns whether o's tasks fail over to a standby, and therefore never
 * continue without their data. o may be NULL. */
bool homes_fails_over(const struct volume_object *o);

/* labels.c: brings the volume's settings up to date. */
void homes_update_labels(struct homes_view *v, const struct volume_object *o);
/* Call for a volume that is created empty for s, so that a preview may later
 * delete its own volumes. */
void homes_note_preview(struct volume_object *o, const struct service *s);
/* For a volume that is restored from the series, which may be NULL. */
void homes_restore_labels(struct homes_view *v, struct volume_object *o,
			  const struct backup_series *s);

/* Fills in v->users. */
void homes_find_users(struct homes_view *v);
/* Returns NULL if there is no such service, or if it has neither a source nor a
 * relative. Fills in v->users only if the service is tied. */
const struct user *homes_user(struct homes_view *v, const char *service_name);

/* ---- claims.c ------------------------------------------------------------ */

/* Returns the slot under which a task claims src: the tasks of a job share what
 * does not depend on their slot. */
uint64_t claim_slot(const struct service *s, const struct source *src,
		    uint64_t slot);
bool claim_exists(const struct volume_object *o, const char *service,
		  uint64_t slot);
/* Returns whether a slot has claimed both. */
bool claims_overlap(const struct volume_object *x,
		    const struct volume_object *y);
void claim_add(struct homes_view *v, const struct volume_object *o,
	       const char *service, uint64_t slot);
void claim_drop(struct homes_view *v, const struct volume_object *o,
		const char *service, uint64_t slot);

/* Returns the source by which the claim's service still names the volume, or
 * NULL: the claim is dormant then. */
const struct source *claim_source(struct homes_view *v,
				  const struct volume_object *o,
				  const struct volume_claim *c);
/* Returns the service if, moreover, the slot is in use, or is the first. */
const struct service *claim_current(struct homes_view *v,
				    const struct volume_object *o,
				    const struct volume_claim *c);
/* Returns whether the service of any claim still names the volume. */
bool claims_name(struct homes_view *v, const struct volume_object *o);
/* Returns a service with a current claim, or NULL. */
const struct service *claims_current(struct homes_view *v,
				     const struct volume_object *o);
/* Returns the stack of that service, or NULL. */
const char *claims_stack(struct homes_view *v, const struct volume_object *o);
/* Returns a service that would wait for the volume without limit, or NULL. */
const struct service *claims_waiting(struct homes_view *v,
				     const struct volume_object *o);

/* Returns whether the replicas of s should share the volume, as with Compose.
 * Replicas that already have separate volumes on several hosts keep them. */
bool claims_share_volume(struct homes_view *v, const struct service *s,
			 const struct source *src);
/* Returns a service with a current claim that cannot run on a host with s, or
 * NULL. */
const struct service *claims_apart(struct homes_view *v,
				   const struct volume_object *o,
				   const struct service *s);
/* Drops the claims of the services that cannot run on a host with s. */
void claims_drop_apart(struct homes_view *v, const struct volume_object *o,
		       const struct service *s);
/* For a volume without a home whose services were removed. If another service
 * has since created a volume with the same name, the removed services will
 * share that volume when they are deployed again. */
void claims_drop_overtaken(struct homes_view *v, const struct volume_object *o);

/* Returns the newest task of the slot that should run, or NULL. Slot 0: any. */
const struct task *claim_task(const struct state *state,
			      const struct service *s, uint64_t slot);

/* Orders that a feature adds to those of the volumes. */
struct addressed_order {
	const char *node_id;
	struct volume_order order;
};
struct addressed_orders {
	LIST_OF(struct addressed_order) all;
};

#endif
