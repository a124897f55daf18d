/* standbys.c - volumes that are less protected than their labels say. */
#include "core/api/problems/finders.h"

#include <string.h>
#include "core/base/shell_word.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/codec/strings.h"
#include "core/manager/homes/group_name.h"
#include "core/manager/homes/backed_up.h"
#include "core/manager/homes/homes.h"
#include "core/manager/homes/standbys.h"
#include "core/model/naming.h"
#include "core/model/reason/reason.h"
#include "core/model/stack/protect.h"
#include "core/model/disk_space.h"
#include "core/protocol/volume/write_tracking.h"

#define UNCHECKED_NS (2 * STANDBY_CHECK_NS)
static const char no_state[] = "has not completed its first sync";
#define MOVES_NAMED 3
#define RECOVERY_NS (600 * NS_PER_S)

const char *
problem_seconds(const struct search *s, int64_t ns)
{
	char text[TIME_TEXT_MAX];

	duration_format(ns / NS_PER_S * NS_PER_S, text);
	return arena_strdup(s->a, text);
}

/* The flag that accepts a second writer comes with its condition. */
static const char *
promotion(const struct search *s, const struct volume_object *o,
	  const struct standby_group *g, const struct node_object *standby)
{
	const char *name = group_name(g, o);
	const char *command = arena_printf(s->a, "swarm volume promote %s",
					   shell_word_show(s->a, name));

	for (uint32_t i = 0; i < g->volumes.count; i++)
		if (takeover_may_leave_writer(s->homes, g->volumes.v[i],
					      standby))
			return arena_printf(
				s->a,
				", power off %s and run: %s --accept data:%s",
				node_name(g->cargo.from), command,
				shell_word_show(s->a, name));
	return arena_printf(s->a, ": %s", command);
}

const char *
problem_standby_advice(const struct search *s, const struct volume_object *o,
		       struct problem *p)
{
	const char *why, *advice;
	struct standby_group g;
	struct standby_look l;

	if (!standbys_group(s->homes, o, &g))
		return NULL;
	l = takeover_choose(s->homes, &g, TAKEOVER_BY_USER, NULL, &why);
	if (l.n == NULL)
		return NULL;
	p->promotable = o->name;
	advice = arena_printf(
		s->a,
		"to fail over to the standby on %s, losing the last %s of "
		"writes%s%s",
		node_name(l.n),
		problem_seconds(s, takeover_loss_ns(s->homes, &g, &l)),
		series_newer_text(s->homes, o, l.as_of, o->epoch, s->a),
		promotion(s, o, &g, l.n));
	if (!g.wants.fails_over)
		return advice;
	if (takeover_choose(s->homes, &g, TAKEOVER_BY_LABEL, NULL, &why).n !=
	    NULL)
		why = "the service fails over automatically when the lease "
		      "expires";
	return arena_printf(s->a, "%s; %s", why, advice);
}

const char *
problem_moves_to_standbys(const struct search *s,
			  const struct node_object *home)
{
	const struct volumes all = homes_all(s->homes);
	struct strings groups = { 0 };
	const char *text = NULL, *why;

	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume_object *o = all.v[i];
		struct standby_group g;
		struct standby_look l;

		if (!str_eq(o->node_id, home->head.id) ||
		    !standbys_group(s->homes, o, &g) ||
		    cargo_fixture(s->homes, &g.cargo) != NULL)
			continue;
		l = takeover_choose(s->homes, &g, TAKEOVER_BY_USER, NULL, &why);
		if (l.n != NULL && groups.count < MOVES_NAMED &&
		    !strings_has(&groups, g.id))
			text = arena_printf(s->a, "%s%sswarm volume move %s %s",
					    str_or(text, ""),
					    text != NULL ? " && " : "", o->name,
					    node_name(l.n));
		strings_add(&groups, s->a, g.id);
	}
	return text;
}

/* The volumes with the label represent their group. A lost home or volume is a
 * separate problem, which does not report that the rest of the group is not
 * being synced. */
