/* rollout_test.c - upgrades and reboots of whole nodes on imitated machines,
 * while leaders change and the power fails. */
#include "core/base/rand.h"
#include "core/manager/upgrade.h"
#include "core/rollout/advance.h"
#include "test/unit/core/node/asks.h"

#define MANAGERS 3
#define COUNT 7
#define TICK_MS 50
#define SEEDS T_TRIES(15)
#define HEX "0123456789abcdef"
#define FILES(machine)                                                         \
	"{\"Files\":[{\"Architecture\":\"" machine                             \
	"\",\"Digest\":\"" HEX HEX HEX HEX "\"}]}"

static struct machine {
	struct upkeep_report reports[2]; /* by kind */
	char ids[2][ID_LEN + 1];
	int job, kind; /* job: enum upkeep_verb, or 0 */
	bool is_new, wants_new, rejects_new;
	bool has_turn;
	uint64_t up_ms; /* 0: it stays as it is */
	unsigned boots, jobs;
	enum inhibition inhibition;
} machines[COUNT];
static char turns[256]; /* the hosts, as digits */

static size_t
leader(void)
{
	size_t i = 0;

	while (i < MANAGERS &&
	       (hosts[i].node == NULL || !node_is_leader(hosts[i].node)))
		i++;
	return i;
}

static const struct rollout *
current(enum rollout_kind kind)
{
	return leader() < MANAGERS
		       ? rollout_of(hosts[leader()].node->state, kind)
		       : NULL;
}

/* Only the workers of an upgrade may restart together. */
static void
begin_turn(size_t i, enum rollout_kind kind)
{
	for (size_t k = 0; k < COUNT; k++)
		if (k != i && machines[k].has_turn)
			OK(i >= MANAGERS && k >= MANAGERS &&
			   kind == ROLLOUT_UPGRADE &&
			   machines[k].kind == ROLLOUT_UPGRADE);
	machines[i].has_turn = true;
	OK(strlen(turns) + 1 < sizeof(turns));
	turns[strlen(turns)] = (char)('0' + i);
}

static void
on_job(struct host *h, const struct upkeep_order *o)
{
	struct machine *m = &machines[h - hosts];

	EQ(m->job, 0);
	m->job = o->verb;
	m->kind = o->kind;
	if (o->verb != UPKEEP_PREPARE)
		return;
	snprintf(m->ids[o->kind - 1], ID_LEN + 1, "%s", o->id);
	m->reports[o->kind - 1] =
		(struct upkeep_report){ o->kind, UPKEEP_READY,
					m->ids[o->kind - 1], o->attempt,
					.note = "broken" };
	if (o->kind != ROLLOUT_UPGRADE)
		return;
	m->wants_new = !o->goes_back;
	if (m->wants_new == m->is_new)
		m->reports[0].state = UPKEEP_DONE;
}

static void
restart(size_t i, struct upkeep_report *r)
{
	struct machine *m = &machines[i];

	EQ(r->state, UPKEEP_READY);
	begin_turn(i, r->kind);
	give(&hosts[i], &(struct event){ .type = EVENT_STOP });
	settle();
	down(i);
	m->up_ms =
		hosts_now.mono_ms + (r->kind == ROLLOUT_REBOOT ? 30000 : 200);
	m->boots += r->kind == ROLLOUT_REBOOT;
	if (r->kind == ROLLOUT_REBOOT)
		r->state = UPKEEP_DONE;
	else
		r->state = m->rejects_new ? UPKEEP_FAILED : UPKEEP_UNDER_WAY;
}

static void
do_job(size_t i)
{
	struct machine *m = &machines[i];
	struct upkeep_report *r = &m->reports[m->kind - 1];
	const int job = m->job;

	m->job = 0;
	m->jobs++;
	r->inhibition = m->inhibition;
	if (job == UPKEEP_RESTART && m->inhibition != INHIBITION_HELD) {
		restart(i, r);
		return;
	}
	if (job == UPKEEP_INSTALL) {
		EQ(r->state, UPKEEP_UNDER_WAY);
		r->state = UPKEEP_DONE;
		m->is_new = m->wants_new;
		m->has_turn = false;
	}
	r->is_guarded = job == UPKEEP_INSTALL;
	if (job == UPKEEP_FORGET)
		*r = (struct upkeep_report){ 0 };
	give(&hosts[i], &(struct event){ EVENT_UPKEEP,
					 .upkeep = &(struct upkeep_reports){
						 .all = { m->reports, 2 } } });
}

