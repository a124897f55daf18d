/* target.c - requests that set, show and remove the target of backups. */
#include <errno.h>

#include "core/api/state_backup.h"
#include "core/api/volume/volume.h"
#include "core/backup/backups.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/manager/homes/homes.h"
#include "core/model/reason/reason.h"
#include "core/model/token.h"
#include "core/protocol/backup/order.h"

const struct backup_target *
control_backup_target(struct control *c)
{
	const struct backup_target *t = backups_target(c->env->state);

	if (t == NULL)
		control_error(c->ret, 404,
			      BACKUP_NO_TARGET
			      ": set one with \"" BACKUP_TARGET_REMEDY "\"");
	return t;
}

/* Counts only the volumes that their nodes have measured. */
static uint64_t
scheduled_bytes(struct control *c)
{
	struct homes_view v;
	uint64_t sum = 0;

	control_view(c->env, &v);
	state_each (struct backup_series, s, v.state, OBJECT_SERIES) {
		const struct volume_object *o =
			homes_get(&v, OBJECT_VOLUME, s->of.volume_id);
		const struct volume_fact *f =
			o != NULL ? homes_fact(&v, o) : NULL;

		if (s->scheduled_at != 0)
			sum += f != NULL && f->size_bytes.set
				       ? f->size_bytes.v
				       : (o != NULL ? s->known.size_bytes : 0);
	}
	homes_view_end(&v, NULL);
	return sum;
}

/* The cluster adds these series by default, and the target has nothing of them
 * yet. */
static bool
is_pending(const struct state *state, const struct backup_series *s)
{
	const struct volume_object *o =
		state_get(state, OBJECT_VOLUME, str_or(s->of.volume_id, ""));

	if (s->good_at != 0 || s->of.kind == BACKUP_OF_STATE)
		return false;
	return s->of.kind == BACKUP_OF_IMAGE ||
	       (o != NULL && s->scheduled_at != 0 &&
		backup_policy_of(state_cluster(state), o).schedule == NULL);
}

static void
put_series(struct control *c, const char *key, bool pending)
{
	const char *comma = "";
	struct homes_view v;

	control_view(c->env, &v);
	buf_printf(&c->ret->body, ",\"%s\":[", key);
	state_each (struct backup_series, s, c->env->state, OBJECT_SERIES) {
		struct backup_series shown = *s;

		if (is_pending(c->env->state, s) != pending)
			continue;
		shown.usage = usage_of_series(&v, s);
		buf_puts(&c->ret->body, comma);
		model_json_write(&backup_series_type, &shown, &c->ret->body);
		comma = ",";
	}
	buf_putc(&c->ret->body, ']');
	homes_view_end(&v, NULL);
}

void
control_target_inspect(struct control *c)
{
	const struct backup_target *t = control_backup_target(c);
	struct buf *out = &c->ret->body;
	struct backup_target shown;

	if (t == NULL)
		return;
	shown = *t;
	shown.credentials = NULL;
	buf_puts(out, "{\"Target\":");
	model_json_write(&backup_target_type, &shown, out);
	buf_printf(out, ",\"VolumeSize\":%llu",
		   (unsigned long long)scheduled_bytes(c));
	put_series(c, "Series", false);
	put_series(c, "Pending", true);
	control_reply_text(c, "}\n");
}

/* Such a job would record its result for the wrong target. */
static void
end_backups(struct control *c)
{
	state_each (struct backup_job, from, c->env->state, OBJECT_BACKUP_JOB) {
		struct backup_job *j;

		if (from->verb != BACKUP_SAVE || from->phase == BACKUP_ENDED)
			continue;
		j = object_clone(from);
		j->err = "the backup target was changed in the meantime";
		j->reason = reason_name(REASON_OTHER);
		j->data_at = 0;
		tx_put(&c->ret->tx, j, from->head.version.index);
	}
}

/* Backups in another target do not count for this one. */
static void
forget_backups(struct control *c)
{
	state_each (struct backup_series, x, c->env->state, OBJECT_SERIES) {
		struct backup_series *s = object_clone(x);

		s->good_at = s->tried_at = 0;
		s->failures = 0;
		s->known = (struct backup_evidence){ .claim = s->known.claim };
		s->err = s->reason = s->node_id = s->hostname = NULL;
		tx_put(&c->ret->tx, s, s->head.version.index);
	}
}

/* The first backup tests the target. Returns the body of the answer. */
static const char *
add_first_backup(struct control *c)
{
	struct homes_view v;
	const char *run;

	control_view(c->env, &v);
	run = arena_strdup(c->a, homes_new_id(&v, c->env->rand_state));
	(void)due_add_job(&v, c->env->rand_state,
			  &(struct backup_job){ .verb = BACKUP_SAVE,
						.of = series_state,
						.run = run,
						.policy.keep = "all" });
	homes_view_end(&v, &c->ret->tx);
	return arena_printf(c->a, "{\"Run\":\"%s\"}\n", run);
}

/* t may be NULL. */
static void
store(struct control *c, const struct backup_target *t)
{
	const struct cluster *from = state_cluster(c->env->state);
	struct cluster *to = object_clone(from);
	struct arena *a = object_arena(to);

	to->system_pins = (struct kvs){ 0 };
	to->backup_target = t != NULL ? arena_alloc(a, sizeof(*t)) : NULL;
	if (t != NULL)
		model_copy(&backup_target_type, t, a, to->backup_target);
	tx_put(&c->ret->tx, to, from->head.version.index);
	control_propose(c, 200,
			t == NULL || t->read_only || from->held_since != 0
				? "{}\n"
				: add_first_backup(c));
}