static bool
is_protected(const struct search *s, const struct volume_object *o,
	     struct standby_group *ret)
{
	return o->labels.count > 0 && protection_of(&o->labels).standbys > 0 &&
	       standbys_group(s->homes, o, ret) &&
	       !homes_is_missing(s->homes, o) &&
	       !homes_is_lost(s->homes, ret->cargo.from);
}

/* A standby that only the level asks for may take its time for a first sync
 * that makes progress. */
static bool
is_starting(const struct standby_group *g, const struct standby_look *l)
{
	return g->wants.is_implied && l->as_of == 0 &&
	       failure_reason(l->status.reason, l->status.err) == REASON_NONE &&
	       !l->status.is_late &&
	       (!l->status.is_overdue || l->status.done_bytes > 0);
}

/* Returns NULL if the standby is recent. */
static const char *
fault_of(const struct search *s, const struct standby_group *g,
	 const struct standby_look *l)
{
	const int64_t age_ns = s->env->now.wall_ns - l->as_of;
	const char *fault = no_state;

	if (l->n->status.state == NODE_DOWN)
		return "is unavailable, because that host is down";
	if (homes_is_lost(s->homes, l->n))
		return "is on a disk that has failed";
	/* After its services were removed, a late sync misses no new write. */
	if (g->cargo.passengers.count == 0 &&
	    g->volumes.v[0]->claimed_at != 0 && l->as_of != 0 &&
	    l->status.err == NULL)
		return NULL;
	if (homes_awaits_report(s->homes, l->n->head.id) || is_starting(g, l) ||
	    (!l->status.is_overdue &&
	     age_ns <= 2 * standbys_interval_ns(g, l) + STANDBY_SLACK_NS &&
	     (!g->wants.fails_over || age_ns <= g->wants.max_loss_ns)))
		return NULL;
	if (l->status.is_overdue && age_ns <= 2 * g->wants.every_ns)
		fault = "has missed its last syncs";
	else if (l->as_of != 0)
		fault = arena_printf(s->a, "is %s old",
				     problem_seconds(s, age_ns));
	return l->status.err == NULL
		       ? fault
		       : arena_printf(s->a, "%s: %.400s", fault, l->status.err);
}

struct census {
	uint64_t count, recent, early; /* the last are among the recent */
	const struct node_object *faulty;
	const char *fault;
};

static struct census
count_standbys(const struct search *s, const struct standby_group *g)
{
	struct census c = { 0 };

	state_each (struct node_object, n, s->homes->state, OBJECT_NODE) {
		const struct standby_look l =
			standbys_look(s->homes, &g->volumes, n);
		const char *fault = l.follows ? fault_of(s, g, &l) : NULL;

		c.count += l.follows;
		c.recent += l.follows && fault == NULL;
		c.early += l.follows && fault == NULL && is_starting(g, &l);
		if (fault != NULL) {
			c.faulty = l.n;
			c.fault = fault;
		}
	}
	return c;
}

/* Returns a lost node that could otherwise keep a standby, or NULL. */
static const char *
missed_node(const struct search *s, const struct standby_group *g)
{
	state_each (struct node_object, n, s->homes->state, OBJECT_NODE)
		if (homes_is_lost(s->homes, n) && cargo_suits(&g->cargo, n))
			return n->head.id;
	return NULL;
}

/* After the loss of a host, new standbys need a while to become ready. Returns
 * that host for so long; otherwise NULL. */
static const char *
recently_missed_node(const struct search *s, const struct standby_group *g)
{
	const struct node_object *n = homes_node(s->homes, missed_node(s, g));

	return n != NULL && s->env->now.wall_ns - n->down_since < RECOVERY_NS
		       ? n->head.id
		       : NULL;
}

/* Returns the time since the creation or the last move of o. */
static int64_t
settled_ns(const struct search *s, const struct volume_object *o)
{
	return s->env->now.wall_ns - (o->news.at > o->head.created_at
					      ? o->news.at
					      : o->head.created_at);
}

