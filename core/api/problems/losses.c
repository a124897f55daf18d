/* losses.c - volumes that have failed over, and the writes that this has lost.
 */
#include "core/api/problems/finders.h"

#include "core/base/shell_word.h"
#include "core/base/str.h"
#include "core/manager/homes/backed_up.h"

#define LOSSES_NAMED 6
#define FAILED_OVER_NS (24 * 3600 * NS_PER_S)

/* A volume that failed over under 0.3.0 stores the span only in its news. */
static int64_t
lost_in(const struct search *s, const struct volume_object *o,
	const struct volume_copy *c)
{
	if (c->expired)
		return 0;
	if (o->news.turn == VOLUME_FAILED_OVER && c->left_at == o->news.at &&
	    o->news.at + FAILED_OVER_NS > s->env->now.wall_ns)
		return o->news.lost_ns;
	return c->lost_ns;
}

/* Returns the copy with lost writes that has the highest epoch below that one.
 */
static const struct volume_copy *
loser_before(const struct search *s, const struct volume_object *o,
	     uint64_t epoch)
{
	const struct volume_copy *ret = NULL;

	for (const struct volume_copy *c = o->copies.v;
	     c < o->copies.v + o->copies.count; c++)
		if (lost_in(s, o, c) != 0 && c->epoch < epoch &&
		    (ret == NULL || ret->epoch < c->epoch))
			ret = c;
	return ret;
}

static const char *
remedy_for_losers(const struct search *s, const struct volume_object *o)
{
	const char *commands = "";
	unsigned count = 0;

	for (const struct volume_copy *c = loser_before(s, o, UINT64_MAX);
	     c != NULL && count < LOSSES_NAMED;
	     c = loser_before(s, o, c->epoch))
		commands = arena_printf(
			s->a,
			"%s%sswarm volume rm --former %s --on %s --epoch %llu",
			commands, count++ > 0 ? " && " : "",
			shell_word_show(s->a, o->name),
			problem_host_name(s, c->node_id),
			(unsigned long long)c->epoch);
	return arena_printf(
		s->a,
		count > 1 ? "recover what you need from the previous primary "
			    "copies, in volumes/~former.* under those hosts' "
			    "data directories, then delete them: %s"
			  : "recover what you need from the previous primary "
			    "copy, in volumes/~former.* under that host's data "
			    "directory, then delete it: %s",
		commands);
}

/* Adds the losses of earlier failovers that no user has acknowledged. */
static void
add_earlier_losses(const struct search *s, const struct volume_object *o,
		   const struct volume_copy *last, struct problem *to)
{
	const int64_t known_at =
		problem_acknowledged_at(s, PROBLEM_FAILED_OVER, &o->head);
	const char *text = "";
	unsigned count = 0;

	for (const struct volume_copy *c = loser_before(s, o, last->epoch);
	     c != NULL && c->left_at > known_at;
	     c = loser_before(s, o, c->epoch)) {
		to->lost_ns += lost_in(s, o, c);
		if (++count < LOSSES_NAMED)
			text = arena_printf(
				s->a, "%s%s%s on %s", text,
				count > 1 ? ", " : "",
				problem_seconds(s, lost_in(s, o, c)),
				problem_host_name(s, c->node_id));
	}
	if (count > 0)
		to->cause = arena_printf(
			s->a, "%s; %u earlier failover%s lost up to %s%s",
			to->cause, count, count > 1 ? "s" : "", text,
			count < LOSSES_NAMED ? "" : ", and more");
}

bool
find_failed_over(const struct search *s, const void *object,
		 struct problem *ret)
{
	const struct volume_object *o = object;
	const struct volume_copy *loser = loser_before(s, o, UINT64_MAX);
	struct volume_news loss = { 0 };

	if (loser != NULL) {
		ret->node_id = loser->node_id;
		loss.at = loser->left_at;
		loss.from = problem_host_name(s, loser->node_id);
		loss.lost_ns = lost_in(s, o, loser);
		ret->remedy = remedy_for_losers(s, o);
	} else if (o->loss != NULL &&
		   o->loss->at + FAILED_OVER_NS > s->env->now.wall_ns) {
		loss = *o->loss;
		ret->remedy = "these writes cannot be recovered; this problem "
			      "stays listed for a day";
	} else {
		return false;
	}
	ret->since = loss.at;
	ret->lost_ns = loss.lost_ns;
	ret->lost_on = loss.from;
	ret->is_event = true;
	ret->cause = arena_printf(
		s->a,
		"it failed over to a standby; up to %s of writes made on %s "
		"were lost%s",
		problem_seconds(s, loss.lost_ns), str_or(loss.from, ""),
		loser != NULL && o->loss != NULL
			? series_newer_text(s->homes, o, o->loss->as_of,
					    loser->epoch, s->a)
			: "");
	if (loser != NULL)
		add_earlier_losses(s, o, loser, ret);
	return true;
}
