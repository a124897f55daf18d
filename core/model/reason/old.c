/* old.c - see old.h. */
#include "core/model/reason/old.h"

#include <string.h>

#include "core/base/str.h"
#include "core/model/settings.h"

#define AWAITS_SERVICE "waiting for service "

/* ---- records of earlier releases ----------------------------------------- */

/* The messages of 0.5.0 and earlier. Without an end, begin is the whole text.
 */
static const struct {
	enum reason reason;
	const char *begin, *end;
} texts[] = {
	/* For old_why(), which takes the first row that matches. */
	{ REASON_SERVICE_MISSING, AWAITS_SERVICE, "does not exist" },
	{ REASON_SERVICE_STOPPED, AWAITS_SERVICE, ", which is stopped" },
	{ REASON_SERVICE_FAILED, AWAITS_SERVICE, ", whose update has failed" },
	{ REASON_AWAITS_SERVICE, AWAITS_SERVICE, "" },
	{ REASON_AWAITS_DATA, "waiting for a copy of data: ", "" },
	{ REASON_AWAITS_DATA, "", " is compared with its latest backup" },
	{ REASON_AWAITS_DATA, "waiting for volume ", " to move" },
	{ REASON_PULLING, "pulling ", "" },
	{ REASON_AWAITS_PROXY, "not reached yet: ", "" },
	{ REASON_UNREACHABLE, "unreachable: ", "" },
	{ REASON_CONSTRAINTS, "assigned node no longer meets constraints",
	  NULL },
	{ REASON_MISSING_DATA, "it would start without its data at ", "" },
	{ REASON_RESTARTED, "restarted", NULL },
	/* Of other records. */
	{ REASON_CANCELLED, "a user cancelled it", NULL },
	{ REASON_INTERRUPTED, "the cluster was restored before it ended",
	  NULL },
	{ REASON_VOLUME_CHANGED,
	  "it was moved, replaced or removed meanwhile: try again", NULL },
	{ REASON_NODE_SILENT, "heartbeat failure", NULL },
	{ REASON_NODE_LEFT, "the node left the cluster", NULL },
	{ REASON_NODE_DOWN, "is down", NULL },
	{ REASON_NODE_BACK, "its host is back", NULL },
};

static bool
matches(const char *text, size_t row)
{
	if (texts[row].end == NULL)
		return str_eq(text, texts[row].begin);
	return str_starts(text, texts[row].begin) &&
	       str_ends(text, texts[row].end);
}

bool
old_has_reason(const char *text, enum reason r)
{
	for (size_t i = 0; i < ARRAY_LEN(texts) && !str_empty(text); i++)
		if (texts[i].reason == r && matches(text, i))
			return true;
	return false;
}

struct why
old_why(const char *text, struct arena *a)
{
	struct why w = { REASON_OTHER, .text = text };

	if (str_empty(text))
		return (struct why){ REASON_NONE, .text = "" };
	for (size_t i = 0; i < ARRAY_LEN(texts) && w.reason == REASON_OTHER;
	     i++)
		if (matches(text, i))
			w.reason = texts[i].reason;
	if (a != NULL && str_starts(text, AWAITS_SERVICE)) {
		const char *name = text + strlen(AWAITS_SERVICE);

		w.awaited = arena_strndup(a, name, strcspn(name, " ,:"));
	}
	return w;
}

static const char *
after(const char *text, const char *part)
{
	const char *at = strstr(str_or(text, ""), part);

	return at != NULL ? at + strlen(part) : NULL;
}

const char *
old_update_wait(const struct update_status *u)
{
	if (u->state != UPDATE_UPDATING)
		return after(u->message, "; the rollback waits: ");
	return str_empty(u->message) || str_ends(u->message, " in progress")
		       ? NULL
		       : u->message;
}

