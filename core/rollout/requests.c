/* requests.c - begins, turns back and ends upgrades and reboots. */
#include <stdlib.h>
#include <string.h>

#include "core/api/control_impl.h"
#include "core/api/state_backup.h"
#include "core/base/id.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/naming.h"
#include "core/rollout/advance_impl.h"
#include "core/rollout/rollouts.h"

#define TIMEOUT_MAX_NS (86400 * NS_PER_S)
#define DIGEST_LEN 64

static const struct rollout *
find(struct control *c, const char *kind)
{
	const struct rollout *r =
		state_named(c->env->state, OBJECT_ROLLOUT, kind);

	if (r == NULL)
		control_error(c->ret, 404,
			      "this cluster has no record of any %.20s", kind);
	return r;
}

static void
control_rollout_inspect(struct control *c)
{
	const struct rollout *r = find(c, c->r->target);

	if (r != NULL)
		control_reply_object(c, &rollout_type, r);
}

/* ---- a new attempt ------------------------------------------------------- */

static bool
is_under_way(const struct rollout *r)
{
	return r != NULL &&
	       (r->state == ROLLOUT_RUNNING ||
		(r->kind == ROLLOUT_REBOOT && rollout_has_work(r)));
}

static bool
may_begin(struct control *c)
{
	const struct state *s = c->env->state;

	if (hold_is_on(s))
		return control_refuse(
			c, 409,
			"the cluster is on hold: first run \"swarm "
			"update --resume\"");
	if (is_under_way(rollout_of(s, ROLLOUT_UPGRADE)))
		return control_refuse(c, 409,
				      "an upgrade is in progress: see \"swarm "
				      "upgrade status\"");
	if (is_under_way(rollout_of(s, ROLLOUT_REBOOT)))
		return control_refuse(c, 409,
				      "a reboot is in progress: see \"swarm "
				      "node reboot --status\"");
	return true;
}

static bool
read_spec(struct control *c, int64_t usual_ns, struct rollout_spec *ret)
{
	if (!control_body(c, &rollout_spec_type, ret))
		return false;
	if (ret->timeout_ns == 0)
		ret->timeout_ns = usual_ns;
	if (ret->timeout_ns < 3 * NS_PER_S || ret->timeout_ns > TIMEOUT_MAX_NS)
		return control_refuse(c, 400,
				      "the timeout must be from 3s to 24h");
	return may_begin(c);
}

static int
by_name(const void *x, const void *y)
{
	const struct rollout_host *a = x, *b = y;
	const int r = str_cmp_natural(a->hostname, b->hostname);

	return r != 0 ? r : strcmp(a->node_id, b->node_id);
}

static void
list_hosts(const struct state *s, struct rollout *r)
{
	const struct object_span all = state_all(s, OBJECT_NODE);
	struct arena *a = object_arena(r);

	r->hosts.v = arena_array(a, all.count + 1, sizeof(*r->hosts.v));
	r->hosts.count = 0;
	for (size_t i = 0; i < all.count; i++) {
		const struct node_object *n = all.v[i];
		const char *version = n->description.engine.version;

		if (r->spec.nodes.count > 0 &&
		    !strings_has(&r->spec.nodes, n->head.id))
			continue;
		r->hosts.v[r->hosts.count++] =
			(struct rollout_host){ arena_strdup(a, n->head.id),
					       arena_strdup(a, node_name(n)),
					       .step = HOST_PREPARING };
		if (!str_empty(version) &&
		    str_cmp_natural(version, str_or(r->from, version)) <= 0)
			r->from = arena_strdup(a, version);
	}
	qsort(r->hosts.v, r->hosts.count, sizeof(*r->hosts.v), by_name);
}

/* An upgrade keeps its ID until it is finished, and the hosts keep the program
 * that they had when they first saw that ID. */
