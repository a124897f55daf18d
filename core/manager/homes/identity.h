/*
 * identity.h - the leader's use of lineages (core/model/lineage.h). The tables
 * store the newest known lineage of each volume and folder, as reported by its
 * home or a standby. A live copy that does not continue it counts as missing,
 * until a user accepts it.
 */
#ifndef CORE_MANAGER_HOMES_IDENTITY_H
#define CORE_MANAGER_HOMES_IDENTITY_H

#include "core/manager/homes/view.h"
#include "core/protocol/volume/tracking.h"

/* Classifies the copy that o's home has reported. */
enum copy_standing identity_standing(const struct homes_view *v,
				     const struct volume_object *o);
bool identity_is_wrong(const struct homes_view *v,
		       const struct volume_object *o);
/* Returns whether the live copy's lineage proves that it is missing writes. If
 * so, its tasks are stopped. */
bool identity_is_behind(const struct homes_view *v,
			const struct volume_object *o);
/* At a user's request, lets the services continue with the copy on the home
 * node. All other copies are kept as former copies. */
void identity_accept(struct homes_view *v, const struct volume_object *o);

/* At a user's request, deletes the former copy c, and its former standbys
 * unless they have other data. */
void identity_discard(struct homes_view *v, const struct volume_object *o,
		      const struct volume_copy *c);

/* Records the lineage, and compares the standbys and former copies with it. */
void identity_step(struct controllers *m, struct homes_view *v, const char *id);
/* Returns whether the tables may have been reverted along with the disk of
 * their only manager, and a node that could reveal this has not reported
 * yet. */
bool identity_awaits_nodes(const struct homes_view *v);

/* ---- live copies that the tables do not expect --------------------------- */

/* Returns whether f, which has a higher epoch than o, is a later version of o
 * that this cluster created after the state in its tables. */
bool identity_is_successor(struct homes_view *v, const struct volume_object *o,
			   const struct volume_fact *f);
/* Returns whether another incarnation of the cluster has last used f. */
bool identity_is_foreign(const struct homes_view *v,
			 const struct volume_object *o,
			 const struct volume_fact *f);

/* See struct tracked. */
bool identity_needs_mark(const struct homes_view *v,
			 const struct volume_object *o);

/* Returns whether another former copy is seen to have all writes of c, and
 * more. If later is NULL, the live copy is meant. */
bool identity_precedes(const struct homes_view *v,
		       const struct volume_object *o,
		       const struct volume_copy *c,
		       const struct volume_copy *later);

#endif
