/* revoked.c - makes a backup of the state due when access is revoked, so that a
 * restore does not grant it again. */
#include "core/backup/backups_impl.h"
#include "core/base/str.h"
#include "core/model/team/user.h"

static bool
revokes_user(const struct team_user *was, const struct team_user *is)
{
	return is == NULL || user_has_lost_rights(&was->spec, &is->spec) ||
	       (is->spec.expires_at != 0 &&
		!user_has_expired(&was->spec, is->spec.expires_at));
}

/* A restored cluster gets new join tokens anyway. */
static bool
revokes_keys(const struct cluster *was, const struct cluster *is)
{
	return is != NULL && (!str_eq(was->root.digest, is->root.digest) ||
			      !bytes_equal(&was->unlock_key, &is->unlock_key));
}

static bool
revokes_value(const struct content_owner *was, const struct content_owner *is)
{
	return is != NULL && is->rotated_after != was->rotated_after;
}

bool
revoked_by(const struct change *c)
{
	if (c->before == NULL)
		return false;
	return (c->type == OBJECT_NODE && c->after == NULL) ||
	       (c->type == OBJECT_USER && revokes_user(c->before, c->after)) ||
	       (c->type == OBJECT_CLUSTER &&
		revokes_keys(c->before, c->after)) ||
	       (c->type == OBJECT_SECRET && revokes_value(c->before, c->after));
}

/* A backup that is due already is not postponed. */
void
revoked_step(struct revocations *r, struct homes_view *v)
{
	const struct backup_series *s = series_get(v, &series_state);

	if (r->has_news)
		*r = (struct revocations){ .last_at = v->now.wall_ns };
	r->last_at = (int64_t)min_u64(r->last_at, v->now.wall_ns);
	if (s != NULL && r->last_at >= s->good_at &&
	    s->outdated_at < s->good_at)
		((struct backup_series *)homes_edit(v, s))->outdated_at =
			r->last_at;
}
