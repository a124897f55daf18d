/* stack_test.c - stacks are deployed, changed and removed as a whole. */
#include "test/unit/core/api/world.h"

#include "core/protocol/one_off.h"
#include "core/protocol/stack.h"
#include "core/base/str.h"

#define LABELS "\"Labels\":{\"com.docker.stack.namespace\":\"shop\"}"
#define NETWORK(name, more)                                                    \
	"{\"Name\":\"shop_" name "\",\"Driver\":\"overlay\"," LABELS more "}"
#define CONTAINER(image, more)                                                 \
	"\"ContainerSpec\":{\"Image\":\"" image "\"" more "}"
#define SERVICE(name, task, more)                                              \
	"{\"Spec\":{\"Name\":\"shop_" name "\"," LABELS                        \
	",\"TaskTemplate\":{" task "}" more "}}"
#define STACK(networks, services)                                              \
	"{\"Name\":\"shop\",\"Networks\":[" networks                           \
	"],\"Services\":[" services "]}"
#define ON(network) ",\"Networks\":[{\"Target\":\"shop_" network "\"}]"
#define PORT(from, to)                                                         \
	",\"EndpointSpec\":{\"Ports\":[{\"TargetPort\":" to                    \
	",\"PublishedPort\":" from "}]}"

#define WEB SERVICE("web", CONTAINER("web:1", "") ON("net"), "")
#define DB SERVICE("db", CONTAINER("db:1", "") ON("net"), "")
#define SHOP STACK(NETWORK("net", ""), WEB "," DB)

static int
deploy(struct world *w, const char *query, const char *body)
{
	return ask(w, "POST",
		   arena_printf(&w->arena, "/stacks/shop/deploy?%s", query),
		   body);
}

/* Returns the answer as text: "update shop_web 2 (Labels[a]: 1 -> 2)". */
static const char *
changes(struct world *w)
{
	struct stack_answer a;
	const char *text = "";
	struct err e;

	EQ(w->reply.status, 200);
	EQ(model_json_read(&stack_answer_type, w->reply.body.p,
			   w->reply.body.len, &w->arena, &a, &e),
	   0);
	for (uint32_t i = 0; i < a.changes.count; i++) {
		const struct stack_change *c = &a.changes.v[i];

		text = arena_printf(&w->arena, "%s%s%s %s %llu", text,
				    i > 0 ? "\n" : "",
				    enum_name(&stack_action_names, c->action),
				    c->name, (unsigned long long)c->tasks);
		for (uint32_t k = 0; k < c->replaced.count; k++)
			text = arena_printf(&w->arena, "%s %s", text,
					    c->replaced.v[k]);
		for (uint32_t k = 0; k < c->fields.count; k++)
			text = arena_printf(&w->arena, "%s (%s: %s -> %s)",
					    text, c->fields.v[k].path,
					    c->fields.v[k].from,
					    c->fields.v[k].to);
	}
	return text;
}

static const struct network *
network(struct world *w, const char *name)
{
	const struct network *n = state_named(w->state, OBJECT_NETWORK, name);

	OK(n != NULL);
	return n;
}

/* Adds a running task of the service, as the orchestrator makes it. */
static void
run_task(struct world *w, const char *service, const char *id)
{
	const struct service *s = world_service(w, service);
	struct task *t = object_new(OBJECT_TASK);
	struct arena *a = object_arena(t);
	struct tx tx = { 0 };

	t->head.id = arena_strdup(a, id);
	t->service_id = arena_strdup(a, s->head.id);
	t->node_id = WORLD_NODE;
	t->slot = 1;
	t->desired_state = t->status.state = TASK_RUNNING;
	t->spec_version = s->spec_version;
	model_copy(&task_spec_type, &s->spec.task, a, &t->spec);
	t->networks.count = t->spec.networks.count;
	t->networks.v =
		arena_array(a, t->networks.count, sizeof(*t->networks.v));
	for (uint32_t i = 0; i < t->networks.count; i++)
		t->networks.v[i].network_id = t->spec.networks.v[i].target;
	tx_put(&tx, t, TX_ABSENT);
	world_apply(w, &tx);
	tx_fini(&tx);
}

