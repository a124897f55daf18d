/* node_test.c - a node driven by events: what it answers and when, what it
 * runs, and how often it writes. */
#include "core/node/node.h"

#include "core/base/buf.h"
#include "core/codec/strings.h"
#include "core/state/state.h"
#include "test/t.h"
#include "test/unit/core/node/alone.h"
#include "test/unit/core/node/identity_rows.h"

T(outside_a_cluster_requests_for_managers_are_refused)
{
	struct answer *a;

	start();
	a = ask(OP_SERVICE_LIST, NULL, NULL, NULL, NULL);
	EQ(a->status, 503);
	OK(says(a, "This node is not a swarm manager. Use"));
	EQ(ask(OP_VERSION, NULL, NULL, NULL, NULL)->status, 200);
	EQ(ask(OP_INFO, NULL, NULL, NULL, NULL)->status, 200);
	EQ(ask(OP_CONTAINER_LIST, NULL, NULL, NULL, NULL)->status, 200);
	a = ask(OP_SWARM_LEAVE, NULL, NULL, NULL, NULL);
	EQ(a->status, 503);
	OK(says(a, "not part of a swarm"));
	EQ_STR(node_swarm_state(node), "inactive");
	end();
}

T(init_is_answered_once_and_after_the_write)
{
	struct answer *a;

	start();
	hold_disk = true;
	a = init();
	EQ(a->status, 0);
	while (a->status == 0) {
		OK(held_count > 0);
		persist_oldest();
	}
	EQ(a->status, 200);
	EQ(log_count, 3); /* members, objects, and the leader's first entry */
	EQ(log_entries[0].kind, RAFT_CONFIG);
	OK(says(a, node_id(node)));
	OK(state_cluster(node_state(node)) != NULL);
	EQ_STR(node_swarm_state(node), "active/manager");
	hold_disk = false;
	a = init();
	EQ(a->status, 503);
	OK(says(a, "This node is already part of a swarm."));
	end();
}

T(a_service_is_created_assigned_and_run)
{
	struct answer *a;

	start();
	init();
	hold_disk = true;
	a = create();
	EQ(a->status, 0);
	hold_disk = false;
	settle();
	EQ(a->status, 201);
	EQ(orders[RUNNER_PREPARE], 2);
	EQ(orders[RUNNER_START], 2);
	EQ(state_count(node_state(node), OBJECT_TASK), 2);
	for (size_t i = 0; i < 2; i++) {
		const struct task *t =
			state_at(node_state(node), OBJECT_TASK, i);

		EQ(t->status.state, TASK_RUNNING);
	}
	a = create();
	EQ(a->status, 409);
	EQ(ask(OP_SERVICE_REMOVE, "web", NULL, NULL, NULL)->status, 200);
	pass(1000);
	EQ(orders[RUNNER_STOP], 2);
	EQ(orders[RUNNER_REMOVE], 2);
	EQ(state_count(node_state(node), OBJECT_TASK), 0);
	end();
}

T(images_in_use_are_listed_by_name_and_by_id)
{
	struct strings used;
	struct arena a = { 0 };

	start();
	image_id = "sha256:01d";
	EQ(init()->status, 200);
	EQ(create()->status, 201);
	node_images_used(node, &a, &used);
	OK(strings_has(&used, "img"));
	OK(strings_has(&used, "sha256:01d"));
	image_id = NULL;
	arena_fini(&a);
	end();
}

T(leaving_needs_force_and_deletes_everything)
{
	struct answer *a;

	start();
	init();
	create();
	a = ask(OP_SWARM_LEAVE, NULL, NULL, NULL, NULL);
	EQ(a->status, 503);
	OK(says(a, "Removing the last manager erases all"));
	run_orders = false;
	a = ask(OP_SWARM_LEAVE, NULL, NULL, "force", "1");
	EQ(a->status, 0); /* containers are still running */
	EQ(wipes, 0);
	EQ(ask(OP_SERVICE_LIST, NULL, NULL, NULL, NULL)->status, 503);
	EQ(orders[RUNNER_STOP], 2);
	end();
}

T(leaving_completes_when_the_containers_are_gone)
{
	struct answer *a;

	start();
	init();
	create();
	a = ask(OP_SWARM_LEAVE, NULL, NULL, "force", "1");
	EQ(a->status, 200);
	EQ(wipes, 1);
	EQ(orders[RUNNER_REMOVE], 2);
	OK(node_id(node) == NULL);
	EQ(init()->status, 200);
	EQ(create()->status, 201);
	end();
}

T(the_change_of_a_disconnected_client_is_made)
{
	struct event gone = { .type = EVENT_REQUEST_GONE };
	struct answer *a;

	start();
	init();
	hold_disk = true;
	a = create();
	gone.request_id = asked;
	give(&gone);
	hold_disk = false;
	settle();
	EQ(a->status, 0);
	EQ(state_count(node_state(node), OBJECT_SERVICE), 1);
	end();
}

