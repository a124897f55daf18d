/* doctor_test.c - swarm doctor: which nodes are asked, what happens if one does
 * not answer, and the text of the result. The test acts as the drivers. */
#include "core/node/request/doctor.h"

#include <errno.h>

#include "core/api/problems/checklist.h"
#include "core/base/str.h"
#include "test/unit/core/node/asks.h"

/* ---- text --------------------------------------------------------------- */

#define NODES_MAX 4

static struct doctor_node nodes[NODES_MAX];
static struct findings_body found[NODES_MAX];
static struct finding finding;
static struct peer_finding peer[NODES_MAX];
static struct doctor_network network;
static struct doctor_view view;
static struct buf reported;

/* Sets up three nodes without problems. */
static void
all_well(void)
{
	static const char *const ids[] = { "id1", "id2", "id3", "id4" };
	static const char *const names[] = { "h1", "h2", "h3", "h4" };

	memset(peer, 0, sizeof(peer));
	for (size_t i = 0; i < NODES_MAX; i++) {
		found[i] = (struct findings_body){ .last = true };
		nodes[i] = (struct doctor_node){ .id = ids[i],
						 .hostname = names[i],
						 .shown = true,
						 .has_clock = true,
						 .slack_ms = 1,
						 .findings = &found[i] };
	}
	network = (struct doctor_network){ "web", "10.0.1.0/24", false };
	view = (struct doctor_view){ .nodes = nodes,
				     .count = 3,
				     .networks = &network,
				     .network_count = 1,
				     .data_path_port = 4789 };
}

static const char *
tell(void)
{
	buf_clear(&reported);
	doctor_print(&view, &reported);
	return buf_cstr(&reported);
}

static size_t
problems(void)
{
	const char *at = strstr(tell(), "\"Problems\":");
	uint64_t n = 0;

	OK(at != NULL);
	at += strlen("\"Problems\":");
	while (*at >= '0' && *at <= '9')
		n = n * 10 + (uint64_t)(*at++ - '0');
	return n;
}

#define SAYS(text) OK(strstr(buf_cstr(&reported), text) != NULL)
#define SAYS_NOT(text) OK(strstr(buf_cstr(&reported), text) == NULL)

T(without_problems_each_check_reports_ok)
{
	all_well();
	EQ(problems(), 0);
	SAYS("h1 meets the requirements");
	SAYS("h3 meets the requirements");
	SAYS("\"Check\":\"clock\"");
	SAYS("\"Check\":\"subnet\"");
	SAYS("every node reaches every manager's port");
	SAYS("all nodes can reach each other");
	SAYS("UDP 4789");
	SAYS("support the full MTU of their interfaces");
	SAYS("{\"Summary\":{\"Nodes\":3,\"Examined\":3,\"Problems\":0}}\n");
	SAYS_NOT("\"problem\"");
}

T(an_unmet_item_is_a_note_and_is_counted_apart_from_problems)
{
	struct unmet_item unmet_item = { "alerts", "a {0} text", "a command" };
	struct unmet_items unmet_items = { &unmet_item, 1 };

	all_well();
	view.unmet_items = &unmet_items;
	EQ(problems(), 0);
	SAYS("{\"Level\":\"note\",\"Check\":\"production/alerts\"");
	SAYS("\"Text\":\"a {0} text\",\"Advice\":\"a command\"");
	SAYS("\"Problems\":0,\"Lacking\":1}}");
	SAYS_NOT("passes every item");
	unmet_items.count = 0;
	EQ(problems(), 0);
	SAYS("passes every item");
	SAYS("\"Lacking\":0}}");
}

T(a_report_on_one_node_has_only_its_own_paths)
{
	all_well();
	nodes[0].shown = nodes[2].shown = false;
	EQ(problems(), 0);
	SAYS("h2 and the other nodes can reach each other");
	SAYS_NOT("every");
	nodes[1].down = "is down";
	EQ(problems(), 1);
	SAYS_NOT("the other nodes");
}

