/* logs_test.c - logs of tasks on several nodes are merged, limited by credit,
 * and ended correctly. The test acts as the drivers. */
#include "core/base/time_text.h"
#include "core/node/link/session_impl.h"
#include "core/node/request/logs_resume.h"
#include "core/protocol/http_text.h"
#include "test/unit/core/node/asks.h"

#define SERVICE                                                                \
	"{\"Name\":\"web\",\"TaskTemplate\":{\"ContainerSpec\":"               \
	"{\"Image\":\"img\"}},\"Mode\":{\"Replicated\":{\"Replicas\":%d}}}"

/* Starts a worker and one manager, or two if count is 3. Service web runs on
 * all hosts. */
static void
cluster(size_t count)
{
	char body[256];

	hosts_begin(count);
	EQ(init(0)->status, 200);
	for (size_t i = 1; i < count; i++) {
		join(i, 0, i + 1 < count);
		pass(3000);
		EQ(answers[asked].status, 200);
	}
	snprintf(body, sizeof(body), SERVICE, (int)count);
	EQ(ask(0, OP_SERVICE_CREATE, NULL, body, NULL)->status, 201);
	pass(3000);
	for (size_t i = 0; i < count; i++)
		EQ(state_tasks_of_node(node_state(hosts[0].node),
				       hosts[i].node->node_id)
			   .count,
		   1);
}

static void
driver_gives(size_t i, struct log_piece p)
{
	p.request_id = hosts[i].log_id;
	hosts[i].log_credit -= (int64_t)p.len;
	give(&hosts[i],
	     &(struct event){ .type = EVENT_LOG_PIECE, .log_piece = &p });
	settle();
}

#define FRAMING 43 /* bytes of a frame's head, time and details */

/* Sends text as a line with this time; "" sends none. */
static void
driver_says_at(size_t i, int64_t time_ns, const char *text, bool ended)
{
	owned(buf_fini) struct buf frame = { 0 };
	char time[TIME_TEXT_MAX];

	time_format_fixed(time_ns, time);
	buf_printf(&frame, "12345678%s t=%zu %s", time, i, text);
	output_head_write(frame.p, OUTPUT_STDOUT, frame.len - OUTPUT_HEAD);
	driver_gives(i, (struct log_piece){ .p = frame.p,
					    .len = *text ? frame.len : 0,
					    .ended = ended });
}

static void
driver_says(size_t i, const char *text, bool ended)
{
	static int64_t time_ns;

	driver_says_at(i, ++time_ns, text, ended);
}

/* Returns the text of all frames, with a "!" before that of an error. */
static const char *
text_of(const struct answer *a)
{
	static char text[1000];
	size_t len = 0;

	text[0] = '\0';
	for (size_t at = 0; at < a->body.len;) {
		const char *head = a->body.p + at;

		len += snprintf(text + len, sizeof(text) - len, "%s%.*s",
				*head == OUTPUT_ERROR ? "!" : "",
				(int)output_head_len(head), head + OUTPUT_HEAD);
		OK(len < sizeof(text));
		at += OUTPUT_HEAD + output_head_len(head);
	}
	return text;
}

static void
room(size_t i, uint64_t id, bool there)
{
	give(&hosts[i], &(struct event){ .type = there ? EVENT_STREAM_DRAINED
						       : EVENT_STREAM_FULL,
					 .request_id = id });
	settle();
}

static struct answer *
logs(size_t i, bool follow)
{
	return ask(i, OP_SERVICE_LOGS, "web", NULL,
		   follow ? "stdout=1&follow=1" : "stdout=1");
}

T(all_nodes_are_read_and_the_last_one_ends_the_stream)
{
	struct answer *a;

	cluster(2);
	a = logs(0, false);
	EQ(a->status, 0);
	for (size_t i = 0; i < 2; i++) {
		OK((hosts[i].log_id & REQUEST_REMOTE) != 0);
		EQ(hosts[i].log_sources, 1);
		EQ(hosts[i].log_credit, LOG_CREDIT_MAX);
	}
	driver_says(1, "from the worker ", false);
	driver_says(0, "from the manager", true);
	OK(!a->ended);
	driver_says(1, ", the end", true);
	OK(a->ended);
	EQ_STR(text_of(a), "from the worker from the manager, the end");
	EQ(hosts[0].node->logs.read_count, 0);
	EQ(hosts[1].node->logs.feed_count, 0);
	hosts_end();
}

