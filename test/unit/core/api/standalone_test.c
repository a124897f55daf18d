/* standalone_test.c - containers without a service: what clients may ask for,
 * and the tasks that they get. */
#include "core/api/standalone.h"
#include "test/unit/core/api/world.h"

/* Recorded from the docker command line 28.2: create --name db -p 8080:80
 * -v data:/data:ro -v /etc:/e --tmpfs /run:size=1m --network shop -e A=1
 * --restart on-failure:3 -m 64m --cpus 0.5 box:1 sleep 5 */
static const char recorded[] =
	"{\"Hostname\":\"\",\"Domainname\":\"\",\"User\":\"\",\"Attac"
	"hStdin\":false,\"AttachStdout\":true,\"AttachStderr\":true,\""
	"ExposedPorts\":{\"80/tcp\":{}},\"Tty\":false,\"OpenStdin\":f"
	"alse,\"StdinOnce\":false,\"Env\":[\"A=1\"],\"Cmd\":[\"sleep\""
	",\"5\"],\"Image\":\"box:1\",\"Volumes\":{},\"WorkingDir\":\""
	"\",\"Entrypoint\":null,\"OnBuild\":null,\"Labels\":{},\"Host"
	"Config\":{\"Binds\":[\"data:/data:ro\",\"/etc:/e\"],\"Contai"
	"nerIDFile\":\"\",\"LogConfig\":{\"Type\":\"\",\"Config\":{}}"
	",\"NetworkMode\":\"shop\",\"PortBindings\":{\"80/tcp\":[{\"H"
	"ostIp\":\"\",\"HostPort\":\"8080\"}]},\"RestartPolicy\":{\"N"
	"ame\":\"on-failure\",\"MaximumRetryCount\":3},\"AutoRemove\""
	":false,\"VolumeDriver\":\"\",\"VolumesFrom\":null,\"ConsoleS"
	"ize\":[0,0],\"CapAdd\":null,\"CapDrop\":null,\"CgroupnsMode\""
	":\"\",\"Dns\":[],\"DnsOptions\":[],\"DnsSearch\":[],\"ExtraH"
	"osts\":null,\"GroupAdd\":null,\"IpcMode\":\"\",\"Cgroup\":\""
	"\",\"Links\":null,\"OomScoreAdj\":0,\"PidMode\":\"\",\"Privi"
	"leged\":false,\"PublishAllPorts\":false,\"ReadonlyRootfs\":f"
	"alse,\"SecurityOpt\":null,\"Tmpfs\":{\"/run\":\"size=1m\"},\""
	"UTSMode\":\"\",\"UsernsMode\":\"\",\"ShmSize\":0,\"Isolation"
	"\":\"\",\"CpuShares\":0,\"Memory\":67108864,\"NanoCpus\":500"
	"000000,\"CgroupParent\":\"\",\"BlkioWeight\":0,\"BlkioWeight"
	"Device\":[],\"BlkioDeviceReadBps\":[],\"BlkioDeviceWriteBps\""
	":[],\"BlkioDeviceReadIOps\":[],\"BlkioDeviceWriteIOps\":[],\""
	"CpuPeriod\":0,\"CpuQuota\":0,\"CpuRealtimePeriod\":0,\"CpuRe"
	"altimeRuntime\":0,\"CpusetCpus\":\"\",\"CpusetMems\":\"\",\""
	"Devices\":[],\"DeviceCgroupRules\":null,\"DeviceRequests\":n"
	"ull,\"MemoryReservation\":0,\"MemorySwap\":0,\"MemorySwappin"
	"ess\":-1,\"OomKillDisable\":false,\"PidsLimit\":0,\"Ulimits\""
	":[],\"CpuCount\":0,\"CpuPercent\":0,\"IOMaximumIOps\":0,\"IO"
	"MaximumBandwidth\":0,\"MaskedPaths\":null,\"ReadonlyPaths\":"
	"null},\"NetworkingConfig\":{\"EndpointsConfig\":{}}}";

