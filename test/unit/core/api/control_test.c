/* control_test.c - the replies to API requests, with real tables. */
#include "test/unit/core/api/world.h"

/* Recorded from the docker command line 28.2. */
#define CREATE_W2                                                              \
	"{\"Name\":\"w2\",\"Labels\":{\"a\":\"b\"},\"TaskTemplate\":{"         \
	"\"ContainerSpec\":{\"Image\":\"nosuch:1\",\"Args\":[\"cmd\","         \
	"\"arg\"],\"Env\":[\"A=1\"],\"Init\":true,\"Mounts\":[{\"Type\":"      \
	"\"tmpfs\",\"Target\":\"/x\"},{\"Type\":\"volume\",\"Source\":\"vo\"," \
	"\"Target\":\"/y\"},{\"Type\":\"bind\",\"Source\":\"/etc\","           \
	"\"Target\":\"/z\"}],\"Healthcheck\":{\"Test\":[\"CMD-SHELL\","        \
	"\"x\"]},\"DNSConfig\":{}},\"Resources\":{\"Limits\":{"                \
	"\"MemoryBytes\":67108864},\"Reservations\":{}},\"RestartPolicy\":{"   \
	"\"Condition\":\"none\",\"Delay\":5000000000,\"MaxAttempts\":0},"      \
	"\"Placement\":{\"Constraints\":[\"node.role==manager\"]},"            \
	"\"Networks\":[{\"Target\":\"host\"}],\"LogDriver\":{\"Name\":"        \
	"\"json-file\",\"Options\":{\"max-size\":\"1m\"}},\"ForceUpdate\":0}," \
	"\"Mode\":{\"Global\":{}},\"UpdateConfig\":{\"Parallelism\":1,"        \
	"\"FailureAction\":\"pause\",\"Monitor\":5000000000,"                  \
	"\"MaxFailureRatio\":0,\"Order\":\"start-first\"},\"EndpointSpec\":{"  \
	"\"Mode\":\"vip\",\"Ports\":[{\"Protocol\":\"tcp\",\"TargetPort\":80," \
	"\"PublishedPort\":8080,\"PublishMode\":\"host\"}]}}"
T(most_requests_are_refused_outside_a_cluster)
{
	static const struct ask_row rows[] = {
		{ "GET", "/version", NULL, 200, "\"ApiVersion\":\"1.50\"" },
		{ "GET", "/version", NULL, 200, "\"Arch\":\"amd64\"" },
		{ "GET", "/info", NULL, 200,
		  "\"Swarm\":{\"NodeID\":\"\",\"NodeAddr\":\"\","
		  "\"LocalNodeState\":\"inactive\"," },
		{ "GET", "/info", NULL, 200, "\"NCPU\":4" },
		{ "GET", "/info", NULL, 200, "\"DefaultRuntime\":\"runc\"" },
		{ "GET", "/swarm", NULL, 503,
		  "This node is not a swarm manager. " },
		{ "GET", "/services", NULL, 503,
		  "This node is not a swarm manager. " },
		{ "GET", "/nodes", NULL, 503,
		  "This node is not a swarm manager. " },
		{ "GET", "/networks", NULL, 200, "[{\"Name\":\"bridge\"," },
		{ "GET", "/networks/host", NULL, 200, "\"Driver\":\"host\"" },
		{ "GET", "/networks/ingress", NULL, 404,
		  "network ingress not found" },
		{ "POST", "/networks/prune", NULL, 200,
		  "{\"NetworksDeleted\":[]}" },
		{ "POST", "/commit", NULL, 501,
		  "making images of containers is not supported yet" },
		{ "POST", "/networks/create", "{\"Name\":\"a\"}", 503,
		  "This node is not a swarm manager. " },
		{ "GET", "/registries", NULL, 503,
		  "This node is not a swarm manager. " },
		{ "POST", "/swarm/init", "{\"DataPathPort\":80}", 400,
		  "Invalid data path port number: 80, must be between 1024 "
		  "and 49151" },
		{ "POST", "/swarm/init", "{\"DefaultAddrPool\":[\"x\"]}", 400,
		  "invalid DefaultAddrPool \\\"x\\\"" },
		{ "POST", "/swarm/init",
		  "{\"DefaultAddrPool\":[\"10.0.0.0/28\"]}", 400,
		  "invalid CIDR \\\"10.0.0.0/28\\\"" },
		{ "POST", "/swarm/init", "{\"SubnetSize\":30}", 400,
		  "invalid SubnetSize 30" },
		{ "POST", "/swarm/init",
		  "{\"Spec\":{\"CAConfig\":{\"ExternalCAs\":[{\"URL\":\"x\"}]}"
		  "}}",
		  400, "invalid external CA" },
		{ "POST", "/swarm/init", "{\"Availability\":\"what\"}", 400,
		  "Availability" },
		{ "POST", "/swarm/init", "{", 400, "message" },
	};
	struct world w;

	world_open(&w);
	ask_rows(&w, rows, ARRAY_LEN(rows));
	world_close(&w);
}

