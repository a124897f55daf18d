/*
 * finders.h - one function for each kind of problem, here and in features.
 * "A new kind of problem" in man/internals/recipes.md says how to add one.
 */
#ifndef CORE_API_PROBLEMS_FINDERS_H
#define CORE_API_PROBLEMS_FINDERS_H

#include "core/api/problems/problems.h"
#include "core/base/name_list.h"
#include "core/manager/homes/view.h"

struct search {
	const struct control_env *env;
	struct arena *a; /* for the texts */
	struct homes_view *homes;
};

/* Is called for each object of the type in its row. Returns
 * whether the object has the problem, and then sets cause, remedy and, if the
 * tables know it, since. */
typedef bool find_fn(const struct search *s, const void *object,
		     struct problem *ret);

struct finder {
	unsigned rank;	  /* among all kinds; the gravest has the lowest */
	const char *kind; /* users' scripts and alerts rely on it */
	enum object_type of;
	find_fn *find;
};

/* A property that is checked for each object of a type: a row of "swarm
 * problems --all". The promise is broken while the object has a problem of one
 * of the kinds. An overdue check also counts as such a problem. */
struct promise {
	const char *kind; /* users' scripts rely on it */
	enum object_type of;
	const char *text, *evidence;
	/* Returns false if the object has no such promise. *ret_at is the time
	 * of the last evidence by the leader's clock, or stays 0. */
	bool (*proved)(const struct search *s, const void *object,
		       int64_t *ret_at);
	const char *broken_by[8];
};
/* Returns the wall time of a check whose age, from evidence_age_ms(), is given
 * in this feature report. Returns 0 if there was no check. */
int64_t promise_time(const struct search *s, const void *report,
		     uint64_t age_ms);

/* causes.c: sets cause_key and effect. */
void problems_trace(const struct search *s, struct problems all);
/* names.c */
find_fn find_name_ambiguous;
/* hosts.c */
find_fn find_no_leader, find_on_hold, find_majority_at_risk, find_host_down;
find_fn find_disk_full, find_disk_nearly_full, find_node_not_renewed;
find_fn find_host_cloned;
/* replicas.c */
find_fn find_too_few_replicas, find_job_failed, find_update_stuck;
/* memory.c */
find_fn find_out_of_memory;
/* runs.c; the second is a part of find_job_failed(), for jobs with runs */
find_fn find_job_missed;
bool find_run_failed(const struct search *s, const struct service *service,
		     struct problem *ret);
/* data.c */
find_fn find_data_away, find_data_missing, find_data_emptied, find_data_split,
	find_data_stuck;
/* Returns advice on how to continue without o's primary node. Like
 * problem_standby_advice(), it sets p->promotable. */
const char *problem_failover_remedy(const struct search *s,
				    const struct volume_object *o,
				    struct problem *p);
/* o must have a series of backups. */
const char *problem_restoring(const struct search *s,
			      const struct volume_object *o);
/* disks.c; the second is a part of find_data_away() */
find_fn find_disk_failed, find_data_on_failed_disk, find_data_undeleted;
/* identity.c */
find_fn find_data_wrong, find_data_diverged, find_folder_swapped,
	find_second_writer;
/* unsaved.c */
find_fn find_data_unsaved, find_files_not_updated, find_data_deleted,
	find_data_left_behind, find_data_discarded;
/* losses.c */
find_fn find_failed_over;
/* standbys.c */
find_fn find_standby_missing, find_standby_old, find_standby_without_image,
	find_standby_unchecked, find_often_frozen, find_data_damaged,
	find_no_failover, find_write_missed;
const char *problem_seconds(const struct search *s, int64_t ns);
bool standby_proved(const struct search *s, const void *object,
		    int64_t *ret_at);
bool standby_blocks_proved(const struct search *s, const void *object,
			   int64_t *ret_at);
/* Returns advice on how to fail over to a standby of o, and sets p->promotable.
 * Returns NULL if no standby is usable. */
const char *problem_standby_advice(const struct search *s,
				   const struct volume_object *o,
				   struct problem *p);
/* Returns the commands that move a node's volumes to their standbys, or NULL.
 */
const char *problem_moves_to_standbys(const struct search *s,
				      const struct node_object *home);
/* folders.c: a part of find_standby_missing() */
find_fn find_folder_without_standby;
/* traffic.c */
find_fn find_traffic_unencrypted, find_encryption_failed,
	find_route_unencrypted;
/* updates.c */
find_fn find_update_paused, find_update_rolled_back;

/* Returns the hostname of a node, or else its ID. */
const char *problem_host_name(const struct search *s, const char *node_id);
#define PROBLEM_FAILED_OVER "data-failed-over"
/* Returns the time of the event that a user has acknowledged last, or 0. */
int64_t problem_acknowledged_at(const struct search *s, const char *kind,
				const struct object *o);
/* Returns a size for "swarm pool", such as "20G", for twice these bytes. */
const char *problem_pool_size(const struct search *s, uint64_t bytes);
/* Returns "web.1", or "web on HOST" for a global service. */
const char *problem_task_name(const struct search *s, const struct task *t);

find_fn find_guard_ignored;

/* Returns whether the texts of problems may name the object. */
bool problem_may_name(const struct search *s, const void *object);

#endif
