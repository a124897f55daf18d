/* network_test.c - networks and the networks of services, by API requests. */
#include "core/model/naming.h"
#include "test/unit/core/api/world.h"

#define BAD "rpc error: code = InvalidArgument desc = "
#define NET(name, more)                                                        \
	"{\"Name\":\"" name "\",\"Driver\":\"overlay\",\"Labels\":{}," more    \
	"\"Options\":{}}"
#define IPAM(config)                                                           \
	"\"IPAM\":{\"Driver\":\"default\",\"Options\":{},\"Config\":[{" config \
	"}]},"
#define OPTION(key, value)                                                     \
	"{\"Name\":\"o\",\"Driver\":\"overlay\",\"Options\":{\"" key           \
	"\":\"" value "\"}}"
#define SERVICE(name, task, more)                                              \
	"{\"Name\":\"" name "\",\"TaskTemplate\":{\"ContainerSpec\":{"         \
	"\"Image\":\"x\"}" task "}" more "}"
#define PORTS(ports)                                                           \
	",\"EndpointSpec\":{\"Mode\":\"vip\",\"Ports\":[" ports "]}"

static int
create(struct world *w, const char *body)
{
	return ask(w, "POST", "/networks/create", body);
}

static int
serve(struct world *w, const char *body)
{
	return ask(w, "POST", "/services/create", body);
}

static const struct network *
network(struct world *w, const char *name)
{
	const struct network *n = state_named(w->state, OBJECT_NETWORK, name);

	OK(n != NULL);
	return n;
}

static bool
says(struct world *w, const char *part)
{
	if (strstr(answer(w), part) != NULL)
		return true;
	EQ_STR(answer(w), part);
	return false;
}

/* Does what the allocator does a moment after the request. */
static void
allocate(struct world *w, const char *name, const char *subnet,
	 const char *gateway, uint64_t vni)
{
	struct network *n = object_clone(network(w, name));
	struct tx tx = { 0 };

	n->subnet = subnet;
	n->gateway = gateway;
	n->vni = vni;
	tx_put(&tx, n, n->head.version.index);
	world_apply(w, &tx);
	tx_fini(&tx);
}

struct row {
	const char *body;
	int status;
	const char *part;
};

static void
check_rows(struct world *w, const struct row *rows, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		T_ROW(rows[i].body);
		EQ(create(w, rows[i].body), rows[i].status);
		OK(says(w, rows[i].part));
		if (rows[i].status == 201)
			EQ(ask(w, "DELETE",
			       arena_printf(&w->arena, "/networks/%s", w->id),
			       NULL),
			   204);
	}
}

T(network_settings_are_checked)
{
	static const struct row rows[] = {
		{ NET("a", ""), 201, "{\"Id\":\"" },
		{ "{\"Name\":\"a\",\"Driver\":\"overlay\"}", 201,
		  "\"Warning\":\"\"}" },
		{ "{\"Name\":\"a\",\"CheckDuplicate\":true,\"Scope\":\"swarm\","
		  "\"EnableIPv4\":true,\"EnableIPv6\":false,\"Driver\":"
		  "\"overlay\",\"Internal\":true,\"Attachable\":true}",
		  201, "" },
		{ "{}", 400, "invalid name: a network name is required" },
		{ NET("b c", ""), 400,
		  BAD "name must be valid as a DNS name component" },
		{ NET("host", ""), 409,
		  "network with name host already exists" },
		{ NET("ingress", ""), 409,
		  "network with name ingress already exists" },
		{ NET("none", ""), 403,
		  "operation is not permitted on predefined none network" },
		{ NET("default", ""), 403,
		  "operation is not permitted on predefined default network" },
		{ NET("i", "\"Ingress\":true,"), 409, "is already present" },
		{ "{\"Name\":\"a\",\"Driver\":\"macvlan\"}", 501,
		  "use the driver overlay" },
		{ "{\"Name\":\"a\",\"Driver\":\"weave\"}", 404,
		  "plugin \\\"weave\\\" not found" },
		{ NET("a", "\"Scope\":\"local\","), 400,
		  "cannot downgrade network scope for overlay networks" },
		{ NET("a", "\"ConfigOnly\":true,"), 501, "--config-only" },
		{ NET("a", "\"ConfigFrom\":{\"Network\":\"x\"},"), 501,
		  "--config-from" },
		{ NET("a", "\"EnableIPv6\":true,"), 501, "--ipv6: " },
		{ NET("a", "\"EnableIPv4\":false,"), 501, "--ipv4=false: " },
		{ NET("a", "\"IPAM\":{\"Driver\":\"foo\"},"), 400,
		  "error during lookup of plugin foo" },
		{ NET("a", "\"IPAM\":{\"Options\":{\"a\":\"b\"}},"), 501,
		  "--ipam-opt" },
		{ OPTION("encrypted", ""), 201, "" },
		{ OPTION("com.example.mine", "1"), 201, "" },
		{ OPTION("encryptd", ""), 400,
		  "unknown option \\\"encryptd\\\"" },
		{ OPTION("com.docker.network.driver.mtu", "1400"), 201, "" },
		{ OPTION("com.docker.network.driver.mtu", "575"), 400,
		  "want a number of 576 to 65485" },
		{ OPTION("com.docker.network.driver.mtu", "abc"), 400,
		  "want a number of 576 to 65485" },
		{ OPTION("com.docker.network.driver.overlay.vxlanid_list",
			 "5000"),
		  201, "" },
		{ OPTION("com.docker.network.driver.overlay.vxlanid_list",
			 "1,2"),
		  400, "want one number of 1 to 16777215" },
	};
	struct world w;

	world_init(&w);
	check_rows(&w, rows, ARRAY_LEN(rows));
	world_close(&w);
}

