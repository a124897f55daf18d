/* transitions.c - see transitions.h. */
#include "core/state/transitions.h"

#include "core/base/check.h"
#include "core/base/str.h"
#include "core/model/backup_job.h"
#include "core/model/drill.h"
#include "core/model/point.h"
#include "core/model/rollout.h"
#include "core/model/volumes.h"

#define TO(phase) (1U << (phase))
#define NEW PHASE_ABSENT
#define DELETED TO(PHASE_ABSENT)
#define GIVEN_UP (TO(HOST_SKIPPED) | TO(HOST_FAILED))

/* For each phase, the phases that one transaction may lead to. */
/* clang-format off */
static const struct {
	const char *name;
	const struct enum_names *phases;
	uint16_t next[WORKFLOW_PHASES_MAX];
} workflows[WORKFLOW_COUNT] = {
	/* ---- fills: until the commit, a failure leads to CLEANING ---- */
	[WORKFLOW_ROLLBACK] = { "rollback with data", &fill_phase_names, {
		[NEW]		  = TO(FILL_WAITING),
		[FILL_WAITING]	  = TO(FILL_COPYING) | TO(FILL_CLEANING),
		[FILL_COPYING]	  = TO(FILL_STOPPING) | TO(FILL_CLEANING),
		[FILL_STOPPING]	  = TO(FILL_COMMITTING) | TO(FILL_CLEANING),
		[FILL_COMMITTING] = TO(FILL_ARRIVING) | TO(FILL_CLEANING),
		[FILL_ARRIVING]	  = TO(FILL_ENDED),
		[FILL_CLEANING]	  = TO(FILL_ENDED),
		[FILL_ENDED]	  = DELETED } },
	/* The volumes are new, so no task has to stop. */
	[WORKFLOW_CLONE] = { "clone", &fill_phase_names, {
		[NEW]		  = TO(FILL_WAITING),
		[FILL_WAITING]	  = TO(FILL_COPYING) | TO(FILL_CLEANING),
		[FILL_COPYING]	  = TO(FILL_ARRIVING) | TO(FILL_CLEANING),
		[FILL_ARRIVING]	  = TO(FILL_ENDED),
		[FILL_CLEANING]	  = TO(FILL_ENDED),
		[FILL_ENDED]	  = DELETED } },
	/* The tasks stop first, so that the copy has all their writes. */
	[WORKFLOW_CARRY] = { "migration", &fill_phase_names, {
		[NEW]		  = TO(FILL_STOPPING),
		[FILL_STOPPING]	  = TO(FILL_WAITING) | TO(FILL_CLEANING),
		[FILL_WAITING]	  = TO(FILL_COPYING) | TO(FILL_CLEANING),
		[FILL_COPYING]	  = TO(FILL_ARRIVING) | TO(FILL_CLEANING),
		[FILL_ARRIVING]	  = TO(FILL_ENDED),
		[FILL_CLEANING]	  = TO(FILL_ENDED),
		[FILL_ENDED]	  = DELETED } },

	/* A point begins as READY if its copies exist already. A READY one
	 * fails with its migration, and one that was found on a disk is deleted
	 * when its copies are gone. */
	[WORKFLOW_POINT] = { "restore point", &point_phase_names, {
		[NEW]		 = TO(POINT_TAKING) | TO(POINT_READY) |
				   TO(POINT_FAILED),
		[POINT_TAKING]	 = TO(POINT_READY) | TO(POINT_FAILED) |
				   TO(POINT_DELETING),
		[POINT_READY]	 = TO(POINT_DELETING) | TO(POINT_FAILED) |
				   DELETED,
		[POINT_FAILED]	 = TO(POINT_DELETING),
		[POINT_DELETING] = DELETED } },

	/* Each stack has one object for all its tests, and for their schedule.
	 * A failure leads to REMOVING. */
	[WORKFLOW_DRILL] = { "restore test", &drill_phase_names, {
		[NEW]		  = TO(DRILL_RESTORING) | TO(DRILL_REMOVING) |
				    TO(DRILL_ENDED),
		[DRILL_RESTORING] = TO(DRILL_DEPLOYING) | TO(DRILL_REMOVING),
		[DRILL_DEPLOYING] = TO(DRILL_STARTING) | TO(DRILL_REMOVING),
		[DRILL_STARTING]  = TO(DRILL_CHECKING) | TO(DRILL_REMOVING),
		[DRILL_CHECKING]  = TO(DRILL_REMOVING),
		[DRILL_REMOVING]  = TO(DRILL_ENDED),
		[DRILL_ENDED]	  = TO(DRILL_RESTORING) | TO(DRILL_REMOVING) |
				    DELETED } },

	/* ---- backup jobs: once the first hook has begun, a failure leads to
	 * the second one. A backup that is repeated is queued again, and so
	 * are its partners that have ended. ---- */
	[WORKFLOW_PAUSED_BACKUP] = { "backup with a pause",
				     &backup_phase_names, {
		[NEW]		 = TO(BACKUP_QUEUED),
		[BACKUP_QUEUED]	 = TO(BACKUP_BEFORE) | TO(BACKUP_ENDED),
		[BACKUP_BEFORE]	 = TO(BACKUP_CAPTURE) | TO(BACKUP_AFTER),
		[BACKUP_CAPTURE] = TO(BACKUP_AFTER),
		[BACKUP_AFTER]	 = TO(BACKUP_RESTIC) | TO(BACKUP_ENDED) |
				   TO(BACKUP_QUEUED),
		[BACKUP_RESTIC]	 = TO(BACKUP_ENDED) | TO(BACKUP_QUEUED),
		[BACKUP_ENDED]	 = DELETED | TO(BACKUP_QUEUED) } },
	/* BEFORE may begin with a probe of the target, which needs no hook. */
	[WORKFLOW_BACKUP] = { "backup", &backup_phase_names, {
		[NEW]		 = TO(BACKUP_QUEUED),
		[BACKUP_QUEUED]	 = TO(BACKUP_BEFORE) | TO(BACKUP_ENDED),
		[BACKUP_BEFORE]	 = TO(BACKUP_CAPTURE) | TO(BACKUP_AFTER) |
				   TO(BACKUP_ENDED) | TO(BACKUP_QUEUED),
		[BACKUP_CAPTURE] = TO(BACKUP_RESTIC) | TO(BACKUP_AFTER),
		[BACKUP_RESTIC]	 = TO(BACKUP_AFTER),
		[BACKUP_AFTER]	 = TO(BACKUP_ENDED) | TO(BACKUP_QUEUED),
		[BACKUP_ENDED]	 = DELETED | TO(BACKUP_QUEUED) } },
	[WORKFLOW_RESTORE] = { "restore", &backup_phase_names, {
		[NEW]		 = TO(BACKUP_QUEUED),
		[BACKUP_QUEUED]	 = TO(BACKUP_RESTIC) | TO(BACKUP_ENDED),
		[BACKUP_RESTIC]	 = TO(BACKUP_COMMIT) | TO(BACKUP_ENDED),
		[BACKUP_COMMIT]	 = TO(BACKUP_ARRIVE) | TO(BACKUP_ENDED),
		[BACKUP_ARRIVE]	 = TO(BACKUP_ENDED),
		[BACKUP_ENDED]	 = DELETED } },
	/* Lists, and jobs for images and the cluster's state. */
	[WORKFLOW_OTHER_BACKUP_JOB] = { "other backup job",
					&backup_phase_names, {
		[NEW]		 = TO(BACKUP_QUEUED),
		[BACKUP_QUEUED]	 = TO(BACKUP_RESTIC) | TO(BACKUP_ENDED),
		[BACKUP_RESTIC]	 = TO(BACKUP_ENDED) | TO(BACKUP_QUEUED),
		[BACKUP_ENDED]	 = DELETED } },

	/* ---- moves: one that only a node remembers begins as FAILED ---- */
	[WORKFLOW_MOVE] = { "move", &move_phase_names, {
		[NEW]		 = TO(MOVE_COPYING) | TO(MOVE_FAILED),
		[MOVE_COPYING]	 = TO(MOVE_STOPPING) | TO(MOVE_FAILED),
		[MOVE_STOPPING]	 = TO(MOVE_COMMITTED) | TO(MOVE_FAILED),
		[MOVE_COMMITTED] = TO(MOVE_DONE),
		[MOVE_DONE]	 = DELETED,
		[MOVE_FAILED]	 = DELETED } },
	/* The source is lost, so no task can be stopped. */
	[WORKFLOW_TAKEOVER] = { "failover", &move_phase_names, {
		[NEW]		 = TO(MOVE_COPYING),
		[MOVE_COPYING]	 = TO(MOVE_COMMITTED) | TO(MOVE_FAILED),
		[MOVE_COMMITTED] = TO(MOVE_DONE),
		[MOVE_DONE]	 = DELETED,
		[MOVE_FAILED]	 = DELETED } },

	/* ---- rollouts: each attempt begins with new hosts ---- */
	[WORKFLOW_ROLLOUT] = { "rollout", &rollout_state_names, {
		[NEW]		  = TO(ROLLOUT_RUNNING),
		[ROLLOUT_RUNNING] = TO(ROLLOUT_DONE) | TO(ROLLOUT_STOPPED),
		[ROLLOUT_DONE]	  = TO(ROLLOUT_RUNNING) | TO(ROLLOUT_STOPPED) |
				    DELETED,
		[ROLLOUT_STOPPED] = TO(ROLLOUT_RUNNING) | DELETED } },
	/* A host that becomes READY may get its turn in the same transaction.
	 * It is READY again after a power cut, and FAILED after it has rolled
	 * itself back. */
	[WORKFLOW_HOST_UPGRADE] = { "upgrade of a host", &host_step_names, {
		[NEW]		  = TO(HOST_PREPARING),
		[HOST_PREPARING]  = TO(HOST_READY) | TO(HOST_RESTARTING) |
				    TO(HOST_DONE) | GIVEN_UP,
		[HOST_READY]	  = TO(HOST_RESTARTING) | TO(HOST_DONE) |
				    GIVEN_UP,
		[HOST_RESTARTING] = TO(HOST_ON_TRIAL) | TO(HOST_READY) |
				    TO(HOST_DONE) | GIVEN_UP,
		[HOST_ON_TRIAL]	  = TO(HOST_INSTALLING) | TO(HOST_READY) |
				    TO(HOST_RESTARTING) | TO(HOST_DONE) |
				    GIVEN_UP,
		[HOST_INSTALLING] = TO(HOST_DONE) | TO(HOST_READY) |
				    TO(HOST_RESTARTING) | GIVEN_UP,
		[HOST_DONE]	  = GIVEN_UP } },
	/* A host without a proxy omits CLOSING. The order to restart is
	 * withdrawn if the majority needs the host. */
	[WORKFLOW_HOST_REBOOT] = { "reboot of a host", &host_step_names, {
		[NEW]		  = TO(HOST_PREPARING),
		[HOST_PREPARING]  = TO(HOST_READY) | TO(HOST_CLOSING) |
				    TO(HOST_DRAINING) | TO(HOST_DONE) |
				    GIVEN_UP,
		[HOST_READY]	  = TO(HOST_CLOSING) | TO(HOST_DRAINING) |
				    TO(HOST_DONE) | GIVEN_UP,
		[HOST_CLOSING]	  = TO(HOST_DRAINING) | GIVEN_UP,
		[HOST_DRAINING]	  = TO(HOST_RESTARTING) | GIVEN_UP,
		[HOST_RESTARTING] = TO(HOST_RETURNING) | TO(HOST_DRAINING) |
				    GIVEN_UP,
		[HOST_RETURNING]  = TO(HOST_DONE) | GIVEN_UP } },
};
/* clang-format on */