/* Sends one of several requests that arrive together. */
static struct answer *
ask_one_of(const char *name, bool more)
{
	struct request r = { .id = ++asked,
			     .op = OP_SERVICE_CREATE,
			     .target = "",
			     .api_minor = API_MINOR_MAX };
	char body[256];

	snprintf(body, sizeof(body),
		 "{\"Name\":\"%s\",\"TaskTemplate\":{\"ContainerSpec\":"
		 "{\"Image\":\"x\"}},\"Mode\":{\"Replicated\":{"
		 "\"Replicas\":0}}}",
		 name);
	r.body = body;
	r.body_len = strlen(body);
	give(&(struct event){
		.type = EVENT_REQUEST, .more = more, .request = &r });
	return &answers[r.id];
}

T(requests_that_arrive_together_share_a_batch)
{
	struct answer *a, *b;

	start();
	init();
	pass(1000);
	batches = 0;
	a = ask_one_of("a", true);
	EQ(batches, 0);
	b = ask_one_of("b", true);
	EQ(batches, 0);
	EQ(ask_one_of("b", false)->status, 0);
	EQ(batches, 1);
	EQ(a->status, 0);
	settle();
	EQ(a->status, 201);
	EQ(b->status, 201);
	EQ(answers[asked].status, 409);
	/* But an endless sequence does not delay them for ever. */
	batches = 0;
	for (int i = 0; batches == 0; i++) {
		OK(i < 100);
		(void)ask_one_of("c", true);
	}
	end();
}

/* Rows that the log can restore wait a short time for other writes, and are
 * then written alone. */
T(a_change_is_answered_after_one_batch_and_then_the_node_is_idle)
{
	struct answer *a;
	char version[24];

	start();
	init();
	pass(6000);
	OK(node_deadline(node) >= now.mono_ms + 3600000);
	for (int i = 0; i < 5; i++) {
		const struct object *n =
			state_get(node_state(node), OBJECT_NODE, node_id(node));

		batches = 0;
		snprintf(version, sizeof(version), "%llu",
			 (unsigned long long)n->version.index);
		a = ask(OP_NODE_UPDATE, node_id(node),
			"{\"Role\":\"manager\",\"Availability\":\"pause\"}",
			"version", version);
		EQ(a->status, 200);
		EQ(batches, 1);
	}
	EQ(node_deadline(node), now.mono_ms + 100);
	pass(50);
	EQ(batches, 1);
	pass(50);
	EQ(batches, 2);
	OK(node_deadline(node) >= now.mono_ms + 3600000);
	end();
}

/* 40 tasks of 100 KiB exceed the size of a log entry. */
T(large_specs_are_spread_over_several_entries)
{
	struct buf body = { 0 };

	start();
	init();
	run_orders = false;
	buf_puts(&body, "{\"Name\":\"big\",\"TaskTemplate\":{\"ContainerSpec\":"
			"{\"Image\":\"img\",\"Env\":[\"A=");
	for (int i = 0; i < 100 * 1024; i++)
		buf_putc(&body, 'x');
	buf_puts(&body, "\"]}},\"Mode\":{\"Replicated\":{\"Replicas\":40}}}");
	EQ(ask(OP_SERVICE_CREATE, NULL, buf_cstr(&body), NULL, NULL)->status,
	   201);
	pass(2000);
	EQ(state_count(node_state(node), OBJECT_TASK), 40);
	EQ(orders[RUNNER_PREPARE], 40);
	buf_fini(&body);
	end();
}

T(the_wanted_ports_are_sent_once_per_step)
{
	static const char body[] =
		"{\"Name\":\"p\",\"TaskTemplate\":{\"ContainerSpec\":"
		"{\"Image\":\"img\"}},\"Mode\":{\"Replicated\":{\"Replicas\":"
		"20}},"
		"\"EndpointSpec\":{\"Ports\":[{\"TargetPort\":80,"
		"\"PublishMode\":\"host\"}]}}";

	start();
	init();
	run_orders = false;
	port_sets = 0;
	EQ(ask(OP_SERVICE_CREATE, NULL, body, NULL, NULL)->status, 201);
	EQ(orders[RUNNER_PREPARE], 20);
	EQ(port_sets, 1);
	end();
}

/* After a restart, a node answers once it is the leader. */
T(requests_wait_for_the_leader)
{
	struct stored stored = { 0 };
	struct node_config c = { .seed = 6,
				 .version = "1",
				 .root_dir = "/r",
				 .runtime = "runc",
				 .description = &description,
				 .egress_subnet = "172.30.0.0/16",
				 .stored = &stored };
	struct batch_row rows[3 + ROWS_IDENTITY] = {
		{ TABLE_IDENTITY, (char *)"members",
		  (char *)"\1\0\0\0\0\0\0\0\0", 9 },
		{ TABLE_IDENTITY, (char *)"node",
		  (char *)"aaaaaaaaaaaaaaaaaaaaaaaaa", 25 },
		{ TABLE_IDENTITY, (char *)"raft", (char *)"1", 1 },
	};
	struct raft_entry entry = { 1, 1, RAFT_NOOP, NULL, 0 };
	struct answer *a, *late;

	stored.hard.term = 1;
	stored.entries = &entry;
	stored.entry_count = 1;
	stored.rows = rows;
	stored.row_count = 3 + ROWS_IDENTITY;
	identity_rows(true, NS_PER_S * 1000, &trust_arena, rows + 3);
	now = (struct now){ 1000, 5 };
	node = node_new(&c, now);
	hold_disk = true;
	a = ask(OP_SERVICE_LIST, NULL, NULL, NULL, NULL);
	EQ(a->status, 0);
	EQ(ask(OP_INFO, NULL, NULL, NULL, NULL)->status, 200);
	late = ask(OP_NODE_LIST, NULL, NULL, NULL, NULL);
	pass(11000);
	EQ(a->status, 503);
	OK(says(a, "does not have a leader"));
	EQ(late->status, 503);
	a = ask(OP_SERVICE_LIST, NULL, NULL, NULL, NULL);
	hold_disk = false;
	settle();
	EQ(a->status, 200);
	end();
}

