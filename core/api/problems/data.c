/*
 * data.c - volumes and folders that services wait for, have lost, or cannot
 * take along.
 */
#include "core/api/problems/finders.h"
#include "core/base/shell_word.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/manager/homes/backed_up.h"
#include "core/manager/homes/former.h"
#include "core/manager/homes/homes.h"
#include "core/manager/homes/identity.h"
#include "core/manager/homes/standbys.h"
#include "core/manager/homes/stay.h"
#include "core/manager/homes/witness.h"
#include "core/model/naming.h"

/* How long it is a problem if no copy is left to decide on. */
#define EMPTIED_NS (24 * 3600 * NS_PER_S)

/* The flag that accepts a second writer comes with its condition. */
static const char *
replacing(const struct search *s, const struct volume_object *o,
	  const char *command)
{
	if (!takeover_may_leave_writer(s->homes, o, NULL))
		return arena_printf(s->a, ": %s", command);
	return arena_printf(s->a, ", power off %s and run: %s --accept data:%s",
			    o->hostname, command,
			    shell_word_show(s->a, o->name));
}

static const char *
abandoning(const struct search *s, const struct volume_object *o)
{
	const char *command =
		arena_printf(s->a, "swarm volume abandon %s --on %s",
			     shell_word_show(s->a, o->name), o->hostname);

	return arena_printf(s->a, "to continue without the data%s",
			    replacing(s, o, command));
}

const char *
problem_restoring(const struct search *s, const struct volume_object *o)
{
	const struct backup_series *own = series_of_volume(s->env->state, o);
	const char *stack = claims_stack(s->homes, o);
	const struct volumes all = homes_all(s->homes);
	bool has_partner = false;
	const char *command;

	for (uint32_t i = 0; i < all.count && !has_partner; i++) {
		const struct backup_series *x =
			series_of_volume(s->env->state, all.v[i]);

		has_partner =
			x != NULL && x != own &&
			str_eq(x->good_run, own->good_run) &&
			(claims_overlap(o, all.v[i]) ||
			 (stack != NULL &&
			  str_eq(stack, claims_stack(s->homes, all.v[i]))));
	}
	command = arena_printf(s->a, "swarm volume restore %s --on %s%s",
			       shell_word_show(s->a, o->name), o->hostname,
			       has_partner ? " --together" : "");
	return arena_printf(s->a, "to restore its latest backup%s%s",
			    has_partner ? ", together with the volumes that "
					  "were backed up with it"
					: "",
			    replacing(s, o, command));
}

/* Returns how to get o back from elsewhere, with "; " after it; or "". */
static const char *
backup_advice(const struct search *s, const struct volume_object *o)
{
	const struct backup_series *x = series_of_volume(s->env->state, o);

	if (x != NULL && x->good_at != 0 &&
	    backups_target(s->env->state) != NULL)
		return arena_printf(s->a, "%s; ", problem_restoring(s, o));
	if (series_is_configuration(s->homes, o))
		return "deploy the stack again, on a manager that has its "
		       "files; ";
	return o->kind == VOLUME_FOLDER
		       ? "if you have a copy, put it at that path on another "
			 "host before you run the next command; "
		       : "";
}

/* Returns how to use the backup and the newest previous primary copy, the newer
 * one first. A rollback with data turns the standbys into such copies. */
static const char *
copies_advice(const struct search *s, const struct volume_object *o)
{
	const struct backup_series *x = series_of_volume(s->env->state, o);
	const struct volume_copy *c = former_newest(s->homes, o);
	const char *backup = backup_advice(s, o), *host, *copy;
	char age[TIME_TEXT_MAX];

	if (c == NULL)
		return backup;
	host = problem_host_name(s, c->node_id);
	duration_format(
		(s->env->now.wall_ns - c->left_at) / NS_PER_S * NS_PER_S, age);
	copy = arena_printf(s->a,
			    "swarm volume promote %s --on %s --epoch %llu",
			    shell_word_show(s->a, o->name), host,
			    (unsigned long long)c->epoch);
	copy = arena_printf(s->a, "to use the copy on %s, as it was %s ago%s; ",
			    host, age, replacing(s, o, copy));
	return x != NULL && x->good_at > c->left_at
		       ? arena_printf(s->a, "%s%s", backup, copy)
		       : arena_printf(s->a, "%s%s", copy, backup);
}

const char *
problem_failover_remedy(const struct search *s, const struct volume_object *o,
			struct problem *p)
{
	return str_or(problem_standby_advice(s, o, p),
		      arena_printf(s->a, "%s%s", copies_advice(s, o),
				   abandoning(s, o)));
}

bool
find_data_away(const struct search *s, const void *object, struct problem *ret)
{
	const struct volume_object *o = object;
	const struct node_object *n = homes_node(s->homes, o->node_id);
	const struct service *user;

	ret->node_id = o->node_id;
	if (str_empty(o->node_id) ||
	    (n != NULL && n->status.state != NODE_DOWN))
		return find_data_on_failed_disk(s, o, ret);
	user = claims_waiting(s->homes, o);
	if (user == NULL || witness_of_volume(s->homes, o) != NULL)
		return false;
	ret->since = n != NULL ? n->down_since : 0;
	ret->cause = arena_printf(
		s->a, "service %s is waiting for its data on %s, which %s",
		user->spec.name, o->hostname,
		n != NULL ? "is down" : "was removed");
	ret->remedy = arena_printf(
		s->a, "start %s, or join it to the cluster again; %s",
		o->hostname, problem_failover_remedy(s, o, ret));
	return true;
}