T(init_makes_a_cluster_with_dockers_defaults)
{
	static const struct ask_row rows[] = {
		{ "POST", "/swarm/init",
		  "{\"ListenAddr\":\"0.0.0.0:2377\",\"AdvertiseAddr\":"
		  "\"192.168.0.7:2377\",\"Spec\":{\"Orchestration\":{},"
		  "\"Raft\":{},\"Dispatcher\":{},\"CAConfig\":{}},"
		  "\"Availability\":\"active\",\"DefaultAddrPool\":null}",
		  200, "\"" WORLD_NODE "\"\n" },
		{ "GET", "/swarm", NULL, 200, "{\"ID\":\"" WORLD_CLUSTER "\"" },
		{ "GET", "/swarm", NULL, 200,
		  "\"Spec\":{\"Name\":\"default\",\"Labels\":{},"
		  "\"Orchestration\":{\"TaskHistoryRetentionLimit\":5},"
		  "\"Raft\":{\"SnapshotInterval\":10000,"
		  "\"KeepOldSnapshots\":0,\"LogEntriesForSlowFollowers\":500,"
		  "\"ElectionTick\":10,\"HeartbeatTick\":1},"
		  "\"Dispatcher\":{\"HeartbeatPeriod\":5000000000},"
		  "\"CAConfig\":{\"NodeCertExpiry\":7776000000000000},"
		  "\"TaskDefaults\":{},"
		  "\"EncryptionConfig\":{\"AutoLockManagers\":false}}" },
		{ "GET", "/swarm", NULL, 200,
		  "\"DefaultAddrPool\":[\"10.56.0.0/14\",\"172.27.0.0/16\","
		  "\"10.0.0.0/8\"],\"SubnetSize\":24,"
		  "\"DataPathPort\":4789,\"JoinTokens\":" },
		{ "GET", "/info", NULL, 200,
		  "\"NodeAddr\":\"10.0.0.1\",\"LocalNodeState\":\"active\","
		  "\"ControlAvailable\":true,\"Error\":\"\","
		  "\"RemoteManagers\":[{\"NodeID\":\"" WORLD_NODE
		  "\",\"Addr\":\"10.0.0.1:2377\"}],\"Nodes\":1,"
		  "\"Managers\":1,\"Cluster\":{\"ID\":\"" WORLD_CLUSTER "\"" },
		{ "GET", "/info", NULL, 200, "\"DataPathPort\":4789}}" },
		{ "GET", "/swarm/unlockkey", NULL, 200,
		  "{\"UnlockKey\":\"\"}" },
		{ "GET", "/secrets", NULL, 200, "[]\n" },
		{ "GET", "/configs", NULL, 200, "[]\n" },
		{ "POST", "/swarm/update?version=9", "{}", 500,
		  "update out of sequence" },
		{ "POST", "/swarm/update?version=1", "{\"Name\":\"other\"}",
		  400, "swarm spec must be named \\\"default\\\"" },
		{ "POST", "/swarm/update?version=1",
		  "{\"CAConfig\":{\"SigningCAKey\":\"k\"}}", 400,
		  "if a signing CA key is provided, the signing CA cert must "
		  "also be provided" },
		{ "POST", "/swarm/update?version=1",
		  "{\"Name\":\"default\",\"Orchestration\":{"
		  "\"TaskHistoryRetentionLimit\":2}}",
		  200, "" },
		{ "GET", "/swarm", NULL, 200,
		  "\"TaskHistoryRetentionLimit\":2" },
	};
	struct world w;

	world_open(&w);
	ask_rows(&w, rows, ARRAY_LEN(rows));
	world_close(&w);
}

