/* identity.c - copies whose lineage needs a user's decision. */
#include "core/base/shell_word.h"
#include "core/manager/homes/identity.h"

#include "core/api/problems/finders.h"
#include "core/base/str.h"
#include "core/manager/homes/backed_up.h"

bool
find_data_wrong(const struct search *s, const void *object, struct problem *ret)
{
	const struct volume_object *o = object;
	const enum copy_standing is = identity_standing(s->homes, o);
	const struct backup_series *backups;
	const char *standby;

	if (is < STANDING_OUTDATED)
		return false;
	backups = series_of_volume(s->homes->state, o);
	standby = problem_standby_advice(s, o, ret);
	ret->cause = tracking_cause(is, o->name, o->hostname, s->a);
	ret->remedy = tracking_remedy(is, o->name, o->hostname, s->a);
	if (is == STANDING_OUTDATED && backups != NULL && backups->good_at != 0)
		ret->remedy =
			arena_printf(s->a, "%s; else %s",
				     problem_restoring(s, o), ret->remedy);
	if (standby != NULL)
		ret->remedy =
			arena_printf(s->a, "%s; else %s", standby, ret->remedy);
	return true;
}

bool
find_data_diverged(const struct search *s, const void *object,
		   struct problem *ret)
{
	const struct volume_object *o = object;

	for (uint32_t i = 0; i < o->copies.count; i++) {
		const struct volume_copy *c = &o->copies.v[i];
		const char *host, *which;

		if (!c->is_rival || c->expired)
			continue;
		host = problem_host_name(s, c->node_id);
		which = arena_printf(s->a, "--on %s --epoch %llu", host,
				     (unsigned long long)c->epoch);
		ret->since = c->left_at;
		ret->cause = arena_printf(
			s->a,
			"%s has a copy that has diverged from the one in use, "
			"for example after a rehearsal or a restore",
			host);
		ret->remedy = arena_printf(
			s->a,
			"to switch to that copy: swarm volume promote %s %s; "
			"to delete it: swarm volume rm --former %s %s",
			shell_word_show(s->a, o->name), which,
			shell_word_show(s->a, o->name), which);
		return true;
	}
	return false;
}

bool
find_folder_swapped(const struct search *s, const void *object,
		    struct problem *ret)
{
	const struct volume_object *o = object;
	const struct volume_report *r = homes_report(s->homes, o->node_id);
	const struct path_fact *p =
		r != NULL ? volume_report_path(r, o->name) : NULL;
	const struct service *user = p != NULL && p->swapped_in == o->epoch
					     ? claims_current(s->homes, o)
					     : NULL;

	if (user == NULL)
		return false;
	ret->cause =
		arena_printf(s->a,
			     "the directory was replaced on %s, but service %s "
			     "still uses the old one, which will not be backed "
			     "up or seen by its next task",
			     o->hostname, user->spec.name);
	ret->remedy =
		arena_printf(s->a,
			     "restore the old directory; or, to use the new "
			     "one, run: swarm service update --force %s",
			     user->spec.name);
	return true;
}

bool
find_second_writer(const struct search *s, const void *object,
		   struct problem *ret)
{
	const struct volume_object *o = object;
	const struct volume_report *r = homes_report(s->homes, o->node_id);
	const struct path_fact *p =
		r != NULL ? volume_report_path(r, o->name) : NULL;

	for (uint32_t i = 0;
	     p != NULL && !str_empty(p->writer) && i < o->claims.count; i++) {
		const struct volume_claim *c = &o->claims.v[i];
		const struct service *user = claim_current(s->homes, o, c);

		if (user == NULL || !claim_source(s->homes, o, c)->writes ||
		    source_writes_shared(&user->spec.labels))
			continue;
		ret->cause =
			arena_printf(s->a,
				     "%s, which swarm does not manage, on %s "
				     "can write to it at the same time as "
				     "service %s, even during a backup",
				     p->writer, o->hostname, user->spec.name);
		ret->remedy = arena_printf(
			s->a,
			"stop that container; or, to allow both to write: "
			"swarm service update --shared-writes %s",
			user->spec.name);
		return true;
	}
	return false;
}