T(addresses_must_be_in_a_subnet_of_valid_size)
{
	static const struct row rows[] = {
		{ NET("a", IPAM("\"Subnet\":\"10.9.0.0/24\",\"IPRange\":"
				"\"10.9.0.128/25\",\"Gateway\":\"10.9.0.254\","
				"\"AuxiliaryAddresses\":{\"x\":\"10.9.0.5\"}")),
		  201, "" },
		{ NET("a", IPAM("\"Subnet\":\"10.9.0.0/16\"")), 201, "" },
		{ NET("a", IPAM("\"Subnet\":\"10.9.0.0/29\"")), 201, "" },
		{ NET("a", IPAM("\"Subnet\":\"10.8.0.0/15\"")), 400,
		  BAD "invalid subnet 10.8.0.0/15: it is too large: want /16 "
		      "to /29" },
		{ NET("a", IPAM("\"Subnet\":\"10.9.0.0/30\"")), 400,
		  "it is too small" },
		{ NET("a", IPAM("\"Subnet\":\"10.9.3.7/24\"")), 400,
		  BAD "invalid subnet 10.9.3.7/24: it should be 10.9.3.0/24" },
		{ NET("a", IPAM("\"Subnet\":\"fd00::/64\"")), 501,
		  "IPv6 networks are not supported yet" },
		{ NET("a", IPAM("\"Subnet\":\"xx\"")), 400,
		  BAD "invalid subnet xx: want an IPv4 subnet as 10.1.2.0/24" },
		{ NET("a", IPAM("\"Subnet\":\"127.1.0.0/24\"")), 400,
		  "loopback addresses" },
		{ NET("a", IPAM("\"Subnet\":\"224.1.0.0/24\"")), 400,
		  "multicast or reserved" },
		{ NET("a", IPAM("\"Gateway\":\"10.1.1.1\"")), 400,
		  "must have a corresponding subnet" },
		{ NET("a", IPAM("\"Subnet\":\"10.9.0.0/24\",\"Gateway\":"
				"\"10.8.0.1\"")),
		  400, "the subnet 10.9.0.0/24 does not contain this address" },
		{ NET("a", IPAM("\"Subnet\":\"10.9.0.0/24\",\"Gateway\":"
				"\"10.9.0.255\"")),
		  400, "which is reserved" },
		{ NET("a", IPAM("\"Subnet\":\"10.9.0.0/24\",\"Gateway\":"
				"\"xx\"")),
		  400, BAD "ipam configuration: invalid gateway xx" },
		{ NET("a", IPAM("\"Subnet\":\"10.9.0.0/24\",\"IPRange\":"
				"\"10.9.1.0/25\"")),
		  400, "it is not in the subnet 10.9.0.0/24" },
		{ NET("a", IPAM("\"Subnet\":\"10.9.0.0/24\",\"IPRange\":"
				"\"10.8.255.0/25\"")),
		  400, "it is not in the subnet 10.9.0.0/24" },
		{ NET("a", IPAM("\"Subnet\":\"10.9.0.0/24\",\"IPRange\":"
				"\"10.9.0.0/23\"")),
		  400, "it is not in the subnet 10.9.0.0/24" },
		{ NET("a", IPAM("\"Subnet\":\"10.9.0.0/24\","
				"\"AuxiliaryAddresses\":{\"q\":\"10.8.0.1\"}")),
		  400, "invalid q 10.8.0.1" },
		{ NET("a", "\"IPAM\":{\"Config\":[{\"Subnet\":\"10.1.0.0/24\"},"
			   "{\"Subnet\":\"10.2.0.0/24\"}]},"),
		  501, "more than one subnet in a network is not supported" },
	};
	struct world w;

	world_init(&w);
	check_rows(&w, rows, ARRAY_LEN(rows));
	world_close(&w);
}