T(each_kind_of_finding_has_a_sentence_with_its_node)
{
	for (uint64_t kind = 1; kind < FINDING_KIND_COUNT; kind++) {
		char name[32];

		snprintf(name, sizeof(name), "kind %d", (int)kind);
		T_ROW(name);
		all_well();
		network.encrypted = kind == FINDING_ESP_BLOCKED;
		finding = (struct finding){ kind, "WHAT", "WHY" };
		found[1].findings.v = &finding;
		found[1].findings.count = 1;
		(void)problems();
		OK(strstr(buf_cstr(&reported), "\"Level\":\"problem\"") !=
			   NULL ||
		   strstr(buf_cstr(&reported), "\"Level\":\"note\"") != NULL);
		SAYS("\"Hostname\":\"h2\"");
		SAYS_NOT("{0}");
		SAYS_NOT("{1}");
		SAYS_NOT("{2}");
	}
}

T(an_unknown_kind_of_finding_is_skipped)
{
	all_well();
	finding = (struct finding){ 1000, "WHAT", "WHY" };
	found[1].findings.v = &finding;
	found[1].findings.count = 1;
	EQ(problems(), 0);
	finding.kind = 0;
	EQ(problems(), 0);
}

T(no_esp_is_a_problem_only_with_an_encrypted_network)
{
	all_well();
	finding = (struct finding){ FINDING_NO_ESP, "", "no xfrm" };
	found[1].findings.v = &finding;
	found[1].findings.count = 1;
	EQ(problems(), 0);
	SAYS("\"note\"");
	network.encrypted = true;
	EQ(problems(), 1);
	SAYS("\"Tolerable\":true");
	view.needs_encryption = true;
	EQ(problems(), 1);
	SAYS_NOT("Tolerable");
}

T(the_file_that_blocks_esp_is_named)
{
	all_well();
	finding = (struct finding){ FINDING_ESP_BLOCKED, "/x.conf", "esp4" };
	found[1].findings.v = &finding;
	found[1].findings.count = 1;
	EQ(problems(), 0);
	SAYS_NOT("/x.conf");
	network.encrypted = true;
	EQ(problems(), 1);
	SAYS("/x.conf on h2 blocks the kernel module esp4");
	SAYS_NOT("PreventsEncryption");
	finding.kind = FINDING_NO_ESP;
	EQ(problems(), 1);
	SAYS("The file /x.conf blocks");
	SAYS_NOT("modprobe -a");
}

T(a_clock_is_wrong_if_the_round_trip_cannot_explain_it)
{
	all_well();
	nodes[2].clock_ms = -DOCTOR_CLOCK_MS - 1;
	EQ(problems(), 0);
	nodes[2].clock_ms = -5234;
	EQ(problems(), 1);
	SAYS("the clock of h3 is 5.2 s behind the leader's");
	nodes[2].clock_ms = 5234;
	EQ(problems(), 1);
	SAYS("5.2 s ahead of");
	nodes[2].slack_ms = 6000;
	EQ(problems(), 0);
}

T(overlapping_subnets_are_reported_with_their_network)
{
	const char *used[] = { "192.168.0.0/16", "10.0.0.0/8" };

	all_well();
	nodes[1].used = (struct strings){ used, 2 };
	EQ(problems(), 1);
	SAYS("10.0.1.0/24 of the network web overlaps 10.0.0.0/8");
	SAYS("\"Hostname\":\"h2\"");
	nodes[1].used.count = 1;
	EQ(problems(), 0);
	network.subnet = "";
	nodes[1].used.count = 2;
	EQ(problems(), 0);
}

T(a_node_without_answer_is_named_and_not_its_paths)
{
	all_well();
	nodes[2].findings = NULL;
	nodes[1].down = "is down";
	peer[0] = (struct peer_finding){ .node_id = "id3", .no_vxlan = true };
	peer[1] = (struct peer_finding){ .node_id = "id2", .tcp = -111 };
	found[0].peers.v = peer;
	found[0].peers.count = 2;
	EQ(problems(), 2);
	SAYS("h2 is down: it was not checked");
	SAYS("h3 is connected to");
	SAYS("\"Examined\":1");
	SAYS_NOT("all nodes"); /* only one node took part */
}