static struct rollout *
begin(struct control *c, enum rollout_kind kind,
      const struct rollout_spec *spec)
{
	const struct rollout *old = rollout_of(c->env->state, kind);
	const bool continues = old != NULL && !old->is_finished;
	struct rollout *r =
		continues ? object_clone(old) : object_new(OBJECT_ROLLOUT);
	char id[ID_LEN + 1];

	if (!continues) {
		id_make(c->env->rand_state, id);
		r->head.id = arena_strdup(object_arena(r), id);
	}
	if (!continues && old != NULL)
		tx_delete(&c->ret->tx, OBJECT_ROLLOUT, old->head.id,
			  TX_PRESENT);
	r->kind = kind;
	r->state = ROLLOUT_RUNNING;
	r->attempt++;
	r->moves++;
	r->goes_back = false;
	r->failure = NULL;
	model_copy(&rollout_spec_type, spec, object_arena(r), &r->spec);
	list_hosts(c->env->state, r);
	tx_put(&c->ret->tx, r, continues ? old->head.version.index : TX_ABSENT);
	control_propose(c, 200, "");
	return r;
}

/* ---- upgrades ------------------------------------------------------------ */

static bool
files_are_fine(struct control *c, const struct rollout_spec *spec)
{
	const struct object_span nodes = state_all(c->env->state, OBJECT_NODE);

	if (spec->files.count == 0 || spec->files.count > ROLLOUT_FILES_MAX ||
	    spec->nodes.count > 0)
		return control_refuse(c, 400,
				      "an upgrade takes one file for each "
				      "architecture, and no nodes");
	for (uint32_t i = 0; i < spec->files.count; i++) {
		const char *digest = str_or(spec->files.v[i].digest, "");

		if (strlen(digest) != DIGEST_LEN ||
		    strspn(digest, "0123456789abcdef") != DIGEST_LEN)
			return control_refuse(
				c, 400,
				"invalid digest: expected 64 hex digits");
	}
	for (size_t i = 0; i < nodes.count; i++) {
		const struct node_object *n = nodes.v[i];
		const char *machine = n->description.platform.architecture;

		if (!str_empty(machine) &&
		    rollout_digest_for(spec, machine) == NULL)
			return control_refuse(
				c, 400,
				arena_printf(c->a,
					     "none of the files matches the "
					     "architecture of %s: add the one "
					     "for %s",
					     node_name(n), machine));
	}
	return true;
}

/* Otherwise a rollback would skip a release that has run on all hosts. */
static bool
may_follow(struct control *c, const struct rollout_spec *spec)
{
	const struct rollout *old = rollout_of(c->env->state, ROLLOUT_UPGRADE);

	if (old == NULL || old->is_finished || old->state != ROLLOUT_DONE)
		return true;
	for (uint32_t i = 0; i < old->spec.files.count; i++) {
		const struct rollout_file *f = &old->spec.files.v[i];

		if (!str_eq(f->digest, rollout_digest_for(spec, f->machine)))
			return control_refuse(
				c, 409,
				"the last upgrade is not finalized: first run "
				"\"swarm upgrade finish\" or \"swarm upgrade "
				"rollback\"");
	}
	return true;
}

/* A node that has been down since releases were skipped still has an old
 * version. The upgrade would count as beginning at that version. */
static bool
nodes_are_adjacent(struct control *c)
{
	struct err e;

	state_each (struct node_object, n, c->env->state, OBJECT_NODE)
		if (release_require_adjacent(node_name(n),
					     n->description.engine.version,
					     &e) < 0)
			return control_refuse(c, 409, e.msg);
	return true;
}

/* A client tries with "dry-run" before it sends the files. */
static void
control_rollout_upgrade(struct control *c)
{
	struct rollout_spec spec;

	if (!read_spec(c, ROLLOUT_TRIAL_NS, &spec) || !nodes_are_adjacent(c) ||
	    !files_are_fine(c, &spec) || !may_follow(c, &spec))
		return;
	if (c->r->params.dry_run)
		control_reply_text(c, "");
	else
		(void)begin(c, ROLLOUT_UPGRADE, &spec);
}

