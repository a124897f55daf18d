/* old.c - see old.h. */
#include "core/model/reason/old.h"

#include <string.h>

#include "core/base/str.h"

#define AWAITS_SERVICE "waiting for service "

/* ---- records of earlier releases ----------------------------------------- */

/* The errors of tasks in 0.5.0 and earlier. The first row that matches counts.
 * Without an end, begin is the whole text. */
static const struct {
	enum reason reason;
	const char *begin, *end;
} texts[] = {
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
};

static bool
matches(const char *text, size_t row)
{
	if (texts[row].end == NULL)
		return str_eq(text, texts[row].begin);
	return str_starts(text, texts[row].begin) &&
	       str_ends(text, texts[row].end);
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

static bool
is_restart(const struct task_status *s)
{
	return str_eq(s->message, "restarted");
}

bool
old_status_needs_code(const struct task_status *s)
{
	const enum reason r = str_empty(s->reason)
				      ? old_why(s->err, NULL).reason
				      : REASON_NONE;

	return (r != REASON_NONE && r != REASON_OTHER) ||
	       (str_empty(s->reason) && is_restart(s));
}

void
old_status_add_code(struct task_status *s, struct arena *a)
{
	const struct why why = old_why(s->err, a);

	s->reason = reason_name(is_restart(s) ? REASON_RESTARTED : why.reason);
	s->awaited = why.awaited;
}

/* ---- phrases ------------------------------------------------------------- */

static const char *
after(const char *text, const char *part)
{
	const char *at = strstr(str_or(text, ""), part);

	return at != NULL ? at + strlen(part) : NULL;
}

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
		"template: ",	    "the hook failed: ",
		OUTPUT_FOLLOWS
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