const char *
old_update_failure(const char *message, struct arena *a,
		   const char **ret_task_id)
{
	const char *id = after(message, "termination of task ");
	size_t len;

	if (id == NULL)
		return NULL;
	len = strcspn(id, ":");
	*ret_task_id = arena_strndup(a, id, len);
	return id + len + strspn(id + len, ": ");
}

/* Parts of the errors of copies, backups and proxies in 0.5.0 and earlier. */
static const struct {
	enum reason reason;
	const char *part;
} failures[] = {
	{ REASON_PAUSE_TOO_SHORT, LABEL_MAX_PAUSE },
	{ REASON_PAUSE_BROKEN, VOLUME_PAUSE_BROKEN },
	{ REASON_STILL_BUSY, MIRROR_STILL_BUSY },
	{ REASON_NEEDS_ROOM, COPY_NEEDS_ROOM },
	{ REASON_STANDBY_IS_AHEAD, TRACKING_STANDBY_IS_AHEAD },
	{ REASON_SNAPSHOT_DAMAGED, SNAPSHOT_DAMAGED },
	{ REASON_NO_REPOSITORY, BACKUP_NO_REPOSITORY },
	{ REASON_PORT_TAKEN, PROXY_PORT_TAKEN },
};

enum reason
old_failure_reason(const char *text)
{
	for (size_t i = 0; i < ARRAY_LEN(failures); i++)
		if (after(text, failures[i].part) != NULL)
			return failures[i].reason;
	return str_empty(text) ? REASON_NONE : REASON_OTHER;
}

/* ---- phrases ------------------------------------------------------------- */

static const struct {
	enum phrase phrase;
	const char *text;
} phrases[] = {
	{ PHRASE_HEALTH_SILENT, HEALTH_SILENT },
	{ PHRASE_JOIN_WARNING, JOIN_WARNING },
	{ PHRASE_SEE_SERVICE, "; see: swarm service " },
	{ PHRASE_NO_ADDRESS, "could not choose an IP address to advertise" },
	{ PHRASE_NO_ADDRESS, "could not find the system's IP address" },
	{ PHRASE_NO_IMAGE, "No such image" },
	{ PHRASE_NO_LEADER, "The swarm does not have a leader" },
	{ PHRASE_NO_PREVIOUS_SPEC, "does not have a previous spec" },
	{ PHRASE_OUT_OF_SEQUENCE, "out of sequence" },
	{ PHRASE_DOES_NOT_EXIST, "does not exist" },
	{ PHRASE_NON_ZERO_EXIT, "non-zero exit" },
	{ PHRASE_VOLUME_IN_USE, VOLUME_IN_USE },
};

const char *
old_after(const char *text, enum phrase p)
{
	const char *rest = NULL;

	for (size_t i = 0; i < ARRAY_LEN(phrases) && rest == NULL; i++)
		if (phrases[i].phrase == p)
			rest = after(text, phrases[i].text);
	return rest;
}

const char *
old_without_prefix(const char *err)
{
	static const char lead[] = "task: ";

	return str_starts(err, lead) ? err + strlen(lead) : err;
}

const char *
old_exit_details(const char *err)
{
	return str_or(after(err, "): "), "");
}

/* After each mark, the next quote or ": " begins the private part. */
size_t
old_public_len(const char *text)
{
	static const char *const marks[] = {
		"unhealthy: ",	    "not healthy yet: ",
		"exec_create: ",    "exec_start: ",
		"exec: ",	    "non-zero exit (",
		"it was stopped: ", "environment variable",
		"template: ",	    "the hook failed: "
	};
	size_t len = strlen(text);

	for (size_t i = 0; i < ARRAY_LEN(marks); i++) {
		const char *at = strstr(text, marks[i]);

		for (; at != NULL && *at != '\0' && *at != '"' &&
		       !str_starts(at, ": ");
		     at++)
			;
		if (at != NULL)
			len = min_u64(len, (size_t)(at - text));
	}
	return len;
}