T(a_used_subnet_is_refused_with_the_name_of_its_owner)
{
	struct tx tx = { 0 };
	struct node_object *o;
	const char *used = "10.20.0.0/16";
	struct world w;

	world_init(&w);
	EQ(create(&w, NET("db", IPAM("\"Subnet\":\"10.9.0.0/24\""))), 201);
	EQ(create(&w, NET("a", IPAM("\"Subnet\":\"10.9.0.0/25\""))), 400);
	OK(says(&w, BAD "subnet 10.9.0.0/25 overlaps with 10.9.0.0/24 of "
			"network db: choose another one"));
	EQ(create(&w, NET("c", "")), 201);
	allocate(&w, "c", "10.0.1.0/24", "10.0.1.1", 4097);
	EQ(create(&w, NET("a", IPAM("\"Subnet\":\"10.0.0.0/16\""))), 400);
	OK(says(&w, "10.0.1.0/24 of network c"));

	o = object_clone(state_get(w.state, OBJECT_NODE, WORLD_NODE));
	o->used_subnets = (struct strings){ &used, 1 };
	tx_put(&tx, o, o->head.version.index);
	world_apply(&w, &tx);
	tx_fini(&tx);
	EQ(create(&w, NET("a", IPAM("\"Subnet\":\"10.20.5.0/24\""))), 400);
	OK(says(&w, "10.20.0.0/16 of the interfaces or routes of node host-a"));
	EQ(create(&w, NET("a", IPAM("\"Subnet\":\"10.21.5.0/24\""))), 201);

	EQ(create(&w, OPTION("com.docker.network.driver.overlay.vxlanid_list",
			     "4097")),
	   400);
	OK(says(&w, "VXLAN ID 4097 is already used by network c"));
	world_close(&w);
}

T(a_network_is_shown_in_dockers_format)
{
	struct world w;

	world_init(&w);
	EQ(create(&w, "{\"Name\":\"a\",\"Driver\":\"overlay\",\"Options\":{"
		      "\"encrypted\":\"\"},\"Labels\":{\"l\":\"1\"}}"),
	   201);
	EQ(ask(&w, "GET", "/networks/a", NULL), 200);
	OK(says(&w, "\"IPAM\":{\"Driver\":\"default\",\"Options\":null,"
		    "\"Config\":[]},\"Internal\":false,\"Attachable\":false,"
		    "\"Ingress\":false,\"ConfigFrom\":{\"Network\":\"\"},"
		    "\"ConfigOnly\":false,\"Options\":{\"encrypted\":\"\"},"
		    "\"Labels\":{\"l\":\"1\"},\"Containers\":{},\"Peers\":[],"
		    "\"Status\":{\"IPAM\":{\"Subnets\":{}}}}\n"));
	allocate(&w, "a", "10.0.1.0/24", "10.0.1.1", 4097);
	EQ(ask(&w, "GET", "/networks/a?verbose=true", NULL), 200);
	OK(says(&w, "\"Config\":[{\"Subnet\":\"10.0.1.0/24\",\"Gateway\":"
		    "\"10.0.1.1\"}]"));
	OK(says(&w, "\"Options\":{\"com.docker.network.driver.overlay."
		    "vxlanid_list\":\"4097\",\"encrypted\":\"\"}"));
	OK(says(&w, "\"Status\":{\"IPAM\":{\"Subnets\":{\"10.0.1.0/24\":{"
		    "\"IPsInUse\":0,\"DynamicIPsAvailable\":253}}}},"
		    "\"Services\":{}}\n"));
	EQ(ask(&w, "GET",
	       "/networks?filters={\"dangling\":[\"true\"],"
	       "\"label\":[\"l=1\"],\"type\":[\"custom\"]}",
	       NULL),
	   200);
	OK(says(&w, "[{\"Name\":\"a\""));
	EQ(ask(&w, "GET", "/networks?filters={\"type\":[\"foo\"]}", NULL), 400);
	world_close(&w);
}