/* The second change arrives while the first is being written. */
T(a_network_is_not_removed_while_a_service_on_it_is_created)
{
	static const char on_it[] =
		"{\"Name\":\"web\",\"TaskTemplate\":{\"ContainerSpec\":{"
		"\"Image\":\"img\"},\"Networks\":[{\"Target\":\"back\"}]}}";

	for (int removed_first = 0; removed_first < 2; removed_first++) {
		struct answer *create, *rm;

		start();
		init();
		EQ(ask(OP_NETWORK_CREATE, NULL,
		       "{\"Name\":\"back\",\"Driver\":\"overlay\"}", NULL, NULL)
			   ->status,
		   201);
		hold_disk = true;
		rm = removed_first
			     ? ask(OP_NETWORK_REMOVE, "back", NULL, NULL, NULL)
			     : NULL;
		create = ask(OP_SERVICE_CREATE, NULL, on_it, NULL, NULL);
		if (!removed_first)
			rm = ask(OP_NETWORK_REMOVE, "back", NULL, NULL, NULL);
		hold_disk = false;
		pass(500);
		EQ(create->status, removed_first ? 404 : 201);
		EQ(rm->status, removed_first ? 204 : 400);
		OK(removed_first || says(rm, "is in use by service"));
		end();
	}
}

T(a_batch_copies_its_rows_and_reports_when_it_is_empty)
{
	struct batch *b = batch_new(3);
	char text[] = "value";

	OK(batch_is_empty(b));
	batch_row_put(b, TABLE_WORKER, "k", text, 5);
	text[0] = 'x';
	OK(!batch_is_empty(b));
	OK(memcmp(b->rows[0].value, "value", 5) == 0);
	batch_free(b);
	batch_free(NULL);
	b = batch_new(4);
	b->applied = 1;
	OK(!batch_is_empty(b));
	batch_free(b);
}

T(a_batch_keeps_only_the_latest_of_each_identity_row)
{
	struct batch *b = batch_new(1);

	batch_row_put(b, TABLE_WORKER, "networks", "a", 1);
	for (int i = 0; i < 3; i++) {
		batch_row_put(b, TABLE_IDENTITY, "networks", "old", 3);
		batch_row_put(b, TABLE_IDENTITY, "gossip", "old", 3);
		batch_row_delete(b, TABLE_IDENTITY, "gossip");
	}
	batch_row_put(b, TABLE_IDENTITY, "networks", "new", 3);
	EQ(b->row_count, 3);
	OK(memcmp(b->rows[1].value, "new", 3) == 0);
	OK(b->rows[2].value == NULL);
	batch_free(b);
}

static int
count_of(struct answer *a, const char *text)
{
	int count = 0;

	for (const char *p = buf_cstr(&a->body); (p = strstr(p, text)); p++)
		count++;
	return count;
}

T(other_requests_are_answered_while_a_long_list_is_written)
{
	struct request r = { .op = OP_SERVICE_LIST };
	struct event list = { .type = EVENT_REQUEST, .request = &r };
	struct answer *a, *b, *other;
	char body[128];

	start();
	init();
	for (int i = 0; i < 600; i++) {
		snprintf(body, sizeof(body),
			 "{\"Name\":\"s%d\",\"TaskTemplate\":{\"ContainerSpec\""
			 ":{\"Image\":\"x\"}},\"Mode\":{\"Replicated\":{"
			 "\"Replicas\":0}}}",
			 i);
		EQ(ask(OP_SERVICE_CREATE, NULL, body, NULL, NULL)->status, 201);
	}
	r.id = ++asked;
	a = &answers[r.id];
	r.id = ++asked;
	b = &answers[r.id];
	give(&list); /* b */
	EQ(b->status, 0);
	r.id--;
	give(&list); /* a waits for its turn and then starts again */
	EQ(a->status, 0);
	r = (struct request){ .id = ++asked, .op = OP_SWARM_INSPECT };
	other = &answers[r.id];
	give(&list);
	EQ(other->status, 200);
	EQ(a->status, 0);
	settle();
	EQ(a->status, 200);
	EQ(count_of(a, "\"Spec\":{\"Name\":\"s"), 600);
	EQ_STR(buf_cstr(&b->body), buf_cstr(&a->body));
	end();
}