T(a_cluster_with_two_managers_gets_a_warning)
{
	static const char warned[] =
		"\"Warnings\":[\"WARNING: Running Swarm in a two-manager";
	struct node_object *o = object_new(OBJECT_NODE);
	struct tx tx = { 0 };
	struct world w;
	const char *in_swarm;

	world_init(&w);
	EQ(ask(&w, "GET", "/info", NULL), 200);
	OK(strstr(answer(&w), "\"Warnings\":null}") != NULL);
	o->head.id = "node00000000000000000000b";
	o->role = ROLE_MANAGER;
	tx_put(&tx, o, TX_ABSENT);
	world_apply(&w, &tx);
	tx_fini(&tx);
	EQ(ask(&w, "GET", "/info", NULL), 200);
	in_swarm = strstr(answer(&w), warned);
	OK(in_swarm != NULL);
	OK(strstr(in_swarm + 1, warned) != NULL);
	world_close(&w);
}

T(nodes_are_shown_and_changed)
{
	static const struct ask_row rows[] = {
		{ "GET", "/nodes", NULL, 200,
		  "\"Spec\":{\"Labels\":{},\"Role\":\"manager\","
		  "\"Availability\":\"active\"}" },
		{ "GET", "/nodes/host-a", NULL, 200,
		  "\"ManagerStatus\":{\"Leader\":true,"
		  "\"Reachability\":\"reachable\",\"Addr\":\"10.0.0.1:"
		  "2377\"}" },
		{ "GET", "/nodes/node0", NULL, 200, WORLD_NODE },
		{ "GET", "/nodes/zz", NULL, 404, "node zz not found" },
		{ "GET", "/nodes?filters={\"role\":[\"worker\"]}", NULL, 200,
		  "[]\n" },
		{ "GET", "/nodes?filters={\"role\":[\"x\"]}", NULL, 400,
		  "Invalid role filter: 'x'" },
		{ "GET", "/nodes?filters={\"membership\":[\"pending\"]}", NULL,
		  200, "[]\n" },
		{ "GET", "/nodes?filters={\"name\":[\"host\"]}", NULL, 200,
		  WORLD_NODE },
		{ "GET", "/nodes?filters={\"zz\":[\"x\"]}", NULL, 400,
		  "invalid filter 'zz'" },
		{ "POST", "/nodes/host-a/update?version=1",
		  "{\"Role\":\"worker\",\"Availability\":\"active\"}", 400,
		  "attempting to demote the last manager of the swarm" },
		{ "POST", "/nodes/host-a/update?version=1",
		  "{\"Role\":\"manager\"}", 400, "invalid Availability" },
		{ "POST", "/nodes/host-a/update?version=x", "{}", 400,
		  "invalid value for version: x" },
		{ "POST", "/nodes/host-a/update", "{}", 400,
		  "invalid node version ''" },
		{ "POST", "/nodes/host-a/update?version=1",
		  "{\"Role\":\"manager\",\"Availability\":\"drain\","
		  "\"Labels\":{\"disk\":\"ssd\"}}",
		  200, "" },
		{ "GET", "/nodes?filters={\"node.label\":[\"disk=ssd\"]}", NULL,
		  200, "\"Availability\":\"drain\"" },
		{ "POST", "/nodes/host-a/update?version=1",
		  "{\"Role\":\"manager\",\"Availability\":\"drain\"}", 500,
		  "rpc error: code = Unknown desc = update out of sequence" },
		{ "DELETE", "/nodes/host-a?force=1", NULL, 400,
		  "is a cluster manager and is a member of the raft cluster. "
		  "It must be demoted to worker before removal" },
	};
	struct world w;

	world_init(&w);
	ask_rows(&w, rows, ARRAY_LEN(rows));
	world_close(&w);
}