static void
boot(size_t i)
{
	struct machine *m = &machines[i];
	const struct upkeep_reports reports = { .all = { m->reports, 2 } };
	struct stored stored;
	struct node_config c = config_of(&hosts[i], &stored);

	c.upkeep = &reports;
	m->up_ms = 0;
	m->has_turn = m->reports[0].state == UPKEEP_UNDER_WAY;
	up_with(i, &c);
}

static void
cut_power(size_t i)
{
	struct machine *m = &machines[i];

	down(i);
	m->job = 0;
	if (m->reports[0].state == UPKEEP_UNDER_WAY)
		m->reports[0].state = UPKEEP_READY;
}

static void
live(uint64_t ms)
{
	for (uint64_t at = 0; at < ms; at += TICK_MS) {
		pass(TICK_MS);
		for (size_t i = 0; i < COUNT; i++)
			if (machines[i].job != 0)
				do_job(i);
			else if (machines[i].up_ms != 0 &&
				 machines[i].up_ms <= hosts_now.mono_ms)
				boot(i);
	}
}

static const struct rollout *
await_end(enum rollout_kind kind)
{
	for (int i = 0;
	     current(kind) == NULL || rollout_has_work(current(kind)); i++) {
		OK(i < 1000);
		live(1000);
	}
	return current(kind);
}

static size_t
count_new(void)
{
	size_t count = 0;

	for (size_t i = 0; i < COUNT; i++)
		count += machines[i].is_new;
	return count;
}

static void
begin(void)
{
	memset(machines, 0, sizeof(machines));
	memset(turns, 0, sizeof(turns));
	hosts_description.engine.version = "0.7.0";
	hosts_upkeep = on_job;
	hosts_begin(COUNT);
	init(0);
	for (size_t i = 1; i < COUNT; i++) {
		join(i, 0, i < MANAGERS);
		pass(3000);
	}
}

static int
post(enum op op, const char *target, const char *body)
{
	OK(leader() < MANAGERS);
	return ask(leader(), op, target, body, NULL)->status;
}

static void
upgrade(void)
{
	EQ(post(OP_ROLLOUT_UPGRADE, NULL, FILES("x86_64")), 200);
}

/* Hands the leadership on, or cuts the power of the leader or any host. */
static void
disturb(uint64_t *seed, uint64_t pause_ms)
{
	for (int round = 0; round < 8; round++) {
		const uint64_t what = rand_next(seed) % 3;
		size_t i;

		live(rand_next(seed) % pause_ms);
		i = what == 0 ? rand_next(seed) % COUNT : leader();
		if (hosts[i].node == NULL)
			continue;
		if (what == 1 && i < MANAGERS) {
			(void)raft_transfer(hosts[i].node->raft, 0);
			continue;
		}
		cut_power(i);
		machines[i].up_ms = hosts_now.mono_ms + rand_next(seed) % 3000;
	}
	live(5000);
}

T(a_worker_goes_first_and_the_leader_after_the_other_managers)
{
	begin();
	EQ(post(OP_ROLLOUT_UPGRADE, NULL, FILES("aarch64")), 400);
	upgrade();
	EQ(post(OP_ROLLOUT_REBOOT, NULL, "{}"), 409);
	EQ(post(OP_ROLLOUT_FINISH, "upgrade", NULL), 409);
	EQ(await_end(ROLLOUT_UPGRADE)->state, ROLLOUT_DONE);
	EQ(strlen(turns), COUNT);
	OK(turns[0] >= '3' && turns[1] < '3' && turns[2] < '3');
	EQ(turns[3], '0');
	EQ(features_deadline(hosts[leader()].node), UINT64_MAX);
	EQ(post(OP_ROLLOUT_FINISH, "upgrade", NULL), 200);
	EQ(post(OP_ROLLOUT_BACK, NULL, NULL), 409);
	live(1000);
	for (size_t i = 0; i < COUNT; i++)
		EQ(machines[i].reports[0].state, 0);
	hosts_end();
}