/* Returns the number of objects that the last request changed, apart from the
 * stack's history. */
static size_t
count_changed(const struct world *w)
{
	size_t count = 0;

	for (size_t i = 0; i < w->changes.count; i++)
		count += w->changes.v[i].type != OBJECT_ENTRY;
	return count;
}

T(a_stack_is_made_at_once_and_the_same_again_changes_nothing)
{
	struct world w;
	uint64_t index;

	world_init(&w);
	EQ(deploy(&w, "", SHOP), 200);
	EQ_STR(changes(&w), "create shop_net 0\ncreate shop_web 0\n"
			    "create shop_db 0");
	EQ(count_changed(&w), 3);
	EQ_STR(world_service(&w, "shop_web")->spec.task.networks.v[0].target,
	       network(&w, "shop_net")->head.id);
	index = w.index;
	EQ(deploy(&w, "", SHOP), 200);
	EQ_STR(changes(&w), "unchanged shop_net 0\nunchanged shop_web 0\n"
			    "unchanged shop_db 0");
	EQ(w.index, index);
	world_close(&w);
}

T(a_service_of_a_stack_equals_a_single_one)
{
	static const char body[] =
		"{\"Name\":\"one\",\"TaskTemplate\":{" CONTAINER(
			"web", "") "}," LABELS ",\"Mode\":{\"Replicated\":{}}}";
	struct service_spec one, two;
	struct world w;

	world_init(&w);
	EQ(ask(&w, "POST", "/services/create", body), 201);
	EQ(deploy(&w, "",
		  STACK("", SERVICE("two", CONTAINER("web", ""),
				    ",\"Mode\":{\"Replicated\":{}}"))),
	   200);
	one = world_service(&w, "one")->spec;
	two = world_service(&w, "shop_two")->spec;
	two.name = one.name;
	OK(model_equal(&service_spec_type, &one, &two));
	world_close(&w);
}

T(all_problems_are_reported_and_nothing_is_made)
{
	const char *taken;
	struct world w;
	uint64_t index;

	world_init(&w);
	EQ(ask(&w, "POST", "/services/create",
	       "{\"Name\":\"shop_taken\",\"TaskTemplate\":{" CONTAINER(
		       "x", "") "}" PORT("80", "80") "}"),
	   201);
	taken = world_service(&w, "shop_taken")->head.id;
	index = w.index;
	EQ(deploy(&w, "",
		  STACK(NETWORK("net", ",\"IPAM\":{\"Config\":[{\"Subnet\":"
				       "\"10.0.0.1/24\"}]}"),
			SERVICE("taken", CONTAINER("x", ""), "") "," SERVICE(
				"web", CONTAINER("x", ""),
				PORT("80",
				     "80")) "," SERVICE("db",
							CONTAINER("x", "")
								ON("nosuch"),
							""))),
	   400);
	OK(str_starts(
		answer(&w),
		arena_printf(
			&w.arena,
			"{\"message\":\"network shop_net: invalid subnet "
			"10.0.0.1/24: it should be 10.0.0.0/24\\nservice "
			"shop_taken: a service of this name already exists, "
			"and does not belong to the stack\\nservice shop_web: "
			"port '80' is already in use by service 'shop_taken' "
			"(%s) as an ingress port\\nservice shop_db: network "
			"shop_nosuch not found\",",
			taken)));
	EQ(w.index, index);
	world_close(&w);
}

