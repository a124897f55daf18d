/* state_backup.c - see state_backup.h. */
#include "core/api/state_backup.h"

#include <errno.h>
#include <string.h>

#include "core/base/id.h"
#include "core/base/sha256.h"
#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/model/token.h"
#include "core/state/records.h"

#define INDEX_MAX (UINT64_C(1) << 52) /* JSON has the versions of objects */

/* clang-format off */
#define THIS struct backup_head
LOCAL_TYPE(backup_head, "BackupHead",
	TIME(created_at, "CreatedAt", 1, 0),
	STRING(version, "Version", 2, 0),
	U64(needs, "Needs", 3, 0),
	U64(index, "Index", 4, 0),
	U64(term, "Term", 5, 0));
#undef THIS

#define THIS struct backup_data
TYPE(backup_data, "BackupData",
	BYTES(data, "Data", 1, 0),
	U64(offset, "Offset", 2, OMIT));
#undef THIS

#define THIS struct backup_key
TYPE(backup_key, "BackupKey",
	STRING(key, "Key", 1, 0),
	BOOL(replace, "Replace", 2, OMIT));
#undef THIS
/* clang-format on */

int
backup_pack(const struct backup_head *head, const struct state *s,
	    struct buf *out, struct err *e)
{
	out->max = BACKUP_BYTES_MAX;
	records_put(out, RECORDS_BACKUP, &backup_head_type, head);
	for (int t = OBJECT_CLUSTER; t < OBJECT_TYPE_COUNT; t++) {
		struct object_span all = state_all(s, (enum object_type)t);

		for (size_t i = 0; t != OBJECT_RECEIPT && i < all.count; i++)
			records_put_object(out, all.v[i]);
	}
	if (!out->full)
		return 0;
	return err_set(e, -EFBIG,
		       "the cluster's state is larger than the %d MiB that a "
		       "backup can hold: remove unused configs and secrets",
		       BACKUP_MIB_MAX);
}

static bool
is_whole(const struct backup *b)
{
	const struct cluster *c = state_cluster(b->state);

	return state_count(b->state, OBJECT_CLUSTER) == 1 &&
	       id_valid(c->head.id) && strlen(c->head.id) == ID_LEN &&
	       (c->root.key.len > 0 || c->spec.ca.external.count > 0) &&
	       !str_empty(c->root.cert) &&
	       strlen(str_or(c->root.digest, "")) == TOKEN_DIGEST_TEXT &&
	       b->head.index < INDEX_MAX && b->head.term < INDEX_MAX;
}

static int
unpack(struct bytes rest, struct backup *b, struct err *e)
{
	struct state_record r;

	if (records_next(&rest, &r) <= 0 || r.kind != RECORDS_BACKUP ||
	    model_unpack(&backup_head_type, r.body.p, r.body.len, &b->arena,
			 &b->head, e) < 0)
		return err_set(e, -EINVAL, "the backup's header is invalid");
	if (b->head.needs > RELEASE_THIS)
		return err_set(e, -EINVAL,
			       "the backup needs a newer version: install "
			       "swarm %.40s, which created it",
			       str_or(b->head.version, ""));
	while (rest.len > 0)
		if (records_next(&rest, &r) <= 0 || !records_load(b->state, &r))
			return err_set(e, -EINVAL,
				       "the backup has an invalid object");
	return is_whole(b)
		       ? 0
		       : err_set(e, -EINVAL, "the backup has no valid cluster");
}

int
backup_unpack(const struct buf *content, uint64_t hash_seed, struct backup *ret,
	      struct err *e)
{
	struct backup b = { .state = state_new(hash_seed) };
	int r = unpack(
		(struct bytes){ (const uint8_t *)content->p, content->len }, &b,
		e);

	if (r < 0)
		backup_fini(&b);
	else
		*ret = b;
	return r;
}

void
backup_fini(struct backup *b)
{
	state_free(b->state);
	b->state = NULL;
	arena_fini(&b->arena);
}

void
backup_digest(const struct buf *content, char ret[BACKUP_DIGEST_LEN + 1])
{
	uint8_t raw[SHA256_LEN];
	struct sha256 s;

	sha256_init(&s);
	sha256_put(&s, content->p, content->len);
	sha256_get(&s, raw);
	str_hex(raw, sizeof(raw), ret);
}

bool
hold_is_on(const struct state *s)
{
	const struct cluster *c = state_cluster(s);

	return c != NULL && c->held_since != 0;
}

static bool
ends_hold(const struct tx *tx)
{
	for (size_t i = 0; i < tx->count; i++) {
		const struct cluster *c = tx->ops[i].object;

		if (tx->ops[i].type == OBJECT_CLUSTER && c != NULL)
			return c->held_since == 0;
	}
	return false;
}

void
hold_check(const struct state *s, struct control_reply *reply)
{
	if (!reply->propose || !hold_is_on(s) || ends_hold(&reply->tx))
		return;
	for (size_t i = 0; i < reply->tx.count; i++) {
		const struct tx_op *op = &reply->tx.ops[i];

		if (op->object == NULL ||
		    (op->type != OBJECT_SERVICE && op->type != OBJECT_TASK &&
		     op->type != OBJECT_MOVE && op->type != OBJECT_BACKUP_JOB))
			continue;
		control_reply_fini(reply);
		*reply = (struct control_reply){ 0 };
		control_error(
			reply, 409,
			"the cluster is on hold after a restore, and does not "
			"start or stop tasks: first run \"" HOLD_REMEDY "\"");
		return;
	}
}