T(a_failure_stops_it_also_for_the_next_leader)
{
	begin();
	machines[1].rejects_new = machines[2].rejects_new = true;
	upgrade();
	EQ(await_end(ROLLOUT_UPGRADE)->state, ROLLOUT_STOPPED);
	disturb(&(uint64_t){ 1 }, 3000);
	live(20000);
	EQ(strlen(turns), 2);
	OK(says(ask(0, OP_SWARM_PROBLEMS, NULL, NULL, NULL),
		"rollout-stopped"));
	EQ(post(OP_ROLLOUT_BACK, NULL, NULL), 200);
	OK(await_end(ROLLOUT_UPGRADE)->is_finished);
	EQ(count_new(), 0);
	EQ(strlen(turns), 3);
	hosts_end();
}

T(a_host_that_goes_back_later_stops_it)
{
	begin();
	upgrade();
	EQ(await_end(ROLLOUT_UPGRADE)->state, ROLLOUT_DONE);
	cut_power(4);
	machines[4].reports[0].state = UPKEEP_FAILED;
	boot(4);
	live(5000);
	EQ(current(ROLLOUT_UPGRADE)->state, ROLLOUT_STOPPED);
	EQ(features_deadline(hosts[leader()].node), UINT64_MAX);
	hosts_end();
}

T(no_host_goes_back_after_finish_while_another_has_to_follow)
{
	begin();
	cut_power(6);
	upgrade();
	live(120000);
	OK(machines[0].reports[0].is_guarded);
	EQ(post(OP_ROLLOUT_FINISH, "upgrade", NULL), 200);
	live(1000);
	for (size_t i = 0; i < 6; i++)
		OK(machines[i].reports[0].state == UPKEEP_DONE &&
		   !machines[i].reports[0].is_guarded);
	hosts_end();
}

T(no_manager_restarts_while_another_is_down)
{
	static const enum op ops[] = { OP_ROLLOUT_UPGRADE, OP_ROLLOUT_REBOOT };

	for (int kind = 1; kind < ROLLOUT_KIND_END; kind++) {
		begin();
		EQ(post(ops[kind - 1], NULL, FILES("x86_64")), 200);
		live(500);
		cut_power(2);
		live(300000);
		EQ(strcspn(turns, "012"), strlen(turns));
		boot(2);
		EQ(await_end(kind)->state, ROLLOUT_DONE);
		OK(strchr(turns, '0') != NULL);
		hosts_end();
	}
}

T(a_host_that_was_off_follows_but_not_during_a_reboot)
{
	begin();
	cut_power(6);
	upgrade();
	live(100000);
	EQ(count_new(), COUNT - 1);
	EQ(post(OP_ROLLOUT_FINISH, "upgrade", NULL), 200);
	live(1000000);
	EQ(post(OP_ROLLOUT_REBOOT, NULL, "{}"), 200);
	live(10000);
	boot(6);
	EQ(await_end(ROLLOUT_REBOOT)->state, ROLLOUT_DONE);
	EQ(count_new(), COUNT);
	hosts_end();
}

T(a_rollback_may_come_at_any_time)
{
	for (uint64_t ms = 0; ms < 7000; ms += 450) {
		begin();
		upgrade();
		live(ms);
		while (leader() == MANAGERS)
			live(TICK_MS);
		EQ(post(OP_ROLLOUT_BACK, NULL, NULL), 200);
		EQ(await_end(ROLLOUT_UPGRADE)->state, ROLLOUT_DONE);
		EQ(count_new(), 0);
		hosts_end();
	}
}

