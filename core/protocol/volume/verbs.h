/*
 * verbs.h - the orders that the leader can give for a volume: one row and one
 * constructor for each verb. The constructors document what the fields of
 * struct volume_order mean for their verb. An order points into their
 * arguments.
 */
#ifndef CORE_PROTOCOL_VOLUME_VERBS_H
#define CORE_PROTOCOL_VOLUME_VERBS_H

#include "core/protocol/volume/volume_report.h"

enum verb_class {
	VERB_UNKNOWN, /* of a later release */
	VERB_CHANGES_DISK,
	VERB_COPIES_ONCE,
	VERB_KEEPS_COPYING,
	VERB_INFORMS,
	VERB_READS,
};

enum verb_need {
	NEEDS_NAME = 1,
	NEEDS_MARK = 2, /* the ID and epoch that the copy gets */
	NEEDS_JOB = 4,
};

#define ON_ROLE(role) (1U << (role)) /* 0: the order names no copy */

struct verb {
	enum verb_class class;
	unsigned roles; /* of the copy that it applies to */
	unsigned needs;
	bool gives_mark; /* it may make a copy live under its ID and epoch */
	bool is_of_fill;
};

struct role {
	bool is_mirror;	  /* syncs write it, and its name has no epoch */
	bool is_snapshot; /* of a live copy on the same node */
	bool has_state;	  /* the copy may have a timestamp */
};

const struct verb *verb_of(const struct volume_order *o);
const struct role *role_of(enum copy_role role);

/* An order's strings are used in paths, so they must be validated. */
bool order_is_valid(const struct volume_order *o);

struct copy_name {
	enum copy_role role;
	const char *name, *id;
	uint64_t epoch;
	const char *job_id; /* that has filled or sealed it; or NULL */
};

struct copy_name copy_name_of(const struct volume_fact *f);
struct copy_name copy_name_live(const struct volume_object *o);

/* ---- changes of the disk ------------------------------------------------- */

struct volume_order order_make(const struct volume_object *o,
			       struct kvs labels);
/* Gives the live copy with this ID and epoch the mark of o. */
struct volume_order order_mark(const struct volume_object *o,
			       const char *had_id, uint64_t had_epoch);
/* as_epoch is for a standby; 0: it keeps its own. */
struct volume_order order_retire(struct copy_name c, uint64_t as_epoch);
/* For an incoming copy that a restore has filled, but not marked complete. */
struct volume_order order_retire_unmarked(struct copy_name c);
struct volume_order order_revive(const struct volume_object *o);
struct volume_order order_drop(struct copy_name c);
struct volume_order order_guard(const struct volume_object *o,
				const char *standby_node, uint64_t number);
struct volume_order order_unguard(const struct volume_object *o,
				  const char *standby_node, uint64_t number);
struct volume_order order_seal(struct copy_name c, const char *move_id);
struct volume_order order_unseal(struct copy_name c);

/* ---- copying ------------------------------------------------------------- */

/* Where a node gets a copy from, and which existing data it may start with. */
struct copy_source {
	const char *node_id, *addr;
	bool is_sealed;
	uint64_t base_epoch; /* of its own former copy; 0: it has none */
	int64_t base_as_of;
};

struct standby_pace {
	const char *group;
	uint64_t every_ms, lease_ms;
	uint64_t pause_ms, max_loss_ms; /* see struct volume_order */
};

struct volume_order order_offer(struct copy_name live, const char *to_node,
				uint64_t pause_ms);
struct volume_order order_receive(struct copy_name incoming,
				  struct copy_source from);
struct volume_order order_pull(const char *image, const char *registry_auth,
			       const char *move_id);
struct volume_order order_keep(const char *name, const char *service,
			       bool is_awaited);
/* live has the ID of the move that will use the standby, if any. */
struct volume_order order_standby(struct copy_name live,
				  struct copy_source from,
				  struct standby_pace pace);
/* The successor's node needs an offer of that copy, without a pause. */
struct volume_order order_compare(struct copy_name c, uint64_t successor_epoch,
				  struct copy_source from);
/* live has the ID of the backup's run, or of the point. */
struct volume_order order_backup_snapshot(struct copy_name live,
					  uint64_t pause_ms);
struct volume_order order_point_snapshot(struct copy_name live,
					 const char *snapshot_id,
					 uint64_t pause_ms);

/* ---- fills --------------------------------------------------------------- */

/* A snapshot without a role is the folder at path. With uses_up, the snapshot
 * itself becomes the copy. */
struct volume_order order_fill(struct copy_name incoming,
			       struct copy_name snapshot, const char *path,
			       bool uses_up);
/* The replaced folder is moved to the path aside. */
struct volume_order order_swap(struct copy_name incoming, const char *aside);
struct volume_order order_unfill(struct copy_name incoming);
/* Undoes an order_fill() that has used up its snapshot. */
struct volume_order order_return_snapshot(struct copy_name incoming,
					  struct copy_name snapshot,
					  const char *path);
/* The name is the path, which ends with ASIDE_INFIX and part of a fill's ID. */
struct volume_order order_drop_aside(struct copy_name aside);

#define ASIDE_INFIX ".former-"
#define ASIDE_ID_LEN 8

#endif
