/* migrate_test.c - a new leader applies the migrations before anything else. */
#include "core/history/history.h"
#include "core/migration/migration.h"
#include "test/unit/core/node/asks.h"

#define WEB                                                                    \
	"{\"Name\":\"web\",\"Labels\":{\"" STACK_LABEL "\":\"shop\"},"         \
	"\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"i\"}}}"

static void
begin(void)
{
	hosts_begin(3);
	EQ(init(0)->status, 200);
	for (size_t i = 1; i < 3; i++) {
		join(i, 0, true);
		pass(3000);
	}
}

static void
add_notes(struct tx *tx, int number, const char *stack)
{
	struct stack_undo *u = object_new(OBJECT_STACK);

	u->head.id = arena_printf(object_arena(u), "%025d", number);
	u->name = stack ?: u->head.id;
	tx_put(tx, u, TX_ABSENT);
}

static void
store_and_stop_leader(struct tx *tx)
{
	struct err e;

	EQ(change_propose_own(hosts[0].node, tx, &e), 0);
	pass(500);
	OK(state_count(node_state(hosts[1].node), OBJECT_STACK) > 0);
	down(0);
}

T(requests_wait_until_all_migrations_are_applied)
{
	const struct service *web;
	struct tx tx = { 0 };
	struct answer *a;
	uint64_t stored_at;

	begin();
	for (int i = 0; i < 2 * MIGRATION_OPS_MAX + 1; i++)
		add_notes(&tx, i, NULL);
	store_and_stop_leader(&tx);
	stored_at = hosts[1].node->disk.applied + 1; /* the new term */
	a = ask(1, OP_SERVICE_CREATE, NULL, WEB, NULL);
	pass(10000);
	EQ(a->status, 201);
	for (size_t i = 1; i < 3; i++) {
		const struct state *s = node_state(hosts[i].node);

		web = state_named(s, OBJECT_SERVICE, "web");
		EQ(state_count(s, OBJECT_STACK), 0);
		/* The notes took three log entries. */
		OK(web->head.made > stored_at + 3);
	}
	hosts_end();
}

T(a_transfer_of_the_leadership_skips_no_migration)
{
	struct node *n;
	struct tx tx = { 0 };
	struct err e;

	begin();
	n = hosts[0].node;
	add_notes(&tx, 0, NULL);
	EQ(change_propose_own(n, &tx, &e), 0);
	pass(500);
	EQ(raft_transfer(n->raft, 0), 0);
	OK(!migrate_step(n));
	OK(!migrate_step(n));
	hosts_end();
}

T(a_refused_migration_does_not_block_the_leader)
{
	const struct stack_entry *first;
	struct stack_entry *squatter;
	struct tx tx = { 0 };

	begin();
	EQ(ask(0, OP_SERVICE_CREATE, NULL, WEB, NULL)->status, 201);
	pass(20000);
	/* The stack has no history, but the ID of its entry 1 is taken. */
	first = state_at(node_state(hosts[0].node), OBJECT_ENTRY, 0);
	squatter = object_clone(first);
	squatter->number = 0;
	squatter->result = ENTRY_SUCCEEDED;
	tx_put(&tx, squatter, TX_ANY);
	add_notes(&tx, 0, "shop");
	store_and_stop_leader(&tx);
	pass(10000);
	EQ(state_count(node_state(hosts[1].node), OBJECT_STACK), 1);

	EQ(ask(1, OP_SERVICE_REMOVE, "web", NULL, NULL)->status, 200);
	hosts_end();
}
