/*
 * network_test.c - commands for networks: their requests and output. Both match
 * those of the docker client 28.2, given the same answers.
 */
#include <stdlib.h>
#include <unistd.h>

#include "test/unit/net/cli/fake.h"

#define ID "abcdefghijklmnopqrstuvwxy"
#define ID2 "bbbbbbbbbbbbbbbbbbbbbbbbb"
#define NETWORK(name, id, more)                                                \
	"{\"Name\":\"" name "\",\"Id\":\"" id                                  \
	"\",\"Created\":\"2026-11-21T08:07:03.561557177Z\",\"Scope\":"         \
	"\"swarm\",\"Driver\":\"overlay\",\"EnableIPv4\":true,"                \
	"\"EnableIPv6\":false,\"Internal\":false,\"Labels\":{\"a\":\"b\"}"     \
	",\"Ingress\":" more "}"
#define A NETWORK("a", ID, "false")
#define MESH NETWORK("ingress", ID2, "true")
#define END                                                                    \
	{                                                                      \
		NULL, 0, NULL, 0                                               \
	}

static const struct fake_answer answers[] = {
	{ "GET /networks", 200, "[" MESH "," A "]", 0 },
	{ "GET /networks/a", 200, A, 0 },
	{ "GET /networks/a?scope=swarm", 200, A, 0 },
	{ "GET /networks/b?scope=swarm", 200, NETWORK("b", ID2, "false"), 0 },
	{ "GET /networks/gone?scope=swarm", 404,
	  "{\"message\":\"network gone not found\"}", 0 },
	{ "GET /networks/a?verbose=true", 200, "{\"Services\":{}}", 0 },
	{ "GET /networks/ingress", 200, MESH, 0 },
	{ "GET /networks/gone", 404, "{\"message\":\"network gone not found\"}",
	  0 },
	{ "POST /networks/a/connect", 200, "", 0 },
	{ "POST /networks/nowhere/connect", 404,
	  "{\"message\":\"No such container: web\"}", 0 },
	{ "POST /networks/a/disconnect", 200, "", 0 },
	{ "POST /networks/gone/disconnect", 404,
	  "{\"message\":\"network gone not found\"}", 0 },
	{ "DELETE /networks/a", 204, "", 0 },
	{ "DELETE /networks/ingress", 204, "", 0 },
	{ "DELETE /networks/gone", 404,
	  "{\"message\":\"network gone not found\"}", 0 },
	{ "POST /networks/create", 201, "{\"Id\":\"" ID "\",\"Warning\":\"\"}",
	  0 },
	{ "POST /networks/prune", 200, "{\"NetworksDeleted\":[\"x\",\"y\"]}",
	  0 },
	{ "POST /networks/prune?filters=%7B%22label%21%22%3A%7B%22x%22%3Atrue"
	  "%7D%7D",
	  200, "{\"NetworksDeleted\":[]}", 0 },
	{ "GET /services/web", 200,
	  "{\"ID\":\"" ID "\",\"Version\":{\"Index\":7},\"Spec\":{\"Name\":"
	  "\"web\",\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"x\"},"
	  "\"Networks\":[{\"Target\":\"" ID "\"}]},\"Mode\":{\"Replicated\":{}}"
	  "}}",
	  0 },
	{ "POST /services/" ID "/update?complete=true&version=7", 200, "{}",
	  0 },
	END,
};

T(connect_sends_the_process_id)
{
	static const struct fake_row sent[] = {
		{ "network connect a 7", 0,
		  "POST /networks/a/connect {\"Container\":\"7\","
		  "\"EndpointConfig\":{\"Aliases\":[]}}\n",
		  "" },
		{ "network connect --alias x --alias y a 7", 0,
		  "POST /networks/a/connect {\"Container\":\"7\","
		  "\"EndpointConfig\":{\"Aliases\":[\"x\",\"y\"]}}\n",
		  "" },
		{ "network connect --ip 10.0.1.9 a 7", 0,
		  "POST /networks/a/connect {\"Container\":\"7\","
		  "\"EndpointConfig\":{\"Aliases\":[],\"IPAMConfig\":"
		  "{\"IPv4Address\":\"10.0.1.9\"}}}\n",
		  "" },
		{ "network disconnect a 7", 0,
		  "POST /networks/a/disconnect {\"Container\":\"7\"}\n", "" },
	};
	static const struct fake_row rows[] = {
		{ "network connect a 7", 0, "", "" },
		{ "network connect --ip6 fd00::9 a 7", 1, "",
		  "--ip6 is not supported yet\n" },
		{ "network connect nowhere web", 1, "",
		  "Error response from daemon: No such container: web\n"
		  "Specify a process by its PID: see ps, or docker inspect "
		  "--format '{{.State.Pid}}'\n" },
		{ "network disconnect gone 7", 1, "",
		  "Error response from daemon: network gone not found\n" },
		{ "network disconnect -f gone 7", 0, "", "" },
	};

	fake_sent(answers, sent, ARRAY_LEN(sent));
	fake_rows(answers, rows, ARRAY_LEN(rows));
}

