/* reasons.c - adds the reason codes (core/model/reason/reason.h) to records of
 * 0.5.0 and earlier, which have only a message. Their texts are frozen here. */
#include <stddef.h>
#include <string.h>

#include "core/base/str.h"
#include "core/migration/migration_impl.h"
#include "core/model/backup_job.h"
#include "core/model/drill.h"
#include "core/model/reason/old.h"
#include "core/model/status.h"
#include "core/model/volumes.h"

void
migrate_task_reason(const struct state *s, const void *object, struct tx *tx)
{
	const struct task *t = object;
	struct task *to;

	(void)s;
	if (!old_status_needs_code(&t->status))
		return;
	to = migration_edit(t, tx);
	old_status_add_code(&to->status, object_arena(to));
}

/* ---- updates ------------------------------------------------------------- */

static const char *
after(const char *text, const char *part)
{
	const char *at = strstr(str_or(text, ""), part);

	return at != NULL ? at + strlen(part) : NULL;
}

/* Returns what an active update or rollback is waiting for, or NULL. */
static const char *
wait_in_message(const struct update_status *u)
{
	if (!str_empty(u->reason) || str_empty(u->message))
		return NULL;
	if (u->state == UPDATE_ROLLBACK_STARTED)
		return after(u->message, "; the rollback waits: ");
	if (u->state != UPDATE_UPDATING || str_ends(u->message, " in progress"))
		return NULL;
	return u->message;
}

/* Returns "ID: ERROR" of the task that failed the update, or NULL. */
static const char *
failure_in_message(const struct update_status *u)
{
	const char *rest = after(u->message, "termination of task ");

	return str_empty(u->failed_task) && !str_empty(rest) && *rest != ':'
		       ? rest
		       : NULL;
}

void
migrate_update_reason(const struct state *s, const void *object, struct tx *tx)
{
	const struct update_status *u =
		((const struct service *)object)->update_status;
	const char *wait = u != NULL ? wait_in_message(u) : NULL;
	const char *failure = u != NULL ? failure_in_message(u) : NULL;
	struct update_status *status;
	struct service *to;
	struct arena *a;

	(void)s;
	if (str_empty(wait) && failure == NULL)
		return;
	to = migration_edit(object, tx);
	status = to->update_status;
	a = object_arena(to);
	if (failure != NULL) {
		const size_t id_len = strcspn(failure, ":");
		const char *text = failure + id_len;

		status->failed_task = arena_strndup(a, failure, id_len);
		status->failure = arena_strdup(a, text + strspn(text, ": "));
	}
	if (!str_empty(wait)) {
		const struct why why = old_why(wait, a);

		update_status_wait(status, &why, a);
	}
}

/* ---- other records ------------------------------------------------------- */

#define FIELDS(type, code, text) offsetof(type, code), offsetof(type, text)
#define OF_NODE                                                                \
	OBJECT_NODE, FIELDS(struct node_object, status.reason, status.message)
#define OF_MOVE OBJECT_MOVE, FIELDS(struct volume_move, reason, why)
#define OF_SERIES OBJECT_SERIES, FIELDS(struct backup_series, reason, err)
#define OF_JOB OBJECT_BACKUP_JOB, FIELDS(struct backup_job, reason, err)
#define OF_DRILL OBJECT_DRILL, FIELDS(struct drill, reason, err)

#define TEXT_CANCELLED "a user cancelled it"
#define TEXT_VOLUME_CHANGED                                                    \
	"it was moved, replaced or removed meanwhile: try again"

static const struct {
	enum object_type type;
	size_t code_offset, text_offset;
	enum reason reason;
	const char *text;
} records[] = {
	{ OF_NODE, REASON_NODE_SILENT, "heartbeat failure" },
	{ OF_NODE, REASON_NODE_LEFT, "the node left the cluster" },
	{ OF_MOVE, REASON_NODE_BACK, "its host is back" },
	{ OF_SERIES, REASON_CANCELLED, TEXT_CANCELLED },
	{ OF_SERIES, REASON_VOLUME_CHANGED, TEXT_VOLUME_CHANGED },
	{ OF_JOB, REASON_CANCELLED, TEXT_CANCELLED },
	{ OF_JOB, REASON_VOLUME_CHANGED, TEXT_VOLUME_CHANGED },
	{ OF_DRILL, REASON_CANCELLED, TEXT_CANCELLED },
	{ OF_DRILL, REASON_INTERRUPTED,
	  "the cluster was restored before it ended" },
};

static const char *
string_at(const void *object, size_t offset)
{
	const char *value;

	memcpy(&value, (const char *)object + offset, sizeof(value));
	return value;
}

void
migrate_record_reason(const struct state *s, const void *object, struct tx *tx)
{
	(void)s;
	for (size_t i = 0; i < ARRAY_LEN(records); i++) {
		const char *code = reason_name(records[i].reason);
		char *to;

		if (records[i].type != ((const struct object *)object)->type ||
		    !str_empty(string_at(object, records[i].code_offset)) ||
		    !str_eq(string_at(object, records[i].text_offset),
			    records[i].text))
			continue;
		to = migration_edit(object, tx);
		memcpy(to + records[i].code_offset, &code, sizeof(code));
	}
}