#define HOST(settings) "{\"Image\":\"x\",\"HostConfig\":{" settings "}}"

static const struct task *
newest(struct world *w)
{
	const struct task *t = state_get(w->state, OBJECT_TASK, answer(w));

	OK(t != NULL);
	return t;
}

static void
add_network(struct world *w, const char *name, const char *more)
{
	EQ(ask(w, "POST", "/networks/create",
	       arena_printf(&w->arena,
			    "{\"Name\":\"%s\",\"Driver\":\"overlay\"%s}", name,
			    more)),
	   201);
}

/* Does what the allocator does a moment after the request. */
static void
allocate_subnet(struct world *w, const char *name)
{
	struct network *n =
		object_clone(state_named(w->state, OBJECT_NETWORK, name));
	struct tx tx = { 0 };

	n->subnet = "10.0.1.0/24";
	n->gateway = "10.0.1.1";
	n->vni = 4097;
	tx_put(&tx, n, TX_ANY);
	world_apply(w, &tx);
	tx_fini(&tx);
}

static const struct task *
container(struct world *w, const char *id)
{
	return state_get(w->state, OBJECT_TASK, id);
}

T(dockers_request_becomes_a_task_on_the_node_that_was_asked)
{
	struct world w;
	const struct task *t;
	const struct container_spec *c;

	world_init(&w);
	add_network(&w, "shop", ",\"Attachable\":true");
	EQ(ask(&w, "POST", "/containers/create?name=db", recorded), 200);
	t = newest(&w);
	c = t->spec.container;
	EQ_STR(t->name, "db");
	EQ_STR(t->node_id, WORLD_NODE);
	OK(t->service_id == NULL);
	EQ(t->standalone->rerun, RERUN_ON_FAILURE);
	EQ(t->standalone->reruns_max, 3);
	EQ_STR(c->args.v[1], "5");
	EQ(c->mounts.count, 3);
	EQ(c->mounts.v[0].type, MOUNT_VOLUME);
	OK(c->mounts.v[0].read_only);
	EQ(c->mounts.v[1].type, MOUNT_BIND);
	EQ(c->mounts.v[2].tmpfs->size_bytes, 1 << 20);
	EQ(t->spec.resources->limits->memory_bytes, 64 << 20);
	EQ(t->spec.resources->limits->nano_cpus, NS_PER_S / 2);
	EQ(t->endpoint->ports.v[0].published_port, 8080);
	EQ(t->endpoint->ports.v[0].publish_mode, PUBLISH_HOST);
	EQ_STR(t->spec.networks.v[0].aliases.v[0], "db");
	EQ(ask(&w, "POST", "/containers/create?name=db", recorded), 409);
	EQ(ask(&w, "GET", "/swarm/overview", NULL), 200);
	OK(strstr(answer(&w), "\"Name\":\"db\"") != NULL);
	EQ(ask(&w, "GET", "/tasks", NULL), 200);
	EQ_STR(answer(&w), "[]\n"); /* clients look for the service of each */
	world_close(&w);
}

