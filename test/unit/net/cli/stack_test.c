/* stack_test.c - the commands for stacks: output, exit codes and requests for
 * given answers. */
#include "test/unit/net/cli/fake.h"

#define LABEL "com.docker.stack.namespace"
/* With the one-off tasks. */
#define ALL_TASKS_OF(name)                                                     \
	"GET /tasks?filters=%7B%22runtime%22%3A%7B%22container%22%3Atrue%7D"   \
	"%2C%22label%22%3A%7B%22com.docker.stack.namespace%3D" name            \
	"%22%3Atrue%7D%7D"
#define OF_SHOP                                                                \
	"filters=%7B%22label%22%3A%7B%22" LABEL "%3Dshop%22%3Atrue%7D%7D"
#define OF_NONE                                                                \
	"filters=%7B%22label%22%3A%7B%22" LABEL "%3Dnone%22%3Atrue%7D%7D"
#define SERVICE(name, stack)                                                   \
	"{\"ID\":\"0123456789ab-" name "\",\"Spec\":{\"Name\":\"" name         \
	"\",\"Labels\":{\"" LABEL "\":\"" stack "\"},\"Mode\":{\"Replicated\"" \
	":{\"Replicas\":1}},\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":"   \
	"\"nginx:1.25\"}}},\"ServiceStatus\":{\"RunningTasks\":1,"             \
	"\"DesiredTasks\":1}}"

static const struct fake_answer answers[] = {
	{ "GET /services?filters=%7B%22label%22%3A%7B%22" LABEL
	  "%22%3Atrue%7D%7D",
	  200,
	  "[" SERVICE("shop_web", "shop") "," SERVICE(
		  "a10_x", "a10") "," SERVICE("shop_db",
					      "shop") "," SERVICE("a9_x",
								  "a9") "]",
	  0 },
	{ "GET /services?" OF_SHOP "&status=true&summary=true", 200,
	  "[" SERVICE("shop_web", "shop") "," SERVICE("shop_db", "shop") "]",
	  0 },
	{ "GET /services?" OF_NONE "&status=true&summary=true", 200, "[]", 0 },
	{ ALL_TASKS_OF("none"), 200, "[]", 0 },
	{ ALL_TASKS_OF("shop"), 200,
	  "[{\"ID\":\"task1\",\"Spec\":{\"ContainerSpec\":{\"Image\":"
	  "\"nginx:1.25\"}},\"ServiceID\":\"0123456789ab-shop_web\",\"Slot\":1,"
	  "\"NodeID\":\"n1\",\"Status\":{\"Timestamp\":\"2023-11-14T22:13:15Z\""
	  ",\"State\":\"running\"},\"DesiredState\":\"shutdown\"}]",
	  0 },
	{ ALL_TASKS_OF("shop"), 200,
	  "[{\"ID\":\"task1\",\"Status\":{\"State\":\"complete\"}}]", 0 },
	{ "GET /services/0123456789ab-shop_web", 200,
	  SERVICE("shop_web", "shop"), 0 },
	{ "GET /nodes/n1", 200, "{\"ID\":\"n1\",\"Spec\":{\"Name\":\"box\"}}",
	  0 },
	{ "DELETE /stacks/shop", 200,
	  "{\"Changes\":[{\"Type\":\"service\",\"Name\":\"shop_web\",\"Action\""
	  ":\"remove\"},{\"Type\":\"network\",\"Name\":\"shop_default\","
	  "\"Action\":\"remove\"}]}",
	  0 },
	{ "DELETE /stacks/none", 404,
	  "{\"message\":\"nothing found in stack: none\"}", 0 },
	{ NULL, 0, NULL, 0 },
};

T(lists_match_dockers)
{
	static const struct fake_row rows[] = {
		{ "stack ls", 0,
		  "NAME      SERVICES\n"
		  "a9        1\n"
		  "a10       1\n"
		  "shop      2\n",
		  "" },
		{ "stack ls --format {{.Name}}:{{.Services}}", 0,
		  "a9:1\na10:1\nshop:2\n", "" },
		{ "stack services shop", 0,
		  "ID             NAME       MODE         REPLICAS   IMAGE     "
		  "  "
		  " "
		  "PORTS\n"
		  "0123456789ab   shop_db    replicated   1/1        "
		  "nginx:1.25  "
		  " "
		  "\n"
		  "0123456789ab   shop_web   replicated   1/1        "
		  "nginx:1.25  "
		  " "
		  "\n",
		  "" },
		{ "stack services none", 0, "",
		  "Nothing found in stack: none\n" },
		{ "stack ps -q shop", 0, "task1\n", "" },
		{ "stack ps --format {{.Name}}~{{.Node}} shop", 0,
		  "shop_web.1 box\n", "" },
		{ "stack ps none", 1, "", "nothing found in stack: none\n" },
	};

	fake_rows(answers, rows, ARRAY_LEN(rows));
}

T(rm_names_what_it_removes)
{
	static const struct fake_row rows[] = {
		{ "stack rm none shop", 0,
		  "Removing service shop_web\nRemoving network shop_default\n",
		  "Nothing found in stack: none\n" },
		{ "stack rm ~", 1, "", "invalid stack name: \" \"\n" },
	};

	fake_rows(answers, rows, ARRAY_LEN(rows));
}

T(rm_waits_for_the_tasks_if_wanted)
{
	static const struct fake_row rows[] = {
		{ "stack rm --detach=false shop", 0,
		  "GET /tasks?filters=%7B%22label%22%3A%7B%22com.docker.stack."
		  "namespace%3Dshop%22%3Atrue%7D%7D \n"
		  "DELETE /stacks/shop \n" ALL_TASKS_OF(
			  "shop") " \n" ALL_TASKS_OF("shop") " \n",
		  "" },
	};

	fake_sent(answers, rows, ARRAY_LEN(rows));
}