bool
find_data_missing(const struct search *s, const void *object,
		  struct problem *ret)
{
	const struct volume_object *o = object;
	const struct service *user;

	if (!homes_is_missing(s->homes, o) || identity_is_wrong(s->homes, o))
		return false;
	user = claims_current(s->homes, o) ?: series_global_user(s->homes, o);
	if (user == NULL)
		return false;
	ret->cause =
		arena_printf(s->a, "the data of service %s is no longer on %s",
			     user->spec.name, o->hostname);
	ret->remedy =
		arena_printf(s->a, "mount its disk, or restore it there; %s",
			     problem_failover_remedy(s, o, ret));
	return true;
}

static const struct service *
rescheduled(const struct search *s, const struct volume_object *o)
{
	const struct service *user = claims_current(s->homes, o);

	return user != NULL && kvs_get(&user->spec.labels,
				       LABEL_RESCHEDULE_AFTER) != NULL
		       ? user
		       : NULL;
}

bool
find_data_emptied(const struct search *s, const void *object,
		  struct problem *ret)
{
	const struct volume_object *o = object;
	const char *host = NULL;

	for (uint32_t i = 0; i < o->copies.count; i++)
		if (o->copies.v[i].given_up) {
			host = problem_host_name(s, o->copies.v[i].node_id);
			ret->since = o->copies.v[i].left_at;
			ret->node_id = o->copies.v[i].node_id;
		}
	if (host != NULL) {
		ret->remedy =
			arena_printf(s->a,
				     "to switch back to that data: swarm "
				     "volume promote %s --on %s; to delete it: "
				     "swarm volume rm --former %s --on %s",
				     shell_word_show(s->a, o->name), host,
				     shell_word_show(s->a, o->name), host);
	} else if (o->news.turn == VOLUME_EMPTIED && o->copies.count == 0 &&
		   o->news.at + EMPTIED_NS > s->env->now.wall_ns &&
		   rescheduled(s, o) != NULL) {
		host = o->news.from;
		ret->since = o->news.at;
		ret->remedy = arena_printf(
			s->a,
			"to switch back to that data: swarm volume promote %s "
			"--on %s; to keep the current data: swarm volume "
			"promote %s --on %s",
			shell_word_show(s->a, o->name), host,
			shell_word_show(s->a, o->name), o->hostname);
	}
	if (host == NULL)
		return false;
	ret->cause = arena_printf(s->a,
				  "because of --reschedule-after, its tasks "
				  "started without the data on %s",
				  host);
	ret->is_event = true;
	return true;
}

/* Returns a service that shares o with one of its users, but has its own. */
static const struct volume_object *
rival_of(struct homes_view *v, const struct volume_object *o,
	 const struct volume_claim *c)
{
	const struct volumes all = homes_named(v, o->name);
	const struct service *s = all.count > 1 ? claim_current(v, o, c) : NULL;
	const struct service *sharer =
		s != NULL ? stay_sharer(v, s, claim_source(v, o, c)) : NULL;

	for (uint32_t i = 0; i < all.count && sharer != NULL; i++)
		if (all.v[i] != o && !str_empty(all.v[i]->node_id) &&
		    claims_current(v, all.v[i]) == sharer)
			return all.v[i];
	return NULL;
}

/* A store from before 0.3.0 may have such services on different nodes. */
bool
find_data_split(const struct search *s, const void *object, struct problem *ret)
{
	const struct volume_object *o = object, *rival = NULL;

	for (uint32_t i = 0; i < o->claims.count && rival == NULL; i++)
		rival = rival_of(s->homes, o, &o->claims.v[i]);
	if (rival == NULL || str_empty(o->node_id))
		return false;
	ret->cause = arena_printf(
		s->a,
		"service %s uses the copy on %s, but service %s uses a "
		"different copy on %s",
		claims_current(s->homes, o)->spec.name, o->hostname,
		claims_current(s->homes, rival)->spec.name, rival->hostname);
	ret->remedy = arena_printf(
		s->a,
		"to make both use this copy: swarm volume promote %s --on %s; "
		"to keep them separate, give one service the label %s=%s",
		shell_word_show(s->a, o->name), o->hostname, LABEL_UNTIE,
		shell_word_show(s->a, o->name));
	return true;
}

bool
find_data_stuck(const struct search *s, const void *object, struct problem *ret)
{
	const struct volume_object *o = object;
	const struct verdict *x = homes_verdict(s->homes->m, o->head.id);

	if (x == NULL || x->kind != VERDICT_STAYS)
		return false;
	ret->cause = arena_printf(s->a, "its tasks need to move off %s, but %s",
				  o->hostname, x->why);
	ret->remedy = arena_printf(
		s->a, "fix the cause, or undo the drain or the constraint; %s",
		abandoning(s, o));
	return true;
}