T(only_what_differs_is_changed_and_its_tasks_are_counted)
{
	static const char next[] = STACK(
		NETWORK("net", ""),
		SERVICE("web", CONTAINER("web:2", "") ON("net"), "") "," DB);
	struct world w;
	uint64_t index;

	world_init(&w);
	EQ(deploy(&w, "", SHOP), 200);
	run_task(&w, "shop_web", "t1");
	run_task(&w, "shop_db", "t2");
	index = w.index;
	EQ(deploy(&w, "dry-run=true", next), 200);
	EQ(w.index, index);
	EQ_STR(changes(&w), "unchanged shop_net 0\n"
			    "update shop_web 1 shop_web.1 "
			    "(TaskTemplate.ContainerSpec.Image: web:1 -> "
			    "web:2)\nunchanged shop_db 0");
	EQ(deploy(&w, "", next), 200);
	EQ(count_changed(&w), 1);
	EQ_STR(world_service(&w, "shop_web")->spec.task.container->image,
	       "web:2");
	EQ_STR(world_service(&w, "shop_web")
		       ->previous_spec->task.container->image,
	       "web:1");
	world_close(&w);
}

T(placement_replaces_only_tasks_whose_node_no_longer_fits)
{
#define PLACED(rule)                                                           \
	STACK("",                                                              \
	      SERVICE("web",                                                   \
		      CONTAINER("web", "") ",\"Placement\":{"                  \
					   "\"Constraints\":[\"" rule "\"]}",  \
		      ""))
	struct world w;

	world_init(&w);
	EQ(deploy(&w, "", PLACED("node.role==manager")), 200);
	run_task(&w, "shop_web", "t1");
	EQ(deploy(&w, "dry-run=true", PLACED("node.hostname==host-a")), 200);
	OK(str_starts(changes(&w), "update shop_web 0 "));
	EQ(deploy(&w, "dry-run=true", PLACED("node.role==worker")), 200);
	OK(str_starts(changes(&w), "update shop_web 1 "));
	world_close(&w);
}

T(services_of_a_stack_can_exchange_their_ports)
{
#define PORTS(a, b)                                                            \
	STACK("", SERVICE("a", CONTAINER("x", ""), PORT(a, "80")) "," SERVICE( \
			  "b", CONTAINER("x", ""), PORT(b, "80")))
	struct world w;

	world_init(&w);
	EQ(deploy(&w, "", PORTS("81", "82")), 200);
	EQ(deploy(&w, "", PORTS("82", "81")), 200);
	EQ_STR(changes(&w),
	       "update shop_a 0 (EndpointSpec.Ports[80].PublishedPort: 81 -> "
	       "82)\nupdate shop_b 0 (EndpointSpec.Ports[80].PublishedPort: 82 "
	       "-> 81)");
	EQ(deploy(&w, "", PORTS("83", "83")), 400);
	world_close(&w);
}

T(the_order_of_ports_does_not_matter)
{
#define TWO(a, b)                                                              \
	STACK("", SERVICE("a", CONTAINER("x", ""),                             \
			  ",\"EndpointSpec\":{\"Ports\":[{\"TargetPort\":" a   \
			  "},{\"TargetPort\":" b "}]}"))
	struct world w;

	world_init(&w);
	EQ(deploy(&w, "", TWO("1", "2")), 200);
	EQ(deploy(&w, "", TWO("2", "1")), 200);
	EQ_STR(changes(&w), "unchanged shop_a 0");
	EQ(deploy(&w, "", TWO("2", "3")), 200);
	OK(str_starts(changes(&w), "update shop_a "));
	world_close(&w);
}

T(a_new_service_can_take_the_port_of_a_pruned_one)
{
	static const char next[] =
		STACK("", SERVICE("new", CONTAINER("x", ""), PORT("80", "80")));
	struct world w;

	world_init(&w);
	EQ(deploy(&w, "",
		  STACK(NETWORK("net", ""),
			SERVICE("old", CONTAINER("x", "") ON("net"),
				PORT("80", "80")))),
	   200);
	run_task(&w, "shop_old", "t1");
	EQ(deploy(&w, "", next), 400);
	EQ(deploy(&w, "prune=true", next), 200);
	EQ_STR(changes(&w), "remove shop_old 1\nremove shop_net 0\n"
			    "create shop_new 0");
	EQ(state_count(w.state, OBJECT_SERVICE), 1);
	OK(state_named(w.state, OBJECT_NETWORK, "shop_net") == NULL);
	world_close(&w);
}