bool
transition_is_allowed(struct transition t)
{
	check(t.workflow < WORKFLOW_COUNT);
	return (unsigned)t.from < WORKFLOW_PHASES_MAX &&
	       (unsigned)t.to < WORKFLOW_PHASES_MAX &&
	       (workflows[t.workflow].next[t.from] & TO(t.to)) != 0;
}

const char *
transition_text(struct transition t, struct arena *a)
{
	const struct enum_names *names = workflows[t.workflow].phases;

	return arena_printf(a, "%s: %s -> %s", workflows[t.workflow].name,
			    str_or(enum_name(names, t.from), "absent"),
			    str_or(enum_name(names, t.to), "absent"));
}

/* ---- the workflow of an object ------------------------------------------- */

static enum workflow
workflow_of_fill(const struct fill *f)
{
	if (f->purpose == FILL_RETURN)
		return WORKFLOW_ROLLBACK;
	return f->purpose == FILL_CARRY ? WORKFLOW_CARRY : WORKFLOW_CLONE;
}

static enum workflow
workflow_of_job(const struct backup_job *j)
{
	if (j->of.kind != BACKUP_OF_VOLUME || j->verb == BACKUP_LIST ||
	    (j->verb == BACKUP_RESTORE && !backup_job_commits(j)))
		return WORKFLOW_OTHER_BACKUP_JOB;
	if (j->verb == BACKUP_RESTORE)
		return WORKFLOW_RESTORE;
	return j->policy.mode == BACKUP_PAUSE ? WORKFLOW_PAUSED_BACKUP
					      : WORKFLOW_BACKUP;
}