static int
check_target(struct control *c, const struct backup_target *t, struct err *e)
{
	owned(arena_wipe) struct arena a = { 0 };
	const char *text = restic_credentials(c->env->state, t, &a);
	struct backup_credentials ignored;
	int r;

	if (str_empty(t->key))
		return err_set(e, -EINVAL,
			       "backups need a recovery key: run \"swarm "
			       "backup key\"");
	if (!str_empty(t->secret) && !str_empty(t->credentials))
		return err_set(e, -EINVAL,
			       "pass the credentials with either --secret or "
			       "--credentials");
	if (text == NULL)
		return err_set(e, -ENOENT,
			       "there is no secret %.100s: create it first",
			       t->secret);
	r = backup_check_repository(str_or(t->repository, ""), e);
	return r < 0 ? r : backup_credentials_read(text, &a, &ignored, e);
}

int
backups_read_source(const struct state *s, const struct backup_location *from,
		    struct arena *a, struct backup_target **ret, struct err *e)
{
	owned(arena_wipe) struct arena scratch = { 0 };
	struct backup_credentials ignored;
	uint8_t key[UNLOCK_KEY_BYTES];
	int r;

	*ret = NULL;
	if (from == NULL)
		return backups_target(s) != NULL
			       ? 0
			       : err_set(e, -ENOENT,
					 BACKUP_NO_TARGET
					 ": run \"" BACKUP_TARGET_REMEDY "\"");
	r = backup_check_repository(str_or(from->repository, ""), e)
		    ?: recovery_key_read(str_or(from->key, ""), key, e)
		       ?: backup_credentials_read(str_or(from->credentials, ""),
						  &scratch, &ignored, e);
	mem_wipe(key, sizeof(key));
	if (r < 0)
		return -EINVAL;
	*ret = arena_dup(
		a,
		&(struct backup_target){ from->repository,
					 .credentials = from->credentials,
					 .read_only = true, .key = from->key },
		sizeof(**ret));
	return 0;
}

/* A restore names the place where the same backups are now. */
static void
inherit(struct control *c, const struct backup_target *old,
	struct backup_target *t)
{
	t->key = old->key;
	t->no_prune |= old->no_prune;
	t->read_only |= old->read_only;
	if (str_empty(t->secret) && !str_empty(old->secret) &&
	    str_eq(restic_credentials(c->env->state, old, c->a),
		   t->credentials)) {
		t->secret = old->secret;
		t->credentials = NULL;
	}
}

static bool
is_restoring(const struct state *s)
{
	state_each (struct backup_series, x, s, OBJECT_SERIES)
		if (x->is_lost)
			return true;
	return state_cluster(s)->held_since != 0;
}

static void
set(struct control *c, struct backup_target *t)
{
	const struct backup_target *old = backups_target(c->env->state);
	bool is_same =
		old != NULL && (is_restoring(c->env->state) ||
				(str_eq(old->repository, t->repository) &&
				 str_eq(old->key, t->key)));
	struct err e;
	int r;

	if (old != NULL && is_restoring(c->env->state))
		inherit(c, old, t);
	r = check_target(c, t, &e);
	if (r < 0) {
		control_error(c->ret, r == -EAGAIN ? 409 : 400, "%s", e.msg);
		return;
	}
	if (!is_same || !str_eq(old->repository, t->repository))
		end_backups(c);
	if (!is_same)
		forget_backups(c);
	store(c, t);
}

void
control_target_set(struct control *c)
{
	const struct cluster *cluster = state_cluster(c->env->state);
	char key[UNLOCK_KEY_LEN + 1] = "";
	struct backup_target t;

	if (!control_body(c, &backup_target_type, &t))
		return;
	if (cluster->recovery_key.len == UNLOCK_KEY_BYTES)
		recovery_key_write(cluster->recovery_key.p, key);
	t.key = key;
	t.set_at = c->env->now.wall_ns;
	set(c, &t);
	mem_wipe(key, sizeof(key));
}

void
control_target_remove(struct control *c)
{
	if (control_backup_target(c) != NULL)
		store(c, NULL);
}

/* ---- the key ------------------------------------------------------------- */

void
control_backup_key(struct control *c)
{
	const struct cluster *cluster = state_cluster(c->env->state);
	char text[UNLOCK_KEY_LEN + 1] = "";

	if (cluster->recovery_key.len == UNLOCK_KEY_BYTES)
		recovery_key_write(cluster->recovery_key.p, text);
	c->ret->body.secret = true;
	control_reply_object(c, &backup_key_type,
			     &(struct backup_key){ .key = text });
	mem_wipe(text, sizeof(text));
}

/* Of two clients that offer the first key concurrently, one wins, and both read
 * it. */
void
control_backup_key_set(struct control *c)
{
	const struct cluster *from = state_cluster(c->env->state);
	uint8_t key[UNLOCK_KEY_BYTES];
	struct backup_key want;
	struct cluster *to;
	struct err e;
	int r;

	if (!control_body(c, &backup_key_type, &want))
		return;
	if (from->recovery_key.len > 0 && !want.replace) {
		control_reply_text(c, "");
		return;
	}
	if (from->recovery_key.len > 0 && from->backup_target != NULL) {
		control_error(
			c->ret, 409,
			"the existing backups need the current key: first run "
			"\"swarm backup target rm\", then set an empty target");
		return;
	}
	r = recovery_key_read(want.key, key, &e);
	if (r < 0) {
		control_spec_error(c->ret, r, e.msg);
		return;
	}
	to = object_clone(from);
	to->recovery_key =
		(struct bytes){ arena_dup(object_arena(to), key, sizeof(key)),
				sizeof(key) };
	mem_wipe(key, sizeof(key));
	tx_put(&c->ret->tx, to, from->head.version.index);
	control_propose(c, 200, "");
}