T(predefined_networks_are_found_by_name)
{
	static const struct ask_row rows[] = {
		{ "GET", "/networks/host?scope=swarm", NULL, 200,
		  "{\"Name\":\"host\",\"Id\":\"host\",\"Created\":\"2023-11-"
		  "14T22:13:21Z\",\"Scope\":\"swarm\",\"Driver\":\"host\"," },
		{ "GET", "/networks/none", NULL, 200, "\"Driver\":\"null\"" },
		{ "GET", "/networks/bridge", NULL, 200,
		  "\"Config\":[{\"Subnet\":\"172.30.0.0/16\",\"Gateway\":"
		  "\"172.30.0.1\"}]" },
		{ "GET", "/networks?filters={\"name\":{\"^ridge\":true}}", NULL,
		  200, "[]" },
		{ "GET", "/networks?filters={\"name\":{\"brid\":true}}", NULL,
		  200, "[{\"Name\":\"bridge\"" },
		{ "GET", "/networks/host", NULL, 200, "\"Scope\":\"local\"" },
		{ "GET", "/networks?filters={\"scope\":[\"swarm\"]}", NULL, 200,
		  "[{\"Name\":\"ingress\"," },
		{ "GET", "/networks?filters={\"driver\":[\"overlay\"]}", NULL,
		  200, "[{\"Name\":\"ingress\"," },
		{ "GET", "/networks/zz", NULL, 404, "network zz not found" },
	};
	struct world w;

	world_init(&w);
	ask_rows(&w, rows, ARRAY_LEN(rows));
	world_close(&w);
}

T(specs_of_the_docker_client_are_stored_as_in_docker)
{
	static const struct ask_row rows[] = {
		{ "POST", "/v1.50/services/create", CREATE_WEB, 201,
		  "{\"ID\":\"" },
		{ "GET", "/services/web", NULL, 200,
		  "\"Spec\":{\"Name\":\"web\",\"Labels\":{},\"TaskTemplate\":{"
		  "\"ContainerSpec\":{\"Image\":\"nosuch:1\",\"Init\":false,"
		  "\"DNSConfig\":{},\"Isolation\":\"default\"},\"Resources\":{"
		  "\"Limits\":{},\"Reservations\":{}},\"Placement\":{},"
		  "\"ForceUpdate\":0,\"Runtime\":\"container\"},\"Mode\":{"
		  "\"Replicated\":{\"Replicas\":1}},\"EndpointSpec\":{"
		  "\"Mode\":\"vip\"}},\"Endpoint\":{\"Spec\":{}}}" },
		{ "POST", "/v1.50/services/create", CREATE_W2, 201,
		  "{\"ID\":\"" },
		{ "GET", "/services/w2", NULL, 200,
		  "\"Endpoint\":{\"Spec\":{\"Mode\":\"vip\",\"Ports\":[{"
		  "\"Protocol\":\"tcp\",\"TargetPort\":80,"
		  "\"PublishedPort\":8080,\"PublishMode\":\"host\"}]},"
		  "\"Ports\":[{\"Protocol\":\"tcp\",\"TargetPort\":80," },
		{ "GET", "/services/w2", NULL, 200,
		  "\"RestartPolicy\":{\"Condition\":\"none\","
		  "\"Delay\":5000000000,\"MaxAttempts\":0},\"Placement\":{"
		  "\"Constraints\":[\"node.role==manager\"]},\"Networks\":[{"
		  "\"Target\":\"host\"}],\"LogDriver\":{\"Name\":"
		  "\"json-file\",\"Options\":{\"max-size\":\"1m\"}},"
		  "\"ForceUpdate\":0,\"Runtime\":\"container\"},\"Mode\":{"
		  "\"Global\":{}},\"UpdateConfig\":{\"Parallelism\":1,"
		  "\"FailureAction\":\"pause\",\"Monitor\":5000000000,"
		  "\"MaxFailureRatio\":0,\"Order\":\"start-first\"}" },
		{ "GET", "/services/web?insertDefaults=true", NULL, 200,
		  "\"RestartPolicy\":{\"Condition\":\"any\","
		  "\"Delay\":5000000000,\"MaxAttempts\":0}" },
		{ "POST", "/services/create", CREATE_WEB, 409,
		  "rpc error: code = AlreadyExists desc = name conflicts with "
		  "an existing object: service web already exists" },
		{ "GET", "/services?status=true", NULL, 200,
		  "\"ServiceStatus\":{\"RunningTasks\":0,\"DesiredTasks\":1,"
		  "\"CompletedTasks\":0}" },
		{ "GET", "/services?filters={\"mode\":[\"global\"]}", NULL, 200,
		  "\"Name\":\"w2\"" },
		{ "GET", "/services?filters={\"label\":[\"a=c\"]}", NULL, 200,
		  "[]\n" },
		{ "GET", "/services/w", NULL, 404, "service w not found" },
		{ "POST", "/services/create", NULL, 400,
		  "the request has no body: want a ServiceSpec as JSON" },
	};
	struct world w;

	world_init(&w);
	ask_rows(&w, rows, ARRAY_LEN(rows));
	world_close(&w);
}