T(the_digest_of_an_image_and_a_forced_update_stay)
{
#define IMAGE(label, image)                                                    \
	"{\"Spec\":{\"Name\":\"shop_web\",\"Labels\":{"                        \
	"\"com.docker.stack.image\":\"" label                                  \
	"\",\"com.docker.stack.namespace\":\"shop\"},\"TaskTemplate\":"        \
	"{" CONTAINER(image, "") "}}}"
#define DIGEST                                                                 \
	"@sha256:"                                                             \
	"0123456789012345678901234567890123456789012345678901234567890123"
	struct world w;

	world_init(&w);
	EQ(deploy(&w, "", STACK("", IMAGE("web:1", "web:1" DIGEST))), 200);
	EQ(update(&w, "shop_web", "",
		  "{\"Name\":\"shop_web\",\"Labels\":{"
		  "\"com.docker.stack.image\":\"web:1\","
		  "\"com.docker.stack.namespace\":\"shop\"},"
		  "\"TaskTemplate\":{\"ForceUpdate\":3," CONTAINER(
			  "web:1" DIGEST, "") "}}"),
	   200);
	EQ(deploy(&w, "", STACK("", IMAGE("web:1", "web:1"))), 200);
	EQ_STR(changes(&w), "unchanged shop_web 0");
	EQ(deploy(&w, "", STACK("", IMAGE("web:2", "web:2"))), 200);
	EQ_STR(world_service(&w, "shop_web")->spec.task.container->image,
	       "web:2");
	EQ(world_service(&w, "shop_web")->spec.task.force_update, 3);
	world_close(&w);
}

T(a_network_changes_in_place_or_makes_way_for_a_new_one)
{
#define NETS(more) STACK(NETWORK("net", more), WEB)
	struct world w;
	char id[ID_LEN + 1];

	world_init(&w);
	EQ(deploy(&w, "", NETS("")), 200);
	run_task(&w, "shop_web", "t1");
	strcpy(id, network(&w, "shop_net")->head.id);
	EQ(deploy(&w, "", NETS(",\"Attachable\":true")), 200);
	EQ_STR(changes(&w), "update shop_net 0 (Attachable: false -> true)\n"
			    "unchanged shop_web 0");
	EQ_STR(network(&w, "shop_net")->head.id, id);
	EQ(deploy(&w, "", NETS(",\"Internal\":true")), 200);
	OK(strcmp(network(&w, "shop_net")->head.id, id) != 0);
	EQ(network(&w, "shop_net")->internal, true);
	EQ_STR(world_service(&w, "shop_web")->spec.task.networks.v[0].target,
	       network(&w, "shop_net")->head.id);
	EQ_STR(changes(&w),
	       "update shop_net 0 (Internal: false -> true) (Attachable: true "
	       "-> false)\n"
	       "update shop_web 1 shop_web.1 (TaskTemplate.Networks[shop_net "
	       "(old)]: "
	       "{\"Target\":\"shop_net (old)\"} -> ) "
	       "(TaskTemplate.Networks[shop_net]:  -> "
	       "{\"Target\":\"shop_net\"})");
	world_close(&w);
}

T(a_network_that_others_use_stays_and_so_does_the_stack)
{
	struct world w;

	world_init(&w);
	EQ(deploy(&w, "", NETS("")), 200);
	EQ(ask(&w, "POST", "/services/create",
	       "{\"Name\":\"other\",\"TaskTemplate\":{" CONTAINER("x", "")
		       ON("net") "}}"),
	   201);
	EQ(deploy(&w, "", NETS(",\"Internal\":true")), 400);
	EQ(ask(&w, "DELETE", "/stacks/shop", NULL), 400);
	OK(strstr(answer(&w), "network shop_net: it cannot be removed: ") !=
	   NULL);
	OK(strstr(answer(&w), "(other)") != NULL);
	OK(state_named(w.state, OBJECT_SERVICE, "shop_web") != NULL);
	world_close(&w);
}