T(a_slow_client_pauses_the_nodes_and_nothing_is_lost)
{
	struct answer *a;
	uint64_t id;

	cluster(2);
	a = logs(0, false);
	id = asked;
	driver_says(0, "", true);
	driver_says(1, "12345", false);
	EQ(hosts[1].log_credit, LOG_CREDIT_MAX); /* confirmed immediately */
	room(0, id, false);
	driver_says(1, "678", false);
	driver_says(1, "90", false);
	EQ(hosts[1].log_credit, LOG_CREDIT_MAX - 5 - 2 * FRAMING);
	room(0, id, true);
	EQ(hosts[1].log_credit, LOG_CREDIT_MAX);
	EQ_STR(text_of(a), "1234567890");
	hosts_end();
}

/* A malicious node ignores its credit. */
T(a_node_that_exceeds_its_credit_is_stopped)
{
	char *text = mem_new(100001);
	struct answer *a;

	memset(text, 'x', 100000);
	cluster(2);
	a = logs(0, false);
	room(0, asked, false);
	for (size_t i = 0; i < 50; i++)
		driver_says(1, text, false);
	OK(!a->ended);
	driver_says(0, "", true);
	OK(a->body.len <= 2 << 20);
	OK(a->ended);
	buf_drop(&a->body, a->body.len - 100);
	OK(says(a, "sent more than was requested"));
	mem_free(text);
	hosts_end();
}

T(an_unavailable_node_is_named_at_the_end)
{
	struct answer *a;
	char id[ID_LEN + 1];

	cluster(2);
	snprintf(id, sizeof(id), "%s", hosts[1].node->node_id);
	down(1);
	pass(1000);
	a = logs(0, false);
	driver_says(0, "text", true);
	pass(12000);
	OK(a->ended);
	OK(strstr(text_of(a), "text!warning") != NULL);
	buf_drop(&a->body, 8 + 4 + 8);
	OK(says(a, "warning: incomplete log stream. some logs could not be "
		   "retrieved for the following reasons: node "));
	OK(says(a, id));
	OK(says(a, "is not available"));
	hosts_end();
}

T(a_removed_node_is_no_error)
{
	struct answer *a;
	char id[ID_LEN + 1];

	cluster(3);
	snprintf(id, sizeof(id), "%s", hosts[2].node->node_id);
	down(2);
	pass(1000);
	EQ(ask(0, OP_NODE_REMOVE, id, NULL, "force=true")->status, 200);
	pass(20000);
	EQ(state_tasks_of_node(node_state(hosts[0].node), id).count, 1);
	a = logs(0, false);
	driver_says(0, "text", true);
	driver_says(1, "", true);
	OK(a->ended);
	EQ_STR(text_of(a), "text");
	hosts_end();
}

T(a_followed_task_on_a_lost_host_ends_with_the_reason)
{
	const struct task *t = NULL;
	char id[ID_LEN + 1];
	struct answer *a;

	cluster(2);
	t = state_tasks_of_node(node_state(hosts[0].node),
				hosts[1].node->node_id)
		    .v[0];
	snprintf(id, sizeof(id), "%s", t->head.id);
	down(1);
	pass(60000);
	a = ask(0, OP_TASK_LOGS, id, NULL, "stdout=1&follow=1");
	OK(a->ended);
	buf_drop(&a->body, 8);
	OK(says(a, "is not available"));
	hosts_end();
}

T(a_node_that_fails_during_a_read_is_named_too)
{
	struct answer *a;

	cluster(2);
	a = logs(0, false);
	driver_says(0, "text", true);
	OK(!a->ended);
	down(1);
	pass(12000);
	OK(a->ended);
	buf_drop(&a->body, 8 + 4 + 8);
	OK(says(a, "disconnected unexpectedly"));
	hosts_end();
}

T(a_followed_log_gains_tasks_on_other_nodes_and_ends_with_the_service)
{
	struct answer *a;
	char body[256], version[64];
	const struct service *s;

	cluster(2);
	a = logs(0, true);
	EQ(hosts[1].log_sources, 1);
	s = state_at(node_state(hosts[0].node), OBJECT_SERVICE, 0);
	snprintf(body, sizeof(body), SERVICE, 4);
	snprintf(version, sizeof(version), "version=%llu",
		 (unsigned long long)s->head.version.index);
	EQ(ask(0, OP_SERVICE_UPDATE, "web", body, version)->status, 200);
	pass(3000);
	EQ(hosts[0].log_sources, 2);
	EQ(hosts[1].log_sources, 2);
	driver_says(1, "more", false);
	OK(!a->ended);
	EQ(ask(0, OP_SERVICE_REMOVE, "web", NULL, NULL)->status, 200);
	pass(20000);
	OK(hosts[1].log_last && hosts[0].log_last);
	OK(!a->ended);
	driver_says(0, "", true);
	driver_says(1, "", true);
	OK(a->ended);
	EQ_STR(text_of(a), "more");
	hosts_end();
}

