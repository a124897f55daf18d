/* reason.c - see reason.h. */
#include "core/model/reason/reason.h"

#include <stdarg.h>

#include "core/base/str.h"

/* These names are stored, and are part of the API. They never change. */
static const char *const names[REASON_COUNT] = {
	[REASON_OTHER] = "other",
	[REASON_AWAITS_SERVICE] = "awaits-service",
	[REASON_SERVICE_FAILED] = "service-failed",
	[REASON_SERVICE_MISSING] = "service-missing",
	[REASON_SERVICE_STOPPED] = "service-stopped",
	[REASON_AWAITS_DATA] = "awaits-data",
	[REASON_PAUSED] = "paused",
	[REASON_PULLING] = "pulling",
	[REASON_AWAITS_PROXY] = "awaits-proxy",
	[REASON_AWAITS_APPLICATION] = "awaits-application",
	[REASON_UNREACHABLE] = "unreachable",
	[REASON_CONSTRAINTS] = "constraints",
	[REASON_MISSING_DATA] = "lacks-data",
	[REASON_RESTARTED] = "restarted",
	[REASON_PROGRESSING] = "progressing",
	[REASON_TASK_FAILED] = "task-failed",
	[REASON_CANCELLED] = "cancelled",
	[REASON_INTERRUPTED] = "interrupted",
	[REASON_VOLUME_CHANGED] = "volume-changed",
	[REASON_NODE_SILENT] = "node-silent",
	[REASON_NODE_LEFT] = "node-left",
	[REASON_NODE_DOWN] = "node-down",
	[REASON_NODE_BACK] = "node-back",
	[REASON_PAUSE_TOO_SHORT] = "pause-too-short",
	[REASON_PAUSE_BROKEN] = "pause-broken",
	[REASON_STILL_BUSY] = "still-busy",
	[REASON_NEEDS_ROOM] = "needs-room",
	[REASON_STANDBY_IS_AHEAD] = "standby-is-ahead",
	[REASON_SNAPSHOT_DAMAGED] = "snapshot-damaged",
	[REASON_NO_REPOSITORY] = "no-repository",
	[REASON_PORT_TAKEN] = "port-taken",
	[REASON_CANNOT_CONNECT] = "cannot-connect",
	[REASON_WRONG_CLOCK] = "wrong-clock",
	[REASON_NOT_SUPPORTED] = "not-supported",
};

const char *
reason_name(enum reason r)
{
	return names[r];
}

enum reason
reason_named(const char *name)
{
	for (enum reason r = REASON_NONE; r < REASON_COUNT; r++)
		if (str_eq(names[r], name))
			return r;
	return REASON_OTHER;
}

bool
reason_is(const char *code, enum reason r)
{
	return str_eq(code, names[r]);
}

enum reason
failure_reason(const char *code, const char *text)
{
	if (str_empty(code))
		return str_empty(text) ? REASON_NONE : REASON_OTHER;
	return reason_named(code);
}

const char *
reason_code(enum reason r)
{
	return names[r > REASON_NONE && r < REASON_COUNT ? r : REASON_OTHER];
}

int
err_because(struct err *e, enum reason r, int code)
{
	e->reason = (int)r;
	return code;
}

bool
reason_awaits_service(enum reason r)
{
	return r == REASON_AWAITS_SERVICE || r == REASON_SERVICE_FAILED;
}

struct why *
why_new(struct arena *a, enum reason r, const char *fmt, ...)
{
	struct why *w = arena_alloc(a, sizeof(*w));
	va_list ap;

	va_start(ap, fmt);
	w->reason = r;
	w->text = arena_vprintf(a, fmt, ap);
	va_end(ap);
	return w;
}

struct why *
why_other(struct arena *a, const char *text)
{
	return text != NULL ? why_new(a, REASON_OTHER, "%s", text) : NULL;
}