/* Checks that no request finds the network that was just removed, although its
 * object exists. */
static void
is_hidden(struct world *w, const char *id)
{
	const struct change *c = &w->changes.v[w->changes.count - 1];
	struct api_event n;

	while (c->type != OBJECT_NETWORK)
		c--;

	OK(state_get(w->state, OBJECT_NETWORK, id) != NULL);
	OK(control_event(w->state, c, w->env.now, &w->arena, &n));
	EQ_STR(n.action, "remove");
	EQ_STR(kvs_get(&n.actor.attributes, "name"), "shop_net");
	EQ(ask(w, "GET", "/networks", NULL), 200);
	OK(strstr(answer(w), id) == NULL);
	EQ(ask(w, "GET", arena_printf(&w->arena, "/networks/%s", id), NULL),
	   404);
	EQ(ask(w, "POST", "/services/create",
	       arena_printf(&w->arena,
			    "{\"Name\":\"x\",\"TaskTemplate\":{" CONTAINER(
				    "x", "") ",\"Networks\":[{\"Target\":"
					     "\"%s\"}]}}",
			    id)),
	   404);
}

T(a_removed_stack_can_be_deployed_again_while_its_tasks_end)
{
	char id[ID_LEN + 1];
	static const char fixed[] = STACK(
		NETWORK("net", ",\"IPAM\":{\"Config\":[{\"Subnet\":"
			       "\"10.9.0.0/24\"}]}"),
		SERVICE("web", CONTAINER("x", "") ON("net"), PORT("80", "80")));
	struct world w;

	world_init(&w);
	EQ(deploy(&w, "", fixed), 200);
	run_task(&w, "shop_web", "t1");
	strcpy(id, network(&w, "shop_net")->head.id);
	EQ(ask(&w, "DELETE", "/stacks/shop", NULL), 200);
	EQ_STR(changes(&w), "remove shop_web 1\nremove shop_net 0");
	is_hidden(&w, id);
	EQ(ask(&w, "DELETE", "/stacks/shop", NULL), 200);
	EQ_STR(changes(&w), "");
	EQ(deploy(&w, "", fixed), 200);
	EQ_STR(changes(&w), "create shop_net 0\ncreate shop_web 0");
	EQ(ask(&w, "DELETE", "/stacks/nosuch", NULL), 200);
	EQ_STR(changes(&w), "");
	world_close(&w);
}

T(a_stack_that_is_too_large_is_refused_with_its_size)
{
	struct buf body = { 0 };
	struct world w;

	world_init(&w);
	buf_puts(&body, "{\"Name\":\"shop\",\"Services\":[");
	for (int i = 0; i < 4; i++) {
		buf_printf(&body,
			   "%s{\"Spec\":{\"Name\":\"shop_s%d\"," LABELS
			   ",\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":"
			   "\"x\",\"Args\":[\"",
			   i > 0 ? "," : "", i);
		for (int k = 0; k < 100000; k++)
			buf_puts(&body, "12345678");
		buf_puts(&body, "\"]}}}}");
	}
	buf_puts(&body, "]}");
	EQ(deploy(&w, "", buf_cstr(&body)), 413);
	OK(strstr(answer(&w), "but the limit is 3145728") != NULL);
	buf_fini(&body);
	world_close(&w);
}

/* A stack with the secret "pw", or without it, and a service that uses it. */
#define WITH_SECRET(secrets, more)                                             \
	"{\"Name\":\"shop\",\"Secrets\":[" secrets                             \
	"],\"Services\":[" SERVICE("web", CONTAINER("web:1", more), "") "]}"
#define PW(data) "{\"Name\":\"shop_pw\"," LABELS ",\"Data\":\"" data "\"}"
#define USES_PW                                                                \
	",\"Secrets\":[{\"SecretName\":\"shop_pw\",\"File\":{\"Name\":"        \
	"\"pw\"}}]"