static void
control_rollout_back(struct control *c)
{
	const struct rollout *r = find(c, "upgrade");

	if (r == NULL)
		return;
	if (r->is_finished)
		control_error(c->ret, 409,
			      "the last upgrade was %s: to install another "
			      "version, pass its files to \"swarm upgrade\"",
			      r->goes_back ? "rolled back" : "finished");
	else if (r->state == ROLLOUT_RUNNING || may_begin(c))
		begin(c, ROLLOUT_UPGRADE, &r->spec)->goes_back = true;
}

/* Returns false if there is nothing to accept. */
static bool
accept_changes(struct control *c)
{
	const size_t before = c->ret->tx.count;

	if (!str_eq(c->r->target, "upgrade") || !c->r->params.accept_changes)
		return false;
	state_each (struct node_object, n, c->env->state, OBJECT_NODE) {
		struct node_object *to;

		if (str_empty(n->upgraded_from))
			continue;
		to = object_clone(n);
		to->upgraded_from = NULL;
		tx_put(&c->ret->tx, to, n->head.version.index);
	}
	return c->ret->tx.count > before;
}

/* An upgrade by hand has no object. */
static void
control_rollout_finish(struct control *c)
{
	const struct rollout *old;
	struct rollout *r;

	if (rollout_of(c->env->state, ROLLOUT_UPGRADE) == NULL &&
	    accept_changes(c)) {
		control_propose(c, 200, "");
		return;
	}
	old = find(c, c->r->target);
	if (old == NULL)
		return;
	if (old->state == ROLLOUT_RUNNING && !c->r->params.force) {
		control_error(c->ret, 409,
			      "the %s is in progress: wait for it, or stop it "
			      "with --force",
			      c->r->target);
		return;
	}
	(void)accept_changes(c); /* there may be none */
	r = object_clone(old);
	r->is_finished = true;
	r->failure = NULL;
	if (r->state == ROLLOUT_RUNNING)
		r->state = ROLLOUT_STOPPED;
	tx_put(&c->ret->tx, r, old->head.version.index);
	control_propose(c, 200, "");
}

/* ---- reboots ------------------------------------------------------------- */

static bool
keeps_majority(struct control *c, const struct rollout_spec *spec)
{
	const struct rollout r = { .kind = ROLLOUT_REBOOT, .spec = *spec };

	for (size_t i = 0; i < c->env->member_count; i++) {
		const char *id = c->env->members[i].node_id;
		const char *why = rollout_majority_needs(c->env, &r, id, c->a);

		if (why == NULL ||
		    (spec->nodes.count > 0 && !strings_has(&spec->nodes, id)))
			continue;
		control_error(
			c->ret, 409, "%s cannot reboot, because %s; %s",
			node_name(state_get(c->env->state, OBJECT_NODE, id)),
			why,
			c->env->member_count < 3
				? "with --force, the cluster has no leader "
				  "during the reboot"
				: "first bring the other managers back");
		return false;
	}
	return true;
}

static void
control_rollout_reboot(struct control *c)
{
	struct rollout_spec spec;

	if (!read_spec(c, ROLLOUT_TIMEOUT_NS, &spec))
		return;
	spec.files.count = 0;
	for (uint32_t i = 0; i < spec.nodes.count; i++) {
		const struct node_object *n = control_find(
			c, OBJECT_NODE, str_or(spec.nodes.v[i], ""));

		if (n == NULL)
			return;
		if (n->status.state == NODE_DOWN) {
			control_error(c->ret, 409,
				      "%s is down, so it cannot be rebooted",
				      node_name(n));
			return;
		}
		spec.nodes.v[i] = n->head.id;
	}
	if (keeps_majority(c, &spec))
		(void)begin(c, ROLLOUT_REBOOT, &spec);
}

const struct control_handler rollout_handlers[] = {
	{ OP_ROLLOUT_INSPECT, control_rollout_inspect },
	{ OP_ROLLOUT_UPGRADE, control_rollout_upgrade },
	{ OP_ROLLOUT_BACK, control_rollout_back },
	{ OP_ROLLOUT_REBOOT, control_rollout_reboot },
	{ OP_ROLLOUT_FINISH, control_rollout_finish },
	{ 0 },
};
