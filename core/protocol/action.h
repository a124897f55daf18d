/* action.h - the operations of the API in the words of the command line, for
 * refusals and the audit. */
#ifndef CORE_PROTOCOL_ACTION_H
#define CORE_PROTOCOL_ACTION_H

#include "core/model/team/audit.h"
#include "core/protocol/request.h"

/* Returns "stack deploy", or else the operation's route. */
const char *op_action(enum op op);
/* Returns whether the audit records each use: it changes something, enters a
 * container, or gives out data or keys. */
bool op_is_audited(enum op op);

/* Returns whether the answer says only that the work has begun. */
bool action_is_async(enum op op);
/* Returns the name that r has for its object, or "". */
const char *action_object(const struct request *r);

/* Returns the message of a refusal, or "". */
const char *action_message(struct bytes answer, struct arena *a);
/* Fills all of a record but its time and node, in a. status is 0 if r got no
 * answer. Returns false if r is not recorded. */
bool action_record(const struct request *r, int status, struct bytes answer,
		   struct arena *a, struct audit_record *ret);

#endif
