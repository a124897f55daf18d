/*
 * access.c - before 0.8.0, a published port bypassed the host's firewall, and a
 * read-only mount of the API socket gave the whole API. A site may depend on
 * either, so the cluster keeps both for what uses them
 * (core/model/proxy/access.h).
 */
#include "core/base/str.h"
#include "core/manager/access_use.h"
#include "core/migration/migration_impl.h"
#include "core/model/rollout.h"

static bool
has_upgraded_manager(const struct state *s)
{
	state_each (struct node_object, n, s, OBJECT_NODE)
		if (n->role == ROLE_MANAGER &&
		    release_of_version(str_or(n->upgraded_from,
					      n->description.engine.version)) <
			    RELEASE_0_8)
			return true;
	return false;
}

/* Returns when the open upgrade of the managers to 0.8.0 began, or 0. */
static int64_t
upgrade_began_at(const struct state *s)
{
	state_each (struct rollout, u, s, OBJECT_ROLLOUT)
		if (u->kind == ROLLOUT_UPGRADE && !u->is_finished &&
		    release_of_version(u->from) < RELEASE_0_8 &&
		    has_upgraded_manager(s))
			return u->head.created_at;
	return 0;
}

/* An upgrade that was rolled back may have left a record, which is missing what
 * was deployed since. */
void
migrate_access(const struct state *s, const void *object, struct tx *tx)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct cluster *c = object;
	const int64_t began_at = upgrade_began_at(s);
	struct kept_access kept;
	struct cluster *to;

	if (c->kept_access != NULL &&
	    c->kept_access->upgrade_began_at >= began_at)
		return;
	kept = access_in_use(s, &a);
	kept.upgrade_began_at = began_at;
	to = migration_edit(c, tx);
	to->kept_access = model_dup(&kept_access_type, &kept, object_arena(to));
}
