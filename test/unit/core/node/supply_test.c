/* supply_test.c - nodes get the secrets, configs and images that their tasks
 * are missing, and no others. */
#include "test/unit/core/node/asks.h"

#include "core/agent/spare_images.h"
#include "core/base/base64.h"
#include "core/model/naming.h"
#include "core/model/secret_data.h"

#define NOT_YOURS "the leader knows no task of this node that uses it"
#define WORKER 3

static void
begin(void)
{
	hosts_begin(4);
	hosts_gossip = true;
	init(0);
	for (size_t i = 1; i < 4; i++) {
		join(i, 0, i < WORKER);
		pass(3000);
	}
}

/* Makes a config of so many bytes, and returns the ID of its content. */
static const char *
make_config(const char *name, size_t len)
{
	owned(buf_fini) struct buf data = { 0 }, body = { 0 };
	const struct content_owner *o;

	for (size_t i = 0; i < len; i++)
		buf_putc(&data, (char)(i * 31 + i / 251));
	buf_printf(&body, "{\"Name\":\"%s\",\"Data\":\"", name);
	base64_put(&body, data.p, data.len);
	buf_puts(&body, "\"}");
	EQ(ask(0, OP_CONFIG_CREATE, NULL, buf_cstr(&body), NULL)->status, 201);
	o = (const void *)state_named(hosts[0].node->state, OBJECT_CONFIG,
				      name);
	return o->content;
}

/* The service has the name of its image, and is not restarted. */
static void
make_service(const char *name, size_t host, int replicas, bool has_config)
{
	char body[600];

	snprintf(body, sizeof(body),
		 "{\"Name\":\"%s\",\"Mode\":{\"Replicated\":{\"Replicas\":%d}},"
		 "\"TaskTemplate\":{\"RestartPolicy\":{\"Condition\":\"none\"},"
		 "\"Placement\":{\"Constraints\":[\"node.id==%s\"]},"
		 "\"ContainerSpec\":{\"Image\":\"%s\"%s}}}",
		 name, replicas, hosts[host].node->node_id, name,
		 has_config ? ",\"Configs\":[{\"ConfigName\":\"conf\","
			      "\"File\":{\"Name\":\"x\"}}]"
			    : "");
	EQ(ask(0, OP_SERVICE_CREATE, NULL, body, NULL)->status, 201);
}

/* Of the service's first task, as its own node has it. */
static const struct task_status *
status_of(const char *service, size_t host)
{
	const struct state *s = hosts[2].node->state;
	const struct object *o = state_named(s, OBJECT_SERVICE, service);

	return agent_status(hosts[host].node->agent,
			    state_tasks_of_service(s, o->id).v[0]->head.id);
}

/* ---- contents ------------------------------------------------------------ */

static void
gets(size_t host, size_t len)
{
	struct content *c;
	struct err e;

	begin();
	hosts[host].is_missing_content = make_config("conf", len);
	make_service("web", host, 3, true);
	pass(2000);
	EQ(status_of("web", host)->state, TASK_RUNNING);
	EQ(object_unpack(OBJECT_CONTENT, hosts[host].kept.p,
			 hosts[host].kept.len, (void **)&c, &e),
	   0);
	EQ(c->data.len, len);
	EQ(c->data.p[len - 1], (uint8_t)((len - 1) * 31 + (len - 1) / 251));
	object_unref(c);
	EQ(ask(0, OP_SERVICE_REMOVE, "web", NULL, NULL)->status, 200);
	pass(2000);
	EQ(hosts[host].kept.len, 0);
	hosts_end();
}

T(the_leader_gets_contents_for_its_own_tasks)
{
	gets(0, CONFIG_BYTES_MAX - 1);
}

T(another_manager_gets_contents_for_its_own_tasks)
{
	gets(1, 100);
}

T(the_longest_config_reaches_a_worker_in_pieces)
{
	gets(WORKER, CONFIG_BYTES_MAX - 1);
}

T(a_content_goes_only_to_the_nodes_whose_tasks_name_it)
{
	begin();
	hosts[1].is_missing_content = hosts[WORKER].is_missing_content =
		make_config("conf", 100);
	make_service("web", 1, 1, true);
	make_service("thief", WORKER, 1, false);
	pass(3000);
	OK(hosts[1].kept.len > 0);
	EQ(hosts[WORKER].kept.len, 0);
	EQ_STR(status_of("thief", WORKER)->err, NOT_YOURS);
	hosts_end();
}

T(a_task_that_has_ended_gets_nothing)
{
	begin();
	make_config("conf", 100);
	make_service("web", WORKER, 1, true);
	pass(1000);
	give(&hosts[WORKER],
	     &(struct event){
		     .type = EVENT_RUNNER,
		     .report = &(struct runner_report){
			     .event = RUNNER_EXITED,
			     .task_id = state_tasks_of_node(
						hosts[0].node->state,
						hosts[WORKER].node->node_id)
						.v[0]
						->head.id } });
	pass(1000);
	hosts[WORKER].is_missing_content =
		((const struct content_owner *)state_named(
			 hosts[0].node->state, OBJECT_CONFIG, "conf"))
			->content;
	make_service("thief", WORKER, 1, false);
	pass(1000);
	EQ_STR(status_of("thief", WORKER)->err, NOT_YOURS);
	hosts_end();
}

