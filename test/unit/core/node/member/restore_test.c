/* restore_test.c - a cluster comes back from a backup, and is on hold. The
 * backups of these hosts are not sealed. */
#include "core/api/state_backup.h"
#include "core/model/stack/stack_undo.h"
#include "test/unit/core/node/asks.h"

#define KEY "{\"Key\":\"SWMREC-1-AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA\"}"
#define WEB                                                                    \
	"{\"Name\":\"web\",\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":"    \
	"\"i\"}}}"

static const char *saved;
static char restore_body[100];

static void
take_backup(void)
{
	owned(arena_fini) struct arena a = { 0 };
	owned(buf_fini) struct buf content = { 0 };
	char digest[BACKUP_DIGEST_LEN + 1];
	struct backup_data d = { 0 };
	struct err e;

	saved = buf_cstr(&ask(0, OP_BACKUP_CREATE, NULL, NULL, NULL)->body);
	EQ(model_json_read(&backup_data_type, saved, strlen(saved), &a, &d, &e),
	   0);
	buf_put(&content, d.data.p, d.data.len);
	backup_digest(&content, digest);
	snprintf(restore_body, sizeof(restore_body), "{\"Restore\":\"%s\"}",
		 digest);
}

/* Host 0 is a cluster with a service, and has a backup. */
static void
back_up(size_t host_count)
{
	hosts_description.engine.version = release_name(RELEASE_THIS);
	hosts_begin(host_count);
	init(0);
	EQ(ask(0, OP_SERVICE_CREATE, NULL, WEB, NULL)->status, 201);
	EQ(ask(0, OP_BACKUP_KEY_SET, NULL, KEY, NULL)->status, 200);
	pass(1000);
	take_backup();
}

static int
restore_on(size_t i)
{
	const struct answer *a;

	EQ(ask(i, OP_BACKUP_UPLOAD, NULL, saved, NULL)->status, 200);
	a = ask(i, OP_SWARM_INIT, NULL, restore_body, NULL);
	pass(6000);
	return a->status;
}

static size_t
tasks_at(size_t i)
{
	return state_count(node_state(hosts[i].node), OBJECT_TASK);
}

T(a_restored_cluster_is_migrated_while_it_is_on_hold)
{
	struct tx tx = { 0 };
	struct stack_undo *old = object_new(OBJECT_STACK);
	struct err e;

	back_up(2);
	old->head.id = old->name = "0000000000000000000000000";
	tx_put(&tx, old, TX_ANY);
	EQ(change_propose_own(hosts[0].node, &tx, &e), 0);
	EQ(ask(0, OP_SERVICE_REMOVE, "web", NULL, NULL)->status, 200);
	EQ(state_count(node_state(hosts[0].node), OBJECT_STACK), 1);
	take_backup();
	down(0);
	EQ(restore_on(1), 200);
	OK(hold_is_on(node_state(hosts[1].node)));
	EQ(state_count(node_state(hosts[1].node), OBJECT_STACK), 0);
	hosts_end();
}

T(the_hold_outlasts_restarts_and_leaders)
{
	back_up(4);
	down(0);
	EQ(restore_on(1), 200);
	down(1);
	up(1);
	pass(3000);
	for (size_t i = 2; i < 4; i++) {
		join(i, 1, true);
		pass(3000);
	}
	down(1);
	pass(120000);
	EQ(tasks_at(2), 1);
	EQ(ask(2, OP_HOLD_END, NULL, NULL, NULL)->status, 200);
	pass(20000);
	EQ(tasks_at(2), 2);
	EQ(agent_count(hosts[2].node->agent).all +
		   agent_count(hosts[3].node->agent).all,
	   1);
	EQ(ask(2, OP_HOLD_END, NULL, NULL, NULL)->status, 404);
	hosts_end();
}

T(a_second_restore_is_ahead_of_the_first)
{
	uint64_t index, term, forces;

	back_up(3);
	down(0);
	EQ(restore_on(1), 200);
	EQ(ask(1, OP_HOLD_END, NULL, NULL, NULL)->status, 200);
	pass(20000);
	index = hosts[1].node->disk.applied;
	term = raft_term(hosts[1].node->raft);
	forces = cluster_at(1)->forces;
	down(1);
	EQ(restore_on(2), 200);
	OK(cluster_at(2)->head.version.index > index);
	OK(raft_term(hosts[2].node->raft) > term);
	OK(cluster_at(2)->forces > forces);
	hosts_end();
}

T(an_upload_must_be_whole_and_recent)
{
	back_up(2);
	down(0);
	EQ(ask(1, OP_BACKUP_UPLOAD, NULL, "{\"Offset\":1}", NULL)->status, 400);
	EQ(ask(1, OP_BACKUP_UPLOAD, NULL, "{\"Data\":\"AAAA\"}", NULL)->status,
	   200);
	EQ(ask(1, OP_SWARM_INIT, NULL, restore_body, NULL)->status, 400);
	EQ(ask(1, OP_BACKUP_UPLOAD, NULL, saved, NULL)->status, 200);
	pass(61000);
	EQ(ask(1, OP_SWARM_INIT, NULL, restore_body, NULL)->status, 400);
	EQ(restore_on(1), 200);
	EQ(ask(1, OP_BACKUP_UPLOAD, NULL, saved, NULL)->status, 503);
	hosts_end();
}

T(a_backup_that_needs_a_later_release_is_refused)
{
	const struct backup_head head = { .version = "9.0.0", .needs = 99 };
	owned(buf_fini) struct buf content = { 0 };
	struct backup b;
	struct err e;

	back_up(1);
	EQ(backup_pack(&head, node_state(hosts[0].node), &content, &e), 0);
	OK(backup_unpack(&content, 1, &b, &e) < 0);
	OK(strstr(e.msg, "install swarm 9.0.0") != NULL);
	hosts_end();
}