T(a_network_in_use_cannot_be_removed)
{
	struct world w;

	world_init(&w);
	EQ(create(&w, NET("a", "")), 201);
	EQ(serve(&w, SERVICE("web", ",\"Networks\":[{\"Target\":\"a\"}]", "")),
	   201);
	EQ(ask(&w, "DELETE", "/networks/a", NULL), 400);
	OK(says(&w, arena_printf(&w.arena,
				 "rpc error: code = FailedPrecondition desc = "
				 "network %s is in use by service %s (web)",
				 network(&w, "a")->head.id,
				 world_service(&w, "web")->head.id)));
	EQ(ask(&w, "POST", "/networks/prune", NULL), 200);
	EQ_STR(answer(&w), "{\"NetworksDeleted\":[]}\n");
	EQ(ask(&w, "DELETE", "/services/web", NULL), 200);
	EQ(ask(&w, "DELETE", "/networks/a", NULL), 204);
	EQ(ask(&w, "DELETE", "/networks/a", NULL), 404);
	EQ(ask(&w, "DELETE", "/networks/host", NULL), 403);
	OK(says(&w, "host is a pre-defined network and cannot be removed"));
	world_close(&w);
}

/* The controllers delete it: a task may have started on it a moment ago. */
T(a_removed_network_is_gone_for_users_only)
{
	struct world w;
	const char *id;

	world_init(&w);
	EQ(create(&w, NET("a", "")), 201);
	id = arena_strdup(&w.arena, network(&w, "a")->head.id);
	EQ(ask(&w, "DELETE", "/networks/a", NULL), 204);
	EQ(ask(&w, "GET", arena_printf(&w.arena, "/networks/%s", id), NULL),
	   404);
	OK(((const struct network *)state_get(w.state, OBJECT_NETWORK, id))
		   ->leaving);
	EQ(create(&w, NET("a", "")), 201);
	world_close(&w);
}

T(the_ingress_network_cannot_be_removed_while_ports_need_it)
{
	struct world w;

	world_init(&w);
	EQ(serve(&w, SERVICE("web", "", PORTS("{\"TargetPort\":80}"))), 201);
	EQ(ask(&w, "DELETE", "/networks/ingress", NULL), 400);
	OK(says(&w, "rpc error: code = FailedPrecondition desc = ingress "
		    "network cannot be removed because service "));
	EQ(ask(&w, "DELETE", "/services/web", NULL), 200);
	EQ(ask(&w, "DELETE", "/networks/ingress", NULL), 204);
	EQ(serve(&w, SERVICE("web", "", PORTS("{\"TargetPort\":80}"))), 400);
	OK(says(&w, "rpc error: code = FailedPrecondition desc = service needs "
		    "ingress network, but no ingress network is present"));
	EQ(create(&w, NET("ingress", "")), 403);
	EQ(create(&w, NET("mesh", "\"Ingress\":true,\"Attachable\":true,")),
	   400);
	EQ(create(&w, NET("mesh", "\"Ingress\":true,")), 201);
	EQ(serve(&w, SERVICE("web", "", PORTS("{\"TargetPort\":80}"))), 201);
	EQ(serve(&w, SERVICE("w", ",\"Networks\":[{\"Target\":\"mesh\"}]", "")),
	   400);
	OK(says(&w, "explicitly attached to the ingress network \\\"mesh\\\""));
	world_close(&w);
}