T(services_get_the_secrets_of_their_stack)
{
	const struct content_owner *o;
	const struct content_ref *r;
	struct world w;

	world_init(&w);
	EQ(deploy(&w, "", WITH_SECRET(PW("b25l"), USES_PW)), 200);
	EQ_STR(changes(&w), "create shop_pw 0\ncreate shop_web 0");
	run_task(&w, "shop_web", "t1");
	EQ(deploy(&w, "", WITH_SECRET(PW("b25l"), USES_PW)), 200);
	EQ_STR(changes(&w), "unchanged shop_pw 0\nunchanged shop_web 0");
	EQ(deploy(&w, "", WITH_SECRET(PW("dHdvdHdv"), USES_PW)), 200);
	OK(str_starts(
		changes(&w),
		"update shop_pw 0 (Data: 3 bytes -> 6 bytes)\n"
		"update shop_web 1 shop_web.1 (TaskTemplate.ContainerSpec."
		"Secrets[shop_pw].Content: "));
	o = state_named(w.state, OBJECT_SECRET, "shop_pw");
	r = world_service(&w, "shop_web")->spec.task.container->secrets.v;
	EQ_STR(r->id, o->head.id);
	EQ_STR(r->content, o->content);
	EQ(ask(&w, "DELETE", "/stacks/shop", NULL), 200);
	EQ(state_count(w.state, OBJECT_SECRET), 0);
	world_close(&w);
}

T(a_stack_takes_over_secrets_of_nobody_but_not_services)
{
	struct world w;

	world_init(&w);
	EQ(ask(&w, "POST", "/secrets/create",
	       "{\"Name\":\"shop_pw\",\"Data\":\"b25l\"}"),
	   201);
	EQ(deploy(&w, "", WITH_SECRET(PW("b25l"), USES_PW)), 200);
	EQ_STR(changes(&w),
	       "update shop_pw 0 (Labels[com.docker.stack.namespace]:  -> "
	       "shop)\ncreate shop_web 0");
	world_close(&w);
}

T(the_same_stack_resumes_a_paused_update)
{
	struct service *s;
	struct tx tx = { 0 };
	struct world w;

	world_init(&w);
	EQ(deploy(&w, "", SHOP), 200);
	s = object_clone(world_service(&w, "shop_web"));
	s->update_status =
		arena_alloc(object_arena(s), sizeof(*s->update_status));
	s->update_status->state = UPDATE_PAUSED;
	tx_put(&tx, s, TX_PRESENT);
	world_apply(&w, &tx);
	tx_fini(&tx);
	EQ(deploy(&w, "", SHOP), 200);
	EQ_STR(changes(&w), "unchanged shop_net 0\n"
			    "update shop_web 0 (UpdateStatus.State: paused -> "
			    "updating)\nunchanged shop_db 0");
	OK(world_service(&w, "shop_web")->update_status == NULL);
	world_close(&w);
}

T(a_secret_changes_for_other_services_too_and_stays_while_they_use_it)
{
	struct world w;

	world_init(&w);
	EQ(deploy(&w, "", WITH_SECRET(PW("b25l"), "")), 200);
	EQ(ask(&w, "POST", "/services/create",
	       "{\"Name\":\"other\",\"TaskTemplate\":{" CONTAINER(
		       "x", USES_PW) "}}"),
	   201);
	EQ(deploy(&w, "", WITH_SECRET(PW("dHdv"), "")), 200);
	OK(strstr(changes(&w), "update other 0") != NULL);
	EQ_STR(world_service(&w, "other")
		       ->spec.task.container->secrets.v[0]
		       .content,
	       ((const struct content_owner *)state_named(
			w.state, OBJECT_SECRET, "shop_pw"))
		       ->content);
	EQ(deploy(&w, "prune=true", WITH_SECRET("", "")), 400);
	EQ_STR(answer(&w),
	       "{\"message\":\"secret shop_pw: it cannot be removed: it is in "
	       "use by service other\",\"Problems\":[{\"Type\":\"secret\","
	       "\"Name\":\"shop_pw\",\"Reason\":\"it cannot be removed: it "
	       "is in use by service other\"}]}\n");
	world_close(&w);
}