T(services_without_a_name_get_one)
{
	struct world w;
	const struct service *s;

	world_init(&w);
	for (int i = 0; i < 50; i++) {
		EQ(ask(&w, "POST", "/services/create",
		       "{\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"x\"}"
		       "}}"),
		   201);
		s = state_get(w.state, OBJECT_SERVICE, w.id);
		OK(strchr(s->spec.name, '_') != NULL);
	}
	EQ(state_count(w.state, OBJECT_SERVICE), 50);
	world_close(&w);
}

T(updates_keep_the_previous_spec_and_check_the_version)
{
	struct world w;
	const struct service *s;

	world_init(&w);
	EQ(ask(&w, "POST", "/services/create", CREATE_WEB), 201);
	EQ(update(&w, "web", "",
		  WEB_SPEC(",\"Mode\":{\"Replicated\":{\"Replicas\":3}}")),
	   200);
	EQ_STR(answer(&w), "{\"Warnings\":null}\n");
	s = world_service(&w, "web");
	EQ(s->spec.mode.replicated->replicas.v, 3);
	EQ(s->previous_spec->mode.replicated->replicas.v, 1);
	EQ(s->spec_version, 2);
	EQ(s->head.version.index, 3);
	OK(s->update_status == NULL);
	EQ(ask(&w, "POST", "/services/web/update?version=2", WEB_SPEC("")),
	   500);
	OK(strstr(answer(&w), "update out of sequence") != NULL);
	EQ(ask(&w, "POST", "/services/web/update", WEB_SPEC("")), 400);
	EQ(update(&w, "web", "", WEB_SPEC(",\"Mode\":{\"Global\":{}}")), 501);
	OK(strstr(answer(&w), "service mode change is not allowed") != NULL);
	EQ(update(&w, "web", "",
		  "{\"Name\":\"we\",\"TaskTemplate\":{\"ContainerSpec\":{"
		  "\"Image\":\"x\"}}}"),
	   501);
	OK(strstr(answer(&w), "renaming services is not supported") != NULL);
	world_close(&w);
}

T(rollback_swaps_the_specs)
{
	struct world w;
	const struct service *s;

	world_init(&w);
	EQ(ask(&w, "POST", "/services/create", CREATE_WEB), 201);
	EQ(update(&w, "web", "&rollback=previous", CREATE_WEB), 400);
	OK(strstr(answer(&w), "does not have a previous spec") != NULL);
	EQ(update(&w, "web", "&rollback=what", CREATE_WEB), 400);
	OK(strstr(answer(&w), "unrecognized rollback option what") != NULL);
	EQ(update(&w, "web", "", WEB_SPEC("")), 200);
	EQ(update(&w, "web", "&rollback=previous", "{}"), 200);
	s = world_service(&w, "web");
	EQ_STR(s->spec.task.container->image, "nosuch:1");
	EQ_STR(s->previous_spec->task.container->image, "x");
	EQ(s->update_status->state, UPDATE_ROLLBACK_STARTED);
	EQ(update(&w, "web", "", WEB_SPEC("")), 200);
	OK(world_service(&w, "web")->update_status == NULL);
	world_close(&w);
}