T(prune_removes_unused_networks)
{
	struct world w;

	world_init(&w);
	EQ(create(&w, NET("a", "")), 201);
	EQ(create(&w, NET("b", "")), 201);
	EQ(create(&w, "{\"Name\":\"c\",\"Driver\":\"overlay\","
		      "\"Labels\":{\"keep\":\"1\"}}"),
	   201);
	EQ(serve(&w, SERVICE("web", ",\"Networks\":[{\"Target\":\"b\"}]", "")),
	   201);
	EQ(ask(&w, "POST", "/networks/prune?filters={\"foo\":[\"x\"]}", NULL),
	   400);
	EQ(ask(&w, "POST", "/networks/prune?filters={\"until\":[\"x\"]}", NULL),
	   400);
	EQ(ask(&w, "POST", "/networks/prune?filters={\"until\":[\"1h\"]}",
	       NULL),
	   200);
	EQ_STR(answer(&w), "{\"NetworksDeleted\":[]}\n");
	EQ(ask(&w, "POST", "/networks/prune?filters={\"label!\":[\"keep\"]}",
	       NULL),
	   200);
	EQ_STR(answer(&w), "{\"NetworksDeleted\":[\"a\"]}\n");
	EQ(ask(&w, "POST", "/networks/prune", NULL), 200);
	EQ_STR(answer(&w), "{\"NetworksDeleted\":[\"c\"]}\n");
	OK(state_named(w.state, OBJECT_NETWORK, "b") != NULL);
	OK(state_named(w.state, OBJECT_NETWORK, "ingress") != NULL);
	OK(state_named(w.state, OBJECT_NETWORK, "host") != NULL);
	world_close(&w);
}

T(names_of_networks_in_specs_are_stored_as_ids)
{
	static const struct {
		const char *networks;
		int status;
		const char *part;
	} rows[] = {
		{ "{\"Target\":\"A\",\"Aliases\":[\"x.y-z_1\"],"
		  "\"DriverOpts\":{\"k\":\"v\"}},{\"Target\":\"b\"}",
		  201, "" },
		{ "{\"Target\":\"a\",\"Aliases\":[\"x!\"]}", 400,
		  "invalid alias \\\"x!\\\"" },
		{ "{\"Target\":\"a\"},{\"Target\":\"a\"}", 400,
		  "service is already attached to network a" },
		{ "{\"Target\":\"a\"},{\"Target\":\"host\"}", 400,
		  "a task in the network host cannot be in other networks" },
		{ "{\"Target\":\"host\",\"Aliases\":[\"x\"]}", 400,
		  "only supported for user-defined networks" },
		{ "{\"Target\":\"nosuch\"}", 404, "network nosuch not found" },
	};
	struct world w;
	const struct service *s;

	world_init(&w);
	EQ(create(&w, NET("a", "")), 201);
	EQ(create(&w, NET("b", "")), 201);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const char *body = arena_printf(
			&w.arena,
			"{\"Name\":\"s%zu\",\"TaskTemplate\":{\"ContainerSpec\""
			":{\"Image\":\"x\"},\"Networks\":[%s]}}",
			i, rows[i].networks);

		T_ROW(rows[i].networks);
		EQ(serve(&w, body), rows[i].status);
		OK(says(&w, rows[i].part));
	}
	s = world_service(&w, "s0");
	EQ(s->spec.task.networks.count, 2);
	EQ_STR(s->spec.task.networks.v[0].target, network(&w, "a")->head.id);
	EQ_STR(s->spec.task.networks.v[1].target, network(&w, "b")->head.id);
	EQ_STR(s->spec.task.networks.v[0].aliases.v[0], "x.y-z_1");
	/* The short ID, as "network ls" prints it. */
	EQ(serve(&w, arena_printf(&w.arena,
				  "{\"Name\":\"short\",\"TaskTemplate\":{"
				  "\"ContainerSpec\":{\"Image\":\"x\"},"
				  "\"Networks\":[{\"Target\":\"%.12s\"}]}}",
				  network(&w, "b")->head.id)),
	   201);
	s = world_service(&w, "short");
	EQ_STR(s->spec.task.networks.v[0].target, network(&w, "b")->head.id);
	world_close(&w);
}