/* A stack with the level "failover" has max-loss to become ready for that. */
static bool
is_failover_due(const struct search *s, const struct standby_group *g)
{
	for (uint32_t i = 0; g->wants.fails_over && i < g->volumes.count; i++) {
		const struct volume_object *o = g->volumes.v[i];

		if (protect_level_of(&o->labels) == PROTECT_FAILOVER &&
		    settled_ns(s, o) > g->wants.max_loss_ns)
			return true;
	}
	return false;
}

/* A host that has just joined or reconnected has not reported its disk yet. */
static bool
awaits_host(const struct search *s, const struct standby_group *g)
{
	state_each (struct node_object, n, s->homes->state, OBJECT_NODE)
		if (n->status.state != NODE_DOWN && cargo_suits(&g->cargo, n) &&
		    !homes_has_reported(s->homes, n->head.id))
			return true;
	return false;
}

/* The level asks for a standby once there is a second host. */
static bool
may_be_missing(const struct search *s, const struct volume_object *o,
	       const struct standby_group *g)
{
	const char *why;

	if (!g->wants.is_implied || missed_node(s, g) != NULL ||
	    is_failover_due(s, g))
		return false;
	if (state_count(s->homes->state, OBJECT_NODE) == 1 ||
	    standbys_choose(s->homes, g, &why) != NULL)
		return true;
	return !g->wants.fails_over &&
	       (g->cargo.passengers.count == 0 || awaits_host(s, g) ||
		settled_ns(s, o) < STANDBY_SLACK_NS);
}

bool
find_standby_missing(const struct search *s, const void *object,
		     struct problem *ret)
{
	struct standby_group g;
	const char *why;
	struct census c;

	if (!is_protected(s, object, &g))
		return find_folder_without_standby(s, object, ret);
	c = count_standbys(s, &g);
	if (c.count >= g.wants.standbys || may_be_missing(s, object, &g))
		return false;
	if (standbys_choose(s->homes, &g, &why) != NULL)
		why = str_or(
			cargo_obstacle(s->homes,
				       &(struct cargo){ g.cargo.from,
							.volumes = g.volumes }),
			"the next one is being created");
	ret->node_id = missed_node(s, &g);
	ret->cause = arena_printf(s->a, "it has %llu of %llu standbys: %s",
				  (unsigned long long)c.count,
				  (unsigned long long)g.wants.standbys, why);
	ret->remedy = arena_printf(
		s->a, "%s, or %s",
		state_count(s->homes->state, OBJECT_NODE) <= g.wants.standbys
			? "add a node on which its services can run"
			: "fix the cause",
		g.wants.is_implied ? "disable replication with the volume "
				     "label " LABEL_STANDBY "=0"
				   : "lower the label " LABEL_STANDBY);
	return true;
}

/* A move uses the standby up, and the next one needs a moment. */
static bool
has_just_moved(const struct search *s, const struct volume_object *o)
{
	const int64_t age_ns = s->env->now.wall_ns - o->news.at;

	return o->news.turn == VOLUME_MOVED && age_ns >= 0 &&
	       age_ns < STANDBY_SLACK_NS;
}

bool
find_standby_old(const struct search *s, const void *object,
		 struct problem *ret)
{
	struct standby_group g;
	struct census c;

	if (!is_protected(s, object, &g))
		return false;
	c = count_standbys(s, &g);
	/* A replacement protects nothing before its first sync has ended. */
	if (c.recent >= g.wants.standbys + c.early || c.faulty == NULL)
		return false;
	ret->node_id =
		str_or(c.fault == no_state ? recently_missed_node(s, &g) : NULL,
		       c.faulty->head.id);
	ret->is_routine = c.fault == no_state && has_just_moved(s, object);
	ret->cause = arena_printf(s->a, "its standby on %s %s",
				  node_name(c.faulty), c.fault);
	ret->remedy =
		arena_printf(s->a,
			     "if no cause is given, check the disks of both "
			     "hosts and the network between them; to move the "
			     "standby to another host: swarm node drain %s",
			     node_name(c.faulty));
	return true;
}