#define BODY(config, more)                                                     \
	"POST /networks/create {\"IPAM\":{\"Driver\":\"default\",\"Options\":" \
	"{},\"Config\":[" config "]},\"Name\":\"n\",\"Driver\":\"overlay\","   \
	"\"Scope\":\"\"," more "}\n"
#define PLAIN                                                                  \
	"\"Internal\":false,\"Attachable\":false,\"Ingress\":false,"           \
	"\"Options\":{},\"Labels\":{}"

T(create_sends_what_the_flags_say)
{
	static const struct fake_row rows[] = {
		{ "network create n", 0, BODY("", PLAIN), "" },
		{ "network create -d overlay --subnet 10.9.0.0/24 --gateway "
		  "10.9.0.254 --ip-range 10.9.0.128/25 --aux-address "
		  "x.y=10.9.0.5 n",
		  0,
		  BODY("{\"Subnet\":\"10.9.0.0/24\",\"IPRange\":"
		       "\"10.9.0.128/25\",\"Gateway\":\"10.9.0.254\","
		       "\"AuxiliaryAddresses\":{\"x.y\":\"10.9.0.5\"}}",
		       PLAIN),
		  "" },
		{ "network create --internal --attachable --label a=b --opt "
		  "encrypted -o com.docker.network.driver.mtu=1400 n",
		  0,
		  BODY("", "\"Internal\":true,\"Attachable\":true,\"Ingress\":"
			   "false,\"Options\":{\"encrypted\":\"\","
			   "\"com.docker.network.driver.mtu\":\"1400\"},"
			   "\"Labels\":{\"a\":\"b\"}"),
		  "" },
	};

	fake_sent(answers, rows, ARRAY_LEN(rows));
}

T(create_prints_the_id_or_the_error)
{
	static const struct fake_row rows[] = {
		{ "network create n", 0, ID "\n", "" },
		{ "network create --gateway 10.1.1.1 n", 1, "",
		  "every ip-range or gateway must have a corresponding "
		  "subnet\n" },
		{ "network create --subnet 10.9.4.0/24 --gateway 10.8.0.1 n", 1,
		  "", "no matching subnet for gateway 10.8.0.1\n" },
		{ "network create --subnet 10.9.4.0/24 --ip-range 10.8.0.0/25 "
		  "n",
		  1, "", "no matching subnet for range 10.8.0.0/25\n" },
		{ "network create --subnet 10.9.4.0/24 --aux-address "
		  "q=10.8.0.1 n",
		  1, "", "no matching subnet for aux-address 10.8.0.1\n" },
		{ "network create --ipv6 n", 1, "",
		  "--ipv6 is not supported yet\n" },
	};

	fake_rows(answers, rows, ARRAY_LEN(rows));
}

T(networks_are_listed_by_name)
{
	static const struct fake_row rows[] = {
		{ "network ls", 0,
		  "NETWORK ID     NAME      DRIVER    SCOPE\n"
		  "abcdefghijkl   a         overlay   swarm\n"
		  "bbbbbbbbbbbb   ingress   overlay   swarm\n",
		  "" },
		{ "network ls -q", 0, "abcdefghijkl\nbbbbbbbbbbbb\n", "" },
		{ "network ls -q --no-trunc", 0, ID "\n" ID2 "\n", "" },
		{ "network ls --format {{.Name}}:{{.Labels}}:{{.CreatedAt}}", 0,
		  "a:a=b:2026-11-21 08:07:03.561557177 +0000 UTC\n"
		  "ingress:a=b:2026-11-21 08:07:03.561557177 +0000 UTC\n",
		  "" },
		{ "network list --format raw", 0,
		  "network_id: abcdefghijkl\nname: a\ndriver: overlay\n"
		  "scope: swarm\n\n"
		  "network_id: bbbbbbbbbbbb\nname: ingress\ndriver: overlay\n"
		  "scope: swarm\n\n",
		  "" },
	};

	fake_rows(answers, rows, ARRAY_LEN(rows));
}