T(a_port_of_the_routing_mesh_belongs_to_one_service)
{
	static const char by_web[] =
		"port '8080' is already in use by service 'web' (";
	static const char by_host[] =
		"port '8081' is already in use by service 'h' (";
	struct world w;

	world_init(&w);
	EQ(serve(&w, SERVICE("web", "",
			     PORTS("{\"TargetPort\":80,\"PublishedPort\":"
				   "8080}"))),
	   201);
	EQ(serve(&w, SERVICE("h", "",
			     PORTS("{\"TargetPort\":80,\"PublishedPort\":8081,"
				   "\"PublishMode\":\"host\"}"))),
	   201);
	EQ(serve(&w, SERVICE("a", "",
			     PORTS("{\"TargetPort\":81,\"PublishedPort\":"
				   "8080}"))),
	   400);
	OK(says(&w, by_web));
	OK(says(&w, ") as an ingress port"));
	EQ(serve(&w, SERVICE("a", "",
			     PORTS("{\"TargetPort\":81,\"PublishedPort\":8080,"
				   "\"PublishMode\":\"host\"}"))),
	   400);
	OK(says(&w, by_web));
	EQ(serve(&w, SERVICE("a", "",
			     PORTS("{\"TargetPort\":81,\"PublishedPort\":"
				   "8081}"))),
	   400);
	OK(says(&w, by_host));
	OK(says(&w, ") as a host-published port"));
	EQ(serve(&w, SERVICE("a", "",
			     PORTS("{\"TargetPort\":81,\"PublishedPort\":8080,"
				   "\"Protocol\":\"udp\"}"))),
	   201);
	EQ(serve(&w, SERVICE("b", "",
			     PORTS("{\"TargetPort\":81,\"PublishedPort\":8081,"
				   "\"PublishMode\":\"host\"}"))),
	   201);
	EQ(update(&w, "web", "",
		  SERVICE("web", "",
			  PORTS("{\"TargetPort\":81,\"PublishedPort\":8080}"))),
	   200);
	EQ(serve(&w, SERVICE("n", ",\"Networks\":[{\"Target\":\"none\"}]",
			     PORTS("{\"TargetPort\":80}"))),
	   400);
	OK(says(&w, "a service in the network none cannot publish a port "
		    "through the routing mesh"));
	world_close(&w);
}

/* The allocator's choice stays until it chooses again: the virtual IP is the
 * same. */
T(an_update_leaves_the_endpoint_to_the_allocator)
{
	struct world w;
	struct service *s;
	struct port_config port = { .target_port = 80,
				    .published_port = 30000 };
	struct virtual_ip vip = { "net", "10.0.1.2/24" };
	struct tx tx = { 0 };
	const struct service *now;

	world_init(&w);
	EQ(serve(&w, SERVICE("web", "", PORTS("{\"TargetPort\":80}"))), 201);
	s = object_clone(world_service(&w, "web"));
	s->endpoint.ports.v = &port;
	s->endpoint.ports.count = 1;
	s->endpoint.virtual_ips.v = &vip;
	s->endpoint.virtual_ips.count = 1;
	tx_put(&tx, s, s->head.version.index);
	world_apply(&w, &tx);
	tx_fini(&tx);
	EQ(serve(&w, SERVICE("b", "",
			     PORTS("{\"TargetPort\":81,\"PublishedPort\":"
				   "30000}"))),
	   400);
	OK(says(&w, "port '30000' is already in use by service 'web'"));
	EQ(update(&w, "web", "",
		  SERVICE("web", "", PORTS("{\"TargetPort\":80}"))),
	   200);
	now = world_service(&w, "web");
	EQ(now->endpoint.ports.v[0].published_port, 30000);
	EQ_STR(now->endpoint.virtual_ips.v[0].addr, "10.0.1.2/24");
	EQ(update(&w, "web", "", SERVICE("web", "", "")), 200);
	now = world_service(&w, "web");
	EQ(now->endpoint.ports.count, 0);
	EQ(now->endpoint.virtual_ips.count, 1);
	world_close(&w);
}

/* Two consecutive commands do not conflict because of the allocator's
 * changes. */