T(what_is_not_supported_is_refused_by_name)
{
	static const struct ask_row rows[] = {
		{ "POST", "/containers/create", "{}", 400,
		  "image reference must be provided" },
		{ "POST", "/containers/create?name=-x", HOST(""), 400,
		  "Invalid container name (-x)" },
		{ "POST", "/containers/create",
		  HOST("\"PublishAllPorts\":true"), 400,
		  "HostConfig.PublishAllPorts: is not supported yet" },
		{ "POST", "/containers/create",
		  HOST("\"Annotations\":{\"a\":\"b\"}"), 400,
		  "omit --annotation" },
		{ "POST", "/containers/create",
		  HOST("\"NetworkMode\":\"container:x\""), 501,
		  "--network container: is not supported yet" },
		{ "POST", "/containers/create",
		  HOST("\"PortBindings\":{\"80/tcp\":[{\"HostIp\":"
		       "\"here\",\"HostPort\":\"80\"}]}"),
		  400, "invalid host address" },
		{ "POST", "/containers/create",
		  HOST("\"PortBindings\":{\"80/x\":[{}]}"), 400,
		  "invalid port" },
		{ "POST", "/containers/create",
		  HOST("\"IpcMode\":\"container:x\""), 400,
		  "the ipc namespace cannot be" },
		{ "POST", "/containers/create",
		  HOST("\"SecurityOpt\":[\"seccomp=/x\"]"), 501,
		  "--security-opt seccomp=/x is not supported yet" },
		{ "POST", "/containers/create",
		  HOST("\"AutoRemove\":true,\"RestartPolicy\":{\"Name\":"
		       "\"always\"}"),
		  400,
		  "can't create 'AutoRemove' container with restart policy" },
		{ "POST", "/containers/create",
		  HOST("\"RestartPolicy\":{\"Name\":\"always\","
		       "\"MaximumRetryCount\":3}"),
		  400,
		  "maximum retry count cannot be used with restart policy "
		  "'always'" },
		{ "POST", "/containers/create", HOST("\"NetworkMode\":\"in\""),
		  403, "network in not manually attachable" },
		{ "POST", "/containers/create",
		  HOST("\"NetworkMode\":\"nosuch\""), 400,
		  "network nosuch not found" },
		{ "POST", "/containers/create",
		  HOST("\"Memory\":8388608,\"MemorySwap\":8388607"), 400,
		  "nor above --memory-swap" },
		{ "POST", "/containers/create",
		  HOST("\"Memory\":-9223372036854775807,\"MemorySwap\":2"), 400,
		  "--memory must not be negative" },
		{ "POST", "/containers/create",
		  "{\"Image\":\"x\",\"StopTimeout\":9223372036854775807}", 400,
		  "invalid --stop-timeout" },
		{ "POST", "/containers/create", HOST("\"Binds\":[\"a\"]"), 400,
		  "invalid volume specification: 'a'" },
	};
	struct world w;

	world_init(&w);
	add_network(&w, "in", "");
	ask_rows(&w, rows, ARRAY_LEN(rows));
	world_close(&w);
}

#define UPDATE(settings) "{\"Memory\":0,\"RestartPolicy\":{" settings "}}"

T(only_the_restart_policy_of_a_container_can_be_changed)
{
	struct world w;
	const char *id, *path;

	world_init(&w);
	EQ(ask(&w, "POST", "/containers/create?name=db",
	       HOST("\"AutoRemove\":false")),
	   200);
	id = arena_strdup(&w.arena, answer(&w));
	path = arena_printf(&w.arena, "/containers/%s/update", id);
	EQ(ask(&w, "POST", path,
	       UPDATE("\"Name\":\"on-failure\",\"MaximumRetryCount\":2")),
	   200);
	EQ(container(&w, id)->standalone->rerun, RERUN_ON_FAILURE);
	EQ(container(&w, id)->standalone->reruns_max, 2);
	EQ(ask(&w, "POST", path, "{\"Memory\":67108864}"), 400);
	OK(strstr(answer(&w), "Memory: is not supported yet") != NULL);
	world_close(&w);
}

/* "swarm run": any node, also on networks of services. */
T(a_service_spec_becomes_a_task_for_any_node)
{
	struct world w;
	const struct task *t;

	world_init(&w);
	add_network(&w, "shop", "");
	EQ(ask(&w, "POST", "/tasks/create?rm=1",
	       WEB_SPEC(",\"Networks\":[{\"Target\":\"shop\"}]")),
	   201);
	t = state_get(w.state, OBJECT_TASK, w.id);
	OK(t != NULL && str_empty(t->node_id) && !str_empty(t->name));
	OK(t->standalone->auto_remove);
	EQ(ask(&w, "DELETE", arena_printf(&w.arena, "/tasks/%s", w.id), NULL),
	   200);
	t = state_get(w.state, OBJECT_TASK, w.id);
	EQ(t->desired_state, TASK_REMOVE);
	world_close(&w);
}