static void
cut_wires_of(size_t i)
{
	for (size_t w = 0; w < wire_count; w++)
		if (wires[w].up &&
		    (wires[w].a == &hosts[i] || wires[w].b == &hosts[i]))
			wire_cut(&wires[w]);
}

T(a_node_continues_after_its_last_line_in_a_new_session)
{
	struct answer *a;

	cluster(2);
	a = logs(0, false);
	driver_says_at(0, 9, "e", true);
	driver_says_at(1, 1, "a", false);
	driver_says_at(1, 2, "b", false);
	cut_wires_of(1);
	pass(10000);
	EQ_STR(text_of(a), "ab");
	driver_says_at(1, 2, "b", false);
	driver_says_at(1, 2, "c", false);
	driver_says_at(1, 3, "d", true);
	OK(a->ended);
	EQ_STR(text_of(a), "abcde");
	hosts_end();
}

T(a_followed_node_that_returns_is_read_again)
{
	struct answer *a;
	uint64_t before;

	cluster(2);
	a = logs(0, true);
	before = hosts[1].log_id;
	cut_wires_of(1);
	pass(10000);
	OK(!a->ended);
	EQ(hosts[1].log_stops, 1);
	OK(hosts[1].log_id != before);
	driver_says(1, "again", false);
	EQ_STR(text_of(a), "again");
	hosts_end();
}

T(a_new_session_on_the_same_link_is_read_again)
{
	struct answer *a;

	cluster(2);
	a = logs(0, true);
	for (size_t i = 0; i < 2; i++) {
		const uint64_t before = hosts[i].log_id;

		session_again(hosts[i].node);
		pass(10000);
		OK(hosts[i].log_id != before);
		driver_says(i, "x", false);
	}
	EQ_STR(text_of(a), "xx");
	hosts_end();
}

T(logs_are_the_same_through_any_manager)
{
	struct answer *a;
	uint64_t id;

	cluster(3);
	OK(node_is_leader(hosts[0].node));
	a = logs(1, false);
	id = asked;
	driver_says(2, "worker ", false);
	driver_says(1, "here ", true);
	driver_says(0, "leader ", true);
	EQ_STR(text_of(a), "worker "); /* it may have more that is older */
	driver_says(2, "again", false);
	EQ_STR(text_of(a), "worker here leader again");
	/* a slow client of this manager eventually pauses the worker */
	room(1, id, false);
	for (int i = 0; i < 40; i++) {
		static char piece[32769];

		memset(piece, 'x', sizeof(piece) - 1);
		if (hosts[2].log_credit > 0)
			driver_says(2, piece, false);
	}
	OK(hosts[2].log_credit <= 0);
	OK(a->body.len < FOREIGN_WINDOW + LOG_CREDIT_MAX + 65536);
	room(1, id, true);
	EQ(hosts[2].log_credit, LOG_CREDIT_MAX);
	driver_says(2, "", true);
	OK(a->ended);
	EQ(hosts[0].node->forward.foreign_count, 0);
	EQ(hosts[1].node->forward.waiter_count, 0);
	hosts_end();
}

T(a_disconnected_client_stops_all_nodes)
{
	cluster(3);
	logs(1, true);
	give(&hosts[1], &(struct event){ .type = EVENT_REQUEST_GONE,
					 .request_id = asked });
	settle();
	for (size_t i = 0; i < 3; i++) {
		EQ(hosts[i].log_stops, 1);
		EQ(hosts[i].node->logs.feed_count, 0);
	}
	EQ(hosts[0].node->logs.read_count, 0);
	hosts_end();
}

/* Each word is a line: its host, its minute, and its text, as "31x". */
static void
drivers_say(const char *words)
{
	for (size_t i = 1; i < 4; i++)
		driver_gives(i, (struct log_piece){ .caught_up = true });
	for (; *words != '\0'; words += words[3] == ' ' ? 4 : 3)
		driver_says_at((size_t)(words[0] - '0'),
			       (words[1] - '0') * 60 * NS_PER_S,
			       (char[]){ words[2], '\0' }, false);
	pass(12000);
}

#define FOLLOW "stdout=1&follow=1"