T(objects_are_found_by_id_then_name_then_prefix)
{
	struct world w;
	const struct service *s;
	char start[12];

	world_init(&w);
	EQ(ask(&w, "POST", "/services/create", CREATE_WEB), 201);
	snprintf(start, sizeof(start), "%.11s", w.id);
	EQ(ask(&w, "GET", arena_printf(&w.arena, "/services/%s", start), NULL),
	   200);
	OK(strstr(answer(&w), "\"Name\":\"web\"") != NULL);
	/* A name takes precedence, even if it is also a prefix of another's
	 * ID. */
	EQ(ask(&w, "POST", "/services/create",
	       arena_printf(&w.arena,
			    "{\"Name\":\"%s\",\"TaskTemplate\":{"
			    "\"ContainerSpec\":{\"Image\":\"x\"}}}",
			    start)),
	   201);
	EQ(ask(&w, "GET", arena_printf(&w.arena, "/services/%s", start), NULL),
	   200);
	OK(strstr(answer(&w), w.id) != NULL);
	s = world_service(&w, "web");
	EQ(ask(&w, "DELETE", arena_printf(&w.arena, "/services/%s", s->head.id),
	       NULL),
	   200);
	EQ(ask(&w, "GET", "/services/web", NULL), 404);
	EQ(ask(&w, "DELETE", "/services/web", NULL), 404);
	world_close(&w);
}

T(a_prefix_of_several_ids_is_ambiguous)
{
	struct world w;
	char body[160];

	world_init(&w);
	/* IDs have 36 possible first characters, so two of 37 share one. */
	for (int i = 0; i < 37; i++) {
		snprintf(body, sizeof(body),
			 "{\"Name\":\"long-name-%d\",\"TaskTemplate\":{"
			 "\"ContainerSpec\":{\"Image\":\"x\"}}}",
			 i);
		EQ(ask(&w, "POST", "/services/create", body), 201);
	}
	for (int c = '0'; c <= 'z'; c = c == '9' ? 'a' : c + 1) {
		snprintf(body, sizeof(body), "/services/%c", c);
		if (ask(&w, "GET", body, NULL) == 400)
			break;
	}
	OK(strstr(answer(&w), " is ambiguous (") != NULL);
	world_close(&w);
}

/* ---- tasks -------------------------------------------------------------- */

#define TASKS(filters) "/tasks?filters=" filters

T(tasks_can_be_filtered)
{
	static const struct ask_row rows[] = {
		{ "GET", "/tasks/web.1.task1", NULL, 200,
		  "\"Status\":{\"Timestamp\":" },
		{ "GET", "/tasks/task2", NULL, 200, "\"Slot\":2" },
		{ "GET", "/tasks/task", NULL, 400,
		  "task task is ambiguous (4 matches found)" },
		{ "GET", "/tasks/zz", NULL, 404, "task zz not found" },
		{ "GET", TASKS("{\"service\":[\"web\"]}"), NULL, 200,
		  "\"ID\":\"task3\"" },
		{ "GET", TASKS("{\"service\":[\"zz\"]}"), NULL, 404,
		  "service zz not found" },
		{ "GET", TASKS("{\"node\":[\"zz\"]}"), NULL, 404,
		  "node zz not found" },
		{ "GET", TASKS("{\"desired-state\":[\"x\"]}"), NULL, 400,
		  "Invalid desired-state filter: 'x'" },
		{ "GET", TASKS("{\"desired-state\":[\"shutdown\"]}"), NULL, 200,
		  "[{\"ID\":\"task2\"" },
		{ "GET", TASKS("{\"desired-state\":[\"ready\"]}"), NULL, 200,
		  "[{\"ID\":\"task4\"" },
		{ "GET", TASKS("{\"desired-state\":[\"Remove\"]}"), NULL, 200,
		  "[]\n" },
		{ "GET", TASKS("{\"name\":[\"web.3\"]}"), NULL, 200,
		  "[{\"ID\":\"task3\"" },
		{ "GET", TASKS("{\"id\":[\"task1\"]}"), NULL, 200,
		  "[{\"ID\":\"task1\"" },
		{ "GET", TASKS("{\"runtime\":[\"plugin\"]}"), NULL, 200,
		  "[]\n" },
		{ "GET", TASKS("{\"_up-to-date\":[\"false\"]}"), NULL, 200,
		  "[]\n" },
		{ "GET", "/services?status=true", NULL, 200,
		  "{\"RunningTasks\":1,\"DesiredTasks\":1," },
	};
	struct world w;

	world_init(&w);
	EQ(ask(&w, "POST", "/services/create", CREATE_WEB), 201);
	put_web_task(&w, "task1", 1, TASK_RUNNING, TASK_RUNNING);
	put_web_task(&w, "task2", 2, TASK_FAILED, TASK_SHUTDOWN);
	put_web_task(&w, "task3", 3, TASK_PENDING, TASK_RUNNING);
	put_web_task(&w, "task4", 4, TASK_PENDING, TASK_READY);
	ask_rows(&w, rows, ARRAY_LEN(rows));
	world_close(&w);
}