/* Returns why o's standby on n cannot get an image that it needs, or NULL. */
static const char *
pull_error(const struct search *s, const struct volume_object *o,
	   const struct node_object *n)
{
	const struct volume_report *r = homes_report(s->homes, n->head.id);
	struct standby_group g;

	if (r == NULL || r->work.count == 0 || homes_is_lost(s->homes, n) ||
	    standbys_fact(s->homes, o, n->head.id) == NULL ||
	    !is_protected(s, o, &g))
		return NULL;
	for (uint32_t i = 0; i < g.cargo.passengers.count; i++) {
		const char *image = cargo_image_for(
			s->homes, &g.cargo.passengers.v[i], n->head.id);
		const struct volume_work *w =
			image != NULL ? volume_report_work(r, NULL, image)
				      : NULL;

		if (w != NULL && !str_empty(w->err))
			return w->err;
	}
	return NULL;
}

bool
find_standby_without_image(const struct search *s, const void *object,
			   struct problem *ret)
{
	state_each (struct node_object, n, s->homes->state, OBJECT_NODE) {
		const char *error = pull_error(s, object, n);

		if (error == NULL)
			continue;
		ret->node_id = n->head.id;
		ret->cause =
			arena_printf(s->a,
				     "its service would not be able to start "
				     "on the standby, because %s %.600s",
				     node_name(n), error);
		ret->remedy =
			"fix the cause; the host retries within 5 minutes";
		return true;
	}
	return false;
}

static uint64_t
bytes_on(const struct search *s, const struct node_object *n)
{
	const struct volume_report *r = homes_report(s->homes, n->head.id);
	uint64_t bytes = 0;

	for (uint32_t i = 0; r != NULL && i < r->facts.count; i++)
		bytes += r->facts.v[i].size_bytes.v;
	return bytes;
}

bool
find_often_frozen(const struct search *s, const void *object,
		  struct problem *ret)
{
	char pause[TIME_TEXT_MAX], every[TIME_TEXT_MAX];
	struct standby_group g;

	if (!is_protected(s, object, &g))
		return false;
	state_each (struct node_object, n, s->homes->state, OBJECT_NODE) {
		const struct standby_look l =
			standbys_look(s->homes, &g.volumes, n);

		if (!l.status.freezes_much)
			continue;
		duration_format((int64_t)min_u64(l.status.pause_ms, INT32_MAX) *
					NS_PER_MS,
				pause);
		duration_format(g.wants.every_ns, every);
		ret->cause = arena_printf(
			s->a,
			"its tasks are paused more than %d%% of the time (for "
			"%s every %s) to sync the standby on %s",
			FROZEN_PERCENT, pause, every, node_name(n));
		ret->remedy = arena_printf(
			s->a,
			"raise the label " LABEL_STANDBY_EVERY ", or run "
			"\"swarm pool create --size %s\" on %s",
			problem_pool_size(s, bytes_on(s, g.cargo.from)),
			node_name(g.cargo.from));
		return true;
	}
	return false;
}

bool
find_standby_unchecked(const struct search *s, const void *object,
		       struct problem *ret)
{
	struct standby_group g;

	if (!is_protected(s, object, &g))
		return false;
	state_each (struct node_object, n, s->homes->state, OBJECT_NODE) {
		const struct standby_look l =
			standbys_look(s->homes, &g.volumes, n);

		if (l.status.checked_at <= 0 ||
		    s->env->now.wall_ns - l.status.checked_at - UNCHECKED_NS <=
			    g.wants.every_ns)
			continue;
		ret->cause = arena_printf(
			s->a,
			"its standby on %s has not been verified for two weeks",
			node_name(l.n));
		ret->remedy = arena_printf(
			s->a,
			"check its other problems, and the clock of %s; to "
			"move the standby to another host: swarm node drain %s",
			node_name(l.n), node_name(l.n));
		return true;
	}
	return false;
}