static const struct resumed {
	const char *name, *query, *first, *second, *sent;
	int64_t since_s; /* of the second stream; -1: the time of the request */
} resumed[] = {
	{ "lines of one time", FOLLOW, "31p 32q 32q", "32q 32q 32q 32r 33s",
	  "pqqqrs", 115 },
	{ "a task that is behind", FOLLOW, "21p 32q 29r", "32q 33s 29r 19t",
	  "pqrst", 115 },
	{ "a tail within one time", FOLLOW "&tail=1", "31r", "31p 31q 31r 31s",
	  "rs", 55 },
	{ "no line yet", FOLLOW "&tail=1", "", "31p 32q", "pq", 0 },
	{ "no tail", FOLLOW "&tail=0", "", "", "", -1 },
	{ "not before since", FOLLOW "&since=59", "31p", "31p 32q", "pq", 59 },
	{ "details", FOLLOW "&details=1", "31p", "31p 32q", "t=3 pt=3 q", 55 },
};

static void
resume(const struct resumed *row, size_t manager)
{
	struct answer *a;
	int64_t began_ns;

	cluster(4);
	a = ask(manager, OP_SERVICE_LOGS, "web", NULL, row->query);
	began_ns = hosts[manager].node->now.wall_ns;
	drivers_say(row->first);
	down(0);
	pass(8000);
	EQ(hosts[3].log_options.tail, -1);
	EQ(hosts[3].log_options.since_ns,
	   row->since_s < 0 ? began_ns : row->since_s * NS_PER_S);
	drivers_say(row->second);
	EQ_STR(text_of(a), row->sent);
	OK(!a->ended);
	hosts_end();
}

/* One of the two managers becomes the leader. */
T(each_line_is_sent_once_if_the_leader_changes)
{
	for (size_t i = 0; i < ARRAY_LEN(resumed); i++) {
		T_ROW(resumed[i].name);
		resume(&resumed[i], 1);
		resume(&resumed[i], 2);
	}
}

T(a_stream_without_frames_from_the_leader_is_ended)
{
	static const uint8_t text[] = "1970-01-01T00:00:01Z t=2 hello\r\n";
	struct answer *a;

	cluster(3);
	ask(0, OP_SERVICE_CREATE, NULL,
	    "{\"Name\":\"tty\",\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":"
	    "\"img\",\"TTY\":true}},\"Mode\":{\"Global\":{}}}",
	    NULL);
	pass(3000);
	a = ask(1, OP_SERVICE_LOGS, "tty", NULL, FOLLOW);
	OK(hosts[2].log_options.details);
	OK(resume_on_piece(hosts[1].node, asked, STREAM_RAW,
			   (struct bytes){ text, sizeof(text) - 1 }));
	pass(6000);
	EQ(hosts[0].node->logs.read_count, 0);
	OK(list_empty(&hosts[1].node->logs.resumes));
	EQ_STR(buf_cstr(&a->body), "");
	hosts_end();
}

T(without_a_new_leader_the_stream_ends_with_an_error)
{
	struct answer *a;

	cluster(3);
	a = logs(1, true);
	down(0);
	pass(50000);
	OK(!a->ended);
	pass(30000);
	OK(a->ended);
	EQ_STR(text_of(a), "!" RESUME_CUT);
	OK(list_empty(&hosts[1].node->logs.resumes));
	hosts_end();
}

T(a_single_node_sends_its_logs_directly_to_the_client)
{
	hosts_begin(1);
	init(0);
	ask(0, OP_SERVICE_CREATE, NULL,
	    "{\"Name\":\"web\",\"TaskTemplate\":{\"ContainerSpec\":"
	    "{\"Image\":\"img\"}}}",
	    NULL);
	pass(2000);
	logs(0, false);
	EQ(hosts[0].log_id, asked);
	EQ(hosts[0].log_sources, 1);
	hosts_end();
}

T(ids_from_a_manager_cannot_be_paths)
{
	struct log_request requests[] = {
		{ .task_id = "../../../../../../etc/shad",
		  .container_id = "aa" },
		{ .task_id = "aaaaaaaaaaaaaaaaaaaaaaaaa",
		  .container_id = "../x" },
	};
	struct logs_body b = { .stream = 5, .tasks = { requests, 2 } };
	struct message m = { .kind = MESSAGE_LOGS, .logs = &b };
	struct sender from = { .trust = LINK_VERIFIED, .manager = true };

	cluster(2);
	feed_on_logs(hosts[1].node, &from, &m);
	EQ(hosts[1].node->logs.feed_count, 0);
	EQ(hosts[1].log_sources, 0);
	settle();
	hosts_end();
}

