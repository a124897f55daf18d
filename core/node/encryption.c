/* encryption.c - see encryption.h. */
#include "core/node/encryption.h"

#include <errno.h>
#include <stdio.h>

#include "core/api/state_backup.h"
#include "core/base/str.h"
#include "core/manager/traffic.h"
#include "core/manager/upgrade.h"
#include "core/model/host/encryption.h"
#include "core/node/node_impl.h"
#include "core/node/request/doctor.h"

/* How long a result answers joins. A user may fix a failure quickly. */
#define PASS_VALID_MS 30000
#define FAILURE_VALID_MS 2000
/* Between two looks at the tables. Heartbeats cause the steps. */
#define LOOK_MS 2000
#define RETRY_MS (5 * 60000)
#define TRIALS_MAX 2

static void
start_test(struct node *n, bool is_for_switch)
{
	struct node_encryption *x = &n->encryption;

	if (x->is_testing)
		return;
	x->is_testing = true;
	x->test_is_for_switch = is_for_switch;
	x->valid_until_ms = 0;
	x->node_count = state_count(n->state, OBJECT_NODE);
	doctor_test_encryption(n);
}

/* ---- joins --------------------------------------------------------------- */

static bool
has_result(const struct node *n)
{
	return n->now.mono_ms < n->encryption.valid_until_ms &&
	       n->encryption.node_count == state_count(n->state, OBJECT_NODE);
}

int
encryption_admit(struct node *n, const struct enroll_body *b, const char *addr,
		 struct err *e)
{
	const struct traffic_join needs =
		traffic_join_needs(n->state, addr, b->witness);

	if (needs.bypass != NULL)
		return err_set(e, -EPERM,
			       "the service %.64s uses the host's network, so "
			       "with this host its requests would travel "
			       "between public addresses "
			       "unencrypted: " TRAFFIC_BYPASS_REMEDY,
			       needs.bypass->spec.name);
	if (needs.of_others && !has_result(n))
		start_test(n, false);
	/* An older host cannot test itself. If it cannot encrypt, it has no
	 * traffic, which is a problem. */
	if (needs.of_newcomer && !b->can_encrypt &&
	    release_of_version(b->version) >= RELEASE_0_8)
		return err_set(e, -ENOKEY,
			       "this host must test its encryption");
	if (!needs.of_others)
		return 0;
	if (!has_result(n))
		return err_set(e, -EAGAIN,
			       "the cluster is still testing whether its hosts "
			       "can encrypt their traffic: try again");
	if (n->encryption.obstacle[0] == '\0')
		return 0;
	return err_set(e, -EPERM,
		       "with this host, the cluster must encrypt its traffic, "
		       "but %.220s. For the fix, run \"swarm doctor "
		       "--encryption\" on a manager. To send all traffic "
		       "between hosts unencrypted instead, run "
		       "\"" ENCRYPTION_OPT_OUT "\" there",
		       n->encryption.obstacle);
}

/* ---- the switch ---------------------------------------------------------- */

/* If the change fails, a later step finds the same work again. */
static void
store(struct node *n, struct cluster *to)
{
	struct tx tx = { .wall_ns = n->now.wall_ns };
	struct err ignored;

	tx_put(&tx, to, to->head.version.index);
	(void)change_propose_own(n, &tx, &ignored);
	n->encryption.failed_trials = 0;
}

static struct cluster *
without_progress(const struct cluster *c)
{
	struct cluster *to = object_clone(c);

	encryption_end_switch(to);
	return to;
}

/* A node that is down could not be tested. */
static bool
may_switch(const struct state *s)
{
	struct err ignored;

	if (!traffic_is_inherited(s) || hold_is_on(s) ||
	    state_cluster(s)->encryption_was_undone ||
	    upgrade_check(s, RELEASE_0_8, &ignored) < 0)
		return false;
	state_each (struct node_object, o, s, OBJECT_NODE)
		if (o->status.state != NODE_READY)
			return false;
	return true;
}

static void
end_trial(struct node *n, const struct cluster *c, const char *obstacle)
{
	struct cluster *to;

	if (obstacle != NULL && ++n->encryption.failed_trials < TRIALS_MAX) {
		n->encryption.look_ms = 0;
		return;
	}
	to = without_progress(c);
	if (obstacle != NULL) {
		encryption_set(to, NULL);
		to->encryption_was_undone = true;
		to->encryption_obstacle =
			arena_strdup(object_arena(to), obstacle);
	}
	store(n, to);
}

static void
begin_trial(struct node *n, const struct cluster *c)
{
	struct cluster *to = without_progress(c);

	encryption_set(to, "auto");
	to->encryption_is_on_trial = true;
	store(n, to);
}

static void
postpone(struct node *n, const struct cluster *c, const char *obstacle)
{
	struct cluster *to;

	n->encryption.retry_ms = n->now.mono_ms + RETRY_MS;
	if (str_eq(c->encryption_obstacle, obstacle))
		return;
	to = object_clone(c);
	to->encryption_obstacle = arena_strdup(object_arena(to), obstacle);
	store(n, to);
}

void
encryption_on_test(struct node *n, const char *obstacle)
{
	struct node_encryption *x = &n->encryption;
	const struct cluster *c = state_cluster(n->state);

	x->is_testing = false;
	snprintf(x->obstacle, sizeof(x->obstacle), "%s", str_or(obstacle, ""));
	x->valid_until_ms =
		n->now.mono_ms +
		(obstacle == NULL ? PASS_VALID_MS : FAILURE_VALID_MS);
	x->look_ms = n->now.mono_ms + LOOK_MS;
	if (!x->test_is_for_switch || n->controllers == NULL)
		return;
	if (c->encryption_is_on_trial)
		end_trial(n, c, obstacle);
	else if (!may_switch(n->state) || !has_result(n))
		return;
	else if (obstacle == NULL)
		begin_trial(n, c);
	else
		postpone(n, c, obstacle);
}

void
encryption_step(struct node *n)
{
	struct node_encryption *x = &n->encryption;
	const struct cluster *c;

	if (n->controllers == NULL || n->now.mono_ms < x->look_ms ||
	    x->is_testing || n->changes.open > 0)
		return;
	x->look_ms = n->now.mono_ms + LOOK_MS;
	c = state_cluster(n->state);
	if (c == NULL)
		return;
	if (c->encryption_is_on_trial ||
	    (n->now.mono_ms >= x->retry_ms && may_switch(n->state)))
		start_test(n, true);
	else if (!str_empty(c->encryption_obstacle) &&
		 !traffic_is_inherited(n->state))
		store(n, without_progress(c)); /* it has become private */
}

void
encryption_lost(struct node *n)
{
	n->encryption = (struct node_encryption){ 0 };
}