/* ---- the daily verbs ----------------------------------------------------- */

#define WEB_2 SERVICE("web", CONTAINER("web:2", "") ON("net"), "")
#define DB_2 SERVICE("db", CONTAINER("db:2", "") ON("net"), "")

T(only_the_named_services_are_deployed)
{
	const char *next =
		STACK(NETWORK("net", ",\"Internal\":true"), WEB_2 "," DB_2);
	struct world w;

	world_init(&w);
	EQ(deploy(&w, "", SHOP), 200);
	EQ(deploy(&w, "only=web,cache", next), 404);
	EQ(deploy(&w, "only=web&prune=true", next), 400);
	EQ(deploy(&w, "only=web", next), 200);
	EQ_STR(changes(&w), "update shop_web 0 (TaskTemplate.ContainerSpec."
			    "Image: web:1 -> web:2)");
	OK(!network(&w, "shop_net")->internal);
	world_close(&w);
}

T(a_stopped_service_stays_so_and_each_change_says_it)
{
	static const char said[] = "service shop_web is stopped";
	static const struct ask_row rows[] = {
		{ "POST", "/stacks/shop/stop", NULL, 404, "nothing found" },
		{ "POST", "/stacks/shop/deploy", STACK(NETWORK("net", ""), WEB),
		  200, "" },
		{ "POST", "/stacks/sho/stop?services=shop_web", NULL, 404,
		  "has no service" },
		{ "POST", "/stacks/shop/stop?services=,", NULL, 400,
		  "want a list" },
		{ "POST", "/stacks/shop/stop?services=web,shop_web", NULL, 200,
		  "\"update\"" },
		{ "POST", "/stacks/shop/stop", NULL, 200, "\"unchanged\"" },
		{ "GET", "/services?status=true&summary=true", NULL, 200,
		  "\"DesiredTasks\":0" },
		{ "POST", "/stacks/shop/deploy",
		  STACK(NETWORK("net", ""), WEB_2 "," DB), 200, said },
		{ "GET", "/services/shop_db", NULL, 200, "\"StoppedAt\"" },
		{ "POST", "/stacks/shop/restart?services=web", NULL, 200,
		  "\"update\"" },
	};
	struct world w;

	world_init(&w);
	ask_rows(&w, rows, ARRAY_LEN(rows));
	EQ(world_service(&w, "shop_web")->stopped_at, 0);
	OK(world_service(&w, "shop_db")->stopped_at != 0);
	world_close(&w);
}

#define SERVER                                                                 \
	SERVICE("web",                                                         \
		CONTAINER("web:1",                                             \
			  ",\"Args\":[\"serve\"],\"Env\":[\"A=1\",\"B=2\"],"   \
			  "\"Labels\":{\"caddy\":\"x\",\"swarm.socket\":"      \
			  "\"swarm\"},\"Mounts\":[{\"Type\":\"volume\","       \
			  "\"Source\":\"d{{.Task.Slot}}\",\"Target\":\"/"      \
			  "d\"}]") ",\"Networks\":[{\"Target\":\"shop_net\","  \
				   "\"Aliases\":[\"web\"]}]",                  \
		PORT("80", "80"))

