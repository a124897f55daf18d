/* overview_test.c - GET /swarm/overview: only what changed, and nothing that
 * only administrators may see. */
#include <stdio.h>

#include "core/base/str.h"
#include "test/unit/core/api/world.h"

#define CREATE                                                                 \
	"{\"Name\":\"web\",\"Labels\":{\"com.docker.stack.namespace\":"        \
	"\"shop\",\"auth\":\"label-secret\"},\"TaskTemplate\":{"               \
	"\"ContainerSpec\":{\"Image\":\"nginx:1\",\"Args\":[\"arg-secret\"],"  \
	"\"Env\":[\"KEY=env-secret\"]}},\"Mode\":{\"Replicated\":{"            \
	"\"Replicas\":2}},\"EndpointSpec\":{\"Ports\":[{\"Protocol\":"         \
	"\"tcp\",\"TargetPort\":80,\"PublishedPort\":8080}]}}"

/* Returns the text with all numbers that the request needs. */
static const char *
look(struct world *w, uint64_t since, uint64_t known)
{
	char path[100];

	(void)snprintf(path, sizeof(path),
		       "/swarm/overview?since=%llu&known=%llu",
		       (unsigned long long)since, (unsigned long long)known);
	EQ(ask(w, "GET", path, NULL), 200);
	return answer(w);
}

static uint64_t
index_of(const char *text)
{
	const char *at = strstr(text, "\"Index\":");
	uint64_t v = 0;

	for (at = at ? at + 8 : ""; *at >= '0' && *at <= '9'; at++)
		v = v * 10 + (uint64_t)(*at - '0');
	return v;
}

/* Imitates the allocator. */
static void
allocate_ports(struct world *w)
{
	struct service *s = object_clone(world_service(w, "web"));
	struct tx tx = { 0 };

	s->endpoint.ports.v = s->spec.endpoint->ports.v;
	s->endpoint.ports.count = s->spec.endpoint->ports.count;
	tx_put(&tx, s, TX_PRESENT);
	world_apply(w, &tx);
	tx_fini(&tx);
}

static void
open_shop(struct world *w)
{
	world_init(w);
	EQ(ask(w, "POST", "/services/create", CREATE), 201);
	allocate_ports(w);
	put_web_task(w, "task1", 1, TASK_RUNNING, TASK_RUNNING);
	put_web_task(w, "task2", 2, TASK_FAILED, TASK_SHUTDOWN);
}

T(it_shows_nodes_services_and_tasks)
{
	static const char *const parts[] = {
		"{\"ID\":\"" WORLD_NODE "\",\"Name\":\"host-a\",\"Role\":"
		"\"manager\",\"Availability\":\"active\"",
		"\"Leader\":true,\"Reachability\":\"reachable\"",
		"\"Name\":\"web\",\"Stack\":\"shop\",\"Mode\":\"replicated\","
		"\"Replicas\":2,\"Image\":\"nginx:1\",\"Ports\":[{"
		"\"Published\":8080,\"Target\":80,\"Protocol\":\"tcp\"",
		"{\"ID\":\"task1\",\"Service\":\"",
		"\"State\":\"running\",\"Wanted\":true,\"Current\":true",
		"\"State\":\"failed\",\"Wanted\":false",
	};
	struct world w;
	const char *text;

	open_shop(&w);
	text = look(&w, 0, 0);
	for (size_t i = 0; i < ARRAY_LEN(parts); i++) {
		T_ROW(parts[i]);
		if (strstr(text, parts[i]) == NULL)
			EQ_STR(text, parts[i]);
	}
	OK(strstr(text, "\"All\"") == NULL);
	OK(strstr(text, "secret") == NULL);
	world_close(&w);
}

