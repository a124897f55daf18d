/* user.c - a user who upgrades and reboots; see rollout.h. */
#include "core/rollout/advance.h"
#include "test/sim/rollout/rollout.h"

#define STEP_S 45 /* the timeout of a reboot */
#define END_S 400

static const struct rollout *
find(struct world *w, int kind)
{
	return rollout_of(user_tables(w), kind);
}

/* ---- commands ------------------------------------------------------------ */

static void
upgrade_to(struct world *w, uint64_t build)
{
	user_send(w, OP_ROLLOUT_UPGRADE, NULL,
		  FORMAT(w,
			 "{\"Files\":[{\"Architecture\":\"%s\",\"Digest\":\"%"
			 "064d\"}"
			 "]}",
			 chance(w, 20) ? "aarch64" : "x86_64", (int)build));
}

static void
upgrade(struct world *w)
{
	upgrade_to(w, 1 + dice(w, dice(w, 2) == 0 ? BUILD_THIRD : BUILDS - 1));
}

static void
roll_back(struct world *w)
{
	user_send(w, OP_ROLLOUT_BACK, NULL, NULL);
}

/* After the faults, it reboots all hosts. */
static void
reboot(struct world *w)
{
	const char *name = w->hosts[dice(w, w->host_count)].name;
	const char *nodes = chance(w, 2) ? FORMAT(w, "\"%s\"", name) : "";
	const char *force = chance(w, 3) ? "false" : "true";

	user_send(w, OP_ROLLOUT_REBOOT, NULL,
		  FORMAT(w,
			 "{\"Nodes\":[%s],\"Force\":%s,\"IfRequired\":%s,"
			 "\"Timeout\":%d000000000}",
			 nodes, force, chance(w, 5) ? "true" : "false",
			 STEP_S));
}

static void
finish(struct world *w)
{
	const char *kind = ANY_OF(w, "upgrade", "reboot");

	(void)ask(admin_leader(w),
		  &(struct question){ OP_ROLLOUT_FINISH,
				      kind,
				      { { "force", "1" } },
				      .query_count = chance(w, 2) });
}

static void
inspect(struct world *w)
{
	user_send(w, OP_ROLLOUT_INSPECT, ANY_OF(w, "upgrade", "reboot"), NULL);
}

/* ---- at rest ------------------------------------------------------------- */

static const char *
text_of(struct world *w, const struct rollout *r)
{
	const char *text =
		FORMAT(w, "the %s", enum_name(&rollout_kind_names, r->kind));

	for (uint32_t i = 0; i < r->hosts.count; i++)
		text = FORMAT(w, "%s, %s %s (%s)", text, r->hosts.v[i].hostname,
			      enum_name(&host_step_names, r->hosts.v[i].step),
			      str_or(r->hosts.v[i].note, ""));
	return text;
}

/* An upgrade stays open for a node that is down. */
static bool
is_under_way(struct world *w, const struct rollout *r)
{
	for (uint32_t i = 0; rollout_has_work(r) && i < r->hosts.count; i++) {
		const struct rollout_host *h = &r->hosts.v[i];
		const struct node_object *n =
			state_get(user_tables(w), OBJECT_NODE, h->node_id);

		if (r->state == ROLLOUT_RUNNING ||
		    (h->step < HOST_DONE &&
		     (n == NULL || n->status.state != NODE_DOWN)))
			return true;
	}
	return false;
}

static const char *
rest(struct world *w)
{
	const bool is_open = rollout_has_work(find(w, ROLLOUT_UPGRADE));

	for (int kind = 1; kind < ROLLOUT_KIND_END; kind++) {
		const struct rollout *r = find(w, kind);

		if (is_under_way(w, r))
			return FORMAT(w, "at rest: no end of %s",
				      text_of(w, r));
		if (r == NULL || (r->is_finished && str_empty(r->failure)))
			continue;
		user_send(w, OP_ROLLOUT_FINISH,
			  enum_name(&rollout_kind_names, kind), NULL);
		return "a rollout cannot be finished";
	}
	for (int i = 0; i < w->host_count; i++) {
		const struct machine *m = &w->machines[i];

		if (w->hosts[i].old)
			return FORMAT(w, "at rest: h%d is not upgraded", i);
		if (m->running != m->installed || m->is_taken)
			return FORMAT(w,
				      "at rest: h%d runs build %d, and has %d",
				      i, m->running, m->installed);
		if ((m->records[ROLLOUT_UPGRADE].report.state != 0 &&
		     !is_open) ||
		    m->records[ROLLOUT_REBOOT].report.state != 0)
			return FORMAT(w, "at rest: h%d keeps its files", i);
	}
	return NULL;
}