T(a_one_off_task_has_the_settings_but_nothing_that_brings_requests)
{
	const char *path = "/stacks/shop/run?service=web";
	const struct container_spec *c;
	const struct task *t;
	struct world w;

	world_init(&w);
	EQ(deploy(&w, "", STACK(NETWORK("net", ""), SERVER)), 200);
	run_task(&w, "shop_web", "t1");
	EQ(ask(&w, "POST", path, "{}"), 409);
	EQ(ask(&w, "POST", "/stacks/other/run?service=shop_web", "{}"), 404);
	EQ(ask(&w, "POST", path,
	       "{\"Command\":[\"ls\"],\"Env\":[\"B=3\"],\"Image\":\"x\"}"),
	   201);
	t = state_tasks_of_service(w.state, "").v[0];
	c = t->spec.container;
	EQ_STR(c->image, "web:1");
	EQ_STR(c->args.v[0], "ls");
	EQ_STR(c->env.v[1], "B=3");
	EQ_STR(c->mounts.v[0].source, "d1");
	EQ_STR(c->healthcheck->test.v[0], "NONE");
	EQ_STR(kvs_get(&c->labels, "swarm.socket"), "swarm");
	EQ_STR(kvs_get(&t->labels, LABEL_ONE_OFF), "shop_web");
	EQ_STR(kvs_get(&t->labels, STACK_LABEL), "shop");
	OK(kvs_get(&c->labels, "caddy") == NULL);
	OK(t->endpoint == NULL);
	EQ(t->spec.networks.v[0].aliases.count, 0);
	EQ_STR(world_service(&w, "shop_web")->spec.task.container->env.v[1],
	       "B=2");
	world_close(&w);
}

#define FLAGGED(name, flags)                                                   \
	"{\"Spec\":{\"Name\":\"shop_" name "\"," LABELS                        \
	",\"TaskTemplate\":{" CONTAINER(name ":1", "") ON("net") "}}," flags   \
								 "}"

T(a_service_is_recreated_on_request_and_with_its_dependency)
{
	struct world w;

	world_init(&w);
	EQ(deploy(&w, "", SHOP), 200);
	EQ(deploy(&w, "",
		  STACK(NETWORK("net", ""),
			FLAGGED("web",
				"\"RestartsWith\":[\"shop_db\"]") "," DB)),
	   200);
	EQ(world_service(&w, "shop_web")->spec.task.force_update, 0);
	EQ(deploy(&w, "",
		  STACK(NETWORK("net", ""),
			FLAGGED("web", "\"RestartsWith\":[\"shop_"
				       "db\"]") "," FLAGGED("db", "\"Rec"
								  "reate"
								  "\":"
								  "tru"
								  "e"))),
	   200);
	EQ(world_service(&w, "shop_db")->spec.task.force_update, 1);
	EQ(world_service(&w, "shop_web")->spec.task.force_update, 1);
	EQ(deploy(&w, "", SHOP), 200);
	EQ(world_service(&w, "shop_web")->spec.task.force_update, 1);
	world_close(&w);
}

T(a_spared_service_is_not_pruned_and_keeps_its_network)
{
	struct world w;

	world_init(&w);
	EQ(deploy(&w, "",
		  STACK(NETWORK("net", "") "," NETWORK("tools", ""), WEB
			"," DB
			"," SERVICE("tool", CONTAINER("tool:1", "") ON("tools"),
				    ""))),
	   200);
	EQ(deploy(&w, "prune=true",
		  "{\"Name\":\"shop\",\"Spared\":[\"shop_tool\"],\"Networks\":"
		  "[" NETWORK("net", "") "],\"Services\":[" WEB "]}"),
	   200);
	EQ_STR(changes(&w),
	       "remove shop_db 0\nunchanged shop_net 0\nunchanged shop_web 0");
	world_close(&w);
}

T(the_parameter_start_decides_whether_deployed_services_are_stopped)
{
	struct world w;

	world_init(&w);
	EQ(deploy(&w, "start=false", SHOP), 200);
	OK(world_service(&w, "shop_web")->stopped_at != 0);
	EQ(deploy(&w, "", SHOP), 200);
	OK(world_service(&w, "shop_web")->stopped_at != 0);
	EQ(deploy(&w, "start=true&only=web", SHOP), 200);
	EQ(world_service(&w, "shop_web")->stopped_at, 0);
	OK(world_service(&w, "shop_db")->stopped_at != 0);
	world_close(&w);
}