T(an_allocation_does_not_invalidate_the_version_of_an_update)
{
	static const char body[] =
		SERVICE("web", "", PORTS("{\"TargetPort\":80}"));
	static const char other[] = SERVICE(
		"web", "",
		PORTS("{\"TargetPort\":80}") ",\"Labels\":{\"a\":\"b\"}");
	struct port_config port = { .target_port = 80,
				    .published_port = 30000 };
	struct world w;
	struct service *s;
	struct tx tx = { 0 };
	unsigned long long made, read;

	world_init(&w);
	EQ(serve(&w, body), 201);
	made = world_service(&w, "web")->head.version.index;
	EQ(update(&w, "web", "", other), 200);
	read = world_service(&w, "web")->head.version.index;
	s = object_clone(world_service(&w, "web"));
	s->endpoint.ports.v = &port;
	s->endpoint.ports.count = 1;
	tx_put(&tx, s, s->head.version.index);
	world_apply(&w, &tx);
	tx_fini(&tx);
	EQ(ask(&w, "POST",
	       arena_printf(&w.arena, "/services/web/update?version=%llu",
			    made),
	       body),
	   500);
	EQ(ask(&w, "POST",
	       arena_printf(&w.arena, "/services/web/update?version=%llu",
			    read),
	       body),
	   200);
	EQ(ask(&w, "POST",
	       arena_printf(&w.arena, "/services/web/update?version=%llu",
			    read),
	       other),
	   500);
	OK(says(&w, "update out of sequence"));

	/* The version of a removed service is not valid for a new one of that
	 * name. */
	EQ(ask(&w, "DELETE", "/services/web", NULL), 200);
	EQ(serve(&w, body), 201);
	EQ(ask(&w, "POST",
	       arena_printf(&w.arena, "/services/web/update?version=%llu",
			    read),
	       body),
	   500);
	world_close(&w);
}

T(a_rollback_to_a_removed_network_is_refused)
{
	struct world w;

	world_init(&w);
	EQ(create(&w, NET("a", "")), 201);
	EQ(serve(&w, SERVICE("web", ",\"Networks\":[{\"Target\":\"a\"}]", "")),
	   201);
	EQ(update(&w, "web", "", SERVICE("web", "", "")), 200);
	EQ(ask(&w, "DELETE", "/networks/a", NULL), 204);
	EQ(update(&w, "web", "&rollback=previous", NULL), 404);
	world_close(&w);
}

/* Adds a running task of web on node, with an address on the network. */
static void
put_task(struct world *w, const char *node, const char *network_id)
{
	struct task *t = object_new(OBJECT_TASK);
	struct arena *a = object_arena(t);
	struct network_attachment *at = arena_alloc(a, sizeof(*at));
	const char **address = arena_array(a, 1, sizeof(*address));
	struct tx tx = { 0 };

	t->head.id = "task000000000000000000001";
	t->service_id = arena_strdup(a, world_service(w, "web")->head.id);
	t->service_name = "web";
	t->slot = 1;
	t->node_id = node;
	t->desired_state = t->status.state = TASK_RUNNING;
	t->status.container = arena_alloc(a, sizeof(*t->status.container));
	t->status.container->container_id = "c0ffee";
	at->network_id = arena_strdup(a, network_id);
	address[0] = "10.0.1.3/24";
	at->addresses = (struct strings){ address, 1 };
	t->networks.v = at;
	t->networks.count = 1;
	tx_put(&tx, t, TX_ABSENT);
	world_apply(w, &tx);
	tx_fini(&tx);
}

static void
desire(struct world *w, enum task_state state)
{
	struct task *t = object_clone(
		state_get(w->state, OBJECT_TASK, "task000000000000000000001"));
	struct tx tx = { 0 };

	t->desired_state = state;
	tx_put(&tx, t, t->head.version.index);
	world_apply(w, &tx);
	tx_fini(&tx);
}