T(scaling_leaves_tasks_up_to_date_and_a_new_image_does_not)
{
	static const char asked[] = TASKS("{\"_up-to-date\":{\"true\":true}}");
	static const char scaled[] =
		"{\"Name\":\"web\",\"TaskTemplate\":{\"ContainerSpec\":{"
		"\"Image\":\"nosuch:1\",\"Init\":false,\"DNSConfig\":{}},"
		"\"Resources\":{\"Limits\":{},\"Reservations\":{}},"
		"\"Placement\":{}},\"Mode\":{\"Replicated\":{\"Replicas\":9}},"
		"\"EndpointSpec\":{\"Mode\":\"vip\"}}";
	struct world w;

	world_init(&w);
	EQ(ask(&w, "POST", "/services/create", CREATE_WEB), 201);
	put_web_task(&w, "task1", 1, TASK_RUNNING, TASK_RUNNING);
	EQ(update(&w, "web", "", scaled), 200);
	EQ(ask(&w, "GET", asked, NULL), 200);
	OK(strstr(answer(&w), "task1") != NULL);
	EQ(update(&w, "web", "", WEB_SPEC("")), 200);
	EQ(ask(&w, "GET", asked, NULL), 200);
	EQ_STR(answer(&w), "[]\n");
	world_close(&w);
}

/* An update leaves tasks where they are if their node satisfies the new
 * constraints, so clients must not wait for others. */
T(tasks_whose_node_still_fits_are_up_to_date)
{
#define PLACED(rule)                                                           \
	"{\"Name\":\"web\",\"TaskTemplate\":{\"ContainerSpec\":{"              \
	"\"Image\":\"nosuch:1\",\"Init\":false,\"DNSConfig\":{}},"             \
	"\"Resources\":{\"Limits\":{},\"Reservations\":{}},"                   \
	"\"Placement\":{\"Constraints\":[\"" rule "\"]}},\"Mode\":{"           \
	"\"Replicated\":{}},\"EndpointSpec\":{\"Mode\":\"vip\"}}"
	static const char asked[] = TASKS("{\"_up-to-date\":{\"true\":true}}");
	struct world w;

	world_init(&w);
	EQ(ask(&w, "POST", "/services/create", CREATE_WEB), 201);
	put_web_task(&w, "task1", 1, TASK_RUNNING, TASK_RUNNING);
	EQ(update(&w, "web", "", PLACED("node.hostname==host-a")), 200);
	EQ(ask(&w, "GET", asked, NULL), 200);
	OK(strstr(answer(&w), "task1") != NULL);
	EQ(update(&w, "web", "", PLACED("node.hostname!=host-a")), 200);
	EQ(ask(&w, "GET", asked, NULL), 200);
	EQ_STR(answer(&w), "[]\n");
	world_close(&w);
}

static int
logs(struct world *w, const char *path, struct log_selection *ret)
{
	struct request r = { 0 };
	struct err e;

	control_reply_fini(&w->reply);
	EQ(request_route("GET", path, &w->arena, &r, &e), 0);
	return control_logs(&w->env, &r, &w->arena, ret, &w->reply);
}