T(a_task_for_any_node_takes_a_restart_policy)
{
	static const char *const invalid[] = {
		"/tasks/create?restart=sometimes",
		"/tasks/create?restart=on-failure&retries=-1",
		"/tasks/create?restart=always&retries=2",
		"/tasks/create?retries=2",
		"/tasks/create?restart=always&rm=1",
	};
	struct world w;
	const struct task *t;

	world_init(&w);
	EQ(ask(&w, "POST", "/tasks/create?restart=on-failure&retries=2",
	       WEB_SPEC("")),
	   201);
	t = state_get(w.state, OBJECT_TASK, w.id);
	EQ(t->standalone->rerun, RERUN_ON_FAILURE);
	EQ(t->standalone->reruns_max, 2);
	for (size_t i = 0; i < ARRAY_LEN(invalid); i++) {
		t_row(invalid[i]);
		EQ(ask(&w, "POST", invalid[i], WEB_SPEC("")), 400);
	}
	world_close(&w);
}

T(only_its_own_node_removes_a_container)
{
	struct world w;
	const char *id;

	world_init(&w);
	EQ(ask(&w, "POST", "/containers/create?name=db", HOST("")), 200);
	id = arena_strdup(&w.arena, answer(&w));
	w.env.node_id = "another";
	EQ(ask(&w, "DELETE", arena_printf(&w.arena, "/containers/%s", id),
	       NULL),
	   404);
	w.env.node_id = WORLD_NODE;
	EQ(ask(&w, "DELETE", arena_printf(&w.arena, "/containers/%s", id),
	       NULL),
	   200);
	world_close(&w);
}

T(a_container_can_be_connected_and_disconnected)
{
	struct world w;
	const char *id, *connect, *disconnect;

	world_init(&w);
	add_network(&w, "shop", ",\"Attachable\":true");
	EQ(ask(&w, "POST", "/containers/create?name=db", HOST("")), 200);
	id = arena_strdup(&w.arena, answer(&w));
	connect = arena_printf(&w.arena, "/networks/shop/connect?task=%s", id);
	disconnect =
		arena_printf(&w.arena, "/networks/shop/disconnect?task=%s", id);
	allocate_subnet(&w, "shop");
	EQ(ask(&w, "POST", connect,
	       "{\"Container\":\"db\",\"EndpointConfig\":{\"Aliases\":"
	       "[\"sql\"]}}"),
	   200);
	EQ_STR(answer(&w), id);
	EQ_STR(container(&w, id)->spec.networks.v[0].aliases.v[0], "db");
	EQ_STR(container(&w, id)->spec.networks.v[0].aliases.v[1], "sql");
	EQ(ask(&w, "POST", connect, "{\"Container\":\"db\"}"), 403);
	EQ(ask(&w, "POST", disconnect, "{\"Container\":\"db\"}"), 200);
	EQ(container(&w, id)->spec.networks.count, 0);
	EQ(ask(&w, "POST", disconnect, "{\"Container\":\"db\"}"), 404);
	w.env.node_id = "another"; /* its clients cannot name this one */
	EQ(ask(&w, "POST", connect, "{\"Container\":\"db\"}"), 404);
	world_close(&w);
}

T(a_client_that_does_not_know_the_hosts_config_keeps_it)
{
#define SPEC(more)                                                             \
	"{\"Name\":\"web\",\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":"    \
	"\"box\"" more "}}}"
	struct world w;

	world_init(&w);
	EQ(ask(&w, "POST", "/services/create",
	       SPEC(",\"HostConfig\":{\"Privileged\":true}")),
	   201);
	EQ(update(&w, "web", "", SPEC(",\"User\":\"1\"")), 200);
	OK(host_config_of(world_service(&w, "web")->spec.task.container)
		   ->privileged);
	EQ(update(&w, "web", "", SPEC(",\"HostConfig\":{}")), 200);
	OK(world_service(&w, "web")->spec.task.container->host == NULL);
	world_close(&w);
}
