/* stack_entry.c - see stack_entry.h. */
#include "core/model/stack_entry.h"

#include "core/codec/fields.h"

NAMES(stack_action, "unchanged", "create", "update", "remove");
NAMES(entry_kind, "deploy", "rollback", "change", "scale", "found");
NAMES(entry_event, "rerun", "restart", "scale");
NAMES(entry_result, "running", "succeeded", "failed", "overtaken", "untried");
NAMES(entry_phase, "queued", "snapshot", "rollout", "verify", "removing",
      "ended");

/* clang-format off */
#define THIS struct stack_field
LOCAL_TYPE(stack_field, "Field",
	STRING(path, "Path", 1, 0),
	STRING(from, "From", 2, 0),
	STRING(to, "To", 3, 0));
#undef THIS

#define THIS struct stack_change
TYPE(stack_change, "Change",
	STRING(type, "Type", 1, 0),
	STRING(name, "Name", 2, 0),
	STRING(id, "ID", 3, 0),
	ENUM(action, "Action", 4, 0, stack_action),
	LIST(fields, "Fields", 5, OMIT, stack_field),
	U64(tasks, "Tasks", 6, 0),
	STRINGS(replaced, "Replaced", 7, OMIT),
	BOOL(is_refreshed, "Refreshed", 109, OMIT),
	STRING(path, "Path", 110, OMIT),
	BOOL(runs, "Runs", 8, 0));
#undef THIS

#define THIS struct entry_member
LOCAL_TYPE(entry_member, "EntryMember",
	STRING(id, "ID", 1, 0),
	U64(spec_version, "SpecVersion", 2, 0),
	BOOL(is_new, "IsNew", 3, 0),
	BOOL(was_failing, "WasFailing", 4, 0),
	BOOL(rolls_back, "RollsBack", 5, 0));
#undef THIS

#define THIS struct entry_request
LOCAL_TYPE(entry_request, "EntryRequest",
	U64(op, "Op", 1, 0),
	KVS(query, "Query", 2, 0),
	STRING(body, "Body", 3, 0),
	STRING(login, "Login", 4, 0),
	STRING(user_id, "UserID", 5, 0),
	STRING(node_id, "NodeID", 6, 0),
	TIME(withdraw_at, "WithdrawAt", 7, 0),
	STRING(waits, "Waits", 8, 0),
	STRINGS(stopped, "Stopped", 9, 0));
#undef THIS

#define THIS struct entry_failure
TYPE(entry_failure, "EntryFailure",
	STRING(cause, "Cause", 1, 0),
	STRING(service, "Service", 2, OMIT),
	STRING(service_id, "ServiceID", 3, OMIT),
	STRING(task_id, "TaskID", 4, OMIT),
	STRINGS(last_lines, "LastLines", 5, OMIT),
	BOOL(is_rollback_due, "RollbackDue", 6, OMIT),
	STRING(rollback_id, "RollbackID", 7, OMIT),
	STRING(outcome, "Outcome", 8, OMIT));
#undef THIS

#define THIS struct stack_entry
TYPE(stack_entry, "StackEntry",
	EMBED(head, "head", 1, object, object_head_type),
	STRING(stack, "Stack", 2, 0),
	U64(number, "Number", 3, 0),
	ENUM(kind, "Kind", 4, 0, entry_kind),
	STRING(author, "Author", 5, 0),
	STRING(message, "Message", 6, 0),
	ENUM(result, "Result", 7, 0, entry_result),
	STRING(why, "Reason", 8, OMIT),
	TIME(ended_at, "EndedAt", 9, OMIT),
	LIST(changes, "Changes", 10, 0, stack_change),
	U64(more, "More", 11, OMIT),
	LIST(impacts, "Impacts", 17, OMIT, impact),
	ENUM(phase, "Phase", 20, OMIT, entry_phase),
	OPT_U64(returns_to, "ReturnsTo", 21, OMIT),
	ENUM(event, "Event", 40, OMIT, entry_event),
	OPT_U64(rollback_to, "RollbackTo", 41, OMIT),
	LIST(members, "Members", 22, INTERNAL, entry_member),
	PTR(request, "Request", 23, INTERNAL, entry_request),
	STRING(answer, "Answer", 24, INTERNAL),
	PTR(failure, "Failure", 25, INTERNAL, entry_failure),
	I64(timeout_ns, "Timeout", 31, INTERNAL),
	STRINGS(kept, "Kept", 32, INTERNAL),
	TIME(asked_at, "AskedAt", 18, INTERNAL),
	PTR(variables, "Variables", 19, INTERNAL, variables),
	U64(caller, "Caller", 12, INTERNAL),
	TIME(changed_at, "ChangedAt", 13, INTERNAL),
	STRINGS(awaited, "Awaited", 14, INTERNAL),
	PTR(state, "State", 15, INTERNAL, stack_state),
	BOOL(was_settled, "WasSettled", 16, INTERNAL));
#undef THIS
/* clang-format on */