T(lines_of_several_nodes_come_in_the_order_of_their_times)
{
	struct answer *a;

	cluster(3);
	a = logs(0, false);
	driver_says_at(1, 2, "b", false);
	driver_says_at(1, 5, "e", true);
	driver_says_at(0, 3, "c", false);
	EQ_STR(text_of(a), "");
	driver_says_at(2, 1, "a", false);
	EQ_STR(text_of(a), "a");
	driver_says_at(2, 4, "d", true);
	driver_says_at(0, 6, "f", true);
	EQ_STR(text_of(a), "abcdef");
	OK(a->ended);
	hosts_end();
}

T(a_followed_log_waits_for_old_lines_but_not_for_new_ones)
{
	struct answer *a;

	cluster(3);
	a = logs(0, true);
	driver_says_at(0, 2, "b", false);
	driver_gives(0, (struct log_piece){ .caught_up = true });
	driver_says_at(1, 1, "a", false);
	driver_gives(1, (struct log_piece){ .caught_up = true });
	EQ_STR(text_of(a), "");
	pass(4000); /* the third is of release 0.2.0, and says nothing */
	EQ_STR(text_of(a), "ab");
	driver_says_at(1, 3, "c", false);
	EQ_STR(text_of(a), "abc");
	hosts_end();
}

T(a_node_that_sends_no_frames_is_stopped)
{
	struct answer *a;

	cluster(2);
	a = logs(0, false);
	driver_gives(1,
		     (struct log_piece){ .p = "\3\0\0\0\0\0\0\1x", .len = 9 });
	driver_says(0, "", true);
	OK(a->ended && strstr(text_of(a), "sent a garbled log") != NULL);
	hosts_end();
}

T(each_node_is_asked_for_the_logs_of_a_removed_service)
{
	struct answer *a;

	cluster(3);
	EQ(ask(0, OP_SERVICE_REMOVE, "web", NULL, NULL)->status, 200);
	pass(20000);
	EQ(logs(1, false)->status, 404);
	EQ(ask(1, OP_SERVICE_LOGS, "../x", NULL, "stdout=1&removed=1")->status,
	   404);
	a = ask(1, OP_SERVICE_LOGS, "web", NULL, "stdout=1&removed=1");
	for (size_t i = 0; i < 3; i++) {
		EQ(hosts[i].log_pasts, 1);
		driver_says_at(i, 9 - (int64_t)i, &"abc"[i], true);
	}
	OK(a->ended);
	EQ_STR(text_of(a), "cbcabc");
	hosts_end();
}

T(present_and_new_tasks_name_their_slot_on_one_node_as_on_several)
{
	for (size_t count = 1; count <= 2; count++) {
		char body[256], query[64];
		const struct service *s;

		cluster(count);
		(void)ask(0, OP_SERVICE_LOGS, "web", NULL,
			  "stdout=1&follow=1&removed=1");
		EQ(hosts[0].log_slots, 1);
		s = state_all(node_state(hosts[0].node), OBJECT_SERVICE).v[0];
		snprintf(query, sizeof(query), "version=%llu",
			 (unsigned long long)s->head.version.index);
		snprintf(body, sizeof(body), SERVICE, 2 * (int)count);
		EQ(ask(0, OP_SERVICE_UPDATE, "web", body, query)->status, 200);
		pass(3000);
		EQ(hosts[0].log_slots, 2);
		hosts_end();
	}
}

T(the_last_lines_of_a_failed_task_survive_its_host)
{
	const char *lines[] = { "no such table", "giving up" };
	struct runner_report r = { .event = RUNNER_EXITED,
				   .exit_code = 3,
				   .started_at = 5,
				   .last_lines = { lines, 2 } };
	char id[ID_LEN + 1];
	struct answer *a;

	cluster(2);
	snprintf(id, sizeof(id), "%s",
		 state_tasks_of_node(node_state(hosts[0].node),
				     hosts[1].node->node_id)
			 .v[0]
			 ->head.id);
	r.task_id = id;
	give(&hosts[1], &(struct event){ EVENT_RUNNER, .report = &r });
	pass(1000);
	down(1);
	pass(60000);
	a = ask(0, OP_TASK_LOGS, id, NULL, "stdout=1");
	OK(strstr(text_of(a), "no such table\ngiving up\n!warning") != NULL);
	a = ask(0, OP_TASK_LOGS, id, NULL, "stdout=1&tail=1");
	OK(strstr(text_of(a), "table") == NULL);
	a = ask(0, OP_SWARM_OVERVIEW, NULL, NULL, NULL);
	OK(says(a, "non-zero exit (3)") && !says(a, "giving up"));
	hosts_end();
}