/* ---- without faults ------------------------------------------------------ */

/* Returns NULL if the run has failed. */
static const struct rollout *
await_end(struct world *w, int kind)
{
	for (int s = 0; s < END_S && !w->failed; s++)
		if (user_wait(w, 1) && find(w, kind) != NULL &&
		    !is_under_way(w, find(w, kind)))
			return find(w, kind);
	world_fail(w, "result: a rollout does not end");
	return NULL;
}

static void
expect_builds(struct world *w, const enum build *want)
{
	const struct rollout *r = await_end(w, ROLLOUT_UPGRADE);

	for (int i = 0; r != NULL && i < w->host_count; i++)
		if (w->machines[i].installed != want[i] ||
		    w->machines[i].running != want[i])
			world_fail(w, "result: h%d lacks build %d after %s", i,
				   want[i], text_of(w, r));
}

static void
try_upgrade(struct world *w)
{
	const enum build to = (enum build)(1 + dice(w, BUILDS - 1));
	enum build had[HOSTS_MAX] = { 0 }, want[HOSTS_MAX] = { 0 };

	for (int i = 0; i < w->host_count; i++) {
		had[i] = want[i] = w->machines[i].installed;
		if (to < BUILD_EXITS && w->machines[i].facts.is_allowed)
			want[i] = to;
	}
	upgrade_to(w, to);
	expect_builds(w, want);
	if (w->failed || dice(w, 2) == 0)
		return;
	roll_back(w);
	expect_builds(w, had);
}

static int
availability_of(struct world *w, int i)
{
	const struct node_object *n = admin_node_of(w, &w->hosts[i]);

	return n != NULL ? n->spec.availability : 0;
}

/* A drain or an update keeps a task while its successor has no place. A forced
 * reboot ends it, and then rightly fails. */
static bool
has_kept_task(struct world *w)
{
	state_each (struct task, t, user_tables(w), OBJECT_TASK)
		if ((t->relieved != 0 ||
		     (t->stands_by && str_empty(t->node_id))) &&
		    task_is_wanted(t))
			return true;
	return false;
}

static void
try_reboot(struct world *w)
{
	uint64_t boots[HOSTS_MAX] = { 0 };
	int had[HOSTS_MAX] = { 0 };
	const struct rollout *r;

	for (int i = 0; i < w->host_count; i++) {
		const struct machine *m = &w->machines[i];

		boots[i] = m->boots +
			   (m->facts.is_allowed && m->facts.owns_machine);
		had[i] = availability_of(w, i);
	}
	reboot(w);
	r = await_end(w, ROLLOUT_REBOOT);
	for (int i = 0; r != NULL && i < w->host_count; i++)
		if (r->state != ROLLOUT_DONE ||
		    w->machines[i].boots != boots[i] ||
		    availability_of(w, i) != had[i])
			world_fail(w, "result: h%d is wrong after %s", i,
				   text_of(w, r));
}

static void
trial(struct world *w)
{
	if (dice(w, 2) == 0 || has_kept_task(w))
		try_upgrade(w);
	else
		try_reboot(w);
}

static const char *
upgrade_badly(struct world *w)
{
	if (!w->machines[0].facts.is_allowed)
		return NULL;
	upgrade_to(w, BUILD_EXITS + dice(w, BUILDS - BUILD_EXITS));
	return "upgrade";
}

static const struct incident incidents[] = {
	{ "rollout-stopped", upgrade_badly }, { 0 }
};

static void (*const commands[])(struct world *w) = {
	upgrade, upgrade, reboot,  reboot, roll_back,
	finish,	 finish,  inspect, NULL,
};

const struct model rollout_model = {
	.feature = WITH_ROLLOUTS,
	.init = machines_init,
	.commands = commands,
	.every_ms = 1500,
	.daemon_died = machine_daemon_died,
	.host_died = machine_host_died,
	.rest = rest,
	.trial = trial,
	.incidents = incidents,
};