T(a_task_says_why_it_waits_and_continues_under_a_new_leader)
{
	struct host *h = &hosts[WORKER];

	begin();
	h->is_missing_content = make_config("conf", 100);
	h->keep_error = "no space";
	make_service("web", WORKER, 1, true);
	pass(5000);
	EQ_STR(status_of("web", WORKER)->err,
	       "waiting for config conf: no space");
	down(0);
	down(1);
	pass(8000);
	OK(strstr(buf_cstr(&h->said), "conf: no manager is responding") !=
	   NULL);
	h->keep_error = NULL;
	up(1);
	pass(20000);
	OK(h->kept.len > 0);
	hosts_end();
}

/* ---- images -------------------------------------------------------------- */

static void
report(size_t pull, enum supply_event event, const char *text)
{
	const struct supply_report r = { event, hosts[WORKER].pulls[pull],
					 text };

	give(&hosts[WORKER],
	     &(struct event){ .type = EVENT_SUPPLY, .supply = &r });
	pass(100);
}

T(one_pull_serves_all_tasks_and_shows_its_progress_rarely)
{
	begin();
	hosts[WORKER].is_missing_images = true;
	make_service("web", WORKER, 5, false);
	pass(1000);
	EQ(hosts[WORKER].pull_count, 1);
	report(0, SUPPLY_PROGRESS, "1 of 9 MB");
	report(0, SUPPLY_PROGRESS, "2 of 9 MB");
	EQ_STR(status_of("web", WORKER)->err, "pulling web");
	pass(2000);
	EQ_STR(status_of("web", WORKER)->err, "pulling 2 of 9 MB");
	hosts[WORKER].is_missing_images = false;
	report(0, SUPPLY_DONE, NULL);
	EQ(hosts[WORKER].orders[RUNNER_START], 5);
	hosts_end();
}

T(pulls_wait_for_their_turn_and_end_with_their_tasks)
{
	static const char *const names[] = { "a", "b", "c", "d", "e", "f" };
	struct host *h = &hosts[WORKER];

	begin();
	h->is_missing_images = true;
	for (size_t i = 0; i < ARRAY_LEN(names); i++) {
		make_service(names[i], WORKER, 1, false);
		pass(200);
	}
	EQ(h->pull_count, SUPPLY_PULLS_MAX);
	ask(0, OP_SERVICE_REMOVE, "a", NULL, NULL);
	ask(0, OP_SERVICE_REMOVE, "d", NULL, NULL);
	pass(1000);
	EQ(h->cancels, 1);
	EQ(h->pull_count, SUPPLY_PULLS_MAX); /* until it has ended */
	report(0, SUPPLY_FAILED, "cancelled");
	report(1, SUPPLY_FAILED, "denied");
	report(2, SUPPLY_DONE, NULL); /* and was removed immediately */
	EQ(h->pull_count, ARRAY_LEN(names) - 1);
	EQ(status_of("b", WORKER)->state, TASK_REJECTED);
	EQ_STR(status_of("b", WORKER)->err, "No such image: b on host: denied");
	EQ_STR(status_of("c", WORKER)->err, "No such image: c on host");
	hosts_end();
}

T(spare_images_are_old_and_needed_by_nobody)
{
	static const uint64_t keys[] = { 1, 2, 3, 4 }, needed[] = { 3, 9 };
	const struct spare_rule rule = {
		.needed = { (const uint8_t *)needed, sizeof(needed) },
		.in_use = { (const char *[]){ "runs" }, 1 },
		.now_s = 100 + SPARE_IMAGES_AGE_S,
	};
	struct local_image v[] = {
		{ "recent", keys, 1, .used_s = 100 },
		{ "old", keys, 2, .used_s = 99 },
		{ "needed", keys + 1, 2, .used_s = 1 },
		{ "runs", keys, 1, .used_s = 1 },
		{ "oldest", keys + 3, 1, .used_s = 50 },
	};

	EQ(spare_images_choose(&rule, v, ARRAY_LEN(v)), 2);
	EQ_STR(v[0].id, "oldest");
	EQ_STR(v[1].id, "old");
	EQ(spare_images_excess(900, 1000, 75), 150);
	EQ(spare_images_excess(700, 1000, 75), 0);
}

T(a_loaded_image_is_spare_only_as_a_copy_without_a_tag)
{
	const uint64_t key = image_key("copied");
	const struct spare_rule rule = {
		.elsewhere = { (const uint8_t *)&key, sizeof(key) },
		.now_s = 100 + SPARE_IMAGES_AGE_S,
	};
	struct local_image v[] = {
		{ "only", .loaded = true },
		{ "copied", .loaded = true, .tagged = true },
		{ "copied", .loaded = true },
	};

	EQ(spare_images_choose(&rule, v, ARRAY_LEN(v)), 1);
	OK(str_eq(v[0].id, "copied") && !v[0].tagged);
}
