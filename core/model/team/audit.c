/* audit.c - see audit.h. */
#include "core/model/team/audit.h"

#include <string.h>

#include "core/base/printable.h"
#include "core/base/str.h"
#include "core/codec/fields.h"

/* Equal records within this time are counted in the first. */
#define REPEAT_NS (600 * NS_PER_S)

NAMES(audit_result, "done", "started", "failed", "refused", "unknown",
      "overtaken", "dropped");

/* clang-format off */
#define THIS struct audit_record
TYPE(audit_record, "AuditRecord",
	TIME(at, "Time", 1, 0),
	STRING(user, "User", 2, 0),
	STRING(source, "Source", 3, 0),
	STRING(node, "Node", 4, 0),
	STRING(action, "Action", 5, 0),
	STRING(object, "Object", 6, 0),
	ENUM(result, "Result", 7, 0, audit_result),
	STRING(detail, "Detail", 8, 0),
	U64(repeats, "Repeats", 9, 0));
#undef THIS

#define THIS struct audit_batch
TYPE(audit_batch, "AuditBatch",
	LIST(all, "Records", 1, 0, audit_record));
#undef THIS

#define THIS struct audit_page
TYPE(audit_page, "AuditPage",
	EMBED(head, "head", 1, object, object_head_type),
	BYTES(packed, "Packed", 2, INTERNAL),
	STRING(owner, "Owner", 3, INTERNAL),
	U64(number, "Number", 4, INTERNAL),
	U64(dropped, "Dropped", 5, INTERNAL),
	STRING(entry, "Entry", 6, INTERNAL),
	STRINGS(awaited, "Awaited", 7, INTERNAL));
#undef THIS
/* clang-format on */

static const char *
plain(const char *text, struct arena *a)
{
	owned(buf_fini) struct buf out = { 0 };
	const char *s = str_or(text, "");
	size_t ascii = 0;

	while (s[ascii] >= ' ' && s[ascii] <= '~' && ascii < AUDIT_TEXT_MAX)
		ascii++;
	if (s[ascii] == '\0')
		return s;
	for (size_t left = strlen(s); left > 0;) {
		const size_t len = str_utf8_len(s, left);

		if (out.len + max_u64(len, 1) > AUDIT_TEXT_MAX)
			break;
		if (len == 0 || printable_control_len(s) > 0)
			buf_putc(&out, '?');
		else
			buf_put(&out, s, len);
		s += max_u64(len, 1);
		left -= max_u64(len, 1);
	}
	return arena_strdup(a, buf_cstr(&out));
}

static bool
repeats(const struct audit_record *first, struct audit_record next)
{
	const bool is_soon =
		next.at >= first->at &&
		(uint64_t)next.at - (uint64_t)first->at < REPEAT_NS;

	next.at = first->at;
	next.repeats = first->repeats;
	return is_soon && model_equal(&audit_record_type, first, &next);
}

bool
audit_had_effect(const struct audit_record *r)
{
	return r->result != AUDIT_REFUSED && r->result != AUDIT_FAILED;
}

void
audit_append(struct audit_records *all, const struct audit_record *r,
	     struct arena *a)
{
	owned(arena_fini) struct arena scratch = { 0 };
	struct audit_record x = *r;
	const char **texts[] = { &x.user,   &x.source, &x.node,
				 &x.action, &x.object, &x.detail };

	for (size_t i = 0; i < ARRAY_LEN(texts); i++)
		*texts[i] = plain(*texts[i], &scratch);
	if (all->count > 0 && repeats(&all->v[all->count - 1], x))
		all->v[all->count - 1].repeats += x.repeats + 1;
	else
		model_copy(&audit_record_type, &x, a, array_push(all, a));
}

struct audit_records
audit_unpack(const struct audit_page *p, struct arena *a)
{
	struct err ignored;
	const struct audit_batch *b =
		model_unpacked(&audit_batch_type, p->packed, a, &ignored);

	return b != NULL ? b->all : (struct audit_records){ 0 };
}

void
audit_pack(struct audit_page *p, struct audit_records all)
{
	p->packed = model_packed(&audit_batch_type,
				 &(struct audit_batch){ all }, object_arena(p));
}