static enum workflow
workflow_of_move(const struct volume_move *m)
{
	return m->way == MOVE_TAKEOVER ? WORKFLOW_TAKEOVER : WORKFLOW_MOVE;
}

static void
add(struct transitions *all, struct transition t, struct arena *a)
{
	if (t.from != t.to)
		*array_push(all, a) = t;
}

static void
add_hosts(struct transitions *all, const struct rollout *before,
	  const struct rollout *after, struct arena *a)
{
	const bool continues =
		before != NULL && before->attempt == after->attempt;

	for (uint32_t i = 0; i < after->hosts.count; i++) {
		struct transition t = { after->kind == ROLLOUT_REBOOT
						? WORKFLOW_HOST_REBOOT
						: WORKFLOW_HOST_UPGRADE,
					PHASE_ABSENT, after->hosts.v[i].step };

		for (uint32_t k = 0; continues && k < before->hosts.count; k++)
			if (str_eq(before->hosts.v[k].node_id,
				   after->hosts.v[i].node_id))
				t.from = before->hosts.v[k].step;
		add(all, t, a);
	}
}

#define PHASE_OF(object, type, field)                                          \
	((object) != NULL ? ((const struct type *)(object))->field             \
			  : PHASE_ABSENT)
#define TRANSITION(c, workflow, type, field)                                   \
	(struct transition)                                                    \
	{                                                                      \
		workflow, PHASE_OF((c)->before, type, field),                  \
			PHASE_OF((c)->after, type, field)                      \
	}

struct transitions
transitions_of(const struct change *c, struct arena *a)
{
	const void *o = c->after ?: c->before;
	struct transitions all = { 0 };
	struct transition t = { 0 };

	if (c->type == OBJECT_FILL)
		t = TRANSITION(c, workflow_of_fill(o), fill, phase);
	else if (c->type == OBJECT_POINT)
		t = TRANSITION(c, WORKFLOW_POINT, point, phase);
	else if (c->type == OBJECT_DRILL)
		t = TRANSITION(c, WORKFLOW_DRILL, drill, phase);
	else if (c->type == OBJECT_BACKUP_JOB)
		t = TRANSITION(c, workflow_of_job(o), backup_job, phase);
	else if (c->type == OBJECT_MOVE)
		t = TRANSITION(c, workflow_of_move(o), volume_move, phase);
	else if (c->type == OBJECT_ROLLOUT)
		t = TRANSITION(c, WORKFLOW_ROLLOUT, rollout, state);
	add(&all, t, a);
	if (c->type == OBJECT_ROLLOUT && c->after != NULL)
		add_hosts(&all, c->before, c->after, a);
	return all;
}