static bool
find_damaged_copy(const struct search *s, const struct volume_object *o,
		  struct problem *ret)
{
	for (uint32_t i = 0; i < o->copies.count; i++) {
		const struct volume_copy *c = &o->copies.v[i];
		const char *host = problem_host_name(s, c->node_id);

		if (c->comparison < COMPARISON_DAMAGED || c->expired)
			continue;
		ret->cause = arena_printf(
			s->a,
			"its file %s differs from the previous primary copy on "
			"%s, although it was not written since, so a disk has "
			"damaged one of them",
			str_or(c->damaged_file, "?"), host);
		ret->remedy = arena_printf(
			s->a,
			"check that file, and restore it from "
			"volumes/~former.%s.%llu/_data under that host's data "
			"directory if needed; then delete that copy: swarm "
			"volume rm --former %s --on %s --epoch %llu",
			o->head.id, (unsigned long long)c->epoch,
			shell_word_show(s->a, o->name), host,
			(unsigned long long)c->epoch);
		return true;
	}
	return false;
}

bool
find_data_damaged(const struct search *s, const void *object,
		  struct problem *ret)
{
	const struct volume_object *o = object;
	const struct node_object *n;
	const char *damage = standbys_damage(s->homes, o, &n);

	if (damage == NULL)
		return find_damaged_copy(s, o, ret);
	ret->cause = arena_printf(s->a, "%s %.400s", o->hostname, damage);
	ret->remedy = arena_printf(
		s->a,
		"replace that file, or switch to the standby's copy before a "
		"task writes to it: swarm volume move %s %s",
		o->name, node_name(n));
	return true;
}

bool
find_write_missed(const struct search *s, const void *object,
		  struct problem *ret)
{
	const struct node_object *n = object;
	const struct volume_report *r = homes_report(s->homes, n->head.id);

	if (r == NULL || str_empty(r->missed_write) ||
	    homes_is_lost(s->homes, n) ||
	    !write_tracking_is_allowed(state_cluster(s->homes->state)))
		return false;
	ret->cause = arena_printf(
		s->a,
		"write tracking missed a change of %.300s, so it is disabled "
		"on "
		"this kernel; standbys are repaired automatically, but restore "
		"points from the last day may be damaged",
		r->missed_write);
	ret->remedy = "test the host's disk and memory, and create new restore "
		      "points; then install another kernel, or run: swarm "
		      "update --write-tracking off";
	return true;
}

static const char not_armed[] = "no standby is ready for failover yet";

static const char few_managers[] =
	"it is a manager, and the others would have no majority";

/* A manager that is down is a problem of its own. */
static bool
needs_home_for_majority(const struct search *s, const struct standby_group *g)
{
	unsigned managers = 0;

	state_each (struct node_object, n, s->homes->state, OBJECT_NODE)
		managers += n->role == ROLE_MANAGER;
	return g->cargo.from->role == ROLE_MANAGER && managers < 3;
}

/* Returns NULL if one of them could take over. */
static const char *
why_unarmed(const struct search *s, const struct standby_group *g)
{
	const char *why = not_armed;

	if (g->wants.fails_over &&
	    protection_least_loss_ns(g->wants) > g->wants.max_loss_ns)
		return arena_printf(
			s->a,
			"a failover could lose %s of writes, which is more "
			"than " LABEL_MAX_LOSS,
			problem_seconds(s, protection_least_loss_ns(g->wants) +
						   NS_PER_S - 1));
	state_each (struct node_object, n, s->homes->state, OBJECT_NODE) {
		const struct standby_look l =
			standbys_look(s->homes, &g->volumes, n);

		/* Too few managers are reported separately. */
		if (!l.is_armed &&
		    !(l.follows && standbys_no_failover(s->homes, g) == NULL &&
		      standbys_lease_is_futile(s->homes, g, n)))
			continue;
		why = cargo_refusal(s->homes, &g->cargo, l.n);
		if (why == NULL || homes_awaits_report(s->homes, l.n->head.id))
			return NULL;
		why = arena_printf(s->a, "%s has the standby, but %s",
				   node_name(l.n), why);
	}
	if (!g->wants.fails_over)
		return "another volume of the same tasks or stack has a "
		       "standby "
		       "without that label";
	return str_or(standbys_no_failover(s->homes, g), why);
}

