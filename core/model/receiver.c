/* receiver.c - see receiver.h. */
#include "core/model/receiver.h"

#include "core/base/str.h"
#include "core/codec/fields.h"

NAMES(receiver_format, "json", "slack", "ntfy", "google-chat", "discord",
      "teams");
NAMES(notice_state, "new", "open", "over");

/* clang-format off */
#define THIS struct receiver_spec
LOCAL_TYPE(receiver_spec, "ReceiverSpec",
	STRING(name, "Name", 1, 0),
	ENUM(format, "Format", 2, OMIT, receiver_format),
	OPT_I64(after_ns, "After", 3, OMIT),
	I64(heartbeat_ns, "Heartbeat", 4, OMIT));
#undef THIS

#define THIS struct notice
TYPE(notice, "Notice",
	STRING(key, "Key", 1, 0),
	STRING(kind, "Kind", 2, 0),
	STRING(type, "Type", 3, 0),
	STRING(id, "ID", 4, 0),
	STRING(name, "Name", 5, 0),
	STRING(cause, "Cause", 6, 0),
	STRING(remedy, "Remedy", 7, 0),
	ENUM(state, "State", 8, 0, notice_state),
	TIME(since, "Since", 9, 0),
	TIME(until, "Until", 10, OMIT),
	TIME(notified_at, "ToldAt", 11, INTERNAL),
	STRING(cause_key, "CauseKey", 12, 0),
	STRING(effect, "Effect", 13, OMIT),
	STRING(next, "NextStep", 14, OMIT),
	STRING(incident, "Incident", 15, OMIT));
#undef THIS

#define THIS struct receiver
TYPE(receiver, "Receiver",
	EMBED(head, "head", 1, object, object_head_type),
	STRUCT(spec, "Spec", 2, 0, receiver_spec),
	STRING(url, "URL", 3, INTERNAL),
	STRING(host, "Host", 4, 0),
	LIST(notices, "Notices", 5, INTERNAL, notice),
	TIME(sent_at, "SentAt", 6, OMIT),
	STRING(failure, "Failure", 7, OMIT),
	TIME(failing_since, "FailingSince", 8, OMIT));
#undef THIS

#define THIS struct receiver_create
TYPE(receiver_create, "ReceiverCreate",
	STRUCT(spec, "Spec", 1, 0, receiver_spec),
	STRING(url, "URL", 2, 0));
#undef THIS
/* clang-format on */

bool
notice_follows(const struct notice *n)
{
	return !str_empty(n->cause_key) && !str_eq(n->cause_key, n->key);
}

bool
notice_shares_incident(const struct notice *loss, const struct notice *other)
{
	return !str_empty(loss->incident) &&
	       (str_eq(loss->incident, other->key) ||
		str_eq(loss->incident, other->incident));
}
