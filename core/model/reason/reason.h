/*
 * reason.h - why a task, an update or a job waits or has failed, as a code that
 * accompanies the text. Decisions read the code, so the text can be reworded.
 *
 * A code is stored and sent as its name. A name that this release does not know
 * counts as REASON_OTHER, so adding a code needs no upgrade rule. Old records
 * get their codes from core/migration/reasons.c. Only that file and old.c may
 * match the text of our own messages (test/lint.sh).
 */
#ifndef CORE_MODEL_REASON_REASON_H
#define CORE_MODEL_REASON_REASON_H

#include "core/base/arena.h"
#include "core/base/err.h"

enum reason {
	REASON_NONE,
	REASON_OTHER,				/* no decision depends on it */
	REASON_NOT_SUPPORTED = ERR_UNSUPPORTED, /* a field of a request */

	/* A task or an update waits. The first four name the service. */
	REASON_AWAITS_SERVICE,
	REASON_SERVICE_FAILED, /* its update has failed */
	REASON_SERVICE_MISSING,
	REASON_SERVICE_STOPPED,
	REASON_AWAITS_DATA, /* a move, a copy or a comparison with a backup */
	REASON_PULLING,
	REASON_AWAITS_PROXY,
	REASON_AWAITS_APPLICATION, /* its route does not work yet */
	REASON_PAUSED, /* a user has paused the container of a running task */
	/* A task has failed or ended. */
	REASON_UNREACHABLE,
	REASON_CONSTRAINTS,  /* its node no longer meets the constraints */
	REASON_MISSING_DATA, /* it would start without an anonymous volume */
	REASON_RESTARTED,    /* replaced regardless of its restart policy */
	/* An update does not wait. */
	REASON_PROGRESSING,
	REASON_TASK_FAILED,

	/* Backups and restore tests. */
	REASON_CANCELLED,
	REASON_INTERRUPTED, /* by a restore of the cluster, or a host */
	REASON_VOLUME_CHANGED,
	/* Nodes. */
	REASON_NODE_SILENT,
	REASON_NODE_LEFT,
	REASON_NODE_DOWN,
	REASON_NODE_BACK,
	/* Copies of volumes. */
	REASON_PAUSE_TOO_SHORT, /* swarm.max-pause was reached */
	REASON_PAUSE_BROKEN,	/* a writer started or stopped during it */
	REASON_STILL_BUSY,	/* the previous sync has not finished */
	REASON_NEEDS_ROOM,
	REASON_STANDBY_IS_AHEAD,
	REASON_SNAPSHOT_DAMAGED,
	/* Backup targets, proxies and links. */
	REASON_NO_REPOSITORY,
	REASON_PORT_TAKEN,
	REASON_CANNOT_CONNECT,
	REASON_WRONG_CLOCK,

	REASON_COUNT,
};

struct why {
	enum reason reason;
	const char *text;
	const char *awaited; /* the whole name of a service, or NULL */
};

/* Returns the name that records store; NULL for REASON_NONE. */
const char *reason_name(enum reason r);
enum reason reason_named(const char *name);
/* Returns whether a record with this code has the reason. */
bool reason_is(const char *code, enum reason r);
/* Returns the reason of a failure with this code and text. */
enum reason failure_reason(const char *code, const char *text);
/* Returns the code to send with a failure's message. It is never NULL. */
const char *reason_code(enum reason r);
/* Sets the reason of e, and returns code: return err_because(e, REASON_X,
 * err_set(e, ...)). */
int err_because(struct err *e, enum reason r, int code);
/* Returns whether the wait is for an existing service, which reports its own
 * failures. */
bool reason_awaits_service(enum reason r);

/* Returns a new reason in a. */
struct why *why_new(struct arena *a, enum reason r, const char *fmt, ...)
	printf_like(3, 4);
/* The same with REASON_OTHER. Returns NULL if text is NULL. */
struct why *why_other(struct arena *a, const char *text);

#endif