T(inspect_shows_the_members)
{
	struct node_attachment balancer = { NULL, "10.0.1.9/24" };
	struct node_object *o;
	struct tx tx = { 0 };
	struct world w;

	world_init(&w);
	EQ(create(&w, NET("a", "")), 201);
	allocate(&w, "a", "10.0.1.0/24", "10.0.1.1", 4097);
	EQ(serve(&w, SERVICE("web", ",\"Networks\":[{\"Target\":\"a\"}]", "")),
	   201);
	o = object_clone(state_get(w.state, OBJECT_NODE, WORLD_NODE));
	balancer.network_id = network(&w, "a")->head.id;
	o->attachments.v = &balancer;
	o->attachments.count = 1;
	tx_put(&tx, o, o->head.version.index);
	world_apply(&w, &tx);
	tx_fini(&tx);
	put_task(&w, WORLD_NODE, network(&w, "a")->head.id);

	EQ(ask(&w, "GET", "/networks/a?verbose=true", NULL), 200);
	OK(says(&w, "\"lb-a\":{\"Name\":\"a-endpoint\""));
	OK(says(&w, "\"MacAddress\":\"02:42:0a:00:01:09\",\"IPv4Address\":"
		    "\"10.0.1.9/24\",\"IPv6Address\":\"\"}"));
	OK(says(&w, "\"c0ffee\":{\"Name\":\"web.1.task000000000000000000001\","
		    "\"EndpointID\":\"task000000000000000000001\","
		    "\"MacAddress\":\"02:42:0a:00:01:03\",\"IPv4Address\":"
		    "\"10.0.1.3/24\",\"IPv6Address\":\"\"}"));
	OK(says(&w, "\"Peers\":[{\"Name\":\"host-a-node00000000\",\"IP\":"
		    "\"10.0.0.1\"}]"));
	OK(says(&w, "\"Services\":{\"web\":{\"VIP\":\"\",\"Ports\":[],"
		    "\"LocalLBIndex\":0,\"Tasks\":[{\"Name\":\"web.1.task"
		    "000000000000000000001\",\"EndpointID\":\"task00000000000"
		    "0000000001\",\"EndpointIP\":\"10.0.1.3\",\"Info\":{"
		    "\"Host IP\":\"10.0.0.1\"}}]}}"));
	EQ(ask(&w, "GET", "/tasks/task000000000000000000001", NULL), 200);
	OK(says(&w, arena_printf(&w.arena,
				 "\"NetworksAttachments\":[{\"Network\":{"
				 "\"ID\":\"%s\"",
				 network(&w, "a")->head.id)));
	OK(says(&w, "\"Spec\":{\"Name\":\"a\",\"Labels\":{},"
		    "\"DriverConfiguration\":{\"Name\":\"overlay\"},"
		    "\"IPAMOptions\":{\"Driver\":{\"Name\":\"default\"},"
		    "\"Configs\":[{\"Subnet\":\"10.0.1.0/24\",\"Gateway\":"
		    "\"10.0.1.1\"}]},\"Scope\":\"swarm\"}"));
	OK(says(&w, "\"Addresses\":[\"10.0.1.3/24\"]}]"));

	/* The service no longer uses the network, but its task has not ended
	 * yet. */
	EQ(update(&w, "web", "", SERVICE("web", "", "")), 200);
	EQ(ask(&w, "DELETE", "/networks/a", NULL), 400);
	OK(says(&w, "is in use by task task000000000000000000001"));
	desire(&w, TASK_SHUTDOWN);
	EQ(ask(&w, "GET", "/networks?filters={\"dangling\":[\"true\"]}", NULL),
	   200);
	OK(says(&w, "\"Name\":\"a\""));
	desire(&w, TASK_RUNNING);
	/* Without the service, the task is being stopped. */
	EQ(ask(&w, "DELETE", "/services/web", NULL), 200);
	EQ(ask(&w, "DELETE", "/networks/a", NULL), 204);
	world_close(&w);
}

T(the_data_path_port_can_be_changed)
{
	static const char body[] = "{\"Name\":\"default\"}";
	struct world w;

	world_init(&w);
	EQ(ask(&w, "POST", "/swarm/update?version=1&dataPathPort=80", body),
	   400);
	OK(says(&w, "Invalid data path port number: 80, must be between 1024 "
		    "and 49151"));
	EQ(ask(&w, "POST", "/swarm/update?version=1&dataPathPort=x", body),
	   400);
	EQ(ask(&w, "POST", "/swarm/update?version=1&dataPathPort=7946", body),
	   400);
	OK(says(&w, "the node host-a uses that UDP port for gossip"));
	EQ(ask(&w, "POST", "/swarm/update?version=1&dataPathPort=4790", body),
	   200);
	EQ(state_cluster(w.state)->data_path_port, 4790);
	EQ(ask(&w, "POST", "/swarm/update?version=2", body), 200);
	EQ(state_cluster(w.state)->data_path_port, 4790);
	world_close(&w);
}