/* Each row has a finding of h1 about h2, and the resulting text. */
T(each_cause_of_a_broken_path_has_its_own_text)
{
	static const struct {
		struct peer_finding p;
		const char *check, *says;
	} rows[] = {
		{ { .tcp = -ECONNREFUSED },
		  "tcp",
		  "h1 gets \\\"connection refused\\\" from" },
		{ { .tcp = -EHOSTUNREACH },
		  "tcp",
		  "a firewall rejects h1 at the managers' port of h2" },
		{ { .tcp = -ENETUNREACH }, "tcp", "h1 has no route to" },
		{ { .tcp = -ETIMEDOUT }, "tcp", "h1 gets no answer from" },
		{ { .silent = true },
		  "gossip",
		  "h1 gets no gossip responses from h2" },
		{ { .images = -ETIMEDOUT },
		  "images",
		  "h1 cannot connect to TCP port 7946 of h2" },
		{ { .no_vxlan = true },
		  "vxlan",
		  "no VXLAN packet of h2 reaches h1" },
		{ { .no_vxlan = true,
		    .plain = true,
		    .full = 1500,
		    .unbroken = 0 },
		  "offload",
		  "packets of h2 reach h1 with wrong checksums" },
		{ { .no_vxlan = true,
		    .plain = true,
		    .sums = true,
		    .full = 1500,
		    .unbroken = 1400,
		    .broken = 0 },
		  "mtu",
		  "packets of h2 to h1 get lost if they are larger than 1400 "
		  "bytes (their device takes 1500)" },
		{ { .no_vxlan = true,
		    .plain = true,
		    .sums = true,
		    .full = 1500,
		    .unbroken = 1400,
		    .broken = 1500 },
		  "mtu",
		  "fragmented if they are larger than 1400 bytes" },
		{ { .no_vxlan = true,
		    .sums = true,
		    .full = 1500,
		    .unbroken = 1500,
		    .broken = 1500 },
		  "vxlan",
		  "some VXLAN packets of h2 do not reach h1" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		char check[64];

		T_ROW(rows[i].says);
		all_well();
		peer[0] = rows[i].p;
		peer[0].node_id = "id2";
		found[0].peers.v = peer;
		found[0].peers.count = 1;
		EQ(problems(), 1);
		SAYS(rows[i].says);
		EQ(strstr(buf_cstr(&reported), "Tolerable") != NULL,
		   str_starts(rows[i].says, "fragmented"));
		snprintf(check, sizeof(check), "\"ok\",\"Check\":\"%s\"",
			 rows[i].check);
		SAYS_NOT(check);
	}
}

T(peers_with_the_same_cause_share_a_sentence)
{
	all_well();
	for (size_t i = 0; i < 2; i++)
		peer[i] = (struct peer_finding){ .node_id = nodes[i + 1].id,
						 .no_vxlan = true };
	found[0].peers.v = peer;
	found[0].peers.count = 2;
	EQ(problems(), 1);
	SAYS("no VXLAN packet of h2, h3 reaches h1");
	SAYS_NOT("support the full MTU of their interfaces"); /* unknown without
								 packets */
}

T(a_node_that_cannot_probe_has_no_broken_paths)
{
	all_well();
	finding = (struct finding){ FINDING_NO_PROBES, "", "no VXLAN" };
	found[1].findings.v = &finding;
	found[1].findings.count = 1;
	peer[0] = (struct peer_finding){ .node_id = "id2", .no_vxlan = true };
	found[0].peers.v = peer;
	found[0].peers.count = 1;
	EQ(problems(), 1);
	SAYS("h2 cannot send and receive VXLAN packets: no VXLAN");
}

T(findings_about_unknown_nodes_are_skipped)
{
	all_well();
	peer[0] = (struct peer_finding){ .node_id = "id9", .no_vxlan = true };
	peer[1] = (struct peer_finding){ .node_id = "id1", .silent = true };
	found[0].peers.v = peer;
	found[0].peers.count = 2;
	EQ(problems(), 0);
}

/* ---- requests to nodes -------------------------------------------------- */

static void
cluster(size_t count)
{
	hosts_begin(count);
	EQ(init(0)->status, 200);
	for (size_t i = 1; i < count; i++) {
		join(i, 0, i + 1 < count);
		pass(3000);
		EQ(answers[asked].status, 200);
	}
}

static void
driver_found(size_t i, uint64_t kind, const char *what)
{
	struct finding f = { kind, what, "" };
	struct findings_body b = { .number = hosts[i].doctor_number,
				   .last = true,
				   .findings = { &f, kind != 0 } };

	give(&hosts[i],
	     &(struct event){ .type = EVENT_DOCTOR_CHECKED, .findings = &b });
	settle();
}

/* No gossip packets are delivered in these tests, so a node reports only after
 * it has given up on its pings. */
static void
await_pings(void)
{
	pass(DOCTOR_PING_MS);
}

T(all_nodes_are_asked_at_once_and_the_last_answer_ends_it)
{
	struct answer *a;

	cluster(3);
	hosts[2].skew_ns = 7 * NS_PER_S;
	a = ask(0, OP_SWARM_DOCTOR, NULL, NULL, NULL);
	for (size_t i = 0; i < 3; i++) {
		OK(hosts[i].doctor_number == hosts[0].doctor_number);
		EQ(hosts[i].doctor_check_peers, 2);
		OK(hosts[i].doctor_index >= 1 && hosts[i].doctor_index <= 3);
	}
	OK(says(a, "\"Of\":3"));
	driver_found(0, 0, NULL);
	driver_found(2, FINDING_NO_FORWARDING, NULL);
	OK(!a->ended && !says(a, "Summary"));
	pass(1000);
	driver_found(1, 0, NULL);
	OK(!a->ended);
	await_pings();
	OK(a->ended);
	OK(says(a, "does not forward packets"));
	OK(says(a, "7.0 s ahead of the leader's"));
	OK(says(a, "gets no gossip responses"));
	OK(says(a, "\"Examined\":3"));
	OK(hosts[0].node->doctor.check == NULL &&
	   hosts[1].node->doctor.check == NULL);
	hosts_end();
}

T(a_manager_that_is_not_the_leader_forwards_the_request)
{
	struct answer *a;

	cluster(3);
	a = ask(1, OP_SWARM_DOCTOR, NULL, NULL, NULL);
	for (size_t i = 0; i < 3; i++)
		driver_found(i, 0, NULL);
	await_pings();
	OK(a->ended);
	OK(says(a, "\"Examined\":3"));
	hosts_end();
}

/* Findings may be as large as one message, and the text repeats them. */
T(a_long_finding_is_forwarded_in_pieces)
{
	size_t len = LINK_MESSAGE_MAX / 2;
	char *what = mem_new(len + 1);
	struct answer *a;

	memset(what, 'x', len);
	cluster(3);
	a = ask(1, OP_SWARM_DOCTOR, NULL, NULL, NULL);
	driver_found(2, FINDING_NO_CGROUP, what);
	driver_found(0, 0, NULL);
	driver_found(1, 0, NULL);
	await_pings();
	OK(a->ended);
	OK(says(a, "\"Examined\":3"));
	OK(a->body.len > len);
	mem_free(what);
	hosts_end();
}

/* The missing summary tells the client that the report is incomplete. */
T(an_incomplete_report_has_no_summary)
{
	struct answer *a;

	cluster(3);
	a = ask(1, OP_SWARM_DOCTOR, NULL, NULL, NULL);
	OK(says(a, "Progress"));
	down(0);
	pass(3000);
	OK(a->ended);
	OK(!says(a, "Summary"));
	EQ(a->body.p[a->body.len - 1], '\n');
	hosts_end();
}

T(waiting_for_a_silent_node_has_a_timeout)
{
	struct answer *a;

	cluster(3);
	a = ask(0, OP_SWARM_DOCTOR, NULL, NULL, NULL);
	driver_found(0, 0, NULL);
	driver_found(1, 0, NULL);
	pass(DOCTOR_WAIT_MS - 1000);
	OK(!a->ended);
	pass(2000);
	OK(a->ended);
	OK(says(a, "did not report its findings in time"));
	/* Late findings are ignored. */
	driver_found(2, 0, NULL);
	hosts_end();
}

T(for_one_node_the_others_check_only_their_path_to_it)
{
	struct answer *a;

	cluster(3);
	EQ(ask(0, OP_SWARM_DOCTOR, NULL, NULL, "node=nobody")->status, 404);
	buf_clear(&reported);
	buf_printf(&reported, "node=%s", hosts[1].node->node_id);
	a = ask(0, OP_SWARM_DOCTOR, NULL, NULL, buf_cstr(&reported));
	EQ(hosts[0].doctor_check_peers, 1);
	EQ(hosts[1].doctor_check_peers, 2);
	EQ(hosts[2].doctor_check_peers, 1);
	driver_found(0, FINDING_NO_FORWARDING, NULL);
	driver_found(1, 0, NULL);
	driver_found(2, 0, NULL);
	await_pings();
	OK(a->ended);
	OK(!says(a,
		 "does not forward packets")); /* a finding of another node */
	EQ(ask(0, OP_SWARM_DOCTOR, NULL, NULL, "addr=10.0.0.1")->status, 400);
	hosts_end();
}

T(concurrent_examinations_take_turns)
{
	struct answer *reports[2];

	cluster(2);
	for (size_t i = 0; i < ARRAY_LEN(reports); i++)
		reports[i] = ask(0, OP_SWARM_DOCTOR, NULL, NULL, NULL);
	for (size_t i = 0; i < ARRAY_LEN(reports); i++) {
		driver_found(0, 0, NULL);
		pass(DOCTOR_WAIT_MS * 2 / 3);
		OK(!reports[i]->ended);
		driver_found(1, 0, NULL);
		pass(1);
		OK(reports[i]->ended && says(reports[i], "\"Examined\":2"));
		OK(!says(reports[i], "another client"));
	}
	hosts_end();
}

T(a_waiting_examination_wakes_the_leader_when_its_turn_comes)
{
	struct node *leader;
	uint64_t first;

	cluster(2);
	leader = hosts[0].node;
	(void)ask(0, OP_SWARM_DOCTOR, NULL, NULL, NULL);
	first = asked;
	(void)ask(0, OP_SWARM_DOCTOR, NULL, NULL, NULL);
	OK(doctor_deadline(leader) > leader->now.mono_ms);
	doctor_gone(leader, first);
	OK(doctor_deadline(leader) <= leader->now.mono_ms);
	hosts_end();
}

T(a_node_that_checks_itself_is_reported_as_busy)
{
	struct answer *a, *b;

	cluster(2);
	a = ask(1, OP_SWARM_DOCTOR, NULL, NULL, NULL);
	b = ask(0, OP_SWARM_DOCTOR, NULL, NULL, NULL);
	driver_found(0, 0, NULL);
	await_pings();
	OK(b->ended && says(b, "is already being checked for another client"));
	OK(!a->ended);
	driver_found(1, 0, NULL);
	OK(a->ended);
	hosts_end();
}

T(a_worker_checks_only_itself_and_says_so)
{
	struct answer *a;

	cluster(2);
	EQ(ask(1, OP_SWARM_DOCTOR, NULL, NULL, "node=x")->status, 400);
	a = ask(1, OP_SWARM_DOCTOR, NULL, NULL, NULL);
	EQ(hosts[0].doctor_number, 0);
	driver_found(1, FINDING_NO_FORWARDING, NULL);
	OK(a->ended);
	OK(says(a, "does not forward packets") &&
	   says(a, "this node is a worker"));
	hosts_end();
}

T(a_node_in_no_swarm_can_check_a_managers_port)
{
	struct answer *a;

	hosts_begin(1);
	a = ask(0, OP_SWARM_DOCTOR, NULL, NULL, "addr=10.0.0.9:2377");
	EQ(hosts[0].doctor_check_peers, 1);
	driver_found(0, FINDING_NO_REPLY, "10.0.0.9:2377");
	OK(a->ended);
	OK(says(a, "cannot connect to 10.0.0.9:2377"));
	OK(says(a, "not part of a swarm"));
	hosts_end();
}

T(a_disconnected_client_ends_the_examination)
{
	cluster(2);
	(void)ask(0, OP_SWARM_DOCTOR, NULL, NULL, NULL);
	give(&hosts[0], &(struct event){ .type = EVENT_REQUEST_GONE,
					 .request_id = asked });
	settle();
	OK(list_empty(&hosts[0].node->doctor.runs));
	driver_found(0, 0, NULL);
	driver_found(1, 0, NULL);
	hosts_end();
	buf_fini(&reported);
}