T(logs_come_from_started_tasks_ordered_by_slot)
{
	struct log_selection sel;
	struct world w;

	world_init(&w);
	EQ(ask(&w, "POST", "/services/create", CREATE_WEB), 201);
	put_web_task(&w, "task1", 3, TASK_RUNNING, TASK_RUNNING);
	put_web_task(&w, "task2", 1, TASK_FAILED, TASK_SHUTDOWN);
	put_web_task(&w, "task3", 2, TASK_PENDING, TASK_RUNNING);
	OK(logs(&w, "/services/web/logs", &sel) < 0);
	EQ(w.reply.status, 400);
	OK(logs(&w, "/services/zz/logs?stdout=1", &sel) < 0);
	EQ(w.reply.status, 404);
	EQ(logs(&w, "/services/web/logs?stderr=1", &sel), 0);
	EQ(w.reply.status, 0);
	EQ(sel.count, 2);
	EQ_STR(sel.tasks[0]->head.id, "task2");
	EQ_STR(sel.tasks[1]->head.id, "task1");
	EQ(logs(&w, "/services/web/logs?stderr=1&follow=1", &sel), 0);
	EQ(sel.count, 3);
	EQ(logs(&w, "/tasks/task3/logs?stdout=1", &sel), 0);
	EQ(sel.count, 1);
	OK(sel.service_id == NULL);
	OK(!sel.tty);
	EQ(update(&w, "web", "",
		  "{\"Name\":\"web\",\"TaskTemplate\":{\"ContainerSpec\":{"
		  "\"Image\":\"nosuch:1\",\"TTY\":true}}}"),
	   200);
	EQ(logs(&w, "/services/web/logs?stdout=1", &sel), 0);
	OK(sel.tty);
	world_close(&w);
}

T(logs_take_the_names_that_services_of_stacks_have)
{
	struct log_selection sel;
	struct world w;

	world_init(&w);
	EQ(logs(&w, "/stacks/s/logs?stdout=1&services=s_php8.2", &sel), 0);
	EQ(logs(&w, "/services/s_php8.2/logs?stdout=1&removed=1", &sel), 0);
	EQ(sel.past.count, 1);
	OK(logs(&w, "/stacks/s/logs?stdout=1&services=..", &sel) < 0);
	world_close(&w);
}

/* ---- lists in pieces ---------------------------------------------------- */

/* Returns the whole reply, made in pieces of this many objects. One service is
 * removed after the first piece. */
static void
ask_in_pieces(struct world *w, const char *path, size_t piece, struct buf *ret)
{
	struct control_page page = { .piece = piece };

	buf_clear(ret);
	w->env.page = &page;
	do {
		EQ(ask(w, "GET", path, NULL), 200);
		buf_put(ret, w->reply.body.p, w->reply.body.len);
		w->env.page = NULL;
		if (state_named(w->state, OBJECT_SERVICE, "s3") != NULL)
			EQ(ask(w, "DELETE", "/services/s3", NULL), 200);
		w->env.page = &page;
	} while (control_page_is_open(&page));
	control_page_fini(&page);
	w->env.page = NULL;
}

T(a_list_made_in_pieces_shows_the_state_at_its_start)
{
	static const char *const paths[] = {
		"/services", "/services?filters={\"label\":[\"odd\"]}",
		"/services?filters={\"label\":[\"none\"]}", "/networks",
		"/nodes"
	};
	static const size_t pieces[] = { 1, 2, 3, 6, 7, 8 };

	for (size_t i = 0; i < ARRAY_LEN(paths) * ARRAY_LEN(pieces); i++) {
		const char *path = paths[i / ARRAY_LEN(pieces)];
		struct buf got = { 0 };
		const char *whole;
		struct world w;

		world_init(&w);
		T_ROW(path);
		for (int k = 0; k < 7; k++)
			EQ(ask(&w, "POST", "/services/create",
			       arena_printf(
				       &w.arena,
				       "{\"Name\":\"s%d\",\"Labels\":{\"%s\":"
				       "\"\"},\"TaskTemplate\":{\"ContainerSpec"
				       "\":{\"Image\":\"x\"}}}",
				       k, k % 2 ? "odd" : "even")),
			   201);
		EQ(ask(&w, "GET", path, NULL), 200);
		whole = arena_strdup(&w.arena, answer(&w));
		ask_in_pieces(&w, path, pieces[i % ARRAY_LEN(pieces)], &got);
		EQ_STR(buf_cstr(&got), whole);
		buf_fini(&got);
		world_close(&w);
	}
}