/* Returns why no standby of the group could run its tasks, or NULL. */
static const char *
why_not_promotable(const struct search *s, const struct standby_group *g)
{
	const char *why = NULL;

	state_each (struct node_object, n, s->homes->state, OBJECT_NODE) {
		if (!standbys_look(s->homes, &g->volumes, n).follows)
			continue;
		why = cargo_refusal(s->homes, &g->cargo, n);
		if (why == NULL || n->maintenance != 0 ||
		    !homes_has_reported(s->homes, n->head.id))
			return NULL;
		why = arena_printf(s->a, "%s has the standby, but %s",
				   node_name(n), why);
	}
	return why;
}

/* The standby of a service that a bind mount ties to its host only protects the
 * data. */
static bool
find_no_manual_failover(const struct search *s, const struct volume_object *o,
			const struct standby_group *g, struct problem *ret)
{
	const char *why = cargo_fixture(s->homes, &g->cargo) == NULL &&
					  homes_move_of(s->homes, g->id) == NULL
				  ? why_not_promotable(s, g)
				  : NULL;

	if (why == NULL)
		return false;
	ret->cause = arena_printf(s->a,
				  "its tasks could not fail over if %s failed: "
				  "%s",
				  o->hostname, why);
	ret->remedy = "fix the cause, or drain the standby's host so that "
		      "another host gets the standby";
	return true;
}

bool
find_no_failover(const struct search *s, const void *object,
		 struct problem *ret)
{
	const struct volume_object *o = object;
	struct standby_group g;
	const char *why;
	struct census c;

	if (!is_protected(s, o, &g) || g.cargo.passengers.count == 0)
		return false;
	c = count_standbys(s, &g);
	if (c.recent <= c.early)
		return false;
	if (!protection_of(&o->labels).fails_over)
		return find_no_manual_failover(s, o, &g, ret);
	why = why_unarmed(s, &g);
	if (why == NULL && is_failover_due(s, &g) &&
	    needs_home_for_majority(s, &g))
		why = few_managers;
	ret->cause = arena_printf(
		s->a,
		"despite %s, its tasks would not fail over if %s failed: %s",
		kvs_get(&o->labels, LABEL_ON_LOSS) != NULL ? LABEL_ON_LOSS
							   : PROTECT_KEY,
		o->hostname, str_or(why, ""));
	ret->remedy = why == not_armed
			      ? "if this persists, allow UDP on the gossip "
				"port between the two hosts, and replace tasks "
				"that an older version of swarm started"
			      : "fix the cause, or remove the label";
	if (why == not_armed)
		ret->node_id = recently_missed_node(s, &g);
	if (why == few_managers)
		ret->remedy = "failover requires three managers: swarm node "
			      "promote NODE";
	return why != NULL;
}

/* ---- promises ------------------------------------------------------------ */

/* Returns false if the volume should have no standby. */
static bool
find_newest(const struct search *s, const void *object,
	    struct standby_look *ret)
{
	struct standby_group g;

	*ret = (struct standby_look){ 0 };
	if (!is_protected(s, object, &g))
		return false;
	state_each (struct node_object, n, s->homes->state, OBJECT_NODE) {
		const struct standby_look l =
			standbys_look(s->homes, &g.volumes, n);

		if (l.follows && l.as_of > ret->as_of)
			*ret = l;
	}
	return true;
}

bool
standby_proved(const struct search *s, const void *object, int64_t *ret_at)
{
	struct standby_look l;
	const bool has_promise = find_newest(s, object, &l);

	*ret_at = l.as_of;
	return has_promise;
}

bool
standby_blocks_proved(const struct search *s, const void *object,
		      int64_t *ret_at)
{
	struct standby_look l;
	const bool has_promise = find_newest(s, object, &l);

	*ret_at = l.status.checked_at > 0 ? l.status.checked_at : 0;
	return has_promise;
}