T(inspect_and_rm_continue_after_a_missing_network)
{
	static const struct fake_row rows[] = {
		{ "network inspect --format {{.Name}} a gone", 1, "a\n",
		  "Error response from daemon: network gone not found\n" },
		{ "network inspect --verbose --format json a", 0,
		  "[{\"Services\":{}}]\n", "" },
		{ "network rm gone a", 1, "a\n",
		  "Error response from daemon: network gone not found\n" },
		{ "network rm -f gone a", 0, "a\n", "" },
	};

	fake_rows(answers, rows, ARRAY_LEN(rows));
}

#define ASKED "Continue? [y/N] "

/* Checks the output of line if the user types answer. */
static void
typed(const char *line, const char *answer, const char *want)
{
	struct fake f;
	int fds[2];

	OK(pipe(fds) == 0);
	OK(write(fds[1], answer, strlen(answer)) == (ssize_t)strlen(answer));
	close(fds[1]);
	EQ(fake_run_in(&f, answers, line, fds[0]), 0);
	EQ_STR(f.out, want);
	close(fds[0]);
	fake_fini(&f);
}

T(removals_that_affect_many_need_confirmation)
{
	typed("network rm ingress", "n\n",
	      "Without the routing-mesh network, no service can "
	      "publish a port\non all nodes until another one is created with "
	      "--ingress.\n" ASKED);
	typed("network rm ingress", "y\n",
	      "Without the routing-mesh network, no service can "
	      "publish a port\non all nodes until another one is created with "
	      "--ingress.\n" ASKED "ingress\n");
	typed("network prune", "n\n",
	      "All networks that no service or container uses will be removed."
	      "\n" ASKED);
	typed("network prune", "y\n",
	      "All networks that no service or container uses will be removed."
	      "\n" ASKED "Deleted Networks:\nx\ny\n\n");
	typed("network prune -f", "", "Deleted Networks:\nx\ny\n\n");
	typed("network prune -f --filter label!=x", "", "");
}

#define UPDATE(networks)                                                       \
	"POST /services/" ID                                                   \
	"/update?complete=true&version=7 {\"Name\":\"web\","                   \
	"\"Labels\":{},\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"x\"}"  \
	"," networks "\"ForceUpdate\":0},\"Mode\":{\"Replicated\":{}}}\n"

T(service_update_changes_networks)
{
	static const struct fake_row rows[] = {
		{ "service update -d --network-add b web", 0,
		  "GET /services/web \nGET /networks/b?scope=swarm \n" UPDATE(
			  "\"Networks\":[{\"Target\":\"" ID
			  "\"},{\"Target\":\"" ID2 "\"}],"),
		  "" },
		{ "service update -d --network-rm a --network-add "
		  "name=b,alias=x web",
		  0,
		  "GET /services/web \nGET /networks/a?scope=swarm \n"
		  "GET /networks/b?scope=swarm \n" UPDATE(
			  "\"Networks\":[{\"Target\":\"" ID2
			  "\",\"Aliases\":[\"x\"]}],"),
		  "" },
		/* The network no longer exists: the ID in the spec is
		 * enough. */
		{ "service update -d --network-rm " ID " web", 0,
		  "GET /services/web \n" UPDATE(""), "" },
	};
	static const struct fake_row refused[] = {
		{ "service update -d --network-add a web", 1, "",
		  "service is already attached to network a\n" },
		{ "service update -d --network-rm gone web", 1, "",
		  "Error response from daemon: network gone not found\n" },
	};

	fake_sent(answers, rows, ARRAY_LEN(rows));
	fake_rows(answers, refused, ARRAY_LEN(refused));
}

T(the_data_path_port_is_a_query_parameter)
{
	static const struct fake_answer swarm[] = {
		{ "GET /swarm", 200,
		  "{\"Version\":{\"Index\":3},\"Spec\":{\"Name\":\"default\"}}",
		  0 },
		{ "POST /swarm/update?version=3&dataPathPort=4790", 200, "",
		  0 },
		END,
	};
	static const struct fake_row rows[] = {
		{ "update --data-path-port 4790", 0,
		  "GET /swarm \nPOST /swarm/update?version=3&dataPathPort=4790 "
		  "{\"Name\":\"default\"}\n",
		  "" },
	};

	fake_sent(swarm, rows, ARRAY_LEN(rows));
}