T(later_answers_have_only_what_changed)
{
	struct world w;
	uint64_t since;
	const char *text;

	open_shop(&w);
	since = index_of(look(&w, 0, 0));
	OK(since > 0);
	text = look(&w, since, 3);
	OK(strstr(text, "\"Services\":[],\"Tasks\":[],") != NULL);
	EQ(index_of(text), since);

	put_web_task(&w, "task3", 2, TASK_NEW, TASK_RUNNING);
	text = look(&w, since, 3);
	OK(strstr(text, "\"Services\":[],\"Tasks\":[{\"ID\":\"task3\"") !=
	   NULL);
	OK(strstr(text, "task1") == NULL);
	OK(strstr(text, "\"All\"") == NULL);
	OK(index_of(text) > since);
	world_close(&w);
}

T(removed_objects_are_missing_from_the_list_of_all)
{
	struct world w;
	struct tx tx = { 0 };
	uint64_t since;
	const char *text, *all;

	open_shop(&w);
	since = index_of(look(&w, 0, 0));
	tx_delete(&tx, OBJECT_TASK, "task1", TX_ANY);
	world_apply(&w, &tx);
	tx_fini(&tx);
	put_web_task(&w, "task3", 1, TASK_NEW, TASK_RUNNING);
	text = look(&w, since, 3);
	all = strstr(text, "\"All\":[");
	OK(all != NULL);
	OK(strstr(all, "\"task2\",\"task3\"]") != NULL);
	OK(strstr(all, "task1") == NULL);
	world_close(&w);
}

/* They are not changed, but the page shows them differently. */
T(an_update_sends_the_tasks_that_it_outdates)
{
	struct world w;
	const struct service *s;
	char path[100];
	uint64_t since;

	open_shop(&w);
	since = index_of(look(&w, 0, 0));
	s = world_service(&w, "web");
	(void)snprintf(path, sizeof(path), "/services/web/update?version=%llu",
		       (unsigned long long)s->head.version.index);
	EQ(ask(&w, "POST", path,
	       "{\"Name\":\"web\",\"TaskTemplate\":{\"ContainerSpec\":{"
	       "\"Image\":\"nginx:2\"}}}"),
	   200);
	OK(strstr(look(&w, since, 3), "\"Wanted\":true,\"Current\":false") !=
	   NULL);
	world_close(&w);
}

#define UPDATE(image)                                                          \
	"{\"Name\":\"web\",\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":"    \
	"\"" image "\"}}}"

static int
update_web(struct world *w, const char *query, const char *body)
{
	char path[200];

	(void)snprintf(
		path, sizeof(path), "/services/web/update?version=%llu&%s",
		(unsigned long long)world_service(w, "web")->head.version.index,
		query);
	return ask(w, "POST", path, body);
}

/* Writes the query of the rollback that a preview shows now. */
static void
preview(struct world *w, char query[static 64])
{
	const char *plan;

	EQ(update_web(w, "rollback=preview", "{}"), 200);
	plan = strstr(answer(w), "\"Plan\":\"");
	OK(plan != NULL);
	(void)snprintf(query, 64, "rollback=previous&expect=%.12s", plan + 8);
}

T(the_console_gets_only_the_rollback_that_it_has_shown)
{
	char query[64];
	struct world w;

	open_shop(&w);
	EQ(update_web(&w, "", UPDATE("nginx:2")), 200);
	preview(&w, query);
	EQ_STR(world_service(&w, "web")->spec.task.container->image, "nginx:2");
	EQ(update_web(&w, "", UPDATE("nginx:3")), 200);
	EQ(update_web(&w, query, "{}"), 409);
	EQ_STR(world_service(&w, "web")->spec.task.container->image, "nginx:3");
	preview(&w, query);
	EQ(update_web(&w, query, "{}"), 200);
	OK(!str_eq(world_service(&w, "web")->spec.task.container->image,
		   "nginx:3"));
	world_close(&w);
}

T(wrong_numbers_are_refused)
{
	static const struct ask_row rows[] = {
		{ "GET", "/swarm/overview?since=x", NULL, 400,
		  "invalid value for since" },
		{ "GET", "/swarm/overview?known=-1", NULL, 400,
		  "invalid value for known" },
	};
	struct world w;

	world_init(&w);
	ask_rows(&w, rows, ARRAY_LEN(rows));
	world_close(&w);
}