T(upgrades_survive_leaders_and_power_cuts)
{
	for (uint64_t seed = 0; seed < SEEDS; seed++) {
		begin();
		upgrade();
		disturb(&(uint64_t){ seed }, 4000);
		EQ(await_end(ROLLOUT_UPGRADE)->state, ROLLOUT_DONE);
		EQ(count_new(), COUNT);
		hosts_end();
	}
}

T_LONG(each_host_reboots_once_whoever_leads)
{
	for (uint64_t seed = 0; seed < SEEDS; seed++) {
		begin();
		EQ(post(OP_ROLLOUT_REBOOT, NULL, "{}"), 200);
		disturb(&(uint64_t){ seed }, 60000);
		EQ(await_end(ROLLOUT_REBOOT)->state, ROLLOUT_DONE);
		for (size_t i = 0; i < COUNT; i++) {
			EQ(machines[i].boots, 1);
			EQ(node_at(leader(), i)->spec.availability,
			   NODE_ACTIVE);
		}
		hosts_end();
	}
}

T(an_inhibitor_lock_delays_the_drain_and_the_reboot)
{
	struct machine *m = &machines[COUNT - 1];
	const struct rollout_host *h;
	char body[64];

	begin();
	m->inhibition = INHIBITION_HELD;
	snprintf(body, sizeof(body), "{\"Nodes\":[\"%s\"]}",
		 node_at(0, COUNT - 1)->head.id);
	EQ(post(OP_ROLLOUT_REBOOT, NULL, body), 200);
	live(60000);
	h = &current(ROLLOUT_REBOOT)->hosts.v[0];
	OK(h->step == HOST_READY && strstr(h->note, "systemd-inhibit"));
	EQ(node_at(0, COUNT - 1)->spec.availability, NODE_ACTIVE);
	m->inhibition = INHIBITION_NONE;
	while (m->reports[1].inhibition != INHIBITION_NONE && m->jobs < 100)
		live(TICK_MS);
	m->inhibition = INHIBITION_HELD; /* again, during the drain */
	live(60000);
	h = &current(ROLLOUT_REBOOT)->hosts.v[0];
	OK(h->step == HOST_RESTARTING && strstr(h->note, "systemd-inhibit"));
	OK(m->boots == 0 && m->jobs < 30);
	m->inhibition = INHIBITION_NONE;
	EQ(await_end(ROLLOUT_REBOOT)->state, ROLLOUT_DONE);
	EQ(m->boots, 1);
	hosts_end();
}

T(a_cancelled_reboot_ends_its_drain)
{
	begin();
	EQ(post(OP_ROLLOUT_REBOOT, NULL, "{}"), 200);
	live(5000);
	EQ(ask(0, OP_ROLLOUT_FINISH, "reboot", NULL, "force=1")->status, 200);
	live(100000);
	EQ(strlen(turns), 1);
	EQ(node_at(0, turns[0] - '0')->spec.availability, NODE_ACTIVE);
	hosts_end();
}

T(no_upgrade_begins_while_a_node_has_an_older_release)
{
	struct answer *a;

	begin();
	hosts_description.engine.version = "0.6.0";
	down(COUNT - 1);
	up(COUNT - 1);
	pass(3000);
	a = ask(leader(), OP_ROLLOUT_UPGRADE, NULL, FILES("x86_64"), NULL);
	EQ(a->status, 409);
	OK(says(a, "has swarm 0.6.0") && says(a, "first upgrade to 0.7.0"));
	OK(current(ROLLOUT_UPGRADE) == NULL);
	hosts_end();
}

T(new_features_wait_for_the_finish)
{
	struct state *s = state_new(0);
	struct rollout *r = object_new(OBJECT_ROLLOUT);

	r->head.id = "u";
	r->head.made = r->head.version.index = 1;
	r->kind = ROLLOUT_UPGRADE;
	r->from = "0.7.0";
	state_load(s, r);
	OK(!upgrade_allows(s, RELEASE_THIS));
	r->is_finished = true;
	OK(upgrade_allows(s, RELEASE_THIS));
	state_free(s);
}
